//! The two state machines of an outage: whether its node is online, and how far the operators have responded.

use crate::ids::Person;
use crate::time::Time;

/// Whether the node of an outage is online. Evidence that the node is off exists only while it is offline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeAvailability {
    /// Only a storage is lost, or the node is back.
    Online,
    Offline {
        since: Time,
        /// The operator who verified that the machine is off.
        seen_off_by: Option<Person>,
        /// True if the journal currently says that the node's guests are proved not to run. Each turn evaluates the
        /// proof itself again.
        proof_journaled: bool,
    },
}

impl NodeAvailability {
    /// An offline node about which nothing else is known.
    pub fn newly_offline(since: Time) -> Self {
        Self::Offline { since, seen_off_by: None, proof_journaled: false }
    }

    pub fn offline_since(&self) -> Option<Time> {
        match self {
            Self::Online => None,
            Self::Offline { since, .. } => Some(*since),
        }
    }

    pub fn power_off_confirmed_by(&self) -> Option<&Person> {
        match self {
            Self::Online => None,
            Self::Offline { seen_off_by, .. } => seen_off_by.as_ref(),
        }
    }

    /// Records an operator's confirmation that the machine is off. It has no effect on an online node.
    pub fn record_power_off_confirmation(&mut self, operator: Person) {
        if let Self::Offline { seen_off_by, .. } = self {
            *seen_off_by = Some(operator);
        }
    }

    pub fn clear_power_off_confirmation(&mut self) {
        if let Self::Offline { seen_off_by, .. } = self {
            *seen_off_by = None;
        }
    }

    /// Resets the start of the offline period to `now`, and forgets who confirmed that the machine is off. The node may
    /// have been online while pitlane was not observing it.
    pub fn restart_offline_period(&mut self, now: Time) {
        if let Self::Offline { since, seen_off_by, .. } = self {
            *since = now;
            *seen_off_by = None;
        }
    }
}

/// How far the operators have responded to an outage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OutageResponse {
    /// The outage has not lasted long enough for operators to be notified. It is dropped silently if its cause ends.
    Unreported,
    /// The operators were notified, and none has begun the recovery.
    Reported,
    /// An operator confirmed the outage. Customers are informed only after that.
    Begun { by: Person },
    /// An operator closed the outage. It is kept while its cause lasts, so that the same cause does not open a new one.
    Closed { begun_by: Option<Person> },
}

impl OutageResponse {
    /// Whether the operators know of the outage. That is so in every state except `Unreported`.
    pub fn is_reported(&self) -> bool {
        *self != Self::Unreported
    }

    pub fn is_closed(&self) -> bool {
        matches!(self, Self::Closed { .. })
    }

    /// The operator who began the recovery, even if the outage was closed since.
    pub(crate) fn begun_by(&self) -> Option<&Person> {
        match self {
            Self::Unreported | Self::Reported => None,
            Self::Begun { by } => Some(by),
            Self::Closed { begun_by } => begun_by.as_ref(),
        }
    }

    pub fn was_begun(&self) -> bool {
        self.begun_by().is_some()
    }

    /// Records that the operators were notified. A further notice about a known outage changes nothing.
    pub fn mark_reported(&mut self) {
        if *self == Self::Unreported {
            *self = Self::Reported;
        }
    }

    pub fn close(&mut self) {
        *self = Self::Closed { begun_by: self.begun_by().cloned() };
    }

    /// Returns a closed outage to the state that it had before it was closed.
    pub fn reopen(&mut self) {
        if let Self::Closed { begun_by } = self {
            *self = begun_by.take().map_or(Self::Reported, |by| Self::Begun { by });
        }
    }
}
