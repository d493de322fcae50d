//! The record of an older release may list the controller inside an NVMe drive as a part. No reading does, so it would
//! count as missing.

use std::collections::BTreeSet;

use pitlane_model::monitor::reading::{PartClass, PartReadings};

use super::node::NodeMonitor;

impl NodeMonitor {
    /// Forgets the controllers that have a disk's serial number and that `details` does not list.
    pub(super) fn forget_built_in_controllers(&mut self, details: &PartReadings) {
        let listed_serials = |class: PartClass| {
            details.parts.iter().filter(move |part| part.class == class).filter_map(|part| part.serial.clone())
        };
        let disks = self.record.parts.iter().filter(|(id, _)| id.class == PartClass::Disk);
        let mut serials: BTreeSet<String> = disks.filter_map(|(_, disk)| disk.serial.clone()).collect();
        serials.extend(listed_serials(PartClass::Disk));
        for serial in listed_serials(PartClass::StorageController) {
            serials.remove(&serial);
        }
        self.record.parts.retain(|id, part| {
            id.class != PartClass::StorageController
                || part.serial.as_ref().is_none_or(|serial| !serials.contains(serial))
        });
    }
}
