//! The cluster and its members: what can be seen, who votes, where pitlane itself runs.

use crate::ids::NodeName;

macro_rules! members {
    ([$($left:tt)*] $($before:tt)*) => { wait! { [$($left)*] $($before)*

    CannotSee { source: Source, why: UnseenReason }
        about("{}", source.stored())
        says("cannot see {source}: {why}")
        help("{}", if why.is_first_read_pending() { "wait; a slow controller takes minutes" } else { source.remedy() });
    NoQuorum { member: NodeName }
        about("{member}")
        says("{member} has no quorum; what it shows may be old")
        help("bring the missing members or the quorum device back first");
    QuorumAfter { votes_left: u32, votes_total: u32 }
        says("without the node {votes_left} of {votes_total} votes stay, which is no majority")
        help("bring the missing members or the quorum device back first");
    NoSpareQuorum { votes_left: u32, votes_total: u32 }
        says("with the node out, one more loss leaves {votes_left} of {votes_total} votes, which is no majority")
        help("know the risk, or add capacity or a member first");
    /// It is configured, its votes are expected, and it does not give them.
    QdeviceAway { votes: u32 }
        says("the quorum device is configured and not connected; {} expected of it", members::votes_are(*votes))
        help("connect it again (pvecm status, systemctl status corosync-qdevice), or remove it: pvecm qdevice remove");
    TwoNodesOnly
        says("only one other member is online; nobody can confirm what it says")
        help("bring another member online");
    NotAMember { node: NodeName }
        says("{node} is not a member of this cluster")
        help("write the name as /cluster/status spells it");
    NodeOffline { node: NodeName }
        about("{node}")
        says("{node} is offline")
        help("a node that is down cannot be drained; see to its guests with HA");
    NodeNotBack
        says("the node has to come back online")
        help("switch the node on");
    /// Removed from the cluster, or renamed, while it was out.
    NoMemberAnyMore { node: NodeName }
        says("{node} is no member of the cluster any more: removed, or installed anew under another name")
        help("join it to the cluster again as {node}; or pitlane retire CASE --reason WHY gives back what is held and closes");
    NeighbourSick { node: NodeName, class: String }
        about("{node}/{class}")
        says("{node} is sick, too ({class})")
        help("know the risk: two nodes that fail are more than most clusters carry");
    SelfUnset
        says("nobody has said where pitlane itself runs, so it may be on this node")
        help("write self: {{vmid: N}}, {{node: NAME}} or {{outside: true}} into the configuration");
    /// `command` moves it away, if it is a guest.
    SelfOnNode { node: NodeName, command: Option<String> }
        says("{}", members::itself(node, command.is_some()))
        help("{}", members::move_it_first(command.as_deref()));

    } };
}

pub(super) fn votes_are(votes: u32) -> String {
    if votes == 1 { "1 vote is".to_owned() } else { format!("{votes} votes are") }
}

pub(super) fn itself(node: &NodeName, guest: bool) -> String {
    match guest {
        true => format!("pitlane itself is a guest on {node} and would be moved in the middle of its work"),
        false => format!("pitlane itself runs on {node} and would be switched off with it"),
    }
}

pub(super) fn move_it_first(command: Option<&str>) -> String {
    match command {
        Some(command) => format!("move it first: {command}; then ask again"),
        None => "run pitlane on another node, or outside of the cluster".to_owned(),
    }
}
