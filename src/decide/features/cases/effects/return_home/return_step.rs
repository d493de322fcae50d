//! The next step for a guest that is away, and that pitlane migrates home itself.

use std::collections::BTreeSet;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, GuestKind, PowerState};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::plan::MoveMethod;
use pitlane_model::step_key::StepKey;
use pitlane_model::wait::Wait;

use super::cpu_compatibility::why_home_node_is_incompatible;
use super::failback_plan::{FailbackProgress, MANUAL_MAINTENANCE, guests_yet_to_leave, try_start_return_migration};
use super::failed_returns::why_requests_keep_failing;
use super::first_vm::{has_vm_failed_to_return_first, must_wait_for_first_vm};
use super::ha_failback::is_home_being_rechecked;
use super::home_storages::wait_for_storages;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::guest_health::failed_arrivals::{ensure_no_arrival_failed, record_failed_arrival};
use crate::features::cases::effects::guest_health::hung_guests::ensure_guest_is_fit_to_return;
use crate::features::cases::effects::guest_health::resume_if_frozen;
use crate::features::cases::effects::moves::first_arrivals::must_wait_for_first_of_kind;
use crate::features::cases::effects::moves::guest::{cancel_migration_if_overdue, give_up_return, set_guest_location};
use crate::features::cases::effects::moves::move_retries::{
    MoveResult, assess_move_and_record_failure, failed_moves, is_next_try_due,
};
use crate::gate::find_shortage_for_return;
use crate::rules::guest_locks::guest_locked_wait;
use crate::rules::migratability::failback_method;
use crate::rules::migration_tasks::{MOVE_SETTLE_TIME, migration_tasks};

enum ReturnStep {
    /// The guest cannot move yet, and no other guest waits for it.
    NotReady,
    /// The guest keeps its place in the order, and waits for a slot, an earlier move or its home node.
    Queued,
    /// Its home node has room for it only when one of these guests has left.
    BlockedBy(BTreeSet<GuestId>),
    GiveUp(String),
    /// A container has failed to move, so its home node gets no further guest.
    GiveUpAndCloseHome(String),
    Start(MoveMethod),
}

pub(super) fn return_non_ha_guest(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
    progress: &mut FailbackProgress,
) -> Result<(), Wait> {
    if follow_migration(context, id, guest, debt)? == MigrationState::UnderWay {
        return Ok(());
    }
    resume_if_frozen(context, id, guest)?;

    match choose_return_step(context, id, guest, debt, progress)? {
        ReturnStep::Queued => {}
        ReturnStep::NotReady => {
            progress.not_ready.insert(id);
        }
        ReturnStep::BlockedBy(others) => {
            progress.blocked.insert(id, others);
        }
        ReturnStep::GiveUp(why) => give_up_return(context, id, debt, &guest.node, &why),
        ReturnStep::GiveUpAndCloseHome(why) => {
            record_failed_arrival(context, id, &debt.home);
            give_up_return(context, id, debt, &guest.node, &why);
        }
        ReturnStep::Start(method) => {
            if try_start_return_migration(context, id, guest, debt, method, MOVE_SETTLE_TIME) {
                progress.slots.record_started_move(&guest.node, &debt.home);
            }
            context.ensure_not_refused(&StepKey::Return(id))?;
        }
    }
    Ok(())
}

#[derive(PartialEq, Eq)]
enum MigrationState {
    UnderWay,
    Idle,
}

/// Cancels a migration that takes too long, and records one that has ended without moving the guest.
fn follow_migration(
    context: &mut CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<MigrationState, Wait> {
    // Migrations are listed by their source node. That node is read because it holds an owed guest.
    let tasks = migration_tasks(id, &guest.node, context.case.phase.since(), context.view)?;
    if let Some(task) = tasks.running {
        cancel_migration_if_overdue(context, id, guest, task);
        return Ok(MigrationState::UnderWay);
    }

    let GuestLocation::Returning { since, .. } = debt.at else { return Ok(MigrationState::Idle) };
    if assess_move_and_record_failure(context, id, &StepKey::Return(id), &tasks, since) == MoveResult::InProgress {
        return Ok(MigrationState::UnderWay);
    }
    set_guest_location(context, id, GuestLocation::Away { node: guest.node.clone() });
    Ok(MigrationState::Idle)
}

fn choose_return_step(
    context: &CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
    progress: &FailbackProgress,
) -> Result<ReturnStep, Wait> {
    let failures = failed_moves(context, id);
    if let Some(tries) = failures.filter(|tries| tries.failed >= context.view.rules.limits.migration_tries_max) {
        return Ok(ReturnStep::GiveUp(tries.why.clone()));
    }
    if let Some(lock) = &guest.lock {
        return Err(guest_locked_wait(id, guest, lock, context.view));
    }
    if let Some(why) = why_requests_keep_failing(context, id) {
        return Ok(ReturnStep::GiveUp(why));
    }

    // A guest that is off has nothing to lose, and is started only at home.
    let is_off = context.view.guest_detail(id)?.current_power(guest.power) == PowerState::Stopped;
    if !is_off {
        ensure_guest_is_fit_to_return(context, id, guest)?;
        if let Some(tries) = failures.filter(|_| guest.kind == GuestKind::Lxc) {
            let why = format!("its move failed, and another try would stop it again: {}", tries.why);
            return Ok(ReturnStep::GiveUpAndCloseHome(why));
        }
        ensure_no_arrival_failed(context, &debt.home)?;
    }

    if is_home_being_rechecked(context, debt)
        || !is_next_try_due(context, id)?
        || must_wait_for_first_vm(context, debt, progress)
        || (!is_off && must_wait_for_first_of_kind(context, id, &debt.home)?)
    {
        return Ok(ReturnStep::NotReady);
    }
    if has_vm_failed_to_return_first(context, debt) {
        let why = format!("no VM could migrate to {}, and a container would be stopped to try it", debt.home);
        return Ok(ReturnStep::GiveUp(why));
    }
    if progress.must_wait_for_earlier_move(context, id) {
        return Ok(ReturnStep::Queued);
    }

    let detail = context.view.guest_detail(id)?;
    wait_for_storages(context, id, guest, debt)?;
    if let Some(why) = why_home_node_is_incompatible(context, id, guest, debt)? {
        return Ok(ReturnStep::GiveUp(why));
    }
    match failback_method(id, guest, detail, &debt.home, &context.case.node, context.view)? {
        Ok(method) => choose_step_by_room(context, id, guest, debt, method, progress),
        Err(obstacle) => Ok(ReturnStep::GiveUp(obstacle.why)),
    }
}

/// For a guest that could migrate by `method`: whether its home node takes it now.
fn choose_step_by_room(
    context: &CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
    method: MoveMethod,
    progress: &FailbackProgress,
) -> Result<ReturnStep, Wait> {
    let home = &debt.home;
    let refusal = if progress.open_homes.contains(home) {
        find_shortage_for_return(id, home, method, context.view)?
    } else if context.view.nodes_held_by_other_cases(&context.case.node).contains(home) {
        // Another case holds the home node, and will release it.
        return Ok(ReturnStep::Queued);
    } else if context.view.ha_status()?.is_maintenance_requested(home) {
        Some(MANUAL_MAINTENANCE.to_owned())
    } else {
        // HA does not show the node as online yet.
        return Ok(ReturnStep::Queued);
    };

    let Some(why) = refusal else {
        let has_slot = progress.slots.has_free_slot(context, id, &guest.node, home);
        return Ok(if has_slot { ReturnStep::Start(method) } else { ReturnStep::Queued });
    };
    // A running move to or from the node may be the reason for the refusal.
    if progress.slots.has_migration_to_or_from(home) {
        return Ok(ReturnStep::Queued);
    }

    let others = guests_yet_to_leave(context, home);
    Ok(if others.is_empty() { ReturnStep::GiveUp(why) } else { ReturnStep::BlockedBy(others) })
}
