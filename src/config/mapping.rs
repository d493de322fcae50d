//! The section `mapping`: how alerts identify a node, and how this cluster's alerts differ from those of other
//! clusters.

use std::collections::BTreeMap;
use std::net::IpAddr;

use pitlane_model::alert::labels::LabelName;
use pitlane_model::alert::site::AlertSite;
use pitlane_model::ids::NodeName;
use pitlane_model::rules::NodeMapping;
use pitlane_model::text::address;
use schemars::JsonSchema;
use serde::Deserialize;

use super::cluster::ProxmoxEndpoint;

/// How pitlane finds the node that an alert is about.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct MappingSettings {
    /// The labels that may hold a node's name, in order. Default: `node`, `nodename`, `hostname`, `pve_node`.
    #[schemars(with = "Option<Vec<LabelName>>")]
    node_labels: Option<Vec<String>>,
    /// The node for each BMC address or chassis serial number that appears in alerts.
    map: BTreeMap<String, NodeName>,
    /// Values of the label `cluster` that mean this cluster, in addition to `name`. Alerts with another value belong to
    /// another site.
    clusters: Vec<String>,
    /// The nodes' DNS domains, in addition to those in `proxmox.endpoints`. A host of the same name in another domain
    /// is not taken for a node.
    domains: Vec<String>,
}

impl MappingSettings {
    /// Builds the alert mapping. The cluster's name and the domains of its endpoints also serve to recognize its
    /// alerts.
    pub fn to_mapping(&self, cluster_name: Option<&str>, endpoints: &[ProxmoxEndpoint]) -> NodeMapping {
        let written = self.domains.iter().map(|domain| domain.trim_matches('.').to_ascii_lowercase());
        let found = endpoints.iter().filter_map(|endpoint| endpoint_domain(&endpoint.url, endpoint.node.as_str()));
        let site = AlertSite {
            clusters: self.clusters.iter().cloned().chain(cluster_name.map(str::to_owned)).collect(),
            domains: written.chain(found).collect(),
            configured: !self.clusters.is_empty(),
        };
        let node_labels = self.node_labels.clone().unwrap_or_else(|| NodeMapping::default().node_labels);
        let map = self.map.iter().map(|(key, node)| (address::canonical_address(key).into_owned(), node.clone()));
        NodeMapping { node_labels, map: map.collect(), bmc_hosts: BTreeMap::new(), site }
    }
}

/// Returns `berlin.example.org` for `https://pve1.berlin.example.org:8006`, if `node` is `pve1`.
fn endpoint_domain(url: &str, node: &str) -> Option<String> {
    let url: http::Uri = url.parse().ok()?;
    let host = url.host().filter(|host| host.parse::<IpAddr>().is_err())?.trim_end_matches('.');
    let (machine, domain) = host.split_once('.')?;
    machine.eq_ignore_ascii_case(node).then(|| domain.to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_members_domain_is_that_of_its_endpoint() {
        for (url, expected) in [
            ("https://PVE1.Berlin.example.org:8006", Some("berlin.example.org")),
            ("https://10.0.0.1:8006", None),
            ("https://pve1:8006", None),
            ("https://proxy.example.org", None),
            ("https://[fd00::1]:8006", None),
        ] {
            assert_eq!(endpoint_domain(url, "pve1").as_deref(), expected, "{url}");
        }
    }
}
