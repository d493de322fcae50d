//! Follows each guest's jobs from the first call to their result.

use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::recovery::{
    BackupStorageWait, ExecutionEvent, GuestRestore, JobFailure, JobPurpose, JobRun, Outage, OutsideCause,
    RestoreJobState, RestoreJobStatus, RestoreRefusal, RestoreStep,
};
use pitlane_model::state::TurnDecision;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::time::{Time, age_at, time_after};
use pitlane_model::wait::Wait;

use super::changed_disks::replan_from_real_file;
use super::notices::record_execution_event;
use super::offer::{why_arrived_guest_may_not_start, why_start_needs_new_approval};
use super::put_back::{end_put_back, is_half_restored};
use super::scripts::{
    RestoreJobProgress, begin_or_cancel_job, describe_forgotten_job, follow_restore_job, has_been_silent_for_long,
    is_script_missing, lost_status, may_send_jobs,
};
use crate::features::recovery::plan::{RecoveryFacts, failed_target};
use crate::gate::{ClearedActions, Intent, ScriptPurpose, check_intent, is_refusal_final};
use crate::rules::node_jobs::{JobHistory, JobLimits, JobProgress, UnlistedJob};
use crate::rules::node_off::may_run_recovery_commands;
use crate::view::DecisionView;

/// A guest that was started and is not listed as running after this time has stopped again.
const RUNS_WITHIN: Duration = Duration::from_secs(120);
/// The most lines of a failed job's log that are stored.
const FAILURE_LINES_MAX: usize = 10;
const STORAGE_RETRY_AFTER: Duration = Duration::from_secs(30);
/// A connection that breaks again and again would fill the target with the volumes of unfinished restores.
const BROKEN_RESTORES_MAX: u32 = 2;

pub(super) fn track_guest(
    outage: &mut Outage,
    index: usize,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let now = facts.view.now;
    let status = outage.lines[index].execution.run.as_ref().and_then(|run| status_of(run, outage, cluster, facts.view));
    let is_cancelled = status.as_ref().is_some_and(|status| status.state == RestoreJobState::Cancelled);
    let why_cancelled = if is_cancelled { why_job_was_cancelled(&outage.lines[index], outage, facts) } else { None };

    let restore = &mut outage.lines[index];
    let mut event = match &status {
        Some(status) => apply_status(restore, status, now),
        None => fail_if_started_guest_stopped(restore, now),
    };

    event = replan_from_real_file(restore, status.as_ref(), facts).or(event);
    if let Some(ExecutionEvent::CalledOff { why, .. }) = &mut event
        && let Some(cause) = why_cancelled
    {
        *why = cause;
    }
    if let Some(ExecutionEvent::CalledOff { why, .. }) = &mut event
        && outage.affects_guest(&outage.lines[index].recovery_info)
        && let Some(refusal) = why_arrived_guest_may_not_start(&outage.lines[index], outage, facts)
    {
        *why = refusal;
    }

    let left_off = event.as_ref().zip(status.as_ref());
    let left_off =
        left_off.and_then(|(event, status)| report_guest_left_off(event, status, &outage.lines[index], outage));
    for event in event.into_iter().chain(left_off) {
        record_execution_event(outage, event, facts, decision);
    }
}

fn why_job_was_cancelled(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> Option<String> {
    let job = &restore.execution.run.as_ref()?.current;
    let node = &outage.node;
    if !outage.affects_guest(&restore.recovery_info) {
        let was_offline = job.steps.iter().any(|step| matches!(step, RestoreStep::AssertNodeOffline { .. }));
        Some(if was_offline { format!("{node} is online") } else { format!("its storage on {node} works again") })
    } else if !restore.progress.is_open() {
        None
    } else if restore.execution.approved.is_none() {
        Some("its approval was withdrawn".to_owned())
    } else if let Some(why) = why_start_needs_new_approval(restore, outage, facts) {
        Some(why)
    } else {
        let intent = Intent::of_restore_job(job, ScriptPurpose::Recover(outage, restore));
        check_intent(&intent, facts.view).err().filter(is_refusal_final).map(|refusal| refusal.to_string())
    }
}

/// Once the cause of the outage is gone, no plan starts a guest that pitlane's last job has left stopped.
fn report_guest_left_off(
    event: &ExecutionEvent,
    status: &RestoreJobStatus,
    restore: &GuestRestore,
    outage: &Outage,
) -> Option<ExecutionEvent> {
    let recovery_info = &restore.recovery_info;
    let execution = &restore.execution;
    let is_down = recovery_info.was_running && restore.progress.is_open() && restore.progress.running_since().is_none();
    if !is_down || outage.affects_guest(recovery_info) {
        return None;
    }
    let why = match event {
        ExecutionEvent::FilePutBack { started: false, to, .. } if status.state == RestoreJobState::Succeeded => {
            format!("it has to be started on {to}")
        }
        ExecutionEvent::FilePutBack { started: false, to, .. } => {
            format!("it did not start on {to}: {}", describe_cause(status))
        }
        ExecutionEvent::CalledOff { .. } if execution.was_placed_by_job && execution.parked.is_none() => {
            format!("it was moved to {}, and has not been started", restore.restore_plan.target.as_ref()?)
        }
        _ => return None,
    };
    Some(ExecutionEvent::LeftToPerson { guest: recovery_info.guest, name: recovery_info.name.clone(), why })
}

/// The current job's status, which is `Lost` if its node cannot ever report it. `None` if it is unknown.
fn status_of(
    run: &JobRun,
    outage: &Outage,
    cluster: &ClusterSnapshot,
    view: &DecisionView,
) -> Option<RestoreJobStatus> {
    let job = &run.current;
    let node = &run.current.node;
    let on_node = cluster.guests.get(&job.guest).filter(|row| &row.node == node);
    let restore_step = job.steps.iter().position(|step| matches!(step, RestoreStep::Restore { .. }));
    let interrupted_restore = if on_node.is_some_and(is_half_restored) { restore_step } else { None };
    let is_settled = outage.find_restore(job.guest).is_some_and(|restore| restore.recovered_at().is_some());

    let reason = match follow_current_job(run, view) {
        JobProgress::Running(status) | JobProgress::Ended(status) => return Some(status.clone()),
        JobProgress::Unlisted(UnlistedJob::Forgotten) => describe_forgotten_job(job),
        JobProgress::Unread(why) if is_script_missing(node, view) => why.to_string(),
        JobProgress::Unread(_) if !has_been_silent_for_long(node, outage, view.now) => return None,
        JobProgress::Unread(why) if is_settled => why.to_string(),
        // Putting the file back would take the guest's ID from the plan of that node.
        JobProgress::Unread(_)
            if on_node.is_none() && failed_target(outage.find_restore(job.guest)?, outage, view).is_some() =>
        {
            return None;
        }
        // A guest that has reached the node may run there. It then belongs to the outage of that node.
        JobProgress::Unread(_) if !cluster.is_online(node) && (on_node.is_none() || interrupted_restore.is_some()) => {
            format!("{node} is offline")
        }
        JobProgress::Unread(_) | JobProgress::Unlisted(_) => return None,
    };

    Some(lost_status(interrupted_restore.or(run.steps_done).unwrap_or(0), reason))
}

fn follow_current_job<'a>(run: &JobRun, view: &DecisionView<'a>) -> RestoreJobProgress<'a> {
    let history = JobHistory::from_listing(run.steps_done.is_some());
    follow_restore_job(&run.current, history, &JobLimits::RECOVERY, view)
}

fn apply_status(restore: &mut GuestRestore, status: &RestoreJobStatus, now: Time) -> Option<ExecutionEvent> {
    let mut run = restore.execution.run.take()?;
    run.steps_done = Some(status.steps_done.min(run.current.steps.len()));
    if run.purpose == JobPurpose::Recover {
        record_effects(restore, &run, status);
    }
    if status.state == RestoreJobState::Succeeded && !run.later.is_empty() {
        run.earlier_steps += run.current.steps.len();
        run.current = run.later.remove(0);
        run.steps_done = None;
    } else if status.state != RestoreJobState::Running {
        return match run.purpose {
            JobPurpose::Recover => end_recovery(restore, &run, status, now),
            JobPurpose::PutFileBack => end_put_back(restore, &run, status, now),
        };
    }
    restore.execution.run = Some(run);
    None
}

/// Notes where the job has put the guest. A step that was interrupted may have taken effect; a refused one has not.
fn record_effects(restore: &mut GuestRestore, run: &JobRun, status: &RestoreJobStatus) {
    let execution = &mut restore.execution;
    let is_interrupted = matches!(status.state, RestoreJobState::Failed | RestoreJobState::Lost);
    // The script also gives these two causes for a restore that has begun.
    let may_have_begun =
        matches!(status.refusal, None | Some(RestoreRefusal::NoSpace | RestoreRefusal::BackupStorageAway));
    let tried = status.steps_done.saturating_add(usize::from(is_interrupted && may_have_begun));

    for (index, step) in run.current.steps.iter().enumerate().take(tried) {
        let is_done = index < status.steps_done;
        let may_be_done = is_done || status.state == RestoreJobState::Lost;
        match step {
            RestoreStep::FindBackup(_) if is_done => {
                execution.storage_wait.iter_mut().for_each(|wait| wait.retry_at = None)
            }
            RestoreStep::MoveConfig { .. } => execution.was_placed_by_job |= may_be_done,
            RestoreStep::Start => execution.was_started |= may_be_done,
            RestoreStep::Restore { .. } => {
                execution.was_placed_by_job |= is_done;
                if let Some(parked) = &mut execution.parked {
                    parked.possible_replacement_node = Some(run.current.node.clone());
                }
            }
            _ => {}
        }
    }
}

fn end_recovery(
    restore: &mut GuestRestore,
    run: &JobRun,
    status: &RestoreJobStatus,
    now: Time,
) -> Option<ExecutionEvent> {
    let guest = restore.recovery_info.guest;
    let name = restore.recovery_info.name.clone();
    let is_recovered = restore.recovered_at().is_some();
    let execution = &mut restore.execution;

    if status.state == RestoreJobState::Succeeded {
        execution.finished_at = Some(now);
        execution.parked = None;
        return None;
    }

    let is_certainly_unparked = status.state != RestoreJobState::Lost
        && run.remaining_steps().any(|step| matches!(step, RestoreStep::ParkConfig { .. }));
    execution.parked.take_if(|_| is_certainly_unparked);
    if let Some(parked) = &mut execution.parked {
        parked.not_before = time_after(now, Duration::from_secs(1));
    }

    // The guest is back although its job did not succeed, so there is no failure to report.
    if is_recovered {
        execution.withdraw_approval();
        return None;
    }

    let is_node_back = run.current.steps.iter().any(|step| matches!(step, RestoreStep::AssertNodeOffline { .. }))
        && status.refusal == Some(RestoreRefusal::NodeOnline);
    let is_taken = matches!(status.refusal, Some(RestoreRefusal::ConfigGone | RestoreRefusal::HaGuest));
    // These are not failures: the recovery was stopped, or the node, a person or HA has the guest.
    if status.state == RestoreJobState::Cancelled || is_node_back || is_taken {
        execution.withdraw_approval();
        let why = if status.state == RestoreJobState::Cancelled {
            "its next job is not needed any more".to_owned()
        } else {
            describe_cause(status)
        };
        return Some(ExecutionEvent::CalledOff { guest, name, why });
    }

    let lines = status.lines.iter().skip(status.lines.len().saturating_sub(FAILURE_LINES_MAX));
    let failure = JobFailure {
        node: run.current.node.clone(),
        at: now,
        step: run.describe_step().to_owned(),
        cause: describe_cause(status),
        lines: lines.map(|line| join_into_one_line(line)).collect(),
        outside_cause: status.find_outside_cause(&run.current),
    };
    if failure.outside_cause == Some(OutsideCause::StorageAway) {
        return wait_for_backup_storage(restore, run, failure);
    }
    Some(record_failure(restore, failure))
}

/// Queues the guest again under its approval. Only the first of several failures in a row is reported.
fn wait_for_backup_storage(restore: &mut GuestRestore, run: &JobRun, failure: JobFailure) -> Option<ExecutionEvent> {
    let is_repeated = restore.execution.next_storage_retry().is_some();
    let has_broken_off = matches!(run.remaining_steps().next(), Some(RestoreStep::Restore { .. }));
    let earlier = restore.execution.storage_wait.take().map_or(0, |wait| wait.broken_restores);
    let broken_restores = earlier + u32::from(has_broken_off);
    let retry_at = Some(time_after(failure.at, STORAGE_RETRY_AFTER));
    let event = record_failure(restore, failure);
    if broken_restores > BROKEN_RESTORES_MAX {
        return Some(event);
    }
    restore.execution.failure = None;
    restore.execution.storage_wait = Some(BackupStorageWait { retry_at, broken_restores });
    (!is_repeated).then_some(event)
}

pub(super) fn describe_cause(status: &RestoreJobStatus) -> String {
    let reason = status.reason.as_deref().unwrap_or("the job ended without a result, as in a reboot");
    join_into_one_line(reason).trim_end_matches('.').to_owned()
}

fn record_failure(restore: &mut GuestRestore, failure: JobFailure) -> ExecutionEvent {
    let event = ExecutionEvent::Failed {
        guest: restore.recovery_info.guest,
        name: restore.recovery_info.name.clone(),
        on: failure.node.clone(),
        step: failure.step.clone(),
        cause: failure.cause.clone(),
    };
    restore.execution.failure = Some(failure);
    restore.execution.finished_at = None;
    event
}

fn fail_if_started_guest_stopped(restore: &mut GuestRestore, now: Time) -> Option<ExecutionEvent> {
    let is_overdue = restore.execution.finished_at.is_some_and(|at| age_at(now, at) >= RUNS_WITHIN);
    if !is_overdue || !restore.progress.is_open() || restore.progress.running_since().is_some() {
        return None;
    }
    let failure = JobFailure {
        node: restore.restore_plan.target.clone()?,
        at: now,
        step: RestoreStep::Start.describe().to_owned(),
        cause: "its job succeeded, but Proxmox does not list it as running".to_owned(),
        lines: Vec::new(),
        outside_cause: None,
    };
    Some(record_failure(restore, failure))
}

/// Why the gate holds the guest's next job back, without refusing it for good. Missing evidence that the node is off
/// is left out, because it is reported for the whole outage.
pub(super) fn why_job_is_held(restore: &GuestRestore, outage: &Outage, view: &DecisionView) -> Option<Wait> {
    let run = restore.execution.run.as_ref().filter(|run| run.purpose == JobPurpose::Recover)?;
    let is_due = is_recovery_needed(restore, outage) && follow_current_job(run, view).needs_sending();
    if !is_due || !may_send_jobs(view) || !may_run_recovery_commands(outage, view) {
        return None;
    }
    let intent = Intent::of_restore_job(&run.current, ScriptPurpose::Recover(outage, restore));
    check_intent(&intent, view).err().filter(|refusal| !is_refusal_final(refusal))
}

/// The guests whose next job on this node is held back by the gate, each with the reason.
pub(super) fn find_held_guests<'o>(
    node: &NodeName,
    outage: &'o Outage,
    view: &DecisionView,
) -> Vec<(&'o GuestRestore, Wait)> {
    let on_node =
        outage.lines.iter().filter(|one| one.execution.run.as_ref().is_some_and(|run| &run.current.node == node));
    on_node.filter_map(|restore| Some((restore, why_job_is_held(restore, outage, view)?))).collect()
}

fn is_recovery_needed(restore: &GuestRestore, outage: &Outage) -> bool {
    restore.progress.is_open() && outage.affects_guest(&restore.recovery_info)
}

/// Sends each stored job that its node does not report. One that must not begin any more is cancelled instead, because
/// an earlier call may still arrive.
pub(super) fn send_unreported_jobs(outage: &Outage, facts: &RecoveryFacts, actions: &mut ClearedActions) {
    let view = facts.view;
    for restore in &outage.lines {
        let Some(run) = &restore.execution.run else { continue };
        if !follow_current_job(run, view).needs_sending() {
            continue;
        }
        let is_needed = is_recovery_needed(restore, outage);
        let job = &run.current;
        match run.purpose {
            JobPurpose::Recover if !is_needed || why_start_needs_new_approval(restore, outage, facts).is_some() => {
                actions.cancel_restore_job(job, view)
            }
            JobPurpose::Recover => begin_or_cancel_job(job, ScriptPurpose::Recover(outage, restore), actions, view),
            JobPurpose::PutFileBack => begin_or_cancel_job(job, ScriptPurpose::PutBack, actions, view),
        }
    }
}
