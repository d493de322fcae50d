//! Script commands that change a guest while its earlier backups keep their content, usable in the setup or as events.
//! Other commands, such as `config` and `give`, describe the guest as it has been since its last such change.
//!
//! - `changed 101 disk scsi1 added gib 100 on ceph-vm`: backups include it, unless it is a container's mount point.
//! - `changed 101 disk scsi1 removed`; also `replaced gib 400`, `resized gib 200`, `moved to local-lvm`, `excluded` and
//!   `included`. `set to VOLUME` gives the key another volume.
//! - `changed 101 memory 62`: in GiB, all of which the guest uses.
//! - `changed 101 device hostpci0 added`; also `removed`. A container's `mp3` is a bind mount.
//! - `changed 101 id reused`: a clone with the same name and settings takes the ID.
//! - `changed 101 9d ago memory 62`: any of the above, in the past. Write the oldest change first.
//!
//! A backup that begins in the same second as a change includes it.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::GuestDisk;
use pitlane_model::time::Time;
use pitlane_sim::SimCluster;
use pitlane_sim::world::GIB;
use pitlane_sim::world::guest_disks::{SimDisk, SimDiskData};

use crate::setup::parse_number;

pub(crate) fn change_guest_at(world: &mut SimCluster, id: GuestId, at: Time, words: &[&str]) -> Result<(), String> {
    world.preserve_backup_content(id, at);
    let guest = world.guests.get_mut(&id).ok_or("no such guest")?;
    match words {
        ["memory", gib] => {
            guest.memory = parse_number(gib)? * GIB;
            guest.memory_used = guest.memory;
        }
        ["device", key, "added"] if key.starts_with("mp") => guest.devices.push(format!("{key} (bind mount)")),
        ["device", key, "added"] => guest.devices.push((*key).to_owned()),
        ["device", key, "removed"] => {
            if !guest.remove_device(key) {
                return Err("no such device".to_owned());
            }
        }
        ["id", "reused"] => world.give_id_to_new_guest(id, None),
        ["disk", key, "added", "gib", gib, "on", storage] => {
            add_disk(world, id, key, parse_number(gib)? * GIB, storage)?
        }
        ["disk", key, change @ ..] => change_disk(world, id, key, change)?,
        _ => return Err("no such change of a guest".to_owned()),
    }
    Ok(())
}

fn add_disk(world: &mut SimCluster, id: GuestId, key: &str, bytes: u64, storage: &str) -> Result<(), String> {
    let mut disks = world.disks_of_guest(id);
    if disks.iter().any(|disk| disk.config.key == key) {
        return Err(format!("{key} is in use"));
    }
    let volume = world.new_volume_name(id, storage);
    let data = SimDiskData::Intact(volume.clone());
    let config = GuestDisk { key: key.to_owned(), volume, bytes, backed_up: !key.starts_with("mp"), replicated: true };
    disks.push(SimDisk { config, data });
    world.set_guest_disks(id, disks);
    Ok(())
}

fn change_disk(world: &mut SimCluster, id: GuestId, key: &str, words: &[&str]) -> Result<(), String> {
    let mut disks = world.disks_of_guest(id);
    let SimDisk { config, data } = disks.iter_mut().find(|disk| disk.config.key == key).ok_or("no such disk")?;
    match words {
        ["removed"] => disks.retain(|disk| disk.config.key != key),
        ["replaced", "gib", gib] => {
            config.volume = world.new_volume_name(id, config.storage_name());
            config.bytes = parse_number(gib)? * GIB;
            *data = SimDiskData::Intact(config.volume.clone());
        }
        ["resized", "gib", gib] => config.bytes = parse_number(gib)? * GIB,
        ["moved", "to", storage] => config.volume = world.new_volume_name(id, storage),
        ["set", "to", volume] => (*volume).clone_into(&mut config.volume),
        ["excluded"] => config.backed_up = false,
        ["included"] => config.backed_up = true,
        _ => return Err("no such change of a disk".to_owned()),
    }
    world.set_guest_disks(id, disks);
    Ok(())
}
