//! Guests that stay where they are because a person wants that: all of them after `done --leave-guests`, and any guest
//! that a person has migrated while the node was out.
//!
//! A guest that should run and is down takes the ordinary return, which starts it. So does one that HA moves back.

use pitlane_model::case::{CaseEnding, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, PowerState, PveTask};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::wait::{DrainWait, Wait};

use crate::features::case_context::CaseContext;
use crate::features::cases::effects::guest_health::owner_stops::record_owner_stop;
use crate::features::cases::effects::moves::guest::{is_unlocked, leave_guest_on_node};
use crate::rules::ha::{is_failback_disabled, is_moved_by_ha, would_ha_return_guest_to};

/// Leaves the guests that HA does not manage, before any of them is sent home.
///
/// # Errors
/// It is not known yet whether the owner of a guest has stopped it.
pub(crate) fn leave_guests_if_chosen(context: &mut CaseContext) -> Result<(), Wait> {
    let Some(why) = why_guests_are_left(context) else { return Ok(()) };
    let cluster = context.view.cluster()?;

    for (id, debt) in context.case.owed.guests.clone() {
        let GuestLocation::Away { node } = &debt.at else { continue };
        let Some(guest) = cluster.guests.get(&id).filter(|guest| !guest.ha && guest.node == *node) else { continue };
        if !cluster.is_online(node) {
            continue;
        }

        record_owner_stop(context, id, guest, &debt)?;
        if is_as_its_owner_wants(context, id, guest) {
            leave_guest_on_node(context, id, &debt, node, &why);
        }
    }
    Ok(())
}

/// `None` if the guests return. A cancellation undoes the drain, whatever was chosen before it.
pub(super) fn why_guests_are_left(context: &CaseContext) -> Option<String> {
    let person = context.case.guest_choices.left_by.as_ref()?;
    let is_work_done = matches!(context.case.phase, Phase::GivingBack { why: CaseEnding::Returned, .. });
    is_work_done.then(|| format!("{person} chose that"))
}

/// For a guest that is not on the node where it was last recorded. Returns whether it is left where it is.
pub(super) fn try_leave_guest_moved_by_person(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<bool, Wait> {
    if debt.at == GuestLocation::ShutDown {
        return try_leave_guest_that_was_shut_down(context, id, guest, debt);
    }

    let GuestLocation::Away { node: previous } = &debt.at else { return Ok(false) };
    if !context.view.cluster()?.is_online(previous) || may_other_work_have_moved_guest(context, id) {
        return Ok(false);
    }
    if !was_migration_requested_on(context, id, guest, previous)? || will_ha_return_guest(context, id, &debt.home)? {
        return Ok(false);
    }

    let is_left = is_as_its_owner_wants(context, id, guest);
    if is_left {
        leave_guest_on_node(context, id, debt, &guest.node, &format!("somebody has moved it to {}", guest.node));
    }
    Ok(is_left)
}

/// The case has not moved this guest, so it owes only the start. A person has moved it, or an earlier case has returned
/// it to its original node.
fn try_leave_guest_that_was_shut_down(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<bool, Wait> {
    let state = context.view.state;
    if guest.ha || state.outages.iter().any(|outage| outage.find_restore(id).is_some()) {
        return Ok(false);
    }

    // A container is down until its migration ends.
    let mut debts = state.cases.iter().filter_map(|case| case.owed.guests.get(&id));
    if debts.any(|other| other.home == guest.node && matches!(other.at, GuestLocation::Returning { .. })) {
        return Err(DrainWait::GuestsNotHome { guests: vec![id] }.into());
    }

    let is_running = context.view.guest_detail(id)?.current_power(guest.power) == PowerState::Running;
    if is_running {
        leave_guest_on_node(context, id, debt, &guest.node, &format!("it was moved to {} and runs there", guest.node));
    }
    Ok(is_running)
}

/// HA's own moves are migrations too, so for an HA guest only the task that asks HA counts.
fn was_migration_requested_on(
    context: &CaseContext,
    id: GuestId,
    guest: &Guest,
    node: &NodeName,
) -> Result<bool, Wait> {
    let is_request = |task: &&PveTask| {
        if guest.ha { task.guest == Some(id) && task.kind == "hamigrate" } else { task.is_migration_of(id) }
    };
    let mut requests = context.view.node_detail(node)?.tasks.iter().filter(is_request);
    Ok(requests.any(|task| task.started >= context.case.active_since()))
}

/// The migrations of another case or of a recovery look like those of a person.
fn may_other_work_have_moved_guest(context: &CaseContext, id: GuestId) -> bool {
    let case = &context.case;
    let state = context.view.state;
    state.cases.iter().any(|other| other.id != case.id && other.owed.guests.contains_key(&id))
        || state.past.iter().any(|other| other.out_since.is_some() && other.closed_at >= case.active_since())
        || state.outages.iter().any(|outage| outage.find_restore(id).is_some())
}

fn will_ha_return_guest(context: &CaseContext, id: GuestId, home: &NodeName) -> Result<bool, Wait> {
    let ha = context.view.ha_status()?;
    let rules = context.view.ha_rules()?;
    let remembers_home = ha.services.get(&id).is_some_and(|service| {
        service.maintenance_node.as_ref() == Some(home) || service.target.as_ref() == Some(home)
    });
    Ok(remembers_home
        && is_moved_by_ha(id, ha, rules)
        && !is_failback_disabled(id, rules)
        && would_ha_return_guest_to(id, home, ha, rules))
}

/// Whether the guest runs, or is meant to be off. A locked guest may be in the middle of a migration.
pub(super) fn is_as_its_owner_wants(context: &CaseContext, id: GuestId, guest: &Guest) -> bool {
    let owed = &context.case.owed;
    let is_meant_to_be_off = owed.guests.get(&id).is_some_and(|debt| debt.power_to_restore == PowerState::Stopped);
    let is_running = guest.power == PowerState::Running && !owed.unhealthy.contains_key(&id);
    (is_running || is_meant_to_be_off) && (is_unlocked(guest) || guest.lock.as_deref() == Some("backup"))
}
