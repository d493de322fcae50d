//! Accepts an operator's order for a failback, and calls it off.

use pitlane_model::ids::{GuestId, Person};
use pitlane_model::message::{Message, message};
use pitlane_model::recovery::{FailbackEvent, FailbackMigration, FailbackOrder, Outage};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::is_within_last;

use super::events::record_event;
use super::offer::{find_movable_guest, list_staying_guests, movable_guests, why_no_guest_may_move};
use super::script_migration::follow_migration;
use crate::features::recovery::plan::RecoveryFacts;
use crate::rules::approval::{ApprovalRule, Approvers, SECOND_PERSON_WITHIN};

/// Accepts the order to move `named_guests` back, or all that pitlane can move if none is named.
pub(crate) fn order_failback(
    outage: &mut Outage,
    named_guests: &[GuestId],
    by: &Person,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) -> Result<(), Message> {
    let cluster = facts.view.cluster().map_err(|wait| wait.message())?;
    let node = &outage.node;
    if let Some(why) = why_no_guest_may_move(outage, cluster, facts) {
        return Err(why);
    } else if outage.failback.is_running() {
        return Err(message!("guests are being moved back already; [pitlane recovery {node}] shows which"));
    }

    let refusals: Vec<_> = named_guests
        .iter()
        .filter_map(|guest| Some(format!("{guest}: {}", find_movable_guest(*guest, outage, cluster, facts).err()?)))
        .collect();
    if !refusals.is_empty() {
        return Err(message!("pitlane cannot move {}; see [pitlane recovery {node}]", refusals.join("; ")));
    }

    let mut guests = movable_guests(outage, cluster, facts);
    guests.retain(|guest| named_guests.is_empty() || named_guests.contains(guest));
    if guests.is_empty() {
        let staying = list_staying_guests(outage, cluster, facts);
        let mut parts = vec!["there is no guest that pitlane can move back".to_owned()];
        parts.extend(staying.iter().map(|left| format!("{}: {}", left.guest, left.why)));
        return Err(message!("{}; [pitlane recovery {node}] shows what is left", parts.join("; ")));
    }

    approve_order(outage, FailbackOrder { by: by.clone(), at: facts.view.now, guests: guests.clone() }, facts)?;
    outage.failback.failures.retain(|guest, _| !guests.contains(guest));
    outage.failback.waiting.clone_from(&guests);
    record_event(outage, FailbackEvent::Ordered { by: by.clone(), guests }, facts, decision);
    Ok(())
}

/// Succeeds if enough people have given this order. The first of two is stored, although its request starts nothing.
fn approve_order(outage: &mut Outage, order: FailbackOrder, facts: &RecoveryFacts) -> Result<(), Message> {
    let is_same = |first: &&FailbackOrder| {
        first.guests == order.guests && is_within_last(order.at, first.at, SECOND_PERSON_WITHIN.0)
    };
    let first = outage.failback.first_order.as_ref().filter(is_same).map(|first| &first.by);
    let rule = ApprovalRule::for_order(&outage.node, facts.view);
    match rule.approve(first, &order.by).map_err(|why| why.to_string())? {
        Approvers::FirstOfTwo(by) => {
            outage.failback.first_order = Some(order);
            Err(message!(
                "the failback needs two people; it begins if somebody other than {by} gives the same order within \
                 {SECOND_PERSON_WITHIN}"
            ))
        }
        Approvers::Complete { second, .. } => {
            outage.failback.has_single_approver = second.is_none();
            outage.failback.first_order = None;
            Ok(())
        }
    }
}

pub(crate) fn stop_failback(
    outage: &mut Outage,
    by: &Person,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) -> Result<(), Message> {
    let is_unsent = |migration: &FailbackMigration| match &migration.via_api {
        Some(requests) => requests.last_migration_at.is_none(),
        None => follow_migration(migration, facts).needs_sending(),
    };
    if outage.failback.waiting.is_empty() && !outage.failback.current.as_ref().is_some_and(is_unsent) {
        return Err(message!("the last migration of the failback has begun, and runs to its end"));
    }
    call_off_failback(outage, format!("{by} has stopped the failback"), facts, decision);
    Ok(())
}

/// Drops the migrations that have not begun.
pub(crate) fn call_off_failback(outage: &mut Outage, why: String, facts: &RecoveryFacts, decision: &mut TurnDecision) {
    if let Some(migration) = &mut outage.failback.current {
        migration.is_called_off = true;
    }
    let guests = std::mem::take(&mut outage.failback.waiting);
    if !guests.is_empty() {
        record_event(outage, FailbackEvent::CalledOff { guests, why }, facts, decision);
    }
}
