//! For `config check --send`: checks that Prometheus has a sample of each node for each active policy.

use std::collections::BTreeSet;
use std::sync::Arc;

use pitlane_config::{ClusterConfig, exporters};
use pitlane_model::api::coverage::SensorCoverage;
use pitlane_model::ids::NodeName;
use pitlane_model::rules::Policy;
use pitlane_model::seen::PortError;
use pitlane_ports::Clock;

/// Checks that Prometheus has a sample of each node for each active policy. Returns `None` if Prometheus or the cluster
/// is not configured.
pub(crate) async fn query_sensor_coverage(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
) -> Option<Result<SensorCoverage, PortError>> {
    let prometheus = match super::wiring::build_prometheus_client(config, &clock) {
        Ok(prometheus) => prometheus?,
        Err(stop) => return Some(Err(PortError::NotConfigured(stop.to_string()))),
    };
    let nodes = member_names(config, clock).await;
    if nodes.is_empty() {
        return None;
    }
    let by_bmc = |policy: &Policy, node: &NodeName| {
        policy.sensor.as_ref().is_some_and(|sensor| sensor.bmc)
            && (config.bmc.nodes.contains_key(node) || config.rules.monitor.bmc_in_band)
            && exporters::is_part_class_listed_by_bmc(&policy.class)
    };
    Some(prometheus.measure_sensor_coverage(&config.rules.policies, &nodes, by_bmc).await)
}

/// The cluster's members or, if it cannot be queried, the configured endpoints.
async fn member_names(config: &ClusterConfig, clock: Arc<dyn Clock>) -> BTreeSet<NodeName> {
    let Some(proxmox) = &config.proxmox else { return BTreeSet::new() };
    if let Some(snapshot) = super::read_cluster_snapshot(config, clock).await {
        return snapshot.nodes.keys().cloned().collect();
    }
    proxmox.endpoints.iter().map(|endpoint| endpoint.node.clone()).collect()
}
