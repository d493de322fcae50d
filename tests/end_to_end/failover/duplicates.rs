//! Finds actions that pitlane repeated, in the simulated cluster's own records.

use std::collections::BTreeMap;

use pitlane::model::ids::GuestId;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use pitlane::sim::world::{SimActor, SimEffect, SimTaskState};

/// Describes every violation of these rules: each guest migrates exactly twice (away and back), every other action
/// happens once, and no guest has two tasks at a time.
pub fn find_duplicate_actions(world: &SimCluster) -> Vec<String> {
    let mut wrong = Vec::new();
    for ((kind, subject), times) in count_actions(world) {
        let once = if kind == "migrate" { 2 } else { 1 };
        if times != once {
            wrong.push(format!("{kind} {subject}: {times} times, expected {once}"));
        }
    }
    let mut spans: BTreeMap<GuestId, Vec<(Time, Time)>> = BTreeMap::new();
    for task in world.tasks.iter().filter(|task| task.by == SimActor::Pitlane) {
        let ended = match &task.state {
            SimTaskState::Running => world.now,
            SimTaskState::Ended { at, .. } => *at,
        };
        if let Some(guest) = task.guest {
            spans.entry(guest).or_default().push((task.started, ended));
        }
    }
    for (guest, mut spans) in spans {
        spans.sort();
        if spans.windows(2).any(|two| two[1].0 < two[0].1) {
            wrong.push(format!("guest {guest} had two tasks at a time: {spans:?}"));
        }
    }
    wrong
}

fn count_actions(world: &SimCluster) -> BTreeMap<(&'static str, String), usize> {
    let mut counts = BTreeMap::new();
    for effect in world.effects.iter().filter(|effect| effect.by == SimActor::Pitlane) {
        *counts.entry((effect.kind, effect.subject.clone())).or_default() += 1;
    }
    counts
}

/// Lists all actions and tasks of the cluster, for failure messages.
pub fn describe_history(world: &SimCluster) -> String {
    let effects = world.effects.iter().map(|e| format!("{} {:?} {} {}\n", e.at, e.by, e.kind, e.subject));
    let tasks =
        world.tasks.iter().map(|t| format!("{} {} {:?} {:?} {:?}\n", t.started, t.kind, t.guest, t.by, t.state));
    effects.chain(tasks).collect()
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn a_repeated_action_is_detected() {
    let mut world = SimCluster::builder(1).with_vm(101, "pve1").build();
    let mut done = |kind, subject: &str| {
        let at = world.now;
        let by = SimActor::Pitlane;
        let subject = subject.to_owned();
        world.effects.push(SimEffect { at, by, kind, subject });
        find_duplicate_actions(&world).len()
    };
    assert_eq!(done("noout_on", "pve1"), 0);
    assert_eq!(done("migrate", "101"), 1, "it has not come home");
    assert_eq!(done("migrate", "101"), 0);
    assert_eq!(done("noout_on", "pve1"), 1, "a second time");
    assert_eq!(done("migrate", "101"), 2, "a third time");
}
