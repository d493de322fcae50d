//! How much memory each node really uses, corrected for the lag of Proxmox's figures.
//!
//! The cluster's list shows a guest on its new node at once, and the old node's memory only with its next report. Taken as they
//! are, the two figures would say for some seconds that a node is full which a guest has just left.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Capacity, Opinion};
use crate::ids::NodeName;
use crate::time::{Time, just};

/// Nodes report every 10 s; one report may be late.
const REPORT_LAG: Duration = Duration::from_secs(30);
/// [`MemoryUse::steady`] moves in steps of this part of the node's memory.
const STEPS: u64 = 128;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemoryUse {
    /// Bytes that guests, OSDs, ZFS's cache and the system hold.
    pub bytes: u64,
    /// The same rounded up, and unchanged by small movements. Plans use it, so that an approval outlives the next reading.
    pub steady: u64,
    /// What is not the guests'. Negative where guests share pages (KSM).
    pub host: i64,
    /// The guests' sum at the recent looks, the newest last.
    recent_guest_sums: Vec<(Time, i64)>,
}

impl MemoryUse {
    /// Follows every node that reports its memory from one look to the next.
    pub fn of_nodes(
        cluster: &Opinion,
        before: &BTreeMap<NodeName, Self>,
        now: Time,
    ) -> BTreeMap<NodeName, Self> {
        let mut guest_sums: BTreeMap<&NodeName, i64> = BTreeMap::new();
        for guest in cluster.guests.values() {
            let sum = guest_sums.entry(&guest.node).or_default();
            *sum = sum.saturating_add_unsigned(guest.memory_used);
        }
        let follow = |name: &NodeName, capacity: Capacity| {
            Self::next(before.get(name), capacity, guest_sums.get(name).copied().unwrap_or(0), now)
        };
        let nodes = cluster.nodes.iter();
        nodes.filter_map(|(name, row)| Some((name.clone(), follow(name, row.capacity?)))).collect()
    }

    /// From one reading alone.
    pub fn as_reported(capacity: Capacity) -> Self {
        Self::next(None, capacity, 0, Time::MIN)
    }

    fn next(before: Option<&Self>, capacity: Capacity, guests: i64, now: Time) -> Self {
        let reported = i64::try_from(capacity.memory_used).unwrap_or(i64::MAX);
        let earlier = before.map_or(&[][..], |before| &before.recent_guest_sums);
        // The node's figure may be as old as any of these sums, and may still count a guest that has left since.
        let largest = earlier.iter().map(|(_, sum)| *sum).fold(guests, i64::max);
        let (least, most) = (reported - largest, reported - guests);
        let host = before.map_or(most, |before| before.host.clamp(least, most));
        let bytes = u64::try_from(host + guests).unwrap_or(0);

        let step = (capacity.memory / STEPS).max(1);
        let still_fits = |steady: &u64| (bytes..=bytes.saturating_add(2 * step)).contains(steady);
        let steady = before.map(|before| before.steady).filter(still_fits);
        let recent = earlier.iter().copied().filter(|(at, _)| just(now, *at, REPORT_LAG));
        Self {
            bytes,
            steady: steady.unwrap_or_else(|| bytes.div_ceil(step).saturating_mul(step)),
            host,
            recent_guest_sums: recent.chain([(now, guests)]).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    /// Readings 10 s apart of a node with 128 GiB: MiB that it reports, and MiB of its guests.
    fn follow(readings: &[(u64, u64)]) -> Vec<MemoryUse> {
        let mut all: Vec<MemoryUse> = Vec::new();
        for (n, (reported, guests)) in (0..).zip(readings) {
            let capacity = Capacity { cores: 8, memory: 128 << 30, memory_used: reported * MIB, uptime: 1 };
            let now = Time::from_second(1_000 + 10 * n).expect("a time");
            all.push(MemoryUse::next(all.last(), capacity, (guests * MIB) as i64, now));
        }
        all
    }

    #[test]
    fn a_guest_that_has_left_is_not_counted_while_the_node_still_reports_it() {
        let uses = follow(&[(50_000, 40_000), (50_000, 0), (50_000, 0), (10_000, 0)]);
        assert_eq!(
            uses.iter().map(|one| one.bytes / MIB).collect::<Vec<_>>(),
            [50_000, 10_000, 10_000, 10_000]
        );
    }

    #[test]
    fn memory_that_stays_in_use_counts_once_the_reports_are_current() {
        let mut readings = vec![(50_000, 40_000)];
        readings.extend([(50_000, 0); 5]);
        assert_eq!(follow(&readings).last().map(|one| one.bytes / MIB), Some(50_000));
    }

    #[test]
    fn growth_counts_at_once_and_jitter_leaves_the_figure_for_plans_alone() {
        let uses = follow(&[(10_300, 0), (10_100, 0), (10_900, 0), (9_900, 0), (30_000, 0), (10_000, 0)]);
        let steady: Vec<u64> = uses.iter().map(|one| one.steady >> 30).collect();
        assert_eq!(steady, [11, 11, 11, 11, 30, 10]);
    }
}
