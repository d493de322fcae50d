//! Checks whether others are moving guests. HA's balancer and other tools may fill nodes while pitlane empties one. A
//! move to this node has to finish first; moves elsewhere change the capacity that the plan counted on.
//!
//! A guest that is locked on another node only causes a warning: a lock has no age, and one left by a failed move would
//! block every drain. Capacity is checked again before each of pitlane's moves.

use pitlane_model::ids::GuestId;
use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{GuestWait, HaWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::capacity::{RoomUser, expected_arrivals};
use crate::view::ArrivalCause;

pub(super) fn check_migrations_started_by_others(context: &CheckContext) -> VerdictCheck {
    context.finish_check(
        CheckName::Movers,
        &context.view.seen.pve.ha_rules,
        evaluate_migrations_started_by_others(context),
    )
}

fn evaluate_migrations_started_by_others(context: &CheckContext) -> Result<CheckResult, Wait> {
    let cluster = context.view.cluster()?;
    let ha = context.view.ha_status()?;
    let ours = |guest: &GuestId| context.view.active_cases.iter().any(|case| case.owed.guests.contains_key(guest));

    let mut elsewhere = Vec::new();
    let mut here = Vec::new();
    for (id, guest) in &cluster.guests {
        let by_ha = ha.services.get(id).and_then(|service| service.target.as_ref());
        if by_ha == Some(context.node) && &guest.node != context.node {
            here.push(*id);
        }
        // Locks on the node itself are covered by the locks check.
        let moving = guest.lock.as_deref() == Some("migrate");
        if moving && &guest.node != context.node && !ours(id) && by_ha.is_none() {
            elsewhere.push(*id);
        }
    }

    let mut result = CheckResult::new(format!("{} on the way elsewhere", format_count(elsewhere.len(), "guest")));
    // If the case has debts, HA is bringing guests here because the case had begun to give the node back. Those moves
    // do not block the drain.
    let ours_to_come = context.case.is_some_and(|case| !case.owed.is_settled());
    for guest in here.into_iter().filter(|_| !ours_to_come) {
        result.add_blocker(GuestWait::MovedHere { guest, node: context.node.clone() });
    }

    // This includes a recovery whose job is sent in the same turn.
    for arrival in expected_arrivals(RoomUser::Case, context.view) {
        if &arrival.to == context.node && matches!(arrival.cause, ArrivalCause::RunningRecovery) {
            result.add_blocker(GuestWait::MovedHere { guest: arrival.guest, node: arrival.to });
        }
    }

    if ha.is_in_use() && context.view.ha_rules()?.auto_rebalance {
        // Maintenance keeps HA's balancer off this node, but it keeps moving guests among the others.
        result.add_warning(HaWait::AutoRebalance);
    }
    if !elsewhere.is_empty() {
        result.add_warning(GuestWait::ForeignMoves { guests: elsewhere });
    }

    Ok(result)
}
