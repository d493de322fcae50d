//! Judges the guests of a finished node, also after the watch of their move has ended. It starts and resets none.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::guest_watch::WatchedGuest;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::finished_nodes::NodeWorkload;
use pitlane_model::observed::{GuestLiveState, GuestVitals, NodeDetail, PowerState, is_task_time_at_or_after};
use pitlane_model::rounds::supervision::{NodeSupervision, SupervisedGuest};
use pitlane_model::text::words::format_guest_ids;
use pitlane_model::time::{Time, age_at};

use super::findings::Finding;
use crate::rules::guest_stops::{StopCause, find_stop_cause, was_restarted_on_purpose};
use crate::view::{DecisionView, Reading};

/// A shutdown from inside looks like a crash. So one guest that stops is its owner's affair, and two within this time
/// are not.
const STOPS_ADD_UP_WITHIN: Duration = Duration::from_secs(3600);
/// Several intervals of the balloon driver.
const HEARTBEAT_EXPECTED_WITHIN_SECS: u64 = 10;

pub(super) fn judge_guests(
    node: &NodeName,
    state: &mut NodeSupervision,
    workload: &NodeWorkload,
    view: &DecisionView,
) -> Vec<Finding> {
    let mut found = Vec::new();
    let mut running = BTreeMap::new();
    for (id, status) in &workload.guests {
        let watched = find_watched_guest(*id, view);
        let earlier = state.guests.get(id).copied();
        let mut current = earlier.unwrap_or_default();
        current.vitals = status.vitals.unwrap_or_default();
        current.has_heartbeat |= watched.is_some_and(|watched| watched.has_heartbeat);

        if let Some((earlier, since)) = earlier.zip(state.checked_at) {
            match judge_guest(*id, node, status, since, &workload.detail, view) {
                // The watch after a move pages for these itself.
                GuestCourse::RanAllAlong | GuestCourse::StoppedUnexplained if watched.is_some() => {}
                GuestCourse::RanAllAlong => found.extend(judge_life(*id, status, &earlier.vitals, &mut current)),
                GuestCourse::StoppedUnexplained | GuestCourse::RestartedUnexplained => {
                    state.unexplained_stops.insert(*id, view.now);
                }
                GuestCourse::Explained => {}
            }
        }

        // A backup starts a stopped VM without running it, and keeps the process of one that shuts down meanwhile.
        let keeps_running = earlier.is_some() && status.qemu.as_deref().is_none_or(|state| state == "running");
        if status.power == PowerState::Running && (keeps_running || status.lock.is_none()) {
            running.insert(*id, current);
        }
    }
    state.guests = running;

    state.unexplained_stops.retain(|_, at| age_at(view.now, *at) < STOPS_ADD_UP_WITHIN);
    if state.unexplained_stops.len() > 1 {
        let stopped: Vec<GuestId> = std::mem::take(&mut state.unexplained_stops).into_keys().collect();
        let text = format!("{} have crashed or shut themselves down", format_guest_ids(&stopped));
        found.push(Finding::at_once("stopped-guests", text));
    }
    found
}

fn find_watched_guest<'a>(id: GuestId, view: &DecisionView<'a>) -> Option<&'a WatchedGuest> {
    view.state.guest_watches.iter().filter_map(|watch| watch.guests.get(&id)).find(|guest| guest.arrival.is_some())
}

/// What has become of a guest that ran at the last check.
enum GuestCourse {
    RanAllAlong,
    StoppedUnexplained,
    RestartedUnexplained,
    Explained,
}

fn judge_guest(
    id: GuestId,
    node: &NodeName,
    status: &GuestLiveState,
    since: Time,
    detail: &NodeDetail,
    view: &DecisionView,
) -> GuestCourse {
    let is_recent = |time| is_task_time_at_or_after(time, since);
    let mut tasks = detail.tasks.iter().filter(|task| task.ended.as_ref().is_none_or(|end| is_recent(end.at)));
    if tasks.clone().any(|task| task.is_migration_of(id)) {
        return GuestCourse::Explained;
    }

    if status.power != PowerState::Running {
        let cause = find_stop_cause(id, node, since, view).if_known("the node has just been read");
        let is_unexplained = status.lock.is_none() && cause == Some(StopCause::Unexplained);
        return if is_unexplained { GuestCourse::StoppedUnexplained } else { GuestCourse::Explained };
    }

    // HA starts a crashed guest again before any check can see it off.
    let uptime_secs = status.vitals.map_or(u64::MAX, |vitals| vitals.uptime_secs);
    let is_young = uptime_secs < age_at(view.now, since).as_secs();
    if !is_young || !tasks.clone().any(|task| task.guest == Some(id) && task.starts_guest() && task.started > since) {
        return GuestCourse::RanAllAlong;
    }

    let is_backed_up = tasks.any(|task| task.kind == "vzdump");
    let is_on_purpose = was_restarted_on_purpose(id, node, since, view).or_assume(true, "the node has just been read");
    if is_backed_up || is_on_purpose { GuestCourse::Explained } else { GuestCourse::RestartedUnexplained }
}

fn judge_life(
    id: GuestId,
    status: &GuestLiveState,
    earlier: &GuestVitals,
    current: &mut SupervisedGuest,
) -> Option<Finding> {
    let name = format!("guest-{id}");
    if let Some(error) = status.error_state() {
        return Some(Finding::at_once(name, format!("QEMU has stopped guest {id} with the state {error}")));
    }

    let vitals = current.vitals;
    let has_both_heartbeats = earlier.heartbeat.is_some() && vitals.heartbeat.is_some();
    current.has_heartbeat |= vitals.has_beaten_since(earlier);

    let is_executed = status.qemu.as_deref() == Some("running");
    let had_time = vitals.uptime_secs >= earlier.uptime_secs.saturating_add(HEARTBEAT_EXPECTED_WITHIN_SECS);
    let should_move = current.has_heartbeat && has_both_heartbeats && is_executed && had_time;
    (should_move && !vitals.shows_life_since(earlier))
        .then(|| Finding::once_settled(name, format!("guest {id} shows no sign of life")))
}
