//! `proxmox`, `hand` and `ceph`: how the cluster is reached.

use std::collections::BTreeMap;
use std::path::PathBuf;

use pitlane_model::ids::NodeName;
use pitlane_model::rules::CephSetup;
use schemars::JsonSchema;
use serde::Deserialize;

use super::files::Secret;
use super::formats::Sha256;
use super::section::Section;

/// How Proxmox's API is reached. One of `token_file` and `token_env`; `ca_file`, `fingerprints` or neither (then the
/// system's certificate authorities count).
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProxmoxSettings {
    /// Members to ask, in order. One is enough: the others are found through it, and asked as far as they can be
    /// trusted (by `ca_file`, or by a fingerprint of their own).
    #[schemars(length(min = 1))]
    pub endpoints: Vec<Endpoint>,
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
    /// USER@REALM!NAME=UUID.
    pub fn token(&self) -> &str {
        self.token_file.as_ref().or(self.token_env.as_ref()).map_or("", |token| &token.0)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Endpoint {
    pub node: NodeName,
    #[schemars(extend("format" = "https-url", "examples" = ["https://192.0.2.11:8006"], "pages" = ["/api2", "/api2/json"]))]
    pub url: String,
}

/// The root helper on the members, over SSH with a forced command.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HelperSettings {
    #[schemars(length(min = 1))]
    pub members: Vec<HelperMember>,
    #[serde(default = "root")]
    pub user: String,
    #[schemars(extend("format" = "ssh-key-path"))]
    pub key: PathBuf,
    /// A second key, whose forced command is `pitlane-work`. Without it there are no rounds.
    #[schemars(extend("format" = "ssh-key-path"))]
    pub work_key: Option<PathBuf>,
    #[schemars(extend("format" = "known-hosts-path"))]
    pub known_hosts: PathBuf,
}

fn root() -> String {
    "root".to_owned()
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HelperMember {
    pub node: NodeName,
    pub address: String,
    #[serde(default = "ssh_port")]
    #[schemars(range(min = 1))]
    pub port: u16,
}

fn ssh_port() -> u16 {
    22
}

/// What Ceph there is, and how it is asked.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CephSettings {
    #[serde(default)]
    pub setup: CephSetup,
    /// Ceph's own client. Without it Ceph cannot be seen, and unknown is no.
    pub client: Option<CephClient>,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CephClient {
    #[serde(default = "ceph_program")]
    pub program: PathBuf,
    #[serde(default = "ceph_conf")]
    #[schemars(extend("format" = "path"))]
    pub conf: PathBuf,
    #[serde(default = "ceph_name")]
    pub name: String,
    #[schemars(extend("format" = "private-file"))]
    pub keyring: PathBuf,
}

fn ceph_program() -> PathBuf {
    "ceph".into()
}

fn ceph_conf() -> PathBuf {
    "/etc/ceph/ceph.conf".into()
}

fn ceph_name() -> String {
    "client.pitlane".to_owned()
}

/// What the three sections may not say.
pub fn check(file: &mut Section) {
    if let Some(mut proxmox) = file.within("proxmox") {
        check_proxmox(&mut proxmox);
    }
    if let Some(mut helper) = file.within("hand") {
        helper.unique("members", "node");
        if helper.has("work_key") && helper.text("work_key") == helper.text("key") {
            helper
                .wrong("work_key", "a key has one forced command; make a second key (docs/ROUNDS-ACCESS.md)");
        }
    }
    if file.text("ceph.setup") == Some("none") && file.has("ceph.client") {
        file.wrong("ceph.client", "ceph.setup is none; take the client out, or declare the setup");
    }
}

fn check_proxmox(proxmox: &mut Section) {
    proxmox.one_of(&["token_file", "token_env"]);
    proxmox.not_both("ca_file", "fingerprints");
    proxmox.unique("endpoints", "node");
    proxmox.unique("endpoints", "url");
    for key in ["token_file", "token_env"] {
        if proxmox.text(key).is_some_and(|token| !is_api_token(token)) {
            proxmox.wrong(key, "what it holds is no API token; it must be one line, USER@REALM!NAME=UUID");
        }
    }
    let pinned = proxmox.keys("fingerprints");
    let endpoints = proxmox.list("endpoints").iter().filter_map(|endpoint| endpoint["node"].as_str());
    for node in
        endpoints.filter(|node| proxmox.has("fingerprints") && !pinned.contains(node)).collect::<Vec<_>>()
    {
        let text =
            format!("none for {node}, so it could not be trusted; add one, or take it out of endpoints");
        proxmox.wrong("fingerprints", text);
    }
}

fn is_api_token(text: &str) -> bool {
    let parts = text.split_once('!').and_then(|(user, rest)| Some((user, rest.split_once('=')?)));
    !text.contains(char::is_whitespace)
        && parts.is_some_and(|(user, (id, uuid))| user.contains('@') && !id.is_empty() && !uuid.is_empty())
}
