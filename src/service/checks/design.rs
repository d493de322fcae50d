//! For `config check --send`: reads the cluster's members, votes and Ceph pools.

use std::collections::BTreeSet;
use std::sync::Arc;

use pitlane_config::ClusterConfig;
use pitlane_decide::cluster_needs::ClusterDesign;
use pitlane_model::observed::CephView;
use pitlane_model::rules::CephSetup;
use pitlane_ports::{CephPort as _, Clock, PvePort as _};

use super::inspection::connect_proxmox;
use crate::service::wiring;

/// Returns `None` if the cluster cannot be read, which another check reports.
pub(super) async fn read_cluster_design(config: &ClusterConfig, clock: Arc<dyn Clock>) -> Option<ClusterDesign> {
    let pve = connect_proxmox(config, clock.clone())?;
    let nobody = BTreeSet::new();
    // The observation comes first, because it discovers the members that are asked about the quorum device.
    let view = pve.observe_cluster(&nobody, &BTreeSet::new(), &nobody).await;
    let cluster = view.first.last_value().filter(|cluster| cluster.quorate)?.clone();
    let (layout, ceph) = tokio::join!(pve.read_cluster_layout(&nobody), read_ceph(config, &clock));
    Some(ClusterDesign { cluster, layout: layout.ok()?, ceph })
}

async fn read_ceph(config: &ClusterConfig, clock: &Arc<dyn Clock>) -> Option<CephView> {
    if config.rules.ceph != CephSetup::Hyperconverged {
        return None;
    }
    wiring::build_ceph_client(config, clock)?.observe_ceph(&BTreeSet::new()).await.last_value().cloned()
}
