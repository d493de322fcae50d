//! Counts failed moves. A move has failed if it started and the guest did not arrive, whatever the task lists say. Each
//! failure lengthens the pause before the next try. After several failures only a person can allow another try.

use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::journal::DrainEvent;
use pitlane_model::owed::FailedMigrations;
use pitlane_model::step::StepOutcome;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Time, time_after};
use pitlane_model::wait::{DrainWait, GuestWait, Wait, retry_command_with_case_placeholder};

use crate::features::case_context::CaseContext;
use crate::rules::migration_tasks::MigrationTasks;

/// The base of the pause before a retry. It doubles with each failure.
const RETRY_PAUSE: Duration = Duration::from_secs(10);
/// Limits the pause before a retry to 10 min 40 s.
const DOUBLINGS_MAX: u32 = 6;
/// The most tries for a move that keeps the guest running; they take about an hour. A move that stops the guest is
/// tried once for each target, and only as often as the configured limit allows.
const TRIES_MAX: u32 = 10;
/// QEMU's message when an earlier failed move has left a process on the target. The move that fails with this message
/// also removes that process.
const LEFTOVER_ERROR: &str = "already running";
const NOT_LISTED: &str = "its task has ended, and its node does not list how";

/// The result of a requested move.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MoveResult {
    /// The move is running, or has succeeded so recently that the cluster's list does not show it yet.
    InProgress,
    Failed,
    /// The move failed, but removed an earlier move's leftover process from the target.
    ClearedLeftover,
    NeverStarted,
}

/// Checks the move that the step `key` requested at `requested_at`, and counts and journals it if it failed.
pub(crate) fn assess_move_and_record_failure(
    context: &mut CaseContext,
    id: GuestId,
    key: &StepKey,
    tasks: &MigrationTasks,
    requested_at: Time,
) -> MoveResult {
    let now = context.view.now;
    let counted = context.case.owed.tries.get(&id).map(|tries| tries.last);
    if tasks.is_in_progress(requested_at, counted, now) {
        return MoveResult::InProgress;
    }

    let (at, why) = match tasks.failure_time_and_reason_since(requested_at, counted) {
        Some((at, why)) => (at, why.to_owned()),
        None if was_move_accepted(context, key, requested_at) => (now, NOT_LISTED.to_owned()),
        None => return MoveResult::NeverStarted,
    };
    context.record_event(DrainEvent::MoveFailed { guest: id, error: why.clone() });

    let phase = context.case.phase.since();
    let fresh = FailedMigrations { phase, failed: 0, last: at, why: String::new(), cleared: false, given_up: false };
    let tries = context.case.owed.tries.entry(id).or_insert_with(|| fresh.clone());
    if tries.phase != phase {
        *tries = fresh;
    }

    // Only the first such error is not counted as a failure.
    let clears = why.contains(LEFTOVER_ERROR) && !tries.cleared;
    tries.last = at;
    tries.why = why;
    if clears {
        tries.cleared = true;
        return MoveResult::ClearedLeftover;
    }
    tries.failed += 1;
    MoveResult::Failed
}

/// Whether Proxmox accepted the request. If it did and the guest has not moved, the move failed.
fn was_move_accepted(context: &CaseContext, key: &StepKey, requested_at: Time) -> bool {
    context
        .last_attempt(key)
        .is_some_and(|attempt| attempt.at >= requested_at && matches!(attempt.outcome, StepOutcome::Done { .. }))
}

/// The guest's failed moves in the current phase.
pub(crate) fn failed_moves<'a>(context: &'a CaseContext, id: GuestId) -> Option<&'a FailedMigrations> {
    context.case.owed.tries.get(&id).filter(|tries| tries.phase == context.case.phase.since())
}

/// Whether the guest's next move may start. `stops_guest` means that every try stops the guest.
///
/// # Errors
/// The guest had to be moved back, or its move has failed so often that operators are told. The wait gives the time of
/// the next try, if there is one.
pub(crate) fn may_start_move(context: &mut CaseContext, id: GuestId, stops_guest: bool) -> Result<bool, Wait> {
    let report_after = context.view.rules.limits.migration_tries_max;
    let last = if stops_guest { report_after } else { TRIES_MAX.max(report_after) };
    if let Some(tries) = failed_moves(context, id).filter(|tries| !tries.given_up && tries.failed >= last).cloned() {
        give_up_move(context, id, &tries, tries.failed > report_after);
    }
    is_next_try_due(context, id)
}

/// Like [`may_start_move`], for a caller that gives up by its own count.
pub(crate) fn is_next_try_due(context: &CaseContext, id: GuestId) -> Result<bool, Wait> {
    let Some(tries) = failed_moves(context, id).cloned() else { return Ok(true) };
    let report_after = context.view.rules.limits.migration_tries_max;
    let fails =
        |next| Wait::Drain(DrainWait::MoveFails { guest: id, tries: tries.failed, error: tries.why.clone(), next });

    // This is what `forbid_further_moves` records: the move worked, but the guest did not run on its target.
    if tries.given_up && tries.failed == 0 {
        let help = format!("fix the cause; {} tries at once", retry_command_with_case_placeholder(id));
        return Err(GuestWait::Unmovable { guest: id, why: tries.why, help: Some(help) }.into());
    }

    if tries.given_up {
        return Err(fails(None));
    }

    let next = next_try_time(&tries);
    if next <= context.view.now {
        return Ok(true);
    }
    if tries.failed >= report_after { Err(fails(Some(next))) } else { Ok(false) }
}

/// For a move that would stop the guest for a target at which it has failed before.
///
/// # Errors
/// No person has asked for a retry since that failure.
pub(crate) fn ensure_retry_was_requested(context: &mut CaseContext, id: GuestId) -> Result<(), Wait> {
    let Some(tries) = failed_moves(context, id).filter(|tries| tries.failed > 0).cloned() else { return Ok(()) };
    give_up_move(context, id, &tries, false);
    Err(DrainWait::MoveFails { guest: id, tries: tries.failed, error: tries.why, next: None }.into())
}

fn next_try_time(tries: &FailedMigrations) -> Time {
    if tries.failed == 0 {
        return tries.last;
    }
    time_after(tries.last, RETRY_PAUSE.saturating_mul(2_u32.saturating_pow(tries.failed.min(DOUBLINGS_MAX))))
}

/// Stops retrying the guest's move. `retry_was_announced` is set if an earlier notice said that the move would be
/// retried.
fn give_up_move(context: &mut CaseContext, id: GuestId, tries: &FailedMigrations, retry_was_announced: bool) {
    if let Some(tries_of_guest) = context.case.owed.tries.get_mut(&id) {
        tries_of_guest.given_up = true;
    }
    if retry_was_announced {
        let name = context.case.owed.guests.get(&id).map_or_else(String::new, |debt| debt.name.clone());
        let error = tries.why.clone();
        let tries = tries.failed;
        context.record_event(DrainEvent::MoveGivenUp { guest: id, name, tries, error });
    }
}

/// Prevents further automatic moves of a guest that could not run on its target.
pub(crate) fn forbid_further_moves(context: &mut CaseContext, id: GuestId, why: String) {
    let phase = context.case.phase.since();
    let last = context.view.now;
    let tries = FailedMigrations { phase, failed: 0, last, why, cleared: false, given_up: true };
    context.case.owed.tries.insert(id, tries);
}
