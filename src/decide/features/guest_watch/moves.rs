//! Notices a guest's move in the cluster's list, whoever made it, and adds the pause from its task's log.

use pitlane_model::case::{Case, Phase};
use pitlane_model::guest_watch::{ArrivalWatch, GuestTraffic, GuestWatch, ObservedMove, SignOfLife, WatchedGuest};
use pitlane_model::observed::{Guest, GuestKind, PowerState, is_task_time_at_or_after};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::time::age_at;

use super::{GuestTurn, traffic};
use crate::view::{DecisionView, LastReading, Reading};

pub(super) fn is_moving_guests(case: &Case) -> bool {
    matches!(case.phase, Phase::Preparing { .. } | Phase::Draining { .. } | Phase::GivingBack { .. })
}

/// Begins a watch with the case's first debt of a running guest.
pub(super) fn add_owed_guests(watches: &mut Vec<GuestWatch>, case: &Case) {
    let running = case.owed.guests_to_return().filter(|(_, debt)| debt.power_to_restore == PowerState::Running);
    for (id, debt) in running {
        let index = watches.iter().position(|watch| watch.case == case.id).unwrap_or_else(|| {
            watches.push(new_watch(case));
            watches.len() - 1
        });
        watches[index].guests.entry(id).or_insert_with(|| new_watched_guest(debt));
    }
}

fn new_watch(case: &Case) -> GuestWatch {
    GuestWatch {
        case: case.id,
        node: case.node.clone(),
        policy: case.policy.clone(),
        round: case.work.as_ref().map(|work| work.round.clone()),
        since: case.active_since(),
        is_case_open: true,
        guests: Default::default(),
    }
}

fn new_watched_guest(debt: &GuestDebt) -> WatchedGuest {
    let node = match &debt.at {
        GuestLocation::Away { node } | GuestLocation::Returning { from: node, .. } => node,
        _ => &debt.home,
    };
    WatchedGuest {
        name: debt.name.clone(),
        kind: debt.kind,
        node: node.clone(),
        was_off: false,
        moves: Vec::new(),
        arrival: None,
        has_heartbeat: false,
        asked_at: None,
        last_reading: None,
        next_reading_at: None,
        traffic: GuestTraffic::default(),
    }
}

/// `case` is the open case as it was stored.
pub(super) fn follow_guest(turn: &mut GuestTurn, case: Option<&Case>) {
    // If unknown, what is recorded stays.
    let Ok(cluster) = turn.view.cluster() else { return };
    let moving_case = case.filter(|case| is_moving_guests(case));
    let debt = moving_case.and_then(|case| case.owed.guests.get(&turn.id)).filter(|debt| !debt.is_settled());
    let listed = cluster.guests.get(&turn.id).filter(|listed| cluster.is_online(&listed.node));

    if let Some(listed) = listed {
        if listed.node != turn.guest.node && listed.lock.as_deref() != Some("migrate") {
            // A guest that comes from a failed node was recovered, and its outage reports that.
            record_new_node(turn, listed, debt.filter(|_| cluster.is_online(&turn.guest.node)));
        }
        if listed.node == turn.guest.node {
            record_whether_off(turn, listed, debt);
            end_watch_if_node_rebooted(turn);
            turn.judge_guest(listed);
            if debt.is_some() {
                record_first_traffic_of_container(turn);
            }
        }
    }

    if turn.is_watch_over(listed.is_some()) {
        turn.guest.arrival = None;
    }
    // The next move may be days away, and its heartbeat must be a recent one.
    if turn.guest.arrival.is_none() && moving_case.is_none() {
        turn.guest.has_heartbeat = false;
        turn.guest.asked_at = None;
        turn.guest.last_reading = None;
        turn.guest.traffic = GuestTraffic::default();
    }
}

/// Without a `debt`, the move is not the case's, and ends the watch.
fn record_new_node(turn: &mut GuestTurn, listed: &Guest, debt: Option<&GuestDebt>) {
    let now = turn.view.now;
    let guest = &mut *turn.guest;
    let from = std::mem::replace(&mut guest.node, listed.node.clone());
    let trouble = guest.arrival.take().and_then(|arrival| arrival.trouble);
    guest.asked_at = None;
    guest.last_reading = None;

    let was_running = debt.is_some_and(|debt| {
        debt.power_to_restore == PowerState::Running && !debt.at.is_shut_down_by_plan() && !guest.was_off
    });
    if !was_running {
        guest.has_heartbeat = false;
        guest.traffic = GuestTraffic::default();
        return;
    }

    traffic::record_move(&mut guest.traffic, now);

    let to = listed.node.clone();
    guest.moves.push(ObservedMove { from, to, arrived_at: now, pause_ms: None, sign_of_life: SignOfLife::NotObserved });
    guest.arrival = Some(ArrivalWatch {
        since: now,
        quiet_since: now,
        running_since: (guest.kind == GuestKind::Qemu).then_some(now),
        stopped_since: None,
        needs_tasks: false,
        trouble,
    });
}

/// A container is off during its move too, so only the time before the move counts.
fn record_whether_off(turn: &mut GuestTurn, listed: &Guest, debt: Option<&GuestDebt>) {
    let is_at_rest = debt.is_some_and(|debt| matches!(debt.at, GuestLocation::OnNode | GuestLocation::Away { .. }));
    if !is_at_rest || listed.lock.is_some() {
        return;
    }
    let detail = turn.view.guest_detail(turn.id).if_known("the cluster's list has the power state too");
    turn.guest.was_off =
        detail.map_or(listed.power, |detail| detail.current_power(listed.power)) == PowerState::Stopped;
}

/// A container goes off as its move begins, too soon for a reading of its own. Its details have the counters.
fn record_first_traffic_of_container(turn: &mut GuestTurn) {
    if turn.guest.kind != GuestKind::Lxc || turn.guest.traffic.last.is_some() {
        return;
    }
    let Some(seen) = turn.view.seen.pve.guests.get(&turn.id) else { return };
    let live = seen.last_known("its time is kept with it").and_then(|detail| detail.live.as_ref());
    let vitals = live.filter(|live| live.power == PowerState::Running).and_then(|live| live.vitals);
    if let Some((vitals, at)) = vitals.zip(seen.observed_at()) {
        traffic::judge_traffic(&mut turn.guest.traffic, vitals, at, None);
    }
}

/// What a reboot of the node does to its guests says nothing about their moves.
fn end_watch_if_node_rebooted(turn: &mut GuestTurn) {
    let Some(arrival) = &turn.guest.arrival else { return };
    let cluster = turn.view.cluster().if_known("the caller has read it");
    let uptime_secs = cluster.and_then(|cluster| cluster.nodes.get(&turn.guest.node)?.uptime_secs());
    if uptime_secs.is_some_and(|secs| secs < age_at(turn.view.now, arrival.since).as_secs()) {
        turn.guest.arrival = None;
    }
}

/// Returns the pauses that are new.
pub(super) fn add_pauses(watch: &mut GuestWatch, view: &DecisionView) -> Vec<(GuestKind, u64)> {
    let mut added = Vec::new();
    for (id, guest) in &mut watch.guests {
        let mut began_after = watch.since;
        for one in &mut guest.moves {
            if one.pause_ms.is_none() {
                let candidates = view.seen.measured_migrations.iter().filter(|measured| {
                    measured.guest == *id
                        && (&measured.from, &measured.to) == (&one.from, &one.to)
                        && is_task_time_at_or_after(measured.ended, began_after)
                        && measured.started <= one.arrived_at
                });
                one.pause_ms = candidates.max_by_key(|measured| measured.started).and_then(|last| last.downtime_ms);
                added.extend(one.pause_ms.map(|millis| (guest.kind, millis)));
            }
            began_after = one.arrived_at;
        }
    }
    added
}
