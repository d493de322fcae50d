//! The cluster needs a majority of corosync's votes. Without it no guest starts, and nodes with HA guests reset
//! themselves.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::CorosyncVotes;
use pitlane_model::wait::{ClusterWait, ReadingSource, Wait};

use super::quorum_device::QuorumServer;
use super::served_storage::server_finder_for_node;
use crate::view::{DecisionView, LastReading, Reading};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct VoteCount {
    pub left: u32,
    pub total: u32,
    /// The most votes that any one remaining member has.
    largest: u32,
    /// The quorum device's part of `left`.
    of_qdevice: u32,
    /// Votes that a quorum device is expected to give but does not.
    pub qdevice_missing: u32,
}

impl VoteCount {
    /// Counts the remaining votes. `stays_online` tells whether a member is online and will remain so.
    pub(crate) fn from_votes(votes: &CorosyncVotes, stays_online: impl Fn(&NodeName) -> bool) -> Self {
        let staying = votes.nodes.iter().filter(|(node, _)| stays_online(node)).map(|(_, votes)| *votes);
        let of_qdevice = votes.qdevice_votes_for(&stays_online);
        Self {
            left: staying.clone().sum::<u32>() + of_qdevice,
            total: votes.expected_votes(),
            largest: staying.max().unwrap_or(0),
            of_qdevice,
            qdevice_missing: votes.qdevice - of_qdevice,
        }
    }

    pub(crate) fn has_majority(self) -> bool {
        self.left * 2 > self.total
    }

    /// The count after the quorum device's server has stopped as well.
    pub(crate) fn without_qdevice(self) -> Self {
        Self { left: self.left - self.of_qdevice, of_qdevice: 0, ..self }
    }

    /// Says so if losing the remaining member with the most votes would cost the majority.
    pub(crate) fn lack_of_spare_vote(self) -> Option<Wait> {
        let worst = Self { left: self.left - self.largest, ..self };
        (!worst.has_majority())
            .then_some(Wait::Cluster(ClusterWait::NoSpareQuorum { votes_left: worst.left, votes_total: self.total }))
    }

    pub(crate) fn quorum_obstacle(self) -> Option<Wait> {
        (!self.has_majority())
            .then_some(Wait::Cluster(ClusterWait::QuorumAtRisk { votes_left: self.left, votes_total: self.total }))
    }
}

/// The votes that remain when the node leaves.
///
/// # Errors
/// The votes are not observed.
pub(crate) fn votes_left_without_node(node: &NodeName, view: &DecisionView) -> Result<VoteCount, Wait> {
    let cluster = view.cluster()?;
    let votes = view.fresh_value_or_wait(ReadingSource::Votes, &view.seen.pve.votes)?;
    // Another node that is handed over still votes, but may be switched off at any moment.
    let off = view.nodes_off_for_other_cases(node);
    let mut count =
        VoteCount::from_votes(votes, |other| other != node && !off.contains(other) && cluster.is_online(other));
    if find_quorum_server_on(node, votes, view).is_some_and(|server| server.guest.is_none()) {
        count = count.without_qdevice();
    }
    // If the quorum device's client is stopped on all queried members, the device's votes are not listed. They are still
    // part of the total that corosync expects, so add the difference as missing votes.
    let helper = view.seen.helper.last_known("the helper is optional, and only corrects Proxmox's count");
    let counted = helper.and_then(|helper| helper.votes_expected);
    let unlisted = counted.unwrap_or(0).saturating_sub(count.total);
    Ok(VoteCount { total: count.total + unlisted, qdevice_missing: count.qdevice_missing + unlisted, ..count })
}

/// The quorum device's server, if it is the node or a running guest on it.
pub(crate) fn find_quorum_server_on(
    node: &NodeName,
    votes: &CorosyncVotes,
    view: &DecisionView,
) -> Option<QuorumServer> {
    if votes.qdevice == 0 {
        return None;
    }
    let cluster = view.cluster().if_known("the votes are not counted without it")?;
    let layout = view.seen.storage.layout.last_known("the check of served storages requires this reading")?;
    let finder = server_finder_for_node(node, cluster, layout, &view.seen.pve, &view.seen.storage, view.rules);
    QuorumServer::find_in_cluster(votes, &finder, |_| Some(node.clone())).filter(|server| &server.node == node)
}

pub(super) fn obstacle_to_power_off(node: &NodeName, view: &DecisionView) -> Result<Option<Wait>, Wait> {
    Ok(votes_left_without_node(node, view)?.quorum_obstacle())
}
