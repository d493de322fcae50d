//! Saves from a node's case what its later checks compare with.

use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::ids::NodeName;
use pitlane_model::journal::{JournalEvent, RepairEvent};
use pitlane_model::rounds::Round;
use pitlane_model::rounds::supervision::{NodeSupervision, WorkingNode};
use pitlane_model::time::{Time, time_after, time_before};
use pitlane_model::wait::Wait;

use super::backups::have_backups_worked;
use crate::features::case_context::CaseContext;
use crate::features::cases::{describe_returned_node, describe_working_node};
use crate::view::{DecisionView, Reading};

/// Call it in every turn of the node's case, after the case is decided.
pub(crate) fn record_node_for_supervision(round: &mut Round, context: &CaseContext) {
    let view = context.view;
    let node = &context.case.node;
    let Some(index) = round.nodes.iter().position(|entry| &entry.node == node) else { return };
    let rest_of_soak = round.soak_with_guests(&round.nodes[index]);
    let entry = &mut round.nodes[index];

    // The drain's migrations may push the backups out of the list of tasks.
    let is_untouched = entry.work_began_at.is_none() || matches!(context.case.phase, Phase::Preparing { .. });
    if is_untouched && let Some(detail) = view.node_detail(node).if_known("a failed backup then halts nothing") {
        entry.supervision.did_backups_work = have_backups_worked(detail);
    }

    let mut events = context.journal.iter().map(|note| &note.what);
    if events.any(|event| matches!(event, JournalEvent::Repair(RepairEvent::Proved { .. }))) {
        let working = describe_proved_node(node, entry.work_began_at.unwrap_or(view.now), view);
        entry.supervision = NodeSupervision {
            baseline: working.if_known("the first check describes the node").map(Box::new),
            did_backups_work: entry.supervision.did_backups_work,
            soak_ends_at: (!rest_of_soak.is_zero()).then(|| time_after(view.now, rest_of_soak)),
            ..NodeSupervision::default()
        };
    }
}

/// Makes the checks of all finished nodes due, because one more has joined them and the next one may begin.
pub(crate) fn begin_supervision(round: &mut Round) {
    for entry in &mut round.nodes {
        entry.supervision.next_check_at = None;
    }
}

fn describe_proved_node(node: &NodeName, work_began_at: Time, view: &DecisionView) -> Result<WorkingNode, Wait> {
    // A daemon of the old version that crashes while the node shuts down says nothing about the new one.
    let uptime_secs = view.cluster()?.nodes.get(node).and_then(|row| row.uptime_secs()).unwrap_or_default();
    let booted_at = time_before(view.now, Duration::from_secs(uptime_secs));
    describe_working_node(node, describe_returned_node(node, view)?, booted_at.max(work_began_at), view)
}
