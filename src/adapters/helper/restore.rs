//! Calls `pitlane-restore`, the script that restores guests and tests backups, with its own SSH key. A job runs on the
//! node that it names, so no other node can stand in.

use async_trait::async_trait;
use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{BackupDescription, NodeRestoreJobs, RestoreJob, RestoreStep};
use pitlane_model::seen::PortError;
use pitlane_ports::RestorePort;
use serde::Deserialize;

use super::released_reports::complete_status;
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

/// The answer to `restore-features`: which optional fields a job may have.
#[derive(Deserialize)]
struct KnownJobFields {
    #[serde(default)]
    guards: bool,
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

    /// Whether the node's script knows all of this version's requests. Guard settings and `restore-describe` came
    /// together.
    ///
    /// # Errors
    /// The script does not answer, or does so under another node's name.
    pub async fn is_script_current(&self, node: &NodeName) -> Result<bool, PortError> {
        self.read_restore_jobs(node).await?;
        self.accepts_guard_settings(node).await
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
                "on {node} the forced command of hand.restore_key is not this version's pitlane-restore"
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
        let mut answer: NodeRestoreJobs = serde_json::from_str(&printed).map_err(|why| garbled(why.to_string()))?;
        if answer.node != node.as_str() {
            return Err(garbled(format!("it calls itself {}; are the addresses mixed up?", answer.node)).into());
        }
        answer.jobs.values_mut().for_each(complete_status);
        Ok(answer)
    }

    /// A script refuses a job with a field that it does not know, and that uses up the job's ID.
    async fn accepts_guard_settings(&self, node: &NodeName) -> Result<bool, PortError> {
        let printed = match self.send_request(node, &[FEATURES_VERB], "").await {
            // An older script does not know the request.
            Err(PortError::NotConfigured(_)) => return Ok(false),
            answer => answer?,
        };
        let known: KnownJobFields = serde_json::from_str(&printed)
            .map_err(|why| HelperError::BadResponse { member: node.clone(), why: why.to_string() })?;
        Ok(known.guards)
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
        let mut job = job.clone();
        if job.guards.is_some() && !self.accepts_guard_settings(&job.node).await? {
            job.guards = None;
            for step in &mut job.steps {
                if let RestoreStep::FindBackup(search) = step {
                    search.avoided.clear();
                }
            }
        }
        let input = serde_json::to_string(&job).map_err(|why| PortError::Refused(format!("job {}: {why}", job.id)))?;
        self.send_request(&job.node, &[BEGIN_VERB], &input).await.map(drop)
    }

    async fn cancel_restore_job(&self, node: &NodeName, id: &str) -> Result<(), PortError> {
        self.send_request(node, &[CANCEL_VERB, validate_name_as_argument(id)?], "").await.map(drop)
    }
}
