//! Guests and nodes are touched only after a fresh answer from a member with quorum.

use pitlane_model::wait::Wait;

use super::RuleScope;
use super::intent::{ActionKind, Intent};
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | Shutdown | MoveBack | Restart | Return | HaReturn | UndoStop | NodeJob | Recover
        | PutBack | Failback | RestoreTest | Power | DisarmHa => RuleScope::Checked(ensure_quorum),
        ClusterShutdown | ForceStop | NodeOff => {
            RuleScope::Exempt("the node itself is asked, and quorum goes as the nodes do")
        }
        Hold | Chore | Release | CallOff => RuleScope::Exempt(
            "it moves and stops nothing in production, and a technician must be warned without quorum too",
        ),
    }
}

fn ensure_quorum(_: &Intent, view: &DecisionView) -> Result<(), Wait> {
    view.cluster().map(drop)
}
