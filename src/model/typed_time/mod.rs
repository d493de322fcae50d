//! The one reader for times and durations that people type into commands and forms. A text means exactly one instant
//! or duration, or it is refused with what to write instead.
//!
//! Configuration files and JSON documents have stricter notations, which their schemas describe.

mod duration;
#[cfg(test)]
mod property_tests;
mod syntax;
#[cfg(test)]
mod tests;
mod zone;

use std::time::Duration;

pub use duration::read_duration;
use jiff::civil;
use jiff::tz::TimeZone;
use syntax::{WrittenDay, WrittenTime};
use zone::WrittenZone;

use crate::time::{Period, Time, age_at, time_after};

/// A time of day means another day only if it is nearer than this. Otherwise the author more likely means a time that
/// has just passed.
const OTHER_DAY_WITHIN: Duration = Duration::from_secs(20 * 3600);

/// On which side of now a time lies if its text does not say so, as in `16:00` or `4h`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeDirection {
    Future,
    Past,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TypedTimeError {
    /// The text has, or may have, a start and an end.
    #[error("{text:?} looks like a window; write one time, such as {start:?}{}", offset_hint(as_offset.as_deref()))]
    Window {
        text: String,
        start: String,
        length: Period,
        /// How to write the time if what looks like an end is meant as an offset from UTC.
        as_offset: Option<String>,
    },
    /// What is wrong, and what to write.
    #[error("{0}")]
    Invalid(String),
}

fn offset_hint(as_offset: Option<&str>) -> String {
    as_offset.map(|text| format!(", or {text} if you mean an offset from UTC")).unwrap_or_default()
}

/// Reads a time: `2027-01-12 22:00`, `12.01.2027 22:00`, `tomorrow at 9:00`, `friday 10pm`, `16:00`, `+4h`, `2h ago` or
/// `now`. Clock times are in `default_zone` unless a zone or an offset follows. The caller checks whether the result may lie in the past.
///
/// # Errors
/// The text is no time, or does not name exactly one instant.
pub fn read_time(
    text: &str,
    default_zone: &TimeZone,
    now: Time,
    direction: TimeDirection,
) -> Result<Time, TypedTimeError> {
    let text = text.trim();
    if let Some(result) = read_relative_time(text, now, direction) {
        return result;
    }
    let written = WrittenTime::parse(text)?;
    let zone = WrittenZone::parse(&written, default_zone)?;
    let local_now = zone.calendar_zone().to_datetime(now);
    let today = local_now.date();
    let date = match written.day {
        None => return nearest_occurrence(&written, &zone, now, direction),
        Some(WrittenDay::Date(date)) => date,
        Some(WrittenDay::DaysFromToday(days)) => today.saturating_add(jiff::Span::new().days(days)),
        Some(WrittenDay::Weekday(weekday)) => nearest_weekday(weekday, written.clock, local_now, direction),
    };
    let local = date.to_datetime(written.clock);
    match zone.instants_of(local)?[..] {
        [one] => Ok(one),
        [] => Err(zone.skipped_error(local)),
        [first, .., last] => Err(zone.repeated_error(first, last)),
    }
}

/// Like [`read_time`], for a caller that does not know the current time yet. Returns `None` if the text is well formed
/// and its meaning depends on the current time.
///
/// # Errors
/// The text is wrong at any time.
pub fn read_time_without_clock(
    text: &str,
    default_zone: &TimeZone,
    direction: TimeDirection,
) -> Result<Option<Time>, TypedTimeError> {
    let text = text.trim();
    let any_time = Time::UNIX_EPOCH;
    if let Some(result) = read_relative_time(text, any_time, direction) {
        return result.map(|_| None);
    }
    let written = WrittenTime::parse(text)?;
    match written.day {
        Some(WrittenDay::Date(_)) => read_time(text, default_zone, any_time, direction).map(Some),
        _ => WrittenZone::parse(&written, default_zone).map(|_| None),
    }
}

/// Reads a time that is written as its distance from now, to the second. Returns `None` for any other text.
fn read_relative_time(text: &str, now: Time, direction: TimeDirection) -> Option<Result<Time, TypedTimeError>> {
    let (distance, is_ahead) = match (text.strip_prefix("in "), text.strip_suffix(" ago")) {
        _ if text.eq_ignore_ascii_case("now") => (Duration::ZERO, true),
        (Some(rest), _) => (read_duration(rest).ok()?.0, true),
        (_, Some(rest)) => (read_duration(rest).ok()?.0, false),
        _ if text.starts_with('+') => (read_duration(text).ok()?.0, true),
        _ => {
            // A lone 0 may also mean midnight.
            let distance = read_duration(text).ok().filter(|_| text != "0")?;
            if direction == TimeDirection::Past {
                let why = format!("{text:?} does not say whether it is past; write \"{distance} ago\"");
                return Some(Err(TypedTimeError::Invalid(why)));
            }
            (distance.0, true)
        }
    };
    let at = if is_ahead { time_after(now, distance) } else { now.checked_sub(distance).unwrap_or(Time::MIN) };
    Some(Ok(Time::from_second(at.as_second()).unwrap_or(at)))
}

/// The date of the next or the last time that it is `clock` on a weekday, which is counted from 0 for Monday.
fn nearest_weekday(
    weekday: i8,
    clock: civil::Time,
    local_now: civil::DateTime,
    direction: TimeDirection,
) -> civil::Date {
    let days_ahead = (weekday - local_now.weekday().to_monday_zero_offset()).rem_euclid(7);
    let has_passed_today = days_ahead == 0 && clock <= local_now.time();
    let days = match (direction, has_passed_today) {
        (TimeDirection::Future, true) => 7,
        (TimeDirection::Future, false) => days_ahead,
        (TimeDirection::Past, true) => 0,
        (TimeDirection::Past, false) => days_ahead - 7,
    };
    local_now.date().saturating_add(jiff::Span::new().days(days))
}

/// The next or the last moment at which clocks show a time of day.
fn nearest_occurrence(
    written: &WrittenTime,
    zone: &WrittenZone,
    now: Time,
    direction: TimeDirection,
) -> Result<Time, TypedTimeError> {
    let is_future = direction == TimeDirection::Future;
    let local_now = zone.calendar_zone().to_datetime(now);
    let today = local_now.date();
    let other_day = if is_future { today.tomorrow() } else { today.yesterday() };
    for day in [today].into_iter().chain(other_day) {
        let local: civil::DateTime = day.to_datetime(written.clock);
        let is_wanted_side = (local > local_now) == is_future;
        let instants = match zone.instants_of(local) {
            Ok(instants) if instants.is_empty() && is_wanted_side => return Err(zone.skipped_error(local)),
            Err(why) if is_wanted_side => return Err(why),
            found => found.unwrap_or_default(),
        };
        let candidates = instants.into_iter().filter(|at| (*at > now) == is_future);
        let distance = |at: &Time| age_at(*at, now).max(age_at(now, *at));
        if let Some(at) = candidates.min_by_key(distance).filter(|at| day == today || distance(at) < OTHER_DAY_WITHIN) {
            return Ok(at);
        }
    }
    let text = written.text;
    let zone = zone.name();
    Err(TypedTimeError::Invalid(match direction {
        TimeDirection::Future => format!("{text} has passed in {zone}; for the next day write \"tomorrow {text}\""),
        TimeDirection::Past => {
            format!("{text} is still to come in {zone}; for the day before write \"yesterday {text}\"")
        }
    }))
}
