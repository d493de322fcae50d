//! The loop of each node's local HA manager (LRM), which runs every 5 s: it updates its mode, runs migrations, and
//! starts and stops guests.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestKind, LrmMode};
use pitlane_model::time::age_at;

use super::super::migrate::SimMigrateCall;
use super::super::{SimActor, SimCluster, SimNodeState, SimRunState};
use super::SimHaServiceState;

/// How long a node with HA guests may be without quorum before its watchdog resets it.
const WATCHDOG_SECS: u64 = 60;

impl SimCluster {
    pub(super) fn run_lrm_pass(&mut self) {
        let names: Vec<NodeName> = self.nodes.keys().cloned().collect();
        for name in names {
            let Some(node) = self.nodes.get(&name) else { continue };
            if !node.is_powered() {
                continue;
            }
            if !self.has_quorum(&name) {
                self.reset_if_watchdog_expired(&name);
                continue;
            }
            if !node.is_service_running("pve-ha-lrm") {
                continue;
            }
            let now = self.now;
            let is_released = self.may_release_watchdog(&name);
            let carries = !is_released && self.keeps_lrm_active(&name);
            if let Some(member) = self.ha.nodes.get_mut(&name) {
                member.lrm_at = now;
                member.has_never_reported = false;
                member.watchdog = carries && !member.requested;
                let armed_mode = if member.requested { LrmMode::Maintenance } else { LrmMode::Active };
                let mode = if is_released { LrmMode::Disarm } else { armed_mode };
                if member.mode != mode {
                    member.mode = mode;
                    self.mark_changed();
                }
            }
            if self.ha.armed || self.ha.disarming.is_some() {
                self.run_lrm_services(&name);
            }
        }
    }

    fn reset_if_watchdog_expired(&mut self, node_name: &NodeName) {
        let Some(node) = self.nodes.get(node_name) else { return };
        let member = self.ha.nodes.get(node_name);
        if member.is_some_and(|member| member.mode == LrmMode::Disarm) {
            return;
        }

        let has_expired = |since| age_at(self.now, since).as_secs() >= WATCHDOG_SECS;
        let is_cut_off = node.cut.is_some() && has_expired(node.cut_since);
        let switched_off = self.nodes.values().filter(|other| other.api_closes_at.is_some() && !other.is_powered());
        let left_at = switched_off.map(|other| other.since).max().filter(|at| *at > node.since);
        let is_left_behind = node.state == SimNodeState::Up && left_at.is_some_and(has_expired);

        // After a boot, the watchdog is open only once the LRM has had quorum.
        let is_active = member.is_some_and(|member| member.watchdog && member.lrm_at >= node.since);
        if (is_cut_off && self.has_running_ha_guests(node_name)) || (is_left_behind && is_active) {
            self.assert_fencing_is_not_pitlanes_doing(node_name);
            self.power_off_node(node_name, false);
            self.node_boots(node_name);
        }
    }

    fn may_release_watchdog(&self, node_name: &NodeName) -> bool {
        let mut own = self.ha.services.values().filter(|service| &service.node == node_name);
        self.ha.disarming.is_some() && !own.any(|service| service.defers_disarming())
    }

    /// In Proxmox a stopped HA guest keeps the LRM active too. That is simulated only in a stop of the whole cluster,
    /// because only there do the other nodes take the quorum away on purpose.
    fn keeps_lrm_active(&self, node_name: &NodeName) -> bool {
        if self.safety.cluster_stop.order.is_none() {
            return self.has_running_ha_guests(node_name);
        }
        self.ha.services.iter().any(|(id, service)| &service.node == node_name && self.ha.is_managed(*id))
    }

    fn has_running_ha_guests(&self, node_name: &NodeName) -> bool {
        self.ha.services.iter().any(|(id, s)| {
            &s.node == node_name && self.guests.get(id).is_some_and(|g| &g.node == node_name && g.is_active())
        })
    }

    fn run_lrm_services(&mut self, node_name: &NodeName) {
        let mine: Vec<GuestId> = self
            .ha
            .services
            .iter()
            .filter(|(id, s)| &s.node == node_name && self.ha.is_managed(**id))
            .filter(|(_, s)| self.ha.armed || s.defers_disarming())
            .map(|(id, _)| *id)
            .collect();
        for guest in mine {
            let Some(service) = self.ha.services.get(&guest) else { continue };
            match service.state {
                SimHaServiceState::Migrate | SimHaServiceState::Relocate if service.worker.is_none() => {
                    self.start_ha_migration(node_name, guest);
                }
                SimHaServiceState::Started => self.keep_guest_running(guest, node_name),
                SimHaServiceState::RequestStop => {
                    self.set_run_state(guest, SimRunState::Stopped);
                    if let Some(service) = self.ha.services.get_mut(&guest) {
                        service.state = SimHaServiceState::Stopped;
                    }
                }
                _ => {}
            }
        }
    }

    fn start_ha_migration(&mut self, source_node: &NodeName, guest: GuestId) {
        let busy = self
            .tasks
            .iter()
            .filter(|t| t.is_running() && t.by == SimActor::Ha && &t.node == source_node && t.guest.is_some())
            .count();
        let Some(g) = self.guests.get(&guest) else { return };
        let target = self.ha.services.get(&guest).and_then(|s| s.target.clone());
        let (Some(target), true) = (target, busy < self.ha.workers_max) else { return };
        let call = SimMigrateCall {
            guest,
            kind: g.kind,
            node: source_node.clone(),
            target,
            online: true,
            with_local_disks: true,
            restart: true,
        };
        let kind = if g.kind == GuestKind::Qemu { "qmigrate" } else { "vzmigrate" };
        let upid = self.start_migration_task(SimActor::Ha, kind, &call);
        if let Some(service) = self.ha.services.get_mut(&guest) {
            service.worker = Some(upid);
        }
    }

    fn keep_guest_running(&mut self, guest: GuestId, node_name: &NodeName) {
        let Some(g) = self.guests.get(&guest) else { return };
        let wanted = self.ha.resources.get(&guest).is_some_and(|r| r.requested == "started");
        let at = g.node.clone();
        if &at != node_name {
            // A person moved the guest manually, so HA updates the service's node.
            if let Some(service) = self.ha.services.get_mut(&guest) {
                service.node = at;
            }
        } else if wanted
            && g.run == SimRunState::Stopped
            && g.lock.is_none()
            && !self.stopall_times.contains_key(node_name)
        {
            self.attempt_ha_guest_start(guest);
        }
    }
}
