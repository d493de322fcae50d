//! Reads the cluster's member list to discover members that are not in pitlane's configuration, and uses those that can
//! be trusted.
//!
//! The list is accepted only from a member that has quorum and has presented a trusted certificate. The API token is
//! sent to a discovered member only if its certificate can be verified in the same way. Any other member is reported
//! and not used. The system's certificate authorities are not enough here: they prove a name, but not that the machine
//! belongs to this cluster.

use std::{
    collections::BTreeMap,
    net::{IpAddr, SocketAddr},
    path::PathBuf,
    sync::{Arc, Mutex},
};

use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::TokenPrivileges;
use pitlane_net::tls::{CertificateFingerprint, NodeTrust, TlsTrust};

use super::{
    calls,
    client::{MemberRoute, PveCallLimits, PveClient},
    endpoint::PveEndpoint,
    error::PveError,
    https::{HttpsTransport, PveConnectionLimits},
    proxmox::ProxmoxAdapter,
    request::ApiToken,
    views,
    wire::ClusterStatusResponse,
};

/// The most members that are discovered in one cluster; Proxmox itself allows fewer.
const MEMBERS_MAX: usize = 256;

/// What to do about a node's certificate that is not trusted. It works whichever kind of trust is configured.
pub const NODE_CERTIFICATE_REMEDY: &str = "append its authority to proxmox.ca_file, or run `pitlane init` again and copy the section proxmox from pitlane.yaml.new";

/// Which discovered members are trusted. By default, none.
#[derive(Debug, Clone, Default)]
pub struct DiscoveryTrust {
    /// Trusts a member that has a certificate for its node name from the authority in this file. Every member's own
    /// certificate carries its node name.
    pub ca_file: Option<PathBuf>,
    /// A member that is listed here is trusted only with one of these certificates.
    pub pins: BTreeMap<NodeName, Vec<CertificateFingerprint>>,
}

/// Turns the cluster's member list into additional endpoints.
pub(super) struct MemberDiscovery {
    https: Arc<HttpsTransport>,
    trust: DiscoveryTrust,
    /// The port of the configured members; a cluster uses the same one everywhere.
    port: u16,
    configured: Vec<String>,
    excluded: Mutex<BTreeMap<NodeName, String>>,
}

impl MemberDiscovery {
    pub(super) fn new(
        https: Arc<HttpsTransport>,
        trust: DiscoveryTrust,
        configured: &[PveEndpoint],
    ) -> MemberDiscovery {
        let port = configured.first().and_then(|endpoint| endpoint.base.parse::<http::Uri>().ok());
        MemberDiscovery {
            https,
            trust,
            port: port.map_or(8006, |uri| uri.port_u16().unwrap_or(443)),
            configured: configured.iter().map(|endpoint| endpoint.node.clone()).collect(),
            excluded: Mutex::default(),
        }
    }

    /// Updates the endpoints from the cluster's list: new members are used from the next observation on, and those that
    /// left are dropped.
    pub(super) fn update_members(&self, client: &PveClient, status: &ClusterStatusResponse) {
        if status.reported_quorum() != Some(true) {
            return;
        }
        let mut found = Vec::new();
        let mut not_asked = BTreeMap::new();
        let rows = status.member_rows().filter_map(|row| Some((row.name.as_deref()?, row.ip.as_deref())));
        for (name, ip) in rows.filter(|(name, _)| !self.configured.iter().any(|c| c == name)).take(MEMBERS_MAX) {
            match self.register_endpoint(name, ip) {
                Ok(endpoint) => found.push(endpoint),
                Err(why) => {
                    not_asked.insert(NodeName::from(name), why);
                }
            }
        }
        client.set_discovered_endpoints(found);
        *self.excluded.lock_ignoring_poison() = not_asked;
    }

    /// Registers an endpoint for this member, or returns why it cannot be used.
    fn register_endpoint(&self, name: &str, ip: Option<&str>) -> Result<PveEndpoint, String> {
        let trust = match (self.trust.pins.get(&NodeName::from(name)), &self.trust.ca_file) {
            (Some(pins), _) => TlsTrust::Pinned(pins.clone()),
            (None, Some(file)) => TlsTrust::Node(NodeTrust {
                node: name.to_owned(),
                ca_file: Some(file.clone()),
                certificate_name: None,
                remedy: NODE_CERTIFICATE_REMEDY,
            }),
            (None, None) if self.trust.pins.is_empty() => {
                return Err("its certificate cannot be verified; set proxmox.ca_file, or name it as an endpoint".into());
            }
            (None, None) => return Err("proxmox.fingerprints has no entry for it".into()),
        };
        let address: IpAddr = ip
            .and_then(|ip| ip.parse().ok())
            .ok_or_else(|| "the cluster does not report its address; name it as an endpoint".to_owned())?;
        // Use the node name as the host, so that the certificate is verified against the name that every member's own
        // certificate carries.
        let endpoint = PveEndpoint::new(name, format!("https://{name}:{}", self.port));
        let at = SocketAddr::new(address, self.port);
        self.https.add_endpoint(&endpoint, at, &trust).map_err(|why| why.to_string())?;
        Ok(endpoint)
    }

    pub(super) fn exclusion_reasons_by_member(&self) -> BTreeMap<NodeName, String> {
        self.excluded.lock_ignoring_poison().clone()
    }
}

/// Returns the node name of the member at `url`.
///
/// # Errors
/// Nothing answers there, or the response names no local node.
pub async fn fetch_node_name(url: &str, trust: &TlsTrust, token: ApiToken) -> Result<NodeName, PveError> {
    let endpoint = PveEndpoint::new("the node", url);
    let https = HttpsTransport::new([(&endpoint, trust)], PveConnectionLimits::default())?;
    let client = PveClient::new(vec![endpoint], Arc::new(https), token, PveCallLimits::default());
    let call = calls::cluster_status();
    let path = call.to_string();
    let status = client.send_call(&call, &MemberRoute::default()).await?.value;
    let local = status.member_rows().find(|row| row.local.is_some_and(|flag| flag.0));
    let name = local.and_then(|row| row.name.as_deref());
    name.map(NodeName::from).ok_or(PveError::BadResponse { call: path, what: "no node is marked as local".into() })
}

impl ProxmoxAdapter {
    /// Returns our token's privileges. Every token may read its own, so this works even if everything else is refused.
    ///
    /// # Errors
    /// No member answers, or none knows the token.
    pub async fn fetch_privileges(&self) -> Result<TokenPrivileges, PveError> {
        let answer = self.client.send_call(&calls::token_permissions(), &MemberRoute::default()).await?;
        Ok(views::build_privileges(&answer.value))
    }

    /// Lists the groups to which an account belongs. Returns `None` if they cannot be read; to a token without the
    /// privilege, Proxmox lists no account at all.
    pub async fn fetch_account_groups(&self) -> Option<Vec<String>> {
        let accounts = self.client.send_call(&calls::user_accounts(), &MemberRoute::default()).await.ok()?.value;
        if accounts.is_empty() {
            return None;
        }
        Some(accounts.into_iter().flat_map(|account| account.groups.unwrap_or_default().0).collect())
    }

    /// Returns the Proxmox release of the member that answers.
    pub async fn fetch_version(&self) -> Option<String> {
        let answer = self.client.send_call(&calls::api_version(), &MemberRoute::default()).await.ok()?;
        Some(answer.value.version.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const THREE_MEMBERS: &str = r#"[{"type":"cluster","name":"c","quorate":1,"nodes":3},
        {"type":"node","name":"pve1","online":1,"local":1,"ip":"192.0.2.11"},
        {"type":"node","name":"pve2","online":1,"ip":"192.0.2.12"},
        {"type":"node","name":"pve3","online":0}]"#;

    fn client_for_pve1() -> (PveClient, Arc<HttpsTransport>, Vec<PveEndpoint>) {
        let endpoint = PveEndpoint::new("pve1", "https://192.0.2.11:8006");
        let trust = TlsTrust::Pinned(vec!["AA".repeat(32).parse().expect("64 digits")]);
        let https = Arc::new(HttpsTransport::new([(&endpoint, &trust)], PveConnectionLimits::default()).expect("good"));
        let token = ApiToken::new("pitlane@pve!ctl", "secret");
        let client = PveClient::new(vec![endpoint.clone()], https.clone(), token, PveCallLimits::default());
        (client, https, vec![endpoint])
    }

    fn endpoint_names(client: &PveClient) -> Vec<String> {
        client.endpoints().iter().map(|e| format!("{} {}", e.node, e.base)).collect()
    }

    fn trust_with_pin_for(node: &str) -> DiscoveryTrust {
        let pins = [(NodeName::from(node), vec!["BB".repeat(32).parse().expect("64 digits")])].into();
        DiscoveryTrust { ca_file: None, pins }
    }

    #[test]
    fn trusted_members_are_used_and_the_others_are_reported() {
        let (client, https, configured) = client_for_pve1();
        let others = MemberDiscovery::new(https, trust_with_pin_for("pve2"), &configured);
        let status: ClusterStatusResponse = serde_json::from_str(THREE_MEMBERS).expect("a status");
        others.update_members(&client, &status);
        assert_eq!(endpoint_names(&client), ["pve1 https://192.0.2.11:8006", "pve2 https://pve2:8006"]);
        let excluded = others.exclusion_reasons_by_member();
        assert_eq!(excluded.keys().map(NodeName::as_str).collect::<Vec<_>>(), ["pve3"], "{excluded:?}");
        assert!(excluded[&NodeName::from("pve3")].contains("fingerprints"), "{excluded:?}");
    }

    #[test]
    fn without_trust_no_new_member_is_used() {
        let (client, https, configured) = client_for_pve1();
        let others = MemberDiscovery::new(https, DiscoveryTrust::default(), &configured);
        others.update_members(&client, &serde_json::from_str(THREE_MEMBERS).expect("a status"));
        assert_eq!(endpoint_names(&client).len(), 1);
        assert_eq!(others.exclusion_reasons_by_member().len(), 2);
    }

    #[test]
    fn a_list_without_quorum_is_ignored_and_a_member_that_left_is_dropped() {
        let (client, https, configured) = client_for_pve1();
        let others = MemberDiscovery::new(https, trust_with_pin_for("pve2"), &configured);
        let alone = THREE_MEMBERS.replace("\"quorate\":1", "\"quorate\":0");
        others.update_members(&client, &serde_json::from_str(&alone).expect("a status"));
        assert_eq!(endpoint_names(&client).len(), 1, "the list of a member that is cut off may be old");
        others.update_members(&client, &serde_json::from_str(THREE_MEMBERS).expect("a status"));
        assert_eq!(endpoint_names(&client).len(), 2);
        let left = THREE_MEMBERS.replace("pve2", "pve4");
        others.update_members(&client, &serde_json::from_str(&left).expect("a status"));
        assert_eq!(endpoint_names(&client).len(), 1);
    }
}
