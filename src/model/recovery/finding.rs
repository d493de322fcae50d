//! Weaknesses in a guest's restore plan, found before anything fails.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::RestoreTestResult;
use crate::record::Record;
use crate::time::Time;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryFinding {
    pub kind: FindingKind,
    pub text: String,
    pub remedy: String,
}

/// The kinds of finding, most harmful first. Those before `BackupsUnseen` make a card red.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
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
    TooMuchDataLoss,
    BackupsUnseen,
    BackupDoubtful,
    /// The guest depends on a single other node or guest for its storage or for quorum.
    NeedsAnotherMachine,
    CopiesUnknown,
    MayNotStart,
    DiskNotBackedUp,
    FirmwareStateLocal,
    JobBoundToNode,
    RateUnknown,
    /// The last restore test restored the guest, but nothing shows that the copy booted.
    BootNotSeen,
    TestOverdue,
    /// The backup has not been read, so the guest's saved configuration stands in for its content.
    BackupContentGuessed,
    /// The guest's first restore test could not begin, or ended without a result.
    NeverTested,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CardColour {
    Red,
    Yellow,
    Green,
}

/// The number of cards of each colour, for metrics and the overview. It is stored together with the recovery info.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CardCounts {
    pub read_at: Option<Time>,
    pub cards: BTreeMap<CardColour, usize>,
    /// `None` in a record that an older release wrote.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub readiness: Option<ReadinessCounts>,
}

impl FindingKind {
    pub fn is_red(self) -> bool {
        self < Self::BackupsUnseen
    }

    /// Whether this kind of finding can appear merely because another node is out of service.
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
                | Self::TooMuchDataLoss
        )
    }

    /// Whether this kind of finding can appear merely because the copy of a restore test takes memory or space.
    pub fn depends_on_free_room(self) -> bool {
        matches!(self, Self::NoWayBack | Self::CannotStart | Self::TooSlow)
    }
}

impl CardColour {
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
    pub fn count_of(&self, colour: CardColour) -> usize {
        self.cards.get(&colour).copied().unwrap_or(0)
    }
}

impl Record for CardCounts {
    const KIND: &'static str = "card-counts";

    fn key(&self) -> String {
        Self::KIND.to_owned()
    }
}

/// The totals of all cards that the metrics report besides their colours.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReadinessCounts {
    pub over_promised_time: usize,
    pub over_promised_loss: usize,
    /// The guests by the result of their last restore test.
    pub last_tests: BTreeMap<RestoreTestResult, usize>,
    pub never_tested: usize,
    pub tests_overdue: usize,
    /// The oldest of the guests' last tests.
    pub oldest_test_at: Option<Time>,
}
