//! Guests go back only when their storages are active at home. A node that has just booted needs a moment for that, and a case that
//! was aborted has no proof that would have waited for it.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::Guest;
use pitlane_model::owed::GuestDebt;
use pitlane_model::time::age;
use pitlane_model::wait::Wait;

use super::guest::HOME_LOST;
use crate::ha::keeps_away;
use crate::placement::storages::{is_down, is_reporting};
use crate::turn::Turn;
use crate::way::Targets;

/// After half an hour it stops waiting, and the guest stays where it is.
///
/// # Errors
/// A storage of the guest is down at its home.
pub(super) fn wait_for_storages(
    turn: &Turn,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<(), Wait> {
    match age(turn.view.now, turn.case.phase.since()) < HOME_LOST {
        true => check_storages(turn, id, guest, debt),
        false => Ok(()),
    }
}

/// HA brings its guests back as soon as maintenance ends, and stops a container for it. So maintenance is kept.
///
/// # Errors
/// A storage of such a guest is down on the node.
pub fn wait_for_storages_of_ha(turn: &Turn) -> Result<(), Wait> {
    let node = &turn.case.node;
    if turn.case.owed.maintenance.is_none() || !turn.view.ha()?.maintenance_requested(node) {
        return Ok(());
    }
    let guests = &turn.view.cluster()?.guests;
    for (id, debt) in turn.case.owed.away().filter(|(_, debt)| debt.ha && &debt.home == node) {
        if let Some(guest) = guests.get(&id).filter(|guest| guest.ha && &guest.node != node)
            && !keeps_away(id, turn.view.ha_rules()?)
        {
            check_storages(turn, id, guest, debt)?;
        }
    }
    Ok(())
}

fn check_storages(turn: &Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Result<(), Wait> {
    let detail = match turn.view.guest(id) {
        Ok(detail) => detail,
        Err(unread) if unread.wants_a_deeper_look() => return Err(unread),
        // A guest that cannot be read holds up no other.
        Err(_) => return Ok(()),
    };
    let targets = Targets::of_return(id, guest, detail, Some(&turn.case.node), turn.view)?;
    let Some(home) = targets.offer(&debt.home).filter(|home| is_reporting(home.row)) else { return Ok(()) };
    match targets.needs().storages.iter().find(|storage| is_down(&home, storage)) {
        Some(storage) => {
            Err(Wait::StorageNotBack { node: debt.home.clone(), storage: (*storage).to_owned() })
        }
        None => Ok(()),
    }
}
