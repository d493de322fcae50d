//! A local date and time, written without its time zone.

use std::fmt;
use std::str::FromStr;

use jiff::civil::DateTime;
use jiff::tz::Offset;
use pitlane_model::calendar::{CalendarDate, ClockTime, NamedTimeZone};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

/// A local time such as `2026-03-30 07:00`. An offset resolves a time that occurs twice: `2026-10-25 02:30+01:00`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WallTime {
    local: DateTime,
    /// The offset from UTC in minutes, if one was written.
    offset: Option<i32>,
}

impl WallTime {
    /// Converts this local time to an instant in `zone`.
    ///
    /// # Errors
    /// The time is skipped or ambiguous in `zone`, or never has this offset there. The message says what to write
    /// instead.
    pub fn to_instant(self, zone: &NamedTimeZone) -> Result<Time, String> {
        let all = zone.instants_of(self.local);
        let offset = |at: &Time| zone.local_time(*at).duration_since(utc_datetime(*at)).as_secs() / 60;
        let fits: Vec<&Time> =
            all.iter().filter(|at| self.offset.is_none_or(|minutes| i64::from(minutes) == offset(at))).collect();
        let written = |at: &Time| Self { offset: i32::try_from(offset(at)).ok(), ..self }.to_string();
        match (fits.as_slice(), all.as_slice()) {
            ([one], _) => Ok(**one),
            (_, []) => Err(format!("clocks in {zone} leave {self} out; write another time")),
            ([], [one, ..]) => Err(format!("clocks in {zone} never show {self}; write {}", written(one))),
            (_, [one, other, ..]) => {
                Err(format!("clocks in {zone} show {self} twice; write {} or {}", written(one), written(other)))
            }
            (_, [_]) => Err(format!("clocks in {zone} never show {self}")),
        }
    }
}

fn utc_datetime(instant: Time) -> DateTime {
    Offset::UTC.to_datetime(instant)
}

impl FromStr for WallTime {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || {
            format!("{text:?} is not a date and time; write for example 2026-03-30 07:00, or 2026-10-25 02:30+01:00")
        };
        let (Some(date), Some(' ' | 'T'), Some(time)) =
            (text.get(..10), text.get(10..11).and_then(|c| c.chars().next()), text.get(11..16))
        else {
            return Err(wrong());
        };
        let date: CalendarDate = date.parse()?;
        let time: ClockTime = time.parse().map_err(|_| wrong())?;
        if time.minute_of_day() >= ClockTime::MINUTES_PER_DAY {
            return Err(wrong());
        }
        let hour = (time.minute_of_day() / 60) as i8;
        let minute = (time.minute_of_day() % 60) as i8;
        let offset = match text.get(16..).unwrap_or_default() {
            "" => None,
            "Z" => Some(0),
            signed => {
                let (sign, ahead) = match signed.split_at_checked(1) {
                    Some(("+", rest)) => (1, rest),
                    Some(("-", rest)) => (-1, rest),
                    _ => return Err(wrong()),
                };
                let ahead: ClockTime = ahead.parse().map_err(|_| wrong())?;
                Some(sign * i32::try_from(ahead.minute_of_day()).map_err(|_| wrong())?)
            }
        };
        Ok(Self { local: date.0.at(hour, minute, 0, 0), offset })
    }
}

impl fmt::Display for WallTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.local.strftime("%Y-%m-%d %H:%M"))?;
        match self.offset {
            None => Ok(()),
            Some(minutes) => {
                let sign = if minutes < 0 { '-' } else { '+' };
                let minutes = minutes.abs();
                write!(f, "{sign}{:02}:{:02}", minutes / 60, minutes % 60)
            }
        }
    }
}

impl Serialize for WallTime {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for WallTime {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_found_in_its_zone() {
        let zone: NamedTimeZone = "Europe/Berlin".parse().expect("a zone");
        let meant = |text: &str| text.parse::<WallTime>().expect(text).to_instant(&zone);
        let at = |text: &str| text.parse::<Time>().expect(text);
        assert_eq!(meant("2026-01-12 07:00"), Ok(at("2026-01-12T06:00:00Z")));
        assert_eq!(meant("2026-10-25 02:30+02:00"), Ok(at("2026-10-25T00:30:00Z")));
        assert_eq!(meant("2026-10-25 02:30+01:00"), Ok(at("2026-10-25T01:30:00Z")));
        let twice = meant("2026-10-25 02:30").expect_err("it comes twice");
        assert!(twice.ends_with("write 2026-10-25 02:30+02:00 or 2026-10-25 02:30+01:00"), "{twice}");
        let never = meant("2026-03-29 02:30").expect_err("it is left out");
        assert!(never.contains("leave 2026-03-29 02:30 out"), "{never}");
        let other = meant("2026-01-12 07:00+02:00").expect_err("it is winter");
        assert!(other.ends_with("write 2026-01-12 07:00+01:00"), "{other}");
    }

    #[test]
    fn invalid_times_are_refused() {
        for wrong in
            ["2026-01-12", "2026-01-12 7:00", "2026-01-12 24:00", "2026-02-30 07:00", "2026-01-12 07:00 CET", ""]
        {
            let said = wrong.parse::<WallTime>().expect_err(wrong);
            assert!(said.contains("write"), "{said}");
        }
    }
}
