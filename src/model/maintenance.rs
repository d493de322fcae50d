//! A case as people outside see it: when, how far it is, and how much it hurts. It names no node, guest or customer.

use serde::{Deserialize, Serialize};

use super::ids::CaseId;
use super::record::Record;
use super::time::Time;

/// Written by `decide` alone, from the moment at which the work is approved.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Maintenance {
    pub case: CaseId,
    /// Oldest first. Only added to, so the place of an update is its id.
    pub earlier: Vec<Update>,
    pub latest: Update,
}

/// One change, with everything that holds from then on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Update {
    pub at: Time,
    pub change: Change,
    pub stage: Stage,
    pub begins: Time,
    /// With [`Eta::Unknown`]: the time of the next message.
    pub ends: Time,
    pub eta: Eta,
    /// The worst that happens to any guest.
    pub harm: Harm,
    /// It could not be announced, or not wait for its date.
    pub emergency: bool,
}

/// What is new in an update.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Change {
    /// It has reached its stage.
    Stage,
    /// It has another date.
    Moved,
    /// It does another harm.
    Effect,
    /// The promised end has passed.
    Late,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stage {
    Announced,
    /// It did not begin at its date, and has no new one yet.
    Postponed,
    /// Guests leave the node.
    Moving,
    /// The technician has the node.
    Working,
    /// Health checks, then the guests return.
    Checking,
    Done,
    /// Called off before it began.
    Cancelled,
}

/// What can be said about the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Eta {
    OnTime,
    /// There is a new estimate.
    Late,
    Unknown,
}

/// What the owner of a guest notices, from the least to the worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Harm {
    #[default]
    Nothing,
    /// Once on its way out, and once on its way home.
    Restart,
    /// For the time of the work.
    Off,
}

impl Maintenance {
    /// Oldest first.
    pub fn updates(&self) -> impl DoubleEndedIterator<Item = &Update> {
        self.earlier.iter().chain([&self.latest])
    }

    pub fn add(&mut self, update: Update) {
        self.earlier.push(std::mem::replace(&mut self.latest, update));
    }
}

impl Record for Maintenance {
    const KIND: &'static str = "maintenance";

    fn key(&self) -> String {
        self.case.to_string()
    }

    fn case(&self) -> Option<CaseId> {
        Some(self.case)
    }

    fn pending(&self) -> bool {
        !self.latest.stage.over()
    }
}

impl Stage {
    pub fn under_way(self) -> bool {
        matches!(self, Self::Moving | Self::Working | Self::Checking)
    }

    pub fn over(self) -> bool {
        matches!(self, Self::Done | Self::Cancelled)
    }
}
