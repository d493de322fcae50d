//! Whether the script `pitlane-restore` may be used, and what it answers on each node.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::recovery::{ExecutionEvent, JobRun, NodeRestoreJobs, Outage, RestoreJobStatus};
use pitlane_model::rules::AutomationMode;
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::{Time, age_at};

use super::{jobs, notices};
use crate::recovery::facts::RecoveryFacts;
use crate::view::DecisionView;

/// How long a script may be silent before operators are paged and offered the printed commands instead.
const SILENCE_MAX: Duration = Duration::from_secs(60);

/// Why pitlane only prints commands, if it does.
pub(crate) fn why_script_is_not_used(view: &DecisionView) -> Option<&'static str> {
    if !view.rules.recovery.has_restore_key {
        Some("pitlane has no key for pitlane-restore; set hand.restore_key, or paste the plan's commands")
    } else if view.rules.mode == AutomationMode::Observe {
        Some("pitlane changes nothing in mode observe; set another mode, or paste the plan's commands")
    } else {
        None
    }
}

/// This turn's reading of the node's jobs.
pub(crate) fn read_jobs_of<'a>(node: &NodeName, view: &DecisionView<'a>) -> Result<&'a NodeRestoreJobs, UnseenReason> {
    view.seen.restore_jobs.get(node).ok_or(UnseenReason::NotAsked)?.fresh_value(view.now, view.rules.limits.fresh_for.0)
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

/// Pages once for each node whose script is needed and has not answered for a while.
pub(super) fn report_silent_scripts(
    outage: &mut Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let (view, mut needed) = (facts.view, BTreeSet::new());
    for restore in &outage.lines {
        needed.extend(restore.execution.run.iter().map(|run| run.current.node.clone()));
        if restore.execution.is_queued() {
            needed.extend(jobs::nodes_for_recovery(restore, outage).filter(|node| cluster.is_online(node)).cloned());
        }
    }
    needed.retain(|node| read_jobs_of(node, view).is_err());
    outage.execution.silent_since.retain(|node, _| needed.contains(node));
    for node in needed {
        outage.execution.silent_since.entry(node.clone()).or_insert(view.now);
        if let Err(why) = read_jobs_of(&node, view)
            && has_been_silent_for_long(&node, outage, view.now)
            && outage.execution.reported_silent.insert(node.clone())
        {
            let event = ExecutionEvent::ScriptSilent { on: node, why: why.to_string() };
            notices::record_execution_event(outage, event, facts, decision);
        }
    }
    let execution = &mut outage.execution;
    execution.reported_silent.retain(|node| execution.silent_since.contains_key(node));
}
