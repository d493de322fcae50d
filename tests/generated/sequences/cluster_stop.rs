//! Ends some sequences with a stop and a start of the whole cluster, each of which meets troubles. They follow the other
//! events, so those play the same with and without them.

use pitlane_model::cluster_stop::{ClusterStop, StartRank, StopPhase};
use pitlane_model::ids::GuestId;
use pitlane_model::time::Time;
use pitlane_model::wait::{ClusterWait, StopWait, Wait};

use super::run::SequenceRun;
use super::{SequenceProperty, people, troubles};
use crate::number_from_env;
use crate::random::RandomStream;

const FEATURE: &str = "cluster stop";
const PERCENT_OF_SEEDS: u8 = 25;
const CALLS: [&str; 13] = [
    "PveFirst",
    "PveHa",
    "PveGuest",
    "PveStorages",
    "PveActivity",
    "PveShutdown",
    "PveForceStop",
    "PveNodeShutdown",
    "PveStart",
    "HelperShow",
    "HelperArming",
    "CephLook",
    "CephNoout",
];
const GAPS_SECS: [u64; 5] = [0, 5, 15, 40, 90];
/// How long people wait for the stop before they take it back.
const STOP_MINUTES_MAX: u64 = 12;
const START_MINUTES_MAX: u64 = 40;

/// Returns the stream of the stop, if the seed has one.
pub(super) fn draw_cluster_stop(seed_rng: &RandomStream) -> Option<RandomStream> {
    let is_forced = number_from_env("PITLANE_CLUSTER_STOP").is_some_and(|number| number > 0);
    let is_drawn = seed_rng.feature(FEATURE, PERCENT_OF_SEEDS).is_some();
    (is_forced || is_drawn).then(|| seed_rng.stream(FEATURE))
}

pub(super) async fn stop_and_start_cluster(run: &mut SequenceRun<'_>) -> Result<(), String> {
    let powered: Vec<String> =
        run.world().nodes.iter().filter(|(_, node)| node.is_powered()).map(|(name, _)| name.to_string()).collect();
    run.add_script_comment("the cluster is stopped");
    run.queue_line("cluster-stop allowed")?;
    draw_start_orders(run)?;

    let options = run.pick_word(&["", " power-off", " power-off", " within 8m", " within 3m"]);
    for person in people::approvers(run) {
        run.play_line(&format!("ask cluster stop{options} as {person}")).await?;
    }
    play_troubles(run).await?;
    if run.rng.roll_percent(75) {
        wait_for_stop(run).await?;
    }

    // A refused stop leaves the cluster at work, and then nobody cuts its power.
    if find_stop_in_force(run).is_some() && run.rng.roll_percent(60) {
        cut_and_restore_power(run, &powered).await?;
    }
    start_cluster(run, &powered).await
}

fn draw_start_orders(run: &mut SequenceRun) -> Result<(), String> {
    let guests: Vec<GuestId> = run.world().guests.keys().copied().collect();
    for guest in guests {
        let Some(mut rng) = run.rng.feature(&format!("startup {guest}"), 40) else { continue };
        let order = 1 + rng.next_below(3);
        let times = rng.pick_one(&["", " up 30", " takes 40", " down 20 takes 40", " down 300 takes 200"]);
        run.queue_line(&format!("startup {guest} order {order}{times}"))?;
    }
    Ok(())
}

async fn play_troubles(run: &mut SequenceRun<'_>) -> Result<(), String> {
    for _ in 0..run.rng.next_below(4) {
        let gap = run.rng.pick_one(&GAPS_SECS);
        run.run_for(gap).await?;

        match run.pick_word(&["crash", "crash", "call", "call", "lock", "pause"]) {
            "crash" => troubles::crash_pitlane(run).await?,
            "call" => troubles::fail_one_of_calls(run, &CALLS).await?,
            "lock" => troubles::lock_guest(run).await?,
            _ => run.play_trouble("ask pause drill", "ask resume").await?,
        }
    }
    Ok(())
}

async fn wait_for_stop(run: &mut SequenceRun<'_>) -> Result<(), String> {
    for minute in 1..=STOP_MINUTES_MAX {
        run.run_for(60).await?;
        let Some(stop) = find_stop_in_force(run) else { break };
        if stop.phase == StopPhase::Stopped && stop.wait.is_none() {
            check_that_no_guest_runs(run);
        }
        if !stop.is_going_down() {
            break;
        }
        if minute == 3 {
            run.end_troubles(|_| true).await?;
        }
    }
    Ok(())
}

fn check_that_no_guest_runs(run: &mut SequenceRun) {
    let running: Vec<GuestId> =
        run.world().guests.iter().filter(|(_, guest)| guest.is_active()).map(|(id, _)| *id).collect();
    run.findings.record_check(SequenceProperty::StoppedClusterIsIdle, running.is_empty(), || {
        format!("the cluster counts as stopped, but guests run: {running:?}")
    });
}

/// The last node stays off, so that it is late for the start.
async fn cut_and_restore_power(run: &mut SequenceRun<'_>, powered: &[String]) -> Result<(), String> {
    run.play_line("power is cut").await?;
    let secs = run.rng.pick_one(&[30, 120, 900]);
    run.run_for(secs).await?;

    let early = &powered[..powered.len().saturating_sub(1).max(1)];
    run.play_line(&format!("power returns {}", early.join(" "))).await
}

async fn start_cluster(run: &mut SequenceRun<'_>, powered: &[String]) -> Result<(), String> {
    let all_return = format!("power returns {}", powered.join(" "));
    run.play_line("ask cluster start").await?;
    let late_by = run.rng.pick_one(&[0, 0, 180]);
    run.run_for(late_by).await?;
    run.play_line(&all_return).await?;

    play_troubles(run).await?;
    if find_stop_in_force(run).is_some() && run.rng.roll_percent(10) {
        cut_and_restore_power(run, powered).await?;
    }
    run.end_troubles(|_| true).await?;

    for _ in 0..START_MINUTES_MAX {
        // A node that was still shutting down needs its button pressed again.
        run.queue_line(&all_return)?;
        run.run_for(60).await?;
        let turn = run.turn_snapshot();
        if turn.turn_at == Time::MIN || !turn.is_loop_alive(run.teller.now()) {
            continue;
        }

        let Some(stop) = find_stop_in_force(run) else { break };
        // The order expires if pitlane is down for too long.
        if !matches!(stop.phase, StopPhase::Starting { .. }) {
            run.queue_line("ask cluster start")?;
        }
    }

    let unfinished = find_stop_in_force(run).filter(|stop| !needs_person_with_reason(stop));
    run.findings.record_check(SequenceProperty::Progress, unfinished.is_none(), || {
        let wait = unfinished.and_then(|stop| stop.wait);
        format!("the cluster's start waits for {}: {wait:?}", wait.as_ref().map_or("nothing", |wait| wait.name()))
    });
    Ok(())
}

/// Whether a guest may run twice, or the guest that serves a storage does not start. Only a person can fix these.
fn needs_person_with_reason(stop: &ClusterStop) -> bool {
    let is_server = |id: GuestId| stop.scope.guests[&id].rank == StartRank::Server;
    match stop.wait {
        Some(Wait::Cluster(ClusterWait::NodeNeverOff { .. })) => true,
        Some(Wait::Stop(StopWait::StorageMissing { .. })) => stop.guests_left_off().any(|(id, _)| is_server(id)),
        _ => false,
    }
}

/// As of the last turn. A process that has just started shows none.
fn find_stop_in_force(run: &SequenceRun) -> Option<ClusterStop> {
    run.turn_snapshot().state.stop_in_force().cloned()
}
