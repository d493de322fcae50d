//! The hours in which reminders are sent: daytime on a working day in the customer's country.

use std::ops::Range;
use std::str::FromStr;

use jiff::ToSpan as _;
use jiff::civil::{Date, Weekday};
use jiff::tz::TimeZone;

use super::directory::Customer;
use crate::calendar::AllDayEvent;
use crate::rules::customers::CustomerRules;
use crate::time::Time;

const BUSINESS_HOURS: Range<i8> = 8..18;

/// Nationwide holidays; for GB, those of England. The operator must add regional holidays and substitute days.
const HOLIDAYS: [(&str, &str); 9] = [
    ("AT", "01-01 01-06 easter+1 05-01 easter+39 easter+50 easter+60 08-15 10-26 11-01 12-08 12-25 12-26"),
    ("BE", "01-01 easter+1 05-01 easter+39 easter+50 07-21 08-15 11-01 11-11 12-25"),
    ("CH", "01-01 easter-2 easter+1 easter+39 easter+50 08-01 12-25 12-26"),
    ("DE", "01-01 easter-2 easter+1 05-01 easter+39 easter+50 10-03 12-25 12-26"),
    ("FR", "01-01 easter+1 05-01 05-08 easter+39 easter+50 07-14 08-15 11-01 11-11 12-25"),
    ("GB", "01-01 easter-2 easter+1 mon>=05-01 mon>=05-25 mon>=08-25 12-25 12-26"),
    ("LU", "01-01 easter+1 05-01 05-09 easter+39 easter+50 06-23 08-15 11-01 12-25 12-26"),
    ("NL", "01-01 easter+1 04-27 easter+39 easter+50 12-25 12-26"),
    ("US", "01-01 mon>=01-15 mon>=02-15 mon>=05-25 06-19 07-04 mon>=09-01 mon>=10-08 11-11 thu>=11-22 12-25"),
];

pub struct BusinessHours<'a> {
    zone: &'a TimeZone,
    holidays: Vec<Holiday>,
    events: &'a [AllDayEvent],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Holiday {
    Once(Date),
    /// A holiday on the same date each year. If `weekday` is set, the holiday is the first such weekday on or after
    /// that date.
    Yearly {
        month: i8,
        day: i8,
        weekday: Option<Weekday>,
    },
    DaysAfterEaster(i8),
}

impl<'a> BusinessHours<'a> {
    pub fn for_customer(customer: &'a Customer, rules: &'a CustomerRules) -> Self {
        let country = customer.country.as_deref().unwrap_or_default();
        let events = rules.holiday_events.get(country).map(Vec::as_slice).unwrap_or_default();
        Self { zone: customer.zone.time_zone(), holidays: holidays_of_country(country, rules), events }
    }

    pub fn contains(&self, at: Time) -> bool {
        let local = self.zone.to_datetime(at);
        BUSINESS_HOURS.contains(&local.hour()) && self.is_working_day(local.date())
    }

    /// Returns the latest time at or before `at` that is suitable for a reminder. A suitable time is on a working day,
    /// between the start of business and the start of the last business hour. The search goes backwards, because an
    /// early reminder is better than a late one.
    pub fn latest_reminder_time(&self, at: Time) -> Option<Time> {
        let days = self.zone.to_datetime(at).date().series((-1).day()).take(31);
        let hour = |day: Date, hour| self.zone.to_timestamp(day.at(hour, 0, 0, 0)).ok();
        days.filter(|day| self.is_working_day(*day))
            .find(|day| hour(*day, BUSINESS_HOURS.start).is_some_and(|opens| opens <= at))
            .and_then(|day| Some(hour(day, BUSINESS_HOURS.end - 1)?.min(at)))
    }

    fn is_working_day(&self, day: Date) -> bool {
        let weekend = matches!(day.weekday(), Weekday::Saturday | Weekday::Sunday);
        !weekend
            && !self.holidays.iter().any(|holiday| holiday.date_in_year(day.year()) == Some(day))
            && !self.events.iter().any(|event| event.covers_day(day))
    }
}

pub fn has_holidays(country: &str, rules: &CustomerRules) -> bool {
    rules.holiday_events.contains_key(country) || !holidays_of_country(country, rules).is_empty()
}

fn holidays_of_country(country: &str, rules: &CustomerRules) -> Vec<Holiday> {
    let shipped = HOLIDAYS.iter().filter(|(code, _)| *code == country).flat_map(|(_, days)| days.split(' '));
    let own = rules.holidays.iter().filter(|(code, _)| code.eq_ignore_ascii_case(country));
    let own = own.flat_map(|(_, days)| days).map(String::as_str);
    // Dropping errors is safe: the configuration check rejects days that cannot be parsed, and the events of
    // files are in `holiday_events`.
    shipped.chain(own).filter_map(|day| day.parse().ok()).collect()
}

impl Holiday {
    fn date_in_year(self, year: i16) -> Option<Date> {
        match self {
            Self::Once(date) => Some(date),
            Self::Yearly { month, day, weekday } => {
                let mut days = Date::new(year, month, day).ok()?.series(1.day());
                days.find(|day| weekday.is_none_or(|weekday| day.weekday() == weekday))
            }
            Self::DaysAfterEaster(days) => easter_sunday(year)?.checked_add(days.days()).ok(),
        }
    }
}

/// Easter Sunday, by Gauss's formula.
fn easter_sunday(year: i16) -> Option<Date> {
    let century = year / 100;
    let cycle = year % 19;
    let moon = (19 * cycle + 15 + (3 * century + 3) / 4 - (8 * century + 13) / 25) % 30;
    let full_moon = Date::new(year, 3, 21).ok()?.checked_add((moon - (moon + cycle / 11) / 29).days()).ok()?;
    full_moon.nth_weekday(1, Weekday::Sunday).ok()
}

impl FromStr for Holiday {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let yearly = |day: &str, weekday| {
            let date: Date = format!("2000-{day}").parse().ok()?;
            Some(Self::Yearly { month: date.month(), day: date.day(), weekday })
        };
        let mut weekdays = ["mon", "tue", "wed", "thu", "fri"].into_iter().zip(Weekday::Monday.cycle_forward());
        let read = if let Some(days) = text.strip_prefix("easter") {
            days.parse().ok().map(Self::DaysAfterEaster)
        } else if let Some((name, day)) = text.split_once(">=") {
            weekdays.find(|(known, _)| *known == name).and_then(|(_, weekday)| yearly(day, Some(weekday)))
        } else {
            text.parse().ok().map(Self::Once).or_else(|| yearly(text, None))
        };
        read.ok_or_else(|| format!("{text:?} is not a valid day; write 12-24, 2027-05-07, easter+60 or mon>=08-25"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_shipped_holiday_is_a_day() {
        for day in HOLIDAYS.iter().flat_map(|(_, days)| days.split(' ')) {
            assert!(day.parse::<Holiday>().expect(day).date_in_year(2027).is_some(), "{day}");
        }
        let days = [2024, 2025, 2027, 2038, 2049].map(|year| easter_sunday(year).expect("a day").to_string());
        assert_eq!(days, ["2024-03-31", "2025-04-20", "2027-03-28", "2038-04-25", "2049-04-18"]);
    }

    #[test]
    fn a_reminder_moves_to_the_last_working_hour_before() {
        for (country, at, expected) in [
            ("DE", "2027-03-24T10:30:00Z", "2027-03-24T10:30:00Z"),
            ("DE", "2027-03-24T20:00:00Z", "2027-03-24T17:00:00Z"),
            // In the night after Easter Monday, the last working day is Thursday in Germany. In France it is Good
            // Friday.
            ("DE", "2027-03-30T03:00:00Z", "2027-03-25T17:00:00Z"),
            ("FR", "2027-03-30T03:00:00Z", "2027-03-26T17:00:00Z"),
            ("US", "2027-11-25T12:00:00Z", "2027-11-24T17:00:00Z"),
        ] {
            let zone = TimeZone::UTC;
            let daytime = BusinessHours {
                zone: &zone,
                events: &[],
                holidays: holidays_of_country(country, &CustomerRules::default()),
            };
            let moved = daytime.latest_reminder_time(at.parse().expect(at)).expect(at);
            assert_eq!(moved.to_string(), expected, "{country} {at}");
            assert!(daytime.contains(moved));
        }
    }
}
