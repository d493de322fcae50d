//! An old yes starts nothing. After a long absence of pitlane, or with a store from the past, no guest is disturbed
//! before a person has approved again. `crate::turn` withdraws such approvals, so that people are asked.

use pitlane_model::attendance::WorkKey;
use pitlane_model::wait::{ApprovalWait, Wait};

use super::RuleScope;
use super::intent::{ActionDetail, ActionKind, Intent};
use crate::view::{DecisionView, is_stop_unattended};

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | Shutdown | NodeJob | Recover | Failback | DisarmHa | ClusterShutdown | ForceStop
        | NodeOff => RuleScope::Checked(ensure_approval_is_recent),
        Power => RuleScope::Exempt("its order expires within minutes"),
        MoveBack | Restart | Return | HaReturn | UndoStop | PutBack | RestoreTest | Hold | Chore | Release
        | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_approval_is_recent(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    // Without guests, maintenance only keeps the node empty.
    if intent.kind == ActionKind::HaEvacuate && intent.guests.is_empty() {
        return Ok(());
    }

    let is_old = match (&intent.detail, intent.case) {
        (ActionDetail::ClusterStop(stop, _), _) => is_stop_unattended(stop, view.now),
        (_, Some(case)) => case.has_old_approval || view.unattended_work.contains(&WorkKey::of_case(case.id)),
        (_, None) => view.unattended_work.contains(&WorkKey::of_recoveries()),
    };
    if is_old { Err(ApprovalWait::NotApproved.into()) } else { Ok(()) }
}
