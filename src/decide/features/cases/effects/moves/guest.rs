//! The move of a single guest: what Proxmox's tasks show of it, and what is recorded in its debt.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::{DrainEvent, ReturnEvent};
use pitlane_model::observed::{Guest, PowerState, PveTask};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::Wait;

use crate::features::case_context::CaseContext;
use crate::rules::migration_tasks::{CANCEL_SETTLE_TIME, migration_time_limit_by_size};
use crate::rules::placement::host_processor::is_host_cpu_passed_through;
use crate::view::{Reading, whole_seconds};

/// How long a returning guest waits for its home node. Longer than a server takes to reboot.
pub(crate) const HOME_NODE_TIMEOUT: Duration = Duration::from_secs(1800);

/// Cancels a migration that takes too long, at most once a minute. Later turns observe what it left behind, and then
/// retry or report it.
pub(crate) fn cancel_migration_if_overdue(context: &mut CaseContext, id: GuestId, guest: &Guest, task: &PveTask) {
    let elapsed = age_at(context.view.now, task.started);
    // If unknown, the migration goes on: nobody knows how long its disks need.
    let Ok(limit) = migration_time_limit(context, id, guest) else { return };
    if elapsed <= limit {
        return;
    }
    let cancel = StepAction::CancelTask { upid: task.upid.clone(), on: task.node.clone(), guest: id };
    let planned = context.plan_step_if_due(&StepKey::CancelMigration(id), cancel, CANCEL_SETTLE_TIME);
    if planned {
        context.record_event(DrainEvent::MoveCancelled { guest: id, after: whole_seconds(elapsed) });
    }
}

/// How long this guest's migration may take. The policy's limit applies if there is one.
fn migration_time_limit(context: &CaseContext, id: GuestId, guest: &Guest) -> Result<Duration, Wait> {
    // If unknown, the guest's size decides.
    if let Ok(policy) = context.view.case_policy(&context.case)
        && let Some(within) = policy.respond.move_within
    {
        return Ok(within.0);
    }
    migration_time_limit_by_size(id, guest, context.view)
}

/// Whether the guest has no lock. Then it is not in the middle of a migration, so it is on the node where the cluster
/// lists it.
pub(crate) fn is_unlocked(guest: &Guest) -> bool {
    guest.lock.is_none()
}

pub(crate) fn set_guest_location(context: &mut CaseContext, id: GuestId, location: GuestLocation) {
    if let Some(debt) = context.case.owed.guests.get_mut(&id) {
        debt.at = location;
    }
}

/// Records the guest as owed. Must be called before the guest moves.
pub(crate) fn record_guest_debt(context: &mut CaseContext, id: GuestId, guest: &Guest, home: &NodeName) {
    // Prefer the guest's own status to the cluster's list, which lags: a guest that a person has just shut down must
    // stay down.
    let live = context
        .view
        .guest_detail(id)
        .if_known("the cluster's list has the power state too")
        .and_then(|detail| detail.live.as_ref())
        .map_or(guest.power, |l| l.power);
    let power_to_restore = if live == PowerState::Stopped { PowerState::Stopped } else { PowerState::Running };

    let uses_host_cpu =
        context.view.guest_detail(id).is_known_and("the return reads the processor type again", |detail| {
            is_host_cpu_passed_through(&detail.requirements)
        });

    context.case.owed.guests.entry(id).or_insert_with(|| GuestDebt {
        name: guest.name.clone(),
        kind: guest.kind,
        home: home.clone(),
        power_to_restore,
        ha: guest.ha,
        uses_host_cpu,
        no_failback: false,
        first_home: None,
        at: GuestLocation::OnNode,
        missing: None,
    });
}

pub(crate) fn is_guest_recorded_away_on(debt: &GuestDebt, node: &NodeName) -> bool {
    match &debt.at {
        GuestLocation::Away { node: at } | GuestLocation::Returning { from: at, .. } => at == node,
        _ => false,
    }
}

/// Leaves the guest on `node` without asking for a person's attention.
pub(crate) fn leave_guest_on_node(
    context: &mut CaseContext,
    id: GuestId,
    debt: &GuestDebt,
    node: &NodeName,
    why: &str,
) {
    context.record_event(ReturnEvent::LeftThere { guest: id, name: debt.name.clone(), why: why.to_owned() });
    set_guest_location(context, id, GuestLocation::Stays { node: Some(node.clone()), why: why.to_owned() });
}

pub(crate) fn give_up_return(context: &mut CaseContext, id: GuestId, debt: &GuestDebt, node: &NodeName, why: &str) {
    context.record_event(ReturnEvent::StaysAway { guest: id, name: debt.name.clone(), why: why.to_owned() });
    set_guest_location(context, id, GuestLocation::Stays { node: Some(node.clone()), why: why.to_owned() });
}
