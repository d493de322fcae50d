//! The loop of the HA master (CRM), which runs every 10 s: first nodes, then commands, then services.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{HaNodeState, LrmMode};
use pitlane_model::on_off::OnOff;
use pitlane_model::time::age_at;

use super::super::{SimCluster, SimNodeState, SimTaskState};
use super::{CrmCommand, SimHaService, SimHaServiceState};

/// How long a dead master's lock takes to expire, after which another node takes over.
const MASTER_LOCK_SECS: u64 = 120;
/// The seconds from a node's death until HA puts it in the state `fence`. `RECOVERY_SECS` is the time from the death
/// until the state `recovery`. The CRM's loop adds up to 10 s to both.
const FENCE_SECS: u64 = 60;
const RECOVERY_SECS: u64 = 130;

impl SimCluster {
    pub(super) fn run_crm_pass(&mut self) {
        if !self.try_keep_or_elect_ha_master() {
            return;
        }
        self.ha.crm_at = self.now;
        self.process_arming_commands();
        if self.ha.disarming.is_some() {
            return self.advance_disarming();
        }
        if !self.ha.armed {
            return;
        }
        self.update_ha_nodes();
        self.process_crm_commands();
        // HA sorts service ids as strings: `ct:9` before `vm:10`, and `vm:10` before `vm:9`.
        let mut services: Vec<GuestId> = self.ha.services.keys().copied().collect();
        services.sort_by_cached_key(|guest| self.ha_service_id(*guest));
        for guest in services {
            self.update_ha_service(guest);
        }
    }

    fn try_keep_or_elect_ha_master(&mut self) -> bool {
        if self.ha.no_master_until.is_some_and(|until| self.now < until) {
            return false;
        }
        let able = |world: &Self, name: &NodeName| {
            world.nodes.get(name).is_some_and(|n| n.is_joined()) && world.has_quorum(name)
        };
        if self.ha.master.as_ref().is_some_and(|m| able(self, m)) {
            self.ha.master_lost = None;
            return true;
        }
        let lost = *self.ha.master_lost.get_or_insert(self.now);
        // A master that shuts down cleanly releases its lock; one that dies holds it until it expires.
        let left_in_order = self
            .ha
            .master
            .as_ref()
            .is_none_or(|m| self.nodes.get(m).is_none_or(|n| n.state == (SimNodeState::Off { clean: true })));
        if !left_in_order && age_at(self.now, lost).as_secs() < MASTER_LOCK_SECS {
            self.mark_changed();
            return false;
        }
        let next = self.nodes.keys().find(|name| able(self, name)).cloned();
        if next.is_some() {
            self.ha.master = next;
            self.ha.master_lost = None;
        }
        self.ha.master_lost.is_none()
    }

    fn process_crm_commands(&mut self) {
        while let Some(command) = self.ha.commands.pop_front() {
            self.mark_changed();
            let refusal = match &command {
                CrmCommand::Maintenance { node, to: OnOff::On } => self.begin_maintenance_or_explain_refusal(node),
                CrmCommand::Maintenance { node, to: OnOff::Off } => {
                    if let Some(member) = self.ha.nodes.get_mut(node) {
                        member.requested = false;
                    }
                    None
                }
                CrmCommand::Move { guest, target } => self.accept_move_or_explain_refusal(*guest, target),
            };
            if let Some(text) = refusal {
                self.ha.log.push(text);
            }
        }
    }

    fn begin_maintenance_or_explain_refusal(&mut self, node: &NodeName) -> Option<String> {
        match self.ha.nodes.get_mut(node) {
            Some(member) if matches!(member.state, HaNodeState::Online | HaNodeState::Maintenance) => {
                member.requested = true;
                None
            }
            _ => {
                self.ha.maintenance_by.remove(node);
                Some(format!("ignoring maintenance request for '{node}': node not online"))
            }
        }
    }

    fn accept_move_or_explain_refusal(&mut self, guest: GuestId, target: &NodeName) -> Option<String> {
        let online = self.ha.nodes.get(target).is_some_and(|m| m.state == HaNodeState::Online);
        if !online {
            return Some(format!("crm command error - node not online: migrate {guest} {target}"));
        }
        let is_blocked = !self.ha_blocks_of_migration(guest, target).is_empty();
        if self.ha.services.get(&guest)?.state == SimHaServiceState::Error || is_blocked {
            return Some(format!("crm command error: migrate {guest} {target}"));
        }
        // The guest's running partners migrate along.
        let mut moving = self.ha.guests_kept_together(guest);
        moving.retain(|partner| {
            let service = self.ha.services.get(partner).filter(|_| self.ha.is_managed(*partner));
            let running = service.filter(|service| service.state != SimHaServiceState::Stopped);
            running.is_some_and(|service| &service.node != target && service.target.as_ref() != Some(target))
        });
        moving.insert(guest);
        for (_, service) in self.ha.services.iter_mut().filter(|(id, _)| moving.contains(id)) {
            service.command = Some(target.clone());
        }
        None
    }

    pub(super) fn update_ha_nodes(&mut self) {
        let Some(master) = self.ha.master.clone() else { return };
        let names: Vec<NodeName> = self.ha.nodes.keys().cloned().collect();
        for name in names {
            let seen = self.is_seen_online(&master, &name);
            let carries = self
                .ha
                .services
                .iter()
                .any(|(id, s)| s.node == name && s.state != SimHaServiceState::Stopped && self.ha.is_managed(*id));
            let died = self.nodes.get(&name).map_or(self.now, |n| n.since.max(n.cut_since));
            // A node that shut down cleanly left no lock that has to expire first.
            let clean = self.nodes.get(&name).is_some_and(|n| n.state == (SimNodeState::Off { clean: true }));
            let recovery = if clean { FENCE_SECS } else { RECOVERY_SECS };
            let Some(member) = self.ha.nodes.get_mut(&name) else { continue };
            let was = member.state;
            if seen {
                member.lost = None;
                member.state = match (member.requested, member.mode) {
                    (true, LrmMode::Maintenance) => HaNodeState::Maintenance,
                    (false, LrmMode::Maintenance) => was,
                    _ => HaNodeState::Online,
                };
            } else {
                // A node in maintenance that has no HA guests keeps the state `maintenance` when it goes offline. Only
                // the cluster membership then shows that it is gone. A node that still has HA guests is fenced like any
                // other.
                let lost = age_at(self.now, *member.lost.get_or_insert(died)).as_secs();
                member.state = match was {
                    HaNodeState::Unknown | HaNodeState::Fence | HaNodeState::Maintenance
                        if carries && lost >= FENCE_SECS =>
                    {
                        HaNodeState::Fence
                    }
                    HaNodeState::Maintenance => HaNodeState::Maintenance,
                    _ => HaNodeState::Unknown,
                };
            }
            let fenced = (member.state == HaNodeState::Fence)
                .then(|| age_at(self.now, member.lost.unwrap_or(self.now)).as_secs());
            if was != member.state || carries && !seen {
                self.mark_changed();
            }
            if let Some(secs) = fenced {
                self.assert_fencing_is_not_pitlanes_doing(&name);
                self.mark_services_for_fencing_or_recovery(&name, secs >= recovery);
            }
        }
    }

    fn mark_services_for_fencing_or_recovery(&mut self, node: &NodeName, is_node_already_fenced: bool) {
        let resources = &self.ha.resources;
        let managed = |id: &GuestId| resources.get(id).is_some_and(|r| r.requested != "ignored");
        for (_, service) in self.ha.services.iter_mut().filter(|(id, s)| &s.node == node && managed(id)) {
            service.state = match service.state {
                SimHaServiceState::Stopped => SimHaServiceState::Stopped,
                SimHaServiceState::Recovery => SimHaServiceState::Recovery,
                _ if is_node_already_fenced => SimHaServiceState::Recovery,
                _ => SimHaServiceState::Fence,
            };
            service.target = None;
            service.worker = None;
        }
    }

    pub(super) fn update_ha_service(&mut self, guest: GuestId) {
        if let Some((state, at)) = self.ha.resources.get(&guest).and_then(|r| r.pending_state.clone())
            && at <= self.now
            && let Some(resource) = self.ha.resources.get_mut(&guest)
        {
            resource.requested = state;
            resource.pending_state = None;
            self.mark_changed();
        }
        if !self.ha.is_managed(guest) {
            return;
        }
        let requested = self.ha.resources.get(&guest).map_or("ignored", |r| r.requested.as_str()).to_owned();
        let Some(service) = self.ha.services.get(&guest).cloned() else { return };
        let home_state = self.ha.nodes.get(&service.node).map_or(HaNodeState::Unknown, |m| m.state);
        let next = match service.state {
            SimHaServiceState::Started if requested == "started" && self.has_exhausted_start_attempts(guest) => {
                Some(self.relocate_or_give_up(guest, service))
            }
            SimHaServiceState::Started if requested == "started" => {
                self.next_state_of_started_service(guest, &service, home_state)
            }
            SimHaServiceState::Started => Some(SimHaService { state: SimHaServiceState::RequestStop, ..service }),
            SimHaServiceState::Stopped if requested == "started" => {
                Some(SimHaService { state: SimHaServiceState::Started, ..service })
            }
            SimHaServiceState::Error if requested == "disabled" => {
                Some(SimHaService { state: SimHaServiceState::Stopped, ..service })
            }
            // The node came back before fencing had finished.
            SimHaServiceState::Fence if home_state == HaNodeState::Online => {
                Some(SimHaService { state: SimHaServiceState::Started, ..service })
            }
            SimHaServiceState::Recovery => self.recover_service_on_other_node(guest, &service),
            SimHaServiceState::Migrate | SimHaServiceState::Relocate => {
                self.next_state_after_migration(guest, &service)
            }
            _ => None,
        };
        if let Some(next) = next {
            self.ha.services.insert(guest, next);
            self.mark_changed();
        }
    }

    fn next_state_of_started_service(
        &mut self,
        guest: GuestId,
        service: &SimHaService,
        node_state: HaNodeState,
    ) -> Option<SimHaService> {
        let leave = |target: NodeName, maintenance_node: Option<NodeName>| SimHaService {
            state: SimHaServiceState::Migrate,
            target: Some(target),
            command: None,
            maintenance_node,
            ..service.clone()
        };
        if let Some(target) = &service.command {
            // A migrate command does not store the source node in `maintenance_node`, even if that node is in
            // maintenance. If the source is online, a value from an earlier maintenance is kept, so HA later moves the
            // guest back to that earlier node.
            let earlier = service.maintenance_node.clone().filter(|_| node_state == HaNodeState::Online);
            return Some(leave(target.clone(), earlier));
        }
        match node_state {
            HaNodeState::Maintenance => {
                // `maintenance_node` is overwritten. So if a guest is moved off two nodes in maintenance in a row, it
                // returns only to the second one.
                let from = Some(service.node.clone());
                let Some(target) = self.choose_ha_target(guest) else {
                    let remembers = service.maintenance_node == from;
                    return (!remembers).then(|| SimHaService { maintenance_node: from, ..service.clone() });
                };
                Some(leave(target, from))
            }
            // Maintenance is requested but not yet in effect. A later pass moves the guest and records where it came
            // from.
            HaNodeState::Online if self.ha.nodes.get(&service.node).is_some_and(|m| m.requested) => None,
            HaNodeState::Online => self.fail_back_or_rebalance(guest, service, leave),
            _ => None,
        }
    }

    /// Moves a guest back after maintenance, or off a node that the rules do not prefer. If failback is off and the
    /// rules allow its current node, the guest stays there and keeps its `maintenance_node`.
    fn fail_back_or_rebalance(
        &mut self,
        guest: GuestId,
        service: &SimHaService,
        migrate_to: impl Fn(NodeName, Option<NodeName>) -> SimHaService,
    ) -> Option<SimHaService> {
        if service.maintenance_node.as_ref() == Some(&service.node) {
            // The guest is back on its node. Its `maintenance_node` stays set for another pass or two.
            let keep = self.rng.random_bool_with_percent_chance(50);
            let maintenance_node = service.maintenance_node.clone().filter(|_| keep);
            return Some(SimHaService { maintenance_node, ..service.clone() });
        }
        let failback = self.ha.resources.get(&guest).is_some_and(|r| r.failback);
        if !failback && self.ha.may_guest_stay_on(guest, &service.node) {
            return None;
        }
        let candidates = self.ha.candidate_nodes(guest);
        if let Some(back) = service.maintenance_node.as_ref().filter(|back| candidates.contains(*back)) {
            return Some(migrate_to(back.clone(), None));
        }
        if candidates.contains(&service.node) {
            return None;
        }
        self.choose_ha_target(guest).map(|target| migrate_to(target, None))
    }

    /// Returns the service's state once its migration task has ended. After a success it is `started` on the target.
    /// After a failure it is normally `started` on the source, and the next pass retries the migration.
    fn next_state_after_migration(&self, guest: GuestId, service: &SimHaService) -> Option<SimHaService> {
        let worker = service.worker.as_ref()?;
        let good = match &self.tasks.iter().find(|t| &t.upid == worker).map(|t| &t.state) {
            Some(SimTaskState::Running) => return None,
            Some(SimTaskState::Ended { status, .. }) => status == "OK",
            None => false,
        };
        // After a late failure the guest may be on either node. Use the node that holds its configuration file.
        let found = self.guests.get(&guest).map_or(&service.node, |g| &g.node);
        let node = if good { service.target.as_ref().unwrap_or(found) } else { found };
        Some(SimHaService {
            state: SimHaServiceState::Started,
            node: node.clone(),
            target: None,
            worker: None,
            ..service.clone()
        })
    }

    /// Recovers a fenced guest on another node and clears its lock. HA does not check whether its disks are available
    /// there.
    fn recover_service_on_other_node(&mut self, guest: GuestId, service: &SimHaService) -> Option<SimHaService> {
        let target = self.choose_ha_target(guest)?;
        let replicated = self.replication_jobs(guest).iter().any(|job| job.target.as_ref() == Some(&target));
        let has_disks = replicated || self.guests.get(&guest)?.local_disks.is_empty();
        self.move_guest_config(guest, &target);
        self.set_lock(guest, None);
        Some(SimHaService {
            state: if has_disks { SimHaServiceState::Started } else { SimHaServiceState::Error },
            node: target,
            target: None,
            command: None,
            maintenance_node: None,
            ..service.clone()
        })
    }
}
