//! Whether a finished node of a round has restarted between two looks.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::Opinion;

/// The cluster's list tells an uptime some seconds late, and stands still for minutes when a storage hangs.
const UPTIME_LAG: Duration = Duration::from_secs(300);

/// In seconds, of the members that tell one.
pub(super) fn uptimes(cluster: &Opinion) -> BTreeMap<NodeName, u64> {
    let known = cluster.nodes.iter().filter_map(|(node, row)| Some((node.clone(), row.capacity?.uptime)));
    known.filter(|(_, secs)| *secs > 0).collect()
}

/// It has restarted if it has run for less than the time since it was done. That time is taken from the other members' uptimes,
/// which no clock can change; `by_clock` serves where they have all restarted, too.
pub(super) fn has_restarted(
    node: &NodeName,
    when_done: &BTreeMap<NodeName, u64>,
    now: &BTreeMap<NodeName, u64>,
    by_clock: Duration,
) -> bool {
    let others = when_done.iter().filter(|(other, _)| *other != node);
    let grown = others.filter_map(|(other, then)| now.get(other)?.checked_sub(*then));
    let passed = grown.max().filter(|secs| *secs > 0).map_or(by_clock, Duration::from_secs);
    now.get(node).is_some_and(|secs| Duration::from_secs(*secs).saturating_add(UPTIME_LAG) < passed)
}
