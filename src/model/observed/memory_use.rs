//! How much memory each node really uses, corrected for the lag in Proxmox's figures.
//!
//! The cluster's list shows a migrated guest on its new node at once, but updates the old node's memory only with that
//! node's next report. Without the correction, a node that a guest has just left would appear full for some seconds.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{ClusterSnapshot, NodeCapacity};
use crate::ids::NodeName;
use crate::time::{Time, is_within_last};

/// How old a node's memory report may be. Nodes report every 10 s, and one report may be late.
const REPORT_LAG: Duration = Duration::from_secs(30);
/// [`MemoryUse::steady`] changes in steps of the node's memory divided by this number.
const STEPS: u64 = 128;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemoryUse {
    /// Bytes that guests, OSDs, ZFS's cache and the system hold.
    pub bytes: u64,
    /// The value of `bytes`, rounded up. It stays the same when `bytes` changes only a little. Plans use this value, so
    /// that small changes between readings do not invalidate an approval.
    pub steady: u64,
    /// Bytes used by everything other than guests. Negative if guests share pages (KSM).
    pub host: i64,
    /// The guests' total memory at the recent observations, oldest first.
    recent_guest_sums: Vec<(Time, i64)>,
}

impl MemoryUse {
    /// Updates the memory use of every node that reports it, based on the previous observation.
    pub fn updated_for_each_node(
        cluster: &ClusterSnapshot,
        previous: &BTreeMap<NodeName, Self>,
        now: Time,
    ) -> BTreeMap<NodeName, Self> {
        let mut guest_sums: BTreeMap<&NodeName, i64> = BTreeMap::new();
        for guest in cluster.guests.values() {
            let sum = guest_sums.entry(&guest.node).or_default();
            *sum = sum.saturating_add_unsigned(guest.memory_used);
        }
        let follow = |name: &NodeName, capacity: NodeCapacity| {
            Self::from_reading(previous.get(name), capacity, guest_sums.get(name).copied().unwrap_or(0), now)
        };
        let nodes = cluster.nodes.iter();
        nodes.filter_map(|(name, row)| Some((name.clone(), follow(name, row.capacity?)))).collect()
    }

    /// Uses a single reading without correcting for lag.
    pub fn from_capacity(capacity: NodeCapacity) -> Self {
        Self::from_reading(None, capacity, 0, Time::MIN)
    }

    fn from_reading(previous: Option<&Self>, capacity: NodeCapacity, guest_bytes: i64, now: Time) -> Self {
        let reported = i64::try_from(capacity.memory_used).unwrap_or(i64::MAX);
        let earlier = previous.map_or(&[][..], |previous| &previous.recent_guest_sums);
        // The node's report lags, so it may still include the memory of a guest that has left. It can therefore
        // correspond to any of the recent totals of guest memory.
        let largest = earlier.iter().map(|(_, sum)| *sum).fold(guest_bytes, i64::max);
        let least = reported - largest;
        let most = reported - guest_bytes;
        let host = previous.map_or(most, |previous| previous.host.clamp(least, most));
        let bytes = u64::try_from(host + guest_bytes).unwrap_or(0);

        let step = (capacity.memory / STEPS).max(1);
        let still_fits = |steady: &u64| (bytes..=bytes.saturating_add(2 * step)).contains(steady);
        let steady = previous.map(|previous| previous.steady).filter(still_fits);
        let recent = earlier.iter().copied().filter(|(at, _)| is_within_last(now, *at, REPORT_LAG));
        Self {
            bytes,
            steady: steady.unwrap_or_else(|| bytes.div_ceil(step).saturating_mul(step)),
            host,
            recent_guest_sums: recent.chain([(now, guest_bytes)]).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    /// Applies readings taken 10 s apart on a node with 128 GiB. Each reading is a pair in MiB: the memory use that the
    /// node reports, and the memory of its guests.
    fn memory_use_after_each_reading(node_and_guest_mib_readings: &[(u64, u64)]) -> Vec<MemoryUse> {
        let mut all: Vec<MemoryUse> = Vec::new();
        for (n, (reported, guests)) in (0..).zip(node_and_guest_mib_readings) {
            let capacity =
                NodeCapacity { cores: 8, memory: 128 << 30, memory_used: reported * MIB, cpu_used: 0, uptime: 1 };
            let now = Time::from_second(1_000 + 10 * n).expect("a time");
            all.push(MemoryUse::from_reading(all.last(), capacity, (guests * MIB) as i64, now));
        }
        all
    }

    #[test]
    fn a_guest_that_has_left_is_not_counted_while_the_node_still_reports_it() {
        let uses = memory_use_after_each_reading(&[(50_000, 40_000), (50_000, 0), (50_000, 0), (10_000, 0)]);
        assert_eq!(uses.iter().map(|one| one.bytes / MIB).collect::<Vec<_>>(), [50_000, 10_000, 10_000, 10_000]);
    }

    #[test]
    fn memory_that_stays_in_use_counts_once_the_reports_are_current() {
        let mut readings = vec![(50_000, 40_000)];
        readings.extend([(50_000, 0); 5]);
        assert_eq!(memory_use_after_each_reading(&readings).last().map(|one| one.bytes / MIB), Some(50_000));
    }

    #[test]
    fn growth_counts_at_once_and_jitter_leaves_the_figure_for_plans_alone() {
        let uses = memory_use_after_each_reading(&[
            (10_300, 0),
            (10_100, 0),
            (10_900, 0),
            (9_900, 0),
            (30_000, 0),
            (10_000, 0),
        ]);
        let steady: Vec<u64> = uses.iter().map(|one| one.steady >> 30).collect();
        assert_eq!(steady, [11, 11, 11, 11, 30, 10]);
    }
}
