//! All-day events, such as the holidays of an iCalendar file. Yearly rules are kept as rules, so they never run out.

use jiff::ToSpan as _;
use jiff::civil::Date;
use serde::{Deserialize, Serialize};

use super::Day;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AllDayEvent {
    pub title: Option<String>,
    /// The day on which the first occurrence begins.
    pub begins: Date,
    /// How many days each occurrence lasts. It is at least 1, and at most a year if the event repeats.
    pub days: i32,
    pub repeats: Option<YearlyRule>,
    /// The days on which no occurrence begins, whatever the other fields say.
    pub except: Vec<Date>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct YearlyRule {
    pub month: i8,
    pub day: DayOfMonth,
    /// 1 for every year, 2 for every second year.
    pub interval: i16,
    /// No occurrence begins after this day.
    pub until: Option<Date>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DayOfMonth {
    Fixed(i8),
    /// The first, second, … such weekday of the month; -1 is the last.
    NthWeekday(i8, Day),
    /// The first such weekday on or after this day of the month.
    WeekdayFrom(i8, Day),
}

impl AllDayEvent {
    pub fn for_every_day(title: &str) -> Self {
        Self { title: Some(title.to_owned()), begins: Date::ZERO, days: i32::MAX, repeats: None, except: Vec::new() }
    }

    pub fn covers_day(&self, day: Date) -> bool {
        let covers = |begins: Date| begins <= day && (day - begins).get_days() < self.days;
        // An occurrence that began last year may reach into this one.
        let repeated = [day.year() - 1, day.year()].into_iter().filter_map(|year| self.repetition_in_year(year));
        [self.begins].into_iter().chain(repeated).any(|begins| covers(begins) && !self.except.contains(&begins))
    }

    /// The last day of the event's last occurrence; `None` if it repeats for ever.
    pub fn last_day(&self) -> Option<Date> {
        let last_year = match self.repeats {
            Some(rule) => rule.until?.year(),
            None => self.begins.year(),
        };
        let repetitions = (self.begins.year()..=last_year).filter_map(|year| self.repetition_in_year(year));
        let begins = repetitions.filter(|day| !self.except.contains(day)).max().unwrap_or(self.begins);
        Some(jiff::Span::new().try_days(self.days - 1).map_or(Date::MAX, |rest| begins.saturating_add(rest)))
    }

    /// The day on which the rule lets the event begin in `year`. The first occurrence is no repetition.
    pub fn repetition_in_year(&self, year: i16) -> Option<Date> {
        let rule = self.repeats?;
        let is_due = (i32::from(year) - i32::from(self.begins.year())) % i32::from(rule.interval.max(1)) == 0;
        let begins = rule.day.date_in_month(year, rule.month)?;
        (is_due && begins > self.begins && rule.until.is_none_or(|until| begins <= until)).then_some(begins)
    }
}

impl DayOfMonth {
    fn date_in_month(self, year: i16, month: i8) -> Option<Date> {
        let first_weekday_from = |day: i8, weekday: Day| {
            Date::new(year, month, day).ok()?.series(1.day()).take(7).find(|date| Day::from_date(*date) == weekday)
        };
        let date = match self {
            Self::Fixed(day) => Date::new(year, month, day).ok(),
            Self::WeekdayFrom(day, weekday) => first_weekday_from(day, weekday),
            Self::NthWeekday(nth, weekday) => Date::new(year, month, 1)
                .ok()?
                .nth_weekday_of_month(nth, first_weekday_from(1, weekday)?.weekday())
                .ok(),
        };
        date.filter(|date| date.month() == month)
    }
}
