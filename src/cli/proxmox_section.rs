//! The section `proxmox` of a generated configuration.

use std::path::PathBuf;

use pitlane_model::ids::NodeName;

use crate::args::DiscoverArgs;
use crate::discover::DiscoveredCluster;

pub(crate) const API_PORT: u16 = 8006;

pub(crate) struct ProxmoxSection {
    pub endpoints: Vec<NodeEndpoint>,
    pub token_file: PathBuf,
    pub ca_file: Option<PathBuf>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NodeEndpoint {
    pub node: NodeName,
    pub url: String,
    pub certificate_name: Option<String>,
    pub fingerprint: Option<String>,
}

impl NodeEndpoint {
    pub(crate) fn new(node: &NodeName, url: &str) -> Self {
        Self { node: node.clone(), url: url.to_owned(), certificate_name: None, fingerprint: None }
    }
}

pub(crate) fn format_api_url(host: &str, port: u16) -> String {
    if host.contains(':') { format!("https://[{host}]:{port}") } else { format!("https://{host}:{port}") }
}

impl ProxmoxSection {
    /// Lists the given endpoint and up to two more, so that the service can start while the first node is down. None
    /// are added if their certificates cannot be verified, or if the first node is reached through a proxy.
    pub(crate) fn from_discover_args(discovered: &DiscoveredCluster, args: &DiscoverArgs) -> Self {
        let direct = |node: &NodeName| {
            let address = discovered.nodes.get(node)?.as_ref()?;
            Some(NodeEndpoint::new(node, &format_api_url(address, API_PORT)))
        };
        let given = NodeEndpoint::new(&discovered.member, &args.endpoint);
        let is_direct = direct(&discovered.member).as_ref() == Some(&given);

        let mut endpoints = vec![NodeEndpoint { fingerprint: args.fingerprint.clone(), ..given }];
        if is_direct && args.api_ca_file.is_some() {
            let others = discovered.nodes.keys().filter(|node| **node != discovered.member);
            endpoints.extend(others.filter_map(direct).take(2));
        }
        Self { endpoints, token_file: args.api_token_file.clone(), ca_file: args.api_ca_file.clone() }
    }

    pub(crate) fn render_config_lines(&self, discovered: &DiscoveredCluster) -> Vec<String> {
        let mut lines = vec!["proxmox:".to_owned(), "  endpoints:                  # asked in this order".to_owned()];
        for NodeEndpoint { node, url, certificate_name, .. } in &self.endpoints {
            let name = certificate_name.as_ref().map(|name| format!(", certificate_name: {name:?}"));
            lines.push(format!("    - {{node: {node}, url: {url:?}{}}}", name.unwrap_or_default()));
        }
        lines.push(format!("  token_file: {:?}", self.token_file.display().to_string()));

        let has_pins = self.endpoints.iter().any(|endpoint| endpoint.fingerprint.is_some());
        if let Some(file) = &self.ca_file {
            lines.push(format!("  ca_file: {:?}", file.display().to_string()));
        } else if !has_pins {
            lines.push("  # ca_file: pve-root-ca.pem  # without it only named endpoints are asked".to_owned());
        }
        if has_pins {
            lines.extend(self.render_fingerprints(discovered));
        }
        lines
    }

    fn render_fingerprints(&self, discovered: &DiscoveredCluster) -> Vec<String> {
        let heading = [
            "  fingerprints:               # for the nodes that no known authority vouches for:",
            "  # openssl x509 -in /etc/pve/local/pveproxy-ssl.pem -noout -fingerprint -sha256",
            "  # (pve-ssl.pem where that file is missing). A pin ends when its certificate is renewed.",
        ];
        let mut lines = heading.map(str::to_owned).to_vec();

        for node in discovered.nodes.keys() {
            match self.endpoints.iter().find(|endpoint| endpoint.node == *node) {
                Some(endpoint) => lines.extend(endpoint.fingerprint.iter().map(|pin| format!("    {node}: [{pin:?}]"))),
                None => lines.push(format!("    # {node}: [\"AB:CD:…\"]")),
            }
        }
        lines
    }
}
