//! A machine's parts before the work, and the differences that operators and the proof have found since.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::ids::{OsdId, Person};
use crate::observed::{HardwarePart, PartInventory, PartKey, PartKind, PartSource, pairs};
use crate::time::Time;

/// What a case stores about its machine's hardware.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CaseHardware {
    /// The inventory before the drain, from each source that was readable then. Other sources cannot be compared.
    #[serde(default)]
    pub baseline: BTreeMap<PartSource, InventoryBaseline>,
    /// Differences that a person explained.
    #[serde(default, with = "pairs")]
    pub accepted: BTreeMap<PartKey, AcceptedDifference>,
    /// Sources that an operator excluded from the comparison, for example because the controller was replaced too.
    #[serde(default)]
    pub given_up: BTreeMap<PartSource, AcceptedDifference>,
    /// Replacements already recorded in the journal: the new serial number in each slot.
    #[serde(default, with = "pairs")]
    pub replaced: BTreeMap<PartKey, String>,
    /// The host's OSDs when the drain began. A machine that was reinstalled under its old name has different ones.
    #[serde(default)]
    pub osds: BTreeSet<OsdId>,
    /// OSDs anywhere in the cluster that were already out when the drain began. The case does not wait for them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub osds_out: BTreeSet<OsdId>,
    /// Storages that were active on the node when the drain began.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub storages: BTreeSet<String>,
    /// An operator's statement that the missing OSDs will not return.
    #[serde(default)]
    pub osds_given_up: Option<AcceptedDifference>,
    /// The baseline has been recorded in the journal.
    #[serde(default)]
    pub told: bool,
}

/// One source's inventory before the work, and when it was read.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct InventoryBaseline {
    pub at: Time,
    pub inventory: PartInventory,
}

/// A person's statement that a difference is intended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptedDifference {
    pub by: Person,
    pub at: Time,
    pub reason: String,
}

impl CaseHardware {
    /// The machine's serial number according to its BMC. This may be the mainboard's, which is not printed on every
    /// label.
    pub fn machine_serial(&self) -> Option<&str> {
        let boards = &self.baseline.get(&PartSource::Bmc)?.inventory.parts;
        let boards = boards.iter().filter(|(key, part)| key.kind == PartKind::Board && part.serial.is_some());
        let boards: Vec<(&PartKey, &HardwarePart)> = boards.collect();
        // Power supplies and risers are also listed as boards.
        let own = boards.iter().find(|(key, _)| key.slot.ends_with("FRU Device"));
        own.or(boards.first().filter(|_| boards.len() == 1))?.1.serial.as_deref()
    }
}
