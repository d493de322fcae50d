//! Schedules: creates the round for each date, keeps it in line with its schedule, and records what became of it.
//!
//! The ledger is committed together with the rounds, so a date gets one round even if the turn is decided twice.

mod due_dates;
mod notices;
mod overdue_reboots;
mod own_rounds;
mod requests;

use due_dates::ScheduleTurn;
use pitlane_model::record::Record as _;
use pitlane_model::rounds::schedule::{ScheduleEvent, ScheduleHistory, ScheduleLedger};
use pitlane_model::rounds::{RoundDate, ScheduleOrigin};
use pitlane_model::rules::rounds::schedule::{ScheduleDate, UpdateSchedule};
use pitlane_model::state::TurnDecision;

use super::dates::is_time_reliable;
use super::requests::start_dated_round;
use super::round_set::RoundSet;
use crate::view::DecisionView;

/// The ledger during one turn, and what has to be reported.
#[derive(Default)]
pub(crate) struct ScheduleTracker {
    ledger: ScheduleLedger,
    /// Each with its schedule's name.
    events: Vec<(String, ScheduleEvent)>,
}

/// Applies changed schedules to their rounds, and creates the rounds that are due. Call it before the rounds advance.
pub(crate) fn advance_schedules<'a>(
    rounds: &mut RoundSet<'a>,
    paused_by: Option<&str>,
    view: &'a DecisionView<'a>,
    decision: &mut TurnDecision,
) {
    let mut tracker = std::mem::take(&mut rounds.schedules);
    let schedules = tracker.schedules_in_effect(view);
    for context in rounds.all_mut() {
        tracker.align_round_with_schedule(context, &schedules);
    }
    tracker.ledger.histories.retain(|name, _| schedules.iter().any(|schedule| schedule.name() == name));
    // A wrong clock would start rounds early, or record dates as missed.
    if is_time_reliable(view) {
        for schedule in &schedules {
            tracker.start_due_rounds(schedule, rounds, paused_by, view);
        }
    }
    for (schedule, event) in tracker.events.drain(..) {
        notices::report_event(&schedule, event, view, decision);
    }
    rounds.schedules = tracker;
}

/// Records the results of the rounds that ended in this turn, and adds the ledger to the decision if it has changed.
pub(crate) fn save_schedule_ledger(rounds: &mut RoundSet, view: &DecisionView, decision: &mut TurnDecision) {
    let mut ledger = std::mem::take(&mut rounds.schedules).ledger;
    for context in rounds.all_mut() {
        own_rounds::record_result_if_ended(&mut ledger, &context.round);
    }
    if ledger != view.state.schedules {
        decision.records.push(if ledger.is_unused() { ledger.to_removal() } else { ledger.to_write() });
    }
}

impl ScheduleTracker {
    pub(crate) fn from_view(view: &DecisionView) -> Self {
        Self { ledger: view.state.schedules.clone(), events: Vec::new() }
    }

    /// The schedules in use. A saved one has no standing approval while two people must approve.
    fn schedules_in_effect(&self, view: &DecisionView) -> Vec<UpdateSchedule> {
        let in_effect = |schedule: &UpdateSchedule| {
            let may_approve =
                view.rules.rounds.has_configured_schedule(schedule.name()) || view.rules.may_save_standing_approval();
            let standing_approval = schedule.standing_approval.clone().filter(|_| may_approve);
            UpdateSchedule { standing_approval, ..schedule.clone() }
        };
        self.ledger.schedules_in_use(&view.rules.rounds).map(in_effect).collect()
    }

    fn start_due_rounds<'a>(
        &mut self,
        schedule: &UpdateSchedule,
        rounds: &mut RoundSet<'a>,
        paused_by: Option<&str>,
        view: &'a DecisionView<'a>,
    ) {
        let name = schedule.name();
        let now = view.now;
        let history = self.ledger.histories.entry(name.to_owned());
        let history = history.or_insert_with(|| ScheduleHistory::beginning_at(now, schedule.every.clone()));

        // If unknown, the schedule is reported as unusable.
        let Ok(Some(calendar)) = view.rules.rounds.calendar_for(&schedule.file) else {
            if !history.is_reported_unusable {
                let why = "its calendar is not in the configuration".to_owned();
                self.events.push((name.to_owned(), ScheduleEvent::Unusable { why }));
            }
            history.is_reported_unusable = true;
            history.next_begins = None;
            return;
        };

        // The dates that passed without a calendar have been reported as a whole.
        if std::mem::take(&mut history.is_reported_unusable) {
            history.settled_until = now;
        }

        let mut turn = ScheduleTurn { schedule, calendar, history, now, events: Vec::new() };
        turn.follow_changed_days_and_clock();
        let due = match schedule.reboot_due {
            Some(due_for) => turn.find_date_for_reboots(due_for, view).into_iter().collect(),
            None => turn.settle_past_and_list_due_dates(),
        };
        for date in due {
            match start_round_for_date(schedule, date, rounds, paused_by, view) {
                Ok(round_key) => turn.record_started_round(date, round_key),
                Err(why) => turn.record_delay(date, why),
            }
        }

        let ScheduleTurn { history, events, .. } = turn;
        let next_date = schedule.coming_dates(calendar, Some(history), now).next();
        history.next_begins = next_date.map(|date| date.begins);
        self.events.extend(events.into_iter().map(|event| (name.to_owned(), event)));
    }
}

/// Returns the new round's key, or why there is none.
fn start_round_for_date<'a>(
    schedule: &UpdateSchedule,
    date: ScheduleDate,
    rounds: &mut RoundSet<'a>,
    paused_by: Option<&str>,
    view: &'a DecisionView<'a>,
) -> Result<String, String> {
    if let Some(by) = paused_by {
        return Err(format!("pitlane is paused by {by}"));
    }
    // The detailed reason changes from turn to turn, and the ledger would be written each time.
    view.cluster().map_err(|_| "the cluster does not answer, or has no quorum".to_owned())?;
    let file = schedule.round_file_for_day(date.day);
    let origin =
        ScheduleOrigin { name: schedule.name().to_owned(), standing_approval: schedule.standing_approval.clone() };
    let date = RoundDate { begins: date.begins, begin_by: date.begin_by, is_reached: false };
    start_dated_round(&file, date, origin, rounds, view)?;
    Ok(rounds.find_by_name(&file.round)?.round.key())
}
