//! Reads the links of a node from its own helper.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::description::NodeLinks;
use pitlane_model::seen::PortError;
use serde::Deserialize;

use super::{HelperError, HelperVerb, SshHelper};

#[derive(Deserialize)]
struct LinksResponse {
    node: String,
    #[serde(flatten)]
    links: NodeLinks,
}

impl SshHelper {
    pub(super) async fn read_links_of(&self, node: &NodeName) -> Result<NodeLinks, PortError> {
        let member = self.config.members.iter().find(|member| &member.node == node);
        let member = member.ok_or_else(|| PortError::NotConfigured(format!("hand.members lacks {node}")))?;

        let printed =
            self.run_on_member_capturing_stdout(member, HelperVerb::ReadLinks, self.config.call_timeout).await?;
        Ok(parse_links(node, &printed)?)
    }
}

fn parse_links(node: &NodeName, printed: &str) -> Result<NodeLinks, HelperError> {
    let garbled = |why: String| HelperError::BadResponse { member: node.clone(), why };
    let answer: LinksResponse = serde_json::from_str(printed).map_err(|why| garbled(why.to_string()))?;
    if answer.node != node.as_str() {
        return Err(garbled(format!("it calls itself {}; are the addresses mixed up?", answer.node)));
    }
    Ok(answer.links)
}
