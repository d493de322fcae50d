//! Crashes pitlane at every crash point, at every pair of them, and at random points while reads fail at random. The
//! end state must always be the same.

mod cluster_stop;
mod restores;

use std::sync::Arc;

use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{self, StoryScript};
use pitlane_stories::story_store::story_runtime;

/// Every build crashes at every write and call. A debug build only samples the seeds and the pairs of crashes;
/// `tests/run all_crashes` tries all of them in a release build.
const DEFAULT_SEED_COUNT: u64 = if cfg!(debug_assertions) { 2 } else { 5_000 };
/// In the sample, the first crash of a pair is at every n-th crash point.
const FIRST_CRASH_STRIDE: usize = 7;
/// In the sample, the second crash is at the next point, and at every n-th one after that.
const SECOND_CRASH_STRIDE: usize = 151;

/// `PITLANE_PAIRS_APART` replaces the sample in any build: the first crash is at every point, the second at every n-th.
fn is_sampled() -> bool {
    cfg!(debug_assertions) && number_from_env("PITLANE_PAIRS_APART").is_none()
}

/// With `PITLANE_PART=2/5`, keeps the second of every five runs, so that a long test can be split into five stages.
fn keep_own_part<T>(runs: impl IntoIterator<Item = T>) -> Vec<T> {
    let text = std::env::var("PITLANE_PART").unwrap_or_else(|_| "1/1".to_owned());
    let numbers = text.split_once('/').and_then(|(part, parts)| part.parse().ok().zip(parts.parse().ok()));
    let (part, parts): (usize, usize) = numbers.expect("PITLANE_PART is written like 2/5");
    assert!((1..=parts).contains(&part), "PITLANE_PART={text}: there is no such part");
    runs.into_iter().skip(part - 1).step_by(parts).collect()
}

fn number_from_env(name: &str) -> Option<u64> {
    std::env::var(name).ok().and_then(|n| n.parse().ok())
}

/// A short but complete case: guests with and without HA, a container, a stopped guest, noout, work order, proof and
/// return.
pub const FULL_CASE_SCRIPT: &str = include_str!("full-case.script");
/// A disk is replaced while its node keeps running.
pub const IN_PLACE_SCRIPT: &str = include_str!("in-place.script");
/// A canary migration, and a guest of another node that moves to make room.
pub const MAKE_ROOM_SCRIPT: &str = include_str!("room.script");
/// A second failure occurs and heals while noout is set, and the case is aborted.
const ABORTED_SCRIPT: &str = include_str!("aborted.script");
const GUEST_CHOICES_SCRIPT: &str = include_str!("guest-choices.script");
const SHUTDOWN_CANCELLED_SCRIPT: &str = include_str!("shutdown-cancelled.script");
/// A node dies with guests on it and comes back; a person gives the approvals.
const STRANDED_SCRIPT: &str = include_str!("stranded.script");
/// Planned work with letters to customers.
const LETTERS_SCRIPT: &str = include_str!("letters.script");
/// HA maintenance through the API, without the helper.
const MAINTENANCE_API_SCRIPT: &str = include_str!("maintenance-api.script");
/// A round that installs and reboots.
const ROUND_SCRIPT: &str = include_str!("round.script");
/// A scheduled round that refreshes the package lists and runs the operator's check.
const SCHEDULE_SCRIPT: &str = include_str!("schedule.script");
/// A round that installs while the guests run.
const ROUND_IN_PLACE_SCRIPT: &str = include_str!("round-in-place.script");
/// Saved recovery info, a red card, and the recovery plan for a dead node.
const RECOVERY_SCRIPT: &str = include_str!("recovery.script");
/// The monitor finds a fan's short stops in the event log.
const MONITOR_SCRIPT: &str = include_str!("monitor.script");

/// Plays the script with these crashes, and with random failures if a seed is given. Returns the end state, without the
/// counts of actions, which may differ, and the number of crash points passed.
fn play_to_end_state(
    script: &StoryScript,
    crashes: Arc<CrashInjector>,
    failure_seed: Option<u64>,
) -> Result<(String, usize), String> {
    let runtime = story_runtime();
    let mut runner = prepare_runner(script, crashes, failure_seed)?;
    runtime.block_on(async {
        if let Err(why) = runner.run_until(&script.until).await {
            let history = runner.render_history().await?;
            return Err(format!("{why}\n{}", history.lines().take(60).collect::<Vec<_>>().join("\n")));
        }
        let untold = runner.flush_notices().await?;
        let letters = runner.customers.titles_by_route();
        let copies = runner.customers.lock_mailboxes().duplicate_count;
        if copies > runner.crashes.planned_crashes() {
            return Err(format!("{copies} second copies of letters"));
        }
        let left = runner.describe_final_state().await? + &runner.describe_what_jobs_left().await?;
        let left = format!("{}{left}", runner.describe_rounds_and_job_kinds().await?);
        let kept: Vec<&str> = left.lines().filter(|line| !line.starts_with("pitlane did")).collect();
        let red = runner.store.recorded_notices().iter().filter(|notice| notice.id.0.starts_with("red-cards/")).count();
        let own_episodes = runner.count_own_episodes().await?;
        let (orders, silences) = {
            let world = runner.ports.lock_cluster();
            (world.board.orders.len(), world.silences.len())
        };
        let end_state = [
            kept.join("\n"),
            format!("work orders in all: {orders}"),
            format!("silences in all: {silences}"),
            format!("untold: {untold}"),
            format!("letters: {letters:?}"),
            format!("red cards: {red}"),
            format!("own episodes: {own_episodes}"),
        ];
        Ok((end_state.join("\n"), runner.crashes.points_passed()))
    })
}

fn prepare_runner(
    script: &StoryScript,
    crashes: Arc<CrashInjector>,
    failure_seed: Option<u64>,
) -> Result<StoryRunner, String> {
    let runner = StoryRunner::new(script, crashes)?;
    if let Some(seed) = failure_seed {
        let mut world = runner.ports.lock_cluster();
        world.rng = pitlane::sim::world::SeededRng::new(seed);
        world.injected_failures.random_percent = 5;
    }
    Ok(runner)
}

/// Plays a run again that ended in a wrong state, because its history shows why.
fn replay_for_history(script: &StoryScript, crash_points: &[usize], failure_seed: Option<u64>) -> String {
    let runtime = story_runtime();
    let crashes = CrashInjector::crashing_at(crash_points.to_vec());
    let history = prepare_runner(script, crashes, failure_seed).and_then(|mut runner| {
        runtime.block_on(async {
            runner.run_until(&script.until).await?;
            runner.render_history().await
        })
    });
    history.unwrap_or_else(|why| format!("the replay failed: {why}"))
}

fn parse_script(text: &str) -> StoryScript {
    script::parse_story_script(text).expect("the story's own test reads this script")
}

#[test]
fn a_crash_at_any_point_or_pair_of_points_leaves_the_same_state() {
    check_crashes_at_every_point(FULL_CASE_SCRIPT);
}

#[test]
fn a_crash_at_any_point_of_an_in_place_repair_leaves_the_same_state() {
    check_crashes_at_every_point(IN_PLACE_SCRIPT);
}

#[test]
fn a_crash_at_any_point_while_making_room_leaves_the_same_state() {
    check_crashes_at_every_point(MAKE_ROOM_SCRIPT);
}

#[test]
fn a_crash_at_any_point_of_maintenance_through_the_api_leaves_the_same_state() {
    check_crashes_at_every_point(MAINTENANCE_API_SCRIPT);
}

#[test]
fn a_crash_at_any_point_of_an_aborted_case_leaves_the_same_state() {
    check_crashes_at_every_point(ABORTED_SCRIPT);
}

#[test]
fn a_crash_at_any_point_loses_no_choice_for_the_guests() {
    check_crashes_at_every_point(GUEST_CHOICES_SCRIPT);
}

#[test]
fn a_crash_at_any_point_of_a_cancelled_shutdown_leaves_the_guests_running() {
    check_crashes_at_every_point(SHUTDOWN_CANCELLED_SCRIPT);
}

#[test]
fn a_crash_at_any_point_while_the_node_dies_leaves_the_same_state() {
    check_crashes_at_every_point(STRANDED_SCRIPT);
}

#[test]
fn a_crash_between_saving_and_sending_a_letter_skips_no_customer() {
    let (end, _) = play_to_end_state(&parse_script(LETTERS_SCRIPT), CrashInjector::never_crashing(), None)
        .expect("the story ends without deaths");
    assert_eq!(end.matches("[Example]").count(), 6, "three letters to each of two customers: {end}");
    check_crashes_at_every_point(LETTERS_SCRIPT);
}

#[test]
fn a_crash_at_any_point_of_a_round_runs_nothing_twice() {
    let (end, _) = play_to_end_state(&parse_script(ROUND_SCRIPT), CrashInjector::never_crashing(), None)
        .expect("the story ends without deaths");
    assert!(end.contains("jobs: upgrade pve1, reboot pve1, upgrade pve2, reboot pve2\n"), "{end}");
    check_crashes_at_every_point(ROUND_SCRIPT);
}

#[test]
fn a_crash_at_any_point_of_an_update_in_place_installs_once_and_drains_nothing() {
    let (end, _) = play_to_end_state(&parse_script(ROUND_IN_PLACE_SCRIPT), CrashInjector::never_crashing(), None)
        .expect("the story ends without deaths");
    assert!(end.contains("jobs: installation pve1, installation pve2\n"), "{end}");
    check_crashes_at_every_point(ROUND_IN_PLACE_SCRIPT);
}

#[test]
fn a_crash_at_any_point_of_a_scheduled_round_starts_one_round_and_skips_no_check() {
    let (end, _) = play_to_end_state(&parse_script(SCHEDULE_SCRIPT), CrashInjector::never_crashing(), None)
        .expect("the story ends without deaths");
    assert!(end.contains("jobs: upgrade pve1, reboot pve1\n"), "{end}");
    assert!(end.contains("rounds: 1, with refresh, check, upgrade, reboot, check\n"), "{end}");
    check_crashes_at_every_point(SCHEDULE_SCRIPT);
}

#[test]
fn a_crash_at_any_point_of_a_recovery_pages_and_writes_once() {
    let (end, _) = play_to_end_state(&parse_script(RECOVERY_SCRIPT), CrashInjector::never_crashing(), None)
        .expect("the story ends without deaths");
    assert!(end.contains("red cards: 1") && end.matches("[Example]").count() == 2, "{end}");
    check_crashes_at_every_point(RECOVERY_SCRIPT);
}

#[test]
fn a_crash_at_any_point_of_the_monitor_counts_each_log_entry_once() {
    let (end, _) = play_to_end_state(&parse_script(MONITOR_SCRIPT), CrashInjector::never_crashing(), None)
        .expect("the story ends without deaths");
    assert!(end.ends_with("own episodes: 3") && end.contains("case 1 pve2: preparing"), "{end}");
    check_crashes_at_every_point(MONITOR_SCRIPT);
}

fn check_crashes_at_every_point(text: &str) {
    check_selected_crashes(text, |_| true);
}

/// Tries those single crashes and pairs that `is_selected` accepts.
fn check_selected_crashes(text: &str, is_selected: fn(&[usize]) -> bool) {
    let script = parse_script(text);
    let _database = pitlane_stories::story_store::database_if_selected();
    let (expected, boundaries) =
        play_to_end_state(&script, CrashInjector::never_crashing(), None).expect("the story ends without deaths");
    assert!(boundaries > 20, "only {boundaries} boundaries: the story is too short to say anything");
    let (first_stride, second_stride) = if is_sampled() {
        (FIRST_CRASH_STRIDE, SECOND_CRASH_STRIDE)
    } else {
        (1, number_from_env("PITLANE_PAIRS_APART").map_or(1, |n| n.max(1) as usize))
    };
    let singles = (0..boundaries).map(|point| vec![point]);
    let pairs = (0..boundaries)
        .step_by(first_stride)
        .flat_map(|first| (first + 1..boundaries).step_by(second_stride).map(move |second| vec![first, second]));
    let crash_points = keep_own_part(singles.chain(pairs).filter(|points| is_selected(points)));
    let run_count = crash_points.len();
    let failures = pitlane_stories::check_in_parallel(&crash_points, |crash_points| {
        match play_to_end_state(&script, CrashInjector::crashing_at(crash_points.clone()), None) {
            Ok((end, _)) if end == expected => None,
            Ok((end, _)) => {
                let history = replay_for_history(&script, crash_points, None);
                Some(format!("death at {crash_points:?} leaves\n{end}\nafter\n{history}"))
            }
            Err(why) => Some(format!("death at {crash_points:?}: {why}")),
        }
    });
    let pair_count = crash_points.iter().filter(|points| points.len() == 2).count();
    let all_pairs = boundaries * (boundaries - 1) / 2;
    println!("{} of {boundaries} single crashes and {pair_count} of {all_pairs} pairs", run_count - pair_count);
    assert!(
        failures.is_empty(),
        "{} of {run_count} wrong, expected\n{expected}\n{}",
        failures.len(),
        failures[..failures.len().min(3)].join("\n")
    );
}

#[test]
fn random_crashes_with_failing_sources_leave_the_same_state() {
    check_random_crashes(FULL_CASE_SCRIPT);
}

#[test]
fn random_crashes_in_an_in_place_repair_leave_the_same_state() {
    check_random_crashes(IN_PLACE_SCRIPT);
}

#[test]
fn random_crashes_while_making_room_leave_the_same_state() {
    check_random_crashes(MAKE_ROOM_SCRIPT);
}

#[test]
fn random_crashes_in_an_aborted_case_leave_the_same_state() {
    check_random_crashes(ABORTED_SCRIPT);
}

#[test]
fn random_crashes_while_the_node_dies_leave_the_same_state() {
    check_random_crashes(STRANDED_SCRIPT);
}

#[test]
fn random_crashes_in_a_round_run_nothing_twice() {
    check_random_crashes(ROUND_SCRIPT);
}

fn check_random_crashes(text: &str) {
    let seeds: u64 = number_from_env("PITLANE_SEEDS").unwrap_or(DEFAULT_SEED_COUNT);
    let script = parse_script(text);
    let _database = pitlane_stories::story_store::database_if_selected();
    let (expected, boundaries) =
        play_to_end_state(&script, CrashInjector::never_crashing(), None).expect("the story ends without deaths");
    let run_seed = |seed: u64| {
        let mut rng = pitlane::sim::world::SeededRng::new(seed);
        let crash_count = rng.next_below(4);
        let crash_points: Vec<usize> =
            (0..crash_count).map(|_| usize::try_from(rng.next_below(boundaries as u64 * 2)).unwrap_or(0)).collect();
        match play_to_end_state(&script, CrashInjector::crashing_at(crash_points.clone()), Some(seed)) {
            Ok((end, _)) if end == expected => None,
            Ok((end, _)) => {
                let history = replay_for_history(&script, &crash_points, Some(seed));
                Some(format!("seed {seed}, death at {crash_points:?} leaves\n{end}\nafter\n{history}"))
            }
            Err(why) => Some(format!("seed {seed}, death at {crash_points:?}: {why}")),
        }
    };
    let failures = pitlane_stories::check_in_parallel(&keep_own_part(0..seeds), |seed| run_seed(*seed));
    assert!(
        failures.is_empty(),
        "{} of {seeds} wrong, expected\n{expected}\n{}",
        failures.len(),
        failures[..failures.len().min(3)].join("\n")
    );
}
