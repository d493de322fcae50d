//! Queries a cluster that is not configured yet, for `config discover` and `init`.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use pitlane_adapters::helper::{HelperConfig, HelperMember, SshHelper};
use pitlane_adapters::pve::{self, ApiToken, DetectedCeph, ProxmoxAdapter, ProxmoxMember, ProxmoxOptions, PveError};
use pitlane_cli::{ApiConnection, CliError, CliExit, DiscoveredCeph, DiscoveredCluster, DiscoveryError};
use pitlane_config::{HelperMemberSettings, read_secret};
use pitlane_decide::REQUIRED_PRIVILEGES;
use pitlane_model::ids::NodeName;
use pitlane_model::seen::Seen;
use pitlane_model::text::address::ensure_unambiguous_host;
use pitlane_net::format_error_chain;
use pitlane_net::http::HttpCallError;
use pitlane_ports::{Clock, HelperPort, PvePort};

use crate::service::usage_error;
use crate::service::wiring::{HELPER_CALL_TIMEOUT, SSH_PROGRAM};

/// # Errors
/// The token file or the address is invalid, or the cluster cannot be read.
pub(crate) async fn discover_cluster(
    connection: &ApiConnection,
    clock: Arc<dyn Clock>,
) -> Result<DiscoveredCluster, DiscoveryError> {
    let unseen = |why: String| CliError::new(CliExit::Unseen, why);
    let node = fetch_node_name(connection).await?;
    let token = read_api_token(&connection.token_file)?;
    let member = ProxmoxMember { node: node.clone(), url: connection.url.clone(), trust: connection.trust.clone() };
    let pve = ProxmoxAdapter::with_https(ProxmoxOptions::new(vec![member], token), clock)
        .map_err(|e| unseen(format_error_chain(&e)))?;
    let no_nodes = BTreeSet::new();
    let no_guests = BTreeSet::new();
    let (view, ceph, version) =
        tokio::join!(pve.observe_cluster(&no_nodes, &no_guests, &no_nodes), pve.detect_ceph(), pve.fetch_version(),);
    let snapshot = match view.first {
        Seen::Known { value, .. } => value,
        Seen::Unknown { why } => return Err(unseen(why.to_string()).into()),
        Seen::NotAsked => return Err(unseen("the cluster was not asked".to_owned()).into()),
    };
    let lacking = match &view.privileges {
        Seen::Known { value, .. } => REQUIRED_PRIVILEGES
            .iter()
            .filter(|(privilege, path)| !value.has_privilege(privilege, path))
            .map(|(privilege, path)| ((*privilege).to_owned(), (*path).to_owned()))
            .collect(),
        _ => Vec::new(),
    };
    let backup_storages = pve.read_cluster_layout(&no_nodes).await.ok().map(|layout| {
        let stores = layout.stores.into_iter().filter(|(_, store)| store.content.contains("backup"));
        stores.map(|(name, store)| (name, store.datastore)).collect()
    });
    Ok(DiscoveredCluster {
        name: snapshot.cluster.clone(),
        member: node,
        version,
        quorate: snapshot.quorate,
        nodes: snapshot.nodes.iter().map(|(node, row)| (node.clone(), row.address.clone())).collect(),
        guests: snapshot.guests.len(),
        guest_ids: snapshot.guests.keys().copied().collect(),
        ha_guests: matches!(view.ha, Seen::Known { .. })
            .then(|| snapshot.guests.values().filter(|guest| guest.ha).count()),
        ceph: match ceph {
            DetectedCeph::None => DiscoveredCeph::None,
            DetectedCeph::External { storages } => DiscoveredCeph::External { storages },
            DetectedCeph::Hyperconverged { osds } => DiscoveredCeph::Hyperconverged { osds },
            DetectedCeph::Unclear { why } => DiscoveredCeph::Unclear { why },
        },
        lacking,
        backup_storages,
    })
}

/// # Errors
/// The token file or the address is invalid, or no trusted node answers.
pub(crate) async fn fetch_node_name(connection: &ApiConnection) -> Result<NodeName, DiscoveryError> {
    let ApiConnection { url, token_file, trust } = connection;
    let token = read_api_token(token_file)?;
    if !url.starts_with("https://") {
        let text = format!("{url:?} is not a node's address; write for example https://192.0.2.11:8006");
        return Err(usage_error(text).into());
    }
    ensure_unambiguous_host(url).map_err(|why| usage_error(format!("--endpoint: {why}")))?;

    pve::fetch_node_name(url, trust, token).await.map_err(|error| classify_error(&error))
}

fn classify_error(error: &PveError) -> DiscoveryError {
    let unseen = |why: String| CliError::new(CliExit::Unseen, why);
    match error {
        PveError::NotAuthenticated { .. } => DiscoveryError::NotAuthenticated(unseen(format_error_chain(error))),
        PveError::Unreachable { attempts, .. } if let Some(attempt) = attempts.last() => {
            let failure = unseen(attempt.failure.to_string());
            match attempt.failure {
                HttpCallError::NoTls(_) | HttpCallError::NotPinned(_) => DiscoveryError::Untrusted(failure),
                _ => DiscoveryError::Other(failure),
            }
        }
        _ => DiscoveryError::Other(unseen(format_error_chain(error))),
    }
}

fn read_api_token(file: &Path) -> Result<ApiToken, CliError> {
    let text = read_secret(file)
        .map_err(|why| usage_error(format!("{why}; an API token is one line, USER@REALM!NAME=UUID")))?;
    let (id, secret) = text.split_once('=').filter(|(id, _)| id.contains('!')).ok_or_else(|| {
        usage_error(format!("{} holds no API token; it must be one line, USER@REALM!NAME=UUID", file.display()))
    })?;
    Ok(ApiToken::new(id, secret))
}

pub(crate) async fn is_host_key_proven(
    member: &HelperMemberSettings,
    known_hosts: &Path,
    key_file: &Path,
    clock: Arc<dyn Clock>,
) -> bool {
    let config = HelperConfig {
        ssh: SSH_PROGRAM.into(),
        key: key_file.to_owned(),
        work_key: None,
        known_hosts: known_hosts.to_owned(),
        user: "root".to_owned(),
        members: vec![HelperMember { node: member.node.clone(), address: member.address.clone(), port: member.port }],
        call_timeout: HELPER_CALL_TIMEOUT,
        total_timeout: HELPER_CALL_TIMEOUT,
        connections: None,
    };
    SshHelper::new(config, clock).probe_node_ssh(&member.node).await.is_some()
}
