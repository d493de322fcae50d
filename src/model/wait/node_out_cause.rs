//! Why a node counts as out of service, and what ends that.

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;
use crate::message::{Message, message};
use crate::text::sanitize::quote_for_shell;

/// What the cluster shows of a node that counts against the budget of nodes out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeOutCause {
    Offline,
    HaMaintenance,
    /// HA fences the node, or avoids it although nobody has requested maintenance.
    UnusedByHa,
    OsdsDown,
    CephFlag,
}

impl NodeOutCause {
    pub fn describe(self, node: &NodeName) -> Message {
        match self {
            Self::Offline => message!("{node} is offline"),
            Self::HaMaintenance => message!("{node} is in HA maintenance mode"),
            Self::UnusedByHa => message!("{node} is not online in HA"),
            Self::OsdsDown => message!("{node} has an OSD that is down"),
            Self::CephFlag => message!("{node} has a Ceph flag such as noout"),
        }
    }

    pub fn remedy(self, node: &NodeName) -> Message {
        match self {
            Self::Offline => message!("wait until {node} is back"),
            Self::HaMaintenance => message!(
                "if nobody works on {node}, as root on a node: [$ ha-manager crm-command node-maintenance disable {}]",
                quote_for_shell(node.as_str())
            ),
            Self::UnusedByHa => message!("wait until HA uses {node} again: [$ ha-manager status]"),
            Self::OsdsDown => message!("start or replace the OSD on {node}: [$ ceph osd tree down]"),
            Self::CephFlag => message!("if nobody works on {node}, clear the flag that [$ ceph health detail] names"),
        }
    }
}
