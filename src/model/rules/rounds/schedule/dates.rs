//! Turns a schedule's days into dates: the windows of its calendar in which a round may begin.

use jiff::civil::Date;
use serde::{Deserialize, Serialize};

use super::UpdateSchedule;
use crate::calendar::{Calendar, CalendarDate, FAR_DAYS};
use crate::time::{Time, time_after};

/// One date of a schedule. The day identifies it, so it stays the same date if the calendar's hours change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScheduleDate {
    /// The day in the calendar's time zone.
    pub day: CalendarDate,
    pub begins: Time,
    pub begin_by: Time,
    /// False if the day has no window that is long enough. `begins` and `begin_by` then span the whole day.
    pub has_window: bool,
}

impl UpdateSchedule {
    /// The first window of `day` that is long enough for a node.
    pub fn date_on_day(&self, calendar: &Calendar, day: Date) -> ScheduleDate {
        let needed = self.file.assumed_node_duration(true);
        let window = calendar.windows_starting_on(day).into_iter().find(|window| window.longest_stretch >= needed);
        let start_of = |day: Date| calendar.zone.time_zone().to_timestamp(day.at(0, 0, 0, 0)).unwrap_or(Time::MAX);
        let (begins, begin_by) = match window {
            Some(window) => (window.opens, window.closes),
            None => (start_of(day), day.tomorrow().map_or(Time::MAX, start_of)),
        };
        ScheduleDate { day: CalendarDate(day), begins, begin_by, has_window: window.is_some() }
    }

    /// The dates of `every` that begin at or after `earliest`, including those without a window.
    pub fn dates_from<'s>(
        &'s self,
        calendar: &'s Calendar,
        earliest: Time,
    ) -> impl Iterator<Item = ScheduleDate> + use<'s> {
        let first_day = calendar.zone.local_time(earliest).date();
        let days = self.every.iter().flat_map(move |rule| rule.days_from(first_day));
        days.map(move |day| self.date_on_day(calendar, day)).filter(move |date| date.begins >= earliest)
    }

    /// The first window, on any day, that leaves `plan_ahead` from `now` on.
    pub fn first_date_with_notice(&self, calendar: &Calendar, now: Time) -> Option<ScheduleDate> {
        let earliest = time_after(now, self.effective_plan_ahead().0);
        let days = calendar.zone.local_time(earliest).date().series(jiff::Span::new().days(1));
        let mut dates = days.take(FAR_DAYS as usize).map(|day| self.date_on_day(calendar, day));
        dates.find(|date| date.has_window && date.begins >= earliest)
    }

    /// When the round for `date` is created and its plan is sent.
    pub fn planning_time(&self, date: &ScheduleDate) -> Time {
        date.begins.checked_sub(self.effective_plan_ahead().0).unwrap_or(Time::MIN)
    }
}

impl ScheduleDate {
    /// Why the day has no window.
    pub fn explain_missing_window(&self, calendar: &Calendar) -> String {
        let name = &calendar.name;
        match calendar.closure_reason_of_day(self.day.0) {
            Some(why) => format!("calendar {name} is closed ({why})"),
            None if calendar.windows_starting_on(self.day.0).is_empty() => {
                format!("calendar {name} does not open on that day")
            }
            None => format!("the window of calendar {name} is too short for a node on that day"),
        }
    }
}
