//! Calls `pitlane-work`, the script that updates a node, with its own SSH key. The script runs on the affected node
//! itself, so no other member can stand in.

use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::seen::PortError;
use serde::de::Error as _;
use serde_json::Value;

use super::{HelperConfig, HelperError, HelperVerb, validate_name_as_argument};

/// The model has defaults for these fields, with which an incomplete answer would say that there is nothing.
const REQUIRED_FIELDS: [&str; 2] = ["checks", "channels"];
const REQUIRED_FIELDS_OF_UPGRADE: [&str; 2] = ["security", "kept_back"];

pub(super) async fn read_node_software(config: &HelperConfig, node: &NodeName) -> Result<NodeSoftware, PortError> {
    let garbled = |why: String| HelperError::BadResponse { member: node.clone(), why };
    let printed = run_work_verb_capturing_stdout(config, node, HelperVerb::ReadSoftware).await?;
    let software = parse_software(&printed).map_err(|why| garbled(format!("{why}; run pitlane init again")))?;
    match software.node.as_deref() {
        Some(name) if name == node.as_str() => Ok(software),
        other => {
            Err(garbled(format!("it calls itself {}; are the addresses mixed up?", other.unwrap_or("nothing"))).into())
        }
    }
}

fn parse_software(printed: &str) -> serde_json::Result<NodeSoftware> {
    let answer: Value = serde_json::from_str(printed)?;
    require_fields(&answer, &REQUIRED_FIELDS)?;
    if !answer["upgrade"].is_null() {
        require_fields(&answer["upgrade"], &REQUIRED_FIELDS_OF_UPGRADE)?;
    }

    serde_json::from_str(printed)
}

fn require_fields(object: &Value, names: &[&'static str]) -> serde_json::Result<()> {
    match names.iter().find(|name| object.get(name).is_none()) {
        Some(name) => Err(serde_json::Error::missing_field(name)),
        None => Ok(()),
    }
}

pub(crate) async fn start_job(
    config: &HelperConfig,
    node: &NodeName,
    job_id: &str,
    job: &HelperJob,
) -> Result<(), PortError> {
    let verb = match job {
        HelperJob::Upgrade { hash } => {
            HelperVerb::Upgrade { id: validate_name_as_argument(job_id)?, hash: validate_hash(hash)? }
        }
        HelperJob::Script { name, hash } => HelperVerb::Script {
            id: validate_name_as_argument(job_id)?,
            name: validate_name_as_argument(name)?,
            hash: validate_hash(hash)?,
        },
        HelperJob::Refresh => HelperVerb::Refresh { id: validate_name_as_argument(job_id)? },
        HelperJob::Download => HelperVerb::Download { id: validate_name_as_argument(job_id)? },
        HelperJob::InPlace { hash } => {
            HelperVerb::InPlace { id: validate_name_as_argument(job_id)?, hash: validate_hash(hash)? }
        }
        HelperJob::Check { name, hash } => HelperVerb::Check {
            id: validate_name_as_argument(job_id)?,
            name: validate_name_as_argument(name)?,
            hash: validate_hash(hash)?,
        },
        HelperJob::Reboot => HelperVerb::Reboot { id: validate_name_as_argument(job_id)? },
    };
    run_work_verb_capturing_stdout(config, node, verb).await.map(drop)
}

fn validate_hash(hash: &str) -> Result<&str, HelperError> {
    let good = hash.len() == 64 && hash.chars().all(|c| c.is_ascii_hexdigit());
    if good { Ok(hash) } else { Err(HelperError::NotAName(hash.to_owned())) }
}

async fn run_work_verb_capturing_stdout(
    config: &HelperConfig,
    node: &NodeName,
    verb: HelperVerb<'_>,
) -> Result<String, PortError> {
    let not_configured = PortError::NotConfigured;
    let no_key = "hand.work_key is not configured; pitlane init root@NODE --update-key adds it";
    let key = config.work_key.clone().ok_or_else(|| not_configured(no_key.to_owned()))?;
    let member = config.members.iter().find(|member| &member.node == node);
    let member = member.ok_or_else(|| not_configured(format!("hand.members lacks {node}")))?;
    let output = HelperConfig { key, ..config.clone() }.run_verb(member, verb, config.call_timeout).await?;
    if output.rc == 0 {
        return Ok(output.stdout);
    }
    Err(match HelperError::from_output(node, &verb.to_args().join(" "), &output) {
        HelperError::NotInstalled { .. } => not_configured(format!("pitlane-work is not installed on {node}")),
        HelperError::Usage { .. } => not_configured(format!(
            "on {node} the forced command of hand.work_key is not this version's pitlane-work; run pitlane init again"
        )),
        other => other.into(),
    })
}
