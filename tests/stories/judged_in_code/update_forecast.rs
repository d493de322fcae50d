//! The end that a rolling update announces, once its first node has shown how fast guests move.

use std::fmt::Write as _;
use std::time::Duration;

use pitlane::model::api::rounds::RoundView;
use pitlane::model::time::age_at;
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{StoryEnd, parse_story_script};
use pitlane_stories::story_store::story_runtime;

/// The network is ten times as fast as the plan assumes. The first node has half as many VMs as the others.
fn write_script() -> String {
    let mut script = "nodes 4 gib 256\nrounds\nsystem all offers kernel 7.0.14-2-pve\n".to_owned();
    for (node, count) in (1..).zip([3, 6, 6, 6]) {
        for number in 1..=count {
            writeln!(script, "vm {node}0{number} on pve{node} gib 24\ngive {node}0{number} use 24").expect("it fits");
        }
    }
    script + "at 0s round begin \"soak: unset\" \"first: {soak: 20m}\"\n"
}

/// The first forecast after the first node, and the real end, in seconds from the start.
async fn play_update() -> Result<(f64, f64), String> {
    let mut runner = StoryRunner::new(&parse_story_script(&write_script())?, CrashInjector::never_crashing())?;
    let began = runner.began;
    let mut forecast = None;
    for minutes in 1..=180 {
        runner.run_until(&StoryEnd::At(Duration::from_secs(60 * minutes))).await?;
        let round = runner.newest_round().await?.ok_or("no round")?;
        let view = RoundView::from_round(&round, &[], &runner.rules.rounds, runner.now());

        forecast = forecast.or(view.over_by.filter(|_| round.completion_times().len() == 1));
        if let Some((forecast, end)) = forecast.zip(view.end) {
            return Ok((age_at(forecast, began).as_secs_f64(), age_at(end.at, began).as_secs_f64()));
        }
    }
    Err("the update has not ended".to_owned())
}

#[test]
fn the_forecast_after_the_first_node_is_within_ten_percent() {
    let (forecast, real) = story_runtime().block_on(play_update()).expect("the update runs to its end");
    assert!((0.9..=1.1).contains(&(forecast / real)), "{forecast} s were forecast, and it took {real} s");
}
