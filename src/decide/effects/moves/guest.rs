//! The move of a single guest: what Proxmox's tasks show of it, and what is recorded in its debt.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::{DrainEvent, ReturnEvent};
use pitlane_model::observed::{Guest, PowerState, PveTask, is_task_time_at_or_after};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::step::StepAction;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Time, age_at, is_within_last};
use pitlane_model::wait::{GuestWait, Wait};

use crate::faults::whole_seconds;
use crate::placement::host_processor::is_host_cpu_passed_through;
use crate::placement::storages::find_volume_of_unknown_size;
use crate::reading::Reading;
use crate::turn::CaseContext;
use crate::view::DecisionView;

/// The time for a requested migration to appear in the task list. Repeating the step sooner could start a second
/// migration.
pub(crate) const MOVE_SETTLE_TIME: Duration = Duration::from_secs(15);
/// The time before a cancellation is repeated. Cancelling is best effort, and later turns observe the result.
pub(crate) const CANCEL_SETTLE_TIME: Duration = Duration::from_secs(60);
/// The time allowed to every migration, however small the guest. A backup may hold its lock, or a storage may hang for
/// a while.
const MOVE_TIMEOUT_MIN: Duration = Duration::from_secs(600);
/// How long a returning guest waits for its home node. Longer than a server takes to reboot.
pub(crate) const HOME_NODE_TIMEOUT: Duration = Duration::from_secs(1800);

/// What one node's task list shows of a guest's migrations.
pub(crate) struct MigrationTasks<'a> {
    /// The migration task that is running.
    pub running: Option<&'a PveTask>,
    /// The number of failed tasks since the move began.
    pub failed: u32,
    pub last_failure: Option<(Time, &'a str)>,
    /// When the last successful task ended.
    arrived: Option<Time>,
}

impl<'a> MigrationTasks<'a> {
    /// When and why the move requested at `requested_at` failed. `counted` is the time of a failure that has already
    /// been counted; that failure is ignored.
    pub(crate) fn failure_time_and_reason_since(
        &self,
        requested_at: Time,
        counted_failure_at: Option<Time>,
    ) -> Option<(Time, &'a str)> {
        let old =
            |at| counted_failure_at.is_some_and(|counted_failure_at| is_task_time_at_or_after(counted_failure_at, at));
        self.last_failure.filter(|(at, _)| is_task_time_at_or_after(*at, requested_at) && !old(*at))
    }

    pub(crate) fn has_succeeded_since(&self, requested_at: Time) -> bool {
        self.arrived.is_some_and(|at| is_task_time_at_or_after(at, requested_at))
    }

    /// Whether the migration is running, or was requested or finished so recently that the cluster may not show it yet.
    pub(crate) fn is_in_progress(&self, requested_at: Time, previous_failure_at: Option<Time>, now: Time) -> bool {
        let arrived = self
            .arrived
            .is_some_and(|at| is_task_time_at_or_after(at, requested_at) && is_within_last(now, at, MOVE_SETTLE_TIME));
        self.running.is_some()
            || (self.failure_time_and_reason_since(requested_at, previous_failure_at).is_none()
                && (arrived || is_within_last(now, requested_at, MOVE_SETTLE_TIME)))
    }
}

/// Reads a guest's moves from the task list of `node`, where migrations off it run.
pub(crate) fn migration_tasks<'a>(
    guest: GuestId,
    node: &NodeName,
    since: Time,
    view: &'a DecisionView,
) -> Result<MigrationTasks<'a>, Wait> {
    let tasks = view.node_detail(node)?.tasks.iter().filter(|task| task.is_migration_of(guest));
    let mut moving = MigrationTasks { running: None, failed: 0, last_failure: None, arrived: None };
    for task in tasks {
        match &task.ended {
            None => moving.running = Some(task),
            Some(end) if !end.is_success() && is_task_time_at_or_after(task.started, since) => {
                moving.failed += 1;
                if moving.last_failure.is_none_or(|(at, _)| end.at > at) {
                    moving.last_failure = Some((end.at, &end.status));
                }
            }
            Some(end) if end.is_success() => moving.arrived = moving.arrived.max(Some(end.at)),
            Some(_) => {}
        }
    }
    Ok(moving)
}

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

/// Several times the expected duration, and never less than twice that, so that a large guest can finish.
pub(crate) fn migration_time_limit_by_size(id: GuestId, guest: &Guest, view: &DecisionView) -> Result<Duration, Wait> {
    let packing = &view.rules.packing;
    let rates = view.migration_rates();
    let share = rates.network_bytes_per_sec(&guest.node, packing.configured_network_bytes_per_sec(&guest.node))
        / u64::from(packing.slots_out.max(1));
    let rate = rates.stream.value.min(share).max(1);
    let detail = view.guest_detail(id)?;
    let disks = detail.bytes_to_copy();
    let needs = Duration::from_secs(guest.memory_used / rate + disks / rate.min(rates.disk.value).max(1));
    let generous = MOVE_TIMEOUT_MIN + needs.saturating_mul(4);
    let longest = view.rules.limits.migration_max.0.max(needs.saturating_mul(2));
    Ok(if find_volume_of_unknown_size(detail).is_some() { longest } else { generous.min(longest) })
}

/// The wait for a guest that is locked without a running task, which a person has to investigate.
pub(crate) fn guest_locked_wait(id: GuestId, guest: &Guest, lock: &str) -> Wait {
    let kind = Some(guest.kind);
    let node = Some(guest.node.clone());
    GuestWait::GuestLocked { guest: id, lock: lock.to_owned(), kind, node }.into()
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
    let was = if live == PowerState::Stopped { PowerState::Stopped } else { PowerState::Running };
    let native = context.view.guest_detail(id).is_known_and("the return reads the processor type again", |detail| {
        is_host_cpu_passed_through(&detail.requirements)
    });
    context.case.owed.guests.entry(id).or_insert_with(|| GuestDebt {
        name: guest.name.clone(),
        kind: guest.kind,
        home: home.clone(),
        was,
        ha: guest.ha,
        native,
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
