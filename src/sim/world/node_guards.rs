//! What the guards of a restore find on a simulated node, for the script and for pasted commands alike.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestDisk, GuestKind};
use pitlane_model::recovery::MovableDisks;

use super::SimCluster;
use super::backup_content::SimBackupContent;

impl SimCluster {
    pub(super) fn has_space_for_backup(
        &self,
        node: &NodeName,
        storage: &str,
        backup: &SimBackupContent,
        reserve_mib: u64,
    ) -> bool {
        let created = backup.setup.disks.iter().filter(|disk| disk.backed_up || backup.guest.kind == GuestKind::Lxc);
        let needed: u64 = created.map(|disk| disk.bytes).sum();
        self.free_bytes_on(node, storage).is_none_or(|free| free >= needed + (reserve_mib << 20))
    }

    pub(super) fn has_available_memory(&self, name: &NodeName, bytes: u64, margin_mib: i64) -> bool {
        self.nodes.get(name).is_none_or(|node| {
            let available = node.memory - self.reported_memory_used_bytes(name, node);
            available >> 20 >= (bytes >> 20).saturating_add_signed(margin_mib)
        })
    }

    /// A guest that runs, or does not exist, needs no more memory.
    pub(super) fn has_memory_to_start(&self, node: &NodeName, id: GuestId, margin_mib: i64) -> bool {
        self.guests.get(&id).is_none_or(|guest| {
            (guest.is_active() && &guest.node == node) || self.has_available_memory(node, guest.memory, margin_mib)
        })
    }

    pub(super) fn find_unmovable_disk(&self, id: GuestId, movable: &MovableDisks) -> Option<GuestDisk> {
        let mut disks = self.disks_of_guest(id).into_iter().map(|disk| disk.config);
        disks.find(|disk| !movable.volumes.contains(&disk.volume) && !movable.storages.contains(disk.storage_name()))
    }

    pub(super) fn remove_devices_that_parked_file_lacks(&mut self, id: GuestId) {
        let Some(parked) = self.parked.get(&id) else { return };
        let Some(guest) = self.guests.get_mut(&id) else { return };
        guest.devices.retain(|device| parked.devices.contains(device));
        guest.hardware.mapped.retain(|key, _| parked.hardware.mapped.contains_key(key));
    }
}

/// Runs a line of a printed guard and returns whether it succeeds, or `None` if it is another command.
pub(super) fn run_guard_command(line: &str, id: GuestId, host: &NodeName, world: &mut SimCluster) -> Option<bool> {
    const VARIABLES: &[&str] = &[
        "ha_resource",
        "config",
        "sizes",
        "disks",
        "report",
        "disks_mib",
        "backup_mib",
        "guest_mib",
        "free_memory_mib",
        "host_setting",
        "host_keys",
        "taken",
        "mounts",
    ];
    let test = line.split_once(" || { echo ").map_or(line, |(test, _message)| test);
    let words: Vec<&str> = test.split(' ').collect();
    let backup = || world.backup_content(id, *world.backups.found_by_shell.get(&id)?);
    Some(match words[..] {
        ["#", ..] => true,
        // Simulated containers have no shared bind mounts.
        ["test", "-z", "\"$mounts\"", ..] => true,
        ["test", "-z", "\"$ha_resource\"", ..] => {
            world.ha.resources.get(&id).is_none_or(|resource| resource.requested == "ignored")
        }
        ["space_mib=$(pvesm", "status", "--storage", storage, .., reserve, "test", _, "-ge", needed] => {
            let reserve_mib: u64 = reserve.strip_suffix("}');")?.parse().ok()?;
            if needed == "0" {
                return Some(world.free_bytes_on(host, storage).is_none_or(|free| free >= reserve_mib << 20));
            }
            backup().is_none_or(|backup| world.has_space_for_backup(host, storage, &backup, reserve_mib))
        }
        ["test", .., "backup_mib", "+", margin, "))"] => {
            let margin_mib = margin.parse().ok()?;
            backup().is_none_or(|backup| world.has_available_memory(host, backup.guest.memory, margin_mib))
        }
        ["test", .., "guest_mib", "+", margin, "))"] => world.has_memory_to_start(host, id, margin.parse().ok()?),
        ["for", "disk", "in", "$disks;", "do", "case", "$disk", "in", ref patterns @ ..] => {
            world.find_unmovable_disk(id, &parse_movable_disks(patterns)).is_none()
        }
        ["for", "job", .., "pvesr", "disable", _, "done"] => {
            world.backups.jobs.iter_mut().filter(|job| job.guest == id).for_each(|job| job.disabled = true);
            true
        }
        ["test", "-z", "\"$host_keys\"", "||", "echo", ..] => {
            world.remove_devices_that_parked_file_lacks(id);
            true
        }
        // The simulation does not keep the oldest of several parked files.
        ["sed", _, "\"$(ls", .., "-qwF", _] => true,
        ["sed", .., "-qwF", volume] => {
            let parked = world.parked.get(&id);
            parked.is_some_and(|guest| world.guest_setup(id, guest).has_disk_with(volume.trim_matches('\'')))
        }
        // The line that tests a variable asks the simulated cluster instead.
        _ if line.split_once('=').is_some_and(|(name, _)| VARIABLES.contains(&name)) => true,
        _ => return None,
    })
}

/// Parses the patterns of a shell's `case`: `VOLUME | STORAGE:* )`.
fn parse_movable_disks(words: &[&str]) -> MovableDisks {
    let mut movable = MovableDisks::default();
    for pattern in words.iter().copied().take_while(|word| *word != ")").filter(|word| *word != "|") {
        match pattern.strip_suffix(":*") {
            Some(storage) => movable.storages.insert(storage.to_owned()),
            None => movable.volumes.insert(pattern.to_owned()),
        };
    }
    movable
}
