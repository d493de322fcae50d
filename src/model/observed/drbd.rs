//! What DRBD on one node knows of its volumes and of their copies on other nodes.

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;

/// A volume of a resource that is up on the node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrbdVolume {
    pub resource: String,
    /// The node is meant to have no disk: it is a tiebreaker, or reads over the network.
    pub is_client: bool,
    /// The node's disk is up to date, or DRBD has yet to find out.
    pub may_be_current: bool,
    pub peers: Vec<DrbdPeer>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrbdPeer {
    /// The name of the connection, which is the peer's host name.
    pub node: NodeName,
    pub is_client: bool,
    pub state: DrbdPeerState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DrbdPeerState {
    UpToDate,
    /// Connected, and its disk is being brought up to date.
    Resyncing,
    /// Connected, without a disk or with one that nothing brings up to date.
    NoCurrentCopy,
    /// Not connected, and DRBD keeps trying.
    Connecting,
    /// Not connected, and DRBD has given up, as after a split brain.
    StandAlone,
}

impl DrbdPeerState {
    pub fn is_connected(self) -> bool {
        !matches!(self, Self::Connecting | Self::StandAlone)
    }
}
