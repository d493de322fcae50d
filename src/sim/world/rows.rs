//! What one member says of the cluster: membership, rows of nodes and guests, HA's status file. With its lag, and with
//! what the token may not see left out in silence.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    Capacity, Datacenter, Guest as GuestRow, GuestKind, HaNode, HaResource, HaRules, HaScheduler, HaService,
    HaView, NodeRow, Opinion, Power, Votes,
};
use pitlane_model::time::age;
use serde::{Deserialize, Serialize};

use super::guest::Listed;
use super::node::ROWS_EXPIRE_SECS;
use super::{Guest, Ha, Node, World};

/// The cluster's files as a member that is cut off still has them.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Stale {
    guests: BTreeMap<GuestId, Guest>,
    ha: Ha,
}

impl World {
    /// From now on /etc/pve is frozen there.
    pub(super) fn freeze_files(&mut self, member: &NodeName) {
        let now = Stale { guests: self.guests.clone(), ha: self.ha.clone() };
        self.stale.insert(member.clone(), now);
    }

    /// The world as a member that is cut off sees it: its own guests as they are, everything else as it was.
    pub(crate) fn believed_by(&self, member: &NodeName) -> Option<World> {
        let old = self.stale.get(member)?;
        let own = self.guests.iter().filter(|(_, guest)| &guest.node == member);
        let mut guests = old.guests.clone();
        guests.extend(own.map(|(id, guest)| (*id, guest.clone())));
        Some(World { guests, ha: old.ha.clone(), ..self.clone() })
    }

    /// `/cluster/status` and `/cluster/resources`, as `via` answers them. A member that is cut off shows what it last
    /// knew, without a word about it: only `quorate` and the membership tell.
    pub fn opinion(&self, via: &NodeName) -> Opinion {
        let believed = self.believed_by(via);
        let world = believed.as_ref().unwrap_or(self);
        let nodes = world.nodes.iter();
        let guests = world.guests.iter().filter(|(id, _)| world.lists(**id));
        Opinion {
            member: via.clone(),
            cluster: Some("lab".to_owned()),
            quorate: world.quorate(via),
            nodes: nodes.map(|(name, node)| (name.clone(), world.node_row(via, name, node))).collect(),
            guests: guests.map(|(id, guest)| (*id, world.guest_row(*id, guest))).collect(),
        }
    }

    /// It is in the cluster's list, as our token gets it.
    pub fn lists(&self, guest: GuestId) -> bool {
        self.may(&format!("/vms/{guest}"), "VM.Audit") && !self.unlisted.contains(&guest)
    }

    /// Nothing was heard of the node for so long that its last words are forgotten.
    pub(crate) fn silent(&self, via: &NodeName, name: &NodeName, node: &Node) -> bool {
        let since = if self.seen_online(via, name) {
            node.silent_since
        } else if !node.powered() {
            Some(node.since)
        } else {
            // One of the two is cut off: the one that asks, or the one that is asked about.
            let asking = self.nodes.get(via).filter(|asking| !asking.joined());
            Some(asking.unwrap_or(node).cut_since)
        };
        since.is_some_and(|since| age(self.now, since).as_secs() >= ROWS_EXPIRE_SECS)
    }

    fn node_row(&self, via: &NodeName, name: &NodeName, node: &Node) -> NodeRow {
        let online = self.seen_online(via, name);
        // An offline node keeps no figures.
        let visible =
            online && self.may(&format!("/nodes/{name}"), "Sys.Audit") && !self.silent(via, name, node);
        // Corosync shows the address of a node that was there when this member started.
        let knows = self.nodes.get(via).is_some_and(|observer| online || observer.since < node.since);
        NodeRow {
            online,
            address: knows.then(|| node.address.clone()),
            capacity: visible.then(|| Capacity {
                cores: node.cores,
                memory: node.memory,
                memory_used: self.memory_used(name, node),
                uptime: node.uptime(self.now),
            }),
            storages: node
                .storages
                .iter()
                .filter(|_| visible)
                .map(|(storage, has)| (storage.clone(), node.listed_storage(storage, *has, self.now)))
                .collect(),
        }
    }

    fn guest_row(&self, id: GuestId, guest: &Guest) -> GuestRow {
        let word = self.listed(id);
        let power = match word {
            // Paused in whatever way, it occupies its node.
            Listed::Running | Listed::Postmigrate => Power::Running,
            Listed::Stopped => Power::Stopped,
            Listed::Unknown => Power::Unknown,
        };
        let known = word != Listed::Unknown;
        let folder = if guest.kind == GuestKind::Lxc { "lxc" } else { "qemu" };
        GuestRow {
            name: if known { guest.name.clone() } else { format!("{folder}/{id}") },
            kind: guest.kind,
            node: guest.node.clone(),
            power,
            template: guest.template,
            memory: if known { guest.memory } else { 0 },
            memory_used: if known && power != Power::Stopped { guest.memory_used } else { 0 },
            cpus: guest.cpus,
            lock: guest.lock.clone(),
            ha: self.ha.manages(id),
            pool: guest.pool.clone(),
            uptime: guest.uptime(self.now),
        }
    }

    /// `/cluster/ha/status/manager_status`: the master's file, the same on every member.
    pub fn ha_view(&self) -> HaView {
        let node = |m: &super::ha::Member| HaNode {
            state: m.state,
            maintenance_requested: m.requested,
            lrm: Some(m.mode),
            lrm_at: Some(m.lrm_at),
        };
        let service = |s: &super::ha::Service| HaService {
            node: s.node.clone(),
            state: s.state.word().to_owned(),
            target: s.target.clone(),
            command: s.command.is_some(),
            maintenance_node: s.maintenance_node.clone(),
        };
        HaView {
            armed: self.ha.armed,
            watchdogs: self
                .ha
                .nodes
                .iter()
                .filter(|(_, m)| m.watchdog)
                .map(|(name, _)| name.clone())
                .collect(),
            master: self.ha.master.clone(),
            crm_at: Some(self.ha.crm_at),
            nodes: self.ha.nodes.iter().map(|(name, m)| (name.clone(), node(m))).collect(),
            services: self
                .ha
                .services
                .iter()
                .filter(|(id, _)| self.ha.manages(**id))
                .map(|(id, s)| (*id, service(s)))
                .collect(),
        }
    }

    /// `/cluster/ha/resources` and `/cluster/ha/rules`.
    pub fn ha_rules(&self) -> HaRules {
        HaRules {
            resources: self
                .ha
                .resources
                .iter()
                .map(|(id, r)| (*id, HaResource { requested: r.requested.clone(), failback: r.failback }))
                .collect(),
            nodes: self.ha.node_rules.clone(),
            guests: self.ha.guest_rules.clone(),
            broken: self.ha.broken.clone(),
            auto_rebalance: self.ha.auto_rebalance,
            datacenter: Datacenter {
                scheduler: if self.ha.auto_rebalance { HaScheduler::Weighing } else { HaScheduler::Basic },
                counts_managed_only: !self.ha_counts_all(),
                // Not configured: Proxmox does not say what its default is.
                workers: None,
                bwlimit: None,
            },
        }
    }

    /// `/cluster/config/nodes` and `/cluster/config/qdevice`.
    pub fn votes(&self) -> Votes {
        Votes {
            nodes: self.nodes.iter().map(|(name, n)| (name.clone(), n.votes)).collect(),
            qdevice: self.qdevice,
            qdevice_away: self.qdevice_away,
        }
    }
}
