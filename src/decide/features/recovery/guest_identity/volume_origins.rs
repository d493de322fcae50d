//! Notes how each new volume of a guest came about, because a volume's name does not tell whether a backup holds it.

use pitlane_model::observed::GuestDisk;
use pitlane_model::recovery::{ClusterSetup, GuestRecoveryInfo, VolumeOrigin};

use super::{is_being_restored, last_config_read_time};

pub(crate) fn record_volume_origins(
    guest: &mut GuestRecoveryInfo,
    previous: &GuestRecoveryInfo,
    cluster: &ClusterSetup,
) {
    let Some(read_at) = last_config_read_time(previous, cluster) else { return };
    let has_volume =
        |info: &GuestRecoveryInfo, volume: &str| info.setup.has_disk_with(volume) || info.setup.unused.contains(volume);
    let mut origins = guest.history.volume_origins.clone();
    let has_new_name =
        |disk: &&GuestDisk| !has_volume(previous, &disk.volume) || is_renumbered_by_migration(disk, guest, previous);
    for disk in guest.setup.disks.iter().filter(has_new_name) {
        let source = find_source_of_move(disk, guest, previous);
        let origin = match source.and_then(|source| guest.history.volume_origins.get(&source.volume)) {
            Some(VolumeOrigin::Created(at)) => VolumeOrigin::Created(*at),
            _ if source.is_some() || is_being_restored(previous) => VolumeOrigin::Moved(read_at),
            _ => VolumeOrigin::Created(read_at),
        };
        origins.insert(disk.volume.clone(), origin);
    }
    origins.retain(|volume, _| has_volume(guest, volume));
    guest.history.volume_origins = origins;
}

pub(super) fn is_renumbered_by_migration(
    disk: &GuestDisk,
    guest: &GuestRecoveryInfo,
    previous: &GuestRecoveryInfo,
) -> bool {
    guest.node != previous.node && guest.setup.find_disk_before_renumbering(disk, &previous.setup).is_some()
}

/// The disk of the previous reading of which `disk` seems to be a copy. A migration or a restore may rename a volume
/// within its storage.
pub(super) fn find_source_of_move<'p>(
    disk: &GuestDisk,
    guest: &GuestRecoveryInfo,
    previous: &'p GuestRecoveryInfo,
) -> Option<&'p GuestDisk> {
    let earlier = previous.setup.disks.iter().find(|earlier| earlier.key == disk.key)?;
    let is_copy = if guest.node == previous.node {
        (disk.may_be_moved_from(earlier) && !guest.setup.has_disk_with(&earlier.volume))
            || guest.setup.find_disk_before_renumbering(disk, &previous.setup).is_some()
    } else {
        disk.has_size_of(earlier)
    };
    is_copy.then_some(earlier)
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;
    use pitlane_model::observed::DriveSetting;

    use super::*;
    use crate::fixture::{running_vm_on, secs_after_noon};

    /// Reads a guest once a second, with these nodes, volumes and sizes in GiB. Returns the origins that remain.
    fn origins_after(readings: &[(&str, &str, u64)]) -> Vec<VolumeOrigin> {
        let mut guest = GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve1"));
        for (second, &(node, volume, gib)) in (0..).zip(readings) {
            let previous = guest.clone();
            let disk = GuestDisk {
                key: "scsi0".into(),
                volume: volume.into(),
                bytes: gib << 30,
                backed_up: true,
                replicated: true,
            };
            guest.node = node.into();
            guest.setup.disks = vec![disk];
            guest.history.setup_read_at = Some(secs_after_noon(second));
            record_volume_origins(&mut guest, &previous, &ClusterSetup::default());
        }
        guest.history.volume_origins.into_values().collect()
    }

    #[test]
    fn a_new_disk_stays_new_when_a_migration_swaps_the_names() {
        let created = VolumeOrigin::Created(secs_after_noon(0));
        let mut previous = GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve1"));
        previous.history.setup_read_at = Some(secs_after_noon(1));
        previous.history.volume_origins.insert("tank:a".to_owned(), created);
        let mut guest = previous.clone();
        guest.node = "pve2".into();
        for (key, before, after) in [("scsi0", "tank:b", "tank:a"), ("scsi1", "tank:a", "tank:b")] {
            previous.setup.add_disk(key, &DriveSetting::parse(before));
            guest.setup.add_disk(key, &DriveSetting::parse(after));
        }
        record_volume_origins(&mut guest, &previous, &ClusterSetup::default());
        assert_eq!(guest.history.volume_origins["tank:a"], VolumeOrigin::Moved(secs_after_noon(1)));
        assert_eq!(guest.history.volume_origins["tank:b"], created);
    }

    #[test]
    fn only_a_copy_of_an_old_volume_counts_as_moved() {
        let first = ("pve1", "tank:a", 8);
        let moved = VolumeOrigin::Moved(secs_after_noon(0));
        let created = VolumeOrigin::Created(secs_after_noon(0));
        assert!(origins_after(&[first, ("pve1", "tank:a", 9)]).is_empty(), "resized");
        assert_eq!(origins_after(&[first, ("pve1", "ceph:a", 8)]), [moved], "another storage");
        assert_eq!(origins_after(&[first, ("pve2", "tank:b", 8)]), [moved], "renamed by a migration");
        assert_eq!(origins_after(&[first, ("pve1", "ceph:a", 80)]), [created], "another size");
        assert_eq!(origins_after(&[first, ("pve1", "tank:b", 8), ("pve1", "ceph:b", 8)]), [created], "new, then moved");
    }
}
