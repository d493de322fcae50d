//! The time zones of an iCalendar file: those of the tz database, and those that the file defines with `VTIMEZONE`.
//! Outlook and Exchange use names of their own, such as `Eastern Standard Time`.

use std::ops::RangeInclusive;
use std::rc::Rc;

use jiff::civil::{Date, DateTime};
use jiff::tz::{Offset, TimeZone};
use jiff::{Timestamp, ToSpan as _};
use pitlane_model::calendar::{NamedTimeZone, RepeatFrequency};

use super::RawComponent;
use super::rule::parse_repeat_rule;
use super::times::{BAD_DATE, WrittenTime};

/// The years for which a zone's rules are worked out. Outlook lets them begin in 1601.
const RULE_YEARS: RangeInclusive<i16> = 1970..=2100;

#[derive(Clone)]
pub(super) enum EventZone {
    Named(TimeZone),
    /// Sorted by time, and never empty.
    Defined(Rc<[OffsetChange]>),
}

pub(super) struct OffsetChange {
    at: Timestamp,
    from: Offset,
    to: Offset,
}

impl EventZone {
    /// Some programs put a path before the zone's name, as in `/mozilla.org/20050126_1/Europe/Berlin`.
    pub(super) fn from_name(id: &str) -> Option<Self> {
        let endings = id.rmatch_indices('/').take(3).map(|(at, _)| &id[at + 1..]);
        let zone = [id].into_iter().chain(endings).find_map(|name| name.parse::<NamedTimeZone>().ok())?;
        Some(Self::Named(zone.time_zone().clone()))
    }

    /// `parts` are the `STANDARD` and `DAYLIGHT` of a `VTIMEZONE`. Returns `None` if one of them cannot be read.
    pub(super) fn from_definition(parts: &[RawComponent]) -> Option<Self> {
        let mut changes = Vec::new();
        for part in parts {
            changes.extend(read_offset_changes(part)?);
        }
        changes.sort_by_key(|change| change.at);
        (!changes.is_empty()).then(|| Self::Defined(changes.into()))
    }

    /// A time that is skipped or repeated has the offset from before the change.
    pub(super) fn to_timestamp(&self, local: DateTime) -> Result<Timestamp, &'static str> {
        let timestamp = match self {
            Self::Named(zone) => zone.to_timestamp(local),
            Self::Defined(changes) => {
                offset_after(changes, |change| change.from.max(change.to).to_datetime(change.at) <= local)
                    .to_timestamp(local)
            }
        };
        timestamp.map_err(|_| BAD_DATE)
    }

    pub(super) fn to_datetime(&self, at: Timestamp) -> DateTime {
        match self {
            Self::Named(zone) => zone.to_datetime(at),
            Self::Defined(changes) => offset_after(changes, |change| change.at <= at).to_datetime(at),
        }
    }
}

fn offset_after(changes: &[OffsetChange], has_happened: impl Fn(&OffsetChange) -> bool) -> Offset {
    match changes.partition_point(has_happened).checked_sub(1) {
        Some(last) => changes[last].to,
        None => changes[0].from,
    }
}

fn read_offset_changes(part: &RawComponent) -> Option<Vec<OffsetChange>> {
    let from = parse_offset(part.value("TZOFFSETFROM")?)?;
    let to = parse_offset(part.value("TZOFFSETTO")?)?;
    let parse_instant = |text: &str| {
        let time = WrittenTime::parse(text, None).ok()?;
        let offset = if time.zone.is_some() { Offset::UTC } else { from };
        offset.to_timestamp(time.local).ok()
    };

    let first = parse_instant(part.value("DTSTART")?)?;
    let mut instants = vec![first];
    for text in part.properties_named("RDATE").flat_map(|list| list.items()) {
        instants.push(parse_instant(text)?);
    }

    if let Some(text) = part.value("RRULE") {
        let start = from.to_datetime(first);
        let (rule, until) = parse_repeat_rule(text, start.date())?;
        let (RepeatFrequency::Yearly, &[month]) = (rule.frequency, rule.months.as_slice()) else { return None };
        let month = i8::try_from(month).ok()?;
        let until = until.map_or(Some(Timestamp::MAX), |text| parse_instant(&text))?;

        let months = RULE_YEARS.filter_map(|year| Date::new(year, month, 1).ok());
        let days = months.flat_map(|first_day| first_day.series(1.day()).take_while(|day| day.month() == month));
        let repeated = days.filter(|day| rule.includes(*day));
        let repeated = repeated.filter_map(|day| from.to_timestamp(day.to_datetime(start.time())).ok());
        instants.extend(repeated.take_while(|at| *at <= until));
    }
    Some(instants.into_iter().map(|at| OffsetChange { at, from, to }).collect())
}

/// Parses `-0500`, or `+005328` with seconds.
fn parse_offset(text: &str) -> Option<Offset> {
    jiff::fmt::strtime::parse("%z", text).ok()?.offset()
}
