//! Finds the guests that stay down after their node has rebooted. The node may have been away too briefly to be
//! reported, or while the cluster could not be read.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, Guest, NodeStatus, PowerState};
use pitlane_model::recovery::{GuestRestore, Outage};
use pitlane_model::time::Time;

use crate::features::recovery::guest_identity::last_config_read_time;
use crate::features::recovery::plan::RecoveryFacts;
use crate::view::ConversionResult;

/// For so long after a boot, a node's guests are compared with the catalog. The node may have had to wait for quorum.
const RECENT_BOOT: Duration = Duration::from_secs(3600);

/// The nodes that have booted recently and have a guest that is down, each with its uptime.
pub(super) fn rebooted_nodes_with_guests_down(
    cluster: &ClusterSnapshot,
) -> impl Iterator<Item = (&NodeName, Duration)> {
    let uptimes = cluster.nodes.iter().filter_map(|(node, row)| Some((node, uptime_after_recent_boot(row)?)));
    uptimes.filter(|(node, _)| cluster.guests_on(node).any(|(_, row)| is_down(row)))
}

fn uptime_after_recent_boot(node: &NodeStatus) -> Option<Duration> {
    let uptime = Duration::from_secs(node.uptime_secs()?);
    (node.online && uptime < RECENT_BOOT).then_some(uptime)
}

/// Opens an outage for each node with guests that ran before its boot and have not been seen running since.
pub(super) fn add_outages_of_rebooted_nodes(
    outages: &mut Vec<Outage>,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) {
    let view = facts.view;
    for (node, uptime) in rebooted_nodes_with_guests_down(cluster) {
        let Some(booted_at) = view.now.checked_sub(uptime).into_option() else { continue };
        let covers_boot = |outage: &Outage| &outage.node == node && outage.returned_at.is_none_or(|at| at >= booted_at);
        if outages.iter().any(covers_boot) {
            continue;
        }

        let down =
            cluster.guests_on(node).filter(|(id, row)| is_down(row) && !is_watched_already(**id, outages, facts));
        let lines: Vec<_> =
            down.filter_map(|(id, _)| restore_if_stopped_by_boot(*id, node, booted_at, facts)).collect();
        if lines.is_empty() {
            continue;
        }

        match outages.iter_mut().find(|outage| &outage.node == node && !outage.only_failback_remains()) {
            Some(open) => {
                open.lines.retain(|old| lines.iter().all(|new| new.recovery_info.guest != old.recovery_info.guest));
                open.lines.extend(lines);
            }
            None => {
                outages.push(Outage { lines, unpaged_since: Some(view.now), ..Outage::new(node.clone(), booted_at) })
            }
        }
    }
}

/// Whether a guest of the outage has not started after the reboot, and no case is going to start or report it.
pub(super) fn has_unstarted_guest(outage: &Outage, cluster: &ClusterSnapshot, facts: &RecoveryFacts) -> bool {
    if cluster.nodes.get(&outage.node).and_then(uptime_after_recent_boot).is_none() {
        return false;
    }
    let mut guests = outage.guests_still_down().map(|restore| restore.recovery_info.guest);
    guests.any(|id| cluster.guests.get(&id).is_some_and(is_down) && !is_owed_by_case(id, facts))
}

/// A guest's configuration is read after each of its starts, so a reading from after the boot means that it has run.
fn restore_if_stopped_by_boot(
    id: GuestId,
    node: &NodeName,
    booted_at: Time,
    facts: &RecoveryFacts,
) -> Option<GuestRestore> {
    let recovery_info = facts.guests.get(&id).filter(|info| info.was_running && &info.node == node)?;
    let read_at = last_config_read_time(recovery_info, facts.cluster)?;
    (read_at < booted_at).then(|| GuestRestore::new(recovery_info.clone()))
}

fn is_watched_already(id: GuestId, outages: &[Outage], facts: &RecoveryFacts) -> bool {
    let mut down = outages.iter().flat_map(Outage::guests_still_down);
    is_owed_by_case(id, facts) || down.any(|restore| restore.recovery_info.guest == id)
}

/// A case that found the guest stopped neither starts nor reports it.
fn is_owed_by_case(id: GuestId, facts: &RecoveryFacts) -> bool {
    let mut debts = facts.view.state.cases.iter().filter_map(|case| case.owed.guests.get(&id));
    debts.any(|debt| debt.power_to_restore == PowerState::Running && !debt.is_settled())
}

/// For some seconds after a boot, the list still has the state from before the crash.
fn is_down(listed: &Guest) -> bool {
    listed.power != PowerState::Running || listed.uptime == 0
}
