//! Handles an operator's request to retry failed migrations and starts, by resetting their failure counts.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, Person};
use pitlane_model::journal::DrainEvent;
use pitlane_model::message::{Message, message};
use pitlane_model::owed::{GuestLocation, GuestProblem};
use pitlane_model::step::{StepAttempt, StepId, StepOutcome, attempts_of_case};
use pitlane_model::step_key::StepKey;

use crate::features::case_context::CaseContext;

/// Resets the failure counts of the case's guests, so that their moves and starts are tried again. If `guest` is given,
/// only that guest is retried.
pub(super) fn retry_failed_guests(
    context: &mut CaseContext,
    operator: Person,
    guest: Option<GuestId>,
) -> Result<(), Message> {
    let id = context.case.id;
    if let Some(guest) = guest
        && !context.case.owed.guests.contains_key(&guest)
    {
        return Err(message!("case {id} moves no guest {guest}; [pitlane show {id}] names those that it does"));
    }

    let chosen = |other: &GuestId| guest.is_none_or(|guest| guest == *other);
    let mut guests: BTreeSet<GuestId> = failed_guests(context).into_iter().filter(chosen).collect();
    // Naming a guest that only waits lets the others go on, without another try for the one that failed.
    let is_node_closed = context.case.owed.unanswered_failed_arrivals().next().is_some();
    let names_waiting_guest = guests.is_empty() && is_node_closed;
    if names_waiting_guest {
        guests.extend(guest);
    }
    if guests.is_empty() {
        let whose = guest.map_or_else(|| "no move or start".to_owned(), |guest| format!("nothing of guest {guest}"));
        return Err(message!("{whose} has failed in case {id}; [pitlane show {id}] tells what it waits for"));
    }

    for (failed, arrival) in &mut context.case.owed.failed_arrivals {
        arrival.retried |= names_waiting_guest || guests.contains(failed);
    }
    for guest in &guests {
        reset_guest_step_failures(context, *guest);
    }

    context.record_event(DrainEvent::Retried { by: operator, guests: guests.into_iter().collect() });
    Ok(())
}

/// Returns the guests whose last move or start failed, or whose return was given up.
fn failed_guests(context: &CaseContext) -> BTreeSet<GuestId> {
    let owed = &context.case.owed;
    let phase = context.case.phase.since();
    let tried = owed.tries.iter().filter(|(_, tries)| tries.phase == phase).map(|(id, _)| *id);
    // `Stays` with a node is a return that was given up. Without one, the guest is deleted or its home is retired.
    let left = owed.guests.iter().filter(|(_, debt)| matches!(debt.at, GuestLocation::Stays { node: Some(_), .. }));
    let refused = owed.guests.keys().filter(|id| {
        guest_attempts(context, **id).iter().any(|(_, attempt)| matches!(attempt.outcome, StepOutcome::Failed { .. }))
    });
    let max = context.view.rules.limits.migration_tries_max;
    let ignoring_shutdown = owed.guests.iter().filter(|(id, debt)| {
        matches!(debt.at, GuestLocation::Leaving { to: None, .. })
            && context.attempt_count(&StepKey::Shutdown(**id)) >= max
    });
    // pitlane does nothing with a VM that hangs.
    let startable = owed.unhealthy.iter().filter(|(id, guest)| guest.how != GuestProblem::Off && !owed.is_hung(**id));

    tried
        .chain(ignoring_shutdown.map(|(id, _)| *id))
        .chain(left.map(|(id, _)| *id))
        .chain(refused.copied())
        .chain(owed.unanswered_failed_arrivals().map(|(id, _)| id))
        .chain(startable.map(|(id, _)| *id))
        .collect()
}

/// The last attempt of each step that moves, starts or shuts down the guest.
fn guest_attempts<'a>(context: &CaseContext<'a>, guest: GuestId) -> Vec<(&'a StepId, &'a StepAttempt)> {
    let case = context.case.id;
    attempts_of_case(&context.view.state.ledger, case)
        .filter(|(id, _)| id.step_key_if_in_case(case).is_some_and(|key| key.affected_guest() == Some(guest)))
        .collect()
}

fn reset_guest_step_failures(context: &mut CaseContext, guest: GuestId) {
    for (id, attempt) in guest_attempts(context, guest) {
        context.case.owed.disregarded_attempts.insert(id.clone(), attempt.tries);
    }
    context.case.owed.tries.remove(&guest);
    // A guest whose return was given up is migrated back after all.
    if let Some(debt) = context.case.owed.guests.get_mut(&guest)
        && let GuestLocation::Stays { node: Some(node), .. } = &debt.at
    {
        debt.at = GuestLocation::Away { node: node.clone() };
    }
}
