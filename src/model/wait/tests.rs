use std::collections::BTreeSet;

use super::resolved_by::ResolvedBy;
use super::{
    AccessWait, BudgetWait, CheckWait, GuestWait, HaWait, ReadingSource, RepairWait, RoundWait, Wait,
    retry_command_with_case_placeholder,
};
use crate::ids::{CaseId, GuestId};
use crate::seen::UnseenReason;

/// At least one line for each reason: its stored JSON, its subject, its remedy, and who resolves it.
const TABLE: &str = include_str!("../../../tests/data/waits.txt");

struct TableRow {
    stored: &'static str,
    wait: Wait,
    subject: &'static str,
    remedy: &'static str,
    resolved_by: &'static str,
}

fn parse_wait_table() -> impl Iterator<Item = TableRow> {
    TABLE.lines().map(|line| {
        let columns: Vec<&str> = line.split(" | ").collect();
        let [stored, subject, remedy, resolved_by] = columns[..] else { panic!("four columns: {line}") };
        let wait = serde_json::from_str(stored).unwrap_or_else(|why| panic!("{stored}: {why}"));
        TableRow { stored, wait, subject, remedy, resolved_by }
    })
}

#[test]
fn the_table_names_every_wait() {
    let named: BTreeSet<&str> = parse_wait_table().map(|row| row.wait.name()).collect();
    assert_eq!(named, BTreeSet::from_iter(Wait::all_names()));
}

#[test]
fn a_refusal_names_its_setting_and_both_figures() {
    let expected = [
        ("nodes-out", "budgets.nodes_out_max", vec!["pve3", "at most 1"]),
        ("shared-budget-spent", "shared_budgets", vec!["pve3", "at most 1"]),
        ("domain-out", "budgets.domains", vec![]),
        ("drains-today", "budgets.drains_per_day_max", vec!["2 drains", "at most 2"]),
        ("attempts-spent", "budgets.attempts_per_node", vec!["3 times", "at most 3"]),
        ("many-alarm", "budgets.nodes_alarming_max", vec!["(2, more than 1)"]),
        ("helper-limit", "pitlane-nodes-max", vec!["pve2", "1"]),
        ("noout-limit", "pitlane-nodes-max", vec!["pve2", "at most 1"]),
        ("time-box-too-short", "respond.time_box", vec!["5h", "4h"]),
        ("correlated", "correlate", vec![]),
        ("no-spare-for", "packing.n_plus_one", vec![]),
        ("container-restarts", "containers: restart", vec![]),
        ("shuts-down", "immovable: block", vec![]),
    ];
    for TableRow { wait, stored, .. } in parse_wait_table() {
        let Some((_, setting, figures)) = expected.iter().find(|(name, ..)| *name == wait.name()) else {
            assert!(!stored.contains(r#""max":"#), "a reason with a limit belongs in this list: {stored}");
            continue;
        };
        if matches!(&wait, Wait::Budget(BudgetWait::NodesOut { maintenances, .. }) if !maintenances.is_empty()) {
            continue;
        }
        assert!(wait.remedy().contains(setting), "{stored}: {}", wait.remedy());
        assert!(figures.iter().all(|figure| wait.to_string().contains(figure)), "{stored}: {wait}");
    }
}

#[test]
fn a_wait_that_a_person_may_overrule_names_the_command() {
    let expected = [
        ("container-restarts", "approve"),
        ("shuts-down", "approve"),
        ("no-canary", "approve"),
        ("outside-approval", "approve"),
        ("attempts-spent", "drain"),
        ("correlated", "drain"),
        ("node-differs", "accept"),
        ("returns-failed", "accept"),
        ("owner-unknown", "proceed"),
        ("restored-under-other-id", "recovery done"),
    ];
    for (name, command) in expected {
        let remedies: Vec<_> =
            parse_wait_table().filter(|row| row.wait.name() == name).map(|row| row.wait.remedy()).collect();
        let is_named = remedies.iter().all(|remedy| remedy.contains(&format!("pitlane {command} ")));
        assert!(is_named && !remedies.is_empty(), "{name}: {remedies:?}");
    }
}

#[test]
fn no_two_waits_have_the_same_name() {
    let mut seen = BTreeSet::new();
    for name in Wait::all_names() {
        assert!(seen.insert(name), "{name}");
    }
}

#[test]
fn every_wait_is_written_as_it_is_stored() {
    // Some lines leave out an optional field, or spell a period differently, to show that this is read.
    let normalize = |json: &str| {
        let mut fields: serde_json::Map<_, _> = serde_json::from_str(json).expect("an object");
        fields.retain(|_, value| !value.is_null());
        serde_json::to_string(&fields).expect("JSON").replace("30d", "4w2d")
    };
    for TableRow { wait, stored, .. } in parse_wait_table() {
        assert_eq!(normalize(&serde_json::to_string(&wait).expect("JSON")), normalize(stored));
    }
}

#[test]
fn unknown_fields_are_ignored_and_the_name_may_come_last() {
    let read = |json| serde_json::from_str::<Wait>(json).expect(json);
    assert_eq!(read(r#"{"new":1,"wait":"technician"}"#), Wait::Repair(RepairWait::Technician));
    assert_eq!(read(r#"{"new":1,"before":2,"wait":"queued"}"#), Wait::Budget(BudgetWait::Queued { before: 2 }));
}

#[test]
fn an_unreadable_wait_says_what_is_wrong() {
    for (json, expected) in [
        ("{}", "missing field `wait`"),
        ("7", "missing field `wait`"),
        (r#"{"wait":7}"#, "field `wait` is not a string"),
        (r#"{"wait":"godot"}"#, "unknown variant `godot`"),
        (r#"{"wait":"queued"}"#, "missing field `before`"),
        (r#"{"wait":"verdict","reasons":[{"wait":"queued"}]}"#, "missing field `before`"),
    ] {
        assert_eq!(serde_json::from_str::<Wait>(json).expect_err(json).to_string(), expected);
    }
}

#[test]
fn every_wait_has_its_name_subject_and_remedy() {
    for TableRow { wait, subject, remedy, .. } in parse_wait_table() {
        assert_eq!(serde_json::to_value(&wait).expect("JSON")["wait"], wait.name());
        assert_eq!([wait.deduplication_key(), wait.remedy().to_string()], [subject, remedy], "{wait:?}");
    }
}

#[test]
fn every_wait_says_who_resolves_it() {
    for TableRow { wait, resolved_by, .. } in parse_wait_table() {
        assert_eq!(format!("{:?}", wait.resolved_by()), resolved_by, "{wait:?}");
    }
}

#[test]
fn a_verdict_is_resolved_by_the_most_important_of_its_reasons() {
    let backup = || Wait::Guest(GuestWait::BackupRunning { node: "pve2".into() });
    let budget = Wait::Budget(BudgetWait::NodesOut {
        out: vec!["pve3".into()],
        max: 1,
        maintenances: Vec::new(),
        causes: Vec::new(),
    });
    let unread = Wait::Access(AccessWait::CannotSee { source: ReadingSource::Ceph, why: UnseenReason::NotAsked });
    for (reasons, expected) in [
        (vec![backup()], ResolvedBy::Time),
        (vec![backup(), Wait::Ha(HaWait::HaDisarmed)], ResolvedBy::Operator),
        (vec![Wait::Ha(HaWait::HaDisarmed), budget], ResolvedBy::OtherCase),
        (vec![Wait::Ha(HaWait::HaDisarmed), unread], ResolvedBy::Time),
    ] {
        let verdict = Wait::Check(CheckWait::verdict(reasons));
        assert_eq!(verdict.resolved_by(), expected, "{verdict}");
    }
}

#[test]
fn the_wording_of_a_remedy_decides_nothing() {
    let help = Some("nothing but a shutdown helps".to_owned());
    let wait = Wait::Guest(GuestWait::Unmovable { guest: GuestId(101), why: "it has a device".to_owned(), help });
    assert!(wait.needs_operator_action() && wait.has_advice() && wait.is_open_ended());
}

#[test]
fn commands_about_a_case_name_it() {
    assert_eq!(Wait::Repair(RepairWait::Technician).remedy_for_case(CaseId(7)), "pitlane done 7 when the work is done");
    for TableRow { wait, remedy, .. } in parse_wait_table() {
        assert_eq!(wait.remedy_for_case(CaseId(7)), remedy.replace("CASE", "7"), "{wait:?}");
    }
}

#[test]
fn a_name_that_contains_the_placeholder_stays_intact() {
    let halted = Wait::Round(RoundWait::RoundHalted { round: "SHOWCASE".to_owned(), why: "a node failed".to_owned() });
    assert_eq!(halted.remedy_for_case(CaseId(7)), "pitlane resume SHOWCASE, or pitlane cancel SHOWCASE");

    let guest = GuestId(101);
    let help = Some(format!("stop it on SHOWCASE; {}", retry_command_with_case_placeholder(guest)));
    let unmovable = Wait::Guest(GuestWait::Unmovable { guest, why: "it did not shut down".to_owned(), help });
    assert_eq!(unmovable.remedy_for_case(CaseId(7)), "stop it on SHOWCASE; pitlane retry 7 101");
}

#[test]
fn no_remedy_names_an_older_command() {
    let older =
        ["abort", "undrain", "retire", "plan ", "nodes", "round", "update stop", "update pause", "update resume"];
    for TableRow { wait, .. } in parse_wait_table() {
        let remedy = wait.remedy();
        assert!(!older.iter().any(|command| remedy.contains(&format!("pitlane {command}"))), "{remedy}");
    }
}
