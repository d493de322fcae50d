//! `pitlane-work` on the node itself, with a key of its own. No other member can answer for it.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::Software;
use pitlane_model::round::Job;
use pitlane_model::seen::Trouble;

use super::verb::Verb;
use super::{HelperConfig, HelperError, plain};

pub async fn look(config: &HelperConfig, node: &NodeName) -> Result<Software, Trouble> {
    let garbled = |why: String| HelperError::Garbled { member: node.clone(), why };
    let printed = ask(config, node, Verb::WorkLook).await?;
    let software: Software = serde_json::from_str(&printed).map_err(|why| garbled(why.to_string()))?;
    match software.node.as_deref() {
        Some(name) if name == node.as_str() => Ok(software),
        other => Err(garbled(format!(
            "it calls itself {}; are the addresses mixed up?",
            other.unwrap_or("nothing")
        ))
        .into()),
    }
}

pub async fn begin(config: &HelperConfig, node: &NodeName, id: &str, job: &Job) -> Result<(), Trouble> {
    let verb = match job {
        Job::Upgrade { hash } => Verb::Upgrade { id: plain(id)?, hash: hex(hash)? },
        Job::Script { name, hash } => Verb::Script { id: plain(id)?, name: plain(name)?, hash: hex(hash)? },
        Job::Reboot => Verb::Reboot { id: plain(id)? },
    };
    ask(config, node, verb).await.map(drop)
}

fn hex(hash: &str) -> Result<&str, HelperError> {
    let good = hash.len() == 64 && hash.chars().all(|c| c.is_ascii_hexdigit());
    if good { Ok(hash) } else { Err(HelperError::NotAName(hash.to_owned())) }
}

async fn ask(config: &HelperConfig, node: &NodeName, verb: Verb<'_>) -> Result<String, Trouble> {
    let lacks = Trouble::NotConfigured;
    let key = config.work_key.clone().ok_or_else(|| lacks("hand.work_key is not configured".to_owned()))?;
    let member = config.members.iter().find(|member| &member.node == node);
    let member = member.ok_or_else(|| lacks(format!("hand.members lacks {node}")))?;
    let words = verb.words();
    let output = HelperConfig { key, ..config.clone() }.ask(member, &words, config.call).await?;
    if output.rc == 0 {
        return Ok(output.stdout);
    }
    Err(match HelperError::of(node, &words.join(" "), &output) {
        HelperError::NotInstalled { .. } => lacks(format!("pitlane-work is not installed on {node}")),
        HelperError::Usage { .. } => {
            lacks(format!("on {node} the forced command of hand.work_key is not this version's pitlane-work"))
        }
        other => other.into(),
    })
}
