//! Watches each guest for ten minutes after a case has moved it, away or home, by pitlane's request or through HA.
//!
//! The watch only finds out what is wrong, and takes no step. A case that still owes a guest reports and restarts it if it
//! is down. The watch reports everything else, also after the case has closed.

mod findings;
mod moves;
mod notices;
mod readings;
mod signs_of_life;
mod stops;
mod traffic;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use findings::Finding;
use pitlane_model::guest_watch::{GuestWatch, TroubleState, WatchedGuest};
use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::journal::DrainEvent;
use pitlane_model::observed::Guest;
use pitlane_model::record::Record as _;
use pitlane_model::state::TurnDecision;
use pitlane_model::time::{Period, age_at};
use pitlane_model::wait::{GuestWait, Wait};
pub(crate) use readings::{needs_last_look, plan_watch_reads};

use crate::features::case_context::CaseContext;
use crate::view::DecisionView;

/// A shutdown from inside looks like a crash, so a later stop is left to the guest's owner.
const WATCHED_FOR: Duration = Duration::from_secs(600);
/// A guest in trouble is watched until it recovers, but nobody may ever tell that it is meant to stay so.
const TROUBLE_WATCHED_FOR: Duration = Duration::from_secs(24 * 3600);

/// The watches of all cases while one turn is decided.
pub(crate) struct GuestWatches<'a> {
    view: &'a DecisionView<'a>,
    watches: Vec<GuestWatch>,
    findings: Vec<(CaseId, GuestId, Finding)>,
}

/// A guest has failed after a move of this rolling update.
pub(crate) struct FailureInRound {
    pub round: String,
    pub case: CaseId,
    pub guest: GuestId,
    pub event: DrainEvent,
}

impl<'a> GuestWatches<'a> {
    pub(crate) fn from_view(view: &'a DecisionView<'a>) -> Self {
        Self { view, watches: view.state.guest_watches.clone(), findings: Vec::new() }
    }

    /// Takes in this turn's readings. Call it before the cases advance; they get the result.
    pub(crate) fn observe_guests(&mut self, decision: &mut TurnDecision) -> Rc<[GuestWatch]> {
        let view = self.view;
        for watch in &mut self.watches {
            let case = view.state.cases.iter().find(|case| case.id == watch.case);
            for (id, guest) in &mut watch.guests {
                let mut turn = GuestTurn { id: *id, guest, view, findings: Vec::new() };
                moves::follow_guest(&mut turn, case);
                self.findings.extend(turn.findings.into_iter().map(|finding| (watch.case, *id, finding)));
            }
            decision.display.new_pauses.extend(moves::add_pauses(watch, view));
        }
        self.watches.as_slice().into()
    }

    /// Handles `pitlane retry`: the case's own guests that are silent or cut off, and one that it waits for, hold nothing
    /// up any longer. Returns those guests.
    pub(crate) fn accept_silent_guests(&mut self, case: CaseId, only: Option<GuestId>) -> Vec<GuestId> {
        let wait = self.view.state.cases.iter().find(|open| open.id == case).and_then(|open| open.wait.as_ref());
        let awaited = match wait {
            Some(Wait::Guest(GuestWait::GuestSilent { guest, .. } | GuestWait::GuestCutOff { guest, .. })) => {
                Some(*guest)
            }
            _ => None,
        };

        let mut accepted = Vec::new();
        for watch in &mut self.watches {
            for (id, guest) in &mut watch.guests {
                let is_meant = only.is_none_or(|only| only == *id) && (watch.case == case || awaited == Some(*id));
                if !is_meant || guest.find_undecided_trouble().is_none() {
                    continue;
                }
                if let Some(trouble) = guest.arrival.as_mut().and_then(|arrival| arrival.trouble.as_mut()) {
                    trouble.state = TroubleState::Accepted;
                    accepted.push(*id);
                }
            }
        }
        accepted
    }

    /// Journals and notifies what the cases have not taken over. Call it after they have advanced.
    pub(crate) fn report_findings(
        &mut self,
        cases: &[CaseContext],
        decision: &mut TurnDecision,
    ) -> Vec<FailureInRound> {
        let mut failures = Vec::new();
        for watch in &mut self.watches {
            let case = cases.iter().map(|context| &context.case).find(|case| case.id == watch.case && case.is_open());
            let earlier = self.findings.extract_if(.., |(case, ..)| *case == watch.case);
            let mut found: Vec<(GuestId, Finding)> = earlier.map(|(_, id, finding)| (id, finding)).collect();
            found.extend(findings::take_new_troubles(watch, case));

            let mut groups = Vec::new();
            for (guest, finding) in found {
                let Some(event) = findings::journal_finding(watch, case, guest, &finding, self.view, decision) else {
                    continue;
                };
                if let Some(round) = watch.round.clone().filter(|_| finding.is_failure()) {
                    failures.push(FailureInRound { round, case: watch.case, guest, event: event.clone() });
                }
                notices::add_to_group(&mut groups, guest, &watch.guests[&guest], finding, event);
            }
            for group in groups {
                notices::notify_of_group(watch, group, case.is_some(), self.view, decision);
            }
        }
        failures
    }

    /// Adds the guests that are about to move, and stores what has changed. Returns when the next turn is needed.
    pub(crate) fn finish_turn(mut self, cases: &[CaseContext], decision: &mut TurnDecision) -> Option<Period> {
        let view = self.view;
        for context in cases {
            moves::add_owed_guests(&mut self.watches, &context.case);
        }

        let mut pace = readings::ReadingPace::default();
        for watch in &mut self.watches {
            let case = cases.iter().map(|context| &context.case).find(|case| case.id == watch.case && case.is_open());
            let stored = view.state.guest_watches.iter().find(|stored| stored.case == watch.case);
            watch.is_case_open = case.is_some();
            readings::schedule_readings(watch, case, view, &mut pace);

            if stored != Some(&*watch) {
                pace.is_read_missing |= has_new_need_of_tasks(&watch.guests, stored);
                decision.records.push(watch.to_write());
            }
        }
        pace.time_until_next_turn(view)
    }
}

fn has_new_need_of_tasks(guests: &BTreeMap<GuestId, WatchedGuest>, stored: Option<&GuestWatch>) -> bool {
    let had_need = |id| stored.and_then(|stored| stored.guests.get(id)).is_some_and(WatchedGuest::needs_tasks);
    guests.iter().any(|(id, guest)| guest.needs_tasks() && !had_need(id))
}

/// One watched guest during one turn.
struct GuestTurn<'t> {
    id: GuestId,
    guest: &'t mut WatchedGuest,
    view: &'t DecisionView<'t>,
    findings: Vec<Finding>,
}

impl GuestTurn<'_> {
    /// Judges a guest that `listed` shows on the node where it was last seen, which is online.
    fn judge_guest(&mut self, listed: &Guest) {
        if let Some((status, at)) = readings::take_status(self) {
            signs_of_life::judge_status(self, status, at);
        }
        stops::judge_power(self, listed);
    }

    /// The watch ends with a reading, so that a command without the service has one last look however late it comes.
    fn is_watch_over(&self, is_readable: bool) -> bool {
        let Some(arrival) = &self.guest.arrival else { return false };
        let looked_at = if is_readable { self.guest.asked_at.unwrap_or(arrival.since) } else { self.view.now };
        let is_unsettled = arrival.needs_tasks
            || arrival.trouble.as_ref().is_some_and(|trouble| trouble.state != TroubleState::Accepted);
        age_at(looked_at, arrival.since) >= if is_unsettled && is_readable { TROUBLE_WATCHED_FOR } else { WATCHED_FOR }
    }
}
