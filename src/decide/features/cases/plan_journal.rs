//! Journals a case's plan, with its warnings and the history of its parts.

use pitlane_model::case::Phase;
use pitlane_model::fault::recurring::RecurringFault;
use pitlane_model::journal::{CaseEvent, DiskEvent, JournalEvent, PlanEvent};
use pitlane_model::plan::Plan;
use pitlane_model::rules::AutomationMode;

use crate::features::case_context::CaseContext;
use crate::rules::case_history::recurring_faults;
use crate::view::Reading;

/// Journals the plan if it differs from the last one journaled.
pub(super) fn journal_new_plan(context: &mut CaseContext, plan: &Plan) {
    let hash = plan.approval_hash();
    let Phase::Preparing { shown, .. } = &mut context.case.phase else { return };
    if shown.as_ref() == Some(&hash) {
        return;
    }

    let first = shown.replace(hash.clone()).is_none();
    if first {
        journal_recurring_faults(context);
    }

    let moves = plan.moves.len();
    let ha = plan.ha.len();
    let osds: Vec<_> = plan.in_place.iter().copied().collect();
    context.record_event(if let Some(part) = plan.part_in_place.clone() {
        JournalEvent::Disk(DiskEvent::PartPlanned { part, hash })
    } else if osds.is_empty() {
        let stays = plan.stays.len();
        let stops = Some(plan.stops.len());
        JournalEvent::Plan(PlanEvent::Planned { moves, ha, stays, stops, hash })
    } else {
        JournalEvent::Disk(DiskEvent::PlannedInPlace { node: plan.node.clone(), osds: osds.clone(), hash })
    });
    for wait in &plan.warnings {
        context.record_event(PlanEvent::Warned { wait: wait.clone() });
    }

    let observe = context.view.case_policy(&context.case).is_known_and("only a journal entry is missing", |policy| {
        context.view.rules.effective_mode(policy) == AutomationMode::Observe
    });
    if observe {
        context.record_event(if let Some(part) = plan.part_in_place.clone() {
            JournalEvent::Disk(DiskEvent::WouldReplacePart { part })
        } else if osds.is_empty() {
            JournalEvent::Plan(PlanEvent::WouldDrain { moves, ha })
        } else {
            JournalEvent::Disk(DiskEvent::WouldServe { osds })
        });
    }
}

/// Journals the history of each part that was repaired before.
fn journal_recurring_faults(context: &mut CaseContext) {
    for RecurringFault { fault, times, within, cases, needs_replacement } in
        recurring_faults(&context.case, context.view)
    {
        context.record_event(CaseEvent::FaultRecurred { fault, times, within, cases, enough: needs_replacement });
    }
}
