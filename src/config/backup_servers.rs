//! The section `backup_servers`: tokens with which pitlane lists backups directly on Proxmox Backup Server.

use pitlane_model::observed::BackupDatastore;
use schemars::JsonSchema;
use serde::Deserialize;

use super::files::{Pem, Secret};
use super::formats::Sha256;
use super::section::SectionChecker;

/// One Proxmox Backup Server. Its datastores and namespaces come from the storage entries in Proxmox VE. Without
/// `fingerprint` or `ca_file`, the fingerprint in the storage entry is trusted, or else the system's CAs.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BackupServerSettings {
    /// The server's name or address, exactly as the storage entries have it. The token is sent to no other server.
    #[schemars(extend("format" = "host", "examples" = ["192.0.2.50"]))]
    pub server: String,
    /// The port in the storage entries.
    #[serde(default = "default_port")]
    #[schemars(range(min = 1))]
    pub port: u16,
    /// Where pitlane reaches the server, if not at the address that the nodes use.
    #[schemars(extend("format" = "https-url", "examples" = ["https://198.51.100.50:8007"], "pages" = ["/api2", "/api2/json"]))]
    url: Option<String>,
    /// A file with the API token on one line: `USER@REALM!NAME:SECRET`. The token needs only the role DatastoreAudit.
    token_file: Secret,
    /// The SHA-256 fingerprint of the only certificate to accept.
    #[schemars(with = "Option<Sha256>")]
    pub fingerprint: Option<String>,
    /// A PEM file with the CA certificates to trust.
    #[serde(rename = "ca_file")]
    #[schemars(extend("format" = "authorities-file"))]
    pub ca_pem: Option<Pem>,
}

impl BackupServerSettings {
    /// Where pitlane reaches the server, without a trailing slash.
    pub fn base_url(&self) -> String {
        let host = self.server.trim_matches(['[', ']']);
        match &self.url {
            Some(url) => url.trim_end_matches('/').to_owned(),
            None if host.contains(':') => format!("https://[{host}]:{}", self.port),
            None => format!("https://{host}:{}", self.port),
        }
    }

    /// The token as the server expects it, `USER@REALM!NAME:SECRET`.
    pub fn api_token(&self) -> String {
        normalize_token(&self.token_file.0).unwrap_or_default()
    }
}

fn default_port() -> u16 {
    BackupDatastore::DEFAULT_PORT
}

/// Also accepts `=` before the secret, as in a token of Proxmox VE.
fn normalize_token(text: &str) -> Option<String> {
    let (user, rest) = text.strip_prefix("PBSAPIToken=").unwrap_or(text).split_once('!')?;
    let (name, secret) = rest.split_once([':', '='])?;
    let is_valid = user.contains('@') && !name.is_empty() && !secret.is_empty();
    (is_valid && text.chars().all(|c| c.is_ascii_graphic())).then(|| format!("{user}!{name}:{secret}"))
}

/// Checks the rules that span several keys of `backup_servers`.
pub(crate) fn report_backup_server_mistakes(file: &mut SectionChecker) {
    let mut named = Vec::new();
    for index in 0..file.get_list("backup_servers").len() {
        let Some(mut entry) = file.subsection(&format!("backup_servers.{index}")) else { continue };
        entry.report_if_both_keys_set("ca_file", "fingerprint");
        if entry.get_str("token_file").is_some_and(|token| normalize_token(token).is_none()) {
            let text = "its content is not an API token; it must be one line, USER@REALM!NAME:SECRET";
            entry.report_mistake("token_file", text);
        }
        let Some(server) = entry.get_str("server") else { continue };
        let place = (server.to_ascii_lowercase(), entry.get("port").unwrap_or_else(default_port));
        if server.matches(':').count() == 1 || server.contains(['@', '?', '#', '\\']) {
            entry.report_mistake("server", "write the server's name or address alone, and its port as port");
        } else if named.contains(&place) {
            entry.report_mistake("server", format!("{server} is listed twice; one token serves all its datastores"));
        }
        named.push(place);
    }
}

#[cfg(test)]
mod tests {
    use super::normalize_token;

    #[test]
    fn a_token_is_read_in_either_spelling_and_never_without_its_parts() {
        for right in ["pitlane@pbs!audit:s3", "pitlane@pbs!audit=s3", "PBSAPIToken=pitlane@pbs!audit:s3"] {
            assert_eq!(normalize_token(right).as_deref(), Some("pitlane@pbs!audit:s3"), "{right}");
        }
        for wrong in ["", "s3", "pitlane@pbs:s3", "pitlane!audit:s3", "pitlane@pbs!audit:", "pitlane@pbs!audit: s3"] {
            assert_eq!(normalize_token(wrong), None, "{wrong}");
        }
    }
}
