//! Guests that are owed and that the cluster's list does not have: are they gone?
//!
//! Lists may lack guests without an error: without a right, from a member that lags, in the moment of a move. So no guest is
//! forgotten on one look. A guest is gone if no online member has it in its own list, look after look, for a minute, seen by a
//! token that would see the guest. Anything else in between, and it is counted anew.

use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::note::Noted;
use pitlane_model::owed::{Missing, Whereabouts};
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::time::age;
use pitlane_model::wait::{Source, Wait};

use super::guest::set;
use crate::turn::Turn;

/// Longer than a move's last moments, a member's lag of some seconds and a row that comes back after a restart of its daemon.
const MISSING_FOR: Duration = Duration::from_secs(60);
/// Looks that say so, each asked of every member.
const LOOKS_MIN: u32 = 4;

/// It is listed: whatever was counted before is void.
pub fn listed(turn: &mut Turn, id: GuestId) {
    if let Some(debt) = turn.case.owed.guests.get_mut(&id) {
        debt.missing = None;
    }
}

/// Looks once more at one that is not listed, and forgets it when it is gone for sure: its slot is free, and no case waits
/// for it.
///
/// # Errors
/// It is not sure yet, or cannot be seen.
pub fn look(turn: &mut Turn, id: GuestId) -> Result<(), Wait> {
    if let Err(wait) = evidence(turn, id) {
        listed(turn, id);
        return Err(wait);
    }
    let now = turn.view.now;
    let Some(debt) = turn.case.owed.guests.get_mut(&id) else { return Ok(()) };
    let before = debt.missing.filter(|missing| turn.view.watched(missing.since));
    let missing = match before {
        // Not counted further: each change is a commit.
        Some(Missing { since, looks }) => Missing { since, looks: (looks + 1).min(LOOKS_MIN) },
        None => Missing { since: now, looks: 1 },
    };
    debt.missing = Some(missing);
    if missing.looks < LOOKS_MIN || age(now, missing.since) < MISSING_FOR {
        return Err(Wait::GuestMissing { guest: id });
    }
    let name = debt.name.clone();
    debt.missing = None;
    turn.note(Noted::GuestGone { guest: id, name });
    set(turn, id, Whereabouts::Stays { node: None, why: "it no longer exists".to_owned() });
    Ok(())
}

/// No member lists it in this look, and our token would see it.
fn evidence(turn: &Turn, id: GuestId) -> Result<(), Wait> {
    let view = turn.view;
    view.sees_guests()?;
    let (privilege, path) = ("VM.Audit", format!("/vms/{id}"));
    if !view.fresh(Source::Privileges, &view.seen.pve.privileges)?.allows(privilege, &path) {
        return Err(Wait::MissingPrivilege { privilege: privilege.to_owned(), path });
    }
    if view.second(&turn.case.node)?.is_some_and(|second| second.guests.contains_key(&id)) {
        return Err(Wait::GuestMissing { guest: id });
    }
    match view.seen.pve.guests.get(&id) {
        // The port's answer when every member was read for its own guests.
        Some(Seen::Unknown { why: Trouble::NoTrace(_) }) => Ok(()),
        _ => Err(view.guest(id).err().unwrap_or(Wait::GuestMissing { guest: id })),
    }
}
