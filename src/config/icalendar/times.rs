//! Reads the dates, times and durations of an iCalendar event.

use jiff::SignedDuration;
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;

use super::zones::EventZone;

pub(super) const BAD_DATE: &str = "one of its dates is missing or does not exist";

/// A date or a time as the file has it.
pub(super) struct WrittenTime {
    pub local: DateTime,
    pub has_time: bool,
    /// `None` for a date, and for a time without a zone that is known.
    pub zone: Option<EventZone>,
}

impl WrittenTime {
    /// Parses `20261224`, `20261224T120000` or `20261224T120000Z`. `zone` is that of the property with this text.
    pub(super) fn parse(text: &str, zone: Option<&EventZone>) -> Result<Self, &'static str> {
        let date = parse_date(text).ok_or(BAD_DATE)?;
        let Some((_, time)) = text.split_once('T') else {
            return Ok(Self { local: date.to_datetime(Time::midnight()), has_time: false, zone: None });
        };
        let zone = if time.ends_with('Z') { Some(EventZone::Named(TimeZone::UTC)) } else { zone.cloned() };
        let time = Time::strptime("%H%M%S", time.trim_end_matches('Z')).map_err(|_| BAD_DATE)?;
        Ok(Self { local: date.to_datetime(time), has_time: true, zone })
    }
}

pub(super) fn convert_zone(local: DateTime, from: &EventZone, to: &EventZone) -> Result<DateTime, &'static str> {
    Ok(to.to_datetime(from.to_timestamp(local)?))
}

/// Parses the day of `20261224` or `20261224T120000Z`.
fn parse_date(text: &str) -> Option<Date> {
    let digits = text.split('T').next().filter(|it| it.len() == 8 && it.bytes().all(|byte| byte.is_ascii_digit()))?;
    Date::new(digits[..4].parse().ok()?, digits[4..6].parse().ok()?, digits[6..].parse().ok()?).ok()
}

/// Parses a duration such as `P2W` or `P1DT12H`.
pub(super) fn parse_duration(text: &str) -> Option<SignedDuration> {
    text.parse::<jiff::Span>().ok()?.to_duration(jiff::SpanRelativeTo::days_are_24_hours()).ok()
}
