//! What pitlane saw of the guests that a case has moved: the pause of each move, and whether the guest lived on.

mod summary;
mod traffic;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
pub use summary::{MoveSummary, MovedGuest};
pub use traffic::{GuestTraffic, Inflow, TrafficReading};

use crate::ids::{CaseId, GuestId, NodeName, PolicyName};
use crate::observed::{GuestKind, GuestVitals};
use crate::record::Record;
use crate::time::Time;

/// It is stored beside its case, because the last guests are still watched when the case has closed. The turn writes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestWatch {
    pub case: CaseId,
    pub node: NodeName,
    pub policy: PolicyName,
    /// The name of the rolling update to which the case belongs.
    pub round: Option<String>,
    /// No move of the case has begun before this time.
    pub since: Time,
    pub is_case_open: bool,
    pub guests: BTreeMap<GuestId, WatchedGuest>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchedGuest {
    pub name: String,
    pub kind: GuestKind,
    /// The node on which it was last seen.
    pub node: NodeName,
    /// It was off before it left that node, so its next move is not recorded.
    pub was_off: bool,
    /// Oldest first.
    pub moves: Vec<ObservedMove>,
    /// Set while its last move is watched.
    pub arrival: Option<ArrivalWatch>,
    /// Its heartbeat was seen to change, on this node or just before it moved here.
    pub has_heartbeat: bool,
    /// When its status was last asked for on this node, with or without an answer.
    pub asked_at: Option<Time>,
    pub last_reading: Option<VitalsReading>,
    pub next_reading_at: Option<Time>,
    #[serde(default, skip_serializing_if = "GuestTraffic::is_unread")]
    pub traffic: GuestTraffic,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VitalsReading {
    pub at: Time,
    /// A figure that this reading lacked is that of the one before.
    pub vitals: GuestVitals,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObservedMove {
    pub from: NodeName,
    pub to: NodeName,
    pub arrived_at: Time,
    /// From the log of the migration's task: a lower bound for a VM, and for a container the time that it was off. `None`
    /// if it is unknown.
    pub pause_ms: Option<u64>,
    pub sign_of_life: SignOfLife,
}

/// What was seen of a guest after a move, from best to worst. The worst stays, also if the guest recovers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SignOfLife {
    NotObserved,
    SeenAlive,
    CutOff,
    Silent,
    Hung,
    Stopped,
}

/// The watch of one guest on the node to which it has just moved.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArrivalWatch {
    pub since: Time,
    /// Silence is counted from here: the last sign of life, or the last time at which none could be expected.
    pub quiet_since: Time,
    /// A shorter uptime means a restart. `None` until a guest that had to start was seen running.
    pub running_since: Option<Time>,
    pub stopped_since: Option<Time>,
    /// The guest seems to have stopped, and only its node's tasks tell whether a person did that.
    pub needs_tasks: bool,
    pub trouble: Option<OpenTrouble>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenTrouble {
    pub kind: GuestTrouble,
    /// The node on which it began. HA may have moved the guest since.
    pub node: NodeName,
    pub state: TroubleState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TroubleState {
    New,
    /// The open case still owes the guest, and reports and restarts it.
    LeftToCase,
    Reported,
    /// A person has decided that the work goes on.
    Accepted,
}

/// What is wrong with a guest after its move.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GuestTrouble {
    /// QEMU runs it, but its heartbeat has ended, and it neither sends nor writes.
    Silent,
    /// It runs, but the traffic that it received before its move does not reach it.
    CutOff,
    /// QEMU has stopped it, and reports this state.
    Hung(String),
    Off,
}

impl Record for GuestWatch {
    const KIND: &'static str = "guest-watch";

    fn key(&self) -> String {
        self.case.to_string()
    }

    fn owning_case(&self) -> Option<CaseId> {
        Some(self.case)
    }

    fn is_unfinished_work(&self) -> bool {
        self.is_case_open || self.guests.values().any(|guest| guest.arrival.is_some())
    }
}

impl GuestWatch {
    pub fn list_moved_guests(&self) -> Vec<MovedGuest> {
        let moved = self.guests.iter().filter(|(_, guest)| !guest.moves.is_empty());
        moved.map(|(id, guest)| MovedGuest::new(*id, guest)).collect()
    }

    /// Whether a guest needs an operator, and its case does not say so itself.
    pub fn has_reported_trouble(&self) -> bool {
        self.guests.values().filter_map(WatchedGuest::trouble).any(|trouble| trouble.state == TroubleState::Reported)
    }

    /// Whether the next turn reads the tasks of a node.
    pub fn needs_tasks(&self) -> bool {
        self.guests.values().any(WatchedGuest::needs_tasks)
    }
}

impl WatchedGuest {
    pub fn trouble(&self) -> Option<&OpenTrouble> {
        self.arrival.as_ref()?.trouble.as_ref()
    }

    pub fn needs_tasks(&self) -> bool {
        self.arrival.as_ref().is_some_and(|arrival| arrival.needs_tasks)
    }

    /// Whether it has stopped or hung since its move, and has not run since.
    pub fn is_down(&self) -> bool {
        self.trouble().is_some_and(|trouble| trouble.kind.is_down())
    }

    /// Its silence or its lack of traffic, which closes the trouble's node until it ends or a person decides.
    pub fn find_undecided_trouble(&self) -> Option<&OpenTrouble> {
        self.trouble().filter(|trouble| !trouble.kind.is_down() && trouble.state != TroubleState::Accepted)
    }

    /// Whether it was cut off on another node, and has yet to receive traffic on this one.
    pub fn has_left_cut_off_node(&self) -> bool {
        self.trouble().is_some_and(|trouble| trouble.kind == GuestTrouble::CutOff && trouble.node != self.node)
    }

    /// Whether it is watched, and nothing has been seen of it yet.
    pub fn is_unobserved(&self) -> bool {
        let is_unseen = self.moves.last().is_some_and(|last| last.sign_of_life == SignOfLife::NotObserved);
        is_unseen && self.arrival.as_ref().is_some_and(|arrival| arrival.trouble.is_none())
    }
}

impl GuestTrouble {
    pub fn is_down(&self) -> bool {
        matches!(self, Self::Hung(_) | Self::Off)
    }

    pub fn sign_of_life(&self) -> SignOfLife {
        match self {
            Self::Silent => SignOfLife::Silent,
            Self::CutOff => SignOfLife::CutOff,
            Self::Hung(_) => SignOfLife::Hung,
            Self::Off => SignOfLife::Stopped,
        }
    }

    /// The predicate of a sentence about the guest.
    pub fn describe_on(&self, node: &NodeName) -> String {
        match self {
            Self::Silent => format!("shows no sign of life on {node}"),
            Self::CutOff => format!("receives no traffic on {node}"),
            Self::Hung(state) => format!("hangs on {node} in QEMU's state {state}"),
            Self::Off => format!("is off on {node}"),
        }
    }
}
