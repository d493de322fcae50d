//! Decides which guests pitlane can bring back, and keeps each approval tied to the plan that was shown.

use pitlane_model::ids::{GuestId, PlanHash};
use pitlane_model::message::{Message, message};
use pitlane_model::observed::{ClusterSnapshot, Guest, PowerState, storage_name_of_volume};
use pitlane_model::recovery::{ExecutionEvent, GuestRestore, Outage, RestoreJob, RestoreMethod, RestoreStep};
use pitlane_model::state::TurnDecision;

use super::jobs::{is_file_of_failed_attempt, nodes_for_recovery};
use super::notices::record_execution_event;
use super::put_back::{is_half_restored, is_kept_from_its_file};
use super::scripts::is_script_missing;
use crate::features::recovery::plan::{
    RecoveryCapacity, RecoveryFacts, describe_newer_disks, faults_of_targets, is_waiting_for_backups, read_jobs_of,
    why_script_is_not_used,
};
use crate::gate::{Intent, ScriptPurpose, find_known_target_refusal};
use crate::rules::approval::ApprovalRule;
use crate::rules::capacity::last_listed_guest;
use crate::rules::node_off::{
    ensure_no_former_node_runs_guest, ensure_node_is_silent, ensure_not_restored_under_other_id,
    name_of_source_proving_power_off,
};
use crate::view::{LastReading, Reading};

#[derive(Debug, PartialEq, Eq)]
pub(super) enum RecoveredBy {
    Script,
    /// With the reason why the script cannot do it.
    Person(String),
    /// The guest is back or stays where it is, or HA or a person is at work on it.
    Others,
}

pub(super) fn who_recovers(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> RecoveredBy {
    if !restore.progress.is_open() || !outage.affects_guest(&restore.recovery_info) {
        return RecoveredBy::Others;
    }
    if restore.restore_plan.way == RestoreMethod::Ha {
        return RecoveredBy::Others;
    }

    let cluster = facts.view.seen.pve.first.last_known("no job begins without a fresh guest list");
    let listed = cluster.and_then(|cluster| cluster.guests.get(&restore.recovery_info.guest));

    // Somebody else is at work on a guest that has left or runs, unless a job of pitlane explains that.
    let has_left = listed.is_some_and(|guest| guest.node != restore.config_node || is_half_restored(guest));
    let is_running = restore.progress.running_since().is_some();
    if (has_left || is_running) && !has_job_moved_or_parked_file(restore) {
        return RecoveredBy::Others;
    }

    match ensure_script_can_recover(restore, listed, cluster, outage, facts) {
        Ok(()) => RecoveredBy::Script,
        Err(why) => RecoveredBy::Person(why),
    }
}

fn has_job_moved_or_parked_file(restore: &GuestRestore) -> bool {
    restore.execution.was_placed_by_job || restore.execution.parked.is_some()
}

/// The error is the first reason why a person has to recover the guest.
fn ensure_script_can_recover(
    restore: &GuestRestore,
    listed: Option<&Guest>,
    cluster: Option<&ClusterSnapshot>,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Result<(), String> {
    let execution = &restore.execution;

    if listed.is_some_and(|guest| guest.ha) {
        return Err("HA manages it, and pitlane never moves a guest of HA".to_owned());
    }
    ensure_no_other_copy(restore, outage, facts)?;
    ensure_plan_can_be_followed(restore)?;

    // The guest's configuration file must be within reach.
    if let Some(guest) = listed {
        let is_on_offline_node = cluster.is_some_and(|cluster| !cluster.is_online(&guest.node));
        if is_on_offline_node && guest.node != outage.node && execution.parked.is_none() {
            return Err(format!("it is on {}, which is offline too; see the plan of that node", guest.node));
        }
        if is_kept_from_its_file(restore, guest, facts.view.now) {
            return Err(format!(
                "its own file is parked, and a guest on {} that pitlane leaves alone has its ID",
                guest.node
            ));
        }
    }

    ensure_scripts_are_usable(restore, outage, facts)?;

    // The script does not clean up what is left from before.
    if listed.is_some_and(|guest| guest.lock.as_deref() == Some("migrate")) {
        return Err("it was being migrated, and a part of it may be left on the other node".to_owned());
    }
    let lacks_own_config = listed.is_none() || is_file_of_failed_attempt(restore);
    if lacks_own_config && !restore.is_from_backup() && execution.parked.is_none() {
        return Err("an earlier attempt has moved its own configuration file".to_owned());
    }
    if !execution.was_placed_by_job
        && let Some(volume) = cloudinit_drive_in_the_way(restore, facts)
    {
        return Err(format!(
            "its cloud-init drive {volume} has to be freed before the restore, and pitlane removes no volume"
        ));
    }

    if let Some(why) = why_arrived_guest_may_not_start(restore, outage, facts) {
        return Err(why);
    }
    Ok(())
}

/// Checks that the guest does not exist elsewhere: as a process, under another ID, or on newer disks.
fn ensure_no_other_copy(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> Result<(), String> {
    let guest = restore.recovery_info.guest;
    if let Err(wait) = ensure_no_former_node_runs_guest(guest, &outage.node, facts.view) {
        return Err(format!("an earlier node may still run it: {wait}"));
    }
    if let Err(copy) = ensure_not_restored_under_other_id(restore, outage, facts.view) {
        return Err(copy.to_string());
    }
    if !has_job_moved_or_parked_file(restore)
        && let Some(advice) = describe_newer_disks(guest, &outage.node, facts.view)
    {
        return Err(advice);
    }
    Ok(())
}

fn ensure_plan_can_be_followed(restore: &GuestRestore) -> Result<(), String> {
    let plan = &restore.restore_plan;
    if let RestoreMethod::None { why } = &plan.way {
        return Err(why.clone());
    }
    if let Some(obstacle) = &plan.obstacle {
        return Err(obstacle.clone());
    }
    if plan.is_overbooked {
        return Err(
            "its disks are larger than the free space; paste its commands if you know that its data fit".to_owned()
        );
    }
    if plan.target.is_none() {
        return Err("it has no target".to_owned());
    }
    Ok(())
}

/// Checks `pitlane-restore` on the nodes that the recovery needs.
fn ensure_scripts_are_usable(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> Result<(), String> {
    if let Some(node) = nodes_for_recovery(restore, outage).find(|node| is_script_missing(node, facts.view)) {
        return Err(format!("pitlane-restore is not installed on {node}"));
    }

    let has_limited_key = nodes_for_recovery(restore, outage).any(|node| {
        read_jobs_of(node, facts.view)
            .is_known_and("no job is sent to a node that does not answer", |reading| reading.tests_only)
    });
    if has_limited_key {
        return Err("the key of pitlane-restore is limited to restore tests".to_owned());
    }
    Ok(())
}

/// A guest that has reached its target is not planned again, so only the gate notices that the target no longer fits.
pub(super) fn why_arrived_guest_may_not_start(
    restore: &GuestRestore,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Option<String> {
    let info = &restore.recovery_info;
    if !restore.execution.was_placed_by_job || restore.execution.failure.is_some() || !info.was_running {
        return None;
    }
    let listed = last_listed_guest(info.guest, facts.view)?;
    if listed.power == PowerState::Running || !facts.nodes.get(&listed.node)?.online {
        return None;
    }

    let start = RestoreJob {
        id: String::new(),
        node: listed.node.clone(),
        guest: info.guest,
        kind: info.kind,
        copy: None,
        steps: vec![RestoreStep::Start],
        guards: None,
    };
    let intent = Intent::of_restore_job(&start, ScriptPurpose::Recover(outage, restore));
    let refusal = find_known_target_refusal(&intent, facts.view)?;
    Some(format!("it is on {}, and may not start there: {refusal}", listed.node))
}

/// An approval does not cover the start on a target that has begun to fail since, if a sound node has room.
pub(super) fn why_start_needs_new_approval(
    restore: &GuestRestore,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Option<String> {
    let view = facts.view;
    let run = restore.execution.run.as_ref()?;
    let target = &run.current.node;
    if !restore.execution.was_placed_by_job || !run.current.steps.iter().any(|step| matches!(step, RestoreStep::Start))
    {
        return None;
    }
    // An approval that is newer than the run is for other guests.
    let approved_at = outage.execution.approvals.iter().rev().find(|approval| approval.at <= run.since)?.at;
    let fault = view.derived.firing_faults().find(|fault| {
        let mut firing = fault.episodes.iter().filter(|episode| episode.is_firing());
        &fault.key.node == target
            && view.does_fault_drain(fault)
            && firing.all(|episode| episode.received_at > approved_at)
    })?;
    let has_sound_node =
        RecoveryCapacity::new(facts).has_better_target(&restore.recovery_info, &restore.restore_plan, target);
    has_sound_node.then(|| format!("it is on {target}, and {} began to fail after the approval", fault.key))
}

fn cloudinit_drive_in_the_way<'r>(restore: &'r GuestRestore, facts: &RecoveryFacts) -> Option<&'r String> {
    let RestoreMethod::Restore { to, .. } = &restore.restore_plan.way else { return None };
    let (_, volume) = restore.recovery_info.setup.cloudinit.as_ref()?;
    (storage_name_of_volume(volume) == to.as_str() && facts.cluster.is_storage_shared(to)).then_some(volume)
}

/// The guests that the script could bring back and that are not approved.
pub(super) fn guests_awaiting_approval<'o>(outage: &'o Outage, facts: &RecoveryFacts) -> Vec<&'o GuestRestore> {
    let awaits = |restore: &&GuestRestore| {
        restore.execution.approved.is_none() && who_recovers(restore, outage, facts) == RecoveredBy::Script
    };
    outage.lines.iter().filter(awaits).collect()
}

/// Checks that a plan of this outage can be approved now.
pub(super) fn ensure_approvable(outage: &Outage, facts: &RecoveryFacts) -> Result<(), Message> {
    let view = facts.view;
    let node = &outage.node;
    if let Some(why) = why_script_is_not_used(view) {
        return Err(why.to_owned());
    }
    view.cluster().map_err(|wait| wait.message())?;
    if outage.is_node_offline() {
        ensure_node_is_silent(node, view).map_err(|wait| message!("{wait}; {}", wait.remedy()))?;
    }
    if !outage.is_cause_present() {
        Err(message!("{node} works again, so its guests stay there"))
    } else if outage.is_node_offline() && name_of_source_proving_power_off(outage, view).is_none() {
        Err(message!("there is no evidence that {node} is off; [pitlane recovery {node}] says how to provide it"))
    } else if outage.lines.iter().any(|restore| is_waiting_for_backups(restore, outage, facts)) {
        Err(message!("the backups are being read again, which usually takes seconds"))
    } else {
        Ok(())
    }
}

/// The hash covers the faults of the targets, so that nobody approves one that the plan did not show.
pub(super) fn hash_of_offer(outage: &Outage, guests: &[&GuestRestore], facts: &RecoveryFacts) -> PlanHash {
    outage.approval_hash_with_faults(guests, &faults_of_targets(guests, facts.view))
}

pub(super) fn guest_ids(guests: &[&GuestRestore]) -> Vec<GuestId> {
    guests.iter().map(|restore| restore.recovery_info.guest).collect()
}

/// Withdraws the guest's approval if the script cannot or need not recover it, if its plan has changed, or if
/// the policy has come to require a second person.
pub(super) fn withdraw_outdated_approval(
    outage: &mut Outage,
    index: usize,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let restore = &outage.lines[index];
    let Some(approved) = &restore.execution.approved else { return };
    let is_begun = restore.execution.run.is_some() || restore.execution.finished_at.is_some();
    // While the backups are read again, the plan is provisional and may well come out the same.
    if is_begun || is_waiting_for_backups(restore, outage, facts) {
        return;
    }

    let lacks_second_person = restore.execution.is_queued()
        && restore.execution.has_single_approver
        && ApprovalRule::for_recovery(&outage.node, facts.view).needs_second_person;
    match who_recovers(restore, outage, facts) {
        RecoveredBy::Script if !lacks_second_person && approved.has_same_effect_as(&restore.restore_plan) => return,
        RecoveredBy::Script | RecoveredBy::Others => {}
        RecoveredBy::Person(why) => {
            let guest = restore.recovery_info.guest;
            let name = restore.recovery_info.name.clone();
            record_execution_event(outage, ExecutionEvent::LeftToPerson { guest, name, why }, facts, decision);
        }
    }

    outage.lines[index].execution.withdraw_approval();
}

/// Pages if guests need an approval after one was given, because operators then assume that pitlane does the rest.
pub(super) fn announce_further_offer(outage: &mut Outage, facts: &RecoveryFacts, decision: &mut TurnDecision) {
    if outage.execution.approvals.is_empty() || ensure_approvable(outage, facts).is_err() {
        return;
    }
    let waiting = guests_awaiting_approval(outage, facts);
    if waiting.iter().all(|restore| restore.execution.is_offer_announced) {
        return;
    }
    let hash = hash_of_offer(outage, &waiting, facts);
    let guests = guest_ids(&waiting);
    for restore in outage.lines.iter_mut().filter(|restore| guests.contains(&restore.recovery_info.guest)) {
        restore.execution.is_offer_announced = true;
    }
    record_execution_event(outage, ExecutionEvent::ApprovalNeeded { hash, guests }, facts, decision);
}
