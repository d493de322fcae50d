//! The input of a recovery plan: the recovery catalog, and the members as they are currently or were last observed.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestDisk, NodeStatus, storage_name_of_volume};
use pitlane_model::recovery::{ClusterSetup, FailedAttempt, GuestRecoveryInfo, Outage, RecoveryCatalog};
use pitlane_model::rules::recovery::RecoveryRules;
use pitlane_model::text::sanitize::quote_for_shell;

use super::backups::{BackupChoice, BackupOwner, BackupStores, LostResources};
use super::node_loss::{NodeLosses, add_storages_lost_with_their_server, is_server_data_lost};
use super::rates::RestoreTestIndex;
use crate::rules::cluster_needs::StorageServer;
use crate::rules::targets::find_node_with_declared_loss;
use crate::view::{DecisionView, LastReading};

pub(crate) struct RecoveryFacts<'a> {
    pub view: &'a DecisionView<'a>,
    pub rules: &'a RecoveryRules,
    pub guests: &'a BTreeMap<GuestId, GuestRecoveryInfo>,
    pub cluster: &'a ClusterSetup,
    pub nodes: &'a BTreeMap<NodeName, NodeStatus>,
    /// Maps a storage's name to the guest that serves it, for the storages that a guest of this cluster serves.
    pub servers: BTreeMap<&'a str, &'a GuestRecoveryInfo>,
    pub losses: NodeLosses<'a>,
    pub tests: RestoreTestIndex<'a>,
}

impl<'a> RecoveryFacts<'a> {
    pub(crate) fn new(catalog: &'a RecoveryCatalog, view: &'a DecisionView<'a>) -> Self {
        let RecoveryCatalog { cluster, guests } = catalog;
        let rules = &view.rules.recovery;
        let nodes =
            view.seen.pve.first.last_known("the catalog's copy counts").map_or(&cluster.nodes, |seen| &seen.nodes);
        let losses = NodeLosses::new(catalog, nodes, view);
        let servers = losses.servers.iter().filter_map(|(name, server)| match server {
            StorageServer::Guest(id) => Some((*name, guests.get(id)?)),
            StorageServer::Node(_) => None,
        });
        let servers = servers.collect();
        Self { view, rules, guests, cluster, nodes, servers, losses, tests: RestoreTestIndex::new(&view.state.trials) }
    }

    pub(crate) fn backup_stores(&self) -> BackupStores<'_> {
        BackupStores {
            stores: &self.cluster.stores,
            privileges: &self.cluster.privileges,
            limits: &self.view.rules.limits.recovery,
            tests: &self.tests,
            read_failures: Some(&self.cluster.description_failures),
            view: self.view,
        }
    }

    /// `failed` are the backups whose restore has failed in this outage.
    pub(crate) fn choose_guest_backup<'g>(
        &self,
        guest: &'g GuestRecoveryInfo,
        loss: &LostResources,
        failed: &[FailedAttempt],
    ) -> BackupChoice<'g> {
        let owner = BackupOwner::from_recovery_info(guest);
        self.backup_stores().choose_backup(&owner, guest.pool.as_deref(), &guest.backups, loss, |copy| {
            if failed.iter().any(|attempt| attempt.is_of_source(&copy.backup.volume)) {
                return Some("its restore failed".to_owned());
            }
            self.why_backup_server_is_lost(&copy.store, guest.guest, loss)
        })
    }

    pub(crate) fn why_backup_server_is_lost(
        &self,
        store: &str,
        guest: GuestId,
        loss: &LostResources,
    ) -> Option<String> {
        let server = self.servers.get(store)?;
        let lost = is_server_data_lost(server, loss, self);
        (lost || server.guest == guest)
            .then(|| format!("its server is guest {}, whose disks are lost, too", server.id_and_name()))
    }

    pub(crate) fn loss_of_node(&self, node: &NodeName, storages: BTreeSet<String>) -> LostResources {
        let served = self.losses.servers.keys().filter(|name| self.losses.is_storage_served_by_node(name, node));
        LostResources { node: node.clone(), served: served.map(|name| (*name).to_owned()).collect(), storages }
    }

    /// The node and storages that this outage takes away. A shared storage that other nodes still use is not lost; only
    /// this node's connection to it is. A shared storage that was declared lost on any node is lost for all.
    pub(crate) fn loss_in_outage(&self, outage: &Outage) -> LostResources {
        let used = |name: &String| {
            self.nodes.values().any(|row| row.online && row.storages.get(name).is_some_and(|one| !one.inactive))
        };
        let others = self.view.state.outages.iter().filter(|other| other.node != outage.node);
        let declared =
            outage.storages_declared_lost.iter().chain(others.flat_map(|other| &other.storages_declared_lost));
        let lost = outage.storages.iter().filter(|name| !used(name)).chain(declared);
        let mut loss = self
            .loss_of_node(&outage.node, lost.filter(|name| self.cluster.is_storage_shared(name)).cloned().collect());
        if outage.is_node_offline() {
            add_storages_lost_with_their_server(&mut loss, self);
        }
        loss
    }

    /// Whether an operator has given up the storage that `node` has under this name. Proxmox may list it as working.
    pub(crate) fn is_storage_declared_lost(&self, node: &NodeName, storage: &str) -> bool {
        let is_shared = self.cluster.is_storage_shared(storage);
        find_node_with_declared_loss(storage, node, is_shared, &self.view.state.outages).is_some()
    }

    /// The disks that no other node can reach.
    pub(crate) fn lost_disks<'w>(
        &self,
        recovery_info: &'w GuestRecoveryInfo,
        loss: &LostResources,
    ) -> Vec<&'w GuestDisk> {
        let lost = |storage: &str| !self.cluster.is_storage_shared(storage) || loss.storages.contains(storage);
        recovery_info.setup.disks.iter().filter(|disk| lost(disk.storage_name())).collect()
    }
}

/// Whether the node can reach the same volume as the failed one.
pub(crate) fn can_node_reach_volume(
    node: &NodeName,
    volume: &str,
    loss: &LostResources,
    facts: &RecoveryFacts,
) -> bool {
    let storage = storage_name_of_volume(volume);
    facts.cluster.is_storage_shared(storage) && node_can_use_storage(node, storage, loss, facts)
}

/// Whether the node can use the storage after the loss. A storage that a guest serves counts although it is inactive,
/// because the plan waits for that guest.
pub(crate) fn node_can_use_storage(
    node: &NodeName,
    storage: &str,
    loss: &LostResources,
    facts: &RecoveryFacts,
) -> bool {
    let row = facts.nodes.get(node).and_then(|node| node.storages.get(storage));
    row.is_some_and(|row| !row.inactive || facts.servers.contains_key(storage)) && !loss.storages.contains(storage)
}

pub(crate) fn config_path(recovery_info: &GuestRecoveryInfo, node: &NodeName) -> String {
    quote_for_shell(&recovery_info.config_path_on(node))
}
