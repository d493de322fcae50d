use std::collections::BTreeSet;

use super::JournalEvent;

/// At least one line for each event: its stored JSON and its sentence.
const TABLE: &str = include_str!("../../../tests/data/journal-events.txt");

struct TableRow {
    stored: &'static str,
    event: JournalEvent,
    sentence: &'static str,
}

fn parse_event_table() -> impl Iterator<Item = TableRow> {
    TABLE.lines().map(|line| {
        let (stored, sentence) = line.split_once(" | ").unwrap_or_else(|| panic!("two columns: {line}"));
        let event = serde_json::from_str(stored).unwrap_or_else(|why| panic!("{stored}: {why}"));
        TableRow { stored, event, sentence }
    })
}

#[test]
fn the_table_names_every_event() {
    let named: BTreeSet<&str> = parse_event_table().map(|row| row.event.name()).collect();
    assert_eq!(named, BTreeSet::from_iter(JournalEvent::all_names()));
}

#[test]
fn no_two_events_have_the_same_name() {
    let mut seen = BTreeSet::new();
    for name in JournalEvent::all_names() {
        assert!(seen.insert(name), "{name}");
    }
}

#[test]
fn every_event_is_written_as_it_is_stored() {
    for TableRow { stored, event, .. } in parse_event_table() {
        assert_eq!(serde_json::to_string(&event).expect("JSON"), stored);
    }
}

#[test]
fn every_event_has_its_sentence() {
    for TableRow { event, sentence, .. } in parse_event_table() {
        assert_eq!(event.to_string(), sentence);
    }
}
