//! Which dates of a schedule need a round, and which have passed without one.

use pitlane_model::calendar::{Calendar, CalendarDate};
use pitlane_model::rounds::schedule::{DateOutcome, DateRecord, ScheduleEvent, ScheduleHistory};
use pitlane_model::rules::rounds::schedule::{ScheduleDate, UpdateSchedule};
use pitlane_model::time::{Period, Time, age_at};

/// A node that reboots, or a cluster that does not answer for a moment, is not worth a notification.
const TELL_OF_DELAY_AFTER: Period = Period::mins(10);
/// How many dates one turn settles, so that a turn stays short after any jump of the clock.
const DATES_PER_TURN_MAX: usize = 200;
const NOT_RUNNING: &str = "pitlane did not run, or could not trust its clock, before the window closed";

/// One schedule during a turn.
pub(super) struct ScheduleTurn<'t> {
    pub schedule: &'t UpdateSchedule,
    pub calendar: &'t Calendar,
    pub history: &'t mut ScheduleHistory,
    pub now: Time,
    pub events: Vec<ScheduleEvent>,
}

impl ScheduleTurn<'_> {
    /// Starts the count of dates afresh if the days have changed, or if the clock was ahead when it was last moved on.
    pub(super) fn follow_changed_days_and_clock(&mut self) {
        let history = &mut *self.history;
        let now = self.now;
        if history.every != self.schedule.every {
            history.every.clone_from(&self.schedule.every);
            history.dates.retain(|record| !matches!(record.outcome, DateOutcome::Delayed | DateOutcome::Blocked));
            history.settled_until = now;
        } else if history.settled_until > now {
            history.dates.retain(|record| record.round.is_some() || record.date.begins <= now);
            history.settled_until = now;
        }
    }

    /// Reports the dates of `every` that have passed, and returns those whose round is due.
    pub(super) fn settle_past_and_list_due_dates(&mut self) -> Vec<ScheduleDate> {
        let schedule = self.schedule;
        let now = self.now;
        let dates = schedule.dates_from(self.calendar, self.history.settled_until).take(DATES_PER_TURN_MAX);
        let dates: Vec<ScheduleDate> = dates.take_while(|date| schedule.planning_time(date) <= now).collect();

        self.history.dates.retain(|record| {
            let is_past_result = record.outcome == DateOutcome::NoWindow && record.date.begin_by <= now;
            !record.outcome.is_awaiting_round()
                || is_past_result
                || dates.iter().any(|date| date.day == record.date.day)
        });

        let mut due = Vec::new();
        let mut missed = Vec::new();
        for date in dates {
            if date.begin_by <= now {
                self.history.settled_until = date.begin_by;
            }
            match self.history.record_of_day(date.day).map(|record| record.outcome) {
                // The first two arms are dates that have been dealt with or reported in an earlier turn.
                Some(outcome) if !outcome.is_awaiting_round() => {}
                Some(DateOutcome::NoWindow) if !date.has_window => {}
                _ if !date.has_window => self.leave_out_date(date),
                _ if date.begin_by <= now => missed.push(date),
                _ => due.push(date),
            }
        }

        self.report_missed_dates(&missed);
        due
    }

    fn leave_out_date(&mut self, date: ScheduleDate) {
        let why = date.explain_missing_window(self.calendar);
        self.record_outcome(date, DateOutcome::NoWindow, why.clone());
        self.events.push(ScheduleEvent::NoWindow { day: date.day, why });
    }

    /// Dates with the same cause share an event, so that a long outage sends one notification.
    pub(super) fn report_missed_dates(&mut self, dates: &[ScheduleDate]) {
        let mut groups: Vec<(String, Vec<CalendarDate>)> = Vec::new();
        for date in dates {
            let delayed = self.history.record_of_day(date.day).filter(|record| record.outcome != DateOutcome::NoWindow);
            let why = delayed.map_or_else(|| NOT_RUNNING.to_owned(), |record| record.detail.clone());
            self.record_outcome(*date, DateOutcome::Missed, why.clone());
            self.history.missed += 1;
            match groups.last_mut() {
                Some((same, days)) if *same == why => days.push(date.day),
                _ => groups.push((why, vec![date.day])),
            }
        }
        self.events.extend(groups.into_iter().map(|(why, days)| ScheduleEvent::Missed { days, why }));
    }

    /// Notes why the date's round cannot be created, and tells the operators once if that lasts.
    pub(super) fn record_delay(&mut self, date: ScheduleDate, why: String) {
        let earlier = self.history.record_of_day(date.day).map(|record| (record.outcome, record.since));
        let (outcome, since) = match earlier {
            Some((DateOutcome::Delayed, since)) if age_at(self.now, since) >= TELL_OF_DELAY_AFTER.0 => {
                self.events.push(ScheduleEvent::Blocked { day: date.day, why: why.clone() });
                (DateOutcome::Blocked, self.now)
            }
            Some((outcome @ (DateOutcome::Delayed | DateOutcome::Blocked), since)) => (outcome, since),
            _ => (DateOutcome::Delayed, self.now),
        };
        self.history.put_record(DateRecord { date, outcome, round: None, detail: why, since });
    }

    pub(super) fn record_started_round(&mut self, date: ScheduleDate, round_key: String) {
        let outcome = DateOutcome::Started;
        let round = Some(round_key);
        self.history.put_record(DateRecord { date, outcome, round, detail: String::new(), since: self.now });
    }

    fn record_outcome(&mut self, date: ScheduleDate, outcome: DateOutcome, detail: String) {
        self.history.put_record(DateRecord { date, outcome, round: None, detail, since: self.now });
    }
}
