//! Sees to it that a test's copy is removed. The test's own job does that, unless it is interrupted or Proxmox refuses.

use std::time::Duration;

use pitlane_model::recovery::{
    CopyRemoval, NodeRestoreJobs, RestoreJob, RestoreStep, RestoreTestChange, TestCopy, TestCopyPhase,
};
use pitlane_model::time::{Time, is_within_last};

use super::follow::TestTurn;
use super::notices::{notify_stuck_copy, notify_stuck_copy_gone};
use crate::features::recovery::execution::follow_restore_job;
use crate::gate::ScriptPurpose;
use crate::rules::node_jobs::{JobHistory, JobLimits, JobProgress, UnlistedJob, is_silence_too_long};

/// The pause after a failed removal grows by this time with each attempt, up to `RETRY_STEPS_MAX` times.
const RETRY_STEP: Duration = Duration::from_secs(300);
const RETRY_STEPS_MAX: u32 = 12;
/// How long the cluster may still list a removed copy. A guest that has the ID after that is somebody else's.
const LIST_LAG_MAX: Duration = Duration::from_secs(60);

impl TestTurn<'_> {
    pub(super) fn follow_removal_returning_is_owed(
        &mut self,
        copy: &mut TestCopy,
        report: Option<&NodeRestoreJobs>,
    ) -> bool {
        // Callers pass only copies whose job has ended. Any other would still be owed.
        let TestCopyPhase::Ended(mut removal) = copy.phase.clone() else { return true };
        let now = self.view.now;

        let is_gone = match report {
            // The script lists a copy that it has made until it has removed it.
            Some(report) if copy.is_marked_in(report) => {
                self.attempt_removal(copy, &mut removal);
                false
            }
            Some(_) if self.is_seen_unlisted(copy) => true,
            Some(_) => {
                let released_at = *removal.released_at.get_or_insert(now);
                self.view.cluster().is_ok() && !is_within_last(now, released_at, LIST_LAG_MAX)
            }
            None => self.is_gone_without_report(copy),
        };

        copy.phase = TestCopyPhase::Ended(removal);
        if is_gone {
            self.record_change(copy, RestoreTestChange::CopyGone);
            if copy.is_reported_stuck {
                notify_stuck_copy_gone(copy, self.view, self.decision);
            }
        }
        !is_gone
    }

    /// Sends the job that removes the copy, and a new one some time after it has failed.
    fn attempt_removal(&mut self, copy: &TestCopy, removal: &mut CopyRemoval) {
        let now = self.view.now;
        let job = removal_job(copy, removal.attempts);
        let needs_new_job = match follow_restore_job(&job, JobHistory::Stored, &JobLimits::COPY_REMOVAL, self.view) {
            JobProgress::Ended(status) => {
                removal.failure.clone_from(&status.reason);
                let pause = RETRY_STEP * removal.attempts.min(RETRY_STEPS_MAX);
                if removal.attempted_at.is_some_and(|at| is_within_last(now, at, pause)) {
                    return;
                }
                true
            }
            JobProgress::Unlisted(UnlistedJob::Send) => removal.attempts == 0,
            JobProgress::Unlisted(_) | JobProgress::Running(_) | JobProgress::Unread(_) => return,
        };

        if let Some(reason) = self.activity.reason_not_to_act() {
            removal.failure = Some(reason);
            return;
        }

        if needs_new_job {
            removal.attempts += 1;
            removal.attempted_at = Some(now);
        }
        if let Err(refusal) = self.begin_job(&removal_job(copy, removal.attempts), ScriptPurpose::RemoveCopy) {
            removal.failure = Some(refusal.to_string());
        }
    }

    /// Whether the copy counts as gone although the script cannot be asked, as when its key was taken away.
    pub(super) fn is_gone_without_report(&self, copy: &TestCopy) -> bool {
        let has_job_ended = matches!(copy.phase, TestCopyPhase::Ended(_))
            || is_silence_too_long(copy.ends_by, self.view.now, &JobLimits::RESTORE_TEST);
        has_job_ended && self.is_seen_unlisted(copy)
    }

    /// `hidden_copies` has the copies that the cluster still lists.
    fn is_seen_unlisted(&self, copy: &TestCopy) -> bool {
        self.view.ensure_guests_visible().and(self.view.cluster()).is_ok()
            && !self.view.seen.hidden_copies.contains(&copy.id)
    }

    pub(super) fn report_if_stuck(&mut self, copy: &mut TestCopy) {
        let since: Time = match &copy.phase {
            TestCopyPhase::Planned | TestCopyPhase::Sent => return,
            TestCopyPhase::Cancelling { since, .. } => *since,
            TestCopyPhase::Ended(removal) => removal.since,
        };
        if copy.is_reported_stuck || !is_silence_too_long(since, self.view.now, &JobLimits::COPY_REMOVAL) {
            return;
        }
        copy.is_reported_stuck = true;
        self.ledger.retired_ids.insert(copy.id);
        let reason = copy.describe_problem(self.view.seen).unwrap_or_else(|| "its removal does not end".to_owned());
        notify_stuck_copy(copy, &reason, self.view, self.decision);
        self.record_change(copy, RestoreTestChange::CopyStuck { reason });
    }
}

fn removal_job(copy: &TestCopy, attempt: u32) -> RestoreJob {
    RestoreJob {
        id: format!("{}-remove-{attempt}", copy.job.id),
        steps: vec![RestoreStep::RemoveCopy],
        guards: None,
        ..copy.job.clone()
    }
}
