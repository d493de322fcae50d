//! What an abort does in each phase of a case, and which faults it covers.

use pitlane_model::case::{CaseCancellation, CaseEnding, Handover, Phase, Worker};
use pitlane_model::journal::{DiskEvent, JournalEvent, RepairEvent, ReturnEvent, WorkEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::wait::{DrainWait, Wait};

use crate::features::case_context::CaseContext;
use crate::view::{Reading, fault_confirmation};

pub(crate) fn abort_case(context: &mut CaseContext, cancellation: CaseCancellation) -> Result<(), Message> {
    let id = context.case.id;
    // If the alarms cannot be observed, the case keeps all its faults.
    let _ = detach_unconfirmed_faults(context);

    // Aborting scheduled work or a round's work does not dismiss the node's faults. They are removed from this case and
    // get a case of their own.
    let is_planned_work = match context.case.worker() {
        Worker::Technician => context.case.schedule.pending_date().is_some(),
        Worker::Helper(_) => true,
    };
    if is_planned_work {
        context.case.faults.clear();
    }

    let ending = CaseEnding::Aborted { by: cancellation.by.clone(), reason: cancellation.reason.clone() };
    let order_is_out = context.case.owed.work_order.is_some();
    let by_helper = context.case.active_helper_work().is_some();
    let by_helper = by_helper || context.case.is_updated_in_place();
    // Without the service, a request can be the first to find that a failed node is back. One that has lost a storage
    // is online, but is not back.
    let is_node_back = !matches!(context.case.wait, Some(Wait::Drain(DrainWait::StorageLost { .. })))
        && context.view.cluster().is_known_and("the abort is refused", |cluster| cluster.is_online(&context.case.node));
    let may_abort = context.case.may_be_aborted(is_node_back);

    match &mut context.case.phase {
        Phase::Stranded { cancelled, .. } if may_abort => {
            *cancelled = Some(cancellation.clone());
            let CaseCancellation { by, reason, .. } = cancellation;
            context.record_event(RepairEvent::CalledOffHalfway { by, reason });
            Ok(())
        }
        // pitlane has sent nobody to the machine, and has changed nothing.
        Phase::Proving { .. } if context.case.in_place.as_ref().is_some_and(|repair| repair.is_unplanned) => {
            context.record_event(ReturnEvent::ReturnBegins { why: ending.clone() });
            context.case.phase = context.giving_back_phase(ending, None);
            Ok(())
        }
        // A technician may be at the machine already, so nothing is undone before their "hands off".
        Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Draining { .. } if order_is_out => {
            let by = cancellation.by.clone();
            let reason = cancellation.reason.clone();
            context.record_event(RepairEvent::CalledOffHalfway { by, reason });
            context.case.in_place = None;
            context.case.phase = context.handed_over_phase(Handover::Halfway, Some(cancellation));
            Ok(())
        }
        Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Draining { .. } => {
            context.record_event(ReturnEvent::ReturnBegins { why: ending.clone() });
            // The stop of a round reaches its case only after a pause has ended.
            context.case.owed.abort_before_giving_back = Some(cancellation.at).filter(|at| *at < context.view.now);
            context.case.phase = context.giving_back_phase(ending, None);
            Ok(())
        }
        // The work is reported as done, so no "hands off" is needed. The health checks go on.
        Phase::Proving { handover, cancelled, .. } if !handover.is_node_in_service() => {
            *cancelled = Some(cancellation.clone());
            let CaseCancellation { by, reason, .. } = cancellation;
            context.record_event(RepairEvent::CalledOffProving { by, reason });
            Ok(())
        }
        Phase::HandedOver { handover, cancelled, .. } | Phase::Proving { handover, cancelled, .. } => {
            *cancelled = Some(cancellation.clone());
            let CaseCancellation { by, reason, .. } = cancellation;
            let in_place = matches!(handover, Handover::InPlace { .. });
            // An OSD that the operator has marked out for the swap holds no data, and may stay out.
            let osds = context.case.in_place.iter().flat_map(|repair| &repair.osds);
            context.case.parts.osds_out_before_drain.extend(osds);
            context.record_event(if in_place {
                JournalEvent::Disk(DiskEvent::CalledOffInPlace { by, reason })
            } else if by_helper {
                JournalEvent::Work(WorkEvent::WorkCalledOff { by, reason })
            } else {
                JournalEvent::Repair(RepairEvent::Cancelled { by, reason })
            });
            Ok(())
        }
        Phase::Stranded { .. } => Err(message!(
            "{} has failed with guests on it. To bring them back: [pitlane recovery {}]; if the node never \
             returns: [pitlane cancel {id} --gone]",
            context.case.node,
            context.case.node
        )),
        Phase::GivingBack { .. } | Phase::Closed { .. } => {
            Err(message!("case {id} is already returning the node to service"))
        }
    }
}

/// Removes the faults that joined the case later and are not confirmed yet, because the abort does not cover them. Each
/// gets its own case when this one is closed.
fn detach_unconfirmed_faults(context: &mut CaseContext) -> Result<(), Wait> {
    // No fault is confirmed in this phase, so the abort is meant for the unconfirmed ones.
    if matches!(context.case.phase, Phase::Confirming { .. }) {
        return Ok(());
    }
    let mut undecided = Vec::new();
    for fault in context.view.all_faults()?.iter().filter(|fault| context.case.faults.contains(&fault.key)) {
        let joined = fault.episodes.iter().all(|episode| episode.received_at > context.case.opened_at);
        let policy = context.view.rules.find_policy(&fault.policy);
        if joined && policy.is_some_and(|policy| fault_confirmation(fault, policy, context.view.now).is_none()) {
            undecided.push(fault.key.clone());
        }
    }
    context.case.faults.retain(|key| !undecided.contains(key));
    Ok(())
}
