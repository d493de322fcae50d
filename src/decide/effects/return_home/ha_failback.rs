//! Returns HA guests to their home nodes. HA does this itself when maintenance ends, but after two successive
//! maintenances it remembers only the last node. So pitlane records the home nodes, and requests the migration of a
//! guest that is not back after a while.
//!
//! HA's settings are respected: a guest without failback stays where HA put it, as the plan warned.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::JournalEvent;
use pitlane_model::observed::{Guest, HaNodeState};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::Wait;

use super::cpu_compatibility;
use super::failback_plan::{MANUAL_MAINTENANCE, start_return_migration};
use super::home_storages::wait_for_storages;
use crate::effects::guest_health::resume_if_frozen;
use crate::effects::moves::guest::{give_up_return, is_unlocked, leave_guest_on_node, set_location};
use crate::ha::{error_state_remedy, is_failback_disabled, may_stay_on};
use crate::migratability;
use crate::turn::CaseContext;

/// Two cycles of the HA manager. If it has not begun a move by then, it does not intend to.
const TWO_HA_CYCLES: Duration = Duration::from_secs(20);
const NO_FAILBACK: &str = "its failback is off, so HA leaves it there";

/// Why HA will not move this guest: a person has stopped it, or it is in the error state.
pub(super) fn ha_refusal(turn: &CaseContext, id: GuestId, guest: &Guest) -> Result<Option<String>, Wait> {
    let requested = turn.view.ha_rules()?.resources.get(&id).map(|resource| resource.requested.clone());
    Ok(match requested {
        Some(requested) if requested != "started" => Some(format!("HA has it as {requested}")),
        _ => error_state_remedy(id, guest.kind, turn.view.ha_status()?)
            .map(|how| format!("HA has it in state error, which only a person ends: {how}")),
    })
}

/// Advances the return of one HA guest.
pub(super) fn return_ha_guest(
    turn: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<(), Wait> {
    let (now, ha) = (turn.view.now, turn.view.ha_status()?);
    if turn.view.nodes_held_by_other_cases(&turn.case.node).contains(&debt.home) {
        // Another case holds the home node, and will release it.
        return Ok(());
    }
    if turn.case.owed.maintenance.is_none() && ha.is_maintenance_requested(&debt.home) {
        give_up_return(turn, id, debt, &guest.node, MANUAL_MAINTENANCE);
        return Ok(());
    }
    // HA reports a frozen guest as started, and would leave it frozen.
    resume_if_frozen(turn, id, guest)?;
    let service = ha.services.get(&id);
    let moving_now = service.is_some_and(|s| s.target.is_some() || s.command || s.state != "started");
    let refusal = ha_refusal(turn, id, guest)?;
    if refusal.is_none() && is_failback_disabled(id, turn.view.ha_rules()?) {
        if !moving_now && is_unlocked(guest) {
            leave_guest_on_node(turn, id, debt, &guest.node, NO_FAILBACK);
        }
        return Ok(());
    }
    // HA keeps the home node in `maintenance_node` until it starts the move, and then in `target`.
    let brings = service.is_some_and(|s| [&s.maintenance_node, &s.target].contains(&&Some(debt.home.clone())));
    let GuestLocation::Returning { since, .. } = debt.at else {
        if brings {
            turn.record_event(JournalEvent::HaBringsHome { guest: id, name: debt.name.clone() });
        }
        set_location(turn, id, GuestLocation::Returning { from: guest.node.clone(), since: now });
        return Ok(());
    };
    if let Some(why) = refusal {
        give_up_return(turn, id, debt, &guest.node, &why);
        return Ok(());
    }
    let within = turn.view.rules.limits.ha_return_within.0;
    let patience = if brings || will_ha_fetch_guest(turn, id, &guest.node)? { within } else { TWO_HA_CYCLES };
    if moving_now || !is_unlocked(guest) || age_at(now, since) < patience {
        return Ok(());
    }
    if turn.attempt_count(&StepKey::Return(id)) >= turn.view.rules.limits.migration_tries_max {
        give_up_return(turn, id, debt, &guest.node, "HA does not bring it home");
        return Ok(());
    }
    wait_for_storages(turn, id, guest, debt)?;
    let how = match migratability::failback_method(
        id,
        guest,
        turn.view.guest_detail(id)?,
        &debt.home,
        &turn.case.node,
        turn.view,
    )? {
        Ok(how) => how,
        Err(no) => {
            give_up_return(turn, id, debt, &guest.node, &no.why);
            return Ok(());
        }
    };
    if let Some(why) = cpu_compatibility::home_incompatibility(turn, id, guest, debt)? {
        give_up_return(turn, id, debt, &guest.node, &why);
        return Ok(());
    }
    let online = ha.nodes.get(&debt.home).is_some_and(|node| node.state == HaNodeState::Online);
    if online && !may_stay_on(id, &debt.home, turn.view.cluster()?, ha, turn.view.ha_rules()?) {
        // A guest that conflicts with it there may be about to leave, so wait before giving up.
        if age_at(now, since) >= within {
            give_up_return(turn, id, debt, &guest.node, "HA's rules want it elsewhere");
        }
        return Ok(());
    }
    start_return_migration(turn, id, guest, debt, how, within);
    Ok(())
}

/// Whether HA will move the guest away from `here` in its next cycle. It does if the guest once left another node for
/// maintenance and that node is back, wherever the guest belongs.
pub(super) fn will_ha_fetch_guest(turn: &CaseContext, id: GuestId, here: &NodeName) -> Result<bool, Wait> {
    let ha = turn.view.ha_status()?;
    let back = ha.services.get(&id).and_then(|service| service.maintenance_node.as_ref());
    let Some((name, node)) = back.and_then(|name| Some((name, ha.nodes.get(name)?))) else {
        return Ok(false);
    };
    let open = node.state == HaNodeState::Online && !node.maintenance_requested;
    Ok(open && name != here && !is_failback_disabled(id, turn.view.ha_rules()?))
}
