//! Hints about a valid configuration: node names that do not match, secrets that other users can read, a kill file that
//! cannot be created. `config check` prints them and the service logs them at start. A hint never refuses a
//! configuration.

use std::collections::BTreeSet;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;

use pitlane_model::ceph_codes;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::votes::CONFIRMING_MEMBERS;
use pitlane_model::rules::CephSetup;
use pitlane_model::server_identity::{ExpectedServer, IdentityDoubt};

use super::files;
use super::fleet::ServiceConfig;
use super::load::ClusterConfig;
use super::mistakes::closest_match;
use super::names::references::NameKind;
use super::names::{ReportedNames, find_unknown_names, is_spelt_alike};

/// The unit makes this directory when the service starts.
const RUNTIME_DIRECTORY: &str = "/run/pitlane";

/// Collects the hints of all clusters. A hint that applies to all appears once; the others are prefixed with their
/// cluster's name.
pub fn config_hints_for_all_clusters(service: &ServiceConfig) -> Vec<String> {
    let each: Vec<Vec<String>> = service.clusters().iter().map(config_hints_for_cluster).collect();
    let [first, others @ ..] = &each[..] else { return Vec::new() };
    let of_all = |hint: &String| others.iter().all(|other| other.contains(hint));
    let mut merged_hints: Vec<String> = first.iter().filter(|hint| of_all(hint)).cloned().collect();
    for (config, hints) in service.clusters().iter().zip(&each) {
        let name = config.cluster.as_deref().unwrap_or_default();
        let own = hints.iter().filter(|hint| !(of_all(hint) && first.contains(hint)));
        merged_hints.extend(own.map(|hint| format!("{name}: {hint}")));
    }
    merged_hints
}

pub fn config_hints_for_cluster(config: &ClusterConfig) -> Vec<String> {
    let unknown_names = find_unknown_names(config, &ReportedNames::default()).into_iter().map(|name| name.text);
    unknown_names.chain(config_hints_with_members(config, &[])).collect()
}

/// Like [`config_hints_for_cluster`], but also considers members that the configuration does not name. It leaves
/// unknown names to the caller, who can ask the cluster.
pub fn config_hints_with_members(config: &ClusterConfig, discovered_members: &[NodeName]) -> Vec<String> {
    let mut hints = Vec::new();
    add_missing_setting_hints(config, &mut hints);
    super::notify_hints::add_notify_hints(config, &mut hints);
    hints.extend(super::sign_in::hint_about_unverified_addresses(&config.sign_in));
    add_node_name_hints(config, &mut hints);
    add_health_code_hints(config, &mut hints);
    add_server_identity_hints(config, &mut hints);
    add_secret_file_hints(config, &mut hints);
    hints.extend(warn_if_directory_is_missing(config, |dir| dir != Path::new(RUNTIME_DIRECTORY)));
    hints.extend(super::tables::machine_table_hints(config, discovered_members));
    hints.extend(config.rules.unused_entries.iter().cloned());
    hints.extend(config.notes.iter().map(ToString::to_string));
    hints
}

fn add_server_identity_hints(config: &ClusterConfig, hints: &mut Vec<String>) {
    let recovery = &config.rules.recovery;
    let mut without_serial = Vec::new();
    for node in config.bmc.nodes.keys() {
        match ExpectedServer::of_node(node, &recovery.machines).identifying_serial() {
            Ok(_) => {}
            Err(IdentityDoubt::NotConfigured) if recovery.power_nodes.contains(node) => hints.push(format!(
                "bmc.nodes.{node}.power is not used: pitlane switches only a server that it knows by its serial number; \
                 set jobs.machines.{node}.serial"
            )),
            Err(IdentityDoubt::NotConfigured) => without_serial.push(node.as_str()),
            Err(doubt) => hints.push(format!(
                "bmc.nodes.{node} is unproven: {doubt}. It cannot switch {node} or show that it is off; \
                 set jobs.machines.{node}.serial to the server's own number"
            )),
        }
    }
    if !without_serial.is_empty() {
        hints.push(format!(
            "jobs.machines has no serial number for {}: such a node's BMC is read, but is not proven to be its own, \
             and cannot show that it is off",
            without_serial.join(", ")
        ));
    }
}

/// The hints about settings without which no node can be drained.
pub fn hints_that_block_drains(config: &ClusterConfig) -> Vec<String> {
    let mut hints = Vec::new();
    let mut hint = |text: &str| hints.push(text.to_owned());
    if config.proxmox.is_none() {
        hint("no proxmox section: no cluster is configured, so `pitlane run` will refuse");
    }
    if let Some(warning) = warn_if_too_few_nodes_can_be_queried(config, &[]) {
        hint(warning);
    }
    if config.ceph.setup == CephSetup::Hyperconverged && config.ceph.client.is_none() && config.helper.is_none() {
        hint(
            "no hand section and no ceph.client: Ceph cannot be read, so no drain is allowed; pitlane init finds out whether there is Ceph, and sets up the helper",
        );
    }
    if let Some(unsaid) = &config.missing_self {
        hint(&unsaid.to_string());
    }
    hints
}

/// Returns a warning if a verdict could not ask enough other members. Without `reported_members`, the cluster is taken
/// to have the nodes that the configuration names, and at least two.
pub fn warn_if_too_few_nodes_can_be_queried(
    config: &ClusterConfig,
    reported_members: &[NodeName],
) -> Option<&'static str> {
    let proxmox = config.proxmox.as_ref().filter(|proxmox| proxmox.ca_file.is_none())?;
    let endpoints = proxmox.endpoints.iter().map(|endpoint| &endpoint.node);
    let queried: BTreeSet<_> = endpoints.chain(proxmox.fingerprints.keys()).collect();
    let with_helper = config.helper.as_ref().map_or(0, |helper| helper.members.len());
    let needed = reported_members.len().max(with_helper).clamp(2, 1 + CONFIRMING_MEMBERS);
    (queried.len() < needed).then_some(
        "too few nodes can be queried: before a node is drained, two others have to answer, or the other of two; \
         discovered nodes are queried only if ca_file or a fingerprint verifies their certificate",
    )
}

/// Returns a warning if no alert can reach pitlane in any way.
pub fn warn_if_no_source_of_alerts(config: &ClusterConfig) -> Option<&'static str> {
    (!config.rules.has_alert_source()).then_some(
        "no source of alerts: pitlane notices no hardware fault; run pitlane init root@NODE --monitor, or \
         connect your monitoring system (docs/how-to/monitor-hardware.md)",
    )
}

fn add_missing_setting_hints(config: &ClusterConfig, hints: &mut Vec<String>) {
    hints.extend(hints_that_block_drains(config));
    let mut hint = |text: &str| hints.push(text.to_owned());
    if config.helper.is_none() && config.proxmox.as_ref().is_some_and(|proxmox| proxmox.maintenance_api) {
        hint(
            "no hand (the root helper): HA maintenance mode cannot be switched for a node that is offline or older than 9.3",
        );
    } else if config.helper.is_none() {
        hint("no hand (the root helper): HA maintenance mode cannot be set, so nodes with HA guests cannot be drained");
    }
    let monitor = &config.rules.monitor;
    let no_source = warn_if_no_source_of_alerts(config);
    if let Some(warning) = no_source {
        hint(warning);
    }
    // Alerts that come neither from the monitor nor through the plain webhook come from Prometheus.
    let gets_prometheus_alerts = no_source.is_none() && !monitor.is_enabled() && !monitor.webhook;
    if config.prometheus.is_none() && gets_prometheus_alerts {
        hint("no prometheus: sensors cannot be read, so checks with sensors_ok never pass");
    }
    match &config.alertmanager {
        None if !gets_prometheus_alerts => {}
        None => hint(
            "no alertmanager: firing alerts cannot be queried, so a delivered alert is accepted without a cross-check",
        ),
        Some(asked) if asked.receiver.is_none() => {
            hint("alertmanager without receiver: every alert that it knows is read at each poll");
        }
        Some(_) => {}
    }
    if config.rules.notify.page.is_empty() {
        hint("no notify.page: nobody is paged when something goes wrong");
    }
    if config.customers.is_none() && config.names.has_kind(NameKind::Customer) {
        hint("no customers: no guest has an owner, so recovery.promised and recovery.promised_loss have no effect");
    }
    if config.tokens.is_empty() {
        hint("no tokens: nobody can use the API, and no alert can be delivered");
    }
    // This hint never appears in a fleet: `site.clusters` is empty there, because the fleet routes the alerts.
    let site = &config.rules.mapping.site;
    // With a Prometheus to ask, `doctor` and `drill` check the label itself.
    let is_label_unchecked = config.prometheus.is_none() && (gets_prometheus_alerts || config.alertmanager.is_some());
    if let Some(name) =
        config.cluster.as_ref().filter(|_| is_label_unchecked && !site.clusters.is_empty() && !site.configured)
    {
        hint(&format!(
            "name is {name}: an alert whose label cluster says something else is taken for another site's; write what \
             yours say in mapping.clusters"
        ));
    }
}

/// Adds hints about differences between the endpoints and the helper's members.
fn add_node_name_hints(config: &ClusterConfig, hints: &mut Vec<String>) {
    let endpoints: BTreeSet<&str> = config.proxmox.iter().flat_map(|p| &p.endpoints).map(|e| e.node.as_str()).collect();
    let helpers: BTreeSet<&str> =
        config.helper.iter().flat_map(|helper| &helper.members).map(|m| m.node.as_str()).collect();
    if config.helper.is_some() {
        for name in endpoints.difference(&helpers) {
            hints.push(format!("hand.members lacks {name}, which is an endpoint; install the helper there, too"));
        }
        // Members that are no endpoints are discovered at runtime, so only a nearly identical name is suspicious.
        for name in helpers
            .difference(&endpoints)
            .filter(|name| endpoints.iter().any(|endpoint| is_spelt_alike(endpoint, name)))
        {
            hints.push(format!("hand.members names {name}, which is no endpoint; are the names spelt alike?"));
        }
    }
}

/// Adds hints about likely typos in Ceph health codes, which would otherwise be noticed only during a drain. Unknown
/// codes are still accepted, because they may be newer than pitlane.
fn add_health_code_hints(config: &ClusterConfig, hints: &mut Vec<String>) {
    for code in &config.rules.limits.ceph_benign {
        if ceph_codes::find_health_code(code).is_none()
            && let Some(close) = closest_match(code, ceph_codes::HEALTH_CODES.iter().map(|known| known.name))
        {
            hints.push(format!("limits.ceph_benign names {code}, which pitlane does not know; did you mean {close}?"));
        }
    }
}

fn add_secret_file_hints(config: &ClusterConfig, hints: &mut Vec<String>) {
    for (key, file) in &config.private_files {
        if key.ends_with("password_file") && files::read_text(file).is_ok_and(|text| is_quoted(text.trim_end())) {
            let shown = file.display();
            hints.push(format!("{key}: the quotes around the password in {shown} count as part of it"));
        }
        let Ok(about) = std::fs::metadata(file) else { continue };
        let mode = about.permissions().mode() & 0o777;
        let shown = file.display();
        if mode & 0o007 != 0 {
            hints.push(format!("{key}: every user of this host can access {shown} (mode {mode:04o}); chmod 0600 it"));
        } else if ["hand.key", "hand.work_key", "hand.restore_key"].iter().any(|name| key == *name)
            && mode & 0o077 != 0
            && about.uid() != 0
        {
            hints.push(format!(
                "{key}: ssh refuses a key that its owner's group may read, {shown} (mode {mode:04o}); chmod 0600 it"
            ));
        }
    }
}

fn is_quoted(text: &str) -> bool {
    text.len() > 2 && ['"', '\''].into_iter().any(|quote| text.starts_with(quote) && text.ends_with(quote))
}

/// Warns if the kill file belongs into the service's runtime directory, and that is missing. This is normal until the
/// service first starts, so it is not among the hints.
pub fn warn_if_runtime_directory_is_missing(config: &ClusterConfig) -> Option<String> {
    warn_if_directory_is_missing(config, |dir| dir == Path::new(RUNTIME_DIRECTORY))
}

/// Without this warning, an operator would find out only in an emergency that the kill file cannot be created.
fn warn_if_directory_is_missing(config: &ClusterConfig, is_checked: impl Fn(&Path) -> bool) -> Option<String> {
    let dir = config.kill_files.first()?.parent().filter(|dir| !dir.as_os_str().is_empty())?;
    (is_checked(dir) && !dir.is_dir())
        .then(|| format!("kill_file: the emergency stop file cannot be created: {} is missing", dir.display()))
}
