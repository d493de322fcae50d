//! Decides which guests pitlane can bring back, and keeps each approval tied to the plan that was shown.

use pitlane_model::ids::{GuestId, PlanHash};
use pitlane_model::message::{Message, message};
use pitlane_model::observed::{PowerState, storage_name_of_volume};
use pitlane_model::recovery::{ExecutionEvent, GuestRestore, Outage, RestoreJob, RestoreMethod, RestoreStep};
use pitlane_model::state::TurnDecision;

use super::jobs::{is_file_of_failed_attempt, nodes_for_recovery};
use super::notices::record_execution_event;
use super::older_script::why_script_is_too_old;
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
    let recovery_info = &restore.recovery_info;
    let plan = &restore.restore_plan;
    let execution = &restore.execution;
    let cluster = facts.view.seen.pve.first.last_known("no job begins without a fresh guest list");
    let listed = cluster.and_then(|cluster| cluster.guests.get(&recovery_info.guest));
    // If a job of pitlane has moved the guest or parked its file, its leaving is no sign of somebody else's work.
    let is_ours = execution.was_placed_by_job || execution.parked.is_some();
    let has_left = listed.is_some_and(|row| row.node != restore.config_node || is_half_restored(row));
    let is_ha = listed.is_some_and(|row| row.ha);
    if !restore.progress.is_open()
        || !outage.affects_guest(recovery_info)
        || plan.way == RestoreMethod::Ha
        || (!is_ours && (has_left || restore.progress.running_since().is_some()))
    {
        return RecoveredBy::Others;
    }
    let on_offline_node = listed.filter(|row| {
        row.node != outage.node && execution.parked.is_none() && cluster.is_some_and(|all| !all.is_online(&row.node))
    });
    let without_script = nodes_for_recovery(restore, outage).find(|node| is_script_missing(node, facts.view));
    let has_limited_key = nodes_for_recovery(restore, outage).any(|node| {
        read_jobs_of(node, facts.view)
            .is_known_and("no job is sent to a node that does not answer", |reading| reading.tests_only)
    });
    let has_other_config = listed.is_none() || is_file_of_failed_attempt(restore);
    let former_node_wait = ensure_no_former_node_runs_guest(recovery_info.guest, &outage.node, facts.view).err();
    let newer_disks = describe_newer_disks(recovery_info.guest, &outage.node, facts.view);
    RecoveredBy::Person(if is_ha {
        "HA manages it, and pitlane never moves a guest of HA".to_owned()
    } else if let Some(wait) = former_node_wait {
        format!("an earlier node may still run it: {wait}")
    } else if let Err(copy) = ensure_not_restored_under_other_id(restore, outage, facts.view) {
        copy.to_string()
    } else if !is_ours && let Some(advice) = newer_disks {
        advice
    } else if let RestoreMethod::None { why } = &plan.way {
        why.clone()
    } else if let Some(obstacle) = &plan.obstacle {
        obstacle.clone()
    } else if plan.is_overbooked {
        "its disks are larger than the free space; paste its commands if you know that its data fit".to_owned()
    } else if plan.target.is_none() {
        "it has no target".to_owned()
    } else if let Some(row) = on_offline_node {
        format!("it is on {}, which is offline too; see the plan of that node", row.node)
    } else if let Some(row) = listed.filter(|row| is_kept_from_its_file(restore, row, facts.view.now)) {
        format!("its own file is parked, and a guest on {} that pitlane leaves alone has its ID", row.node)
    } else if let Some(node) = without_script {
        format!("pitlane-restore is not installed on {node}")
    } else if has_limited_key {
        "the key of pitlane-restore is limited to restore tests".to_owned()
    } else if let Some(why) = why_script_is_too_old(restore, facts.view) {
        why
    } else if listed.is_some_and(|row| row.lock.as_deref() == Some("migrate")) {
        "it was being migrated, and a part of it may be left on the other node".to_owned()
    } else if has_other_config && !restore.is_from_backup() && execution.parked.is_none() {
        "an earlier attempt has moved its own configuration file".to_owned()
    } else if !execution.was_placed_by_job
        && let Some(volume) = cloudinit_drive_in_the_way(restore, facts)
    {
        format!("its cloud-init drive {volume} has to be freed before the restore, and pitlane removes no volume")
    } else if let Some(why) = why_arrived_guest_may_not_start(restore, outage, facts) {
        why
    } else {
        return RecoveredBy::Script;
    })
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
