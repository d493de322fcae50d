//! The pages whose cause lasts although no case waits for an operator. The assessment lists them with the words of
//! their notices, so that whoever is woken finds the same thing on the overview.

use pitlane_model::assessment::{Concern, ConcernKind, NextActor};
use pitlane_model::case::time_box::TimeBox;
use pitlane_model::case::{Case, Phase};
use pitlane_model::console_page::ConsolePage;
use pitlane_model::journal::{CaseEvent, DrainEvent, JournalEvent, RepairEvent};
use pitlane_model::message::message;
use pitlane_model::notice::NoticeUrgency::Page;
use pitlane_model::rules::OnOverrun;
use pitlane_model::wait::GuestWait;

use super::case_texts::notice_for_event;
use super::lasting_case_pages;
use super::planned::planned_date_notices;
use crate::features::case_context::CaseContext;
use crate::features::notices::concern_of_page;
use crate::rules::time_box::compute_time_box;
use crate::view::Reading;

/// Finds the first page about this case that still holds.
pub(crate) fn find_open_page(context: &CaseContext) -> Option<Concern> {
    let case = &context.case;
    // A case that waits for an operator has a concern of its own.
    if !case.is_open() || case.needs_a_person() {
        return None;
    }
    let of_wait = case.wait.clone().map(|wait| JournalEvent::Case(CaseEvent::Waits { wait }));
    let events = of_wait.into_iter().chain(find_failed_arrival(case)).chain(find_unanswered_deadline(context));
    let texts = events.filter_map(|event| notice_for_event(&event, case, context.view.rules.site_features()));
    let mut texts = texts.chain(lasting_case_pages(context)).chain(planned_date_notices(context));
    let concern = match texts.find(|text| text.urgency == Page) {
        Some(text) => concern_of_page(ConcernKind::Overdue, &text),
        None => assess_stopped_return(context).or_else(|| assess_failed_repair(case))?,
    };
    let command = message!("[pitlane show {}]", case.id);
    let concern = Concern { node: Some(case.node.clone()), case: Some(case.id), ..concern };
    Some(concern.with_link("Open the case", ConsolePage::Case(case.id), Some(command)))
}

/// A failed arrival closes its node to the case's guests until a person retries. That matters only while guests move.
fn find_failed_arrival(case: &Case) -> Option<JournalEvent> {
    if !matches!(case.phase, Phase::Draining { .. } | Phase::GivingBack { .. }) {
        return None;
    }
    let (guest, node) = case.owed.unanswered_failed_arrivals().next()?;
    Some(DrainEvent::GuestUnhealthy { wait: GuestWait::ArrivalFailed { guest, node: node.clone() }.into() }.into())
}

/// The deadline that has passed, unless a person has decided something about the case since.
fn find_unanswered_deadline(context: &CaseContext) -> Option<JournalEvent> {
    let case = &context.case;
    // `late`: the last moment for an abort within the time limit has passed. `overran`: so has the limit itself.
    if !case.late && !case.overran {
        return None;
    }
    let limit = compute_time_box(case, context.view)?;
    let policy = context.view.case_policy(case).for_display();
    let is_choice_left = policy.is_some_and(|policy| policy.respond.on_overrun == OnOverrun::BackOut)
        && matches!(case.phase, Phase::HandedOver { .. } | Phase::Proving { .. });
    let (deadline, event) = if case.overran {
        (limit.ends, RepairEvent::TimeBoxOverrun { time_box: limit.within })
    } else {
        let TimeBox { within, ends, way_back, .. } = limit;
        (limit.abort_by, RepairEvent::LastSafeAbort { within, ends, way_back, choose: is_choice_left })
    };
    let is_answered = case.last_decision.as_ref().is_some_and(|decision| decision.at > deadline);
    (!is_answered).then(|| event.into())
}

/// A fault has stopped the return. Once the node is handed over again, the technician is needed instead.
fn assess_stopped_return(context: &CaseContext) -> Option<Concern> {
    let case = &context.case;
    let is_drained_again = matches!(case.phase, Phase::Preparing { .. } | Phase::Draining { .. });
    let was_handed_over = case.owed.work_order.is_some();
    let is_answered = case.last_decision.as_ref().is_some_and(|decision| decision.at > case.phase.since());
    if !is_drained_again || !was_handed_over || is_answered {
        return None;
    }
    let has_fault = context.view.first_blocking_fault(case).for_display().flatten().is_some();
    let detail = "It has a fault, and is drained and handed over again.";
    has_fault.then(|| Concern::new(ConcernKind::Overdue, format!("{} is not repaired", case.node), detail))
}

fn assess_failed_repair(case: &Case) -> Option<Concern> {
    // `round` counts the repair attempts.
    let is_reopened = case.owed.work_order.as_ref().is_some_and(|order| order.round > 1);
    // A rolling update says this itself.
    let is_with_technician = matches!(case.phase, Phase::HandedOver { claim: None, .. }) && !case.belongs_to_round();
    (is_reopened && is_with_technician).then(|| {
        let headline = format!("{} is not repaired", case.node);
        let concern = Concern::new(ConcernKind::Overdue, headline, "It stays out, and its work order is open again.");
        Concern { actor: NextActor::Technician, since: Some(case.phase.since()), ..concern }
    })
}
