//! The sections `proxmox`, `hand` and `ceph`: how to reach the cluster.

use std::collections::BTreeMap;
use std::path::PathBuf;

use pitlane_model::ids::NodeName;
use pitlane_model::rules::CephSetup;
use schemars::JsonSchema;
use serde::Deserialize;

use super::files::Secret;
use super::formats::{Sha256, is_dns_name};
use super::section::SectionChecker;

/// Access to the Proxmox VE API. Set `token_file` or `token_env`. Without `ca_file` or `fingerprints`, the system's CAs
/// are trusted.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProxmoxSettings {
    /// The nodes to query, in order. One is enough: the others are discovered, and used if `ca_file` or a fingerprint
    /// verifies their certificate.
    #[schemars(length(min = 1))]
    pub endpoints: Vec<ProxmoxEndpoint>,
    /// A file with the API token on one line: `USER@REALM!NAME=UUID`.
    #[schemars(extend("format" = "api-token-file"))]
    token_file: Option<Secret>,
    /// The name of an environment variable that holds the API token, instead of `token_file`.
    #[schemars(extend("format" = "api-token-variable"))]
    token_env: Option<Secret>,
    /// A PEM file with the cluster's CA certificate, usually a copy of `/etc/pve/pve-root-ca.pem`.
    #[schemars(extend("format" = "certificate-path"))]
    pub ca_file: Option<PathBuf>,
    /// The SHA-256 fingerprints of the certificates to accept, by node name. No CA is trusted for these nodes.
    #[serde(default)]
    #[schemars(with = "BTreeMap<NodeName, Vec<Sha256>>")]
    pub fingerprints: BTreeMap<NodeName, Vec<String>>,
    /// Switch HA maintenance mode through the API on nodes that offer it (Proxmox VE 9.3), and through the helper on
    /// others. The token then needs Sys.Modify on `/`, with which a thief could also destroy Ceph pools.
    #[serde(default)]
    pub maintenance_api: bool,
}

impl ProxmoxSettings {
    /// The API token, in the form `USER@REALM!NAME=UUID`.
    pub fn api_token(&self) -> &str {
        self.token_file.as_ref().or(self.token_env.as_ref()).map_or("", |token| &token.0)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Endpoint")]
pub struct ProxmoxEndpoint {
    /// The node's name in the cluster.
    pub node: NodeName,
    /// The node's API URL, with port.
    #[schemars(extend("format" = "https-url", "examples" = ["https://192.0.2.11:8006"], "pages" = ["/api2", "/api2/json"]))]
    pub url: String,
    /// The name in the node's ACME or company certificate. For this name, the system's CAs are trusted beside `ca_file`.
    #[schemars(extend("format" = "certificate-name"))]
    pub certificate_name: Option<String>,
}

/// SSH access to the helper, a restricted script that runs as root on the nodes. It sets HA maintenance mode, which the
/// API can do only since Proxmox VE 9.3, and only for a node that is online.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HelperSettings {
    /// The nodes on which the helper is installed, in the order in which they are tried.
    #[schemars(length(min = 1))]
    pub members: Vec<HelperMemberSettings>,
    /// The SSH user.
    #[serde(default = "default_helper_user")]
    pub user: String,
    /// The private SSH key whose forced command is `pitlane-hand`. It must have no passphrase.
    #[schemars(extend("format" = "ssh-key-path"))]
    pub key: PathBuf,
    /// A second private key, whose forced command is `pitlane-work`. Rolling updates need it.
    #[schemars(extend("format" = "ssh-key-path"))]
    pub work_key: Option<PathBuf>,
    /// A private key of its own, whose forced command is `pitlane-restore`. With it, pitlane runs restore tests and
    /// approved recoveries itself. Without it, pitlane prints the commands.
    #[schemars(extend("format" = "ssh-key-path"))]
    pub restore_key: Option<PathBuf>,
    /// A `known_hosts` file with the nodes' SSH host keys.
    #[schemars(extend("format" = "known-hosts-path"))]
    pub known_hosts: PathBuf,
}

fn default_helper_user() -> String {
    "root".to_owned()
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "HelperMember")]
pub struct HelperMemberSettings {
    /// The node's name in the cluster.
    pub node: NodeName,
    /// The node's host name or IP address for SSH.
    #[schemars(extend("format" = "host"))]
    pub address: String,
    /// The SSH port.
    #[serde(default = "default_ssh_port")]
    #[schemars(range(min = 1))]
    pub port: u16,
}

fn default_ssh_port() -> u16 {
    22
}

/// Whether the cluster uses Ceph, and how pitlane reaches it.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CephSettings {
    /// `hyperconverged`: the nodes run OSDs. `external`: Ceph runs on other servers. `none`: there is no Ceph.
    #[serde(default)]
    pub setup: CephSetup,
    /// A `ceph` client on pitlane's host. Without it, pitlane reaches Ceph through the helper on the nodes.
    pub client: Option<CephClientSettings>,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CephClient")]
pub struct CephClientSettings {
    /// The `ceph` program: a name in `PATH`, or a path.
    #[serde(default = "default_ceph_program")]
    pub program: PathBuf,
    /// The Ceph configuration file that names the monitors.
    #[serde(default = "default_ceph_conf")]
    #[schemars(extend("format" = "path"))]
    pub conf: PathBuf,
    /// The Ceph user of pitlane.
    #[serde(default = "default_ceph_client_name")]
    pub name: String,
    /// The keyring file of that user.
    #[schemars(extend("format" = "private-file"))]
    pub keyring: PathBuf,
}

fn default_ceph_program() -> PathBuf {
    "ceph".into()
}

fn default_ceph_conf() -> PathBuf {
    "/etc/ceph/ceph.conf".into()
}

fn default_ceph_client_name() -> String {
    "client.pitlane".to_owned()
}

/// Checks the rules that span several keys of `proxmox`, `hand` and `ceph`.
pub(crate) fn report_cluster_section_mistakes(checker: &mut SectionChecker) {
    if let Some(mut proxmox) = checker.subsection("proxmox") {
        report_proxmox_section_mistakes(&mut proxmox);
    }
    if let Some(mut helper) = checker.subsection("hand") {
        helper.report_duplicate_values_in_list("members", "node");
        if helper.has_valid_value("work_key") && helper.get_str("work_key") == helper.get_str("key") {
            helper.report_mistake(
                "work_key",
                "a key has one forced command; make a second key (docs/reference/permissions.md#the-keys-for-updates-and-restores)",
            );
        }
        let is_shared =
            ["key", "work_key"].into_iter().any(|other| helper.get_str(other) == helper.get_str("restore_key"));
        if helper.has_valid_value("restore_key") && is_shared {
            helper.report_mistake(
                "restore_key",
                "a key has one forced command; make another key (docs/reference/permissions.md#the-keys-for-updates-and-restores)",
            );
        }
    }
    if checker.get_str("ceph.setup") == Some("none") && checker.has_valid_value("ceph.client") {
        checker.report_mistake("ceph.client", "ceph.setup is none; take the client out, or declare the setup");
    }
}

fn report_proxmox_section_mistakes(proxmox: &mut SectionChecker) {
    proxmox.report_unless_exactly_one_key_set(&["token_file", "token_env"]);
    proxmox.report_duplicate_values_in_list("endpoints", "node");
    proxmox.report_duplicate_values_in_list("endpoints", "url");
    for key in ["token_file", "token_env"] {
        if proxmox.get_str(key).is_some_and(|token| !is_api_token(token)) {
            proxmox.report_mistake(key, "its content is not an API token; it must be one line, USER@REALM!NAME=UUID");
        }
    }
    if proxmox.is_key_in_file("ca_file") {
        return;
    }

    let pinned = proxmox.child_keys("fingerprints");
    let endpoints = proxmox.get_list("endpoints").iter().filter(|endpoint| !has_public_name(endpoint));
    let endpoints = endpoints.filter_map(|endpoint| endpoint["node"].as_str());
    for node in
        endpoints.filter(|node| proxmox.has_valid_value("fingerprints") && !pinned.contains(node)).collect::<Vec<_>>()
    {
        let text = format!("none for {node}, so it could not be trusted; add one, or take it out of endpoints");
        proxmox.report_mistake("fingerprints", text);
    }
}

/// Whether one of the system's authorities could vouch for the endpoint.
fn has_public_name(endpoint: &serde_json::Value) -> bool {
    let url = endpoint["url"].as_str().and_then(|url| url.parse::<http::Uri>().ok());
    let host = url.as_ref().and_then(http::Uri::host);
    endpoint["certificate_name"].is_string() || host.is_some_and(|host| host.contains('.') && is_dns_name(host))
}

fn is_api_token(text: &str) -> bool {
    let parts = text.split_once('!').and_then(|(user, rest)| Some((user, rest.split_once('=')?)));
    !text.contains(char::is_whitespace)
        && parts.is_some_and(|(user, (id, uuid))| user.contains('@') && !id.is_empty() && !uuid.is_empty())
}
