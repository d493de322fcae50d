//! What a drain does only with a person's consent. In mode `act`, a plan with any of it waits for an approval.

mod warning_kinds;

use pitlane_model::case::{Case, CaseOrigin};
use pitlane_model::ids::GuestId;
use pitlane_model::observed::GuestKind;
use pitlane_model::plan::Plan;
use pitlane_model::rules::{AutomationMode, ContainerPolicy, Policy, Rules};
use pitlane_model::wait::{GuestWait, Wait, WarningKind};
pub(crate) use warning_kinds::{StopWarning, UpdateWarning, classify_in_update};

use crate::view::{DecisionView, Reading};

/// Whether a person reads this case's plan, whatever is in it.
pub(crate) fn is_reviewed_by_person(case: Option<&Case>, policy: &Policy, rules: &Rules) -> bool {
    let person = case.is_none_or(|case| matches!(case.origin, CaseOrigin::Person { .. }));
    let is_own_node = case.is_some_and(|case| case.may_take_pitlane_down(rules));
    person || is_own_node || rules.effective_mode(policy) != AutomationMode::Act
}

/// Whether the plan has a warning that is not harmless, and to which the policy has not agreed in advance.
pub(crate) fn needs_consent(plan: &Plan, policy: &Policy) -> bool {
    list_warnings_for_person(plan).any(|warning| {
        let is_restart = matches!(warning, Wait::Guest(GuestWait::ContainerRestarts { .. }));
        !is_restart || policy.respond.containers == ContainerPolicy::Ask
    })
}

fn list_warnings_for_person(plan: &Plan) -> impl Iterator<Item = &Wait> {
    plan.warnings.iter().filter(|warning| warning.warning_kind() != WarningKind::Harmless)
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
