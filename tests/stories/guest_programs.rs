//! `qm`, `pct` and `pvesm` in the simulated root shell. They refuse what Proxmox's programs refuse.
//!
//! ```text
//! config 101 protected                  also: shared-root, shared-cloudinit, unused, image-in-backups local:iso/a.iso
//! config 101 disk scsi1 gib 8 [no-backup | backup]     a further local disk; efidisk0 and tpmstate0, too
//! ```

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::{Disk, GuestKind, storage_of};
use pitlane::sim::World;
use pitlane::sim::world::volumes::CLOUDINIT_DRIVE;
use pitlane::sim::world::{Actor, GIB, Guest, MigrateCall};

use crate::stories::setting::number;

const SHARED: &str = "ceph-vm";

pub fn configure(world: &mut World, id: GuestId, setting: &[&str]) -> Result<(), String> {
    let nodes = world.nodes.keys().cloned().collect();
    let guest = world.guests.get_mut(&id).ok_or("no such guest")?;
    match setting {
        ["protected"] => guest.volumes.protected = true,
        ["shared-root"] => guest.storage_on = Some((SHARED.to_owned(), nodes)),
        ["shared-cloudinit"] => guest.volumes.shared_cloudinit = Some(format!("{SHARED}:vm-{id}-cloudinit")),
        ["unused"] => drop(guest.volumes.unused.insert(format!("local-lvm:vm-{id}-disk-9"))),
        ["image-in-backups", image] => guest.volumes.image_in_backups = Some((*image).to_owned()),
        ["disk", key, "gib", gib, option @ ..] => {
            let volume = format!("local-lvm:vm-{id}-disk-{}", guest.local_disks.len());
            guest.local_disks.insert(volume.clone(), number(gib)? * GIB);
            guest.volumes.keys.insert(volume.clone(), (*key).to_owned());
            guest.volumes.backup.extend(option.first().map(|option| (volume, *option == "backup")));
        }
        _ => return Err("no such setting of a guest".to_owned()),
    }
    Ok(())
}

/// Whether the command succeeds as root on `host`. `None`: it is none of these programs' commands.
pub fn run(line: &str, id: GuestId, host: &NodeName, world: &mut World) -> Option<bool> {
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
                free_cloudinit(world, id, host, storage_of(volume));
            }
            true
        }
        ["for", "key", ..] => {
            let row = world.guests.get_mut(&id)?;
            row.local_cdrom.take_if(|image| !words.contains(&image.as_str()));
            true
        }
        ["if", .., "--protection", "0", "fi"] => set(world, id, "--protection", "0"),
        ["if", .., key, value, "fi"] => set(world, id, key, value),
        ["qm" | "pct", "set", _, key, value] => guest.is_some() && set(world, id, key, value),
        ["sed", "-i", _, volume, _] => {
            let (volumes, volume) = (&mut world.guests.get_mut(&id)?.volumes, volume.strip_suffix("$|d")?);
            if volumes.unused.remove(volume) {
                volumes.missing.remove(volume);
            }
            true
        }
        ["qm" | "pct", "migrate", _, target, ..] => guest.is_some_and(|guest| {
            let call = MigrateCall {
                guest: id,
                kind: guest.kind,
                node: host.clone(),
                target: target.into(),
                online: words.contains(&"--online"),
                restart: words.contains(&"--restart"),
                with_local_disks: words.contains(&"--with-local-disks"),
            };
            world.migrate(Actor::Human, host, &call).is_ok()
        }),
        _ => return None,
    })
}

/// A removed or replaced disk stays in the configuration as unused.
fn set(world: &mut World, id: GuestId, option: &str, value: &str) -> bool {
    let key = if option == "--delete" { value } else { option.trim_start_matches('-') };
    let old = disks(world, id).into_iter().find(|disk| disk.key == key);
    let Some(guest) = world.guests.get_mut(&id).filter(|guest| guest.lock.is_none()) else { return false };
    let is_forbidden = guest.volumes.protected && (option == "--delete" || guest.kind == GuestKind::Lxc);
    let volume = value.split(',').next().unwrap_or(value);
    match (key, volume) {
        ("protection", _) => guest.volumes.protected = value == "1",
        (_, "none") => guest.local_cdrom = None,
        (CLOUDINIT_DRIVE, _) => {
            let new = format!("{}:vm-{id}-cloudinit", storage_of(volume));
            (guest.cloudinit, guest.volumes.shared_cloudinit) =
                if storage_of(volume) == SHARED { (None, Some(new)) } else { (Some(new), None) };
        }
        _ if is_forbidden || key == "rootfs" => return false,
        _ => {
            if let Some(old) = old {
                guest.local_disks.remove(&old.volume);
                guest.volumes.unused.insert(old.volume);
            }
            if option != "--delete" && storage_of(volume) != SHARED {
                guest.local_disks.insert(volume.to_owned(), GIB);
                guest.volumes.keys.insert(volume.to_owned(), key.to_owned());
                guest.volumes.unused.remove(volume);
            }
        }
    }
    true
}

fn disks(world: &World, id: GuestId) -> Vec<Disk> {
    world.guests.get(&id).map(|guest| world.setup_of(id, guest).disks).unwrap_or_default()
}

fn free_cloudinit(world: &mut World, id: GuestId, host: &NodeName, storage: &str) {
    for guest in [world.guests.get_mut(&id), world.parked.get_mut(&id)].into_iter().flatten() {
        let is_freed = |node: &NodeName, volume: &str| {
            storage_of(volume) == storage && (storage == SHARED || node == host)
        };
        guest.volumes.old_cloudinit.retain(|(node, volume)| !is_freed(node, volume));
    }
}

/// Its cloud-init drive, wherever that lay, belongs to no guest until the file is put back.
pub fn park(world: &mut World, id: GuestId) {
    if let Some(mut guest) = world.guests.remove(&id) {
        leave_cloudinit(&mut guest);
        world.parked.insert(id, guest);
    }
}

fn leave_cloudinit(guest: &mut Guest) {
    let drive = guest.cloudinit_drive().map(|(_, volume)| (guest.node.clone(), volume));
    guest.volumes.old_cloudinit.extend(drive);
}

/// Local volumes do not move with the file. A replica on the new node has those that its job does not leave out.
pub fn move_file(world: &mut World, id: GuestId, to: &NodeName) {
    let has_replica = world.backups.jobs.iter().any(|job| job.guest == id && job.target.as_ref() == Some(to));
    let Some(guest) = world.guests.get_mut(&id) else { return };
    let local = guest.local_disks.keys().chain(&guest.volumes.unused);
    guest.volumes.missing =
        local.filter(|volume| !has_replica || guest.unreplicated.contains(*volume)).cloned().collect();
    if guest.cloudinit.is_some() {
        leave_cloudinit(guest);
    }
    guest.node = to.clone();
}

/// Only into a free ID, and not to a storage that has a cloud-init drive of that ID.
pub fn restore(world: &mut World, id: GuestId, node: &NodeName, storage: &str) -> bool {
    let Some(mut guest) = world.parked.get(&id).cloned().filter(|_| !world.guests.contains_key(&id)) else {
        return false;
    };
    let is_in_the_way = |(at, volume): &(NodeName, String)| {
        storage_of(volume) == storage && (storage == SHARED || at == node)
    };
    if guest.cloudinit_drive().is_some() && guest.volumes.old_cloudinit.iter().any(is_in_the_way) {
        return false;
    }
    for disk in world.setup_of(id, &guest).disks.iter().filter(|disk| !disk.backed_up) {
        if guest.kind == GuestKind::Qemu {
            guest.local_disks.remove(&disk.volume);
        }
    }
    put_disks_on(world, id, &mut guest, node, storage);
    guest.local_cdrom = guest.volumes.image_in_backups.clone().or(guest.local_cdrom);
    guest.snapshots.clear();
    guest.volumes.unused.clear();
    guest.volumes.missing.clear();
    guest.node = node.clone();
    world.guests.insert(id, guest);
    true
}

/// A guest of the world has one shared disk at most. So its local disks stay local where the node can hold them.
fn put_disks_on(world: &World, id: GuestId, guest: &mut Guest, node: &NodeName, storage: &str) {
    let row = |name: &str| world.nodes.get(node).and_then(|node| node.storages.get(name));
    let had_shared_disk = guest.storage_on.is_some() || guest.local_disks.is_empty();
    if row(storage).is_some_and(|row| row.shared) {
        guest.local_disks.retain(|volume, _| row(storage_of(volume)).is_some_and(|row| !row.inactive));
        if had_shared_disk || guest.local_disks.is_empty() {
            let nodes = world.nodes.iter().filter(|(_, node)| node.storages.contains_key(storage));
            guest.storage_on = Some((storage.to_owned(), nodes.map(|(name, _)| name.clone()).collect()));
        }
    } else if had_shared_disk {
        guest.storage_on = None;
        guest.local_disks.insert(format!("{storage}:vm-{id}-disk-{}", guest.local_disks.len()), 32 * GIB);
    }
}

/// The world refuses a start for other reasons, too.
pub fn can_start(world: &World, id: GuestId) -> bool {
    world.guests.get(&id).is_some_and(|guest| {
        guest.lock.is_none() && guest.local_disks.keys().all(|volume| !guest.volumes.missing.contains(volume))
    })
}
