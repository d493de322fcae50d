//! Tracks every job that a script runs on a node: when it is sent, sent again and given up. Each feature stores its jobs,
//! and decides what their results mean. The kinds of job differ only in their [`JobLimits`].
//!
//! A job is stored before it is sent, and a node runs each ID once, so sending it again is safe. That ends when the node
//! loses its records, as in a reinstallation or a rollback of its root file system: it would then run the ID again.

mod limits;
#[cfg(test)]
mod tests;

use std::time::Duration;

pub(crate) use limits::JobLimits;
use pitlane_model::observed::software::{JobReport, JobState};
use pitlane_model::recovery::{RestoreJobState, RestoreJobStatus};
use pitlane_model::time::{Time, age_at, is_within_last};

/// How long a call whose answer was lost may still reach the node.
const CALL_DELAY_MAX: Duration = Duration::from_secs(120);

/// What earlier turns know about a job.
#[derive(Clone, Copy, Debug)]
pub(crate) enum JobHistory {
    /// No call is recorded, although some may have been made.
    Stored,
    /// The last call was made at this time, and is not known to have arrived.
    Sent { at: Time, failed_calls: u32 },
    /// The node has answered that the job has begun.
    Accepted { at: Time },
    /// The node has listed the job.
    Listed,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum JobProgress<'a, Report, Why> {
    /// The node's list could not be read. Nothing is sent to such a node.
    Unread(Why),
    Unlisted(UnlistedJob),
    Running(&'a Report),
    Ended(&'a Report),
}

/// What to do about a job that is missing from its node's list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UnlistedJob {
    Send,
    /// The last call is too recent to be repeated.
    Await,
    /// Too many calls have failed, and none can still arrive.
    GiveUp,
    /// The node had begun the job. Nobody knows how far it got, and it must not be sent again.
    Forgotten,
}

/// Decides where a job stands. `listed` is its entry in the list that its node gave at `read_at`.
pub(crate) fn follow_job<'a, Report: ListedJob, Why>(
    listed: Result<Option<&'a Report>, Why>,
    read_at: Time,
    history: JobHistory,
    limits: &JobLimits,
) -> JobProgress<'a, Report, Why> {
    match listed {
        Err(why) => JobProgress::Unread(why),
        Ok(Some(report)) if report.is_running() => JobProgress::Running(report),
        Ok(Some(report)) => JobProgress::Ended(report),
        Ok(None) => JobProgress::Unlisted(judge_unlisted_job(read_at, history, limits)),
    }
}

fn judge_unlisted_job(read_at: Time, history: JobHistory, limits: &JobLimits) -> UnlistedJob {
    match history {
        JobHistory::Stored => UnlistedJob::Send,
        JobHistory::Sent { at, failed_calls } => {
            let has_failed_too_often = limits.failed_calls_max.is_some_and(|max| failed_calls >= max);
            if has_failed_too_often && !history.may_call_still_arrive(read_at) {
                UnlistedJob::GiveUp
            } else if is_within_last(read_at, at, limits.resend_after) {
                UnlistedJob::Await
            } else {
                UnlistedJob::Send
            }
        }
        // A list from before the call cannot show the job yet.
        JobHistory::Accepted { at } if read_at <= at => UnlistedJob::Await,
        JobHistory::Accepted { .. } | JobHistory::Listed if limits.may_run_twice => UnlistedJob::Send,
        JobHistory::Accepted { .. } | JobHistory::Listed => UnlistedJob::Forgotten,
    }
}

/// Notes that a node fails to answer in this turn, and returns since when it has. An answer resets `silent_since`.
pub(crate) fn record_silence(silent_since: &mut Option<Time>, now: Time) -> Time {
    // A clock that was set back must not lengthen the wait.
    let since = silent_since.map_or(now, |since| since.min(now));
    *silent_since = Some(since);
    since
}

/// Whether a node has been waited for long enough.
pub(crate) fn is_silence_too_long(since: Time, now: Time, limits: &JobLimits) -> bool {
    age_at(now, since) >= limits.silence_max
}

impl JobHistory {
    /// The history of a job whose calls are not recorded.
    pub(crate) fn from_listing(was_listed: bool) -> Self {
        if was_listed { Self::Listed } else { Self::Stored }
    }

    /// Whether a recorded call may still begin the job.
    pub(crate) fn may_call_still_arrive(self, now: Time) -> bool {
        matches!(self, Self::Sent { at, .. } if is_within_last(now, at, CALL_DELAY_MAX))
    }
}

impl<Report, Why> JobProgress<'_, Report, Why> {
    /// Callers store this for every job that must not run twice.
    pub(crate) fn is_listed(&self) -> bool {
        matches!(self, Self::Running(_) | Self::Ended(_))
    }

    pub(crate) fn needs_sending(&self) -> bool {
        matches!(self, Self::Unlisted(UnlistedJob::Send))
    }
}

/// An entry in the list of either script.
pub(crate) trait ListedJob {
    fn is_running(&self) -> bool;
}

impl ListedJob for JobReport {
    fn is_running(&self) -> bool {
        self.state == JobState::Running
    }
}

impl ListedJob for RestoreJobStatus {
    fn is_running(&self) -> bool {
        self.state == RestoreJobState::Running
    }
}
