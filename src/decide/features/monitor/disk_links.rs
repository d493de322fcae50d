//! Connects the disks that the BMC or Ceph reports with those that Proxmox lists, so that each is one part.

use pitlane_model::disk_identity::is_same_disk_serial;
use pitlane_model::monitor::reading::{MonitorSource, PartClass};
use pitlane_model::monitor::record::TrackedPart;

use super::node::NodeMonitor;
use super::readings::part_id;
use crate::view::only_item;

impl NodeMonitor {
    pub(super) fn link_disks_to_proxmox_names(&mut self) {
        let disks = self.record.parts.iter().filter(|(id, _)| id.class == PartClass::Disk);
        let unlinked = disks.filter(|(_, part)| !is_proxmox_disk(part) && part.alias.is_none());
        let links: Vec<_> =
            unlinked.filter_map(|(id, part)| Some((id.clone(), self.find_proxmox_name(part)?))).collect();
        for (id, name) in links {
            self.record.parts.entry(id).or_default().alias = Some(name);
        }
    }

    fn find_proxmox_name(&self, disk: &TrackedPart) -> Option<String> {
        let listed = || self.record.parts.iter().filter(|(_, part)| is_proxmox_disk(part));
        let serial = unshared_serial(disk);
        let exact = listed().find(|(id, part)| {
            (!part.identity.has_shared_serial && serial.is_some_and(|serial| serial.eq_ignore_ascii_case(&id.name)))
                // A disk with the databases of several OSDs is not the disk with the data of one of them.
                || (!disk.osds.is_empty() && disk.osds.is_subset(&part.osds))
        });
        let similar = listed().filter(|(_, part)| {
            serial.zip(unshared_serial(part)).is_some_and(|(own, other)| is_same_disk_serial(own, other))
                || (disk.identity.wwn == part.identity.wwn && self.has_own_wwn(disk))
        });
        exact.or_else(|| only_item(similar)).map(|(id, _)| id.name.clone())
    }

    fn has_own_wwn(&self, disk: &TrackedPart) -> bool {
        let mut peers = self.record.parts.values().filter(|peer| peer.listed_by == disk.listed_by);
        disk.identity.wwn.is_some()
            && !disk.identity.has_shared_serial
            && peers.all(|peer| peer.identity.wwn != disk.identity.wwn || peer.serial == disk.serial)
    }

    /// Shows the BMC's disks with Proxmox's form of their serial numbers, by which cases and pages join the sources.
    pub(super) fn publish_proxmox_serials(&mut self, source: MonitorSource) {
        let parts = &self.record.parts;
        let Some(status) = self.hardware.sources_mut().get_mut(&source) else { return };
        for reading in status.readings.parts.iter_mut().filter(|reading| reading.class == PartClass::Disk) {
            let mut id = part_id(reading);
            let part = parts.get(&id).filter(|part| part.serial == reading.serial);
            let Some(alias) = part.and_then(|part| part.alias.as_ref()) else { continue };
            id.name.clone_from(alias);
            if let Some(serial) = parts.get(&id).and_then(unshared_serial) {
                reading.serial = Some(serial.to_owned());
            }
        }
    }
}

fn is_proxmox_disk(part: &TrackedPart) -> bool {
    part.listed_by == Some(MonitorSource::DiskList)
}

fn unshared_serial(part: &TrackedPart) -> Option<&str> {
    if part.identity.has_shared_serial { None } else { part.serial.as_deref() }
}
