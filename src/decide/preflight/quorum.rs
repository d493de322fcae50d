//! Checks that the cluster keeps its quorum without the node. Two members are asked, because one alone can be wrong.

use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{ClusterWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::cluster_needs::quorum::votes_left_without_node;

pub(super) fn check_quorum(context: &CheckContext) -> VerdictCheck {
    context.finish_check(CheckName::Quorum, &context.view.seen.pve.first, evaluate_quorum(context))
}

fn evaluate_quorum(context: &CheckContext) -> Result<CheckResult, Wait> {
    let cluster = context.view.cluster()?;
    // If the node is offline in a cluster of three, there may be no second member to ask. None is needed: an offline
    // node is refused whatever a second member says.
    if cluster.nodes.get(context.node).is_some_and(|row| !row.online)
        && context.view.second_member_snapshot(context.node).is_err()
    {
        let mut result = CheckResult::new(format!("asked {}", cluster.member));
        result.add_blocker(ClusterWait::NodeOffline { node: context.node.clone() });
        return Ok(result);
    }
    let second = context.view.second_member_snapshot(context.node)?;
    let votes = votes_left_without_node(context.node, context.view)?;
    let left = votes.left;
    let total = votes.total;

    let who = second.map_or_else(|| cluster.member.to_string(), |s| format!("{} and {}", cluster.member, s.member));
    let mut result = CheckResult::new(format!("{left} of {total} votes stay, asked {who}"));
    match cluster.nodes.get(context.node) {
        None => result.add_blocker(ClusterWait::NotAMember { node: context.node.clone() }),
        Some(row) if !row.online => result.add_blocker(ClusterWait::NodeOffline { node: context.node.clone() }),
        Some(_) => {}
    }
    if let Some(obstacle) = votes.quorum_obstacle() {
        result.add_blocker(obstacle);
    }
    if votes.qdevice_missing > 0 {
        result.add_warning(ClusterWait::QdeviceDisconnected { votes: votes.qdevice_missing });
    }
    if second.is_none() {
        result.add_warning(ClusterWait::TwoNodesOnly);
    }
    let worst = votes.without_largest_remaining_voter();
    if !worst.has_majority() {
        result.add_warning(ClusterWait::NoSpareQuorum { votes_left: worst.left, votes_total: total });
    }
    Ok(result)
}
