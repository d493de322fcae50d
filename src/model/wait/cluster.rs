//! Reasons to wait: cluster members, quorum and where pitlane runs.

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use super::shared_texts::{HARM_OF_TWO_NODES_OUT, HARM_OF_UNCHECKED_DRAIN};
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, message, name_guests};
use crate::notice::ChannelName;
use crate::text::words::format_list;
use crate::time::Time;

/// A reason to wait that concerns cluster members, quorum and where pitlane runs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum ClusterWait {
    #[says("{member} has no quorum; what it shows may be old")]
    #[remedy(BRING_VOTES_BACK)]
    #[prevents(HARM_OF_UNCHECKED_DRAIN)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{member}")]
    NoQuorum { member: NodeName },

    #[serde(rename = "quorum-after")]
    #[says("without the node, the cluster would lose its quorum ({votes_left} of {votes_total} votes stay)")]
    #[remedy(quorum_remedy(*votes_total))]
    #[prevents(HARM_OF_LOST_QUORUM)]
    #[wait(by = Operator, obstacle = Redundancy, warning = MustEndFirst)]
    QuorumAtRisk { votes_left: u32, votes_total: u32 },

    #[says("with the node out, one more loss leaves {votes_left} of {votes_total} votes, which is no majority")]
    #[remedy(BRING_VOTES_BACK)]
    #[prevents(HARM_OF_TWO_NODES_OUT)]
    // It only warns if the votes that are really left are a majority, as with two of three nodes.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless)]
    NoSpareQuorum { votes_left: u32, votes_total: u32 },

    /// The quorum device is configured and its votes are expected, but it casts none.
    #[serde(rename = "qdevice-away")]
    #[says("the quorum device is configured and not connected; {} expected of it", format_votes_with_is_or_are(*votes))]
    #[remedy("connect it again (pvecm status, systemctl status corosync-qdevice), or remove it: pvecm qdevice remove")]
    // It only warns if the votes that are really left are a majority, as with two of three nodes.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless)]
    QdeviceDisconnected { votes: u32 },

    /// `corosync-qdevice` is stopped on these members, or gets no vote there although it does elsewhere.
    #[says(
        "corosync-qdevice is stopped or not connected on {}, so the quorum device's vote is missing there",
        format_list(nodes)
    )]
    #[remedy("on {}: [$ systemctl restart corosync-qdevice], and enable it; then see pvecm status", format_list(nodes))]
    // It only warns if the votes that are really left are a majority, as with two of three nodes.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless)]
    QdeviceClientDown { nodes: Vec<NodeName> },

    /// The quorum device's server runs on this member, directly or in a guest.
    #[says(describe_quorum_server(node, *guest))]
    #[remedy("run corosync-qnetd on a machine outside the cluster")]
    // It only warns if the votes that are really left are a majority, as with two of three nodes.
    #[wait(by = Operator, obstacle = OfNode, warning = Harmless)]
    QuorumServerOnNode { node: NodeName, guest: Option<GuestId> },

    #[says("only one other node is online; there is no second source to confirm what it reports")]
    #[remedy("bring another node online")]
    #[prevents(HARM_OF_LOST_QUORUM)]
    // It only warns if the votes that are really left are a majority, as with two of three nodes.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless)]
    TwoNodesOnly,

    #[says("{node} is not a member of this cluster")]
    #[remedy("write the name as /cluster/status spells it")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NotAMember { node: NodeName },

    #[says("{node} is offline")]
    #[remedy("a node that is down cannot be drained; see [pitlane recovery {node}]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{node}")]
    NodeOffline { node: NodeName },

    /// The work is reported as done, and the node may still be starting. At `until` this becomes `NodeNotBack`.
    #[says("the node is not online yet; it has until {until} to boot")]
    #[remedy("switch the node on, if it is still off")]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst)]
    NodeBooting { until: Time },

    #[says("the node has to come back online")]
    #[remedy("switch the node on")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NodeNotBack,

    /// The cluster lists the node as offline, but the node itself answers.
    #[says("{node} is not off: it answers at {address}")]
    #[remedy("switch {node} off, or repair its cluster network")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{node}")]
    NodeAnswers { node: NodeName, address: String },

    /// The node is offline, but may only be cut off.
    #[says("there is no evidence that {node} is off")]
    #[remedy("switch {node} off, and confirm that: [pitlane recovery off {node} --serial SERIAL]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{node}")]
    NodeNotProvedOff { node: NodeName },

    /// The node has rejoined without a reboot, and runs guests whose configuration files are parked.
    #[says("{node} was never off, and its guests' files are not back yet")]
    #[remedy("do not reboot it; [pitlane recovery {node}] shows what is left")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{node}")]
    GuestFilesNotBack { node: NodeName },

    /// These guests were taken from the node while it was offline, and it has rejoined without a reboot.
    #[says("the uptime of {node} shows that it was never off, so {} may run twice", name_guests(guests))]
    #[remedy(
        "reboot {node} at once, then check the disks of these guests; until the reboot, HA can still move its own \
         guests there"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{node}")]
    NodeNeverOff { node: NodeName, guests: Vec<GuestId> },

    /// The node was removed from the cluster, or renamed, while it was out.
    #[says("{node} is no longer a cluster member: removed, or reinstalled under another name")]
    #[remedy(
        "join it to the cluster again as {node}; or [pitlane cancel {case} --gone] undoes pitlane's changes and closes \
         the case"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NoMemberAnyMore { node: NodeName },

    #[serde(rename = "neighbour-sick")]
    #[says("{node} has a fault, too ({class})")]
    #[remedy("repair the more urgent fault first: most clusters cannot absorb the loss of two nodes")]
    // What the fault means for a guest is judged with that guest's target.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{node}/{class}")]
    OtherNodeHasFault { node: NodeName, class: String },

    #[serde(rename = "self-unset")]
    #[says("the configuration does not say where pitlane itself runs, so it may be on this node")]
    #[remedy("write self: {{vmid: N}}, {{node: NAME}} or {{outside: true}} into the configuration")]
    // pitlane may go off with the node, and nothing would finish the work.
    #[wait(by = Operator, obstacle = OfSetup, warning = NeedsPerson)]
    OwnLocationUnset,

    /// pitlane itself runs on the node. If it runs in a guest, `command` migrates that guest away.
    #[serde(rename = "self-on-node")]
    #[says(describe_risk_of_draining_own_node(node, command.is_some()))]
    #[remedy(pitlane_on_node_remedy(command.as_deref()))]
    // pitlane may go off with the node, and nothing would finish the work.
    #[wait(by = Operator, obstacle = if command.is_some() { OfNode } else { Temporary }, warning = NeedsPerson)]
    PitlaneOnNode { node: NodeName, command: Option<String> },

    #[says("the channel {channel} depends on {node} and would go down with it")]
    #[remedy("add a page channel that does not run on this cluster")]
    #[prevents("no notification could have been delivered while the node was out")]
    // It only warns if another channel delivers the pages.
    #[wait(by = Operator, obstacle = OfNode, warning = Harmless, key = "{channel}")]
    ChannelOnNode { channel: ChannelName, node: NodeName },
}

const HARM_OF_LOST_QUORUM: &str =
    "the others would have lost their majority: HA would have fenced them, and every guest would have stopped";

const BRING_VOTES_BACK: &str = "bring the missing nodes or the quorum device back first";

fn quorum_remedy(votes_total: u32) -> &'static str {
    match votes_total {
        // No vote is missing: a majority of two is both.
        ..=2 => "add a quorum device (pvecm qdevice setup) or a node; if there is a device, start corosync-qdevice",
        _ => BRING_VOTES_BACK,
    }
}

fn describe_quorum_server(node: &NodeName, guest: Option<GuestId>) -> Message {
    match guest {
        Some(guest) => {
            message!("the quorum device's server is guest {guest} on {node}, so its vote goes with that node")
        }
        None => message!("the quorum device's server runs on {node}, so its vote goes with that node"),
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
