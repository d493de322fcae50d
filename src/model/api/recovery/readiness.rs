//! Compares a guest's recovery time and data loss with what its owner was promised. The web UI, the command line, the
//! CSV export and the monthly report all use these judgements.

use serde::{Deserialize, Serialize};

use super::GuestCard;
use crate::node_state::{NodeCondition, NodeSituation};
use crate::recovery::{FindingKind, RestoreMethod};
use crate::text::words::format_list;
use crate::time::Period;

/// How much of a guest's recent data its recovery would lose.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DataLoss {
    /// The age of the backup or replica at the last reading. Zero for disks that survive; `None` if unknown.
    pub now: Option<Period>,
    /// The loss if the node failed just before the next backup or replication. `None` if their interval is unknown.
    pub worst: Option<Period>,
    /// The recovery point objective (RPO).
    pub promised: Option<Period>,
}

/// Whether a guest would be back in time if its node failed now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RecoveryOutlook {
    AsPromised,
    NothingPromised,
    Late,
    /// The time is not known, or it is that of a restore and the backups cannot be listed.
    Unknown,
    NoSureWay,
}

/// Whether a guest would lose more data than its owner accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DataLossOutlook {
    AsPromised,
    NothingPromised,
    TooMuch,
    /// A disk is in no backup or replica.
    WholeDisk,
    Unknown,
}

impl DataLoss {
    /// The largest loss that is known to be possible. The promise is compared with it.
    pub fn at_most(self) -> Option<Period> {
        self.worst.max(self.now)
    }

    pub fn exceeds_promise(self) -> bool {
        self.promised.is_some_and(|promised| self.at_most() > Some(promised))
    }
}

impl GuestCard {
    pub fn has_finding(&self, kind: FindingKind) -> bool {
        self.findings.iter().any(|finding| finding.kind == kind)
    }

    pub fn recovery_outlook(&self) -> RecoveryOutlook {
        use FindingKind::{BackupsUnseen, CannotStart, CephStops, NoWayBack, QuorumLost, TrialFailed};
        // A failed restore test casts doubt only on a recovery that needs the backup.
        let is_blocked = [NoWayBack, QuorumLost, CephStops, CannotStart].into_iter().any(|kind| self.has_finding(kind))
            || self.way_back.obstacle.is_some()
            || match self.way_back.way {
                RestoreMethod::None { .. } => true,
                RestoreMethod::Restore { .. } => self.has_finding(TrialFailed),
                _ => false,
            };
        let needs_unlisted_backup =
            matches!(self.way_back.way, RestoreMethod::Restore { .. }) && self.has_finding(BackupsUnseen);
        match (self.back_in, self.promised) {
            _ if is_blocked => RecoveryOutlook::NoSureWay,
            (None, _) => RecoveryOutlook::Unknown,
            (Some(needed), Some(promised)) if needed > promised => RecoveryOutlook::Late,
            _ if needs_unlisted_backup => RecoveryOutlook::Unknown,
            (Some(_), None) => RecoveryOutlook::NothingPromised,
            (Some(_), Some(_)) => RecoveryOutlook::AsPromised,
        }
    }

    pub fn data_loss_outlook(&self) -> DataLossOutlook {
        match self.data_loss {
            _ if !self.way_back.unrecovered_disks.is_empty() => DataLossOutlook::WholeDisk,
            DataLoss { now: None, .. } => DataLossOutlook::Unknown,
            DataLoss { promised: None, .. } => DataLossOutlook::NothingPromised,
            loss if loss.exceeds_promise() => DataLossOutlook::TooMuch,
            _ => DataLossOutlook::AsPromised,
        }
    }
}

impl RecoveryOutlook {
    /// Whether the time is known and breaks no promise.
    pub fn is_in_time(self) -> bool {
        matches!(self, Self::AsPromised | Self::NothingPromised)
    }

    /// The recovery time in words. `format_period` writes a duration.
    pub fn describe_time(self, time: Option<Period>, format_period: impl Fn(Period) -> String) -> String {
        match (self, time) {
            (Self::NoSureWay, _) => "no sure recovery".to_owned(),
            (_, None) => "not known".to_owned(),
            (Self::Unknown, Some(time)) => format!("{}, backup not seen", format_period(time)),
            (Self::Late, Some(time)) => format!("{}, late", format_period(time)),
            (_, Some(time)) => format_period(time),
        }
    }
}

impl DataLossOutlook {
    /// The largest data loss in words. `format_period` writes a duration.
    pub fn describe_loss(self, loss: DataLoss, format_period: impl Fn(Period) -> String) -> String {
        match (self, loss.at_most()) {
            (Self::WholeDisk, _) => "a whole disk".to_owned(),
            (_, None) => "not known".to_owned(),
            (_, Some(most)) if most.0.is_zero() => "none".to_owned(),
            (Self::TooMuch, Some(most)) => format!("up to {}, too much", format_period(most)),
            // Without the interval, the loss grows beyond the present one by an unknown amount.
            (_, Some(now)) if loss.worst.is_none() => format!("{} now", format_period(now)),
            (_, Some(most)) => format!("up to {}", format_period(most)),
        }
    }
}

/// Why more guests than usual may have a red recovery status; `None` if all nodes are in service.
pub fn explain_red_count(nodes: &[NodeSituation]) -> Option<String> {
    let is_out = |one: &&NodeSituation| {
        matches!(one.condition, NodeCondition::Out | NodeCondition::Failed | NodeCondition::NotSeen)
    };
    let out: Vec<_> = nodes.iter().filter(is_out).map(|one| &one.node).collect();
    // If no node is known to be in service, the cluster cannot be read, and that is no explanation.
    (!out.is_empty() && out.len() < nodes.len()).then(|| {
        format!(
            "With {} out of service, this counts the guests that are at risk if another node fails too.",
            format_list(&out)
        )
    })
}
