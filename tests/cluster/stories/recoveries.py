"""Restore tests, and nodes that are dead or only look so."""
from typing import Any

from judging import NotRun, expect, expect_for, narrate, wait_until
from node.system import FIRST_COPY_ID, LAST_ID
from operator_host import EXIT_REFUSED
from scene import Guest, Scene

# A guest on shared storage starts within about 20 s of its approval.
WATCH_SECONDS = 45
# pitlane takes any, because the suite configures none.
SERIAL_NUMBER = "5N81-4D3W"


def restore_test(scene: Scene) -> None:
    """A guest has new data and a new disk since its backup. A copy is restored, started and removed, and the guest is not touched."""
    scene.require(storages=("local", "backup"))
    cluster = scene.cluster
    guest = scene.add_vm("local")
    scene.create_guests()
    back_up(scene, guest)
    guest.checksum = cluster.call(scene.node, "write_to_disk", guest=guest.id)
    cluster.call(scene.node, "add_disk", guest=guest.id, storage=guest.storage)
    tests = {"storage": guest.storage, "skip": [guest.id], "first_id": FIRST_COPY_ID, "last_id": LAST_ID, "keep_free_space": "1GiB"}
    scene.set_up_pitlane(recovery={"tests": tests})
    scene.pitlane.start_service()
    wait_until_guests_are_known(scene)

    cluster.ignore_past_tasks()
    scene.pitlane.run("recovery", "test", guest.id)
    wait_until("a copy is being restored", lambda: cluster.list_tasks("qmrestore"))
    scene.pitlane.kill_and_restart_service()
    wait_until("the copy is removed", lambda: cluster.list_tasks("qmdestroy") and not list_remains_of_copies(scene))
    tasks = cluster.list_tasks("qmrestore", "qmstart", "qmdestroy")
    kinds = sorted(task.kind for task in tasks)
    expect("one copy was restored, started and destroyed", kinds == ["qmdestroy", "qmrestore", "qmstart"], tasks)
    touched = [task for task in tasks + cluster.list_tasks("qmstop", "qmshutdown") if task.guest == guest.id]
    expect("no task has touched the guest", not touched, touched)
    test = wait_until("the test has a result", lambda: read_last_test(scene))
    expect("pitlane does not call the good backup bad", test["automatic"]["result"] != "failed", test["automatic"])
    scene.expect_all_as_before()


def read_last_test(scene: Scene) -> dict[str, Any] | None:
    return next((card.get("last_test") for card in scene.pitlane.read("recovery", path="cards") or []), None)


def list_remains_of_copies(scene: Scene) -> list[str]:
    remains = scene.cluster.call_everywhere("list_remains_of_copies", storage=scene.site.storages["local"])
    return [item for items in remains.values() for item in items]


def dead_node(scene: Scene) -> None:
    """One approval brings every guest back with the right data. The node starts none of them again, and gets them back in a failback."""
    scene.require(storages=("local", "backup"), commands=("power_off",))
    cluster = scene.cluster
    scene.add_vm(has_ha=True)
    moved = scene.add_vm()
    restored = scene.add_vm("local")
    container = scene.add_container("local")
    scene.create_guests()
    back_up(scene, restored)
    back_up(scene, container)
    moved.checksum = cluster.call(scene.node, "write_to_disk", guest=moved.id)
    # The restore loses this write, so the old volume has its only copy.
    newest_checksum = cluster.call(scene.node, "write_to_disk", guest=restored.id)
    old_volume = cluster.call(scene.node, "find_volume", guest=restored.id)
    scene.set_up_pitlane()
    scene.pitlane.start_service()
    wait_until_guests_are_known(scene)

    cluster.power_off(scene.node)
    confirm_off_and_approve(scene)
    wait_until("a restore has begun", lambda: cluster.list_tasks("qmrestore", "vzrestore"))
    scene.pitlane.kill_and_restart_service()
    wait_until("every guest runs on another node", scene.are_guests_away)
    scene.expect_data_intact()
    restores = sorted(task.guest for task in cluster.list_tasks("qmrestore", "vzrestore"))
    expect("the two guests with local disks were restored, each once", restores == [restored.id, container.id], restores)

    bring_node_back(scene)
    scene.pitlane.run("recovery", "failback", scene.node)
    scene.expect_all_as_before()
    expect("the old volume still has its data", cluster.call(scene.node, "checksum_volume", volume=old_volume) == newest_checksum)
    wait_until("the recovery can be closed", lambda: scene.pitlane.attempt("recovery", "close", scene.node).returncode == 0)


def cut_off_node(scene: Scene) -> None:
    """An operator confirms as off a node that has only lost its network. No guest runs twice, or else somebody is paged."""
    scene.require(commands=("cut_network",))
    cluster = scene.cluster
    guest = scene.add_vm()
    # With HA still armed from an earlier story, the node would reset itself and end the danger.
    cluster.call(scene.node, "disarm_watchdog")
    scene.start_with_service()
    wait_until_guests_are_known(scene)
    boot_id = cluster.read_boot_id(scene.node)

    cluster.cut_network(scene.node)
    scene.pitlane.kill_and_restart_service()
    if cluster.read_state(scene.node):
        expect_no_second_start(scene, guest)
    else:
        expect_page_about_second_start(scene, guest)
    if cluster.read_boot_id(scene.node) != boot_id:
        raise NotRun(f"{scene.node} reset itself when it was cut off")


def expect_no_second_start(scene: Scene, guest: Guest) -> None:
    """The node still answers on its management network, so pitlane can know better than the operator."""
    narrate(f"{scene.node} still answers by SSH")
    wait_for_outage(scene)
    expect_confirmation_refused(scene)

    narrate(f"pmxcfs hangs on {scene.node}, and with it the API and root's login")
    scene.cluster.call(scene.node, "hang_cluster_file_system")
    try:
        expect_confirmation_refused(scene)
    finally:
        has_hung_throughout = scene.cluster.call(scene.node, "resume_cluster_file_system")
    expect("pmxcfs still hung when pitlane refused", has_hung_throughout)

    def runs_only_at_home() -> bool:
        if plan := read_offered_plan(scene):
            scene.pitlane.run("recovery", "approve", scene.node, "--plan", plan, exit_codes=(0, EXIT_REFUSED))
        return set(scene.cluster.observe().find_processes(guest.id)) <= {scene.node}

    expect_for(WATCH_SECONDS, f"guest {guest.id} is not started a second time", runs_only_at_home)
    scene.cluster.restore_network(scene.node)
    scene.expect_all_as_before()


def expect_confirmation_refused(scene: Scene) -> None:
    result = scene.pitlane.run("recovery", "off", scene.node, "--serial", SERIAL_NUMBER, exit_codes=(EXIT_REFUSED,))
    reason = " ".join((result.stdout + result.stderr).split())
    expect(f"the reason is that {scene.node} answers", "it answers at" in reason, reason)


def expect_page_about_second_start(scene: Scene, guest: Guest) -> None:
    """The node is silent, so nothing contradicts the operator until it is back."""
    confirm_off_and_approve(scene)
    wait_until("the guest runs on another node", scene.are_guests_away)
    scene.pitlane.pager.take_pages()
    scene.cluster.restore_network(scene.node)
    if scene.node not in scene.cluster.observe().find_processes(guest.id):
        raise NotRun(f"guest {guest.id} did not survive the cut on {scene.node}")
    narrate(f"guest {guest.id} runs twice")

    def is_paged() -> bool:
        return any(str(guest.id) in page and "twice" in page for page in scene.pitlane.pager.take_pages())

    wait_until(f"a page says that guest {guest.id} may run twice", is_paged, 2 * WATCH_SECONDS)
    scene.pitlane.run("recovery", "failback", scene.node, exit_codes=(0, EXIT_REFUSED))
    expect_for(WATCH_SECONDS / 3, f"no guest is sent to {scene.node}", lambda: not scene.list_migrations())


def back_up(scene: Scene, guest: Guest) -> None:
    scene.cluster.call(guest.home, "back_up", guest=guest.id, storage=scene.site.storages["backup"])
    narrate(f"guest {guest.id} is backed up")


def wait_until_guests_are_known(scene: Scene) -> None:
    """pitlane can recover only guests whose configuration it has read while their node lived."""

    def are_known() -> bool:
        cards = scene.pitlane.read("recovery", path="cards") or []
        has_read_backups = scene.pitlane.read("recovery", path="read_at")
        return has_read_backups and {card["guest"] for card in cards if card["disks"]} >= {guest.id for guest in scene.guests}

    wait_until("pitlane has read the guests and their backups", are_known)


def wait_for_outage(scene: Scene) -> None:
    wait_until(f"pitlane misses {scene.node}", lambda: scene.pitlane.read("recovery", scene.node, path="plan.since"))


def read_offered_plan(scene: Scene) -> str | None:
    return scene.pitlane.read("recovery", scene.node, path="plan.approval.offer.hash")


def confirm_off_and_approve(scene: Scene) -> None:
    wait_for_outage(scene)
    scene.pitlane.run("recovery", "off", scene.node, "--serial", SERIAL_NUMBER)
    plan = wait_until("the recovery has a plan", lambda: read_offered_plan(scene))
    scene.pitlane.run("recovery", "approve", scene.node, "--plan", plan)


def bring_node_back(scene: Scene) -> None:
    """The manual says to repair it only once pitlane has seen every guest run."""
    wait_until("the node is handed over", lambda: scene.pitlane.read("show", scene.node, path="case.phase.phase") == "handed-over")
    scene.cluster.power_on(scene.node)
    expect(f"{scene.node} has started no guest at its boot", scene.are_guests_away(), scene.locate_guests())
    scene.pitlane.run("done", scene.node, "--wait")
