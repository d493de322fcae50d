//! What the nodes' own answers say during a stop or a start of the whole cluster.

use std::time::Duration;

use pitlane_model::cluster_stop::ClusterStop;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{NodeActivity, PveTask};
use pitlane_model::text::words::format_list;
use pitlane_model::time::age_at;
use pitlane_model::wait::{GuestWait, StopWait, Wait};

use crate::view::{DecisionView, Reading};

/// An uptime is read up to 15 s before the turn that uses it. No reboot loses so little.
const UPTIME_TOLERANCE: Duration = Duration::from_secs(30);

/// Whether the node has booted since the stop began. A clock that jumps forward looks the same, which is the safe side.
pub(crate) fn has_rebooted(node: &NodeName, stop: &ClusterStop, view: &DecisionView) -> Result<bool, Wait> {
    let uptime = Duration::from_secs(view.node_activity(node)?.uptime_secs);
    let Some(before) = stop.scope.nodes.get(node) else { return Ok(true) };
    let uptime_without_reboot =
        Duration::from_secs(before.uptime_secs).saturating_add(age_at(view.now, before.read_at));
    Ok(uptime.saturating_add(UPTIME_TOLERANCE) < uptime_without_reboot)
}

pub(crate) fn guests_to_shut_down(activity: &NodeActivity, stop: &ClusterStop) -> Vec<GuestId> {
    activity.running_guests().map(|(id, _)| id).filter(|id| !stop.is_kept_running(*id)).collect()
}

/// Whether a deadline lets the node be told to shut down, whatever runs on it and even if it cannot be read.
pub(crate) fn may_go_off_with_guests(node: &NodeName, stop: &ClusterStop, view: &DecisionView) -> bool {
    let is_left_to_itself = stop.scope.nodes.get(node).is_some_and(|node| node.is_left_to_itself);
    stop.deadline.is_some_and(|deadline| is_left_to_itself || view.now >= deadline.nodes_told_by)
}

/// The copy of a restore test is shut down like any guest, but not started again.
pub(crate) fn is_test_copy(id: GuestId, view: &DecisionView) -> bool {
    view.state.test_ledger.copies.iter().any(|copy| copy.id == id)
}

/// A task that a power-off would break off, or that leaves a guest running.
pub(crate) fn find_running_work(node: &NodeName, activity: &NodeActivity, view: &DecisionView) -> Option<Wait> {
    if activity.is_running_backup() {
        return Some(GuestWait::BackupRunning { node: node.clone() }.into());
    }

    let holds_lock = |task: &PveTask| {
        let guest = task.guest.and_then(|id| activity.guests.get(&id));
        guest.is_some_and(|guest| guest.lock.is_some()) && !task.is_console()
    };
    let starts_guest = |task: &PveTask| match task.kind.as_str() {
        "qmstart" | "vzstart" => true,
        // Without quorum it only waits, and the node's shutdown ends it.
        "startall" => !view
            .cluster_even_without_quorum()
            .is_known_and("it is waited for", |cluster| !cluster.quorate || !cluster.is_online(node)),
        _ => false,
    };
    let mut running = activity.tasks.iter().filter(|task| task.is_running());
    let task = running.find(|task| task.is_migration() || holds_lock(task) || starts_guest(task))?;
    Some(StopWait::TaskRunning { node: node.clone(), task: task.describe() }.into())
}

/// Checks that Ceph serves all data. Copies may be missing.
pub(crate) fn ensure_pgs_are_active(view: &DecisionView) -> Result<(), Wait> {
    if !view.has_ceph() {
        return Ok(());
    }
    let ceph = view.ceph_status()?;
    if ceph.active_mgr.is_none() || (ceph.pgs.is_empty() && !ceph.pools.is_empty()) {
        return Err(StopWait::PgsInactive { states: "no manager reports them".to_owned() }.into());
    }

    let is_active = |state: &str| state.split('+').any(|word| word == "active") && !state.contains("stale");
    let inactive: Vec<_> = ceph.pgs.iter().filter(|(state, count)| **count > 0 && !is_active(state)).collect();
    if inactive.is_empty() {
        return Ok(());
    }
    let states = format_list(inactive.iter().map(|(state, count)| format!("{count} {state}")));
    Err(StopWait::PgsInactive { states }.into())
}
