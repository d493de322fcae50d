//! Detects VMs that Proxmox lists as running although QEMU does not execute them.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, GuestLiveState};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::wait::Wait;

use super::stop_cause::guest_down_wait;
use super::watched_guests::ensure_guest_is_not_silent;
use super::{is_frozen_by_migration, is_recorded_as_frozen};
use crate::features::case_context::CaseContext;
use crate::rules::migration_tasks::migration_tasks;
use crate::view::Reading;

/// # Errors
/// The VM hangs. pitlane does not reset it, because that would discard its memory.
pub(crate) fn ensure_guest_is_not_hung(context: &CaseContext, id: GuestId, guest: &Guest) -> Result<(), Wait> {
    if find_hung_state(context, id, guest).is_some() {
        return Err(guest_down_wait(context, id, guest));
    }
    Ok(())
}

/// # Errors
/// The VM hangs or is silent. Its move would not help it, and would put the blame on its next node.
pub(crate) fn ensure_guest_is_fit_to_return(context: &CaseContext, id: GuestId, guest: &Guest) -> Result<(), Wait> {
    ensure_guest_is_not_hung(context, id, guest)?;
    ensure_guest_is_not_silent(context, id)
}

/// QEMU's run state, if the VM has moved and hangs.
pub(super) fn find_hung_state<'a>(context: &'a CaseContext, id: GuestId, guest: &Guest) -> Option<&'a str> {
    let debt = context.case.owed.guests.get(&id)?;
    let has_moved =
        guest.node != debt.home || matches!(debt.at, GuestLocation::Away { .. } | GuestLocation::Returning { .. });
    let status = status_if_unlocked(context, id)?;
    let state = status.qemu.as_deref()?;
    let hangs = match state {
        _ if status.error_state().is_some() => has_moved,
        "paused" | "inmigrate" => was_left_paused_by_return(context, id, guest, debt),
        _ => false,
    };
    hangs.then_some(state)
}

/// Records whether the VM is paused before it returns, because a migration keeps that state.
pub(super) fn track_pause_before_return(context: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    if guest.node == debt.home {
        return;
    }
    let Some(state) = status_if_unlocked(context, id).and_then(|status| status.qemu.as_deref()) else { return };
    if matches!(state, "paused" | "suspended" | "prelaunch") {
        context.case.owed.paused_before_return.insert(id);
    } else {
        context.case.owed.paused_before_return.remove(&id);
    }
}

/// A VM whose migration has failed does not count: it is frozen, and pitlane resumes it.
fn was_left_paused_by_return(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    let GuestLocation::Returning { from, since } = &debt.at else { return false };
    let has_move_ended = migration_tasks(id, from, *since, context.view)
        .is_known_and("the return waits for these tasks", |tasks| tasks.running.is_none());
    guest.node == debt.home
        && has_move_ended
        && !context.case.owed.paused_before_return.contains(&id)
        && !is_frozen_by_migration(context, id, guest)
        && !is_recorded_as_frozen(context, id)
}

/// Migrations and backups pause a VM for a moment while they hold its lock.
fn status_if_unlocked<'a>(context: &'a CaseContext, id: GuestId) -> Option<&'a GuestLiveState> {
    let detail = context.view.guest_detail(id).if_known("a guest that is unread does not count as returned")?;
    detail.live.as_ref().filter(|live| live.lock.is_none())
}
