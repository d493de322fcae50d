//! Judges a guest that is off, or has run for less time than it should. Its node's tasks tell a crash from a person's
//! doing.

use std::time::Duration;

use pitlane_model::guest_watch::{ArrivalWatch, GuestTrouble, SignOfLife, WatchedGuest};
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, GuestKind, NodeDetail, PowerState, PveTask, is_task_time_at_or_after};
use pitlane_model::time::{Time, age_at};

use super::findings::Finding;
use super::signs_of_life::{begin_trouble, end_trouble, record_sign};
use super::{GuestTurn, WATCHED_FOR};
use crate::view::Reading;

/// The endings of the tasks that stop a guest on purpose, such as `qmstop` and `vzshutdown`.
const STOP_TASK_ENDINGS: [&str; 6] = ["stop", "shutdown", "reboot", "suspend", "rollback", "restore"];
/// Longer than HA takes to start a guest, or a container's migration on a busy node.
const START_TAKES: Duration = Duration::from_secs(60);
/// A container is off for a moment when it reboots from inside.
const CONTAINER_REBOOT_TAKES: Duration = Duration::from_secs(15);
/// The uptime has whole seconds, and is read a moment after the time that pitlane notes.
const UPTIME_TOLERANCE_SECS: u64 = 3;
/// The last reading of a watch comes this much after its ten minutes at most, unless pitlane was not running.
const LAST_READING_WITHIN: Duration = Duration::from_secs(60);

pub(super) fn judge_power(turn: &mut GuestTurn, listed: &Guest) {
    let has_short_uptime = has_short_uptime(turn.guest);
    let detail = turn.view.node_detail(&turn.guest.node).if_known("the next turn reads the node");
    let Some(arrival) = &mut turn.guest.arrival else { return };
    arrival.needs_tasks |= has_short_uptime;

    let Some((detail, power)) = detail.and_then(|detail| Some((detail, *detail.live.get(&turn.id)?))) else { return };
    arrival.needs_tasks = false;
    let is_off = power == PowerState::Stopped;
    if !is_off {
        arrival.stopped_since = None;
    }

    if listed.template || ((is_off || has_short_uptime) && was_stopped_on_purpose(turn.id, detail, arrival.since)) {
        end_trouble(turn);
        turn.findings.clear();
        turn.guest.arrival = None;
    } else if is_off {
        judge_stopped_guest(turn, listed, detail);
    } else if has_short_uptime {
        judge_restart(turn, detail);
    }
}

/// Proxmox reports an uptime of zero if it knows none.
fn has_short_uptime(guest: &WatchedGuest) -> bool {
    let running_since = guest.arrival.as_ref().and_then(|arrival| arrival.running_since);
    running_since.zip(guest.last_reading).is_some_and(|(since, last)| {
        let expected_secs = age_at(last.at, since).as_secs();
        (1..expected_secs.saturating_sub(UPTIME_TOLERANCE_SECS)).contains(&last.vitals.uptime_secs)
    })
}

fn was_stopped_on_purpose(id: GuestId, detail: &NodeDetail, since: Time) -> bool {
    let stops_guest = |task: &PveTask| match task.guest {
        Some(guest) => guest == id && STOP_TASK_ENDINGS.iter().any(|ending| task.kind.ends_with(ending)),
        None => task.kind == "stopall",
    };
    detail.tasks.iter().any(|task| is_task_time_at_or_after(task.started, since) && stops_guest(task))
}

fn judge_stopped_guest(turn: &mut GuestTurn, listed: &Guest, detail: &NodeDetail) {
    let now = turn.view.now;
    let id = turn.id;
    let is_kept_off_by_ha = listed.ha
        && turn.view.ha_rules().is_known_and("HA's own task shows a stop that a person asked for", |rules| {
            rules.resources.get(&id).is_some_and(|resource| resource.requested != "started")
        });
    let Some(arrival) = &mut turn.guest.arrival else { return };
    if arrival.trouble.as_ref().is_some_and(|trouble| trouble.kind == GuestTrouble::Off) {
        return;
    }

    let stopped_since = *arrival.stopped_since.get_or_insert(now);
    if is_kept_off_by_ha || (arrival.trouble.is_none() && !is_within_watch(stopped_since, arrival)) {
        turn.guest.arrival = None;
        return;
    }

    let may_be_off_for = match listed.kind {
        _ if listed.ha || arrival.running_since.is_none() => START_TAKES,
        GuestKind::Lxc => CONTAINER_REBOOT_TAKES,
        GuestKind::Qemu => Duration::ZERO,
    };
    let has_task = detail.tasks.iter().any(|task| task.guest == Some(id) && task.is_running() && !task.is_console());
    if has_task || listed.lock.is_some() || age_at(now, stopped_since) < may_be_off_for {
        arrival.needs_tasks = true;
        return;
    }
    begin_trouble(turn, GuestTrouble::Off);
}

/// A container that reboots from inside has a new uptime too, but no task.
fn judge_restart(turn: &mut GuestTurn, detail: &NodeDetail) {
    let read_at = turn.guest.last_reading.map(|last| last.at);
    let Some(arrival) = &mut turn.guest.arrival else { return };
    let running_since = std::mem::replace(&mut arrival.running_since, read_at);

    let is_restart = |task: &PveTask| {
        task.guest == Some(turn.id)
            && matches!(task.kind.as_str(), "qmstart" | "vzstart")
            && Some(task.started) > running_since
            && is_within_watch(task.started, arrival)
    };
    if detail.tasks.iter().any(is_restart) {
        record_sign(turn, SignOfLife::Stopped);
        turn.findings.push(Finding::Restarted);
    }
}

fn is_within_watch(time: Time, arrival: &ArrivalWatch) -> bool {
    age_at(time, arrival.since) <= WATCHED_FOR + LAST_READING_WITHIN
}
