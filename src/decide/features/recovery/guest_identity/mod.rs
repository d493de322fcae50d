//! Decides which guest holds an ID: the same one as at the last poll, that guest restored from a backup, or a new one.
//!
//! In: the saved recovery info and new readings. Out: the guest's history. Uses nothing else of the recovery.

mod volume_origins;

use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{ClusterSnapshot, GuestDisk, GuestKind};
use pitlane_model::recovery::{
    ClusterSetup, GuestHistory, GuestRecoveryInfo, GuestRestore, KnownGuest, RecoveryCatalog,
};
use pitlane_model::time::{Time, age_at};
pub(super) use volume_origins::record_volume_origins;
use volume_origins::{find_source_of_move, is_renumbered_by_migration};

/// How long a destroyed guest is kept on record. If it is restored later than that, it counts as a guest that pitlane
/// has never seen.
const DESTROYED_GUEST_RETENTION: Duration = Duration::from_secs(30 * 24 * 3600);
const FORMER_NAMES_KEPT: usize = 5;

/// Fills in the history of `current`, which so far has only its name, kind and identity. Returns `true` if `current` is
/// the same guest as the one whose recovery info is stored under `id`.
pub(crate) fn fill_history_and_match_stored_guest(
    id: GuestId,
    current: &mut KnownGuest,
    catalog: &RecoveryCatalog,
    now: Time,
) -> bool {
    let known = catalog.guests.get(&id).map(KnownGuest::from);
    let earlier = known.as_ref().or(catalog.cluster.destroyed_guests.get(&id));
    let same = earlier.and_then(|earlier| is_same_guest(earlier, current));

    if let (Some(earlier), Some(true)) = (earlier, same) {
        current.created_at = earlier.created_at;
        current.history = earlier.history.clone();
        let names = &mut current.history.former_names;
        names.insert(0, earlier.name.clone());
        names.retain(|name| *name != current.name);
        names.truncate(FORMER_NAMES_KEPT);

        if earlier.identity.is_same_guest(&current.identity) == Some(false) {
            current.history.macs_changed_at = Some(now);
        }
        let macs = &mut current.history.former_macs;
        macs.splice(..0, earlier.identity.macs.iter().cloned());
        macs.retain(|mac| current.identity.uuid.is_none() && !current.identity.macs.contains(mac));
        macs.truncate(FORMER_NAMES_KEPT);
        return known.is_some();
    }

    // Guests found by the very first poll have existed for an unknown time.
    if catalog.cluster.read_at.is_some() && !catalog.cluster.unread_guests.contains(&id) {
        current.created_at = Some(now);
        current.history = GuestHistory {
            absent_at: catalog.cluster.read_at,
            predecessor: if same == Some(false) { earlier.map(|earlier| earlier.name.clone()) } else { None },
            ..GuestHistory::default()
        };
    }
    false
}

/// Whether both records describe the same guest; `None` if that is unknown. If the ID was in use the whole time, the
/// guest counts as the same unless there is evidence against it. If the ID was free in between, it counts as the same
/// only with evidence.
fn is_same_guest(earlier: &KnownGuest, current: &KnownGuest) -> Option<bool> {
    let same = earlier.identity.is_same_guest(&current.identity);
    // A container with the same name counts as the same guest even if its MAC address has changed, because `pct set
    // --net0` without `hwaddr` assigns a new one. Its earlier backups then need an operator's choice.
    let is_container = earlier.kind == GuestKind::Lxc && current.kind == GuestKind::Lxc;
    if is_container && earlier.disappeared_at.is_none() && earlier.name == current.name {
        return Some(true);
    }
    if earlier.kind != current.kind || same == Some(false) {
        return Some(false);
    }
    // If the ID was free in between, only a matching UUID is proof enough by itself.
    if earlier.disappeared_at.is_none() || (same == Some(true) && current.identity.uuid.is_some()) {
        return Some(true);
    }
    // Hosting providers tie MAC addresses to IP addresses, so the next customer may get the same MAC address.
    if earlier.name != current.name && !earlier.history.former_names.contains(&current.name) {
        return Some(false);
    }
    same.or(earlier.identity.ctime.and(current.identity.ctime).map(|_| true))
}

/// Whether `current` is neither the guest from before the outage nor the one in the backup that its plan restores.
pub(super) fn is_id_reused(restore: &GuestRestore, current: &GuestRecoveryInfo) -> bool {
    let before = &restore.recovery_info;
    let identity = &current.setup.identity;
    let is_as_before = before.setup.identity.is_same_guest(identity).unwrap_or(before.name == current.name);
    let is_as_in_backup =
        restore.backup_content().is_some_and(|backup| backup.setup.identity.is_same_guest(identity) == Some(true));
    before.kind != current.kind || !(is_as_before || is_as_in_backup)
}

/// Records the disks that were added to backups since `previous_info` was read.
pub(crate) fn record_added_disks(
    recovery_info: &mut GuestRecoveryInfo,
    previous_info: &GuestRecoveryInfo,
    cluster: &ClusterSetup,
) {
    let read_at = if is_being_restored(previous_info) { None } else { last_config_read_time(previous_info, cluster) };
    let lacked_at = |disk: &GuestDisk| {
        // A disk that was only moved, or reattached under another key, is in the same backups as before.
        let same = previous_info.setup.disks.iter().find(|earlier| earlier.volume == disk.volume);
        let same = if is_renumbered_by_migration(disk, recovery_info, previous_info) { None } else { same };
        match same.or_else(|| find_source_of_move(disk, recovery_info, previous_info)) {
            Some(earlier) if earlier.backed_up => previous_info.history.added_disks.get(&earlier.key).copied(),
            _ => read_at,
        }
    };
    let included = recovery_info.setup.disks.iter().filter(|disk| disk.backed_up);
    let added = included.filter_map(|disk| Some((disk.key.clone(), lacked_at(disk)?))).collect();
    recovery_info.history.added_disks = added;
}

/// While a restore runs, and after it has failed, the guest's configuration is empty. The disks that follow come from a
/// backup.
pub(super) fn is_being_restored(recovery_info: &GuestRecoveryInfo) -> bool {
    recovery_info.setup.disks.is_empty() && recovery_info.setup.identity.uuid_or_macs().is_empty()
}

pub(crate) fn last_config_read_time(recovery_info: &GuestRecoveryInfo, cluster: &ClusterSetup) -> Option<Time> {
    recovery_info.history.setup_read_at.max(cluster.setups_read_at)
}

/// Records the guests that have left the recovery catalog as destroyed, and tracks the guests of the first poll whose
/// configuration is still unread.
pub(crate) fn record_missing_guests(
    old: &RecoveryCatalog,
    new: &mut RecoveryCatalog,
    cluster: &ClusterSnapshot,
    now: Time,
) {
    let RecoveryCatalog { cluster: setup, guests } = new;
    let gone = old.guests.iter().filter(|(id, _)| !guests.contains_key(id));
    setup.destroyed_guests.extend(
        gone.map(|(id, recovery_info)| (*id, KnownGuest { disappeared_at: Some(now), ..recovery_info.into() })),
    );
    setup.destroyed_guests.retain(|id, guest| {
        !guests.contains_key(id) && guest.disappeared_at.is_some_and(|at| age_at(now, at) < DESTROYED_GUEST_RETENTION)
    });
    if old.cluster.read_at.is_none() {
        setup.unread_guests = cluster.guests.keys().copied().collect();
    }
    setup.unread_guests.retain(|id| cluster.guests.contains_key(id) && !guests.contains_key(id));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{running_vm_on, secs_after_noon};

    /// The disks that count as added if the guest had no disk, and this UUID, at the previous reading.
    fn disks_added_after_reading(uuid: Option<&str>) -> Vec<String> {
        let mut previous = GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve1"));
        previous.setup.identity.uuid = uuid.map(str::to_owned);
        let mut current = previous.clone();
        let volume = "local:vm-101-disk-0".to_owned();
        current.setup.disks.push(GuestDisk {
            key: "scsi0".to_owned(),
            volume,
            bytes: 1,
            backed_up: true,
            replicated: true,
        });
        let cluster = ClusterSetup { setups_read_at: Some(secs_after_noon(0)), ..ClusterSetup::default() };
        record_added_disks(&mut current, &previous, &cluster);
        current.history.added_disks.into_keys().collect()
    }

    #[test]
    fn disks_that_follow_the_empty_configuration_of_a_restore_are_in_the_backup() {
        assert!(disks_added_after_reading(None).is_empty());
        assert_eq!(disks_added_after_reading(Some("9f553843-0ff2-4693-96c8-770d97ac9457")), ["scsi0"]);
    }
}
