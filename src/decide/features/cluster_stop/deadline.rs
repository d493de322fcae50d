//! Spends the time until a deadline on clean shutdowns. No guest is asked later, or forced sooner, than its node would do
//! it, unless a storage inside the cluster requires that. What pitlane cannot ask is left to the shutdown of its node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::cluster_stop::{NODE_OFF_TIME, StartRank, StopAction, StopDeadline, StopGuest, TimeShare};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::StopEvent;
use pitlane_model::time::{Time, age_at, is_within_last, time_after, time_before};
use pitlane_model::wait::{StopWait, Wait};

use super::context::StopContext;
use super::evidence::{is_unreadable, unseen_nodes};
use super::guest_stops::{
    RunningGuest, TASK_SHOWS_WITHIN, ask_rank_to_shut_down, describe_shutdowns, lock_wait, note_if_stopped_through_ha,
};

/// How long pitlane tries to ask a guest. A backup can take 20 s to end.
const OBSTACLE_PATIENCE: Duration = Duration::from_secs(30);
/// No guest is forced sooner after it was asked.
const ASKED_TIME_MIN: Duration = Duration::from_secs(20);
/// What HA allows its guests, whatever their options say.
const HA_SHUTDOWN_TIME: Duration = Duration::from_secs(60);
const DISARMING_TAKES: Duration = Duration::from_secs(30);
pub(super) const FORCE_TAKES: Duration = Duration::from_secs(10);
/// A job that was queued begins when the running one ends.
const BACKUP_ENDS_WITHIN: Duration = Duration::from_secs(5);

/// For an order that pitlane gets to late. An armed HA notes a guest's shutdown, and does not start it after the boot.
pub(super) fn leave_time_to_disarm(deadline: StopDeadline, now: Time) -> StopDeadline {
    let wanted = time_after(now, DISARMING_TAKES).min(time_before(deadline.guests_off_by, HA_SHUTDOWN_TIME));
    StopDeadline { flags_set_by: deadline.flags_set_by.max(wanted), ..deadline }
}

/// A backup locks its guest against every shutdown, and would not finish anyway.
pub(super) fn end_backups(context: &mut StopContext) {
    if context.stop.deadline.is_none() {
        return;
    }

    for (node, activity) in context.answering_nodes() {
        let is_due = activity.is_running_backup() && !was_told(context, &node);
        if is_due && context.plan_call_if_due(StopAction::EndBackup { node: node.clone() }, BACKUP_ENDS_WITHIN) {
            context.record_event(StopEvent::BackupAskedToEnd { node });
        }
    }
}

/// `Ok` means that all guests are off, left to their nodes, or the servers of those.
pub(super) fn shut_down_in_time(
    context: &mut StopContext,
    deadline: &StopDeadline,
    running: &[RunningGuest],
    are_flags_set: bool,
) -> Result<(), Wait> {
    // Any call would get in the way of a node's own clean shutdown, whoever has ordered that.
    let (taken_over, untold): (Vec<&RunningGuest>, Vec<&RunningGuest>) = running
        .iter()
        .filter(|guest| !was_told(context, &guest.node))
        .partition(|guest| guest.is_its_node_stopping_all());
    let servers = running.iter().map(|guest| stored(context, guest)).filter(|guest| !guest.serves.is_empty());
    let servers: Vec<StopGuest> = servers.cloned().collect();
    let mut unhurried = Vec::new();
    for guest in &untold {
        let planned = guest_off_by(stored(context, guest), deadline, &servers);
        let has_storage = would_nodes_keep_storage(context, guest, running, &servers);
        note_time_of_force(context, guest, planned, has_storage);
        force_off_if_overdue(context, guest);
        unhurried.extend(has_storage.then_some(*guest));
    }

    let (left, mut pending): (Vec<&RunningGuest>, Vec<&RunningGuest>) =
        untold.iter().partition(|guest| is_left_to_its_node(context, guest));
    mark_nodes_left_to_themselves(context, &[left, taken_over].concat());
    pending.retain(|guest| stored(context, guest).asked_at.is_some() || !has_clients(context, guest, running));

    if context.view.now < deadline.last_order_at() {
        let mut due = pending.clone();
        for guest in &unhurried {
            if unhurried.iter().any(|earlier| would_node_wait_for(context, earlier, guest)) {
                due.retain(|other| other.id != guest.id);
            }
        }
        release_next_ranks(context, &due, clients_off_by(deadline, &servers), are_flags_set);
        ask_released_guests(context, &pending);
    }
    if pending.is_empty() {
        return Ok(());
    }

    pending.retain(|guest| stored(context, guest).share.is_some() || guest.has_shutdown_task());
    if pending.is_empty() {
        return Err(StopWait::NodesSilent { nodes: unseen_nodes(context) }.into());
    }
    Err(describe_shutdowns(context, &pending))
}

/// When the guests on these servers' storages are forced off. The servers get at most half of the time.
fn clients_off_by<'a>(deadline: &StopDeadline, servers: impl IntoIterator<Item = &'a StopGuest>) -> Time {
    let wanted = servers.into_iter().map(|server| server.shutdown_time.0 + FORCE_TAKES).max().unwrap_or_default();
    time_before(deadline.guests_off_by, wanted.min(age_at(deadline.guests_off_by, deadline.flags_set_by) / 2))
}

/// When the timetable wants the guest off, if these servers of storages run.
pub(super) fn guest_off_by(guest: &StopGuest, deadline: &StopDeadline, servers: &[StopGuest]) -> Time {
    let others = servers.iter().filter(|server| server.serves != guest.serves);
    clients_off_by(deadline, others.filter(|server| guest.is_client_of(server)))
}

/// Whether the guest would still have its storages if every node had got `poweroff` at the order. If not, force takes
/// nothing from it, and lets the servers of those storages go off cleanly.
fn would_nodes_keep_storage(
    context: &StopContext,
    guest: &RunningGuest,
    running: &[RunningGuest],
    servers: &[StopGuest],
) -> bool {
    let client = stored(context, guest);
    let runs_above = |node: &NodeName, rank| running.iter().any(|other| &other.node == node && Some(other.rank) > rank);

    if let Some(server) = servers.iter().find(|server| client.is_client_of(server)) {
        return runs_above(&server.node, Some(server.proxmox_rank()));
    }
    let hosts = context.stop.scope.nodes.iter().filter(|(_, node)| node.is_needed_by_others);
    let (busy, idle): (Vec<_>, Vec<_>) = hosts.partition(|(name, _)| runs_above(name, None));
    if idle.iter().any(|(_, node)| !node.serves.is_disjoint(&client.storages)) {
        return false;
    }

    // Ceph needs most of these hosts, and a share only one.
    let needed = if client.is_free_of_ceph { 1 } else { idle.len() };
    client.is_independent || busy.len() >= needed
}

/// Whether the node's own shutdown would still wait for `earlier` before it asks `guest`. HA asks all its guests at once.
fn would_node_wait_for(context: &StopContext, earlier: &RunningGuest, guest: &RunningGuest) -> bool {
    let earlier = stored(context, earlier);
    let guest = stored(context, guest);
    let is_in_time = earlier.asked_at.is_some_and(|at| is_within_last(context.view.now, at, earlier.shutdown_time.0));
    let is_ahead = queue_of(earlier) == queue_of(guest) && earlier.proxmox_rank() > guest.proxmox_rank();
    is_in_time && is_ahead && !guest.is_ha_resource
}

/// A node shuts HA's guests down apart from the others.
fn queue_of(guest: &StopGuest) -> (&NodeName, bool) {
    (&guest.node, guest.is_ha_resource)
}

fn note_time_of_force(context: &mut StopContext, guest: &RunningGuest, planned: Time, has_storage: bool) {
    let now = context.view.now;
    let call = context.stop.last_attempt(&guest.shutdown_action());
    let was_just_accepted =
        call.is_some_and(|call| call.was_accepted() && is_within_last(now, call.at, TASK_SHOWS_WITHIN));
    let Some(stored) = context.stop.scope.guests.get_mut(&guest.id) else { return };

    if guest.state.lock.is_some() {
        // Proxmox accepts the call for a locked guest, and fails only in the task.
        stored.asked_at = None;
    } else if was_just_accepted || guest.has_shutdown_task() {
        stored.asked_at.get_or_insert(now);
    }

    let storage_ends_at = if has_storage { time_after(now, NODE_OFF_TIME) } else { stored.force_at.unwrap_or(now) };
    stored.force_at = stored.asked_at.map(|asked_at| {
        let own_time = if stored.is_ha_resource { HA_SHUTDOWN_TIME } else { stored.shutdown_time.0 };
        let own_time_ends_at = time_after(asked_at, own_time).min(storage_ends_at);
        own_time_ends_at.max(planned).max(time_after(asked_at, ASKED_TIME_MIN))
    });
}

fn force_off_if_overdue(context: &mut StopContext, guest: &RunningGuest) {
    if !is_overdue(context, guest) {
        return;
    }

    note_if_stopped_through_ha(context, guest.id);
    let action = StopAction::ForceStop { guest: guest.id, kind: guest.state.kind, on: guest.node.clone() };
    if context.plan_call_if_due(action, TASK_SHOWS_WITHIN) {
        context.record_event(StopEvent::GuestForcedOff { guest: guest.id });
    }
}

fn is_overdue(context: &StopContext, guest: &RunningGuest) -> bool {
    stored(context, guest).force_at.is_some_and(|at| at <= context.view.now)
}

/// Whether pitlane cannot ask the guest. The node's shutdown ends a backup, and stops a paused VM.
fn is_left_to_its_node(context: &StopContext, guest: &RunningGuest) -> bool {
    let StopGuest { asked_at, share, .. } = stored(context, guest);
    if asked_at.is_some() {
        return false;
    }
    if share.is_some() && context.is_past(|deadline| deadline.guests_off_by) {
        return true;
    }

    let ending = context.stop.last_attempt(&StopAction::EndBackup { node: guest.node.clone() });
    if guest.state.has_backup_lock() && ending.is_some_and(|call| !call.may_have_worked()) {
        return true;
    }

    let is_blocked = match &guest.state.lock {
        Some(lock) => {
            let wait = lock_wait(guest.id, guest.state, lock, &guest.node, guest.node_activity);
            !matches!(wait, Wait::Stop(StopWait::TaskRunning { .. }))
        }
        None => {
            context.stop.last_attempt(&guest.shutdown_action()).is_some_and(|call| call.outcome.is_without_effect())
        }
    };
    is_blocked && share.is_some_and(|share| age_at(context.view.now, share.from) >= OBSTACLE_PATIENCE)
}

fn mark_nodes_left_to_themselves(context: &mut StopContext, left_guests: &[&RunningGuest]) {
    let now = context.view.now;
    let unseen = unseen_nodes(context);

    for (name, node) in context.stop.scope.nodes.iter_mut().filter(|(_, node)| !node.evidence.was_told) {
        let has_left_guests = left_guests.iter().any(|guest| &guest.node == name);
        node.is_left_to_itself = has_left_guests || (unseen.contains(name) && is_unreadable(node, now));
    }
}

/// Whether a guest that runs, or may run unseen, has a disk on a storage of this one.
fn has_clients(context: &StopContext, guest: &RunningGuest, running: &[RunningGuest]) -> bool {
    let server = stored(context, guest);
    if server.serves.is_empty() {
        return false;
    }

    let others = running.iter().filter(|other| other.id != guest.id).map(|other| stored(context, other));
    others.chain(unseen_guests(context)).any(|other| other.is_client_of(server))
}

fn unseen_guests<'c>(context: &'c StopContext) -> Vec<&'c StopGuest> {
    let scope = &context.stop.scope;
    let mut nodes = unseen_nodes(context);
    nodes.retain(|node| scope.nodes[node].evidence.last_answer.may_be_at_work());

    scope.owed_guests().map(|(_, guest)| guest).filter(|guest| nodes.contains(&guest.node)).collect()
}

/// Gives the next rank its share of the time until `end`, once the earlier ones are off or have used up theirs. While a
/// node's guests have time, they also wait for the flags and for other nodes.
fn release_next_ranks(context: &mut StopContext, pending: &[&RunningGuest], end: Time, are_flags_set: bool) {
    let now = context.view.now;
    let available = age_at(end, now);
    let mut waiting: Vec<(GuestId, StopGuest)> =
        pending.iter().map(|one| (one.id, stored(context, one).clone())).collect();
    waiting.retain(|(_, guest)| guest.share.is_none_or(|share| now < share.until));

    let is_waited_for = |guest: &&StopGuest| !context.stop.scope.nodes[&guest.node].is_left_to_itself;
    let unseen = unseen_guests(context).into_iter().filter(is_waited_for);
    let highest = unseen.chain(waiting.iter().map(|(_, guest)| guest)).map(StopGuest::stop_rank).max();

    for queue in waiting.iter().map(|(_, guest)| queue_of(guest)).collect::<BTreeSet<_>>() {
        // A guest that others need is last in every queue.
        let members = waiting.iter().filter(|(_, one)| queue_of(one) == queue || one.stop_rank() <= StartRank::Needed);
        let mut longest_by_rank: BTreeMap<StartRank, Duration> = BTreeMap::new();
        for (_, guest) in members.clone() {
            let longest = longest_by_rank.entry(guest.stop_rank()).or_default();
            *longest = (*longest).max(guest.shutdown_time.0);
        }
        let Some(&rank) = longest_by_rank.keys().next_back() else { continue };

        let (_, needs_disarmed_ha) = queue;
        let is_hurried = rank > StartRank::Needed && longest_by_rank.values().sum::<Duration>() >= available;
        let may_begin =
            if are_flags_set { is_hurried || Some(rank) == highest } else { is_hurried && !needs_disarmed_ha };

        // HA knows no order, so its last guest must still get the time that HA would give it.
        let kept_back = if needs_disarmed_ha { HA_SHUTDOWN_TIME } else { Duration::ZERO };
        let share = share_of_time(rank, &longest_by_rank, available).min(available.saturating_sub(kept_back));
        for (id, guest) in members.filter(|(_, guest)| may_begin && guest.stop_rank() == rank) {
            let until = time_after(now, guest.shutdown_time.0.min(share));
            context.stop.scope.guests.entry(*id).and_modify(|stored| {
                stored.share.get_or_insert(TimeShare { from: now, until });
            });
        }
    }
}

/// Divides the time among the ranks in proportion to what their slowest guests may take.
fn share_of_time(rank: StartRank, longest_by_rank: &BTreeMap<StartRank, Duration>, available: Duration) -> Duration {
    let wanted_in_all: Duration = longest_by_rank.values().sum();
    let wanted = longest_by_rank[&rank];
    if wanted_in_all <= available { wanted } else { available.mul_f64(wanted.div_duration_f64(wanted_in_all)) }
}

fn ask_released_guests(context: &mut StopContext, guests: &[&RunningGuest]) {
    let mut released = guests.to_vec();
    released.retain(|guest| stored(context, guest).share.is_some() && !is_overdue(context, guest));

    let ranks: BTreeSet<StartRank> = released.iter().map(|guest| guest.rank).collect();
    for rank in ranks.into_iter().rev() {
        let of_rank: Vec<&RunningGuest> = released.iter().copied().filter(|guest| guest.rank == rank).collect();
        ask_rank_to_shut_down(context, rank, &of_rank);
    }
}

fn stored<'c>(context: &'c StopContext, guest: &RunningGuest) -> &'c StopGuest {
    &context.stop.scope.guests[&guest.id]
}

fn was_told(context: &StopContext, node: &NodeName) -> bool {
    context.stop.scope.nodes[node].evidence.was_told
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
