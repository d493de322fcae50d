//! Finds the URL at which a node's API answers, and the way to trust its certificate that lasts longest.

use std::path::PathBuf;

use futures::StreamExt as _;
use futures::stream::FuturesOrdered;
use pitlane_config::ProxmoxSettings;
use pitlane_model::ids::NodeName;
use pitlane_model::text::address::parse_ip;
use pitlane_net::tls::{NodeTrust, TlsTrust};

use super::remove_duplicates;
use super::reported_nodes::{ReportedNode, ScriptReport};
use crate::LocalBackend;
use crate::discover::{ApiConnection, DiscoveryError};
use crate::exit::{CliError, CliExit};
use crate::init::usage_error;
use crate::proxmox_section::{API_PORT, NodeEndpoint, format_api_url};

/// It names no key, because there may be no configuration yet.
const UNTRUSTED_REMEDY: &str = "use the name in it, and add its authority to those that this host trusts";

pub(super) struct ApiSearch<'a> {
    pub backend: &'a dyn LocalBackend,
    pub token_file: PathBuf,
    pub ca_file: Option<PathBuf>,
    pub configured: Option<&'a ProxmoxSettings>,
}

pub(super) struct FailedAttempt {
    pub url: String,
    pub error: DiscoveryError,
}

type SearchResult = Result<NodeEndpoint, Vec<FailedAttempt>>;

#[derive(Clone, Copy, PartialEq, Eq)]
enum UrlOrigin {
    Operator,
    /// A node's domain may belong to a stranger, whose public certificate must not be enough to get the token.
    Script,
}

impl ApiSearch<'_> {
    /// Returns the endpoint of the first node that has one.
    pub(super) async fn find_any_endpoint(&self, nodes: &[ReportedNode]) -> SearchResult {
        let mut searches: FuturesOrdered<_> = nodes.iter().map(|node| self.find_endpoint(node, None)).collect();
        let mut failures = Vec::new();
        while let Some(result) = searches.next().await {
            match result {
                Ok(endpoint) => return Ok(endpoint),
                Err(attempts) => failures.extend(attempts),
            }
        }
        Err(failures)
    }

    /// Finds out which node answers at the URL of `--endpoint`.
    pub(super) async fn identify_endpoint(&self, url: &str, report: &ScriptReport<'_>) -> SearchResult {
        let search = async {
            let nodes = report.list_nodes();
            let candidates = nodes.iter().flat_map(|node| list_ways_to_trust(node, url, UrlOrigin::Operator));
            let (_, name) = self.connect_with_first_trusted(candidates.collect()).await?;
            self.try_url(&report.describe_node(name.as_str()), url, UrlOrigin::Operator).await
        };
        search.await.map_err(|error| vec![FailedAttempt { url: url.to_owned(), error }])
    }

    /// Tries the configured URL, then the node's own port, then the way by which the node of `example` is reached.
    pub(super) async fn find_endpoint(&self, node: &ReportedNode, example: Option<&NodeEndpoint>) -> SearchResult {
        let mut configured = self.configured.iter().flat_map(|proxmox| &proxmox.endpoints);
        let configured = configured.find(|endpoint| endpoint.node == node.name).map(|endpoint| endpoint.url.clone());
        let analogous = example.and_then(|example| replace_node_in_url(example, &node.name));

        let mut urls: Vec<String> = configured.iter().cloned().collect();
        urls.extend(node.hosts.iter().map(|host| format_api_url(host, API_PORT)));
        urls.extend(node.certificate_url.iter().chain(&analogous).cloned());
        if let Some(port) = example.and_then(|example| parse_port(&example.url)) {
            urls.extend(node.hosts.iter().map(|host| format_api_url(host, port)));
        }

        let mut failures = Vec::new();
        for url in remove_duplicates(urls) {
            let is_operators = configured.iter().chain(&analogous).any(|known| *known == url);
            let origin = if is_operators { UrlOrigin::Operator } else { UrlOrigin::Script };
            match self.try_url(node, &url, origin).await {
                Ok(endpoint) => return Ok(endpoint),
                Err(error) => failures.push(FailedAttempt { url, error }),
            }
        }
        Err(failures)
    }

    async fn try_url(&self, node: &ReportedNode, url: &str, origin: UrlOrigin) -> Result<NodeEndpoint, DiscoveryError> {
        let (endpoint, answering) = self.connect_with_first_trusted(list_ways_to_trust(node, url, origin)).await?;
        if answering != node.name {
            let text = format!("{answering} answers there, and not {}", node.name);
            return Err(CliError::new(CliExit::Unseen, text).into());
        }

        // With its full name, the node stays trusted when it gets an ACME certificate.
        let certificate_name = endpoint.certificate_name.or_else(|| node.full_name.clone());
        Ok(NodeEndpoint { certificate_name, ..endpoint })
    }

    /// Returns the first of the candidates for one URL that trusts the server, and the node that answered.
    async fn connect_with_first_trusted(
        &self,
        candidates: Vec<NodeEndpoint>,
    ) -> Result<(NodeEndpoint, NodeName), DiscoveryError> {
        let mut first_rejection = None;
        for candidate in candidates {
            match self.backend.fetch_node_name(&self.build_connection(&candidate)?).await {
                Err(error @ DiscoveryError::Untrusted(_)) => first_rejection = first_rejection.or(Some(error)),
                answer => return Ok((candidate, answer?)),
            }
        }
        Err(first_rejection.unwrap_or_else(|| usage_error(super::NO_NODES).into()))
    }

    pub(super) fn build_connection(&self, endpoint: &NodeEndpoint) -> Result<ApiConnection, CliError> {
        self.build_connection_trusting(endpoint, self.ca_file.clone(), endpoint.fingerprint.as_slice())
    }

    fn build_connection_trusting(
        &self,
        endpoint: &NodeEndpoint,
        ca_file: Option<PathBuf>,
        pins: &[String],
    ) -> Result<ApiConnection, CliError> {
        let trust = if pins.is_empty() {
            let certificate_name = endpoint.certificate_name.clone();
            TlsTrust::Node(NodeTrust {
                node: endpoint.node.to_string(),
                ca_file,
                certificate_name,
                remedy: UNTRUSTED_REMEDY,
            })
        } else {
            TlsTrust::from_config(None, pins).map_err(|why| usage_error(why.to_string()))?
        };
        Ok(ApiConnection { url: endpoint.url.clone(), token_file: self.token_file.clone(), trust })
    }

    /// Whether the existing configuration reaches the node of `found`, and without a needless pin.
    pub(super) async fn is_configured_well(&self, found: &NodeEndpoint, report: &ScriptReport<'_>) -> bool {
        let Some(proxmox) = self.configured else { return false };
        let pins = proxmox.fingerprints.get(&found.node).map_or(&[][..], Vec::as_slice);
        if !pins.is_empty() && found.fingerprint.is_none() {
            return false;
        }

        let node = report.describe_node(found.node.as_str());
        let Some(endpoint) = find_endpoint_in_use(proxmox, &node) else { return false };
        let Ok(connection) = self.build_connection_trusting(&endpoint, proxmox.ca_file.clone(), pins) else {
            return false;
        };
        self.backend.fetch_node_name(&connection).await.is_ok_and(|name| name == found.node)
    }
}

/// The node's configured endpoint, or the one that the service discovers. A single endpoint is not enough for that: it
/// may be down when the service starts.
fn find_endpoint_in_use(proxmox: &ProxmoxSettings, node: &ReportedNode) -> Option<NodeEndpoint> {
    if let Some(listed) = proxmox.endpoints.iter().find(|endpoint| endpoint.node == node.name) {
        let certificate_name = listed.certificate_name.clone();
        return Some(NodeEndpoint { certificate_name, ..NodeEndpoint::new(&node.name, &listed.url) });
    }

    let [first, _, ..] = proxmox.endpoints.as_slice() else { return None };
    let is_verifiable = proxmox.ca_file.is_some() || proxmox.fingerprints.contains_key(&node.name);
    let url = format_api_url(node.cluster_address.as_ref()?, parse_port(&first.url)?);
    is_verifiable.then(|| NodeEndpoint::new(&node.name, &url))
}

/// A pin comes last, because it ends when the certificate is renewed.
fn list_ways_to_trust(node: &ReportedNode, url: &str, origin: UrlOrigin) -> Vec<NodeEndpoint> {
    let own_name = node.certificate_url.as_deref().and_then(parse_host);
    let names = match parse_host(url) {
        Some(host) if parse_ip(&host).is_some() => vec![own_name.clone(), Some(host)],
        Some(host) if origin == UrlOrigin::Operator => vec![Some(host), own_name.clone()],
        _ => vec![own_name.clone()],
    };

    let named = |certificate_name| NodeEndpoint { certificate_name, ..NodeEndpoint::new(&node.name, url) };
    let mut ways: Vec<NodeEndpoint> = names.into_iter().map(named).collect();
    ways.push(NodeEndpoint { fingerprint: node.fingerprint.clone(), ..named(own_name) });
    remove_duplicates(ways)
}

/// Makes `https://pve2.example.org` of pve1's `https://pve1.example.org`.
fn replace_node_in_url(example: &NodeEndpoint, node: &NodeName) -> Option<String> {
    let rest = example.url.strip_prefix(&format!("https://{}.", example.node))?;
    Some(format!("https://{node}.{rest}"))
}

/// Returns `None` unless a certificate can be verified for the host.
pub(super) fn parse_host(url: &str) -> Option<String> {
    let host = url.parse::<http::Uri>().ok()?.host()?.trim_matches(['[', ']', '.']).to_ascii_lowercase();
    (pitlane_config::is_dns_name(&host) || parse_ip(&host).is_some()).then_some(host)
}

fn parse_port(url: &str) -> Option<u16> {
    Some(url.parse::<http::Uri>().ok()?.port_u16().unwrap_or(443))
}
