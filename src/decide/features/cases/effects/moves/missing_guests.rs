//! Determines whether an owed guest that is missing from the cluster's list has been deleted.
//!
//! A list may omit a guest without any error: for lack of a privilege, on a member that lags, or during a move. So a
//! guest counts as deleted only if no online member lists it in consecutive turns for a minute, and the token is
//! allowed to see it. Any other result restarts the count.

use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::journal::DrainEvent;
use pitlane_model::owed::{GuestAbsence, GuestLocation};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::age_at;
use pitlane_model::wait::{AccessWait, DrainWait, ReadingSource, Wait};

use super::guest::set_guest_location;
use crate::features::case_context::CaseContext;

/// How long a guest must be missing before it counts as deleted. This is longer than any harmless gap in the list: at
/// the end of a migration, on a lagging member, or while a daemon restarts.
const MISSING_TIME_MIN: Duration = Duration::from_secs(60);
/// The number of consecutive turns in which every member must have been asked without listing the guest.
const MISSING_READS_MIN: u32 = 4;

/// Resets the count of turns in which the guest was missing.
pub(crate) fn reset_missing_count(context: &mut CaseContext, id: GuestId) {
    if let Some(debt) = context.case.owed.guests.get_mut(&id) {
        debt.missing = None;
    }
}

/// Counts another turn in which the guest is not listed, and gives it up once it is certainly deleted. That frees its
/// migration slot, and no case waits for it.
///
/// # Errors
/// The deletion is not certain yet, or cannot be observed.
pub(crate) fn track_missing_guest(context: &mut CaseContext, id: GuestId) -> Result<(), Wait> {
    if let Err(wait) = check_guest_absent(context, id) {
        reset_missing_count(context, id);
        return Err(wait);
    }
    let now = context.view.now;
    let Some(debt) = context.case.owed.guests.get_mut(&id) else { return Ok(()) };
    let before = debt.missing.filter(|missing| context.view.is_cluster_watched_continuously_since(missing.since));
    let missing = match before {
        // Cap the count, because every change causes a write to the store.
        Some(GuestAbsence { since, looks }) => GuestAbsence { since, looks: (looks + 1).min(MISSING_READS_MIN) },
        None => GuestAbsence { since: now, looks: 1 },
    };
    debt.missing = Some(missing);
    if missing.looks < MISSING_READS_MIN || age_at(now, missing.since) < MISSING_TIME_MIN {
        return Err(DrainWait::GuestMissing { guest: id }.into());
    }
    give_up_deleted_guest(context, id);
    Ok(())
}

/// Journals that the guest no longer exists, and settles its debt.
pub(super) fn give_up_deleted_guest(context: &mut CaseContext, id: GuestId) {
    let Some(debt) = context.case.owed.guests.get_mut(&id) else { return };
    let name = debt.name.clone();
    debt.missing = None;
    context.record_event(DrainEvent::GuestGone { guest: id, name });
    set_guest_location(context, id, GuestLocation::Stays { node: None, why: "it no longer exists".to_owned() });
}

/// Checks that no member lists the guest in this turn, and that the token would be allowed to see it.
fn check_guest_absent(context: &CaseContext, id: GuestId) -> Result<(), Wait> {
    let view = context.view;
    view.ensure_guests_visible()?;
    let privilege = "VM.Audit";
    let path = format!("/vms/{id}");
    if !view.fresh_value_or_wait(ReadingSource::Privileges, &view.seen.pve.privileges)?.has_privilege(privilege, &path)
    {
        return Err(AccessWait::MissingPrivilege { privilege: privilege.to_owned(), path }.into());
    }
    if view.second_member_snapshot(&context.case.node)?.is_some_and(|second| second.guests.contains_key(&id)) {
        return Err(DrainWait::GuestMissing { guest: id }.into());
    }
    match view.seen.pve.guests.get(&id) {
        // The adapter gives this answer only after asking every member for its own guests.
        Some(Seen::Unknown { why: PortError::NotFound(_) }) => Ok(()),
        _ => Err(view.guest_detail(id).err().unwrap_or(DrainWait::GuestMissing { guest: id }.into())),
    }
}
