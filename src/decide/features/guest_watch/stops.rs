//! Judges a guest that is off, or has run for less time than it should. Its node's tasks tell a crash from a person's
//! doing.

use std::time::Duration;

use pitlane_model::guest_watch::{ArrivalWatch, GuestTrouble, SignOfLife, WatchedGuest};
use pitlane_model::observed::{Guest, GuestKind, NodeDetail, PowerState, PveTask};
use pitlane_model::time::{Time, age_at};

use super::findings::Finding;
use super::signs_of_life::{begin_trouble, end_trouble, record_sign};
use super::{GuestTurn, WATCHED_FOR};
use crate::rules::guest_stops::{StopCause, find_stop_cause, was_restarted_on_purpose};
use crate::view::Reading;

/// Longer than HA takes to start a guest, or a container's migration on a busy node.
const START_TAKES: Duration = Duration::from_secs(60);
/// A container is off for a moment when it reboots from inside.
const CONTAINER_REBOOT_TAKES: Duration = Duration::from_secs(15);
/// The uptime has whole seconds, and is read a moment after the time that pitlane notes.
const UPTIME_TOLERANCE_SECS: u64 = 3;
/// The last reading of a watch comes this much after its ten minutes at most, unless pitlane was not running.
const LAST_READING_WITHIN: Duration = Duration::from_secs(60);

pub(super) fn judge_power(turn: &mut GuestTurn, listed: &Guest) {
    let is_seen_running = is_running_by_details(turn);
    if is_seen_running {
        end_stop(turn);
    }

    let view = turn.view;
    let has_short_uptime = has_short_uptime(turn.guest);
    let detail = view.node_detail(&listed.node).if_known("the next turn reads the node");
    let Some(arrival) = &mut turn.guest.arrival else { return };
    arrival.needs_tasks |= has_short_uptime;

    let Some((detail, power)) = detail.and_then(|detail| Some((detail, *detail.live.get(&turn.id)?))) else { return };
    arrival.needs_tasks = false;
    let why_safe = "the node's tasks have just been read";

    if power == PowerState::Stopped && !is_seen_running {
        match find_stop_cause(turn.id, &listed.node, arrival.since, view).or_assume(StopCause::Undecided, why_safe) {
            StopCause::Owner | StopCause::Maintenance | StopCause::NodeWentDown => end_watch(turn),
            cause @ (StopCause::Undecided | StopCause::Unexplained) => judge_stopped_guest(turn, listed, detail, cause),
        }
        return;
    }

    arrival.stopped_since = None;
    if !has_short_uptime {
        return;
    }
    if was_restarted_on_purpose(turn.id, &listed.node, arrival.since, view).or_assume(false, why_safe) {
        end_watch(turn);
    } else {
        judge_restart(turn, detail);
    }
}

/// A case goes by the guest's details, which are read after its node's list and beside its status. If the watch did not,
/// it would call a guest off that the case has just seen running.
fn is_running_by_details(turn: &GuestTurn) -> bool {
    let detail = turn.view.guest_detail(turn.id).if_known("the guest's status and its node's list count");
    let live = detail.and_then(|detail| detail.live.as_ref());
    !turn.view.seen.reused_guests.contains(&turn.id) && live.is_some_and(|live| live.power == PowerState::Running)
}

fn end_stop(turn: &mut GuestTurn) {
    if turn.guest.trouble().is_none_or(|trouble| trouble.kind != GuestTrouble::Off) {
        return;
    }
    end_trouble(turn);
    if let Some(arrival) = &mut turn.guest.arrival {
        arrival.quiet_since = turn.view.now;
        arrival.running_since = Some(turn.view.now);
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

fn end_watch(turn: &mut GuestTurn) {
    end_trouble(turn);
    turn.findings.clear();
    turn.guest.arrival = None;
}

fn judge_stopped_guest(turn: &mut GuestTurn, listed: &Guest, detail: &NodeDetail, cause: StopCause) {
    let now = turn.view.now;
    let id = turn.id;
    let Some(arrival) = &mut turn.guest.arrival else { return };
    if arrival.trouble.as_ref().is_some_and(|trouble| trouble.kind == GuestTrouble::Off) {
        return;
    }

    let stopped_since = *arrival.stopped_since.get_or_insert(now);
    if arrival.trouble.is_none() && !is_within_watch(stopped_since, arrival) {
        turn.guest.arrival = None;
        return;
    }

    let may_be_off_for = match listed.kind {
        _ if listed.ha || arrival.running_since.is_none() => START_TAKES,
        GuestKind::Lxc => CONTAINER_REBOOT_TAKES,
        GuestKind::Qemu => Duration::ZERO,
    };
    let has_task = detail.tasks.iter().any(|task| task.guest == Some(id) && task.is_running() && !task.is_console());
    if cause == StopCause::Undecided || has_task || listed.lock.is_some() || age_at(now, stopped_since) < may_be_off_for
    {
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
            && task.starts_guest()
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
