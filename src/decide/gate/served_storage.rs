//! A guest is not stopped or restarted while running guests use a storage that it serves.

use pitlane_model::observed::{GuestKind, PowerState};
use pitlane_model::wait::Wait;

use super::{ActionKind, Intent, RuleScope};
use crate::cluster_needs::served_storage::obstacle_to_restart;
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | Shutdown | Return | HaReturn | Failback => {
            RuleScope::Checked(ensure_no_storage_is_interrupted)
        }
        NodeJob | Power => RuleScope::Exempt("the storages of a whole node are part of the check that it may stop"),
        MoveBack | Restart | UndoStop | Recover | PutBack | RestoreTest | Hold | Chore | Release | CallOff => {
            RuleScope::Unrelated
        }
    }
}

fn ensure_no_storage_is_interrupted(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    for (id, _) in &intent.guests {
        let guest = view.listed_guest(*id)?;
        // A container restarts whenever it migrates.
        let is_interrupted = intent.kind == ActionKind::Shutdown || guest.kind == GuestKind::Lxc;
        if is_interrupted && guest.power != PowerState::Stopped {
            obstacle_to_restart(*id, &guest.node, view)?.map_or(Ok(()), Err)?;
        }
    }
    Ok(())
}
