//! What each reason is about. Subjects are stored, so their text must not change.

use super::Wait;
use crate::ids::GuestId;
use crate::text::words::format_list;

impl Wait {
    /// Identifies the wait without the measurements that change from turn to turn. Two waits with the same subject
    /// count as one, and get one journal entry.
    pub fn deduplication_key(&self) -> String {
        let name = self.name();
        match self {
            Self::AlarmNotListed { fault } | Self::FaultNotReported { fault } => format!("{name}/{fault}"),
            Self::ProblemReported { number, .. } => format!("{name}/{number}"),
            Self::UnknownDomain { domain } => format!("{name}/{domain}"),
            Self::CorrelatedAlarms { class, .. } => format!("{name}/{class}"),
            Self::SecondFailure { what, .. } | Self::NoHelper { what } => format!("{name}/{what}"),
            Self::Verdict { reasons } | Self::NotInPlaceNow { reasons } | Self::UpdateInPlaceBlocked { reasons } => {
                format!("{name}/{}", join_deduplication_keys(reasons))
            }
            Self::MissingPrivilege { privilege, path } => format!("{name}/{privilege}@{path}"),
            Self::ChannelOnNode { channel, .. } => format!("{name}/{channel}"),
            Self::Approval { hash } | Self::SecondPerson { hash, .. } => format!("{name}/{hash}"),
            Self::OutsideApproval { guest }
            | Self::ForeignMove { guest }
            | Self::ContainerRestarts { guest }
            | Self::ShutsDown { guest }
            | Self::GuestMoving { guest }
            | Self::GuestMissing { guest }
            | Self::NoTarget { guest, .. }
            | Self::Unmovable { guest, .. }
            | Self::GuestLocked { guest, .. }
            | Self::LockLeftBehind { guest, .. }
            | Self::GuestFrozen { guest, .. }
            | Self::GuestDown { guest, .. }
            | Self::MovedHere { guest, .. }
            | Self::HaNoCandidate { guest, .. }
            | Self::HaOverfills { guest, .. }
            | Self::HaGuestInError { guest, .. }
            | Self::HaStuck { guest, .. }
            | Self::HaFailbackCpuMismatch { guest, .. }
            | Self::MoveFails { guest, .. } => format!("{name}/{guest}"),
            Self::OutsideWindow { shut } => format!("{name}/{}", shut.stable_key()),
            Self::CephHealth { code, .. } => format!("{name}/{code}"),
            Self::NoStandbyMds { filesystems } => format!("{name}/{filesystems:?}"),
            Self::OsdsDown { osds }
            | Self::OsdsDead { osds }
            | Self::OsdMissing { osds }
            | Self::DisksWithTechnician { osds }
            | Self::DisksNeeded { osds, .. } => format!("{name}/{osds:?}"),
            Self::TooFewCopies { pool, .. } | Self::NoSpareCopy { pool, .. } => format!("{name}/{pool}"),
            Self::ForeignFlag { flag } => format!("{name}/{flag}"),
            Self::NooutForgotten { host, .. } => format!("{name}/{host}"),
            Self::OsdsPinned { flag, place } => format!("{name}/{flag}@{place}"),
            Self::DiskUnknown { disk, .. } | Self::NoOsdOn { disk, .. } => format!("{name}/{disk}"),
            Self::Scheduled { begins } | Self::DateMissed { begins, .. } => format!("{name}/{begins}"),
            Self::WorkNotAnnounced { customers, unowned, .. } => format!("{name}/{customers}/{}", unowned.len()),
            Self::CustomersObject { objections, calls, .. } => format!("{name}/{objections}/{calls}"),
            Self::CustomersSilent { customers, needed, due } => format!("{name}/{customers}/{needed}/{due}"),
            Self::HarmNotAnnounced { guests } | Self::OwnerUnknown { guests } => {
                format!("{name}/{}", format_list(guests))
            }
            Self::TargetInDoubt { guest, node, .. }
            | Self::HaTargetCpuDiffers { guest, node, .. }
            | Self::OldCloudinitDrive { guest, node, .. } => format!("{name}/{guest}/{node}"),
            Self::StorageNotBack { node, storage } => format!("{name}/{node}/{storage}"),
            Self::BackupRunning { node } | Self::NodeOffline { node } => format!("{name}/{node}"),
            Self::HookscriptNeeded { script, guests } => format!("{name}/{script}/{guests:?}"),
            Self::TargetCpuDiffers { guests }
            | Self::FailbackCpuMismatch { guests }
            | Self::HaFailbackOff { guests }
            | Self::HaLocalDisks { guests }
            | Self::HiddenGuests { guests }
            | Self::GuestsStillOnNode { guests }
            | Self::FirstMoves { guests }
            | Self::GuestsStartedOnNode { guests }
            | Self::StrandedGuests { guests }
            | Self::GuestsNotHome { guests }
            | Self::HomeIsOlder { guests, .. } => format!("{name}/{guests:?}"),
            Self::HaDead { who } => format!("{name}/{who}"),
            Self::HaRuleBroken { rule, .. } => format!("{name}/{rule}"),
            Self::CannotSee { source, .. } => format!("{name}/{}", source.subject_name()),
            Self::NoQuorum { member } => format!("{name}/{member}"),
            Self::OtherNodeHasFault { node, class } => format!("{name}/{node}/{class}"),
            Self::NoSpareCapacity { lost, .. } => format!("{name}/{lost}"),
            Self::NoGoodBackup { guests, lack } => format!("{name}/{lack:?}/{guests:?}"),
            Self::ReplicationUnhealthy { guests, ill } => format!("{name}/{ill:?}/{guests:?}"),
            Self::RoundApproval { hash, second, .. } => format!("{name}/{}/{second}", hash.short_form()),
            Self::RoundWaiting { reason, .. } => format!("{name}/{}", reason.deduplication_key()),
            Self::RoundHalted { why, .. } => format!("{name}/{why}"),
            Self::FirstSoak { until } | Self::Soaking { until } => format!("{name}/{until}"),
            Self::OtherCaseFirst { case, .. } => format!("{name}/{case}"),
            Self::PlannedWorkFirst { case, begins, .. } => format!("{name}/{case}/{begins}"),
            Self::NodeUnfit { node, why, .. } => format!("{name}/{node}/{}", why.replace(char::is_numeric, "")),
            Self::HelperWorking { doing, .. } => format!("{name}/{doing}"),
            Self::NotBackAfterReboot { seen, .. } => format!("{name}/{seen}"),
            Self::BridgesMissing { bridges, .. } => format!("{name}/{}", format_list(bridges)),
            Self::NodeServesStorage { storage, disks, cd_images, .. }
            | Self::GuestServesStorage { storage, disks, cd_images, .. } => {
                format!("{name}/{storage}/{}", list_storage_users(disks, cd_images))
            }
            Self::StorageGoesOffline { storage, .. }
            | Self::StorageCopiesUnknown { storage, .. }
            | Self::StorageServerMissing { storage, .. } => format!("{name}/{storage}"),
            Self::Unproved { check, .. } => format!("{name}/{check}"),
            Self::StepFails { effect, .. } => format!("{name}/{effect}"),
            Self::Unconfirmed { .. }
            | Self::QuietButUnproved { .. }
            | Self::TooManyAlarms { .. }
            | Self::ObserveOnly
            | Self::Paused { .. }
            | Self::PolicyGone { .. }
            | Self::NodesOut { .. }
            | Self::SharedBudgetSpent { .. }
            | Self::DomainOut { .. }
            | Self::OtherDrainFirst { .. }
            | Self::Queued { .. }
            | Self::DailyDrainLimit { .. }
            | Self::NodeDrainLimit { .. }
            | Self::TimeBoxTooShort { .. }
            | Self::ClocksDisagree
            | Self::CephNoQuorum { .. }
            | Self::CephUnexpected { .. }
            | Self::CephMixedVersions { .. }
            | Self::PgsUnclean { .. }
            | Self::MonQuorumAtRisk { .. }
            | Self::NoStandbyMgr
            | Self::MgrOnNode { .. }
            | Self::HostUnknown { .. }
            | Self::HostSplit { .. }
            | Self::NotOkToStop { .. }
            | Self::NoPgsCounted { .. }
            | Self::ForeignNoout { .. }
            | Self::NooutPending { .. }
            | Self::NooutStillSet { .. }
            | Self::DiskElsewhere { .. }
            | Self::ServedInPlace { .. }
            | Self::ForeignMoves { .. }
            | Self::HaDisarmed
            | Self::ForeignMaintenance { .. }
            | Self::AutoRebalance
            | Self::MaintenancePending
            | Self::MaintenanceStillOn
            | Self::NoMaintenanceCall { .. }
            | Self::HelperLimit { .. }
            | Self::QuorumAtRisk { .. }
            | Self::NoSpareQuorum { .. }
            | Self::QdeviceDisconnected { .. }
            | Self::TwoNodesOnly
            | Self::NotAMember { .. }
            | Self::NodeNotBack
            | Self::NoMemberAnyMore { .. }
            | Self::OwnLocationUnset
            | Self::PitlaneOnNode { .. }
            | Self::NoPlan { .. }
            | Self::NoCanary
            | Self::EmptyNotConfirmed { .. }
            | Self::StorageLost { .. }
            | Self::RecoveryOpen { .. }
            | Self::BackupsUnseen { .. }
            | Self::ReplicationUnseen { .. }
            | Self::ServicesRestart { .. }
            | Self::WorkHangs { .. }
            | Self::WorkFailed { .. }
            | Self::UpdateInPlaceFailed { .. }
            | Self::RebootIgnored { .. }
            | Self::HaFailbackToOlder { .. }
            | Self::StorageServersHidden
            | Self::Technician
            | Self::HandsOffPending
            | Self::WorkStopped { .. }
            | Self::WorkOrderPending
            | Self::WorkOrderCancelled { .. }
            | Self::LocateStillOn { .. }
            | Self::SilenceStillSet { .. } => name.to_owned(),
        }
    }

    /// A coarser form of [`Wait::deduplication_key`]. A wait is reported to people again only when this key changes.
    pub fn notification_key(&self) -> String {
        match self {
            Self::Verdict { reasons } | Self::NotInPlaceNow { reasons } | Self::UpdateInPlaceBlocked { reasons } => {
                reasons.first().map(Self::notification_key).unwrap_or_default()
            }
            Self::OsdsDown { .. } => self.name().to_owned(),
            Self::CustomersSilent { due, .. } => format!("{}/{due}", self.name()),
            other => other.deduplication_key(),
        }
    }
}

fn join_deduplication_keys(reasons: &[Wait]) -> String {
    let mut subjects: Vec<String> = reasons.iter().map(Wait::deduplication_key).collect();
    subjects.sort_unstable();
    subjects.dedup();
    subjects.join(",")
}

fn list_storage_users(guests_with_disks: &[GuestId], guests_with_cd_images: &[GuestId]) -> String {
    format_list(guests_with_disks.iter().chain(guests_with_cd_images))
}
