//! Plays one event. Those that start work are here, with whatever has to happen before that work can begin.

use pitlane_model::ids::NodeName;

use super::plan::EventKind;
use super::run::SequenceRun;
use super::{absences, agreement, pairs, people, troubles};

/// The time until pitlane reports an offline node.
const OUTAGE_REPORTED_SECS: u64 = 130;

pub(super) async fn play_event(run: &mut SequenceRun<'_>, kind: EventKind) -> Result<(), String> {
    let node = run.pick_node();
    let activities = pairs::activities_in_progress(run);
    let lines_before = run.lines_played;
    match kind {
        EventKind::Drain => request_drain(run, &node).await?,
        EventKind::PlannedDrain => {
            let ahead = run.pick_word(&["7d", "30d", "6m", "3m"]);
            let yes = run.pick_word(&["", " yes", " yes"]);
            run.play_line(&format!("ask plan {node} in {ahead} for 1h{yes}")).await?;
        }
        EventKind::Update => {
            let how = run.pick_word(&["begin", "begin", "begin", "start"]);
            let soak = run.pick_word(&["0s", "0s", "1d"]);
            run.play_line(&format!("round {how} \"order: [{node}]\" \"first: {{soak: {soak}}}\"")).await?;
        }
        EventKind::ScheduledUpdate => schedule_update(run, &node).await?,
        EventKind::RestoreTest => {
            run.play_trouble("restore-tests per-day 2", "restore-tests off").await?;
            if let Some(guest) = run.pick_guest() {
                run.play_line(&format!("recovery test {guest}")).await?;
            }
        }
        EventKind::Recovery => drop(begin_recovery(run, node).await?),
        EventKind::Failback => begin_failback(run, node).await?,
        EventKind::PowerOrder => order_power(run).await?,
        EventKind::Cooperation => {
            for _ in 0..=run.rng.next_below(3) {
                run.run_for(20).await?;
                people::do_what_pitlane_asks(run).await?;
            }
        }
        EventKind::Advice => {
            if let Some(line) = run.pick_by_position(&run.advised.clone()) {
                run.play_line(&format!("types \"{line}\"")).await?;
            }
        }
        EventKind::Relief => {
            let chosen = run.pick_by_position(&run.trouble_endings.clone());
            run.end_troubles(|line| Some(line) == chosen.as_deref()).await?;
        }
        EventKind::Alarm => troubles::raise_alarm(run, &node).await?,
        EventKind::Death => troubles::kill_node(run, &node).await?,
        EventKind::CutOff => troubles::cut_off_node(run, &node).await?,
        EventKind::Abort => troubles::abort_work(run).await?,
        EventKind::Mode => troubles::change_mode(run).await?,
        EventKind::Reload => troubles::reload_configuration(run).await?,
        EventKind::Pause => run.play_trouble("ask pause drill", "ask resume").await?,
        EventKind::FailingCall => troubles::fail_calls(run, &node).await?,
        EventKind::FailingMigration => troubles::fail_migration(run).await?,
        EventKind::FailingStart => troubles::fail_start(run, &node).await?,
        EventKind::Lock => troubles::lock_guest(run).await?,
        EventKind::Crash => troubles::crash_pitlane(run).await?,
        EventKind::DayAway => absences::stay_away_for_a_day(run).await?,
        EventKind::OldStore => absences::return_with_old_store(run).await?,
    }
    if run.lines_played > lines_before {
        run.findings.pairs.extend(activities.into_iter().map(|activity| (activity, kind)));
    }
    Ok(())
}

async fn request_drain(run: &mut SequenceRun<'_>, node: &NodeName) -> Result<(), String> {
    let yes = run.rng.roll_percent(75);
    if run.plan.compares_answers {
        return agreement::drain_and_compare_verdict(run, node, yes).await;
    }
    let shutdown = choose_shutdown(run, node).unwrap_or_default();
    run.play_line(&format!("ask drain {node}{}{shutdown}", if yes { " yes" } else { "" })).await
}

fn choose_shutdown(run: &SequenceRun, node: &NodeName) -> Option<String> {
    let mut rng = run.rng.feature("shut a guest down", 40)?;
    let guests: Vec<_> =
        run.world().guests.iter().filter(|(_, guest)| &guest.node == node).map(|(id, _)| *id).collect();
    (!guests.is_empty()).then(|| format!(" shut-down {}", rng.pick_one(&guests)))
}

/// Configures a schedule whose window opens within three minutes. Stories begin on a Monday.
async fn schedule_update(run: &mut SequenceRun<'_>, node: &NodeName) -> Result<(), String> {
    if !run.teller.rules.rounds.schedules.is_empty() {
        return Ok(());
    }
    let opens = run.world().secs_from_now(180).strftime("%H:%M").to_string();
    run.queue_line(&format!("schedule calendar when daily UTC mon {opens}-23:00"))?;
    run.queue_line("hours when any")?;
    let keys = r#""every: Monday" "plan_ahead: 20m" "standing_approval: {changes: [packages, kernel]}""#;
    // On a difficult cluster, an update of all nodes is mostly refused.
    let selection = run.pick_word(&["nodes", "nodes", "order"]);
    run.play_trouble(&format!("schedule configure {keys} \"{selection}: [{node}]\""), "schedule unconfigure").await?;
    run.run_for(170).await
}

/// Recovers a node that is dead or cut off. If there is none, `node` dies first. Returns the recovered node.
async fn begin_recovery(run: &mut SequenceRun<'_>, node: NodeName) -> Result<NodeName, String> {
    let failed = run.failed_nodes().pop();
    if failed.is_none() {
        troubles::kill_node(run, &node).await?;
    }
    let node = failed.unwrap_or(node);
    run.run_for(OUTAGE_REPORTED_SECS).await?;
    people::recover_guests(run, &node).await?;
    Ok(node)
}

async fn begin_failback(run: &mut SequenceRun<'_>, node: NodeName) -> Result<(), String> {
    let snapshot = run.turn_snapshot();
    let node = match snapshot.state.outages.iter().rfind(|outage| outage.response.was_begun()) {
        Some(outage) => outage.node.clone(),
        None => begin_recovery(run, node).await?,
    };
    run.run_for(60).await?;
    run.end_troubles(|line| line.contains(node.as_str())).await?;
    for _ in 0..2 {
        run.run_for(40).await?;
        people::do_what_pitlane_asks(run).await?;
    }
    for person in people::approvers(run) {
        run.play_line(&format!("recovery failback {node} by {person}")).await?;
    }
    Ok(())
}

async fn order_power(run: &mut SequenceRun<'_>) -> Result<(), String> {
    let Some(node) = run.teller.rules.recovery.power_nodes.first().cloned() else { return Ok(()) };
    if !run.failed_nodes().contains(&node) {
        troubles::cut_off_node(run, &node).await?;
        run.run_for(OUTAGE_REPORTED_SECS).await?;
    }
    let verb = if run.world().nodes[&node].is_powered() { "power-off" } else { "power-on" };
    for person in people::approvers(run) {
        run.play_line(&format!("recovery {verb} {node} by {person}")).await?;
    }
    Ok(())
}
