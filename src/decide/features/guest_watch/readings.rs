//! When a guest's status is read. That is one call every 30 s after a move. Only a sign of life that something waits for
//! is read sooner, and the traffic of a busy VM while it migrates.

use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::guest_watch::{GuestWatch, Inflow, SignOfLife, WatchedGuest};
use pitlane_model::ids::GuestId;
use pitlane_model::observation::{ReadPlan, StatusRead};
use pitlane_model::observed::{GuestKind, GuestLiveState, PowerState};
use pitlane_model::owed::GuestLocation;
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;
use pitlane_model::time::{Period, Time, age_at, time_after};

use super::GuestTurn;
use super::traffic::FULL_INTERVAL;
use crate::view::{DecisionView, LastReading, Reading};

const READ_EVERY: Duration = Duration::from_secs(30);
/// Proxmox has the balloon driver report at this interval.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(2);
/// How long a guest is read at that interval, if its heartbeat does not change sooner.
const READ_QUICKLY_FOR: Duration = Duration::from_secs(5);
/// The cluster's list shows a start or a stop this late.
const LIST_LAG: Duration = Duration::from_secs(10);

pub(crate) fn plan_watch_reads(state: &StoredState, read_plan: &mut ReadPlan) {
    for watch in &state.guest_watches {
        for (id, guest) in &watch.guests {
            if let Some(due) = guest.next_reading_at {
                let is_urgent =
                    guest.asked_at.map_or(guest.arrival.is_some(), |at| age_at(due, at) <= HEARTBEAT_INTERVAL);
                let read = StatusRead { node: guest.node.clone(), kind: guest.kind, due, is_urgent };
                read_plan.guest_statuses.insert(*id, read);
            }
            if guest.needs_tasks() {
                read_plan.nodes.insert(guest.node.clone());
            }
            // The case needs the details to report or start it.
            if guest.is_down() && watch.is_case_open {
                read_plan.guests.insert(*id);
                read_plan.run_states.insert(*id);
                read_plan.watched_guests.insert(*id);
            }
        }
    }
}

/// This turn's status of the guest on its recorded node, with its time.
pub(super) fn take_status<'t>(turn: &mut GuestTurn<'t>) -> Option<(&'t GuestLiveState, Time)> {
    let view = turn.view;
    let stored = view
        .state
        .guest_watches
        .iter()
        .rev()
        .find_map(|watch| watch.guests.get(&turn.id).filter(|guest| guest.next_reading_at.is_some()));
    let was_asked_here = stored.is_some_and(|stored| stored.node == turn.guest.node);

    let (status, at) = match view.seen.guest_statuses.get(&turn.id).filter(|_| was_asked_here) {
        Some(Seen::Known { value, at }) => (value, *at),
        Some(Seen::Unknown { .. }) => {
            turn.guest.asked_at = Some(view.now);
            return None;
        }
        Some(Seen::NotAsked) | None => find_status_in_details(turn)?,
    };
    turn.guest.asked_at = Some(at);
    Some((status, at))
}

/// The details of a guest that moves have its status. Each reading is stored, so it is taken only if it can bring news.
fn find_status_in_details<'t>(turn: &GuestTurn<'t>) -> Option<(&'t GuestLiveState, Time)> {
    let guest = &*turn.guest;
    let seen = turn.view.seen.pve.guests.get(&turn.id).filter(|_| !turn.view.seen.reused_guests.contains(&turn.id))?;
    let status = seen.last_known("its time is kept with it")?.live.as_ref().filter(|live| live.vitals.is_some())?;
    let at = seen.observed_at()?;

    let has_recovered = guest.is_down() && status.power == PowerState::Running && status.error_state().is_none();
    let is_first_growth = guest.arrival.is_none()
        && !guest.has_heartbeat
        && guest.last_reading.zip(status.vitals).is_some_and(|(last, now)| last.vitals.heartbeat != now.heartbeat);
    let is_wanted = guest.arrival.is_some() || guest.next_reading_at.is_some();
    (has_recovered || is_first_growth || (is_wanted && guest.asked_at.is_none())).then_some((status, at))
}

/// Whether a case waits for one more reading of the guest before it closes, so that its summary has the last guests.
pub(crate) fn needs_last_look(guest: &WatchedGuest) -> bool {
    let Some(arrival) = &guest.arrival else { return false };
    let shows_anything = guest.last_reading.is_some_and(|last| {
        last.vitals.heartbeat.is_some() || last.vitals.sent_bytes > Some(0) || last.vitals.written_bytes > Some(0)
    });
    let may_show_life = guest.is_unobserved() && (guest.has_heartbeat || guest.traffic.is_awaited() || shows_anything);
    (may_show_life || guest.has_left_cut_off_node())
        && guest.asked_at.is_none_or(|at| age_at(at, arrival.since) < READ_QUICKLY_FOR)
}

/// When the readings need a turn.
#[derive(Default)]
pub(super) struct ReadingPace {
    pub is_read_missing: bool,
    first_urgent: Option<Time>,
    /// One turn serves all regular readings, which then stay together.
    last_regular: Option<Time>,
}

impl ReadingPace {
    pub(super) fn time_until_next_turn(&self, view: &DecisionView) -> Option<Period> {
        view.cluster().if_known("the guests cannot be read either")?;
        if self.is_read_missing {
            return Some(Period::secs(0));
        }
        let next = self.first_urgent.into_iter().chain(self.last_regular).min()?;
        Some(Period(age_at(next, view.now).max(Duration::from_secs(1))))
    }
}

/// `case` is the open case as this turn leaves it.
pub(super) fn schedule_readings(
    watch: &mut GuestWatch,
    case: Option<&Case>,
    view: &DecisionView,
    pace: &mut ReadingPace,
) {
    // If unknown, what is recorded stays.
    let Ok(cluster) = view.cluster() else { return };
    let awaited: Vec<GuestId> = case.map(|case| list_awaited_guests(watch, case)).unwrap_or_default();

    for (id, guest) in &mut watch.guests {
        let Some(listed) =
            cluster.guests.get(id).filter(|listed| listed.node == guest.node && cluster.is_online(&guest.node))
        else {
            guest.next_reading_at = None;
            continue;
        };
        let after = |interval| guest.asked_at.map_or(watch.since, |at| time_after(at, interval));

        let is_leaving = case.is_some_and(|case| needs_second_reading_before_move(*id, guest, case));
        let needs_stop_confirmed = listed.power == PowerState::Stopped && guest.arrival.is_some() && !guest.is_down();

        let urgent = if is_leaving || (awaited.contains(id) && needs_last_look(guest)) {
            Some(after(HEARTBEAT_INTERVAL))
        } else {
            needs_stop_confirmed.then(|| after(LIST_LAG))
        };
        let regular = guest.arrival.as_ref().map(|_| after(READ_EVERY));
        let needs_first_reading = guest.asked_at.is_none()
            && case.is_some_and(|case| guest.kind == GuestKind::Qemu && is_about_to_move(*id, guest, case));

        // The turn had no time left for this guest.
        let overdue = matches!(view.seen.guest_statuses.get(id), Some(Seen::NotAsked)).then_some(view.now);

        pace.first_urgent = pace.first_urgent.into_iter().chain(urgent).chain(overdue).min();
        pace.last_regular = pace.last_regular.max(regular);
        // The turns of a case that moves guests come often enough for this.
        let traffic = case.and_then(|case| find_traffic_interval(*id, guest, case)).map(after);
        guest.next_reading_at = urgent.or(traffic).or(regular).or(needs_first_reading.then_some(watch.since));
    }
}

/// The guests for whose sign of life the case waits: one that has gone first as a trial, and the last before it closes.
fn list_awaited_guests(watch: &GuestWatch, case: &Case) -> Vec<GuestId> {
    match &case.phase {
        Phase::Draining { clearance, .. } => clearance.plan().canary.into_iter().collect(),
        Phase::GivingBack { since, .. } => {
            let is_home_and_alive = |guest: &WatchedGuest| {
                let last = guest.moves.last().filter(|last| last.arrived_at >= *since && last.to == case.node);
                guest.kind == GuestKind::Qemu && last.is_some_and(|last| last.sign_of_life == SignOfLife::SeenAlive)
            };
            let is_trial = !watch.guests.values().any(is_home_and_alive);
            let is_closing = case.owed.guests_to_return().next().is_none();
            watch.guests.keys().filter(|_| is_trial || is_closing).copied().collect()
        }
        _ => Vec::new(),
    }
}

fn is_about_to_move(id: GuestId, guest: &WatchedGuest, case: &Case) -> bool {
    let Some(debt) = case.owed.guests.get(&id) else { return false };
    match case.phase {
        Phase::Draining { .. } => guest.node == debt.home && !debt.at.is_shut_down_by_plan(),
        Phase::GivingBack { .. } => guest.node != debt.home && !debt.is_settled(),
        _ => false,
    }
}

/// When the move began that takes the guest from its recorded node.
fn find_start_of_move(id: GuestId, guest: &WatchedGuest, case: &Case) -> Option<Time> {
    match case.owed.guests.get(&id)?.at {
        GuestLocation::Leaving { since, .. } | GuestLocation::Returning { since, .. } => {
            is_about_to_move(id, guest, case).then_some(since)
        }
        _ => None,
    }
}

/// Only a heartbeat that has changed before the move can be missed after it, and only traffic that still flowed.
fn needs_second_reading_before_move(id: GuestId, guest: &WatchedGuest, case: &Case) -> bool {
    let Some(since) = find_start_of_move(id, guest, case) else { return false };
    let may_have_heartbeat =
        !guest.has_heartbeat && guest.last_reading.is_some_and(|last| last.vitals.heartbeat.is_some());
    let may_have_traffic = guest.kind == GuestKind::Qemu && matches!(guest.traffic.inflow, Inflow::OnAverage(_));
    (may_have_heartbeat || may_have_traffic) && guest.asked_at.is_some_and(|at| age_at(at, since) < READ_QUICKLY_FOR)
}

/// A busy guest is read for as long as it runs on its old node, so that a job that ends meanwhile is not blamed on the
/// move. That is a VM while it migrates, and a container while it waits for its turn.
fn find_traffic_interval(id: GuestId, guest: &WatchedGuest, case: &Case) -> Option<Duration> {
    if guest.traffic.inflow == Inflow::Idle || !is_about_to_move(id, guest, case) {
        return None;
    }
    match (guest.kind, find_start_of_move(id, guest, case)) {
        (GuestKind::Qemu, Some(_)) => Some(FULL_INTERVAL),
        (GuestKind::Lxc, None) => Some(READ_EVERY),
        (GuestKind::Qemu, None) | (GuestKind::Lxc, Some(_)) => None,
    }
}
