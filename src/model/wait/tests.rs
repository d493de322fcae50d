use std::collections::BTreeSet;
use std::fmt;

use serde::Deserialize;
use serde::de::value::MapDeserializer;

use super::resolved_by::ResolvedBy;
use super::{ReadingSource, Wait, retry_command_with_case_placeholder};
use crate::ids::{CaseId, GuestId};
use crate::seen::UnseenReason;

/// At least one line for each reason: its stored JSON, its subject, its remedy, and who resolves it.
const TABLE: &str = include_str!("../../../tests/data/waits.txt");

struct TableRow {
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
        TableRow { wait, subject, remedy, resolved_by }
    })
}

/// A deserialization error that captures the list of valid tags. serde supplies that list when it reports an unknown
/// tag.
#[derive(Debug, thiserror::Error)]
#[error("expected one of {0:?}")]
struct ValidTags(&'static [&'static str]);

impl serde::de::Error for ValidTags {
    fn custom<T: fmt::Display>(message: T) -> Self {
        panic!("not an unknown tag: {message}")
    }

    fn unknown_variant(_: &str, expected: &'static [&'static str]) -> Self {
        Self(expected)
    }
}

fn all_stored_wait_names() -> BTreeSet<&'static str> {
    let unknown = MapDeserializer::<_, ValidTags>::new([("wait", "")].into_iter());
    Wait::deserialize(unknown).expect_err("no reason has an empty name").0.iter().copied().collect()
}

#[test]
fn the_table_names_every_wait() {
    let named: BTreeSet<&str> = parse_wait_table().map(|row| row.wait.name()).collect();
    assert_eq!(named, all_stored_wait_names());
}

#[test]
fn every_wait_has_its_name_subject_and_remedy() {
    for TableRow { wait, subject, remedy, .. } in parse_wait_table() {
        assert_eq!(serde_json::to_value(&wait).expect("JSON")["wait"], wait.name());
        assert_eq!([wait.deduplication_key(), wait.remedy()], [subject, remedy], "{wait:?}");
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
    let backup = || Wait::BackupRunning { node: "pve2".into() };
    let budget = Wait::NodesOut { out: vec!["pve3".into()], max: 1 };
    let unread = Wait::CannotSee { source: ReadingSource::Ceph, why: UnseenReason::NotAsked };
    for (reasons, expected) in [
        (vec![backup()], ResolvedBy::Time),
        (vec![backup(), Wait::HaDisarmed], ResolvedBy::Operator),
        (vec![Wait::HaDisarmed, budget], ResolvedBy::OtherCase),
        (vec![Wait::HaDisarmed, unread], ResolvedBy::Time),
    ] {
        let verdict = Wait::Verdict { reasons };
        assert_eq!(verdict.resolved_by(), expected, "{verdict}");
    }
}

#[test]
fn the_wording_of_a_remedy_decides_nothing() {
    let help = Some("nothing but a shutdown helps".to_owned());
    let wait = Wait::Unmovable { guest: GuestId(101), why: "it has a device".to_owned(), help };
    assert!(wait.needs_operator_action() && wait.has_advice() && wait.is_open_ended());
}

#[test]
fn commands_about_a_case_name_it() {
    assert_eq!(Wait::Technician.remedy_for_case(CaseId(7)), "pitlane done 7 when the work is done");
    for TableRow { wait, remedy, .. } in parse_wait_table() {
        assert_eq!(wait.remedy_for_case(CaseId(7)), remedy.replace("CASE", "7"), "{wait:?}");
    }
}

#[test]
fn a_name_that_contains_the_placeholder_stays_intact() {
    let halted = Wait::RoundHalted { round: "SHOWCASE".to_owned(), why: "a node failed".to_owned() };
    assert_eq!(
        halted.remedy_for_case(CaseId(7)),
        "pitlane round resume SHOWCASE, or pitlane round stop SHOWCASE --reason WHY"
    );

    let guest = GuestId(101);
    let help = Some(format!("stop it on SHOWCASE; {}", retry_command_with_case_placeholder(guest)));
    let unmovable = Wait::Unmovable { guest, why: "it did not shut down".to_owned(), help };
    assert_eq!(unmovable.remedy_for_case(CaseId(7)), "stop it on SHOWCASE; pitlane retry 7 101");
}
