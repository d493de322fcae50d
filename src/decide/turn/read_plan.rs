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
        let queued = is_queued(case, cases_ahead);
        cases_ahead += usize::from(is_queueable(case));

        plan_basic_reads(case, &mut read_plan);
        plan_reads_of_owed_guests(case, &mut read_plan);
        if !queued {
            plan_detailed_reads(case, &mut read_plan);
            plan_description_reads(case, state, &mut read_plan.descriptions);
            plan_service_reads(case, state, &mut read_plan);
        }
        if needs_survey(case, queued) {
            read_plan.surveys.insert(case.node.clone());
        }

        if case.is_holding_node() {
            read_plan.avoided_members.insert(case.node.clone());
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

/// Adds what is read even for a queued case: its hardware and its work order.
fn plan_basic_reads(case: &Case, read_plan: &mut ReadPlan) {
    if !matches!(case.phase, Phase::Draining { .. } | Phase::GivingBack { .. } | Phase::Closed { .. }) {
        read_plan.faults.extend(case.faults_and_aliases().cloned());
    }

    if let Some(parts) = &case.in_place
        && is_in_place_repair_under_way(case)
        && !parts.osds.is_empty()
    {
        read_plan.osds.insert(case.node.clone(), parts.osds.clone());
    }

    let is_untouched_or_out = matches!(
        case.phase,
        Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::HandedOver { .. } | Phase::Proving { .. }
    );
    let owes_locator_led = !case.owed.locate.is_empty();
    // Only the parts inventory says where a drive bay's locator LED is. It also has the storages that are down, for
    // the health checks that are repeated (`recheck`) if the node reboots during the return.
    if is_untouched_or_out || owes_locator_led || case.owed.recheck.is_some() {
        read_plan.inventory.insert(case.node.clone());
    }
    if matches!(case.phase, Phase::HandedOver { .. }) || owes_locator_led {
        read_plan.bmc.insert(case.node.clone());
    }

    if case.owed.work_order.is_some() {
        read_plan.work_orders.insert(case.id);
    }
}

/// Adds the guests that have to return, and the nodes on which their migration tasks run.
fn plan_reads_of_owed_guests(case: &Case, read_plan: &mut ReadPlan) {
    // No guest moves while the technician has the machine, and reading a hundred guests costs two hundred calls.
    if matches!(case.phase, Phase::HandedOver { .. } | Phase::Proving { .. } | Phase::Stranded { .. }) {
        return;
    }

    for (id, debt) in case.owed.guests_to_return() {
        read_plan.guests.insert(id);

        // A guest that makes room leaves a node other than the case's, and its migration task runs there.
        let makes_room = debt.home != case.node;
        let has_yet_to_leave = matches!(debt.at, GuestLocation::OnNode | GuestLocation::Leaving { .. });
        if matches!(case.phase, Phase::Draining { .. }) && makes_room && has_yet_to_leave {
            read_plan.nodes.insert(debt.home.clone());
        }

        if matches!(case.phase, Phase::GivingBack { .. }) {
            if makes_room {
                read_plan.nodes.insert(debt.home.clone());
            }
            // The task of a migration back home runs on the guest's current node.
            if let GuestLocation::Away { node } | GuestLocation::Returning { from: node, .. } = &debt.at {
                read_plan.nodes.insert(node.clone());
            }
        }
    }
}

fn plan_detailed_reads(case: &Case, read_plan: &mut ReadPlan) {
    if !matches!(case.phase, Phase::Confirming { .. } | Phase::Closed { .. }) {
        read_plan.nodes.insert(case.node.clone());
    }

    if let Phase::Preparing { displaceable_guests, .. } = &case.phase {
        read_plan.guests.extend(displaceable_guests.iter().copied());
    }
}

/// The health checks compare the services with those before the work, which a drain has from its survey. An update in
/// place also checks them before each attempt to install.
fn plan_service_reads(case: &Case, state: &StoredState, read_plan: &mut ReadPlan) {
    let lacks_baseline = read_plan.descriptions.leaving.contains(&case.node) && !needs_survey(case, false);
    if lacks_baseline || are_health_checks_due(case, state) || case.is_updated_in_place() {
        read_plan.services.insert(case.node.clone());
    }
}

fn needs_survey(case: &Case, queued: bool) -> bool {
    // The reboot would apply network changes that were staged since the verdict.
    if case
        .active_helper_work()
        .is_some_and(|work| work.stage == WorkStage::Installed && work.in_place_update.is_none())
    {
        return true;
    }

    match case.phase {
        Phase::Preparing { .. } | Phase::Draining { .. } => {
            let do_guests_stay = case.in_place.is_some() || case.is_updated_in_place();
            !do_guests_stay && !queued
        }
        // The gate compares HA's targets before maintenance is set again.
        Phase::HandedOver { .. } | Phase::Proving { .. } => {
            case.owed.maintenance.as_ref().is_some_and(|debt| !debt.seen)
        }
        // The work may have changed the node's processor, version, bridges or storages.
        Phase::GivingBack { .. } => case.owed.guests_to_return().next().is_some(),
        Phase::Confirming { .. } | Phase::Stranded { .. } | Phase::Closed { .. } => false,
    }
}

/// Nothing is read during the work, so no reading from before it is left for the health checks.
fn plan_description_reads(case: &Case, state: &StoredState, reads: &mut DescriptionReads) {
    if matches!(case.phase, Phase::Preparing { .. }) {
        reads.leaving.insert(case.node.clone());
    }

    if case.is_returning_after_health_checks() {
        reads.returning.insert(case.node.clone());
        reads.verified_at.insert(case.node.clone(), case.phase.since());
    }
    if are_health_checks_due(case, state) {
        reads.returning.insert(case.node.clone());
        reads.needs_peers |= case.parts.comparison.why_peers_are_needed().is_some();
    }
}

fn are_health_checks_due(case: &Case, state: &StoredState) -> bool {
    let mut requests = state.requests.iter();
    let is_reported_done =
        requests.any(|request| matches!(&request.ask, RequestKind::Done { case: id, .. } if *id == case.id));
    match &case.phase {
        // The health checks begin in the turn that answers the report.
        Phase::HandedOver { claim, .. } => claim.is_some() || is_reported_done,
        Phase::Proving { .. } => true,
        Phase::GivingBack { .. } => {
            matches!(case.owed.recheck, Some(NodeRecheck::DueSince(_) | NodeRecheck::PassingSince(_)))
        }
        _ => false,
    }
}
