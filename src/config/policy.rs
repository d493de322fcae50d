//! Policy files, one per policy: which alerts it matches, how they are confirmed, the response, and what proves the
//! repair.

mod checks;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use pitlane_model::calendar::Calendar;
use pitlane_model::ids::CalendarName;
use pitlane_model::rules::MANUAL_POLICY;
use pitlane_model::rules::{AutomationMode, CephSetup, HelperSetup, OwnLocation, Policy, Rules};
use serde_json::{Value, json};

use super::calendars::{self, CalendarSet};
use super::mistakes::{Mistakes, SourcePosition};
use super::reader::parse_document;
use super::section::SectionChecker;
use super::{exporters, files, shipped};

/// Parses a policy file with no calendars available. Returns `None` after reporting its mistakes.
pub fn parse_policy(text: &str, mistakes: &mut Mistakes) -> Option<Policy> {
    parse_policy_with_calendars(text, &CalendarSet::default(), mistakes)
}

/// Parses a policy file that may refer to one of `calendars`. Returns `None` after reporting its mistakes.
pub(crate) fn parse_policy_with_calendars(
    text: &str,
    calendars: &CalendarSet,
    mistakes: &mut Mistakes,
) -> Option<Policy> {
    let before = mistakes.as_slice().len();
    let mut document = parse_document::<Policy>(text, mistakes)?;
    let file = &mut SectionChecker::for_document(&document, mistakes);
    checks::report_policy_mistakes(file);
    let when = file.get_str("respond.when").map(CalendarName::from);
    let calendar = when.as_ref().and_then(|when| calendars.find_for_policy(when, file));
    // An invalid calendar was reported in its own file, and the policy is unusable without it.
    if mistakes.as_slice().len() > before || when.is_some() && calendar.is_none() {
        return None;
    }
    fill_derived_defaults(&mut document.json, calendar.as_ref());
    let mut policy: Policy = document.deserialize_if_valid(mistakes)?;
    policy.sensor = policy.sensor.and_then(|sensor| exporters::sensor_query_if_usable_for_class(&policy.class, sensor));
    Some(policy)
}

/// Adds the calendar, and the defaults that depend on other keys of the policy.
fn fill_derived_defaults(policy: &mut Value, calendar: Option<&Calendar>) {
    if let Some(calendar) = calendar {
        policy["respond"]["when"] = json!(calendar);
    }
    let class = policy.get("class").unwrap_or(&policy["policy"]).clone();
    let class_name = class.as_str().unwrap_or_default().to_owned();
    if let (Some(labels), Some(policy)) =
        (exporters::alert_labels_naming_component(&class_name), policy.as_object_mut())
    {
        policy.entry("component_labels").or_insert(json!(labels));
    }
    // A policy that opens no case may omit `prove` and `work_order`. Fill them with dummy values, which are never used.
    let prove = json!({"soak": policy["confirm"]["within"], "checks": ["alerts_clear"]});
    let order = json!({"title": "{{ node }}: {{ component }}"});
    for (path, key, value) in [
        ("", "class", class),
        ("", "prove", prove),
        ("", "work_order", order),
        ("", "sensor", json!({})),
        ("/sensor", "promql", json!(exporters::part_health_promql_queries(&class_name))),
        ("/sensor", "bmc", json!(true)),
    ] {
        if let Some(group) = policy.pointer_mut(path).and_then(Value::as_object_mut) {
            group.entry(key).or_insert(value);
        }
    }
}

/// Loads all policies of a directory, or the shipped ones. They are sorted by file name, which is the order of
/// matching. The policy `manual` is added if it is missing, because an operator may always request a drain.
pub fn load_policies(dir: Option<&Path>, mistakes: &mut Mistakes) -> Vec<Policy> {
    load_policies_and_calendars(dir, mistakes).0
}

/// Like [`load_policies`], but also returns the calendars of the directory.
pub fn load_policies_and_calendars(dir: Option<&Path>, mistakes: &mut Mistakes) -> (Vec<Policy>, Vec<Calendar>) {
    let (policies, calendars) = load_policy_directory(dir, &[], mistakes);
    (policies, calendars.to_list())
}

/// `holiday_files` are the iCalendar files that the configuration itself names. They may be in `dir` too.
pub(crate) fn load_policy_directory(
    dir: Option<&Path>,
    holiday_files: &[PathBuf],
    mistakes: &mut Mistakes,
) -> (Vec<Policy>, CalendarSet) {
    let owned = |(name, text): (&str, &str)| (name.to_owned(), Some(text.to_owned()));
    let files = match dir {
        None => shipped::POLICIES.into_iter().chain(shipped::CALENDARS).map(owned).collect(),
        Some(dir) => read_policy_file_paths_and_texts(dir, mistakes),
    };
    if files.is_empty() {
        return Default::default();
    }
    let (calendar_files, files): (Vec<_>, Vec<_>) =
        files.into_iter().partition(|(name, _)| name.ends_with(calendars::CALENDAR_SUFFIX));
    let calendars = CalendarSet::from_files(&calendar_files, dir, mistakes);
    if let Some(dir) = dir {
        calendars.note_unnamed_files(dir, holiday_files, mistakes);
    }
    let mut policies: Vec<Policy> = Vec::new();
    let mut names = BTreeSet::new();
    for (name, text) in files {
        mistakes.switch_to_file(name);
        let policy = text.and_then(|text| parse_policy_with_calendars(&text, &calendars, mistakes));
        let Some(policy) = policy else { continue };
        if !names.insert(policy.name.clone()) {
            let text = format!("another file already holds the policy {}; give this one its own name", policy.name);
            mistakes.add_mistake(SourcePosition::START, text);
            continue;
        }
        policies.push(policy);
    }
    if !policies.iter().any(|p| p.name.as_str() == MANUAL_POLICY) {
        policies.extend(shipped::shipped_policy_text(MANUAL_POLICY).and_then(|text| parse_policy(text, mistakes)));
    }
    (policies, calendars)
}

/// Builds rules from these policies and minimal other settings: mode `observe`, no Ceph and no helper.
pub fn minimal_rules(policies: Vec<Policy>) -> Rules {
    Rules {
        mode: AutomationMode::Observe,
        policies,
        mapping: Default::default(),
        ceph: CephSetup::None,
        ceph_through_helper: false,
        helper: HelperSetup::Absent,
        maintenance_api: false,
        alarms: Default::default(),
        alert_sources: Default::default(),
        budgets: Default::default(),
        limits: Default::default(),
        packing: Default::default(),
        notify: Default::default(),
        own: OwnLocation::outside_cluster(),
        silences: None,
        shared: None,
        public: false,
        customers: None,
        has_technicians: true,
        work_orders: Default::default(),
        unused_entries: Vec::new(),
        rounds: Default::default(),
        recovery: Default::default(),
        people: Default::default(),
        monitor: Default::default(),
    }
}

/// Reads the policy and calendar files of a directory, but not their test files. Returns each file's path and text,
/// sorted by name.
///
/// An unreadable file has no text and is reported as a mistake. A directory without any such files is reported too.
fn read_policy_file_paths_and_texts(dir: &Path, mistakes: &mut Mistakes) -> Vec<(String, Option<String>)> {
    mistakes.switch_to_file(dir.display().to_string());
    let mut paths = match files::list_dir(dir) {
        Ok(paths) => paths,
        Err(why) => {
            mistakes.add_mistake(SourcePosition::START, format!("cannot read {}: {why}", dir.display()));
            return Vec::new();
        }
    };
    files::misnamed_yaml_files_with_messages(&paths)
        .for_each(|(_, text)| mistakes.add_note(SourcePosition::START, text));
    paths.retain(|path| files::is_yaml(path) && !is_test_file(path));
    if !paths.iter().any(|path| !path.to_string_lossy().ends_with(calendars::CALENDAR_SUFFIX)) {
        let text =
            "no policy here; put files such as fan.yaml into it, or leave `policies` out to use the shipped ones";
        mistakes.add_mistake(SourcePosition::START, text);
        return Vec::new();
    }
    let read = |path: &PathBuf| {
        (path.display().to_string(), files::read_text_or_report(path, SourcePosition::START, mistakes))
    };
    paths.iter().map(read).collect()
}

/// Lists the test files in a directory, sorted by name.
///
/// # Errors
/// `dir` is not a readable directory.
pub fn find_test_files(dir: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut paths = files::list_dir(dir)?;
    paths.retain(|path| is_test_file(path));
    Ok(paths)
}

fn is_test_file(path: &Path) -> bool {
    path.to_string_lossy().ends_with(".test.yaml")
}

#[cfg(test)]
mod tests;
