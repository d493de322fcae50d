//! Which guest returns first. A VM goes before any container, because it goes on running if its migration fails.
//!
//! One VM is sent home before HA maintenance ends. If HA would stop a container to move it, maintenance stays on until
//! that VM has arrived, and after a failure until a retry. A VM that cannot move at once is waited for only while Proxmox
//! has yet to retry its interrupted replication.

use pitlane_model::case::Phase;
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{GuestKind, PowerState};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::plan::PlannedMigration;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::{BackupWait, DrainWait, GuestWait, Wait};

use super::cpu_compatibility::why_home_node_is_incompatible;
use super::failback_plan::{FailbackProgress, try_start_return_migration};
use super::{complete_return, has_room_for_all_returns, start_stopped_guests_at_home};
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::guest_health::failed_arrivals::{ensure_no_arrival_failed, record_failed_arrival};
use crate::features::cases::effects::guest_health::hung_guests::ensure_guest_is_fit_to_return;
use crate::features::cases::effects::guest_health::resume_if_frozen;
use crate::features::cases::effects::guest_health::watched_guests::is_trial_undecided;
use crate::features::cases::effects::moves::first_arrivals::{has_returned_unharmed, is_home_on_trial};
use crate::features::cases::effects::moves::guest::{HOME_NODE_TIMEOUT, is_guest_recorded_away_on, set_guest_location};
use crate::features::cases::effects::moves::move_retries::{MoveResult, assess_move_and_record_failure, failed_moves};
use crate::features::cases::effects::moves::reused_ids::give_up_replaced_guests;
use crate::gate::find_shortage_for_return;
use crate::rules::ha::{is_failback_disabled, is_waiting_for_recovery_node};
use crate::rules::migratability::failback_method;
use crate::rules::migration_tasks::{MOVE_SETTLE_TIME, expected_migration_time, migration_tasks};

/// # Errors
/// HA's containers have to wait: the VM awaits its replication, is on its way, or did not arrive running and nobody has asked for a retry.
pub(crate) fn send_first_vm_home(context: &mut CaseContext) -> Result<(), Wait> {
    give_up_replaced_guests(context);
    if !may_vm_precede_ha(context)? {
        return Ok(());
    }
    if would_ha_restart_container_first(context)? {
        return advance_first_vm(context);
    }

    // The phase's first turn has not read the guests. The next one follows at once, and the VM's step then comes first.
    if context.case.phase.since() == context.view.now {
        for (id, _) in context.case.owed.guests_to_return() {
            context.view.guest_detail(id)?;
        }
    }
    if context.view.ha_status()?.armed && has_room_for_all_returns(context) {
        // Nothing waits for this VM yet, and its ordinary return reports what goes wrong.
        let _ = advance_first_vm(context);
    }
    Ok(())
}

fn advance_first_vm(context: &mut CaseContext) -> Result<(), Wait> {
    let mut vms = Vec::from_iter(context.case.owed.guests.clone());
    vms.retain(|(_, debt)| {
        !debt.ha
            && debt.kind == GuestKind::Qemu
            && debt.power_to_restore == PowerState::Running
            && debt.home == context.case.node
    });

    // It goes alone, so a slow one would leave the other slots idle for long.
    vms.sort_by_cached_key(|(id, _)| expected_migration_time(*id, &context.case.node, 1, context.view));

    if let Some((id, debt)) = vms.iter().find(|(id, debt)| has_had_its_try(context, *id, debt)) {
        return wait_for_arrival(context, *id, debt);
    }

    let mut replication_wait = None;
    for (id, debt) in vms.iter().filter(|(_, debt)| matches!(debt.at, GuestLocation::Away { .. })) {
        match try_send_vm(context, *id, debt) {
            Ok(true) => return Err(DrainWait::GuestsNotHome { guests: vec![*id] }.into()),
            Err(wait) if wait.needs_detailed_read() => return Err(wait),
            // This wait has a time limit. One for a node that is still out could depend on this case.
            Err(wait @ Wait::Backup(BackupWait::ReplicationInterrupted { is_node_back: true, .. })) => {
                replication_wait = replication_wait.or(Some(wait));
            }
            // If unknown, this VM returns with the others.
            Ok(false) | Err(_) => {}
        }
    }

    let Some(wait) = replication_wait else { return Ok(()) };
    start_stopped_guests_at_home(context)?;
    Err(wait)
}

fn may_vm_precede_ha(context: &CaseContext) -> Result<bool, Wait> {
    let case = &context.case;
    if case.owed.maintenance.is_none() || !case.is_returning_after_health_checks() {
        return Ok(false);
    }
    let ha = context.view.ha_status()?;
    // A guest that is down may be waiting for this node.
    Ok(ha.is_maintenance_requested(&case.node) && !ha.services.keys().any(|id| is_waiting_for_recovery_node(*id, ha)))
}

fn would_ha_restart_container_first(context: &CaseContext) -> Result<bool, Wait> {
    let case = &context.case;
    let rules = context.view.ha_rules()?;
    let mut own = case.owed.guests_to_return().filter(|(_, debt)| debt.ha && debt.home == case.node);
    Ok(own.any(|(id, debt)| would_be_first_restart_at_home(context, debt) && !is_failback_disabled(id, rules)))
}

/// A retry gives a VM that is still away another try.
fn has_had_its_try(context: &CaseContext, id: GuestId, debt: &GuestDebt) -> bool {
    let key = StepKey::Return(id);
    let is_retried = matches!(debt.at, GuestLocation::Away { .. })
        && context.attempt_count(&key) == 0
        && !context.case.owed.failed_arrivals.contains_key(&id);
    context.was_tried_in_phase(&key) && !is_retried
}

fn try_send_vm(context: &mut CaseContext, id: GuestId, debt: &GuestDebt) -> Result<bool, Wait> {
    let view = context.view;
    let cluster = view.cluster()?;
    let Some(guest) = cluster.guests.get(&id) else { return Ok(false) };
    let is_away = guest.node != debt.home && is_guest_recorded_away_on(debt, &guest.node);
    if !is_away || guest.ha || guest.lock.is_some() || !cluster.is_online(&guest.node) {
        return Ok(false);
    }
    let detail = view.guest_detail(id)?;
    ensure_guest_is_fit_to_return(context, id, guest)?;
    if detail.current_power(guest.power) != PowerState::Running
        || why_home_node_is_incompatible(context, id, guest, debt)?.is_some()
    {
        return Ok(false);
    }
    let outcome = failback_method(id, guest, detail, &debt.home, &context.case.node, view)?;
    // If unknown, the error has been passed on. An obstacle is reported by the VM's ordinary return.
    let Ok(method) = outcome else { return Ok(false) };
    let has_started = find_shortage_for_return(id, &debt.home, method, view)?.is_none()
        && try_start_return_migration(context, id, guest, debt, method, MOVE_SETTLE_TIME);

    // Only a planned live migration tells that a VM which arrives stopped has crashed.
    if has_started && let Phase::GivingBack { return_moves, .. } = &mut context.case.phase {
        return_moves.push(PlannedMigration {
            guest: id,
            name: guest.name.clone(),
            kind: guest.kind,
            to: debt.home.clone(),
            how: method,
            from: Some(guest.node.clone()),
            after: Vec::new(),
            expected: None,
        });
    }
    Ok(has_started)
}

/// A migration that never began or takes too long is left to the ordinary return.
fn wait_for_arrival(context: &mut CaseContext, id: GuestId, debt: &GuestDebt) -> Result<(), Wait> {
    let view = context.view;
    let GuestLocation::Returning { from, since } = &debt.at else {
        if is_trial_undecided(context, id) && debt.at == GuestLocation::Home {
            return Err(GuestWait::SignOfLifeAwaited { guest: id }.into());
        }
        return wait_for_retry_if_failed(context, id, debt);
    };
    let Some(guest) = view.cluster()?.guests.get(&id) else { return Ok(()) };

    let elapsed = age_at(view.now, *since);
    let is_pending = if guest.node == debt.home {
        complete_return(context, id, guest, debt)?;
        ensure_no_arrival_failed(context, &debt.home)?;
        let is_back = context.case.owed.guests.get(&id).is_some_and(|debt| debt.at == GuestLocation::Home);
        (!is_back && elapsed < HOME_NODE_TIMEOUT) || is_trial_undecided(context, id)
    } else if elapsed >= HOME_NODE_TIMEOUT || !view.cluster()?.is_online(from) {
        false
    } else if elapsed < MOVE_SETTLE_TIME {
        true
    } else {
        let tasks = migration_tasks(id, from, context.case.phase.since(), view)?;
        let result = assess_move_and_record_failure(context, id, &StepKey::Return(id), &tasks, *since);
        if matches!(result, MoveResult::Failed | MoveResult::ClearedLeftover) {
            set_guest_location(context, id, GuestLocation::Away { node: guest.node.clone() });
            record_failed_arrival(context, id, &debt.home);
            return wait_for_retry_if_failed(context, id, debt);
        }
        tasks.running.is_some()
    };

    if is_pending { Err(DrainWait::GuestsNotHome { guests: vec![id] }.into()) } else { Ok(()) }
}

/// Guests that are frozen, or were left stopped on the node, do not wait for the retry.
fn wait_for_retry_if_failed(context: &mut CaseContext, id: GuestId, debt: &GuestDebt) -> Result<(), Wait> {
    let Err(wait) = ensure_no_arrival_failed(context, &debt.home) else { return Ok(()) };
    start_stopped_guests_at_home(context)?;
    if let Some(guest) = context.view.cluster()?.guests.get(&id) {
        resume_if_frozen(context, id, guest)?;
    }
    Err(wait)
}

/// Whether this is a running container, and no VM has shown yet that guests run on its home node.
pub(super) fn would_be_first_restart_at_home(context: &CaseContext, debt: &GuestDebt) -> bool {
    debt.kind == GuestKind::Lxc
        && debt.power_to_restore == PowerState::Running
        && !running_vms_of_same_home(context, debt).any(|(id, vm)| has_returned_unharmed(context, *id, vm))
}

pub(super) fn must_wait_for_first_vm(context: &CaseContext, debt: &GuestDebt, progress: &FailbackProgress) -> bool {
    // A VM that cannot move, or that needs room first, holds up no container.
    let is_about_to_move = |id: &GuestId| {
        let is_unread = context.view.guest_detail(*id).is_err_and(|wait| wait.needs_detailed_read());
        is_unread || !(progress.not_ready.contains(id) || progress.blocked.contains_key(id))
    };
    let is_being_tried = |(id, vm): (&GuestId, &GuestDebt)| match vm.at {
        GuestLocation::Returning { .. } => true,
        GuestLocation::Away { .. } => is_about_to_move(id) || failed_moves(context, *id).is_some(),
        _ => is_home_on_trial(context, *id, vm),
    };
    would_be_first_restart_at_home(context, debt) && running_vms_of_same_home(context, debt).any(is_being_tried)
}

/// Whether this is a running container, no VM has returned to its home node unharmed, and one was tried and given up.
pub(super) fn has_vm_failed_to_return_first(context: &CaseContext, debt: &GuestDebt) -> bool {
    let has_failed = |(id, vm): (&GuestId, &GuestDebt)| {
        matches!(vm.at, GuestLocation::Stays { .. }) && context.was_tried_in_phase(&StepKey::Return(*id))
    };
    would_be_first_restart_at_home(context, debt) && running_vms_of_same_home(context, debt).any(has_failed)
}

fn running_vms_of_same_home<'a>(
    context: &'a CaseContext,
    debt: &'a GuestDebt,
) -> impl Iterator<Item = (&'a GuestId, &'a GuestDebt)> {
    let guests = context.case.owed.guests.iter();
    guests.filter(|(_, vm)| {
        vm.kind == GuestKind::Qemu && vm.power_to_restore == PowerState::Running && vm.home == debt.home
    })
}
