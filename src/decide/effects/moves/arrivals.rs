//! Tracks the guests that left the node: whether they have arrived, have come back, and are running.

use pitlane_model::case::Phase;
use pitlane_model::ids::GuestId;
use pitlane_model::journal::JournalEvent;
use pitlane_model::observed::Guest;
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::time::age_at;
use pitlane_model::wait::Wait;

use super::guest::{MOVE_SETTLE_TIME, is_unlocked, set_location};
use super::{missing_guests, move_retries};
use crate::effects::guest_health::{self, restart};
use crate::effects::return_home::{self, cpu_compatibility};
use crate::faults::whole_seconds;
use crate::turn::CaseContext;

/// Updates the location of each guest that the case has to return, and journals its arrival.
pub(crate) fn track_migrations(turn: &mut CaseContext) -> Result<(), Wait> {
    let cluster = turn.view.cluster()?;
    let owed: Vec<(GuestId, GuestDebt)> = turn.case.owed.guests.iter().map(|(id, d)| (*id, d.clone())).collect();
    for (id, debt) in owed {
        let Some(guest) = cluster.guests.get(&id) else {
            // Do not wait for an unlisted guest. Whether it was deleted is determined before it has to return.
            if !debt.is_settled() {
                let _ = missing_guests::track_missing_guest(turn, id);
            }
            continue;
        };
        missing_guests::reset_missing_count(turn, id);
        cpu_compatibility::record_return_conditions(turn, id);
        if guest.node == debt.home {
            if matches!(debt.at, GuestLocation::Away { .. } | GuestLocation::Returning { .. }) {
                // If pitlane itself brought the guest back, that is already in the journal.
                if !move_retries::failed_moves(turn, id).is_some_and(|tries| tries.given_up) {
                    turn.record_event(JournalEvent::GuestBackOnNode { guest: id, name: debt.name });
                }
                set_location(turn, id, GuestLocation::OnNode);
            }
            continue;
        }
        // The guest was returning when the return was stopped, and did not reach its home node.
        if let GuestLocation::Returning { since, .. } = &debt.at
            && age_at(turn.view.now, *since) >= MOVE_SETTLE_TIME
            && has_arrived(turn, id, guest)
        {
            set_location(turn, id, GuestLocation::Away { node: guest.node.clone() });
        }
        record_arrival(turn, id, guest, &debt);
        // The drain does not wait for a frozen guest; the guest health check notifies operators.
        let _ = guest_health::resume_if_frozen(turn, id, guest);
        restart::restart_on_target(turn, id, guest, &debt);
    }
    Ok(())
}

/// Journals arrivals while pitlane is paused or the drain is cancelled, because running migrations still finish. It
/// takes no step. The report counts a guest as locked or restarting until its arrival is journaled.
pub(crate) fn observe_arrivals(turn: &mut CaseContext, paused: bool) {
    let Ok(cluster) = turn.view.cluster() else { return };
    let draining = matches!(turn.case.phase, Phase::Draining { .. });
    let giving_back = matches!(turn.case.phase, Phase::GivingBack { .. });
    if !(giving_back || draining && paused) {
        return;
    }
    for (id, debt) in turn.case.owed.guests.clone() {
        let Some(guest) = cluster.guests.get(&id) else { continue };
        match (&debt.at, guest.node == debt.home) {
            (GuestLocation::Leaving { to: Some(_), .. }, false) => record_arrival(turn, id, guest, &debt),
            (_, false) if draining => record_arrival(turn, id, guest, &debt),
            (GuestLocation::Returning { .. }, true) if giving_back && paused => {
                return_home::observe_return(turn, id, guest, &debt)
            }
            _ => {}
        }
    }
}

/// Records the arrival of a guest that is listed on a node other than its home node.
fn record_arrival(turn: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    let arrived = match &debt.at {
        GuestLocation::Leaving { since, .. } if has_arrived(turn, id, guest) => Some(age_at(turn.view.now, *since)),
        // HA moved the guest before a turn saw it leave, so the move is timed from the start of maintenance.
        GuestLocation::OnNode if has_arrived(turn, id, guest) => {
            let since = turn.case.owed.maintenance.as_ref().map_or(turn.case.phase.since(), |debt| debt.since);
            Some(age_at(turn.view.now, since))
        }
        _ => None,
    };
    if let Some(took) = arrived {
        let (name, to) = (debt.name.clone(), guest.node.clone());
        turn.record_event(match &debt.at {
            GuestLocation::OnNode if !debt.ha => JournalEvent::MovedByOthers { guest: id, name, node: to.clone() },
            _ => JournalEvent::GuestArrived { guest: id, name, node: to.clone(), took: whole_seconds(took) },
        });
        set_location(turn, id, GuestLocation::Away { node: to });
    }
}

/// Whether the guest is unlocked on an online node, and HA agrees if it manages the guest. A task that ended with OK
/// does not prove arrival.
fn has_arrived(turn: &CaseContext, id: GuestId, guest: &Guest) -> bool {
    let ha_agrees = turn.view.ha_status().is_ok_and(|ha| {
        ha.services.get(&id).is_none_or(|s| {
            s.node == guest.node && !s.command && !matches!(s.state.as_str(), "migrate" | "relocate" | "recovery")
        })
    });
    // A guest that is listed on an offline node has not arrived.
    let is_online = turn.view.cluster().is_ok_and(|cluster| cluster.is_online(&guest.node));
    is_unlocked(guest) && ha_agrees && is_online
}
