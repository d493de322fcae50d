//! Power supplies, fans and disks that fail between the other events, and are replaced while their node runs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::observed::PartKind;
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::Wait;
use pitlane_sim::SimCluster;
use pitlane_stories::harness::StoryRunner;

use super::run::SequenceRun;
use super::{SequenceFindings, SequenceProperty};
use crate::clusters::cluster::GeneratedCluster;
use crate::random::RandomStream;

pub(super) const FEATURE: &str = "parts in place";
const SETUP: &str = "bmc\nmonitor proxmox bmc\nalertmanagers 1\nshort-waits";
/// The monitor reads a server with such a repair every half minute, and a turn follows within ten seconds.
const RED_WITHIN: Duration = Duration::from_secs(45);
/// Two cases may name each other until each has had a turn with new readings.
const MUTUAL_WAIT_MAX: Duration = Duration::from_secs(120);
const CONFIRMED_WITHIN_SECS: u64 = 260;

/// Returns whether the sequence has these repairs. Without the monitor, a site drains for a power supply.
pub(super) fn draw_parts(rng: &RandomStream, cluster: &mut GeneratedCluster) -> bool {
    let is_drawn = std::env::var_os("PITLANE_PARTS").is_some() || rng.feature(FEATURE, 25).is_some();
    let larger = cluster.with_lines(if is_drawn { SETUP } else { "action drain for psu" });
    larger.map(|larger| *cluster = larger).is_some() && is_drawn
}

/// Breaks a part now and then. It prefers a second one in a server that is being repaired.
pub(super) async fn break_part(run: &mut SequenceRun<'_>) -> Result<(), String> {
    let mut rng = run.rng.stream(FEATURE);
    if !rng.roll_percent(45) {
        return Ok(());
    }

    let turn = run.turn_snapshot();
    let in_repair = turn.state.cases.iter().find(|case| case.is_changing_part_without_flags());
    let nodes: Vec<NodeName> = run.world().nodes.keys().cloned().collect();
    let (node, kind) = match in_repair.filter(|_| rng.roll_percent(60)) {
        Some(case) => (case.node.clone(), case.in_place_kind().unwrap_or_default()),
        None => (rng.pick_one(&nodes), rng.pick_one(&[InPlaceKind::PowerSupply, InPlaceKind::Fan, InPlaceKind::Disk])),
    };

    match kind {
        InPlaceKind::Disk => break_boot_disk(run, &node, &mut rng).await?,
        _ => {
            let part = match kind {
                InPlaceKind::Fan => rng.pick_one(&["fan FAN1", "fan FAN2", "temperature CPU1"]),
                _ => rng.pick_one(&["psu PS1", "psu PS2"]),
            };
            let health = rng.pick_one(&["critical", "critical", "warning", "absent"]);
            run.play_trouble(&format!("hardware {node} {part} {health}"), &format!("hardware {node} {part} good"))
                .await?;
        }
    }

    run.run_for(rng.pick_one(&[60, CONFIRMED_WITHIN_SECS, CONFIRMED_WITHIN_SECS])).await?;
    approve_repairs(run).await?;
    run.run_for(20).await
}

async fn break_boot_disk(run: &mut SequenceRun<'_>, node: &NodeName, rng: &mut RandomStream) -> Result<(), String> {
    let pool = run.world().machines[node].disk_health.zfs_pools.get("rpool").cloned();
    let Some(pool) = pool else {
        run.queue_line(&format!("hardware {node} disk {node}-B1 arrives as /dev/sdv"))?;
        run.queue_line(&format!("hardware {node} disk {node}-B2 arrives as /dev/sdw"))?;
        run.play_line(&format!("hardware {node} boots-from sdv sdw")).await?;
        run.run_for(70).await?;
        return run
            .play_line(&format!(
                "hardware {node} {}",
                rng.pick_one(&["disk sdv fails", "zfs faults sdv"]).replace("sdv", &format!("{node}-B1"))
            ))
            .await;
    };
    run.play_line(&format!("hardware {node} zfs faults {}", rng.pick_one(&pool.members).serial)).await
}

async fn approve_repairs(run: &mut SequenceRun<'_>) -> Result<(), String> {
    for case in &run.turn_snapshot().state.cases {
        if case.offered_repair_in_place().is_some() {
            run.play_line(&format!("ask by alice case {} approve in-place", case.id)).await?;
        } else if let Some(hash) = case.approvable_plan().filter(|_| case.in_place.is_some()) {
            run.play_line(&format!("ask by alice case {} approve {}", case.id, hash.short_form())).await?;
        }
    }
    Ok(())
}

/// The operator runs the commands that are shown, and technicians swap what their sheet frees.
pub(super) async fn follow_repairs(run: &mut SequenceRun<'_>) -> Result<(), String> {
    if run.turn_snapshot().state.cases.iter().any(|case| matches!(case.wait, Some(Wait::DiskStep(_)))) {
        run.play_line("operator takes-a-step").await?;
    }
    for case in &run.turn_snapshot().state.cases {
        let is_free = run.turn_snapshot().pull_clearance_time_or_refusal(case.id, run.teller.now());
        if case.owed.work_order.is_some() && is_free.is_some_and(|answer| answer.is_ok()) {
            run.play_line(&format!("technician swaps {} if-green", case.node)).await?;
        }
        let has_failed_once = case.owed.work_order.as_ref().is_some_and(|order| order.round > 1);
        if has_failed_once || (matches!(case.phase, Phase::HandedOver { .. }) && !case.keeps_server_running()) {
            replace_bad_boot_disks(run, &case.node).await?;
            swap_replaced_boot_disk(run, &case.node).await?;
        }
    }
    Ok(())
}

/// In a server without guests, or after a repair that did not help, people do without printed steps.
async fn replace_bad_boot_disks(run: &mut SequenceRun<'_>, node: &NodeName) -> Result<(), String> {
    let Some(pool) = run.world().machines[node].disk_health.zfs_pools.get("rpool").cloned() else { return Ok(()) };
    for member in pool.members {
        let old = run.world().find_disk(node, &member.serial).cloned().unwrap_or_default();
        if member.state.is_in_use() && old.good != Some(false) {
            continue;
        }

        if old.serial.is_some() {
            run.queue_line(&format!("hardware {node} disk {} vanishes", member.serial))?;
        }
        let new = format!("{}X", member.serial);
        let path = old.path.as_deref().unwrap_or("/dev/sdu");
        run.queue_line(&format!("hardware {node} disk {new} arrives as {path}"))?;
        run.play_line(&format!("hardware {node} zfs replaces {} by {new} in 30", member.serial)).await?;
    }
    Ok(())
}

/// The pool may have got its new member while the old disk stayed in. That disk's alert fires until it is swapped.
async fn swap_replaced_boot_disk(run: &mut SequenceRun<'_>, node: &NodeName) -> Result<(), String> {
    let serial = format!("{node}-B1");
    let is_failing = run.world().find_disk(node, &serial).is_some_and(|disk| disk.good == Some(false));
    let pool = run.world().machines[node].disk_health.zfs_pools.get("rpool").cloned();
    if is_failing && pool.is_some_and(|pool| pool.members.iter().all(|member| member.serial != serial)) {
        run.queue_line(&format!("hardware {node} disk {serial} vanishes"))?;
        run.play_line(&format!("hardware {node} disk {serial}X arrives as /dev/sdv")).await?;
    }
    Ok(())
}

/// Since when each case has been wrong without a break.
#[derive(Default)]
pub(super) struct PartWatch(BTreeMap<(SequenceProperty, CaseId), Time>);

impl PartWatch {
    pub(super) fn judge_turn(&mut self, teller: &StoryRunner, findings: &mut SequenceFindings) {
        let now = teller.now();
        let turn = teller.reconciler.subscribe_snapshots().borrow().clone();
        let cases = &turn.state.cases;
        let earlier = std::mem::take(&mut self.0);
        let mut judge = |property, case: &Case, is_wrong: bool, limit| {
            let since = earlier.get(&(property, case.id)).copied().unwrap_or(now);
            let describe = || format!("case {} of {}, which waits for {:?}", case.id, case.node, case.wait);
            findings.record_check(property, !is_wrong || age_at(now, since) < limit, describe);
            self.0.extend(is_wrong.then_some(((property, case.id), since)));
        };

        for case in cases.iter().filter(|case| case.is_changing_part_without_flags()) {
            let is_free = turn.pull_clearance_time_or_refusal(case.id, now).is_some_and(|answer| answer.is_ok());
            if is_last_of_its_kind(case, &teller.ports.lock_cluster()) {
                judge(SequenceProperty::LastPartStaysIn, case, is_free, RED_WITHIN);
            }
        }
        for case in cases {
            let mut awaited = list_awaited_cases(case, cases);
            // A node that is off or cut off counts as out, whatever its case does.
            awaited.retain(|other| teller.ports.lock_cluster().has_quorum(&other.node));
            let is_mutual =
                awaited.iter().any(|other| list_awaited_cases(other, cases).iter().any(|it| it.id == case.id));
            let waits_for_part =
                awaited.iter().any(|other| other.is_changing_part_without_flags() && is_in_service(other, teller));
            if cases.len() > 1 {
                judge(SequenceProperty::NoCaseWaitsInVain, case, is_mutual || waits_for_part, MUTUAL_WAIT_MAX);
            }
        }
    }
}

fn is_in_service(case: &Case, teller: &StoryRunner) -> bool {
    !teller.reconciler.subscribe_snapshots().borrow().display.out_causes.contains_key(&case.node)
}

/// The cases of the nodes that a budget of this case names.
fn list_awaited_cases<'a>(case: &Case, cases: &'a [Case]) -> Vec<&'a Case> {
    let reasons = case.wait.iter().flat_map(Wait::reasons_naming_other_nodes);
    let words: BTreeSet<String> = reasons
        .flat_map(|wait| wait.to_string().split(|c: char| !c.is_alphanumeric()).map(str::to_owned).collect::<Vec<_>>())
        .collect();
    cases.iter().filter(|other| other.node != case.node && words.contains(other.node.as_str())).collect()
}

/// Whether another part that has to stand in for the case's part is not sound.
fn is_last_of_its_kind(case: &Case, world: &SimCluster) -> bool {
    let Some((kind, part)) = case.in_place.as_ref().and_then(|repair| Some((repair.kind, repair.part.as_ref()?)))
    else {
        return false;
    };
    let machine = &world.machines[&case.node];
    if let Some(pool) = &part.pool {
        let mut members = machine.disk_health.zfs_pools[pool].members.iter();
        return !members.any(|member| Some(&member.serial) != part.serial.as_ref() && member.state.is_in_use());
    }

    let kind = if kind == InPlaceKind::Fan { PartKind::Fan } else { PartKind::PowerSupply };
    let mut parts = machine.bmc.iter().flat_map(|bmc| &bmc.parts.parts);
    !parts.any(|(key, other)| key.kind == kind && key.slot != part.name && other.good == Some(true))
}
