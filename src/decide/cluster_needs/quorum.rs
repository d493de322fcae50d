//! The cluster needs a majority of corosync's votes. Without one no guest starts, and nodes with guests of HA reset themselves.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::Votes;
use pitlane_model::wait::{Source, Wait};

use crate::view::View;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VoteCount {
    pub left: u32,
    pub total: u32,
    /// Of those that are left, the most that one member has.
    largest: u32,
    /// Expected of a quorum device that does not give them.
    pub qdevice_missing: u32,
}

impl VoteCount {
    /// `stays`: this member is online and remains so.
    pub fn of(votes: &Votes, stays: impl Fn(&NodeName) -> bool) -> Self {
        let staying = votes.nodes.iter().filter(|(node, _)| stays(node)).map(|(_, votes)| *votes);
        Self {
            left: staying.clone().sum::<u32>() + votes.of_qdevice(),
            total: votes.expected(),
            largest: staying.max().unwrap_or(0),
            qdevice_missing: votes.qdevice - votes.of_qdevice(),
        }
    }

    pub fn has_majority(self) -> bool {
        self.left * 2 > self.total
    }

    /// After the worst loss of one more member.
    pub fn after_another_loss(self) -> Self {
        Self { left: self.left - self.largest, largest: 0, ..self }
    }

    pub fn obstacle(self) -> Option<Wait> {
        (!self.has_majority()).then_some(Wait::QuorumAfter { votes_left: self.left, votes_total: self.total })
    }
}

/// The votes that stay when the node leaves.
///
/// # Errors
/// They cannot be seen.
pub fn after_leaving(node: &NodeName, view: &View) -> Result<VoteCount, Wait> {
    let (cluster, votes) = (view.cluster()?, view.fresh(Source::Votes, &view.seen.pve.votes)?);
    // Another one that we handed over still votes, and may be switched off at any moment.
    let off = view.off_with_others(node);
    let count = VoteCount::of(votes, |other| other != node && !off.contains(other) && cluster.online(other));
    // A quorum device whose daemon is stopped on the member that was asked shows in corosync's own count alone.
    let counted = view.fresh(Source::Helper, &view.seen.helper).ok().and_then(|helper| helper.votes_expected);
    let unlisted = counted.unwrap_or(0).saturating_sub(count.total);
    Ok(VoteCount {
        total: count.total + unlisted,
        qdevice_missing: count.qdevice_missing + unlisted,
        ..count
    })
}

pub(super) fn obstacle_to_power_off(node: &NodeName, view: &View) -> Result<Option<Wait>, Wait> {
    Ok(after_leaving(node, view)?.obstacle())
}
