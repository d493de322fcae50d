//! A wait is reported once while its cause lasts. A reading that fails in between hides the cause, but does not end it.

use std::time::Duration;

use pitlane_model::case::{Case, CaseOrigin};
use pitlane_model::need::{NoticeKind, PageCause};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::age_at;
use pitlane_model::wait::{ApprovalWait, CheckWait, GuestWait, Wait};

use crate::features::case_context::CaseContext;
use crate::features::notices::NoticeText;

const APPROVAL_REQUEST_DELAY: Duration = Duration::from_secs(30);
const BACKUP_WAIT_DELAY: Duration = Duration::from_secs(30 * 60);
/// A late survey is used again for a minute, so one late answer can hold a verdict up for that long.
const LATE_ANSWER_EXCUSED_FOR: Duration = Duration::from_secs(90);

/// A refusal for late answers is not reported when it is journaled. Returns the case's wait once it has to be: if the
/// answers stay late, or if a further reason has appeared without a journal entry.
pub(super) fn find_refusal_after_late_answers<'c>(context: &'c CaseContext) -> Option<&'c Wait> {
    let case = &context.case;
    let earlier = context.view.state.cases.iter().find(|stored| stored.id == case.id)?.wait.as_ref()?;
    let wait = case.wait.as_ref()?;
    if !earlier.is_refusal_for_late_answers() || wait.notification_key() != earlier.notification_key() {
        return None;
    }

    let is_excused =
        wait.is_refusal_for_late_answers() && age_at(context.view.now, case.phase.since()) < LATE_ANSWER_EXCUSED_FOR;
    (matches!(wait, Wait::Check(_)) && !wait.needs_detailed_read() && !is_excused).then_some(wait)
}

/// For how long after a person's last decision, or the case's opening, the wait is no news to anybody. `None` if it is reported at once.
pub(super) fn find_notice_delay(wait: &Wait, case: &Case) -> Option<Duration> {
    match wait {
        // Whoever has just asked for a drain usually approves its plan at once.
        Wait::Approval(ApprovalWait::Approval { .. }) => {
            let is_asked_for = matches!(case.origin, CaseOrigin::Person { .. }) && !case.belongs_to_round();
            (is_asked_for && !case.has_old_approval).then_some(APPROVAL_REQUEST_DELAY)
        }
        _ if is_waiting_for_backup(wait) => Some(BACKUP_WAIT_DELAY),
        _ => None,
    }
}

pub(super) fn is_waiting_for_backup(wait: &Wait) -> bool {
    let is_backup = |reason: &Wait| match reason {
        Wait::Guest(GuestWait::BackupRunning { .. }) => true,
        Wait::Guest(GuestWait::GuestLocked { lock, has_no_task, .. }) => lock == "backup" && !has_no_task,
        _ => false,
    };
    matches!(wait, Wait::Check(CheckWait::Verdict { reasons, .. }) if !reasons.is_empty() && reasons.iter().all(is_backup))
}

/// The case's wait, if its notice was delayed and its time has come.
pub(super) fn find_wait_with_due_notice<'c>(context: &'c CaseContext) -> Option<&'c Wait> {
    let case = &context.case;
    let decided_at = case.last_decision.as_ref().map_or(case.opened_at, |decision| decision.at);
    let age = age_at(context.view.now, decided_at);
    case.wait.as_ref().filter(|wait| find_notice_delay(wait, case).is_some_and(|delay| age >= delay))
}

/// Whether a newly journaled wait is news, even if a notice with this subject was sent before.
pub(super) fn may_repeat_notice(wait: &Wait, text: &NoticeText, context: &CaseContext) -> bool {
    // The first reason in a verdict changes every few minutes, and so may a plan that waits for its approval.
    // A step with other commands has another subject.
    if matches!(wait, Wait::Check(_) | Wait::Approval(_) | Wait::DiskStep(_)) {
        return false;
    }

    let state = context.view.state;
    let stored_case = state.cases.iter().find(|case| case.id == context.case.id);
    let follows_gap = stored_case.and_then(|case| case.wait.as_ref()).is_some_and(Wait::is_gap_in_readings);
    if text.kind == NoticeKind::Tell {
        return !follows_gap;
    }

    // Another title means another cause, such as a further node that has failed.
    !state.needs.iter().any(|need| need.notice.0 == text.subject && need.headline == text.one_line_title())
}

/// Raises the needs of the case's earlier waits again, if this turn cannot see whether they have ended.
pub(super) fn keep_needs_through_gap(context: &CaseContext, decision: &mut TurnDecision) {
    let case = &context.case;
    if !case.wait.as_ref().is_some_and(Wait::is_gap_in_readings) {
        return;
    }

    let of_this_phase =
        context.view.state.needs.iter().filter(|need| need.case == Some(case.id) && need.since >= case.phase.since());
    let hidden = of_this_phase.filter(|need| matches!(need.cause, PageCause::UnsafeWork | PageCause::WorkStuck));
    decision.needs.extend(hidden.cloned());
}
