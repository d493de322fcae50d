//! Compares a plan's forecast with the time that the simulated cluster takes; the two share no code for durations. Also
//! checks that a drain finishes safely if a target is lost midway.

use std::fmt::Write as _;
use std::time::Duration;

use pitlane::model::case::Phase;
use pitlane::model::journal::{DrainEvent, JournalEvent, RepairEvent};
use pitlane::model::plan::Plan;
use pitlane::model::rates::MigrationRates;
use pitlane::model::time::{Time, age_at};
use pitlane::ports::LiveQueries;
use pitlane::sim::world::SeededRng;

use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{self, StoryEnd};
use pitlane_stories::story_store::story_runtime;

/// Ten gigabits per second in bytes per second: the network speed of every simulated node.
const TEN_GIGABIT: u64 = 1_250_000_000;

/// Sets up a story in which the well-filled node pve2 is drained. `ha` is the share of its guests that HA manages, in
/// tenths.
fn drain_scenario(nodes: u32, seed: u64, ha: u64, more: &str) -> StoryRunner {
    let mut rng = SeededRng::new(seed);
    // HA reports an arrival up to 25 s late, which would dominate a two-minute drain, so use larger guests.
    let scale = if ha > 0 { 4 } else { 1 };
    let mut text = format!("nodes {nodes} gib {}\n", 512 * scale);
    let guest_count = 14 + rng.next_below(12);
    for id in 0..guest_count {
        let gib = [4, 6, 8, 12, 16, 24][rng.next_below(6) as usize] * scale;
        let managed = if rng.next_below(10) < ha { " ha" } else { "" };
        let _ = writeln!(text, "vm {} on pve2 gib {gib} cpus 2 dirty 4{managed}", 200 + id);
    }
    for node in (1..=nodes).filter(|node| *node != 2) {
        for id in 0..=rng.next_below(4) {
            let _ = writeln!(text, "vm {} on pve{node} gib {}", 1000 + node * 10 + id as u32, 2 + rng.next_below(20));
        }
    }
    let _ = writeln!(text, "{more}at 10s ask drain pve2 yes\nuntil 3h");
    let script = script::parse_story_script(&text).expect("the script can be read");
    let mut runner = StoryRunner::new(&script, CrashInjector::never_crashing()).expect("the scene can be set");
    runner.rules.packing.nic = Some(TEN_GIGABIT);
    // Make a stream exactly as fast as the forecast's default, because this tests the model and not its rates.
    runner.ports.lock_cluster().stream_max = MigrationRates::default().stream.value;
    runner.restart_process();
    runner
}

/// Runs until the node is handed over. Returns the executed plan and the seconds from the first migration's start to
/// the last arrival.
async fn run_until_handed_over(runner: &mut StoryRunner) -> (Plan, u64) {
    let mut plan = None;
    for minute in 1..180 {
        runner.run_until(&StoryEnd::At(Duration::from_secs(minute * 20))).await.expect("time passes");
        let cases = runner.store.list_cases(10).await.expect("cases are in memory");
        match &cases[0].phase {
            Phase::Draining { clearance, .. } => plan = Some(clearance.plan().clone()),
            Phase::HandedOver { .. } => break,
            _ => {}
        }
    }
    let journal = runner.store.read_journal(None, 0, 10_000).await.expect("the journal is in memory");
    let at = |wanted: fn(&JournalEvent) -> bool| -> Vec<Time> {
        journal.iter().filter(|(_, entry)| wanted(&entry.what)).map(|(_, entry)| entry.at).collect()
    };
    assert_eq!(
        at(|entry| matches!(entry, JournalEvent::Repair(RepairEvent::HandedOver { .. }))).len(),
        1,
        "the node is handed over"
    );
    let first = at(|entry| {
        matches!(
            entry,
            JournalEvent::Drain(
                DrainEvent::GuestLeaves { .. } | DrainEvent::MakesRoom { .. } | DrainEvent::HaMoves { .. }
            )
        )
    })
    .into_iter()
    .min();
    let last = at(|entry| matches!(entry, JournalEvent::Drain(DrainEvent::GuestArrived { .. }))).into_iter().max();
    let first = first.expect("somebody left");
    let last = last.expect("somebody arrived");
    (plan.expect("there was a plan"), age_at(last, first).as_secs())
}

#[test]
fn a_drain_takes_what_its_plan_forecasts() {
    let mut wrong = Vec::new();
    let ours = [(3, 1, 0), (3, 2, 0), (8, 3, 0), (8, 4, 0), (16, 5, 0), (16, 6, 0)];
    // Clusters with HA guests, whose order and concurrency HA decides.
    let mixed =
        [(3, 7, 5), (3, 8, 9), (8, 9, 5), (8, 10, 9), (8, 13, 10), (16, 11, 5), (16, 12, 3), (16, 14, 8), (16, 15, 9)];
    // A debug build is twenty times slower, so it tries only every third cluster.
    let stride = if cfg!(debug_assertions) { 3 } else { 1 };
    for (nodes, seed, ha) in ours.into_iter().chain(mixed).step_by(stride) {
        let (plan, took) = story_runtime().block_on(run_until_handed_over(&mut drain_scenario(nodes, seed, ha, "")));
        let forecast = plan.forecast.expect("somebody moves").secs;
        // Without measurements the forecast includes a safety margin, so add the same margin to the actual time.
        let promised = MigrationRates::default().padded_forecast_secs(took as f64);
        let off = (promised as f64 / forecast as f64 - 1.0) * 100.0;
        println!(
            "{nodes} nodes, {} guests and {} of HA: planned {forecast} s, took {took} s ({off:+.1} %)",
            plan.moves.len(),
            plan.ha.len()
        );
        if off.abs() > 5.0 {
            wrong.push(format!(
                "{nodes} nodes, seed {seed}, HA {ha}: planned {forecast} s, took {took} s ({off:+.1} %)"
            ));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// A person puts a target into maintenance mode during the drain. Its remaining guests must go to other approved nodes,
/// without any safety violation.
#[test]
fn a_lost_target_is_replaced_and_the_drain_ends() {
    for (nodes, seed) in [(8, 3), (16, 5)] {
        let mut runner = drain_scenario(nodes, seed, 0, "at 40s human maintenance on pve3\n");
        let (plan, _) = story_runtime().block_on(run_until_handed_over(&mut runner));
        let world = runner.ports.lock_cluster();
        assert_eq!(world.safety.violations, Vec::<String>::new());
        let pve3 = "pve3".into();
        let there = plan.moves.iter().filter(|m| m.to == pve3);
        let elsewhere = there.filter(|m| world.guests[&m.guest].node != pve3);
        assert!(elsewhere.count() > 0, "{nodes} nodes: nobody had to go elsewhere, so nothing was shown");
        for m in &plan.moves {
            let node = &world.guests[&m.guest].node;
            assert!(plan.target_nodes().contains(node), "guest {} is on {node}, which nobody approved", m.guest);
        }
    }
}

/// A target dies while guests migrate to it. No new migration starts until it is back, and then the drain finishes.
#[test]
fn a_target_that_dies_stops_the_drain_until_it_is_back() {
    let mut runner = drain_scenario(8, 4, 0, "at 40s dies pve3\nat 10m boots pve3\n");
    story_runtime().block_on(run_until_handed_over(&mut runner));
    assert_eq!(runner.ports.lock_cluster().safety.violations, Vec::<String>::new());
}

/// Memory use changes in every turn. If targets depended on it, each change would invalidate the plan's approval.
#[test]
fn targets_do_not_follow_readings() {
    let runner = drain_scenario(8, 3, 0, "");
    let judged =
        || story_runtime().block_on(runner.reconciler.assess_node(&"pve2".into())).expect("the node can be judged");
    let before = judged().plan.expect("there is a plan");
    let mut rng = SeededRng::new(9);
    for guest in runner.ports.lock_cluster().guests.values_mut() {
        guest.memory_used = guest.memory / 100 * rng.next_below(30);
    }
    let after = judged().plan.expect("there is a plan");
    assert_eq!(before.approval_hash(), after.approval_hash());
    assert_ne!(before.forecast, after.forecast, "the forecast does follow them");
}
