//! Journal events: the stop and the start of the whole cluster.

use serde::{Deserialize, Serialize};

use crate::cluster_stop::{StartRank, StopOrder};
use crate::ids::{GuestId, NodeName, Person};
use crate::message::{Message, ToMessage, display_as_message, message, name_guests};
use crate::text::words::{format_count, format_list};

/// A journal event about the stop or the start of the whole cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StopEvent {
    ClusterStopNeedsSecondPerson { order: StopOrder },
    ClusterStopOrdered { order: StopOrder, guests: usize, nodes: usize },
    ClusterStopWarning { warning: String },
    HaDisarmAsked,
    HaDisarmedByOthers,
    BackupAskedToEnd { node: NodeName },
    GuestsAskedToShutDown { rank: StartRank, guests: Vec<GuestId> },
    GuestForcedOff { guest: GuestId },
    AllGuestsDown,
    NodesAskedToShutDown { nodes: Vec<NodeName> },
    AllNodesOff,
    ClusterStopInterrupted { rebooted_node: Option<NodeName> },
    NodeJoinedStop { node: NodeName },
    ClusterStopUndone,
    ClusterStartOrdered { by: Person, without: Vec<NodeName> },
    GuestsAskedToStart { rank: StartRank, guests: Vec<GuestId> },
    GuestLeftOff { guest: GuestId, why: String },
    HaArmAsked,
    ClusterStarted { left_off: Vec<GuestId> },
}

impl ToMessage for StopEvent {
    fn to_message(&self) -> Message {
        match self {
            Self::ClusterStopNeedsSecondPerson { order } => {
                message!("{} orders a stop of the whole cluster; a second person has to order the same.", order.by)
            }
            Self::ClusterStopOrdered { order, guests, nodes } => describe_order(order, *guests, *nodes),
            Self::ClusterStopWarning { warning } => message!("Warning: {warning:stored}."),
            Self::HaDisarmAsked => message!("HA is asked to disarm, so that it neither fences nodes nor moves guests."),
            Self::HaDisarmedByOthers => message!("Somebody else has disarmed HA; pitlane will not arm it."),
            Self::BackupAskedToEnd { node } => {
                message!("Ending the backup on {node}, because there is no time for it.")
            }
            Self::GuestsAskedToShutDown { rank, guests } => message!("Shutting down {} ({rank}).", name_guests(guests)),
            Self::GuestForcedOff { guest } => message!("Guest {guest} is stopped by force, because its time is over."),
            Self::AllGuestsDown => message!("All guests are down, confirmed by two polls."),
            Self::NodesAskedToShutDown { nodes } => message!("Switching off {}.", format_list(nodes)),
            Self::AllNodesOff => message!("Every node has shut down."),
            Self::ClusterStopInterrupted { rebooted_node: Some(node) } => {
                message!("The stop does not go on, because {node} has booted since it began.")
            }
            Self::ClusterStopInterrupted { rebooted_node: None } => {
                message!("The stop does not go on, because pitlane was paused or off for too long.")
            }
            Self::NodeJoinedStop { node } => message!("{node} has booted, and is stopped with the others."),
            Self::ClusterStopUndone => message!("The stop has ended, because its guests run and its flags are gone."),
            Self::ClusterStartOrdered { by, without } if without.is_empty() => message!("{by} starts the cluster."),
            Self::ClusterStartOrdered { by, without } => {
                message!("{by} starts the cluster without {}.", format_list(without))
            }
            Self::GuestsAskedToStart { rank, guests } => message!("Starting {} ({rank}).", name_guests(guests)),
            Self::GuestLeftOff { guest, why } => message!("Guest {guest} is not started: {why}."),
            Self::HaArmAsked => message!("HA is asked to arm."),
            Self::ClusterStarted { left_off } if left_off.is_empty() => {
                message!("The cluster is started. Nothing is left to undo.")
            }
            Self::ClusterStarted { left_off } => message!("The cluster is started, without {}.", name_guests(left_off)),
        }
    }
}

display_as_message!(StopEvent);

fn describe_order(order: &StopOrder, guests: usize, nodes: usize) -> Message {
    let who = match &order.second {
        Some(second) => format!("{} and {second} stop", order.by),
        None => format!("{} stops", order.by),
    };
    let power = match order.options.within {
        Some(within) => message!(" The nodes are to be off within {within}."),
        None if order.options.power_off => message!(" The nodes are switched off."),
        None => Message::new(),
    };
    message!("{who} the whole cluster: {} on {}.{power}", format_count(guests, "guest"), format_count(nodes, "node"))
}
