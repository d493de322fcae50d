//! Checks that the cluster keeps its quorum without the node. Two members are asked, because one alone can be wrong.

use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::Wait;

use super::context::{CheckContext, CheckResult};
use crate::cluster_needs::quorum::votes_after_leaving;

pub(super) fn check_quorum(q: &CheckContext) -> VerdictCheck {
    q.finish_check(CheckName::Quorum, &q.view.seen.pve.first, evaluate_quorum(q))
}

fn evaluate_quorum(q: &CheckContext) -> Result<CheckResult, Wait> {
    let cluster = q.view.cluster()?;
    // Of three nodes only one may be left to ask. The result is still certain, because an offline node is refused
    // whatever a second member says.
    if cluster.nodes.get(q.node).is_some_and(|row| !row.online) && q.view.second_snapshot(q.node).is_err() {
        let mut result = CheckResult::new(format!("asked {}", cluster.member));
        result.add_blocker(Wait::NodeOffline { node: q.node.clone() });
        return Ok(result);
    }
    let second = q.view.second_snapshot(q.node)?;
    let votes = votes_after_leaving(q.node, q.view)?;
    let (left, total) = (votes.left, votes.total);

    let who = second.map_or_else(|| cluster.member.to_string(), |s| format!("{} and {}", cluster.member, s.member));
    let mut result = CheckResult::new(format!("{left} of {total} votes stay, asked {who}"));
    match cluster.nodes.get(q.node) {
        None => result.add_blocker(Wait::NotAMember { node: q.node.clone() }),
        Some(row) if !row.online => result.add_blocker(Wait::NodeOffline { node: q.node.clone() }),
        Some(_) => {}
    }
    if let Some(obstacle) = votes.quorum_obstacle() {
        result.add_blocker(obstacle);
    }
    if votes.qdevice_missing > 0 {
        result.add_warning(Wait::QdeviceDisconnected { votes: votes.qdevice_missing });
    }
    if second.is_none() {
        result.add_warning(Wait::TwoNodesOnly);
    }
    let worst = votes.after_another_loss();
    if !worst.has_majority() {
        result.add_warning(Wait::NoSpareQuorum { votes_left: worst.left, votes_total: total });
    }
    Ok(result)
}
