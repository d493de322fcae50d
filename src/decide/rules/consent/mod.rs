//! What a drain does only with a person's consent. In mode `act`, a plan with any of it waits for an approval.

use pitlane_model::case::{Case, CaseOrigin};
use pitlane_model::ids::GuestId;
use pitlane_model::observed::GuestKind;
use pitlane_model::plan::{MoveMethod, Plan};
use pitlane_model::rules::{AutomationMode, ContainerPolicy, Policy, Rules};
use pitlane_model::wait::{CephWait, ExitNodeWait, Wait};

use crate::view::{DecisionView, Reading};

/// Whether a person reads this case's plan, whatever is in it.
pub(crate) fn is_reviewed_by_person(case: Option<&Case>, policy: &Policy, rules: &Rules) -> bool {
    let person = case.is_none_or(|case| matches!(case.origin, CaseOrigin::Person { .. }));
    let is_own_node = case.is_some_and(|case| case.may_take_pitlane_down(rules));
    person || is_own_node || rules.effective_mode(policy) != AutomationMode::Act
}

/// Whether the plan interrupts or endangers a guest in a way that the policy has not allowed in advance.
///
/// # Errors
/// The cluster cannot be read.
pub(crate) fn needs_consent(plan: &Plan, policy: &Policy, view: &DecisionView) -> Result<bool, Wait> {
    // Only a person can tell whether a guest uses the zone that loses its exit.
    let loses_exit = plan.warnings.iter().any(|wait| matches!(wait, Wait::ExitNode(ExitNodeWait::LastExitNode { .. })));
    if loses_exit || has_dead_ceph_daemons(plan) || !plan.stops.is_empty() {
        return Ok(true);
    }

    let guests = &view.cluster()?.guests;
    let by_pitlane = plan.moves.iter().filter(|planned| planned.how != MoveMethod::Offline);
    let by_ha = plan.ha.keys().filter_map(|id| Some((*id, guests.get(id)?.kind)));
    let mut running = by_pitlane.map(|planned| (planned.guest, planned.kind)).chain(by_ha);
    Ok(running.any(|(id, kind)| needs_consent_to_move(id, kind, policy, view)))
}

/// Whether the node leaves a Ceph that is degraded already. Neither a policy nor a rolling update approves that.
pub(crate) fn has_dead_ceph_daemons(plan: &Plan) -> bool {
    plan.warnings.iter().any(|wait| matches!(wait, Wait::Ceph(CephWait::OwnDaemonsDown { .. })))
}

/// A running container restarts when it moves. A guest with a local hook script does not start where that is missing,
/// and the API token cannot check for it.
pub(crate) fn needs_consent_to_move(id: GuestId, kind: GuestKind, policy: &Policy, view: &DecisionView) -> bool {
    let restarts = kind == GuestKind::Lxc && policy.respond.containers == ContainerPolicy::Ask;
    let has_hook_script = view
        .guest_detail(id)
        .is_known_and("only a guest that HA already moves may be unread", |detail| detail.hookscript.is_some());
    restarts || (has_hook_script && !policy.respond.hookscripts_everywhere)
}
