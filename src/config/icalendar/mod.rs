//! Reads holidays from an iCalendar file (RFC 5545): all-day events of one or several days, once or yearly. Any other
//! event is left out as a whole, with a note.

mod event;
mod rule;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::Path;

use jiff::civil::Date;
use pitlane_model::calendar::AllDayEvent;

use crate::mistakes::Mistakes;
use crate::section::SectionChecker;
use crate::table::{GroupedNotes, decode_export, quote_cell};

/// Every event is looked at for each day in question, so their number is limited.
const EVENTS_MAX: usize = 2000;

/// The properties of one `VEVENT`, with their names in upper case and without their parameters.
struct RawEvent {
    line: usize,
    properties: Vec<(String, String)>,
}

pub(crate) fn is_icalendar_file(name: &str) -> bool {
    Path::new(name).extension().is_some_and(|ending| ending.eq_ignore_ascii_case("ics"))
}

/// Reads the file that `key` names. A file without usable events is reported as a mistake at that key.
pub(crate) fn load_events(path: &Path, key: &str, checker: &mut SectionChecker) -> Vec<AllDayEvent> {
    let events = crate::files::read_bytes(path, crate::files::MAX_FILE_BYTES).map_err(|why| why.to_string());
    let events = events.and_then(|bytes| {
        let events = checker.with_mistakes_attributed_to_file(path, |mistakes| parse_icalendar(&bytes, mistakes));
        events.map_err(|why| format!("{}: {why}", path.display()))
    });
    events.map_err(|why| checker.report_mistake(key, why)).unwrap_or_default()
}

/// # Errors
/// The bytes are not a complete iCalendar file, or it has no all-day events.
pub fn parse_icalendar(bytes: &[u8], mistakes: &mut Mistakes) -> Result<Vec<AllDayEvent>, String> {
    let mut notes = GroupedNotes::default();
    let raw_events = split_events(&decode_export(bytes, &mut notes)?)?;
    // An event with a RECURRENCE-ID moves or cancels one occurrence of the event that has the same UID.
    let mut replaced = BTreeMap::<&str, Vec<Date>>::new();
    for raw in &raw_events {
        if let Some((uid, day)) = raw.value("UID").zip(raw.value("RECURRENCE-ID").and_then(event::parse_date)) {
            replaced.entry(uid).or_default().push(day);
        }
    }
    let mut events = Vec::new();
    for raw in
        raw_events.iter().filter(|raw| !raw.value("STATUS").is_some_and(|is| is.eq_ignore_ascii_case("CANCELLED")))
    {
        let is_series = raw.value("RECURRENCE-ID").is_none();
        let replaced = raw.value("UID").filter(|_| is_series).and_then(|uid| replaced.remove(uid)).unwrap_or_default();
        match event::read_event(raw, replaced) {
            Ok(read) => events.extend(read),
            Err(why) => {
                let title = quote_cell(&raw.title().unwrap_or_default());
                notes.add(("event", why), raw.line, format!("the event {title} is not read: {why}"));
            }
        }
        if events.len() > EVENTS_MAX {
            return Err(format!("it has more than {EVENTS_MAX} events; export fewer years"));
        }
    }
    notes.report(mistakes);
    if events.is_empty() { Err("it has no all-day event that can be read".to_owned()) } else { Ok(events) }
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
    let mut events = Vec::<RawEvent>::new();
    let mut components = Vec::<String>::new();
    for (number, line) in &lines {
        let (name, value) = split_property(line).ok_or_else(|| {
            format!("line {number}: this is not a property; write NAME:VALUE, or export the file again")
        })?;
        match name.as_str() {
            "BEGIN" => {
                components.push(value.to_ascii_uppercase());
                if value.eq_ignore_ascii_case("VEVENT") {
                    events.push(RawEvent { line: *number, properties: Vec::new() });
                }
            }
            "END" => {
                let open = components.pop().filter(|open| open.eq_ignore_ascii_case(value));
                open.ok_or_else(|| format!("line {number}: this END does not fit the BEGIN before it"))?;
            }
            // Alarms and time zones have properties with the same names as an event's.
            _ => {
                if let Some(event) = events.last_mut().filter(|_| components.last().is_some_and(|it| it == "VEVENT")) {
                    event.properties.push((name, value.to_owned()));
                }
            }
        }
    }
    Ok(events)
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

/// Splits `DTSTART;VALUE=DATE:20261224` into name and value. A quoted parameter may contain colons.
fn split_property(line: &str) -> Option<(String, &str)> {
    let mut is_quoted = false;
    let (head, value) = line.split_once(|c: char| {
        is_quoted ^= c == '"';
        c == ':' && !is_quoted
    })?;
    Some((head.split(';').next()?.trim().to_ascii_uppercase(), value.trim()))
}

impl RawEvent {
    fn values(&self, name: &'static str) -> impl Iterator<Item = &str> {
        self.properties.iter().filter(move |(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    fn value(&self, name: &'static str) -> Option<&str> {
        self.values(name).next()
    }

    fn title(&self) -> Option<String> {
        let title = self.value("SUMMARY")?.replace("\\n", " ").replace("\\,", ",").replace("\\;", ";");
        Some(pitlane_model::text::sanitize::sanitize_name(&title.replace("\\\\", "\\"))).filter(|it| !it.is_empty())
    }
}
