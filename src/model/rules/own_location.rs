//! Where pitlane itself runs.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName};

/// Where pitlane itself runs, according to the configuration and to this machine's network cards.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnLocation {
    pub declared: DeclaredLocation,
    /// The MAC addresses of this machine, in lower case. A guest that has one of them is the one on which pitlane runs.
    #[serde(default)]
    pub macs: BTreeSet<String>,
}

impl OwnLocation {
    /// pitlane runs on a machine that is not part of the cluster.
    pub fn outside_cluster() -> Self {
        Self { declared: DeclaredLocation::Outside, macs: BTreeSet::new() }
    }

    pub fn declared_guest(&self) -> Option<GuestId> {
        match self.declared {
            DeclaredLocation::Guest(id) => Some(id),
            DeclaredLocation::Node(_) | DeclaredLocation::Outside | DeclaredLocation::Unset => None,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DeclaredLocation {
    #[default]
    Unset,
    Outside,
    Guest(GuestId),
    Node(NodeName),
}
