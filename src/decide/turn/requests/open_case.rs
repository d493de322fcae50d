//! Requests that name an open case.

use pitlane_model::case::parts::AcceptedDifference;
use pitlane_model::case::rounds::NodeWork;
use pitlane_model::case::{Case, CaseCancellation, CaseEnding, ClaimSource, DoneClaim, Handover, Phase};
use pitlane_model::journal::{HoldEvent, JournalEvent, RepairEvent, ReturnEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::plan::PlanApproval;
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::state::TurnDecision;
use pitlane_model::wait::{RepairWait, Wait};

use super::conversation::{apply_conversation_action, record_note};
use super::dates::proceed_without_waiting;
use super::retry::retry_failed_guests;
use crate::features::case_context::CaseContext;
use crate::features::cases::{
    abort_case, accept_parts_difference, approve_plan, approve_repair_in_place, begin_proof_of_unplanned_repair,
    try_abandon_locate_leds, try_accept_failed_returns, update_vendor_entry,
};
use crate::rules::emptiness::is_back_empty_after_failure;
use crate::view::{DecisionView, Reading};

pub(super) fn apply_request_to_case(
    request: &OperatorRequest,
    context: &mut CaseContext,
    decision: &mut TurnDecision,
) -> Result<(), Message> {
    let by = request.by.clone();
    let at = request.at;
    let id = context.case.id;

    match &request.ask {
        RequestKind::Approve { hash, .. } => {
            approve_plan(context, PlanApproval { by, at, hash: hash.clone(), second: None })
        }
        RequestKind::ApproveInPlace { .. } => approve_repair_in_place(context, by, at),
        RequestKind::Abort { reason, .. } => abort_case(context, CaseCancellation { by, at, reason: reason.clone() }),
        RequestKind::Done { .. } if let Some(NodeWork { round, .. }) = context.case.active_helper_work() => {
            Err(message!(
                "case {id} belongs to a rolling update, which does the work itself; [pitlane update show {round}] tells what \
                 can be done"
            ))
        }
        RequestKind::Done { hands_off: false, .. } if let Some(hold) = context.case.conversation.hold() => {
            Err(message!("case {id} cannot be done before an operator lets the work go on: {hold}"))
        }
        RequestKind::Done { leave_guests: true, .. } if context.case.is_reported_done() => {
            context.case.guest_choices.left_by = Some(by);
            Ok(())
        }
        RequestKind::Done { leave_containers: true, .. } if context.case.is_reported_done() => {
            context.case.guest_choices.containers_left_by = Some(by);
            Ok(())
        }
        RequestKind::Done { hands_off: false, .. } if is_back_empty(context) => {
            let died = Handover::Died { at: context.case.phase.since() };
            context.case.phase = context.handed_over_phase(died, None);
            apply_request_to_case(request, context, decision)
        }
        RequestKind::Done { hands_off: false, note, .. } if context.case.is_untouched_repair() => {
            context.record_event(RepairEvent::ClaimedDone { by: by.clone(), note: note.clone() });
            let claim = DoneClaim { by, at, note: note.clone(), source: ClaimSource::Here };
            context.case.phase = begin_proof_of_unplanned_repair(context, claim);
            context.case.wait = None;
            Ok(())
        }
        RequestKind::Done { note, hands_off, leave_guests, leave_containers, .. } => match &mut context.case.phase {
            // The sensor was faster than the technician, whose report is kept for the record.
            Phase::Proving { claim, cancelled: None, .. } if claim.source == ClaimSource::Sensor && !hands_off => {
                *claim = DoneClaim { by: by.clone(), at: claim.at, note: note.clone(), source: ClaimSource::Here };
                context.record_event(RepairEvent::ClaimedDone { by, note: note.clone() });
                Ok(())
            }
            // A cancelled case takes only "hands off", and any other only "done".
            Phase::HandedOver { claim, cancelled, .. } if *hands_off == cancelled.is_some() => {
                *claim = Some(DoneClaim { by: by.clone(), at, note: note.clone(), source: ClaimSource::Here });
                context.case.guest_choices.left_by = leave_guests.then(|| by.clone());
                context.case.guest_choices.containers_left_by = leave_containers.then(|| by.clone());
                let note = note.clone();
                context.record_event(if *hands_off {
                    JournalEvent::Repair(RepairEvent::HandsOff { by })
                } else {
                    JournalEvent::Repair(RepairEvent::ClaimedDone { by, note })
                });
                context.case.conversation.question = None;
                context.case.parts.comparison.may_accept_end_call_back = false;
                Ok(())
            }
            Phase::HandedOver { cancelled: Some(_), .. } => Err(message!(
                "case {id} was cancelled; when nobody works on the server: [pitlane cancel {id} --hands-off]"
            )),
            Phase::HandedOver { .. } => {
                Err(message!("case {id} was not cancelled, so leave --hands-off out: [pitlane done {id}]"))
            }
            _ => Err(explain_refused_done(&context.case)),
        },
        RequestKind::Note { text, .. } if text.trim().is_empty() => {
            Err(message!("the note is empty; [pitlane note {id} TEXT]"))
        }
        RequestKind::Note { text, call, .. } => {
            record_note(context, by, text, *call);
            Ok(())
        }
        RequestKind::Conversation { action, .. } => apply_conversation_action(context, by, action),
        RequestKind::Retire { .. } if let Some(report) = context.case.conversation.undecided_report() => {
            Err(message!("case {id}: {report}; answer that first: {}", report.remedy_for_case(id)))
        }
        RequestKind::Retire { .. } if !context.case.is_in_phase_to_retire() => {
            Err(message!("case {id} is {}; a node can be retired only after its hand-over", context.case.phase_label()))
        }
        RequestKind::Retire { reason, hands_off, .. } => {
            let node = &context.case.node;
            // Refuse to retire a node that is online. HA would move guests back to it as soon as its maintenance
            // mode ends.
            if context.view.cluster().map_err(|wait| wait.message())?.is_online(node) {
                return Err(message!(
                    "{node} is online; switch it off if it is to leave for good. How its case stands: [pitlane show {id}]"
                ));
            }

            if *hands_off {
                context.record_event(RepairEvent::HandsOff { by: by.clone() });
            } else {
                ensure_no_technician_at_work(&context.case)?;
            }

            let why = CaseEnding::Retired { by, reason: reason.clone() };
            context.record_event(ReturnEvent::ReturnBegins { why: why.clone() });
            context.case.phase = context.giving_back_phase(why, None);
            Ok(())
        }
        RequestKind::Accept { part, reason, .. } if part.eq_ignore_ascii_case("led") => {
            let giving_back = matches!(context.case.phase, Phase::GivingBack { .. });
            if giving_back && try_abandon_locate_leds(context, &format!("{by} says: {reason}")) {
                return Ok(());
            }
            Err(message!("case {id} waits for no LED; [pitlane show {id}] tells what it waits for"))
        }
        RequestKind::Accept { part, reason, .. } => {
            let accepted = AcceptedDifference { by, at, reason: reason.clone() };
            if try_accept_failed_returns(context, part, &accepted) {
                return Ok(());
            }
            accept_parts_difference(context, part, accepted.clone())?;
            resume_health_checks_if_called_back(context, accepted);
            Ok(())
        }
        RequestKind::Heal { .. } => match (&context.case.owed.noout, &context.case.phase) {
            (Some((host, _)), _) if is_node_out_of_service(context.view, &context.case) => {
                let host = host.clone();
                // This only records the operator's choice. `release_noout_for_healing` acts on it.
                context.case.may_ceph_heal = true;
                context.record_event(HoldEvent::HealingAllowed { by, host });
                Ok(())
            }
            (Some(_), phase) => {
                Err(message!("case {id} is {}; heal applies only to a node that is out", phase.name().label()))
            }
            (None, _) => Err(message!("case {id} holds no noout; Ceph is free to heal")),
        },
        RequestKind::Vendor { entry, .. } => update_vendor_entry(context, by, entry, decision),
        RequestKind::Retry { guest, .. } => retry_failed_guests(context, by, *guest),
        RequestKind::Proceed { reason, emergency, .. } => proceed_without_waiting(context, by, reason, *emergency),
        // Unreachable: these name no case, and the caller has handled them.
        RequestKind::Drain { .. }
        | RequestKind::Schedule { .. }
        | RequestKind::Pause { .. }
        | RequestKind::Resume
        | RequestKind::Round(_)
        | RequestKind::Cluster(_)
        | RequestKind::Recovery(_) => Ok(()),
    }
}

fn is_back_empty(context: &CaseContext) -> bool {
    let outages = &context.view.state.outages;
    let cluster = context.view.cluster();
    cluster.is_known_and("done is refused", |cluster| is_back_empty_after_failure(&context.case, cluster, outages))
}

/// An operator who accepts what the technician was called back for needs no second report of the work.
fn resume_health_checks_if_called_back(
    context: &mut CaseContext,
    AcceptedDifference { by, at, reason }: AcceptedDifference,
) {
    let Case { phase, parts, conversation, .. } = &mut context.case;
    let comparison = &mut parts.comparison;
    let Phase::HandedOver { claim: claim @ None, cancelled: None, .. } = phase else { return };
    if !comparison.may_accept_end_call_back || !comparison.open.is_empty() || conversation.hold().is_some() {
        return;
    }

    comparison.may_accept_end_call_back = false;
    *claim = Some(DoneClaim { by: by.clone(), at, note: reason.clone(), source: ClaimSource::Here });
    context.record_event(RepairEvent::ClaimedDone { by, note: reason });
}

/// Why "done" does not fit a case that is not handed over.
fn explain_refused_done(case: &Case) -> Message {
    let Case { id, node, .. } = case;
    match (&case.phase, &case.wait) {
        (Phase::Proving { .. }, Some(Wait::Repair(RepairWait::Soaking { until }))) if case.in_place.is_none() => {
            message!("the work on {node} is already reported as done; its guests return at about {}", until)
        }
        (Phase::Proving { .. }, _) => {
            message!("the work on {node} is already reported as done; see [pitlane show {id}]")
        }
        (Phase::GivingBack { why: CaseEnding::Retired { .. }, .. }, _) => {
            message!("{node} is being retired, and no guest returns to it; see [pitlane show {id}]")
        }
        (Phase::GivingBack { .. } | Phase::Closed { .. }, _) => {
            message!("{node} is already returning to service; see [pitlane show {id}]")
        }
        (Phase::Stranded { .. }, _) => {
            message!("{node} has failed with guests on it, and its drain did not end; see [pitlane show {id}]")
        }
        _ => message!("{node} is not drained yet. To take the drain back: [pitlane cancel {id}]"),
    }
}

/// Whether the node is out of service, so that its OSDs may stay down for long and Ceph should be allowed to heal.
pub(super) fn is_node_out_of_service(view: &DecisionView, case: &Case) -> bool {
    let offline = view.cluster().is_known_and("noout stays set", |cluster| !cluster.is_online(&case.node));
    case.is_node_out_for_ceph(offline, has_down_osds(view, case))
}

fn has_down_osds(view: &DecisionView, case: &Case) -> bool {
    let down = |host| {
        view.ceph_status().is_known_and("noout stays set", |ceph| ceph.osds_on_host(host).any(|(_, osd)| !osd.up))
    };
    // If unknown, noout stays set.
    matches!(view.crush_host(&case.node), Ok(Some(host)) if down(host))
}

/// Refuses while a technician may still be working on the node. Until then the machine may be switched on or off at any
/// moment, so the case's changes to the cluster must stay.
fn ensure_no_technician_at_work(case: &Case) -> Result<(), Message> {
    let id = case.id;
    if case.may_have_technician_at_work() {
        return Err(message!(
            "somebody may be working on {}; when nobody does: [pitlane cancel {id} --gone --hands-off]",
            case.node
        ));
    }
    Ok(())
}
