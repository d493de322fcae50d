//! Keeps a node out of service while a technician's report is open, or an operator has stopped the work.
//!
//! A held case does not leave `HandedOver`, and one that was further goes back there if it still can. Every other way to
//! end a case leads through `GivingBack`, which releases nothing while the case is held.

use pitlane_model::case::{CaseEnding, Phase};
use pitlane_model::conversation::ConversationEntry;
use pitlane_model::journal::PersonEvent;
use pitlane_model::observed::WorkOrderStatus;
use pitlane_model::wait::Wait;

use super::giving_back::is_nothing_given_back;
use super::proving::note_turn_without_checks;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::{restart_evacuated_guests, work_order_status};

/// The reason with which the work order is reopened.
const REOPENING_REASON: &str = "an operator has to let the work go on first";

/// Withdraws the technician's "done" or "hands off", because somebody is evidently at the machine again. The technician
/// has to repeat it after the operator's decision.
pub(crate) fn withdraw_done_claim(context: &mut CaseContext) {
    let (Phase::HandedOver { handover, cancelled, claim: Some(_), .. } | Phase::Proving { handover, cancelled, .. }) =
        context.case.phase.clone()
    else {
        return;
    };
    if cancelled.is_none() {
        reopen_work_order(context);
    }
    record_withdrawal(context);
    context.case.phase = context.handed_over_phase(handover, cancelled);
}

/// Fails while the work is held. A ticket that is closed meanwhile is reopened, so that its "done" does not count later.
pub(super) fn ensure_work_may_finish(context: &mut CaseContext) -> Result<(), Wait> {
    let Some(hold) = context.case.conversation.hold() else { return Ok(()) };
    let is_cancelled = context.case.pending_cancellation().is_some();
    // If unknown, the case stays held.
    if !is_cancelled && matches!(work_order_status(context), Ok(Some(WorkOrderStatus::Done))) {
        reopen_work_order(context);
    }
    Err(hold)
}

/// Stops the return of a held node. Returns the hand-over phase if the repaired node can go back to the technician.
///
/// # Errors
/// The case is held, and stays as it is.
pub(super) fn stop_return_if_held(context: &mut CaseContext) -> Result<Option<Phase>, Wait> {
    let Phase::GivingBack { why, handover, .. } = &context.case.phase else { return Ok(None) };
    let hold = match why {
        // A retired node gets no guests, so it is enough that an operator has answered each report.
        CaseEnding::Retired { .. } => context.case.conversation.undecided_report(),
        _ => context.case.conversation.hold(),
    };
    let Some(hold) = hold else { return Ok(None) };

    let was_repaired = matches!(why, CaseEnding::Returned | CaseEnding::RepairedInPlace);
    // If unknown, the case stays held.
    if let Some(handover) = handover.clone().filter(|_| was_repaired)
        && matches!(is_nothing_given_back(context), Ok(true))
    {
        reopen_work_order(context);
        record_withdrawal(context);
        return Ok(Some(context.handed_over_phase(handover, None)));
    }

    // The guests that are still away may stay there for long, so they are looked after as during the work.
    restart_evacuated_guests(context);
    note_turn_without_checks(context);
    Err(hold)
}

fn reopen_work_order(context: &mut CaseContext) {
    if let Some(order) = &mut context.case.owed.work_order {
        order.record_reopening(REOPENING_REASON);
    }
}

fn record_withdrawal(context: &mut CaseContext) {
    context.record_event(PersonEvent::Conversation { by: "pitlane".into(), entry: ConversationEntry::DoneWithdrawn });
}
