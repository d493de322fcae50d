//! Reads what `doctor` and `config check --send` need to judge whether a failed fan would be noticed.

use std::sync::Arc;

use pitlane_adapters::alertmanager::{ClusterDirectory, HasNode, SharedDirectory};
use pitlane_cli::FanWatchReadings;
use pitlane_config::ClusterConfig;
use pitlane_model::alert::site::CLUSTER_LABEL;
use pitlane_model::fan_watch::PrometheusAlerting;
use pitlane_model::ids::ClusterName;
use pitlane_model::seen::PortError;
use pitlane_ports::{Clock, SensorPort as _};

use super::read_cluster_snapshot;
use crate::service::wiring;

/// Returns `None` if the cluster cannot be read.
pub(super) async fn read_fan_watch(config: &ClusterConfig, clock: Arc<dyn Clock>) -> Option<FanWatchReadings> {
    let (members, prometheus) =
        tokio::join!(read_cluster_snapshot(config, clock.clone()), read_alerting(config, &clock));
    Some(FanWatchReadings { members: members?, prometheus })
}

async fn read_alerting(
    config: &ClusterConfig,
    clock: &Arc<dyn Clock>,
) -> Option<Result<PrometheusAlerting, PortError>> {
    if !config.rules.should_read_prometheus_alerting() {
        return None;
    }
    let mut prometheus = match wiring::build_prometheus_client(config, clock) {
        Ok(prometheus) => prometheus?,
        Err(why) => return Some(Err(PortError::NotConfigured(why.to_string()))),
    };

    // In a fleet `site.clusters` is empty. The other clusters' members are not read, so only the label tells them apart.
    if let Some(name) = config.cluster.as_deref().filter(|_| config.rules.mapping.site.clusters.is_empty()) {
        let cluster = ClusterName::from(name);
        let has_node: HasNode = Arc::new(|_| Some(true));
        let directory = SharedDirectory::default();
        let clusters = [(cluster.clone(), has_node)].into();
        directory.replace_directory(ClusterDirectory { clusters, labels: vec![CLUSTER_LABEL.to_owned()] });
        prometheus = wiring::restrict_fans_to_cluster(prometheus, cluster, directory);
    }
    Some(prometheus.read_fan_alerting().await)
}
