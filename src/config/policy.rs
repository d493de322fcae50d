//! Policy files: which alerts, how sure, what then, and what counts as repaired. One file each.

mod checks;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use pitlane_model::calendar::Calendar;
use pitlane_model::ids::CalendarName;
use pitlane_model::rules::{CephSetup, HelperSetup, Mode, OwnHome, Policy, Rules};
use serde_json::{Value, json};

use super::calendars::{self, Calendars};
use super::mistakes::{Mistakes, Place};
use super::reader::read;
use super::section::Section;
use super::{exporters, files, shipped};

/// The policy of drains that a person asks for: always there.
pub const MANUAL: &str = "manual";

/// Reads one policy file that lies alone, without any calendar. `None`: something is wrong with it, and told.
pub fn parse(text: &str, mistakes: &mut Mistakes) -> Option<Policy> {
    parse_beside(text, &Calendars::default(), mistakes)
}

/// Reads one policy file that may name these calendars. `None`: something is wrong with it, and told.
pub fn parse_beside(text: &str, calendars: &Calendars, mistakes: &mut Mistakes) -> Option<Policy> {
    let before = mistakes.list().len();
    let mut document = read::<Policy>(text, mistakes)?;
    let file = &mut Section::of(&document, mistakes);
    checks::check(file);
    let when = file.text("respond.when").map(CalendarName::from);
    let calendar = when.as_ref().and_then(|when| calendars.named(when, file));
    // A calendar that is wrong was told in its own file; this policy cannot be had without it.
    if mistakes.list().len() > before || when.is_some() && calendar.is_none() {
        return None;
    }
    fill_in(&mut document.json, calendar.as_ref());
    let mut policy: Policy = document.value(mistakes)?;
    policy.sensor = policy.sensor.and_then(|sensor| exporters::able(&policy.class, sensor));
    Some(policy)
}

/// What follows from the rest of the file where it is not written.
fn fill_in(policy: &mut Value, calendar: Option<&Calendar>) {
    if let Some(calendar) = calendar {
        policy["respond"]["when"] = json!(calendar);
    }
    let class = policy.get("class").unwrap_or(&policy["policy"]).clone();
    let class_name = class.as_str().unwrap_or_default().to_owned();
    if let (Some(labels), Some(policy)) = (exporters::labels(&class_name), policy.as_object_mut()) {
        policy.entry("component_labels").or_insert(json!(labels));
    }
    // A policy that opens no case proves nothing, and has no work order.
    let prove = json!({"soak": policy["confirm"]["within"], "checks": ["alerts_clear"]});
    let order = json!({"title": "{{ node }}: {{ component }}"});
    for (path, key, value) in [
        ("", "class", class),
        ("", "prove", prove),
        ("", "work_order", order),
        ("", "sensor", json!({})),
        ("/sensor", "promql", json!(exporters::queries(&class_name))),
        ("/sensor", "bmc", json!(true)),
    ] {
        if let Some(group) = policy.pointer_mut(path).and_then(Value::as_object_mut) {
            group.entry(key).or_insert(value);
        }
    }
}

/// All policies of a directory (or the shipped ones), in the order of their file names, which is the order in which
/// they are asked. The policy `manual` is added where the directory has none, for people may always ask.
pub fn load(dir: Option<&Path>, mistakes: &mut Mistakes) -> Vec<Policy> {
    load_all(dir, mistakes).0
}

/// The same, with the calendars that lie beside them.
pub fn load_all(dir: Option<&Path>, mistakes: &mut Mistakes) -> (Vec<Policy>, Vec<Calendar>) {
    let owned = |(name, text): (&str, &str)| (name.to_owned(), Some(text.to_owned()));
    let files = match dir {
        None => shipped::POLICIES.into_iter().chain(shipped::CALENDARS).map(owned).collect(),
        Some(dir) => files_in(dir, mistakes),
    };
    if files.is_empty() {
        return Default::default();
    }
    let (dated, files): (Vec<_>, Vec<_>) =
        files.into_iter().partition(|(name, _)| name.ends_with(calendars::ENDING));
    let calendars = Calendars::read(&dated, mistakes);
    let mut policies: Vec<Policy> = Vec::new();
    let mut names = BTreeSet::new();
    for (name, text) in files {
        mistakes.turn_to(name);
        let policy = text.and_then(|text| parse_beside(&text, &calendars, mistakes));
        let Some(policy) = policy else { continue };
        if !names.insert(policy.name.clone()) {
            let text =
                format!("another file already holds the policy {}; give this one its own name", policy.name);
            mistakes.add(Place::START, text);
            continue;
        }
        policies.push(policy);
    }
    if !policies.iter().any(|p| p.name.as_str() == MANUAL) {
        policies.extend(shipped::policy(MANUAL).and_then(|text| parse(text, mistakes)));
    }
    (policies, calendars.into_list())
}

/// These policies, and of everything else as little as there can be: observed only, without Ceph and without a helper.
pub fn rules_of(policies: Vec<Policy>) -> Rules {
    Rules {
        mode: Mode::Observe,
        policies,
        mapping: Default::default(),
        ceph: CephSetup::None,
        helper: HelperSetup::Absent,
        alarms: Default::default(),
        budgets: Default::default(),
        limits: Default::default(),
        packing: Default::default(),
        notify: Default::default(),
        own: OwnHome::outside(),
        silences: None,
        shared: None,
        public: false,
        customers: None,
        rounds: Default::default(),
        recovery: Default::default(),
    }
}

/// The files of a directory with policies and calendars, tests left out, sorted by name. Without a text, or empty: told why.
fn files_in(dir: &Path, mistakes: &mut Mistakes) -> Vec<(String, Option<String>)> {
    mistakes.turn_to(dir.display().to_string());
    let mut paths = match files::list(dir) {
        Ok(paths) => paths,
        Err(why) => {
            mistakes.add(Place::START, format!("cannot read {}: {why}", dir.display()));
            return Vec::new();
        }
    };
    files::misnamed(&paths).for_each(|(_, text)| mistakes.note(Place::START, text));
    paths.retain(|path| files::is_yaml(path) && !is_test(path));
    if !paths.iter().any(|path| !path.to_string_lossy().ends_with(calendars::ENDING)) {
        let text = "no policy here; put files such as fan.yaml into it, or leave `policies` out to use the shipped ones";
        mistakes.add(Place::START, text);
        return Vec::new();
    }
    let read =
        |path: &PathBuf| (path.display().to_string(), files::text_or_mistake(path, Place::START, mistakes));
    paths.iter().map(read).collect()
}

/// The tests in a directory, sorted by name.
///
/// # Errors
/// It is no directory, or cannot be read.
pub fn tests_in(dir: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut paths = files::list(dir)?;
    paths.retain(|path| is_test(path));
    Ok(paths)
}

fn is_test(path: &Path) -> bool {
    path.to_string_lossy().ends_with(".test.yaml")
}

#[cfg(test)]
mod tests;
