//! Calls `pitlane-restore`, the script that restores guests and tests backups, with its own SSH key. A job runs on the
//! node that it names, so no other node can stand in.

use async_trait::async_trait;
use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{BackupDescription, NodeRestoreJobs, RestoreJob};
use pitlane_model::seen::PortError;
use pitlane_ports::RestorePort;

use super::{HelperConfig, HelperError, validate_name_as_argument};

const LOOK_VERB: &str = "restore-look";
const FEATURES_VERB: &str = "restore-features";
const DESCRIBE_VERB: &str = "restore-describe";
const BEGIN_VERB: &str = "restore-begin";
const CANCEL_VERB: &str = "restore-cancel";

/// Parses the guest configuration in a backup. The format is Proxmox's, so its adapter provides this.
type DescriptionParser = fn(GuestKind, &str) -> Result<BackupDescription, PortError>;

/// A client for `pitlane-restore` on the nodes of one cluster.
pub struct SshRestoreScript {
    config: HelperConfig,
    parse_description: DescriptionParser,
}

impl SshRestoreScript {
    /// `config.key` is the key whose forced command is `pitlane-restore`.
    pub fn new(config: HelperConfig, parse_description: DescriptionParser) -> Self {
        Self { config, parse_description }
    }

    /// Returns every request that pitlane can send to the script.
    pub(crate) fn list_possible_calls() -> Vec<ExternalCall> {
        let describe = |(request, effect): (String, CallEffect)| {
            let right = "the forced command of a key of its own, hand.restore_key";
            ExternalCall::new(ExternalSystem::Helper, "run", format!("pitlane-restore {request}"), effect, right)
        };
        let requests = [
            (LOOK_VERB.to_owned(), CallEffect::Read),
            (FEATURES_VERB.to_owned(), CallEffect::Read),
            (DESCRIBE_VERB.to_owned(), CallEffect::Read),
            (BEGIN_VERB.to_owned(), CallEffect::Change),
            (format!("{CANCEL_VERB} ID"), CallEffect::Change),
        ];
        requests.map(describe).into()
    }

    /// Checks that the node's script can serve a recovery. One that does not know `restore-features` reports its jobs,
    /// but refuses every job with guards, which would otherwise show only in an outage.
    ///
    /// # Errors
    /// The script does not answer, does so under another node's name, or does not know the request.
    pub async fn check_script(&self, node: &NodeName) -> Result<(), PortError> {
        self.read_restore_jobs(node).await?;
        self.send_request(node, &[FEATURES_VERB], "").await?;
        Ok(())
    }

    /// Sends one request to the node, and returns the script's output.
    async fn send_request(&self, node: &NodeName, request: &[&str], input: &str) -> Result<String, PortError> {
        let not_configured = PortError::NotConfigured;
        let member = self.config.members.iter().find(|member| &member.node == node);
        let member = member.ok_or_else(|| not_configured(format!("hand.members lacks {node}")))?;
        let limit = self.config.call_timeout;
        let output = if matches!(request, [LOOK_VERB | FEATURES_VERB | DESCRIBE_VERB]) {
            self.config.run_over_shared_connection(member, request, input, limit).await?
        } else {
            self.config.run_with_own_login(member, request, input, limit).await?
        };
        if output.rc == 0 {
            return Ok(output.stdout);
        }
        Err(match HelperError::from_output(node, &request.join(" "), &output) {
            HelperError::NotInstalled { .. } => not_configured(format!("pitlane-restore is not installed on {node}")),
            HelperError::Usage { .. } => not_configured(format!(
                "on {node} the forced command of hand.restore_key is not this version's pitlane-restore; \
                 run pitlane init again"
            )),
            other => other.into(),
        })
    }
}

#[async_trait]
impl RestorePort for SshRestoreScript {
    async fn read_restore_jobs(&self, node: &NodeName) -> Result<NodeRestoreJobs, PortError> {
        let garbled = |why: String| HelperError::BadResponse { member: node.clone(), why };
        let printed = self.send_request(node, &[LOOK_VERB], "").await?;
        let answer: NodeRestoreJobs = serde_json::from_str(&printed).map_err(|why| garbled(why.to_string()))?;
        if answer.node != node.as_str() {
            return Err(garbled(format!("it calls itself {}; are the addresses mixed up?", answer.node)).into());
        }
        Ok(answer)
    }

    async fn describe_backup(
        &self,
        node: &NodeName,
        kind: GuestKind,
        volume: &str,
    ) -> Result<BackupDescription, PortError> {
        let printed = self.send_request(node, &[DESCRIBE_VERB], volume).await?;
        (self.parse_description)(kind, &printed)
    }

    async fn begin_restore_job(&self, job: &RestoreJob) -> Result<(), PortError> {
        validate_name_as_argument(&job.id)?;
        let input = serde_json::to_string(job).map_err(|why| PortError::Refused(format!("job {}: {why}", job.id)))?;
        self.send_request(&job.node, &[BEGIN_VERB], &input).await.map(drop)
    }

    async fn cancel_restore_job(&self, node: &NodeName, id: &str) -> Result<(), PortError> {
        self.send_request(node, &[CANCEL_VERB, validate_name_as_argument(id)?], "").await.map(drop)
    }
}
