//! Gives each reading the name of the remembered part that it is about. A part takes the name that its source uses only
//! while no alert, case or entry of `monitor.ignore` depends on the remembered one.

use std::collections::BTreeSet;

use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading, PartReadings};
use pitlane_model::monitor::record::{PartId, TrackedPart};
use pitlane_model::part_identity::label_without_number;

use super::node::NodeMonitor;
use super::readings::part_id;
use crate::rules::part_matching::{PartEvidence, PartPairs};

impl NodeMonitor {
    pub(super) fn recognize_parts(&mut self, source: MonitorSource, readings: &mut PartReadings) {
        if source == MonitorSource::CephDevices {
            // A disk without a device is not in the list, whose names mean other disks.
            for reading in readings.parts.iter_mut().filter(|disk| disk.device.is_some()) {
                reading.name = self.remembered_id(part_id(reading)).name;
            }
            return;
        }
        let mut classes: BTreeSet<PartClass> = readings.parts.iter().map(|reading| reading.class).collect();
        // A pool's serial number is that of its faulty disk.
        classes.retain(|class| !matches!(class, PartClass::ZfsPool | PartClass::System));
        for class in classes {
            let of_class = readings.parts.iter_mut().filter(|reading| reading.class == class).collect();
            self.recognize_parts_of_class(source, class, of_class);
        }
    }

    /// The remembered part that its source lists under this name.
    pub(super) fn remembered_id(&self, listed: PartId) -> PartId {
        let mut parts = self.record.parts.iter();
        let found = parts.find(|(id, part)| id.class == listed.class && part.listed_as.as_ref() == Some(&listed.name));
        found.map_or(listed, |(id, _)| id.clone())
    }

    fn recognize_parts_of_class(&mut self, source: MonitorSource, class: PartClass, readings: Vec<&mut PartReading>) {
        let is_from_source = |part: &TrackedPart| part.listed_by == Some(source) || part.findings.contains_key(&source);
        let remembered = self.record.parts.iter().filter(|(id, part)| id.class == class && is_from_source(part));
        let recorded: Vec<_> = remembered.clone().map(|(id, part)| evidence_of_record(id, part)).collect();
        let current: Vec<_> = readings.iter().map(|reading| evidence_of_reading(reading)).collect();
        let pairs = PartPairs::from_evidence(&recorded, &current).recorded_by_current;
        let has_name_of_other_part: Vec<bool> = current
            .iter()
            .map(|is| recorded.iter().any(|was| was.name == is.name && was.has_other_bay_and_serial(is)))
            .collect();

        let ids: Vec<_> = remembered.map(|(id, _)| id.clone()).collect();
        for id in &ids {
            self.record.parts.entry(id.clone()).or_default().listed_as = None;
        }

        let is_complete = pairs.len() == ids.len() && readings.iter().all(|one| one.health != PartHealth::Absent);
        let kept_names: BTreeSet<&str> = pairs.values().map(|was| ids[*was].name.as_str()).collect();
        for (index, reading) in readings.into_iter().enumerate() {
            match pairs.get(&index).map(|was| &ids[*was]) {
                Some(id) if id.name == reading.name && (is_complete || reading.identity.numbered_name.is_some()) => {}
                Some(id) if self.may_rename(id, reading, is_complete) => self.rename_part(id, part_id(reading)),
                Some(id) => self.keep_name(id, reading),
                None if has_name_of_other_part[index] || kept_names.contains(reading.name.as_str()) => {
                    reading.name.push_str(" (another part)");
                }
                None => self.keep_ignored_name(reading),
            }
        }
    }

    fn may_rename(&self, id: &PartId, reading: &PartReading, is_complete: bool) -> bool {
        let Some(part) = self.record.parts.get(id) else { return false };
        let is_name_in_use = self.has_open_case
            || !part.findings.is_empty()
            || self.record.alerts.contains_key(id)
            || self.is_ignored(id);
        let has_lost_serial = reading.serial.is_none() && part.serial.is_some() && !part.identity.is_ambiguous;
        let is_intact = reading.health != PartHealth::Absent && !has_lost_serial;
        // While a part is missing, the bare label could mean that one as well.
        let is_distinct = is_complete || (reading.identity.numbered_name.is_some() && !part.identity.is_ambiguous);
        !is_name_in_use && is_intact && is_distinct && !self.record.parts.contains_key(&part_id(reading))
    }

    fn rename_part(&mut self, old: &PartId, new: PartId) {
        for linked in self.record.parts.values_mut().filter(|part| part.alias.as_ref() == Some(&old.name)) {
            linked.alias = None;
        }
        if let Some(part) = self.record.parts.remove(old) {
            self.record.parts.insert(new, part);
        }
    }

    fn keep_name(&mut self, id: &PartId, reading: &mut PartReading) {
        let part = self.record.parts.entry(id.clone()).or_default();
        if part.listed_by.is_some() && !part.identity.is_empty() {
            reading.identity.is_ambiguous = part.identity.is_ambiguous;
            reading.identity.has_shared_serial |= part.identity.has_shared_serial;
            reading.identity.numbered_name.clone_from(&part.identity.numbered_name);
        }
        if reading.identity.has_failed_without_label && reading.identity.bay.is_none() {
            reading.identity.bay.clone_from(&part.identity.bay);
        }
        if reading.name != id.name {
            reading.serial = reading.serial.take().or_else(|| part.serial.clone());
            part.listed_as = Some(std::mem::replace(&mut reading.name, id.name.clone()));
        }
    }

    /// Binds an entry such as `Fan #2` to the part that has this number when it is first seen.
    fn keep_ignored_name(&mut self, reading: &mut PartReading) {
        let Some(name) = reading.identity.numbered_name.clone() else { return };
        let id = PartId { class: reading.class, name };
        let is_free = reading.health != PartHealth::Absent && !self.record.parts.contains_key(&id);
        if is_free && self.is_ignored(&id) && !self.is_ignored(&part_id(reading)) {
            self.keep_name(&id, reading);
        }
    }
}

/// The name for a missing part that may just as well be another one with its label.
pub(super) fn name_of_unidentified_part(id: &PartId, part: &TrackedPart) -> Option<String> {
    if !part.identity.is_ambiguous || part.missing_since.is_none() {
        return None;
    }
    let label = label_without_number(part.identity.numbered_name.as_deref().unwrap_or(&id.name));
    Some(format!("{label} (one of several that cannot be told apart)"))
}

fn evidence_of_record<'a>(id: &'a PartId, part: &'a TrackedPart) -> PartEvidence<'a> {
    // A numbered name says nothing, but the listed one has the resource's ID.
    let has_only_id = part.identity.is_ambiguous && part.identity.numbered_name.as_ref() == Some(&id.name);
    let name = if has_only_id { part.listed_as.as_ref().unwrap_or(&id.name) } else { &id.name };
    PartEvidence { name, serial: part.serial.as_deref(), identity: &part.identity, osds: &part.osds }
}

fn evidence_of_reading(part: &PartReading) -> PartEvidence<'_> {
    PartEvidence { name: &part.name, serial: part.serial.as_deref(), identity: &part.identity, osds: &part.osds }
}
