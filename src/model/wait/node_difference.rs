//! Something that worked on a node before its repair or reboot, and does not work after it.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::reason::CaseArgument;
use crate::ids::NodeName;
use crate::message::{JoinMessages, Message, message};
use crate::text::words::format_list;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeDifference {
    pub kind: DifferenceKind,
    /// The name that `pitlane accept` takes.
    pub name: String,
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DifferenceKind {
    Virtualization,
    Processor,
    Link,
    Interface,
    NetworkSetting,
    Service,
    Storage,
    RootSpace,
    HostKey,
    /// Something that could be read before the work cannot be read after it.
    Unreadable,
}

impl NodeDifference {
    /// The name of the difference that the node's storages cannot be listed.
    pub const STORAGE_MOUNTS: &str = "storage-mounts";

    pub fn new(kind: DifferenceKind, name: impl Into<String>, text: impl Into<String>) -> Self {
        Self { kind, name: name.into(), text: text.into() }
    }

    pub fn describe_all(differences: &[Self]) -> String {
        format_list(differences.iter().map(|difference| &difference.text))
    }
}

impl DifferenceKind {
    fn remedy(self, node: &NodeName) -> Message {
        match self {
            Self::Virtualization => message!("switch virtualization on in the firmware setup"),
            Self::Processor => message!("check the firmware settings, microcode and kernel options of {node}"),
            Self::Link => message!("check the network cables of {node}"),
            Self::Interface => {
                message!("compare ip link with /etc/network/interfaces on {node}, because a card may have a new name")
            }
            Self::NetworkSetting => message!("correct the network configuration of {node} and apply it"),
            Self::Service => message!(
                "start the service on {node} (systemctl status says why it stopped, and systemctl reset-failed lifts a \
                 limit on starts)"
            ),
            Self::Storage => message!("see pvesm status on {node}"),
            Self::RootSpace => message!("free space on the root file system of {node} (see df -h /)"),
            Self::HostKey => message!("if {node} was reinstalled, run [pitlane init root@NODE] again"),
            Self::Unreadable => message!("check the token's privileges and the SSH access to {node}"),
        }
    }
}

pub(super) fn remedy_for_differences(node: &NodeName, differences: &[NodeDifference], case: CaseArgument) -> Message {
    let mut steps = Vec::new();
    // One share that hangs keeps Proxmox from listing any storage.
    if differences.iter().any(|difference| difference.name == NodeDifference::STORAGE_MOUNTS) {
        steps.push(message!("see whether pvesm status hangs on {node}"));
    }

    let kinds: BTreeSet<DifferenceKind> = differences.iter().map(|difference| difference.kind).collect();
    steps.extend(kinds.into_iter().map(|kind| kind.remedy(node)));
    if let Some((first, others)) = differences.split_first() {
        steps.push(message!("if it is intended: [pitlane accept {case} {} --reason WHY]", first.name));
        if !others.is_empty() {
            steps.push(message!("likewise {}", format_list(others.iter().map(|other| &other.name))));
        }
    }
    steps.iter().join_messages("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_unreadable_storages_are_blamed_on_a_share_that_hangs() {
        let remedy_for = |name: &str| {
            let difference = NodeDifference::new(DifferenceKind::Unreadable, name, "it cannot be read");
            remedy_for_differences(&"pve3".into(), &[difference], CaseArgument::Placeholder).to_string()
        };

        assert!(remedy_for("storage-mounts").starts_with("see whether pvesm status hangs on pve3; check the token"));
        assert!(remedy_for("cables").starts_with("check the token"));
    }
}
