//! Why the quorum device's vote is missing, or would go with a node.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::CorosyncVotes;
use pitlane_model::wait::{ClusterWait, Wait};

use super::storage_servers::{ServerFinder, ServerHost, StorageServer};

/// The member on which the quorum device's server runs, directly or in a guest.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct QuorumServer {
    pub node: NodeName,
    pub guest: Option<GuestId>,
}

impl QuorumServer {
    /// `None` if there is no quorum device, or `finder` knows no member or guest with its server's address.
    pub(crate) fn find_in_cluster(
        votes: &CorosyncVotes,
        finder: &ServerFinder,
        node_of_guest: impl Fn(GuestId) -> Option<NodeName>,
    ) -> Option<Self> {
        let host = ServerHost::parse(votes.qdevice_host.as_deref()?);
        Some(match finder.find_server_with_address(&host)? {
            StorageServer::Node(node) => Self { node, guest: None },
            StorageServer::Guest(guest) => Self { node: node_of_guest(guest)?, guest: Some(guest) },
        })
    }

    pub(crate) fn to_wait(&self) -> Wait {
        ClusterWait::QuorumServerOnNode { node: self.node.clone(), guest: self.guest }.into()
    }
}

/// What keeps the device's vote from the selected members.
pub(crate) fn find_qdevice_problems(votes: &CorosyncVotes, is_selected: impl Fn(&NodeName) -> bool) -> Vec<Wait> {
    let mut problems = Vec::new();
    let nodes: Vec<_> = votes.nodes_with_failed_qdevice_client().filter(|node| is_selected(node)).cloned().collect();
    if !nodes.is_empty() {
        problems.push(ClusterWait::QdeviceClientDown { nodes }.into());
    }
    if votes.qdevice > 0 && votes.qdevice_away {
        problems.push(ClusterWait::QdeviceDisconnected { votes: votes.qdevice }.into());
    }
    problems
}
