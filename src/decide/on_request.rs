//! The verdict and the plan that `check`, `plan`, `drain` and the pages ask for.
//!
//! While the loop judges a node's case, this is that verdict and that plan. Otherwise it is what a person's drain would get.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, Origin, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::ids::{GuestId, NodeName, PolicyName};
use pitlane_model::observed::Observed;
use pitlane_model::rules::{Policy, Rules};
use pitlane_model::shown::Judged;
use pitlane_model::state::State;
use pitlane_model::wait::Wait;

use super::requests::MANUAL;
use super::view::View;
use super::{plan, preflight};

/// May this node leave now, yes or no, and why; and what would be done.
///
/// # Errors
/// There is no policy to judge it by.
pub fn judge(node: &NodeName, state: &State, seen: &Observed, rules: &Rules) -> Result<Judged, Wait> {
    let view = View::new(state, seen, rules);
    let case = state.cases.iter().find(|case| &case.node == node);
    let manual = judge_case(node, case.map(|case| as_manual_drain(case, &view)).as_ref(), &view)?;
    let Some(case) = case else { return Ok(manual) };
    Ok(match &case.phase {
        Phase::Preparing { .. } if case.in_place.is_some() => {
            let (verdict, planned) = preflight::judge_in_place(case, &view);
            let disks = Judged::new(verdict, planned.ok().map(|(plan, _)| plan));
            Judged { in_place: Some(Box::new(disks)), ..manual }
        }
        Phase::Preparing { .. } if matches!(case.origin, Origin::Alarm { .. }) => {
            let own = judge_case(node, Some(case), &view)?;
            let differs = own.verdict.reasons() != manual.verdict.reasons() || own.plan != manual.plan;
            Judged { manual_drain: differs.then(|| Box::new(manual)), ..own }
        }
        Phase::Draining { clearance, .. } if case.in_place.is_none() => {
            Judged { plan: Some(clearance.plan().clone()), ..manual }
        }
        _ => manual,
    })
}

/// Guests on other nodes that should be looked at before a guest is reported to have no place: they might make room.
pub fn might_make_room(node: &NodeName, state: &State, seen: &Observed, rules: &Rules) -> BTreeSet<GuestId> {
    let view = View::new(state, seen, rules);
    let case = state.cases.iter().find(|case| &case.node == node).map(|case| as_manual_drain(case, &view));
    let planned =
        policy(case.as_ref(), &view).and_then(|policy| plan::plan(node, case.as_ref(), policy, &view));
    planned.map(|planned| planned.ask_about).unwrap_or_default()
}

/// The policy of a case after a person has asked to drain its node. An alarm that ended before it was confirmed has no say in
/// that drain: neither its calendar nor its sensor.
pub(super) fn policy_of_manual_drain(case: &Case, view: &View) -> PolicyName {
    let is_quiet = |key| view.fault(key).is_ok_and(|fault| !fault.is_some_and(Fault::fires));
    let unconfirmed = matches!(case.phase, Phase::Confirming { .. }) && case.owed.nothing();
    if case.in_place.is_some() || (unconfirmed && case.faults.iter().all(is_quiet)) {
        return MANUAL.into();
    }
    case.policy.clone()
}

/// The case as a request to drain its node would leave it. One that has taken the node out refuses that request, and stays as it is.
fn as_manual_drain(case: &Case, view: &View) -> Case {
    let waits = matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. });
    if !waits && case.in_place.is_none() {
        return case.clone();
    }
    let origin = Origin::Person { by: "".into(), reason: String::new(), yes: false };
    Case { origin, policy: policy_of_manual_drain(case, view), in_place: None, ..case.clone() }
}

fn judge_case(node: &NodeName, case: Option<&Case>, view: &View) -> Result<Judged, Wait> {
    let (verdict, planned) = preflight::judge(node, case, policy(case, view)?, view);
    Ok(Judged::new(verdict, planned.ok().map(|planned| planned.plan)))
}

fn policy<'a>(case: Option<&Case>, view: &View<'a>) -> Result<&'a Policy, Wait> {
    let name = case.map_or_else(|| PolicyName::from(MANUAL), |case| case.policy.clone());
    view.rules.policy(&name).ok_or(Wait::PolicyGone { policy: name })
}
