//! The parts that a case found before the machine was touched, and what people and the proof found about them since.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::ids::{OsdId, Person};
use super::observed::{Inventory, Part, PartKey, PartKind, PartSource, pairs};
use super::time::Time;

/// What a case remembers of its machine.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Parts {
    /// As it was before the drain, from each source that could be read then. A source that is not here proves nothing.
    #[serde(default)]
    pub baseline: BTreeMap<PartSource, Baseline>,
    /// Differences that a person explained.
    #[serde(default, with = "pairs")]
    pub accepted: BTreeMap<PartKey, Accepted>,
    /// Sources that a person gave up: a controller that was replaced, too.
    #[serde(default)]
    pub given_up: BTreeMap<PartSource, Accepted>,
    /// Replacements that the journal has: the place, and the serial that is in it now.
    #[serde(default, with = "pairs")]
    pub replaced: BTreeMap<PartKey, String>,
    /// The host's OSDs as the node began to leave: a machine that was installed anew under its old name has others.
    #[serde(default)]
    pub osds: BTreeSet<OsdId>,
    /// OSDs anywhere in the cluster that were out already as the node began to leave, dead or emptied: no case waits for them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub osds_out: BTreeSet<OsdId>,
    /// Storages that were active on the node as it began to leave.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub storages: BTreeSet<String>,
    /// A person said that the OSDs which are missing will not come back.
    #[serde(default)]
    pub osds_given_up: Option<Accepted>,
    /// The journal says what the baseline consists of.
    #[serde(default)]
    pub told: bool,
}

/// One source's list, and when it was read.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Baseline {
    pub at: Time,
    pub inventory: Inventory,
}

/// A person's statement that a difference is intended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Accepted {
    pub by: Person,
    pub at: Time,
    pub reason: String,
}

impl Parts {
    /// The serial of the machine itself, as its own controller tells it. That may be its board's, which is not on every label.
    pub fn machine_serial(&self) -> Option<&str> {
        let boards = &self.baseline.get(&PartSource::Bmc)?.inventory.parts;
        let boards = boards.iter().filter(|(key, part)| key.kind == PartKind::Board && part.serial.is_some());
        let boards: Vec<(&PartKey, &Part)> = boards.collect();
        // Supplies and risers are listed beside it.
        let own = boards.iter().find(|(key, _)| key.slot.ends_with("FRU Device"));
        own.or(boards.first().filter(|_| boards.len() == 1))?.1.serial.as_deref()
    }
}
