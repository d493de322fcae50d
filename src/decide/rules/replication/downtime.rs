//! Recognises a replication run that failed, or did not start, because pitlane had one of its two nodes out of service.
//! That is expected until Proxmox has tried again.

use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::ReplicationJob;
use pitlane_model::time::{Period, Time, age_at, time_before};

use super::START_DELAY_MAX;
use crate::view::{DecisionView, Reading};

/// Proxmox retries a failed job after half an hour at most. The rest is for sending what was written meanwhile.
const RETRY_WAIT_MAX: Period = Period::mins(45);
/// Allows for clocks that differ, and for a node whose sshd and pools start after it has joined the cluster.
const END_TOLERANCE: Period = Period::mins(2);
/// Proxmox's default schedule.
const DEFAULT_INTERVAL: Period = Period::mins(15);

/// A time in which a repair or a rolling update had a node out of service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NodeDowntime {
    pub node: NodeName,
    pub since: Time,
    /// `None` while the node is still out.
    pub until: Option<Time>,
}

impl NodeDowntime {
    /// Whether this explains, at the time `at`, why the job of a guest on `source` has failed or is late.
    pub(super) fn has_interrupted(&self, job: &ReplicationJob, source: &NodeName, at: Time) -> bool {
        let is_involved = &self.node == source || job.target.as_ref() == Some(&self.node);
        let usual_lag_max = job.interval.unwrap_or(DEFAULT_INTERVAL).0 + START_DELAY_MAX.0;
        let has_worked_before = job.synced.is_some_and(|synced| age_at(self.since, synced) <= usual_lag_max);
        let lost_run = if job.failed > 0 { job.runs.last_try } else { job.runs.next };
        let is_retry_overdue = self.until.is_some_and(|until| age_at(at, until) > RETRY_WAIT_MAX.0);
        is_involved && !job.disabled && has_worked_before && !is_retry_overdue && self.may_include(lost_run, job)
    }

    fn may_include(&self, run: Option<Time>, job: &ReplicationJob) -> bool {
        // Proxmox names no time for the run. A failure is then put down to the downtime, but a delay is not.
        let Some(run) = run else { return job.failed > 0 };
        let is_after_end = self.until.is_some_and(|until| age_at(run, until) > END_TOLERANCE.0);
        // A retry that is still running has a new start time, and the old failure.
        let may_be_running = job.failed > 0 && job.runs.is_node_busy;
        age_at(self.since, run) <= START_DELAY_MAX.0 && (!is_after_end || may_be_running)
    }
}

pub(crate) fn find_interrupting_downtime(
    job: &ReplicationJob,
    source: &NodeName,
    at: Time,
    view: &DecisionView,
) -> Option<NodeDowntime> {
    node_downtimes(view).into_iter().find(|downtime| downtime.has_interrupted(job, source, at))
}

/// The downtimes of the open cases, and then those of the recently closed ones.
pub(crate) fn node_downtimes(view: &DecisionView) -> Vec<NodeDowntime> {
    let open = view.state.cases.iter().filter_map(|case| downtime_of_open_case(case, view));
    let closed = view.state.past.iter().filter_map(|case| {
        Some(NodeDowntime { node: case.node.clone(), since: case.out_since?, until: Some(case.closed_at) })
    });
    open.chain(closed).collect()
}

fn downtime_of_open_case(case: &Case, view: &DecisionView) -> Option<NodeDowntime> {
    // The node keeps running during a disk replacement or an update in place, and so does its replication.
    if case.in_place.is_some() || case.is_updated_in_place() {
        return None;
    }
    let until = match case.phase {
        // The node is not switched off before its drain has ended.
        Phase::Draining { .. } => return None,
        // The case ended before its drain began.
        Phase::GivingBack { .. } if case.drain_timer.is_none() && !case.is_holding_node() => return None,
        Phase::GivingBack { .. } => back_in_service_at(case, view),
        _ if case.is_holding_node() => None,
        _ => return None,
    };
    let since = case.drain_timer.as_ref().map_or(case.active_since(), |drain| drain.since);
    Some(NodeDowntime { node: case.node.clone(), since, until })
}

/// After an abort, the return may begin before the node has booted.
fn back_in_service_at(case: &Case, view: &DecisionView) -> Option<Time> {
    let cluster = view.cluster().if_known("the node counts as still out, and no guest moves")?;
    let row = cluster.nodes.get(&case.node).filter(|row| row.online)?;
    let booted_at = row.uptime_secs().map(|secs| time_before(view.now, Duration::from_secs(secs)));
    booted_at.max(Some(case.phase.since()))
}
