//! What a node does between the call that shuts it down and going off. `pve-guests.service` runs `vzdump -stop` and then
//! `stopall`, HA stops its own guests, and only then does the API close. An update job delays the rest.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;

use super::guest_power::USUAL_SHUTDOWN_SECS;
use super::task::{SimTaskWork, TaskEndAction, TimedTask};
use super::{SimActor, SimCluster, SimNodeState, SimRunState};

/// On a genuine cluster, the API answered for 14 to 19 s after the call, and the node was off after 20 to 30 s.
const API_CLOSES_AFTER_SECS: u64 = 15;
const API_CLOSES_AFTER_GUESTS_SECS: u64 = 5;
const OFF_AFTER_API_SECS: u64 = 10;
const STOPALL_AFTER_SECS: u64 = 3;
/// `stopall` forces a guest off after this time, unless the guest has the option `down`.
const STOPALL_TIMEOUT_SECS: u64 = 180;
/// HA does so after this time, whatever the guest's options say.
const HA_TIMEOUT_SECS: u64 = 60;

impl SimCluster {
    pub(super) fn begin_ordered_shutdown(&mut self, name: &NodeName) {
        self.interrupt_backup_runs(name);
        self.start_bulk_task(name, "stopall", 0);
        self.keep_api_open_for(name, API_CLOSES_AFTER_SECS);

        let stopall_at = self.secs_from_now(STOPALL_AFTER_SECS);
        self.stopall_times.insert(name.clone(), stopall_at);
    }

    pub(super) fn tick_node_shutdowns(&mut self) {
        for (name, stopall_at) in self.stopall_times.clone() {
            if !self.is_shutting_down(&name) {
                self.stopall_times.remove(&name);
                continue;
            }

            if self.nodes[&name].system.is_installing() {
                self.keep_powered_for(&name, OFF_AFTER_API_SECS);
            }
            if stopall_at > self.now || self.nodes[&name].is_api_port_closed(self.now) {
                continue;
            }
            for guest in self.find_next_guests_to_stop(&name) {
                self.shut_guest_down_with_node(&name, guest);
                self.keep_api_open_for(&name, API_CLOSES_AFTER_GUESTS_SECS);
            }
        }
    }

    pub(super) fn is_shutting_down(&self, name: &NodeName) -> bool {
        self.nodes.get(name).is_some_and(|node| matches!(node.state, SimNodeState::ShuttingDown { .. }))
    }

    /// Guests stop in the reverse of their start order. The shutdown of a locked guest fails, so it dies with the node.
    /// So does a guest whose shutdown pitlane has begun, because that task holds the lock file.
    fn find_next_guests_to_stop(&self, name: &NodeName) -> Vec<GuestId> {
        let rank_of =
            |id: GuestId| (!self.ha.takes_requests_for(id)).then(|| self.guests[&id].start_order.unwrap_or(u32::MAX));
        let unlocked = self.guests_running_on(name).filter(|(_, guest)| guest.lock.is_none());
        let mut guests: Vec<GuestId> = unlocked.map(|(id, _)| *id).collect();
        guests.retain(|id| !self.has_shutdown_task_of(SimActor::Pitlane, *id));

        let highest = guests.iter().map(|id| rank_of(*id)).max();
        guests.retain(|id| Some(rank_of(*id)) == highest);
        guests
    }

    fn has_shutdown_task_of(&self, actor: SimActor, id: GuestId) -> bool {
        self.running_shutdown_task_indices(id).into_iter().any(|index| self.tasks[index].by == actor)
    }

    fn shut_guest_down_with_node(&mut self, name: &NodeName, id: GuestId) {
        if self.has_shutdown_task_of(SimActor::Human, id) {
            return;
        }

        let guest = &self.guests[&id];
        let timeout_secs = if self.ha.takes_requests_for(id) {
            HA_TIMEOUT_SECS
        } else {
            guest.shutdown_limit_secs.map_or(STOPALL_TIMEOUT_SECS, u64::from)
        };
        let secs = match guest.run {
            SimRunState::Paused | SimRunState::Prelaunch => 1,
            SimRunState::Running if !guest.ignores_shutdown => {
                guest.shutdown_takes_secs.map_or(USUAL_SHUTDOWN_SECS, u64::from).min(timeout_secs)
            }
            _ => timeout_secs,
        };

        let kind = if guest.kind == GuestKind::Lxc { "vzshutdown" } else { "qmshutdown" };
        if secs == timeout_secs || guest.run == SimRunState::Paused {
            self.record_guest_hurt(id);
        }
        let task = TimedTask { kind, secs, status: "OK", then: TaskEndAction::Stop };
        self.start_timed_task(SimActor::Human, name, Some(id), task);
    }

    fn keep_api_open_for(&mut self, name: &NodeName, usual_secs: u64) {
        let secs = usual_secs + self.nodes[name].shutdown_delay_secs;
        let closes_at = self.secs_from_now(secs);
        self.nodes.entry(name.clone()).and_modify(|node| node.api_closes_at = node.api_closes_at.max(Some(closes_at)));
        self.keep_powered_for(name, secs + OFF_AFTER_API_SECS);

        let stopall = self.tasks.iter_mut().rfind(|task| task.kind == "stopall" && &task.node == name);
        if let Some(SimTaskWork::Waiting { until, .. }) = stopall.map(|task| &mut task.work) {
            *until = closes_at.max(*until);
        }
    }

    fn keep_powered_for(&mut self, name: &NodeName, secs: u64) {
        let earliest = self.secs_from_now(secs);
        let Some(node) = self.nodes.get_mut(name) else { return };
        let off_at = match node.state {
            SimNodeState::ShuttingDown { off_at } => off_at.max(earliest),
            _ => earliest,
        };
        node.state = SimNodeState::ShuttingDown { off_at };
        self.mark_changed();
    }
}
