//! What customers are told about a case, and whether their answers allow the work to begin.
//!
//! Status page updates and letters follow from the difference between the case's state and what was last written. They
//! are committed with the case, so none is lost in a crash.

mod audience;
mod gate;
mod letters;

use std::time::Duration;

use audience::AffectedCustomers;
pub(super) use gate::check_customer_consent;
use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::customers::CustomerOutlook;
use pitlane_model::journal::JournalEvent;
use pitlane_model::plan::Plan;
use pitlane_model::record::Record as _;
use pitlane_model::state::TurnDecision;

use super::clock::is_time_unknown;
use super::schedule::time_until_scheduled_date;
use super::turn::CaseContext;

/// Publishes what has changed in this turn, and writes the letters that are due.
pub(super) fn inform_customers(context: &mut CaseContext, decision: &mut TurnDecision) {
    // In observe mode, publish nothing about work whose date is still to come. Work that has begun, and the end of
    // announced work, are published.
    let muted = context.ensure_not_observe_only().is_err()
        && time_until_scheduled_date(&context.case, context.view.now) > Duration::ZERO;
    decision.display.outlooks.extend(customer_outlook(context).map(|outlook| (context.case.id, outlook)));
    // While work waits for its date and no operator has made a request, only the passing of time can cause an update.
    // So publish nothing while the current time is unknown.
    let is_waiting = matches!(context.case.phase, Phase::Preparing { .. }) && context.view.state.requests.is_empty();
    if !context.view.rules.public || muted || (is_waiting && is_time_unknown(context.view)) {
        return;
    }
    let plan = approved_plan(context).cloned();
    let before = context.view.state.maintenances.iter().find(|known| known.case == context.case.id);
    if let Some(maintenance) =
        crate::status_page::updated_maintenance(before, plan.as_ref(), &context.case, context.view)
    {
        if before != Some(&maintenance) {
            decision.records.push(maintenance.to_write());
        }
        let audience = plan.and_then(|plan| AffectedCustomers::from_plan(&plan, &context.case, context.view));
        let begins =
            maintenance.latest.stage.is_under_way() && before.is_none_or(|before| !before.latest.stage.is_under_way());
        if begins && let Some(Err(why)) = &audience {
            context.record_event(JournalEvent::CustomersUnknown { why: why.to_string() });
        }
        letters::write_due_letters(context, &maintenance.latest, audience.and_then(Result::ok).as_ref(), decision);
    }
}

/// Emergency work, and work caused by an alarm, does not wait for customers' answers.
pub(crate) fn is_emergency(case: &Case) -> bool {
    case.schedule.emergency || matches!(case.origin, CaseOrigin::Alarm { .. })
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

fn customer_outlook(context: &CaseContext) -> Option<CustomerOutlook> {
    let (case, view) = (&context.case, context.view);
    let plan =
        context.verdict_with_plan.as_ref()?.1.as_ref().filter(|_| matches!(case.phase, Phase::Preparing { .. }))?;
    let audience = AffectedCustomers::from_plan(plan, case, view)?.ok()?;
    Some(CustomerOutlook {
        drafts: letters::draft_first_letters(
            &crate::status_page::first_maintenance_update(case, view),
            &audience,
            case,
            view,
        ),
        awaited: gate::customers_holding_up_work(&audience, case, view).into_keys().cloned().collect(),
        undisturbed: audience.owners.len() - audience.recipients().count(),
        unowned: audience.unowned,
    })
}

/// How many customers get letters about this plan; `None` if there is no list of customers or it cannot be read.
pub(crate) fn count_letter_recipients(plan: &Plan, context: &CaseContext) -> Option<usize> {
    Some(AffectedCustomers::from_plan(plan, &context.case, context.view)?.ok()?.recipients().count())
}
