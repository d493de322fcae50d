//! What a case does with the findings of the guests' watch.

use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::guest_watch::{GuestTrouble, WatchedGuest};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::Guest;
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::time::age_at;
use pitlane_model::wait::{GuestWait, Wait};

use super::failed_arrivals::record_failed_arrival;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::moves::guest::set_guest_location;
use crate::features::guest_watch::needs_last_look;

/// A guest that shows nothing is called silent before this time, unless it cannot be read or is paused.
const TRIAL_AWAITED_FOR: Duration = Duration::from_secs(150);
/// The last guests are awaited only this long, also if they cannot be read.
const LAST_LOOK_WITHIN: Duration = Duration::from_secs(60);

/// Whether the guest has stopped or hung by itself since its move.
pub(super) fn is_down_after_move(context: &CaseContext, id: GuestId) -> bool {
    context.watched_guest(id).is_some_and(WatchedGuest::is_down)
}

/// Whether the guest was seen running on `node` since its move there, by the case or by the watch.
pub(super) fn has_run_on(context: &CaseContext, id: GuestId, node: &NodeName) -> bool {
    let has_returned = context.case.owed.guests.get(&id).is_some_and(|debt| debt.at == GuestLocation::Home);
    context.watched_guest(id).is_some_and(|guest| {
        guest.node == *node && guest.arrival.is_some() && (has_returned || guest.last_reading.is_some())
    })
}

/// Whether the guest's trouble began on another node, so that this one is not to blame.
pub(super) fn has_brought_trouble_along(context: &CaseContext, id: GuestId, node: &NodeName) -> bool {
    context.watched_guest(id).and_then(WatchedGuest::trouble).is_some_and(|trouble| trouble.node != *node)
}

/// A guest that fails at home while the return goes on closes the node to those that are still away. It is owed again,
/// unless HA restarts it.
pub(super) fn owe_guest_again_if_down(context: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    let has_returned = matches!(context.case.phase, Phase::GivingBack { .. }) && debt.at == GuestLocation::Home;
    let is_reported = context.case.owed.failed_arrivals.contains_key(&id);
    if !has_returned
        || is_reported
        || !is_down_after_move(context, id)
        || has_brought_trouble_along(context, id, &debt.home)
    {
        return;
    }

    record_failed_arrival(context, id, &debt.home);
    if !guest.ha {
        set_guest_location(context, id, GuestLocation::Returning { from: debt.home.clone(), since: context.view.now });
    }
}

/// A guest that is cut off counts as silent here. So do the guests of other cases: a rolling update sends the next node's
/// guests to the same targets.
pub(super) fn ensure_no_guest_is_silent_on(context: &CaseContext, target: &NodeName) -> Result<(), Wait> {
    let guests = context.guest_watches.iter().flat_map(|watch| &watch.guests);
    let mut troubles = guests.filter_map(|(id, guest)| Some((*id, guest.find_undecided_trouble()?)));
    let Some((guest, trouble)) = troubles.find(|(_, trouble)| trouble.node == *target) else { return Ok(()) };

    let node = target.clone();
    Err(match trouble.kind {
        GuestTrouble::CutOff => GuestWait::GuestCutOff { guest, node }.into(),
        _ => GuestWait::GuestSilent { guest, node }.into(),
    })
}

/// A silent guest stays where it is, so that a person can look at it. One that is cut off returns, which may cure it.
pub(super) fn ensure_guest_is_not_silent(context: &CaseContext, id: GuestId) -> Result<(), Wait> {
    match context.watched_guest(id).and_then(WatchedGuest::find_undecided_trouble) {
        Some(trouble) if trouble.kind == GuestTrouble::Silent => {
            Err(GuestWait::GuestSilent { guest: id, node: trouble.node.clone() }.into())
        }
        _ => Ok(()),
    }
}

/// For a VM that has gone first as a trial: whether it had a heartbeat or steady traffic, and has yet to show that on its
/// target.
pub(crate) fn is_trial_undecided(context: &CaseContext, id: GuestId) -> bool {
    context.watched_guest(id).is_some_and(|guest| {
        let is_sign_expected = guest.has_heartbeat || guest.traffic.is_awaited();
        is_sign_expected && guest.is_unobserved() && has_arrived_within(context, guest, TRIAL_AWAITED_FOR)
    })
}

/// Keeps the case open for the few seconds in which its last guests can show a sign of life.
pub(crate) fn wait_for_last_look(context: &CaseContext) -> Result<(), Wait> {
    let mut guests = context.guest_watch().into_iter().flat_map(|watch| &watch.guests);
    match guests.find(|(_, guest)| needs_last_look(guest) && has_arrived_within(context, guest, LAST_LOOK_WITHIN)) {
        Some((id, _)) => Err(GuestWait::SignOfLifeAwaited { guest: *id }.into()),
        None => Ok(()),
    }
}

fn has_arrived_within(context: &CaseContext, guest: &WatchedGuest, span: Duration) -> bool {
    guest.arrival.as_ref().is_some_and(|arrival| age_at(context.view.now, arrival.since) < span)
}
