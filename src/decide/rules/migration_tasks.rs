//! What Proxmox's tasks show of a guest's migration, and how long a migration may take.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestKind, PowerState, PveTask, is_task_time_at_or_after};
use pitlane_model::time::{Time, is_within_last};
use pitlane_model::wait::Wait;

use crate::rules::placement::storages::find_volume_of_unknown_size;
use crate::view::{DecisionView, Reading};

/// The time for a requested migration to appear in the task list. Repeating the step sooner could start a second
/// migration.
pub(crate) const MOVE_SETTLE_TIME: Duration = Duration::from_secs(15);

/// The time before a cancellation is repeated. Cancelling is best effort, and later turns observe the result.
pub(crate) const CANCEL_SETTLE_TIME: Duration = Duration::from_secs(60);

/// The time allowed to every migration, however small the guest. A backup may hold its lock, or a storage may hang for
/// a while.
const MOVE_TIMEOUT_MIN: Duration = Duration::from_secs(600);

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

    /// Whether a migration has succeeded so recently that the cluster may not show it yet.
    pub(crate) fn has_just_succeeded(&self, now: Time) -> bool {
        self.arrived.is_some_and(|at| is_within_last(now, at, MOVE_SETTLE_TIME))
    }

    /// Whether the migration is running, or was requested or finished so recently that the cluster may not show it yet.
    pub(crate) fn is_in_progress(&self, requested_at: Time, previous_failure_at: Option<Time>, now: Time) -> bool {
        let arrived = self.has_succeeded_since(requested_at) && self.has_just_succeeded(now);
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

/// Whether the site has neither configured its network's speed nor had a migration measured.
pub(crate) fn are_migration_times_guessed(view: &DecisionView) -> bool {
    let packing = &view.rules.packing;
    packing.nic.is_none() && packing.nics.is_empty() && view.migration_rates().migrations == 0
}

/// How long the guest's migration is expected to take while `parallel` migrations share the network of `node`. `None`
/// if the cluster's list is unknown or lacks the guest.
pub(crate) fn expected_migration_time(
    id: GuestId,
    node: &NodeName,
    parallel: u32,
    view: &DecisionView,
) -> Option<Duration> {
    let guest = view.cluster().if_known("there is no forecast")?.guests.get(&id)?;
    let rates = view.migration_rates();
    let network = rates.network_bytes_per_sec(node, view.rules.packing.configured_network_bytes_per_sec(node));
    let rate = rates.stream.value.min(network / u64::from(parallel.max(1))).max(1);

    let detail = view.guest_detail(id).if_known("the forecast is only too short");
    let disk_secs = detail.map_or(0, |detail| detail.bytes_to_copy()) / rate.min(rates.disk.value).max(1);
    let (fixed_ms, copy_secs) = match (guest.power, guest.kind) {
        (PowerState::Stopped, _) => (rates.offline_ms.value, 0),
        (_, GuestKind::Lxc) => (rates.restart_ms.value, disk_secs),
        (_, GuestKind::Qemu) => (rates.setup_ms.value, disk_secs.saturating_add(guest.memory_used / rate)),
    };
    Some(Duration::from_millis(fixed_ms.saturating_add(copy_secs.saturating_mul(1000))))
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
