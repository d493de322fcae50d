//! Shuts the guests down in their reverse start order. Those of one rank go side by side.

use std::time::Duration;

use pitlane_model::cluster_stop::{SHUTDOWN_TIME_DEFAULT, StartDebt, StartRank, StopAction, StopGuest};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::StopEvent;
use pitlane_model::observed::{GuestActivity, NodeActivity, PowerState, PveTask};
use pitlane_model::wait::{GuestWait, StopWait, Wait};

use super::context::StopContext;
use super::evidence::ensure_no_node_is_unseen;
use crate::rules::cluster_stop::is_test_copy;
use crate::rules::guest_locks::may_run_only_for_backup;
use crate::view::Reading;

/// How long a request may take to show as a task. Through HA, that is two rounds of its daemons.
pub(super) const TASK_SHOWS_WITHIN: Duration = Duration::from_secs(20);

pub(super) struct RunningGuest<'a> {
    pub id: GuestId,
    pub node: NodeName,
    pub rank: StartRank,
    pub state: &'a GuestActivity,
    pub node_activity: &'a NodeActivity,
}

impl RunningGuest<'_> {
    pub(super) fn shutdown_action(&self) -> StopAction {
        StopAction::Shutdown { guest: self.id, kind: self.state.kind, on: self.node.clone() }
    }

    pub(super) fn has_shutdown_task(&self) -> bool {
        self.node_activity.latest_shutdown_of(self.id).is_some_and(PveTask::is_running)
    }

    pub(super) fn is_its_node_stopping_all(&self) -> bool {
        self.node_activity.tasks.iter().any(|task| task.is_running() && task.kind == "stopall")
    }
}

/// For a stop without a deadline. `Ok` means that no guest is left to shut down.
pub(super) fn shut_down_rank_by_rank(context: &mut StopContext, running: &[RunningGuest]) -> Result<(), Wait> {
    let Some(rank) = running.iter().map(|guest| guest.rank).max() else { return Ok(()) };
    ensure_no_node_is_unseen(context)?;

    let current: Vec<&RunningGuest> = running.iter().filter(|guest| guest.rank == rank).collect();
    let wait = describe_shutdowns(context, &current);
    ask_rank_to_shut_down(context, rank, &current);
    Err(wait)
}

/// Lists the guests to shut down, and saves that they are owed. Somebody may have started or moved one since the plan.
pub(super) fn record_running_guests<'a>(context: &mut StopContext<'_, 'a>) -> Vec<RunningGuest<'a>> {
    let own_guest = context.stop.scope.own_guest;
    let mut running = Vec::new();
    for (node, node_activity) in context.answering_nodes() {
        let guests = &mut context.stop.scope.guests;
        for (&id, state) in node_activity.guests.iter().filter(|(id, _)| own_guest != Some(**id)) {
            if state.power == PowerState::Stopped {
                guests.entry(id).and_modify(StopGuest::forget_shutdown);
                continue;
            }

            let guest = guests.entry(id).or_insert_with(|| StopGuest::with_defaults(state.kind, node.clone()));
            guest.node = node.clone();
            if !is_test_copy(id, context.view) && !may_run_only_for_backup(state.kind, state.lock.as_deref()) {
                guest.debt = StartDebt::Owed;
            }
            running.push(RunningGuest { id, node: node.clone(), rank: guest.stop_rank(), state, node_activity });
        }
    }

    running.retain(|guest| !context.stop.is_kept_running(guest.id));
    running
}

pub(super) fn ask_rank_to_shut_down(context: &mut StopContext, rank: StartRank, guests: &[&RunningGuest]) {
    let mut newly_asked = Vec::new();
    for guest in guests {
        let action = guest.shutdown_action();
        if guest.has_shutdown_task() || guest.state.lock.is_some() || has_used_up_shutdowns(context, guest, &action) {
            continue;
        }

        note_if_stopped_through_ha(context, guest.id);
        if context.plan_call_if_due(action, TASK_SHOWS_WITHIN) {
            newly_asked.push(guest.id);
        }
    }

    if !newly_asked.is_empty() {
        newly_asked.sort_unstable();
        context.record_event(StopEvent::GuestsAskedToShutDown { rank, guests: newly_asked });
    }
}

/// The first obstacle of these guests, or else that they are shutting down.
pub(super) fn describe_shutdowns(context: &StopContext, guests: &[&RunningGuest]) -> Wait {
    let obstacle = guests.iter().find_map(|guest| find_obstacle(context, guest, &guest.shutdown_action()));

    let mut guests: Vec<GuestId> = guests.iter().map(|guest| guest.id).collect();
    guests.sort_unstable();
    obstacle.unwrap_or(StopWait::GuestsShuttingDown { guests }.into())
}

/// Each task waits for the default time, so a slow guest takes several. One more is for a guest that was still booting,
/// and has missed the first press of its power button.
fn is_last_shutdown_sent(context: &StopContext, guest: &RunningGuest, action: &StopAction) -> bool {
    let shutdown_secs = context.stop.scope.guests[&guest.id].shutdown_time.0.as_secs();
    let tasks_needed = shutdown_secs.div_ceil(SHUTDOWN_TIME_DEFAULT.0.as_secs()).max(1);
    u64::from(context.accepted_count(action)) > tasks_needed
}

/// For a guest whose own time ends before its task does.
fn is_past_short_shutdown_time(context: &StopContext, guest: &RunningGuest, action: &StopAction) -> bool {
    let shutdown_time = context.stop.scope.guests[&guest.id].shutdown_time.0;
    guest.has_shutdown_task() && context.accepted_count(action) > 0 && !context.was_tried_within(action, shutdown_time)
}

/// A guest that somebody has started again after a successful shutdown is asked anew, and so is any before a deadline.
fn has_used_up_shutdowns(context: &StopContext, guest: &RunningGuest, action: &StopAction) -> bool {
    let last_end = guest.node_activity.latest_shutdown_of(guest.id).and_then(|task| task.ended.as_ref());
    context.stop.deadline.is_none()
        && is_last_shutdown_sent(context, guest, action)
        && last_end.is_some_and(|end| !end.is_success())
}

/// Why a person may have to help this guest down. With a deadline, force does that.
fn find_obstacle(context: &StopContext, guest: &RunningGuest, action: &StopAction) -> Option<Wait> {
    let RunningGuest { id, node, state, node_activity, .. } = guest;
    if let Some(lock) = &state.lock {
        return Some(lock_wait(*id, state, lock, node, node_activity));
    }
    if context.stop.deadline.is_some() {
        return None;
    }

    let why = if has_used_up_shutdowns(context, guest, action) {
        node_activity.latest_shutdown_of(*id)?.ended.as_ref()?.status.clone()
    } else if is_last_shutdown_sent(context, guest, action) || is_past_short_shutdown_time(context, guest, action) {
        "it still runs after its time for a shutdown".to_owned()
    } else {
        return None;
    };
    Some(StopWait::GuestDoesNotShutDown { guest: *id, kind: state.kind, node: node.clone(), why }.into())
}

/// A lock whose task runs ends by itself. Any other needs a person.
pub(super) fn lock_wait(
    id: GuestId,
    guest: &GuestActivity,
    lock: &str,
    node: &NodeName,
    activity: &NodeActivity,
) -> Wait {
    if lock == "backup" && activity.is_running_backup() {
        return GuestWait::BackupRunning { node: node.clone() }.into();
    }
    match activity.tasks.iter().find(|task| task.is_running() && task.guest == Some(id) && !task.is_console()) {
        Some(task) => StopWait::TaskRunning { node: node.clone(), task: task.describe() }.into(),
        None => GuestWait::GuestLocked {
            guest: id,
            lock: lock.to_owned(),
            kind: Some(guest.kind),
            node: Some(node.clone()),
            has_no_task: true,
        }
        .into(),
    }
}

pub(super) fn note_if_stopped_through_ha(context: &mut StopContext, id: GuestId) {
    let is_controlled = context.view.ha_status().map(|ha| ha.is_controlling(id));
    let is_through_ha = is_controlled.or_assume(true, "that only makes the start wait until HA is armed");
    if let Some(guest) = context.stop.scope.guests.get_mut(&id) {
        guest.was_stopped_through_ha |= is_through_ha && guest.is_ha_resource;
    }
}
