//! Notes how each new volume of a guest came about, because a volume's name does not tell whether a backup holds it.

use pitlane_model::observed::GuestDisk;
use pitlane_model::recovery::{ClusterSetup, GuestRecoveryInfo, VolumeOrigin};

use super::guest_identity::{is_being_restored, last_config_read_time};

pub(super) fn record_volume_origins(
    guest: &mut GuestRecoveryInfo,
    previous: &GuestRecoveryInfo,
    cluster: &ClusterSetup,
) {
    let Some(read_at) = last_config_read_time(previous, cluster) else { return };
    let has_volume =
        |info: &GuestRecoveryInfo, volume: &str| info.setup.has_disk_with(volume) || info.setup.unused.contains(volume);
    let mut origins = std::mem::take(&mut guest.history.volume_origins);
    for disk in guest.setup.disks.iter().filter(|disk| !has_volume(previous, &disk.volume)) {
        let source = find_source_of_move(disk, guest, previous);
        let origin = match source.and_then(|source| origins.get(&source.volume)) {
            Some(VolumeOrigin::Created(at)) => VolumeOrigin::Created(*at),
            _ if source.is_some() || is_being_restored(previous) => VolumeOrigin::Moved(read_at),
            _ => VolumeOrigin::Created(read_at),
        };
        origins.insert(disk.volume.clone(), origin);
    }
    origins.retain(|volume, _| has_volume(guest, volume));
    guest.history.volume_origins = origins;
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
        disk.may_be_moved_from(earlier) && !guest.setup.has_disk_with(&earlier.volume)
    } else {
        disk.has_size_of(earlier)
    };
    is_copy.then_some(earlier)
}
