//! A cluster without quorum, as the member that still answers sees it.

use serde::{Deserialize, Serialize};

use super::{Concern, ConcernKind};
use crate::console_page::ConsolePage;
use crate::ids::{GuestId, NodeName};
use crate::message::message;
use crate::text::words::{format_count, format_list};
use crate::time::Time;

pub const SPLIT_BRAIN_WARNING: &str = "If a missing node is still running, both sides may start the same guest and \
                                       destroy its disks. Keep the missing nodes off until they can reach this one, \
                                       and do not change the cluster's members meanwhile. A restart of corosync \
                                       undoes the command.";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostQuorum {
    /// Since when this process has been unable to read the cluster.
    pub since: Time,
    /// The member that answers.
    pub member: NodeName,
    /// The members that it still reaches, and itself.
    pub present: Vec<NodeName>,
    pub missing: Vec<MissingNode>,
    pub votes_left: u32,
    pub votes_total: u32,
    /// The shell commands that lower the expected votes. Empty until every missing node is confirmed off.
    pub commands: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissingNode {
    pub node: NodeName,
    /// The guests that ran on it.
    pub guests: Vec<GuestId>,
    /// Their last known names, in the same order. Proxmox lists none for a missing node.
    #[serde(default)]
    pub guest_names: Vec<String>,
    /// A person has seen it off, and that confirmation still counts.
    pub is_confirmed_off: bool,
    /// It answers when it is asked itself, so it is only cut off from the others.
    pub answers: bool,
}

impl LostQuorum {
    pub fn find_missing(&self, node: &NodeName) -> Option<&MissingNode> {
        self.missing.iter().find(|missing| &missing.node == node)
    }

    /// While nothing is observed, a node that was seen off may have been switched on.
    pub fn forget_confirmations(&mut self) {
        self.commands.clear();
        self.missing.iter_mut().for_each(|missing| missing.is_confirmed_off = false);
    }

    /// A sentence such as `2 of 4 votes; 3 are needed.`
    pub fn describe_votes(&self) -> String {
        format!("{} of {} votes; {} are needed.", self.votes_left, self.votes_total, self.votes_total / 2 + 1)
    }

    /// What the banner, the status and the notification say.
    pub fn to_concern(&self) -> Concern {
        let names = format_list(self.missing.iter().map(|missing| &missing.node));
        let (cause, place) = match self.missing.len() {
            0 => (String::new(), ""),
            1 => (format!(": {names} is missing"), "the missing node"),
            _ => (format!(": {names} are missing"), "the missing nodes"),
        };
        let guests_down = self.missing.iter().map(|missing| missing.guests.len()).sum();
        let mut detail = message!("{} counts {} ", self.member, self.describe_votes());
        if guests_down > 0 {
            detail.push(format!("{} ran on {place}, and may be down. ", format_count(guests_down, "guest")));
        }
        for missing in self.missing.iter().filter(|missing| missing.answers) {
            detail.push(format!("{} still answers, so check its cluster network. ", missing.node));
        }
        detail.push("No guest can start. Nodes with HA guests reset themselves.");
        let command = self.missing.first().map(|missing| message!("[pitlane recovery {}]", missing.node));
        let concern = Concern::new(ConcernKind::LostQuorum, format!("The cluster has no quorum{cause}"), detail);
        Concern { since: Some(self.since), guests_down, ..concern }.with_link(
            "See what to do",
            ConsolePage::Overview,
            command,
        )
    }
}
