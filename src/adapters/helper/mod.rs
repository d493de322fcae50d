//! Calls the root helper `pitlane-hand` on the members, over SSH with a forced command, for what Proxmox's API cannot
//! do.
//!
//! A call never goes through a node that the caller asks to avoid, because that node may be failing and its answer
//! unreliable. After one member has refused a request, no other member is asked. A member is trusted only if it reports
//! the name that is configured for its address.
//!
//! The script itself is `src/adapters/helper/pitlane-hand`; its header lists the verbs and the exit codes.

mod backups;
mod drbd;
mod links;
mod restore;
mod rounds;

use std::collections::BTreeSet;
use std::sync::Arc;

use async_trait::async_trait;
pub use backups::parse_helper_backup_list;
use futures::stream::{self, StreamExt as _};
use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::description::NodeLinks;
use pitlane_model::observed::drbd::DrbdVolume;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::observed::{GuestBackup, HelperVersion, HelperView};
use pitlane_model::on_off::OnOff;
use pitlane_model::seen::{PortError, Seen};
use pitlane_ports::{Clock, HelperPort};
pub use restore::SshRestoreScript;
use serde::Deserialize;
use tokio::time::Instant;

use crate::helper_calls::{ArmingRequest, HelperError, HelperVerb, MemberOrder, is_safe_as_argument};
pub use crate::helper_calls::{HelperConfig, HelperMember, SharedConnections};

/// The version of the script next to this file. It increases with each change that must be installed on the members.
const VERSION: u64 = 7;

/// How many members are queried in parallel when all of them are asked.
const MAX_PARALLEL_CALLS: usize = 8;

/// A client for the helpers on the members of one cluster.
pub struct SshHelper {
    config: HelperConfig,
    order: MemberOrder,
    shares_access_tests: bool,
    clock: Arc<dyn Clock>,
}

/// The fields that pitlane uses from the output of the verb `show`.
#[derive(Debug, Deserialize)]
struct HelperShowResponse {
    /// The helper's version.
    hand: u64,
    /// The name that the member reports for itself; null if it does not know it.
    node: Option<String>,
    /// Whether the member has quorum; null if it cannot determine that.
    quorate: Option<bool>,
    /// How many nodes the helper allows to be out at once. A helper that does not say allows one.
    #[serde(default = "default_nodes_max")]
    nodes_max: u32,
    #[serde(default)]
    votes_expected: Option<u32>,
    /// A helper that does not say cannot disarm HA.
    #[serde(default)]
    may_disarm_ha: bool,
}

fn default_nodes_max() -> u32 {
    1
}

impl HelperShowResponse {
    /// Parses a member's output, and checks that it reports the expected name.
    fn from_output(member: &HelperMember, stdout: &str) -> Result<Self, HelperError> {
        let garbled = |why: String| HelperError::BadResponse { member: member.node.clone(), why };
        let snapshot: Self = serde_json::from_str(stdout.trim()).map_err(|e| garbled(e.to_string()))?;
        match snapshot.node.as_deref() {
            // Check the member's name. If the configured addresses were mixed up, the call could otherwise go through
            // the node that is to be avoided.
            Some(name) if name == member.node.as_str() => Ok(snapshot),
            Some(other) => Err(garbled(format!("it calls itself {other}; are the addresses mixed up?"))),
            None => Err(garbled("it does not know its own name".to_owned())),
        }
    }
}

impl SshHelper {
    pub fn new(config: HelperConfig, clock: Arc<dyn Clock>) -> Self {
        Self { order: MemberOrder::new(&config.members), config, shares_access_tests: false, clock }
    }

    /// Tests each member over its shared connection. Choose this only if other reads keep one to every member: its
    /// regular logins then test the key.
    #[must_use]
    pub fn with_shared_access_tests(self, shares_access_tests: bool) -> Self {
        Self { shares_access_tests, ..self }
    }

    /// Runs the verb on the first reachable member, and returns that member and its stdout.
    async fn run_anywhere_returning_member_and_stdout(
        &self,
        verb: HelperVerb<'_>,
        avoided_nodes: &BTreeSet<NodeName>,
    ) -> Result<(HelperMember, String), HelperError> {
        let until = Instant::now() + self.config.total_timeout;
        let mut tried = Vec::new();
        for member in self.order.list_except(avoided_nodes) {
            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() {
                break;
            }

            // This comes first, because the caller may stop waiting for a member that hangs.
            self.order.move_to_back(&member.node);
            match self.run_on_member_capturing_stdout(&member, verb, left.min(self.config.call_timeout)).await {
                Ok(stdout) => {
                    self.order.move_to_front(&member.node);
                    return Ok((member, stdout));
                }
                Err(error) if error.is_unreachable() => tried.push(error),
                // A member whose connection broke may have queued the request, so this refusal proves nothing.
                Err(error) if matches!(verb, HelperVerb::Ha(_)) && !tried.is_empty() => {
                    tried.push(error);
                    break;
                }
                Err(error) => return Err(error),
            }
        }
        match (tried.len(), tried.pop()) {
            (1, Some(only)) => Err(only),
            (0, _) if self.config.members.is_empty() => Err(HelperError::NoMembers),
            (0, _) => Err(HelperError::NoMemberLeft("every node with the helper is excluded at the moment".into())),
            (_, last) => {
                let all: Vec<String> = tried.iter().chain(&last).map(HelperError::to_string).collect();
                Err(HelperError::NoMemberLeft(all.join("; ")))
            }
        }
    }

    async fn run_on_member_capturing_stdout(
        &self,
        member: &HelperMember,
        verb: HelperVerb<'_>,
        timeout: std::time::Duration,
    ) -> Result<String, HelperError> {
        let output = self.config.run_verb(member, verb, timeout).await?;
        match output.rc {
            0 => Ok(output.stdout),
            _ => Err(HelperError::from_output(&member.node, &verb.to_args().join(" "), &output)),
        }
    }

    async fn read_helper_status(&self, avoided_nodes: &BTreeSet<NodeName>) -> Result<HelperShowResponse, HelperError> {
        let (member, stdout) = self.run_anywhere_returning_member_and_stdout(HelperVerb::Show, avoided_nodes).await?;
        HelperShowResponse::from_output(&member, &stdout)
    }

    async fn read_version(&self, member: &HelperMember) -> Result<HelperVersion, PortError> {
        let words = HelperVerb::Show.to_args();
        let limit = self.config.call_timeout;
        let output = if self.shares_access_tests {
            self.config.run_over_shared_connection(member, &words, "", limit).await?
        } else {
            self.config.run_with_own_login(member, &words, "", limit).await?
        };
        if output.rc != 0 {
            return Err(HelperError::from_output(&member.node, words[0], &output).into());
        }

        let installed = HelperShowResponse::from_output(member, &output.stdout)?.hand;
        Ok(HelperVersion { installed, brought: VERSION })
    }

    /// Returns the installed helper version of each member, in the order of the configuration.
    pub async fn installed_versions(&self) -> Vec<(NodeName, Result<HelperVersion, PortError>)> {
        let all = self
            .config
            .members
            .iter()
            .map(|member| async move { (member.node.clone(), self.read_version(member).await) });
        let all: Vec<_> = all.collect();
        stream::iter(all).buffered(MAX_PARALLEL_CALLS).collect().await
    }
}

fn validate_name_as_argument(name: &str) -> Result<&str, HelperError> {
    if is_safe_as_argument(name) { Ok(name) } else { Err(HelperError::NotAName(name.to_owned())) }
}

#[async_trait]
impl HelperPort for SshHelper {
    async fn read_helper_status(&self, avoid: &BTreeSet<NodeName>) -> Seen<HelperView> {
        let at = self.clock.now();
        match self.read_helper_status(avoid).await {
            Ok(snapshot) => {
                let member = snapshot.node.unwrap_or_default().as_str().into();
                // A member that cannot tell whether it has quorum counts as having none.
                let quorate = snapshot.quorate == Some(true);
                let nodes_max = snapshot.nodes_max;
                let votes_expected = snapshot.votes_expected;
                let may_disarm_ha = snapshot.may_disarm_ha;
                let version = snapshot.hand.to_string();
                Seen::known(HelperView { member, version, quorate, nodes_max, votes_expected, may_disarm_ha }, at)
            }
            Err(error) => PortError::from(error).into(),
        }
    }

    async fn find_helper_failure(&self, node: &NodeName) -> Option<PortError> {
        let member = self.config.members.iter().find(|member| &member.node == node)?;
        self.read_version(member).await.err()
    }

    async fn probe_node_ssh(&self, node: &NodeName) -> Option<String> {
        let member = self.config.members.iter().find(|member| &member.node == node)?;
        let is_alive = self.config.is_server_alive(member, &HelperVerb::Show.to_args()).await;
        is_alive.then(|| format!("{} (SSH, port {})", member.address, member.port))
    }

    async fn end_backup(&self, node: &NodeName) -> Result<(), PortError> {
        let Some(member) = self.config.members.iter().find(|member| &member.node == node) else {
            return Err(PortError::NotConfigured(format!("pitlane-hand is not configured for {node}")));
        };
        let verb = HelperVerb::EndBackup(validate_name_as_argument(node.as_str())?);

        self.run_on_member_capturing_stdout(member, verb, self.config.call_timeout).await?;
        Ok(())
    }

    async fn list_backups(
        &self,
        storage: &str,
        nodes: &[NodeName],
        timeout: std::time::Duration,
    ) -> Result<Vec<GuestBackup>, PortError> {
        backups::list_backups(&self.config, storage, nodes, timeout).await
    }

    async fn read_links(&self, node: &NodeName) -> Result<NodeLinks, PortError> {
        self.read_links_of(node).await
    }

    async fn read_drbd_volumes(&self, node: &NodeName) -> Result<Vec<DrbdVolume>, PortError> {
        self.read_drbd_volumes_of(node).await
    }

    async fn read_software(&self, node: &NodeName) -> Result<NodeSoftware, PortError> {
        rounds::read_node_software(&self.config, node).await
    }

    async fn begin_job(&self, node: &NodeName, id: &str, job: &HelperJob) -> Result<(), PortError> {
        rounds::start_job(&self.config, node, id, job).await
    }

    async fn set_maintenance(&self, node: &NodeName, to: OnOff) -> Result<(), PortError> {
        let verb = HelperVerb::Maintenance(to, validate_name_as_argument(node.as_str())?);
        self.run_anywhere_returning_member_and_stdout(verb, &BTreeSet::from([node.clone()])).await?;
        Ok(())
    }

    async fn set_ha_armed(&self, to: OnOff) -> Result<(), PortError> {
        let request = if to == OnOff::On { ArmingRequest::Arm } else { ArmingRequest::Disarm };
        let queued = self.run_anywhere_returning_member_and_stdout(HelperVerb::Ha(request), &BTreeSet::new()).await;
        queued.map(drop).map_err(describe_arming_failure)
    }

    async fn disarm_ha_until_boot(&self) -> Result<(), PortError> {
        let verb = HelperVerb::Ha(ArmingRequest::DisarmUntilBoot);
        match self.run_anywhere_returning_member_and_stdout(verb, &BTreeSet::new()).await {
            // Arming at the boot is not set up. An armed HA would fence the nodes that go off last, which is worse than
            // one that waits for pitlane.
            Err(HelperError::Usage { .. }) => self.set_ha_armed(OnOff::Off).await,
            queued => queued.map(drop).map_err(describe_arming_failure),
        }
    }
}

/// `ha-manager` may fail after it has queued the request, and a refusal would say that nothing happened.
fn describe_arming_failure(error: HelperError) -> PortError {
    match error {
        HelperError::Tool { .. } => PortError::BadResponse(error.to_string()),
        error => error.into(),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_version_is_the_scripts_own() {
        let script = include_str!("pitlane-hand");
        assert!(script.contains(&format!("\nVERSION={}\n", super::VERSION)));
    }
}
