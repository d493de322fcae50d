//! Tracks the guests that left the node: whether they have arrived, have come back, and are running.

use pitlane_model::case::Phase;
use pitlane_model::ids::GuestId;
use pitlane_model::journal::{DrainEvent, JournalEvent, ReturnEvent};
use pitlane_model::observed::Guest;
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::time::age_at;
use pitlane_model::wait::Wait;

use super::guest::{is_unlocked, set_guest_location};
use super::missing_guests::{reset_missing_count, track_missing_guest};
use super::move_retries::failed_moves;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::guest_health::restart::restart_on_target;
use crate::features::cases::effects::guest_health::resume_if_frozen;
use crate::features::cases::effects::return_home::complete_return_if_guest_ready;
use crate::features::cases::effects::return_home::cpu_compatibility::record_return_conditions;
use crate::rules::migration_tasks::MOVE_SETTLE_TIME;
use crate::view::{Reading, whole_seconds};

/// Updates the location of each guest that the case has to return, and journals its arrival.
pub(crate) fn track_migrations(context: &mut CaseContext) -> Result<(), Wait> {
    let cluster = context.view.cluster()?;
    let owed: Vec<(GuestId, GuestDebt)> = context.case.owed.guests.iter().map(|(id, d)| (*id, d.clone())).collect();
    for (id, debt) in owed {
        let Some(guest) = cluster.guests.get(&id) else {
            // The drain does not wait for a guest that is missing from the cluster's list. pitlane finds out whether
            // the guest was deleted before the guest has to return.
            if !debt.is_settled() {
                let _ = track_missing_guest(context, id);
            }
            continue;
        };

        reset_missing_count(context, id);
        record_return_conditions(context, id);

        record_end_of_return(context, id, guest, &debt);
        if guest.node == debt.home {
            continue;
        }
        record_arrival(context, id, guest, &debt);

        // The drain does not wait for a frozen guest; the guest health check notifies operators.
        let _ = resume_if_frozen(context, id, guest);
        restart_on_target(context, id, guest, &debt);
    }
    Ok(())
}

/// Records where a guest is that was away, or on its way home when the case stopped returning guests.
fn record_end_of_return(context: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    let returning_for = match &debt.at {
        GuestLocation::Returning { since, .. } => Some(age_at(context.view.now, *since)),
        GuestLocation::Away { .. } => None,
        _ => return,
    };
    if guest.node != debt.home {
        if returning_for.is_some_and(|age| age >= MOVE_SETTLE_TIME) && has_arrived(context, id, guest) {
            set_guest_location(context, id, GuestLocation::Away { node: guest.node.clone() });
        }
        return;
    }

    let name = debt.name.clone();
    // If pitlane itself brought the guest back, that is already in the journal.
    let is_journaled = failed_moves(context, id).is_some_and(|tries| tries.given_up);
    if !is_journaled {
        context.record_event(if debt.home == context.case.node {
            JournalEvent::Drain(DrainEvent::GuestBackOnNode { guest: id, name })
        } else {
            JournalEvent::Return(ReturnEvent::GuestHome { guest: id, name, took: returning_for.map(whole_seconds) })
        });
    }
    set_guest_location(context, id, GuestLocation::OnNode);
}

/// Journals arrivals while pitlane is paused, the drain is cancelled or awaits a new verdict, or the return is held,
/// because running migrations still finish. It takes no step.
/// The report counts a guest as locked or restarting until its arrival is journaled.
pub(crate) fn observe_arrivals(context: &mut CaseContext, is_paused: bool) {
    // If unknown, a later turn journals the arrivals.
    let Ok(cluster) = context.view.cluster() else { return };
    let draining = matches!(context.case.phase, Phase::Draining { .. });
    let giving_back = matches!(context.case.phase, Phase::GivingBack { .. });
    let is_held = context.case.conversation.hold().is_some();
    let preparing = matches!(context.case.phase, Phase::Preparing { .. });
    let awaits_new_approval = context.case.has_old_approval && preparing;
    if !(giving_back || preparing || draining && is_paused) {
        return;
    }
    for (id, debt) in context.case.owed.guests.clone() {
        let Some(guest) = cluster.guests.get(&id) else { continue };
        match (&debt.at, guest.node == debt.home) {
            // Its home node does not count as empty before, and the drain of that node may be what this case waits for.
            (GuestLocation::Returning { .. }, _) if preparing => record_end_of_return(context, id, guest, &debt),
            (GuestLocation::Leaving { to: Some(_), .. }, false) => record_arrival(context, id, guest, &debt),
            (_, false) if draining || awaits_new_approval => record_arrival(context, id, guest, &debt),
            (GuestLocation::Returning { .. }, true) if giving_back && (is_paused || is_held) => {
                complete_return_if_guest_ready(context, id, guest, &debt)
            }
            _ => {}
        }
    }
}

/// Notes the guests that are not on the node that their debt names.
pub(crate) fn record_guests_found_elsewhere(context: &mut CaseContext) {
    // If unknown, what is recorded stays.
    let Ok(cluster) = context.view.cluster() else { return };
    let owed = &mut context.case.owed;

    owed.found_elsewhere.clear();
    for (id, debt) in &owed.guests {
        let recorded = match &debt.at {
            GuestLocation::Away { node } | GuestLocation::Stays { node: Some(node), .. } => node,
            GuestLocation::OnNode | GuestLocation::ShutDown | GuestLocation::Home => &debt.home,
            GuestLocation::Leaving { .. } | GuestLocation::Returning { .. } | GuestLocation::Stays { .. } => continue,
        };
        if let Some(guest) = cluster.guests.get(id).filter(|guest| &guest.node != recorded) {
            owed.found_elsewhere.insert(*id, guest.node.clone());
        }
    }
}

/// Records the arrival of a guest that is listed on a node other than its home node.
fn record_arrival(context: &mut CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    let arrived = match &debt.at {
        GuestLocation::Leaving { since, .. } if has_arrived(context, id, guest) => {
            Some(age_at(context.view.now, *since))
        }
        // HA moved the guest before a turn saw it leave, so the move is timed from the start of maintenance.
        GuestLocation::OnNode if has_arrived(context, id, guest) => {
            let since = context.case.owed.maintenance.as_ref().map_or(context.case.phase.since(), |debt| debt.since);
            Some(age_at(context.view.now, since))
        }
        _ => None,
    };

    if let Some(took) = arrived {
        let name = debt.name.clone();
        let to = guest.node.clone();
        context.record_event(match &debt.at {
            GuestLocation::OnNode if !debt.ha => {
                JournalEvent::Drain(DrainEvent::MovedByOthers { guest: id, name, node: to.clone() })
            }
            _ => JournalEvent::Drain(DrainEvent::GuestArrived {
                guest: id,
                name,
                node: to.clone(),
                took: whole_seconds(took),
            }),
        });
        set_guest_location(context, id, GuestLocation::Away { node: to });
    }
}

/// Whether the guest is unlocked on an online node, and HA agrees if it manages the guest. A task that ended with OK
/// does not prove arrival.
fn has_arrived(context: &CaseContext, id: GuestId, guest: &Guest) -> bool {
    let ha_agrees = context.view.ha_status().is_known_and("the guest has not arrived yet", |ha| {
        ha.services.get(&id).is_none_or(|s| {
            s.node == guest.node && !s.command && !matches!(s.state.as_str(), "migrate" | "relocate" | "recovery")
        })
    });
    // A guest that is listed on an offline node has not arrived.
    let is_online =
        context.view.cluster().is_known_and("the guest has not arrived yet", |cluster| cluster.is_online(&guest.node));
    is_unlocked(guest) && ha_agrees && is_online
}
