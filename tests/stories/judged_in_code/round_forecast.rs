//! The forecast of a round at its approval, compared with what then happens.

use std::time::Duration;

use pitlane::model::api::rounds::RoundView;
use pitlane::model::time::{Time, age_at};

use pitlane_stories::check_in_parallel;
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{StoryEnd, parse_story_script};
use pitlane_stories::story_store::story_runtime;

/// Installing and booting take as long as the forecast assumes.
const CLUSTER: &str = "
    nodes 3
    begins 2026-12-07T20:00:00Z
    quiet-turns 10m
    soak 20s
    when nights UTC mon-sun 22:00-22:50
    rounds
    when any
    vm 101 on pve1
    vm 201 on pve2
    vm 202 on pve2
    system all offers kernel 7.0.14-2-pve
    system all works for 300
    system all boots in 300";

/// The simulated guests move faster than the forecast assumes, and a waiting round is polled only every ten minutes.
const TOLERANCE: Duration = Duration::from_secs(15 * 60);

const SCENARIOS: [(&str, &str); 2] = [
    (
        "a soak that outlasts the first window, and planned work in a week",
        "at 0s ask plan pve3 in 7d for 1h yes\nat 10s round begin \"when: nights\" \"first: {soak: 3h}\"",
    ),
    (
        "planned work before which there is no time",
        "at 0s ask plan pve3 in 3h for 20m yes\nat 10s round begin\nafter case-1:handed-over 15m ask done",
    ),
];

async fn current_view(runner: &StoryRunner) -> Result<RoundView, String> {
    let round = runner.newest_round().await?.ok_or("no round")?;
    let snapshot = runner.reconciler.subscribe_snapshots().borrow().clone();
    Ok(RoundView::from_round(&round, &snapshot.state.cases, &runner.rules.rounds, runner.now()))
}

async fn compare_forecast_with_outcome(events: &str) -> Result<(), String> {
    let script = parse_story_script(&format!("{CLUSTER}\n{events}"))?;
    let mut runner = StoryRunner::new(&script, CrashInjector::never_crashing())?;
    let mut elapsed = Duration::from_secs(30);
    runner.run_until(&StoryEnd::At(elapsed)).await?;
    let forecast = current_view(&runner).await?;
    let promised = forecast.over_by.ok_or_else(|| format!("no forecast: {forecast}"))?;
    let is_near = |one: Time, other: Time| age_at(one, other).max(age_at(other, one)) <= TOLERANCE;
    let real = loop {
        elapsed += Duration::from_secs(20 * 60);
        runner.run_until(&StoryEnd::At(elapsed)).await?;
        let view = current_view(&runner).await?;
        if view.end.is_some() {
            break view;
        }
        if view.needs_a_person || !view.over_by.is_some_and(|end| is_near(end, promised)) {
            return Err(format!("promised {promised}, and later: {view}"));
        }
    };
    let is_true = forecast.timeline.len() == 3
        && real.timeline.len() == 3
        && real.end.as_ref().is_some_and(|end| is_near(end.at, promised))
        && forecast.timeline.iter().zip(&real.timeline).all(|(expected, real)| {
            expected.node == real.node && is_near(expected.begins, real.begins) && is_near(expected.ends, real.ends)
        });
    is_true.then_some(()).ok_or_else(|| format!("expected {:?}, but {:?}", forecast.timeline, real.timeline))
}

#[test]
fn the_forecast_at_approval_comes_true_and_does_not_move() {
    let failures = check_in_parallel(&SCENARIOS, |(name, events)| {
        let runtime = story_runtime();
        runtime.block_on(compare_forecast_with_outcome(events)).err().map(|why| format!("{name}: {why}"))
    });
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
