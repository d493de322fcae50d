//! Simulates `qm`, `pct` and `pvesm` for the root shell and the restore script. They refuse what Proxmox's programs
//! refuse.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestDisk, GuestKind, storage_name_of_volume};

use super::guest_disks::{SimDisk, SimDiskData};
use super::volumes::CLOUDINIT_DRIVE;
use super::{GIB, SimActor, SimCluster, SimGuest, SimMigrateCall};

const SHARED_STORAGE: &str = "ceph-vm";

/// Runs the command as root on `host` and returns whether it succeeds, or `None` if it is not one of these programs'
/// commands.
pub(super) fn run_guest_command(line: &str, id: GuestId, host: &NodeName, world: &mut SimCluster) -> Option<bool> {
    let words: Vec<&str> = line.split(' ').map(|word| word.trim_matches(['\'', ';'])).collect();
    let guest = world.guests.get(&id).filter(|guest| &guest.node == host).cloned();
    Some(match words[..] {
        ["test", "-z", "\"$(find", ..] => !world.guests.contains_key(&id),
        ["for", "volume", "in", _, "list", storage, ..] => {
            free_cloudinit(world, id, host, storage);
            true
        }
        ["test", "-e", _, "||", "pvesm", "free", volume] => {
            if guest.is_none() {
                free_cloudinit(world, id, host, storage_name_of_volume(volume));
            }
            true
        }
        ["for", "key", ..] => {
            let row = world.guests.get_mut(&id)?;
            row.local_cdrom.take_if(|image| !words.contains(&image.as_str()));
            true
        }
        ["if", .., "--protection", "0", "fi"] => set_guest_option(world, id, "--protection", "0"),
        ["if", .., key, value, "fi"] => set_guest_option(world, id, key, value),
        ["qm" | "pct", "set", _, key, value] => guest.is_some() && set_guest_option(world, id, key, value),
        ["sed", "-i", _, volume, _] => {
            world.guests.get(&id)?;
            forget_volume(world, id, volume.strip_suffix("$|d")?);
            true
        }
        ["qm" | "pct", "migrate", _, target, ..] => guest.is_some_and(|guest| {
            let call = SimMigrateCall {
                guest: id,
                kind: guest.kind,
                node: host.clone(),
                target: target.into(),
                online: words.contains(&"--online"),
                restart: words.contains(&"--restart"),
                with_local_disks: words.contains(&"--with-local-disks"),
            };
            world.request_migration(SimActor::Human, host, &call).is_ok()
        }),
        _ => return None,
    })
}

/// Simulates `qm set` and `pct set`. A removed or replaced disk stays in the configuration as unused.
pub(super) fn set_guest_option(world: &mut SimCluster, id: GuestId, option: &str, value: &str) -> bool {
    let key = if option == "--delete" { value } else { option.trim_start_matches('-') };
    let Some(guest) = world.guests.get_mut(&id).filter(|guest| guest.lock.is_none()) else { return false };
    let is_forbidden = guest.volumes.protected && (option == "--delete" || guest.kind == GuestKind::Lxc);
    let volume = value.split(',').next().unwrap_or(value);
    match (key, volume) {
        ("protection", _) => guest.volumes.protected = value == "1",
        (_, "none") => guest.local_cdrom = None,
        (CLOUDINIT_DRIVE, _) => {
            let new = format!("{}:vm-{id}-cloudinit", storage_name_of_volume(volume));
            (guest.cloudinit, guest.volumes.shared_cloudinit) =
                if storage_name_of_volume(volume) == SHARED_STORAGE { (None, Some(new)) } else { (Some(new), None) };
        }
        _ if is_forbidden || key == "rootfs" => return false,
        _ if option == "--delete" => {
            if !guest.remove_device(key) {
                replace_disk(world, id, key, None);
            }
        }
        _ => {
            let disk = disk_to_attach(world, id, key, volume);
            replace_disk(world, id, key, Some(disk));
        }
    }
    true
}

/// A volume that the guest once had comes with its data. `STORAGE:1` allocates an empty one.
fn disk_to_attach(world: &SimCluster, id: GuestId, key: &str, volume: &str) -> SimDisk {
    let key = key.to_owned();
    let earlier: Vec<SimDisk> = world.earlier_contents_of(id).flat_map(|content| content.disks_with_data()).collect();
    if let Some(SimDisk { config, data }) = earlier.into_iter().rfind(|disk| disk.config.volume == volume) {
        return SimDisk { config: GuestDisk { key, ..config }, data };
    }
    let volume =
        volume.strip_suffix(":1").map_or_else(|| volume.to_owned(), |storage| world.new_volume_name(id, storage));
    SimDisk {
        config: GuestDisk { key, volume, bytes: GIB, backed_up: true, replicated: true },
        data: SimDiskData::Empty,
    }
}

fn replace_disk(world: &mut SimCluster, id: GuestId, key: &str, new: Option<SimDisk>) {
    let mut disks = world.disks_of_guest(id);
    let Some(guest) = world.guests.get_mut(&id) else { return };
    guest.volumes.unused.extend(disks.extract_if(.., |disk| disk.config.key == key).map(|disk| disk.config.volume));
    if let Some(disk) = new {
        guest.volumes.unused.remove(&disk.config.volume);
        disks.push(disk);
    }
    world.set_guest_disks(id, disks);
}

/// Deletes a volume's `unused` line, without freeing the volume.
pub(super) fn forget_volume(world: &mut SimCluster, id: GuestId, volume: &str) {
    if let Some(SimGuest { volumes, .. }) = world.guests.get_mut(&id)
        && volumes.unused.remove(volume)
    {
        volumes.missing.remove(volume);
    }
}

/// Returns a leftover cloud-init drive of the guest that `node` sees on the storage.
pub(super) fn old_cloudinit_drive<'g>(guest: &'g SimGuest, node: &NodeName, storage: &str) -> Option<&'g String> {
    let is_in_the_way = |(at, volume): &&(NodeName, String)| {
        storage_name_of_volume(volume) == storage && (storage == SHARED_STORAGE || at == node)
    };
    guest.volumes.old_cloudinit.iter().find(is_in_the_way).map(|(_, volume)| volume)
}

pub(super) fn free_cloudinit(world: &mut SimCluster, id: GuestId, host: &NodeName, storage: &str) {
    for guest in [world.guests.get_mut(&id), world.parked.get_mut(&id)].into_iter().flatten() {
        let is_freed = |node: &NodeName, volume: &str| {
            storage_name_of_volume(volume) == storage && (storage == SHARED_STORAGE || node == host)
        };
        guest.volumes.old_cloudinit.retain(|(node, volume)| !is_freed(node, volume));
    }
}

/// Moves the guest's configuration file out of the cluster. Its cloud-init drive is orphaned until the file is put
/// back.
pub fn park_guest(world: &mut SimCluster, id: GuestId) {
    world.preserve_backup_content(id, world.now);
    if let Some(mut guest) = world.guests.remove(&id).filter(|guest| !guest.is_empty_shell) {
        orphan_cloudinit_drive(&mut guest);
        world.parked.insert(id, guest);
    }
}

fn orphan_cloudinit_drive(guest: &mut SimGuest) {
    let drive = guest.cloudinit_key_and_volume().map(|(_, volume)| (guest.node.clone(), volume));
    guest.volumes.old_cloudinit.extend(drive);
}

/// Moves the guest's configuration file to another node. Local volumes go missing, unless they are replicated to that
/// node.
pub fn move_config_file(world: &mut SimCluster, id: GuestId, to: &NodeName) {
    world.preserve_backup_content(id, world.now);
    world.safety.recovered_guests.insert(id);
    let reversed = world.replication_jobs(id);
    let has_replica =
        world.backups.jobs.iter().chain(&reversed).any(|job| job.guest == id && job.target.as_ref() == Some(to));
    let Some(guest) = world.guests.get_mut(&id) else { return };
    let local = guest.local_disks.keys().chain(&guest.volumes.unused);
    guest.volumes.missing =
        local.filter(|volume| !has_replica || guest.unreplicated.contains(*volume)).cloned().collect();
    if guest.cloudinit.is_some() {
        orphan_cloudinit_drive(guest);
    }
    guest.node = to.clone();
}

/// Whether the guest is unlocked and has all its local volumes. The simulated cluster may still refuse the start for
/// other reasons.
pub(super) fn can_start(world: &SimCluster, id: GuestId) -> bool {
    world.guests.get(&id).is_some_and(|guest| {
        guest.lock.is_none() && guest.local_disks.keys().all(|volume| !guest.volumes.missing.contains(volume))
    })
}
