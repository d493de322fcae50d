//! What customers are told about a case or a round, and whether their answers allow the work to begin.
//!
//! Status page updates and letters follow from the difference between the work's state and what was last written. They
//! are committed with the work, so none is lost in a crash.

mod audience;
mod gate;
mod letters;
mod rounds;
mod work;

use std::time::Duration;

pub(super) use audience::{AffectedCustomers, guest_effects_of_plan};
pub(super) use gate::check_customer_consent;
pub(super) use letters::write_due_letters;
use pitlane_model::case::Phase;
use pitlane_model::customers::{CustomerOutlook, worst_harm};
use pitlane_model::journal::CustomerEvent;
use pitlane_model::plan::Plan;
use pitlane_model::record::Record as _;
use pitlane_model::state::TurnDecision;
use pitlane_model::status_page::maintenance::MaintenanceUpdate;
pub(super) use rounds::{add_worse_effects, guest_effects_of_node, round_announcing_case};
pub(super) use work::AnnouncedWork;

use crate::features::case_context::CaseContext;
use crate::features::status_page::{first_update_of_case, updated_maintenance_of_case};
use crate::rules::planned_work::time_until_scheduled_date;
use crate::view::{DecisionView, Reading, is_time_unknown};

/// Publishes what has changed in this turn, and writes the letters that are due.
pub(crate) fn inform_customers(context: &mut CaseContext, decision: &mut TurnDecision) {
    // The rolling update informs the customers for all its nodes.
    if rounds::round_announcing_case(&context.case, context.view).is_some() {
        return;
    }

    // In observe mode, publish nothing about work whose date is still to come. Work that has begun, and the end of
    // announced work, are published.
    let muted = context.ensure_not_observe_only().is_err()
        && time_until_scheduled_date(&context.case, context.view.now) > Duration::ZERO;
    decision.display.outlooks.extend(customer_outlook_of_case(context).map(|outlook| (context.case.id, outlook)));

    // While work waits for its date and no operator has made a request, only the passing of time can cause an update.
    // So publish nothing while the current time is unknown.
    let is_waiting = matches!(context.case.phase, Phase::Preparing { .. }) && context.view.state.requests.is_empty();
    if !context.view.rules.public || muted || (is_waiting && is_time_unknown(context.view)) {
        return;
    }

    let case = &context.case;
    let view = context.view;
    let (guests, hints) = match approved_plan(context) {
        Some(plan) => (Some(guest_effects_of_plan(plan, view)), None),
        None => rounds::guests_of_case_that_left_its_round(case, view)
            .map_or((None, None), |(guests, hints)| (Some(guests), hints)),
    };

    let before = view.state.maintenances.iter().find(|known| known.case == case.id);
    let harm = guests.as_ref().map(worst_harm);
    let Some(maintenance) = updated_maintenance_of_case(before, harm, case, view) else { return };
    if before != Some(&maintenance) {
        decision.records.push(maintenance.to_write());
    }

    let work = AnnouncedWork::of_case(case, view);
    let audience = guests.and_then(|guests| AffectedCustomers::from_guests(&guests, hints, &work, view));
    let begins =
        maintenance.latest.stage.is_under_way() && before.is_none_or(|before| !before.latest.stage.is_under_way());
    if begins && let Some(Err(why)) = &audience {
        context.record_event(CustomerEvent::CustomersUnknown { why: why.to_string() });
    }
    let audience = audience.and_then(|found| found.if_known("the letters stay due"));
    for event in write_due_letters(&work, &maintenance.latest, audience.as_ref(), view, decision) {
        context.record_event(event);
    }
}

/// The case's approved plan, or `None` if this turn has none. Without one, the impact that was last published stays
/// valid.
fn approved_plan<'t>(context: &'t CaseContext) -> Option<&'t Plan> {
    match &context.case.phase {
        Phase::Draining { clearance, .. } => Some(clearance.plan()),
        _ => context
            .verdict_with_plan
            .as_ref()?
            .1
            .as_ref()
            .filter(|_| context.approved && !context.case.schedule.has_begun()),
    }
}

fn customer_outlook_of_case(context: &CaseContext) -> Option<CustomerOutlook> {
    let case = &context.case;
    let view = context.view;
    let plan =
        context.verdict_with_plan.as_ref()?.1.as_ref().filter(|_| matches!(case.phase, Phase::Preparing { .. }))?;
    let work = AnnouncedWork::of_case(case, view);
    let audience =
        AffectedCustomers::from_guests(&guest_effects_of_plan(plan, view), None, &work, view)?.for_display()?;
    Some(customer_outlook(&work, &first_update_of_case(case, view), &audience, view))
}

/// The letters that would announce `update`, and the customers for whom the work waits.
pub(crate) fn customer_outlook<'a>(
    work: &AnnouncedWork<'a>,
    update: &MaintenanceUpdate,
    audience: &AffectedCustomers<'a>,
    view: &DecisionView<'a>,
) -> CustomerOutlook {
    CustomerOutlook {
        drafts: letters::draft_first_letters(update, audience, work, view),
        awaited: gate::customers_holding_up_work(audience, work, view).into_keys().cloned().collect(),
        undisturbed: audience.owners.len() - audience.recipients().count(),
        unowned: audience.unowned.clone(),
    }
}

/// How many customers get letters about this plan; `None` if there is no list of customers or it cannot be read.
pub(crate) fn count_letter_recipients(plan: &Plan, context: &CaseContext) -> Option<usize> {
    let view = context.view;
    let work = AnnouncedWork::of_case(&context.case, context.view);
    let audience =
        AffectedCustomers::from_guests(&guest_effects_of_plan(plan, view), None, &work, view)?.for_display()?;
    Some(audience.recipients().count())
}
