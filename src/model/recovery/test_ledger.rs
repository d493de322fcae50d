//! What pitlane remembers of its automatic restore tests: the copies that it owes, the spent budget, and the guest IDs
//! that it must not use again.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{BackupRejections, NodeRestoreJobs, RestoreJob, RestoreStep};
use crate::ids::{GuestId, NodeName, Person};
use crate::record::Record;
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
    /// The guests whose turn has come without leading to a result. A search drops those that have ever had one.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub untested_guests: BTreeSet<GuestId>,
    /// The nodes whose script did not answer or refused a test.
    pub postponed_nodes: BTreeMap<NodeName, Postponement>,
    /// When the last search found no guest to test. A search loads the recovery catalog, so not every turn repeats it.
    pub searched_at: Option<Time>,
    #[serde(skip_serializing_if = "BackupRejections::is_empty")]
    pub rejected_backups: BackupRejections,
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
    /// The space and the memory that the copy takes. `None` in a record that an older release wrote.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub space: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memory: Option<u64>,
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
    /// The node has listed the test's job, so it is never sent again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_job_listed: bool,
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
}

impl Record for RestoreTestLedger {
    const KIND: &'static str = "restore-test-ledger";

    fn key(&self) -> String {
        Self::KIND.to_owned()
    }
}
