//! Finds every OSD that is lost with a disk: those whose data, database or log is on it.
//!
//! Proxmox names only OSDs with their data on the disk, and counts the databases and logs. Ceph knows each OSD's disks
//! as they were at its last start. The serial number connects the two where it can. For a SAS disk they may report
//! different numbers, so the device name counts too, as long as it cannot have passed on to another disk.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::monitor::reading::{MonitorSource, PartReading};
use pitlane_model::observed::{HardwarePart, OsdDevice, PartInventory};
use pitlane_model::wait::{DiskWait, Wait};

use crate::view::{DecisionView, last_monitor_readings};

/// The OSDs of one node with their disks, as Ceph reports them.
pub(super) struct NodeOsds<'a> {
    osds: Vec<OsdWithDevices<'a>>,
    /// The monitor's disks, including those that have vanished.
    monitored: &'a [PartReading],
}

struct OsdWithDevices<'a> {
    id: OsdId,
    is_up: bool,
    /// Empty if unknown.
    devices: &'a [OsdDevice],
}

impl<'a> NodeOsds<'a> {
    /// # Errors
    /// Ceph is not observed.
    pub(super) fn from_view(node: &NodeName, view: &DecisionView<'a>) -> Result<Self, Wait> {
        let mut osds = Vec::new();
        if view.has_ceph() {
            let ceph = view.ceph_status()?;
            for (id, osd) in ceph.crush_buckets_of_node(node).flat_map(|host| ceph.osds_on_host(host)) {
                let devices = ceph.osd_devices.get(id).map(Vec::as_slice).unwrap_or_default();
                osds.push(OsdWithDevices { id: *id, is_up: osd.up, devices });
            }
        }
        Ok(Self { osds, monitored: last_monitor_readings(view.seen, node, MonitorSource::DiskList) })
    }

    pub(super) fn has_all_devices(&self) -> bool {
        self.osds.iter().all(|osd| !osd.devices.is_empty())
    }

    /// # Errors
    /// The disk holds a database or log that may belong to yet another OSD.
    pub(super) fn find_on_listed_disk(
        &self,
        key: &FaultKey,
        disk: &HardwarePart,
        listed: &PartInventory,
    ) -> Result<BTreeSet<OsdId>, Wait> {
        // Each namespace of an NVMe drive, and each path to a disk, is a part of its own.
        let serial = self.unique_serial(disk);
        let is_same_disk = |part: &&HardwarePart| *part == disk || (serial.is_some() && part.serial == disk.serial);
        let rows: Vec<&HardwarePart> = listed.parts.values().filter(is_same_disk).collect();

        let is_on_disk = |osd: &OsdWithDevices, device: &OsdDevice| match self.find_listed_serial(device, listed) {
            Some(found) => serial == Some(found),
            None => osd.is_up && rows.iter().any(|row| device.has_path(row.path.as_deref())),
        };
        let mut found = self.find_using(is_on_disk);
        found.extend(rows.iter().flat_map(|row| &row.osds));

        // A destroyed OSD may have left its database behind, so a surplus alone is no reason to refuse.
        let counted = rows.iter().filter_map(|row| row.osd_databases_and_logs).fold(0, u64::saturating_add);
        let explained = self.find_using(|osd, device| !device.has_data && is_on_disk(osd, device)).len() as u64;
        let may_be_owner = |osd: &OsdWithDevices| !found.contains(&osd.id) && !self.is_database_located(osd, listed);
        if counted > explained && (found.is_empty() || self.osds.iter().any(may_be_owner)) {
            return Err(DiskWait::DiskOsdsUnknown { node: key.node.clone(), disk: key.component.clone() }.into());
        }
        Ok(found)
    }

    pub(super) fn find_on_vanished_disk(&self, disk: &PartReading, listed: &PartInventory) -> BTreeSet<OsdId> {
        let serial = disk.serial.as_deref().filter(|_| !disk.identity.has_shared_serial);
        let mut found = self.find_using(|_, device| serial.is_some_and(|serial| device.has_serial(serial)));

        let is_name_free = listed.parts.values().all(|part| part.path != disk.device);
        if found.is_empty() && is_name_free {
            found = self.find_using(|_, device| {
                !device.has_data
                    && device.has_path(disk.device.as_deref())
                    && self.find_listed_serial(device, listed).is_none()
            });
        }

        found.extend(&disk.osds);
        found
    }

    /// The OSDs that use a disk with the data of `id`, by Ceph's word alone.
    pub(super) fn find_on_data_disk_of(&self, id: OsdId) -> BTreeSet<OsdId> {
        let mut found = BTreeSet::from([id]);
        let Some(owner) = self.osds.iter().find(|osd| osd.id == id) else { return found };

        for data in owner.devices.iter().filter(|device| device.has_data) {
            found.extend(self.find_using(|osd, device| match (&data.id, &device.id) {
                // A RAID controller may give all its volumes one ID. The namespaces of an NVMe drive share one rightly.
                (Some(own), Some(other)) => own == other && (data.name == device.name || data.name.starts_with("nvme")),
                _ => data.name == device.name && osd.is_up == owner.is_up,
            }));
        }
        found
    }

    fn find_using(&self, is_meant: impl Fn(&OsdWithDevices<'a>, &OsdDevice) -> bool) -> BTreeSet<OsdId> {
        let using = self.osds.iter().filter(|osd| osd.devices.iter().any(|device| is_meant(osd, device)));
        using.map(|osd| osd.id).collect()
    }

    /// Whether it is certain on which disks the OSD has its database and log.
    fn is_database_located(&self, osd: &OsdWithDevices, listed: &PartInventory) -> bool {
        let is_located = |device: &OsdDevice| {
            let is_name_listed = listed.parts.values().any(|part| device.has_path(part.path.as_deref()));
            (osd.is_up && is_name_listed) || self.find_listed_serial(device, listed).is_some()
        };
        !osd.devices.is_empty() && osd.devices.iter().filter(|device| !device.has_data).all(is_located)
    }

    /// Takes the longest that fits, because a serial number may itself contain the separator.
    fn find_listed_serial<'p>(&self, device: &OsdDevice, listed: &'p PartInventory) -> Option<&'p str> {
        let fitting =
            listed.parts.values().filter(|part| part.serial.as_deref().is_some_and(|serial| device.has_serial(serial)));
        fitting.filter_map(|part| self.unique_serial(part)).max_by_key(|serial| serial.len())
    }

    /// The monitor remembers that a number is shared even after the other disk has vanished.
    fn unique_serial<'p>(&self, disk: &'p HardwarePart) -> Option<&'p str> {
        let is_twin = |other: &PartReading| other.identity.has_shared_serial && other.serial == disk.serial;
        if disk.identity.has_shared_serial || self.monitored.iter().any(is_twin) {
            return None;
        }
        disk.serial.as_deref()
    }
}
