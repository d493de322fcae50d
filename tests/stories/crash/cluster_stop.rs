//! Crashes pitlane in a stop and a start of the whole cluster. Every guest must end as it began, with no flag left.

use std::sync::atomic::Ordering;

use pitlane_stories::check_in_parallel;
use pitlane_stories::crash_injection::CrashInjector;

use super::{check_crashes_at_every_point, keep_own_part, parse_script, play_to_end_state};

const DEADLINE_SCRIPT: &str = include_str!("cluster-stop.script");
const HOST_OFF_SCRIPT: &str = include_str!("cluster-stop-host-off.script");

/// After the shorter time a stop goes on. After the longer one it is interrupted, and an unanswered order has expired.
const HOST_OFF_SECS: [u64; 2] = [120, 660];
const NOTHING_LEFT: &str = "guests not as they were: none\nheld: none\n";

#[test]
fn a_crash_at_any_point_of_a_cluster_stop_and_start_leaves_the_same_state() {
    play_without_crashes(DEADLINE_SCRIPT);
    check_crashes_at_every_point(DEADLINE_SCRIPT);
}

#[test]
fn a_host_that_is_off_after_any_point_of_a_cluster_stop_loses_nothing() {
    let _database = pitlane_stories::story_store::database_if_selected();
    let script = parse_script(HOST_OFF_SCRIPT);
    let (expected, boundaries) = play_without_crashes(HOST_OFF_SCRIPT);

    let runs = keep_own_part((0..boundaries).flat_map(|point| HOST_OFF_SECS.map(|secs| (point, secs))));
    let failures = check_in_parallel(&runs, |(point, secs)| {
        let crashes = CrashInjector::crashing_at([*point]);
        crashes.downtime_secs.store(*secs, Ordering::SeqCst);
        match play_to_end_state(&script, crashes, None) {
            Ok((end, _)) if end == expected => None,
            Ok((left, _)) | Err(left) => Some(format!("off for {secs} s at point {point}:\n{left}")),
        }
    });
    assert!(failures.is_empty(), "{} wrong:\n{}", failures.len(), failures[..failures.len().min(3)].join("\n"));
}

/// Returns the end state, and the number of crash points.
fn play_without_crashes(text: &str) -> (String, usize) {
    let played = play_to_end_state(&parse_script(text), CrashInjector::never_crashing(), None);
    let (end, boundaries) = played.expect("the story ends without crashes");

    assert!(end.contains(NOTHING_LEFT) && !end.contains("cluster: "), "{end}");
    assert!(boundaries > 40, "only {boundaries} crash points: the cluster was not stopped");
    (end, boundaries)
}
