//! A wait is reported once while its cause lasts. A reading that fails in between hides the cause, but does not end it.

use pitlane_model::need::{NoticeKind, PageCause};
use pitlane_model::state::TurnDecision;
use pitlane_model::wait::Wait;

use crate::features::case_context::CaseContext;
use crate::features::notices::NoticeText;

/// Whether a newly journaled wait is news, even if a notice with this subject was sent before.
pub(super) fn may_repeat_notice(wait: &Wait, text: &NoticeText, context: &CaseContext) -> bool {
    // The first reason in a verdict changes every few minutes, and so may a plan that waits for its approval.
    if matches!(wait, Wait::Check(_) | Wait::Approval(_)) {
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
