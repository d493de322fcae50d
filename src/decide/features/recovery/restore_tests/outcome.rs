//! What the end of a test's job says about the backup. It counts against the backup only for a cause that is known to
//! lie in it.

use pitlane_model::recovery::{
    AutomaticTestDetails, OutsideCause, RestoreJobState, RestoreJobStatus, RestoreRefusal, RestoreStep, RestoreTest,
    RestoreTestResult, TestCopy, TestCopyPhase,
};
use pitlane_model::time::{Period, Time};

#[derive(Debug, PartialEq, Eq)]
pub(super) enum TestOutcome {
    Result(RestoreTest),
    NoResult { cause: NoResultCause, reason: String },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NoResultCause {
    /// A guest or a volume has the copy's ID.
    IdTaken,
    /// No test can run on this node at present.
    Node,
    /// This guest's test would end in the same way if it were repeated at once.
    Guest,
    /// The node did not find the backup: its storage is away, or it was pruned since it was listed.
    BackupGone,
    /// The test gave way to something else.
    Interrupted,
}

/// Judges a job that has ended.
pub(super) fn judge_job(copy: &TestCopy, status: &RestoreJobStatus, now: Time) -> TestOutcome {
    let reason = status.reason.clone().unwrap_or_else(|| "the script gives no reason".to_owned());
    let no_result = |cause, reason| TestOutcome::NoResult { cause, reason };
    let result = |result| TestOutcome::Result(build_test(copy, status, result, now));
    let has_reached_removal = copy.has_reached(status.steps_done, |step| *step == RestoreStep::RemoveCopy);

    // What happens to the removal of the copy does not change what the test has shown.
    if status.restore_millis.is_some() && (status.state == RestoreJobState::Succeeded || has_reached_removal) {
        let answered = status.boot_millis.is_some();
        return result(if answered { RestoreTestResult::Answered } else { RestoreTestResult::BootNotSeen });
    }

    if let TestCopyPhase::Cancelling { since, reason } = &copy.phase {
        // A test that ran out of time would do so again, unlike one that gave way to other work.
        let is_too_slow = *since >= copy.ends_by || copy.calendar_closes.is_some_and(|closes| *since >= closes);
        return no_result(if is_too_slow { NoResultCause::Guest } else { NoResultCause::Interrupted }, reason.clone());
    }

    match status.find_outside_cause(&copy.job) {
        Some(OutsideCause::NoSpace | OutsideCause::NoMemory) => return no_result(NoResultCause::Guest, reason),
        Some(OutsideCause::StorageAway) => return no_result(NoResultCause::BackupGone, reason),
        None => {}
    }

    match (status.state, status.refusal, copy.job.steps.get(status.steps_done)) {
        (RestoreJobState::Lost, ..) => {
            no_result(NoResultCause::Node, format!("its job on {} was interrupted, as by a reboot", copy.job.node))
        }
        (RestoreJobState::Cancelled, ..) => {
            no_result(NoResultCause::Guest, format!("its job was cancelled on {}", copy.job.node))
        }
        // The backup was restored, but the copy could not be prepared for a safe start.
        (_, Some(RestoreRefusal::NotIsolated), _)
        | (_, None, Some(RestoreStep::IsolateCopy | RestoreStep::EjectImages { .. }))
            if status.restore_millis.is_some() =>
        {
            result(RestoreTestResult::BootNotSeen)
        }
        (_, Some(RestoreRefusal::WouldOverwrite | RestoreRefusal::Busy | RestoreRefusal::NotOurs), _) => {
            no_result(NoResultCause::IdTaken, reason)
        }
        (_, Some(RestoreRefusal::BackupUnusable), _) if status.backup.is_none() => {
            no_result(NoResultCause::BackupGone, reason)
        }
        (_, Some(RestoreRefusal::NoQuorum | RestoreRefusal::NotAllowed), _) => no_result(NoResultCause::Node, reason),
        (RestoreJobState::Failed, None | Some(RestoreRefusal::BackupUnusable), _)
            if status.shows_defect_of_backup(&copy.job) =>
        {
            result(RestoreTestResult::Failed)
        }
        _ => no_result(NoResultCause::Guest, reason),
    }
}

fn build_test(copy: &TestCopy, status: &RestoreJobStatus, result: RestoreTestResult, now: Time) -> RestoreTest {
    let to_whole_seconds = |millis: u64| Period::secs((millis.saturating_add(500) / 1000).max(1));
    let is_about_removal = status.state != RestoreJobState::Succeeded
        && copy.has_reached(status.steps_done, |step| *step == RestoreStep::RemoveCopy);
    let reason = if is_about_removal { None } else { status.reason.clone() };

    RestoreTest {
        guest: copy.job.guest,
        from: copy.from.clone(),
        to: copy.to.clone(),
        bytes: copy.bytes,
        took: if result == RestoreTestResult::Failed { None } else { status.restore_millis.map(to_whole_seconds) },
        at: now,
        by: copy.requested_by.clone().unwrap_or_else(|| "pitlane".into()),
        automatic: Some(AutomaticTestDetails {
            result,
            node: copy.job.node.clone(),
            backup: status.backup.clone(),
            boot: if result == RestoreTestResult::Answered { status.boot_millis.map(to_whole_seconds) } else { None },
            reason: match result {
                RestoreTestResult::Answered => None,
                RestoreTestResult::BootNotSeen => reason.or_else(|| Some("the copy did not answer".to_owned())),
                RestoreTestResult::Failed => reason,
            },
        }),
    }
}
