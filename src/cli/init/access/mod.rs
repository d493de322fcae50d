//! Finds out by trying how this host reaches each node's API and SSH server. The addresses that the cluster reports
//! may be on a network that only the nodes share.

mod api;
mod reported_nodes;
mod ssh;

use std::collections::BTreeMap;

use api::{ApiSearch, FailedAttempt};
use futures::future::{join_all, try_join_all};
use pitlane_config::ClusterConfig;
use pitlane_model::message::{Message, message};
pub(super) use reported_nodes::parse_dns_domains_by_node;
use reported_nodes::{ReportedNode, ScriptReport};
pub(crate) use ssh::SshAddress;
use ssh::SshSearch;

use super::config_dir::ConfigDir;
use super::login::RootLogin;
use super::usage_error;
use crate::LocalBackend;
use crate::args::InitArgs;
use crate::discover::{DiscoveredCluster, DiscoveryError};
use crate::exit::{CliError, CliExit};
use crate::proxmox_section::{NodeEndpoint, ProxmoxSection};

pub(super) const SSH_PORT: u16 = 22;
pub(super) const CA_FILE: &str = "pve-root-ca.pem";
pub(super) const SILENT_REMARK: &str = "   # did not answer";
const TOKEN_FILE: &str = "secrets/proxmox";
const NO_NODES: &str = "the script's output names no nodes; is this node in a cluster?";

pub(super) struct ClusterAccess {
    pub cluster: DiscoveredCluster,
    pub proxmox: ProxmoxSection,
    pub ssh_addresses: Vec<SshAddress>,
    /// The existing configuration reaches the API of every node that `proxmox` does, though perhaps in another way.
    pub is_api_configured_well: bool,
    /// What did not answer.
    pub warnings: Vec<Message>,
}

/// # Errors
/// The API of no node answers, or that of `--endpoint` does not.
pub(super) async fn find_cluster_access(
    sections: &BTreeMap<String, String>,
    args: &InitArgs,
    existing: Option<&ClusterConfig>,
    config_dir: &ConfigDir,
    backend: &dyn LocalBackend,
) -> Result<ClusterAccess, DiscoveryError> {
    let report = ScriptReport { sections, login: args.member.as_deref().map(RootLogin::parse).transpose()? };
    let ca_file = config_dir.has_file(CA_FILE).then_some(CA_FILE);
    let api = ApiSearch {
        backend,
        token_file: config_dir.path(TOKEN_FILE),
        ca_file: ca_file.map(|file| config_dir.path(file)),
        configured: existing.and_then(|config| config.proxmox.as_ref()),
    };
    let ssh = SshSearch {
        backend,
        config_dir,
        configured: existing.and_then(|config| config.helper.as_ref()).map_or(&[], |helper| &helper.members),
    };

    let mut nodes = report.list_nodes();
    let first = match &args.endpoint {
        Some(url) => api.identify_endpoint(url, &report).await,
        None => api.find_any_endpoint(&nodes).await,
    };
    let first = first.map_err(explain_unreachable_cluster)?;
    let cluster = backend.discover_cluster(&api.build_connection(&first)?).await?;
    // A file for `--answer` may name a node that has left since.
    nodes.retain(|node| cluster.nodes.contains_key(&node.name));

    let given = args.endpoint.is_some().then_some(&first);
    let (endpoints, mut warnings) = find_endpoints(&api, &nodes, &first, given).await;
    let ssh_addresses = find_ssh_addresses(&ssh, &nodes, &endpoints).await?;
    warnings.extend(ssh_addresses.iter().filter_map(|address| address.warning.clone()).map(Message::from));

    let mut configured = api.configured.iter().flat_map(|proxmox| &proxmox.endpoints);
    let has_given = given.is_none_or(|given| configured.any(|endpoint| endpoint.url == given.url));
    let checks = join_all(endpoints.iter().map(|endpoint| api.is_configured_well(endpoint, &report))).await;
    let is_api_configured_well = has_given && !checks.contains(&false);

    let proxmox = ProxmoxSection { endpoints, token_file: TOKEN_FILE.into(), ca_file: ca_file.map(Into::into) };
    Ok(ClusterAccess { cluster, proxmox, ssh_addresses, is_api_configured_well, warnings })
}

/// Returns the endpoints, beginning with `first`, and a warning for each node that has none.
async fn find_endpoints(
    api: &ApiSearch<'_>,
    nodes: &[ReportedNode],
    first: &NodeEndpoint,
    given: Option<&NodeEndpoint>,
) -> (Vec<NodeEndpoint>, Vec<Message>) {
    let others: Vec<&ReportedNode> = nodes.iter().filter(|node| node.name != first.node).collect();
    let results = join_all(others.iter().map(|node| api.find_endpoint(node, given))).await;

    let mut endpoints = vec![first.clone()];
    let mut warnings = Vec::new();
    for (ReportedNode { name, .. }, result) in others.into_iter().zip(results) {
        match result {
            Ok(endpoint) => endpoints.push(endpoint),
            Err(attempts) if attempts.is_empty() => warnings.push(message!("{name} has no known address.")),
            Err(attempts) => {
                warnings.push(message!("the API of {name} cannot be reached. {}", describe_attempts(attempts)));
            }
        }
    }
    (endpoints, warnings)
}

async fn find_ssh_addresses(
    ssh: &SshSearch<'_>,
    nodes: &[ReportedNode],
    endpoints: &[NodeEndpoint],
) -> Result<Vec<SshAddress>, CliError> {
    let searches = nodes.iter().map(|node| {
        let endpoint = endpoints.iter().find(|endpoint| endpoint.node == node.name);
        ssh.find_address(node, endpoint.and_then(|endpoint| api::parse_host(&endpoint.url)))
    });
    Ok(try_join_all(searches).await?.into_iter().flatten().collect())
}

fn explain_unreachable_cluster(mut attempts: Vec<FailedAttempt>) -> DiscoveryError {
    if attempts.is_empty() {
        return usage_error(NO_NODES).into();
    }

    // Another address would not help against a wrong token or option.
    let is_about_input = |attempt: &FailedAttempt| match &attempt.error {
        DiscoveryError::NotAuthenticated(_) => true,
        DiscoveryError::Untrusted(_) => false,
        DiscoveryError::Other(error) => error.exit == CliExit::Usage,
    };
    if let Some(index) = attempts.iter().position(is_about_input) {
        return attempts.swap_remove(index).error;
    }

    let text = message!(
        "the Proxmox API cannot be reached, so no configuration is written. {}\nLet this host reach port 8006 of the nodes, \
         or name another address with --endpoint URL. Then run the command again",
        describe_attempts(attempts)
    );
    CliError::new(CliExit::Unseen, text).into()
}

fn describe_attempts(attempts: Vec<FailedAttempt>) -> Message {
    let mut text = message!("Tried:");
    for FailedAttempt { url, error } in attempts {
        text.push(message!("\n  {url}: {}", CliError::from(error).text));
    }
    text
}

/// Keeps the first of equal items, and the order.
fn remove_duplicates<T: PartialEq>(items: Vec<T>) -> Vec<T> {
    let mut unique = Vec::new();
    for item in items {
        if !unique.contains(&item) {
            unique.push(item);
        }
    }
    unique
}
