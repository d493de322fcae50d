//! Finds out through Proxmox's API whether the nodes run Ceph.
//!
//! A member without Ceph's packages says "not installed" even if all others run OSDs. So that answer counts only for
//! the node that gave it.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use pitlane_model::ids::NodeName;
use pitlane_model::seen::PortError;

use super::calls;
use super::client::MemberRoute;
use super::error::{PveError, PveRefusal};
use super::monitor::disk_list::osds_on_disk;
use super::proxmox::ProxmoxAdapter;
use super::views::is_flag_set;
use super::wire::{CephMetadataResponse, StorageConfigRow};

/// The kind of Ceph that a cluster appears to have, for writing its first configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DetectedCeph {
    None,
    /// There are Ceph storages, but the members run no Ceph cluster of their own.
    External {
        storages: Vec<String>,
    },
    Hyperconverged {
        osds: u64,
    },
    /// The detection failed.
    Unclear {
        why: String,
    },
}

impl ProxmoxAdapter {
    /// Detects the cluster's kind of Ceph. It runs on an operator's request, never in the loop.
    pub async fn detect_ceph(&self) -> DetectedCeph {
        let detected = detect_kind_of_ceph(self).await;
        detected.unwrap_or_else(|error| DetectedCeph::Unclear { why: error.to_string() })
    }
}

async fn detect_kind_of_ceph(pve: &ProxmoxAdapter) -> Result<DetectedCeph, PveError> {
    let route = MemberRoute::default();
    match pve.client.send_call(&calls::ceph_status(), &route).await {
        Ok(answer) => return Ok(DetectedCeph::Hyperconverged { osds: answer.value.count_osds() }),
        Err(error) if error.refusal_reason() == Some(PveRefusal::CephNotConfigured) => {}
        Err(error) => return Err(error),
    }

    let storages = list_ceph_storages(pve, &route).await?;
    if storages.iter().any(uses_own_ceph) {
        for node in list_online_nodes(pve, &route).await? {
            if let Ok(answer) = pve.client.send_call(&calls::node_ceph_status(node.as_str()), &route).await {
                return Ok(DetectedCeph::Hyperconverged { osds: answer.value.count_osds() });
            }
        }
    }

    let storages: Vec<String> = storages.iter().map(|row| row.storage.to_string()).collect();
    Ok(if storages.is_empty() { DetectedCeph::None } else { DetectedCeph::External { storages } })
}

pub(super) async fn detect_ceph_on_nodes(
    pve: &ProxmoxAdapter,
    nodes: &BTreeSet<NodeName>,
    avoid: &BTreeSet<NodeName>,
) -> BTreeMap<NodeName, Result<bool, PortError>> {
    let route = &MemberRoute::excluding_nodes(avoid);
    let ceph_failure = &match pve.client.send_call(&calls::ceph_metadata(), route).await {
        Ok(answer) => {
            return nodes.iter().map(|node| (node.clone(), Ok(has_daemons_on(&answer.value, node)))).collect();
        }
        Err(error) if lacks_ceph(&error) => None,
        Err(error) => Some(PortError::from(error)),
    };

    let online = match list_online_nodes(pve, route).await.map_err(PortError::from) {
        Ok(online) => online,
        Err(error) => return nodes.iter().map(|node| (node.clone(), Err(error.clone()))).collect(),
    };
    let answers = online.into_iter().filter(|node| nodes.contains(node)).map(|node| async move {
        let answer = match ceph_failure {
            None => ask_node_itself(pve, &node, route).await,
            Some(failure) => examine_disks_and_storages(pve, &node, failure.clone(), route).await,
        };
        (node, answer)
    });
    join_all(answers).await.into_iter().collect()
}

fn has_daemons_on(metadata: &CephMetadataResponse, node: &NodeName) -> bool {
    // The monitors of a Ceph without OSDs serve no data.
    if metadata.osd.is_empty() {
        return false;
    }

    let daemons = metadata.osd.iter().chain(metadata.mon.0.values());
    let mut short_names = daemons.filter_map(|daemon| daemon.hostname.as_deref()?.split('.').next());
    short_names.any(|name| name.eq_ignore_ascii_case(node.as_str()))
}

/// The status names no machines, so a node that has the packages counts as part of a Ceph that has OSDs.
async fn ask_node_itself(pve: &ProxmoxAdapter, node: &NodeName, route: &MemberRoute) -> Result<bool, PortError> {
    match pve.client.send_call(&calls::node_ceph_status(node.as_str()), route).await {
        Ok(answer) => Ok(answer.value.count_osds() > 0),
        Err(error) if lacks_ceph(&error) => Ok(false),
        Err(error) => examine_disks_and_storages(pve, node, error.into(), route).await,
    }
}

/// A Ceph that does not answer is either in trouble, or was removed except for its configuration. The second must not
/// block every drain. It has neither OSDs on the node's disks nor a storage.
async fn examine_disks_and_storages(
    pve: &ProxmoxAdapter,
    node: &NodeName,
    ceph_failure: PortError,
    route: &MemberRoute,
) -> Result<bool, PortError> {
    if list_ceph_storages(pve, route).await?.iter().any(uses_own_ceph) {
        return Err(ceph_failure);
    }

    let disks = pve.client.send_call(&calls::node_disks(node.as_str()), route).await?.value;
    if disks.iter().all(|disk| osds_on_disk(disk).is_empty()) { Ok(false) } else { Err(ceph_failure) }
}

fn lacks_ceph(error: &PveError) -> bool {
    error.refusal_reason() == Some(PveRefusal::CephNotConfigured) || matches!(error, PveError::NotImplemented { .. })
}

async fn list_online_nodes(pve: &ProxmoxAdapter, route: &MemberRoute) -> Result<Vec<NodeName>, PveError> {
    let status = pve.client.send_call(&calls::cluster_status(), route).await?.value;
    let online = status.member_rows().filter(|row| is_flag_set(row.online));
    Ok(online.filter_map(|row| row.name.as_deref()).map(NodeName::from).collect())
}

async fn list_ceph_storages(pve: &ProxmoxAdapter, route: &MemberRoute) -> Result<Vec<StorageConfigRow>, PveError> {
    let mut storages = pve.client.send_call(&calls::storage_configs(), route).await?.value;
    storages.retain(|row| matches!(&*row.kind, "rbd" | "cephfs"));
    Ok(storages)
}

fn uses_own_ceph(storage: &StorageConfigRow) -> bool {
    storage.monhost.is_none() && !is_flag_set(storage.disable)
}
