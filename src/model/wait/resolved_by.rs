//! Who or what has to act before a wait ends. The command line, the time box, notices, metrics and pages all use this
//! classification.

use super::Wait;
use crate::rules::ProofCheck;
use crate::seen::UnseenReason;

/// Who or what ends a wait.
///
/// A verdict with several reasons takes the variant that is declared last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ResolvedBy {
    /// pitlane continues without help, and there is nothing that a person needs to do.
    Itself,
    /// Something that is under way has to end: a backup, a migration, Ceph's recovery, a read, or a budget's period.
    Time,
    /// A change from mode `observe` to another mode. Operators chose the mode, so they are not called for it.
    ModeChange,
    /// The technician who has the node or its disks. The time box monitors this work, so operators are not called.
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

    /// Whether the wait ends even if no person does anything.
    pub fn is_self_resolving(&self) -> bool {
        match self.resolved_by() {
            ResolvedBy::Itself | ResolvedBy::Time | ResolvedBy::OtherCase => true,
            ResolvedBy::ModeChange | ResolvedBy::Technician | ResolvedBy::Operator => false,
        }
    }

    /// Whether the remedy gives advice, as opposed to saying that there is nothing to do.
    pub fn has_advice(&self) -> bool {
        match self {
            // A verdict's remedy is that of its first reason.
            Self::Verdict { reasons } | Self::NotInPlaceNow { reasons } => {
                reasons.first().is_some_and(Self::has_advice)
            }
            other => other.resolved_by() != ResolvedBy::Itself,
        }
    }

    pub fn resolved_by(&self) -> ResolvedBy {
        match self {
            // The detailed read may change every reason, so nobody is called before it.
            Self::Verdict { .. } | Self::NotInPlaceNow { .. } if self.wants_a_deeper_look() => ResolvedBy::Time,
            Self::Verdict { reasons } | Self::NotInPlaceNow { reasons } => {
                reasons.iter().map(Self::resolved_by).max().unwrap_or(ResolvedBy::Itself)
            }
            Self::CannotSee { why, .. } if *why == UnseenReason::NotAsked || why.is_first_read_pending() => {
                ResolvedBy::Time
            }
            Self::CannotSee { .. } => ResolvedBy::Operator,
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
            | Self::OneByOne { .. }
            | Self::Queued { .. }
            | Self::MgrOnNode { .. }
            | Self::OsdsDead { .. }
            | Self::NooutPending { .. }
            | Self::NooutStillSet { .. }
            | Self::Scheduled { .. }
            | Self::HaKeepsAway { .. }
            | Self::MaintenancePending
            | Self::MaintenanceStillOn
            | Self::GuestsAboard { .. }
            | Self::FirstMoves { .. }
            | Self::SecondLook { .. }
            | Self::GuestsNotHome { .. }
            | Self::GuestMoving { .. }
            | Self::GuestMissing { .. }
            | Self::FirstSoak { .. }
            | Self::OtherCaseFirst { .. }
            | Self::ServicesRestart { .. }
            | Self::Working { .. }
            | Self::WorkOrderPending
            | Self::Soaking { .. }
            | Self::LocateStillOn { .. }
            | Self::SilenceStillSet { .. } => ResolvedBy::Itself,

            Self::DrainsToday { .. }
            | Self::PgsUnclean { .. }
            | Self::BackupRunning { .. }
            | Self::ForeignMove { .. } => ResolvedBy::Time,

            Self::ObserveOnly => ResolvedBy::ModeChange,

            Self::Technician | Self::DisksWithTechnician { .. } | Self::HandsOff => ResolvedBy::Technician,

            Self::NodesOut { .. }
            | Self::SharedBudgetSpent { .. }
            | Self::DomainOut { .. }
            | Self::HelperLimit { .. } => ResolvedBy::OtherCase,

            Self::AlarmNotListed { .. }
            | Self::UnknownDomain { .. }
            | Self::QuietButUnproved { .. }
            | Self::ManyAlarm { .. }
            | Self::Correlated { .. }
            | Self::SecondFailure { .. }
            | Self::MissingPrivilege { .. }
            | Self::ChannelOnNode { .. }
            | Self::Paused { .. }
            | Self::PolicyGone { .. }
            | Self::Approval { .. }
            | Self::SecondPerson { .. }
            | Self::OutsideApproval { .. }
            | Self::AttemptsSpent { .. }
            | Self::TimeBoxTooShort { .. }
            | Self::ClockUnsure
            | Self::CephNoQuorum { .. }
            | Self::CephUnexpected { .. }
            | Self::CephHealth { .. }
            | Self::CephMixedVersions { .. }
            | Self::MonsAfter { .. }
            | Self::NoStandbyMgr
            | Self::NoStandbyMds { .. }
            | Self::HostUnknown { .. }
            | Self::HostSplit { .. }
            | Self::OsdsDown { .. }
            | Self::NotOkToStop { .. }
            | Self::EmptyAnswer { .. }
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
            | Self::CustomersNotAsked { .. }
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
            | Self::UnlikeProcessor { .. }
            | Self::OtherProcessor { .. }
            | Self::HomeIsOlder { .. }
            | Self::NoWayHome { .. }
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
            | Self::HaBringsHome { .. }
            | Self::NoHelper { .. }
            | Self::NoQuorum { .. }
            | Self::QuorumAfter { .. }
            | Self::NoSpareQuorum { .. }
            | Self::QdeviceAway { .. }
            | Self::TwoNodesOnly
            | Self::NotAMember { .. }
            | Self::NodeOffline { .. }
            | Self::NodeNotBack
            | Self::NoMemberAnyMore { .. }
            | Self::NeighbourSick { .. }
            | Self::SelfUnset
            | Self::SelfOnNode { .. }
            | Self::NoSpareFor { .. }
            | Self::NoPlan { .. }
            | Self::NoCanary
            | Self::MoveFails { .. }
            | Self::CameAboard { .. }
            | Self::StrandedGuests { .. }
            | Self::StorageLost { .. }
            | Self::RecoveryOpen { .. }
            | Self::OldCloudinitDrive { .. }
            | Self::BackupsUnseen { .. }
            | Self::NoGoodBackup { .. }
            | Self::ReplicationUnseen { .. }
            | Self::ReplicationIll { .. }
            | Self::RoundApproval { .. }
            | Self::RoundHalted { .. }
            | Self::PlannedWorkFirst { .. }
            | Self::NodeUnfit { .. }
            | Self::WorkHangs { .. }
            | Self::WorkFailed { .. }
            | Self::NodeStaysAway { .. }
            | Self::RebootIgnored { .. }
            | Self::BridgesMissing { .. }
            | Self::HaBringsToOlder { .. }
            | Self::NodeServesStorage { .. }
            | Self::GuestServesStorage { .. }
            | Self::StorageGoesOffline { .. }
            | Self::StorageCopiesUnknown { .. }
            | Self::StorageServersHidden
            | Self::StorageServerMissing { .. }
            | Self::WorkOrderCancelled { .. }
            | Self::EffectFails { .. } => ResolvedBy::Operator,
        }
    }
}
