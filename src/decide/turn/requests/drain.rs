//! A request for a drain opens a case, or takes over the one that the node has.

use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::ids::{CaseId, NodeName, PolicyName};
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::journal::{CaseEvent, DiskEvent, JournalEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::rules::MANUAL_POLICY;

use super::find_context_of_node;
use crate::features::case_context::CaseContext;
use crate::features::cases::{escalate_to_drain, is_queueable, prepare_new_drain};
use crate::features::preflight::policy_of_manual_drain;
use crate::rules::disk_service::is_in_place_repair_under_way;
use crate::rules::own_guest::is_guest_running_pitlane;
use crate::view::{DecisionView, Reading};

pub(super) fn request_drain<'a>(
    request: &OperatorRequest,
    node: &NodeName,
    reason: &str,
    is_preapproved: bool,
    contexts: &mut Vec<CaseContext<'a>>,
    next_case_id: &mut u64,
    view: &'a DecisionView<'a>,
) -> Result<Option<CaseId>, Message> {
    let cluster = view.cluster().map_err(|wait| message!("{wait}; try again when the cluster answers"))?;
    if !cluster.nodes.contains_key(node) {
        let members = pitlane_model::text::words::format_list(cluster.nodes.keys());
        return Err(message!("{node} is not a member of the cluster; members are {members}"));
    }
    // Only a form has a revision, and it was shown for a node that ran.
    let has_failed = view.state.outages.iter().any(|outage| &outage.node == node && outage.is_node_offline());
    if has_failed && request.revision.is_some() && find_context_of_node(node, contexts).is_none() {
        return Err(message!("{node} has failed since you opened the page; see [pitlane recovery {node}]"));
    }
    let shut_down = request.ask.guests_to_shut_down();
    if let Some(why) = cluster.describe_guests_not_on(shut_down, node) {
        return Err(why.into());
    }
    for guest in shut_down {
        if is_guest_running_pitlane(*guest, view).or_assume(false, "the verdict refuses that shutdown too") {
            return Err(message!("pitlane itself runs in guest {guest}; drain {node} without shutting it down"));
        }
    }

    let asked =
        |reason: &str| CaseOrigin::Person { by: request.by.clone(), reason: reason.to_owned(), yes: is_preapproved };
    let opened = JournalEvent::Case(CaseEvent::PersonOpened {
        node: node.clone(),
        by: request.by.clone(),
        reason: reason.to_owned(),
    });
    let preparing = Phase::new_preparing(view.now);
    if let Some(context) = find_context_of_node(node, contexts) {
        let id = context.case.id;
        let origin = match &context.case.origin {
            // A repeated request without a reason keeps the earlier reason.
            CaseOrigin::Person { reason: first, .. } if reason.trim().is_empty() => asked(first),
            _ => asked(reason),
        };
        let has_new_shutdowns = !shut_down.is_subset(&context.case.guest_choices.shut_down);
        let reply = match context.case.phase {
            Phase::Confirming { .. } | Phase::Preparing { .. } => {
                context.case.policy = policy_of_manual_drain(&context.case, view);
                // A manual drain of a faulty node is an emergency and does not wait for customers.
                let sick = is_queueable(&context.case) && context.case.in_place_kind() != Some(InPlaceKind::Disk);
                context.case.schedule.emergency |= sick && view.rules.public;
                // If the case belongs to a round, a drain request takes it out of the round. A request that only sets a
                // date leaves it in the round.
                context.case.work.take_if(|_| matches!(request.ask, RequestKind::Drain { .. }));
                context.case.give_up_update_in_place();
                // A new `--yes` applies to the current plan, so the earlier approval is dropped.
                context.case.schedule.approval_for_date.take_if(|_| is_preapproved);
                // A case opened by an alarm continues as the operator's case and keeps its faults.
                context.case.origin = origin;
                if matches!(context.case.phase, Phase::Confirming { .. }) {
                    context.case.phase = preparing;
                }
                context.case.in_place = None;
                context.record_event(CaseEvent::PersonJoined { by: request.by.clone(), reason: reason.to_owned() });
                Ok(Some(id))
            }
            // A part is being replaced in place, and the operator wants the whole node drained.
            _ if is_in_place_repair_under_way(&context.case) => {
                context.case.origin = origin;
                context.case.policy = policy_of_manual_drain(&context.case, view);
                context.record_event(CaseEvent::PersonJoined { by: request.by.clone(), reason: reason.to_owned() });
                context.record_event(DiskEvent::PersonRequiresDrain { by: request.by.clone() });
                escalate_to_drain(context);
                Ok(Some(id))
            }
            // The running drain gets a new plan. Its flags stay set meanwhile.
            Phase::Draining { .. } if has_new_shutdowns && !context.case.belongs_to_round() => {
                context.case.phase = preparing;
                context.case.origin = origin;
                context.record_event(CaseEvent::PersonJoined { by: request.by.clone(), reason: reason.to_owned() });
                Ok(Some(id))
            }
            // A report has stopped the return halfway, and the operator wants the guests off the node again.
            Phase::GivingBack { .. } if context.case.conversation.hold().is_some() => {
                let phase = prepare_new_drain(context, "the node is drained again").map_err(|wait| wait.message())?;
                context.case.phase = phase;
                context.case.origin = origin;
                context.case.policy = PolicyName::from(MANUAL_POLICY);
                context.case.in_place = None;
                context.record_event(CaseEvent::PersonJoined { by: request.by.clone(), reason: reason.to_owned() });
                Ok(Some(id))
            }
            _ => Err(message!("case {id} has {node} already; [pitlane show {id}] tells how far it is")),
        };
        if reply.is_ok() {
            context.case.guest_choices.shut_down.extend(shut_down);
        }
        return reply;
    }
    let policy = PolicyName::from(MANUAL_POLICY);
    if view.rules.find_policy(&policy).is_none() {
        return Err(message!("there is no policy manual; put policies/manual.yaml back"));
    }
    let id = CaseId(*next_case_id);
    *next_case_id += 1;
    let mut context = CaseContext::new(view, Case::new(id, node.clone(), policy, asked(reason), preparing, view.now));
    context.case.guest_choices.shut_down.extend(shut_down);
    context.record_event(opened);
    contexts.push(context);
    Ok(Some(id))
}
