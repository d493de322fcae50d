//! Whether Proxmox, a person or a case has taken a node out of service.

use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::owed::NodeRecheck;
use pitlane_model::recovery::Outage;
use pitlane_model::seen::Seen;
use pitlane_model::wait::{ReadingSource, Wait};

use crate::view::DecisionView;

/// What Proxmox reports against sending guests to the node.
pub(crate) fn why_node_is_out_of_service(node: &NodeName, view: &DecisionView) -> Result<Option<&'static str>, Wait> {
    if !view.cluster()?.is_online(node) {
        return Ok(Some("offline"));
    }
    if view.ha_status()?.is_maintenance_requested(node) {
        return Ok(Some("in maintenance"));
    }
    why_node_is_being_emptied(node, view)
}

/// Names a running task that stops or moves all guests of the node. Every shutdown and reboot begins with `stopall`.
pub(crate) fn why_node_is_being_emptied(node: &NodeName, view: &DecisionView) -> Result<Option<&'static str>, Wait> {
    // A quiet turn does not read the tasks, but makes forecasts. The rule itself waits for them.
    if matches!(view.seen.running_tasks, Seen::NotAsked) {
        return Ok(None);
    }
    let tasks = view.fresh_value_or_wait(ReadingSource::Cluster, &view.seen.running_tasks)?;
    Ok(tasks.iter().filter(|task| &task.node == node).find_map(|task| match task.kind.as_str() {
        "stopall" => Some("it is shutting down or stopping its guests (task stopall)"),
        "suspendall" => Some("it is suspending its guests (task suspendall)"),
        "migrateall" => Some("it is moving its guests away (task migrateall)"),
        _ => None,
    }))
}

pub(crate) fn cases_taking_node_out<'a>(node: &NodeName, view: &DecisionView<'a>) -> impl Iterator<Item = &'a Case> {
    view.active_cases.iter().copied().filter(move |case| &case.node == node && is_taking_node_out(case))
}

/// A node whose disk is replaced, or that is updated, while it runs stays in service. Any other is out until its case
/// gives it back, even if nothing is owed, as for a failed node that has booted in the technician's hands.
fn is_taking_node_out(case: &Case) -> bool {
    let may_serve = matches!(case.phase, Phase::GivingBack { .. }) || case.is_updated_in_place();
    let serves = case.in_place.is_some() || (may_serve && case.owed.is_settled_except_work_order());
    case.is_holding_node() && !serves
}

/// In an outage, a node that is fit for its own guests takes recovered ones too. Its case may be waiting for those.
pub(crate) fn is_closed_to_recovery_by_case(node: &NodeName, view: &DecisionView) -> Result<bool, Wait> {
    let has_outage = view.state.outages.iter().any(Outage::is_cause_present);
    for case in cases_taking_node_out(node, view) {
        if !has_outage || !is_only_waiting_for_guests(case) || view.first_blocking_fault(case)?.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether the case has released its node. `recheck` is set if the node went offline or rebooted during the return.
fn is_only_waiting_for_guests(case: &Case) -> bool {
    matches!(
        case.phase,
        Phase::GivingBack { why: CaseEnding::Returned | CaseEnding::FalseAlarm | CaseEnding::Aborted { .. }, .. }
    ) && case.owed.maintenance.is_none()
        && case.conversation.hold().is_none()
        && case.owed.noout.is_none()
        && matches!(case.owed.recheck, None | Some(NodeRecheck::PassedAt(_)))
}
