//! A guest's disks as one list, each with the data that it holds.

use std::collections::BTreeSet;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::GuestDisk;
use serde::{Deserialize, Serialize};

use super::{SimCluster, SimGuest};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimDisk {
    pub config: GuestDisk,
    pub data: SimDiskData,
}

/// Data is named after the volume on which it was first written. It keeps that name when it is moved or restored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimDiskData {
    Intact(String),
    Restored(String),
    Empty,
}

impl SimDiskData {
    pub fn data_name(&self) -> Option<&str> {
        match self {
            Self::Intact(name) | Self::Restored(name) => Some(name),
            Self::Empty => None,
        }
    }
}

impl SimGuest {
    pub(super) fn disk_with_data(&self, config: GuestDisk) -> SimDisk {
        let data = self.volumes.data.get(&config.volume).cloned();
        SimDisk { data: data.unwrap_or_else(|| SimDiskData::Intact(config.volume.clone())), config }
    }
}

impl SimCluster {
    /// Empty if there is no such guest.
    pub fn disks_of_guest(&self, id: GuestId) -> Vec<SimDisk> {
        self.guests.get(&id).map(|guest| self.disks_in_config(id, guest)).unwrap_or_default()
    }

    pub fn disks_in_config(&self, id: GuestId, guest: &SimGuest) -> Vec<SimDisk> {
        self.configured_disks(id, guest).into_iter().map(|config| guest.disk_with_data(config)).collect()
    }

    /// Replaces all disks in the guest's configuration.
    pub fn set_guest_disks(&mut self, id: GuestId, disks: Vec<SimDisk>) {
        let Some(mut guest) = self.guests.remove(&id) else { return };
        let restriction = guest.storage_on.take();
        guest.local_disks.clear();
        guest.unreplicated.clear();
        guest.volumes.shared_disks.clear();
        for SimDisk { config, data } in disks {
            let storage = config.storage_name();
            if self.is_shared_storage(storage) {
                let having = self.nodes.iter().filter(|(_, node)| node.storages.contains_key(storage));
                let nodes = match &restriction {
                    Some((restricted, nodes)) if restricted == storage => nodes.clone(),
                    _ => having.map(|(name, _)| name.clone()).collect(),
                };
                guest.storage_on.get_or_insert((storage.to_owned(), nodes));
                guest.volumes.shared_disks.insert(config.volume.clone(), config.bytes);
            } else {
                guest.local_disks.insert(config.volume.clone(), config.bytes);
            }
            if !config.replicated {
                guest.unreplicated.insert(config.volume.clone());
            }
            guest.volumes.keys.insert(config.volume.clone(), config.key);
            guest.volumes.backup.insert(config.volume.clone(), config.backed_up);
            guest.volumes.data.insert(config.volume, data);
        }
        self.guests.insert(id, guest);
    }

    pub fn is_shared_storage(&self, storage: &str) -> bool {
        self.nodes.values().filter_map(|node| node.storages.get(storage)).any(|status| status.shared)
    }

    /// Returns a volume ID that the guest has never had.
    pub fn new_volume_name(&self, id: GuestId, storage: &str) -> String {
        let earlier = self.earlier_contents_of(id).flat_map(|content| content.disks_with_data());
        let mut taken: BTreeSet<String> =
            earlier.chain(self.disks_of_guest(id)).map(|disk| disk.config.volume).collect();
        taken.extend(self.guests.get(&id).into_iter().flat_map(|guest| guest.volumes.unused.clone()));
        lowest_free_volume(id, storage, &taken)
    }
}

pub(super) fn lowest_free_volume(id: GuestId, storage: &str, taken: &BTreeSet<String>) -> String {
    let mut names = (0..=taken.len()).map(|number| format!("{storage}:vm-{id}-disk-{number}"));
    names.find(|name| !taken.contains(name)).expect("there are more numbers than taken names")
}
