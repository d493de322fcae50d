//! Calendar files: when work may begin. They lie beside the policies, as `NAME.calendar.yaml`, and a policy names one in
//! `respond.when`.
//!
//! A file's ending tells a calendar from a policy, so that one flat directory (or one ConfigMap) holds both.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::calendar::{Calendar, ClockTime, Date};
use pitlane_model::ids::CalendarName;
use serde_json::Value;

use super::mistakes::{Mistakes, Place, meant};
use super::reader::read;
use super::section::Section;

/// How a calendar's file ends.
pub const ENDING: &str = ".calendar.yaml";
/// And its tests'.
pub const TESTS_ENDING: &str = ".calendar.test.yaml";

/// What a directory holds of them.
#[derive(Clone, Debug, Default)]
pub struct Calendars {
    good: BTreeMap<CalendarName, Calendar>,
    /// Of files that are wrong: they are told already, and not missing.
    wrong: BTreeSet<String>,
}

impl Calendars {
    /// Reads these files, each with its name; what is wrong is told. One without a text could not be read, and was told.
    pub fn read(files: &[(String, Option<String>)], mistakes: &mut Mistakes) -> Self {
        let mut all = Self::default();
        for (name, text) in files {
            mistakes.turn_to(name);
            let Some(calendar) = text.as_ref().and_then(|text| parse(text, mistakes)) else {
                let file = name.rsplit('/').next().unwrap_or_default();
                all.wrong.insert(file.trim_end_matches(ENDING).to_owned());
                continue;
            };
            if all.good.contains_key(&calendar.name) {
                let text = format!(
                    "another file already holds the calendar {}; give this one its own name",
                    calendar.name
                );
                mistakes.add(Place::START, text);
                continue;
            }
            all.good.insert(calendar.name.clone(), calendar);
        }
        all
    }

    /// The calendar that a policy names; a mistake in the policy if there is none.
    pub fn named(&self, name: &CalendarName, policy: &mut Section) -> Option<Calendar> {
        let found = self.good.get(name).cloned();
        if found.is_none() && !self.wrong.contains(name.as_str()) {
            let known: Vec<&str> = self.good.keys().map(CalendarName::as_str).collect();
            let hint = match meant(name.as_str(), known.iter().copied()) {
                Some(near) => format!("did you mean {near}?"),
                None if known.is_empty() => {
                    format!("put {name}{ENDING} beside the policies, or take `when` out")
                }
                None => {
                    format!("put {name}{ENDING} beside the policies, or write one of: {}", known.join(", "))
                }
            };
            policy.wrong("respond.when", format!("there is no calendar {name}; {hint}"));
        }
        found
    }

    pub fn into_list(self) -> Vec<Calendar> {
        self.good.into_values().collect()
    }
}

/// Reads one calendar's file. `None`: something is wrong with it, and told.
pub fn parse(text: &str, mistakes: &mut Mistakes) -> Option<Calendar> {
    let before = mistakes.list().len();
    let mut document = read::<Calendar>(text, mistakes)?;
    check(&mut Section::of(&document, mistakes));
    if mistakes.list().len() > before {
        return None;
    }
    let closed = document.json.get_mut("closed").and_then(Value::as_array_mut);
    for days in closed.into_iter().flatten().filter_map(Value::as_object_mut) {
        let day = days["day"].clone();
        days.entry("until").or_insert(day);
    }
    document.value(mistakes)
}

/// Rules across the keys.
fn check(file: &mut Section) {
    for list in ["open", "also_open"] {
        for i in 0..file.list(list).len() {
            let time = |key: &str| file.get::<ClockTime>(&format!("{list}.{i}.{key}"));
            match (time("from"), time("to")) {
                (Some(from), _) if from.minutes() == ClockTime::DAY => {
                    let text = "a window cannot begin at 24:00; write 00:00 of the day after";
                    file.wrong(&format!("{list}.{i}.from"), text);
                }
                (Some(from), Some(to)) if from == to => {
                    let text = format!(
                        "a window from {from} to {to} has no length; for the whole day write from: 00:00 and to: 24:00"
                    );
                    file.wrong(&format!("{list}.{i}.to"), text);
                }
                _ => {}
            }
        }
    }
    for i in 0..file.list("closed").len() {
        let date = |key: &str| file.get::<Date>(&format!("closed.{i}.{key}"));
        if let (Some(day), Some(until)) = (date("day"), date("until"))
            && until < day
        {
            file.wrong(
                &format!("closed.{i}.until"),
                format!("it ends before it begins; write {day} or later"),
            );
        }
    }
    // A list that is wrong was told, and is not empty.
    let none = |list: &str| file.list(list).is_empty() && (file.has(list) || !file.written(list));
    if none("open") && none("also_open") {
        let text = "this calendar never opens, so nothing that names it would ever begin; add a window: open: [{days: [mon, \
                    tue, wed, thu, fri], from: 07:00, to: 17:00}]";
        file.wrong("", text);
    }
}

#[cfg(test)]
mod tests;
