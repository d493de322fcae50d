"""The whole cluster is stopped, switched off, and started again from cold."""
import time

from cluster import BOOT_SECONDS
from judging import NotRun, expect, expect_for, narrate, wait_until
from scene import Guest, Scene

LATE_NODE_SECONDS = 3 * 60
DEADLINE_SECONDS = 4 * 60
# A shutdown ends the SSH sessions first, and accepts new ones for some more seconds.
SILENT_SECONDS = 15
# A watchdog resets its node 60 s after quorum is lost.
STAYS_OFF_SECONDS = 90


def cluster_stop(scene: Scene) -> None:
    """A planned stop with a power-off, without the service. At the start, one node comes three minutes late."""
    first_node, late_node = scene.cluster.nodes[0], scene.node
    database = scene.add_vm(has_ha=True)
    application = scene.add_vm(has_ha=True, home=first_node)
    scene.add_vm(home=first_node)
    switched_off = scene.add_vm()
    prepare(scene)
    scene.cluster.call(database.home, "configure_vm", guest=database.id, options={"onboot": 0, "startup": "order=1"})
    scene.cluster.call(application.home, "configure_vm", guest=application.id, options={"onboot": 0, "startup": "order=2"})
    scene.cluster.call(switched_off.home, "switch_vm_off_for_good", guest=switched_off.id)
    scene.guests.remove(switched_off)
    scene.cluster.ignore_past_tasks()

    scene.pitlane.start("cluster", "stop", "--power-off", "--yes")
    wait_until("a guest is being shut down", lambda: scene.cluster.list_tasks("qmshutdown"))
    scene.pitlane.kill()
    if scene.survey.has_ceph:
        noout = scene.cluster.read_noout()
        expect(f"{scene.node} has noout, and the cluster as a whole has not", scene.node in noout and "cluster" not in noout, noout)
    scene.pitlane.start("cluster", "stop", "--power-off", "--yes")
    wait_until(f"guest {database.id} is off", lambda: not scene.cluster.observe().find_processes(database.id))
    expect_all_nodes_go_off(scene)
    scene.pitlane.expect_command_to_succeed()
    expect("no guest was stopped by force", not scene.cluster.list_tasks("qmstop"))

    scene.pitlane.start("cluster", "start")
    scene.cluster.power_on(*(node for node in scene.cluster.nodes if node != late_node))
    expect_for(LATE_NODE_SECONDS, f"pitlane starts no guest while {late_node} is missing",
               lambda: not scene.cluster.observe().find_processes(application.id))
    scene.pitlane.kill()
    scene.cluster.power_on(late_node)
    start_cluster(scene)

    expect_order(scene, "qmshutdown", application, database)
    expect_order(scene, "qmstart", database, application)
    expect(f"guest {switched_off.id} is still off", not scene.cluster.observe().find_processes(switched_off.id))


def ups_stop(scene: Scene) -> None:
    """An unattended stop by a deadline, with the service. One HA guest ignores its power button."""
    stubborn = scene.add_vm(has_ha=True)
    stubborn.ignores_shutdown = True
    scene.add_vm(has_ha=True, home=scene.cluster.nodes[0])
    prepare(scene)
    scene.pitlane.start_service()

    began = time.monotonic()
    order = scene.pitlane.start_beside_service("cluster", "stop", "--within", f"{DEADLINE_SECONDS}s")
    wait_until("a guest is being shut down", lambda: scene.cluster.list_tasks("qmshutdown"))
    scene.pitlane.kill()
    scene.pitlane.start("run")
    wait_until(f"guest {stubborn.id} is off", lambda: not scene.cluster.observe().find_processes(stubborn.id))
    off_at = expect_all_nodes_go_off(scene)
    expect(f"the nodes are off within {DEADLINE_SECONDS} s", off_at - began <= DEADLINE_SECONDS, f"{off_at - began:.0f} s")
    expect("the command has succeeded", order.poll() == 0, order.poll())

    # pitlane's host loses its power too, and is back before the nodes.
    scene.pitlane.kill()
    scene.pitlane.start("run")
    scene.cluster.power_on(*scene.cluster.nodes)
    start_cluster(scene)

    forced = [task.guest for task in scene.cluster.list_tasks("qmstop")]
    expect(f"only guest {stubborn.id} was stopped by force", set(forced) == {stubborn.id}, forced)
    pages = scene.pitlane.pager.take_pages()
    expect("nobody was paged", not pages, pages)


def prepare(scene: Scene) -> None:
    scene.require(commands=("power_off",))
    if not scene.cluster.call(scene.node, "can_disarm_ha"):
        raise NotRun("HA cannot be disarmed before Proxmox VE 9.2")
    if not scene.survey.has_ceph:
        scene.parts_not_run["noout"] = "the cluster has no Ceph"
    scene.create_guests()
    scene.set_up_pitlane()


def expect_all_nodes_go_off(scene: Scene) -> float:
    """Returns when the last one stopped answering. A node that its watchdog resets would be back a little later."""
    cluster = scene.cluster
    off_at = time.monotonic()

    def have_all_gone_silent() -> bool:
        nonlocal off_at
        if cluster.observe().nodes:
            off_at = time.monotonic()
        return time.monotonic() - off_at >= SILENT_SECONDS

    wait_until("no node answers", have_all_gone_silent)
    try:
        expect_for(STAYS_OFF_SECONDS, "every node stays off", lambda: not cluster.observe().nodes)
    finally:
        # The clean-up switches on what it knows to be off.
        for node in cluster.nodes:
            cluster.power_off(node)
    return off_at


def start_cluster(scene: Scene) -> None:
    cluster = scene.cluster
    boots = {node: cluster.read_boot_id(node) for node in cluster.nodes}
    command = scene.pitlane.start_beside_service("cluster", "start")

    def has_ended() -> bool:
        seen = cluster.observe()
        strays = {guest.id: nodes for guest in scene.guests if (nodes := set(seen.find_processes(guest.id)) - {guest.home})}
        expect("no guest runs on another node", not strays, strays)
        return command.poll() is not None

    wait_until("pitlane cluster start has ended", has_ended, BOOT_SECONDS)
    expect("it has succeeded", command.returncode == 0, command.returncode)
    expect("HA is armed", cluster.call(scene.node, "is_ha_armed"))
    wait_until("HA has taken its guests over", lambda: cluster.call(scene.node, "is_ha_settled"))
    scene.expect_all_as_before()

    expect("no node was fenced", boots == {node: cluster.read_boot_id(node) for node in cluster.nodes})
    expect("no guest has migrated", not scene.list_migrations(), scene.list_migrations())
    starts = sorted(task.guest for task in cluster.list_tasks("qmstart"))
    expect("each guest that ran was started", set(starts) == {guest.id for guest in scene.guests}, starts)


def expect_order(scene: Scene, kind: str, earlier: Guest, later: Guest) -> None:
    began = {task.guest: task.began for task in scene.cluster.list_tasks(kind)}
    expect(f"the {kind} of guest {earlier.id} came before that of {later.id}", began[earlier.id] < began[later.id], began)
    narrate(f"{kind}: {earlier.id} before {later.id}")
