//! What each reason against a node's drain means for a round. No match here has a default arm, so that the compiler
//! asks about every new reason.

use pitlane_model::wait::{
    AccessWait, AlarmWait, ApprovalWait, BackupWait, BudgetWait, CephWait, CheckWait, ClusterWait, CustomerWait,
    DiskWait, DrainWait, ExitNodeWait, FlagWait, GuestWait, HaWait, MaintenanceWait, RepairWait, RoundWait,
    StorageWait, TargetWait, Wait, WorkWait,
};

pub(super) enum ObstacleKind {
    /// It lasts until a person changes the node or its guests.
    OfNode,
    /// It lasts until a person changes pitlane's setup.
    OfSetup,
    /// The other nodes lack votes, daemons or copies.
    Redundancy,
    /// No other node takes one of the guests, or the required spare capacity is lacking.
    MissingTarget,
    /// A guest needs attention, which it can get while the other nodes are updated.
    GuestState,
    /// It passes by itself, or is never a reason against a drain. The plan only warns of it.
    Temporary,
}

pub(super) fn classify_obstacle(reason: &Wait) -> ObstacleKind {
    match reason {
        Wait::Access(reason) => classify_access_wait(reason),
        Wait::Alarm(reason) => classify_alarm_wait(reason),
        Wait::Approval(reason) => classify_approval_wait(reason),
        Wait::Backup(reason) => classify_backup_wait(reason),
        Wait::Budget(reason) => classify_budget_wait(reason),
        Wait::Ceph(reason) => classify_ceph_wait(reason),
        Wait::Check(reason) => classify_check_wait(reason),
        Wait::Cluster(reason) => classify_cluster_wait(reason),
        Wait::Customer(reason) => classify_customer_wait(reason),
        Wait::Disk(reason) => classify_disk_wait(reason),
        Wait::Drain(reason) => classify_drain_wait(reason),
        Wait::ExitNode(reason) => classify_exit_node_wait(reason),
        Wait::Flag(reason) => classify_flag_wait(reason),
        Wait::Guest(reason) => classify_guest_wait(reason),
        Wait::Ha(reason) => classify_ha_wait(reason),
        Wait::Maintenance(reason) => classify_maintenance_wait(reason),
        Wait::Repair(reason) => classify_repair_wait(reason),
        Wait::Round(reason) => classify_round_wait(reason),
        // No round is planned or advanced while the cluster is stopped.
        Wait::Stop(_) => ObstacleKind::Temporary,
        Wait::Storage(reason) => classify_storage_wait(reason),
        Wait::Target(reason) => classify_target_wait(reason),
        Wait::Work(reason) => classify_work_wait(reason),
    }
}

fn classify_access_wait(reason: &AccessWait) -> ObstacleKind {
    match reason {
        AccessWait::MissingPrivilege { .. } => ObstacleKind::OfSetup,
        AccessWait::CannotSee { .. } => ObstacleKind::Temporary,
    }
}

fn classify_alarm_wait(reason: &AlarmWait) -> ObstacleKind {
    match reason {
        AlarmWait::AlarmNotListed { .. }
        | AlarmWait::FaultNotReported { .. }
        | AlarmWait::UnknownDomain { .. }
        | AlarmWait::Unconfirmed { .. }
        | AlarmWait::QuietButUnproved { .. }
        | AlarmWait::TooManyAlarms { .. }
        | AlarmWait::CorrelatedAlarms { .. }
        | AlarmWait::SecondFailure { .. } => ObstacleKind::Temporary,
    }
}

fn classify_approval_wait(reason: &ApprovalWait) -> ObstacleKind {
    match reason {
        ApprovalWait::ObserveOnly
        | ApprovalWait::Paused { .. }
        | ApprovalWait::PolicyGone { .. }
        | ApprovalWait::Approval { .. }
        | ApprovalWait::SecondPerson { .. }
        | ApprovalWait::OutsideApproval { .. }
        | ApprovalWait::NotApproved => ObstacleKind::Temporary,
    }
}

fn classify_backup_wait(reason: &BackupWait) -> ObstacleKind {
    match reason {
        BackupWait::BackupsUnseen { .. }
        | BackupWait::NoGoodBackup { .. }
        | BackupWait::ReplicationUnseen { .. }
        | BackupWait::ReplicationUnhealthy { .. }
        | BackupWait::ReplicationInterrupted { .. } => ObstacleKind::GuestState,
        BackupWait::BoundJobDue { .. } | BackupWait::BoundJobMissed { .. } => ObstacleKind::Temporary,
    }
}

fn classify_budget_wait(reason: &BudgetWait) -> ObstacleKind {
    match reason {
        BudgetWait::NodesOut { .. }
        | BudgetWait::SharedBudgetSpent { .. }
        | BudgetWait::DomainOut { .. }
        | BudgetWait::OtherDrainFirst { .. }
        | BudgetWait::Queued { .. }
        | BudgetWait::DailyDrainLimit { .. }
        | BudgetWait::NodeDrainLimit { .. }
        | BudgetWait::TimeBoxTooShort { .. }
        | BudgetWait::OutsideWindow { .. }
        | BudgetWait::ClocksDisagree => ObstacleKind::Temporary,
    }
}

fn classify_ceph_wait(reason: &CephWait) -> ObstacleKind {
    match reason {
        CephWait::HostUnknown { .. } | CephWait::HostSplit { .. } => ObstacleKind::OfNode,
        CephWait::CephUnexpected { .. } => ObstacleKind::OfSetup,
        CephWait::MonQuorumAtRisk { .. }
        | CephWait::NoStandbyMgr
        | CephWait::NoStandbyMds { .. }
        | CephWait::TooFewCopies { .. } => ObstacleKind::Redundancy,
        CephWait::CephNoQuorum { .. }
        | CephWait::CephHealth { .. }
        | CephWait::CephMixedVersions { .. }
        | CephWait::PgsUnclean { .. }
        | CephWait::MgrOnNode { .. }
        | CephWait::OsdsDown { .. }
        | CephWait::PgsMisplaced { .. }
        | CephWait::OsdsDead { .. }
        | CephWait::OwnDaemonsDown { .. }
        | CephWait::NotOkToStop { .. }
        | CephWait::NoPgsCounted { .. }
        | CephWait::NoSpareCopy { .. } => ObstacleKind::Temporary,
    }
}

fn classify_check_wait(reason: &CheckWait) -> ObstacleKind {
    match reason {
        CheckWait::Verdict { .. } | CheckWait::NotInPlaceNow { .. } | CheckWait::UpdateInPlaceBlocked { .. } => {
            ObstacleKind::Temporary
        }
    }
}

fn classify_cluster_wait(reason: &ClusterWait) -> ObstacleKind {
    match reason {
        ClusterWait::QuorumServerOnNode { .. }
        | ClusterWait::PitlaneOnNode { command: Some(_), .. }
        | ClusterWait::ChannelOnNode { .. } => ObstacleKind::OfNode,
        ClusterWait::OwnLocationUnset => ObstacleKind::OfSetup,
        ClusterWait::QuorumAtRisk { .. } => ObstacleKind::Redundancy,
        ClusterWait::NoQuorum { .. }
        | ClusterWait::NoSpareQuorum { .. }
        | ClusterWait::QdeviceDisconnected { .. }
        | ClusterWait::QdeviceClientDown { .. }
        | ClusterWait::TwoNodesOnly
        | ClusterWait::NotAMember { .. }
        | ClusterWait::NodeOffline { .. }
        | ClusterWait::NodeBooting { .. }
        | ClusterWait::NodeNotBack
        | ClusterWait::NodeAnswers { .. }
        | ClusterWait::NodeNotProvedOff { .. }
        | ClusterWait::GuestFilesNotBack { .. }
        | ClusterWait::NodeNeverOff { .. }
        | ClusterWait::NoMemberAnyMore { .. }
        | ClusterWait::OtherNodeHasFault { .. }
        | ClusterWait::PitlaneOnNode { command: None, .. } => ObstacleKind::Temporary,
    }
}

fn classify_customer_wait(reason: &CustomerWait) -> ObstacleKind {
    match reason {
        CustomerWait::Scheduled { .. }
        | CustomerWait::DateMissed { .. }
        | CustomerWait::WorkNotAnnounced { .. }
        | CustomerWait::CustomersObject { .. }
        | CustomerWait::CustomersSilent { .. }
        | CustomerWait::HarmNotAnnounced { .. }
        | CustomerWait::OwnerUnknown { .. } => ObstacleKind::Temporary,
    }
}

fn classify_disk_wait(reason: &DiskWait) -> ObstacleKind {
    match reason {
        DiskWait::DiskUnknown { .. }
        | DiskWait::DisksAlike { .. }
        | DiskWait::NoOsdOn { .. }
        | DiskWait::DiskOsdsUnknown { .. }
        | DiskWait::DiskElsewhere { .. }
        | DiskWait::DisksNeeded { .. }
        | DiskWait::OsdMissing { .. }
        | DiskWait::ServedInPlace { .. } => ObstacleKind::Temporary,
    }
}

fn classify_drain_wait(reason: &DrainWait) -> ObstacleKind {
    match reason {
        DrainWait::NoSpareCapacity { .. } => ObstacleKind::MissingTarget,
        DrainWait::NoPlan { .. }
        | DrainWait::NoCanary
        | DrainWait::GuestsStillOnNode { .. }
        | DrainWait::FirstMoves { .. }
        | DrainWait::MoveFails { .. }
        | DrainWait::EmptyNotConfirmed { .. }
        | DrainWait::MigrationTargetUnknown { .. }
        | DrainWait::GuestsStartedOnNode { .. }
        | DrainWait::GuestsStartedAtBoot { .. }
        | DrainWait::UndoneByHand { .. }
        | DrainWait::StrandedGuests { .. }
        | DrainWait::StorageLost { .. }
        | DrainWait::RecoveryOpen { .. }
        | DrainWait::OldCloudinitDrive { .. }
        | DrainWait::GuestsNotHome { .. }
        | DrainWait::ReturnsFailed { .. }
        | DrainWait::GuestMoving { .. }
        | DrainWait::GuestMissing { .. } => ObstacleKind::Temporary,
    }
}

fn classify_exit_node_wait(reason: &ExitNodeWait) -> ObstacleKind {
    match reason {
        ExitNodeWait::LastExitNode { others_out, .. } if others_out.is_empty() => ObstacleKind::OfNode,
        ExitNodeWait::LastExitNode { .. } => ObstacleKind::Redundancy,
        ExitNodeWait::PrimaryExitNode { .. } => ObstacleKind::Temporary,
    }
}

fn classify_flag_wait(reason: &FlagWait) -> ObstacleKind {
    match reason {
        FlagWait::ForeignFlag { .. }
        | FlagWait::ForeignNoout { .. }
        | FlagWait::NooutForgotten { .. }
        | FlagWait::NooutLimit { .. }
        | FlagWait::NooutPending { .. }
        | FlagWait::NooutStillSet { .. }
        | FlagWait::OsdsPinned { .. } => ObstacleKind::Temporary,
    }
}

fn classify_guest_wait(reason: &GuestWait) -> ObstacleKind {
    match reason {
        GuestWait::Unmovable { .. } => ObstacleKind::OfNode,
        GuestWait::LockLeftBehind { .. } => ObstacleKind::GuestState,
        GuestWait::GuestLocked { .. }
        | GuestWait::GuestFrozen { .. }
        | GuestWait::GuestDown { .. }
        | GuestWait::ArrivalFailed { .. }
        | GuestWait::GuestSilent { .. }
        | GuestWait::SignOfLifeAwaited { .. }
        | GuestWait::RestoredUnderOtherId { .. }
        | GuestWait::BackupRunning { .. }
        | GuestWait::ForeignMove { .. }
        | GuestWait::ForeignMoves { .. }
        | GuestWait::MovedHere { .. }
        | GuestWait::ContainerRestarts { .. }
        | GuestWait::StartsAtBoot { .. }
        | GuestWait::StartedByBoot { .. }
        | GuestWait::ShutsDown { .. } => ObstacleKind::Temporary,
    }
}

fn classify_ha_wait(reason: &HaWait) -> ObstacleKind {
    match reason {
        HaWait::HaServicesStopped { .. } => ObstacleKind::Redundancy,
        HaWait::HaNoCandidate { .. } | HaWait::HaOverfills { .. } => ObstacleKind::MissingTarget,
        HaWait::HaGuestInError { .. } => ObstacleKind::GuestState,
        HaWait::HaDisarmed
        | HaWait::HaDead { .. }
        | HaWait::HaFailbackOff { .. }
        | HaWait::HaLocalDisks { .. }
        | HaWait::HaRuleBroken { .. }
        | HaWait::HaValueUnknown { .. }
        | HaWait::HaRulesNotUnderstood { .. }
        | HaWait::HiddenGuests { .. }
        | HaWait::AutoRebalance
        | HaWait::HaStuck { .. }
        | HaWait::HaFailbackCpuMismatch { .. } => ObstacleKind::Temporary,
    }
}

fn classify_maintenance_wait(reason: &MaintenanceWait) -> ObstacleKind {
    match reason {
        MaintenanceWait::NoHelper { .. } | MaintenanceWait::NoMaintenanceCall { .. } => ObstacleKind::OfSetup,
        MaintenanceWait::ForeignMaintenance { .. }
        | MaintenanceWait::MaintenancePending
        | MaintenanceWait::MaintenanceStillOn
        | MaintenanceWait::HelperLimit { .. } => ObstacleKind::Temporary,
    }
}

fn classify_repair_wait(reason: &RepairWait) -> ObstacleKind {
    match reason {
        RepairWait::Technician
        | RepairWait::DisksWithTechnician { .. }
        | RepairWait::HandsOffPending
        | RepairWait::ProblemReported { .. }
        | RepairWait::WorkStopped { .. }
        | RepairWait::WorkOrderPending
        | RepairWait::WorkOrderCancelled { .. }
        | RepairWait::Unproved { .. }
        | RepairWait::NodeDiffers { .. }
        | RepairWait::Soaking { .. }
        | RepairWait::LocateStillOn { .. }
        | RepairWait::SilenceStillSet { .. }
        | RepairWait::StepFails { .. } => ObstacleKind::Temporary,
    }
}

fn classify_round_wait(reason: &RoundWait) -> ObstacleKind {
    match reason {
        RoundWait::RoundApproval { .. }
        | RoundWait::RoundHalted { .. }
        | RoundWait::RoundWaiting { .. }
        | RoundWait::FirstSoak { .. }
        | RoundWait::OtherCaseFirst { .. }
        | RoundWait::PlannedWorkFirst { .. }
        | RoundWait::ServicesRestart { .. }
        | RoundWait::NodeUnfit { .. } => ObstacleKind::Temporary,
    }
}

fn classify_storage_wait(reason: &StorageWait) -> ObstacleKind {
    match reason {
        StorageWait::NodeServesStorage { .. } | StorageWait::GuestServesStorage { .. } => ObstacleKind::OfNode,
        StorageWait::DrbdNeedsNode { .. } => ObstacleKind::Redundancy,
        StorageWait::DrbdCatchingUp { .. }
        | StorageWait::StorageGoesOffline { .. }
        | StorageWait::StorageCopiesUnknown { .. }
        | StorageWait::StorageServersHidden
        | StorageWait::ServedStorageMissing { .. }
        | StorageWait::StorageServerMissing { .. } => ObstacleKind::Temporary,
    }
}

fn classify_target_wait(reason: &TargetWait) -> ObstacleKind {
    match reason {
        TargetWait::NetworkChangesStaged { .. } => ObstacleKind::OfNode,
        TargetWait::NoTarget { .. } | TargetWait::HaTargetCpuDiffers { .. } => ObstacleKind::MissingTarget,
        TargetWait::TargetInDoubt { .. }
        | TargetWait::TargetAtRisk { .. }
        | TargetWait::TargetsOverloaded { .. }
        | TargetWait::StorageNotBack { .. }
        | TargetWait::HookscriptNeeded { .. }
        | TargetWait::TargetCpuDiffers { .. }
        | TargetWait::HomeIsOlder { .. }
        | TargetWait::FailbackCpuMismatch { .. } => ObstacleKind::Temporary,
    }
}

fn classify_work_wait(reason: &WorkWait) -> ObstacleKind {
    match reason {
        WorkWait::HelperWorking { .. }
        | WorkWait::WorkHangs { .. }
        | WorkWait::UpdateInPlaceFailed { .. }
        | WorkWait::WorkFailed { .. }
        | WorkWait::NotBackAfterReboot { .. }
        | WorkWait::WentDownInWork { .. }
        | WorkWait::RebootIgnored { .. }
        | WorkWait::BridgesMissing { .. }
        | WorkWait::HaFailbackToOlder { .. } => ObstacleKind::Temporary,
    }
}
