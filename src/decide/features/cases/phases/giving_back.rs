//! The phase in which everything is restored: once the OSDs are up and clean, HA maintenance ends, the guests return
//! and noout is cleared. Then the work order is closed. Success, abort and false alarm all end through this phase.

use pitlane_model::case::{CaseEnding, Handover, Phase};
use pitlane_model::journal::{CaseEvent, ReturnEvent};
use pitlane_model::on_off::OnOff;
use pitlane_model::owed::GuestLocation;
use pitlane_model::proof::SettledProof;
use pitlane_model::rules::FaultResponse;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::{
    AccessWait, CephWait, DrainWait, FlagWait, GuestWait, MaintenanceWait, ReadingSource, RepairWait, Wait,
};

use super::fault_after_abort::stop_return_for_later_fault;
use super::presence::check_node_back;
use super::proving::return_to_technician;
use super::recheck::recheck_node_after_outage;
use super::work_hold::stop_return_if_held;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::{
    close_work_order, ensure_ha_failback_is_compatible, ensure_no_return_has_failed, ensure_stopped_guests_are_off,
    find_ha_guest_on_offline_node, has_room_for_all_returns, leave_containers_if_chosen, leave_guests_if_chosen,
    release_maintenance, release_noout, release_silence, return_guests, send_first_vm_home,
    start_stopped_guests_at_home, switch_off_locate_leds, try_abandon_locate_leds, wait_for_ha_storages,
    wait_for_last_look,
};
use crate::gate::is_refusal_final;
use crate::rules::capacity::{RoomUser, expected_arrivals};
use crate::rules::emptiness::active_guests_on;
use crate::rules::maintenance_route::is_request_queued;
use crate::rules::node_off::ensure_rebooted_since_takeover;
use crate::view::{ArrivalCause, whole_seconds};

pub(super) fn run_giving_back_phase(context: &mut CaseContext) -> Result<Phase, Wait> {
    // The result only keeps guests from returning, so it is looked at further down.
    let health = recheck_node_after_outage(context);
    if let Some(phase) = stop_return_if_held(context)? {
        return Ok(phase);
    }
    if context.case.owed.is_settled() {
        return close_case(context);
    }
    if let Some(phase) = stop_return_if_fault_recurs(context)? {
        return Ok(phase);
    }

    // Unreachable: this function runs only in this phase.
    let Phase::GivingBack { why, .. } = &context.case.phase else { return Err(RepairWait::Technician.into()) };
    let why = why.clone();
    adopt_original_homes(context);

    // The LED and the silence must delay nothing but the closing of the case, so their results are checked last.
    let led_result = switch_off_locate_leds(context);
    let silence = release_silence(context);
    if let Some(phase) = stop_return_for_later_fault(context)? {
        return Ok(phase);
    }

    // After `pitlane heal`, the turn is clearing noout already, without waiting for the node and its OSDs.
    if let Some((host, _)) = context.case.owed.noout.as_ref().filter(|_| context.case.may_ceph_heal) {
        return Err(FlagWait::NooutStillSet { host: host.clone() }.into());
    }

    if let CaseEnding::Retired { .. } = why {
        give_up_returns_to_node(context);
        try_abandon_locate_leds(context, "its node is retired");
        release_noout(context)?;
        bring_guests_back(context, health)?;
    } else {
        if context.case.owed.noout.is_some() {
            check_node_back(context)?;
            wait_for_clean_ceph(context)?;
        }
        let guests = ensure_node_takes_guests(context).and_then(|()| bring_guests_back(context, health));
        // No guest needs this step, so it follows the first migration, for which the phase's first turn lacks readings.
        let is_first_turn = context.case.phase.since() == context.view.now;
        if !(is_first_turn && guests.as_ref().is_err_and(Wait::needs_detailed_read)) {
            release_noout(context)?;
        }
        guests?;
    }

    led_result?;
    close_work_order(context, &format!("Closed: {why}."))?;
    silence?;
    close_case(context)
}

fn ensure_node_takes_guests(context: &mut CaseContext) -> Result<(), Wait> {
    check_node_back(context)?;
    ensure_rebooted_since_takeover(&context.case.node, context.view)?;
    if let Some(wait) = find_ha_guest_on_offline_node(context)? {
        start_stopped_guests_at_home(context)?;
        return Err(wait);
    }
    ensure_ha_failback_is_compatible(context)?;

    let storages = wait_for_ha_storages(context);
    // One of the stopped guests may serve the storage that is missing.
    if matches!(storages, Err(Wait::Target(_))) {
        start_stopped_guests_at_home(context)?;
    }
    storages
}

/// `health` says why the node may get no guest yet.
fn bring_guests_back(context: &mut CaseContext, health: Result<(), Wait>) -> Result<(), Wait> {
    leave_guests_if_chosen(context)?;
    leave_containers_if_chosen(context)?;
    if context.case.owed.maintenance.is_some() {
        health.clone()?;
        send_first_vm_home(context)?;
    }

    let maintenance = let_ha_guests_return(context);
    if maintenance.is_err() && !may_guests_precede_ha(context)? {
        return maintenance;
    }

    // Guests that are down are started while the node is checked.
    match return_guests(context) {
        Ok(()) => maintenance,
        Err(wait @ Wait::Drain(DrainWait::GuestsNotHome { .. })) => health.and(maintenance).and(Err(wait)),
        Err(wait) => health.and(Err(wait)),
    }
}

/// Whether guests outside HA may return while HA still shows the maintenance mode that it has been told to end.
fn may_guests_precede_ha(context: &CaseContext) -> Result<bool, Wait> {
    let node = &context.case.node;
    let ha = context.view.ha_status()?;
    let is_ending =
        ha.is_in_maintenance(node) && !ha.is_maintenance_requested(node) && !is_request_queued(context.view, node);
    Ok(ha.armed && is_ending && has_room_for_all_returns(context))
}

/// Ends HA maintenance. If the gate keeps it, the guests that were left stopped on the node do not wait for that.
fn let_ha_guests_return(context: &mut CaseContext) -> Result<(), Wait> {
    let Err(wait) = release_maintenance(context) else { return Ok(()) };
    if is_refusal_final(&wait) || matches!(wait, Wait::Guest(GuestWait::BackupRunning { .. })) {
        start_stopped_guests_at_home(context)?;
    } else if matches!(wait, Wait::Access(AccessWait::CannotSee { source: ReadingSource::Storages, .. })) {
        record_nodes_of_ha_guests(context)?;
    }
    Err(wait)
}

/// Only the recorded nodes are read in detail, and HA may have moved a guest since.
fn record_nodes_of_ha_guests(context: &mut CaseContext) -> Result<(), Wait> {
    let cluster = context.view.cluster()?;
    for (id, debt) in &mut context.case.owed.guests {
        let Some(guest) = cluster.guests.get(id) else { continue };
        if guest.ha && guest.node != debt.home && !debt.is_settled() {
            debt.at = GuestLocation::Away { node: guest.node.clone() };
        }
    }
    Ok(())
}

/// Stops the return if the node's fault fires again. If nothing has been released yet, the node goes straight back to
/// the technician; otherwise it needs a new verdict and a new drain.
fn stop_return_if_fault_recurs(context: &mut CaseContext) -> Result<Option<Phase>, Wait> {
    let Phase::GivingBack { why: CaseEnding::Returned | CaseEnding::RepairedInPlace, handover: Some(_), .. } =
        &context.case.phase
    else {
        return Ok(None);
    };

    let brief = context.view.first_brief_fault_after(&context.case, context.case.phase.since())?;
    let Some(fault) = context.view.first_blocking_fault(&context.case)?.or(brief).map(|fault| fault.key.clone()) else {
        return Ok(None);
    };

    let in_place = matches!(&context.case.phase, Phase::GivingBack { handover: Some(Handover::InPlace { .. }), .. });
    let all_held = is_nothing_given_back(context)?;
    context.record_event(ReturnEvent::ReturnStopped { fault: fault.clone() });

    // A person let Ceph rebalance (`pitlane heal`) while the node's OSDs were down. They are up again, so the next
    // repair needs noout again.
    if context.view.missing_osds(&context.case)?.is_empty() {
        context.case.may_ceph_heal = false;
    }

    let wanted = context.view.fault_policy(&context.case, &fault)?.respond.action;
    if in_place && wanted == FaultResponse::Drain {
        // The disk is repaired. This fault is about another part, and is not confirmed yet.
        if let Some(order) = &mut context.case.owed.work_order {
            order.record_reopening(&format!("{fault} fails"));
        }
        return Ok(Some(Phase::Confirming { since: context.view.now }));
    }

    let why = format!("{fault} fails again");
    if all_held {
        return Ok(return_to_technician(context, &why));
    }
    let phase = prepare_new_drain(context, &why)?;
    if let Some(order) = &mut context.case.owed.work_order {
        order.has_repair_failed = true;
    }
    Ok(Some(phase))
}

/// Returns the phase in which a node is judged again after some of its guests have come back. The work order is
/// reopened with `reason`.
pub(crate) fn prepare_new_drain(context: &mut CaseContext, reason: &str) -> Result<Phase, Wait> {
    let cluster = context.view.cluster()?;
    if let Some(order) = &mut context.case.owed.work_order {
        order.record_reopening(reason);
    }
    for (id, debt) in &mut context.case.owed.guests {
        let Some(guest) = cluster.guests.get(id) else { continue };
        debt.at = match &debt.at {
            same @ (GuestLocation::Stays { .. } | GuestLocation::ShutDown) => same.clone(),
            _ if guest.node == debt.home => GuestLocation::OnNode,
            coming @ GuestLocation::Returning { .. } => coming.clone(),
            _ => GuestLocation::Away { node: guest.node.clone() },
        };
    }
    context.case.owed.abort_before_giving_back = None;
    context.case.owed.was_undone_by_hand = false;
    Ok(Phase::new_preparing(context.view.now))
}

/// Whether the node, or the disk that was replaced in place, can go back to the technician without a new verdict.
pub(super) fn is_nothing_given_back(context: &CaseContext) -> Result<bool, Wait> {
    let in_place = matches!(&context.case.phase, Phase::GivingBack { handover: Some(Handover::InPlace { .. }), .. });
    if in_place { Ok(!was_flag_release_tried(context)) } else { is_still_drained(context) }
}

/// Whether the node is still drained: pitlane has not tried to release any flag, and no guest is on the node or
/// returning to it.
fn is_still_drained(context: &CaseContext) -> Result<bool, Wait> {
    let coming =
        context.case.owed.guests_to_return().any(|(_, debt)| matches!(debt.at, GuestLocation::Returning { .. }));
    // A recovery is restoring a guest onto the node.
    let is_recovery_target = expected_arrivals(RoomUser::Case, context.view)
        .iter()
        .any(|arrival| arrival.to == context.case.node && arrival.cause == ArrivalCause::RunningRecovery);
    Ok(!was_flag_release_tried(context)
        && !coming
        && !is_recovery_target
        && active_guests_on(context.view.cluster()?, &context.case.node).is_empty())
}

/// Whether ending HA maintenance or clearing noout has been tried.
fn was_flag_release_tried(context: &CaseContext) -> bool {
    context.was_tried_in_phase(&StepKey::Noout(OnOff::Off))
        || context.was_tried_in_phase(&StepKey::Maintenance(OnOff::Off))
}

/// Waits until all OSDs of the host are up and in and every PG is clean, for several seconds. In the first second after
/// an OSD returns everything looks clean, because peering has not started.
fn wait_for_clean_ceph(context: &mut CaseContext) -> Result<(), Wait> {
    let now = context.view.now;
    let checked = (|| {
        let down = context.view.missing_osds(&context.case)?;
        if !down.is_empty() {
            return Err(Wait::Ceph(CephWait::OsdsDown { osds: down }));
        }
        context.view.ensure_pgs_clean_for_return(&context.case)
    })();

    // Unreachable, like the missing debt below: the caller is in this phase, and owes noout.
    let Phase::GivingBack { clean_since, handover, .. } = &mut context.case.phase else { return Ok(()) };
    // Nobody has had the node, so no OSD has just returned. Meanwhile HA would go on moving guests away.
    if handover.is_none() {
        return checked;
    }
    match (checked, clean_since.filter(|since| context.view.is_cluster_watched_continuously_since(*since))) {
        (Err(wait), _) => {
            *clean_since = None;
            Err(wait)
        }
        (Ok(()), Some(since)) if age_at(now, since) >= context.view.rules.limits.clean_for.0 => Ok(()),
        (Ok(()), since) => {
            *clean_since = Some(since.unwrap_or(now));
            let (host, _) = context.case.owed.noout.clone().ok_or(MaintenanceWait::MaintenanceStillOn)?;
            Err(FlagWait::NooutStillSet { host }.into())
        }
    }
}

/// Makes a guest's original node its home again, if another case had moved it before this one found it.
fn adopt_original_homes(context: &mut CaseContext) {
    // If unknown, no guest returns either.
    let Ok(cluster) = context.view.cluster() else { return };

    for (id, debt) in &mut context.case.owed.guests {
        if debt.is_settled() || debt.at == GuestLocation::OnNode {
            continue;
        }
        let Some(home) = debt.first_home.take() else { continue };

        // A guest that this case has shut down is started here. The other case would take its stop for the owner's.
        let is_here = cluster.guests.get(id).is_some_and(|guest| guest.node == debt.home);
        if !(is_here && debt.at.is_shut_down_by_plan()) {
            debt.home = home;
        }
    }
}

/// Gives up returning guests to the retired node. Guests that made room on other nodes still return to those.
fn give_up_returns_to_node(context: &mut CaseContext) {
    let node = &context.case.node;
    let its_own = context.case.owed.guests_to_return().filter(|(_, debt)| &debt.home == node);
    let away: Vec<_> = its_own.map(|(id, debt)| (id, debt.name.clone())).collect();
    for (id, name) in away {
        let why = "its node is retired".to_owned();
        context.record_event(ReturnEvent::LeftThere { guest: id, name, why: why.clone() });
        if let Some(debt) = context.case.owed.guests.get_mut(&id) {
            debt.at = GuestLocation::Stays { node: None, why };
        }
    }
}

fn close_case(context: &mut CaseContext) -> Result<Phase, Wait> {
    // The callers have settled everything, so neither of the two fallbacks is expected.
    let Some(paid) = SettledProof::from_owed(&context.case.owed) else {
        return Err(RepairWait::WorkOrderPending.into());
    };
    let Phase::GivingBack { why, .. } = &context.case.phase else { return Err(RepairWait::WorkOrderPending.into()) };
    let ending = why.clone();
    ensure_no_return_has_failed(context)?;
    ensure_stopped_guests_are_off(context)?;
    wait_for_last_look(context)?;

    let took = whole_seconds(age_at(context.view.now, context.case.opened_at));
    context.record_event(CaseEvent::Closed {
        ending: ending.clone(),
        took,
        stay: context.case.owed.count_guests_not_returning_home(),
    });
    Ok(Phase::Closed { at: context.view.now, ending, paid })
}
