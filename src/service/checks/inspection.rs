//! The checks of `doctor` beyond reachability: pinned certificates and the routing of alerts.

use pitlane_adapters::smtp::fetch_relay_pin_state;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::join_all;
use pitlane_adapters::pve::ProxmoxAdapter;
use pitlane_config::ClusterConfig;
use pitlane_model::alert::matcher::Labels;
use pitlane_model::certificate_pin::PinState;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_net::tls::{TlsTrust, fetch_pin_state};
use pitlane_ports::{Clock, PvePort as _};

use super::{notify, wiring};

pub(super) fn connect_proxmox(config: &ClusterConfig, clock: Arc<dyn Clock>) -> Option<ProxmoxAdapter> {
    ProxmoxAdapter::with_https(wiring::proxmox_settings(config.proxmox.as_ref()?).ok()?, clock).ok()
}

pub(crate) async fn read_cluster_snapshot(config: &ClusterConfig, clock: Arc<dyn Clock>) -> Option<ClusterSnapshot> {
    let proxmox = connect_proxmox(config, clock)?;
    let view = proxmox.observe_cluster(&BTreeSet::new(), &BTreeSet::new(), &BTreeSet::new()).await;
    view.first.last_value().cloned()
}

/// The state of each pinned certificate, keyed by member name or by configuration key.
pub(crate) async fn probe_pin_states_by_server(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
) -> BTreeMap<String, PinState> {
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
        servers
            .extend(bmc.redfish.as_deref().map(|url| (format!("bmc.nodes.{node}"), url, bmc.fingerprint.as_slice())));
    }
    let backup_urls: Vec<String> = config.backup_servers.iter().map(|settings| settings.base_url()).collect();
    for (index, (settings, url)) in config.backup_servers.iter().zip(&backup_urls).enumerate() {
        servers.push((format!("backup_servers.{index}"), url, settings.fingerprint.as_slice()));
    }
    let mut readings = Vec::new();
    for (key, url, pins) in servers {
        let Ok(trust) = TlsTrust::from_config(None, pins) else { continue };
        let url = url.to_owned();
        readings.push(async move { Some((key, fetch_pin_state(&url, None, &trust).await?)) });
    }
    let mut states: BTreeMap<_, _> = join_all(readings).await.into_iter().flatten().collect();
    let has_pins = config.proxmox.as_ref().is_some_and(|proxmox| !proxmox.fingerprints.is_empty());
    if let Some(proxmox) = connect_proxmox(config, clock).filter(|_| has_pins) {
        let members = proxmox.read_certificate_pins().await;
        states.extend(members.into_iter().map(|(node, state)| (node.to_string(), state)));
    }
    states
}

/// The same for the mail relays, keyed by their sections.
pub(super) async fn probe_relay_pin_states(config: &ClusterConfig) -> BTreeMap<String, PinState> {
    let of_channels =
        config.notify.channels.iter().map(|(name, channel)| (format!("notify.channels.{name}.smtp"), &channel.smtp));
    let of_tickets = config.tickets.iter().map(|tickets| ("tickets.smtp".to_owned(), &tickets.smtp));
    let readings = of_channels.chain(of_tickets).map(|(key, mail)| async move {
        let relay = notify::build_smtp_config(mail.as_ref()?, &key).ok()?;
        Some((key, fetch_relay_pin_state(&relay).await?))
    });
    join_all(readings.collect::<Vec<_>>()).await.into_iter().flatten().collect()
}

/// Detects that the configured Alertmanager receiver is wrong or that no route leads to it. If the receiver gets no
/// alerts at all, returns the names of the firing alerts that concern a member.
pub(crate) async fn find_unrouted_alert_names(config: &ClusterConfig, clock: Arc<dyn Clock>) -> BTreeSet<String> {
    let mut unfiltered = config.clone();
    if unfiltered.file.alertmanager.as_mut().and_then(|settings| settings.receiver.take()).is_none() {
        return BTreeSet::new();
    }
    // Query all alerts first, and the receiver's alerts second. Otherwise an alert that starts between the two queries
    // would seem to miss the receiver.
    let all = fetch_firing_alert_labels(&unfiltered, clock.clone()).await.unwrap_or_default();
    if fetch_firing_alert_labels(config, clock).await.is_none_or(|routed| !routed.is_empty()) {
        return BTreeSet::new();
    }
    let ours = all.iter().filter(|labels| is_about_configured_member(labels, config));
    ours.map(|labels| sanitize_name(labels.get("alertname").unwrap_or("without a name"))).collect()
}

async fn fetch_firing_alert_labels(config: &ClusterConfig, clock: Arc<dyn Clock>) -> Option<Vec<Labels>> {
    let alertmanagers = wiring::build_alarm_port(config, clock).ok()??;
    let seen = alertmanagers.poll_alerts().await;
    Some(seen.last_value()?.listed.iter().map(|listed| listed.episode.labels.clone()).collect())
}

fn is_about_configured_member(labels: &Labels, config: &ClusterConfig) -> bool {
    let mapping = &config.rules.mapping;
    let endpoints = config.proxmox.iter().flat_map(|proxmox| &proxmox.endpoints).map(|endpoint| &endpoint.node);
    let helpers = config.helper.iter().flat_map(|helper| &helper.members).map(|member| &member.node);
    let members: Vec<_> = endpoints.chain(helpers).collect();
    let is_member = |name: &str| {
        let short = name.split('.').next().unwrap_or(name);
        !mapping.site.is_foreign_host(name) && members.iter().any(|node| node.as_str().eq_ignore_ascii_case(short))
    };
    // In a fleet `site.clusters` is empty, so compare the label `cluster` with the cluster's own name.
    let other_cluster = if mapping.site.clusters.is_empty() {
        labels.get("cluster").zip(config.cluster.as_deref()).is_some_and(|(named, own)| named != own)
    } else {
        mapping.site.foreign_cluster_name(labels).is_some()
    };
    !other_cluster && mapping.node_labels.iter().filter_map(|label| labels.get(label)).any(is_member)
}
