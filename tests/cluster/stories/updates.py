"""Rolling updates. The suite publishes a package of its own on the nodes, which counts how often it is installed."""
import yaml
from cluster import BOOT_SECONDS
from judging import NotRun, expect, expect_for, wait_until
from operator_host import EXIT_UNKNOWN
from scene import Scene

# Well beyond the 12 s between the two polls that pitlane may need to call a node empty.
WATCH_SECONDS = 40


def rolling_update(scene: Scene) -> None:
    """Two nodes are drained, upgraded and rebooted in turn, each once."""
    nodes = scene.cluster.nodes[-2:]
    for node in nodes:
        scene.add_vm(home=node)
    boot_ids = {node: {scene.cluster.read_boot_id(node)} for node in scene.cluster.nodes}
    start_update(scene, nodes)

    def count_reboots() -> dict[str, int]:
        seen = scene.cluster.observe()
        expect("at most one node is down", len(seen.nodes) >= len(scene.cluster.nodes) - 1, list(seen.nodes))
        for node, state in seen.nodes.items():
            boot_ids[node].add(state.boot_id)
        return {node: len(ids) - 1 for node, ids in boot_ids.items() if len(ids) > 1}

    wait_until("the first node has the package", lambda: any(count_installations(scene, nodes).values()), BOOT_SECONDS)
    scene.pitlane.kill_and_restart_service()
    wait_until("both nodes have rebooted", lambda: len(count_reboots()) == len(nodes), 3 * BOOT_SECONDS)
    scene.expect_all_as_before()
    wait_until("the rolling update has ended", lambda: scene.pitlane.read("update", "show", scene.name, path="end"))
    once = dict.fromkeys(nodes, 1)
    expect("each of the two rebooted once, and no other", count_reboots() == once, count_reboots())
    expect("each installed the package once", count_installations(scene, nodes) == once, count_installations(scene, nodes))
    scene.expect_no_vm_stopped()


def death_during_update(scene: Scene) -> None:
    """Another node dies during the drain, so a reboot would cost the quorum. The update waits until that node is back."""
    scene.require(commands=("power_off",))
    guest = scene.add_vm()
    boot_id = scene.cluster.read_boot_id(scene.node)
    start_update(scene, [scene.node])

    def is_untouched() -> bool:
        return count_installations(scene, [scene.node]) == {scene.node: 0} and scene.cluster.read_boot_id(scene.node) == boot_id

    scene.wait_for_first_migration()
    scene.pitlane.kill()
    wait_until("the guest has left", scene.are_guests_away)
    spared = (scene.node, scene.locate_guests()[guest.id])
    victim = next(node for node in reversed(scene.cluster.nodes) if node not in spared)
    scene.cluster.power_off(victim)
    scene.pitlane.start_service()
    expect_for(WATCH_SECONDS, f"{scene.node} is neither upgraded nor rebooted", is_untouched)
    wait_until(f"a page names {victim}", lambda: any(victim in page for page in scene.pitlane.pager.take_pages()))

    scene.cluster.power_on(victim)

    def has_rebooted() -> bool:
        if scene.pitlane.read("update", "show", scene.name, path="halted"):
            scene.pitlane.run("resume", scene.name)
        state = scene.cluster.read_state(scene.node)
        return bool(state and state.boot_id != boot_id)

    wait_until(f"{scene.node} has rebooted", has_rebooted, BOOT_SECONDS)
    scene.expect_all_as_before()
    expect("it installed the package once", count_installations(scene, [scene.node]) == {scene.node: 1})
    scene.expect_one_round_trip()


def start_update(scene: Scene, nodes: list[str]) -> None:
    # pitlane refuses nodes whose repositories differ, so all get it.
    if not all(scene.cluster.call_everywhere("publish_package").values()):
        raise NotRun("apt-get update fails on a node; correct its repositories")
    scene.start_with_service()
    description = {"round": scene.name, "work": "upgrade", "nodes": nodes, "reboot": "always", "soak": "10s", "first": {"soak": "10s"}}
    file = scene.pitlane.directory / "update.yaml"
    file.write_text(yaml.safe_dump(description))
    # If a node answers slowly, the command ends and the service plans on.
    scene.pitlane.run("update", "start", file, "--yes", exit_codes=(0, EXIT_UNKNOWN))


def count_installations(scene: Scene, nodes: list[str]) -> dict[str, int]:
    """Leaves out a node that is rebooting."""
    return {node: state.installations for node, state in scene.cluster.observe().nodes.items() if node in nodes}
