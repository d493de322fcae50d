//! Guests that left: have they arrived, have they come back, do they run?

use pitlane_model::case::Phase;
use pitlane_model::ids::GuestId;
use pitlane_model::note::Noted;
use pitlane_model::observed::Guest;
use pitlane_model::owed::{GuestDebt, Whereabouts};
use pitlane_model::time::age;
use pitlane_model::wait::Wait;

use super::guest::{MOVE_SETTLES, set, settled};
use super::{alike, home, ill, missing, rise, tries};
use crate::faults::whole_seconds;
use crate::turn::Turn;

/// Guests that we owe a way home and that are no longer on the node: have they arrived?
pub fn follow(turn: &mut Turn) -> Result<(), Wait> {
    let cluster = turn.view.cluster()?;
    let owed: Vec<(GuestId, GuestDebt)> =
        turn.case.owed.guests.iter().map(|(id, d)| (*id, d.clone())).collect();
    for (id, debt) in owed {
        let Some(guest) = cluster.guests.get(&id) else {
            // Nothing waits for a guest that is not listed; whether it is gone is settled before it has to be home.
            if !debt.paid() {
                let _ = missing::look(turn, id);
            }
            continue;
        };
        missing::listed(turn, id);
        alike::remember(turn, id);
        if guest.node == debt.home {
            if matches!(debt.at, Whereabouts::Away { .. } | Whereabouts::Returning { .. }) {
                // A guest that we brought back ourselves has its journal entry from then.
                if !tries::of(turn, id).is_some_and(|tries| tries.given_up) {
                    turn.note(Noted::CameBack { guest: id, name: debt.name });
                }
                set(turn, id, Whereabouts::Aboard);
            }
            continue;
        }
        // It was on its way home when the return stopped, and did not get there.
        if let Whereabouts::Returning { since, .. } = &debt.at
            && age(turn.view.now, *since) >= MOVE_SETTLES
            && arrived(turn, id, guest)
        {
            set(turn, id, Whereabouts::Away { node: guest.node.clone() });
        }
        note_arrival(turn, id, guest, &debt);
        // The drain does not wait for it: `ill::observe` notifies people.
        let _ = ill::awake(turn, id, guest);
        rise::where_it_went(turn, id, guest, &debt);
    }
    Ok(())
}

/// Moves that are under way end although pitlane is paused or the drain is called off. This takes no step, and journals each arrival
/// when it happens: the report counts a guest as locked or restarting until then.
pub fn observe(turn: &mut Turn, paused: bool) {
    let Ok(cluster) = turn.view.cluster() else { return };
    let draining = matches!(turn.case.phase, Phase::Draining { .. });
    let giving_back = matches!(turn.case.phase, Phase::GivingBack { .. });
    if !(giving_back || draining && paused) {
        return;
    }
    for (id, debt) in turn.case.owed.guests.clone() {
        let Some(guest) = cluster.guests.get(&id) else { continue };
        match (&debt.at, guest.node == debt.home) {
            (Whereabouts::Leaving { to: Some(_), .. }, false) => note_arrival(turn, id, guest, &debt),
            (_, false) if draining => note_arrival(turn, id, guest, &debt),
            (Whereabouts::Returning { .. }, true) if giving_back && paused => {
                home::observe(turn, id, guest, &debt)
            }
            _ => {}
        }
    }
}

/// For a guest that is listed on another node than its home.
fn note_arrival(turn: &mut Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    let arrived = match &debt.at {
        Whereabouts::Leaving { since, .. } if arrived(turn, id, guest) => Some(age(turn.view.now, *since)),
        // HA was faster than our look; its move began with the maintenance.
        Whereabouts::Aboard if arrived(turn, id, guest) => {
            let since =
                turn.case.owed.maintenance.as_ref().map_or(turn.case.phase.since(), |debt| debt.since);
            Some(age(turn.view.now, since))
        }
        _ => None,
    };
    if let Some(took) = arrived {
        let (name, to) = (debt.name.clone(), guest.node.clone());
        turn.note(match &debt.at {
            Whereabouts::Aboard if !debt.ha => Noted::MovedByOthers { guest: id, name, node: to.clone() },
            _ => Noted::Arrived { guest: id, name, node: to.clone(), took: whole_seconds(took) },
        });
        set(turn, id, Whereabouts::Away { node: to });
    }
}

/// On another node, unlocked, and for HA's guests also in HA's own words: a task's OK is no arrival.
fn arrived(turn: &Turn, id: GuestId, guest: &Guest) -> bool {
    let ha_agrees = turn.view.ha().is_ok_and(|ha| {
        ha.services.get(&id).is_none_or(|s| {
            s.node == guest.node
                && !s.command
                && !matches!(s.state.as_str(), "migrate" | "relocate" | "recovery")
        })
    });
    // On a machine that is dead it is nowhere.
    let lives = turn.view.cluster().is_ok_and(|cluster| cluster.online(&guest.node));
    settled(guest) && ha_agrees && lives
}
