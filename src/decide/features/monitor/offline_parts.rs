//! Parts that a BMC lists as offline or disabled, without a bad health. Unused slots look the same, so that is a fault
//! only of a part that was rated before.

use pitlane_model::monitor::reading::{PartClass, PartHealth, PartReading, PartReadings};

use super::node::NodeMonitor;
use super::readings::part_id;

impl NodeMonitor {
    pub(super) fn judge_offline_parts(&self, readings: &mut PartReadings) {
        let mut implausible = Vec::new();
        // No server runs without any of these, so it is the BMC that has lost sight of them.
        for class in [PartClass::Fan, PartClass::PowerSupply, PartClass::Memory, PartClass::Disk] {
            let of_class = || readings.parts.iter().filter(|part| part.class == class && !part.is_redundancy);
            let is_none_rated = of_class().all(|part| matches!(part.health, PartHealth::Unknown | PartHealth::Absent));
            // A BMC may see only one of the server's disks, and that one can fail.
            let plausible_max = usize::from(class == PartClass::Disk);
            if is_none_rated && of_class().filter(|part| self.has_gone_offline(part)).count() > plausible_max {
                implausible.push(class);
            }
        }

        for reading in readings.parts.iter_mut().filter(|reading| self.has_gone_offline(reading)) {
            if implausible.contains(&reading.class) {
                readings.unread.entry(reading.class).or_insert_with(|| "the BMC lists them as offline".to_owned());
            } else {
                reading.health = PartHealth::Critical;
                // Like a missing part, it accounts for a degraded subsystem, but not for a failed one.
                reading.bmc_rating = Some(PartHealth::Warning);
            }
        }
    }

    /// A record of 0.2.0, which has no `listed_classes`, holds a disabled slot as good if its health is `OK`.
    pub(super) fn drop_ratings_of_disabled_memory(&mut self, readings: &PartReadings) {
        for reading in readings.parts.iter().filter(|one| one.class == PartClass::Memory && one.is_offline) {
            if let Some(part) = self.record.parts.get_mut(&part_id(reading)) {
                part.is_unrated |= part.findings.is_empty();
            }
        }
    }

    fn has_gone_offline(&self, reading: &PartReading) -> bool {
        if !reading.is_offline || reading.health != PartHealth::Unknown {
            return false;
        }
        let id = part_id(reading);
        let was_rated = self.record.parts.get(&id).is_some_and(|part| part.listed_by.is_some() && !part.is_unrated);
        was_rated && !self.may_be_missing(&id)
    }
}
