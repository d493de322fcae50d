//! Judges a guest's status: whether QEMU runs it, and whether anything inside it moves.
//!
//! QEMU stamps the heartbeat once on arrival, without the guest, and each node has its own clock. So only a difference
//! between two values from one node counts. Counters that stand still prove nothing by themselves.

use std::time::Duration;

use pitlane_model::guest_watch::{GuestTrouble, OpenTrouble, SignOfLife, TroubleState, VitalsReading};
use pitlane_model::observed::{GuestLiveState, GuestVitals, PowerState};
use pitlane_model::time::{Time, age_at};

use super::GuestTurn;
use super::findings::Finding;
use super::traffic::{self, FULL_INTERVAL, Reachability};

/// Longer than a guest needs to reboot, unless it writes to its disk meanwhile.
const SILENT_AFTER: Duration = Duration::from_secs(90);

pub(super) fn judge_status(turn: &mut GuestTurn, status: &GuestLiveState, at: Time) {
    let is_running =
        status.power == PowerState::Running && status.qemu.as_deref().is_none_or(|state| state == "running");
    match (status.error_state(), status.vitals) {
        (Some(state), _) => begin_trouble(turn, GuestTrouble::Hung(state.to_owned())),
        (None, Some(vitals)) if is_running => judge_vitals(turn, vitals, at),
        // It is off, paused or suspended, and no sign can be expected.
        (None, _) => {
            let is_known_off = turn.guest.trouble().is_some_and(|trouble| trouble.kind == GuestTrouble::Off);
            if let Some(arrival) = &mut turn.guest.arrival {
                arrival.quiet_since = at;
                arrival.needs_tasks |= status.power == PowerState::Stopped && !is_known_off;
                // A container has yet to start after its move.
                if arrival.running_since.is_some() {
                    traffic::record_interruption(&mut turn.guest.traffic);
                }
            }
        }
    }
}

fn judge_vitals(turn: &mut GuestTurn, vitals: GuestVitals, at: Time) {
    let last = turn.guest.last_reading;
    let before = last.map(|last| last.vitals).unwrap_or_default();
    let is_alive = vitals.shows_life_since(&before);

    let merged = GuestVitals {
        uptime_secs: vitals.uptime_secs,
        heartbeat: vitals.heartbeat.or(before.heartbeat),
        is_balloon_read: vitals.is_balloon_read,
        received_bytes: vitals.received_bytes.or(before.received_bytes),
        sent_bytes: vitals.sent_bytes.or(before.sent_bytes),
        written_bytes: vitals.written_bytes.or(before.written_bytes),
    };
    turn.guest.last_reading = Some(VitalsReading { at, vitals: merged });
    turn.guest.has_heartbeat |= vitals.has_beaten_since(&before);

    let was_down = turn.guest.is_down();
    let Some(arrival) = &mut turn.guest.arrival else {
        traffic::judge_traffic(&mut turn.guest.traffic, vitals, at, None);
        return;
    };
    // Neither a first value nor one late answer after a gap says that nothing has moved since the reading before.
    let is_first_value = before.heartbeat.is_none() && vitals.heartbeat.is_some();
    let is_after_gap = vitals.heartbeat.is_none() && last.is_none_or(|last| age_at(at, last.at) >= SILENT_AFTER);
    if is_alive || was_down || is_first_value || is_after_gap {
        arrival.quiet_since = at;
    }
    if was_down || arrival.running_since.is_none() {
        arrival.running_since = Some(at);
    }

    let is_heartbeat_missed = turn.guest.has_heartbeat && vitals.is_balloon_read;
    let quiet_for = age_at(at, arrival.quiet_since);
    // A guest that reboots or has crashed takes no packets, whatever its network does.
    if was_down || (is_heartbeat_missed && quiet_for >= FULL_INTERVAL) {
        traffic::record_interruption(&mut turn.guest.traffic);
    }
    let reachability = traffic::judge_traffic(&mut turn.guest.traffic, vitals, at, arrival.running_since);

    let is_trouble_over = match turn.guest.trouble().map(|trouble| &trouble.kind) {
        Some(GuestTrouble::CutOff) => reachability == Reachability::Receives,
        _ => is_alive || was_down,
    };
    if is_trouble_over {
        end_trouble(turn);
    }

    if is_heartbeat_missed && quiet_for >= SILENT_AFTER {
        begin_trouble(turn, GuestTrouble::Silent);
    } else if reachability == Reachability::CutOff && turn.guest.trouble().is_none() {
        begin_trouble(turn, GuestTrouble::CutOff);
    } else if is_alive && !turn.guest.traffic.is_awaited() {
        record_sign(turn, SignOfLife::SeenAlive);
    }
}

pub(super) fn begin_trouble(turn: &mut GuestTurn, kind: GuestTrouble) {
    let node = turn.guest.node.clone();
    let Some(arrival) = &mut turn.guest.arrival else { return };
    if arrival.trouble.as_ref().is_some_and(|trouble| trouble.kind == kind) {
        return;
    }

    let sign = kind.sign_of_life();
    arrival.trouble = Some(OpenTrouble { kind, node, state: TroubleState::New });
    record_sign(turn, sign);
}

pub(super) fn end_trouble(turn: &mut GuestTurn) {
    let ended = turn.guest.arrival.as_mut().and_then(|arrival| arrival.trouble.take());
    if let Some(ended) = ended.filter(|ended| matches!(ended.state, TroubleState::Reported | TroubleState::Accepted)) {
        turn.findings.push(Finding::Recovered(ended.kind));
    }
}

pub(super) fn record_sign(turn: &mut GuestTurn, sign: SignOfLife) {
    if let Some(last) = turn.guest.moves.last_mut() {
        last.sign_of_life = last.sign_of_life.max(sign);
    }
}
