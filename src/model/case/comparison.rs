//! What worked on a node before it left, and the differences that were found and accepted after the work.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::parts::AcceptedDifference;
use super::{Case, CaseEnding, Phase};
use crate::ids::GuestId;
use crate::observed::description::NodeLinks;
use crate::observed::{NodeCapabilities, NodeNetwork, QdeviceClient};
use crate::time::Time;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeComparison {
    /// `None` if the node could not be read before it left, or the case is from a version that saved no description.
    pub baseline: Option<Box<NodeDescription>>,
    /// The node had failed or been worked on when the baseline was saved, so it may have been damaged already.
    pub is_baseline_late: bool,
    /// Whether the journal says what the comparison cannot cover.
    pub are_limits_journaled: bool,
    /// The names of the differences that were last found. These can be accepted.
    pub open: BTreeSet<String>,
    pub differs_since: Option<Time>,
    pub accepted: BTreeMap<String, AcceptedDifference>,
    /// The technician was called back for something that an operator can accept instead.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub may_accept_end_call_back: bool,
    /// The bridges that the node's running guests use.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub guest_bridges: BTreeSet<String>,
    /// The bridges that had a link on no node before the work.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub bridges_unlinked_everywhere: BTreeSet<String>,
    /// The storages that a guest of the node served when the drain began.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub storage_servers: BTreeMap<String, GuestId>,
}

/// A node at one moment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeDescription {
    pub capabilities: NodeCapabilities,
    /// `None` if `pitlane-work` did not answer.
    pub links: Option<NodeLinks>,
    pub qdevice_client: Option<QdeviceClient>,
    /// The node's Ceph monitors, managers and metadata servers that work, such as `mon.pve1`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub ceph_daemons: BTreeSet<String>,
}

impl Case {
    /// Whether guests have yet to return to a node that was handed over and has passed its health checks.
    pub fn is_returning_after_health_checks(&self) -> bool {
        matches!(
            self.phase,
            Phase::GivingBack { why: CaseEnding::Returned | CaseEnding::Aborted { .. }, handover: Some(_), .. }
        ) && self.owed.guests_to_return().any(|(_, debt)| debt.home == self.node)
    }
}

impl NodeComparison {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Why the baseline is not enough, so that the node is compared with other nodes.
    pub fn why_peers_are_needed(&self) -> Option<&'static str> {
        match &self.baseline {
            None => Some("no description of it was saved before it left"),
            Some(_) if self.is_baseline_late => Some("it had been out of service before its description was saved"),
            Some(baseline) if baseline.network().is_none() => Some("its interfaces could not be read before it left"),
            Some(baseline) if baseline.has_hidden_settings() => Some("staged changes hid its network settings"),
            Some(_) => None,
        }
    }
}

impl NodeDescription {
    pub fn network(&self) -> Option<&NodeNetwork> {
        self.capabilities.network.as_ref()
    }

    /// Whether Proxmox listed staged uplinks, VLANs or MTUs in place of those in effect.
    pub fn has_hidden_settings(&self) -> bool {
        let staged = self.network().and_then(|network| network.staged_changes.as_ref());
        staged.is_some_and(|settings| !settings.is_empty())
    }
}
