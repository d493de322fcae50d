//! A power supply or a fan whose policy drains can be replaced in place instead, if the person who approves chooses that.

use pitlane_model::case::{Case, InPlaceRepair, Phase};
use pitlane_model::ids::Person;
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::message::{Message, message};
use pitlane_model::plan::{Plan, PlanApproval};
use pitlane_model::time::Time;
use pitlane_model::wait::{CheckWait, Wait};

use super::find_fault_that_needs_drain;
use crate::features::case_context::CaseContext;
use crate::features::cases::approval::approve_plan;
use crate::features::cases::plan_journal::journal_new_plan;
use crate::features::preflight::{is_only_window_closed, verdict_for_repair_in_place};
use crate::view::DecisionView;

/// Stores the part that could be replaced in place, so that pages and notices offer only what is possible.
pub(crate) fn update_offer_of_repair_in_place(context: &mut CaseContext) {
    context.case.parts.changeable_in_place = match plan_repair_in_place(&context.case, context.view) {
        Ok((plan, _)) => plan.part_in_place,
        // If unknown, the offer stays, and is checked when it is taken.
        Err(Some(wait)) if wait.is_gap_in_readings() => return,
        Err(None | Some(_)) => None,
    };
}

/// Changes the case's drain into a repair in place, and approves that.
///
/// # Errors
/// The part cannot be replaced in place now, or a different person must approve.
pub(crate) fn approve_repair_in_place(context: &mut CaseContext, by: Person, at: Time) -> Result<(), Message> {
    let Case { id, node, .. } = &context.case;
    if context.case.in_place.is_some() && !matches!(context.case.phase, Phase::Confirming { .. }) {
        return Err(message!("case {id} is a repair in place already; [pitlane show {id}] tells the next step"));
    }
    let (plan, repair) = plan_repair_in_place(&context.case, context.view).map_err(|wait| match wait {
        Some(wait) => message!("case {id} still needs a drain of {node}, because {wait}"),
        None => message!(
            "only one confirmed fault of a power supply or a fan can be repaired in place instead, before the drain has \
             begun or has a date; see [pitlane show {id}]"
        ),
    })?;

    let case_before = context.case.clone();
    let journal_length = context.journal.len();
    context.case.in_place = Some(repair);
    context.case.schedule.emergency = false;
    context.case.phase = Phase::new_preparing(context.case.phase.since());
    journal_new_plan(context, &plan);
    approve_plan(context, PlanApproval { by, at, hash: plan.approval_hash(), second: None }).inspect_err(|_| {
        context.case = case_before;
        context.journal.truncate(journal_length);
    })
}

/// # Errors
/// Why the part must stay in; `None` if the case is not about one such part.
fn plan_repair_in_place(case: &Case, view: &DecisionView) -> Result<(Plan, InPlaceRepair), Option<Wait>> {
    let kind = case.faults.iter().find_map(|fault| InPlaceKind::of_redundant_part(&fault.class));
    let kind =
        kind.filter(|_| case.is_untouched_repair() && matches!(case.phase, Phase::Preparing { .. })).ok_or(None)?;

    let trial = Case { in_place: Some(InPlaceRepair::of_kind(kind)), ..case.clone() };
    let (verdict, planned) = verdict_for_repair_in_place(&trial, view);
    let (plan, repair) = planned?;
    let reasons = verdict.blocking_reasons();
    if !reasons.is_empty() && !is_only_window_closed(&reasons) {
        return Err(Some(CheckWait::NotInPlaceNow { reasons }.into()));
    }
    match find_fault_that_needs_drain(&trial, &repair, view)? {
        Some(_) => Err(None),
        None => Ok((plan, repair)),
    }
}
