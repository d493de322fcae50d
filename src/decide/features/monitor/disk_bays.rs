//! Checks changes of the disks against the BMC. Proxmox's list cannot tell a disk that was taken out from one that has
//! dropped off the bus, nor which bay a new disk is in.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::monitor::reading::MonitorSource::BmcDetails;
use pitlane_model::monitor::reading::{PartClass, PartHealth};
use pitlane_model::monitor::record::{PartId, TrackedPart};

use super::dead_disk::has_had_smart_data;
use super::node::NodeMonitor;
use super::readings::part_id;
use super::schedule::ReadTimer;
use super::smart::SmartDisk;

impl NodeMonitor {
    /// Any listed disk may have moved if the list has changed since the BMC's drives were read. A disk that is gone
    /// keeps the bay in which it was last seen.
    pub(super) fn mark_outdated_bays(&mut self) {
        let Some(changed_at) = self.disk_list_changed_at else { return };
        let Some(status) = self.hardware.sources_mut().get_mut(&BmcDetails) else { return };
        if status.read_at.is_none_or(|read_at| read_at >= changed_at) {
            return;
        }
        for drive in &mut status.readings.parts {
            let alias = self.record.parts.get(&part_id(drive)).and_then(|part| part.alias.as_ref());
            if alias.is_some_and(|name| self.disks.contains_key(name)) {
                drive.identity.is_bay_unconfirmed = drive.identity.bay.is_some();
            }
        }
    }

    /// Whether the BMC has listed this disk of Proxmox's list, and has shown no other drive in its place since.
    pub(super) fn holds_bay(&self, name: &str) -> bool {
        self.record.parts.iter().any(|(id, drive)| {
            drive.listed_by == Some(BmcDetails)
                && drive.alias.as_deref() == Some(name)
                && !self.shows_other_drive(id, drive, name)
        })
    }

    /// The record keeps the old drive if the new one lacks a serial number or a health.
    fn shows_other_drive(&self, slot: &PartId, drive: &TrackedPart, name: &str) -> bool {
        let Some(status) = self.hardware.sources.get(&BmcDetails) else { return false };
        let Some(shown) = status.readings.parts.iter().find(|one| part_id(one) == *slot) else { return false };
        shown.serial != drive.serial
            && shown.serial.as_deref().map_or(shown.health == PartHealth::Good, |serial| serial != name)
    }

    /// Whether the BMC has yet to show which of the disks that are gone has made room for the new one.
    pub(super) fn awaits_bay(&self, new: &str, predecessors: &BTreeSet<String>) -> bool {
        let gone = || predecessors.iter().filter(|name| !self.disks.contains_key(*name));
        !self.holds_bay(new)
            && gone().any(|name| self.holds_bay(name))
            && (self.are_details_pending() || gone().all(|name| self.holds_bay(name)))
    }

    /// Whether the BMC's next answer may show that this disk was replaced.
    pub(super) fn is_replacement_being_checked(&self, name: &str) -> bool {
        self.are_details_pending()
            && self.holds_bay(name)
            && self.record.parts.values().any(|part| part.disk.predecessors.contains(name))
    }

    fn are_details_pending(&self) -> bool {
        self.timers.get(&BmcDetails).is_some_and(ReadTimer::is_answer_pending)
    }

    /// Completes the replacements that waited for the BMC's drives, which must have been published.
    pub(super) fn complete_disk_replacements(&mut self, elapsed: Duration) {
        let needs_good_reading = |name: &String| {
            let id = PartId { class: PartClass::Disk, name: name.clone() };
            self.record.parts.get(&id).is_some_and(has_had_smart_data)
        };
        let waiting = self.record.parts.iter().filter(|(_, part)| !part.disk.predecessors.is_empty());
        let ready = waiting.filter(|(id, part)| {
            let listed = self.disks.get(&id.name);
            listed.is_some_and(SmartDisk::is_good)
                || (listed.is_some() && !part.disk.predecessors.iter().any(needs_good_reading))
        });
        let ready: Vec<PartId> = ready.map(|(id, _)| id.clone()).collect();
        for id in ready {
            self.replace_predecessor(&id, elapsed);
        }

        // A BMC may notice a new drive minutes after Proxmox.
        let is_waiting =
            self.record.parts.iter().any(|(id, part)| {
                !part.disk.predecessors.is_empty() && self.awaits_bay(&id.name, &part.disk.predecessors)
            });
        self.has_fault_in_details |= is_waiting;
    }
}
