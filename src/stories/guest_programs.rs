//! Script commands that configure a guest for the recovery stories:
//!
//! - `config 101 protected`; also `shared-root`, `shared-cloudinit`, `unused` and `image-in-backups local:iso/a.iso`.
//! - `config 101 disk scsi1 gib 8 [no-backup | backup]`: adds a local disk; the key may also be `efidisk0` or
//!   `tpmstate0`.

use pitlane_model::ids::GuestId;
use pitlane_sim::SimCluster;
use pitlane_sim::world::GIB;

use crate::setup::parse_number;

const SHARED_STORAGE: &str = "ceph-vm";

pub(crate) fn configure_guest(world: &mut SimCluster, id: GuestId, setting: &[&str]) -> Result<(), String> {
    let nodes = world.nodes.keys().cloned().collect();
    let guest = world.guests.get_mut(&id).ok_or("no such guest")?;
    match setting {
        ["protected"] => guest.volumes.protected = true,
        ["shared-root"] => guest.storage_on = Some((SHARED_STORAGE.to_owned(), nodes)),
        ["shared-cloudinit"] => guest.volumes.shared_cloudinit = Some(format!("{SHARED_STORAGE}:vm-{id}-cloudinit")),
        ["unused"] => drop(guest.volumes.unused.insert(format!("local-lvm:vm-{id}-disk-9"))),
        ["image-in-backups", image] => guest.volumes.image_in_backups = Some((*image).to_owned()),
        ["disk", key, "gib", gib, option @ ..] => {
            let volume = format!("local-lvm:vm-{id}-disk-{}", guest.local_disks.len());
            guest.local_disks.insert(volume.clone(), parse_number(gib)? * GIB);
            guest.volumes.keys.insert(volume.clone(), (*key).to_owned());
            guest.volumes.backup.extend(option.first().map(|option| (volume, *option == "backup")));
        }
        _ => return Err("no such setting of a guest".to_owned()),
    }
    Ok(())
}
