//! The calls of a stop or start. They belong to no case, so the stop's own record keeps their attempts.

use serde::{Deserialize, Serialize};

use crate::call::CallAction;
use crate::ids::{GuestId, HostName, NodeName};
use crate::observed::GuestKind;
use crate::on_off::OnOff;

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

impl CallAction for StopAction {
    fn name(&self) -> &'static str {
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

    fn key(&self) -> String {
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

    fn describe(&self) -> String {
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
