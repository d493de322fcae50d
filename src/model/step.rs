//! Steps are the actions that take the cluster from the observed to the desired state.
//!
//! A step that changes a *setting* (a flag, a guest's location) can be repeated, and its result can be observed. That
//! result therefore need not be stored.
//!
//! A step that sends a *message* (a work order, a comment) can be neither observed nor repeated. Its ID is sent as
//! idempotency key, and the attempt log records it.
//!
//! Every step has a deadline, `not_after`, because a late step may contradict a newer decision.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::alert::silence::DesiredSilence;
use super::helper_job::HelperJob;
use super::ids::{CaseId, GuestId, HostName, NodeName, TicketRef, Upid};
use super::observed::{GuestKind, LocateTarget};
use super::on_off::OnOff;
use super::plan::MoveMethod;
use super::seen::PortError;
use super::step_key::StepKey;
use super::time::Time;

/// A step's ID. It is derived from the case and the key, never from time or randomness, so it is the same after a
/// crash.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct StepId(pub String);

impl StepId {
    pub fn new(case: CaseId, key: &StepKey) -> Self {
        Self(format!("case-{case}/{key}"))
    }

    /// The step's key, or `None` if the step belongs to another case.
    pub fn step_key_if_in_case(&self, case: CaseId) -> Option<StepKey> {
        self.0.strip_prefix(&Self::prefix_for_case(case).0).map(StepKey::from)
    }

    /// The prefix of all step IDs of the case, which sorts before each of them.
    fn prefix_for_case(case: CaseId) -> Self {
        Self(format!("case-{case}/"))
    }
}

impl fmt::Display for StepId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    pub id: StepId,
    pub case: CaseId,
    /// The node under maintenance. The step's calls are never sent through it.
    pub node: NodeName,
    pub action: StepAction,
    /// The step is not started after this time.
    pub not_after: Time,
}

/// Every action that pitlane can take on other systems. None of them destroys anything.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "do")]
pub enum StepAction {
    /// Fails over to another Ceph manager, so that PG states stay current while the node is down.
    FailMgr {
        mgr: String,
    },
    Maintenance {
        node: NodeName,
        to: OnOff,
        /// Try Proxmox's API before the helper.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        via_api: bool,
    },
    Noout {
        host: HostName,
        to: OnOff,
    },
    Migrate {
        guest: GuestId,
        name: String,
        kind: GuestKind,
        from: NodeName,
        to: NodeName,
        how: MoveMethod,
    },
    /// Cancels a migration that pitlane started and that takes too long.
    CancelTask {
        upid: Upid,
        on: NodeName,
        guest: GuestId,
    },
    /// Starts a guest that was running before pitlane moved it or shut it down.
    Start {
        guest: GuestId,
        kind: GuestKind,
        on: NodeName,
    },
    /// Shuts down a guest that cannot migrate. This requires both the policy and an approval.
    Shutdown {
        guest: GuestId,
        kind: GuestKind,
        on: NodeName,
    },
    /// Switches a locate LED, so that the technician finds the machine in the rack.
    Locate {
        node: NodeName,
        target: LocateTarget,
        to: OnOff,
    },
    /// Creates a silence that ends at `until`, or moves the end of the existing one to that time.
    Silence {
        silence: DesiredSilence,
        until: Time,
    },
    /// Ends the silence immediately.
    EndSilence {
        silence: DesiredSilence,
    },
    /// Starts a job of a round. The node runs each ID only once.
    BeginJob {
        node: NodeName,
        id: String,
        job: HelperJob,
    },
    OpenWorkOrder {
        order: WorkOrder,
    },
    ReopenWorkOrder {
        round: u32,
        text: String,
    },
    Comment {
        text: String,
    },
    CloseWorkOrder {
        text: String,
    },
}

impl StepAction {
    /// The guest for which this step makes Proxmox run a task, and the node of that task.
    pub fn guest_task(&self) -> Option<(GuestId, &NodeName)> {
        match self {
            Self::Migrate { guest, from: on, .. }
            | Self::Start { guest, on, .. }
            | Self::Shutdown { guest, on, .. } => Some((*guest, on)),
            _ => None,
        }
    }

    /// The action's name from a fixed set, for use as a metric label.
    pub fn name(&self) -> &'static str {
        match self {
            Self::FailMgr { .. } => "fail_mgr",
            Self::Maintenance { to: OnOff::On, .. } => "maintenance_on",
            Self::Maintenance { to: OnOff::Off, .. } => "maintenance_off",
            Self::Noout { to: OnOff::On, .. } => "noout_on",
            Self::Noout { to: OnOff::Off, .. } => "noout_off",
            Self::Migrate { .. } => "migrate",
            Self::CancelTask { .. } => "cancel_task",
            Self::Start { .. } => "start",
            Self::Shutdown { .. } => "shutdown",
            Self::Locate { to: OnOff::On, .. } => "locate_on",
            Self::Locate { to: OnOff::Off, .. } => "locate_off",
            Self::Silence { .. } => "silence_on",
            Self::EndSilence { .. } => "silence_off",
            Self::BeginJob { job, .. } => job.name(),
            Self::OpenWorkOrder { .. } => "open_work_order",
            Self::ReopenWorkOrder { .. } => "reopen_work_order",
            Self::Comment { .. } => "comment",
            Self::CloseWorkOrder { .. } => "close_work_order",
        }
    }
}

/// The instructions that a technician receives.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkOrder {
    pub node: NodeName,
    pub title: String,
    pub body: String,
    pub checklist: Vec<String>,
}

impl WorkOrder {
    /// The whole text below the title. `reporting_hint` is what a ticket system adds about reporting back.
    pub fn to_text(&self, reporting_hint: Option<&str>) -> String {
        let mut lines = vec![self.body.trim_end().to_owned()];
        lines.extend(reporting_hint.map(str::to_owned));

        if !self.checklist.is_empty() {
            lines.push("\nSteps:".to_owned());
            lines.extend(self.checklist.iter().map(|step| format!("- {step}")));
        }
        lines.join("\n")
    }
}

/// The last attempt of each step.
pub type AttemptLog = BTreeMap<StepId, StepAttempt>;

/// The last attempt of each step of one case.
pub fn attempts_of_case(log: &AttemptLog, case: CaseId) -> impl Iterator<Item = (&StepId, &StepAttempt)> {
    let prefix = StepId::prefix_for_case(case);
    log.range::<StepId, _>(&prefix..).take_while(move |(id, _)| id.0.starts_with(&prefix.0))
}

/// The last attempt of a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepAttempt {
    pub tries: u32,
    pub at: Time,
    pub outcome: StepOutcome,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "outcome")]
pub enum StepOutcome {
    /// The step is committed, but it is unknown whether it was executed. A crash leaves unfinished steps in this state.
    Owed,
    Done {
        ticket: Option<TicketRef>,
    },
    Failed {
        trouble: PortError,
    },
    /// The step's `not_after` passed before it was started.
    Expired,
}

impl StepOutcome {
    /// Whether the step has certainly changed nothing.
    pub fn is_without_effect(&self) -> bool {
        matches!(self, Self::Expired | Self::Failed { trouble: PortError::Refused(_) | PortError::NotConfigured(_) })
    }
}
