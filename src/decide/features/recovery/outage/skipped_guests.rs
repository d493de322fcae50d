//! Takes a skipped guest back into the recovery, without giving up any of its backups.

use pitlane_model::ids::{CaseId, Person};
use pitlane_model::journal::RecoveryEvent;
use pitlane_model::message::{Message, message};
use pitlane_model::recovery::{GuestRestore, Outage, RestoreProgress, RestoreResult};
use pitlane_model::state::TurnDecision;

use super::progress::update_restore_estimates;
use crate::features::recovery::notices::record_outage_event;
use crate::features::recovery::plan::RecoveryFacts;

pub(super) fn is_skipped(restore: &GuestRestore) -> bool {
    restore.progress.result() == Some(RestoreResult::Skipped)
}

/// A guest whose recovery had not begun is planned and approved again, because others may have taken its room.
pub(super) fn reopen_guest(
    outage: &mut Outage,
    index: usize,
    operator: &Person,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) -> Result<Option<CaseId>, Message> {
    let restore = &mut outage.lines[index];
    let guest = restore.recovery_info.guest;
    if restore.execution.run.is_some() {
        return Err(message!("a job for guest {guest} still runs; try again when it has ended"));
    }

    restore.progress.reopen_if_skipped();
    let execution = &restore.execution;
    let has_begun = execution.was_placed_by_job || execution.parked.is_some() || execution.failure.is_some();
    if restore.progress == RestoreProgress::Waiting && !has_begun {
        restore.execution.withdraw_approval();
        restore.reset_restore_plan();
    }

    let event = RecoveryEvent::RestoreMarked {
        guest,
        name: restore.recovery_info.name.clone(),
        by: operator.clone(),
        mark: "reopened".to_owned(),
        reason: String::new(),
    };
    outage.backups_requested_at = Some(facts.view.now);
    update_restore_estimates(outage, index, facts);
    record_outage_event(outage, event.into(), facts.view, decision);
    Ok(outage.case)
}
