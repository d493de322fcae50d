//! Starts the guests that ran before the stop, rank by rank. One that does not start is reported, and holds up no other.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::call::CallAction;
use pitlane_model::cluster_stop::{StartDebt, StartRank, StopAction, StopGuest};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::StopEvent;
use pitlane_model::observed::{GuestActivity, NodeActivity, PowerState, PveTask};
use pitlane_model::time::age_at;
use pitlane_model::wait::{GuestWait, StopWait, Wait};

use super::context::StopContext;
use super::start_obstacles::{
    ensure_storages_are_active, has_dead_storage, is_obstacle_worth_waiting_for, is_start_recent, may_storage_yet_come,
};
use crate::rules::ha::commands_to_clear_ha_error;
use crate::view::Reading;

/// How long a start may take to show as a task.
const START_SHOWS_WITHIN: Duration = Duration::from_secs(30);
/// The same through HA. After a cold start, its daemons wait two minutes for their old locks to expire.
const START_THROUGH_HA_SHOWS_WITHIN: Duration = Duration::from_secs(150);
/// HA's manager makes a pass every ten seconds.
const HA_NOTES_SHUTDOWN_WITHIN: Duration = Duration::from_secs(20);
/// How many guests of one node start at once. It is the default of Proxmox's own bulk actions.
const STARTS_PER_NODE_MAX: usize = 4;
/// A guest may go down a little after its shutdown task has given up.
const SHUTDOWN_OVERRUN: Duration = Duration::from_secs(20);

/// An owed guest on a node that is back.
struct OwedGuest<'a> {
    id: GuestId,
    stored: StopGuest,
    state: &'a GuestActivity,
    node_activity: &'a NodeActivity,
}

/// An owed guest that lacks something, and no longer holds up the later ranks.
pub(super) struct WaitingGuest {
    pub id: GuestId,
    pub is_off: bool,
    pub wait: Wait,
}

/// `Ok` means that no guest is left to start before HA is armed, except those returned. `ceph` says why guests must not
/// use Ceph yet.
pub(super) fn start_guests(
    context: &mut StopContext,
    missing_nodes: &[NodeName],
    ceph: &Result<(), Wait>,
) -> Result<Vec<WaitingGuest>, Wait> {
    owe_guests_of_rebooted_nodes(context);
    let cluster = context.view.cluster()?;

    let owed: Vec<GuestId> = context.stop.scope.owed_guests().map(|(id, _)| id).collect();
    let mut waiting = Vec::new();
    let mut pending: BTreeMap<StartRank, Vec<OwedGuest>> = BTreeMap::new();
    for id in owed {
        if cluster.guests.get(&id).is_some_and(|row| missing_nodes.contains(&row.node)) {
            let wait = StopWait::NodesMissing { nodes: missing_nodes.to_vec() }.into();
            waiting.push(WaitingGuest { id, is_off: true, wait });
            continue;
        }

        let Some(guest) = locate_or_give_up(context, id)? else { continue };
        if is_back_for_good(context, &guest)? {
            set_debt(context, id, StartDebt::Paid { at: context.view.now });
        } else if !(guest.stored.was_stopped_through_ha && is_ha_yet_to_be_armed(context)?) {
            pending.entry(guest.stored.rank).or_default().push(guest);
        }
    }

    for (rank, guests) in pending {
        waiting.extend(start_rank(context, rank, &guests, ceph)?);
    }
    Ok(waiting)
}

/// Notes the guests that somebody else has started, so that one that is later shut down on purpose stays off. Returns
/// whether none is left to start.
pub(super) fn pay_guests_started_by_others(context: &mut StopContext) -> bool {
    owe_guests_of_rebooted_nodes(context);
    let Some(cluster) = context.view.cluster().if_known("the guests stay owed") else { return false };

    let owed: Vec<GuestId> = context.stop.scope.owed_guests().map(|(id, _)| id).collect();
    let mut are_all_back = true;
    for id in owed {
        let Some(row) = cluster.guests.get(&id) else { continue };
        let guest = locate_on(context, id, &row.node).if_known("it stays owed");
        match guest.filter(|guest| is_back_for_good(context, guest) == Ok(true)) {
            Some(guest) if has_started_since_stop(context, &guest) => {
                set_debt(context, id, StartDebt::Paid { at: context.view.now });
            }
            // It has never stopped, so a shutdown may yet be on its way.
            Some(_) => {}
            None => are_all_back = false,
        }
    }
    are_all_back
}

/// Power that has just returned often fails once more.
fn owe_guests_of_rebooted_nodes(context: &mut StopContext) {
    let view = context.view;
    for (id, guest) in &mut context.stop.scope.guests {
        let StartDebt::Paid { at } = guest.debt else { continue };
        let has_booted_since = view
            .node_activity(&guest.node)
            .is_known_and("the start waits for the node", |node| node.uptime_secs < age_at(view.now, at).as_secs());
        let has_lost_its_node = view.cluster().is_known_and("a later turn sees it", |cluster| {
            cluster.guests.get(id).is_some_and(|row| !cluster.is_online(&row.node))
        });

        if has_booted_since || has_lost_its_node {
            guest.debt = StartDebt::Owed;
            context
                .stop
                .attempts
                .remove(&StopAction::Start { guest: *id, kind: guest.kind, on: guest.node.clone() }.key());
        }
    }
}

/// Returns `None` after giving the guest up, if it is deleted or its node stays away.
fn locate_or_give_up<'a>(context: &mut StopContext<'_, 'a>, id: GuestId) -> Result<Option<OwedGuest<'a>>, Wait> {
    let view = context.view;
    let cluster = view.cluster()?;
    let Some(row) = cluster.guests.get(&id) else {
        // A migration takes a guest out of the cluster's list for a moment.
        if context.answering_nodes().iter().any(|(_, activity)| activity.guests.contains_key(&id)) {
            return Err(StopWait::GuestsStarting { guests: vec![id] }.into());
        }
        give_up(context, id, "it no longer exists".to_owned());
        return Ok(None);
    };
    if !cluster.is_online(&row.node) {
        let outlook = if row.ha { "HA recovers it if it can" } else { "start it when the node is back" };
        give_up(context, id, format!("its node {} is missing; {outlook}", row.node));
        return Ok(None);
    }
    if row.template {
        give_up(context, id, "it has become a template".to_owned());
        return Ok(None);
    }

    locate_on(context, id, &row.node).map(Some)
}

fn locate_on<'a>(context: &StopContext<'_, 'a>, id: GuestId, node: &NodeName) -> Result<OwedGuest<'a>, Wait> {
    let node_activity = context.view.node_activity(node)?;
    let state = node_activity.guests.get(&id).ok_or(StopWait::GuestsStarting { guests: vec![id] })?;
    let stored = StopGuest { kind: state.kind, node: node.clone(), ..context.stop.scope.guests[&id].clone() };
    Ok(OwedGuest { id, stored, state, node_activity })
}

fn has_started_since_stop(context: &StopContext, guest: &OwedGuest) -> bool {
    Duration::from_secs(guest.state.uptime_secs) < age_at(context.view.now, context.stop.order.at)
}

fn is_in_backup(guest: &OwedGuest) -> bool {
    guest.state.has_backup_lock() && guest.node_activity.is_running_backup()
}

/// Whether the guest runs, has had its start delay, and nothing is about to stop it.
fn is_back_for_good(context: &StopContext, guest: &OwedGuest) -> Result<bool, Wait> {
    let OwedGuest { id, stored, state, .. } = guest;
    if state.power != PowerState::Running || state.uptime_secs < stored.start_delay.0.as_secs() {
        return Ok(false);
    }
    if may_still_obey_shutdown(context, guest) {
        return Ok(false);
    }

    // The backup of a stopped VM runs it paused, and stops it afterwards.
    if is_in_backup(guest) && has_started_since_stop(context, guest) {
        return Ok(false);
    }

    if !stored.was_stopped_through_ha {
        return Ok(true);
    }
    let ha = context.view.ha_status()?;
    // After a power cut, a node starts what HA's last status says, until a new manager finds the request to stop.
    let shutdown = StopAction::Shutdown { guest: *id, kind: stored.kind, on: stored.node.clone() };
    let times = context.stop.last_attempt(&shutdown).map(|attempt| attempt.at).zip(ha.crm_at);
    if times.is_some_and(|(asked_at, status_at)| age_at(status_at, asked_at) < HA_NOTES_SHUTDOWN_WITHIN) {
        return Ok(false);
    }

    let service = ha.services.get(id);
    let is_wanted_off = service.is_some_and(|service| matches!(service.state.as_str(), "stopped" | "request_stop"));
    Ok(!is_wanted_off && !is_ha_yet_to_be_armed(context)?)
}

/// Whether the guest is being shut down, or was asked to a moment ago and has been running ever since.
fn may_still_obey_shutdown(context: &StopContext, guest: &OwedGuest) -> bool {
    let OwedGuest { id, stored, state, node_activity } = guest;
    if node_activity.latest_shutdown_of(*id).is_some_and(PveTask::is_running) {
        return true;
    }

    let shutdown = StopAction::Shutdown { guest: *id, kind: stored.kind, on: stored.node.clone() };
    let force = StopAction::ForceStop { guest: *id, kind: stored.kind, on: stored.node.clone() };

    let span = (stored.shutdown_time.0 + SHUTDOWN_OVERRUN).min(Duration::from_secs(state.uptime_secs));
    context.was_tried_within(&shutdown, span) || context.was_tried_within(&force, span)
}

/// HA shuts a guest down again that it has noted as stopped. Only a start through the armed HA changes that note.
fn is_ha_yet_to_be_armed(context: &StopContext) -> Result<bool, Wait> {
    Ok(context.stop.owes_arming_ha && !context.view.ha_status()?.armed)
}

/// `Ok` lets the next rank begin, and has the guests of this one that go on waiting.
fn start_rank(
    context: &mut StopContext,
    rank: StartRank,
    guests: &[OwedGuest],
    ceph: &Result<(), Wait>,
) -> Result<Vec<WaitingGuest>, Wait> {
    let mut waiting = Vec::new();
    let mut first_obstacle = None;
    let mut ready = Vec::new();
    for guest in guests {
        let Err(wait) = ensure_guest_can_start(context, guest, ceph) else {
            ready.push(guest);
            continue;
        };
        if is_obstacle_worth_waiting_for(context, &guest.stored, &wait) {
            first_obstacle.get_or_insert(wait);
        } else {
            waiting.push(WaitingGuest { id: guest.id, is_off: guest.state.power == PowerState::Stopped, wait });
        }
    }

    let failing: Vec<WaitingGuest> = ready.iter().filter_map(|guest| find_lasting_failure(context, guest)).collect();
    ask_guests_to_start(context, rank, &ready);
    if let Some(obstacle) = first_obstacle {
        return Err(obstacle);
    }
    if failing.len() < ready.len() {
        return Err(describe_progress(context, &ready).into());
    }

    waiting.extend(failing);
    Ok(waiting)
}

fn ask_guests_to_start(context: &mut StopContext, rank: StartRank, guests: &[&OwedGuest]) {
    let off = guests.iter().copied().filter(|guest| guest.state.power == PowerState::Stopped);
    let (under_way, idle): (Vec<&OwedGuest>, Vec<&OwedGuest>) =
        off.partition(|guest| is_start_under_way(context, guest));
    let mut starts_by_node: BTreeMap<&NodeName, usize> = BTreeMap::new();
    for guest in under_way {
        *starts_by_node.entry(&guest.stored.node).or_default() += 1;
    }

    let mut newly_asked = Vec::new();
    for guest in idle {
        let starts = starts_by_node.entry(&guest.stored.node).or_default();
        let has_used_up_tries =
            context.accepted_count(&start_action(guest)) >= context.view.rules.limits.migration_tries_max;

        if let Some(why) = why_ha_has_given_up(context, guest) {
            give_up(context, guest.id, why);
        } else if has_used_up_tries && !may_storage_yet_come(context, &guest.stored) {
            give_up(context, guest.id, describe_failed_start(guest));
        } else if *starts < STARTS_PER_NODE_MAX {
            *starts += 1;
            newly_asked.extend(context.plan_call_if_due(start_action(guest), START_SHOWS_WITHIN).then_some(guest.id));
        }
    }

    if !newly_asked.is_empty() {
        context.record_event(StopEvent::GuestsAskedToStart { rank, guests: newly_asked });
    }
}

/// Such a guest is tried again, but the later ranks do not wait for that.
fn find_lasting_failure(context: &StopContext, guest: &OwedGuest) -> Option<WaitingGuest> {
    let action = start_action(guest);
    let attempt = context.stop.last_attempt(&action).filter(|_| guest.state.power == PowerState::Stopped)?;

    // A storage that is dead on one node would otherwise hold up every rank for all of its tries.
    let has_failed = attempt.accepted_count > 1
        || guest
            .node_activity
            .latest_start_of(guest.id)
            .is_some_and(|task| task.ended.as_ref().is_some_and(|end| !end.is_success()));
    if attempt.was_accepted() && has_failed && has_dead_storage(context, &guest.stored) {
        let wait = StopWait::GuestsStarting { guests: vec![guest.id] }.into();
        return Some(WaitingGuest { id: guest.id, is_off: true, wait });
    }

    let error = match attempt.failure() {
        Some(error) if !is_start_recent(context) => error.to_string(),
        None if attempt.accepted_count > context.view.rules.limits.migration_tries_max => describe_failed_start(guest),
        Some(_) | None => return None,
    };
    let wait = StopWait::CallFails { action: action.describe(), error }.into();
    Some(WaitingGuest { id: guest.id, is_off: true, wait })
}

/// A stop that is taken back cannot call off the shutdowns that it has asked for.
fn describe_progress(context: &StopContext, guests: &[&OwedGuest]) -> StopWait {
    let running = guests.iter().filter(|guest| guest.state.power == PowerState::Running);
    let going_down: Vec<GuestId> =
        running.filter(|guest| may_still_obey_shutdown(context, guest)).map(|guest| guest.id).collect();

    if going_down.is_empty() {
        StopWait::GuestsStarting { guests: guests.iter().map(|guest| guest.id).collect() }
    } else {
        StopWait::GuestsShuttingDown { guests: going_down }
    }
}

fn is_start_under_way(context: &StopContext, guest: &OwedGuest) -> bool {
    let action = start_action(guest);
    let is_through_ha = context.view.ha_status().is_known_and("it is tried sooner", |ha| ha.is_controlling(guest.id));
    let shows_within = if is_through_ha { START_THROUGH_HA_SHOWS_WITHIN } else { START_SHOWS_WITHIN };

    let was_just_accepted = context.was_tried_within(&action, shows_within)
        && context.stop.last_attempt(&action).is_some_and(|attempt| attempt.was_accepted());
    was_just_accepted || guest.node_activity.latest_start_of(guest.id).is_some_and(PveTask::is_running)
}

fn ensure_guest_can_start(context: &StopContext, guest: &OwedGuest, ceph: &Result<(), Wait>) -> Result<(), Wait> {
    if is_in_backup(guest) {
        return Err(GuestWait::BackupRunning { node: guest.stored.node.clone() }.into());
    }
    if guest.state.power != PowerState::Stopped {
        return Ok(());
    }

    if guest.node_activity.is_in_boot_delay(context.view.now) {
        return Err(StopWait::BootDelay { node: guest.stored.node.clone() }.into());
    }
    if !guest.stored.is_free_of_ceph {
        ceph.clone()?;
    }
    ensure_storages_are_active(context, guest.id, &guest.stored)
}

fn why_ha_has_given_up(context: &StopContext, guest: &OwedGuest) -> Option<String> {
    let ha = context.view.ha_status().if_known("the start is tried")?;
    let commands = commands_to_clear_ha_error(guest.id, guest.stored.kind, ha)?;
    ha.is_controlling(guest.id).then(|| format!("HA has it in the state error; run {commands}"))
}

fn describe_failed_start(guest: &OwedGuest) -> String {
    match guest.node_activity.latest_start_of(guest.id).and_then(|task| task.ended.as_ref()) {
        Some(end) if !end.is_success() => end.status.clone(),
        _ => "it does not keep running; read its task log".to_owned(),
    }
}

fn start_action(guest: &OwedGuest) -> StopAction {
    StopAction::Start { guest: guest.id, kind: guest.stored.kind, on: guest.stored.node.clone() }
}

fn give_up(context: &mut StopContext, id: GuestId, why: String) {
    context.record_event(StopEvent::GuestLeftOff { guest: id, why: why.clone() });
    set_debt(context, id, StartDebt::GivenUp { why });
}

fn set_debt(context: &mut StopContext, id: GuestId, debt: StartDebt) {
    if let Some(guest) = context.stop.scope.guests.get_mut(&id) {
        guest.debt = debt;
    }
}
