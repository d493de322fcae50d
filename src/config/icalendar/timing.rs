//! When an iCalendar event begins, how long it lasts, and which days of the calendar it touches.

use jiff::SignedDuration;
use jiff::civil::{Date, DateTime, Time};
use pitlane_model::calendar::AllDayEvent;

use super::times::{BAD_DATE, WrittenTime, convert_zone, parse_duration};
use super::zones::EventZone;
use super::{EventUse, Property, RawComponent};

const HAS_TIME_OF_DAY: &str = "it has a time of day; make it an all-day event";

/// All times are by the event's own wall clock, by which its rule repeats too.
#[derive(Clone)]
pub(super) struct EventTiming {
    pub title: Option<String>,
    pub start: DateTime,
    length: SignedDuration,
    /// How far a change of the series has moved the occurrences from their planned times.
    shift: SignedDuration,
    /// `None` if the event's dates count as they are written.
    own_zone: Option<EventZone>,
    /// `None` for holidays.
    calendar_zone: Option<EventZone>,
}

impl EventTiming {
    pub(super) fn from_event(raw: &RawComponent, usage: EventUse) -> Result<Self, &'static str> {
        let property = raw.property("DTSTART").ok_or(BAD_DATE)?;
        let start = WrittenTime::parse(&property.value, property.zone.as_ref())?;
        let calendar_zone = match usage {
            EventUse::ClosedDays(zone) => Some(EventZone::Named(zone.clone())),
            EventUse::Holidays => None,
        };
        let has_zone = calendar_zone.is_some() && start.has_time && !raw.is_marked_all_day();
        let own_zone = start.zone.or_else(|| calendar_zone.clone()).filter(|_| has_zone);
        let zero = SignedDuration::ZERO;
        let timing =
            Self { title: raw.title(), start: start.local, length: zero, shift: zero, own_zone, calendar_zone };

        match raw.property("DTEND").or_else(|| raw.property("DURATION")) {
            Some(end) => timing.with_end(timing.start, &end.value, end),
            None => timing.with_length(zero),
        }
    }

    /// The timing of an occurrence from `start` to `end`, which is a time or a duration in `property`.
    pub(super) fn with_end(&self, start: DateTime, end: &str, property: &Property) -> Result<Self, &'static str> {
        let length = if property.name == "DURATION" || end.contains('P') {
            parse_duration(end).ok_or("its duration is not valid")?
        } else {
            self.on_own_clock(&WrittenTime::parse(end, property.zone.as_ref())?)?.duration_since(start)
        };
        self.with_length(length)
    }

    fn with_length(&self, length: SignedDuration) -> Result<Self, &'static str> {
        if length.is_negative() {
            return Err("it ends before it begins");
        }
        // Outlook writes an all-day event as one from midnight to midnight.
        let has_hours = self.start.time() != Time::midnight() || length.as_secs() % (24 * 3600) != 0;
        if has_hours && self.calendar_zone.is_none() {
            Err(HAS_TIME_OF_DAY)
        } else {
            Ok(Self { length, ..self.clone() })
        }
    }

    /// The timing of the occurrences after the one that was `planned`, and was changed to `change`.
    pub(super) fn changed_like(&self, change: &Self, planned: DateTime) -> Result<Self, &'static str> {
        let moved =
            self.on_own_clock(&WrittenTime { local: change.start, has_time: true, zone: change.own_zone.clone() })?;
        let shift = moved.duration_since(planned);
        Ok(Self { title: change.title.clone(), length: change.length, shift, ..self.clone() })
    }

    /// Whether summer time may let occurrences touch different days.
    pub(super) fn has_zone(&self) -> bool {
        self.own_zone.is_some()
    }

    pub(super) fn start_on(&self, day: Date) -> DateTime {
        day.to_datetime(self.start.time())
    }

    fn on_own_clock(&self, time: &WrittenTime) -> Result<DateTime, &'static str> {
        match (&time.zone, &self.own_zone) {
            (Some(written), Some(own)) => convert_zone(time.local, written, own),
            _ => Ok(time.local),
        }
    }

    fn day_in_calendar(&self, time: DateTime) -> Result<Date, &'static str> {
        let (Some(own), Some(calendar)) = (&self.own_zone, &self.calendar_zone) else { return Ok(time.date()) };
        Ok(convert_zone(time, own, calendar)?.date())
    }

    /// Reads when an occurrence begins, from a date, a time or a period. A date means the event's usual time of day.
    pub(super) fn read_start(&self, text: &str, property: &Property) -> Result<DateTime, &'static str> {
        let start = text.split_once('/').map_or(text, |(start, _)| start);
        let time = WrittenTime::parse(start, property.zone.as_ref())?;
        if time.has_time && self.own_zone.is_some() {
            return self.on_own_clock(&time);
        }
        // An all-day series may name a day by its local midnight, written in UTC.
        if let (Some(written), Some(calendar)) = (&time.zone, &self.calendar_zone) {
            let local = convert_zone(time.local, written, calendar)?;
            if local.time() == Time::midnight() {
                return Ok(local);
            }
        }
        Ok(self.start_on(time.local.date()))
    }

    pub(super) fn days_touched(&self, planned: DateTime) -> Result<AllDayEvent, &'static str> {
        let start = planned.checked_add(self.shift).map_err(|_| BAD_DATE)?;
        // The end is not part of the event. One without a length still has its day.
        let last_second = start.checked_add(self.length - SignedDuration::from_secs(1)).map_err(|_| BAD_DATE)?;
        let begins = self.day_in_calendar(start)?;
        let days = (self.day_in_calendar(last_second)? - begins).get_days() + 1;
        Ok(AllDayEvent { title: self.title.clone(), begins, days: days.max(1), repeats: None, except: Vec::new() })
    }
}
