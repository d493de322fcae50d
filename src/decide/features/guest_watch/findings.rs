//! Journals what the watch has found.

use pitlane_model::case::Case;
use pitlane_model::guest_watch::{GuestTrouble, GuestWatch, TroubleState, WatchedGuest};
use pitlane_model::ids::GuestId;
use pitlane_model::journal::{DrainEvent, JournalEntry};
use pitlane_model::state::TurnDecision;

use crate::view::DecisionView;

#[derive(PartialEq)]
pub(super) enum Finding {
    Trouble(GuestTrouble),
    Restarted,
    /// A trouble that the watch has reported is over.
    Recovered(GuestTrouble),
}

impl Finding {
    pub(super) fn is_failure(&self) -> bool {
        !matches!(self, Self::Recovered(_))
    }
}

/// Returns the new troubles that `case` does not take over, and marks all as handled.
pub(super) fn take_new_troubles(watch: &mut GuestWatch, case: Option<&Case>) -> Vec<(GuestId, Finding)> {
    let mut found = Vec::new();
    for (id, guest) in &mut watch.guests {
        let trouble = guest.arrival.as_mut().and_then(|arrival| arrival.trouble.as_mut());
        let Some(trouble) = trouble.filter(|trouble| trouble.state == TroubleState::New) else { continue };

        let is_owed = case.and_then(|case| case.owed.guests.get(id)).is_some_and(|debt| !debt.is_settled());
        if is_owed && trouble.kind.is_down() {
            trouble.state = TroubleState::LeftToCase;
        } else {
            trouble.state = TroubleState::Reported;
            found.push((*id, Finding::Trouble(trouble.kind.clone())));
        }
    }
    found
}

/// Returns the journal's event, or `None` if the case has reported the same already.
pub(super) fn journal_finding(
    watch: &GuestWatch,
    case: Option<&Case>,
    id: GuestId,
    finding: &Finding,
    view: &DecisionView,
    decision: &mut TurnDecision,
) -> Option<DrainEvent> {
    let has_case_reported = case.is_some_and(|case| case.owed.failed_arrivals.contains_key(&id));
    if matches!(finding, Finding::Restarted) && has_case_reported {
        return None;
    }

    let event = to_journal_event(id, watch.guests.get(&id)?, finding)?;
    decision.notes.push(JournalEntry { at: view.now, case: Some(watch.case), what: event.clone().into() });
    Some(event)
}

fn to_journal_event(id: GuestId, guest: &WatchedGuest, finding: &Finding) -> Option<DrainEvent> {
    let last = guest.moves.last()?;
    let name = guest.name.clone();
    let from = last.from.clone();
    let to = last.to.clone();

    Some(match finding {
        Finding::Trouble(trouble) => {
            DrainEvent::TroubleAfterMove { guest: id, name, from, to, trouble: trouble.clone() }
        }
        Finding::Restarted => DrainEvent::RestartedAfterMove { guest: id, name, from, to },
        Finding::Recovered(GuestTrouble::Silent) => DrainEvent::AnswersAgain { guest: id, name },
        Finding::Recovered(GuestTrouble::CutOff) => DrainEvent::ReceivesAgain { guest: id, name },
        Finding::Recovered(_) => DrainEvent::RunsAgain { guest: id, name },
    })
}
