//! Reasons to wait: cluster members, quorum and where pitlane runs.

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use super::shared_texts::{HARM_OF_TWO_NODES_OUT, HARM_OF_UNCHECKED_DRAIN};
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, ToMessage, display_as_message, message, name_guests};
use crate::notice::ChannelName;
use crate::text::words::format_list;
use crate::time::Time;

/// A reason to wait that concerns cluster members, quorum and where pitlane runs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClusterWait {
    NoQuorum {
        member: NodeName,
    },
    #[serde(rename = "quorum-after")]
    QuorumAtRisk {
        votes_left: u32,
        votes_total: u32,
    },
    NoSpareQuorum {
        votes_left: u32,
        votes_total: u32,
    },
    /// The quorum device is configured and its votes are expected, but it casts none.
    #[serde(rename = "qdevice-away")]
    QdeviceDisconnected {
        votes: u32,
    },
    /// `corosync-qdevice` is stopped on these members, or gets no vote there although it does elsewhere.
    QdeviceClientDown {
        nodes: Vec<NodeName>,
    },
    /// The quorum device's server runs on this member, directly or in a guest.
    QuorumServerOnNode {
        node: NodeName,
        guest: Option<GuestId>,
    },
    TwoNodesOnly,
    NotAMember {
        node: NodeName,
    },
    NodeOffline {
        node: NodeName,
    },
    /// The work is reported as done, and the node may still be starting. At `until` this becomes `NodeNotBack`.
    NodeBooting {
        until: Time,
    },
    NodeNotBack,
    /// The cluster lists the node as offline, but the node itself answers.
    NodeAnswers {
        node: NodeName,
        address: String,
    },
    /// The node is offline, but may only be cut off.
    NodeNotProvedOff {
        node: NodeName,
    },
    /// The node has rejoined without a reboot, and runs guests whose configuration files are parked.
    GuestFilesNotBack {
        node: NodeName,
    },
    /// These guests were taken from the node while it was offline, and it has rejoined without a reboot.
    NodeNeverOff {
        node: NodeName,
        guests: Vec<GuestId>,
    },
    /// The node was removed from the cluster, or renamed, while it was out.
    NoMemberAnyMore {
        node: NodeName,
    },
    #[serde(rename = "neighbour-sick")]
    OtherNodeHasFault {
        node: NodeName,
        class: String,
    },
    #[serde(rename = "self-unset")]
    OwnLocationUnset,
    /// pitlane itself runs on the node. If it runs in a guest, `command` migrates that guest away.
    #[serde(rename = "self-on-node")]
    PitlaneOnNode {
        node: NodeName,
        command: Option<String>,
    },
    ChannelOnNode {
        channel: ChannelName,
        node: NodeName,
    },
}

impl ToMessage for ClusterWait {
    fn to_message(&self) -> Message {
        match self {
            Self::ChannelOnNode { channel, node } => {
                message!("the channel {channel} depends on {node} and would go down with it")
            }
            Self::NoQuorum { member } => message!("{member} has no quorum; what it shows may be old"),
            Self::QuorumAtRisk { votes_left, votes_total } => {
                message!(
                    "without the node, the cluster would lose its quorum ({votes_left} of {votes_total} votes stay)"
                )
            }
            Self::NoSpareQuorum { votes_left, votes_total } => message!(
                "with the node out, one more loss leaves {votes_left} of {votes_total} votes, which is no majority"
            ),
            Self::QdeviceDisconnected { votes } => message!(
                "the quorum device is configured and not connected; {} expected of it",
                format_votes_with_is_or_are(*votes)
            ),
            Self::QdeviceClientDown { nodes } => message!(
                "corosync-qdevice is stopped or not connected on {}, so the quorum device's vote is missing there",
                format_list(nodes)
            ),
            Self::QuorumServerOnNode { node, guest: Some(guest) } => {
                message!("the quorum device's server is guest {guest} on {node}, so its vote goes with that node")
            }
            Self::QuorumServerOnNode { node, guest: None } => {
                message!("the quorum device's server runs on {node}, so its vote goes with that node")
            }
            Self::TwoNodesOnly => {
                message!("only one other node is online; there is no second source to confirm what it reports")
            }
            Self::NotAMember { node } => message!("{node} is not a member of this cluster"),
            Self::NodeOffline { node } => message!("{node} is offline"),
            Self::NodeAnswers { node, address } => message!("{node} is not off: it answers at {address}"),
            Self::NodeNeverOff { node, guests } => {
                message!("the uptime of {node} shows that it was never off, so {} may run twice", name_guests(guests))
            }
            Self::NodeNotProvedOff { node } => message!("there is no evidence that {node} is off"),
            Self::GuestFilesNotBack { node } => {
                message!("{node} was never off, and its guests' files are not back yet")
            }
            Self::NodeBooting { until } => message!("the node is not online yet; it has until {until} to boot"),
            Self::NodeNotBack => message!("the node has to come back online"),
            Self::NoMemberAnyMore { node } => {
                message!("{node} is no longer a cluster member: removed, or reinstalled under another name")
            }
            Self::OtherNodeHasFault { node, class } => message!("{node} has a fault, too ({class})"),
            Self::OwnLocationUnset => {
                message!("the configuration does not say where pitlane itself runs, so it may be on this node")
            }
            Self::PitlaneOnNode { node, command } => describe_risk_of_draining_own_node(node, command.is_some()).into(),
        }
    }
}

display_as_message!(ClusterWait);

impl Reason for ClusterWait {
    fn remedy(&self, case: CaseArgument) -> Message {
        match self {
            Self::ChannelOnNode { .. } => message!("add a page channel that does not run on this cluster"),
            // No vote is missing: a majority of two is both.
            Self::QuorumAtRisk { votes_total: ..=2, .. } => {
                message!(
                    "add a quorum device (pvecm qdevice setup) or a node; if there is a device, start corosync-qdevice"
                )
            }
            Self::NoQuorum { .. } | Self::QuorumAtRisk { .. } | Self::NoSpareQuorum { .. } => {
                message!("bring the missing nodes or the quorum device back first")
            }
            Self::QdeviceClientDown { nodes } => message!(
                "on {}: [$ systemctl restart corosync-qdevice], and enable it; then see pvecm status",
                format_list(nodes)
            ),
            Self::QuorumServerOnNode { .. } => message!("run corosync-qnetd on a machine outside the cluster"),
            Self::QdeviceDisconnected { .. } => {
                message!(
                    "connect it again (pvecm status, systemctl status corosync-qdevice), or remove it: pvecm qdevice \
                 remove"
                )
            }
            Self::TwoNodesOnly => message!("bring another node online"),
            Self::NotAMember { .. } => message!("write the name as /cluster/status spells it"),
            Self::NodeOffline { node } => {
                message!("a node that is down cannot be drained; see [pitlane recovery {node}]")
            }
            Self::NodeAnswers { node, .. } => message!("switch {node} off, or repair its cluster network"),
            Self::NodeNeverOff { node, .. } => message!(
                "reboot {node} at once, then check the disks of these guests; until the reboot, HA can still move its \
                 own guests there"
            ),
            Self::NodeNotProvedOff { node } => {
                message!("switch {node} off, and confirm that: [pitlane recovery off {node} --serial SERIAL]")
            }
            Self::GuestFilesNotBack { node } => {
                message!("do not reboot it; [pitlane recovery {node}] shows what is left")
            }
            Self::NodeBooting { .. } => message!("switch the node on, if it is still off"),
            Self::NodeNotBack => message!("switch the node on"),
            Self::NoMemberAnyMore { node } => message!(
                "join it to the cluster again as {node}; or [pitlane cancel {case} --gone] undoes pitlane's \
                 changes and closes the case"
            ),
            Self::OtherNodeHasFault { .. } => {
                message!("repair the more urgent fault first: most clusters cannot absorb the loss of two nodes")
            }
            Self::OwnLocationUnset => {
                message!("write self: {{vmid: N}}, {{node: NAME}} or {{outside: true}} into the configuration")
            }
            Self::PitlaneOnNode { command, .. } => pitlane_on_node_remedy(command.as_deref()),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::NodeBooting { .. } => ResolvedBy::Time,
            Self::ChannelOnNode { .. }
            | Self::NoQuorum { .. }
            | Self::QuorumAtRisk { .. }
            | Self::NoSpareQuorum { .. }
            | Self::QdeviceDisconnected { .. }
            | Self::QdeviceClientDown { .. }
            | Self::QuorumServerOnNode { .. }
            | Self::TwoNodesOnly
            | Self::NotAMember { .. }
            | Self::NodeOffline { .. }
            | Self::NodeNotBack
            | Self::NodeAnswers { .. }
            | Self::NodeNotProvedOff { .. }
            | Self::GuestFilesNotBack { .. }
            | Self::NodeNeverOff { .. }
            | Self::NoMemberAnyMore { .. }
            | Self::OtherNodeHasFault { .. }
            | Self::OwnLocationUnset
            | Self::PitlaneOnNode { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::ChannelOnNode { channel, .. } => Some(channel.to_string()),
            Self::NodeOffline { node }
            | Self::NodeAnswers { node, .. }
            | Self::NodeNotProvedOff { node }
            | Self::GuestFilesNotBack { node }
            | Self::NodeNeverOff { node, .. } => Some(node.to_string()),
            Self::NoQuorum { member } => Some(member.to_string()),
            Self::OtherNodeHasFault { node, class } => Some(format!("{node}/{class}")),
            Self::QuorumAtRisk { .. }
            | Self::NoSpareQuorum { .. }
            | Self::QdeviceDisconnected { .. }
            | Self::QdeviceClientDown { .. }
            | Self::QuorumServerOnNode { .. }
            | Self::TwoNodesOnly
            | Self::NotAMember { .. }
            | Self::NodeBooting { .. }
            | Self::NodeNotBack
            | Self::NoMemberAnyMore { .. }
            | Self::OwnLocationUnset
            | Self::PitlaneOnNode { .. } => None,
        }
    }

    fn prevented_harm(&self) -> Option<&'static str> {
        Some(match self {
            Self::NoQuorum { .. } => HARM_OF_UNCHECKED_DRAIN,
            Self::QuorumAtRisk { .. } | Self::TwoNodesOnly => {
                "the others would have lost their majority: HA would have fenced them, \
                 and every guest would have stopped"
            }
            Self::NoSpareQuorum { .. } => HARM_OF_TWO_NODES_OUT,
            Self::ChannelOnNode { .. } => "no notification could have been delivered while the node was out",
            _ => return None,
        })
    }
}

fn format_votes_with_is_or_are(votes: u32) -> String {
    if votes == 1 { "1 vote is".to_owned() } else { format!("{votes} votes are") }
}

fn describe_risk_of_draining_own_node(node: &NodeName, is_pitlane_a_guest: bool) -> String {
    if is_pitlane_a_guest {
        format!("pitlane itself is a guest on {node} and cannot leave it by live migration")
    } else {
        format!("pitlane itself runs on {node}, so nothing watches the cluster or the time limit while it is off")
    }
}

fn pitlane_on_node_remedy(migrate_command: Option<&str>) -> Message {
    match migrate_command {
        Some(migrate_command) => message!("move it first: [$ {migrate_command}]; then ask again"),
        None => message!("watch the cluster yourself meanwhile; leave the node out of rolling updates"),
    }
}
