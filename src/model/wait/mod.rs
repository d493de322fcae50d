//! The reasons why something does not continue. A [`Wait`] becomes the status line, the journal entry, the metric label
//! and a test's expectation.
//!
//! To add a reason, add a variant in the file of its subject. The compiler then asks for the attributes that
//! [`reason`] describes, and a test asks for a line in `tests/data/waits.txt`. The stored name, which is also the metric
//! label, is the variant's name in kebab-case, unless `serde(rename)` gives another.

mod access;
mod alarms;
mod approvals;
mod backups;
mod budgets;
mod ceph;
mod checks;
mod cluster;
mod cluster_stop;
mod customers;
mod disk_steps;
mod disks;
mod down_cause;
mod drain;
mod exit_nodes;
mod flags;
mod guests;
mod ha;
mod maintenance;
mod node_difference;
mod node_out_cause;
mod obstacle_kind;
mod other_maintenance;
mod own_check;
mod parts;
mod precedent;
mod reason;
mod repair;
mod resolved_by;
mod round_reason;
mod rounds;
mod shared_texts;
mod source;
mod storage;
mod target_risk;
mod targets;
#[cfg(test)]
mod tests;
mod warning_kind;
mod work;

pub use self::access::AccessWait;
pub use self::alarms::{AlarmWait, AlarmingNodes, FailedNodes};
pub use self::approvals::{ApprovalWait, kill_file_remedy};
pub use self::backups::{BackupProblem, BackupWait, ReplicationProblem};
pub use self::budgets::BudgetWait;
pub use self::ceph::CephWait;
pub use self::checks::{CheckWait, ShutdownOffer, list_shutdown_options};
pub use self::cluster::ClusterWait;
pub use self::cluster_stop::StopWait;
pub use self::customers::CustomerWait;
pub use self::disk_steps::{DiskStep, NewDisk};
pub use self::disks::DiskWait;
pub use self::down_cause::GuestDownCause;
pub use self::drain::DrainWait;
pub use self::exit_nodes::ExitNodeWait;
pub use self::flags::FlagWait;
pub use self::guests::{GuestWait, retry_command_with_case_placeholder};
pub use self::ha::{HaWait, start_services_remedy};
pub use self::maintenance::MaintenanceWait;
pub use self::node_difference::{DifferenceKind, NodeDifference};
pub use self::node_out_cause::NodeOutCause;
pub use self::obstacle_kind::ObstacleKind;
pub use self::other_maintenance::{OtherMaintenance, select_shown_reasons, summarize_reason};
pub use self::own_check::{CheckFailure, CheckProgress};
pub use self::parts::PartWait;
pub use self::precedent::{PrecedentObstacle, PrecedentWait};
use self::reason::{CaseArgument, Reason};
pub use self::repair::{ProofDelay, RepairWait};
pub(crate) use self::resolved_by::ResolvedBy;
pub use self::round_reason::RoundWaitReason;
pub use self::rounds::RoundWait;
pub use self::source::ReadingSource;
pub use self::storage::StorageWait;
pub use self::target_risk::TargetRisk;
pub use self::targets::{TargetWait, staged_network_remedy};
pub use self::warning_kind::WarningKind;
pub use self::work::{InterruptedWork, WorkWait};
use crate::flat_enum::flat_enum;
use crate::ids::CaseId;
use crate::message::Message;
use crate::seen::UnseenReason;

flat_enum! {
    tag = "wait", subjects = Reason;

    /// Why a case or a round does not continue, or why a check does not pass.
    #[derive(Clone, PartialEq)]
    pub enum Wait {
        Access(AccessWait),
        Alarm(AlarmWait),
        Approval(ApprovalWait),
        Backup(BackupWait),
        Budget(BudgetWait),
        Ceph(CephWait),
        Check(CheckWait),
        Cluster(ClusterWait),
        Customer(CustomerWait),
        Disk(DiskWait),
        DiskStep(DiskStep),
        Drain(DrainWait),
        ExitNode(ExitNodeWait),
        Flag(FlagWait),
        Guest(GuestWait),
        Ha(HaWait),
        Maintenance(MaintenanceWait),
        Part(PartWait),
        Repair(RepairWait),
        Round(RoundWait),
        Stop(StopWait),
        Storage(StorageWait),
        Target(TargetWait),
        Work(WorkWait),
    }
}

impl Wait {
    /// What a person can do. Commands have the placeholder `CASE` where they need a case number.
    pub fn remedy(&self) -> Message {
        self.as_subject().remedy(CaseArgument::Placeholder)
    }

    /// What a person can do about `case`. Commands contain its number, so they can be copied as they are.
    pub fn remedy_for_case(&self, case: CaseId) -> Message {
        self.as_subject().remedy(CaseArgument::Number(case))
    }

    /// Identifies the wait without the measurements that change from turn to turn. Two waits with the same key
    /// count as one, and get one journal entry.
    pub fn deduplication_key(&self) -> String {
        let name = self.name();
        match self.as_subject().key_suffix() {
            Some(suffix) => format!("{name}/{suffix}"),
            None => name.to_owned(),
        }
    }

    /// A coarser form of [`Wait::deduplication_key`]. A wait is reported to people again only when this key changes.
    pub fn notification_key(&self) -> String {
        match self {
            Self::Check(check) => check.reasons().first().map(Self::notification_key).unwrap_or_default(),
            Self::Ceph(CephWait::OsdsDown { .. }) => self.name().to_owned(),
            Self::Customer(CustomerWait::CustomersSilent { due, .. }) => format!("{}/{due}", self.name()),
            _ => self.deduplication_key(),
        }
    }

    /// Identifies what a person accepts with this warning, for an approval that outlasts the plan.
    pub fn consent_keys(&self) -> Vec<String> {
        match self {
            Self::Target(TargetWait::TargetAtRisk { node, guests, risk, .. }) => {
                guests.iter().map(|guest| risk.consent_key(*guest, node)).collect()
            }
            Self::Guest(GuestWait::StartsAtBoot { guests, .. }) => {
                guests.iter().map(|guest| format!("{}/{guest}", self.name())).collect()
            }
            _ => vec![self.deduplication_key()],
        }
    }

    /// Whether operators are told that they are needed.
    pub fn needs_operator_action(&self) -> bool {
        self.resolved_by() == ResolvedBy::Operator
    }

    /// Whether pitlane cannot tell when the wait ends, for example because it waits for a person, a backup or another
    /// node. No end is forecast during such a wait, and the command line prints its remedy.
    pub fn is_open_ended(&self) -> bool {
        self.has_advice() && !self.needs_detailed_read()
    }

    /// Whether the remedy gives advice, as opposed to saying that there is nothing to do.
    pub fn has_advice(&self) -> bool {
        match self {
            // The remedy is that of the first reason.
            Self::Check(check) => check.reasons().first().is_some_and(Self::has_advice),
            _ => self.resolved_by() != ResolvedBy::Itself,
        }
    }

    /// Whether the wait is shown but not journaled, because another entry already reports it or because it ends within
    /// a minute.
    pub fn is_omitted_from_journal(&self) -> bool {
        !self.as_subject().is_journaled()
    }

    /// Whether data is missing only because it was not requested. The next turn reads it, and should start at once.
    pub fn needs_detailed_read(&self) -> bool {
        match self {
            Self::Access(AccessWait::CannotSee { why, .. }) => *why == UnseenReason::NotAsked,
            Self::Check(check) => check.reasons().iter().any(Self::needs_detailed_read),
            Self::Round(RoundWait::RoundWaiting { reason, .. }) => {
                matches!(reason, RoundWaitReason::OwnCheck { progress: CheckProgress::Due, .. })
            }
            _ => false,
        }
    }

    /// What the wait means for a rolling update, as a reason against the drain of one of its nodes.
    pub fn obstacle_kind(&self) -> ObstacleKind {
        self.as_subject().obstacle_kind()
    }

    /// What the wait means as a warning of a verdict or of a node's plan.
    pub fn warning_kind(&self) -> WarningKind {
        self.as_subject().warning_kind()
    }

    pub(crate) fn resolved_by(&self) -> ResolvedBy {
        self.as_subject().resolved_by()
    }

    /// What would have happened without the check; `None` if there is nothing to add to the message.
    pub(crate) fn prevented_harm(&self) -> Option<&'static str> {
        self.as_subject().prevented_harm()
    }
}
