//! What pitlane remembers of its automatic restore tests: the copies that it owes, the spent budget, and the guest IDs
//! that it must not use again.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{NodeRestoreJobs, RestoreJob, RestoreStep, RestoreTestStage, RunningRestoreTest};
use crate::ids::{GuestId, NodeName, Person};
use crate::observed::Observed;
use crate::record::Record;
use crate::seen::Seen;
use crate::time::{Period, Time};

/// Only the turn writes this record.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RestoreTestLedger {
    /// Since when automatic tests are configured. No test counts as overdue for the time before.
    pub enabled_since: Option<Time>,
    /// A copy is listed before it is made, and until its node is seen without it.
    pub copies: Vec<TestCopy>,
    /// The ID of the last copy. The next copy gets a higher one, because Proxmox can refuse IDs that were ever used.
    pub last_copy: Option<GuestId>,
    /// The IDs that were refused, or under which something may be left.
    pub retired_ids: BTreeSet<GuestId>,
    /// The tests that ended and count against the daily budget, oldest first.
    pub recent: Vec<SpentTest>,
    /// The guests whose last test ended without a result.
    pub postponed_guests: BTreeMap<GuestId, Postponement>,
    /// The nodes whose script did not answer or refused a test.
    pub postponed_nodes: BTreeMap<NodeName, Postponement>,
    /// When the last search found no guest to test. A search loads the recovery catalog, so not every turn repeats it.
    pub searched_at: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SpentTest {
    pub started_at: Time,
    /// `None` if the test was refused before it restored anything.
    pub took: Option<Period>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Postponement {
    pub until: Time,
    pub reason: String,
}

/// A restore test, from the decision to run it until its copy is gone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestCopy {
    pub id: GuestId,
    pub job: RestoreJob,
    /// The name of the tested guest.
    pub name: String,
    pub from: String,
    pub to: String,
    pub bytes: u64,
    /// `None` if the test was due.
    pub requested_by: Option<Person>,
    pub started_at: Time,
    /// The test's time limit.
    pub ends_by: Time,
    /// When the calendar closes, if it applies to this test.
    pub calendar_closes: Option<Time>,
    /// How many IDs were refused before this one.
    pub refused_ids: u32,
    pub phase: TestCopyPhase,
    pub maker: CopyMaker,
    /// Operators were told that the copy is not removed.
    pub is_reported_stuck: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "phase")]
pub enum TestCopyPhase {
    /// The job is sent only after the node's script has answered, so that a node without the script is owed nothing.
    Planned,
    Sent,
    Cancelling {
        since: Time,
        reason: String,
    },
    /// The job has ended, and its result is recorded.
    Ended(CopyRemoval),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopyRemoval {
    pub since: Time,
    /// How many jobs were stored to remove the copy. The number is part of a job's ID.
    pub attempts: u32,
    pub attempted_at: Option<Time>,
    /// Since when the script reports the copy as removed, while the cluster still lists its ID.
    pub released_at: Option<Time>,
    /// Why the last attempt failed.
    pub failure: Option<String>,
}

/// Who made the guest that has the copy's ID, as far as a turn has seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CopyMaker {
    Unconfirmed,
    Script,
    Stranger,
}

impl RestoreTestLedger {
    pub fn is_unused(&self) -> bool {
        *self == Self::default()
    }

    pub fn describe_copies(&self, observed: &Observed) -> Vec<RunningRestoreTest> {
        self.copies.iter().map(|copy| copy.describe_progress(observed)).collect()
    }

    /// The test that is under way. A copy that cannot be removed does not count, or it would hold up all other tests.
    pub fn active_copy(&self) -> Option<&TestCopy> {
        self.copies.iter().find(|copy| !copy.is_reported_stuck)
    }
}

impl TestCopy {
    pub fn is_marked_in(&self, report: &NodeRestoreJobs) -> bool {
        report.copies.get(&self.id) == Some(&self.job.id)
    }

    /// Whether the job has come as far as the first step that `is_step` accepts, after `steps_done` steps.
    pub fn has_reached(&self, steps_done: usize, is_step: impl Fn(&RestoreStep) -> bool) -> bool {
        self.job.steps.iter().take(steps_done.saturating_add(1)).any(is_step)
    }

    /// Why the test is being cancelled, or why its copy is not removed yet.
    pub fn describe_problem(&self, observed: &Observed) -> Option<String> {
        let node = &self.job.node;
        let is_offline = observed.pve.first.last_value().is_some_and(|cluster| !cluster.is_online(node));
        match (observed.restore_jobs.get(node), &self.phase) {
            _ if is_offline => Some(format!("{node} is offline")),
            (Some(Seen::Unknown { why }), _) => Some(format!("pitlane-restore on {node} does not answer: {why}")),
            (_, TestCopyPhase::Cancelling { reason, .. }) => Some(format!("it is being cancelled, because {reason}")),
            (_, TestCopyPhase::Ended(removal)) => removal.failure.clone(),
            _ => None,
        }
    }

    fn describe_progress(&self, observed: &Observed) -> RunningRestoreTest {
        let report = observed.restore_jobs.get(&self.job.node).and_then(|seen| seen.last_value());
        let status = report.and_then(|report| report.jobs.get(&self.job.id));
        let stage = match (&self.phase, status.map(|status| self.job.steps.get(status.steps_done))) {
            (TestCopyPhase::Cancelling { .. } | TestCopyPhase::Ended(_), _)
            | (_, Some(None | Some(RestoreStep::RemoveCopy))) => RestoreTestStage::RemovingCopy,
            (_, None | Some(Some(RestoreStep::FindBackup(_)))) => RestoreTestStage::Starting,
            (_, Some(Some(RestoreStep::RestoreCopy { .. }))) => RestoreTestStage::Restoring,
            _ => RestoreTestStage::Booting,
        };
        RunningRestoreTest {
            guest: self.job.guest,
            name: self.name.clone(),
            node: self.job.node.clone(),
            copy: self.id,
            storage: self.to.clone(),
            started_at: self.started_at,
            stage,
            percent: status.and_then(|status| status.percent).filter(|_| stage == RestoreTestStage::Restoring),
            problem: self.describe_problem(observed),
        }
    }
}

impl Record for RestoreTestLedger {
    const KIND: &'static str = "restore-test-ledger";

    fn key(&self) -> String {
        Self::KIND.to_owned()
    }
}
