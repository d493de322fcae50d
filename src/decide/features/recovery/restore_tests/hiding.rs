//! Takes test copies out of the cluster's guest list as soon as it is read, so that no plan, card, count or email has to
//! know of them. Their memory stays in their node's figures, and [`test_copies_on`] keeps the node from counting as empty.

use pitlane_model::observation::Observed;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::recovery::{
    CopyMaker, NodeRestoreJobs, RestoreJobState, RestoreJobStatus, RestoreStep, TestCopy, TestCopyPhase,
};
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;

use crate::view::LastReading;

/// The lock that Proxmox sets on a guest while it is being restored.
const RESTORE_LOCK: &str = "create";

/// Removes the copies from the observation, and lists them in `Observed::hidden_copies`.
pub fn hide_test_copies(state: &StoredState, observed: &mut Observed) {
    for copy in &state.test_ledger.copies {
        let report = observed
            .restore_jobs
            .get(&copy.job.node)
            .and_then(|seen| seen.last_known("the copy's stored maker counts"));
        for snapshot in [&mut observed.pve.first, &mut observed.pve.second] {
            // If unknown, there is no list to remove it from.
            if let Seen::Known { value: cluster, .. } = snapshot
                && is_listed_guest_the_copy(copy, cluster, report)
            {
                cluster.guests.remove(&copy.id);
                observed.hidden_copies.insert(copy.id);
            }
        }
        if observed.hidden_copies.contains(&copy.id) {
            observed.pve.guests.remove(&copy.id);
            observed.storage.guests.remove(&copy.id);
        }
    }
}

/// Whether the cluster lists the copy, as opposed to no guest with its ID or somebody else's. The list and the script's
/// report are read at the same time, so either may be the newer one.
fn is_listed_guest_the_copy(copy: &TestCopy, cluster: &ClusterSnapshot, report: Option<&NodeRestoreJobs>) -> bool {
    let Some(listed) = cluster.guests.get(&copy.id) else { return false };
    if copy.phase == TestCopyPhase::Planned || listed.node != copy.job.node || listed.kind != copy.job.kind {
        return false;
    }
    let is_being_restored = listed.lock.as_deref() == Some(RESTORE_LOCK);
    match (report, copy.maker) {
        (Some(report), _) if copy.is_marked_in(report) => true,
        (_, CopyMaker::Script) => true,
        (_, CopyMaker::Stranger) => false,
        (Some(report), _) => match report.jobs.get(&copy.job.id) {
            Some(status) if status.state != RestoreJobState::Running => has_job_made_copy(copy, status),
            status => is_being_restored || status.is_some_and(|status| status.restore_millis.is_some()),
        },
        // An offline node's guests are listed without name and lock.
        (None, _) => is_being_restored || listed.name == copy.name || !cluster.is_online(&listed.node),
    }
}

/// Whether a job that has ended came as far as to make its copy, which it may have removed again.
pub(super) fn has_job_made_copy(copy: &TestCopy, status: &RestoreJobStatus) -> bool {
    let has_begun_restore = copy.has_reached(status.steps_done, |step| matches!(step, RestoreStep::RestoreCopy { .. }));
    status.restore_millis.is_some() || (has_begun_restore && status.refusal.is_none())
}

/// Who made the guest with the copy's ID. It is stored, because a node that has died cannot be asked.
pub(super) fn confirmed_maker(copy: &TestCopy, report: Option<&NodeRestoreJobs>, observed: &Observed) -> CopyMaker {
    let is_listed = observed
        .pve
        .first
        .last_known("the copy's stored maker counts")
        .is_some_and(|cluster| cluster.guests.contains_key(&copy.id));
    match copy.maker {
        _ if report.is_some_and(|report| copy.is_marked_in(report)) => CopyMaker::Script,
        // The copy itself has been taken out of the list, so a guest that is still listed with its ID is somebody
        // else's.
        CopyMaker::Unconfirmed if is_listed => CopyMaker::Stranger,
        maker => maker,
    }
}
