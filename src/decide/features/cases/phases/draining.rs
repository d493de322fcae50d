//! The phase in which the node is emptied: HA maintenance is set and the guests leave, while noout is set and
//! the Ceph manager fails over. It ends when the node is proved to be empty.

use pitlane_model::case::{Handover, Phase};
use pitlane_model::journal::{DiskEvent, DrainEvent, JournalEvent, PlanEvent, RepairEvent, WorkEvent};
use pitlane_model::observed::PowerState;
use pitlane_model::owed::GuestLocation;
use pitlane_model::proof::{DrainedProof, EmptyObservation};
use pitlane_model::rates::DrainTimes;
use pitlane_model::time::age_at;
use pitlane_model::wait::{AlarmWait, ApprovalWait, CephWait, DrainWait, HaWait, RepairWait, Wait};

use super::presence::detect_node_death;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::{
    MaintenanceProgress, check_budget_for_noout, check_ha_guests_still_fit, evacuate_guests, fail_over_mgr, hold_noout,
    hold_silence, is_every_choice_of_ha_safe, migrate_canary_and_make_room, record_guest_homes,
    record_ties_of_containers, request_ha_maintenance, request_moves_of_ha_containers, restart_guests_on_home_node,
    shut_down_ha_guests, track_migrations, wait_until_down_guests_reported, warn_on_work_order,
};
use crate::features::cases::in_place::clearance::ensure_disks_are_not_needed;
use crate::features::preflight::find_staged_network_changes;
use crate::gate::find_second_failure;
use crate::rules::cluster_needs::{
    check_drain_keeps_storages, ensure_drbd_is_read, is_unread_drbd_warning, obstacle_to_power_off,
};
use crate::rules::emptiness::confirm_node_is_empty;
use crate::rules::task_evidence::{is_task_evidence_complete, wait_for_unknown_targets};
use crate::view::Reading;

pub(super) fn run_draining_phase(context: &mut CaseContext) -> Result<Phase, Wait> {
    // An operator who let Ceph heal meant the node's earlier absence. The work that begins here needs noout again.
    context.case.may_ceph_heal = false;
    let next = advance_drain(context);

    // A guest outside the approved plan needs a new verdict and a new approval. The flags stay set meanwhile.
    if let Err(Wait::Approval(ApprovalWait::OutsideApproval { guest })) = &next {
        context.record_event(DrainEvent::PlanOutdated { guest: *guest });
        return Ok(Phase::new_preparing(context.view.now));
    }

    if let (Phase::Draining { empty, .. }, Err(wait)) = (&mut context.case.phase, &next)
        && !matches!(wait, Wait::Drain(DrainWait::EmptyNotConfirmed { .. } | DrainWait::MigrationTargetUnknown { .. }))
    {
        // The node must stay empty from its first observation on. So any other wait discards that observation.
        *empty = None;
    }

    // The silence comes last, so that an unresponsive Alertmanager delays nothing else. A disk repair on the running
    // node gets no silence, because "node down" would then be a real alarm.
    if let (Phase::Draining { clearance, .. }, Err(wait)) = (&context.case.phase, &next)
        && clearance.plan().in_place.is_empty()
        // During a second failure nothing new starts, and no alert is hidden.
        && !matches!(wait, Wait::Alarm(AlarmWait::SecondFailure { .. }))
        // A node that is not observed online may be down, and its alerts must then be heard, so let the silence expire.
        && context.view.cluster().is_known_and("the silence expires", |cluster| cluster.is_online(&context.case.node))
    {
        hold_silence(context);
    }

    next
}

fn advance_drain(context: &mut CaseContext) -> Result<Phase, Wait> {
    if let Some(died) = detect_node_death(context)? {
        return Ok(died);
    }

    let second = find_second_failure(&context.case, context.view)?;
    warn_on_work_order(context, second.as_ref());
    if let Some(wait) = second {
        // Running migrations finish despite the second failure, and their arrival is journaled.
        if context.ensure_not_observe_only().is_ok() {
            track_migrations(context)?;
            // The failed node may have been a container's target. The second failure is the more important wait.
            let _ = restart_guests_on_home_node(context);
        }
        return Err(wait);
    }

    context.ensure_not_observe_only()?;
    if matches!(&context.case.phase, Phase::Draining { clearance, .. } if !clearance.plan().in_place.is_empty()) {
        return hand_over_disks_without_drain(context);
    }

    record_guest_homes(context)?;
    track_migrations(context)?;
    stop_drain_timer_if_all_have_left(context)?;
    record_ties_of_containers(context);
    if let Phase::Draining { clearance, .. } = &context.case.phase {
        context.case.is_unread_drbd_accepted = clearance.plan().warnings.iter().any(is_unread_drbd_warning);
        let stopping = clearance.plan().stops.keys().copied().collect();
        check_drain_keeps_storages(&context.case.node, &stopping, context.view)?;
    }

    if has_moves_before_setting_flags(context) {
        start_drain_timer(context);
    }
    migrate_canary_and_make_room(context)?;
    request_moves_of_ha_containers(context)?;
    check_ha_guests_still_fit(context)?;
    shut_down_ha_guests(context)?;

    let maintenance = request_ha_maintenance(context)?;
    check_budget_for_noout(context)?;
    let evacuation = evacuate_beside_ha(context, maintenance);
    // Only the hand-over needs these two, so their steps follow the migrations, and their waits hold up no guest.
    let noout = hold_noout(context);
    let manager = fail_over_mgr(context);
    evacuation?;
    maintenance.ensure_in_effect()?;
    noout?;
    manager?;

    if let Some(wait) = obstacle_to_power_off(&context.case.node, context.view)? {
        return Err(wait);
    }
    wait_until_down_guests_reported(context)?;
    ensure_no_ha_guest_is_in_error(context)?;
    ensure_drbd_is_read(&context.case, context.view)?;

    let proof = prove_node_is_empty(context)?;

    let node = context.case.node.clone();
    context.record_event(DrainEvent::NodeEmpty { node: node.clone(), has_task_evidence: proof.has_task_evidence() });
    if let Some(timer) = context.case.drain_timer.as_mut() {
        timer.until = timer.until.into_iter().chain([proof.empty_since()]).min();
        timer.total_secs = Some(age_at(context.view.now, context.case.phase.since()).as_secs());
        let took = *timer;
        // Journal the drain's duration only if it had a forecast. A plan without guests to move has none.
        if took.planned.is_some() {
            context.record_event(DrainEvent::DrainTimed { node: node.clone(), took });
        }
    }

    context.case.phase = context.handed_over_phase(Handover::Drained { proof }, None);
    if let Some(wait) = find_staged_network_changes(&node, context.view) {
        context.record_event(PlanEvent::Warned { wait });
    }
    context.record_event(if context.case.active_helper_work().is_some() {
        JournalEvent::Work(WorkEvent::HandedToHelper { node })
    } else {
        JournalEvent::Repair(RepairEvent::HandedOver { node })
    });
    Ok(context.case.phase.clone())
}

/// Moves the guests outside HA. They wait until HA has chosen its targets only if they could spoil its choice.
fn evacuate_beside_ha(context: &mut CaseContext, maintenance: MaintenanceProgress) -> Result<(), Wait> {
    let ha_has_chosen = if has_running_ha_guest(context)? { maintenance.ensure_in_effect() } else { Ok(()) };
    if ha_has_chosen.is_err()
        && !is_every_choice_of_ha_safe(context).is_known_and("HA chooses first", |is_safe| is_safe)
    {
        return ha_has_chosen;
    }

    start_drain_timer(context);
    match evacuate_guests(context, ha_has_chosen.is_ok()) {
        // HA's guests stay until maintenance mode is in effect, so that is the reason to show.
        Err(wait @ Wait::Drain(DrainWait::GuestsStillOnNode { .. })) => ha_has_chosen.and(Err(wait)),
        other => other,
    }
}

/// A guest in HA's state `error` keeps the node from counting as empty even if it is off, and only a person ends that
/// state.
fn ensure_no_ha_guest_is_in_error(context: &CaseContext) -> Result<(), Wait> {
    let mut services = context.view.ha_status()?.services.iter();
    match services.find(|(_, service)| service.node == context.case.node && service.state == "error") {
        Some((guest, service)) => Err(HaWait::HaGuestInError { guest: *guest, state: service.state.clone() }.into()),
        None => Ok(()),
    }
}

/// Whether some guests move before any flag is set: the trial guest (canary), guests that make room, or HA's containers.
fn has_moves_before_setting_flags(context: &CaseContext) -> bool {
    let Phase::Draining { clearance, .. } = &context.case.phase else { return false };
    let plan = clearance.plan();
    // Only the move of another node's guest names its source.
    plan.canary.is_some() || !plan.ha_requests.is_empty() || plan.moves.iter().any(|m| m.from.is_some())
}

fn has_running_ha_guest(context: &CaseContext) -> Result<bool, Wait> {
    let mut guests = context.view.cluster()?.guests_on(&context.case.node);
    Ok(guests.any(|(_, guest)| guest.ha && guest.power != PowerState::Stopped))
}

/// Starts timing the drain when guests begin to leave, so that planned and actual time have the same start. A new plan
/// restarts the timer.
fn start_drain_timer(context: &mut CaseContext) {
    let Phase::Draining { since, clearance, .. } = &context.case.phase else { return };
    // A timer that is older than this phase belongs to an earlier plan.
    if context.case.drain_timer.is_none_or(|timer| timer.since < *since) {
        let planned = clearance.plan().forecast;
        context.case.drain_timer = Some(DrainTimes::starting_at(context.view.now, planned));
    }
}

/// A guest that hangs on its target delays the hand-over, which is no time of moving.
fn stop_drain_timer_if_all_have_left(context: &mut CaseContext) -> Result<(), Wait> {
    let case = &mut context.case;
    let runs_on_node =
        context.view.cluster()?.guests_on(&case.node).any(|(_, guest)| guest.power != PowerState::Stopped);
    let is_leaving = case.owed.guests.values().any(|debt| matches!(debt.at, GuestLocation::Leaving { .. }));
    if let Some(timer) = &mut case.drain_timer {
        timer.until = if runs_on_node || is_leaving { None } else { timer.until.or(Some(context.view.now)) };
    }
    Ok(())
}

/// Hands disks over without moving guests: sets noout, and asks Ceph once more whether their OSDs may stop.
fn hand_over_disks_without_drain(context: &mut CaseContext) -> Result<Phase, Wait> {
    hold_noout(context)?;
    let node = context.case.node.clone();
    // Unreachable: the caller has matched this phase.
    let Phase::Draining { clearance, .. } = &context.case.phase else { return Err(RepairWait::Technician.into()) };
    let osds = clearance.plan().in_place.clone();
    ensure_disks_are_not_needed(&context.case, &osds, context.view)?;
    let host = context.view.crush_host(&node)?.ok_or_else(|| CephWait::HostUnknown { node: node.clone() })?;
    let host_osds_at_handover = context.view.ceph_status()?.osds_on_host(host).map(|(id, _)| *id).collect();
    context.record_event(DiskEvent::HandedOverInPlace { node, osds: osds.iter().copied().collect() });
    Ok(context.handed_over_phase(Handover::InPlace { osds, host_osds_at_handover }, None))
}

/// One observation is enough if the cluster's tasks show that no guest is on its way. Otherwise it takes two.
fn prove_node_is_empty(context: &mut CaseContext) -> Result<DrainedProof, Wait> {
    let current = confirm_node_is_empty(&context.case.node, context.view)?;
    let first = keep_first_empty_observation(context, &current);
    let since = first.at;
    wait_for_unknown_targets(&context.case.node, since, context.view)?;

    let proof = if is_task_evidence_complete(&context.case.node, context.view)? {
        DrainedProof::from_task_evidence(first, current)
    } else if age_at(current.at, since) >= context.view.rules.limits.empty_apart.0 {
        DrainedProof::from_observations(first, current)
    } else {
        None
    };
    proof.ok_or_else(|| DrainWait::EmptyNotConfirmed { since }.into())
}

/// Returns the first observation of the empty node, which is `current` if there is none yet. It is stored in the case,
/// so even a process that restarts every few seconds makes progress.
fn keep_first_empty_observation(context: &mut CaseContext, current: &EmptyObservation) -> EmptyObservation {
    // Unreachable: only the draining phase calls this.
    let Phase::Draining { empty, .. } = &mut context.case.phase else { return current.clone() };

    // An observation dated in the future predates a clock correction.
    let first = empty.take().filter(|first| first.at <= current.at).unwrap_or_else(|| current.clone());
    *empty = Some(first.clone());
    first
}
