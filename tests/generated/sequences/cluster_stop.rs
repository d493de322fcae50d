//! Ends some sequences with a stop and a start of the whole cluster, each of which meets troubles. They follow the other
//! events, so those play the same with and without them.

use std::collections::BTreeMap;

use pitlane_model::cluster_stop::{ClusterStop, StartRank, StopPhase};
use pitlane_model::ids::GuestId;
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::{ClusterWait, StopWait, Wait};
use pitlane_sim::world::poweroff_comparison::BOOT_COMPARED_AFTER_SECS;

use super::run::SequenceRun;
use super::stop_troubles::{SPARE_VM, begin_start_troubles, begin_stop_troubles, is_drawn};
use super::{SequenceProperty, people, troubles};
use crate::number_from_env;
use crate::random::RandomStream;

const FEATURE: &str = "cluster stop";
const PERCENT_OF_SEEDS: u8 = 25;
const CALLS: [&str; 15] = [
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
    "PveQemuStates",
    "HelperEndBackup",
];
const GAPS_SECS: [u64; 5] = [0, 5, 15, 40, 90];
/// How long people wait for the stop before they take it back.
const STOP_MINUTES_MAX: u64 = 12;
const START_MINUTES_MAX: u64 = 40;
/// The start waits five minutes for nodes and storages. The rest is for the delays of the start orders.
const READY_MINUTES_MAX: u64 = 10;
/// Nodes and Ceph are back after this time, if they come back at all.
const COLD_START_MINUTES: u64 = 4;

/// Returns the stream of the stop, if the seed has one.
pub(super) fn draw_cluster_stop(seed_rng: &RandomStream) -> Option<RandomStream> {
    let is_forced = number_from_env("PITLANE_CLUSTER_STOP").is_some_and(|number| number > 0);
    let is_drawn = seed_rng.feature(FEATURE, PERCENT_OF_SEEDS).is_some();
    (is_forced || is_drawn).then(|| seed_rng.stream(FEATURE))
}

pub(super) async fn stop_and_start_cluster(run: &mut SequenceRun<'_>) -> Result<(), String> {
    let powered = prepare_stop(run)?;
    let options = run.pick_word(&["", " power-off", " within 8m", " within 8m", " within 3m"]);
    let mut endings = begin_stop_troubles(run, &powered, options).await?;
    for person in people::approvers(run) {
        run.play_line(&format!("ask cluster stop{options} as {person}")).await?;
    }
    if find_stop_in_force(run).is_some() && is_drawn(run, "lost path", 12) {
        let gap = run.rng.pick_one(&GAPS_SECS);
        run.run_for(gap).await?;
        run.play_line("path is lost").await?;
        endings.push("path is back".to_owned());
    }
    play_troubles(run).await?;
    if run.rng.roll_percent(75) {
        wait_for_stop(run).await?;
    }

    endings.iter().try_for_each(|line| run.queue_line(line))?;
    let is_stopped = find_stop_in_force(run).is_some_and(|stop| stop.phase == StopPhase::Stopped);
    if is_stopped && is_drawn(run, "start by hand", 20) {
        start_by_hand(run, &powered).await?;
        return start_cluster(run, &powered).await;
    }

    // A refused stop leaves the cluster at work, and then nobody cuts its power.
    if find_stop_in_force(run).is_some() && run.rng.roll_percent(60) {
        cut_and_restore_power(run, &powered).await?;
    }
    start_cluster(run, &powered).await
}

/// Returns the nodes that are on.
pub(super) fn prepare_stop(run: &mut SequenceRun) -> Result<Vec<String>, String> {
    let powered: Vec<String> =
        run.world().nodes.iter().filter(|(_, node)| node.is_powered()).map(|(name, _)| name.to_string()).collect();
    run.add_script_comment("the cluster is stopped");
    run.queue_line("cluster-stop allowed")?;
    draw_start_orders(run)?;
    Ok(powered)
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

pub(super) async fn play_troubles(run: &mut SequenceRun<'_>) -> Result<(), String> {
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
        if !stop.is_going_down() {
            break;
        }
        if minute == 3 {
            run.end_troubles(|_| true).await?;
        }
    }
    Ok(())
}

/// Afterwards the person shuts one guest down, which a later order to start must leave off.
async fn start_by_hand(run: &mut SequenceRun<'_>, powered: &[String]) -> Result<(), String> {
    run.end_troubles(|_| true).await?;
    // A guest that boots before the deadline would count as one that the stop has left running.
    if let Some(deadline) = find_stop_in_force(run).and_then(|stop| stop.deadline) {
        run.run_for(age_at(deadline.nodes_off_by, run.teller.now()).as_secs() + 1).await?;
    }
    run.play_line(&format!("power returns {}", powered.join(" "))).await?;
    run.run_for(COLD_START_MINUTES * 60).await?;
    run.play_line("human starts everything by hand").await?;

    let was_watching = is_pitlane_running(run);
    run.run_for(120).await?;
    let is_everything_back = run.world().guests_awaiting_restart().is_empty();
    if was_watching && is_everything_back {
        run.queue_line(&format!("human stops {SPARE_VM}"))?;
    }
    run.run_for(20).await
}

/// The last node stays off, so that it is late for the start.
async fn cut_and_restore_power(run: &mut SequenceRun<'_>, powered: &[String]) -> Result<(), String> {
    run.play_line("power is cut").await?;
    let secs = run.rng.pick_one(&[30, 120, 900]);
    run.run_for(secs).await?;

    let early = &powered[..powered.len().saturating_sub(1).max(1)];
    run.play_line(&format!("power returns {}", early.join(" "))).await
}

pub(super) async fn start_cluster(run: &mut SequenceRun<'_>, powered: &[String]) -> Result<(), String> {
    let all_return = format!("power returns {}", powered.join(" "));
    let was_in_force = find_stop_in_force(run).is_some();
    let endings = if was_in_force { begin_start_troubles(run)? } else { Vec::new() };
    let loses_node = powered.len() > 2 && is_drawn(run, "node stays off", 20);
    let working = &powered[..powered.len() - usize::from(loses_node)];
    let working_return = format!("power returns {}", working.join(" "));

    run.play_line("ask cluster start").await?;
    let late_by = run.rng.pick_one(&[0, 0, 180]);
    run.run_for(late_by).await?;
    run.play_line(&working_return).await?;

    play_troubles(run).await?;
    if find_stop_in_force(run).is_some() && run.rng.roll_percent(10) {
        cut_and_restore_power(run, powered).await?;
    }
    run.end_troubles(|_| true).await?;

    if was_in_force {
        check_that_ready_guests_run(run, &working_return).await?;
    }
    if was_in_force && run.plan.is_power_failure {
        run.run_for(BOOT_COMPARED_AFTER_SECS).await?;
        run.teller.ports.lock_cluster().compare_boot_with_poweroff();
    }
    endings.iter().try_for_each(|line| run.queue_line(line))?;
    run.queue_line("path is back")?;

    for _ in 0..START_MINUTES_MAX {
        follow_start_for_a_minute(run, &all_return).await?;
        if is_pitlane_running(run) && find_stop_in_force(run).is_none() {
            break;
        }
    }

    let unfinished = find_stop_in_force(run).filter(|stop| !needs_person_with_reason(stop));
    run.findings.record_check(SequenceProperty::Progress, unfinished.is_none(), || {
        let wait = unfinished.and_then(|stop| stop.wait);
        format!("the cluster's start waits for {}: {wait:?}", wait.as_ref().map_or("nothing", |wait| wait.name()))
    });
    Ok(())
}

/// Nobody helps meanwhile, and the nodes and storages that have stayed off remain so.
async fn check_that_ready_guests_run(run: &mut SequenceRun<'_>, power_line: &str) -> Result<(), String> {
    let mut ready_since: BTreeMap<GuestId, u64> = BTreeMap::new();
    for minute in 1..=START_MINUTES_MAX {
        follow_start_for_a_minute(run, power_line).await?;
        if !is_pitlane_running(run) {
            ready_since.clear();
            continue;
        }

        let off = run.world().guests_awaiting_restart();
        let ready = off.iter().copied().filter(|id| run.world().is_ready_to_start(*id));
        ready_since = ready.map(|id| (id, ready_since.get(&id).copied().unwrap_or(minute))).collect();

        let is_overdue = ready_since.values().any(|since| minute - since >= READY_MINUTES_MAX);
        let is_settled = off.is_empty() || (ready_since.is_empty() && minute >= COLD_START_MINUTES);
        if is_overdue || is_settled {
            run.findings.record_check(SequenceProperty::ReadyGuestRunsAgain, !is_overdue, || {
                format!("guests stay off although their nodes and storages are back: {:?}", ready_since.keys())
            });
            break;
        }
    }
    Ok(())
}

async fn follow_start_for_a_minute(run: &mut SequenceRun<'_>, power_line: &str) -> Result<(), String> {
    // A node that was still shutting down needs its button pressed again.
    run.queue_line(power_line)?;
    run.run_for(60).await?;

    // The order expires if pitlane is down for too long.
    let lacks_order = find_stop_in_force(run).is_some_and(|stop| !matches!(stop.phase, StopPhase::Starting { .. }));
    if lacks_order && is_pitlane_running(run) {
        run.queue_line("ask cluster start")?;
    }
    Ok(())
}

fn is_pitlane_running(run: &SequenceRun) -> bool {
    let turn = run.turn_snapshot();
    turn.turn_at != Time::MIN && turn.is_loop_alive(run.teller.now())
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
