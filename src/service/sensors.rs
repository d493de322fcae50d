//! Whether Prometheus has a sample of each node for each policy in force: asked by `config check --send`.

use std::collections::BTreeSet;
use std::sync::Arc;

use pitlane_config::{Config, exporters};
use pitlane_model::coverage::Coverage;
use pitlane_model::ids::NodeName;
use pitlane_model::rules::Policy;
use pitlane_model::seen::Trouble;
use pitlane_ports::{Clock, Pve};

/// `None`: no Prometheus is configured, or no cluster.
pub async fn ask(config: &Config, clock: Arc<dyn Clock>) -> Option<Result<Coverage, Trouble>> {
    let prometheus = match super::outside::prometheus(config, &clock) {
        Ok(prometheus) => prometheus?,
        Err(stop) => return Some(Err(Trouble::NotConfigured(stop.to_string()))),
    };
    let nodes = nodes(config, clock).await;
    if nodes.is_empty() {
        return None;
    }
    let by_bmc = |policy: &Policy, node: &NodeName| {
        policy.sensor.as_ref().is_some_and(|sensor| sensor.bmc)
            && config.bmc.nodes.contains_key(node)
            && exporters::known_to_a_bmc(&policy.class)
    };
    Some(prometheus.coverage(&config.rules.policies, &nodes, by_bmc).await)
}

/// The cluster's members; if it cannot be asked, those that the configuration names.
async fn nodes(config: &Config, clock: Arc<dyn Clock>) -> BTreeSet<NodeName> {
    let Some(proxmox) = &config.proxmox else { return BTreeSet::new() };
    if let Ok(settings) = super::outside::proxmox_settings(proxmox)
        && let Ok(pve) = pitlane_adapters::pve::Proxmox::connect(settings, clock)
    {
        let nobody = Default::default();
        let view = pve.look(&nobody, &Default::default(), &Default::default()).await;
        if let Some(opinion) = view.first.any_age() {
            return opinion.nodes.keys().cloned().collect();
        }
    }
    proxmox.endpoints.iter().map(|endpoint| endpoint.node.clone()).collect()
}
