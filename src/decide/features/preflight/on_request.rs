//! The verdict and the plan that `check`, `drain` and the web pages ask for.
//!
//! If the loop is evaluating a case for the node, the result is that case's verdict and plan. Otherwise it is what a
//! manual drain would get.

use std::collections::BTreeSet;

use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::case::{Case, CaseOrigin, GuestChoices, Phase};
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::{GuestId, NodeName, PolicyName};
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::observation::Observed;
use pitlane_model::rules::{MANUAL_POLICY, Policy, Rules};
use pitlane_model::state::StoredState;
use pitlane_model::wait::{ApprovalWait, ShutdownOffer, Wait};

use super::in_place::verdict_for_repair_in_place;
use super::verdict_and_plan;
use crate::rules::consent::{is_reviewed_by_person, needs_consent};
use crate::rules::drain_plan::plan_drain;
use crate::view::{DecisionView, Reading};

/// How often further guests are added to those that would be shut down. One that goes changes HA's choice for the others.
const SHUTDOWN_TRIALS_MAX: usize = 3;

/// Whether the node may leave service, the reasons, and the plan that would be carried out. `shut_down` has the guests
/// that the request for a drain would name.
///
/// # Errors
/// The policy that applies is not configured.
pub fn verdict_and_plan_for_node(
    node: &NodeName,
    shut_down: &BTreeSet<GuestId>,
    state: &StoredState,
    observed: &Observed,
    rules: &Rules,
) -> Result<VerdictWithPlan, Wait> {
    let view = DecisionView::new(state, observed, rules);
    let case = state.cases.iter().find(|case| &case.node == node);
    let manual = verdict_and_plan_for_manual_drain(node, case, shut_down, &view)?;

    // Further shutdowns replace whatever plan the case has.
    let Some(case) = case.filter(|case| shut_down.is_subset(&case.guest_choices.shut_down)) else { return Ok(manual) };
    Ok(match &case.phase {
        Phase::Preparing { .. } if case.in_place.is_some() => {
            let (verdict, planned) = verdict_for_repair_in_place(case, &view);
            let disks = VerdictWithPlan::new(verdict, planned.for_display().map(|(plan, _)| plan));
            VerdictWithPlan { in_place: Some(Box::new(disks)), ..manual }
        }
        Phase::Preparing { .. } if matches!(case.origin, CaseOrigin::Alarm { .. }) => {
            let own = verdict_and_plan_for_case(node, Some(case), &view)?;
            let differs =
                own.verdict.blocking_reasons() != manual.verdict.blocking_reasons() || own.plan != manual.plan;
            let clear_if_shut_down = manual.clear_if_shut_down.clone();
            VerdictWithPlan { manual_drain: differs.then(|| Box::new(manual)), clear_if_shut_down, ..own }
        }
        Phase::Draining { clearance, .. } if case.in_place.is_none() => {
            VerdictWithPlan { plan: Some(clearance.plan().clone()), ..manual }
        }
        _ => manual,
    })
}

/// The verdict and plan under an alert's policy, and whether that drain would wait for an approval.
pub fn preview_drain_by_policy(
    node: &NodeName,
    policy: &Policy,
    state: &StoredState,
    observed: &Observed,
    rules: &Rules,
) -> (VerdictWithPlan, bool) {
    let view = DecisionView::new(state, observed, rules);
    let open = state.cases.iter().find(|case| &case.node == node);
    let (verdict, planned) = verdict_and_plan(node, open, policy, &view);
    let plan = planned.for_display().map(|planned| planned.plan);

    let fault = FaultKey { node: node.clone(), class: policy.class.clone(), component: String::new() };
    let trial = Case { origin: CaseOrigin::Alarm { fault }, ..Case::trial_of_manual_drain(node.clone(), view.now) };
    let needs_approval = is_reviewed_by_person(Some(&trial), policy, rules)
        || plan.as_ref().is_some_and(|plan| needs_consent(plan, policy));
    (VerdictWithPlan::new(verdict, plan), needs_approval)
}

/// Guests on other nodes that might make room. They should be read before a guest is reported to have no target.
pub fn guests_that_might_make_room(
    node: &NodeName,
    shut_down: &BTreeSet<GuestId>,
    state: &StoredState,
    observed: &Observed,
    rules: &Rules,
) -> BTreeSet<GuestId> {
    let view = DecisionView::new(state, observed, rules);
    let case = case_after_request(node, state.cases.iter().find(|case| &case.node == node), shut_down, &view);
    let planned = case_policy_or_manual_policy(case.as_ref(), &view)
        .and_then(|policy| plan_drain(node, case.as_ref(), policy, &view));
    planned.map(|planned| planned.guests_to_read).or_assume(BTreeSet::new(), "the verdict refuses without a plan")
}

/// The policy that the case gets when a person requests a drain of its node. If the case's alarm ended before it was
/// confirmed, the manual policy applies. The calendar and the sensor of the alarm's policy then play no part in the
/// drain. The same holds for a disk, whose policy is written for a server that stays on.
pub(crate) fn policy_of_manual_drain(case: &Case, view: &DecisionView) -> PolicyName {
    let is_quiet = |key| {
        view.find_fault(key).is_known_and("the alarm's own policy stays", |fault| !fault.is_some_and(Fault::is_firing))
    };
    let unconfirmed = matches!(case.phase, Phase::Confirming { .. }) && case.owed.is_settled();
    if case.in_place_kind() == Some(InPlaceKind::Disk) || (unconfirmed && case.faults.iter().all(is_quiet)) {
        return MANUAL_POLICY.into();
    }
    case.policy.clone()
}

/// The shutdowns with which a person could start the case's refused drain.
pub(crate) fn find_shutdown_offer(case: &Case, view: &DecisionView) -> Option<ShutdownOffer> {
    // The offered command names no date, and would take the node out of its rolling update.
    if case.schedule.date.is_some() || case.belongs_to_round() {
        return None;
    }

    let judged = verdict_and_plan_for_manual_drain(&case.node, Some(case), &case.guest_choices.shut_down, view);
    let guests = judged.for_display()?.clear_if_shut_down;
    (!guests.is_empty()).then(|| ShutdownOffer { node: case.node.clone(), guests })
}

fn verdict_and_plan_for_manual_drain(
    node: &NodeName,
    open: Option<&Case>,
    shut_down: &BTreeSet<GuestId>,
    view: &DecisionView,
) -> Result<VerdictWithPlan, Wait> {
    let case = case_after_request(node, open, shut_down, view);
    let policy = case_policy_or_manual_policy(case.as_ref(), view)?;
    let (verdict, planned) = verdict_and_plan(node, case.as_ref(), policy, view);
    let Some(planned) = planned.for_display() else { return Ok(VerdictWithPlan::new(verdict, None)) };

    let mut judged = VerdictWithPlan::new(verdict, Some(planned.plan));
    let mut chosen = shut_down.clone();
    let mut in_the_way = planned.guests_in_the_way;
    for _ in 0..SHUTDOWN_TRIALS_MAX {
        if in_the_way.is_subset(&chosen) {
            break;
        }
        chosen.append(&mut in_the_way);

        let (verdict, planned) =
            verdict_and_plan(node, case_after_request(node, open, &chosen, view).as_ref(), policy, view);
        if verdict.is_clear() {
            judged.clear_if_shut_down = chosen;
            break;
        }
        in_the_way = planned.for_display().map(|planned| planned.guests_in_the_way).unwrap_or_default();
    }
    Ok(judged)
}

/// The node's case after a request that names these guests. A drain without either is judged without a case.
fn case_after_request(
    node: &NodeName,
    open: Option<&Case>,
    shut_down: &BTreeSet<GuestId>,
    view: &DecisionView,
) -> Option<Case> {
    let mut case = match open {
        Some(case) => as_manual_drain(case, view),
        None if shut_down.is_empty() => return None,
        None => Case::trial_of_manual_drain(node.clone(), view.now),
    };
    case.guest_choices.shut_down.extend(shut_down);
    Some(case)
}

/// The case as it would be after a request to drain its node. A case that has already taken the node out would refuse
/// the request, and is returned unchanged.
fn as_manual_drain(case: &Case, view: &DecisionView) -> Case {
    let origin = CaseOrigin::Person { by: "".into(), reason: String::new(), yes: false };
    if matches!(case.phase, Phase::GivingBack { .. }) && case.owed.is_settled() {
        // It is about to close, unless pitlane is paused, and the drain will be a case of its own.
        let guest_choices = GuestChoices::default();
        return Case { origin, policy: MANUAL_POLICY.into(), in_place: None, guest_choices, ..case.clone() };
    }
    let waits = matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. });
    if !waits && case.in_place.is_none() {
        return case.clone();
    }
    Case { origin, policy: policy_of_manual_drain(case, view), in_place: None, ..case.clone() }
}

fn verdict_and_plan_for_case(
    node: &NodeName,
    case: Option<&Case>,
    view: &DecisionView,
) -> Result<VerdictWithPlan, Wait> {
    let (verdict, planned) = verdict_and_plan(node, case, case_policy_or_manual_policy(case, view)?, view);
    Ok(VerdictWithPlan::new(verdict, planned.for_display().map(|planned| planned.plan)))
}

fn case_policy_or_manual_policy<'a>(case: Option<&Case>, view: &DecisionView<'a>) -> Result<&'a Policy, Wait> {
    let name = case.map_or_else(|| PolicyName::from(MANUAL_POLICY), |case| case.policy.clone());
    view.rules.find_policy(&name).ok_or(ApprovalWait::PolicyGone { policy: name }.into())
}
