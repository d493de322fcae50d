//! The phase in which the node is emptied: the Ceph manager fails over, HA maintenance and noout are set, and the
//! guests leave. It ends when the node has been observed empty twice.

use pitlane_model::case::{Handover, Phase};
use pitlane_model::journal::JournalEvent;
use pitlane_model::proof::{DrainedProof, EmptyObservation};
use pitlane_model::rates::DrainTimes;
use pitlane_model::time::age_at;
use pitlane_model::wait::Wait;

use super::presence::detect_node_death;
use super::second_failure;
use crate::cluster_needs::{obstacle_to_power_off, served_storage};
use crate::effects::{
    check_down_guests_reported, check_ha_guests_still_fit, evacuate_guests, fail_over_mgr, hold_maintenance,
    hold_noout, hold_silence, migrate_canary_and_make_room, record_guest_homes, track_migrations, warn_on_work_order,
};
use crate::emptiness;
use crate::turn::CaseContext;

pub(super) fn run_draining(turn: &mut CaseContext) -> Result<Phase, Wait> {
    let next = advance_drain(turn);
    // A guest outside the approved plan needs a new verdict and a new approval. The flags stay set meanwhile.
    if let Err(Wait::OutsideApproval { guest }) = &next {
        turn.record_event(JournalEvent::PlanOutdated { guest: *guest });
        return Ok(Phase::new_preparing(turn.view.now));
    }
    if let (Phase::Draining { empty, .. }, Err(wait)) = (&mut turn.case.phase, &next)
        && !matches!(wait, Wait::EmptyNotConfirmed { .. })
    {
        // Any other wait discards the first empty observation, because the node must stay empty between the two.
        *empty = None;
    }
    // The silence comes last, so that an unresponsive Alertmanager delays nothing else. A service in place gets none:
    // its node keeps running, so "node down" would be a real alarm.
    if let (Phase::Draining { clearance, .. }, Err(wait)) = (&turn.case.phase, &next)
        && clearance.plan().in_place.is_empty()
        && !matches!(wait, Wait::SecondFailure { .. })
        // A node that is not observed online may be down, and its alerts must then be heard, so let the silence expire.
        && turn.view.cluster().is_ok_and(|cluster| cluster.is_online(&turn.case.node))
    {
        hold_silence(turn);
    }
    next
}

fn advance_drain(turn: &mut CaseContext) -> Result<Phase, Wait> {
    if let Some(died) = detect_node_death(turn)? {
        return Ok(died);
    }
    let second = second_failure::find_second_failure(&turn.case, turn.view)?;
    warn_on_work_order(turn, second.as_ref());
    if let Some(wait) = second {
        // Running migrations finish despite the second failure, and their arrival is journaled.
        if turn.ensure_not_observe_only().is_ok() {
            track_migrations(turn)?;
        }
        return Err(wait);
    }
    turn.ensure_not_observe_only()?;
    if matches!(&turn.case.phase, Phase::Draining { clearance, .. } if !clearance.plan().in_place.is_empty()) {
        return hand_over_in_place(turn);
    }
    record_guest_homes(turn)?;
    track_migrations(turn)?;
    if let Phase::Draining { clearance, .. } = &turn.case.phase {
        let stopping = clearance.plan().stops.keys().copied().collect();
        served_storage::check_leaving(&turn.case.node, &stopping, turn.view)?;
    }
    if has_early_moves(turn) {
        start_drain_timer(turn);
    }
    migrate_canary_and_make_room(turn)?;
    check_ha_guests_still_fit(turn)?;
    fail_over_mgr(turn)?;
    hold_maintenance(turn)?;
    hold_noout(turn)?;
    start_drain_timer(turn);
    evacuate_guests(turn)?;
    if let Some(wait) = obstacle_to_power_off(&turn.case.node, turn.view)? {
        return Err(wait);
    }
    check_down_guests_reported(turn)?;
    let second = emptiness::observe_empty(&turn.case.node, turn.view)?;
    let first = confirm_first_empty_read(turn, &second)?;
    let emptied = first.at;
    let proof =
        DrainedProof::from_observations(first, second).ok_or(Wait::EmptyNotConfirmed { since: turn.view.now })?;
    let node = turn.case.node.clone();
    turn.record_event(JournalEvent::NodeEmpty { node: node.clone() });
    if let Some(took) = turn.case.took.as_mut() {
        took.until = Some(emptied);
        took.total_secs = Some(age_at(turn.view.now, turn.case.phase.since()).as_secs());
        let took = *took;
        // A plan without a forecast had no guest to move.
        if took.planned.is_some() {
            turn.record_event(JournalEvent::DrainTimed { node: node.clone(), took });
        }
    }
    turn.case.phase = turn.handed_over_phase(Handover::Drained { proof }, None);
    turn.record_event(if turn.case.active_helper_work().is_some() {
        JournalEvent::HandedToHelper { node }
    } else {
        JournalEvent::HandedOver { node }
    });
    Ok(turn.case.phase.clone())
}

/// Whether some guests move before any flag is set: the canary, or guests that make room.
fn has_early_moves(turn: &CaseContext) -> bool {
    let Phase::Draining { clearance, .. } = &turn.case.phase else { return false };
    let plan = clearance.plan();
    plan.canary.is_some() || plan.moves.iter().any(|m| m.from.is_some())
}

/// Starts timing the drain when guests begin to leave, so that planned and actual time have the same start. A new plan
/// restarts the timer.
fn start_drain_timer(turn: &mut CaseContext) {
    let Phase::Draining { since, clearance, .. } = &turn.case.phase else { return };
    if turn.case.took.is_none_or(|took| took.since < *since) {
        let planned = clearance.plan().forecast;
        turn.case.took = Some(DrainTimes { since: turn.view.now, until: None, planned, total_secs: None });
    }
}

/// Hands disks over without moving guests: sets noout, and asks Ceph once more whether their OSDs may stop.
fn hand_over_in_place(turn: &mut CaseContext) -> Result<Phase, Wait> {
    hold_noout(turn)?;
    let node = turn.case.node.clone();
    let Phase::Draining { clearance, .. } = &turn.case.phase else { return Err(Wait::Technician) };
    let osds = clearance.plan().in_place.clone();
    let answer = turn.view.osds_ok_to_stop(&node, &osds)?;
    if !answer.ok {
        return Err(Wait::DisksNeeded { osds: osds.into_iter().collect(), bad_pgs: answer.bad_pgs });
    }
    let host = turn.view.crush_host(&node)?.ok_or_else(|| Wait::HostUnknown { node: node.clone() })?;
    let beside = turn.view.ceph_status()?.osds_on_host(host).map(|(id, _)| *id).collect();
    turn.record_event(JournalEvent::HandedOverInPlace { node, osds: osds.iter().copied().collect() });
    Ok(turn.handed_over_phase(Handover::InPlace { osds, beside }, None))
}

/// Returns the first empty observation if it is old enough, and records `now` as the first if there is none. It is
/// stored in the case, so even a process that restarts every few seconds makes progress.
fn confirm_first_empty_read(turn: &mut CaseContext, now: &EmptyObservation) -> Result<EmptyObservation, Wait> {
    let apart = turn.view.rules.limits.empty_apart.0;
    let Phase::Draining { empty, .. } = &mut turn.case.phase else { return Ok(now.clone()) };
    match empty {
        Some(first) if age_at(now.at, first.at) >= apart => Ok(first.clone()),
        // An observation dated in the future predates a clock correction, and is replaced below.
        Some(first) if first.at <= now.at => Err(Wait::EmptyNotConfirmed { since: first.at }),
        _ => {
            *empty = Some(now.clone());
            Err(Wait::EmptyNotConfirmed { since: now.at })
        }
    }
}
