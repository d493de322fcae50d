//! Stores the need of each page, and removes it when it has ended.

use pitlane_model::need::{NoticeKind, PageCause, PagedNeed};
use pitlane_model::notice::{NoticeId, linked_page};
use pitlane_model::record::Record as _;
use pitlane_model::state::TurnDecision;

use super::NoticeDraft;
use crate::view::DecisionView;

/// No further alert is listed once a turn has this many needs. A broken alert rule can fire for thousands of parts.
const ALERT_NEEDS_MAX: usize = 100;

/// Notes the need of a page, without sending it. Any other notice has none.
pub(crate) fn raise_need(draft: &NoticeDraft, view: &DecisionView, decision: &mut TurnDecision) {
    let NoticeDraft { text, node, case, .. } = draft;
    let NoticeKind::Page(cause) = text.kind else { return };
    if cause == PageCause::Alert && decision.needs.len() >= ALERT_NEEDS_MAX {
        return;
    }

    let stored = view.state.needs.iter().find(|need| need.notice.0 == text.subject && cause.is_raised_by_every_turn());
    decision.needs.retain(|need| need.notice.0 != text.subject);
    decision.needs.push(PagedNeed {
        notice: NoticeId(text.subject.clone()),
        cause,
        since: stored.map_or(view.now, |need| need.since),
        headline: text.one_line_title(),
        detail: format!("pitlane {} What to do: {}.", text.does, text.todo.trim_end_matches('.')),
        node: node.clone(),
        case: *case,
        page: linked_page(text.links_to.as_ref(), *case, node.as_ref()),
    });
}

/// Call it after the turn's last notice.
pub(crate) fn save_needs(view: &DecisionView, decision: &mut TurnDecision) {
    let raised = std::mem::take(&mut decision.needs);
    let stored = &view.state.needs;

    let others = stored.iter().filter(|old| raised.iter().all(|need| need.notice != old.notice));
    let ended = others.filter(|old| old.cause.is_raised_by_every_turn() || !old.lasts(view.state, view.seen));
    decision.records.extend(ended.map(PagedNeed::to_removal));
    decision.records.extend(raised.iter().filter(|need| !stored.contains(need)).map(PagedNeed::to_write));
}
