//! The phase in which everything is restored: noout is cleared once the OSDs are up and clean, then HA maintenance
//! ends, the guests return and the work order is closed. Success, abort and false alarm all end through this phase.

use pitlane_model::case::{CaseEnding, Handover, Phase};
use pitlane_model::journal::JournalEvent;
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::proof::SettledProof;
use pitlane_model::rules::FaultResponse;
use pitlane_model::step::OnOff;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::Wait;

use super::presence;
use super::proving::return_to_technician;
use crate::effects::{
    abandon_locate_leds, check_ha_failback, close_work_order, release_maintenance, release_noout, release_silence,
    return_guests, switch_off_locate_leds, wait_for_ha_storages,
};
use crate::emptiness;
use crate::turn::CaseContext;

pub(super) fn run_giving_back(turn: &mut CaseContext) -> Result<Phase, Wait> {
    if turn.case.owed.is_settled() {
        return close_case(turn);
    }
    if let Some(phase) = stop_return_on_relapse(turn)? {
        return Ok(phase);
    }
    let Phase::GivingBack { why, .. } = &turn.case.phase else { return Err(Wait::Technician) };
    let why = why.clone();
    adopt_original_homes(turn);
    // Only closing the case waits for the LED and the silence, so their results are checked last.
    let led_result = switch_off_locate_leds(turn);
    let silence = release_silence(turn);
    if let CaseEnding::Retired { .. } = why {
        give_up_returns_to_node(turn);
        abandon_locate_leds(turn, "its node is retired");
        release_noout(turn)?;
    } else {
        if turn.case.owed.noout.is_some() {
            if !turn.case.heal {
                presence::check_node_back(turn)?;
                wait_for_clean_ceph(turn)?;
            }
            release_noout(turn)?;
        }
        presence::check_node_back(turn)?;
        check_ha_failback(turn)?;
        wait_for_ha_storages(turn)?;
    }
    release_maintenance(turn)?;
    return_guests(turn)?;
    led_result?;
    close_work_order(turn, &format!("Closed: {why}."))?;
    silence?;
    close_case(turn)
}

/// Stops the return if the node's fault fires again. If nothing has been released yet, the node goes straight back to
/// the technician; otherwise it needs a new verdict and a new drain.
fn stop_return_on_relapse(turn: &mut CaseContext) -> Result<Option<Phase>, Wait> {
    let Phase::GivingBack { why: CaseEnding::Returned | CaseEnding::RepairedInPlace, handover: Some(_), .. } =
        &turn.case.phase
    else {
        return Ok(None);
    };
    let Some(fault) = turn.view.first_blocking_fault(&turn.case)?.map(|fault| fault.key.clone()) else {
        return Ok(None);
    };
    let in_place = matches!(&turn.case.phase, Phase::GivingBack { handover: Some(Handover::InPlace { .. }), .. });
    let all_held = if in_place { !was_release_tried(turn) } else { is_still_drained(turn)? };
    turn.record_event(JournalEvent::ReturnStopped { fault: fault.clone() });
    // Healing was requested while the node's OSDs were down. They are up again, so the next repair needs noout again.
    if turn.view.missing_osds(&turn.case)?.is_empty() {
        turn.case.heal = false;
    }
    let wanted = turn.view.fault_policy(&turn.case, &fault)?.respond.action;
    if in_place && wanted == FaultResponse::Drain {
        // The disk is repaired. This fault is about another part, and is not confirmed yet.
        if let Some(order) = &mut turn.case.owed.work_order {
            order.record_reopening(&format!("{fault} fails"));
        }
        return Ok(Some(Phase::Confirming { since: turn.view.now }));
    }
    let why = format!("{fault} fails again");
    if all_held {
        return Ok(return_to_technician(turn, &why));
    }
    if let Some(order) = &mut turn.case.owed.work_order {
        order.record_reopening(&why);
    }
    let cluster = turn.view.cluster()?;
    for (id, debt) in &mut turn.case.owed.guests {
        let Some(guest) = cluster.guests.get(id) else { continue };
        debt.at = match &debt.at {
            same @ (GuestLocation::Stays { .. } | GuestLocation::ShutDown) => same.clone(),
            _ if guest.node == debt.home => GuestLocation::OnNode,
            coming @ GuestLocation::Returning { .. } => coming.clone(),
            _ => GuestLocation::Away { node: guest.node.clone() },
        };
    }
    Ok(Some(Phase::new_preparing(turn.view.now)))
}

/// Whether no release of a flag has been tried, and no guest is on the node or returning to it.
fn is_still_drained(turn: &CaseContext) -> Result<bool, Wait> {
    let coming = turn.case.owed.guests_to_return().any(|(_, debt)| matches!(debt.at, GuestLocation::Returning { .. }));
    Ok(!was_release_tried(turn)
        && !coming
        && emptiness::active_guests_on(turn.view.cluster()?, &turn.case.node).is_empty())
}

/// Whether ending HA maintenance or clearing noout has been tried.
fn was_release_tried(turn: &CaseContext) -> bool {
    turn.was_tried_in_phase(&StepKey::Noout(OnOff::Off)) || turn.was_tried_in_phase(&StepKey::Maintenance(OnOff::Off))
}

/// Waits until all OSDs of the host are up and in and every PG is clean, for several seconds. In the first second after
/// an OSD returns everything looks clean, because peering has not started.
fn wait_for_clean_ceph(turn: &mut CaseContext) -> Result<(), Wait> {
    let now = turn.view.now;
    let checked = (|| {
        let down = turn.view.missing_osds(&turn.case)?;
        if !down.is_empty() {
            return Err(Wait::OsdsDown { osds: down });
        }
        turn.view.ensure_pgs_clean_for_node(&turn.case.node)
    })();
    let Phase::GivingBack { clean_since, .. } = &mut turn.case.phase else { return Ok(()) };
    match (checked, clean_since.filter(|since| turn.view.is_watched_since(*since))) {
        (Err(wait), _) => {
            *clean_since = None;
            Err(wait)
        }
        (Ok(()), Some(since)) if age_at(now, since) >= turn.view.rules.limits.clean_for.0 => Ok(()),
        (Ok(()), since) => {
            *clean_since = Some(since.unwrap_or(now));
            let (host, _) = turn.case.owed.noout.clone().ok_or(Wait::MaintenanceStillOn)?;
            Err(Wait::NooutStillSet { host })
        }
    }
}

/// Makes a guest's original node its home again, if another case had moved it before this one found it.
fn adopt_original_homes(turn: &mut CaseContext) {
    let left = |debt: &&mut GuestDebt| !debt.is_settled() && debt.at != GuestLocation::OnNode;
    for debt in turn.case.owed.guests.values_mut().filter(left) {
        if let Some(home) = debt.first_home.take() {
            debt.home = home;
        }
    }
}

/// Gives up returning guests to the retired node. Guests that made room on other nodes still return to those.
fn give_up_returns_to_node(turn: &mut CaseContext) {
    let node = &turn.case.node;
    let its_own = turn.case.owed.guests_to_return().filter(|(_, debt)| &debt.home == node);
    let away: Vec<_> = its_own.map(|(id, debt)| (id, debt.name.clone())).collect();
    for (id, name) in away {
        let why = "its node is retired".to_owned();
        turn.record_event(JournalEvent::StaysAway { guest: id, name, why: why.clone() });
        if let Some(debt) = turn.case.owed.guests.get_mut(&id) {
            debt.at = GuestLocation::Stays { node: None, why };
        }
    }
}

fn close_case(turn: &mut CaseContext) -> Result<Phase, Wait> {
    let Some(paid) = SettledProof::from_owed(&turn.case.owed) else { return Err(Wait::WorkOrderPending) };
    let Phase::GivingBack { why, .. } = &turn.case.phase else { return Err(Wait::WorkOrderPending) };
    let ending = why.clone();
    let took = crate::faults::whole_seconds(age_at(turn.view.now, turn.case.opened_at));
    turn.record_event(JournalEvent::Closed {
        ending: ending.clone(),
        took,
        stay: turn.case.owed.count_staying_guests(),
    });
    Ok(Phase::Closed { at: turn.view.now, ending, paid })
}
