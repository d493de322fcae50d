//! What is wrong with a guest's way back, before anything breaks.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::record::Record;
use crate::time::Time;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    pub kind: FindingKind,
    pub text: String,
    pub remedy: String,
}

/// The most harmful first. Those before `BackupsUnseen` make a card red.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingKind {
    NoWayBack,
    QuorumLost,
    CephStops,
    NoGoodBackup,
    BackupUnreadable,
    TrialFailed,
    NoBackupJob,
    Replication,
    DiskNotReplicated,
    HaOnLocalDisk,
    CannotStart,
    TooSlow,
    BackupsUnseen,
    BackupDoubtful,
    /// It depends on one node or guest, for its storage or for quorum.
    NeedsAnotherMachine,
    CopiesUnknown,
    MayNotStart,
    DiskNotBackedUp,
    FirmwareStateLocal,
    JobBoundToNode,
    RateUnknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Colour {
    Red,
    Yellow,
    Green,
}

/// For metrics and the overview. Written with the wills.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CardCounts {
    pub read_at: Option<Time>,
    pub cards: BTreeMap<Colour, usize>,
}

impl FindingKind {
    pub fn is_red(self) -> bool {
        self < Self::BackupsUnseen
    }

    /// It may appear only because another node is out.
    pub fn depends_on_other_nodes(self) -> bool {
        matches!(
            self,
            Self::NoWayBack
                | Self::QuorumLost
                | Self::CephStops
                | Self::Replication
                | Self::HaOnLocalDisk
                | Self::CannotStart
                | Self::TooSlow
        )
    }
}

impl Colour {
    pub const ALL: [Self; 3] = [Self::Red, Self::Yellow, Self::Green];

    pub fn name(self) -> &'static str {
        match self {
            Self::Red => "red",
            Self::Yellow => "yellow",
            Self::Green => "green",
        }
    }
}

impl CardCounts {
    pub fn of(&self, colour: Colour) -> usize {
        self.cards.get(&colour).copied().unwrap_or(0)
    }
}

impl Record for CardCounts {
    const KIND: &'static str = "card-counts";

    fn key(&self) -> String {
        Self::KIND.to_owned()
    }
}
