//! Sends the jobs of `pitlane-restore`, and follows what it answers on each node.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::recovery::{
    ExecutionEvent, Outage, RestoreCallAction, RestoreJob, RestoreJobState, RestoreJobStatus,
};
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::Time;

use super::jobs::nodes_for_recovery;
use super::notices::record_execution_event;
use super::tracking::find_held_guests;
use crate::features::recovery::plan::{RecoveryFacts, read_jobs_of, why_script_is_not_used};
use crate::gate::{ClearedActions, ScriptPurpose, is_refusal_final};
use crate::rules::node_jobs::{JobHistory, JobLimits, JobProgress, follow_job, is_silence_too_long, record_silence};
use crate::view::DecisionView;

pub(crate) const JOB_NOT_ACCEPTED: &str = "it lists its jobs, but accepts no new one; pitlane's log has the cause";

pub(super) fn may_send_jobs(view: &DecisionView) -> bool {
    view.name_of_pausing_person_or_file().is_none() && why_script_is_not_used(view).is_none()
}

pub(crate) type RestoreJobProgress<'a> = JobProgress<'a, RestoreJobStatus, UnseenReason>;

/// Where the job stands, by this turn's reading of its node.
pub(crate) fn follow_restore_job<'a>(
    job: &RestoreJob,
    history: JobHistory,
    limits: &JobLimits,
    view: &DecisionView<'a>,
) -> RestoreJobProgress<'a> {
    let listed = read_jobs_of(&job.node, view).map(|reading| reading.jobs.get(&job.id));
    follow_job(listed, view.now, history, limits)
}

/// Sends the job. If the gate refuses it for good, it is cancelled instead, because an earlier call may still arrive.
pub(crate) fn begin_or_cancel_job(
    job: &RestoreJob,
    purpose: ScriptPurpose,
    actions: &mut ClearedActions,
    view: &DecisionView,
) {
    if actions.begin_restore_job(job, purpose, view).is_err_and(|refusal| is_refusal_final(&refusal)) {
        actions.cancel_restore_job(job, view);
    }
}

pub(crate) fn describe_forgotten_job(job: &RestoreJob) -> String {
    format!("{} no longer knows its job", job.node)
}

/// The status of a job whose node cannot ever report it.
pub(crate) fn lost_status(steps_done: usize, reason: String) -> RestoreJobStatus {
    RestoreJobStatus { steps_done, reason: Some(reason), ..RestoreJobStatus::new(RestoreJobState::Lost) }
}

pub(crate) fn is_script_missing(node: &NodeName, view: &DecisionView) -> bool {
    matches!(read_jobs_of(node, view), Err(UnseenReason::Unknown(PortError::NotConfigured(_))))
}

pub(super) fn has_been_silent_for_long(node: &NodeName, outage: &Outage, now: Time) -> bool {
    outage.execution.silent_since.get(node).is_some_and(|since| is_silence_too_long(*since, now, &JobLimits::RECOVERY))
}

/// Whether this turn sends the node a job that an earlier turn has stored. A node with a full disk lists its jobs, but
/// cannot start one.
fn is_job_sent_again(node: &NodeName, view: &DecisionView, actions: &ClearedActions) -> bool {
    let lines = view.state.outages.iter().flat_map(|outage| &outage.lines);
    let stored = lines.filter_map(|restore| restore.execution.run.as_ref()).map(|run| &run.current);
    stored.filter(|job| &job.node == node).any(|job| {
        actions.restore_calls.iter().any(|call| matches!(&call.action, RestoreCallAction::Begin(sent) if sent == job))
    })
}

/// What to report if the node's jobs stay as they are. Empty if nothing hinders them.
fn describe_standstill(
    node: &NodeName,
    outage: &Outage,
    actions: &ClearedActions,
    view: &DecisionView,
) -> Vec<ExecutionEvent> {
    let silence = |why: String| vec![ExecutionEvent::ScriptSilent { on: node.clone(), why }];
    match read_jobs_of(node, view) {
        Err(why) => silence(why.to_string()),
        Ok(_) if is_job_sent_again(node, view, actions) => silence(JOB_NOT_ACCEPTED.to_owned()),
        Ok(_) => find_held_guests(node, outage, view)
            .into_iter()
            .map(|(restore, wait)| ExecutionEvent::LeftToPerson {
                guest: restore.recovery_info.guest,
                name: restore.recovery_info.name.clone(),
                why: format!("{wait}; its job on {node} begins once that is resolved"),
            })
            .collect(),
    }
}

/// Pages once for each node whose script is needed and has not answered for a while, or whose jobs the gate holds back.
pub(super) fn report_silent_scripts(
    outage: &mut Outage,
    cluster: &ClusterSnapshot,
    actions: &ClearedActions,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let view = facts.view;
    let mut needed = BTreeSet::new();
    for restore in &outage.lines {
        needed.extend(restore.execution.run.iter().map(|run| run.current.node.clone()));
        if restore.execution.is_queued() {
            needed.extend(nodes_for_recovery(restore, outage).filter(|node| cluster.is_online(node)).cloned());
        }
    }

    let mut silent: BTreeMap<_, _> =
        needed.into_iter().map(|node| (node.clone(), describe_standstill(&node, outage, actions, view))).collect();
    silent.retain(|_, events| !events.is_empty());
    outage.execution.silent_since.retain(|node, _| silent.contains_key(node));

    for (node, events) in silent {
        let since = record_silence(&mut outage.execution.silent_since.remove(&node), view.now);
        outage.execution.silent_since.insert(node.clone(), since);
        if has_been_silent_for_long(&node, outage, view.now) && outage.execution.reported_silent.insert(node.clone()) {
            for event in events {
                record_execution_event(outage, event, facts, decision);
            }
        }
    }

    let execution = &mut outage.execution;
    execution.reported_silent.retain(|node| execution.silent_since.contains_key(node));
}
