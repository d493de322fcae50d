//! `pitlane policy test`: feeds the alerts of a test file to the same decision code that the service runs, and checks
//! the result.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use pitlane_config::calendars::CALENDAR_TESTS_SUFFIX;
use pitlane_config::mistakes::{Mistake, Mistakes, SourcePosition};
use pitlane_config::policy_test::{
    ExpectedDecision, ExpectedWindow, PolicyTestCase, PolicyTestFile, parse_policy_tests,
};
use pitlane_config::wall_time::WallTime;
use pitlane_config::{policy, shipped};
use pitlane_decide::{ResolverCluster, decide, ensure_calendar_allows_work, fault_confirmation, map_alert_to_fault};
use pitlane_model::alert::AlertEpisode;
use pitlane_model::calendar::{Calendar, NamedTimeZone};
use pitlane_model::ids::Fingerprint;
use pitlane_model::journal::{CaseEvent, JournalEvent};
use pitlane_model::observation::Observed;
use pitlane_model::observed::{ClusterSnapshot, NodeStatus, PveView};
use pitlane_model::rules::{FaultResponse, Rules};
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;
use pitlane_model::time::{Time, time_after};
use pitlane_model::wait::{BudgetWait, Wait};
use serde::Serialize;

use super::calendar_test;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct PolicyTestOutcome {
    pub file: String,
    pub test: String,
    /// The differences from the expectation; empty if the test passed.
    pub wrong: Vec<String>,
}

/// What the policies actually decided for the alerts of a test.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct ActualResult {
    node: Option<String>,
    class: Option<String>,
    component: Option<String>,
    policy: Option<String>,
    action: Option<String>,
    confirmed: bool,
    /// `None` if the alerts opened no case.
    window: Option<ExpectedWindow>,
    opens: Option<Time>,
    why: String,
}

/// Runs test files, each against the policies in its own directory. If `paths` is empty, runs the shipped tests.
/// Warnings about likely mistakes are added to `notes`.
///
/// # Errors
/// A file cannot be read or contains mistakes.
pub(crate) fn run_policy_tests(
    paths: &[PathBuf],
    notes: &mut Vec<Mistake>,
) -> Result<Vec<PolicyTestOutcome>, Mistakes> {
    let mut mistakes = Mistakes::default();
    let mut outcomes = Vec::new();
    if paths.is_empty() {
        let (policies, calendars) = policy::load_policies_and_calendars(None, &mut mistakes);
        let mut rules = policy::minimal_rules(policies);
        for (name, text) in shipped::POLICY_TESTS {
            outcomes.extend(run_test_file(name, text, &mut rules, AllPoliciesValid::Yes, &mut mistakes));
        }
        for (name, text) in shipped::CALENDAR_TESTS {
            outcomes.extend(calendar_test::run_calendar_tests(name, text, &calendars, true, &mut mistakes));
        }
    }
    let mut read: BTreeMap<PathBuf, DirectoryRules> = BTreeMap::new();
    for path in paths.iter().flat_map(|path| list_test_files(path)) {
        let name = path.display().to_string();
        let folder = parent_dir(&path);
        if !read.contains_key(folder) {
            read.insert(folder.to_owned(), DirectoryRules::read_from_dir(folder, &mut mistakes));
        }
        let Some(directory) = read.get_mut(folder) else { continue };
        mistakes.switch_to_file(&name);
        let Some(text) = read_test_file(&path, &mut mistakes) else { continue };
        outcomes.extend(if name.ends_with(CALENDAR_TESTS_SUFFIX) {
            calendar_test::run_calendar_tests(
                &name,
                &text,
                &directory.calendars,
                directory.all_valid == AllPoliciesValid::Yes,
                &mut mistakes,
            )
        } else {
            run_test_file(&name, &text, &mut directory.rules, directory.all_valid, &mut mistakes)
        });
    }
    notes.extend(mistakes.take_notes());
    mistakes.into_result(Some(outcomes))
}

/// The policies and calendars of a test directory, loaded once for all its tests.
struct DirectoryRules {
    rules: Rules,
    calendars: Vec<Calendar>,
    all_valid: AllPoliciesValid,
}

impl DirectoryRules {
    fn read_from_dir(folder: &Path, mistakes: &mut Mistakes) -> Self {
        let before = mistakes.as_slice().len();
        let (policies, calendars) = policy::load_policies_and_calendars(Some(folder), mistakes);
        let all_valid = if mistakes.as_slice().len() > before { AllPoliciesValid::No } else { AllPoliciesValid::Yes };
        Self { rules: policy::minimal_rules(policies), calendars, all_valid }
    }
}

/// Returns the test files in a directory, or the path itself if it cannot be listed.
fn list_test_files(path: &Path) -> Vec<PathBuf> {
    policy::find_test_files(path).unwrap_or_else(|_| vec![path.to_owned()])
}

fn read_test_file(path: &Path, mistakes: &mut Mistakes) -> Option<String> {
    if !path.is_file() {
        let text = "there is no such file; name a NAME.test.yaml or a directory of them";
        mistakes.add_mistake(SourcePosition::START, text);
        return None;
    }
    pitlane_config::read_text_or_report(path, SourcePosition::START, mistakes)
}

/// Whether all policies of the directory are valid. If not, a test's policy is not reported as missing: it may be an
/// invalid policy that was already reported.
#[derive(Clone, Copy, PartialEq)]
enum AllPoliciesValid {
    Yes,
    No,
}

fn run_test_file(
    file_name: &str,
    text: &str,
    rules: &mut Rules,
    all_valid: AllPoliciesValid,
    mistakes: &mut Mistakes,
) -> Vec<PolicyTestOutcome> {
    mistakes.switch_to_file(file_name);
    let Some(tests) = parse_policy_tests(text, mistakes) else { return Vec::new() };
    if rules.find_policy(&tests.policy).is_none() {
        if all_valid == AllPoliciesValid::Yes {
            mistakes
                .add_mistake(SourcePosition::START, format!("there is no policy {} beside this test", tests.policy));
        }
        return Vec::new();
    }
    // Only the alert mapping is overridden. The automation mode does not affect these tests, because it matters only
    // after a fault is confirmed.
    rules.mapping = tests.mapping.to_mapping(None, &[]);
    let outcome = |test: &PolicyTestCase| PolicyTestOutcome {
        file: file_name.to_owned(),
        test: test.name.clone(),
        wrong: describe_failed_policy_expectations(test, &tests, rules).unwrap_or_else(|why| vec![why]),
    };
    tests.tests.iter().map(outcome).collect()
}

/// # Errors
/// A local time in the test is skipped or repeated by a daylight saving change.
fn describe_failed_policy_expectations(
    test: &PolicyTestCase,
    test_file: &PolicyTestFile,
    rules: &Rules,
) -> Result<Vec<String>, String> {
    let calendar = rules.find_policy(&test_file.policy).and_then(|policy| policy.respond.when.as_ref());
    let begins = test_start_time(test.begins, calendar)?;
    let actual = evaluate_test(test, begins, test_file, rules);
    let mut wrong = describe_mismatches(&test.expect, &actual, test_file);
    match calendar {
        Some(calendar) => {
            calendar_test::report_time_mismatch("opens", test.expect.opens, actual.opens, calendar, &mut wrong)?;
        }
        None if test.expect.opens.is_some() => {
            wrong.push(format!("opens: the policy {} names no calendar, so it never waits", test_file.policy));
        }
        None => {}
    }
    Ok(wrong)
}

/// The time at which a test starts: 2026-01-01 00:00 UTC unless the test sets `begins`.
fn test_start_time(local_start: Option<WallTime>, calendar: Option<&Calendar>) -> Result<Time, String> {
    let usual = time_after(Time::UNIX_EPOCH, std::time::Duration::from_secs(1_767_225_600));
    let Some(local_start) = local_start else { return Ok(usual) };
    let zone = match calendar {
        Some(calendar) => calendar.zone.clone(),
        None => "UTC".parse::<NamedTimeZone>()?,
    };
    local_start.to_instant(&zone)
}

fn evaluate_test(test: &PolicyTestCase, start_time: Time, test_file: &PolicyTestFile, rules: &Rules) -> ActualResult {
    let now = time_after(start_time, test.at.0);
    let members = healthy_cluster(test_file);
    let mut observed = Observed::empty_at(now);
    observed.episodes = stored_alerts_at(test, start_time, now).into();
    observed.pve = PveView {
        first: Seen::known(members.clone(), now),
        second: Seen::known(members.clone(), now),
        ..PveView::default()
    };
    let decision = decide(&StoredState::default(), &observed, rules).decision;
    let mut actual = ActualResult::default();
    for alert in &test.alerts {
        match map_alert_to_fault(&alert.labels.clone().into(), ResolverCluster { members: &members, ceph: None }, rules)
        {
            Ok((key, policy)) => {
                actual.node = Some(key.node.to_string());
                actual.class = Some(key.class);
                actual.component = Some(key.component);
                actual.policy = Some(policy.name.to_string());
                actual.action = Some(policy.respond.action.to_string());
                match policy.respond.action {
                    FaultResponse::Record => actual.why = "recorded, never drained".to_owned(),
                    FaultResponse::Page => actual.why = "a person is called, never drained".to_owned(),
                    FaultResponse::InPlace | FaultResponse::Drain => {}
                }
            }
            Err(why) if actual.node.is_none() => actual.why = why.to_string(),
            Err(_) => {}
        }
    }
    // Some policies open no case and only report the fault. Their faults must be confirmed too, so check them here.
    for fault in &decision.display.faults {
        let policy = rules.find_policy(&fault.policy).filter(|policy| !policy.respond.action.needs_case());
        actual.confirmed |= policy.is_some_and(|policy| fault_confirmation(fault, policy, now).is_some());
    }
    for case in &decision.cases {
        actual.window = Some(match ensure_calendar_allows_work(case, &StoredState::default(), &observed, rules) {
            Ok(()) => ExpectedWindow::Open,
            Err(wait) => {
                if let Wait::Budget(BudgetWait::OutsideWindow { shut }) = wait {
                    actual.opens = shut.opens.map(|moment| moment.at);
                }
                ExpectedWindow::Closed
            }
        });
        actual.why = case.wait.as_ref().map(ToString::to_string).unwrap_or_default();
    }
    for entry in &decision.notes {
        if matches!(
            entry.what,
            JournalEvent::Case(CaseEvent::ConfirmedSteady { .. } | CaseEvent::ConfirmedFlapping { .. })
        ) {
            actual.confirmed = true;
            actual.why = entry.what.to_string();
        }
    }
    actual
}

/// A cluster with quorum in which all members of the test file are online.
fn healthy_cluster(test_file: &PolicyTestFile) -> ClusterSnapshot {
    let row = |_| NodeStatus {
        online: true,
        address: None,
        capacity: None,
        architecture: None,
        storages: std::collections::BTreeMap::new(),
    };
    ClusterSnapshot {
        member: test_file.members[0].clone(),
        cluster: None,
        quorate: true,
        nodes: test_file.members.iter().map(|node| (node.clone(), row(node))).collect(),
        guests: std::collections::BTreeMap::new(),
    }
}

/// The alerts that would be stored at `now`: those that have begun to fire, each with its end time if that has passed.
fn stored_alerts_at(test: &PolicyTestCase, start_time: Time, now: Time) -> Vec<AlertEpisode> {
    let start = |at: std::time::Duration| time_after(start_time, at);
    let mut all = Vec::new();
    for (i, alert) in test.alerts.iter().enumerate() {
        for firing in alert.fires.iter().filter(|firing| start(firing.from.0) <= now) {
            all.push(AlertEpisode {
                fingerprint: Fingerprint::from(format!("{i:016x}")),
                labels: alert.labels.clone().into(),
                starts_at: start(firing.from.0),
                received_at: start(firing.from.0),
                ends_at: firing.to.map(|to| start(to.0)).filter(|end| *end <= now),
                annotations: Default::default(),
            });
        }
    }
    all
}

fn describe_mismatches(
    expected_decision: &ExpectedDecision,
    actual: &ActualResult,
    test_file: &PolicyTestFile,
) -> Vec<String> {
    let mut wrong = Vec::new();
    let mut same = |what: &str, expected: Option<&str>, found: Option<&str>| {
        if expected.is_some() && expected != found {
            let expected = expected.unwrap_or("none");
            let found = found.unwrap_or("none");
            wrong.push(format!("{what}: expected {expected:?}, found {found:?} ({})", actual.why));
        }
    };
    let yes = |flag: bool| if flag { "true" } else { "false" };
    same("node", expected_decision.node.as_ref().map(|n| n.as_str()), actual.node.as_deref());
    same("class", expected_decision.class.as_deref(), actual.class.as_deref());
    same("action", expected_decision.action.map(|action| action.to_string()).as_deref(), actual.action.as_deref());
    same("component", expected_decision.component.as_deref(), actual.component.as_deref());
    same("confirmed", expected_decision.confirmed.map(yes), Some(yes(actual.confirmed)));
    same("unplaced", expected_decision.unplaced.map(yes), Some(yes(actual.node.is_none())));
    let said = |window: ExpectedWindow| match window {
        ExpectedWindow::Open => "open",
        ExpectedWindow::Closed => "closed",
    };
    same("window", expected_decision.window.map(said), actual.window.map(said));
    if expected_decision.unplaced != Some(true) {
        same("policy", Some(test_file.policy.as_str()), actual.policy.as_deref());
    }
    if let Some(why) = &expected_decision.why
        && !unify_synonyms(&actual.why).contains(&unify_synonyms(why))
        && !actual.why.contains(why.as_str())
    {
        wrong.push(format!("why: expected {why:?} in {:?}", actual.why));
    }
    wrong
}

/// Users' tests quote sentences, and those copied from version 0.1 have its words for the same things.
fn unify_synonyms(sentence: &str) -> String {
    const SYNONYMS: [(&str, &str); 3] = [("member", "node"), ("alarm", "alert"), ("believed", "confirmed")];
    SYNONYMS.iter().fold(sentence.to_lowercase(), |text, (synonym, word)| text.replace(synonym, word))
}

/// The directory of a file; `.` for a bare file name.
fn parent_dir(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_shipped_policies_pass_their_tests() {
        let outcomes = run_policy_tests(&[], &mut Vec::new()).unwrap_or_else(|mistakes| panic!("{mistakes}"));
        assert!(outcomes.len() >= 9, "{outcomes:?}");
        for outcome in outcomes {
            assert!(outcome.wrong.is_empty(), "{outcome:#?}");
        }
    }

    #[test]
    fn a_wrong_expectation_fails_and_says_what_was_found() {
        let dir = tempfile::tempdir().expect("a directory");
        let test = "policy: fan\nmembers: [pve1]\ntests:\n  - name: wrong\n    alerts:\n      - labels: {alarm_class: fan, \
                    severity: warning, node: pve1, name: FAN1}\n        fires: [{from: 0s}]\n    at: 10m\n    expect: \
                    {node: pve2, component: FAN2, confirmed: false, unplaced: true, why: tea}\n";
        std::fs::write(dir.path().join("fan.yaml"), shipped::shipped_policy_text("fan").expect("it is shipped"))
            .expect("writable");
        std::fs::write(dir.path().join("fan.test.yaml"), test).expect("writable");
        let outcomes =
            run_policy_tests(&[dir.path().to_owned()], &mut Vec::new()).unwrap_or_else(|mistakes| panic!("{mistakes}"));
        let wrong = &outcomes[0].wrong;
        assert_eq!(wrong.len(), 5, "{wrong:#?}");
        assert!(wrong[0].starts_with("node: expected \"pve2\", found \"pve1\""), "{wrong:#?}");
    }

    #[test]
    fn a_test_without_its_policy_is_a_mistake() {
        let dir = tempfile::tempdir().expect("a directory");
        std::fs::write(
            dir.path().join("a.yaml"),
            shipped::shipped_policy_text("fan").expect("it is shipped").replace("policy: fan", "policy: a"),
        )
        .expect("writable");
        std::fs::write(dir.path().join("fan.test.yaml"), "policy: fan\nmembers: [pve1]\ntests:\n  - {name: a, alerts: [{labels: {a: b}, fires: [{from: 0s}]}], at: 1m, expect: {unplaced: true}}\n").expect("writable");
        let said = run_policy_tests(&[dir.path().join("fan.test.yaml")], &mut Vec::new())
            .expect_err("no policy fan")
            .to_string();
        assert!(said.contains("there is no policy fan beside this test"), "{said}");
    }

    #[test]
    fn the_policies_of_a_directory_are_read_once_for_all_its_tests() {
        let dir = tempfile::tempdir().expect("a directory");
        let put = |name: &str, text: &str| std::fs::write(dir.path().join(name), text).expect("writable");
        let fan = shipped::shipped_policy_text("fan").expect("it is shipped");
        let step = fan.lines().find(|line| line.trim_start().starts_with("- ")).expect("it has a checklist");
        // The `#3` in this checklist line causes one note each time the policy is loaded.
        put("fan.yaml", &fan.replacen(step, "    - clean fan #3", 1));
        let test = "policy: fan\nmembers: [pve1]\ntests:\n  - {name: a, alerts: [{labels: {a: b}, fires: [{from: \
                    0s}]}], at: 1m, expect: {unplaced: true}}\n";
        ["a.test.yaml", "b.test.yaml", "c.test.yaml"].into_iter().for_each(|name| put(name, test));
        let mut notes = Vec::new();
        let outcomes =
            run_policy_tests(&[dir.path().to_owned()], &mut notes).unwrap_or_else(|mistakes| panic!("{mistakes}"));
        assert_eq!((outcomes.len(), notes.len()), (3, 1), "{notes:?}");
    }

    #[test]
    fn an_invalid_policy_is_not_reported_as_missing() {
        let dir = tempfile::tempdir().expect("a directory");
        let wrong = shipped::shipped_policy_text("fan").expect("it is shipped").replace("steady_for", "staedy_for");
        std::fs::write(dir.path().join("fan.yaml"), wrong).expect("writable");
        let test = "policy: fan\nmembers: [pve1]\ntests:\n  - {name: a, alerts: [{labels: {a: b}, fires: [{from: \
                    0s}]}], at: 1m, expect: {unplaced: true}}\n";
        std::fs::write(dir.path().join("fan.test.yaml"), test).expect("writable");
        let said = run_policy_tests(&[dir.path().join("fan.test.yaml")], &mut Vec::new())
            .expect_err("the policy is wrong")
            .to_string();
        assert!(said.contains("did you mean steady_for") && !said.contains("beside this test"), "{said}");
    }

    /// Runs a policy test against two fan policies: one for warnings that waits for staffed hours, and one for critical
    /// alerts that does not. Returns the failures.
    fn test_failures_with_staffed_hours_policy(test_yaml: &str) -> Vec<String> {
        let dir = tempfile::tempdir().expect("a directory");
        let write = |name: &str, text: String| std::fs::write(dir.path().join(name), text).expect("writable");
        let fan = shipped::shipped_policy_text("fan").expect("it is shipped");
        let warns = fan.replace("=~\"warning|critical\"", "=\"warning\"");
        write("fan.yaml", warns.replace("mode: approve", "mode: approve, when: staffed-hours"));
        let critical = fan.replace("=~\"warning|critical\"", "=\"critical\"");
        write("fan-critical.yaml", critical.replace("policy: fan", "policy: fan-critical"));
        let (name, text) = shipped::CALENDARS[1];
        write(name.rsplit('/').next().expect("a name"), text.to_owned());
        write("fan.test.yaml", format!("policy: fan\nmembers: [pve1]\ntests:\n{test_yaml}"));
        let outcomes =
            run_policy_tests(&[dir.path().to_owned()], &mut Vec::new()).unwrap_or_else(|mistakes| panic!("{mistakes}"));
        outcomes.into_iter().flat_map(|outcome| outcome.wrong).collect()
    }

    const WARNING_LABELS: &str = "labels: {alarm_class: fan, severity: warning, node: pve1, name: FAN1}";

    #[test]
    fn a_test_can_set_its_start_and_check_the_work_window() {
        let at = |begins: &str, expect: &str| {
            test_failures_with_staffed_hours_policy(&format!(
                "  - {{name: a, begins: {begins}, alerts: [{{{WARNING_LABELS}, fires: [{{from: 0s}}]}}], at: 10m, expect: {{{expect}}}}}\n"
            ))
        };
        assert_eq!(at("2026-01-12 06:49", "window: closed, opens: 2026-01-12 07:00, confirmed: true"), [""; 0]);
        assert_eq!(at("2026-01-12 06:50", "window: open"), [""; 0]);
        // The calendar's time zone (Berlin) applies, not the machine's. This is the Monday after the switch to summer
        // time.
        assert_eq!(at("2026-03-27 14:55", "window: closed, opens: 2026-03-30 07:00+02:00"), [""; 0]);
        let wrong = at("2026-01-12 06:49", "window: open, opens: 2026-01-12 08:00");
        assert!(wrong[0].starts_with("window: expected \"open\", found \"closed\""), "{wrong:#?}");
        assert_eq!(
            wrong[1],
            "opens: expected Mon 2026-01-12 08:00 Europe/Berlin, found Mon 2026-01-12 07:00 Europe/Berlin"
        );
        let twice = at("2026-10-25 02:30", "window: closed");
        assert!(twice[0].contains("show 2026-10-25 02:30 twice"), "{twice:#?}");
    }

    #[test]
    fn a_critical_alert_ignores_the_work_window() {
        let critical = WARNING_LABELS.replace("warning", "critical");
        let test = |at: &str, window: &str| -> Vec<String> {
            let wrong = test_failures_with_staffed_hours_policy(&format!(
                "  - {{name: a, begins: 2026-01-12 02:00, alerts: [{{{WARNING_LABELS}, fires: [{{from: 0s}}]}}, {{{critical}, \
                 fires: [{{from: 20m}}]}}], at: {at}, expect: {{window: {window}, component: FAN1}}}}\n"
            ));
            // Ignore failures about which policy matched. The second alert is meant to match the other policy.
            wrong.into_iter().filter(|line| !line.starts_with("policy: ")).collect()
        };
        // The critical alert is one minute old, so it is not confirmed yet.
        assert_eq!(test("21m", "closed"), [""; 0]);
        assert_eq!(test("30m", "open"), [""; 0]);
    }
}
