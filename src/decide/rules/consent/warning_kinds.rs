//! What happens to each warning if nobody reads it. No match here has a default arm, so that the compiler asks about
//! every new one.

use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::wait::{
    AccessWait, AlarmWait, BackupWait, CephWait, ClusterWait, DrainWait, ExitNodeWait, FlagWait, GuestWait, HaWait,
    MaintenanceWait, StorageWait, TargetWait, Wait,
};

use crate::rules::cluster_needs::replicated_storage::is_known_to_be_on_members;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum WarningKind {
    /// The work goes on, also in mode `act` and under a standing approval.
    Harmless,
    /// The work goes on only after a person's approval, or with a consent that names this very thing.
    NeedsPerson,
    /// The work waits, whoever has approved it.
    MustEndFirst,
}

/// The kind of a warning of a verdict or of a node's plan. A reason that is never a warning must end first.
pub(crate) fn classify_warning(warning: &Wait) -> WarningKind {
    use WarningKind::*;
    match warning {
        Wait::Access(reason) => match reason {
            // Without an optional privilege, storages or bridges are not compared, or a guest that is down stays so.
            AccessWait::MissingPrivilege { .. } => NeedsPerson,
            AccessWait::CannotSee { .. } => MustEndFirst,
        },
        Wait::Alarm(reason) => match reason {
            // The alert may be about another site's machine.
            AlarmWait::UnknownDomain { .. } => NeedsPerson,
            AlarmWait::AlarmNotListed { .. }
            | AlarmWait::FaultNotReported { .. }
            | AlarmWait::Unconfirmed { .. }
            | AlarmWait::QuietButUnproved { .. }
            | AlarmWait::TooManyAlarms { .. }
            | AlarmWait::CorrelatedAlarms { .. }
            | AlarmWait::SecondFailure { .. } => MustEndFirst,
        },
        Wait::Backup(reason) => match reason {
            // A migration gives up its source only after it has succeeded. `limits.require_backup` makes these refusals.
            BackupWait::BackupsUnseen { .. } | BackupWait::NoGoodBackup { .. } => Harmless,
            // A migration sends what the replica lacks, or fails. No guest goes to the target of a job that fails.
            BackupWait::ReplicationUnseen { .. } | BackupWait::ReplicationUnhealthy { .. } => Harmless,
            // It is given only where waiting is worse than one missed run, or would not help. A notification names the guests.
            BackupWait::BoundJobMissed { .. } => Harmless,
            BackupWait::ReplicationInterrupted { .. } | BackupWait::BoundJobDue { .. } => MustEndFirst,
        },
        Wait::Ceph(reason) => match reason {
            // These only warn while every placement group has all its copies.
            CephWait::CephHealth { .. } | CephWait::PgsMisplaced { .. } | CephWait::OsdsDead { .. } => Harmless,
            // Two versions of one release work together, as they do during every update.
            CephWait::CephMixedVersions { .. } => Harmless,
            // Ceph is left with less than it was built for, and `noout` keeps it from making up for that.
            CephWait::OwnDaemonsDown { .. } | CephWait::NoSpareCopy { .. } => NeedsPerson,
            CephWait::HostUnknown { .. }
            | CephWait::HostSplit { .. }
            | CephWait::CephUnexpected { .. }
            | CephWait::MonQuorumAtRisk { .. }
            | CephWait::NoStandbyMgr
            | CephWait::NoStandbyMds { .. }
            | CephWait::TooFewCopies { .. }
            | CephWait::CephNoQuorum { .. }
            | CephWait::PgsUnclean { .. }
            | CephWait::MgrOnNode { .. }
            | CephWait::OsdsDown { .. }
            | CephWait::NotOkToStop { .. }
            | CephWait::NoPgsCounted { .. } => MustEndFirst,
        },
        Wait::Cluster(reason) => match reason {
            // These only warn if the votes that are really left are a majority, as with two of three nodes.
            ClusterWait::NoSpareQuorum { .. }
            | ClusterWait::TwoNodesOnly
            | ClusterWait::QdeviceDisconnected { .. }
            | ClusterWait::QdeviceClientDown { .. }
            | ClusterWait::QuorumServerOnNode { .. } => Harmless,
            // It only warns if another channel delivers the pages.
            ClusterWait::ChannelOnNode { .. } => Harmless,
            // What the fault means for a guest is judged with that guest's target.
            ClusterWait::OtherNodeHasFault { .. } => Harmless,
            // pitlane may go off with the node, and nothing would finish the work.
            ClusterWait::PitlaneOnNode { .. } | ClusterWait::OwnLocationUnset => NeedsPerson,
            ClusterWait::QuorumAtRisk { .. }
            | ClusterWait::NoQuorum { .. }
            | ClusterWait::NotAMember { .. }
            | ClusterWait::NodeOffline { .. }
            | ClusterWait::NodeBooting { .. }
            | ClusterWait::NodeNotBack
            | ClusterWait::NodeAnswers { .. }
            | ClusterWait::NodeNotProvedOff { .. }
            | ClusterWait::GuestFilesNotBack { .. }
            | ClusterWait::NodeNeverOff { .. }
            | ClusterWait::NoMemberAnyMore { .. } => MustEndFirst,
        },
        Wait::Drain(reason) => match reason {
            // It takes a further failure to matter. `packing.n_plus_one: required` makes it a refusal.
            DrainWait::NoSpareCapacity { .. } => Harmless,
            // The guests move as they do under a policy that asks for no trial.
            DrainWait::NoCanary => Harmless,
            // The migration fails, and the guest runs on where it is.
            DrainWait::OldCloudinitDrive { .. } => Harmless,
            DrainWait::NoPlan { .. }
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
            | DrainWait::GuestsNotHome { .. }
            | DrainWait::ReturnsFailed { .. }
            | DrainWait::GuestMoving { .. }
            | DrainWait::GuestMissing { .. } => MustEndFirst,
        },
        Wait::ExitNode(reason) => match reason {
            // Only a person knows whether guests use the zone, and whether their router has another way to it.
            ExitNodeWait::LastExitNode { .. } | ExitNodeWait::PrimaryExitNode { .. } => NeedsPerson,
        },
        Wait::Flag(reason) => match reason {
            // These only warn while Ceph is clean. pitlane leaves the flag, and a fresh one counts as a node that is out.
            FlagWait::ForeignFlag { .. } | FlagWait::ForeignNoout { .. } | FlagWait::NooutForgotten { .. } => Harmless,
            FlagWait::NooutLimit { .. }
            | FlagWait::NooutPending { .. }
            | FlagWait::NooutStillSet { .. }
            | FlagWait::OsdsPinned { .. } => MustEndFirst,
        },
        Wait::Guest(reason) => match reason {
            // The guest is interrupted.
            GuestWait::ContainerRestarts { .. } | GuestWait::ShutsDown { .. } => NeedsPerson,
            // The room on a target is checked again before each move.
            GuestWait::ForeignMoves { .. } => Harmless,
            // The drain starts nothing. A person boots the node, and pitlane shuts the guest down again.
            GuestWait::StartsAtBoot { is_rebooted: false, .. } => Harmless,
            // A retired copy of a server would be on the network until it has shut down again.
            GuestWait::StartsAtBoot { is_rebooted: true, .. } => NeedsPerson,
            GuestWait::Unmovable { .. }
            | GuestWait::LockLeftBehind { .. }
            | GuestWait::GuestLocked { .. }
            | GuestWait::GuestFrozen { .. }
            | GuestWait::GuestDown { .. }
            | GuestWait::ArrivalFailed { .. }
            | GuestWait::GuestSilent { .. }
            | GuestWait::SignOfLifeAwaited { .. }
            | GuestWait::RestoredUnderOtherId { .. }
            | GuestWait::BackupRunning { .. }
            | GuestWait::ForeignMove { .. }
            | GuestWait::MovedHere { .. }
            | GuestWait::StartedByBoot { .. } => MustEndFirst,
        },
        Wait::Ha(reason) => match reason {
            // It only warns if this drain needs none of them.
            HaWait::HaServicesStopped { .. } => Harmless,
            // It only warns if the guest is off. The others leave, and the hand-over waits for a person.
            HaWait::HaGuestInError { .. } => Harmless,
            // The guests run on where HA puts them, as their owner has chosen.
            HaWait::HaFailbackOff { .. } => Harmless,
            // It is about a failure of the node. A migration takes the disks along.
            HaWait::HaLocalDisks { .. } => Harmless,
            // HA acts like this without the drain too, and every node that it may choose has been judged.
            HaWait::HaRuleBroken { .. } | HaWait::HaRulesNotUnderstood { .. } | HaWait::AutoRebalance => Harmless,
            HaWait::HaNoCandidate { .. }
            | HaWait::HaOverfills { .. }
            | HaWait::HaDisarmed
            | HaWait::HaDead { .. }
            | HaWait::HaValueUnknown { .. }
            | HaWait::HiddenGuests { .. }
            | HaWait::HaStuck { .. }
            | HaWait::HaFailbackCpuMismatch { .. } => MustEndFirst,
        },
        Wait::Maintenance(reason) => match reason {
            // Whoever has set it wants the guests gone too, and it stays set.
            MaintenanceWait::ForeignMaintenance { .. } => Harmless,
            MaintenanceWait::NoHelper { .. }
            | MaintenanceWait::NoMaintenanceCall { .. }
            | MaintenanceWait::MaintenancePending
            | MaintenanceWait::MaintenanceStillOn
            | MaintenanceWait::HelperLimit { .. } => MustEndFirst,
        },
        Wait::Storage(reason) => match reason {
            // No running guest has a disk on it, and it comes back with the node.
            StorageWait::StorageGoesOffline { .. } => Harmless,
            // The node may have the only current copy.
            StorageWait::StorageCopiesUnknown { kind, .. } if is_known_to_be_on_members(kind) => NeedsPerson,
            // Nothing suggests copies on the nodes: most shared directories and plugins lead to a NAS or a SAN.
            StorageWait::StorageCopiesUnknown { .. } => Harmless,
            // The node may serve a storage that running guests use.
            StorageWait::StorageServersHidden
            | StorageWait::ServedStorageMissing { .. }
            | StorageWait::StorageServerMissing { .. } => NeedsPerson,
            StorageWait::NodeServesStorage { .. }
            | StorageWait::GuestServesStorage { .. }
            | StorageWait::DrbdCatchingUp { .. }
            | StorageWait::DrbdNeedsNode { .. } => MustEndFirst,
        },
        Wait::Target(reason) => match reason {
            // The guest would arrive, and nothing would show its harm.
            TargetWait::TargetAtRisk { .. } => NeedsPerson,
            // Only a person knows whether the other nodes have the script.
            TargetWait::HookscriptNeeded { .. } => NeedsPerson,
            // If the doubt is right, Proxmox refuses: a VM runs on where it is, and a container is taken back.
            TargetWait::TargetInDoubt { .. } => Harmless,
            // The guests are only slower, and only until the node is back.
            TargetWait::TargetsOverloaded { .. } => Harmless,
            // It only warns if a person boots the node. The health checks compare the network before guests return.
            TargetWait::NetworkChangesStaged { .. } => Harmless,
            // The target has every feature that the guest sees.
            TargetWait::TargetCpuDiffers { .. } => Harmless,
            // The guests run on where they are, and a person is told.
            TargetWait::HomeIsOlder { .. } | TargetWait::FailbackCpuMismatch { .. } => Harmless,
            TargetWait::NoTarget { .. } | TargetWait::HaTargetCpuDiffers { .. } | TargetWait::StorageNotBack { .. } => {
                MustEndFirst
            }
        },
        Wait::Approval(_)
        | Wait::Budget(_)
        | Wait::Check(_)
        | Wait::Customer(_)
        | Wait::Disk(_)
        | Wait::Repair(_)
        | Wait::Round(_)
        | Wait::Stop(_)
        | Wait::Work(_) => MustEndFirst,
    }
}

/// The kind of a warning of a drain that is part of a rolling update.
pub(crate) fn classify_in_update(warning: &Wait, file: &RoundFile) -> WarningKind {
    use WarningKind::*;
    match warning {
        // Somebody may be working on the node that the update is about to change.
        Wait::Maintenance(MaintenanceWait::ForeignMaintenance { .. }) => NeedsPerson,
        // A container with a hook script has its own kind of downtime, and a VM's migration would only fail.
        Wait::Target(TargetWait::HookscriptNeeded { .. }) => Harmless,
        // The operator's check judges that storage.
        Wait::Storage(StorageWait::StorageCopiesUnknown { .. }) if file.check.is_some() => Harmless,
        // Each kind of downtime is approved by its name.
        _ if warning.is_planned_downtime() => Harmless,
        _ => classify_warning(warning),
    }
}

/// What the plan of a rolling update warns of, beyond the warnings of its drains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UpdateWarning {
    PinnedKernel,
    PackagesStayBehind,
    NextKernelUnknown,
    DkmsModules,
    RepositoriesDiffer,
    CephOrder,
    SeveralMetadataServers,
    /// Guests cannot go back from the new Proxmox to the old.
    OneWayGuests,
    /// The same, for guests that leave a node for its planned maintenance.
    OneWayGuestsOfPlannedWork,
    /// The cluster that is to go first lacks some of the packages.
    NoPrecedent,
    /// The update will wait: for a case, for customers, for another cluster, or for an obstacle to a drain.
    WillWait,
    /// A node is drained, although the file allows updates in place.
    NeedsDrain,
    /// The plan was made without refreshing the package lists.
    OnlyPreview,
}

impl UpdateWarning {
    pub(crate) fn kind(self) -> WarningKind {
        use WarningKind::*;
        match self {
            // The node keeps what it runs today, as its operator or apt has decided.
            Self::PinnedKernel | Self::PackagesStayBehind => Harmless,
            // The node is empty, and gets its guests back only after its health checks.
            Self::NextKernelUnknown => Harmless,
            // The node may boot without its driver for the network or the storage.
            Self::DkmsModules => NeedsPerson,
            // What they do to the versions of packages is compared, and refuses the plan.
            Self::RepositoriesDiffer => Harmless,
            // A new release of Ceph is refused, and the daemons of one release work together in any order.
            Self::CephOrder => Harmless,
            // Metadata servers of two versions can crash each other.
            Self::SeveralMetadataServers => MustEndFirst,
            // The update moves guests only to nodes that can run them, and every node ends with the new version.
            Self::OneWayGuests => Harmless,
            // They would stay away from their node after its maintenance.
            Self::OneWayGuestsOfPlannedWork => NeedsPerson,
            // The first node and its soak try those packages out, as they do without `after`.
            Self::NoPrecedent => Harmless,
            // It only announces a wait, which is decided when the node's turn comes.
            Self::WillWait => Harmless,
            // The drain's own warnings and downtime are judged.
            Self::NeedsDrain => Harmless,
            // A preview begins nothing.
            Self::OnlyPreview => Harmless,
        }
    }
}

/// What the plan of a cluster's stop warns of. What must end first is an obstacle there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StopWarning {
    NodesOffline,
    StoppedGuestsStartAtBoot,
    OwnGuestStaysOff,
    OwnLocationUnset,
    NeededGuestGoesEarly,
    NeededGuestStaysOff,
    StorageServerUnknown,
    ShortDeadline,
}

impl StopWarning {
    /// No mode and no schedule begins a stop. A person orders it, or a UPS, whose empty battery would do more harm than any
    /// of these. `doctor` shows them while there is time.
    pub(crate) fn kind(self) -> WarningKind {
        use WarningKind::*;
        match self {
            // The guests of such a node are down already, and it boots as it would without the stop.
            Self::NodesOffline => Harmless,
            // A retired copy of a server would be on the network.
            Self::StoppedGuestsStartAtBoot => NeedsPerson,
            // pitlane may be missing for the rest of the stop, or for the start.
            Self::OwnGuestStaysOff | Self::OwnLocationUnset => NeedsPerson,
            Self::NeededGuestGoesEarly | Self::NeededGuestStaysOff => NeedsPerson,
            // A guest may lose its storage or its power while it runs.
            Self::StorageServerUnknown | Self::ShortDeadline => NeedsPerson,
        }
    }
}
