//! A node that rejoined without a reboot may still run the guests that were recovered elsewhere, and gets no guest.

use pitlane_model::wait::Wait;

use super::RuleScope;
use super::intent::{ActionKind, Intent};
use crate::rules::node_off::ensure_rebooted_since_takeover;
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | MoveBack | Return | HaReturn | Recover | Failback | RestoreTest => {
            RuleScope::Checked(ensure_targets_have_rebooted)
        }
        Restart | UndoStop | PutBack => RuleScope::Exempt("the guest is on that node already"),
        Shutdown | NodeJob | Power | DisarmHa | ClusterShutdown | ForceStop | NodeOff | Hold | Chore | Release
        | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_targets_have_rebooted(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    intent.guests.iter().try_for_each(|(_, node)| ensure_rebooted_since_takeover(node, view))
}
