//! Notices about a rolling update as a whole.

use pitlane_model::console_page::ConsolePage;
use pitlane_model::journal::{JournalEvent, UpdateEvent};
use pitlane_model::notice::{NoticeId, NoticeRecipients};
use pitlane_model::record::Record as _;
use pitlane_model::rounds::Round;
use pitlane_model::state::TurnDecision;

use super::case_texts::NoticeText;
use super::{NoticeDraft, add_notice, facts};
use crate::reading::Reading;
use crate::view::DecisionView;

/// Adds the notice for an entry of a round's journal, if the entry has one.
pub(crate) fn add_round_notice(round: &Round, event: &JournalEvent, view: &DecisionView, decision: &mut TurnDecision) {
    let Some(text) = crate::rounds::notices::round_notice(round, event, view) else { return };
    let calendar = view.rules.rounds.calendar_for(&round.file).for_display();
    let expected_end = calendar.and_then(|calendar| round.expected_end(calendar, &view.state.cases, view.now));
    let text = NoticeText { facts: facts::describe_round(round, expected_end), ..text }
        .linking_to(ConsolePage::Round(round.key()));
    let id = NoticeId(format!("round/{}/{}", round.key(), text.subject));
    let recipients = NoticeRecipients::default();
    let again = matches!(event, JournalEvent::Update(UpdateEvent::RoundHalted { .. }));
    add_notice(
        NoticeDraft { id, text, node: None, case: None, recipients, mode: view.rules.mode, over: false },
        again,
        view,
        decision,
    );
}
