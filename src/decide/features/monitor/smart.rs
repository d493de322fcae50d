//! Reads the SMART data of a node's disks, one disk at a time, and presents them as one source.

use std::time::Duration;

use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading, PartReadings};
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;

use super::dead_disk::FailedReads;
use super::node::NodeMonitor;
use super::readings::{finding_severity, part_id, sanitize_reading};
use super::schedule::{CLOSE_WATCH_FACTOR, ReadTimer, seed_from_name};
use super::thresholds::{apply_thresholds, keep_wear_warning};
use super::{MonitorTime, NodeRead, ReadStart};
use crate::rules::target_risks::FRESH_DISK_READING;
use crate::view::Reading;

pub(super) struct SmartDisk {
    pub timer: ReadTimer,
    schedule_seed: u64,
    /// When the last read began, whether it succeeded or not. A disk that hangs must not make the others look old.
    pub asked_at: Option<Time>,
    pub failure: Option<PortError>,
    pub failed_reads: Option<FailedReads>,
    /// The last answer, or the disk as listed, with unknown health.
    reading: PartReading,
    unconfirmed: Option<UnconfirmedAnswer>,
}

/// An answer that would change a fault or a counter. SMART is read by device, and another disk may have taken the
/// device, so the answer counts only once a later list shows the same disk there.
struct UnconfirmedAnswer {
    asked: PartReading,
    start: ReadStart,
    reading: PartReading,
    change: SmartChange,
    received_at: Time,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum SmartChange {
    Better,
    Worse,
    Counters,
}

impl SmartDisk {
    pub(super) fn is_good(&self) -> bool {
        self.reading.health == PartHealth::Good
    }

    pub(super) fn has_smart_data(&self) -> bool {
        self.failed_reads.is_none() && self.reading.health != PartHealth::Unknown
    }

    fn is_unread(&self) -> bool {
        let is_silence_unexplained = self.failed_reads.is_some() && self.reading.health == PartHealth::Unknown;
        self.failure.is_some() || self.asked_at.is_none() || is_silence_unexplained
    }
}

impl NodeMonitor {
    /// Whether a disk has come, gone or taken another device since the last list.
    pub(super) fn has_disk_list_changed(&self, listed: &[&PartReading], is_complete: bool) -> bool {
        let was_read = self.hardware.sources.get(&MonitorSource::DiskList).is_some_and(|list| list.read_at.is_some());
        let are_all_known = listed
            .iter()
            .all(|disk| self.disks.get(&disk.name).is_some_and(|known| known.reading.device == disk.device));
        was_read && (!are_all_known || (is_complete && listed.len() != self.disks.len()))
    }

    /// Makes the disks to read those that Proxmox lists. One that is new or has another size or model is due at once.
    pub(super) fn follow_disk_list(&mut self, listed: &[&PartReading], is_complete: bool) {
        self.disks.retain(|name, _| !is_complete || listed.iter().any(|disk| disk.name == *name));
        for (name, known) in &mut self.disks {
            if known.unconfirmed.is_some() && !listed.iter().any(|disk| disk.name == *name) {
                known.unconfirmed = None;
            }
        }

        for disk in listed {
            let known = self.disks.entry(disk.name.clone()).or_insert_with(|| SmartDisk {
                timer: ReadTimer::default(),
                schedule_seed: seed_from_name(&disk.name),
                asked_at: None,
                failure: None,
                failed_reads: None,
                reading: with_unknown_health(disk, "not read yet"),
                unconfirmed: None,
            });

            if known.reading.disk.size_bytes != disk.disk.size_bytes {
                known.reading.disk = disk.disk;
                known.timer.request_at(Duration::ZERO);
            }
            if known.reading.model != disk.model {
                known.reading.model.clone_from(&disk.model);
                known.timer.request_at(Duration::ZERO);
            }

            known.reading.device.clone_from(&disk.device);
            known.reading.identity.clone_from(&disk.identity);
            known.reading.osds.clone_from(&disk.osds);
        }

        self.publish_smart_readings();
    }

    pub(super) fn start_smart_read(&mut self, elapsed: Duration) -> Option<NodeRead> {
        let is_running = |source| self.timers.get(&source).is_some_and(ReadTimer::is_running);
        // Device paths may have changed since the last list, for example in a reboot.
        let awaits_list = self.timers.get(&MonitorSource::DiskList).is_none_or(ReadTimer::is_running);
        if !self.may_read_source(MonitorSource::Smart) || is_running(MonitorSource::Smart) || awaits_list {
            return None;
        }

        let usual_interval = self.rules.smart_every.0;
        let longest_interval = if self.receives_disks { FRESH_DISK_READING } else { Duration::MAX };
        let is_awaited = self.waiting_phase.is_some();
        let is_due = |disk: &SmartDisk| {
            let is_suspect = finding_severity(disk.reading.health).is_some() || disk.timer.has_failed();
            let interval = if is_awaited || is_suspect { usual_interval / CLOSE_WATCH_FACTOR } else { usual_interval };
            disk.timer.is_due(elapsed, interval.min(longest_interval), disk.schedule_seed)
        };
        // A disk that failed last time may hang again, so it comes after the others.
        let due = self.disks.values_mut().filter(|disk| is_due(disk));
        let disk = due.min_by_key(|disk| (disk.timer.has_failed(), disk.asked_at))?;

        disk.timer.record_start(elapsed);
        self.timers.entry(MonitorSource::Smart).or_default().record_start(elapsed);
        let mut listed = with_unknown_health(&disk.reading, "");
        listed.counters.clear();
        Some(NodeRead::Smart(Box::new(listed)))
    }

    pub(super) fn apply_smart(
        &mut self,
        asked: &PartReading,
        start: ReadStart,
        answer: Result<PartReading, PortError>,
        time: MonitorTime,
    ) {
        let answered = answer.as_ref().if_known("a failed read changes no health, and is counted below");
        let change = answered.and_then(|reading| self.find_change(asked, reading, time.now));
        let Some(disk) = self.disks.get_mut(&asked.name) else { return };
        disk.timer.record_finish(answer.as_ref().err());
        disk.unconfirmed = None;

        match (answer, change) {
            (Ok(reading), Some(change)) => {
                disk.unconfirmed =
                    Some(UnconfirmedAnswer { asked: asked.clone(), start, reading, change, received_at: time.now });
                self.request_read_at(MonitorSource::DiskList, time.elapsed);
            }
            (answer, _) => self.judge_smart_answer(asked, start, answer, time),
        }
    }

    fn find_change(&self, asked: &PartReading, answer: &PartReading, now: Time) -> Option<SmartChange> {
        let part = self.record.parts.get(&part_id(asked))?;
        let mut judged = answer.clone();
        // Another disk's counters must not enter the history.
        let mut histories = part.counters.clone();
        apply_thresholds(&mut judged, &mut histories, &self.rules.disks, now);
        keep_wear_warning(&mut judged, part, MonitorSource::Smart, &self.rules.disks);

        let known = part.findings.get(&MonitorSource::Smart).copied();
        let severity = finding_severity(judged.health);
        if judged.health != PartHealth::Unknown && severity < known {
            return Some(SmartChange::Better);
        }

        // A disk's first read follows the list that showed it.
        if self.disks.get(&asked.name).is_none_or(|disk| disk.asked_at.is_none()) {
            return None;
        }
        if severity > known {
            return Some(SmartChange::Worse);
        }
        (histories != part.counters).then_some(SmartChange::Counters)
    }

    /// A dying disk can make the list fail, which must not hide its fault.
    pub(super) fn judge_worse_answers_without_list(&mut self, time: MonitorTime) {
        self.judge_waiting_answers(|answer| answer.change == SmartChange::Worse, time);
    }

    /// Judges the answers that waited for a list. The list must have been applied.
    pub(super) fn judge_unconfirmed_answers(&mut self, list_start: ReadStart, time: MonitorTime) {
        self.judge_waiting_answers(|answer| answer.received_at <= list_start.at, time);
    }

    fn judge_waiting_answers(&mut self, is_ready: impl Fn(&UnconfirmedAnswer) -> bool, time: MonitorTime) {
        let answers: Vec<UnconfirmedAnswer> =
            self.disks.values_mut().filter_map(|disk| disk.unconfirmed.take_if(|answer| is_ready(answer))).collect();
        for answer in answers {
            self.judge_smart_answer(&answer.asked, answer.start, Ok(answer.reading), time);
        }
    }

    fn judge_smart_answer(
        &mut self,
        asked: &PartReading,
        start: ReadStart,
        answer: Result<PartReading, PortError>,
        time: MonitorTime,
    ) {
        let Some(disk) = self.disks.get_mut(&asked.name) else { return };
        if disk.reading.device != asked.device {
            // The path was another disk's by the time it was read.
            disk.timer.request_at(time.elapsed);
            return;
        }

        disk.asked_at = Some(start.at);
        disk.failure = answer.as_ref().err().cloned();
        let answer = match answer {
            Ok(reading) => reading,
            Err(why) => with_unknown_health(asked, &why.to_string()),
        };
        let PartReading { health, text, counters, disk, .. } = answer;
        let mut reading = sanitize_reading(PartReading { health, text, counters, disk, ..asked.clone() });

        if self.record.parts.contains_key(&part_id(&reading)) {
            self.judge_dead_disk(&mut reading, start, time);
            self.judge_reading(MonitorSource::Smart, &mut reading, start, time);
            if reading.health == PartHealth::Good {
                self.replace_predecessor(&part_id(&reading), time.elapsed);
            }
        }

        if let Some(disk) = self.disks.get_mut(&asked.name) {
            disk.reading = reading;
        }
        self.publish_smart_readings();
        self.update_alerts(time.now, time.now);
    }

    /// Has a disk read at once, because another source has begun to report it.
    pub(super) fn request_smart_read(&mut self, name: &str, elapsed: Duration) {
        if let Some(disk) = self.disks.get_mut(name) {
            disk.timer.request_at(elapsed);
        }
    }

    fn publish_smart_readings(&mut self) {
        let disks = || self.disks.values();
        let mut readings =
            PartReadings { parts: disks().map(|disk| disk.reading.clone()).collect(), ..Default::default() };
        if let Some(disk) = disks().find(|disk| disk.is_unread()) {
            readings.unread.insert(PartClass::Disk, format!("{}: {}", disk.reading.name, disk.reading.text));
        }

        let has_answer = disks().any(|disk| disk.asked_at.is_some() && disk.failure.is_none());
        let failure = match disks().find_map(|disk| disk.failure.clone()) {
            _ if has_answer => None,
            Some(why) => Some(why),
            None if self.disks.is_empty() => Some(PortError::NotFound("Proxmox lists no disk to watch".to_owned())),
            None => Some(PortError::NotYet("no disk has been read".to_owned())),
        };

        let read_at = if has_answer { disks().filter_map(|disk| disk.asked_at).min() } else { None };
        self.publish_readings(MonitorSource::Smart, readings, read_at);
        if let Some(why) = failure {
            self.publish_failure(MonitorSource::Smart, why);
        }
    }
}

fn with_unknown_health(disk: &PartReading, text: &str) -> PartReading {
    PartReading { health: PartHealth::Unknown, text: text.to_owned(), ..disk.clone() }
}
