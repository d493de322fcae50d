//! Does the cluster keep its majority without the node? Asked of two members: one alone can be wrong.

use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;

use super::question::{CheckResult, Question};
use crate::cluster_needs::quorum::after_leaving;

pub(super) fn check(q: &Question) -> Check {
    q.answer(CheckName::Quorum, &q.view.seen.pve.first, find(q))
}

fn find(q: &Question) -> Result<CheckResult, Wait> {
    let cluster = q.view.cluster()?;
    // Of three nodes only one may be left to ask. That is no blind spot: an offline node is refused whatever a second one says.
    if cluster.nodes.get(q.node).is_some_and(|row| !row.online) && q.view.second(q.node).is_err() {
        let mut result = CheckResult::new(format!("asked {}", cluster.member));
        result.block(Wait::NodeOffline { node: q.node.clone() });
        return Ok(result);
    }
    let second = q.view.second(q.node)?;
    let votes = after_leaving(q.node, q.view)?;
    let (left, total) = (votes.left, votes.total);

    let who =
        second.map_or_else(|| cluster.member.to_string(), |s| format!("{} and {}", cluster.member, s.member));
    let mut result = CheckResult::new(format!("{left} of {total} votes stay, asked {who}"));
    match cluster.nodes.get(q.node) {
        None => result.block(Wait::NotAMember { node: q.node.clone() }),
        Some(row) if !row.online => result.block(Wait::NodeOffline { node: q.node.clone() }),
        Some(_) => {}
    }
    if let Some(obstacle) = votes.obstacle() {
        result.block(obstacle);
    }
    if votes.qdevice_missing > 0 {
        result.warn(Wait::QdeviceAway { votes: votes.qdevice_missing });
    }
    if second.is_none() {
        result.warn(Wait::TwoNodesOnly);
    }
    let worst = votes.after_another_loss();
    if !worst.has_majority() {
        result.warn(Wait::NoSpareQuorum { votes_left: worst.left, votes_total: total });
    }
    Ok(result)
}
