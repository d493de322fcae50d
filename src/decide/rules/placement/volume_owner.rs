//! Proxmox does not copy a local volume that belongs to another guest, and reports that only in the migration's task.
//! Kubernetes' CSI plugin attaches such volumes (`vm-9999-pvc-…`).

use pitlane_model::observed::GuestKind;

use super::UnmetRequirement;
use super::needs::GuestNeeds;
use crate::view::ConversionResult;

pub(super) fn find_volume_owned_by_other_guest(guest: &GuestNeeds) -> Option<UnmetRequirement> {
    let mut owned =
        guest.local_volumes.iter().filter_map(|volume| Some((volume, parse_volume_owner_guest_id(volume)?)));
    let (volume, owner) = owned.find(|(_, owner)| *owner != guest.id.0)?;
    let drain_it = if guest.kind == GuestKind::Qemu { " (on a Kubernetes worker: kubectl drain)" } else { "" };
    Some(UnmetRequirement::new_certain(
        format!("its local volume {volume} belongs to guest {owner}"),
        format!("detach the volume{drain_it}, move it to shared storage, or shut the guest down"),
    ))
}

/// The id of the guest that owns the volume. On a directory storage it is in the folder's name, and on all others in
/// the volume's name.
fn parse_volume_owner_guest_id(volume: &str) -> Option<u32> {
    let mut parts = volume.split_once(':')?.1.rsplit('/');
    let name = parts.next()?;
    let by_name = || {
        let rest = ["vm-", "subvol-", "base-", "basevol-"].iter().find_map(|prefix| name.strip_prefix(prefix))?;
        rest.split_once('-')?.0.parse().into_option()
    };
    parts.next().and_then(|folder| folder.parse().into_option()).or_else(by_name)
}

#[cfg(test)]
mod tests {
    use super::parse_volume_owner_guest_id;

    #[test]
    fn the_owner_is_read_from_the_folder_or_the_name() {
        for (volume, owner) in [
            ("local-zfs:vm-9999-pvc-0a1b2c3d", Some(9999)),
            ("tank:subvol-200-disk-1", Some(200)),
            ("local:9999/vm-101-disk-0.raw", Some(9999)),
            ("local:101/data.qcow2", Some(101)),
            ("local-lvm:base-9000-disk-0/vm-135-disk-0", Some(135)),
            ("local:126/base-126-disk-0.qcow2/125/vm-125-disk-0.qcow2", Some(125)),
            ("lun:0.0.1.scsi-36001405", None),
        ] {
            assert_eq!(parse_volume_owner_guest_id(volume), owner, "{volume}");
        }
    }
}
