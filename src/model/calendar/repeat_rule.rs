//! The days of a repeat rule (`RRULE` of RFC 5545). Each day is tested by itself, so a rule never runs out.

use jiff::ToSpan as _;
use jiff::civil::Date;
use serde::{Deserialize, Serialize};

use super::Day;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum RepeatFrequency {
    Daily,
    Weekly,
    Monthly,
    Yearly,
}

/// An empty list allows every day. A negative number counts from the end, so -1 is the last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RepeatRule {
    /// The first day, which counts even if the other fields exclude it.
    pub first: Date,
    pub until: Option<Date>,
    pub frequency: RepeatFrequency,
    /// 1 for every day, week, month or year; 2 for every second one.
    pub interval: i32,
    pub week_start: Day,
    pub months: Vec<i16>,
    pub weeks_of_year: Vec<i16>,
    pub days_of_year: Vec<i16>,
    pub days_of_month: Vec<i16>,
    /// Each with its place in the month or the year, or with 0 for every such weekday.
    pub weekdays: Vec<(i16, Day)>,
    /// Which of the matching days in each week, month or year count.
    pub positions: Vec<i16>,
}

impl RepeatRule {
    /// Repeats on every day of each period, until the lists narrow that.
    pub fn new(first: Date, frequency: RepeatFrequency) -> Self {
        Self {
            first,
            until: None,
            frequency,
            interval: 1,
            week_start: Day::Mon,
            months: Vec::new(),
            weeks_of_year: Vec::new(),
            days_of_year: Vec::new(),
            days_of_month: Vec::new(),
            weekdays: Vec::new(),
            positions: Vec::new(),
        }
    }

    pub fn includes(&self, day: Date) -> bool {
        if day <= self.first {
            return day == self.first;
        }
        self.until.is_none_or(|until| day <= until)
            && self.matches_lists(day)
            && (self.period_of(day) - self.period_of(self.first)) % self.interval.max(1) == 0
            && self.has_wanted_position(day)
    }

    /// The number of the day, week, month or year in which `day` lies.
    fn period_of(&self, day: Date) -> i32 {
        let day_number = || (day - Date::ZERO).get_days();
        match self.frequency {
            RepeatFrequency::Daily => day_number(),
            RepeatFrequency::Weekly => (day_number() - i32::from(self.days_into_week(day))).div_euclid(7),
            RepeatFrequency::Monthly => i32::from(day.year()) * 12 + i32::from(day.month()),
            RepeatFrequency::Yearly => day.year().into(),
        }
    }

    fn days_into_week(&self, day: Date) -> i16 {
        (Day::from_date(day) as i16 - self.week_start as i16).rem_euclid(7)
    }

    fn matches_lists(&self, day: Date) -> bool {
        let in_month = Place::new(day.day().into(), day.days_in_month().into());
        Place::new(day.month().into(), 12).is_allowed_by(&self.months)
            && in_month.is_allowed_by(&self.days_of_month)
            && Place::in_year(day).is_allowed_by(&self.days_of_year)
            && self.has_wanted_weekday(day, in_month)
            && self.is_in_wanted_week(day)
    }

    fn has_wanted_weekday(&self, day: Date, in_month: Place) -> bool {
        let counts_in_year = self.frequency == RepeatFrequency::Yearly && self.months.is_empty();
        let place = if counts_in_year { Place::in_year(day) } else { in_month }.in_weeks();
        let is_wanted = |(nth, weekday): &(i16, Day)| *weekday == Day::from_date(day) && (*nth == 0 || place.is(*nth));
        self.weekdays.is_empty() || self.weekdays.iter().any(is_wanted)
    }

    /// A week belongs to the year of its fourth day.
    fn is_in_wanted_week(&self, day: Date) -> bool {
        let fourth_day = || day.saturating_add((3 - self.days_into_week(day)).days());
        self.weeks_of_year.is_empty() || Place::in_year(fourth_day()).in_weeks().is_allowed_by(&self.weeks_of_year)
    }

    fn has_wanted_position(&self, day: Date) -> bool {
        let count_matches = |step: i8| {
            let rest_of_period =
                day.series(step.days()).take_while(|other| self.period_of(*other) == self.period_of(day));
            rest_of_period.filter(|other| self.matches_lists(*other)).count() as i16
        };
        self.positions.is_empty()
            || Place { from_start: count_matches(-1), from_end: count_matches(1) }.is_allowed_by(&self.positions)
    }
}

/// A place in a row, counted from 1 at either end.
#[derive(Clone, Copy)]
struct Place {
    from_start: i16,
    from_end: i16,
}

impl Place {
    fn new(number: i16, count: i16) -> Self {
        Self { from_start: number, from_end: count - number + 1 }
    }

    fn in_year(day: Date) -> Self {
        Self::new(day.day_of_year(), day.days_in_year())
    }

    /// The place of a day among those with the same weekday.
    fn in_weeks(self) -> Self {
        Self { from_start: (self.from_start + 6) / 7, from_end: (self.from_end + 6) / 7 }
    }

    fn is(self, number: i16) -> bool {
        number == self.from_start || number == -self.from_end
    }

    fn is_allowed_by(self, numbers: &[i16]) -> bool {
        numbers.is_empty() || numbers.iter().any(|number| self.is(*number))
    }
}
