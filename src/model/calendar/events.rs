//! All-day events, such as the holidays of an iCalendar file.

use jiff::ToSpan as _;
use jiff::civil::Date;
use serde::{Deserialize, Serialize};

use super::RepeatRule;

/// How far before a rule's end its last occurrence is searched.
const LAST_OCCURRENCE_WITHIN_DAYS: usize = 3660;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AllDayEvent {
    pub title: Option<String>,
    /// The day on which the first occurrence begins. The rule's first day differs if it is that of another time zone.
    pub begins: Date,
    /// How many days each occurrence lasts. It is at least 1, and at most a year if the event repeats.
    pub days: i32,
    pub repeats: Option<RepeatRule>,
    /// The days of the rule on which no occurrence begins.
    pub except: Vec<Date>,
}

impl AllDayEvent {
    pub fn for_every_day(title: &str) -> Self {
        Self { title: Some(title.to_owned()), begins: Date::ZERO, days: i32::MAX, repeats: None, except: Vec::new() }
    }

    pub fn covers_day(&self, day: Date) -> bool {
        if day < self.begins {
            return false;
        }
        let Some(rule) = &self.repeats else { return (day - self.begins).get_days() < self.days };
        let mut possible_starts =
            day.saturating_add(rule.first - self.begins).series(-1.day()).take(self.days as usize);
        possible_starts.any(|start| rule.includes(start) && !self.except.contains(&start))
    }

    /// The last day of the event's last occurrence; `None` if it repeats for ever.
    pub fn last_day(&self) -> Option<Date> {
        let mut begins = self.begins;
        if let Some(rule) = &self.repeats {
            let until = rule.until?;
            let mut starts = until.series(-1.day()).take(LAST_OCCURRENCE_WITHIN_DAYS);
            let last = starts.find(|start| rule.includes(*start) && !self.except.contains(start)).unwrap_or(until);
            begins = last.saturating_add(self.begins - rule.first);
        }
        Some(jiff::Span::new().try_days(self.days - 1).map_or(Date::MAX, |rest| begins.saturating_add(rest)))
    }
}
