//! Shuts the guests down in their reverse start order. Those of one rank go side by side.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::cluster_stop::{SHUTDOWN_TIME_DEFAULT, StartDebt, StartRank, StopAction, StopGuest};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::StopEvent;
use pitlane_model::observed::{GuestActivity, NodeActivity, PveTask};
use pitlane_model::time::{Time, age_at, time_after};
use pitlane_model::wait::{GuestWait, StopWait, Wait};

use super::context::StopContext;
use crate::rules::cluster_stop::is_test_copy;
use crate::view::Reading;

/// How long a request may take to show as a task. Through HA, that is two rounds of its daemons.
const TASK_SHOWS_WITHIN: Duration = Duration::from_secs(20);
/// How long the next rank waits for a guest that is being stopped by force. A locked one cannot be stopped at all.
const FORCE_TAKES: Duration = Duration::from_secs(10);

struct RunningGuest<'a> {
    id: GuestId,
    node: NodeName,
    rank: StartRank,
    state: &'a GuestActivity,
    node_activity: &'a NodeActivity,
}

/// `Ok` means that no guest runs but pitlane's own.
pub(super) fn shut_guests_down(context: &mut StopContext) -> Result<(), Wait> {
    let running = record_running_guests(context);
    if context.is_past(|deadline| deadline.guests_off_by) {
        for guest in &running {
            limit_shutdown_time(context, guest.id, context.view.now);
        }
    }
    for guest in &running {
        force_off_if_overdue(context, guest);
    }
    ensure_no_silent_node_runs_guests(context)?;

    let pending: Vec<&RunningGuest> = running.iter().filter(|guest| !is_left_to_its_node(context, guest.id)).collect();
    let Some(rank) = pending.iter().map(|guest| guest.rank).max() else {
        let guests: Vec<GuestId> = running.iter().map(|guest| guest.id).collect();
        return if guests.is_empty() { Ok(()) } else { Err(StopWait::GuestsShuttingDown { guests }.into()) };
    };
    share_out_remaining_time(context, rank, &pending);

    let current: Vec<&RunningGuest> = pending.into_iter().filter(|guest| guest.rank == rank).collect();
    shut_down_rank(context, rank, &current)
}

/// Lists the guests that run, and saves that they are owed. Somebody may have started or moved one since the plan.
fn record_running_guests<'a>(context: &mut StopContext<'_, 'a>) -> Vec<RunningGuest<'a>> {
    let mut running = Vec::new();
    for (node, node_activity) in context.answering_nodes() {
        let scope = &mut context.stop.scope;
        for (id, state) in node_activity.running_guests().filter(|(id, _)| scope.own_guest != Some(*id)) {
            let guest = scope.guests.entry(id).or_insert_with(|| StopGuest::with_defaults(state.kind, node.clone()));
            guest.node = node.clone();
            if !is_test_copy(id, context.view) {
                guest.debt = StartDebt::Owed;
            }
            running.push(RunningGuest { id, node: node.clone(), rank: guest.rank, state, node_activity });
        }
    }
    running
}

/// With a deadline, a silent node holds up the others only while one of its guests is known to be shutting down.
fn ensure_no_silent_node_runs_guests(context: &StopContext) -> Result<(), Wait> {
    let is_dead = |node: &NodeName| {
        context.view.cluster().is_known_and("the node is waited for", |cluster| !cluster.is_online(node))
    };
    let has_guest_with_time_left = |node: &NodeName| {
        let mut guests = context.stop.scope.guests.values();
        guests.any(|guest| &guest.node == node && guest.force_at > Some(context.view.now))
    };

    let mut nodes = context.silent_nodes();
    nodes.retain(|node| !is_dead(node) && (context.stop.deadline.is_none() || has_guest_with_time_left(node)));
    if nodes.is_empty() { Ok(()) } else { Err(StopWait::NodesSilent { nodes }.into()) }
}

/// Gives this rank its share of the time until the deadline. What it does not use is left for the later ranks.
fn share_out_remaining_time(context: &mut StopContext, rank: StartRank, pending: &[&RunningGuest]) {
    let Some(deadline) = context.stop.deadline else { return };
    let now = context.view.now;

    let mut longest_by_rank: BTreeMap<StartRank, Duration> = BTreeMap::new();
    for guest in pending {
        let longest = longest_by_rank.entry(guest.rank).or_default();
        *longest = (*longest).max(context.stop.scope.guests[&guest.id].shutdown_time.0);
    }
    let share = share_of_time(rank, &longest_by_rank, age_at(deadline.guests_off_by, now));

    for guest in pending.iter().filter(|guest| guest.rank == rank) {
        let stored = &context.stop.scope.guests[&guest.id];
        if stored.force_at.is_none() {
            limit_shutdown_time(context, guest.id, time_after(now, stored.shutdown_time.0.min(share)));
        }
    }
}

/// Divides the time among the ranks in proportion to what their slowest guests may take.
pub(super) fn share_of_time(
    rank: StartRank,
    longest_by_rank: &BTreeMap<StartRank, Duration>,
    available: Duration,
) -> Duration {
    let wanted_in_all: Duration = longest_by_rank.values().sum();
    let wanted = longest_by_rank[&rank];
    if wanted_in_all <= available { wanted } else { available.mul_f64(wanted.div_duration_f64(wanted_in_all)) }
}

fn limit_shutdown_time(context: &mut StopContext, id: GuestId, until: Time) {
    if let Some(guest) = context.stop.scope.guests.get_mut(&id) {
        guest.force_at = Some(guest.force_at.map_or(until, |earlier| earlier.min(until)));
    }
}

fn force_off_if_overdue(context: &mut StopContext, guest: &RunningGuest) {
    let is_overdue = context.stop.scope.guests[&guest.id].force_at.is_some_and(|at| at <= context.view.now);
    if !is_overdue || guest.state.lock.is_some() {
        return;
    }

    note_if_stopped_through_ha(context, guest.id);
    let action = StopAction::ForceStop { guest: guest.id, kind: guest.state.kind, on: guest.node.clone() };
    if context.plan_call_if_due(action, TASK_SHOWS_WITHIN) {
        context.record_event(StopEvent::GuestForcedOff { guest: guest.id });
    }
}

/// Whether even force has not stopped the guest. The node's shutdown then ends its backup, and stops it.
fn is_left_to_its_node(context: &StopContext, id: GuestId) -> bool {
    context.stop.scope.guests[&id].force_at.is_some_and(|at| time_after(at, FORCE_TAKES) <= context.view.now)
}

fn shut_down_rank(context: &mut StopContext, rank: StartRank, guests: &[&RunningGuest]) -> Result<(), Wait> {
    let mut first_obstacle = None;
    let mut newly_asked = Vec::new();
    for guest in guests {
        let action = StopAction::Shutdown { guest: guest.id, kind: guest.state.kind, on: guest.node.clone() };
        let is_forced = context.stop.scope.guests[&guest.id].force_at.is_some_and(|at| at <= context.view.now);
        let is_under_way = guest.node_activity.latest_shutdown_of(guest.id).is_some_and(PveTask::is_running);

        if let Some(obstacle) = find_obstacle(context, guest, &action) {
            first_obstacle.get_or_insert(obstacle);
        }
        if is_forced || is_under_way || guest.state.lock.is_some() || has_used_up_shutdowns(context, guest, &action) {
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
    let mut guests: Vec<GuestId> = guests.iter().map(|guest| guest.id).collect();
    guests.sort_unstable();
    Err(first_obstacle.unwrap_or(StopWait::GuestsShuttingDown { guests }.into()))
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
    let is_under_way = guest.node_activity.latest_shutdown_of(guest.id).is_some_and(PveTask::is_running);
    is_under_way && context.accepted_count(action) > 0 && !context.was_tried_within(action, shutdown_time)
}

/// A guest that somebody has started again after a successful shutdown is asked anew.
fn has_used_up_shutdowns(context: &StopContext, guest: &RunningGuest, action: &StopAction) -> bool {
    let last_end = guest.node_activity.latest_shutdown_of(guest.id).and_then(|task| task.ended.as_ref());
    is_last_shutdown_sent(context, guest, action) && last_end.is_some_and(|end| !end.is_success())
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

fn note_if_stopped_through_ha(context: &mut StopContext, id: GuestId) {
    let is_through_ha = match context.view.ha_status() {
        Ok(ha) => ha.is_controlling(id),
        // If unknown, it is assumed for HA's guests. That only makes their start wait until HA is armed.
        Err(_) => context.stop.owes_arming_ha || !context.stop.scope.disarms_ha,
    };
    if let Some(guest) = context.stop.scope.guests.get_mut(&id) {
        guest.was_stopped_through_ha |= is_through_ha && guest.is_ha_resource;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_time_is_divided_in_proportion() {
        let secs = Duration::from_secs;
        let longest = BTreeMap::from([(StartRank::Order(1), secs(300)), (StartRank::Unordered, secs(100))]);

        assert_eq!(share_of_time(StartRank::Unordered, &longest, secs(600)), secs(100));
        assert_eq!(share_of_time(StartRank::Unordered, &longest, secs(200)), secs(50));
        assert_eq!(share_of_time(StartRank::Order(1), &longest, secs(200)), secs(150));
        assert_eq!(share_of_time(StartRank::Order(1), &longest, Duration::ZERO), Duration::ZERO);
    }
}
