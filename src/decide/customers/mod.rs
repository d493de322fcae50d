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
use super::schedule::time_until_date;
use super::turn::CaseContext;

/// Publishes what has changed in this turn, and writes the letters that are due.
pub(super) fn inform_customers(turn: &mut CaseContext, out: &mut TurnDecision) {
    // In observe mode, publish only work that has begun and the end of work that was already announced.
    let muted = turn.ensure_not_observe_only().is_err() && time_until_date(&turn.case, turn.view.now) > Duration::ZERO;
    out.display.outlooks.extend(customer_outlook(turn).map(|outlook| (turn.case.id, outlook)));
    // Without a request only the time can have changed for work that waits for its date.
    let is_waiting = matches!(turn.case.phase, Phase::Preparing { .. }) && turn.view.state.requests.is_empty();
    if !turn.view.rules.public || muted || (is_waiting && is_time_unknown(turn.view)) {
        return;
    }
    let plan = approved_plan(turn).cloned();
    let before = turn.view.state.maintenances.iter().find(|known| known.case == turn.case.id);
    if let Some(maintenance) = crate::status_page::updated_maintenance(before, plan.as_ref(), &turn.case, turn.view) {
        if before != Some(&maintenance) {
            out.records.push(maintenance.to_write());
        }
        let audience = plan.and_then(|plan| AffectedCustomers::from_plan(&plan, &turn.case, turn.view));
        let begins =
            maintenance.latest.stage.is_under_way() && before.is_none_or(|before| !before.latest.stage.is_under_way());
        if begins && let Some(Err(why)) = &audience {
            turn.record_event(JournalEvent::CustomersUnknown { why: why.to_string() });
        }
        letters::write_due_letters(turn, &maintenance.latest, audience.and_then(Result::ok).as_ref(), out);
    }
}

/// Emergency work, and work caused by an alarm, does not wait for customers' answers.
pub(crate) fn is_emergency(case: &Case) -> bool {
    case.schedule.emergency || matches!(case.origin, CaseOrigin::Alarm { .. })
}

/// `None` if this turn has no approved plan; the impact that was last published then stays valid.
fn approved_plan<'t>(turn: &'t CaseContext) -> Option<&'t Plan> {
    match &turn.case.phase {
        Phase::Draining { clearance, .. } => Some(clearance.plan()),
        _ => turn.verdict_with_plan.as_ref()?.1.as_ref().filter(|_| turn.approved && !turn.case.schedule.has_begun()),
    }
}

fn customer_outlook(turn: &CaseContext) -> Option<CustomerOutlook> {
    let (case, view) = (&turn.case, turn.view);
    let plan = turn.verdict_with_plan.as_ref()?.1.as_ref().filter(|_| matches!(case.phase, Phase::Preparing { .. }))?;
    let audience = AffectedCustomers::from_plan(plan, case, view)?.ok()?;
    Some(CustomerOutlook {
        drafts: letters::draft_first_letters(&crate::status_page::first_update(case, view), &audience, case, view),
        awaited: gate::awaited_customers(&audience, case, view).into_keys().cloned().collect(),
        undisturbed: audience.owners.len() - audience.recipients().count(),
        unowned: audience.unowned,
    })
}
