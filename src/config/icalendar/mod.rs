//! Reads closed days and holidays from an iCalendar file (RFC 5545). No event is left out without a mistake or a note.

mod event;
mod rule;
#[cfg(test)]
mod tests;
mod times;

use std::collections::BTreeMap;
use std::path::Path;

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

/// One `VEVENT` or `VFREEBUSY`.
struct RawEvent {
    is_free_busy: bool,
    line: usize,
    properties: Vec<Property>,
}

struct Property {
    /// In upper case.
    name: String,
    parameters: String,
    value: String,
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
    // An event with a RECURRENCE-ID moves or cancels one occurrence of the event that has the same UID.
    let mut replaced = BTreeMap::<&str, Vec<&Property>>::new();
    for raw in &raw_events {
        if let Some((uid, id)) = raw.value("UID").zip(raw.properties_named("RECURRENCE-ID").next()) {
            replaced.entry(uid).or_default().push(id);
        }
    }
    let mut events = Vec::new();
    for raw in
        raw_events.iter().filter(|raw| !raw.value("STATUS").is_some_and(|is| is.eq_ignore_ascii_case("CANCELLED")))
    {
        let is_series = raw.value("RECURRENCE-ID").is_none();
        let replaced = raw.value("UID").filter(|_| is_series).and_then(|uid| replaced.remove(uid)).unwrap_or_default();
        let title = quote_cell(&raw.title().unwrap_or_default());
        match (event::read_event(raw, &replaced, usage), usage) {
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

fn split_events(text: &str) -> Result<Vec<RawEvent>, String> {
    let lines = unfold_lines(text);
    let is =
        |line: Option<&(usize, String)>, text: &str| line.is_some_and(|(_, it)| it.trim().eq_ignore_ascii_case(text));
    if !is(lines.first(), "BEGIN:VCALENDAR") {
        return Err("this is not an iCalendar file, which begins with BEGIN:VCALENDAR".to_owned());
    } else if !is(lines.last(), "END:VCALENDAR") {
        return Err("it is cut off before END:VCALENDAR; export it again".to_owned());
    }
    if let Some(index) = text.lines().position(is_indented_property) {
        return Err(format!("line {}: an indented line continues the one before it; remove the indent", index + 1));
    }
    let mut events = Vec::<RawEvent>::new();
    let mut components = Vec::<String>::new();
    for (number, line) in &lines {
        let (name, parameters, value) = split_property(line).ok_or_else(|| {
            format!("line {number}: this is not a property; write NAME:VALUE, or export the file again")
        })?;
        match name.as_str() {
            "BEGIN" => {
                components.push(value.to_ascii_uppercase());
                let is_free_busy = value.eq_ignore_ascii_case("VFREEBUSY");
                if is_free_busy || value.eq_ignore_ascii_case("VEVENT") {
                    events.push(RawEvent { is_free_busy, line: *number, properties: Vec::new() });
                }
            }
            "END" => {
                let open = components.pop().filter(|open| open.eq_ignore_ascii_case(value));
                open.ok_or_else(|| format!("line {number}: this END does not fit the BEGIN before it"))?;
            }
            // Alarms and time zones have properties with the same names as an event's.
            _ => {
                if let Some(event) = events.last_mut().filter(|_| components.last().is_some_and(|it| it == "VEVENT")) {
                    event.properties.push(Property {
                        name,
                        parameters: parameters.to_owned(),
                        value: value.to_owned(),
                    });
                }
            }
        }
    }
    Ok(events)
}

/// Whether unfolding would hide an event, or some of its days, in the value of another property.
fn is_indented_property(line: &str) -> bool {
    line.starts_with([' ', '\t'])
        && split_property(line).is_some_and(|(name, _, value)| match name.as_str() {
            "BEGIN" => value.eq_ignore_ascii_case("VEVENT"),
            "DURATION" => times::parse_duration(value).is_some(),
            other => ["DTSTART", "DTEND", "RRULE", "RDATE"].contains(&other),
        })
}

/// Joins each line that begins with a space or tab to the one before it, and numbers the results.
fn unfold_lines(text: &str) -> Vec<(usize, String)> {
    let mut lines: Vec<(usize, String)> = Vec::new();
    for (number, line) in (1_usize..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty()) {
        match (line.strip_prefix([' ', '\t']), lines.last_mut()) {
            (Some(rest), Some((_, unfolded))) => unfolded.push_str(rest),
            _ => lines.push((number, line.to_owned())),
        }
    }
    lines
}

/// Splits `DTSTART;VALUE=DATE:20261224` into name, parameters and value. A quoted parameter may contain colons.
fn split_property(line: &str) -> Option<(String, &str, &str)> {
    let mut is_quoted = false;
    let (head, value) = line.split_once(|c: char| {
        is_quoted ^= c == '"';
        c == ':' && !is_quoted
    })?;
    let (name, parameters) = head.split_once(';').unwrap_or((head, ""));
    Some((name.trim().to_ascii_uppercase(), parameters, value.trim()))
}

impl Property {
    fn parameter(&self, name: &str) -> Option<&str> {
        let mut pairs = self.parameters.split(';').filter_map(|parameter| parameter.split_once('='));
        pairs.find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value.trim_matches('"'))
    }
}

impl RawEvent {
    fn properties_named(&self, name: &'static str) -> impl Iterator<Item = &Property> {
        self.properties.iter().filter(move |property| property.name == name)
    }

    fn value(&self, name: &'static str) -> Option<&str> {
        self.properties_named(name).next().map(|property| property.value.as_str())
    }

    /// Whether every date that the event names is earlier, and nothing else lets it last.
    fn has_ended_before(&self, day: Date) -> bool {
        let ends = self.properties_named("RRULE").map(|rule| Some(rule.value.split_once("UNTIL=")?.1));
        let listed = ["DTEND", "RDATE"].into_iter().flat_map(|name| self.properties_named(name));
        let listed = listed.flat_map(|list| list.value.split([',', '/']).map(Some));
        let is_past =
            |text: &str| text.get(..8).and_then(|date| date.parse::<Date>().ok()).is_some_and(|date| date < day);
        let mut dates = [self.value("DTSTART")].into_iter().chain(ends).chain(listed);
        self.value("DURATION").is_none() && dates.all(|date| date.is_some_and(is_past))
    }

    /// Outlook gives an all-day event the midnights of its author's zone.
    fn is_marked_all_day(&self) -> bool {
        self.value("X-MICROSOFT-CDO-ALLDAYEVENT") == Some("TRUE")
            && self.value("DTSTART").is_some_and(|start| start.contains("T000000"))
    }

    fn unknown_zone(&self) -> Option<&str> {
        if self.is_marked_all_day() {
            return None;
        }
        self.properties_named("DTSTART").next()?.parameter("TZID").filter(|id| times::find_zone(id).is_none())
    }

    fn title(&self) -> Option<String> {
        let title = self.value("SUMMARY")?.replace("\\n", " ").replace("\\,", ",").replace("\\;", ";");
        Some(pitlane_model::text::sanitize::sanitize_name(&title.replace("\\\\", "\\"))).filter(|it| !it.is_empty())
    }
}
