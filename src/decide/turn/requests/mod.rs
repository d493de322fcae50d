//! Applies operators' requests. Every request gets a reply: accepted, or refused with what to do instead.

mod conversation;
mod dates;
mod drain;
mod open_case;
mod retry;
mod revisions;
#[cfg(test)]
mod tests;

use drain::request_drain;
use open_case::apply_request_to_case;
use pitlane_model::case::Case;
use pitlane_model::case::schedule::find_requested_case;
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::journal::{DrainEvent, JournalEntry, JournalEvent, PersonEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::pause::OperatorPause;
use pitlane_model::plan::PlanApproval;
use pitlane_model::request::{OperatorRequest, RequestKind, RequestReply};
use pitlane_model::state::TurnDecision;
use revisions::RequestSubjects;

use crate::features::case_context::CaseContext;
use crate::features::cases::{approve_plan_with_request, withdraw_approval_of_old_date};
use crate::features::guest_watch::GuestWatches;
use crate::features::notices::add_journal_entry;
use crate::features::recovery::{OutageTracker, apply_recovery_request};
use crate::features::rounds::{RoundSet, apply_round_request, is_request_to_proceed_for_round, waive_missing_answers};
use crate::view::{DecisionView, add_pause, refusal_message_if_expired};

/// What a request can change.
pub(super) struct RequestTargets<'t, 'a> {
    pub contexts: &'t mut Vec<CaseContext<'a>>,
    pub round_set: &'t mut RoundSet<'a>,
    pub outages: &'t mut OutageTracker<'a>,
    pub watches: &'t mut GuestWatches<'a>,
}

/// Applies one request, and records the reply.
pub(super) fn apply_request<'a>(
    request: &OperatorRequest,
    RequestTargets { contexts, round_set, outages, watches }: RequestTargets<'_, 'a>,
    next_case_id: &mut u64,
    view: &'a DecisionView<'a>,
    decision: &mut TurnDecision,
) {
    let pause_in_force = pause_in_force(view, decision);
    let subjects =
        RequestSubjects { cases: contexts, rounds: round_set, outages, pause: pause_in_force.as_ref(), view };
    let freshness = revisions::ensure_subject_unchanged(request, &subjects);
    let outdated = freshness.is_err();

    let reply = match &request.ask {
        _ if let Err(why) = freshness => Err(why),
        _ if let Some(why) = refusal_message_if_expired(request, view.seen) => Err(why),
        RequestKind::Drain { node, reason, yes, .. } => dates::ensure_not_scheduled(find_case_of_node(node, contexts))
            .and_then(|()| request_drain(request, node, reason, *yes, contexts, next_case_id, view)),
        RequestKind::Schedule { node, reason, yes, at, lasts, shut_down } => {
            dates::validate_work_date(*at, *lasts, find_case_of_node(node, contexts), view).and_then(|date| {
                // Rescheduled work keeps its reason.
                let moved = find_case_of_node(node, contexts).is_some_and(|case| case.schedule.date.is_some() && !yes);
                if let Some(context) = find_context_of_node(node, contexts)
                    && context.case.schedule.date != Some(date)
                {
                    withdraw_approval_of_old_date(context);
                }
                if !moved || !shut_down.is_empty() {
                    request_drain(request, node, reason, *yes, contexts, next_case_id, view)?;
                }
                Ok(find_context_of_node(node, contexts).map(|context| {
                    dates::set_work_date(context, request.by.clone(), date, if moved { reason } else { "" });
                    context.case.id
                }))
            })
        }
        RequestKind::Round(kind) => apply_round_request(kind, &request.by, round_set, contexts, view).map(|()| None),
        RequestKind::Proceed { case, reason, emergency }
            if let Some(round) =
                round_set.all_mut().find(|round| is_request_to_proceed_for_round(round, *case, *emergency)) =>
        {
            waive_missing_answers(round, &request.by, reason, *emergency).map(|()| None)
        }
        RequestKind::Recovery(kind) => {
            apply_recovery_request(kind, &request.by, outages, contexts, next_case_id, decision)
        }
        RequestKind::Pause { .. } | RequestKind::Resume => apply_pause_request(request, view, decision).map(|()| None),
        // Not reached: while such a request is unanswered, the stop's own turn runs.
        RequestKind::Cluster(_) => return,
        // One decision is about one matter, so the failed moves need a retry of their own.
        RequestKind::Retry { case, guest }
            if let guests = watches.accept_silent_guests(*case, *guest)
                && !guests.is_empty() =>
        {
            let what = DrainEvent::SilenceAccepted { by: request.by.clone(), guests }.into();
            decision.notes.push(JournalEntry { at: view.now, case: Some(*case), what });
            Ok(Some(*case))
        }
        RequestKind::Approve { case, .. }
        | RequestKind::ApproveInPlace { case }
        | RequestKind::Abort { case, .. }
        | RequestKind::Done { case, .. }
        | RequestKind::Note { case, .. }
        | RequestKind::Conversation { case, .. }
        | RequestKind::Retire { case, .. }
        | RequestKind::Accept { case, .. }
        | RequestKind::Retry { case, .. }
        | RequestKind::Proceed { case, .. }
        | RequestKind::Vendor { case, .. }
        | RequestKind::Heal { case } => match contexts.iter_mut().find(|context| context.case.id == *case) {
            Some(context) => apply_request_to_case(request, context, decision).map(|()| Some(*case)),
            None => Err(message!("there is no open case {case}; [pitlane cases] lists them")),
        },
    };

    let reply = match reply {
        Ok(case) => {
            if let Some(context) = contexts.iter_mut().find(|context| Some(context.case.id) == case) {
                revisions::record_decision(request, &mut context.case);
                if let RequestKind::Drain { no_ticket, .. } = &request.ask {
                    context.case.is_ticket_declined = *no_ticket;
                }
                if let RequestKind::Drain { approved_plan: Some(hash), .. } = &request.ask {
                    let approval =
                        PlanApproval { by: request.by.clone(), at: request.at, hash: hash.clone(), second: None };
                    approve_plan_with_request(context, approval);
                }
            }
            RequestReply::Accepted { case }
        }
        Err(why) => {
            let about = contexts.iter().find(|context| match &request.ask {
                RequestKind::Drain { node, .. } | RequestKind::Schedule { node, .. } => &context.case.node == node,
                RequestKind::Approve { case, .. }
                | RequestKind::ApproveInPlace { case }
                | RequestKind::Abort { case, .. }
                | RequestKind::Done { case, .. }
                | RequestKind::Note { case, .. }
                | RequestKind::Conversation { case, .. }
                | RequestKind::Retire { case, .. }
                | RequestKind::Accept { case, .. }
                | RequestKind::Retry { case, .. }
                | RequestKind::Proceed { case, .. }
                | RequestKind::Vendor { case, .. }
                | RequestKind::Heal { case } => context.case.id == *case,
                RequestKind::Pause { .. }
                | RequestKind::Resume
                | RequestKind::Round(_)
                | RequestKind::Recovery(_)
                | RequestKind::Cluster(_) => false,
            });
            journal_refusal(request, &why, about.map(|context| context.case.id), view, decision);
            RequestReply::Refused { why, outdated }
        }
    };

    decision.replies.insert(request.id.clone(), reply);
}

fn pause_in_force(view: &DecisionView, decision: &TurnDecision) -> Option<OperatorPause> {
    decision.pause.clone().unwrap_or_else(|| view.state.paused.clone())
}

/// Applies a request to pause or to resume.
pub(super) fn apply_pause_request(
    request: &OperatorRequest,
    view: &DecisionView,
    decision: &mut TurnDecision,
) -> Result<(), Message> {
    let in_force = pause_in_force(view, decision);
    let by = request.by.clone();

    if let RequestKind::Pause { reason } = &request.ask {
        decision.pause = Some(Some(add_pause(in_force, request, reason)));
        add_journal_entry(view, decision, PersonEvent::Paused { by, reason: reason.clone() });
        return Ok(());
    }
    OperatorPause::facts_of(in_force.as_ref()).ensure_unchanged(request.revision.as_ref())?;
    decision.pause = Some(None);
    add_journal_entry(view, decision, PersonEvent::Resumed { by });
    Ok(())
}

/// Records the reply to a request that concerns no case.
pub(super) fn record_reply(
    request: &OperatorRequest,
    result: Result<(), Message>,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    let reply = match result {
        Ok(()) => RequestReply::Accepted { case: None },
        Err(why) => {
            journal_refusal(request, &why, None, view, decision);
            RequestReply::Refused { why, outdated: false }
        }
    };
    decision.replies.insert(request.id.clone(), reply);
}

fn journal_refusal(
    request: &OperatorRequest,
    why: &Message,
    case: Option<CaseId>,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    let what = JournalEvent::Person(PersonEvent::Refused { by: request.by.clone(), why: why.to_string() });
    decision.notes.push(JournalEntry { at: view.now, case, what });
}

fn find_case_of_node<'t>(node: &NodeName, contexts: &'t [CaseContext]) -> Option<&'t Case> {
    find_requested_case(contexts.iter().map(|context| &context.case), node)
}

fn find_context_of_node<'t, 'a>(
    node: &NodeName,
    contexts: &'t mut [CaseContext<'a>],
) -> Option<&'t mut CaseContext<'a>> {
    let id = find_case_of_node(node, contexts)?.id;
    contexts.iter_mut().find(|context| context.case.id == id)
}
