"""The stories, in the order in which they run. Each kills pitlane once or more."""
from collections.abc import Callable

from scene import Scene

from . import drains, ha_rules, power_work, recoveries, replication, returns, updates

BY_NAME: dict[str, Callable[[Scene], None]] = {
    "first-drain": drains.first_drain,
    "cancelled-drain": drains.cancelled_drain,
    "ha-rules": ha_rules.ha_rules,
    "flapping-fan": drains.flapping_fan,
    "missing-bridge": returns.missing_bridge,
    "dead-ha-daemon": returns.dead_ha_daemon,
    "rolling-update": updates.rolling_update,
    "death-during-update": updates.death_during_update,
    "restore-test": recoveries.restore_test,
    "dead-node": recoveries.dead_node,
    "cut-off-node": recoveries.cut_off_node,
    "zfs-replication": replication.zfs_replication,
    "cluster-stop": power_work.cluster_stop,
    "ups-stop": power_work.ups_stop,
    "undo": drains.undo,
}
