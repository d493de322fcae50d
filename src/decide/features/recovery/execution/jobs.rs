//! Turns a guest's steps into jobs. A node that is online gives a guest up only in a job of its own, so the steps of
//! one guest may be split between two nodes.

use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{
    GuardSettings, GuestRestore, JobPurpose, JobRun, Outage, ParkedConfig, RestoreJob, RestoreStep,
};
use pitlane_model::time::Time;

use crate::features::recovery::plan::RecoveryFacts;
use crate::features::recovery::steps::{recovery_steps, steps_to_finish_recovery};
use crate::view::Reading;

/// The steps that one node runs.
pub(super) type JobStage = (NodeName, Vec<RestoreStep>);

/// The nodes whose script the guest's recovery needs.
pub(super) fn nodes_for_recovery<'r>(restore: &'r GuestRestore, outage: &Outage) -> impl Iterator<Item = &'r NodeName> {
    let target = restore.restore_plan.target.as_ref();
    let giver = if target.is_some() { node_that_gives_guest_up(restore, outage) } else { None };
    target.into_iter().chain(giver)
}

/// The node that has the guest's file, if it has to give the guest up itself.
fn node_that_gives_guest_up<'r>(restore: &'r GuestRestore, outage: &Outage) -> Option<&'r NodeName> {
    let is_dead = outage.is_node_offline() && restore.config_node == outage.node;
    let is_target = restore.restore_plan.target.as_ref() == Some(&restore.config_node);
    (!is_dead && !is_target && !restore.execution.was_placed_by_job).then_some(&restore.config_node)
}

/// What remains to be done for the guest, given where its file is.
pub(super) fn stages_of_recovery(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> Vec<JobStage> {
    let Some(target) = &restore.restore_plan.target else { return Vec::new() };
    let listed = facts
        .view
        .cluster()
        .if_known("no job begins without a fresh guest list")
        .and_then(|cluster| cluster.guests.get(&restore.recovery_info.guest));
    let has_stale_lock = listed.is_some_and(|listed| listed.lock.is_some());

    if restore.execution.was_placed_by_job && listed.is_some_and(|listed| &listed.node == target) {
        let mut all = steps_to_finish_recovery(restore, target, outage, facts);
        // The script does not adjust a guest again that it may have started.
        if restore.execution.was_started {
            all.retain(|step| matches!(step, RestoreStep::AssertNodeOffline { .. } | RestoreStep::Start));
        }
        if has_stale_lock && let Some(at) = all.iter().position(is_giving_step) {
            all.insert(at + 1, RestoreStep::Unlock);
        }
        return vec![(target.clone(), all)];
    }

    let mut all = recovery_steps(restore, target, listed.is_some(), has_stale_lock, outage, facts);
    for step in &mut all {
        // The file of a failed attempt stays parked, so a retry needs another name.
        if let RestoreStep::ParkConfig { suffix, .. } = step
            && is_file_of_failed_attempt(restore)
        {
            *suffix = format!("{suffix}-{}", outage.execution.jobs_issued);
        }
    }

    let mut stages = match node_that_gives_guest_up(restore, outage) {
        Some(giver) if listed.is_some() => split_between_nodes(all, giver, target),
        _ => vec![(target.clone(), all)],
    };
    if restore.recovery_info.was_running || !outage.is_node_offline() {
        end_job_after_restore(&mut stages);
    }
    stages
}

/// During the restore, a storage may return with newer disks, or a node that counted as off may answer. The script sees
/// neither, and cannot cancel a recovery that runs. So the start is a job of its own, which has to pass the gate.
fn end_job_after_restore(stages: &mut Vec<JobStage>) {
    let Some((node, steps)) = stages.last_mut() else { return };
    if let Some(at) = steps.iter().position(|step| matches!(step, RestoreStep::Restore { .. })) {
        let rest = (node.clone(), steps.split_off(at + 1));
        stages.push(rest);
    }
}

/// Whether the guest's present file is that of an attempt that an operator has given up. It is not put back: that guest
/// may have run, and the script then refuses.
pub(super) fn is_file_of_failed_attempt(restore: &GuestRestore) -> bool {
    !restore.failed.is_empty() && restore.config_node != restore.recovery_info.node
}

fn is_giving_step(step: &RestoreStep) -> bool {
    matches!(step, RestoreStep::AssertStopped { .. } | RestoreStep::ParkConfig { .. } | RestoreStep::MoveConfig { .. })
}

/// The backup or replica is checked before the guest is stopped. A job remembers its backup only while it runs, so the
/// last job searches for it again.
fn split_between_nodes(mut all: Vec<RestoreStep>, giver: &NodeName, target: &NodeName) -> Vec<JobStage> {
    let rest = all.split_off(all.iter().rposition(is_giving_step).map_or(0, |last| last + 1));
    let (checks, giving): (Vec<_>, Vec<_>) = all
        .into_iter()
        .partition(|step| matches!(step, RestoreStep::FindBackup(_) | RestoreStep::AssertReplicaConsistent { .. }));
    let search = checks.iter().filter(|step| matches!(step, RestoreStep::FindBackup(_))).cloned();
    let rest = search.chain(rest).collect();
    let mut stages = vec![(target.clone(), checks), (giver.clone(), giving), (target.clone(), rest)];
    stages.retain(|(_, steps)| !steps.is_empty());
    stages
}

/// Stores the jobs, and with them the duty to put back the file that a recovery parks. They are sent afterwards.
pub(super) fn store_run(
    outage: &mut Outage,
    index: usize,
    purpose: JobPurpose,
    stages: Vec<JobStage>,
    guards: Option<&GuardSettings>,
    now: Time,
) {
    let restore = &mut outage.lines[index];
    let issued = &mut outage.execution.jobs_issued;
    let guest = restore.recovery_info.guest;
    let kind = restore.recovery_info.kind;

    let parks_own_file = purpose == JobPurpose::Recover && !is_file_of_failed_attempt(restore);
    let parked = stages.iter().flat_map(|(_, steps)| steps).find_map(|step| match step {
        RestoreStep::ParkConfig { node, suffix } if parks_own_file => Some(ParkedConfig {
            node: node.clone(),
            suffix: suffix.clone(),
            possible_replacement_node: None,
            not_before: now,
            failed_put_backs: 0,
        }),
        _ => None,
    });

    let since = outage.since.strftime("%Y%m%d%H%M%S").to_string();
    let mut jobs = stages.into_iter().map(|(node, steps)| {
        *issued += 1;
        RestoreJob {
            id: format!("recover-{since}-{guest}-{issued}"),
            node,
            guest,
            kind,
            copy: None,
            steps,
            guards: guards.cloned(),
        }
    });
    let Some(current) = jobs.next() else { return };
    let later = jobs.collect();

    restore.execution.was_started &= restore.execution.was_placed_by_job;
    restore.execution.run = Some(JobRun { purpose, since: now, current, later, earlier_steps: 0, steps_done: None });
    restore.execution.parked = parked.or(restore.execution.parked.take());
}
