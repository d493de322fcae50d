//! Proxmox's response to a request to start a guest, to shut it down, or to pull its plug.

use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::observed::GuestKind;

use super::task::{TaskEndAction, TimedTask};
use super::{SimActor, SimCluster, SimRefusal, SimRunState};

pub(super) const USUAL_SHUTDOWN_SECS: u64 = 6;
/// The timeout that pitlane sends with a shutdown. It overrides the guest's option `down`.
pub(super) const SHUTDOWN_TIMEOUT_SECS: u64 = 180;

impl SimCluster {
    /// Starts a stopped guest, or resumes one that a failed migration left frozen. A failed start appears only in the
    /// task.
    ///
    /// # Errors
    /// The node cannot be reached, the guest is not on it, or a privilege is missing.
    pub fn start_guest(
        &mut self,
        actor: SimActor,
        via: &NodeName,
        node: &NodeName,
        guest: GuestId,
    ) -> Result<Upid, SimRefusal> {
        self.proxy_to_node(via, node)?;
        self.require_privilege(actor, &format!("/vms/{guest}"), "VM.PowerMgmt")?;
        let g = self.find_guest_on(node, guest, None)?.clone();
        self.assert_actor_obeys_kill_switch(actor, "starting a guest");
        self.assert_start_waits_for_ceph(actor, guest);
        self.judge_start(actor, guest);
        self.record_effect(actor, "start", guest);

        // HA regards a frozen guest as started, so it is resumed directly and not through HA.
        if self.ha.takes_requests_for(guest) && !matches!(g.run, SimRunState::Postmigrate | SimRunState::Paused) {
            self.ha.request_guest_state(guest, "started", self.now);
            let short_task = TimedTask { kind: "hastart", secs: 2, status: "OK", then: TaskEndAction::Nothing };
            return Ok(self.start_timed_task(actor, node, Some(guest), short_task));
        }

        let kind = if g.kind == GuestKind::Qemu { "qmstart" } else { "vzstart" };
        let failure = match (&g.lock, g.run, g.template) {
            (Some(lock), ..) => Some(format!("VM is locked ({lock})")),
            (_, SimRunState::Running, _) => Some(format!("VM {guest} already running")),
            (.., true) => Some("you can't start a vm if it's a template".to_owned()),
            (_, SimRunState::Stopped, _) => self.guest_start_refusal_message(guest, node),
            _ => None,
        };
        let short_task = match &failure {
            Some(text) => TimedTask { kind, secs: 1, status: text, then: TaskEndAction::Nothing },
            None => TimedTask { kind, secs: 2, status: "OK", then: TaskEndAction::Start },
        };
        Ok(self.start_timed_task(actor, node, Some(guest), short_task))
    }

    /// Asks a running guest to shut down, never by force. If the guest ignores that or is too slow, the task fails after
    /// 180 s. A slow guest goes off later all the same.
    ///
    /// # Errors
    /// The node cannot be reached, the guest is not on it or is paused, or a privilege is missing.
    pub fn shut_down_guest(
        &mut self,
        actor: SimActor,
        via: &NodeName,
        node: &NodeName,
        guest: GuestId,
    ) -> Result<Upid, SimRefusal> {
        self.proxy_to_node(via, node)?;
        self.require_privilege(actor, &format!("/vms/{guest}"), "VM.PowerMgmt")?;
        let g = self.find_guest_on(node, guest, None)?.clone();
        self.assert_guest_shutdown_is_safe(actor, guest);
        if matches!(g.run, SimRunState::Paused | SimRunState::Prelaunch) {
            return Err(SimRefusal::server_error("VM is paused - cannot shutdown"));
        }

        self.record_effect(actor, "shutdown", guest);
        if g.lock.is_none() {
            self.record_shutdown_request(guest);
        }
        if self.ha.takes_requests_for(guest) {
            return Ok(self.request_stop_through_ha(actor, node, guest));
        }

        let kind = if g.kind == GuestKind::Qemu { "qmshutdown" } else { "vzshutdown" };
        if let Some(lock) = &g.lock {
            return Ok(self.start_task_that_lock_refuses(actor, node, guest, kind, lock));
        }

        let secs = g.shutdown_takes_secs.map_or(USUAL_SHUTDOWN_SECS, u64::from);
        let is_slow = secs > SHUTDOWN_TIMEOUT_SECS;
        if is_slow && !g.ignores_shutdown {
            let off_at = self.secs_from_now(secs);
            self.slow_shutdowns.entry(guest).or_insert(off_at);
        }
        let task = if is_slow || g.ignores_shutdown {
            let status = "VM quit/powerdown failed - got timeout";
            TimedTask { kind, secs: SHUTDOWN_TIMEOUT_SECS, status, then: TaskEndAction::Nothing }
        } else {
            TimedTask { kind, secs, status: "OK", then: TaskEndAction::Stop }
        };
        Ok(self.start_timed_task(actor, node, Some(guest), task))
    }

    /// Simulates `status/stop`. Only with `overrules_shutdown` does it end a running shutdown task; without, it fails on
    /// that task's lock file.
    ///
    /// # Errors
    /// The node cannot be reached, the guest is not on it, a privilege is missing, or HA would have to overrule.
    pub fn force_guest_off(
        &mut self,
        actor: SimActor,
        via: &NodeName,
        node: &NodeName,
        guest: GuestId,
        overrules_shutdown: bool,
    ) -> Result<Upid, SimRefusal> {
        self.proxy_to_node(via, node)?;
        self.require_privilege(actor, &format!("/vms/{guest}"), "VM.PowerMgmt")?;
        let g = self.find_guest_on(node, guest, None)?.clone();
        self.assert_force_is_ordered(actor, guest);
        if overrules_shutdown && self.ha.takes_requests_for(guest) {
            return Err(SimRefusal::invalid_param("overrule-shutdown", "Not applicable for HA resources."));
        }

        self.judge_force(actor, guest);
        self.record_effect(actor, "force_stop", guest);
        if self.ha.takes_requests_for(guest) {
            return Ok(self.request_stop_through_ha(actor, node, guest));
        }

        let kind = if g.kind == GuestKind::Qemu { "qmstop" } else { "vzstop" };
        if let Some(lock) = &g.lock {
            return Ok(self.start_task_that_lock_refuses(actor, node, guest, kind, lock));
        }

        let shutdowns = self.running_shutdown_task_indices(guest);
        if !shutdowns.is_empty() && !overrules_shutdown {
            let status = format!("can't lock file '/var/lock/qemu-server/lock-{guest}.conf' - got timeout");
            let task = TimedTask { kind, secs: 10, status: &status, then: TaskEndAction::Nothing };
            return Ok(self.start_timed_task(actor, node, Some(guest), task));
        }

        for index in shutdowns {
            self.end_task(index, "received interrupt");
        }
        let task = TimedTask { kind, secs: 2, status: "OK", then: TaskEndAction::Stop };
        Ok(self.start_timed_task(actor, node, Some(guest), task))
    }

    pub(super) fn tick_slow_shutdowns(&mut self) {
        for (guest, off_at) in std::mem::take(&mut self.slow_shutdowns) {
            if !self.guests.get(&guest).is_some_and(|guest| guest.is_active()) {
                continue;
            }
            if off_at > self.now {
                self.slow_shutdowns.insert(guest, off_at);
                self.mark_changed();
                continue;
            }

            self.apply_task_end_action(Some(guest), &TaskEndAction::Stop);
            for index in self.running_shutdown_task_indices(guest) {
                self.end_task(index, "OK");
            }
        }
    }

    pub(super) fn running_shutdown_task_indices(&self, guest: GuestId) -> Vec<usize> {
        let running = self.tasks.iter().enumerate().filter(|(_, task)| task.is_running() && task.guest == Some(guest));
        running.filter(|(_, task)| task.kind.ends_with("shutdown")).map(|(index, _)| index).collect()
    }

    fn request_stop_through_ha(&mut self, actor: SimActor, node: &NodeName, guest: GuestId) -> Upid {
        // The request is a change of HA's configuration, which is read-only without quorum.
        let status = if self.has_quorum(node) {
            self.ha.request_guest_state(guest, "stopped", self.now);
            "OK"
        } else {
            "no quorum!"
        };
        let task = TimedTask { kind: "hastop", secs: 2, status, then: TaskEndAction::Nothing };
        self.start_timed_task(actor, node, Some(guest), task)
    }

    fn start_task_that_lock_refuses(
        &mut self,
        actor: SimActor,
        node: &NodeName,
        guest: GuestId,
        kind: &'static str,
        lock: &str,
    ) -> Upid {
        let status = format!("VM is locked ({lock})");
        let task = TimedTask { kind, secs: 1, status: &status, then: TaskEndAction::Nothing };
        self.start_timed_task(actor, node, Some(guest), task)
    }
}
