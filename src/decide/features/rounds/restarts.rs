//! Detects whether a finished node of a round has restarted between two observations. Its uptime proves a late
//! restart. One soon after the work looks like stalled statistics, so the node is asked for its boot ID.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::rounds::{BootTrust, NodeBoot, UptimeSample};
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::{ReadingSource, Wait};

use super::round_turn::RoundContext;
use crate::view::{DecisionView, unread_source_wait};

/// The tolerance for uptimes. The cluster's resource list reports them a few seconds late, and stalls for minutes if a
/// storage hangs.
const UPTIME_LAG: Duration = Duration::from_secs(300);
/// Healthy nodes report their uptime every ten seconds.
const USUAL_UPTIME_LAG_SECS: u64 = 15;

/// Returns the uptime in seconds of each member that reports one.
pub(super) fn uptime_secs_by_member(cluster: &ClusterSnapshot) -> BTreeMap<NodeName, u64> {
    cluster.nodes.iter().filter_map(|(node, row)| Some((node.clone(), row.uptime_secs()?))).collect()
}

/// Whether the node has restarted since the round finished it. It has if its uptime is shorter than the time that has
/// passed since then. That time is measured by the other members' uptimes, which clock changes do not affect. If they
/// have all restarted too, `elapsed_by_clock` is used.
pub(super) fn has_restarted(
    node: &NodeName,
    uptimes_when_done: &BTreeMap<NodeName, u64>,
    current_uptimes: &BTreeMap<NodeName, u64>,
    elapsed_by_clock: Duration,
) -> bool {
    let others = uptimes_when_done.iter().filter(|(other, _)| *other != node);
    let grown = others.filter_map(|(other, then)| current_uptimes.get(other)?.checked_sub(*then));
    let passed = grown.max().filter(|secs| *secs > 0).map_or(elapsed_by_clock, Duration::from_secs);
    current_uptimes.get(node).is_some_and(|secs| Duration::from_secs(*secs).saturating_add(UPTIME_LAG) < passed)
}

/// A missing uptime counts as zero, because the node may just have booted.
pub(super) fn sample_uptime(node: &NodeName, uptimes: &BTreeMap<NodeName, u64>, now: Time) -> UptimeSample {
    UptimeSample { secs: uptimes.get(node).copied().unwrap_or(0), at: now }
}

/// Remembers the boot ID of the node that is being worked on.
pub(super) fn record_boot_id(context: &mut RoundContext, node: &NodeName) {
    // If unknown, the recorded ID stays.
    let Ok(software) = context.view.node_software(node) else { return };
    if let Some(entry) = context.round.node_mut(node) {
        entry.boot.id = Some(software.boot_id.clone());
    }
}

/// Asks for the boot ID of a finished node whose uptime has fallen behind. Returns `true` once it has read another ID.
pub(super) fn detect_new_boot_id(
    node: &NodeName,
    boot: &mut NodeBoot,
    current: UptimeSample,
    view: &DecisionView,
) -> bool {
    match boot.trust {
        // A doubt that begins here is settled in a later turn, because this turn's boot ID may predate the reboot.
        BootTrust::Trusted => {
            boot.trust = judge_uptime(boot, current);
            false
        }
        BootTrust::InDoubt => {
            // If unknown, the doubt lasts, and the round waits, for as long as the uptime is behind.
            let Ok(software) = view.node_software(node) else {
                boot.trust = judge_uptime(boot, current);
                return false;
            };
            boot.settle_doubt(current);
            boot.id.as_ref() != Some(&software.boot_id)
        }
    }
}

fn judge_uptime(boot: &NodeBoot, current: UptimeSample) -> BootTrust {
    // Without a recorded boot ID, no reading could settle a doubt.
    if boot.id.is_none() {
        return BootTrust::Trusted;
    }
    match boot.uptime {
        Some(earlier) if has_fallen_behind(earlier, current) => BootTrust::InDoubt,
        _ => BootTrust::Trusted,
    }
}

fn has_fallen_behind(earlier: UptimeSample, current: UptimeSample) -> bool {
    let expected_secs = earlier.secs.saturating_add(age_at(current.at, earlier.at).as_secs());
    let was_clock_set_back = current.at < earlier.at;
    was_clock_set_back || current.secs.saturating_add(USUAL_UPTIME_LAG_SECS) < expected_secs
}

/// # Errors
/// A finished node may have rebooted, and its boot ID has not been read.
pub(super) fn ensure_no_boot_is_in_doubt(context: &RoundContext) -> Result<(), Wait> {
    let Some(entry) = context.round.nodes.iter().find(|entry| entry.is_boot_in_doubt()) else { return Ok(()) };
    // Say why the node cannot be read. If it was read, that may predate the doubt, so wait for the next reading.
    context.view.node_software(&entry.node)?;
    Err(unread_source_wait(ReadingSource::Software))
}
