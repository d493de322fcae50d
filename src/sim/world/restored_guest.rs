//! Simulates `qmrestore` and `pct restore` under the guest's own ID, for the root shell and the restore script.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestKind, storage_name_of_volume};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::backup_content::SimBackupContent;
use super::guest_disks::{SimDisk, SimDiskData, lowest_free_volume};
use super::guest_programs::old_cloudinit_drive;
use super::{SimCluster, SimGuest};

/// A restore that began to write, for a recovery or a test.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimSpaceDemand {
    pub guest: GuestId,
    pub is_test: bool,
    pub storage: String,
    pub bytes: u64,
    pub free_bytes: u64,
}

/// The memory of a node just after a job or a pasted block has started a restored guest there.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimMemoryDemand {
    pub guest: GuestId,
    pub needed_bytes: u64,
    pub total_bytes: u64,
}

impl SimCluster {
    /// Restores a parked guest from its backup of that time. Fails if its ID is in use, if the storage already has a
    /// cloud-init drive for that ID, or if the disks do not fit.
    pub(super) fn restore_guest(&mut self, id: GuestId, backup_at: Time, node: &NodeName, storage: &str) -> bool {
        let Some(mut guest) = self.parked.get(&id).cloned().filter(|_| !self.guests.contains_key(&id)) else {
            return false;
        };
        let Some(content) = self.backup_content(id, backup_at) else { return false };
        if guest.cloudinit_key_and_volume().is_some() && old_cloudinit_drive(&guest, node, storage).is_some() {
            return false;
        }
        let bytes = self.backups.thin_data_bytes.get(&id).copied().unwrap_or_else(|| content.setup.backup_bytes());
        self.record_space_demand(id, node, storage, bytes);
        if self.free_bytes_on(node, storage).is_some_and(|free| free < bytes) {
            return false;
        }
        self.change_free_space(node, storage, |free| free.saturating_sub(bytes));
        let disks = allocate_restored_disks(id, &content, storage, self.old_volumes_seen_by(node, id, &guest));
        self.place_cloudinit_drive(id, &mut guest, node, storage);
        guest.memory = content.guest.memory;
        guest.memory_used = content.guest.memory_used;
        guest.devices = content.guest.devices;
        guest.hardware.mapped = content.guest.hardware.mapped;
        guest.local_cdrom = guest.volumes.image_in_backups.clone().or(guest.local_cdrom);
        guest.snapshots.clear();
        guest.storage_on = None;
        guest.volumes.unused.clear();
        guest.volumes.missing.clear();
        guest.volumes.restored_from = Some(backup_at);
        guest.node = node.clone();
        self.record_restore_task(node, id, if guest.kind == GuestKind::Lxc { "vzrestore" } else { "qmrestore" });
        self.guests.insert(id, guest);
        self.set_guest_disks(id, disks);
        true
    }

    /// `id` is that of the guest that the restore creates.
    pub(super) fn record_space_demand(&mut self, id: GuestId, node: &NodeName, storage: &str, bytes: u64) {
        let Some(free_bytes) = self.free_bytes_on(node, storage) else { return };
        let is_test = !self.parked.contains_key(&id);
        let demand = SimSpaceDemand { guest: id, is_test, storage: storage.to_owned(), bytes, free_bytes };
        self.backups.space_demands.push(demand);
    }

    pub(super) fn record_memory_demand(&mut self, id: GuestId) {
        let Some(guest) = self.guests.get(&id).filter(|guest| guest.is_active()) else { return };
        if guest.test_copy.is_some() || guest.volumes.restored_from.is_some() {
            let needed_bytes = self.node_memory_needed_bytes(&guest.node);
            let total_bytes = self.nodes[&guest.node].memory;
            self.backups.memory_demands.push(SimMemoryDemand { guest: id, needed_bytes, total_bytes });
        }
    }

    pub fn free_bytes_on(&self, node: &NodeName, storage: &str) -> Option<u64> {
        self.nodes.get(node)?.storages.get(storage)?.free
    }

    fn old_volumes_seen_by(&self, node: &NodeName, id: GuestId, parked: &SimGuest) -> BTreeSet<String> {
        let attached = self.configured_disks(id, parked).into_iter().map(|disk| disk.volume);
        let is_seen = |volume: &String| &parked.node == node || self.is_shared_storage(storage_name_of_volume(volume));
        attached.chain(parked.volumes.unused.clone()).filter(is_seen).collect()
    }

    /// A local cloud-init drive stays local if the node can hold it.
    fn place_cloudinit_drive(&self, id: GuestId, guest: &mut SimGuest, node: &NodeName, storage: &str) {
        let status = |name: &str| self.nodes.get(node).and_then(|node| node.storages.get(name));
        let is_unusable = |volume: &mut String| status(storage_name_of_volume(volume)).is_none_or(|one| one.inactive);
        if self.is_shared_storage(storage) && guest.cloudinit.take_if(is_unusable).is_some() {
            guest.volumes.shared_cloudinit = Some(format!("{storage}:vm-{id}-cloudinit"));
        }
    }
}

/// A VM comes back without the disks that its backup leaves out. A container gets an empty volume for each.
fn allocate_restored_disks(
    id: GuestId,
    content: &SimBackupContent,
    storage: &str,
    mut taken: BTreeSet<String>,
) -> Vec<SimDisk> {
    let mut disks = content.disks_with_data();
    disks.retain(|disk| disk.config.backed_up || content.guest.kind == GuestKind::Lxc);
    for disk in &mut disks {
        disk.config.volume = lowest_free_volume(id, storage, &taken);
        taken.insert(disk.config.volume.clone());
        disk.data = match disk.data.data_name() {
            Some(name) if disk.config.backed_up => SimDiskData::Restored(name.to_owned()),
            _ => SimDiskData::Empty,
        };
    }
    disks
}
