//! The troubles that last through a whole stop of the cluster, or through its start. The guests that they switch off or
//! pause are created for the purpose, because the other judges expect the cluster's own guests to run.

use super::plan::EventKind;
use super::run::SequenceRun;
use super::{events, people};

const OFF_VM: u32 = 9960;
const ROUTER_VM: u32 = 9961;
const PAUSED_VM: u32 = 9962;
/// A running VM that a person may shut down for good.
pub(super) const SPARE_VM: u32 = 9963;
const STEPS_UNTIL_UPDATE_MAX: usize = 15;

pub(super) fn is_drawn(run: &SequenceRun, trouble: &str, percent: u8) -> bool {
    run.rng.feature(trouble, percent).is_some()
}

/// Returns the lines that end the troubles. `options` are those of the order that follows.
pub(super) async fn begin_stop_troubles(
    run: &mut SequenceRun<'_>,
    powered: &[String],
    options: &str,
) -> Result<Vec<String>, String> {
    let mut endings = Vec::new();
    let Some(node) = run.pick_by_position(powered) else { return Ok(endings) };
    let has_deadline = options.contains("within");
    if has_deadline && is_drawn(run, "update during the stop", 10) {
        // The update drains a node, so no guest is created beside it.
        return begin_update(run).await.map(|()| endings);
    }

    run.queue_line("shared archive kind nfs server 192.0.2.9")?;
    create_running_vm(run, SPARE_VM, &node, "")?;
    if !options.is_empty() && is_drawn(run, "router guest", 12) {
        create_running_vm(run, ROUTER_VM, &node, " onboot")?;
        run.queue_line(&format!("recovery-first {ROUTER_VM}"))?;
        run.queue_line(&format!("path needs {ROUTER_VM}"))?;
    }
    // A stop without a deadline is refused for each of the other troubles.
    if !has_deadline {
        return run.run_for(20).await.map(|()| endings);
    }

    if is_drawn(run, "paused VM", 15) {
        create_running_vm(run, PAUSED_VM, &node, "")?;
        run.queue_line(&format!("human pauses {PAUSED_VM}"))?;
    }
    if is_drawn(run, "backup during the stop", 45) {
        begin_backup_job(run, &node)?;
        endings.push("human ends backups".to_owned());
    }

    let other = run.pick_node();
    if is_drawn(run, "slow node", 20) {
        run.queue_line(&format!("slow-node {other} on"))?;
        endings.push(format!("slow-node {other} off"));
    } else if is_drawn(run, "node outside corosync", 15) {
        run.queue_line(&format!("cut {other} corosync"))?;
        endings.push(format!("uncut {other}"));
    }
    run.run_for(20).await?;
    Ok(endings)
}

fn create_running_vm(run: &mut SequenceRun, id: u32, node: &str, options: &str) -> Result<(), String> {
    run.queue_line(&format!("human creates {id} on {node}{options}"))?;
    run.queue_line(&format!("human starts {id}"))
}

fn begin_backup_job(run: &mut SequenceRun, node: &str) -> Result<(), String> {
    if is_drawn(run, "helper without backup-stop", 25) {
        run.queue_line("helper-lacks-backup-stop")?;
    }
    run.queue_line(&format!("human creates {OFF_VM} on {node}"))?;

    let mut guests: Vec<u32> = run.world().guests.keys().map(|id| id.0).collect();
    guests.retain(|id| is_drawn(run, &format!("backup of {id}"), 50));
    let position = if run.rng.roll_percent(60) { 0 } else { guests.len() };
    guests.insert(position, OFF_VM);

    let secs = run.pick_word(&["45", "900", "900"]);
    let guests: Vec<String> = guests.iter().map(u32::to_string).collect();
    run.queue_line(&format!("backup-job {secs} of {}", guests.join(" ")))
}

/// Gives up after a while, because the cluster may not allow an update.
async fn begin_update(run: &mut SequenceRun<'_>) -> Result<(), String> {
    run.queue_line("system all works for 200")?;
    events::play_event(run, EventKind::Update).await?;
    for _ in 0..STEPS_UNTIL_UPDATE_MAX {
        if run.world().nodes.values().any(|node| node.system.is_installing()) {
            break;
        }
        people::do_what_pitlane_asks(run).await?;
        run.run_for(20).await?;
    }
    run.queue_line("system all works for 20")
}

/// Returns the lines that end the troubles.
pub(super) fn begin_start_troubles(run: &mut SequenceRun) -> Result<Vec<&'static str>, String> {
    let mut endings = Vec::new();
    if run.world().served.storages.contains_key("archive") && is_drawn(run, "storage stays off", 20) {
        run.queue_line("share archive is off")?;
        if is_drawn(run, "storage list hangs", 60) {
            run.queue_line("share archive hangs the list")?;
        }
        endings.push("share archive is on");
    }

    if run.world().ceph.is_some() && is_drawn(run, "inactive PG", 15) {
        run.queue_line("one-pg is inactive")?;
        endings.push("one-pg is active");
    }
    Ok(endings)
}
