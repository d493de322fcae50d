//! What one member reports about the cluster: membership, node and guest rows, and HA's status file. The reports lag as
//! real ones do, and silently omit what the token may not see.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    ClusterSnapshot, DatacenterOptions, Guest as ObservedGuest, GuestKind, HaNode, HaResource, HaRules, HaScheduler,
    HaService, HaView, NodeCapacity, NodeStatus, PowerState,
};
use pitlane_model::time::age_at;
use serde::{Deserialize, Serialize};

use super::guest::ListedStatus;
use super::node::ROWS_EXPIRE_SECS;
use super::{SimCluster, SimGuest, SimHaManager, SimNode};

/// The copy of the cluster's files that a disconnected member still has.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct StaleClusterFiles {
    guests: BTreeMap<GuestId, SimGuest>,
    ha: SimHaManager,
}

impl SimCluster {
    /// Freezes the member's view of `/etc/pve` at the current state.
    pub(super) fn freeze_cluster_files(&mut self, member: &NodeName) {
        let now = StaleClusterFiles { guests: self.guests.clone(), ha: self.ha.clone() };
        self.stale.insert(member.clone(), now);
    }

    /// Returns the cluster as a disconnected member sees it: its own guests are current, and the other guests and HA
    /// are outdated. Returns `None` for a connected member.
    pub(crate) fn stale_view_of(&self, member: &NodeName) -> Option<SimCluster> {
        let old = self.stale.get(member)?;
        let own = self.guests.iter().filter(|(_, guest)| &guest.node == member);
        let mut guests = old.guests.clone();
        guests.extend(own.map(|(id, guest)| (*id, guest.clone())));
        Some(SimCluster { guests, ha: old.ha.clone(), ..self.clone() })
    }

    /// Returns `/cluster/status` and `/cluster/resources` as the member `observer` reports them. A disconnected member
    /// reports an outdated view. Only `quorate` and the membership show that it is outdated.
    pub fn cluster_snapshot(&self, observer: &NodeName) -> ClusterSnapshot {
        let stale_view = self.stale_view_of(observer);
        let world = stale_view.as_ref().unwrap_or(self);
        let nodes = world.nodes.iter();
        let guests = world.guests.iter().filter(|(id, _)| world.is_guest_listed(**id));
        ClusterSnapshot {
            member: observer.clone(),
            cluster: Some("lab".to_owned()),
            quorate: world.has_quorum(observer),
            nodes: nodes
                .map(|(name, node)| (name.clone(), world.node_status_seen_by_member(observer, name, node)))
                .collect(),
            guests: guests.map(|(id, guest)| (*id, world.to_observed_guest(*id, guest))).collect(),
        }
    }

    /// Returns whether the guest appears in the resource list that pitlane's token gets.
    pub(crate) fn is_guest_listed(&self, guest: GuestId) -> bool {
        self.has_privilege(&format!("/vms/{guest}"), "VM.Audit") && !self.unlisted.contains(&guest)
    }

    /// Returns whether the member `observer` has not heard from the node for so long that the node's last report has
    /// expired.
    pub(crate) fn is_node_status_report_expired(&self, observer: &NodeName, name: &NodeName, node: &SimNode) -> bool {
        let since = if self.is_seen_online(observer, name) {
            node.silent_since
        } else if !node.is_powered() {
            Some(node.since)
        } else {
            // Either `observer` or the node that it is asked about is disconnected.
            let asking = self.nodes.get(observer).filter(|asking| !asking.is_joined());
            Some(asking.unwrap_or(node).cut_since)
        };
        since.is_some_and(|since| age_at(self.now, since).as_secs() >= ROWS_EXPIRE_SECS)
    }

    fn node_status_seen_by_member(&self, observing_member: &NodeName, name: &NodeName, node: &SimNode) -> NodeStatus {
        let online = self.is_seen_online(observing_member, name);
        // An offline node has no capacity or usage figures.
        let visible = online
            && self.has_privilege(&format!("/nodes/{name}"), "Sys.Audit")
            && !self.is_node_status_report_expired(observing_member, name, node);
        // Corosync shows an offline node's address only if that node was still up when this member started.
        let knows = self.nodes.get(observing_member).is_some_and(|observer| online || observer.since < node.since);
        NodeStatus {
            online,
            address: knows.then(|| node.address.clone()),
            capacity: visible.then(|| NodeCapacity {
                cores: node.cores,
                memory: node.memory,
                memory_used: self.reported_memory_used_bytes(name, node),
                cpu_used: self.cpu_used_on(name, node),
                uptime: node.uptime_secs(self.now),
            }),
            architecture: node.other_architecture.clone().or_else(|| visible.then(|| "x86_64".to_owned())),
            storages: node
                .storages
                .iter()
                .filter(|_| visible)
                .map(|(storage, has)| (storage.clone(), node.storage_status_as_listed(storage, *has, self.now)))
                .collect(),
        }
    }

    fn to_observed_guest(&self, id: GuestId, guest: &SimGuest) -> ObservedGuest {
        let status = self.listed_status(id);
        let power = match status {
            // A paused guest still occupies its node, so it counts as running.
            ListedStatus::Running | ListedStatus::Postmigrate => PowerState::Running,
            ListedStatus::Stopped => PowerState::Stopped,
            ListedStatus::Unknown => PowerState::Unknown,
        };
        let known = status != ListedStatus::Unknown;
        let folder = if guest.kind == GuestKind::Lxc { "lxc" } else { "qemu" };
        ObservedGuest {
            name: if known { guest.name.clone() } else { format!("{folder}/{id}") },
            kind: guest.kind,
            node: guest.node.clone(),
            power,
            template: guest.template,
            memory: if known { guest.memory } else { 0 },
            memory_used: if known && power != PowerState::Stopped { guest.memory_used } else { 0 },
            cpus: guest.cpus,
            cpu_used: if power == PowerState::Running { guest.cpu_used() } else { 0 },
            lock: guest.lock.clone(),
            ha: self.ha.is_managed(id),
            pool: guest.pool.clone(),
            uptime: guest.uptime_secs(self.now),
        }
    }

    /// Returns `/cluster/ha/status/manager_status`, the master's status file, which is the same on every member.
    pub fn ha_view(&self) -> HaView {
        let node = |m: &super::ha::SimHaNode| HaNode {
            state: m.state,
            maintenance_requested: m.requested,
            lrm: Some(m.mode),
            lrm_at: (!m.has_never_reported).then_some(m.lrm_at),
        };
        let service = |s: &super::ha::SimHaService| HaService {
            node: s.node.clone(),
            state: s.state.crm_name().to_owned(),
            target: s.target.clone(),
            command: s.command.is_some(),
            maintenance_node: s.maintenance_node.clone(),
        };
        HaView {
            armed: self.ha.armed,
            disarmament: self.ha.disarmament(),
            watchdogs: self.ha.nodes.iter().filter(|(_, m)| m.watchdog).map(|(name, _)| name.clone()).collect(),
            master: self.ha.master.clone(),
            crm_at: Some(self.ha.crm_at),
            nodes: self.ha.nodes.iter().map(|(name, m)| (name.clone(), node(m))).collect(),
            services: self
                .ha
                .services
                .iter()
                .filter(|(id, _)| self.ha.is_managed(**id))
                .map(|(id, s)| (*id, service(s)))
                .collect(),
        }
    }

    /// Returns the content of `/cluster/ha/resources` and `/cluster/ha/rules`, transformed as the adapter does it.
    pub fn ha_rules(&self) -> HaRules {
        let avoiding = self.ha.avoid_rules.iter().map(|rule| rule.clone().inverted(self.nodes.keys()));
        let mut rules = HaRules {
            resources: self
                .ha
                .resources
                .iter()
                .map(|(id, r)| (*id, HaResource { requested: r.requested.clone(), failback: r.failback }))
                .collect(),
            nodes: self.ha.node_rules.iter().cloned().chain(avoiding).collect(),
            guests: self.ha.guest_rules.clone(),
            broken: self.ha.broken.clone(),
            auto_rebalance: self.ha.auto_rebalance,
            datacenter: DatacenterOptions {
                scheduler: if self.ha.auto_rebalance { HaScheduler::Weighing } else { HaScheduler::Basic },
                counts_managed_only: !self.is_ha_scheduler_counting_unmanaged_guests(),
                // The worker limit is not configured, and Proxmox does not report its default.
                workers: None,
                bwlimit: None,
                enforced_ids: self.ha.enforced_ids,
            },
            doubts: self.ha.doubts.clone(),
        };
        rules.nodes.retain(|rule| !self.ha.broken.contains_key(&rule.rule));
        rules.guests.retain(|rule| !self.ha.broken.contains_key(&rule.rule));
        rules.extend_rules_to_partners();
        rules
    }
}
