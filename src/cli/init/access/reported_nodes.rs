//! What the setup script has found out about each node, and the order in which its addresses and ports are tried.

use std::collections::BTreeMap;
use std::net::IpAddr;

use pitlane_model::ids::NodeName;

use super::{SSH_PORT, remove_duplicates};
use crate::init::login::RootLogin;
use crate::init::parse_section_key_values;

/// Each address that does not answer costs seconds, and a node that routes for its guests may have hundreds.
const ADDRESSES_MAX: usize = 8;

pub(super) struct ReportedNode {
    pub name: NodeName,
    /// Its address in `/cluster/status`.
    pub cluster_address: Option<String>,
    /// Its name with its DNS domain.
    pub full_name: Option<String>,
    /// Its addresses and names, the most likely first.
    pub hosts: Vec<String>,
    /// Never empty.
    pub ssh_ports: Vec<u16>,
    /// `None` if the script did not reach the node.
    pub host_key: Option<String>,
    /// The URL with the name in its certificate, unless it has the one that Proxmox made.
    pub certificate_url: Option<String>,
    pub fingerprint: Option<String>,
}

pub(super) struct ScriptReport<'a> {
    pub sections: &'a BTreeMap<String, String>,
    pub login: Option<RootLogin<'a>>,
}

impl ScriptReport<'_> {
    /// The node on which the script ran comes first.
    pub(super) fn list_nodes(&self) -> Vec<ReportedNode> {
        let lines = self.sections.get("members").into_iter().flat_map(|text| text.lines());
        let mut names: Vec<&str> = lines.filter_map(|line| line.split_whitespace().next()).collect();
        names.sort_by_key(|name| (!self.is_login_node(name), *name));
        names.into_iter().map(|name| self.describe_node(name)).collect()
    }

    pub(super) fn describe_node(&self, name: &str) -> ReportedNode {
        let cluster_address = self.find_value("members", name);
        let domain = parse_dns_domains_by_node(self.sections).remove(name);
        let full_name = domain.map(|domain| format!("{}.{domain}", name.to_ascii_lowercase()));

        let mut hosts: Vec<String> = cluster_address.iter().chain(&full_name).cloned().collect();
        hosts.extend(self.list_addresses(name).iter().map(IpAddr::to_string));
        // Behind NAT, a node does not know the address by which it was reached.
        if self.is_login_node(name) {
            hosts.extend(self.login.as_ref().map(|login| login.host.to_ascii_lowercase()));
        }

        ReportedNode {
            name: name.into(),
            hosts: remove_duplicates(hosts),
            ssh_ports: self.list_ssh_ports(name),
            host_key: cluster_address.as_ref().and_then(|address| self.find_value("known_hosts", address)),
            certificate_url: self.find_value("urls", name),
            fingerprint: self.find_value("fingerprints", name),
            cluster_address,
            full_name,
        }
    }

    /// Those that share the longest prefix with the address of the login come first: its network is reachable.
    fn list_addresses(&self, name: &str) -> Vec<IpAddr> {
        let bits = |address: &IpAddr| match address {
            IpAddr::V4(address) => address.to_ipv6_mapped().to_bits(),
            IpAddr::V6(address) => address.to_bits(),
        };
        let mut addresses = self.parse_words("addresses", name);
        if let Some(login) = self.parse_words("login", "address").first() {
            addresses.sort_by_key(|address| bits(address) ^ bits(login));
        }
        addresses.truncate(ADDRESSES_MAX);
        addresses
    }

    fn list_ssh_ports(&self, name: &str) -> Vec<u16> {
        let mut ports: Vec<u16> = self.login.iter().filter_map(|login| login.port).collect();
        ports.extend(self.parse_words::<u16>("login", "port"));
        ports.extend(self.parse_words::<u16>("ssh-ports", name));
        if ports.is_empty() { vec![SSH_PORT] } else { remove_duplicates(ports) }
    }

    fn is_login_node(&self, name: &str) -> bool {
        self.find_value("login", "node").as_deref() == Some(name)
    }

    fn find_value(&self, section: &str, key: &str) -> Option<String> {
        parse_section_key_values(self.sections, section).remove(key)
    }

    fn parse_words<T: std::str::FromStr>(&self, section: &str, key: &str) -> Vec<T> {
        let words = self.find_value(section, key).unwrap_or_default();
        words.split_whitespace().filter_map(|word| word.parse().ok()).collect()
    }
}

/// The valid domains that `hostname -d` printed on the nodes, in lower case.
pub(crate) fn parse_dns_domains_by_node(sections: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    let mut domains = parse_section_key_values(sections, "domains");
    domains.retain(|_, domain| pitlane_config::is_dns_name(domain));
    domains.values_mut().for_each(|domain| domain.make_ascii_lowercase());
    domains
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::init::script_output::parse_script_output_sections;

    #[test]
    fn the_clusters_address_comes_first_then_the_name_then_the_network_of_the_login() {
        let answer = "--- members\npve1 10.0.0.1\npve2 10.0.0.2\npve3\n--- domains\npve1 Example.org\npve2 (none)\n\
            --- login\nnode pve2\naddress 192.0.2.12\nport 2222\n--- ssh-ports\npve1 22 2222\n\
            --- addresses\npve1 2001:db8::1 10.0.0.1 198.51.100.1 192.0.2.11\npve2 192.0.2.12\n--- end\n";
        let sections = parse_script_output_sections(answer).expect("it is whole");
        let login = RootLogin::parse("root@gate.example.org:22022").ok();

        let nodes = ScriptReport { sections: &sections, login }.list_nodes();

        assert_eq!(nodes[0].hosts, ["10.0.0.2", "192.0.2.12", "gate.example.org"]);
        assert_eq!(nodes[1].hosts, ["10.0.0.1", "pve1.example.org", "192.0.2.11", "198.51.100.1", "2001:db8::1"]);
        assert_eq!(nodes[1].ssh_ports, [22022, 2222, 22]);
        assert!(nodes[2].hosts.is_empty(), "a node that is down may have no address");
    }
}
