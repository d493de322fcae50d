//! Crashes pitlane in restore tests, recoveries and failbacks: at every write to the store, and before and after every
//! call of the restore script and of the BMC. The end state includes every guest and what each job did, so nothing is
//! restored twice, no copy is left, and no other guest is touched.

use std::time::Duration;

use pitlane::sim::world::SeededRng;

use super::{
    DEFAULT_SEED_COUNT, check_selected_crashes, is_sampled, keep_own_part, number_from_env, parse_script,
    play_to_end_state,
};
use pitlane_stories::check_in_parallel;
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{StoryEnd, StoryScript};
use pitlane_stories::story_store::story_runtime;

const RESTORE_TESTS_SCRIPT: &str = include_str!("restore-tests.script");
const APPROVED_RECOVERY_SCRIPT: &str = include_str!("approved-recovery.script");
const DEAD_STORAGE_SCRIPT: &str = include_str!("dead-storage.script");
const FAILBACK_SCRIPT: &str = include_str!("failback.script");

/// How long a run goes on after its script, without failing calls.
const SETTLING_TIME: Duration = Duration::from_secs(600);

#[test]
fn a_crash_at_any_point_of_a_restore_test_leaves_no_copy() {
    let expected = ["the script restored: 101 as a copy\n", "for 102: LOST", "for 102: removed", "CANCELLED", "990000"];
    check_end_state_and_crashes(RESTORE_TESTS_SCRIPT, &expected);
}

#[test]
fn a_crash_at_any_point_of_an_approved_recovery_restores_each_guest_once() {
    let expected =
        ["the script restored: 102, 103\n", "for 101: moved from pve2", "FAILED", "Running: 101 102 103 104"];
    check_end_state_and_crashes(APPROVED_RECOVERY_SCRIPT, &expected);
}

#[test]
fn a_crash_at_any_point_after_a_storage_died_restores_its_guest_once() {
    check_end_state_and_crashes(DEAD_STORAGE_SCRIPT, &["the script restored: 101\n", "Running: 101 102"]);
}

#[test]
fn a_crash_at_any_point_of_a_failback_moves_each_guest_once() {
    let expected = ["guests not as they were: none", "for 101: migrated to pve2", "for 102: migrated to pve2"];
    check_end_state_and_crashes(FAILBACK_SCRIPT, &expected);
}

#[test]
fn a_crash_at_any_point_of_a_failback_by_the_api_leaves_no_guest_behind() {
    check_end_state_and_crashes(include_str!("failback-by-api.script"), &["guests not as they were: none"]);
}

/// `expected` shows that the story without crashes does what it is meant to.
fn check_end_state_and_crashes(text: &str, expected: &[&str]) {
    let played = play_to_end_state(&parse_script(text), CrashInjector::never_crashing(), None);
    let (end, _) = played.expect("the story ends without crashes");
    assert!(expected.iter().all(|part| end.contains(part)), "not all of {expected:?} in\n{end}");
    // A crash before a write or call leaves what a crash after the previous one does. Turns of a recovery are slow, so
    // the sample has only the points after, which have odd numbers.
    check_selected_crashes(text, |points| !is_sampled() || matches!(points, [point] if point % 2 == 1));
}

/// A failing call may make pitlane refuse a request or postpone a test, so the end states differ. None may be unsafe.
#[test]
fn random_crashes_with_failing_calls_harm_no_guest_and_leave_no_copy() {
    let scripts = [RESTORE_TESTS_SCRIPT, APPROVED_RECOVERY_SCRIPT, DEAD_STORAGE_SCRIPT, FAILBACK_SCRIPT];
    let seeds = number_from_env("PITLANE_SEEDS").unwrap_or(DEFAULT_SEED_COUNT).div_ceil(scripts.len() as u64);
    let _database = pitlane_stories::story_store::database_if_selected();
    let runs = keep_own_part((0..seeds).flat_map(|seed| scripts.map(|text| (seed, text))));
    let failures = check_in_parallel(&runs, |(seed, text)| {
        let failure = play_with_random_failures(&parse_script(text), *seed).err()?;
        Some(format!("seed {seed} in {}: {failure}", text.lines().next().unwrap_or_default()))
    });
    assert!(failures.is_empty(), "{} wrong:\n{}", failures.len(), failures[..failures.len().min(3)].join("\n"));
}

fn play_with_random_failures(script: &StoryScript, seed: u64) -> Result<(), String> {
    let StoryEnd::At(end) = script.until else { return Err("the script needs a fixed end".to_owned()) };
    let mut rng = SeededRng::new(seed);
    let crash_points: Vec<usize> = (0..3).map(|_| rng.next_below(100) as usize).collect();
    let mut runner = StoryRunner::new(script, CrashInjector::crashing_at(crash_points))?;
    {
        let mut world = runner.ports.lock_cluster();
        world.rng = rng;
        world.injected_failures.random_percent = 10;
    }
    let runtime = story_runtime();
    runtime.block_on(async {
        runner.run_until(&script.until).await?;
        runner.ports.lock_cluster().clear_injected_failures();
        runner.run_until(&StoryEnd::At(end + SETTLING_TIME)).await?;
        let history = runner.render_history().await?;
        let world = runner.ports.lock_cluster();
        let mut restored: Vec<_> = world.restore_script.watch.restores.iter().collect();
        restored.sort();
        let has_lost_guest = world.origin.keys().any(|id| !world.guests.contains_key(id));
        if !world.test_copy_ids().is_empty() || restored.windows(2).any(|pair| pair[0] == pair[1]) || has_lost_guest {
            return Err(format!("a copy is left, or a guest is missing or was restored twice:\n{history}"));
        }
        Ok(())
    })
}
