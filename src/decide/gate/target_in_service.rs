//! A guest goes only to a node that is online, and that neither a case nor a person has taken out of service.

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::GuestKind;
use pitlane_model::owed::GuestDebt;
use pitlane_model::wait::{ReadingSource, Wait};

use super::intent::{ActionKind, Intent};
use super::{RuleScope, refuse_target};
use crate::rules::targets::{
    MigrationObstacle, cases_taking_node_out, is_closed_to_recovery_by_case, why_node_is_being_emptied,
    why_node_is_out_of_service,
};
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | Return | Recover | Failback | RestoreTest => RuleScope::Checked(ensure_targets_in_service),
        HaEvacuate | HaReturn => RuleScope::Exempt("HA itself avoids nodes that are offline or in maintenance"),
        MoveBack => RuleScope::Checked(ensure_former_node_takes_guest_back),
        Restart | UndoStop | PutBack => RuleScope::Exempt("the guest is on that node already"),
        Shutdown | NodeJob | Power | DisarmHa | ClusterShutdown | ForceStop | NodeOff | Hold | Chore | Release
        | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_targets_in_service(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    for (guest, node) in &intent.guests {
        // A case holds its node until its guests are back.
        let is_own_node = intent.case.is_some_and(|case| &case.node == node);
        let is_taken_out = if intent.kind == ActionKind::Recover {
            is_closed_to_recovery_by_case(node, view)?
        } else if intent.kind == ActionKind::Failback {
            find_case_against_failback(node, view).is_some()
        } else {
            cases_taking_node_out(node, view).next().is_some()
        };

        let why = if !is_own_node && is_taken_out {
            Some("in maintenance")
        } else if is_own_node && is_first_vm_home(intent) && view.cluster()?.is_online(node) {
            why_node_is_being_emptied(node, view)?
        } else {
            why_node_is_out_of_service(node, view)?
        };
        refuse_target(*guest, node, why.map(|why| MigrationObstacle::new(why, "")))?;

        // A plan may do without the tasks, but an action may not.
        view.fresh_value_or_wait(ReadingSource::Cluster, &view.seen.running_tasks)?;
    }
    Ok(())
}

/// The case that keeps recovered guests off their node. Work for a later date does not, and neither does a case that
/// only waits for its work order to be closed.
pub(crate) fn find_case_against_failback<'a>(node: &NodeName, view: &DecisionView<'a>) -> Option<&'a Case> {
    view.state.cases.iter().filter(|case| &case.node == node).find(|case| {
        case.is_holding_node() || (case.schedule.date.is_none() && !matches!(case.phase, Phase::GivingBack { .. }))
    })
}

/// One VM tries a verified node before HA sends containers there. The case's own maintenance then only holds HA back.
fn is_first_vm_home(intent: &Intent) -> bool {
    let Some(case) = intent.case else { return false };
    let is_vm_outside_ha = |debt: &GuestDebt| debt.kind == GuestKind::Qemu && !debt.ha;
    intent.kind == ActionKind::Return
        && case.is_returning_after_health_checks()
        && case.owed.maintenance.is_some()
        && intent.guests.iter().all(|(id, _)| case.owed.guests.get(id).is_some_and(is_vm_outside_ha))
}

/// The node that is being drained is in maintenance, but nobody works on it while the guest is there. Any other node may
/// have been handed to a technician since the guest left it.
fn ensure_former_node_takes_guest_back(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    if let Some(case) = intent.case
        && intent.guests.iter().all(|(_, node)| node == &case.node)
        && view.cluster()?.is_online(&case.node)
    {
        return Ok(());
    }
    ensure_targets_in_service(intent, view)
}
