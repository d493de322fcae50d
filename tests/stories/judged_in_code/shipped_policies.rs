//! A good repair goes through under every shipped policy, with only its mode changed. Alerts last as long as the shipped
//! rules for Prometheus make them last.

use std::time::Duration;

use pitlane::model::case::Case;
use pitlane::model::rules::{FaultResponse, MANUAL_POLICY, Policy};
use pitlane::model::time::Period;
use pitlane_model::wait::Wait;
use pitlane_stories::check_in_parallel;
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::{StoryRunner, play_story};
use pitlane_stories::script::{StoryScript, parse_story_script};
use pitlane_stories::story_store::story_runtime;
use serde_json::Value;

const SHIPPED_RULES: &str = include_str!("../../../src/assets/prometheus/hardware.rules.yaml");

/// For each policy: the rule whose alert lasts longest, and a part.
const FAULTS: [(&str, &str, &str); 8] = [
    ("disk", "DiskFailing", "sdb"),
    ("ecc", "MemoryUncorrectable", "mc0"),
    ("ecc-correctable", "MemoryCorrectable", "mc0"),
    ("fan", "FanFlaps", "FAN3"),
    ("nic", "BondDegraded", "bond0"),
    ("psu", "PowerSupplyFailed", "PS2"),
    ("storage-controller", "StorageControllerBad", "c0"),
    ("temperature", "TemperatureHigh", "CPU1"),
];

/// Alertmanager's default `group_interval`, after which it reports that an alert has ended.
const RESOLVED_NOTICE_DELAY: Duration = Duration::from_secs(300);

#[test]
fn a_good_repair_needs_an_operator_only_for_its_approval() {
    let policies = pitlane::config::policy::load_policies(None, &mut Default::default());
    let acting = policies.iter().filter(|policy| policy.respond.action.needs_case());
    let runs: Vec<(&Policy, &str)> = acting.flat_map(|policy| [(policy, "approve"), (policy, "act")]).collect();
    assert!(runs.len() > 2 * FAULTS.len(), "some policies were not loaded");

    let failures = check_in_parallel(&runs, |(policy, mode)| {
        let text = write_script(policy, mode);
        let script = parse_story_script(&text).expect("a valid script");
        check_repair(&script).err().map(|why| format!("{} in mode {mode}: {why}\n{text}", policy.name))
    });
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

fn check_repair(script: &StoryScript) -> Result<(), String> {
    let played = play_story(script)?;
    if !played.failures.is_empty() {
        return Err(format!("{}\n{}", played.failures.join("\n"), played.history));
    }

    let mut first_call = None;
    let watch = |runner: &StoryRunner| {
        let turn = runner.reconciler.subscribe_snapshots().borrow().clone();
        let has_step = |case: &Case| case.needs_approval() || matches!(case.wait, Some(Wait::DiskStep(_)));
        if first_call.is_none() && !turn.state.cases.iter().any(has_step) {
            let assessment = turn.assessment_at(runner.now());
            first_call = assessment.operator_concerns().next().map(|concern| format!("{}: {concern:?}", runner.now()));
        }
    };
    let mut runner = StoryRunner::new(script, CrashInjector::never_crashing())?;
    story_runtime().block_on(runner.run_and_watch_until(&script.until, Box::new(watch)))?;
    first_call.map_or(Ok(()), |call| Err(format!("an operator is called at {call}\n{}", played.history)))
}

/// The technician comes late, so that the health checks end after the time limit.
fn write_script(policy: &Policy, mode: &str) -> String {
    // Without the monitor, a power supply needs a drain.
    let is_drained = policy.respond.action == FaultResponse::Drain || policy.class == "psu";
    let repaired_at = policy.respond.time_box.0 - Duration::from_secs(30 * 60);
    let minute = repaired_at.as_secs() / 60;
    let (open, close) =
        if is_drained { ("opens pve2", "closes pve2") } else { ("pulls 2 of pve2", "inserts 2 on pve2") };
    let osd_stops = if is_drained { "" } else { "after handed-over 0s osd 2 fails" };
    // The container's restart needs an approval in both modes.
    let approval = if is_drained || mode == "approve" { "after preparing 3m ask approve" } else { "" };

    format!(
        "nodes 3
        ceph 2
        channels pager ops
        mode {mode}
        action drain for psu
        vm 101 on pve2 ha
        vm 102 on pve2
        ct 103 on pve2
        {fault}
        {approval}
        {osd_stops}
        after handed-over {opened}m technician {open}
        after handed-over {minute}m technician {close}
        after handed-over {minute}m ask done repaired
        until closed
        expect cases 1
        expect journal proved 1
        expect never paged",
        fault = write_fault_events(policy, repaired_at),
        opened = minute - 5,
    )
}

fn write_fault_events(policy: &Policy, repaired_at: Duration) -> String {
    if policy.name.as_str() == MANUAL_POLICY {
        return "at 10s ask drain pve2".to_owned();
    }

    let (_, alert, part) =
        FAULTS.iter().find(|(name, ..)| *name == policy.name.as_str()).expect("FAULTS has each policy");
    let rule = find_shipped_rule(alert);
    let class = rule["labels"]["alarm_class"].as_str().expect("a class");
    let severity = if rule["labels"]["severity"] == "critical" { "critical" } else { "" };
    format!(
        "at 10s alarm pve2 {class}:{part} {severity}
        at 10s sensor pve2 {sensor}:{part} bad
        after handed-over {repaired}s sensor pve2 {sensor}:{part} good
        after handed-over {ended}s clears pve2 {class}:{part} {severity}
        expect journal alarm-opened class={sensor}",
        sensor = policy.class,
        repaired = repaired_at.as_secs(),
        ended = (repaired_at + time_to_end(&rule) + RESOLVED_NOTICE_DELAY).as_secs(),
    )
}

fn find_shipped_rule(alert: &str) -> Value {
    let file: Value = serde_saphyr::from_str(SHIPPED_RULES).expect("YAML");
    let rules = file["groups"][0]["rules"].as_array().expect("a list of rules");
    rules.iter().find(|rule| rule["alert"] == alert).expect("a shipped rule").clone()
}

/// How long the rule fires after its cause is gone: the range of its query, and its `keep_firing_for`.
fn time_to_end(rule: &Value) -> Duration {
    let range = rule["expr"].as_str().and_then(|query| query.split(['[', ':', ']']).nth(1));
    let periods = range.into_iter().chain(rule["keep_firing_for"].as_str());
    periods.map(|period| period.parse::<Period>().expect("a period").0).sum()
}
