//! Weaknesses in a guest's restore plan, found before anything fails.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};

use super::RestoreTestResult;
use crate::message::Message;
use crate::record::Record;
use crate::text::words::format_count;
use crate::time::Time;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryFinding {
    pub kind: FindingKind,
    pub text: String,
    pub remedy: Message,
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
    #[serde(skip_serializing_if = "Option::is_none")]
    pub red_cause: Option<RedCause>,
}

/// The kind of finding that makes the most cards red.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedCause {
    pub kind: FindingKind,
    pub guests: usize,
}

impl RedCause {
    /// `findings` has the kinds of each red card. Of equally frequent causes, one that outlasts a maintenance wins.
    pub fn find_most_frequent(findings: impl Iterator<Item = BTreeSet<FindingKind>>) -> Option<Self> {
        let mut counts = BTreeMap::new();
        findings.flatten().filter(|kind| kind.is_red()).for_each(|kind| *counts.entry(kind).or_default() += 1);
        let causes = counts.into_iter().map(|(kind, guests)| Self { kind, guests });
        causes.max_by_key(|cause| (cause.guests, !cause.kind.depends_on_other_nodes(), Reverse(cause.kind)))
    }
}

impl fmt::Display for RedCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let guests = format_count(self.guests, "guest");
        let have = if self.guests == 1 { "has" } else { "have" };
        match self.kind {
            FindingKind::NoGoodBackup => write!(f, "{guests} {have} no good backup"),
            FindingKind::BackupUnreadable => write!(f, "{guests} {have} a backup that cannot be read"),
            FindingKind::TrialFailed => write!(f, "{guests} {have} a failed restore test"),
            FindingKind::NoBackupJob => write!(f, "{guests} {have} no working backup job"),
            FindingKind::QuorumLost => write!(f, "One more failed node would leave {guests} without quorum"),
            FindingKind::CephStops => write!(f, "One more failed node would leave {guests} without Ceph"),
            FindingKind::TooSlow => write!(f, "{guests} would take too long to recover"),
            FindingKind::TooMuchDataLoss => write!(f, "{guests} could lose too much data"),
            _ => write!(f, "{guests} may not survive the failure of a node"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::FindingKind::{NoGoodBackup, QuorumLost, RateUnknown};
    use super::*;

    #[test]
    fn the_most_frequent_red_cause_is_named_and_a_lasting_one_wins_a_tie() {
        let describe = |cards: &[&[FindingKind]]| {
            RedCause::find_most_frequent(cards.iter().map(|kinds| kinds.iter().copied().collect()))
                .map(|cause| cause.to_string())
        };
        let both = &[QuorumLost, NoGoodBackup, RateUnknown][..];
        assert_eq!(describe(&[both, both]).as_deref(), Some("2 guests have no good backup"));
        assert!(describe(&[both, &[QuorumLost]]).is_some_and(|text| text.ends_with("2 guests without quorum")));
        assert_eq!(describe(&[]), None);
    }
}
