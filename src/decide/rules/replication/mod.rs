//! Judges a replication job by its schedule, for the verdict and the recovery status alike.

pub(crate) mod downtime;
#[cfg(test)]
mod tests;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::ReplicationJob;
use pitlane_model::recovery::{ReplicaState, ReplicaSummary};
use pitlane_model::rules::RecoveryLimits;
use pitlane_model::time::{Period, Time, age_at, time_after};

use crate::view::DecisionView;

/// How long a planned run may be overdue. The recovery catalog is read this often, so one lost reading raises no alert.
const START_DELAY_MAX: Period = Period::mins(15);
/// The same while the node is replicating, because one large transfer delays all of its jobs.
const BUSY_DELAY_MAX: Period = Period::hours(1);
/// How long one run may take if the next is planned later than that.
const RUN_TIME_MAX: Period = Period::hours(12);

/// The state of a job whose guest is on `source`. Runs that were planned after `read_at` cannot have been seen, and
/// do not count as missed.
pub(crate) fn replica_state(
    job: &ReplicationJob,
    source: &NodeName,
    read_at: Time,
    view: &DecisionView,
) -> ReplicaState {
    let state = state_by_schedule(job, read_at, &view.rules.limits.recovery);
    let is_troubled = matches!(state, ReplicaState::Failing { .. } | ReplicaState::Late);
    if is_troubled && downtime::find_interrupting_downtime(job, source, read_at, view).is_some() {
        return ReplicaState::Interrupted;
    }
    state
}

pub(crate) fn summarize_replica(
    job: &ReplicationJob,
    source: &NodeName,
    read_at: Time,
    view: &DecisionView,
) -> ReplicaSummary {
    let state = replica_state(job, source, read_at, view);
    ReplicaSummary { target: job.target.clone(), behind: lag_at(job, view.now), state }
}

/// The planned run by which the job is judged. `None` if `limits.replication_max_lag` decides instead, because an
/// operator has changed it or Proxmox names no run.
pub(crate) fn awaited_run(job: &ReplicationJob, limits: &RecoveryLimits) -> Option<Time> {
    if limits.replication_max_lag != RecoveryLimits::default().replication_max_lag {
        return None;
    }
    let next = job.runs.next.filter(|next| Some(*next) > job.synced)?;
    // Proxmox plans the next run from the start of the last, even if that never ends.
    let unfinished = job.runs.last_try.filter(|started| Some(*started) > job.synced);
    Some(unfinished.map_or(next, |started| next.min(time_after(started, RUN_TIME_MAX.0))))
}

fn state_by_schedule(job: &ReplicationJob, read_at: Time, limits: &RecoveryLimits) -> ReplicaState {
    if job.disabled {
        return ReplicaState::Disabled;
    }
    if job.failed > 0 {
        return ReplicaState::Failing { times: job.failed, error: job.error.clone().unwrap_or_default() };
    }
    let Some(lag) = lag_at(job, read_at) else { return ReplicaState::Never };
    let delay_max = if job.runs.is_node_busy { BUSY_DELAY_MAX } else { START_DELAY_MAX };
    let is_late = match awaited_run(job, limits) {
        Some(planned) => age_at(read_at, planned) > delay_max.0,
        None => lag > limits.replication_max_lag,
    };
    if is_late { ReplicaState::Late } else { ReplicaState::Current }
}

fn lag_at(job: &ReplicationJob, at: Time) -> Option<Period> {
    job.synced.map(|synced| Period::mins(age_at(at, synced).as_secs() / 60))
}
