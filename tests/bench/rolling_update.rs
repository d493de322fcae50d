//! How long a rolling update with reboots takes in simulated time, how well it is forecast, and how many calls it makes.

use std::time::Duration;

use pitlane::model::api::rounds::RoundView;
use pitlane::model::time::{Time, age_at};
use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{StoryEnd, parse_story_script};
use pitlane_stories::story_store::story_runtime;

/// The numbers of nodes, each with the minutes that a model gives for the fastest other tool. That has no soak, and
/// moves no guest back.
const SIZES_AND_MINUTES_OF_PEER: [(u32, f64); 3] = [(3, 46.0), (12, 175.0), (30, 432.0)];
const PEER_MINUTES_PER_NODE: f64 = 14.3;
/// With nine containers of 2 GiB, three such sets of VMs fill 60 % of a node.
const VM_SIZES_GIB: [u32; 7] = [2, 4, 4, 7, 8, 8, 12];
const CONTAINERS_PER_NODE: u32 = 9;
const STEP: Duration = Duration::from_secs(60);

/// A node takes one minute to download, three to install and five to boot.
const DEFAULTS: (&str, &str) = ("system all downloads for 60\nsystem all works for 180", "unset");
/// Every node stays empty for ten minutes, and downloads while it is empty.
const WITHOUT_OVERLAP: (&str, &str) = ("system all downloads for 0\nsystem all works for 240", "10m");

struct MeasuredUpdate {
    minutes: f64,
    /// The forecast of the plan, for which no migration has been measured.
    planned_minutes: f64,
    forecast_after_first_node: f64,
    /// The averages from the end of the second node to the end of the last.
    later_node_minutes: f64,
    later_node_calls: f64,
}

pub(crate) fn measure_rolling_updates() {
    println!(
        "| nodes | minutes | with `soak: 10m` and no download ahead | ratio | fastest other tool | the plan's guess \
         | forecast after one node | minutes for a later node | ratio to the other tool | calls for a later node |"
    );
    println!("|---|---|---|---|---|---|---|---|---|---|");
    for (nodes, peer) in SIZES_AND_MINUTES_OF_PEER {
        let MeasuredUpdate {
            minutes,
            planned_minutes,
            forecast_after_first_node,
            later_node_minutes,
            later_node_calls,
        } = measure(nodes, DEFAULTS);
        let slow = measure(nodes, WITHOUT_OVERLAP).minutes;
        println!(
            "| {nodes} | {minutes:.0} | {slow:.0} | {:.3} | {peer:.0} | {planned_minutes:.0} \
             | {forecast_after_first_node:.0} | {later_node_minutes:.1} | {:.2} | {later_node_calls:.0} |",
            minutes / slow,
            later_node_minutes / PEER_MINUTES_PER_NODE
        );
    }
}

fn write_script(nodes: u32, (durations, soak): (&str, &str)) -> String {
    let mut lines = vec![format!("nodes {nodes} gib 256\nceph 2\nrounds\ncontainers restart\n{durations}")];
    for node in 1..=nodes {
        lines.push(format!("node pve{node} threads 64"));
        let mut ids = 1000 * node..;
        for (gib, id) in VM_SIZES_GIB.repeat(3).into_iter().zip(&mut ids) {
            lines.push(format!("vm {id} on pve{node} gib {gib}\ngive {id} use {gib}"));
        }
        lines.extend(ids.take(CONTAINERS_PER_NODE as usize).map(|id| format!("ct {id} on pve{node} gib 2")));
    }
    lines.push("system all offers kernel 7.0.14-2-pve\nsystem all boots in 300".to_owned());
    lines.push(format!("at 0s round begin \"soak: {soak}\" \"first: {{soak: 1h}}\""));
    lines.join("\n")
}

fn measure(nodes: u32, settings: (&str, &str)) -> MeasuredUpdate {
    let script = parse_story_script(&write_script(nodes, settings)).expect("a valid script");
    let mut runner = StoryRunner::new(&script, CrashInjector::never_crashing()).expect("a cluster");
    let began = runner.began;
    let minutes_until = |time: Time| age_at(time, began).as_secs_f64() / 60.0;

    let mut planned_end = None;
    let mut end_after_first_node = None;
    let mut calls = 0;
    let view = story_runtime().block_on(async {
        loop {
            runner.run_until(&StoryEnd::At(age_at(runner.now(), began) + STEP)).await.expect("the turns run");
            let round = runner.newest_round().await.expect("the store answers").expect("an update");
            let snapshot = runner.reconciler.subscribe_snapshots().borrow().clone();
            let view = RoundView::from_round(&round, &snapshot.state.cases, &runner.rules.rounds, runner.now());
            assert!(!view.needs_a_person, "{view}");

            let nodes_done = round.completion_times().len();
            planned_end = planned_end.or(view.over_by);
            end_after_first_node = end_after_first_node.or(view.over_by.filter(|_| nodes_done == 1));
            let new_calls = runner.ports.take_query_count();
            calls += if nodes_done >= 2 { new_calls } else { 0 };
            if view.end.is_some() {
                return view;
            }
        }
    });

    assert_eq!(view.timeline.len(), nodes as usize, "{view}");
    let minutes = minutes_until(view.end.expect("it has ended").at);
    let later_nodes = f64::from(nodes - 2);
    MeasuredUpdate {
        minutes,
        planned_minutes: minutes_until(planned_end.expect("a forecast")),
        forecast_after_first_node: minutes_until(end_after_first_node.expect("a forecast")),
        later_node_minutes: (minutes - minutes_until(view.timeline[1].ends)) / later_nodes,
        later_node_calls: calls as f64 / later_nodes,
    }
}
