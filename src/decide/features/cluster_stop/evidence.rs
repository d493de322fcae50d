//! Keeps what each node has last said. A node that falls silent may be off, overloaded or out of reach, and only this
//! evidence tells which.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::call::CallAttempt;
use pitlane_model::case::rounds::WorkStage;
use pitlane_model::cluster_stop::{ClusterStop, StopAction, StopNode, StopScope};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::observed::software::JobState;
use pitlane_model::proof::{NodeAnswer, NodeEvidence};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::step::StepOutcome;
use pitlane_model::time::{Period, Time, age_at, time_after};
use pitlane_model::wait::{StopWait, Wait};

use super::context::StopContext;
use crate::rules::cluster_stop::{find_running_work, guests_to_shut_down, has_rebooted};
use crate::view::Reading;

const UNREADABLE_AFTER: Duration = Duration::from_secs(30);
/// The reading takes seconds, which every turn would lose.
const JOBS_REREAD_AFTER: Period = Period::secs(10);
/// The last ordinary turn may begin a job just after the order. An earlier reading does not list it.
const JOB_SHOWS_WITHIN: Duration = Duration::from_secs(20);

/// The nodes whose update job has to be read, and how old a reading may be. Proxmox's tasks do not show these jobs.
pub(crate) fn plan_installation_reads(state: &StoredState) -> BTreeMap<NodeName, Period> {
    let nodes = state.cases.iter().map(|case| &case.node);
    let nodes = nodes.filter(|node| may_be_installing(node, state.stop_in_force(), state));
    nodes.map(|node| (node.clone(), JOBS_REREAD_AFTER)).collect()
}

/// No job begins during a stop, so one reading without a running job settles it.
fn may_be_installing(node: &NodeName, stop: Option<&ClusterStop>, state: &StoredState) -> bool {
    let mut works = state.cases.iter().filter(|case| &case.node == node).filter_map(|case| case.work.as_ref());
    let last_answer = stop.and_then(|stop| stop.scope.nodes.get(node)).map(|node| node.evidence.last_answer);

    works.any(|work| matches!(work.stage, WorkStage::Running { .. }))
        && matches!(last_answer, None | Some(NodeAnswer::Unread | NodeAnswer::Installing))
}

pub(super) fn note_node_evidence(context: &mut StopContext) {
    let view = context.view;
    let members = view.cluster_even_without_quorum().if_known("the evidence stays as it is");
    let is_any_in_reach = members.is_some() || !context.answering_nodes().is_empty();

    for (name, mut node) in context.stop.scope.nodes.clone() {
        let is_answering = view.node_activity(&name).is_ok();
        let order = context.stop.last_attempt(&StopAction::NodeOff { node: name.clone() });

        node.evidence.last_answer = describe_answer(context, &name, node.evidence.last_answer);
        node.evidence.was_told |=
            order.is_some_and(|order| has_order_arrived(order, node.evidence.last_answer, is_answering));
        node.evidence.has_left &= !is_answering;

        node.silent_since = (!is_answering && is_any_in_reach).then(|| node.silent_since.unwrap_or(view.now));
        if is_answering
            && has_rebooted(&name, context.stop, view) == Ok(false)
            && order.is_some_and(CallAttempt::may_have_worked)
        {
            node.still_answered_at = Some(view.now);
        }
        context.stop.scope.nodes.insert(name, node);
    }

    if let Some(members) = members {
        note_cut_off_nodes(&mut context.stop.scope, members);
        note_nodes_that_have_left(context, members);
    }
}

/// Quorum goes as the nodes shut down, so its loss alone says nothing against a member.
fn note_cut_off_nodes(scope: &mut StopScope, members: &ClusterSnapshot) {
    if members.quorate {
        scope.nodes.iter_mut().for_each(|(name, node)| node.is_cut_off = !members.is_online(name));
        return;
    }

    let has_reason_to_be_offline =
        |evidence: NodeEvidence| evidence.was_told || evidence.has_left || evidence.last_answer == NodeAnswer::Absent;
    let mut offline = scope.nodes.iter().filter(|(name, _)| !members.is_online(name));
    let has_lost_running_node = offline.any(|(_, node)| !has_reason_to_be_offline(node.evidence));
    if let Some(member) = scope.nodes.get_mut(&members.member) {
        member.is_cut_off |= has_lost_running_node;
    }
}

fn note_nodes_that_have_left(context: &mut StopContext, members: &ClusterSnapshot) {
    let is_connected = context.stop.scope.nodes.get(&members.member).is_some_and(|member| !member.is_cut_off);
    if !members.quorate && !is_connected {
        return;
    }

    let silent = context.silent_nodes();
    for (name, node) in &mut context.stop.scope.nodes {
        node.evidence.has_left = silent.contains(name) && !members.is_online(name);
    }
}

fn describe_answer(context: &StopContext, node: &NodeName, earlier: NodeAnswer) -> NodeAnswer {
    let view = context.view;
    let jobs_read_at = view.seen.software.get(node).and_then(Seen::observed_at);
    let have_jobs_ended = jobs_read_at >= Some(time_after(context.stop.order.at, JOB_SHOWS_WITHIN))
        && view.node_software(node).is_known_and("the job is waited for", |software| {
            software.jobs.values().all(|job| job.state != JobState::Running)
        });
    if may_be_installing(node, Some(context.stop), view.state) && !have_jobs_ended {
        return NodeAnswer::Installing;
    }

    let Some(activity) = view.node_activity(node).if_known("its last answer stands") else {
        return if earlier == NodeAnswer::Installing { NodeAnswer::Busy } else { earlier };
    };
    if find_running_work(node, activity, view).is_some() || !guests_to_shut_down(activity, context.stop).is_empty() {
        NodeAnswer::Busy
    } else if activity.running_guests().next().is_some() {
        NodeAnswer::LastGuests
    } else {
        NodeAnswer::Idle
    }
}

/// An order without a response counts only for an idle node, where a mistake harms no guest.
fn has_order_arrived(order: &CallAttempt, last_answer: NodeAnswer, is_answering: bool) -> bool {
    let is_only_response_lost = match order.outcome {
        // pitlane has ended after it sent the order, perhaps with this very node.
        StepOutcome::Owed => !is_answering,
        StepOutcome::Failed { trouble: PortError::TooSlow(_) } => is_answering,
        StepOutcome::Failed { .. } | StepOutcome::Done { .. } | StepOutcome::Expired => false,
    };
    order.accepted_count > 0 || (is_only_response_lost && !last_answer.may_be_at_work())
}

/// Whether the node has missed more than a reading or two, while others have answered.
pub(super) fn is_unreadable(node: &StopNode, now: Time) -> bool {
    node.silent_since.is_some_and(|since| age_at(now, since) >= UNREADABLE_AFTER)
}

/// The silent nodes that nothing shows to be off, or to be going off without guests.
pub(super) fn unseen_nodes(context: &StopContext) -> Vec<NodeName> {
    let mut nodes = context.silent_nodes();
    nodes.retain(|name| {
        let evidence = context.stop.scope.nodes[name].evidence;
        let is_going_off = evidence.was_told && !evidence.last_answer.may_be_at_work();
        !is_going_off && !evidence.has_left && evidence.last_answer != NodeAnswer::Absent
    });
    nodes
}

pub(super) fn ensure_no_node_is_unseen(context: &StopContext) -> Result<(), Wait> {
    let nodes = unseen_nodes(context);
    if nodes.is_empty() { Ok(()) } else { Err(StopWait::NodesSilent { nodes }.into()) }
}

pub(super) fn ensure_no_node_installs(context: &StopContext) -> Result<(), Wait> {
    for (name, node) in &context.stop.scope.nodes {
        if node.evidence.last_answer == NodeAnswer::Installing && !node.evidence.has_left {
            return Err(StopWait::TaskRunning { node: name.clone(), task: "its update".to_owned() }.into());
        }
    }
    Ok(())
}
