//! Finds the address and port at which a node's SSH server proves the host key that the setup script has reported.

use pitlane_config::HelperMemberSettings;
use pitlane_model::text::words::format_list;

use super::reported_nodes::ReportedNode;
use super::{SILENT_REMARK, SSH_PORT, remove_duplicates};
use crate::LocalBackend;
use crate::exit::CliError;
use crate::init::config_dir::ConfigDir;

pub(super) struct SshSearch<'a> {
    pub backend: &'a dyn LocalBackend,
    pub config_dir: &'a ConfigDir,
    pub configured: &'a [HelperMemberSettings],
}

/// A node's entry in `hand.members`. A node that does not answer gets its most likely address, so that `doctor` keeps
/// naming it, and so that it works as soon as a firewall is opened.
#[derive(Clone, Debug)]
pub(crate) struct SshAddress {
    pub member: HelperMemberSettings,
    pub has_answered: bool,
    pub known_hosts_line: Option<String>,
    pub warning: Option<String>,
}

impl SshSearch<'_> {
    /// `api_host` is where the node's API has answered. Returns `None` if no address of the node is known.
    pub(super) async fn find_address(
        &self,
        node: &ReportedNode,
        api_host: Option<String>,
    ) -> Result<Option<SshAddress>, CliError> {
        let candidates = self.list_candidates(node, api_host);
        let Some(likeliest) = candidates.first() else { return Ok(None) };
        let unconfirmed = |member: &HelperMemberSettings| SshAddress {
            member: member.clone(),
            has_answered: false,
            known_hosts_line: node.host_key.as_ref().map(|key| format_known_hosts_line(member, key)),
            warning: None,
        };
        // The script has warned already that it did not reach this node.
        let Some(host_key) = &node.host_key else { return Ok(Some(unconfirmed(likeliest))) };

        for member in &candidates {
            if self.is_host_key_proven(member, host_key).await? {
                return Ok(Some(SshAddress { has_answered: true, ..unconfirmed(member) }));
            }
        }

        let tried = format_list(candidates.iter().map(|member| format!("{} port {}", member.address, member.port)));
        let warning = format!("no SSH server with the host key of {} answers directly. Tried: {tried}.", node.name);
        Ok(Some(SshAddress { warning: Some(warning), ..unconfirmed(likeliest) }))
    }

    /// The key gets a file of its own, because `known_hosts` would also accept another node at this address.
    async fn is_host_key_proven(&self, member: &HelperMemberSettings, host_key: &str) -> Result<bool, CliError> {
        let dir = self.config_dir;
        let file = format!("known_hosts.{}.trial", member.node);
        dir.write_file(&file, &format_known_hosts_line(member, host_key), false)?;

        let is_proven = self.backend.is_host_key_proven(member, &dir.path(&file), &dir.path("secrets/hand")).await;
        dir.remove_file(&file)?;
        Ok(is_proven)
    }

    fn list_candidates(&self, node: &ReportedNode, api_host: Option<String>) -> Vec<HelperMemberSettings> {
        let mut hosts = node.hosts.clone();
        hosts.sort_by_key(|host| Some(host) != api_host.as_ref());
        // One that is not among the node's own may be a reverse proxy's.
        hosts.extend(api_host);

        let mut candidates: Vec<_> = self.configured.iter().filter(|old| old.node == node.name).cloned().collect();
        for address in hosts {
            let at_port = |&port| HelperMemberSettings { node: node.name.clone(), address: address.clone(), port };
            candidates.extend(node.ssh_ports.iter().map(at_port));
        }
        remove_duplicates(candidates)
    }
}

fn format_known_hosts_line(member: &HelperMemberSettings, host_key: &str) -> String {
    match member.port {
        SSH_PORT => format!("{} {host_key}\n", member.address),
        port => format!("[{}]:{port} {host_key}\n", member.address),
    }
}

impl SshAddress {
    pub(crate) fn render_list_item(&self) -> String {
        let HelperMemberSettings { node, address, port } = &self.member;
        let port = if *port == SSH_PORT { String::new() } else { format!(", port: {port}") };
        let comment = if self.has_answered { "" } else { SILENT_REMARK };
        format!("- {{node: {node}, address: {address:?}{port}}}{comment}")
    }
}
