//! Reasons to wait: the exit nodes of Proxmox's EVPN zones.

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, ToMessage, display_as_message, message, name_guests};
use crate::text::words::format_list;

/// A reason to wait that concerns the node through which the guests of a zone reach other networks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ExitNodeWait {
    LastExitNode {
        node: NodeName,
        zone: String,
        /// The running guests that are known to use the zone.
        guests: Vec<GuestId>,
        /// The zone's other exit nodes, which are all offline or out for maintenance.
        others_out: Vec<NodeName>,
    },
    PrimaryExitNode {
        node: NodeName,
        zone: String,
    },
}

impl ToMessage for ExitNodeWait {
    fn to_message(&self) -> Message {
        match self {
            Self::LastExitNode { node, zone, guests, others_out } => {
                let which = if others_out.is_empty() { "only" } else { "last working" };
                let users = if guests.is_empty() { Message::from("the zone's guests") } else { name_guests(guests) };
                message!(
                    "{node} is the {which} exit node of the SDN zone {zone}: while it is off, {} cannot reach other \
                     networks",
                    users
                )
            }
            Self::PrimaryExitNode { node, zone } => message!(
                "{node} is the primary exit node of the SDN zone {zone}: connections through it may break when it goes \
                 off"
            ),
        }
    }
}

display_as_message!(ExitNodeWait);

impl Reason for ExitNodeWait {
    fn remedy(&self, _case: CaseArgument) -> Message {
        match self {
            Self::LastExitNode { zone, others_out, .. } if others_out.is_empty() => {
                message!("give {zone} another exit node, and apply the SDN configuration")
            }
            Self::LastExitNode { zone, others_out, .. } => {
                message!("bring {} back, or give {zone} another exit node", format_list(others_out))
            }
            Self::PrimaryExitNode { zone, .. } => {
                message!("see that your router also reaches {zone} through another exit node, or make that one primary")
            }
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        ResolvedBy::Operator
    }

    fn key_suffix(&self) -> Option<String> {
        let (Self::LastExitNode { zone, .. } | Self::PrimaryExitNode { zone, .. }) = self;
        Some(zone.clone())
    }

    fn prevented_harm(&self) -> Option<&'static str> {
        matches!(self, Self::LastExitNode { .. })
            .then_some("guests on all nodes would have lost their route to the outside")
    }
}
