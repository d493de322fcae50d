//! What `doctor` asks beyond whether each system answers: privileges, pinned certificates, and the route of alerts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::join_all;
use pitlane_adapters::pve::Proxmox;
use pitlane_config::Config;
use pitlane_model::certificate_pin::PinState;
use pitlane_model::matcher::Labels;
use pitlane_model::observed::Privileges;
use pitlane_model::plain::plain;
use pitlane_net::tls::{Trust, pin_state};
use pitlane_ports::Clock;

use super::outside;

fn proxmox(config: &Config, clock: Arc<dyn Clock>) -> Option<Proxmox> {
    Proxmox::connect(outside::proxmox_settings(config.proxmox.as_ref()?).ok()?, clock).ok()
}

/// `None`: the cluster does not answer.
pub async fn privileges(config: &Config, clock: Arc<dyn Clock>) -> Option<Privileges> {
    proxmox(config, clock)?.privileges_found().await.ok()
}

/// By the member's name, or by the key of the configuration.
pub async fn certificate_pins(config: &Config, clock: Arc<dyn Clock>) -> BTreeMap<String, PinState> {
    let mut servers: Vec<(String, &str, &[String])> = Vec::new();
    if let Some(prometheus) = &config.prometheus {
        servers.push(("prometheus".to_owned(), &prometheus.url, prometheus.fingerprint.as_slice()));
    }
    if let Some(alertmanager) = &config.alertmanager {
        for (index, url) in alertmanager.urls.iter().enumerate() {
            servers.push((format!("alertmanager.urls.{index}"), url, &alertmanager.fingerprints));
        }
    }
    for (node, bmc) in &config.bmc.nodes {
        servers.extend(
            bmc.redfish.as_deref().map(|url| (format!("bmc.nodes.{node}"), url, bmc.fingerprint.as_slice())),
        );
    }
    let mut readings = Vec::new();
    for (key, url, pins) in servers {
        let Ok(trust) = Trust::chosen(None, pins) else { continue };
        let url = url.to_owned();
        readings.push(async move { Some((key, pin_state(&url, None, &trust).await?)) });
    }
    let mut states: BTreeMap<_, _> = join_all(readings).await.into_iter().flatten().collect();
    let has_pins = config.proxmox.as_ref().is_some_and(|proxmox| !proxmox.fingerprints.is_empty());
    if let Some(proxmox) = proxmox(config, clock).filter(|_| has_pins) {
        let members = proxmox.read_certificate_pins().await;
        states.extend(members.into_iter().map(|(node, state)| (node.to_string(), state)));
    }
    states
}

/// Names of the alerts about our members that fire and have a policy, while the configured receiver gets none at all: it
/// exists, and is the wrong one or has no route.
pub async fn unrouted_alerts(config: &Config, clock: Arc<dyn Clock>) -> BTreeSet<String> {
    let mut unfiltered = config.clone();
    if unfiltered.file.alertmanager.as_mut().and_then(|settings| settings.receiver.take()).is_none() {
        return BTreeSet::new();
    }
    // In this order, so that an alert that begins in between is not taken for an unrouted one.
    let all = listed(&unfiltered, clock.clone()).await.unwrap_or_default();
    if listed(config, clock).await.is_none_or(|routed| !routed.is_empty()) {
        return BTreeSet::new();
    }
    let ours = all.iter().filter(|labels| names_a_configured_member(labels, config));
    ours.map(|labels| plain(labels.get("alertname").unwrap_or("without a name"))).collect()
}

async fn listed(config: &Config, clock: Arc<dyn Clock>) -> Option<Vec<Labels>> {
    let alertmanagers = outside::alarms(config, clock).ok()??;
    let seen = alertmanagers.poll().await;
    Some(seen.any_age()?.listed.iter().map(|listed| listed.episode.labels.clone()).collect())
}

fn names_a_configured_member(labels: &Labels, config: &Config) -> bool {
    let mapping = &config.rules.mapping;
    let endpoints =
        config.proxmox.iter().flat_map(|proxmox| &proxmox.endpoints).map(|endpoint| &endpoint.node);
    let helpers = config.helper.iter().flat_map(|helper| &helper.members).map(|member| &member.node);
    let members: Vec<_> = endpoints.chain(helpers).collect();
    let is_member = |name: &str| {
        let short = name.split('.').next().unwrap_or(name);
        !mapping.site.other_domain(name)
            && members.iter().any(|node| node.as_str().eq_ignore_ascii_case(short))
    };
    // In a fleet the label `cluster` is compared with the name elsewhere, and `site` has no clusters.
    let other_cluster = match mapping.site.clusters.is_empty() {
        true => labels.get("cluster").zip(config.cluster.as_deref()).is_some_and(|(named, own)| named != own),
        false => mapping.site.other_cluster(labels).is_some(),
    };
    !other_cluster && mapping.node_labels.iter().filter_map(|label| labels.get(label)).any(is_member)
}
