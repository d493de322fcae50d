//! Decides what the next observation must read: cheap facts always, detailed ones only for nodes with a case.

use pitlane_model::case::rounds::WorkStage;
use pitlane_model::case::{Case, Phase};
use pitlane_model::observation::{DescriptionReads, ReadPlan};
use pitlane_model::owed::{GuestLocation, NodeRecheck};
use pitlane_model::request::RequestKind;
use pitlane_model::state::StoredState;

use crate::features::cases::{is_queueable, is_queued, newest_owed_silence_step_time};
use crate::rules::disk_service::is_in_place_repair_under_way;

/// Decides what the next observation must read. It uses only the stored state, because it runs before the observation.
pub(crate) fn plan_reads(state: &StoredState) -> ReadPlan {
    let mut read_plan = ReadPlan::default();
    let mut cases_ahead = 0;
    for case in &state.cases {
        if !matches!(case.phase, Phase::Draining { .. } | Phase::GivingBack { .. } | Phase::Closed { .. }) {
            read_plan.faults.extend(case.faults_and_aliases().cloned());
        }
        let queued = is_queued(case, cases_ahead);
        cases_ahead += usize::from(is_queueable(case));
        if !matches!(case.phase, Phase::Confirming { .. } | Phase::Closed { .. }) && !queued {
            read_plan.nodes.insert(case.node.clone());
        }
        if let Some(parts) = &case.in_place
            && is_in_place_repair_under_way(case)
            && !parts.osds.is_empty()
        {
            read_plan.osds.insert(case.node.clone(), parts.osds.clone());
        }
        if case.is_holding_node() {
            read_plan.avoided_members.insert(case.node.clone());
        }
        let untouched_or_out = matches!(
            case.phase,
            Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::HandedOver { .. } | Phase::Proving { .. }
        );
        // Only the parts inventory says where a drive bay's locator LED is. It also has the storages that are down,
        // for the health checks that are repeated (`recheck`) if the node reboots during the return.
        if untouched_or_out || case.owed.recheck.is_some() || !case.owed.locate.is_empty() {
            read_plan.inventory.insert(case.node.clone());
        }
        if !queued {
            plan_description_reads(case, state, &mut read_plan.descriptions);
        }
        let leaving = matches!(case.phase, Phase::Preparing { .. } | Phase::Draining { .. });
        if leaving && case.in_place.is_none() && !case.is_updated_in_place() && !queued {
            read_plan.surveys.insert(case.node.clone());
        }
        // The gate compares HA's targets before maintenance is set again.
        let is_out = matches!(case.phase, Phase::HandedOver { .. } | Phase::Proving { .. });
        if is_out && case.owed.maintenance.as_ref().is_some_and(|debt| !debt.seen) {
            read_plan.surveys.insert(case.node.clone());
        }
        // The reboot would apply network changes that were staged since the verdict.
        if case
            .active_helper_work()
            .is_some_and(|work| work.stage == WorkStage::Installed && work.in_place_update.is_none())
        {
            read_plan.surveys.insert(case.node.clone());
        }
        if matches!(case.phase, Phase::HandedOver { .. }) || !case.owed.locate.is_empty() {
            read_plan.bmc.insert(case.node.clone());
        }
        if let Phase::Preparing { displaceable_guests, .. } = &case.phase
            && !queued
        {
            read_plan.guests.extend(displaceable_guests.iter().copied());
        }
        // The work may have changed the node's processor, version, bridges or storages.
        if matches!(case.phase, Phase::GivingBack { .. }) && case.owed.guests_to_return().next().is_some() {
            read_plan.surveys.insert(case.node.clone());
        }
        if case.owed.work_order.is_some() {
            read_plan.work_orders.insert(case.id);
        }
        // No guest moves while the technician has the machine, and reading a hundred guests costs two hundred calls.
        let away = case.owed.guests_to_return().filter(|_| {
            !matches!(case.phase, Phase::HandedOver { .. } | Phase::Proving { .. } | Phase::Stranded { .. })
        });
        for (id, debt) in away {
            read_plan.guests.insert(id);
            // A guest that makes room leaves a node other than the case's, and its migration task runs there.
            if matches!(&case.phase, Phase::Draining { .. })
                && debt.home != case.node
                && matches!(debt.at, GuestLocation::OnNode | GuestLocation::Leaving { .. })
            {
                read_plan.nodes.insert(debt.home.clone());
            }
            if matches!(&case.phase, Phase::GivingBack { .. }) && debt.home != case.node {
                read_plan.nodes.insert(debt.home.clone());
            }
            // The task of a migration back home runs on the guest's current node.
            if let Phase::GivingBack { .. } = &case.phase
                && let GuestLocation::Away { node } | GuestLocation::Returning { from: node, .. } = &debt.at
            {
                read_plan.nodes.insert(node.clone());
            }
        }
    }
    read_plan.silences = newest_owed_silence_step_time(state);
    if read_plan.avoided_members.is_empty() {
        // No node is out yet. Do not send queries to the first node that may be drained. Only one node is avoided,
        // because a small cluster still needs two members to confirm the state of the drained node.
        let first = state.cases.iter().find(|case| read_plan.nodes.contains(&case.node));
        read_plan.avoided_members.extend(first.map(|case| case.node.clone()));
    }
    read_plan
}

/// Nothing is read during the work, so no reading from before it is left for the health checks.
fn plan_description_reads(case: &Case, state: &StoredState, reads: &mut DescriptionReads) {
    if matches!(case.phase, Phase::Preparing { .. }) {
        reads.leaving.insert(case.node.clone());
    }
    let mut requests = state.requests.iter();
    let is_reported_done =
        requests.any(|request| matches!(&request.ask, RequestKind::Done { case: id, .. } if *id == case.id));
    let is_checked = match &case.phase {
        // The health checks begin in the turn that answers the report.
        Phase::HandedOver { claim, .. } => claim.is_some() || is_reported_done,
        Phase::Proving { .. } => true,
        Phase::GivingBack { .. } => {
            matches!(case.owed.recheck, Some(NodeRecheck::DueSince(_) | NodeRecheck::PassingSince(_)))
        }
        _ => false,
    };
    if case.is_returning_after_health_checks() {
        reads.returning.insert(case.node.clone());
        reads.verified_at.insert(case.node.clone(), case.phase.since());
    }
    if is_checked {
        reads.returning.insert(case.node.clone());
        reads.needs_peers |= case.parts.comparison.why_peers_are_needed().is_some();
    }
}
