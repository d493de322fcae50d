"""Setting pitlane up, draining a node by hand and for a fault, and removing pitlane again."""
import re

from judging import expect, expect_for, narrate, wait_until
from scene import Scene

UNDO_ATTEMPTS = 5


def first_drain(scene: Scene) -> None:
    """The README's commands, without the service. Each is killed half way, and repeated."""
    pitlane = scene.pitlane
    scene.add_vm()
    if scene.survey.has_shared_containers:
        scene.add_container("shared")
    else:
        scene.parts_not_run["container"] = "the shared storage holds no containers"
    scene.create_guests()

    pitlane.start(*pitlane.list_init_words(scene.login))
    wait_until("init has begun to change the cluster", lambda: scene.cluster.call(scene.node, "list_traces_of_pitlane"))
    pitlane.kill()
    scene.set_up_pitlane()

    scene.drain_with_killed_command()
    scene.finish_with_killed_done()
    scene.expect_all_as_before()
    scene.expect_one_round_trip()


def cancelled_drain(scene: Scene) -> None:
    """A drain that is killed after its first guest is cancelled. That guest returns, and the other never leaves."""
    scene.add_vm()
    scene.add_vm()
    scene.create_guests()
    scene.set_up_pitlane(packing={"slots_out": 1})

    scene.pitlane.start(*scene.list_drain_words(), "--wait")
    scene.wait_for_first_migration()
    scene.pitlane.kill()
    wait_until("one guest has left", lambda: set(scene.locate_guests().values()) - {None, scene.node})
    scene.pitlane.run("cancel", scene.node, "--yes")
    scene.expect_all_as_before()
    migrated = [task.guest for task in scene.list_migrations()]
    expect("only one guest has migrated, away and back", len(migrated) == 2 and len(set(migrated)) == 1, migrated)
    scene.expect_no_vm_stopped()


def flapping_fan(scene: Scene) -> None:
    """From the alerts of a fan that never stays bad to a repaired node that has all its guests back."""
    scene.require(storages=("local",), commands=("power_off",))
    if not scene.survey.has_ceph:
        scene.parts_not_run["noout"] = "the cluster has no Ceph"
    pitlane = scene.pitlane
    scene.add_vm(has_ha=True)
    scene.add_vm("local")
    scene.add_container("local")
    scene.create_guests()
    scene.set_up_pitlane()
    pitlane.create_alert_token()
    pitlane.start_service()

    def flap_and_read_offer() -> re.Match[str] | None:
        pitlane.report_fan(scene.node, "good")
        pitlane.report_fan(scene.node, "bad")
        return re.search(r"--plan (\w+)", pitlane.attempt("show", scene.node).stdout)

    narrate("FAN1 flaps")
    offer = wait_until("pitlane asks for an approval", flap_and_read_offer)
    expect_for(10, "nothing moves without the approval", lambda: not scene.list_migrations())
    pitlane.run("approve", scene.node, "--plan", offer[1])
    scene.wait_for_first_migration()
    pitlane.kill_and_restart_service()
    scene.wait_until_safe_to_power_off()
    work_order = pitlane.send_http(pitlane.run("sheet", scene.node).stdout.strip())
    expect("the work order names the node and the fan", scene.node in work_order and "FAN1" in work_order)

    scene.cluster.power_off(scene.node)
    pitlane.report_fan(scene.node, "good")
    pitlane.run("done", scene.node, "--note", "fan replaced")
    wait_until("the other nodes miss it", lambda: all(scene.node not in state.online for state in scene.cluster.observe().nodes.values()))
    scene.expect_node_drained()
    scene.cluster.power_on(scene.node)
    scene.expect_all_as_before()
    wait_until("the case is closed", lambda: pitlane.read("show", scene.node, path="case.phase.phase") == "closed")
    scene.expect_one_round_trip()


def undo(scene: Scene) -> None:
    """`init --undo` leaves no user, role, key or script on any node."""

    def list_traces() -> set[str]:
        return {trace for traces in scene.cluster.call_everywhere("list_traces_of_pitlane").values() for trace in traces}

    def begin_undo() -> None:
        scene.set_up_pitlane()
        installed = list_traces()
        expect("init has left something to remove", installed)
        scene.pitlane.has_access = False
        scene.pitlane.start(*words)
        wait_until("the undo has begun", lambda: list_traces() != installed, poll_seconds=0)

    words = ["init", scene.login, "--undo", "--yes"]
    # On fast nodes the whole undo can fit between two readings.
    for _ in range(UNDO_ATTEMPTS):
        begin_undo()
        if scene.pitlane.is_running():
            break
    scene.pitlane.kill()
    scene.pitlane.run(*words)
    left = list_traces()
    expect("nothing of pitlane is left", not left, sorted(left))
    narrate("nothing of pitlane is left")
