//! The state of the automatic restore tests, as the command line, the API and the pages show it.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName};
use crate::observation::Observed;
use crate::recovery::{RestoreStep, RestoreTestLedger, TestCopy, TestCopyPhase};
use crate::seen::Seen;
use crate::text::sanitize::join_into_one_line;
use crate::time::Time;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreTestSchedule {
    /// False if automatic tests are off, and only the copy of an earlier test remains to be removed.
    pub enabled: bool,
    /// The tests whose copy may exist. At most one runs; the others only wait for the removal of their copy.
    pub running: Vec<RunningRestoreTest>,
    pub next: Option<NextRestoreTest>,
    /// Why no test starts at the moment, as a clause: `pve2 is being drained`.
    pub waits: Option<String>,
    /// The guests that are due and cannot be tested.
    pub untestable: Vec<UntestableGuest>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunningRestoreTest {
    pub guest: GuestId,
    pub name: String,
    pub node: NodeName,
    pub copy: GuestId,
    pub storage: String,
    pub started_at: Time,
    pub stage: RestoreTestStage,
    /// The progress of the restore.
    pub percent: Option<u8>,
    /// Why the test is being cancelled, or why its copy is not removed yet.
    pub problem: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestoreTestStage {
    Starting,
    Restoring,
    Booting,
    RemovingCopy,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NextRestoreTest {
    pub guest: GuestId,
    pub name: String,
    /// When the guest is due and the calendar and the budget allow its test; `None` if the calendar does not open.
    pub not_before: Option<Time>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UntestableGuest {
    pub guest: GuestId,
    pub name: String,
    pub reason: String,
}

impl fmt::Display for RestoreTestStage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Starting => "starting",
            Self::Restoring => "restoring",
            Self::Booting => "booting",
            Self::RemovingCopy => "removing the copy",
        })
    }
}

impl fmt::Display for RunningRestoreTest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { guest, name, node, copy, stage, .. } = self;
        write!(f, "Restore test of {guest} ({name}), as copy {copy} on {node}: {stage}")?;
        self.percent.iter().try_for_each(|percent| write!(f, ", {percent} %"))?;
        self.problem.iter().try_for_each(|problem| write!(f, "; {}", join_into_one_line(problem).trim_end_matches('.')))
    }
}

impl RestoreTestLedger {
    pub fn describe_copies(&self, observed: &Observed) -> Vec<RunningRestoreTest> {
        self.copies.iter().map(|copy| copy.describe_progress(observed)).collect()
    }
}

impl TestCopy {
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
