//! Checks that the cluster keeps its quorum without the node. Two members are asked, because one alone can be wrong.

use pitlane_model::observed::{ClusterSnapshot, CorosyncVotes};
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{ClusterWait, ReadingSource, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::cluster_needs::{
    QuorumServer, find_qdevice_problems, find_quorum_server_on, is_off_on_purpose, votes_left_without_node,
};
use crate::view::Reading;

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
    let configured = context.view.fresh_value_or_wait(ReadingSource::Votes, &context.view.seen.pve.votes)?;
    let mut votes = votes_left_without_node(context.node, context.view)?;
    let mut device_problems = find_qdevice_problems(configured, |node| cluster.is_online(node));
    // Only the helper notices a device whose client runs on no member.
    if device_problems.is_empty() && votes.qdevice_missing > 0 {
        device_problems.push(ClusterWait::QdeviceDisconnected { votes: votes.qdevice_missing }.into());
    }
    if let Some(server) = find_stopping_quorum_server(configured, context) {
        votes = votes.without_qdevice();
        device_problems.push(server.to_wait());
    }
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
        result.reasons.extend(device_problems);
        return Ok(result);
    }
    device_problems.into_iter().for_each(|problem| result.add_warning(problem));
    let is_member_missing = is_other_member_missing(cluster, context);
    let unconfirmed = second.is_none().then_some(Wait::Cluster(ClusterWait::TwoNodesOnly));
    for limit in unconfirmed.into_iter().chain(votes.lack_of_spare_vote()) {
        // With all votes present, the limit follows from the cluster's size, so it is only noted.
        if is_member_missing || votes.qdevice_missing > 0 {
            result.add_warning(limit);
        } else {
            result.add_note(limit);
        }
    }
    Ok(result)
}

/// The quorum device's server, if it is off during the work. A guest that moves away votes again before the node stops.
fn find_stopping_quorum_server(votes: &CorosyncVotes, context: &CheckContext) -> Option<QuorumServer> {
    let server = find_quorum_server_on(context.node, votes, context.view)?;
    let Some(guest) = server.guest else { return Some(server) };
    let planned = context.plan_result().if_known("no guest is shut down without a plan")?;
    planned.plan.stops.contains_key(&guest).then_some(server)
}

fn is_other_member_missing(cluster: &ClusterSnapshot, context: &CheckContext) -> bool {
    let mut offline = cluster.nodes.keys().filter(|node| !cluster.is_online(node));
    offline.any(|node| !is_off_on_purpose(node, cluster, context.view))
        || !context.view.nodes_off_for_other_cases(context.node).is_empty()
}
