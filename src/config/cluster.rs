//! The sections `proxmox`, `hand` and `ceph`: how to reach the cluster.

use std::collections::BTreeMap;
use std::path::PathBuf;

use pitlane_model::ids::NodeName;
use pitlane_model::rules::CephSetup;
use schemars::JsonSchema;
use serde::Deserialize;

use super::files::Secret;
use super::formats::Sha256;
use super::section::SectionChecker;

/// How Proxmox's API is reached. One of `token_file` and `token_env`; `ca_file`, `fingerprints` or neither (then the
/// system's certificate authorities count).
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProxmoxSettings {
    /// Members to ask, in order. One is enough: the others are found through it, and asked as far as they can be
    /// trusted (by `ca_file`, or by a fingerprint of their own).
    #[schemars(length(min = 1))]
    pub endpoints: Vec<ProxmoxEndpoint>,
    /// A file with one line: USER@REALM!NAME=UUID.
    #[schemars(extend("format" = "api-token-file"))]
    token_file: Option<Secret>,
    /// Or the environment variable that holds it.
    #[schemars(extend("format" = "api-token-variable"))]
    token_env: Option<Secret>,
    #[schemars(extend("format" = "certificate-path"))]
    pub ca_file: Option<PathBuf>,
    /// Node → SHA-256 of the certificates that it may show.
    #[serde(default)]
    #[schemars(with = "BTreeMap<NodeName, Vec<Sha256>>")]
    pub fingerprints: BTreeMap<NodeName, Vec<String>>,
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
    pub node: NodeName,
    #[schemars(extend("format" = "https-url", "examples" = ["https://192.0.2.11:8006"], "pages" = ["/api2", "/api2/json"]))]
    pub url: String,
}

/// The root helper on the members, over SSH with a forced command.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HelperSettings {
    #[schemars(length(min = 1))]
    pub members: Vec<HelperMemberSettings>,
    #[serde(default = "default_helper_user")]
    pub user: String,
    #[schemars(extend("format" = "ssh-key-path"))]
    pub key: PathBuf,
    /// A second key, whose forced command is `pitlane-work`. Without it there are no rounds.
    #[schemars(extend("format" = "ssh-key-path"))]
    pub work_key: Option<PathBuf>,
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
    pub node: NodeName,
    pub address: String,
    #[serde(default = "default_ssh_port")]
    #[schemars(range(min = 1))]
    pub port: u16,
}

fn default_ssh_port() -> u16 {
    22
}

/// What Ceph there is, and how it is asked.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CephSettings {
    #[serde(default)]
    pub setup: CephSetup,
    /// Ceph's own client. Without it Ceph cannot be seen, and unknown is no.
    pub client: Option<CephClientSettings>,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CephClient")]
pub struct CephClientSettings {
    #[serde(default = "default_ceph_program")]
    pub program: PathBuf,
    #[serde(default = "default_ceph_conf")]
    #[schemars(extend("format" = "path"))]
    pub conf: PathBuf,
    #[serde(default = "default_ceph_client_name")]
    pub name: String,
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
                "a key has one forced command; make a second key (docs/reference/rolling-update-access.md)",
            );
        }
    }
    if checker.get_str("ceph.setup") == Some("none") && checker.has_valid_value("ceph.client") {
        checker.report_mistake("ceph.client", "ceph.setup is none; take the client out, or declare the setup");
    }
}

fn report_proxmox_section_mistakes(proxmox: &mut SectionChecker) {
    proxmox.report_unless_exactly_one_key_set(&["token_file", "token_env"]);
    proxmox.report_if_both_keys_set("ca_file", "fingerprints");
    proxmox.report_duplicate_values_in_list("endpoints", "node");
    proxmox.report_duplicate_values_in_list("endpoints", "url");
    for key in ["token_file", "token_env"] {
        if proxmox.get_str(key).is_some_and(|token| !is_api_token(token)) {
            proxmox.report_mistake(key, "its content is not an API token; it must be one line, USER@REALM!NAME=UUID");
        }
    }
    let pinned = proxmox.child_keys("fingerprints");
    let endpoints = proxmox.get_list("endpoints").iter().filter_map(|endpoint| endpoint["node"].as_str());
    for node in
        endpoints.filter(|node| proxmox.has_valid_value("fingerprints") && !pinned.contains(node)).collect::<Vec<_>>()
    {
        let text = format!("none for {node}, so it could not be trusted; add one, or take it out of endpoints");
        proxmox.report_mistake("fingerprints", text);
    }
}

fn is_api_token(text: &str) -> bool {
    let parts = text.split_once('!').and_then(|(user, rest)| Some((user, rest.split_once('=')?)));
    !text.contains(char::is_whitespace)
        && parts.is_some_and(|(user, (id, uuid))| user.contains('@') && !id.is_empty() && !uuid.is_empty())
}
