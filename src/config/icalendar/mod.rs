//! Reads closed days and holidays from an iCalendar file (RFC 5545). No event that takes place is left out without a
//! mistake or a note.
//!
//! A series stays a rule here, so that it never runs out. The libraries for this format expand it into a list.

mod components;
mod event;
mod revisions;
mod rule;
#[cfg(test)]
mod tests;
mod times;
mod timing;
mod zones;

use std::path::Path;

use components::{Property, RawComponent, split_events};
use jiff::civil::Date;
use jiff::tz::TimeZone;
use pitlane_model::calendar::AllDayEvent;
use pitlane_model::time::Time;

use crate::mistakes::{Mistakes, SourcePosition};
use crate::section::SectionChecker;
use crate::table::{GroupedNotes, decode_export, quote_cell};

/// Every event is looked at for each day in question, so their number is limited.
const EVENTS_MAX: usize = 2000;

/// What a file's events are read for.
#[derive(Clone, Copy)]
pub enum EventUse<'a> {
    /// Only all-day events count. They only delay reminders, so any other is left out with a note.
    Holidays,
    /// An event closes every day that it touches in this zone. One that cannot be read is a mistake, because it may be
    /// a change freeze.
    ClosedDays(&'a TimeZone),
}

pub(crate) fn is_icalendar_file(name: &str) -> bool {
    Path::new(name).extension().is_some_and(|ending| ending.eq_ignore_ascii_case("ics"))
}

/// Reads the file that `key` names. A file without usable events is reported as a mistake at that key. If
/// the service starts all the same, a file of closed days closes every day.
pub(crate) fn load_events(path: &Path, key: &str, usage: EventUse, checker: &mut SectionChecker) -> Vec<AllDayEvent> {
    let earlier_mistakes = checker.mistakes().as_slice().len();
    let events = crate::files::read_bytes(path, crate::files::MAX_FILE_BYTES).map_err(|why| why.to_string());
    let events = events.and_then(|bytes| {
        let events =
            checker.with_mistakes_attributed_to_file(path, |mistakes| parse_icalendar(&bytes, usage, mistakes));
        events.map_err(|why| format!("{}: {why}", path.display()))
    });
    let events = events.map_err(|why| checker.report_mistake(key, why)).unwrap_or_default();
    let (consequence, instead) = match usage {
        EventUse::Holidays => (format!("the holidays of {} are not used", path.display()), Vec::new()),
        EventUse::ClosedDays(_) => (
            format!("the calendar that names {} is closed", path.display()),
            vec![AllDayEvent::for_every_day("its file of closed days cannot be read")],
        ),
    };
    if checker.mistakes().tolerate_mistakes_after(earlier_mistakes, &consequence) {
        return instead;
    }
    let last_days: Option<Vec<_>> = events.iter().map(AllDayEvent::last_day).collect();
    if let Some(last) = last_days.into_iter().flatten().max().filter(|last| *last < today()) {
        checker.add_note(
            key,
            format!("all events of {} have passed, the last on {last}; export it again", path.display()),
        );
    }
    events
}

/// # Errors
/// The bytes are not a complete iCalendar file, or it has no event that can be read.
pub fn parse_icalendar(bytes: &[u8], usage: EventUse, mistakes: &mut Mistakes) -> Result<Vec<AllDayEvent>, String> {
    let mut notes = GroupedNotes::default();
    let raw_events = split_events(&decode_export(bytes, &mut notes)?)?;
    let mut events = Vec::new();
    for current in revisions::find_current_events(&raw_events, usage) {
        let raw = current.raw;
        let title = quote_cell(&raw.title().unwrap_or_default());
        match (event::read_event(&current, usage), usage) {
            (Ok(read), _) => events.extend(read),
            (Err(why), _) if matches!(usage, EventUse::Holidays) || raw.has_ended_before(today()) => {
                notes.add(("event", why), raw.line, format!("the event {title} is not read: {why}"))
            }
            (Err(why), _) => {
                let place = SourcePosition::from_parser_position(raw.line, 0);
                mistakes.add_mistake(place, format!("the event {title} cannot be read: {why}"));
            }
        }
        if let (EventUse::ClosedDays(_), Some(zone)) = (usage, raw.unknown_zone()) {
            let zone = quote_cell(zone);
            let text = format!("the event {title} has the unknown time zone {zone}, so the calendar's zone is used");
            notes.add(("event", "zone"), raw.line, text);
        }
        if events.len() > EVENTS_MAX {
            return Err(format!("it has more than {EVENTS_MAX} events; export fewer years"));
        }
    }
    notes.report(mistakes);
    if events.is_empty() { Err("it has no event that can be read".to_owned()) } else { Ok(events) }
}

fn today() -> Date {
    TimeZone::UTC.to_datetime(Time::now()).date()
}
