//! What a plan is made from: the wills, and the members as they are seen now or were seen last.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Disk, NodeRow};
use pitlane_model::recovery::{ClusterSetup, Outage, RecoveryRules, Will, Wills};

use super::backups::{BackupStores, Loss};
use super::node_loss::{NodeLosses, add_served_storages};
use crate::cluster_needs::storage_servers::Server;
use crate::view::View;

pub struct Facts<'a> {
    pub view: &'a View<'a>,
    pub rules: &'a RecoveryRules,
    pub wills: &'a BTreeMap<GuestId, Will>,
    pub cluster: &'a ClusterSetup,
    pub nodes: &'a BTreeMap<NodeName, NodeRow>,
    /// Storage → the guest of this cluster that serves it.
    pub servers: BTreeMap<&'a str, &'a Will>,
    pub losses: NodeLosses<'a>,
}

impl<'a> Facts<'a> {
    pub fn new(wills: &'a Wills, view: &'a View<'a>) -> Self {
        let (Wills { cluster, guests }, rules) = (wills, &view.rules.recovery);
        let nodes = view.seen.pve.first.any_age().map_or(&cluster.nodes, |seen| &seen.nodes);
        let losses = NodeLosses::new(wills, nodes, view);
        let servers = losses.servers.iter().filter_map(|(name, server)| match server {
            Server::Guest(id) => Some((*name, guests.get(id)?)),
            Server::Node(_) => None,
        });
        let servers = servers.collect();
        Self { view, rules, wills: guests, cluster, nodes, servers, losses }
    }

    pub fn stores(&self) -> BackupStores<'a> {
        BackupStores {
            stores: &self.cluster.stores,
            privileges: &self.cluster.privileges,
            limits: &self.view.rules.limits.recovery,
        }
    }

    pub fn loss_of(&self, node: &NodeName, storages: BTreeSet<String>) -> Loss {
        let served = self.losses.servers.keys().filter(|name| self.losses.is_served_by(name, node));
        Loss { node: node.clone(), served: served.map(|name| (*name).to_owned()).collect(), storages }
    }

    /// A shared storage that other nodes still use is not lost: only this node's path to it is.
    pub fn loss(&self, outage: &Outage) -> Loss {
        let used = |name: &String| {
            self.nodes
                .values()
                .any(|row| row.online && row.storages.get(name).is_some_and(|one| !one.inactive))
        };
        let lost = outage.storages.iter().filter(|name| !used(name)).chain(&outage.declared);
        let mut loss =
            self.loss_of(&outage.node, lost.filter(|name| self.cluster.is_shared(name)).cloned().collect());
        if outage.offline() {
            add_served_storages(&mut loss, self);
        }
        loss
    }

    /// The disks that no other node can reach.
    pub fn lost_disks<'w>(&self, will: &'w Will, loss: &Loss) -> Vec<&'w Disk> {
        let lost = |storage: &str| !self.cluster.is_shared(storage) || loss.storages.contains(storage);
        will.setup.disks.iter().filter(|disk| lost(disk.storage())).collect()
    }
}
