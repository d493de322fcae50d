//! The measurements of one drain improve the forecast of the next, and affect nothing else.

use std::time::Duration;

use pitlane::model::journal::{DrainEvent, JournalEvent};
use pitlane::model::rates::{DrainTimes, ForecastBasis};
use pitlane::model::time::age_at;
use pitlane::sim::world::{InjectedFailure, PortCall};

use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script;
use pitlane_stories::story_store::story_runtime;

const TWO_DRAINS_SCRIPT: &str = include_str!("../learning/the-second-drain-knows-the-network.story");

/// Plays the story after applying `spoil`. Returns the planned and actual times of both drains, and the number of
/// measured migrations.
fn play_two_drains(spoil: impl Fn(&StoryRunner)) -> (Vec<DrainTimes>, usize) {
    let script = script::parse_story_script(TWO_DRAINS_SCRIPT).expect("the story's own test reads this script");
    let mut runner = StoryRunner::new(&script, CrashInjector::never_crashing()).expect("the scene can be set");
    spoil(&runner);
    let runtime = story_runtime();
    runtime.block_on(async {
        runner.run_until(&script.until).await.expect("both cases are closed");
        let journal = runner.store.read_journal(None, 0, 10_000).await.expect("the journal is in memory");
        let took = journal.iter().filter_map(|(_, entry)| match &entry.what {
            JournalEvent::Drain(DrainEvent::DrainTimed { took, .. }) => Some(*took),
            _ => None,
        });
        (took.collect(), runner.store.load_measurements().await.expect("the store is in memory").len())
    })
}

fn planned_and_actual_secs(took: &DrainTimes) -> (u64, u64) {
    let until = took.until.expect("the node was empty");
    (took.planned.expect("there was a forecast").secs, age_at(until, took.since).as_secs())
}

#[test]
fn the_second_forecast_is_nearer_to_what_happens_than_the_first() {
    let (took, measured) = play_two_drains(|_| ());
    let [first, second] = took.as_slice() else { panic!("two drains: {took:?}") };
    let (planned, real) = planned_and_actual_secs(first);
    let (planned_again, real_again) = planned_and_actual_secs(second);
    println!("first {planned} s planned, {real} s real; second {planned_again} s planned, {real_again} s real");
    assert_eq!(first.planned.map(|forecast| forecast.basis), Some(ForecastBasis::Default));
    let basis = second.planned.map(|forecast| forecast.basis);
    assert!(matches!(basis, Some(ForecastBasis::Measured { migrations: 5..=10, days: 30 })), "{basis:?}");
    assert!(measured >= 10, "five guests, there and back, and there again: {measured} measured");
    assert!(
        planned.abs_diff(real) > real,
        "the default is for a network of which nothing is known: {planned} s for {real} s"
    );
    assert!(
        planned_again.abs_diff(real_again) * 5 <= real_again,
        "a measured forecast is right within a fifth: {planned_again} s for {real_again} s"
    );
}

/// Unreadable task logs leave the forecast at its default, but do not slow the drain.
#[test]
fn a_drain_goes_as_well_without_any_log() {
    let break_task_logs = |runner: &StoryRunner| {
        let until = runner.ports.lock_cluster().secs_from_now(7 * 24 * 3600);
        runner.ports.lock_cluster().inject_failure_until(PortCall::PveTaskLog, InjectedFailure::Unreachable, until);
    };
    let (with, _) = play_two_drains(|_| ());
    let (without, measured) = play_two_drains(break_task_logs);
    assert_eq!(measured, 0);
    assert_eq!(without.len(), 2);
    assert!(without.iter().all(|took| took.planned.is_some_and(|forecast| forecast.basis == ForecastBasis::Default)));
    assert_eq!(
        planned_and_actual_secs(&with[0]),
        planned_and_actual_secs(&without[0]),
        "the first drain knows nothing either way"
    );
}

#[test]
fn a_long_migration_shows_its_progress_until_it_ends() {
    let text = "nodes 3 gib 1024\nvm 101 on pve2 gib 600\nat 10s ask drain pve2 yes\nuntil 1h\n";
    let script = script::parse_story_script(text).expect("the script can be read");
    let mut runner = StoryRunner::new(&script, CrashInjector::never_crashing()).expect("the scene can be set");
    let runtime = story_runtime();
    let mut migrations_at = |secs| {
        runtime.block_on(runner.run_until(&script::StoryEnd::At(Duration::from_secs(secs)))).expect("time passes");
        runtime.block_on(runner.reconciler.renew_migration_progress());
        let snapshot = runner.reconciler.subscribe_snapshots().borrow().clone();
        snapshot.running_migrations(&snapshot.state.cases[0], snapshot.turn_at)
    };

    let earlier = migrations_at(120).pop().expect("the guest is migrating");
    let later = migrations_at(150).pop().expect("the guest is still migrating");
    assert!(later.transfer.expect("an amount").sent_bytes > earlier.transfer.expect("an amount").sent_bytes);
    let line = later.to_string();
    assert!(line.starts_with("101 to pve") && line.contains(" GiB sent, ") && line.contains("iB/s, "), "{line}");
    assert!(migrations_at(1800).is_empty());
}
