//! Whether a node from which running guests were taken may still run them, because it has not rebooted since.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::recovery::{GuestRestore, GuestTakeover, Outage, SignsOfLife};
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::{AccessWait, ClusterWait, ReadingSource, Wait};

use super::evidence::ensure_node_is_silent;
use crate::view::{DecisionView, Reading};

/// How long it takes until all members list a node's current uptime. Nodes report every ten seconds.
pub(crate) const REPORT_LAG: Duration = Duration::from_secs(20);

pub(crate) enum UptimeFinding {
    Offline,
    Unknown,
    Rebooted,
    NeverOff { uptime_secs: u64 },
}

/// Checks that the node has not rejoined with the processes of guests that were taken from it. Whether it is online is
/// for the caller to check.
pub(crate) fn ensure_rebooted_since_takeover(node: &NodeName, view: &DecisionView) -> Result<(), Wait> {
    let Some(takeover) = current_takeover(node, view) else { return Ok(()) };
    match judge_uptime(&takeover, view.cluster()?, view.now) {
        UptimeFinding::Offline | UptimeFinding::Rebooted => Ok(()),
        UptimeFinding::NeverOff { .. } if are_all_guests_unstarted(&takeover, view) => {
            Err(ClusterWait::GuestFilesNotBack { node: node.clone() }.into())
        }
        UptimeFinding::NeverOff { .. } => Err(never_off_wait(&takeover)),
        UptimeFinding::Unknown => {
            let why = UnseenReason::Unknown(PortError::NotFound(format!("{node} has not reported its uptime")));
            Err(AccessWait::CannotSee { source: ReadingSource::Node, why }.into())
        }
    }
}

/// Checks that no node from which the guest was taken, other than `present_node`, may still run it.
pub(crate) fn ensure_no_former_node_runs_guest(
    guest: GuestId,
    present_node: &NodeName,
    view: &DecisionView,
) -> Result<(), Wait> {
    let of_other_nodes = view.state.takeovers.iter().filter(|takeover| &takeover.node != present_node);
    of_other_nodes
        .filter(|takeover| takeover.guests.contains(&guest))
        .try_for_each(|takeover| ensure_old_processes_are_gone(takeover, view))
}

/// Whether the node may still run a guest that was taken from it.
pub(crate) fn may_run_taken_guests(node: &NodeName, view: &DecisionView) -> bool {
    current_takeover(node, view).is_some_and(|takeover| ensure_old_processes_are_gone(&takeover, view).is_err())
}

pub(crate) fn ensure_old_processes_are_gone(takeover: &GuestTakeover, view: &DecisionView) -> Result<(), Wait> {
    let node = &takeover.node;
    if view.cluster().is_known_and("nothing is recovered without the cluster", |cluster| cluster.is_online(node)) {
        return ensure_rebooted_since_takeover(node, view);
    }
    // After a power cycle the old processes are gone, so the node may answer.
    if takeover.signs != SignsOfLife::PowerCycled {
        ensure_node_is_silent(node, view)?;
    }
    if takeover.signs.may_run_guests() {
        return Err(missing_evidence_wait(node));
    }
    Ok(())
}

pub(crate) fn missing_evidence_wait(node: &NodeName) -> Wait {
    ClusterWait::NodeNotProvedOff { node: node.clone() }.into()
}

/// The stored takeover, and the guests that have left the offline node since the last turn, whoever took them.
pub(crate) fn current_takeover(node: &NodeName, view: &DecisionView) -> Option<GuestTakeover> {
    let mut takeover = view.state.takeovers.iter().find(|takeover| &takeover.node == node).cloned();
    // If unknown, the stored takeover counts.
    let Ok(cluster) = view.cluster() else {
        return takeover.filter(|takeover| !takeover.guests.is_empty());
    };

    for outage in view.state.outages.iter().filter(|outage| &outage.node == node) {
        let offline_since = match outage.availability.offline_since() {
            Some(since) => since,
            None if cluster.is_online(node) => continue,
            // The node has gone offline since the last turn.
            None => view.now,
        };
        for restore in &outage.lines {
            if was_taken_while_offline(restore, outage, offline_since, cluster) {
                let takeover = takeover.get_or_insert_with(|| empty_takeover(node, offline_since));
                takeover.guests.insert(restore.recovery_info.guest);
            }
        }
    }
    let mut takeover = takeover?;

    // Proxmox lists the process again once the guest has its file back.
    for guest in takeover.guests.clone() {
        let has_file_back = cluster.guests.get(&guest).is_some_and(|listed| &listed.node == node);
        if has_file_back && is_unstarted_restore(guest, &takeover, view) {
            takeover.guests.remove(&guest);
        }
    }

    if takeover.guests.is_empty() {
        return None;
    }
    Some(takeover)
}

/// Whether a running guest has left the outage's node in the offline period that began at `offline_since`.
fn was_taken_while_offline(
    restore: &GuestRestore,
    outage: &Outage,
    offline_since: Time,
    cluster: &ClusterSnapshot,
) -> bool {
    if !restore.recovery_info.was_running {
        return false;
    }
    let Some(listed) = cluster.guests.get(&restore.recovery_info.guest) else { return false };
    if listed.node == outage.node {
        return false;
    }

    // An HA guest's `config_node` is updated in this turn, so later turns cannot tell when the guest left.
    let is_newly_taken_by_ha = listed.ha && restore.progress.is_open() && restore.config_node == outage.node;
    if is_newly_taken_by_ha {
        return true;
    }

    if !outage.response.is_reported() || !outage.is_node_offline() {
        return false;
    }

    // A guest that HA took in an earlier offline period may never have started.
    let was_taken_by_ha_earlier = offline_since > outage.since && restore.config_node != outage.node;
    let was_recovered_earlier = restore.recovered_at().is_some_and(|at| at < offline_since);
    !was_taken_by_ha_earlier && !was_recovered_earlier
}

fn empty_takeover(node: &NodeName, offline_since: Time) -> GuestTakeover {
    GuestTakeover {
        node: node.clone(),
        guests: BTreeSet::new(),
        offline_since,
        rejoined_at: None,
        uptime_secs_when_paged: None,
        signs: SignsOfLife::Silent,
    }
}

/// Whether pitlane has parked the guest's file for a restore, and nothing suggests that the guest was started since.
fn is_unstarted_restore(guest: GuestId, takeover: &GuestTakeover, view: &DecisionView) -> bool {
    let outage = view.state.outages.iter().rfind(|outage| outage.node == takeover.node);
    let outage = outage.filter(|outage| outage.since <= takeover.offline_since);
    takeover.signs != SignsOfLife::PagedAsAlive
        && outage.and_then(|outage| outage.find_restore(guest)).is_some_and(|restore| {
            restore.execution.parked.is_some()
                && !restore.execution.was_started
                && restore.failed.is_empty()
                && restore.progress.running_since().is_none()
                && restore.recovered_at().is_none()
        })
}

/// A guest on an offline node may have been started unseen.
pub(crate) fn are_all_guests_unstarted(takeover: &GuestTakeover, view: &DecisionView) -> bool {
    view.cluster().is_known_and("the guests count as started", |cluster| {
        takeover.guests.iter().all(|guest| {
            is_unstarted_restore(*guest, takeover, view)
                && cluster.guests.get(guest).is_none_or(|row| cluster.is_online(&row.node))
        })
    })
}

/// Any boot since the node went offline counts, because a node without quorum starts no guest.
pub(crate) fn judge_uptime(takeover: &GuestTakeover, cluster: &ClusterSnapshot, now: Time) -> UptimeFinding {
    let Some(row) = cluster.nodes.get(&takeover.node).filter(|row| row.online) else { return UptimeFinding::Offline };
    let Some(uptime_secs) = row.uptime_secs() else {
        return UptimeFinding::Unknown;
    };
    let has_booted_since = uptime_secs <= age_at(now, takeover.offline_since).as_secs();
    // This shows a reboot even if pitlane's clock was set back.
    let has_uptime_fallen =
        takeover.uptime_secs_when_paged.is_some_and(|paged| paged.saturating_sub(uptime_secs) > REPORT_LAG.as_secs());
    if has_booted_since || has_uptime_fallen {
        UptimeFinding::Rebooted
    } else {
        UptimeFinding::NeverOff { uptime_secs }
    }
}

pub(crate) fn never_off_wait(takeover: &GuestTakeover) -> Wait {
    ClusterWait::NodeNeverOff { node: takeover.node.clone(), guests: takeover.guests.iter().copied().collect() }.into()
}
