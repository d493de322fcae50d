//! What a person must know before approving a plan: faults of its targets, replicas that it cannot use, chosen
//! backups, and intact disks that it leaves behind. They change while the plan stays, so they are not stored in it.

use std::collections::BTreeSet;

use pitlane_model::case::Phase;
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::observed::{GuestDisk, ReplicationJob};
use pitlane_model::recovery::{DataState, GuestRestore, Outage, RestoreMethod};
use pitlane_model::text::words::{format_count, format_list};

use super::capacity::can_take_recovered_guests;
use super::chosen_backup::describe_backup_choice;
use super::facts::RecoveryFacts;
use super::storage_loss::warn_of_intact_disks;
use crate::view::DecisionView;

/// A wrong alert rule can report thousands of faults.
const NAMED_FAULTS_MAX: usize = 10;

/// Each warning is a clause without a full stop.
pub(crate) fn find_plan_warnings(guests: &[&GuestRestore], outage: &Outage, facts: &RecoveryFacts) -> Vec<Message> {
    let mut warnings = Vec::new();
    for restore in guests {
        let jobs = restore.recovery_info.replicas.iter();
        warnings.extend(jobs.filter_map(|job| describe_unusable_replica(job, restore, facts)));
        warnings.extend(describe_backup_choice(restore).map(Message::from));
        warnings.extend(warn_of_intact_disks(restore, &outage.storages));
    }
    let faults = faults_of_targets(guests, facts.view);
    let nodes: BTreeSet<&NodeName> = faults.iter().map(|fault| &fault.node).collect();
    for node in nodes {
        let names: Vec<_> = faults.iter().filter(|fault| &fault.node == node).map(ToString::to_string).collect();
        let count = format_count(names.len(), "fault");
        let named = format_list(names.iter().take(NAMED_FAULTS_MAX));
        warnings.push(message!("the target {node} has {count}: {named}"));
    }
    warnings
}

/// The known faults that would drain a target of these guests. A fault also counts between its episodes while its case
/// waits, so that a flapping sensor does not keep changing the plan's hash.
pub(crate) fn faults_of_targets(guests: &[&GuestRestore], view: &DecisionView) -> BTreeSet<FaultKey> {
    let targets: BTreeSet<_> = guests.iter().filter_map(|restore| restore.restore_plan.target.as_ref()).collect();
    let has_waiting_case = |fault: &&Fault| {
        view.state.cases.iter().any(|case| {
            matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. }) && case.faults.contains(&fault.key)
        })
    };
    let faults = view.derived.faults.iter().filter(has_waiting_case).chain(view.derived.firing_faults());
    faults
        .filter(|fault| targets.contains(&fault.key.node) && view.does_fault_drain(fault))
        .map(|fault| fault.key.clone())
        .collect()
}

/// Warns of a replica that would save data, but that the plan cannot use.
fn describe_unusable_replica(job: &ReplicationJob, restore: &GuestRestore, facts: &RecoveryFacts) -> Option<Message> {
    let plan = &restore.restore_plan;
    let is_replica_used = matches!(plan.way, RestoreMethod::Ha | RestoreMethod::Replica { .. });
    // A warning is of no use once the recovery has begun, or if an operator has reported this replica as failed.
    if is_replica_used || !restore.may_be_replanned() || restore.failed.is_avoided(&job.job) {
        return None;
    }

    let guest = restore.recovery_info.id_and_name();
    let node = job.target.as_ref()?;
    // The guest has moved to the job's target, and the job reverses only at its next run. So the job does not tell
    // which node has the replica.
    if node == &restore.recovery_info.node {
        return Some(message!("{guest} may have a replica on the node that it came from; look there with zfs list"));
    }

    let synced = job.synced?;
    let has_newer_data = match plan.data {
        DataState::AsOf(backup) => synced > backup,
        // The plan keeps the surviving disks as they are, but gives up the unrecovered ones. The replica may have them.
        DataState::Whole => !plan.unrecovered_disks.is_empty(),
        DataState::Unknown => true,
    };
    // If the replica's node can take guests, the planner has considered the replica already.
    if !has_newer_data || can_take_recovered_guests(node, facts) {
        return None;
    }

    let replicated = restore.recovery_info.setup.disks.iter().filter(|disk| disk.replicated);
    let mut local = replicated.map(GuestDisk::storage_name).filter(|name| !facts.cluster.is_storage_shared(name));
    if let Some(storage) = local.find(|name| facts.is_storage_declared_lost(node, name)) {
        return Some(message!("{guest} cannot use its replica on {node}, where storage {storage} was declared lost"));
    }
    let time = synced;
    Some(message!("{guest} has a replica from {time} on {node}, which can be used once {node} is back in service"))
}
