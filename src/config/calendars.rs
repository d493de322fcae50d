//! Calendar files, which say when work may begin. They are stored next to the policies as `NAME.calendar.yaml`, and a
//! policy refers to one in `respond.when`.
//!
//! The suffix distinguishes a calendar from a policy, so that one flat directory (or one ConfigMap) can hold both.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::calendar::{Calendar, CalendarDate, ClockTime};
use pitlane_model::ids::CalendarName;
use serde_json::Value;

use super::mistakes::{Mistakes, SourcePosition, closest_match};
use super::reader::parse_document;
use super::section::SectionChecker;

/// The file name suffix of a calendar.
pub(crate) const CALENDAR_SUFFIX: &str = ".calendar.yaml";
/// The file name suffix of a calendar's tests.
pub const CALENDAR_TESTS_SUFFIX: &str = ".calendar.test.yaml";

/// The calendars of one directory.
#[derive(Clone, Debug, Default)]
pub(crate) struct CalendarSet {
    valid: BTreeMap<CalendarName, Calendar>,
    /// The names of calendars whose files are invalid. These files were already reported, so the calendars must not be
    /// reported as missing too.
    invalid: BTreeSet<String>,
}

impl CalendarSet {
    /// Parses `(name, text)` pairs and reports their mistakes. A text of `None` means that the file was unreadable,
    /// which was already reported.
    pub(crate) fn from_files(file_names_and_texts: &[(String, Option<String>)], mistakes: &mut Mistakes) -> Self {
        let mut all = Self::default();
        for (name, text) in file_names_and_texts {
            mistakes.switch_to_file(name);
            let Some(calendar) = text.as_ref().and_then(|text| parse_calendar(text, mistakes)) else {
                let file = name.rsplit('/').next().unwrap_or_default();
                all.invalid.insert(file.trim_end_matches(CALENDAR_SUFFIX).to_owned());
                continue;
            };
            if all.valid.contains_key(&calendar.name) {
                let text =
                    format!("another file already holds the calendar {}; give this one its own name", calendar.name);
                mistakes.add_mistake(SourcePosition::START, text);
                continue;
            }
            all.valid.insert(calendar.name.clone(), calendar);
        }
        all
    }

    /// Looks up the calendar that a policy names, and reports a mistake in the policy if it does not exist.
    pub(crate) fn find_for_policy(&self, name: &CalendarName, policy_checker: &mut SectionChecker) -> Option<Calendar> {
        let found = self.valid.get(name).cloned();
        if found.is_none() && !self.invalid.contains(name.as_str()) {
            let known: Vec<&str> = self.valid.keys().map(CalendarName::as_str).collect();
            let hint = match closest_match(name.as_str(), known.iter().copied()) {
                Some(near) => format!("did you mean {near}?"),
                None if known.is_empty() => {
                    format!("put {name}{CALENDAR_SUFFIX} beside the policies, or take `when` out")
                }
                None => {
                    format!("put {name}{CALENDAR_SUFFIX} beside the policies, or write one of: {}", known.join(", "))
                }
            };
            policy_checker.report_mistake("respond.when", format!("there is no calendar {name}; {hint}"));
        }
        found
    }

    pub(crate) fn into_list(self) -> Vec<Calendar> {
        self.valid.into_values().collect()
    }
}

/// Parses one calendar file. Returns `None` after reporting its mistakes.
pub fn parse_calendar(text: &str, mistakes: &mut Mistakes) -> Option<Calendar> {
    let before = mistakes.as_slice().len();
    let mut document = parse_document::<Calendar>(text, mistakes)?;
    report_calendar_mistakes(&mut SectionChecker::for_document(&document, mistakes));
    if mistakes.as_slice().len() > before {
        return None;
    }
    let closed = document.json.get_mut("closed").and_then(Value::as_array_mut);
    for days in closed.into_iter().flatten().filter_map(Value::as_object_mut) {
        let day = days["day"].clone();
        days.entry("until").or_insert(day);
    }
    document.deserialize_if_valid(mistakes)
}

/// Checks the rules that span several keys of a calendar file.
fn report_calendar_mistakes(checker: &mut SectionChecker) {
    for list in ["open", "also_open"] {
        for i in 0..checker.get_list(list).len() {
            let time = |key: &str| checker.get::<ClockTime>(&format!("{list}.{i}.{key}"));
            match (time("from"), time("to")) {
                (Some(from), _) if from.minute_of_day() == ClockTime::MINUTES_PER_DAY => {
                    let text = "a window cannot begin at 24:00; write 00:00 of the day after";
                    checker.report_mistake(&format!("{list}.{i}.from"), text);
                }
                (Some(from), Some(to)) if from == to => {
                    let text = format!(
                        "a window from {from} to {to} has no length; for the whole day write from: 00:00 and to: 24:00"
                    );
                    checker.report_mistake(&format!("{list}.{i}.to"), text);
                }
                _ => {}
            }
        }
    }
    for i in 0..checker.get_list("closed").len() {
        let date = |key: &str| checker.get::<CalendarDate>(&format!("closed.{i}.{key}"));
        if let (Some(day), Some(until)) = (date("day"), date("until"))
            && until < day
        {
            checker.report_mistake(
                &format!("closed.{i}.until"),
                format!("it ends before it begins; write {day} or later"),
            );
        }
    }
    // An invalid list does not count as empty here, because its mistake was already reported.
    let none = |list: &str| {
        checker.get_list(list).is_empty() && (checker.has_valid_value(list) || !checker.is_key_in_file(list))
    };
    if none("open") && none("also_open") {
        let text = "this calendar never opens, so nothing that names it would ever begin; add a window: open: [{days: [mon, \
                    tue, wed, thu, fri], from: 07:00, to: 17:00}]";
        checker.report_mistake("", text);
    }
}

#[cfg(test)]
mod tests;
