//! For `doctor`: reads when the API token expires, which nodes switch HA maintenance through the API, and which of its
//! fields are unknown.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::join_all;
use pitlane_adapters::pve::ProxmoxAdapter;
use pitlane_cli::ProxmoxApiChecks;
use pitlane_config::ClusterConfig;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::maintenance_api::MaintenanceCallSupport;
use pitlane_model::seen::PortError;
use pitlane_ports::{Clock, PvePort as _};

use super::inspection::connect_proxmox;

/// Returns `None` if no cluster is configured.
pub(super) async fn probe_proxmox_api(config: &ClusterConfig, clock: Arc<dyn Clock>) -> Option<ProxmoxApiChecks> {
    let pve = connect_proxmox(config, clock)?;
    let nobody = BTreeSet::new();
    let calls =
        async { if config.rules.maintenance_api { probe_maintenance_calls(&pve).await } else { BTreeMap::new() } };
    let (token_expiry, maintenance_calls, unknown_fields) =
        tokio::join!(pve.read_token_expiry(&nobody), calls, pve.find_unknown_fields());
    Some(ProxmoxApiChecks { token_expiry, maintenance_calls, unknown_fields })
}

async fn probe_maintenance_calls(
    pve: &ProxmoxAdapter,
) -> BTreeMap<NodeName, Result<MaintenanceCallSupport, PortError>> {
    let nobody = BTreeSet::new();
    let view = pve.observe_cluster(&nobody, &BTreeSet::new(), &nobody).await;
    let Some(cluster) = view.first.last_value() else { return BTreeMap::new() };
    let mut probes = Vec::new();
    for node in cluster.nodes.keys().filter(|node| cluster.is_online(node)) {
        probes.push(async move { (node.clone(), pve.read_maintenance_call_support(node).await) });
    }
    join_all(probes).await.into_iter().collect()
}
