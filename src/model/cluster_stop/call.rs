//! The calls of a stop or start. They belong to no case, so the stop's own record keeps their attempts.

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, HostName, NodeName};
use crate::observed::GuestKind;
use crate::on_off::OnOff;
use crate::seen::PortError;
use crate::step::StepOutcome;
use crate::time::Time;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StopCall {
    pub action: StopAction,
    /// The time of the turn that has stored the attempt.
    pub at: Time,
    /// The call is not made after this time.
    pub not_after: Time,
}

/// Each of these can be repeated without harm, and its result can be observed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "do")]
pub enum StopAction {
    DisarmHa {
        /// The nodes arm it again when they have booted.
        #[serde(default)]
        until_boot: bool,
    },
    ArmHa,
    Noout {
        host: HostName,
        to: OnOff,
    },
    /// Ends the backup job that runs on the node, as its own shutdown would.
    EndBackup {
        node: NodeName,
    },
    Shutdown {
        guest: GuestId,
        kind: GuestKind,
        on: NodeName,
    },
    /// Pulls the guest's plug, and ends its shutdown task.
    ForceStop {
        guest: GuestId,
        kind: GuestKind,
        on: NodeName,
    },
    Start {
        guest: GuestId,
        kind: GuestKind,
        on: NodeName,
    },
    /// Shuts the node's operating system down.
    NodeOff {
        node: NodeName,
    },
}

impl StopAction {
    /// The action's name from a fixed set, for use as a metric label.
    pub fn name(&self) -> &'static str {
        match self {
            Self::DisarmHa { .. } => "disarm_ha",
            Self::ArmHa => "arm_ha",
            Self::Noout { to: OnOff::On, .. } => "noout_on",
            Self::Noout { to: OnOff::Off, .. } => "noout_off",
            Self::EndBackup { .. } => "end_backup",
            Self::Shutdown { .. } => "shutdown",
            Self::ForceStop { .. } => "force_stop",
            Self::Start { .. } => "start",
            Self::NodeOff { .. } => "node_off",
        }
    }

    /// The key under which attempts are stored, so its text must never change.
    pub fn key(&self) -> String {
        let name = self.name();
        match self {
            Self::DisarmHa { .. } | Self::ArmHa => name.to_owned(),
            Self::Noout { host, .. } => format!("{name}/{host}"),
            Self::Shutdown { guest, .. } | Self::ForceStop { guest, .. } | Self::Start { guest, .. } => {
                format!("{name}/{guest}")
            }
            Self::EndBackup { node } | Self::NodeOff { node } => format!("{name}/{node}"),
        }
    }

    /// What is asked for, as the end of the sentence "pitlane cannot …".
    pub fn describe(&self) -> String {
        match self {
            Self::DisarmHa { .. } => "disarm HA".to_owned(),
            Self::ArmHa => "arm HA".to_owned(),
            Self::Noout { host, to: OnOff::On } => format!("set noout on {host}"),
            Self::Noout { host, to: OnOff::Off } => format!("clear noout on {host}"),
            Self::EndBackup { node } => format!("end the backup on {node}"),
            Self::Shutdown { guest, .. } => format!("shut down guest {guest}"),
            Self::ForceStop { guest, .. } => format!("stop guest {guest}"),
            Self::Start { guest, .. } => format!("start guest {guest}"),
            Self::NodeOff { node } => format!("switch off {node}"),
        }
    }
}

/// How a call has ended. The next turn of the same process stores it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StopCallReport {
    pub call: StopCall,
    pub outcome: StepOutcome,
}

/// The last attempt of an action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallAttempt {
    pub at: Time,
    pub outcome: StepOutcome,
    /// How many attempts are known to have been accepted, including this one.
    pub accepted_count: u32,
    pub may_earlier_one_have_worked: bool,
}

impl CallAttempt {
    pub fn was_accepted(&self) -> bool {
        matches!(self.outcome, StepOutcome::Done { .. })
    }

    /// `false` only if every attempt certainly had no effect.
    pub fn may_have_worked(&self) -> bool {
        self.may_earlier_one_have_worked || !self.outcome.is_without_effect()
    }

    pub fn failure(&self) -> Option<&PortError> {
        match &self.outcome {
            StepOutcome::Failed { trouble } => Some(trouble),
            StepOutcome::Owed | StepOutcome::Done { .. } | StepOutcome::Expired => None,
        }
    }
}
