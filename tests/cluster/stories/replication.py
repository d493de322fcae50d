"""A guest on a local ZFS pool, with a replica on a second node."""
from judging import expect, wait_until
from operator_host import EXIT_REFUSED, EXIT_UNKNOWN
from scene import Scene

from .recoveries import bring_node_back, confirm_off_and_approve, wait_until_guests_are_known


def zfs_replication(scene: Scene) -> None:
    """A drain uses the replica, and so does a recovery. Only the old disk then has the last write, and no drain overwrites it."""
    scene.require(storages=("zfs",), commands=("power_off",))
    cluster = scene.cluster
    pitlane = scene.pitlane
    replica_node = cluster.nodes[-2]
    guest = scene.add_vm("zfs")
    scene.create_guests()
    cluster.call(scene.node, "replicate", guest=guest.id, target=replica_node)
    scene.set_up_pitlane()
    pitlane.start_service()

    pitlane.run(*scene.list_drain_words())
    scene.wait_for_first_migration()
    pitlane.kill_and_restart_service()
    scene.wait_until_safe_to_power_off()
    expect("the guest went to its replica", scene.locate_guests()[guest.id] == replica_node, scene.locate_guests())
    pitlane.run("done", scene.node, "--wait")
    scene.expect_all_as_before()
    scene.expect_one_round_trip()

    guest.checksum = cluster.call(scene.node, "write_to_disk", guest=guest.id)
    cluster.call(scene.node, "replicate", guest=guest.id, target=replica_node)
    newest_checksum = cluster.call(scene.node, "write_to_disk", guest=guest.id)
    old_volume = cluster.call(scene.node, "find_volume", guest=guest.id)
    wait_until_guests_are_known(scene)
    cluster.power_off(scene.node)
    confirm_off_and_approve(scene)
    wait_until("the guest runs from its replica", lambda: scene.locate_guests()[guest.id] == replica_node)
    scene.expect_data_intact()
    bring_node_back(scene)

    # Proxmox replicates before every migration, even with a disabled job. pitlane may refuse this drain, or find a way around.
    def is_drain_judged() -> bool:
        result = pitlane.run("drain", replica_node, "--yes", "--wait", exit_codes=(0, EXIT_REFUSED, EXIT_UNKNOWN))
        return result.returncode != EXIT_UNKNOWN

    wait_until(f"the drain of {replica_node} is done or refused", is_drain_judged)
    expect("the old disk still has the last write", cluster.call(scene.node, "checksum_volume", volume=old_volume) == newest_checksum)
    scene.expect_data_intact()
