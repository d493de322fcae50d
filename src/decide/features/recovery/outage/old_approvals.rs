//! Withdraws the approvals of recoveries and failbacks that pitlane has not followed; see
//! [`pitlane_model::attendance`]. A job that runs is left to finish, and the guests that remain are offered again.

use pitlane_model::recovery::{GuestExecution, JobPurpose};
use pitlane_model::state::TurnDecision;

use super::OutageTracker;
use crate::features::recovery::failback::call_off_failback;

impl OutageTracker<'_> {
    /// Whether a job or a migration could begin without a further yes.
    pub(crate) fn relies_on_approval(&self) -> bool {
        self.outages.iter().any(|outage| {
            outage.failback.is_running() || outage.lines.iter().any(|restore| has_job_to_begin(&restore.execution))
        })
    }

    /// Returns `false` if the catalog was not read, so that a later turn has to do it.
    pub(crate) fn try_withdraw_old_approvals(&mut self, decision: &mut TurnDecision) -> bool {
        let Some(facts) = &self.facts else { return false };

        for outage in &mut self.outages {
            for restore in outage.lines.iter_mut().filter(|restore| has_job_to_begin(&restore.execution)) {
                restore.execution.withdraw_approval();
            }
            call_off_failback(
                outage,
                "pitlane has not followed it, so the order is too old".to_owned(),
                facts,
                decision,
            );
        }
        true
    }
}

fn has_job_to_begin(execution: &GuestExecution) -> bool {
    let has_last_job_begun = execution
        .run
        .as_ref()
        .is_some_and(|run| run.purpose == JobPurpose::Recover && run.steps_done.is_some() && run.later.is_empty());
    execution.approved.is_some()
        && execution.finished_at.is_none()
        && execution.failure.is_none()
        && !has_last_job_begun
}
