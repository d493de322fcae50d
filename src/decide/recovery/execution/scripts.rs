//! Whether the script `pitlane-restore` may be used, and what it answers on each node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::recovery::{
    ExecutionEvent, JobRun, NodeRestoreJobs, Outage, RestoreCallAction, RestoreJob, RestoreJobStatus,
};
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::{Time, age_at};

use super::{jobs, notices};
use crate::gate::ClearedActions;
use crate::gate::mode::ensure_orders_act;
use crate::recovery::facts::RecoveryFacts;
use crate::view::DecisionView;

/// How long a script may be silent before operators are paged and offered the printed commands instead.
const SILENCE_MAX: Duration = Duration::from_secs(60);
pub(crate) const JOB_NOT_ACCEPTED: &str = "it lists its jobs, but accepts no new one; pitlane's log has the cause";

/// Why pitlane only prints commands, if it does.
pub(crate) fn why_script_is_not_used(view: &DecisionView) -> Option<&'static str> {
    if !view.rules.recovery.has_restore_key {
        Some("pitlane has no key for pitlane-restore; set hand.restore_key, or paste the plan's commands")
    } else if ensure_orders_act(view.rules).is_err() {
        Some("pitlane changes nothing in mode observe; set another mode, or paste the plan's commands")
    } else {
        None
    }
}

/// This turn's reading of the node's jobs.
pub(crate) fn read_jobs_of<'a>(node: &NodeName, view: &DecisionView<'a>) -> Result<&'a NodeRestoreJobs, UnseenReason> {
    view.seen.restore_jobs.get(node).ok_or(UnseenReason::NotAsked)?.fresh_value(view.now, view.rules.limits.fresh_for.0)
}

/// Whether the job's node has answered in this turn, and does not report the job. It has to be sent again then.
pub(crate) fn is_unknown_to_its_node(job: &RestoreJob, view: &DecisionView) -> bool {
    read_jobs_of(&job.node, view).is_ok_and(|reading| !reading.jobs.contains_key(&job.id))
}

pub(crate) fn reported_status<'a>(run: &JobRun, view: &DecisionView<'a>) -> Option<&'a RestoreJobStatus> {
    read_jobs_of(&run.current.node, view).ok()?.jobs.get(&run.current.id)
}

pub(super) fn is_script_missing(node: &NodeName, view: &DecisionView) -> bool {
    matches!(read_jobs_of(node, view), Err(UnseenReason::Unknown(PortError::NotConfigured(_))))
}

pub(super) fn has_been_silent_for_long(node: &NodeName, outage: &Outage, now: Time) -> bool {
    outage.execution.silent_since.get(node).is_some_and(|since| age_at(now, *since) >= SILENCE_MAX)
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

/// Pages once for each node whose script is needed and has not answered for a while.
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
            needed.extend(jobs::nodes_for_recovery(restore, outage).filter(|node| cluster.is_online(node)).cloned());
        }
    }
    let why_silent = |node: &NodeName| match read_jobs_of(node, view) {
        Ok(_) => is_job_sent_again(node, view, actions).then(|| JOB_NOT_ACCEPTED.to_owned()),
        Err(why) => Some(why.to_string()),
    };
    let silent: BTreeMap<_, _> =
        needed.into_iter().filter_map(|node| why_silent(&node).map(|why| (node, why))).collect();
    outage.execution.silent_since.retain(|node, _| silent.contains_key(node));
    for (node, why) in silent {
        outage.execution.silent_since.entry(node.clone()).or_insert(view.now);
        if has_been_silent_for_long(&node, outage, view.now) && outage.execution.reported_silent.insert(node.clone()) {
            let event = ExecutionEvent::ScriptSilent { on: node, why };
            notices::record_execution_event(outage, event, facts, decision);
        }
    }
    let execution = &mut outage.execution;
    execution.reported_silent.retain(|node| execution.silent_since.contains_key(node));
}
