//! Times the pauses of pitlane for each open case, so that its report does not count them as work.

use pitlane_model::case::{CasePause, Phase};
use pitlane_model::journal::{CaseEvent, DrainEvent, JournalEvent};
use pitlane_model::owed::GuestLocation;
use pitlane_model::time::age_at;

use crate::features::case_context::CaseContext;
use crate::view::whole_seconds;

/// Call it in each paused turn, after the turn's arrivals are journaled.
pub(crate) fn record_paused_turn(context: &mut CaseContext) {
    let now = context.view.now;
    let pause = context.case.pause.get_or_insert(CasePause { since: now, idle_since: now });
    if context.journal.iter().any(|entry| matches!(entry.what, JournalEvent::Drain(DrainEvent::GuestArrived { .. }))) {
        pause.idle_since = now;
    }
}

/// Does nothing unless the last turn was paused.
pub(crate) fn record_end_of_pause(context: &mut CaseContext) {
    let case = &mut context.case;
    let Some(CasePause { since, idle_since }) = case.pause.take() else { return };
    let now = context.view.now;

    let is_draining = matches!(case.phase, Phase::Draining { .. });
    let is_moving = case.owed.guests.values().any(|debt| matches!(debt.at, GuestLocation::Leaving { to: Some(_), .. }));
    if let Some(timer) = case.drain_timer.as_mut().filter(|timer| is_draining && !is_moving && timer.until.is_none()) {
        *timer.paused_secs.get_or_insert(0) += age_at(now, idle_since).as_secs();
    }
    context.record_event(CaseEvent::PauseEnded { since, took: whole_seconds(age_at(now, since)) });
}
