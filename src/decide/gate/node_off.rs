//! A guest is taken from an offline node only with evidence that the node is off. It would run twice otherwise.
//! The same holds for each node from which it was taken earlier, until that node has rebooted. Until then, no
//! case starts the guest either. A guest that somebody has restored under another ID is not recovered again.

use pitlane_model::wait::{ReadingSource, Wait};

use super::RuleScope;
use super::intent::{ActionDetail, ActionKind, Intent, ScriptPurpose};
use crate::rules::node_off::{
    ensure_no_former_node_runs_guest, ensure_node_is_silent, ensure_not_restored_under_other_id,
    may_run_recovery_commands, missing_evidence_wait,
};
use crate::view::{DecisionView, unread_source_wait};

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Recover => RuleScope::Checked(ensure_guest_cannot_run_on_failed_node),
        Restart | UndoStop => RuleScope::Checked(ensure_guests_run_nowhere_else),
        PutBack => RuleScope::Exempt("it takes from an offline node only a half-restored guest, which has never run"),
        Evacuate | HaEvacuate | Shutdown | MoveBack | Return | HaReturn | NodeJob | Failback | RestoreTest | Power
        | DisarmHa | ClusterShutdown | ForceStop | NodeOff | Hold | Chore | Release | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_guests_run_nowhere_else(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    intent.guests.iter().try_for_each(|(guest, node)| ensure_no_former_node_runs_guest(*guest, node, view))
}

/// If only a storage has failed, the job itself stops the guest.
fn ensure_guest_cannot_run_on_failed_node(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    let ActionDetail::Script(job, ScriptPurpose::Recover(outage, restore)) = intent.detail else {
        // Not reached: every `Recover` action has this detail.
        return Err(unread_source_wait(ReadingSource::Node));
    };
    if may_run_recovery_commands(outage, view) {
        ensure_not_restored_under_other_id(restore, outage, view)?;
        return ensure_no_former_node_runs_guest(job.guest, &outage.node, view);
    }
    // The node's own answer is the more useful reason.
    ensure_node_is_silent(&outage.node, view)?;
    Err(missing_evidence_wait(&outage.node))
}
