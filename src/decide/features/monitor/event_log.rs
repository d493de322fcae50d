//! Turns a BMC's log entries into findings, so that a fault that begins and ends between two polls is an episode.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::monitor::event_log::{LogEvent, LogPage, LogPosition};
use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading, PartReadings};
use pitlane_model::monitor::record::{FindingSeverity, LogProgress, LoggedState, NodeCondition, PartId, TrackedPart};
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::time::{Time, age_at, time_after};

use super::condition::is_excused;
use super::log_times::{TIMELY_WITHIN, date_entries};
use super::node::NodeMonitor;
use super::readings::{PARTS_PER_NODE_MAX, finding_severity};
use super::{MonitorTime, ReadStart};

const LOG: MonitorSource = MonitorSource::BmcEventLog;

/// The most entries that are taken from one page; of a longer one, the newest.
const EVENTS_PER_PAGE_MAX: usize = 1000;
/// After this many pages in a row, the rest waits for the next poll. A log may have no end.
pub(super) const PAGES_IN_A_ROW_MAX: u32 = 10;
/// The most parts that only the log names. Each of them can be an alert.
const LOG_ONLY_PARTS_MAX: usize = 100;
/// How long a correctable memory error fires. A burst is then one episode, and a steady trickle one that lasts.
const CORRECTABLE_ERROR_LASTS: Duration = Duration::from_secs(10 * 60);
/// How long any other entry fires if nothing ends it, and how long it is shown.
const ENTRY_LASTS: Duration = Duration::from_secs(24 * 3600);

impl NodeMonitor {
    pub(super) fn apply_log_page(
        &mut self,
        after: Option<&LogPosition>,
        start: ReadStart,
        page: LogPage,
        time: MonitorTime,
    ) {
        if self.record.log.as_ref().map(|log| &log.position) != after {
            // The record was replaced during the read, so these entries may have been counted.
            self.request_read_at(LOG, time.elapsed);
            return;
        }
        let condition = start.condition.max(self.condition);
        let first = LogProgress { position: page.position.clone(), advanced_at: start.at, condition };
        let mut log = self.record.log.clone().unwrap_or(first);
        let last_read_at = self.log_read_at.map_or(log.advanced_at, |at| at.max(log.advanced_at));
        // The first read only finds the position. The entries from before the log was watched raise no alert.
        let events =
            if after.is_some() { &page.events[page.events.len().saturating_sub(EVENTS_PER_PAGE_MAX)..] } else { &[] };
        let created: Vec<Option<Time>> = events.iter().map(|event| event.created).collect();
        let times = date_entries(&created, last_read_at, time.now, self.rules.poll_every.0);
        self.apply_events(events, &times, log.condition.max(condition), time);

        let read_until = if page.has_more { times.last().copied().unwrap_or(last_read_at) } else { start.at };
        if log.position != page.position {
            log.position = page.position;
            log.advanced_at = read_until;
        }
        self.log_read_at = Some(read_until);
        self.log_pages_in_a_row = if page.has_more { (self.log_pages_in_a_row + 1) % PAGES_IN_A_ROW_MAX } else { 0 };
        if self.log_pages_in_a_row > 0 {
            self.request_read_at(LOG, time.elapsed);
        }
        if !page.has_more {
            log.condition = condition;
            self.record.parts.values_mut().for_each(|part| part.unlogged_firings = None);
        }
        self.record.log = Some(log);
        self.expire_log_findings(time.now, time.now);
        self.update_alerts(time.now, time.now);
        self.publish_log_readings(start.at);
    }

    fn apply_events(&mut self, events: &[LogEvent], times: &[Time], condition: NodeCondition, time: MonitorTime) {
        // The parts whose current fault in the log was already counted from readings.
        let mut counted = BTreeSet::new();
        for (index, (event, &at)) in events.iter().zip(times).enumerate() {
            let id = self.remembered_id(PartId { class: event.class, name: sanitize_name(&event.part) });
            if event.health == PartHealth::Good {
                // The end of one memory error says nothing about the module.
                if !counted.remove(&id) && id.class != PartClass::Memory {
                    self.expire_log_findings(at, time.now);
                    self.apply_logged_end(&id, event, at, time.now);
                }
                continue;
            }

            // An uncorrectable memory error is a common reason why a node is offline, and is logged only then.
            let is_uncorrectable = id.class == PartClass::Memory && event.health == PartHealth::Critical;
            let explains_crash = condition == NodeCondition::Offline && is_uncorrectable;
            if (is_excused(condition, id.class) && !explains_crash) || counted.contains(&id) {
                continue;
            }
            let Some(severity) = self.severity_of_entry(&id, event.health) else { continue };

            if self.take_firing_counted_from_readings(&id) {
                counted.insert(id);
                continue;
            }

            // An old entry without an end must not make a fault look steady before a reading could refute it.
            let is_last = !events[index + 1..].iter().any(|later| later.class == id.class && later.part == event.part);
            let is_open_and_old = is_last && id.class != PartClass::Memory && age_at(time.now, at) > TIMELY_WITHIN;
            self.expire_log_findings(at, time.now);
            self.apply_logged_fault(&id, event, severity, if is_open_and_old { time.now } else { at }, time);
        }
    }

    /// `None` if the entry is no fault, or there is no room for its part.
    fn severity_of_entry(&self, id: &PartId, health: PartHealth) -> Option<FindingSeverity> {
        match self.record.parts.get(id) {
            Some(part) if part.is_assumed_empty => None,
            Some(part) if health == PartHealth::Absent => part.listed_by.map(|_| FindingSeverity::Critical),
            Some(_) => finding_severity(health),
            None => {
                let log_only =
                    self.record.parts.values().filter(|part| part.listed_by.is_none() && part.logged.is_some());
                let has_room = self.record.parts.len() < PARTS_PER_NODE_MAX && log_only.count() < LOG_ONLY_PARTS_MAX;
                if has_room { finding_severity(health) } else { None }
            }
        }
    }

    /// Whether readings have both begun and ended the firing that this entry begins. That happens when the log was
    /// unreadable for some polls. A firing that still lasts needs no such care: the entry joins it.
    fn take_firing_counted_from_readings(&mut self, id: &PartId) -> bool {
        let Some(part) = self.record.parts.get_mut(id) else { return false };
        if id.class == PartClass::Memory || part.findings.contains_key(&LOG) {
            // Each logged memory error counts by itself, and a firing that the log has begun is no new one.
            return false;
        }
        let Some(count) = part.unlogged_firings else { return false };
        part.unlogged_firings = count.checked_sub(1).filter(|left| *left > 0);
        count > u8::from(part.findings.keys().any(|source| source.is_from_bmc()))
    }

    fn apply_logged_fault(
        &mut self,
        id: &PartId,
        event: &LogEvent,
        severity: FindingSeverity,
        at: Time,
        time: MonitorTime,
    ) {
        // An entry from long before the alert's last change cannot be put in its place, and would count as recent.
        let alert = self.record.alerts.get(&self.alert_id_of_part(id));
        if alert.is_some_and(|alert| age_at(alert.changed_at, at) > TIMELY_WITHIN) {
            return;
        }

        let part = self.record.parts.entry(id.clone()).or_default();
        let previous = part.findings.get(&LOG).copied();
        // A milder entry neither lowers nor prolongs a worse fault.
        if previous > Some(severity) {
            return;
        }

        let health = if severity == FindingSeverity::Critical { PartHealth::Critical } else { PartHealth::Warning };
        part.findings.insert(LOG, severity);
        part.logged = Some(Box::new(LoggedState { at, read_at: time.now, health, text: sanitize_name(&event.text) }));

        if previous.is_none() && matches!(id.class, PartClass::Memory | PartClass::Disk | PartClass::StorageController)
        {
            self.request_details(time.elapsed);
        }
        self.update_alerts(at, time.now);
    }

    /// The end of a fault that the log has begun also ends what the BMC's readings showed of it, since they are older.
    fn apply_logged_end(&mut self, id: &PartId, event: &LogEvent, at: Time, now: Time) {
        let Some(part) = self.record.parts.get_mut(id).filter(|part| part.findings.contains_key(&LOG)) else { return };
        part.findings.retain(|source, _| !source.is_from_bmc());
        if part.listed_by.is_some_and(MonitorSource::is_from_bmc) {
            part.missing_since = None;
        }
        let text = sanitize_name(&event.text);
        part.logged = Some(Box::new(LoggedState { at, read_at: now, health: PartHealth::Good, text }));
        self.missed_once.retain(|(_, missed)| missed != id);
        self.update_alerts(at, now);
    }

    /// Ends the log's findings whose time is up at `until`, each at its own time.
    pub(super) fn expire_log_findings(&mut self, until: Time, now: Time) {
        let expiry = |(id, part): (&PartId, &TrackedPart)| {
            let logged = part.logged.as_ref()?;
            let is_correctable =
                id.class == PartClass::Memory && part.findings.get(&LOG) == Some(&FindingSeverity::Warning);
            let end = time_after(logged.at, if is_correctable { CORRECTABLE_ERROR_LASTS } else { ENTRY_LASTS });
            (end <= until).then(|| (end, id.clone(), is_correctable))
        };
        while let Some((end, id, is_still_shown)) = self.record.parts.iter().filter_map(expiry).min() {
            let part = self.record.parts.entry(id).or_default();
            part.findings.remove(&LOG);
            if !is_still_shown {
                part.logged = None;
            }
            self.update_alerts(end, now);
        }
    }

    fn publish_log_readings(&mut self, read_at: Time) {
        let reading = |(id, part): (&PartId, &TrackedPart)| {
            let logged = part.logged.as_ref()?;
            let health = if part.findings.contains_key(&LOG) { logged.health } else { PartHealth::Good };
            let reading = PartReading::new(id.class, id.name.clone(), health, logged.text.clone());
            Some(PartReading { serial: part.serial.clone(), identity: part.identity.clone(), ..reading })
        };
        let parts = self.record.parts.iter().filter(|(id, _)| !self.is_ignored(id)).filter_map(reading).collect();
        self.publish_readings(LOG, PartReadings { parts, ..PartReadings::default() }, Some(read_at));
        self.publish_proxmox_serials(LOG);
    }
}
