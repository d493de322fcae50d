//! Follows a BMC's system event log (SEL): which records are new, and what they say about parts. There is no I/O here.
//!
//! A record is recognized by all its bytes, because ids are used again after the log is cleared.

use std::collections::BTreeMap;

use pitlane_model::monitor::event_log::{LogEvent, LogPage, LogPosition};
use pitlane_model::monitor::reading::{PartClass, PartHealth};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::sel_records::{SelOverview, SelRecord};
use super::sensors::SensorDirectory;

/// The most records of one page.
const PAGE_MAX: usize = 1000;
/// Entries of one sensor that follow each other this closely describe one change. A fan that stops crosses three thresholds.
const SAME_CHANGE_SECONDS: i64 = 10;
/// Some BMCs log their fans as stopped when the server is switched off, and until they have spun up again.
const POWER_CHANGE_SECONDS: i64 = 30;
/// The most sensors whose faults are remembered, so that the saved position stays small.
const FAULTY_SENSORS_MAX: usize = 256;

/// How far the log has been read. It is saved as [`LogPosition::mark`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SelCursor {
    /// The last record that was read.
    pub last: Option<SelRecord>,
    /// The log's first record at that time. While it is there, the log has not been cleared.
    first: Option<SelRecord>,
    /// The log had no room left at that time.
    was_full: bool,
    /// The log has taken a record while it was full, so the BMC overwrites old records.
    overwrites: bool,
    /// The state bits of each sensor whose fault has not ended in the log.
    faults: BTreeMap<String, u16>,
}

impl SelCursor {
    pub(super) fn at_end_of_log(log: &SelOverview) -> Self {
        Self { last: log.last, first: log.first, was_full: log.is_full, ..Self::default() }
    }

    /// Returns `None` for a position that was not saved for IPMI, as after a change from Redfish.
    pub fn from_position(position: &LogPosition) -> Option<Self> {
        if *position == LogPosition::default() {
            return Some(Self::default());
        }
        serde_json::from_str(&position.mark).ok()
    }

    pub(super) fn to_page(&self, events: Vec<LogEvent>, has_more: bool) -> LogPage {
        let position = LogPosition {
            last_id: self.last.map(|record| record.id().to_string()),
            last_created: self.last.and_then(|record| record.created()),
            mark: serde_json::to_string(self).expect("numbers and text are always serializable"),
        };
        LogPage { events, position, has_more }
    }

    /// Whether the log is full and has not been seen to overwrite old records. IPMI has no way to ask that.
    pub(super) fn has_stopped_recording(&self, log: &SelOverview) -> bool {
        log.is_full && self.was_full && !self.overwrites
    }

    /// Returns the records that follow this cursor, from a dump of the whole log or of its end.
    pub fn select_new_records(&self, mut dump: Vec<SelRecord>) -> Vec<SelRecord> {
        let Some(known) = self.last else { return dump };
        // Some BMCs number their records anew when they drop the oldest.
        let renumbered = || dump.iter().rposition(|record| record.has_same_content(&known));
        if let Some(index) = dump.iter().position(|record| *record == known).or_else(renumbered) {
            return dump.split_off(index + 1);
        }
        if self.first.is_some() && dump.first() == self.first.as_ref() {
            // The known record alone was deleted. Its id may have been used again.
            dump.retain(|record| record.id() >= known.id());
        }
        dump
    }

    /// Moves past one page of `records`, which are the log's new ones.
    pub fn read_page(mut self, log: &SelOverview, records: &[SelRecord], sensors: &SensorDirectory) -> LogPage {
        let (page, rest) = records.split_at(find_page_end(records));
        let power_changes: Vec<Time> =
            records.iter().filter(|record| record.is_power_change()).filter_map(SelRecord::created).collect();
        let mut changes = HealthChanges::default();
        for record in page {
            self.apply_record(record, sensors, &power_changes, &mut changes);
        }
        // A log that was cleared and has filled up again also has new records, but none is left of the old ones.
        let has_overwritten = self.was_full && !page.is_empty() && records.len() < log.count;
        self.overwrites = log.is_full && (self.overwrites || has_overwritten);
        self.was_full = log.is_full && rest.is_empty();
        // The log of a BMC that is starting may look empty. Its old entries must not count as new when they come back.
        self.first = log.first.or(self.first);
        self.last = page.last().copied().or(log.last).or(self.last);
        self.to_page(changes.events, !rest.is_empty())
    }

    fn apply_record(
        &mut self,
        record: &SelRecord,
        sensors: &SensorDirectory,
        power_changes: &[Time],
        changes: &mut HealthChanges,
    ) {
        let Some(event) = record.to_sensor_event() else { return };
        let kind = event.kind;
        let names_part = event.vendor_drive_codes.is_empty();
        let sensor_key = hex::encode(record.sensor_key());
        let key = format!("{sensor_key}{}", hex::encode(&event.vendor_drive_codes));
        let bits = self.faults.get(&key).copied().unwrap_or(kind.healthy_bits());
        let change = kind.apply_event(bits, event.offset, event.is_asserted);
        let mut before = kind.judge_bits(bits).0;
        let (health, text) = kind.judge_bits(change.bits);
        let is_near = |time: &Time| are_close(Some(*time), record.created(), POWER_CHANGE_SECONDS);
        if kind.class == PartClass::Fan
            && rank_health(health) > rank_health(before)
            && power_changes.iter().any(is_near)
        {
            return;
        }
        let part = if names_part { sensors.find_part_name(event.address, kind.class).unwrap_or_default() } else { "" };
        if kind.adapt_to_name(part).is_good_signal() {
            return;
        }
        // The broken part has an entry of its own. A loss that no part explains shows in the redundancy's reading.
        if kind.is_redundancy() && !part.is_empty() {
            return;
        }
        let new_event = |health, text: &str| LogEvent {
            id: record.id().to_string(),
            created: record.created(),
            class: kind.class,
            part: part.to_owned(),
            health,
            text: text.to_owned(),
        };
        if change.repeats_fault {
            let end = LogEvent { id: format!("{}-end", record.id()), ..new_event(PartHealth::Good, "ended") };
            changes.add_change(&key, before, end);
            before = PartHealth::Good;
        }
        // Drives without a name share one alert, which the recovery of one must not end for another.
        let is_other_drive_faulty = self.faults.iter().any(|(other, bits)| {
            let is_other_drive = *other != key && *other != sensor_key && other.starts_with(&sensor_key);
            is_other_drive && matches!(kind.judge_bits(*bits).0, PartHealth::Warning | PartHealth::Critical)
        });
        if names_part || health != PartHealth::Good || !is_other_drive_faulty {
            changes.add_change(&key, before, new_event(health, text));
        }
        // A memory error is an incident that no entry ends, and must not hide the next one.
        if health == PartHealth::Good || kind.class == PartClass::Memory {
            self.faults.remove(&key);
        } else if self.faults.len() < FAULTY_SENSORS_MAX || self.faults.contains_key(&key) {
            self.faults.insert(key, change.bits);
        }
    }
}

/// Returns the number of records of the next page, which keeps the adjacent records of one change together.
fn find_page_end(records: &[SelRecord]) -> usize {
    if records.len() <= PAGE_MAX {
        return records.len();
    }
    let change_of = |record: SelRecord| (record.sensor_key(), record.to_sensor_event().map(|event| event.is_asserted));
    let starts_change = |&index: &usize| change_of(records[index - 1]) != change_of(records[index]);
    (1..=PAGE_MAX).rev().find(starts_change).unwrap_or(PAGE_MAX)
}

/// The events of one page, with the steps of one change merged into one event.
#[derive(Default)]
struct HealthChanges {
    events: Vec<LogEvent>,
    /// For each sensor, the index of its last event, and whether that was for the worse.
    latest: BTreeMap<String, (usize, bool)>,
}

impl HealthChanges {
    fn add_change(&mut self, sensor: &str, before: PartHealth, event: LogEvent) {
        if event.health == before {
            return;
        }
        let is_worse = rank_health(event.health) > rank_health(before);
        if let Some(&(index, was_worse)) = self.latest.get(sensor)
            && was_worse == is_worse
            && are_close(self.events[index].created, event.created, SAME_CHANGE_SECONDS)
        {
            let earlier = &mut self.events[index];
            if !is_worse || rank_health(event.health) >= rank_health(earlier.health) {
                earlier.health = event.health;
                earlier.text = event.text;
            }
            return;
        }
        self.latest.insert(sensor.to_owned(), (self.events.len(), is_worse));
        self.events.push(event);
    }
}

fn rank_health(health: PartHealth) -> u8 {
    match health {
        PartHealth::Good | PartHealth::Unknown => 0,
        PartHealth::Absent => 1,
        PartHealth::Warning => 2,
        PartHealth::Critical => 3,
    }
}

/// Two entries without times count as close.
fn are_close(one: Option<Time>, other: Option<Time>, seconds: i64) -> bool {
    match (one, other) {
        (Some(one), Some(other)) => (one.as_second() - other.as_second()).abs() <= seconds,
        _ => one == other,
    }
}

#[cfg(test)]
mod tests;
