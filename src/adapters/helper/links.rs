//! Reads the links of a node from its own helper.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::description::NodeLinks;
use pitlane_model::seen::PortError;
use serde::Deserialize;

use super::rounds::read_node_software;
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

        match self.run_on_member_capturing_stdout(member, HelperVerb::ReadLinks, self.config.call_timeout).await {
            Ok(printed) => Ok(parse_links(node, &printed)?),
            Err(HelperError::Usage { .. }) => self.read_links_with_older_helper(node).await,
            Err(error) => Err(error.into()),
        }
    }

    /// A site with the key for rolling updates keeps the check that it had before its helpers are updated.
    async fn read_links_with_older_helper(&self, node: &NodeName) -> Result<NodeLinks, PortError> {
        if self.config.work_key.is_none() {
            let why = "its pitlane-hand is too old to read links; pitlane init root@NODE updates it";
            return Err(PortError::NotConfigured(why.to_owned()));
        }
        let software = read_node_software(&self.config, node).await?;
        Ok(NodeLinks { bridges: software.bridges, ports: software.linked_ports, ..NodeLinks::default() })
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
