//! Calendars that say when work may begin: weekly windows in local time, minus closed days, plus extra windows.
//!
//! Windows follow the wall clock of the calendar's time zone: an hour skipped by daylight saving time does not occur,
//! and a repeated hour occurs twice. The machine's own time zone is irrelevant, and this module reads no clock.

mod day_windows;
mod events;
mod repeat_rule;
#[cfg(test)]
mod tests;
mod text;

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

pub use day_windows::DayWindow;
pub use events::AllDayEvent;
use jiff::civil;
pub use repeat_rule::{RepeatFrequency, RepeatRule};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
pub use text::{CalendarDate, ClockTime, NamedTimeZone};

use super::ids::CalendarName;
use super::time::{Period, Time, age_at, time_after};
use crate::message::{Message, Span, ToMessage, display_as_message, message};

/// How many days ahead the first search for an opening looks. That is enough for any calendar that opens once a week.
const NEAR_DAYS: u32 = 9;
/// How many days ahead the second search for an opening looks, for calendars that open only a few days a year. A
/// calendar that opens later than that counts as never opening.
pub const FAR_DAYS: u32 = 400;

/// A calendar file, `NAME.calendar.yaml`: the hours in which work may start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "pitlane calendar", deny_unknown_fields)]
pub struct Calendar {
    /// The calendar's name, as used in a policy's `respond.when`. The file is named after it.
    #[serde(alias = "calendar")]
    #[schemars(rename = "calendar")]
    pub name: CalendarName,
    /// The time zone of all times in this file, as an IANA name such as `Europe/Berlin`.
    pub zone: NamedTimeZone,
    /// Weekly windows. One whose `to` is earlier than its `from` crosses midnight, and belongs to the day on which it
    /// starts.
    #[serde(default)]
    #[schemars(length(max = 200))]
    pub open: Vec<WeeklyWindow>,
    /// Days on which no weekly window starts. A window that runs into such a day ends at midnight.
    #[serde(default)]
    #[schemars(with = "Vec<ClosedEntry>", length(max = 200))]
    pub closed: Vec<ClosedDays>,
    /// Further closed days, from the iCalendar files that `closed` names.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(skip)]
    pub closed_events: Vec<AllDayEvent>,
    /// One-off windows, which are open even on closed days.
    #[serde(default)]
    #[schemars(length(max = 200))]
    pub also_open: Vec<ExtraWindow>,
}

/// A window that comes back each week.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Weekly")]
pub struct WeeklyWindow {
    /// The days on which the window starts.
    #[schemars(length(min = 1))]
    pub days: BTreeSet<Day>,
    #[serde(flatten)]
    pub hours: OpeningHours,
}

/// A span of local time, which may cross midnight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Hours")]
pub struct OpeningHours {
    /// When the window opens.
    pub from: ClockTime,
    /// When the window closes. `24:00` is the end of the day.
    pub to: ClockTime,
}

/// Whole days, both ends included.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClosedDays {
    pub day: CalendarDate,
    pub until: CalendarDate,
    #[serde(default)]
    pub why: Option<String>,
}

/// An entry of `closed` as it is written: whole days, or a file that has them.
#[derive(JsonSchema)]
#[schemars(rename = "Closed", deny_unknown_fields)]
pub struct ClosedEntry {
    /// The closed day, or the first of several.
    pub day: Option<CalendarDate>,
    /// The last of several closed days.
    pub until: Option<CalendarDate>,
    /// An iCalendar file (`.ics`) whose events close every day that they touch, instead of `day`.
    pub file: Option<String>,
    /// The reason shown to operators, such as Christmas or change freeze. Default for a file: each event's title.
    pub why: Option<String>,
}

/// A window of one day.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
#[schemars(rename = "Extra")]
pub struct ExtraWindow {
    /// The day on which the window starts.
    pub day: CalendarDate,
    #[serde(flatten)]
    pub hours: OpeningHours,
    /// A note on why the window exists.
    #[serde(default)]
    pub why: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Day {
    Mon,
    Tue,
    Wed,
    Thu,
    Fri,
    Sat,
    Sun,
}

impl Day {
    pub fn from_date(date: civil::Date) -> Self {
        use civil::Weekday;
        match date.weekday() {
            Weekday::Monday => Self::Mon,
            Weekday::Tuesday => Self::Tue,
            Weekday::Wednesday => Self::Wed,
            Weekday::Thursday => Self::Thu,
            Weekday::Friday => Self::Fri,
            Weekday::Saturday => Self::Sat,
            Weekday::Sunday => Self::Sun,
        }
    }
}

/// An instant together with its local time as text: `Mon 2026-03-30 07:00 Europe/Berlin`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LocalMoment {
    pub at: Time,
    pub wall: String,
}

impl LocalMoment {
    /// As a span, which a reader in another zone also sees in that zone.
    pub fn to_calendar_time(&self) -> Message {
        Message::from_span(self.wall.clone(), Span::CalendarTime { at: self.at, wall: self.wall.clone() })
    }
}

impl fmt::Display for LocalMoment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.wall)
    }
}

/// Why a calendar does not allow work to begin, and when it will.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CalendarClosure {
    pub calendar: CalendarName,
    /// The next opening; `None` if there is none within [`FAR_DAYS`].
    pub opens: Option<LocalMoment>,
    /// How long the work takes. Set only if an earlier opening was skipped because it is too short for the work.
    pub needs: Option<Period>,
    /// The reason for the closed day, if the calendar gives one.
    pub why: Option<String>,
}

impl CalendarClosure {
    /// Identifies this `CalendarClosure` by a key that stays the same from turn to turn.
    pub(crate) fn stable_key(&self) -> String {
        let opens = self.opens.as_ref().map_or_else(|| "never".to_owned(), |opens| opens.at.to_string());
        format!("{}/{opens}", self.calendar)
    }
}

impl ToMessage for CalendarClosure {
    fn to_message(&self) -> Message {
        let Self { calendar, opens, needs, why } = self;
        let why = why.as_ref().map_or_else(Message::new, |why| message!(" ({why})"));
        match (needs, opens) {
            (Some(needs), Some(opens)) => {
                message!(
                    "the drain takes about {needs}, and {calendar} is not open for so long before {}",
                    opens.to_calendar_time()
                )
            }
            (Some(needs), None) => {
                message!("the drain takes about {needs}, and {calendar} is not open for so long within {FAR_DAYS} days")
            }
            (None, Some(opens)) => message!("outside of {calendar}{why}; it opens {}", opens.to_calendar_time()),
            (None, None) => {
                message!("outside of {calendar}{why}, which does not open within {FAR_DAYS} days")
            }
        }
    }
}

display_as_message!(CalendarClosure);

/// A period in which a calendar is open without a break.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenSpan {
    pub opens: Time,
    /// `None` if the calendar does not close within [`FAR_DAYS`].
    pub closes: Option<Time>,
}

impl OpenSpan {
    pub fn duration(&self) -> Duration {
        self.closes.map_or(Duration::MAX, |closes| age_at(closes, self.opens))
    }
}

impl OpeningHours {
    /// Whether the window includes `minute`, counted from the start of the day on which the window begins.
    fn contains_minute(self, minute: u32) -> bool {
        let from = self.from.minute_of_day();
        let to = self.to.minute_of_day();
        let to = if to > from { to } else { to + ClockTime::MINUTES_PER_DAY };
        (from..to).contains(&minute)
    }
}

impl Calendar {
    pub fn is_open(&self, at: Time) -> bool {
        let wall = self.zone.local_time(at);
        let minute = u32::from(wall.hour().unsigned_abs()) * 60 + u32::from(wall.minute().unsigned_abs());
        let today = Some((wall.date(), minute));
        // A window that began yesterday may extend past midnight.
        let yesterday = wall.date().yesterday().ok().map(|day| (day, minute + ClockTime::MINUTES_PER_DAY));
        let days = || [today, yesterday].into_iter().flatten();
        if self
            .also_open
            .iter()
            .any(|extra| days().any(|(day, minute)| extra.day.0 == day && extra.hours.contains_minute(minute)))
        {
            return true;
        }
        !self.is_closed_day(wall.date())
            && days().any(|(day, minute)| {
                let weekday = Day::from_date(day);
                self.open.iter().any(|w| w.days.contains(&weekday) && w.hours.contains_minute(minute))
                    && !self.is_closed_day(day)
            })
    }

    fn is_closed_day(&self, day: civil::Date) -> bool {
        self.closure_reasons(day).next().is_some()
    }

    /// Yields one item for each entry or event that closes this local date: its reason, if it has one.
    fn closure_reasons(&self, day: civil::Date) -> impl Iterator<Item = Option<&str>> {
        let entries = self.closed.iter().filter(move |closed| (closed.day.0..=closed.until.0).contains(&day));
        let events = self.closed_events.iter().filter(move |event| event.covers_day(day));
        entries.map(|closed| closed.why.as_deref()).chain(events.map(|event| event.title.as_deref()))
    }

    /// Why the day of `at` is closed, if the calendar gives a reason.
    pub fn closure_reason(&self, at: Time) -> Option<&str> {
        self.closure_reasons(self.zone.local_time(at).date()).next()?
    }

    /// The first instant at or after `at` at which the calendar is open.
    pub fn next_opening(&self, at: Time) -> Option<Time> {
        self.find_open_span(at, |_| true).map(|span| span.opens)
    }

    /// The first open span at or after `at` that satisfies `predicate`. Of a span that has begun, only the remainder
    /// counts.
    pub fn find_open_span(&self, at: Time, predicate: impl Fn(&OpenSpan) -> bool) -> Option<OpenSpan> {
        let near = self.open_spans(at, NEAR_DAYS);
        // Skip a span that is still open at the end of the first search, because its length is unknown.
        let found = near.into_iter().filter(|span| span.closes.is_some()).find(&predicate);
        found.or_else(|| {
            self.open_spans(at, FAR_DAYS)
                .into_iter()
                .map(|span| self.extend_span_beyond_search_limit(span))
                .find(predicate)
        })
    }

    /// Looks for the end of a span that was still open when the search ended, by searching again from the span's
    /// beginning.
    fn extend_span_beyond_search_limit(&self, span: OpenSpan) -> OpenSpan {
        let again = || self.open_spans(span.opens, FAR_DAYS).into_iter().next();
        if span.closes.is_some() { span } else { again().unwrap_or(span) }
    }

    /// Formats an instant in the calendar's time zone. A local time that occurs twice in autumn also gets its UTC
    /// offset.
    pub fn local_moment(&self, at: Time) -> LocalMoment {
        let wall = self.zone.local_time(at);
        let text = wall.strftime("%a %Y-%m-%d %H:%M").to_string();
        let which = match self.zone.instants_of(wall).as_slice() {
            [_, _] => format!(" ({})", self.zone.0.to_offset(at)),
            _ => String::new(),
        };
        LocalMoment { at, wall: format!("{text}{which} {}", self.zone) }
    }

    /// All open spans within `days` days after `from`.
    fn open_spans(&self, from: Time, days: u32) -> Vec<OpenSpan> {
        let mut spans = Vec::new();
        let mut since = None;
        for at in self.possible_opening_and_closing_times(from, days) {
            match (self.is_open(at), since) {
                (true, None) => since = Some(at),
                (false, Some(opens)) => {
                    spans.push(OpenSpan { opens, closes: Some(at) });
                    since = None;
                }
                _ => {}
            }
        }
        spans.extend(since.map(|opens| OpenSpan { opens, closes: None }));
        spans
    }

    /// Every instant at which the calendar may open or close: the ends of windows, midnight, and the zone's clock
    /// changes.
    fn possible_opening_and_closing_times(&self, from: Time, days: u32) -> BTreeSet<Time> {
        let zone = &self.zone.0;
        let until = time_after(from, Duration::from_secs(u64::from(days) * 24 * 3600));
        let mut transitions = BTreeSet::from([from]);
        let set = zone.following(from).map(|transition| transition.timestamp());
        transitions.extend(set.take_while(|at| *at < until));
        let weekly: BTreeSet<u32> = self.open.iter().flat_map(|window| window.hours.boundary_minutes()).collect();
        // A zone may shift its clocks by more than a day, so two extra days are checked on either side.
        let first = self.zone.local_time(from).date().saturating_sub(jiff::Span::new().days(2));
        for day in first.series(jiff::Span::new().days(1)).take(days as usize + 5) {
            let extra = self
                .also_open
                .iter()
                .filter(|extra| extra.day.0 == day || extra.day.0.tomorrow().is_ok_and(|next| next == day));
            let marks: BTreeSet<u32> =
                weekly.iter().copied().chain(extra.flat_map(|e| e.hours.boundary_minutes())).chain([0]).collect();
            for minute in marks {
                let hour = (minute / 60) as i8;
                let minute = (minute % 60) as i8;
                let wall = day.at(hour, minute, 0, 0);
                transitions.extend(self.zone.instants_of(wall).into_iter().filter(|at| *at > from && *at < until));
            }
        }
        transitions
    }
}

impl OpeningHours {
    /// The minutes of the day at which the window begins and ends.
    fn boundary_minutes(self) -> [u32; 2] {
        [self.from, self.to].map(|time| time.minute_of_day() % ClockTime::MINUTES_PER_DAY)
    }
}
