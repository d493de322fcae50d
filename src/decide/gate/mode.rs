//! In mode `observe` pitlane changes nothing, except to undo its own changes.

use pitlane_model::ids::PolicyName;
use pitlane_model::rules::{AutomationMode, MANUAL_POLICY, Rules};
use pitlane_model::wait::{ApprovalWait, Wait};

use super::RuleScope;
use super::intent::{ActionKind, Intent};
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | Shutdown | Restart | NodeJob | Recover | PutBack | Failback | RestoreTest | Power
        | DisarmHa | ClusterShutdown | ForceStop | NodeOff | Hold | Chore => RuleScope::Checked(ensure_mode_acts),
        MoveBack | Return | HaReturn | UndoStop | Release | CallOff => {
            RuleScope::Exempt("it undoes pitlane's own change")
        }
    }
}

fn ensure_mode_acts(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    match intent.case {
        Some(case) => ensure_policy_acts(&case.policy, view.rules),
        None => ensure_orders_act(view.rules),
    }
}

/// The policy `manual` governs all work that has no case.
pub(crate) fn ensure_orders_act(rules: &Rules) -> Result<(), Wait> {
    ensure_policy_acts(&MANUAL_POLICY.into(), rules)
}

pub(crate) fn ensure_policy_acts(name: &PolicyName, rules: &Rules) -> Result<(), Wait> {
    let policy = rules.find_policy(name).ok_or_else(|| ApprovalWait::PolicyGone { policy: name.clone() })?;
    match rules.effective_mode(policy) {
        AutomationMode::Observe => Err(ApprovalWait::ObserveOnly.into()),
        AutomationMode::Approve | AutomationMode::Act => Ok(()),
    }
}
