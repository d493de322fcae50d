use pitlane_model::ids::GuestId;
use pitlane_model::observed::ReplicationRuns;

use super::downtime::NodeDowntime;
use super::*;
use crate::fixture::secs_after_noon;

fn minute(number: u64) -> Time {
    secs_after_noon(number * 60)
}

fn job_to_pve2(synced: u64, runs: ReplicationRuns) -> ReplicationJob {
    ReplicationJob {
        job: "7-0".into(),
        guest: GuestId(7),
        target: Some("pve2".into()),
        disabled: false,
        synced: Some(minute(synced)),
        failed: 0,
        error: None,
        interval: None,
        runs,
    }
}

#[test]
fn a_replica_is_late_when_a_planned_run_was_missed() {
    for (next, is_node_busy, limit, current_until) in [
        (Some(1), false, 60, 16),
        (Some(1), true, 60, 61),
        (Some(1440), false, 60, 1455),
        (Some(1440), false, 30, 30),
        (None, false, 60, 60),
    ] {
        let job = job_to_pve2(0, ReplicationRuns { last_try: None, next: next.map(minute), is_node_busy });
        let limits = RecoveryLimits { replication_max_lag: Period::mins(limit), ..RecoveryLimits::default() };
        assert_eq!(state_by_schedule(&job, minute(current_until), &limits), ReplicaState::Current);
        assert_eq!(state_by_schedule(&job, minute(current_until + 1), &limits), ReplicaState::Late);
        let new_job = ReplicationJob { synced: None, ..job };
        assert_eq!(state_by_schedule(&new_job, minute(0), &limits), ReplicaState::Never);
    }
}

#[test]
fn only_a_failure_from_the_downtime_is_expected_and_only_for_a_while() {
    for (what, node, synced, failed_at, now, is_expected) in [
        ("the target was out", "pve2", 95, 105, 155, true),
        ("the source was out", "pve1", 95, 105, 111, true),
        ("another node was out", "pve3", 95, 105, 111, false),
        ("it was broken before", "pve2", 10, 105, 111, false),
        ("the retry failed too", "pve2", 95, 115, 116, false),
        ("no retry comes", "pve2", 95, 105, 156, false),
    ] {
        let downtime = NodeDowntime { node: node.into(), since: minute(100), until: Some(minute(110)) };
        let runs = ReplicationRuns { last_try: Some(minute(failed_at)), ..ReplicationRuns::default() };
        let job = ReplicationJob { failed: 1, ..job_to_pve2(synced, runs) };
        assert_eq!(downtime.has_interrupted(&job, &"pve1".into(), minute(now)), is_expected, "{what}");
    }
}

#[test]
fn a_weekly_run_that_hangs_is_late_before_the_next() {
    let runs = ReplicationRuns { last_try: Some(minute(10_080)), next: Some(minute(20_160)), is_node_busy: true };
    let state = |synced, now| state_by_schedule(&job_to_pve2(synced, runs), minute(now), &RecoveryLimits::default());
    assert_eq!(state(0, 10_200), ReplicaState::Current);
    assert_eq!(state(0, 11_000), ReplicaState::Late);
    assert_eq!(state(10_080, 11_000), ReplicaState::Current);
}
