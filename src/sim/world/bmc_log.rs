//! Faults of the parts that a simulated BMC watches, and the event log in which it records them.

use pitlane_model::ids::NodeName;
use pitlane_model::monitor::reading::PartHealth;
use pitlane_model::observed::{HardwarePart, PartKey, PartKind};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::{SimBmc, SimCluster};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimEventLog {
    /// Oldest first. An entry's id is its index plus one, so ids are used again after the log is cleared.
    pub entries: Vec<SimLogEntry>,
    pub times_cleared: u32,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimLogEntry {
    pub created: Time,
    pub part: PartKey,
    /// The part's health from this entry on.
    pub health: PartHealth,
}

impl SimCluster {
    /// Changes the health of a part that the BMC watches, and records that in its event log. [`PartHealth::Absent`] pulls
    /// the part and leaves its slot empty; any other health fills an empty slot.
    ///
    /// Returns `None` if the node has no BMC, as do the other setters.
    pub fn set_bmc_part_health(&mut self, node: &NodeName, part: &PartKey, health: PartHealth) -> Option<()> {
        self.add_bmc_log_entry(node, part, health, self.now)?;
        let bmc = self.find_bmc_mut(node)?;
        bmc.degraded.remove(part);
        let is_new = bmc.empty_slots.remove(part);
        let (good, text) = match (health, part.kind) {
            (PartHealth::Absent, _) => {
                bmc.parts.parts.remove(part);
                bmc.empty_slots.insert(part.clone());
                return Some(());
            }
            (PartHealth::Good, PartKind::Fan) => (Some(true), "5400 rpm"),
            (PartHealth::Good, _) => (Some(true), "OK"),
            (PartHealth::Warning, _) => {
                bmc.degraded.insert(part.clone());
                (Some(false), "Warning")
            }
            (PartHealth::Critical, PartKind::Fan) => (Some(false), "0 rpm"),
            (PartHealth::Critical, _) => (Some(false), "Critical"),
            (PartHealth::Unknown, _) => (None, "no reading"),
        };
        let listed: &mut HardwarePart = bmc.parts.parts.entry(part.clone()).or_default();
        if is_new && part.kind == PartKind::PowerSupply {
            listed.serial = Some(format!("{}-NEW", part.slot));
        }
        listed.good = good;
        listed.text = text.to_owned();
        Some(())
    }

    /// Adds an entry to the event log and leaves the part as it is: for old entries, and for a fault that is already over.
    pub fn add_bmc_log_entry(
        &mut self,
        node: &NodeName,
        part: &PartKey,
        health: PartHealth,
        created: Time,
    ) -> Option<()> {
        self.find_bmc_mut(node)?.event_log.entries.push(SimLogEntry { created, part: part.clone(), health });
        Some(())
    }

    /// Sets the BMC's time zone, which changes the time of every entry.
    pub fn shift_bmc_log(&mut self, node: &NodeName, by: jiff::SignedDuration) -> Option<()> {
        self.find_bmc_mut(node)?.event_log.entries.iter_mut().for_each(|entry| entry.created += by);
        Some(())
    }

    pub fn clear_bmc_log(&mut self, node: &NodeName) -> Option<()> {
        let log = &mut self.find_bmc_mut(node)?.event_log;
        log.entries.clear();
        log.times_cleared += 1;
        Some(())
    }

    fn find_bmc_mut(&mut self, node: &NodeName) -> Option<&mut SimBmc> {
        self.machines.get_mut(node)?.bmc.as_mut()
    }
}
