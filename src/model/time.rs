//! Instants and durations. The model receives the current time as an argument and never reads a clock.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use crate::as_text::serialize_as_text;

/// An instant, in UTC.
pub use jiff::Timestamp as Time;

/// The time from `then` to `now`, or zero if `then` is in the future.
pub fn age_at(now: Time, then: Time) -> Duration {
    Duration::try_from(now.duration_since(then)).unwrap_or(Duration::ZERO)
}

/// Adds `span` to `then`, saturating at the maximum time.
pub fn time_after(then: Time, span: Duration) -> Time {
    then.saturating_add(jiff::SignedDuration::try_from(span).unwrap_or(jiff::SignedDuration::MAX)).unwrap_or(Time::MAX)
}

/// Subtracts `span` from `then`, saturating at the minimum time.
pub fn time_before(then: Time, span: Duration) -> Time {
    then.saturating_sub(jiff::SignedDuration::try_from(span).unwrap_or(jiff::SignedDuration::MAX)).unwrap_or(Time::MIN)
}

/// Formats an instant in whole seconds: `2026-01-01T12:00:00Z`.
pub fn format_timestamp(time: Time) -> String {
    time.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}

/// Formats two or more whole days as `90 days`, and any other period in its usual notation.
pub fn format_in_days(span: Period) -> String {
    const DAY: u64 = 24 * 3600;
    match span.0.as_secs() {
        secs if secs >= 2 * DAY && secs % DAY == 0 => format!("{} days", secs / DAY),
        _ => span.to_string(),
    }
}

/// Whether `then` lies in the last `window` before `now`. False for a time in the future: it was taken before a clock
/// reset, so its age is unknown.
pub fn is_within_last(now: Time, then: Time, window: Duration) -> bool {
    then <= now && age_at(now, then) < window
}

/// A duration in Prometheus' notation: `10m`, `1h30m`, `500ms`.
///
/// The units are `y` (365 days), `w`, `d`, `h`, `m`, `s` and `ms`, largest first, with whole numbers only. This is the
/// notation of files and JSON; [`crate::typed_time`] reads what people type.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Period(pub Duration);

/// The units with their length in milliseconds, largest first as the notation requires.
const UNITS: [(&str, u64); 7] = [
    ("y", 31_536_000_000),
    ("w", 604_800_000),
    ("d", 86_400_000),
    ("h", 3_600_000),
    ("m", 60_000),
    ("s", 1_000),
    ("ms", 1),
];

impl Period {
    pub const fn secs(secs: u64) -> Self {
        Self(Duration::from_secs(secs))
    }

    pub const fn mins(mins: u64) -> Self {
        Self::secs(mins * 60)
    }

    /// Rounds up to whole minutes, and to at least one.
    pub fn rounded_up_to_minutes(span: Duration) -> Self {
        Self::secs(span.as_secs().div_ceil(60).max(1).saturating_mul(60))
    }

    pub const fn hours(hours: u64) -> Self {
        Self::mins(hours * 60)
    }

    /// For a setting that usually lasts days, where `1m` may be meant as a month.
    pub fn warn_if_only_minutes(self) -> Option<String> {
        let is_minutes = (Self::mins(1)..Self::hours(1)).contains(&self);
        is_minutes
            .then(|| format!("{self} is less than an hour, because m means minutes; write months in days, with d"))
    }
}

impl fmt::Display for Period {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut left = u64::try_from(self.0.as_millis()).unwrap_or(u64::MAX);
        if left == 0 {
            return f.pad("0s");
        }
        let mut text = String::new();
        for (unit, size) in UNITS {
            if left >= size {
                text.push_str(&format!("{}{unit}", left / size));
                left %= size;
            }
        }
        f.pad(&text)
    }
}

/// The error for a text that is not a valid duration.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text:?} is not a duration; write whole numbers with units, largest first, such as 10m, 1h30m or 45s")]
pub struct ParsePeriodError {
    text: String,
}

impl FromStr for Period {
    type Err = ParsePeriodError;

    fn from_str(text: &str) -> Result<Self, ParsePeriodError> {
        let wrong = || ParsePeriodError { text: text.to_owned() };
        if text == "0" {
            return Ok(Self(Duration::ZERO));
        }
        let mut rest = text;
        let mut smallest = usize::MAX;
        let mut total: u64 = 0;
        while !rest.is_empty() {
            let digits = rest.len() - rest.trim_start_matches(|c: char| c.is_ascii_digit()).len();
            let count: u64 = rest[..digits].parse().map_err(|_| wrong())?;
            let letters = rest[digits..].find(|c: char| !c.is_ascii_lowercase()).unwrap_or(rest.len() - digits);
            let unit = &rest[digits..digits + letters];
            let place = UNITS.iter().position(|(name, _)| *name == unit).ok_or_else(wrong)?;
            if smallest != usize::MAX && place <= smallest {
                return Err(wrong());
            }
            smallest = place;
            total = count.checked_mul(UNITS[place].1).and_then(|ms| total.checked_add(ms)).ok_or_else(wrong)?;
            rest = &rest[digits + letters..];
        }
        if smallest == usize::MAX { Err(wrong()) } else { Ok(Self(Duration::from_millis(total))) }
    }
}

serialize_as_text!(Period);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn periods_read_as_prometheus_reads_them() {
        assert_eq!("1h30m".parse(), Ok(Period::mins(90)));
        assert_eq!("500ms".parse(), Ok(Period(Duration::from_millis(500))));
        assert_eq!("1y".parse(), Ok(Period::hours(365 * 24)));
        assert_eq!("0".parse(), Ok(Period::secs(0)));
        for wrong in ["", "10", "1.5h", "30m1h", "1h1h", "1M", "-5m", "m", "99999999999y"] {
            assert!(wrong.parse::<Period>().is_err(), "{wrong} must be refused");
        }
    }

    #[test]
    fn a_period_shows_as_it_was_written() {
        for text in ["10m", "1h30m", "4h", "45s", "500ms", "1d12h", "0s"] {
            assert_eq!(text.parse::<Period>().expect(text).to_string(), text);
        }
    }

    #[test]
    fn whole_days_are_formatted_as_days() {
        assert_eq!(format_in_days(Period::hours(90 * 24)), "90 days");
        assert_eq!(format_in_days(Period::hours(36)), "1d12h");
    }

    #[test]
    fn a_future_instant_is_not_recent() {
        let now: Time = "2026-01-01T00:00:00Z".parse().expect("a valid instant");
        let within = Duration::from_secs(15);
        assert!(is_within_last(time_after(now, Duration::from_secs(14)), now, within));
        assert!(!is_within_last(time_after(now, within), now, within));
        assert!(!is_within_last(now, time_after(now, Duration::from_secs(5)), within));
    }

    #[test]
    fn timestamps_are_formatted_without_fractions() {
        let at: Time = "2026-01-01T12:00:00.123456789Z".parse().expect("a valid instant");
        assert_eq!(format_timestamp(at), "2026-01-01T12:00:00Z");
    }

    #[test]
    fn an_instant_still_to_come_has_no_age() {
        let now: Time = "2026-01-01T00:00:00Z".parse().expect("a valid instant");
        assert_eq!(age_at(now, time_after(now, Duration::from_secs(5))), Duration::ZERO);
    }
}
