//! What goes on inside a guest, as far as its status shows it: the balloon driver's heartbeat, and its counters.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{GuestKind, GuestVitals};
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::task::{TaskEndAction, TimedTask};
use super::{SimActor, SimCluster, SimGuest, SimRunState};

const HEARTBEAT_SECS: i64 = 2;
const BUSY_BYTES_PER_SEC: u64 = 4096;
/// One ARP request for its gateway.
const ASKING_BYTES_PER_SEC: u64 = 42;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SimGuestLife {
    pub has_balloon_driver: bool,
    /// It receives, sends and writes all the time.
    pub is_busy: bool,
    /// QEMU's monitor does not answer, so Proxmox has only the counters of the host's kernel.
    pub is_monitor_busy: bool,
    /// How long a call for its status takes. It passes on the runtime's clock, not on the cluster's.
    pub status_takes: Duration,
    /// By the number of a move, counted from 1: what happens how many seconds after it.
    pub after_moves: BTreeMap<u64, (u64, SimGuestMishap)>,
    /// The same for the traffic of a busy guest.
    pub traffic_after_moves: BTreeMap<u64, (u64, SimTraffic)>,
    /// Oldest first. The last one may be still to come.
    traffic_changes: Vec<(Time, SimTraffic)>,
    move_count: u64,
    /// What has happened to it, and when.
    pub mishaps: Vec<(Time, SimGuestMishap)>,
    due_mishap: Option<(Time, SimGuestMishap)>,
    /// When its present QEMU process took it over from another.
    arrived_at: Option<Time>,
    /// Nothing runs inside it between these two times.
    stands_still: Option<(Time, Time)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimGuestMishap {
    /// Its process ends.
    Crashes,
    /// QEMU stops executing it after an error.
    Hangs,
    /// Its kernel panics, which QEMU does not notice.
    Panics,
    RebootsForSecs(u64),
}

/// What a busy guest receives and sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimTraffic {
    Flows,
    /// Its job is done, or it is a server that no request reaches. The counters do not tell these apart.
    Ended,
    /// No packet reaches it on its present node, and it keeps asking for its gateway.
    CutOff,
}

impl SimGuestLife {
    pub fn suffer_after_next_move(&mut self, secs: u64, mishap: SimGuestMishap) {
        self.after_moves.insert(self.move_count + 1, (secs, mishap));
    }

    pub fn change_traffic(&mut self, at: Time, traffic: SimTraffic) {
        self.traffic_changes.retain(|(since, _)| *since < at);
        self.traffic_changes.push((at, traffic));
    }

    /// The bytes that it has received and sent between these times.
    fn count_traffic(&self, from: Time, until: Time) -> (u64, u64) {
        if !self.is_busy {
            return (0, 0);
        }
        let changes = std::iter::once((from, SimTraffic::Flows)).chain(self.traffic_changes.iter().copied());
        let ends = self.traffic_changes.iter().map(|(at, _)| *at).chain([until]);

        changes.zip(ends).fold((0, 0), |(received, sent), ((since, traffic), end)| {
            let secs = age_at(end.min(until), since.max(from)).as_secs();
            match traffic {
                SimTraffic::Flows => (received + secs * BUSY_BYTES_PER_SEC, sent + secs * BUSY_BYTES_PER_SEC),
                SimTraffic::Ended => (received, sent),
                SimTraffic::CutOff => (received, sent + secs * ASKING_BYTES_PER_SEC),
            }
        })
    }

    pub(super) fn record_start(&mut self) {
        self.arrived_at = None;
        self.stands_still = None;
    }
}

impl SimCluster {
    /// No task shows any of these.
    pub fn guest_suffers(&mut self, id: GuestId, mishap: SimGuestMishap) {
        let now = self.now;
        let until =
            if let SimGuestMishap::RebootsForSecs(secs) = mishap { self.secs_from_now(secs) } else { Time::MAX };
        let Some(guest) = self.guests.get_mut(&id) else { return };
        guest.life.mishaps.push((now, mishap));
        guest.life.stands_still = Some((now, until));

        match mishap {
            SimGuestMishap::Crashes => self.set_run_state(id, SimRunState::Stopped),
            SimGuestMishap::Hangs => self.set_run_state(id, SimRunState::InternalError),
            SimGuestMishap::Panics | SimGuestMishap::RebootsForSecs(_) => {}
        }
    }

    /// The snapshot has no memory, so the guest is off afterwards.
    pub fn human_rolls_guest_back(&mut self, id: GuestId) {
        self.safety.stop_judge.record_stop_by_person(id);
        let Some(guest) = self.guests.get(&id) else { return };
        let node = guest.node.clone();
        let kind = if guest.kind == GuestKind::Qemu { "qmrollback" } else { "vzrollback" };
        let task = TimedTask { kind, secs: 3, status: "OK", then: TaskEndAction::Stop };
        self.start_timed_task(SimActor::Human, &node, Some(id), task);
    }

    pub(super) fn record_guest_arrival(&mut self, id: GuestId) {
        let now = self.now;
        let Some(life) = self.guests.get_mut(&id).map(|guest| &mut guest.life) else { return };
        life.arrived_at = Some(now);

        life.move_count += 1;
        let next = life.after_moves.remove(&life.move_count);
        life.due_mishap = next.map(|(secs, mishap)| (now + Duration::from_secs(secs), mishap));

        if life.traffic_changes.last().is_some_and(|(_, traffic)| *traffic == SimTraffic::CutOff) {
            life.change_traffic(now, SimTraffic::Flows);
        }
        if let Some((secs, traffic)) = life.traffic_after_moves.remove(&life.move_count) {
            life.change_traffic(now + Duration::from_secs(secs), traffic);
        }
    }

    pub(super) fn tick_guest_mishaps(&mut self) {
        let mut due = Vec::new();
        let mut is_any_pending = false;
        for (id, guest) in &mut self.guests {
            let mishap = guest.life.due_mishap.take_if(|(at, _)| *at <= self.now);
            due.extend(mishap.filter(|_| guest.run == SimRunState::Running).map(|(_, mishap)| (*id, mishap)));
            is_any_pending |= guest.life.due_mishap.is_some();
        }

        if is_any_pending {
            self.mark_changed();
        }
        for (id, mishap) in due {
            self.guest_suffers(id, mishap);
        }
    }

    pub(crate) fn read_vitals(&self, guest: &SimGuest) -> GuestVitals {
        let life = &guest.life;
        let Some(process_since) = guest.started.max(life.arrived_at).filter(|_| guest.is_active()) else {
            let written_bytes = (guest.kind == GuestKind::Lxc).then_some(0);
            return GuestVitals {
                received_bytes: Some(0),
                sent_bytes: Some(0),
                written_bytes,
                ..GuestVitals::default()
            };
        };
        let pause = life.stands_still.filter(|(_, until)| self.now < *until);
        let last_moved_at = pause.map_or(self.now, |(since, _)| since);

        // QEMU stamps the value once on arrival, without the guest. The clock is that of the guest's node.
        let last_report = last_moved_at.as_second() - last_moved_at.as_second() % HEARTBEAT_SECS;
        let clock_ahead = self.nodes.get(&guest.node).map_or(0, |node| node.clock_ahead);
        let stamp = last_report.max(process_since.as_second()) + clock_ahead;
        let bytes = if life.is_busy { age_at(last_moved_at, process_since).as_secs() * BUSY_BYTES_PER_SEC } else { 0 };
        let (received_bytes, sent_bytes) = life.count_traffic(process_since, last_moved_at);
        let is_balloon_read = life.has_balloon_driver && guest.kind == GuestKind::Qemu && !life.is_monitor_busy;
        GuestVitals {
            uptime_secs: age_at(self.now, process_since).as_secs(),
            heartbeat: u64::try_from(stamp).ok().filter(|_| is_balloon_read),
            is_balloon_read,
            received_bytes: Some(received_bytes),
            sent_bytes: Some(sent_bytes),
            written_bytes: (!life.is_monitor_busy).then_some(bytes),
        }
    }
}
