//! What the watch remembers of a guest's network traffic.

use serde::{Deserialize, Serialize};

use crate::time::Time;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestTraffic {
    /// The start of the interval that is being measured, on the guest's present node.
    pub last: Option<TrafficReading>,
    /// On its present node.
    pub inflow: Inflow,
    /// On the node that it came from. It is `Steady` only until the first traffic after the move has been judged.
    pub before_move: Inflow,
    /// Since then it has kept sending, and has not received a byte.
    pub unanswered_since: Option<Time>,
}

/// The counters of all of a guest's interfaces. They begin at zero on each node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrafficReading {
    pub at: Time,
    pub received_bytes: u64,
    pub sent_bytes: u64,
}

/// What a guest receives. The numbers are bytes per second.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Inflow {
    /// No more than the broadcasts of its network, or nothing is known.
    #[default]
    Idle,
    /// Over its uptime or in one interval, so the traffic may have ended since.
    OnAverage(u64),
    /// In the last interval, and before it too.
    Steady(u64),
}

impl GuestTraffic {
    pub fn is_unread(&self) -> bool {
        *self == Self::default()
    }

    /// Whether its steady traffic has yet to follow it to its new node.
    pub fn is_awaited(&self) -> bool {
        matches!(self.before_move, Inflow::Steady(_))
    }
}

impl Inflow {
    pub fn bytes_per_sec(self) -> Option<u64> {
        match self {
            Self::Idle => None,
            Self::OnAverage(rate) | Self::Steady(rate) => Some(rate),
        }
    }

    #[must_use]
    pub fn to_average(self) -> Self {
        self.bytes_per_sec().map_or(Self::Idle, Self::OnAverage)
    }
}
