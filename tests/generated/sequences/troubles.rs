//! The troubles that meet work in progress. One that lasts is played with the script line that ends it.

use pitlane_model::ids::NodeName;
use pitlane_model::rules::AutomationMode;

use super::run::SequenceRun;

/// A part for each shipped policy that alerts can match.
const PARTS: [&str; 11] = [
    "FAN3",
    "ecc:A1 critical",
    "ecc:B2",
    "psu:PS2",
    "nic:bond0",
    "storage-controller:0",
    "temperature:CPU1",
    "temperature:Inlet",
    "disk:sdb",
    "bmc:BMC",
    "node-down:node",
];
const CALLS: [&str; 30] = [
    "PveFirst",
    "PveSecond",
    "PveHa",
    "PveHaRules",
    "PveVotes",
    "PveNode",
    "PveGuest",
    "PveSurvey",
    "PveMigrate",
    "PveStart",
    "HelperShow",
    "HelperMaintenance",
    "CephLook",
    "SensorRead",
    "AlarmsPoll",
    "TicketOpen",
    "WorkLook",
    "WorkBegin",
    "RestoreLook",
    "RestoreCall",
    "BmcLook",
    "BmcPower",
    "PveCancel",
    "PvePrivileges",
    "PveLayout",
    "PveInventory",
    "CephFailMgr",
    "CephNoout",
    "OkToStop",
    "TicketTell",
];

pub(super) async fn raise_alarm(run: &mut SequenceRun<'_>, node: &NodeName) -> Result<(), String> {
    // A flapping fan is confirmed at once. Its alerts arrive by webhook, but Alertmanager does not list them.
    if run.rng.roll_percent(25) {
        let flaps = format!("flaps {node} FAN4 times 3 every 2");
        return run.play_trouble(&flaps, &format!("sensor {node} FAN4 good")).await;
    }
    let part = run.pick_word(&PARTS);
    run.play_trouble(&format!("alarm {node} {part}"), &format!("clears {node} {part}")).await
}

pub(super) async fn kill_node(run: &mut SequenceRun<'_>, node: &NodeName) -> Result<(), String> {
    run.play_trouble(&format!("dies {node}"), &format!("boots {node}")).await
}

/// The node stays alive, and later rejoins without a reboot.
pub(super) async fn cut_off_node(run: &mut SequenceRun<'_>, node: &NodeName) -> Result<(), String> {
    let network = run.pick_word(&["", " corosync", " silent"]);
    run.play_trouble(&format!("cut {node}{network}"), &format!("uncut {node}")).await
}

pub(super) async fn abort_work(run: &mut SequenceRun<'_>) -> Result<(), String> {
    let state = &run.turn_snapshot().state;
    let mut lines: Vec<_> = state.cases.iter().map(|case| format!("ask by bob case {} abort later", case.id)).collect();
    lines.extend(state.outages.iter().map(|outage| format!("recovery stop {}", outage.node)));
    lines.extend(state.test_ledger.copies.first().map(|_| "restore-tests off".to_owned()));
    lines.extend(state.round.iter().map(|_| "round by bob stop".to_owned()));
    let Some(line) = run.pick_by_position(&lines) else { return Ok(()) };
    run.play_line(&line).await
}

pub(super) async fn change_mode(run: &mut SequenceRun<'_>) -> Result<(), String> {
    let mode = run.pick_word(match run.teller.rules.mode {
        AutomationMode::Observe => &["approve", "act"],
        AutomationMode::Approve => &["observe", "act"],
        AutomationMode::Act => &["observe", "approve"],
    });
    run.play_line(&format!("mode {mode}")).await
}

pub(super) async fn reload_configuration(run: &mut SequenceRun<'_>) -> Result<(), String> {
    match run.pick_word(&["hours", "restore-tests off", "schedule unconfigure"]) {
        "hours" => run.play_trouble("hours when sundays UTC sun 01:00-09:00", "hours when any").await,
        line => run.play_line(line).await,
    }
}

pub(super) async fn fail_calls(run: &mut SequenceRun<'_>, node: &NodeName) -> Result<(), String> {
    if run.rng.roll_percent(10) {
        let silence = format!("restore script unreachable on {node}");
        return run.play_trouble(&silence, &format!("restore script works on {node}")).await;
    }
    fail_one_of_calls(run, &CALLS).await
}

pub(super) async fn fail_one_of_calls(run: &mut SequenceRun<'_>, calls: &[&'static str]) -> Result<(), String> {
    let call = run.pick_word(calls);
    let how = run.pick_word(&["unreachable", "refused", "nonsense", "slow", "answer-lost"]);
    let secs = run.pick_word(&["5", "30", "120"]);
    run.play_line(&format!("spoil {call} {how} for {secs}")).await
}

pub(super) async fn fail_migration(run: &mut SequenceRun<'_>) -> Result<(), String> {
    let Some(guest) = run.pick_guest() else { return Ok(()) };
    let how = run.pick_word(&["aborted", "problems", "stuck", "stopped-at-target", "killed"]);
    run.play_line(&format!("spoil-move {guest} {how}")).await
}

pub(super) async fn fail_start(run: &mut SequenceRun<'_>, node: &NodeName) -> Result<(), String> {
    let Some(guest) = run.pick_guest() else { return Ok(()) };
    let home = run.world().origin[&guest].0.clone();
    let node = if run.world().guests[&guest].node == home { node } else { &home };
    match run.pick_word(&["start-fails", "fails-at", "hook", "hook", "hook", "hook"]) {
        "start-fails" => run.play_line(&format!("restore {guest} start-fails times 1")).await,
        "fails-at" => run.play_line(&format!("restore {guest} fails-at 40 times 1")).await,
        _ => {
            run.play_trouble(&format!("hook {guest} missing on {node}"), &format!("hook {guest} there on {node}")).await
        }
    }
}

pub(super) async fn lock_guest(run: &mut SequenceRun<'_>) -> Result<(), String> {
    let Some(guest) = run.pick_guest() else { return Ok(()) };
    if run.world().guests[&guest].lock.is_some() {
        return Ok(());
    }
    run.play_trouble(&format!("lock {guest} backup"), &format!("unlock {guest}")).await
}

pub(super) async fn crash_pitlane(run: &mut SequenceRun<'_>) -> Result<(), String> {
    let line = match run.pick_word(&["dies", "crashes", "crashes"]) {
        "dies" => format!("pitlane dies for {}", run.pick_word(&["5", "60", "400"])),
        _ => format!("pitlane crashes at point {}", 1 + run.rng.next_below(8)),
    };
    run.play_line(&line).await
}
