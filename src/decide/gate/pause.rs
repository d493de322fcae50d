//! Nothing acts while pitlane is paused.

use pitlane_model::wait::Wait;

use super::RuleScope;
use super::intent::{ActionKind, Intent};
use crate::view::{DecisionView, pause_wait, paused_by};

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | Shutdown | MoveBack | Restart | Return | HaReturn | UndoStop | NodeJob | Recover
        | PutBack | Failback | RestoreTest | Power | DisarmHa | ClusterShutdown | ForceStop | NodeOff | Hold
        | Chore | Release => RuleScope::Checked(ensure_not_paused),
        CallOff => RuleScope::Exempt("a pause is meant to end a restore test"),
    }
}

fn ensure_not_paused(_: &Intent, view: &DecisionView) -> Result<(), Wait> {
    match paused_by(view.state, view.seen) {
        Some(by) => Err(pause_wait(&by, view.seen)),
        None => Ok(()),
    }
}
