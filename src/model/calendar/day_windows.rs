//! The windows that belong to one day of a calendar.

use std::time::Duration;

use jiff::civil;

use super::{Calendar, ClockTime, Day, OpenSpan, OpeningHours};
use crate::time::{Time, age_at};

/// A window as it really occurs on its day, after closed days and changes of summer time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DayWindow {
    pub opens: Time,
    pub closes: Time,
    /// The longest time for which the calendar stays open from within this window. A repeated hour can split a window,
    /// and an adjoining window extends it.
    pub longest_stretch: Duration,
}

impl Calendar {
    /// The windows that start on `day`, earliest first. One that runs into `day` from the evening before is not among
    /// them.
    pub fn windows_starting_on(&self, day: civil::Date) -> Vec<DayWindow> {
        let weekly = self.open.iter().filter(|window| window.days.contains(&Day::from_date(day)));
        let weekly = weekly.filter(|_| !self.is_closed_day(day)).map(|window| window.hours);
        let extra = self.also_open.iter().filter(|extra| extra.day.0 == day).map(|extra| extra.hours);
        let mut windows: Vec<DayWindow> =
            weekly.chain(extra).filter_map(|hours| self.place_hours(day, hours)).collect();
        windows.sort();
        windows
    }

    /// Why `day` is closed, if the calendar gives a reason.
    pub fn closure_reason_of_day(&self, day: civil::Date) -> Option<&str> {
        self.closure_reasons(day).flatten().next()
    }

    fn place_hours(&self, day: civil::Date, hours: OpeningHours) -> Option<DayWindow> {
        let from = hours.from.minute_of_day();
        let to = hours.to.minute_of_day();
        let to = if to > from { to } else { to + ClockTime::MINUTES_PER_DAY };
        let instants = |minute: u32| {
            let wall = day.at(0, 0, 0, 0).checked_add(jiff::SignedDuration::from_mins(minute.into())).ok()?;
            Some(self.zone.0.to_ambiguous_timestamp(wall))
        };
        // Take the widest reading of a skipped or repeated hour. The calendar itself then says when it is open.
        let earliest = instants(from)?.earlier().ok()?;
        let latest = instants(to)?.later().ok()?;
        let mut spans = self.open_spans(earliest, 3);
        spans.retain(|span| span.opens < latest);
        let opens = spans.first()?.opens;
        let closes = spans.last()?.closes.map_or(latest, |closes| closes.min(latest));
        let longest_stretch = spans.iter().map(OpenSpan::duration).max()?;
        (!age_at(closes, opens).is_zero()).then_some(DayWindow { opens, closes, longest_stretch })
    }
}
