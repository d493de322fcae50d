//! Turns one source's readings into findings. A good reading ends a finding and a bad one raises it; an unknown one, or
//! none, changes nothing.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::time::Duration;

use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading, PartReadings};
use pitlane_model::monitor::record::{FindingSeverity, PartId, TrackedPart};
use pitlane_model::monitor::rules::BmcEndpoint;
use pitlane_model::seen::PortError;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::time::time_after;

use super::condition::is_excused;
use super::node::NodeMonitor;
use super::schedule::ReadTimer;
use super::thresholds::{apply_thresholds, keep_wear_warning};
use super::{MonitorTime, ReadStart};

/// The most parts that are taken from one answer. The largest servers have a few hundred.
pub(super) const PARTS_PER_SOURCE_MAX: usize = 1000;
/// The most parts that are remembered of one node, in case a source keeps inventing names.
pub(super) const PARTS_PER_NODE_MAX: usize = 2000;
/// A BMC serves readings from a cache, so for this long after a log entry they may still show the state before it.
const READING_LAG: Duration = Duration::from_secs(45);

impl NodeMonitor {
    pub(super) fn apply_parts_answer(
        &mut self,
        source: MonitorSource,
        start: ReadStart,
        answer: Result<PartReadings, PortError>,
        time: MonitorTime,
    ) {
        if !self.is_source_enabled(source) {
            return;
        }

        match answer {
            Ok(readings) => self.apply_readings(source, start, readings, time),
            Err(why) => {
                let can_be_uninstalled = matches!(source, MonitorSource::ZfsPools | MonitorSource::CephDevices);
                if can_be_uninstalled && matches!(why, PortError::NotFound(_)) {
                    self.forget_source(source);
                    self.publish_readings(source, PartReadings::default(), None);
                }
                if source == MonitorSource::DiskList && self.disks.is_empty() {
                    self.publish_failure(MonitorSource::Smart, why.clone());
                }
                if source == MonitorSource::DiskList {
                    self.judge_worse_answers_without_list(time);
                }
                self.publish_failure(source, why);
            }
        }

        self.update_alerts(time.now, time.now);
    }

    fn apply_readings(&mut self, source: MonitorSource, start: ReadStart, readings: PartReadings, time: MonitorTime) {
        let mut readings = self.bound_readings(readings);
        if source == MonitorSource::BmcDetails {
            self.forget_built_in_controllers(&readings);
        }
        let has_listed_memory = self.has_listed_class(source, PartClass::Memory);
        if source.is_from_bmc() {
            self.mark_emptied_classes_unread(source, &mut readings);
        }

        self.recognize_parts(source, &mut readings);
        if source.is_from_bmc() {
            self.follow_moved_parts(source, &readings);
        } else if source == MonitorSource::DiskList {
            self.report_lost_unidentified_disks(&readings, start, time.now);
        }
        self.forget_parts_of_neighbours(&mut readings);

        if !has_listed_memory {
            self.drop_ratings_of_disabled_memory(&readings);
        }
        self.judge_offline_parts(&mut readings);
        if source == MonitorSource::BmcSummary {
            self.mark_vacated_memory_slots(&mut readings);
            self.request_details_if_summary_changed(&readings, time.elapsed);
        }

        self.remember_parts(source, &mut readings);
        // The system's health comes last, since it depends on what the other parts explain.
        let (system, others): (Vec<_>, Vec<_>) =
            readings.parts.iter_mut().partition(|reading| reading.class == PartClass::System);
        for reading in others.into_iter().chain(system) {
            self.judge_reading(source, reading, start, time);
        }
        if source.is_from_bmc() {
            self.end_log_findings_that_readings_refute(source, &readings, start, time.elapsed);
        }

        if source == MonitorSource::DiskList {
            let watched: Vec<_> = readings.parts.iter().filter(|disk| !self.is_ignored(&part_id(disk))).collect();
            let is_complete = !readings.unread.contains_key(&PartClass::Disk);
            if self.has_disk_list_changed(&watched, is_complete) {
                self.disk_list_changed_at = Some(time.now);
                self.request_details(time.elapsed);
            }
            self.follow_disk_list(&watched, is_complete);
        }

        self.track_missing_parts(source, &mut readings, start, time);
        if source == MonitorSource::BmcDetails {
            self.has_fault_in_details = self.record.parts.values().any(|part| part.findings.contains_key(&source));
        }

        let ignored = self.list_ignored_parts(readings.parts.iter().map(part_id));
        self.hardware.set_ignored_parts(source, ignored);
        readings.parts.retain(|reading| !self.is_ignored(&part_id(reading)));
        readings.parts.shrink_to_fit();
        self.publish_readings(source, readings, Some(start.at));

        if matches!(source, MonitorSource::DiskList | MonitorSource::BmcDetails) {
            self.publish_proxmox_serials(MonitorSource::BmcDetails);
            self.mark_outdated_bays();
        }
        if source == MonitorSource::DiskList {
            self.judge_unconfirmed_answers(start, time);
        } else if source == MonitorSource::BmcDetails {
            self.complete_disk_replacements(time.elapsed);
        }
    }

    /// Over IPMI, an empty memory slot reads like a healthy sensor that never reports presence. Only its past tells them apart.
    fn mark_vacated_memory_slots(&mut self, readings: &mut PartReadings) {
        let shows_any_module = readings.parts.iter().any(|one| one.class == PartClass::Memory && one.is_slot_occupied);
        for reading in readings.parts.iter_mut().filter(|one| one.class == PartClass::Memory) {
            let id = part_id(reading);
            if reading.is_slot_occupied {
                self.record.parts.entry(id).or_default().has_shown_module = true;
            } else if reading.health == PartHealth::Good
                && self.record.parts.get(&id).is_some_and(|part| part.has_shown_module)
            {
                // A server that is off or starting may show no module at all.
                reading.health = if shows_any_module { PartHealth::Absent } else { PartHealth::Unknown };
                reading.text = "no module detected".into();
            }
        }
    }

    /// Drops the parts of other servers that share this BMC. A stored record may list them, and they must not count as
    /// missing.
    fn forget_parts_of_neighbours(&mut self, readings: &mut PartReadings) {
        for reading in readings.parts.iter().filter(|reading| reading.is_of_neighbour) {
            self.record.parts.remove(&part_id(reading));
        }
        readings.parts.retain(|reading| !reading.is_of_neighbour);
    }

    /// Limits the number of parts and the length of texts. Of several parts with one name, the worst is kept.
    fn bound_readings(&self, readings: PartReadings) -> PartReadings {
        let mut unread: BTreeMap<_, _> =
            readings.unread.iter().map(|(class, why)| (*class, sanitize_name(why))).collect();
        let mut parts = Vec::<PartReading>::new();
        let mut index_by_id = BTreeMap::new();
        let mut room = PARTS_PER_NODE_MAX.saturating_sub(self.record.parts.len());

        for reading in readings.parts.into_iter().map(sanitize_reading) {
            match index_by_id.entry(part_id(&reading)) {
                Entry::Occupied(entry) => {
                    let twin: &mut PartReading = &mut parts[*entry.get()];
                    let badness = |health| (finding_severity(health), health == PartHealth::Good);
                    if badness(reading.health) > badness(twin.health) {
                        *twin = reading;
                    }
                }
                Entry::Vacant(entry) => {
                    let is_new = !self.record.parts.contains_key(entry.key());
                    if parts.len() >= PARTS_PER_SOURCE_MAX || (is_new && room == 0) {
                        unread.insert(reading.class, "there are too many parts to watch them all".to_owned());
                        continue;
                    }
                    room -= usize::from(is_new);
                    entry.insert(parts.len());
                    parts.push(reading);
                }
            }
        }
        PartReadings { parts, unread }
    }

    fn request_details_if_summary_changed(&mut self, summary: &PartReadings, elapsed: Duration) {
        // The text of the overall health names the subsystems that are bad. Other texts hold changing measurements.
        let state = |one: &PartReading| (one.health, (one.class == PartClass::System).then(|| one.text.clone()));
        let faulty = summary.parts.iter().filter(|reading| finding_severity(reading.health).is_some());
        let faults: BTreeMap<_, _> = faulty.map(|reading| (part_id(reading), state(reading))).collect();
        if faults != self.summary_faults {
            self.summary_faults = faults;
            self.request_details(elapsed);
        }
    }

    /// Concludes the part's health, writes it into `reading`, and raises or ends this source's finding.
    pub(super) fn judge_reading(
        &mut self,
        source: MonitorSource,
        reading: &mut PartReading,
        start: ReadStart,
        time: MonitorTime,
    ) {
        let id = part_id(reading);
        reading.is_explained = id.class == PartClass::System && self.is_overall_health_explained(reading);

        // A bad overall health raises no alert until the BMC's details are read, because a part there may explain it.
        let awaits_details = id.class == PartClass::System
            && self.timers.get(&MonitorSource::BmcDetails).is_none_or(ReadTimer::is_answer_pending);
        let is_expected =
            is_excused(start.condition.max(self.condition), id.class) || self.is_rebuilding_after_work(reading);
        let has_log = self.record.log.is_some();

        let part = self.record.parts.entry(id.clone()).or_default();
        let rating = reading.bmc_rating.unwrap_or(reading.health);
        if id.class == PartClass::Disk {
            apply_thresholds(reading, &mut part.counters, &self.rules.disks, time.now);
            keep_wear_warning(reading, part, source, &self.rules.disks);
        }
        if source.is_from_bmc() && reading.health != PartHealth::Unknown {
            part.bmc_rating = (rating != reading.health).then_some(rating);
        }

        if reading.health == PartHealth::Good || reading.is_explained {
            part.findings.remove(&source);
            return;
        }
        // A part that is absent, or of unknown health, keeps its finding.
        let Some(severity) = finding_severity(reading.health) else { return };

        // The log says that the fault is over, and the BMC's reading may be older than that entry.
        let has_logged_end = part.logged.as_ref().is_some_and(|logged| logged.health == PartHealth::Good);
        if source.is_from_bmc() && has_logged_end && lags_behind_log(part, start) {
            self.recheck_details_after_lag(source, time.elapsed);
            return;
        }
        if is_expected || awaits_details {
            return;
        }

        let is_new = raise_finding(part, source, severity, has_log);
        if is_new && id.class == PartClass::Disk {
            self.request_other_reads_of_faulty_disk(source, &id, time.elapsed);
        }
    }

    fn request_other_reads_of_faulty_disk(&mut self, found_by: MonitorSource, id: &PartId, elapsed: Duration) {
        // The disk may have changed bays since the BMC's drives were read.
        if !found_by.is_from_bmc() {
            self.request_details(elapsed);
        }
        if found_by != MonitorSource::Smart {
            let name = self.alert_id_of_part(id).name;
            self.request_smart_read(&name, elapsed);
        }
    }

    /// Ends a fault whose end the log does not tell, when later readings show nothing wrong with the part. Memory is
    /// exempt: a module reads good between its errors.
    fn end_log_findings_that_readings_refute(
        &mut self,
        source: MonitorSource,
        readings: &PartReadings,
        start: ReadStart,
        elapsed: Duration,
    ) {
        let mut needs_later_reading = false;
        for (id, part) in &mut self.record.parts {
            if id.class == PartClass::Memory || !part.findings.contains_key(&MonitorSource::BmcEventLog) {
                continue;
            }

            let of_class = || readings.parts.iter().filter(|reading| reading.class == id.class);
            let is_refuted = match of_class().find(|reading| reading.name == id.name) {
                Some(reading) => reading.health == PartHealth::Good,
                // The entry names the part otherwise, or not at all. If one is bad, it has an alert of its own.
                None => {
                    part.listed_by.is_none()
                        && !readings.unread.contains_key(&id.class)
                        && of_class().any(|reading| reading.health != PartHealth::Unknown)
                }
            };

            if is_refuted && lags_behind_log(part, start) {
                needs_later_reading = true;
            } else if is_refuted {
                part.findings.remove(&MonitorSource::BmcEventLog);
            }
        }

        if needs_later_reading {
            self.recheck_details_after_lag(source, elapsed);
        }
    }

    /// The summary needs no such request, because its next poll comes soon enough.
    fn recheck_details_after_lag(&mut self, source: MonitorSource, elapsed: Duration) {
        if source == MonitorSource::BmcDetails {
            self.request_read_at(source, elapsed + READING_LAG);
        }
    }

    /// Whether a bad reading is what IPMI shows for a slot that never held a part. It has no other way to say so.
    pub(super) fn looks_like_empty_ipmi_slot(&self, reading: &PartReading) -> bool {
        let is_ipmi = self.is_read_in_band() || matches!(self.record.bmc, Some(BmcEndpoint::Ipmi(_)));
        is_ipmi
            && matches!(reading.class, PartClass::Fan | PartClass::PowerSupply)
            && reading.health == PartHealth::Critical
            && !reading.is_slot_occupied
    }
}

/// Records a finding of a source other than the log, and returns whether it is new.
pub(super) fn raise_finding(
    part: &mut TrackedPart,
    source: MonitorSource,
    severity: FindingSeverity,
    has_log: bool,
) -> bool {
    // The log will report this firing too. Counting it here keeps that entry from starting a second one.
    if has_log && source.is_from_bmc() && !part.findings.keys().any(|source| source.is_from_bmc()) {
        part.unlogged_firings = Some(part.unlogged_firings.unwrap_or(0).saturating_add(1));
    }
    part.findings.insert(source, severity).is_none()
}

fn lags_behind_log(part: &TrackedPart, start: ReadStart) -> bool {
    part.logged.as_ref().is_some_and(|logged| start.at < time_after(logged.read_at, READING_LAG))
}

pub(super) fn finding_severity(health: PartHealth) -> Option<FindingSeverity> {
    match health {
        PartHealth::Warning => Some(FindingSeverity::Warning),
        PartHealth::Critical => Some(FindingSeverity::Critical),
        PartHealth::Good | PartHealth::Absent | PartHealth::Unknown => None,
    }
}

pub(super) fn part_id(reading: &PartReading) -> PartId {
    PartId { class: reading.class, name: reading.name.clone() }
}

pub(super) fn sanitize_reading(mut reading: PartReading) -> PartReading {
    let optional = [&mut reading.model, &mut reading.serial, &mut reading.device].into_iter().flatten();
    for text in optional.chain([&mut reading.name, &mut reading.text]) {
        *text = sanitize_name(text);
    }
    reading
}
