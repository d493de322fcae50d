//! Reads the days of one iCalendar event.

use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, ToSpan as _};
use pitlane_model::calendar::AllDayEvent;

use super::rule::{INVALID_RULE, parse_repeat_rule};
use super::times::{BAD_DATE, WrittenTime, convert_zone, parse_duration};
use super::{EventUse, Property, RawEvent};

const HAS_TIME_OF_DAY: &str = "it has a time of day; make it an all-day event";
/// The most dates that an event may add to or remove from its rule.
const LISTED_DATES_MAX: usize = 2000;
/// The occurrences of so many days have met every change of summer time.
const SAMPLED_DAYS: usize = 366;

/// When an event begins and how long it lasts, by its own wall clock. Its rule repeats by that clock too.
struct EventTiming {
    title: Option<String>,
    start: DateTime,
    length: SignedDuration,
    /// The event's zone and the calendar's. `None` if its dates count as they are written.
    zones: Option<(TimeZone, TimeZone)>,
}

/// Returns the event's occurrences, of which a series is one. `replaced` has the `RECURRENCE-ID` of each
/// occurrence that another event replaces.
///
/// # Errors
/// Why the event cannot be read.
pub(super) fn read_event(
    raw: &RawEvent,
    replaced: &[&Property],
    usage: EventUse,
) -> Result<Vec<AllDayEvent>, &'static str> {
    if raw.is_free_busy {
        return Err("it is a list of free and busy times; export events");
    }
    if raw.value("EXRULE").is_some() || replaced.iter().any(|id| id.parameter("RANGE").is_some()) {
        return Err("its series is changed by EXRULE or RANGE; export single events");
    }
    let timing = EventTiming::from_event(raw, usage)?;
    let removed = timing.read_starts(raw.properties_named("EXDATE").chain(replaced.iter().copied()))?;
    let mut starts = timing.read_starts(raw.properties_named("RDATE"))?;
    if removed.len() + starts.len() > LISTED_DATES_MAX {
        return Err("it lists more than 2,000 dates");
    }
    let rules = raw.properties_named("RRULE").map(|rule| timing.read_series(rule, &removed, usage));
    let series: Vec<_> = rules.collect();
    starts.extend(series.is_empty().then_some(timing.start));
    starts.retain(|start| removed.iter().all(|other| other.date() != start.date()));
    starts.into_iter().map(|start| timing.days_touched(start)).chain(series).collect()
}

impl EventTiming {
    fn from_event(raw: &RawEvent, usage: EventUse) -> Result<Self, &'static str> {
        let property = raw.properties_named("DTSTART").next().ok_or(BAD_DATE)?;
        let start = WrittenTime::parse(&property.value, property)?;
        let zones = match usage {
            EventUse::ClosedDays(zone) if start.has_time && !raw.is_marked_all_day() => {
                Some((start.zone.unwrap_or_else(|| zone.clone()), zone.clone()))
            }
            _ => None,
        };
        let mut timing = Self { title: raw.title(), start: start.local, length: SignedDuration::ZERO, zones };
        if let Some(end) = raw.properties_named("DTEND").next() {
            timing.length = timing.on_own_clock(&WrittenTime::parse(&end.value, end)?)?.duration_since(timing.start);
        } else if let Some(duration) = raw.value("DURATION") {
            timing.length = parse_duration(duration).ok_or("its duration is not valid")?;
        }
        if timing.length.is_negative() {
            return Err("it ends before it begins");
        }
        // Outlook writes an all-day event as one from midnight to midnight.
        let has_hours = timing.start.time() != Time::midnight() || timing.length.as_secs() % (24 * 3600) != 0;
        if has_hours && matches!(usage, EventUse::Holidays) { Err(HAS_TIME_OF_DAY) } else { Ok(timing) }
    }

    fn start_on(&self, day: Date) -> DateTime {
        day.to_datetime(self.start.time())
    }

    fn on_own_clock(&self, time: &WrittenTime) -> Result<DateTime, &'static str> {
        match (&time.zone, &self.zones) {
            (Some(written), Some((own, _))) => convert_zone(time.local, written, own),
            _ => Ok(time.local),
        }
    }

    fn day_in_calendar(&self, time: DateTime) -> Result<Date, &'static str> {
        let Some((own, calendar)) = &self.zones else { return Ok(time.date()) };
        Ok(convert_zone(time, own, calendar)?.date())
    }

    /// Reads when an occurrence begins. A date alone means the event's usual time of day.
    fn read_start(&self, text: &str, property: &Property) -> Result<DateTime, &'static str> {
        let time = WrittenTime::parse(text, property)?;
        if time.has_time && self.zones.is_some() {
            self.on_own_clock(&time)
        } else {
            Ok(self.start_on(time.local.date()))
        }
    }

    fn read_starts<'a>(&self, lists: impl Iterator<Item = &'a Property>) -> Result<Vec<DateTime>, &'static str> {
        lists.flat_map(|list| list.value.split(',').map(move |text| self.read_start(text, list))).collect()
    }

    /// The last day on which a rule with this `UNTIL` lets an occurrence begin.
    fn last_day_until(&self, text: &str, rule: &Property, usage: EventUse) -> Result<Date, &'static str> {
        let written = WrittenTime::parse(text, rule)?;
        // An all-day series may end with the local midnight of its last day, written in UTC.
        if let (None, Some(zone), EventUse::ClosedDays(calendar)) = (&self.zones, &written.zone, usage) {
            let local = convert_zone(written.local, zone, calendar)?;
            if local.time() == Time::midnight() {
                return Ok(local.date());
            }
        }
        let until = self.read_start(text, rule)?;
        if until.time() < self.start.time() { until.date().yesterday().map_err(|_| BAD_DATE) } else { Ok(until.date()) }
    }

    fn days_touched(&self, start: DateTime) -> Result<AllDayEvent, &'static str> {
        // The end is not part of the event. One without a length still has its day.
        let last_second = start.checked_add(self.length - SignedDuration::from_secs(1)).map_err(|_| BAD_DATE)?;
        let begins = self.day_in_calendar(start)?;
        let days = (self.day_in_calendar(last_second)? - begins).get_days() + 1;
        Ok(AllDayEvent { title: self.title.clone(), begins, days: days.max(1), repeats: None, except: Vec::new() })
    }

    /// Where summer time lets the occurrences touch different days, each one covers all of those.
    fn read_series(
        &self,
        property: &Property,
        removed: &[DateTime],
        usage: EventUse,
    ) -> Result<AllDayEvent, &'static str> {
        let (mut rule, until) = parse_repeat_rule(&property.value, self.start.date()).ok_or(INVALID_RULE)?;
        if let Some(until) = until {
            rule.until = Some(self.last_day_until(&until, property, usage)?.max(rule.first));
        }
        let mut days_from_start = i32::MAX;
        let mut days_to_end = i32::MIN;
        for day in rule.first.series(1.day()).take(SAMPLED_DAYS).filter(|day| rule.includes(*day)) {
            let touched = self.days_touched(self.start_on(day))?;
            let shift = (touched.begins - day).get_days();
            days_from_start = days_from_start.min(shift);
            days_to_end = days_to_end.max(shift + touched.days);
        }
        let days = days_to_end - days_from_start;
        if days > 366 {
            return Err("it repeats, and lasts longer than a year");
        }
        let begins = rule.first.saturating_add(days_from_start.days());
        let except = removed.iter().map(|start| start.date()).collect();
        Ok(AllDayEvent { title: self.title.clone(), begins, days, repeats: Some(rule), except })
    }
}
