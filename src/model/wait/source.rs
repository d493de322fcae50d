//! Where a reading comes from.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::reason::CaseArgument;
use crate::message::{Message, message};

/// A system or a kind of data that pitlane reads. Do not rename the variants: their names are stored as part of a
/// wait's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReadingSource {
    Cluster,
    SecondMember,
    Ha,
    HaRules,
    Votes,
    Privileges,
    Node,
    Guest,
    Ceph,
    OkToStop,
    #[serde(rename = "hand")]
    Helper,
    Sensor,
    WorkOrder,
    Alarms,
    Inventory,
    Bmc,
    /// Backups, replication and CPU models.
    Survey,
    Storages,
    /// The slots of shared budgets.
    Places,
    Customers,
    Software,
    /// The readings of the built-in hardware monitor.
    Monitor,
}

impl ReadingSource {
    /// The source's name in a wait's stored key. The root helper is `Hand`, after its file `pitlane-hand`.
    pub(super) fn name_in_key(self) -> String {
        if self == Self::Helper { "Hand".to_owned() } else { format!("{self:?}") }
    }

    /// What to check if this source cannot be read.
    pub(super) fn remedy(self, case: CaseArgument) -> Message {
        match self {
            Self::Ceph | Self::OkToStop => {
                message!("check [$ ceph status] on a node, and pitlane's access with [pitlane doctor]")
            }
            Self::Helper => message!(
                "check that pitlane-hand and its SSH key are installed on the nodes, and that root may log in there \
                 directly from this host; PermitRootLogin forced-commands-only is enough"
            ),
            Self::Alarms => {
                message!("check that every Alertmanager answers; [pitlane drain NODE --when-clear] does not need it")
            }
            Self::Monitor => {
                message!(
                    "[pitlane doctor] names the source that fails; [pitlane drain NODE --when-clear] does not need it"
                )
            }
            Self::Sensor => message!("check the sensor's source and the policy's sensor query"),
            Self::Bmc => {
                message!(
                    "check the BMC and its account; to continue without it: [pitlane accept {case} bmc --reason …]; \
                     without its LED: [pitlane accept {case} led --reason …]"
                )
            }
            Self::WorkOrder => {
                message!("check the ticket system; a technician can say [pitlane done {case}] meanwhile")
            }
            Self::Survey => message!("check that the nodes and the backup storage answer"),
            Self::Customers => message!("check customers.file or customers.url; [pitlane doctor] tries it"),
            Self::Software => {
                message!(
                    "check hand.work_key, and that pitlane-work is installed on the node (docs/reference/permissions.md#the-keys-for-updates-and-restores)"
                )
            }
            // The others are read through Proxmox's API.
            _ => message!("check that the nodes answer and that the token is valid"),
        }
    }

    pub(super) fn is_proxmox_api(self) -> bool {
        matches!(
            self,
            Self::Cluster
                | Self::SecondMember
                | Self::Ha
                | Self::HaRules
                | Self::Votes
                | Self::Privileges
                | Self::Node
                | Self::Guest
                | Self::Inventory
                | Self::Storages
                | Self::Places
        )
    }
}

impl fmt::Display for ReadingSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Cluster => "the cluster",
            Self::SecondMember => "a second node",
            Self::Ha => "HA",
            Self::HaRules => "HA's rules",
            Self::Votes => "the votes",
            Self::Privileges => "the API token's privileges",
            Self::Node => "the node",
            Self::Guest => "the guest",
            Self::Ceph => "Ceph",
            Self::OkToStop => "Ceph's ok-to-stop",
            Self::Helper => "the root helper",
            Self::Sensor => "the sensor",
            Self::WorkOrder => "the work order",
            Self::Alarms => "Alertmanager",
            Self::Inventory => "the list of parts",
            Self::Bmc => "the BMC",
            Self::Survey => "backups, replication and processors",
            Self::Storages => "who serves and uses the storages",
            Self::Places => "the shared budgets",
            Self::Customers => "the list of customers",
            Self::Software => "the node's packages",
            Self::Monitor => "the part's health",
        })
    }
}
