use std::time::Duration;

use pitlane_model::alert::AlertEpisode;
use pitlane_model::alert::labels::Labels;
use pitlane_model::time::time_after;

use super::*;
use crate::fixture::test_rules;

fn at_minute(minute: u64) -> Time {
    let noon: Time = "2026-03-01T12:00:00Z".parse().expect("an instant");
    time_after(noon, Duration::from_secs(minute * 60))
}

/// Each tuple holds a node's number, the minute at which its power supply fails, and the minute at which it recovers.
fn storms_at_minute(node_start_end_minutes: &[(u32, u64, Option<u64>)], minute: u64) -> Vec<AlarmStorm> {
    let mut faults: BTreeMap<String, Fault> = BTreeMap::new();
    for (node, began, ended) in node_start_end_minutes.iter().filter(|spell| spell.1 <= minute) {
        let name = format!("pve{node}");
        let key = FaultKey { node: name.as_str().into(), class: "psu".into(), component: "PS1".into() };
        let fault = faults.entry(name).or_insert(Fault {
            key,
            policy: "psu".into(),
            episodes: Vec::new(),
            place: Default::default(),
        });
        fault.episodes.push(AlertEpisode {
            fingerprint: "psu".into(),
            labels: Labels::new(),
            starts_at: at_minute(*began),
            received_at: at_minute(*began),
            ends_at: ended.filter(|end| *end <= minute).map(at_minute),
            annotations: Default::default(),
        });
    }
    let faults: Vec<Fault> = faults.into_values().collect();
    find_storms(&faults, &test_rules(), at_minute(minute))
}

#[test]
fn a_storm_lasts_when_the_middle_node_recovers() {
    let feed = [(1, 0, None), (2, 8, Some(20)), (3, 16, None)];
    assert!(storms_at_minute(&feed, 15).is_empty(), "two of three are none");
    for minute in [16, 79, 80, 81, 600] {
        let all = storms_at_minute(&feed, minute);
        let [storm] = all.as_slice() else { panic!("minute {minute}: {all:?}") };
        assert_eq!(storm.since, at_minute(0), "minute {minute}");
        assert_eq!(storm.nodes.len(), 3, "minute {minute}");
    }
}

#[test]
fn a_storm_keeps_its_start_time_when_its_first_fault_ends() {
    let feed = [(1, 0, Some(10)), (2, 3, None), (3, 6, None), (4, 12, None)];
    for minute in [6, 69, 70, 200] {
        assert_eq!(
            storms_at_minute(&feed, minute).first().map(|storm| storm.since),
            Some(at_minute(0)),
            "minute {minute}"
        );
    }
    // The first node fails again much later. That is a separate period, and the storm keeps its start time.
    let again = [&feed[..], &[(1, 300, None)]].concat();
    let all = storms_at_minute(&again, 301);
    assert_eq!(all.iter().map(|storm| storm.since).collect::<Vec<_>>(), [at_minute(0)]);
    let first = all.first().expect("just seen");
    assert!(!first.faults.iter().any(|key| key.node.as_str() == "pve1"), "its new spell is no part of it");
}

#[test]
fn a_storm_ends_when_one_node_is_left_or_all_were_quiet_for_long() {
    let feed = [(1, 0, Some(30)), (2, 3, Some(40)), (3, 6, None)];
    assert_eq!(storms_at_minute(&feed, 99).len(), 1);
    assert!(storms_at_minute(&feed, 100).is_empty(), "the last one may have a broken part after all");
    let all_well = [(1, 0, Some(30)), (2, 3, Some(40)), (3, 6, Some(50))];
    assert_eq!((storms_at_minute(&all_well, 99).len(), storms_at_minute(&all_well, 100).len()), (1, 0));
}

#[test]
fn faults_far_apart_never_become_a_storm() {
    assert!(storms_at_minute(&[(1, 0, Some(1)), (2, 300, Some(301)), (3, 600, None)], 700).is_empty());
    // Three faults overlap in the end, but each began long after the previous one, so they are three broken parts.
    assert!(storms_at_minute(&[(1, 0, None), (2, 300, None), (3, 600, None)], 700).is_empty());
}
