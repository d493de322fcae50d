//! How often containers restart in a rolling update with `leave_containers`. Those of the first node find no updated
//! node, so one restart each and a second for these is the least possible.

use std::fmt::Write as _;
use std::time::Duration;

use pitlane::model::rounds::RoundEnding;
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{StoryEnd, parse_story_script};
use pitlane_stories::story_store::story_runtime;

/// The containers of each node, drawn at random: 30 guests, of which three in ten are containers.
const THREE_NODES: [&[usize]; 10] = [
    &[4, 14, 13],
    &[11, 5, 12],
    &[8, 2, 10],
    &[8, 9, 7],
    &[12, 10, 15],
    &[12, 7, 10],
    &[8, 7, 7],
    &[13, 7, 12],
    &[13, 10, 8],
    &[10, 9, 14],
];
const TWELVE_NODES: [&[usize]; 2] =
    [&[4, 14, 13, 9, 10, 12, 10, 6, 6, 11, 12, 12], &[11, 5, 12, 9, 10, 11, 9, 8, 6, 5, 4, 9]];

/// Each node has a VM, and HA manages every third container.
fn write_script(containers: &[usize]) -> String {
    let mut script = format!("nodes {} gib 256\nrounds\nsystem all offers kernel 7.0.14-2-pve\n", containers.len());
    for (node, count) in (1..).zip(containers) {
        writeln!(script, "vm {node}00 on pve{node}").expect("a string takes it");
        for number in 1..=*count {
            let ha = if number % 3 == 0 { " ha" } else { "" };
            writeln!(script, "ct {node}{number:02} on pve{node} gib 2{ha}").expect("a string takes it");
        }
    }
    script + "at 10s round begin \"leave_containers: true\" \"first: {soak: 1m}\"\n"
}

/// Counts the migrations that the simulated cluster has run for containers.
async fn count_restarts(containers: &[usize]) -> Result<usize, String> {
    let mut runner =
        StoryRunner::new(&parse_story_script(&write_script(containers))?, CrashInjector::never_crashing())?;
    let mut migrations = std::collections::BTreeSet::new();
    for minutes in 1..=30 * containers.len() as u64 {
        runner.run_until(&StoryEnd::At(Duration::from_secs(60 * minutes))).await?;
        // The cluster forgets old tasks.
        let tasks = runner.ports.lock_cluster().tasks.clone();
        migrations.extend(tasks.into_iter().filter(|task| task.kind == "vzmigrate").map(|task| task.upid));

        let round = runner.newest_round().await?.ok_or("no round")?;
        if round.status.round_end().is_some_and(|end| end.how == RoundEnding::Finished) {
            return Ok(migrations.len());
        }
    }
    Err(format!("the update has not finished: {:?}", runner.newest_round().await?.and_then(|round| round.wait)))
}

fn assert_mean_restarts_at_most(clusters: &[&[usize]], aim: f64) {
    let mut sum = 0.0;
    for containers in clusters {
        let restarts = story_runtime().block_on(count_restarts(containers)).expect("the update runs to its end");
        let count: usize = containers.iter().sum();
        let fewest = containers.iter().min().expect("it has nodes");
        assert_eq!(restarts, count + fewest, "{containers:?}");
        sum += restarts as f64 / count as f64;
    }

    let mean = sum / clusters.len() as f64;
    println!("{} nodes: {mean:.3} restarts of each container", clusters[0].len());
    assert!(mean <= aim, "{mean}");
}

#[test]
fn containers_that_are_left_restart_at_most_1_25_times_on_three_nodes() {
    assert_mean_restarts_at_most(&THREE_NODES, 1.25);
}

#[test]
fn containers_that_are_left_restart_at_most_1_05_times_on_twelve_nodes() {
    assert_mean_restarts_at_most(&TWELVE_NODES, 1.05);
}
