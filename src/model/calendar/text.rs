//! Parses and formats times of day, dates and time zones.

use std::fmt;
use std::str::FromStr;

use jiff::civil;
use jiff::tz::{self, AmbiguousOffset, TimeZone, TimeZoneDatabase};

use crate::as_text::serialize_as_text;
use crate::time::Time;

/// A time of day, to the minute: `07:00`. The end of a day is `24:00`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClockTime(u32);

impl ClockTime {
    pub const MINUTES_PER_DAY: u32 = 24 * 60;

    /// Minutes since midnight.
    pub fn minute_of_day(self) -> u32 {
        self.0
    }
}

impl fmt::Display for ClockTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{:02}:{:02}", self.0 / 60, self.0 % 60))
    }
}

impl FromStr for ClockTime {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let two = |digits: &str| {
            let plain = digits.len() == 2 && digits.bytes().all(|b| b.is_ascii_digit());
            plain.then(|| digits.parse::<u32>().ok()).flatten()
        };
        text.split_once(':')
            .and_then(|(hour, minute)| Some((two(hour)?, two(minute)?)))
            .filter(|(hour, minute)| *minute < 60 && hour * 60 + minute <= Self::MINUTES_PER_DAY)
            .map(|(hour, minute)| Self(hour * 60 + minute))
            .ok_or_else(|| {
                format!("{text:?} is no time of day; write for example 07:00, or 24:00 for the end of a day")
            })
    }
}

/// A day: `2026-12-24`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CalendarDate(pub civil::Date);

impl fmt::Display for CalendarDate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl FromStr for CalendarDate {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts: Vec<&str> = text.split('-').collect();
        let numbers = match parts.as_slice() {
            [year, month, day] if year.len() == 4 && month.len() == 2 && day.len() == 2 => {
                (year.parse::<i16>().ok(), month.parse::<i8>().ok(), day.parse::<i8>().ok())
            }
            _ => (None, None, None),
        };
        let (Some(year), Some(month), Some(day)) = numbers else {
            return Err(format!("{text:?} is no date; write year, month and day, such as 2026-12-24"));
        };
        civil::Date::new(year, month, day).map(Self).map_err(|_| match civil::Date::new(year, month, 1) {
            Ok(first) => {
                format!("there is no {text}: that month has {} days; write a day that exists", first.days_in_month())
            }
            Err(_) => format!("there is no {text}: months go from 01 to 12; write such as 2026-12-24"),
        })
    }
}

/// An IANA time zone, with the rules that applied when it was loaded.
///
/// The system's database is preferred because it is kept up to date. The bundled one is the fallback.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedTimeZone(pub(super) TimeZone);

/// Entries of the zone database that are not real time zones.
const PSEUDO_ZONES: [&str; 4] = ["localtime", "factory", "etc/unknown", "posixrules"];

impl NamedTimeZone {
    pub fn utc() -> Self {
        Self(TimeZone::UTC)
    }

    pub fn time_zone(&self) -> &TimeZone {
        &self.0
    }

    /// The local date and time in this zone.
    pub fn local_time(&self, at: Time) -> civil::DateTime {
        self.0.to_datetime(at)
    }

    /// The instants at which this local time occurs: normally one, two in a repeated hour, none in a skipped hour.
    pub fn instants_of(&self, local_time: civil::DateTime) -> Vec<Time> {
        let offsets = match self.0.to_ambiguous_timestamp(local_time).offset() {
            AmbiguousOffset::Unambiguous { offset } => vec![offset],
            AmbiguousOffset::Fold { before, after } => vec![before, after],
            AmbiguousOffset::Gap { .. } => Vec::new(),
        };
        offsets.into_iter().filter_map(|offset| offset.to_timestamp(local_time).ok()).collect()
    }

    /// The names in the bundled database, for "did you mean" suggestions.
    pub fn bundled_names() -> Vec<String> {
        TimeZoneDatabase::bundled().available().map(|name| name.as_str().to_owned()).collect()
    }
}

impl fmt::Display for NamedTimeZone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.0.iana_name().unwrap_or("UTC"))
    }
}

impl FromStr for NamedTimeZone {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let place = !PSEUDO_ZONES.contains(&name.to_ascii_lowercase().as_str());
        let found = tz::db().get(name).or_else(|_| TimeZoneDatabase::bundled().get(name));
        found
            .ok()
            .filter(|zone| place && zone.iana_name().is_some())
            .map(Self)
            .ok_or_else(|| format!("there is no time zone {name:?}"))
    }
}

serialize_as_text!(ClockTime, CalendarDate, NamedTimeZone);
