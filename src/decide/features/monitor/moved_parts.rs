//! Follows a part into another slot. A BMC's names mean slots, but findings and counters belong to the part.

use pitlane_model::monitor::reading::{MonitorSource, PartHealth, PartReading, PartReadings};
use pitlane_model::monitor::record::PartId;
use pitlane_model::part_identity::PartIdentity;
use pitlane_model::serial_number::is_placeholder_serial;

use super::node::NodeMonitor;
use super::readings::part_id;

impl NodeMonitor {
    /// The displaced part is remembered in the vacated slot, so it is missed unless it turns up or is replaced.
    pub(super) fn follow_moved_parts(&mut self, source: MonitorSource, readings: &PartReadings) {
        for reading in readings.parts.iter().filter(|reading| reading.health != PartHealth::Absent) {
            let Some(vacated) = self.find_vacated_slot(source, reading, readings) else { continue };
            let Some(mut moved) = self.record.parts.remove(&vacated) else { continue };
            if let Some(mut displaced) = self.record.parts.remove(&part_id(reading)) {
                std::mem::swap(&mut moved.identity.bay, &mut displaced.identity.bay);
                std::mem::swap(&mut moved.listed_as, &mut displaced.listed_as);
                self.record.parts.insert(vacated, displaced);
            } else {
                moved.identity.bay.clone_from(&reading.identity.bay);
                moved.listed_as = None;
            }
            self.record.parts.insert(part_id(reading), moved);
        }
    }

    fn find_vacated_slot(&self, source: MonitorSource, reading: &PartReading, all: &PartReadings) -> Option<PartId> {
        let serial = reading.serial.as_deref()?;
        if is_placeholder_serial(serial) || !is_distinct(&reading.identity) {
            return None;
        }

        if let Some(occupant) = self.record.parts.get(&part_id(reading)) {
            let is_of_other_source = occupant.listed_by.is_some_and(|lister| lister != source);
            if occupant.serial == reading.serial || is_of_other_source {
                return None;
            }
        }

        for (slot, part) in &self.record.parts {
            let is_comparable = slot.class == reading.class && part.listed_by == Some(source);
            let is_same_part = is_comparable && part.serial == reading.serial && is_distinct(&part.identity);
            // HPE lists one drive twice.
            if is_same_part && !is_listed_in_slot(serial, slot, all) {
                return Some(slot.clone());
            }
        }
        None
    }
}

fn is_distinct(identity: &PartIdentity) -> bool {
    !identity.has_shared_serial && !identity.is_ambiguous
}

fn is_listed_in_slot(serial: &str, slot: &PartId, readings: &PartReadings) -> bool {
    let mut present = readings.parts.iter().filter(|one| one.health != PartHealth::Absent);
    present.any(|one| one.serial.as_deref() == Some(serial) && part_id(one) == *slot)
}
