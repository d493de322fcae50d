//! A guest that another task has locked is left alone.

use pitlane_model::wait::Wait;

use super::{ActionKind, Intent, RuleScope};
use crate::effects::guest_locked_wait;
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | Shutdown | MoveBack | Restart | Return | Failback => RuleScope::Checked(ensure_unlocked),
        HaEvacuate | HaReturn => RuleScope::Exempt("HA tries again until the lock is gone"),
        UndoStop => {
            RuleScope::Exempt("the guest's own node is asked, because the cluster's list shows a lock for too long")
        }
        Recover | PutBack => RuleScope::Exempt("the lock of a failed node is stale, and the script checks the rest"),
        NodeJob | RestoreTest | Power | Hold | Chore | Release | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_unlocked(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    for (id, _) in &intent.guests {
        let guest = view.listed_guest(*id)?;
        if let Some(lock) = &guest.lock {
            return Err(guest_locked_wait(*id, guest, lock));
        }
    }
    Ok(())
}
