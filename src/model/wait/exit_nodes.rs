//! Reasons to wait: the exit nodes of Proxmox's EVPN zones.

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, message, name_guests};
use crate::text::words::format_list;

/// A reason to wait that concerns the node through which the guests of a zone reach other networks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum ExitNodeWait {
    #[says(describe_last_exit_node(node, zone, guests, others_out))]
    #[remedy(last_exit_node_remedy(zone, others_out))]
    #[prevents("guests on all nodes would have lost their route to the outside")]
    // Only a person knows whether guests use the zone, and whether their router has another way to it.
    #[wait(
        by = Operator,
        obstacle = if others_out.is_empty() { OfNode } else { Redundancy },
        warning = NeedsPerson,
        key = "{zone}"
    )]
    LastExitNode {
        node: NodeName,
        zone: String,
        /// The running guests that are known to use the zone.
        guests: Vec<GuestId>,
        /// The zone's other exit nodes, which are all offline or out for maintenance.
        others_out: Vec<NodeName>,
    },

    #[says("{node} is the primary exit node of the SDN zone {zone}: connections through it may break when it goes off")]
    #[remedy("see that your router also reaches {zone} through another exit node, or make that one primary")]
    // Only a person knows whether guests use the zone, and whether their router has another way to it.
    #[wait(by = Operator, obstacle = Temporary, warning = NeedsPerson, key = "{zone}")]
    PrimaryExitNode { node: NodeName, zone: String },
}

fn describe_last_exit_node(node: &NodeName, zone: &str, guests: &[GuestId], others_out: &[NodeName]) -> Message {
    let which = if others_out.is_empty() { "only" } else { "last working" };
    let users = if guests.is_empty() { Message::from("the zone's guests") } else { name_guests(guests) };
    message!(
        "{node} is the {which} exit node of the SDN zone {zone}: while it is off, {users} cannot reach other networks"
    )
}

fn last_exit_node_remedy(zone: &str, others_out: &[NodeName]) -> Message {
    if others_out.is_empty() {
        return message!("give {zone} another exit node, and apply the SDN configuration");
    }
    message!("bring {} back, or give {zone} another exit node", format_list(others_out))
}
