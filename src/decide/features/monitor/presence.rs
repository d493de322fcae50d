//! Remembers which parts a node has. Only that memory tells a part that vanished from a slot that was always empty.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading, PartReadings};
use pitlane_model::monitor::record::{FindingSeverity, PartId, TrackedPart};
use pitlane_model::serial_number::is_placeholder_serial;
use pitlane_model::time::format_timestamp;

use super::condition::is_excused;
use super::dead_disk::remember_disk_size;
use super::identity::name_of_unidentified_part;
use super::node::NodeMonitor;
use super::readings::{part_id, raise_finding};
use super::{MonitorTime, ReadStart};

/// A part counts as gone when two reads miss it. The second follows this soon, so that the alert is not a poll late.
const SECOND_READ_AFTER: Duration = Duration::from_secs(15);

impl NodeMonitor {
    /// Notes the parts that are there, and lets a new one take the place of one that is gone.
    pub(super) fn remember_parts(&mut self, source: MonitorSource, readings: &mut PartReadings) {
        let mut arrivals = Vec::new();
        for reading in &mut readings.parts {
            let id = part_id(reading);
            let looks_empty = self.looks_like_empty_ipmi_slot(reading);
            let part = self.record.parts.entry(id.clone()).or_default();
            if looks_empty && part.listed_by.is_none() && part.logged.is_none() {
                part.is_assumed_empty = true;
                reading.is_assumed_empty = true;
                reading.health = PartHealth::Absent;
                reading.text = format!("{}; taken for an empty slot, because it has never read good", reading.text);
            }
            if !is_present(source, reading, part) {
                continue;
            }

            part.is_assumed_empty = false;
            // A pool is remembered only while it is missing. A redundancy is a setting, which may be taken away.
            if id.class == PartClass::ZfsPool || reading.is_redundancy {
                part.listed_by = None;
            }
            // A disk that has recovered is in use beside the new one, so its loss is a fault again.
            if part.findings.is_empty() {
                part.has_successor = false;
            }

            let has_first_rating = part.is_unrated && reading.health == PartHealth::Good;
            if source.is_from_bmc() {
                track_rating(source, part, reading);
            }

            let is_new = part.listed_by.is_none() || has_first_rating;
            if is_new && is_remembered(source, id.class) && !reading.is_redundancy {
                part.listed_by = Some(source);
                arrivals.push(id);
            }

            if part.listed_by.is_none_or(|lister| lister == source) {
                restore_serial_of_failed_part(source, part, reading);
                update_identity(part, reading);
                remember_disk_size(part, reading);
                end_absence(source, part);
            }
        }

        if !arrivals.is_empty() {
            self.admit_arrivals(source, &arrivals, readings);
        }
        self.link_disks_to_proxmox_names();
        self.mark_present_unrated_parts(source, readings);
    }

    fn admit_arrivals(&mut self, source: MonitorSource, arrivals: &[PartId], readings: &PartReadings) {
        let mut predecessors = self.find_replaceable_parts(source, readings);
        // Ceph may have reported a disk before the first list. Those that are listed with it do not replace it.
        predecessors.retain(|(id, _)| !arrivals.contains(id));

        for arrival in readings.parts.iter().filter(|reading| arrivals.contains(&part_id(reading))) {
            if source == MonitorSource::DiskList {
                self.admit_new_disk(arrival, &predecessors);
            } else {
                self.replace_part_by_arrival(source, &part_id(arrival), &predecessors);
            }
        }
    }

    /// Leaves out a disk that SMART can rate, and a class that is unread, as while the server is off.
    fn mark_present_unrated_parts(&self, source: MonitorSource, readings: &mut PartReadings) {
        for reading in readings.parts.iter_mut().filter(|reading| reading.health == PartHealth::Unknown) {
            let Some(part) = self.record.parts.get(&part_id(reading)) else { continue };
            reading.is_present_unrated = part.is_unrated
                && part.findings.is_empty()
                && part.alias.is_none()
                && is_present(source, reading, part)
                && !readings.unread.contains_key(&reading.class);
        }
    }

    /// The remembered parts that are faulty or not shown, with the health under which the readings list them.
    fn find_replaceable_parts(
        &self,
        source: MonitorSource,
        readings: &PartReadings,
    ) -> Vec<(PartId, Option<PartHealth>)> {
        let listed: BTreeMap<PartId, PartHealth> =
            readings.parts.iter().map(|one| (part_id(one), one.health)).collect();
        let remembered = self.record.parts.iter().filter(|(_, part)| part.listed_by == Some(source));
        let replaceable = remembered.filter_map(|(id, part)| {
            let health = listed.get(id).copied();
            let is_replaceable = match health {
                None => part.missing_since.is_some() || !readings.unread.contains_key(&id.class),
                Some(health) => health == PartHealth::Absent || !part.findings.is_empty(),
            };
            is_replaceable.then(|| (id.clone(), health))
        });
        replaceable.collect()
    }

    /// A disk is replaced by one with another serial number, and a firmware update renames sensors. Both look like one
    /// part that goes and one that comes.
    pub(super) fn replace_part_by_arrival(
        &mut self,
        source: MonitorSource,
        arrival: &PartId,
        replaceable: &[(PartId, Option<PartHealth>)],
    ) {
        let Some(new) = self.record.parts.get(arrival) else { return };
        if self.is_ignored(arrival) || is_named_by_path(arrival, new) {
            return;
        }

        let mut candidates = Vec::new();
        for (id, health) in replaceable.iter().filter(|(id, _)| id.class == arrival.class) {
            let Some(old) = self.record.parts.get(id) else { continue };
            let is_still_in_bay = source == MonitorSource::DiskList && health.is_none() && self.holds_bay(&id.name);
            // A part that had a health is replaced only by one that has one, too.
            let would_lose_rating = new.is_unrated && !old.is_unrated;
            if is_still_in_bay || would_lose_rating {
                continue;
            }
            candidates.push((id, old, *health));
        }

        // Of the parts that are gone, prefer one that had the same OSDs, and then a faulty one.
        let gone = candidates.iter().filter(|(_, old, health)| is_absence_explained_by(new, old, *health));
        let likeliest = gone.max_by_key(|(_, old, _)| (!old.osds.is_disjoint(&new.osds), !old.findings.is_empty()));
        if let Some(&(id, ..)) = likeliest {
            self.record.parts.remove(id);
            return;
        }

        // A faulty disk may stay in the server beside its replacement.
        if source != MonitorSource::DiskList {
            return;
        }
        let faulty = candidates.iter().find(|(_, old, _)| !old.findings.is_empty() && !old.has_successor);
        if let Some(&(id, ..)) = faulty {
            self.record.parts.entry(id.clone()).or_default().has_successor = true;
        }
    }

    /// Deals with the remembered parts that the readings do not show, and adds them to the readings.
    pub(super) fn track_missing_parts(
        &mut self,
        source: MonitorSource,
        readings: &mut PartReadings,
        start: ReadStart,
        time: MonitorTime,
    ) {
        let shown: BTreeSet<PartId> =
            readings.parts.iter().filter(|reading| reading.health != PartHealth::Absent).map(part_id).collect();
        let concerns_source =
            |part: &TrackedPart| part.listed_by == Some(source) || part.findings.contains_key(&source);
        let unshown = self.record.parts.iter().filter(|(id, part)| concerns_source(part) && !shown.contains(*id));
        let unshown: Vec<PartId> = unshown.map(|(id, _)| id.clone()).collect();
        self.missed_once.retain(|(missed_by, id)| *missed_by != source || unshown.contains(id));

        for id in unshown {
            let is_listed_as_absent = readings.parts.iter().any(|one| one.class == id.class && one.name == id.name);
            let is_conclusive = is_listed_as_absent || !readings.unread.contains_key(&id.class);
            let is_expected =
                source != MonitorSource::CephDevices && is_excused(start.condition.max(self.condition), id.class);
            if is_expected {
                self.missed_once.remove(&(source, id.clone()));
            } else if is_conclusive {
                self.record_miss(source, &id, time);
            }

            if let Some(part) = self.record.parts.get(&id).filter(|part| part.listed_by == Some(source)) {
                readings.parts.retain(|one| one.class != id.class || one.name != id.name);
                readings.parts.push(reading_of_unshown_part(&id, part));
            }
        }
    }

    fn record_miss(&mut self, source: MonitorSource, id: &PartId, time: MonitorTime) {
        let may_be_missing = self.may_be_missing(id);
        let holds_bay = source == MonitorSource::DiskList && self.holds_bay(&id.name);
        let may_be_replaced = holds_bay && self.is_replacement_being_checked(&id.name);
        let is_replaced = !holds_bay && self.record.parts.get(id).is_some_and(|part| part.has_successor);
        let has_log = self.record.log.is_some();
        let Some(part) = self.record.parts.get_mut(id) else { return };

        // Only the source that lists the part is done with it. Another source's finding about it can still end.
        let is_reported_missing = part.missing_since.is_some() && part.listed_by == Some(source);
        if is_reported_missing && !is_replaced {
            return;
        }

        // Only a second miss counts. Ceph lists only the devices that it warns about, so there one read is enough.
        if source != MonitorSource::CephDevices {
            let is_first_miss = self.missed_once.insert((source, id.clone()));
            if is_first_miss {
                self.request_read_at(source, time.elapsed + SECOND_READ_AFTER.min(self.rules.poll_every.0));
                return;
            }
        }

        let may_be_renamed = is_named_by_path(id, part) && part.findings.is_empty();
        if source == MonitorSource::ZfsPools && !may_be_missing {
            // The pool was faulty, so its import may have failed. Which member is to blame is no longer known.
            *part = TrackedPart { listed_by: Some(source), missing_since: Some(time.now), ..TrackedPart::default() };
            raise_finding(part, source, FindingSeverity::Critical, has_log);
        } else if part.listed_by != Some(source) {
            part.findings.remove(&source);
        } else if may_be_missing || is_replaced || part.disk.is_remnant || may_be_renamed {
            // Its absence is no fault. A remnant is a dead disk that was listed again under another serial number.
            self.record.parts.remove(id);
        } else if !may_be_replaced {
            part.missing_since = Some(time.now);
            raise_finding(part, source, FindingSeverity::Critical, has_log);
        }
    }
}

/// A failed part may stop reporting the number that the technician finds on its label.
fn restore_serial_of_failed_part(source: MonitorSource, part: &TrackedPart, reading: &mut PartReading) {
    let has_failed = source.is_from_bmc() && matches!(reading.health, PartHealth::Warning | PartHealth::Critical);
    let has_lost_serial = part.serial.is_some() && reading.serial.as_deref().is_none_or(is_placeholder_serial);
    if has_failed && has_lost_serial && !reading.identity.is_ambiguous {
        reading.serial.clone_from(&part.serial);
        reading.identity.has_shared_serial = part.identity.has_shared_serial;
    }
}

fn end_absence(source: MonitorSource, part: &mut TrackedPart) {
    // Proxmox's list has no health, so no good reading will come to end the finding.
    if part.missing_since.is_some() && source == MonitorSource::DiskList {
        part.findings.remove(&source);
    }
    part.missing_since = None;
}

/// A BMC may rate a part only while it is faulty, so a bad rating does not promise a good one after the repair.
fn track_rating(source: MonitorSource, part: &mut TrackedPart, reading: &PartReading) {
    match reading.health {
        PartHealth::Good => part.is_unrated = false,
        PartHealth::Unknown => {
            part.is_unrated = true;
            // No good reading will come to end the fault of a part that is back or was replaced.
            if part.missing_since.is_some() || part.serial != reading.serial {
                part.findings.remove(&source);
            }
        }
        PartHealth::Warning | PartHealth::Critical | PartHealth::Absent => {}
    }
}

fn is_present(source: MonitorSource, reading: &PartReading, part: &TrackedPart) -> bool {
    match reading.health {
        PartHealth::Absent => false,
        // A BMC also lists empty slots without a health. A part that has lost its health may be dead.
        PartHealth::Unknown if source.is_from_bmc() => {
            let has_serial = reading.serial.as_deref().is_some_and(|serial| !is_placeholder_serial(serial));
            has_serial && is_remembered(source, reading.class) && (part.listed_by.is_none() || part.is_unrated)
        }
        // Proxmox's list has no health.
        PartHealth::Unknown => source == MonitorSource::DiskList,
        PartHealth::Good | PartHealth::Warning | PartHealth::Critical => true,
    }
}

/// Temperature sensors come and go with the parts that they measure, and pools are destroyed on purpose.
fn is_remembered(source: MonitorSource, class: PartClass) -> bool {
    source != MonitorSource::CephDevices
        && !matches!(class, PartClass::Temperature | PartClass::System | PartClass::ZfsPool)
}

/// Whether `old` is gone, and `new` accounts for that. `listed_health` is `None` if the readings do not list `old`.
fn is_absence_explained_by(new: &TrackedPart, old: &TrackedPart, listed_health: Option<PartHealth>) -> bool {
    match listed_health {
        None => !is_unrelated(old, new),
        // A slot that is listed as empty is explained only by the same part in another slot.
        Some(PartHealth::Absent) => old.serial.is_some() && old.serial == new.serial,
        Some(_) => false,
    }
}

/// Whether `new` is another part in another bay. For a disk that Proxmox lists, that list decides what replaces it.
fn is_unrelated(old: &TrackedPart, new: &TrackedPart) -> bool {
    let bays = old.identity.bay.as_ref().zip(new.identity.bay.as_ref());
    old.alias.is_none() && old.serial != new.serial && bays.is_some_and(|(old, new)| old != new)
}

/// A disk without a serial number or a WWN cannot be recognized after a reboot.
pub(super) fn is_named_by_path(id: &PartId, part: &TrackedPart) -> bool {
    part.identity.wwn.is_none()
        && part
            .device
            .as_ref()
            .is_some_and(|path| *path == id.name || path.strip_prefix("/dev/") == Some(id.name.as_str()))
}

fn update_identity(part: &mut TrackedPart, reading: &PartReading) {
    if (reading.serial.is_some() || reading.identity.is_ambiguous) && part.serial != reading.serial {
        // Another part is in the slot.
        let serials = [part.serial.as_deref(), reading.serial.as_deref()];
        if reading.health == PartHealth::Good
            && !serials.into_iter().any(|serial| serial.is_none_or(is_placeholder_serial))
        {
            part.findings.remove(&MonitorSource::BmcEventLog);
            part.logged = None;
        }
        part.serial.clone_from(&reading.serial);
        part.counters.clear();
        part.alias = None;
    }

    // A failed part may stop reporting its bay.
    let bay = reading.identity.bay.clone().or(part.identity.bay.take());
    part.identity.clone_from(&reading.identity);
    part.identity.bay = bay;
    part.model.clone_from(&reading.model);
    part.device.clone_from(&reading.device);
    part.osds.clone_from(&reading.osds);
}

fn reading_of_unshown_part(id: &PartId, part: &TrackedPart) -> PartReading {
    let (health, text) = match part.missing_since {
        Some(since) => (PartHealth::Critical, format!("missing since {}", format_timestamp(since))),
        None => (PartHealth::Unknown, "not found in the last read".to_owned()),
    };
    if let Some(name) = name_of_unidentified_part(id, part) {
        return PartReading { identity: part.identity.clone(), ..PartReading::new(id.class, name, health, text) };
    }
    PartReading {
        identity: part.identity.clone(),
        model: part.model.clone(),
        serial: part.serial.clone(),
        device: part.device.clone(),
        osds: part.osds.clone(),
        ..PartReading::new(id.class, id.name.clone(), health, text)
    }
}
