//! Splits an iCalendar file into its events, and those into their properties.

use std::collections::BTreeMap;

use jiff::civil::Date;
use pitlane_model::text::sanitize::sanitize_name;

use super::times;
use super::zones::EventZone;

/// What stands between a `BEGIN` and its `END`.
pub(super) struct RawComponent {
    /// In upper case, such as `VEVENT`.
    pub name: String,
    pub line: usize,
    properties: Vec<Property>,
    /// Only those of a `VTIMEZONE` are kept.
    parts: Vec<RawComponent>,
}

pub(super) struct Property {
    /// In upper case.
    pub name: String,
    parameters: String,
    pub value: String,
    /// The zone that its `TZID` names, if that is known.
    pub zone: Option<EventZone>,
}

/// Returns each `VEVENT` and `VFREEBUSY`.
///
/// # Errors
/// The text is not a complete iCalendar file.
pub(super) fn split_events(text: &str) -> Result<Vec<RawComponent>, String> {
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

    let mut events = Vec::new();
    let mut definitions = BTreeMap::new();
    let mut open = Vec::<RawComponent>::new();
    for (number, line) in &lines {
        let (name, parameters, value) = split_property(line).ok_or_else(|| {
            format!("line {number}: this is not a property; write NAME:VALUE, or export the file again")
        })?;
        match name.as_str() {
            "BEGIN" => {
                let name = value.to_ascii_uppercase();
                open.push(RawComponent { name, line: *number, properties: Vec::new(), parts: Vec::new() });
            }
            "END" => {
                let ended = open.pop().filter(|open| open.name.eq_ignore_ascii_case(value));
                let ended = ended.ok_or_else(|| format!("line {number}: this END does not fit the BEGIN before it"))?;
                match (ended.name.as_str(), open.last_mut()) {
                    ("VEVENT" | "VFREEBUSY", _) => events.push(ended),
                    ("VTIMEZONE", _) => {
                        definitions.extend(ended.value("TZID").map(unescape).map(|id| (id, ended.parts)))
                    }
                    ("STANDARD" | "DAYLIGHT", Some(zone)) if zone.name == "VTIMEZONE" => zone.parts.push(ended),
                    _ => {}
                }
            }
            // Some feeds write every property, also those that an event does not have.
            _ if value.is_empty() => {}
            _ => {
                if let Some(component) = open.last_mut() {
                    let parameters = parameters.to_owned();
                    component.properties.push(Property { name, parameters, value: value.to_owned(), zone: None });
                }
            }
        }
    }
    look_up_zones(&mut events, &definitions);
    Ok(events)
}

/// The tz database goes first, because a file's definition is as old as the file.
fn look_up_zones(events: &mut [RawComponent], definitions: &BTreeMap<String, Vec<RawComponent>>) {
    let find = |id: &String| EventZone::from_name(id).or_else(|| EventZone::from_definition(definitions.get(id)?));
    let mut zones = BTreeMap::new();
    for property in events.iter_mut().flat_map(|event| &mut event.properties) {
        if let Some(id) = property.parameter("TZID") {
            property.zone = zones.entry(unescape(id)).or_insert_with_key(find).clone();
        }
    }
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

fn unescape(text: &str) -> String {
    text.replace("\\n", " ").replace("\\,", ",").replace("\\;", ";").replace("\\\\", "\\")
}

impl Property {
    pub(super) fn parameter(&self, name: &str) -> Option<&str> {
        let mut is_quoted = false;
        let parameters = self.parameters.split(|c: char| {
            is_quoted ^= c == '"';
            c == ';' && !is_quoted
        });
        let mut pairs = parameters.filter_map(|parameter| parameter.split_once('='));
        pairs.find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value.trim_matches('"'))
    }

    /// The entries of a value that is a list.
    pub(super) fn items(&self) -> impl Iterator<Item = &str> {
        self.value.split(',').map(str::trim).filter(|item| !item.is_empty())
    }
}

impl RawComponent {
    pub(super) fn properties_named(&self, name: &'static str) -> impl Iterator<Item = &Property> {
        self.properties.iter().filter(move |property| property.name == name)
    }

    pub(super) fn property(&self, name: &'static str) -> Option<&Property> {
        self.properties_named(name).next()
    }

    pub(super) fn value(&self, name: &'static str) -> Option<&str> {
        self.property(name).map(|property| property.value.as_str())
    }

    /// Whether it moves or cancels an occurrence of the series with the same `UID`.
    pub(super) fn is_change(&self) -> bool {
        self.property("RECURRENCE-ID").is_some()
    }

    pub(super) fn is_cancelled(&self) -> bool {
        self.value("STATUS").is_some_and(|status| status.eq_ignore_ascii_case("CANCELLED"))
    }

    /// The number of the revision.
    pub(super) fn sequence(&self) -> i64 {
        self.value("SEQUENCE").and_then(|number| number.parse().ok()).unwrap_or(0)
    }

    /// Whether every date that the event names is earlier, and nothing else lets it last.
    pub(super) fn has_ended_before(&self, day: Date) -> bool {
        let ends = self.properties_named("RRULE").map(|rule| Some(rule.value.split_once("UNTIL=")?.1));
        let listed = ["DTEND", "RDATE"].into_iter().flat_map(|name| self.properties_named(name));
        let listed = listed.flat_map(|list| list.value.split([',', '/']).map(Some));
        let is_past =
            |text: &str| text.get(..8).and_then(|date| date.parse::<Date>().ok()).is_some_and(|date| date < day);
        let mut dates = [self.value("DTSTART")].into_iter().chain(ends).chain(listed);
        self.value("DURATION").is_none() && dates.all(|date| date.is_some_and(is_past))
    }

    /// Outlook gives an all-day event the midnights of its author's zone.
    pub(super) fn is_marked_all_day(&self) -> bool {
        self.value("X-MICROSOFT-CDO-ALLDAYEVENT") == Some("TRUE")
            && self.value("DTSTART").is_some_and(|start| start.contains("T000000"))
    }

    pub(super) fn unknown_zone(&self) -> Option<&str> {
        if self.is_marked_all_day() {
            return None;
        }
        self.property("DTSTART").filter(|start| start.zone.is_none())?.parameter("TZID")
    }

    pub(super) fn title(&self) -> Option<String> {
        Some(sanitize_name(&unescape(self.value("SUMMARY")?))).filter(|title| !title.is_empty())
    }
}
