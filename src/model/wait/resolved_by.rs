//! Who or what has to act before a wait ends. The command line, a case's time limit, notices, metrics and pages all use
//! this classification.

use super::Wait;
use crate::rules::ProofCheck;
use crate::seen::UnseenReason;

/// Who or what ends a wait.
///
/// The order of the variants matters. If a verdict has several reasons with different variants, the one that is
/// declared last applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ResolvedBy {
    /// pitlane continues without help, and there is nothing that a person needs to do.
    Itself,
    /// Something that is under way has to end: a backup, a migration, Ceph's recovery, a read, or a budget's period.
    Time,
    /// The wait ends when the mode is changed from `observe` to another one. Operators are not called, because they
    /// chose that mode.
    ModeChange,
    /// The wait ends when the technician finishes the work on the node or its disks. Operators are not called, because
    /// the case's time box already limits this work.
    Technician,
    /// An operator has to act.
    Operator,
    /// Another node has to return. This outranks `Operator`, because most other reasons (quorum, OSDs, capacity)
    /// disappear when that node is back.
    OtherCase,
}

impl Wait {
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
            // A verdict's remedy is that of its first reason.
            Self::Verdict { reasons } | Self::NotInPlaceNow { reasons } | Self::UpdateInPlaceBlocked { reasons } => {
                reasons.first().is_some_and(Self::has_advice)
            }
            other => other.resolved_by() != ResolvedBy::Itself,
        }
    }

    pub(crate) fn resolved_by(&self) -> ResolvedBy {
        match self {
            // The next turn's detailed read of the cluster may change every reason, so no operator is called before it.
            Self::Verdict { .. } | Self::NotInPlaceNow { .. } | Self::UpdateInPlaceBlocked { .. }
                if self.needs_detailed_read() =>
            {
                ResolvedBy::Time
            }
            Self::Verdict { reasons } | Self::NotInPlaceNow { reasons } | Self::UpdateInPlaceBlocked { reasons } => {
                reasons.iter().map(Self::resolved_by).max().unwrap_or(ResolvedBy::Itself)
            }
            Self::CannotSee { why, .. } if *why == UnseenReason::NotAsked || why.is_first_read_pending() => {
                ResolvedBy::Time
            }
            Self::CannotSee { .. } => ResolvedBy::Operator,
            Self::RoundWaiting { reason, .. } => reason.resolved_by(),
            Self::OutsideWindow { shut } => {
                if shut.opens.is_some() {
                    ResolvedBy::Itself
                } else {
                    ResolvedBy::Operator
                }
            }
            Self::Unproved { check, .. } => match check {
                ProofCheck::NodeServices | ProofCheck::TimeSync | ProofCheck::PgsClean => ResolvedBy::Itself,
                ProofCheck::AlertsClear | ProofCheck::SensorsOk | ProofCheck::OsdsUp | ProofCheck::Inventory => {
                    ResolvedBy::Operator
                }
            },

            Self::Unconfirmed { .. }
            | Self::OtherDrainFirst { .. }
            | Self::Queued { .. }
            | Self::MgrOnNode { .. }
            | Self::OsdsDead { .. }
            | Self::NooutPending { .. }
            | Self::NooutStillSet { .. }
            | Self::Scheduled { .. }
            | Self::HaFailbackOff { .. }
            | Self::MaintenancePending
            | Self::MaintenanceStillOn
            | Self::GuestsStillOnNode { .. }
            | Self::FirstMoves { .. }
            | Self::EmptyNotConfirmed { .. }
            | Self::GuestsNotHome { .. }
            | Self::GuestMoving { .. }
            | Self::GuestMissing { .. }
            | Self::FirstSoak { .. }
            | Self::OtherCaseFirst { .. }
            | Self::PlannedWorkFirst { .. }
            | Self::ServicesRestart { .. }
            | Self::HelperWorking { .. }
            | Self::WorkOrderPending
            | Self::Soaking { .. }
            | Self::LocateStillOn { .. }
            | Self::SilenceStillSet { .. } => ResolvedBy::Itself,

            Self::DailyDrainLimit { .. }
            | Self::PgsUnclean { .. }
            | Self::BackupRunning { .. }
            | Self::ForeignMove { .. } => ResolvedBy::Time,

            Self::ObserveOnly => ResolvedBy::ModeChange,

            Self::Technician | Self::DisksWithTechnician { .. } | Self::HandsOffPending => ResolvedBy::Technician,

            Self::NodesOut { .. }
            | Self::SharedBudgetSpent { .. }
            | Self::DomainOut { .. }
            | Self::HelperLimit { .. } => ResolvedBy::OtherCase,

            Self::AlarmNotListed { .. }
            | Self::FaultNotReported { .. }
            | Self::UnknownDomain { .. }
            | Self::QuietButUnproved { .. }
            | Self::TooManyAlarms { .. }
            | Self::CorrelatedAlarms { .. }
            | Self::SecondFailure { .. }
            | Self::MissingPrivilege { .. }
            | Self::ChannelOnNode { .. }
            | Self::Paused { .. }
            | Self::PolicyGone { .. }
            | Self::Approval { .. }
            | Self::SecondPerson { .. }
            | Self::OutsideApproval { .. }
            | Self::NodeDrainLimit { .. }
            | Self::TimeBoxTooShort { .. }
            | Self::ClocksDisagree
            | Self::CephNoQuorum { .. }
            | Self::CephUnexpected { .. }
            | Self::CephHealth { .. }
            | Self::CephMixedVersions { .. }
            | Self::MonQuorumAtRisk { .. }
            | Self::NoStandbyMgr
            | Self::NoStandbyMds { .. }
            | Self::HostUnknown { .. }
            | Self::HostSplit { .. }
            | Self::OsdsDown { .. }
            | Self::NotOkToStop { .. }
            | Self::NoPgsCounted { .. }
            | Self::TooFewCopies { .. }
            | Self::NoSpareCopy { .. }
            | Self::ForeignFlag { .. }
            | Self::ForeignNoout { .. }
            | Self::NooutForgotten { .. }
            | Self::OsdsPinned { .. }
            | Self::DiskUnknown { .. }
            | Self::NoOsdOn { .. }
            | Self::DiskElsewhere { .. }
            | Self::DisksNeeded { .. }
            | Self::OsdMissing { .. }
            | Self::ServedInPlace { .. }
            | Self::DateMissed { .. }
            | Self::WorkNotAnnounced { .. }
            | Self::CustomersObject { .. }
            | Self::CustomersSilent { .. }
            | Self::HarmNotAnnounced { .. }
            | Self::OwnerUnknown { .. }
            | Self::NoTarget { .. }
            | Self::TargetInDoubt { .. }
            | Self::StorageNotBack { .. }
            | Self::Unmovable { .. }
            | Self::GuestLocked { .. }
            | Self::LockLeftBehind { .. }
            | Self::GuestFrozen { .. }
            | Self::GuestDown { .. }
            | Self::ForeignMoves { .. }
            | Self::MovedHere { .. }
            | Self::ContainerRestarts { .. }
            | Self::ShutsDown { .. }
            | Self::HookscriptNeeded { .. }
            | Self::HaTargetCpuDiffers { .. }
            | Self::TargetCpuDiffers { .. }
            | Self::HomeIsOlder { .. }
            | Self::FailbackCpuMismatch { .. }
            | Self::HaDisarmed
            | Self::HaDead { .. }
            | Self::HaNoCandidate { .. }
            | Self::HaOverfills { .. }
            | Self::HaGuestInError { .. }
            | Self::HaLocalDisks { .. }
            | Self::HaRuleBroken { .. }
            | Self::HiddenGuests { .. }
            | Self::ForeignMaintenance { .. }
            | Self::AutoRebalance
            | Self::HaStuck { .. }
            | Self::HaFailbackCpuMismatch { .. }
            | Self::NoHelper { .. }
            | Self::NoMaintenanceCall { .. }
            | Self::NoQuorum { .. }
            | Self::QuorumAtRisk { .. }
            | Self::NoSpareQuorum { .. }
            | Self::QdeviceDisconnected { .. }
            | Self::TwoNodesOnly
            | Self::NotAMember { .. }
            | Self::NodeOffline { .. }
            | Self::NodeNotBack
            | Self::NoMemberAnyMore { .. }
            | Self::OtherNodeHasFault { .. }
            | Self::OwnLocationUnset
            | Self::PitlaneOnNode { .. }
            | Self::NoSpareCapacity { .. }
            | Self::NoPlan { .. }
            | Self::NoCanary
            | Self::MoveFails { .. }
            | Self::GuestsStartedOnNode { .. }
            | Self::StrandedGuests { .. }
            | Self::StorageLost { .. }
            | Self::RecoveryOpen { .. }
            | Self::OldCloudinitDrive { .. }
            | Self::BackupsUnseen { .. }
            | Self::NoGoodBackup { .. }
            | Self::ReplicationUnseen { .. }
            | Self::ReplicationUnhealthy { .. }
            | Self::RoundApproval { .. }
            | Self::RoundHalted { .. }
            | Self::NodeUnfit { .. }
            | Self::WorkHangs { .. }
            | Self::WorkFailed { .. }
            | Self::UpdateInPlaceFailed { .. }
            | Self::NotBackAfterReboot { .. }
            | Self::RebootIgnored { .. }
            | Self::BridgesMissing { .. }
            | Self::HaFailbackToOlder { .. }
            | Self::NodeServesStorage { .. }
            | Self::GuestServesStorage { .. }
            | Self::StorageGoesOffline { .. }
            | Self::StorageCopiesUnknown { .. }
            | Self::StorageServersHidden
            | Self::StorageServerMissing { .. }
            | Self::ProblemReported { .. }
            | Self::WorkStopped { .. }
            | Self::WorkOrderCancelled { .. }
            | Self::StepFails { .. } => ResolvedBy::Operator,
        }
    }
}
