//! Returns HA guests to their home nodes. HA does this itself when maintenance ends, but after two successive
//! maintenances it remembers only the last node. So pitlane records the home nodes, and requests the migration of a
//! guest that is not back after a while. For guests that are kept together it does so at once, because HA never moves
//! them back.
//!
//! HA's settings are respected: a guest without failback stays where HA put it, as the plan warned.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::ReturnEvent;
use pitlane_model::observed::{Guest, HA_WORKER_SERVICE, HaNodeState, HaRules, HaView, PowerState};
use pitlane_model::owed::{GuestDebt, GuestLocation, NodeRecheck};
use pitlane_model::plan::MoveMethod;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::{GuestWait, HaWait, Wait};

use super::cpu_compatibility::why_home_node_is_incompatible;
use super::failback_plan::{FailbackProgress, MANUAL_MAINTENANCE, try_start_return_migration};
use super::failed_returns::why_requests_keep_failing;
use super::first_vm::must_wait_for_first_vm;
use super::home_storages::wait_for_storages;
use super::left_guests::why_guests_are_left;
use super::starts::{is_stopped_in_ha_by_case, start_guest_through_ha};
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::guest_health::failed_arrivals::ensure_no_arrival_failed;
use crate::features::cases::effects::guest_health::hung_guests::ensure_guest_is_fit_to_return;
use crate::features::cases::effects::guest_health::resume_if_frozen;
use crate::features::cases::effects::moves::first_arrivals::{is_being_sent_home, must_wait_for_first_of_kind};
use crate::features::cases::effects::moves::guest::{
    give_up_return, is_unlocked, leave_guest_on_node, set_guest_location,
};
use crate::rules::guest_locks::wait_reason_for_locked_guest;
use crate::rules::ha::{
    TWO_HA_CYCLES, commands_to_clear_ha_error, find_partners_holding_guest, ha_lets_guest_stay, is_failback_disabled,
    is_moved_by_ha, is_waiting_for_recovery_node, would_ha_return_guest_to,
};
use crate::rules::migratability::failback_method;
use crate::view::Reading;

const NO_FAILBACK: &str = "its failback is off, so HA leaves it there";

/// Why HA will not move this guest: a person has stopped it, or it is in the error state.
pub(super) fn why_ha_refuses_to_move_guest(
    context: &CaseContext,
    id: GuestId,
    guest: &Guest,
) -> Result<Option<String>, Wait> {
    let requested = context.view.ha_rules()?.resources.get(&id).map(|resource| resource.requested.clone());
    Ok(match requested {
        Some(requested) if requested != "started" => Some(format!("HA has it as {requested}")),
        _ => commands_to_clear_ha_error(id, guest.kind, context.view.ha_status()?)
            .map(|how| format!("HA has it in state error, which an operator has to clear: {how}")),
    })
}

/// A guest on an offline node keeps maintenance on until HA has fenced that node. HA may restart it on a third node
/// and migrate it home from there, and that migration can be checked only once the guest can be read.
pub(crate) fn find_ha_guest_on_offline_node(context: &CaseContext) -> Result<Option<Wait>, Wait> {
    let view = context.view;
    let home = &context.case.node;
    if context.case.owed.maintenance.is_none() || !view.ha_status()?.is_maintenance_requested(home) {
        return Ok(None);
    }
    let cluster = view.cluster()?;
    let ha = view.ha_status()?;
    for (id, _) in context.case.owed.guests_to_return().filter(|(_, debt)| debt.ha && &debt.home == home) {
        let Some(guest) = cluster.guests.get(&id).filter(|guest| !cluster.is_online(&guest.node)) else { continue };
        let rules = view.ha_rules()?;
        if is_moved_by_ha(id, ha, rules) && !is_failback_disabled(id, rules) && !is_waiting_for_recovery_node(id, ha) {
            let why = format!("{} is offline and not fenced yet, so {home} stays in maintenance", guest.node);
            return Ok(Some(HaWait::HaStuck { guest: id, why: Some(why) }.into()));
        }
    }
    Ok(None)
}

/// Advances the return of one HA guest.
pub(super) fn return_ha_guest(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
    progress: &FailbackProgress,
) -> Result<(), Wait> {
    let now = context.view.now;
    let ha = context.view.ha_status()?;
    if context.view.nodes_held_by_other_cases(&context.case.node).contains(&debt.home) {
        // Another case holds the home node, and will release it.
        return Ok(());
    }
    // This maintenance is not pitlane's, so pitlane will not end it.
    if context.case.owed.maintenance.is_none() && ha.is_maintenance_requested(&debt.home) {
        give_up_return(context, id, debt, &guest.node, MANUAL_MAINTENANCE);
        return Ok(());
    }

    // HA has recovered the stopped guest on another node, or a person has moved it there.
    if debt.power_to_restore == PowerState::Running && is_stopped_in_ha_by_case(context, id, guest)? {
        return start_guest_through_ha(context, id, guest, debt);
    }
    // HA reports a frozen guest as started, and would leave it frozen.
    resume_if_frozen(context, id, guest)?;

    let is_ha_busy = ha.services.get(&id).is_some_and(|it| it.target.is_some() || it.command || it.state != "started");
    let is_at_rest = !is_ha_busy && is_unlocked(guest);
    let refusal = why_ha_refuses_to_move_guest(context, id, guest)?;
    if refusal.is_none() {
        ensure_no_lock_is_left_behind(context, id, guest)?;
        if is_failback_disabled(id, context.view.ha_rules()?) {
            if is_at_rest {
                leave_guest_on_node(context, id, debt, &guest.node, NO_FAILBACK);
            }
            return Ok(());
        }
    }

    // The first turn only starts the clock, because HA gets the chance to move the guest itself.
    let rules = context.view.ha_rules()?;
    let is_brought_by_ha = will_ha_bring_guest_home(id, &debt.home, ha, rules);
    let GuestLocation::Returning { since, .. } = debt.at else {
        if is_brought_by_ha {
            context.record_event(ReturnEvent::HaBringsHome { guest: id, name: debt.name.clone() });
        }
        set_guest_location(context, id, GuestLocation::Returning { from: guest.node.clone(), since: now });
        return Ok(());
    };
    if let Some(why) = refusal {
        give_up_return(context, id, debt, &guest.node, &why);
        return Ok(());
    }

    let waited = age_at(now, since);
    let within = context.view.rules.limits.ha_return_within.0;
    if waited >= within {
        ensure_ha_worker_runs(context, &guest.node)?;
    }

    let partners = find_partners_holding_guest(id, &debt.home, ha, rules);
    let time_for_ha = if !partners.is_empty() {
        // HA never moves such guests back, so there is only the home node to wait for.
        if is_online_in_ha(&debt.home, ha) { Duration::ZERO } else { within }
    } else if is_brought_by_ha || will_ha_move_guest_back(context, id, &guest.node)? {
        within
    } else {
        TWO_HA_CYCLES
    };
    if !is_at_rest || waited < time_for_ha || is_home_being_rechecked(context, debt) {
        return Ok(());
    }

    request_return(context, id, guest, debt, &partners, waited, progress)
}

/// HA keeps the home node in `maintenance_node` until it starts the move, and then in `target`.
pub(super) fn will_ha_bring_guest_home(id: GuestId, home: &NodeName, ha: &HaView, rules: &HaRules) -> bool {
    let Some(service) = ha.services.get(&id) else { return false };
    if service.target.as_ref() == Some(home) {
        return true;
    }
    service.maintenance_node.as_ref() == Some(home) && would_ha_return_guest_to(id, home, ha, rules)
}

fn is_online_in_ha(node: &NodeName, ha: &HaView) -> bool {
    ha.nodes.get(node).is_some_and(|node| node.state == HaNodeState::Online)
}

/// Asks HA to migrate a guest that it has not brought home by itself, or gives the return up. `waited` is the time
/// since the guest's return began.
fn request_return(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
    partners: &[GuestId],
    waited: Duration,
    progress: &FailbackProgress,
) -> Result<(), Wait> {
    if let Some(why) = why_guests_are_left(context) {
        leave_guest_on_node(context, id, debt, &guest.node, &why);
        return Ok(());
    }
    // One request moves all partners.
    if partners.iter().any(|partner| is_return_requested(context, *partner)) {
        return Ok(());
    }

    if let Some(why) = why_requests_keep_failing(context, id) {
        give_up_return(context, id, debt, &guest.node, &why);
        return Ok(());
    }
    let key = StepKey::Return(id);
    let was_request_accepted = context.failed_attempt_count(&key) == 0;
    if was_request_accepted && context.attempt_count(&key) >= context.view.rules.limits.migration_tries_max {
        give_up_return(context, id, debt, &guest.node, "HA does not move it back");
        return Ok(());
    }

    ensure_guest_is_fit_to_return(context, id, guest)?;
    ensure_no_arrival_failed(context, &debt.home)?;
    if must_wait_for_first_vm(context, debt, progress) || must_wait_for_first_of_kind(context, id, &debt.home)? {
        return Ok(());
    }

    let how = match find_return_method(context, id, guest, debt)? {
        Ok(how) => how,
        Err(why) => {
            give_up_return(context, id, debt, &guest.node, &why);
            return Ok(());
        }
    };
    if let Some(why) = why_partner_cannot_come_along(context, partners, &debt.home)? {
        give_up_return(context, id, debt, &guest.node, &why);
        return Ok(());
    }

    let ha = context.view.ha_status()?;
    let rules = context.view.ha_rules()?;
    let within = context.view.rules.limits.ha_return_within.0;
    if is_online_in_ha(&debt.home, ha) && !ha_lets_guest_stay(id, &debt.home, context.view.cluster()?, ha, rules) {
        // HA's rules do not allow the guest on its home node at the moment. The cause may be another guest that is
        // about to leave that node, so wait before giving up.
        if waited >= within {
            give_up_return(context, id, debt, &guest.node, "HA's rules want it elsewhere");
        }
        return Ok(());
    }

    try_start_return_migration(context, id, guest, debt, how, within);
    context.ensure_not_refused(&key)
}

/// How the guest migrates to its home node, or why it cannot.
fn find_return_method(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<Result<MoveMethod, String>, Wait> {
    wait_for_storages(context, id, guest, debt)?;
    let view = context.view;
    Ok(match failback_method(id, guest, view.guest_detail(id)?, &debt.home, &context.case.node, view)? {
        Ok(how) => why_home_node_is_incompatible(context, id, guest, debt)?.map_or(Ok(how), Err),
        Err(obstacle) => Err(obstacle.why),
    })
}

fn is_return_requested(context: &CaseContext, id: GuestId) -> bool {
    context.case.owed.guests.get(&id).is_some_and(|debt| is_being_sent_home(context, id, debt))
}

/// HA migrates a guest's partners along with it and checks nothing, so each must be due and able to return.
fn why_partner_cannot_come_along(
    context: &mut CaseContext,
    partners: &[GuestId],
    home: &NodeName,
) -> Result<Option<String>, Wait> {
    let view = context.view;
    for id in partners.iter().copied() {
        let guest = view.listed_guest(id)?;
        let owed = context.case.owed.guests_to_return().find(|(other, debt)| *other == id && &debt.home == home);
        let why = match owed.map(|(_, debt)| debt.clone()) {
            _ if is_failback_disabled(id, view.ha_rules()?) => Some("whose failback is off".to_owned()),
            None => Some(format!("which stays on {}", guest.node)),
            Some(debt) => match find_return_method(context, id, guest, &debt)? {
                Ok(_) => None,
                Err(why) => Some(format!("which cannot return: {why}")),
            },
        };
        if let Some(why) = why {
            return Ok(Some(format!("HA keeps it together with guest {id}, {why}")));
        }
    }
    Ok(None)
}

/// The worker on a guest's node carries out its migration. Without it, HA lists the guest as migrating for ever.
fn ensure_ha_worker_runs(context: &CaseContext, node: &NodeName) -> Result<(), Wait> {
    let machine = context.view.node_capabilities(node, &context.case.node);
    let Some(machine) = machine.if_known("the return goes on, and a later turn asks again") else { return Ok(()) };
    let services: Vec<String> = machine.stopped_ha_services().map(str::to_owned).collect();
    if services.iter().any(|service| service == HA_WORKER_SERVICE) {
        return Err(HaWait::HaServicesStopped { node: node.clone(), services }.into());
    }
    Ok(())
}

/// HA moves no locked guest, and Proxmox never clears the lock of a task that was killed.
fn ensure_no_lock_is_left_behind(context: &CaseContext, id: GuestId, guest: &Guest) -> Result<(), Wait> {
    let view = context.view;
    let is_overdue = age_at(view.now, context.case.phase.since()) >= view.rules.limits.ha_return_within.0;
    let Some(lock) = guest.lock.as_ref().filter(|_| is_overdue) else { return Ok(()) };
    match wait_reason_for_locked_guest(view.now, id, guest, lock, view.node_detail(&guest.node)?) {
        wait @ Wait::Guest(GuestWait::LockLeftBehind { .. }) => Err(wait),
        _ => Ok(()),
    }
}

/// Whether HA will move the guest away from `current_node` in its next cycle. HA does so if the guest once left another
/// node for maintenance and that node is back, even if it is not the guest's home.
pub(super) fn will_ha_move_guest_back(
    context: &CaseContext,
    id: GuestId,
    current_node: &NodeName,
) -> Result<bool, Wait> {
    let ha = context.view.ha_status()?;
    let back = ha.services.get(&id).and_then(|service| service.maintenance_node.as_ref());
    let Some((name, node)) = back.and_then(|name| Some((name, ha.nodes.get(name)?))) else {
        return Ok(false);
    };
    let open = node.state == HaNodeState::Online && !node.maintenance_requested;
    if !open || name == current_node {
        return Ok(false);
    }
    let rules = context.view.ha_rules()?;
    Ok(!is_failback_disabled(id, rules) && would_ha_return_guest_to(id, name, ha, rules))
}

/// Whether the case's node has failed during the return, and has to pass its health checks again before it gets guests.
pub(crate) fn is_home_being_rechecked(context: &CaseContext, debt: &GuestDebt) -> bool {
    debt.home == context.case.node
        && matches!(context.case.owed.recheck, Some(NodeRecheck::DueSince(_) | NodeRecheck::PassingSince(_)))
}
