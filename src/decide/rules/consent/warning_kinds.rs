//! The kinds of the warnings of rolling updates and of a cluster's stop. A wait declares its own kind.

use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::wait::{MaintenanceWait, StorageWait, TargetWait, Wait, WarningKind};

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
        _ => warning.warning_kind(),
    }
}

/// What the plan of a rolling update warns of, beyond the warnings of its drains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UpdateWarning {
    PinnedKernel,
    PackagesStayBehind,
    NextKernelUnknown,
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
    /// The first nodes run no VM or no container, and later ones do.
    GuestsNotTried,
    /// HA may move the containers that are left on updated nodes.
    BalancerMovesContainers,
}

impl UpdateWarning {
    pub(crate) fn kind(self) -> WarningKind {
        use WarningKind::*;
        match self {
            // The node keeps what it runs today, as its operator or apt has decided.
            Self::PinnedKernel | Self::PackagesStayBehind => Harmless,
            // The node is empty, and gets its guests back only after its health checks.
            Self::NextKernelUnknown => Harmless,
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
            // No allowed order would try more. The first of these guests that fails after its move halts the update.
            Self::GuestsNotTried => Harmless,
            // It does so without an update too, and each drain has its own warning of it.
            Self::BalancerMovesContainers => Harmless,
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
