//! The inventory of a machine's parts before the work, and the differences that operators or the checks of the proving
//! phase have found since.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Case;
use super::comparison::NodeComparison;
use crate::fault::FaultKey;
use crate::ids::{OsdId, Person};
use crate::json::pairs;
use crate::observed::{HardwarePart, PartInventory, PartKey, PartKind, PartSource};
use crate::part_place::PartPlace;
use crate::text::words::format_list;
use crate::time::Time;

/// What a case stores about its machine's hardware.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CaseHardware {
    /// The inventory from before the drain, for each source that could be read then. Only these sources can be compared
    /// after the repair.
    #[serde(default)]
    pub baseline: BTreeMap<PartSource, InventoryBaseline>,
    /// Differences from the baseline that a person has accepted as intended.
    #[serde(default, with = "pairs")]
    pub accepted: BTreeMap<PartKey, AcceptedDifference>,
    /// Sources that an operator excluded from the comparison, for example because the controller was replaced too.
    #[serde(rename = "given_up", default)]
    pub excluded_sources: BTreeMap<PartSource, AcceptedDifference>,
    /// Replacements already recorded in the journal: the new serial number in each slot.
    #[serde(default, with = "pairs")]
    pub replaced: BTreeMap<PartKey, String>,
    /// The host's OSDs when the drain began. A machine that was reinstalled under its old name has different ones.
    #[serde(default)]
    pub osds: BTreeSet<OsdId>,
    /// OSDs anywhere in the cluster that were already out when the drain began, except `osds_down_before_drain`. The
    /// case does not wait for them.
    #[serde(rename = "osds_out", default, skip_serializing_if = "BTreeSet::is_empty")]
    pub osds_out_before_drain: BTreeSet<OsdId>,
    /// The node's OSDs that were down when the drain began, and whose copies Ceph still lacked.
    #[serde(rename = "osds_down", default, skip_serializing_if = "BTreeSet::is_empty")]
    pub osds_down_before_drain: BTreeSet<OsdId>,
    /// Storages that were active on the node when the drain began.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub storages: BTreeSet<String>,
    /// The node's network, services and virtualization before and after the work.
    #[serde(default, skip_serializing_if = "NodeComparison::is_empty")]
    pub comparison: NodeComparison,
    /// An operator's statement that the missing OSDs will not return.
    #[serde(default)]
    pub osds_given_up: Option<AcceptedDifference>,
    /// Whether the journal already records the baseline.
    #[serde(rename = "told", default)]
    pub is_baseline_journaled: bool,
    /// Other names under which a second source reported a fault of the case, each with that fault.
    #[serde(default, with = "pairs", skip_serializing_if = "BTreeMap::is_empty")]
    pub aliases: BTreeMap<FaultKey, FaultKey>,
    /// Where each fault's part is. It is stored because no source lists a part that has been replaced.
    #[serde(default, with = "pairs", skip_serializing_if = "BTreeMap::is_empty")]
    pub places: BTreeMap<FaultKey, PartPlace>,
    /// Each change of place since the work order was written, as the fault with its new place.
    #[serde(rename = "moves", default, skip_serializing_if = "Vec::is_empty")]
    pub moved_since_work_order: Vec<(FaultKey, PartPlace)>,
    /// Faults whose repair a person has accepted for the case that no sensor reads the part.
    #[serde(default, with = "pairs", skip_serializing_if = "BTreeMap::is_empty")]
    pub accepted_without_sensor: BTreeMap<FaultKey, AcceptedDifference>,
    /// The faulty power supply or fan of a drain that has not begun, while the server could run without it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changeable_in_place: Option<String>,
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

impl Case {
    /// Lists the faults, each with its part's bay and serial number.
    pub fn describe_faults(&self) -> String {
        format_list(self.faults.iter().map(|fault| fault.describe_with_place(&self.parts.place_of(fault))))
    }

    /// Each alias with the fault that it stands for. A fault that has left the case takes its aliases with it.
    pub fn fault_aliases(&self) -> impl Iterator<Item = (&FaultKey, &FaultKey)> {
        self.parts.aliases.iter().filter(|(_, fault)| self.faults.contains(*fault))
    }

    pub fn aliases_of_fault<'a>(&'a self, fault: &'a FaultKey) -> impl Iterator<Item = &'a FaultKey> {
        self.parts.aliases.iter().filter(move |(_, main)| *main == fault).map(|(alias, _)| alias)
    }

    /// The case's faults under all their names.
    pub fn faults_and_aliases(&self) -> impl Iterator<Item = &FaultKey> {
        self.faults.iter().chain(self.fault_aliases().map(|(alias, _)| alias))
    }
}

impl CaseHardware {
    pub fn place_of(&self, fault: &FaultKey) -> PartPlace {
        self.places.get(fault).cloned().unwrap_or_default()
    }

    /// The fault's part with its bay and serial number; `None` if the fault names no part.
    pub fn describe_faulty_part(&self, fault: &FaultKey) -> Option<String> {
        (!fault.component.is_empty()).then(|| self.place_of(fault).describe_part(&fault.component))
    }

    /// The machine's maker and model according to its BMC.
    pub fn machine_model(&self) -> Option<&str> {
        self.baseline.get(&PartSource::Bmc)?.inventory.system_model.as_deref()
    }

    /// The machine's serial number according to its BMC. This may be the mainboard's serial number, which is not always
    /// printed on the machine's label.
    pub fn machine_serial(&self) -> Option<&str> {
        let inventory = &self.baseline.get(&PartSource::Bmc)?.inventory;
        let boards = inventory.parts.iter().filter(|(key, part)| key.kind == PartKind::Board && part.serial.is_some());
        let boards: Vec<(&PartKey, &HardwarePart)> = boards.collect();
        // The BMC also lists power supplies and risers as boards, so prefer the entry for the machine itself.
        let is_own = |part: &HardwarePart| part.serial.iter().any(|serial| inventory.system_serials.contains(serial));
        let named = boards.iter().find(|(key, _)| key.slot.ends_with("FRU Device"));
        let own = named.or_else(|| boards.iter().find(|(_, part)| is_own(part)));
        own.or(boards.first().filter(|_| boards.len() == 1))?.1.serial.as_deref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_machine_is_told_from_its_power_supply_whatever_the_bmc_calls_it() {
        let board = |slot: &str, serial: &str| {
            (
                PartKey::new(PartKind::Board, slot),
                HardwarePart { serial: Some(serial.to_owned()), ..Default::default() },
            )
        };
        let inventory = PartInventory {
            parts: [board("Backplane", "B1"), board("Chassis", "S1"), board("PSU 1", "P1")].into(),
            system_serials: ["S1".to_owned()].into(),
            ..PartInventory::default()
        };

        let mut hardware = CaseHardware::default();
        hardware.baseline.insert(PartSource::Bmc, InventoryBaseline { at: Time::UNIX_EPOCH, inventory });
        assert_eq!(hardware.machine_serial(), Some("S1"));
    }
}
