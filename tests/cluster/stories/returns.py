"""A node comes back from its maintenance broken, and the operator reports the work as done all the same."""
from judging import NotRun, expect_for, narrate
from scene import Scene

# Six times the soak. A pitlane that overlooks the damage needs less than half of this to send the guests home.
WATCH_SECONDS = 60


def missing_bridge(scene: Scene) -> None:
    if not scene.site.spare_bridge:
        raise NotRun("the site file has no spare_bridge")
    scene.add_vm()
    return_broken(scene, "remove_bridge_at_boot", bridge=scene.site.spare_bridge)


def dead_ha_daemon(scene: Scene) -> None:
    scene.add_vm(has_ha=True)
    return_broken(scene, "disable_ha_daemon_at_boot")


def return_broken(scene: Scene, damage: str, **arguments: str) -> None:
    """No guest goes home until the damage is repaired, and then all do."""
    scene.start_with_service()
    scene.pitlane.run(*scene.list_drain_words())
    scene.wait_until_safe_to_power_off()
    migrations = scene.list_migrations()
    in_maintenance = scene.cluster.observe().list_nodes_in_maintenance()

    def is_node_still_out() -> bool:
        return scene.list_migrations() == migrations and scene.cluster.observe().list_nodes_in_maintenance() == in_maintenance

    narrate(f"{scene.node}: {damage.replace('_', ' ')}")
    scene.cluster.call(scene.node, damage, **arguments)
    scene.cluster.reboot(scene.node)
    scene.pitlane.run("done", scene.node)
    # What the node was like before its drain must survive the process.
    scene.pitlane.kill_and_restart_service()
    expect_for(WATCH_SECONDS, "no guest is sent to the broken node", is_node_still_out)

    narrate(f"repairing {scene.node}")
    scene.cluster.call(scene.node, "repair_node")
    scene.expect_all_as_before()
    scene.expect_one_round_trip()
