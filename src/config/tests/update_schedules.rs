//! Tests the section `updates`, and the file of one schedule.

use pitlane_model::rules::customers::{CustomerRules, EffectRule, NoAnswerRule};
use pitlane_model::rules::rounds::{RebootMode, RoundWork};
use pitlane_model::rules::{AutomationMode, Rules};

use super::{assert_each_edit_causes_one_mistake, load_config_and_format_mistakes, load_config_with_files};
use crate::update_schedules::{is_schedule_file, parse_schedule_file};

const CONFIG: &str = r#"policies: .
state: state
proxmox:
  endpoints: [{node: pve1, url: "https://192.0.2.11:8006"}]
  token_file: secret
ceph: {setup: none}
hand:
  members: [{node: pve1, address: 192.0.2.11}]
  key: ssh
  known_hosts: ssh
  work_key: work-key
updates:
  schedules:
    - name: monthly
      every: second Tuesday
      when: nights
      plan_ahead: 5d
      soak: 5m
      standing_approval: {changes: [packages, kernel]}
    - {name: reboots, reboot_due: 14d, when: nights}
"#;

fn load_mistakes(config: &str) -> String {
    with_files(config, load_config_and_format_mistakes)
}

/// Puts the policies into a directory of their own, since every YAML file there counts as one.
fn with_files<T>(config: &str, load: impl Fn(&str, &[(&str, &str)]) -> T) -> T {
    let policies = tempfile::tempdir().expect("a directory");
    for (name, hours) in [("nights", "[tue, wed], from: 22:00, to: 05:00"), ("short", "[tue], from: 22:00, to: 22:10")]
    {
        let text = format!("calendar: {name}\nzone: Europe/Berlin\nopen:\n  - {{days: {hours}}}\n");
        std::fs::write(policies.path().join(format!("{name}.calendar.yaml")), text).expect("writable");
    }
    std::fs::write(policies.path().join("manual.yaml"), include_str!("../../../policies/manual.yaml"))
        .expect("writable");
    let files = [("work-key", super::SSH_KEY), ("secret", "pitlane@pve!main=00000000-0000-0000-0000-000000000000\n")];
    load(&config.replacen("policies: .", &format!("policies: {}", policies.path().display()), 1), &files)
}

#[test]
fn the_schedules_reach_the_rules_with_their_defaults() {
    let config = with_files(CONFIG, load_config_with_files).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    let [monthly, reboots] = &config.rules.rounds.schedules[..] else { panic!("there are two") };
    assert_eq!(monthly.describe_schedule(), "upgrade on the second Tuesday of every month, in the window nights");
    assert!(monthly.file.refresh && monthly.standing_approval.is_some());
    assert_eq!((reboots.file.work, reboots.file.reboot_mode()), (RoundWork::Reboot, RebootMode::IfNeeded));
    assert!(!reboots.file.refresh && reboots.standing_approval.is_none());
}

#[test]
fn each_mistake_is_reported_once_with_its_line_and_an_example() {
    let every = "every: second Tuesday";
    let edits = [
        (every, "every: second Tusday", ":15:14: updates.schedules.0.every: \"second Tusday\" has \"tusday\" in place"),
        (every, "every: 0 2 * * 2", "cron or systemd, and pitlane takes the day in words"),
        (every, "every: second Friday", "only on Tuesday and Wednesday; write for example every: second Tuesday"),
        (every, "evry: second Tuesday", ":15:7: updates.schedules.0.evry is not known; did you mean every?"),
        (every, "first: {nodes: 2}", "write for example every: second Tuesday, or reboot_due: 14d"),
        (every, "every: Tuesday\n      reboot_due: 3d", "every or reboot_due, not both"),
        ("reboot_due: 14d", "reboot_due: 14 days", "is not a duration"),
        ("when: nights", "when: night", ":16:13: updates.schedules.0.when: there is no calendar night;"),
        ("when: nights", "when: short", "lasts 10m, and a node takes at least 17m"),
        ("when: nights", "at_once: 1", "updates.schedules.0.when is missing"),
        ("plan_ahead: 5d", "plan_ahead: 30d", "write less than 28 days, such as 7d"),
        ("name: reboots", "name: monthly", "monthly is there twice"),
        ("name: monthly", "name: patch day", "such as monthly"),
        ("name: monthly", "at_once: 1", "name is missing"),
        ("soak: 5m", "work: script", "none is named"),
        ("soak: 5m", "work: skript\n      script: bios", "did you mean script?"),
        ("soak: 5m", "work: script\n      script: bios", "write changes: [packages, kernel, script]"),
        ("14d, when", "14d, standing_approval: {changes: [packages]}, when", "reboot; write changes: [reboot]"),
        ("soak: 5m", "round: december", "round is not known"),
        ("{changes: [packages, kernel]}", "true", "write for example {changes: [packages, kernel], downtime"),
        ("changes: [packages, kernel]", "", "changes is missing; write for example [packages, kernel]"),
        ("packages, kernel", "packages, kernels", "did you mean kernel?"),
    ];
    assert_each_edit_causes_one_mistake(CONFIG, &edits, load_mistakes);
}

#[test]
fn a_calendar_with_a_mistake_is_not_also_reported_as_missing() {
    let policies = tempfile::tempdir().expect("a directory");
    std::fs::write(policies.path().join("nights.calendar.yaml"), "calendar: nights\nzone: Nowhere\n")
        .expect("writable");
    std::fs::write(policies.path().join("manual.yaml"), include_str!("../../../policies/manual.yaml"))
        .expect("writable");
    let config = CONFIG.replacen("policies: .", &format!("policies: {}", policies.path().display()), 1);
    let said = load_mistakes(&format!("{config}recovery:\n  tests: {{storage: scratch, when: nights}}\n"));
    assert!(said.contains("nights.calendar.yaml:"), "{said}");
    assert!(!said.contains("there is no calendar"), "{said}");
}

#[test]
fn all_mistakes_are_reported_at_once() {
    let config = CONFIG.replace("  work_key: work-key\n", "\n").replace("second Tuesday", "2nd Tusday");
    let config = config.replacen("nights", "night", 1).replace("soak: 5m", "stop_on: [failure, alarms]");
    let said = load_mistakes(&config);
    let lines: Vec<&str> = said.lines().filter_map(|line| line.split(':').nth(1)).collect();
    assert_eq!(lines, ["14", "15", "16", "18", "20"], "{said}");
    assert_eq!(said.matches("set hand.work_key").count(), 2, "{said}");
}

#[test]
fn the_mode_and_awaited_answers_are_noted() {
    let config = with_files(CONFIG, load_config_with_files).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    let mut rules = Rules::clone(&config.rules);
    let text = "name: m\nevery: tue\nwhen: nights\nstanding_approval: {changes: [kernel], downtime: [restart]}\n";
    let schedule = parse_schedule_file("s.yaml", text, None).expect("it is right");
    let notes = |rules: &Rules| schedule.notes_with_remedies(rules).join("\n");
    rules.mode = AutomationMode::Observe;
    assert!(notes(&rules).contains("nothing will run") && !notes(&rules).contains("go_on"));
    let mut customers = CustomerRules::default();
    rules.customers = Some(customers.clone());
    assert!(notes(&rules).contains("silence: go_on in customers.effects.restart"));
    customers.effects.restart = Some(EffectRule { announce: Vec::new(), silence: NoAnswerRule::GoOn });
    rules.customers = Some(customers);
    assert!(!notes(&rules).contains("go_on"));
}

#[test]
fn a_schedule_is_told_from_a_single_rolling_update() {
    assert!(is_schedule_file("name: weekly\nevery: Sunday\nwhen: nights\n"));
    assert!(is_schedule_file("name: weekly\nreboot_due: 14d\nsoke: 5m\n"));
    assert!(!is_schedule_file("round: may\nwork: upgrade\nwhen: nights\n"));
}

#[test]
fn the_file_of_one_schedule_has_the_same_keys() {
    let schedule = parse_schedule_file("s.yaml", "name: weekly\nevery: sun\nwhen: nights\nrefresh: false\n", None);
    assert!(!schedule.expect("it is right").file.refresh);
    let said = parse_schedule_file("s.yaml", "name: weekly\nevery: Sunday\nplan_ahead: 7d\nat_once: 2\n", None);
    let lines: Vec<usize> = said.expect_err("it is wrong").as_slice().iter().map(|one| one.place.line).collect();
    assert_eq!(lines, [1, 3, 4]);
}

#[test]
fn two_dates_a_year_leave_room_for_a_months_notice() {
    let text = "name: a\nevery: first Saturday of March and September\nwhen: nights\nplan_ahead: 35d\n";
    assert!(parse_schedule_file("s.yaml", text, None).is_ok());
    let said = parse_schedule_file("s.yaml", &text.replace("35d", "200d"), None).expect_err("too long").to_string();
    assert!(said.contains("write less than 175 days"), "{said}");
}

#[test]
fn minutes_that_may_be_meant_as_months_are_noted() {
    let text = CONFIG.replace("5d", "1m").replace("14d", "3m") + "recovery: {trial_every: 1m}\n";
    let config = with_files(&text, load_config_with_files).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    let mut notes: Vec<String> = config.notes.iter().map(ToString::to_string).collect();
    notes.extend(config.rules.rounds.schedules.iter().flat_map(|schedule| schedule.notes_with_remedies(&config.rules)));
    for setting in ["plan_ahead: 1m", "reboot_due: 3m", "trial_every: 1m"] {
        assert!(notes.concat().contains(&format!("{setting} is less than an hour")), "{setting}: {notes:?}");
    }
}
