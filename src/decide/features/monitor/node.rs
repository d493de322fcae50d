//! The monitor's state for one node, and how it follows the configuration.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use pitlane_model::case::PhaseName;
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::reading::{MonitorSource, PartHealth, PartReadings};
use pitlane_model::monitor::record::{MonitorRecord, NodeCondition, PartId, TrackedPart};
use pitlane_model::monitor::rules::MonitorRules;
use pitlane_model::monitor::status::{SharedNodeHardware, SourceStatus};
use pitlane_model::observed::PartSource;
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at};

use super::schedule::{ReadTimer, max_reading_age, seed_from_name};
use super::smart::SmartDisk;
use super::{MonitorTime, NodeRead, ReadAnswer, ReadStart};

/// An alert's times can be some milliseconds ahead, because each is later than the one before.
const CLOCK_SET_BACK_MIN: Duration = Duration::from_secs(60);

/// Only `record` survives a restart. The rest is learned again from the first reads.
pub(super) struct NodeMonitor {
    pub record: MonitorRecord,
    /// It has an entry for exactly the sources that are switched on.
    pub hardware: SharedNodeHardware,
    pub rules: Arc<MonitorRules>,
    pub condition: NodeCondition,
    pub is_online: bool,
    pub has_open_case: bool,
    /// Whether a drain copies the local disks of a guest to this node.
    pub receives_disks: bool,
    /// The phase of the node's case and its start, while that phase waits for readings.
    pub waiting_phase: Option<(PhaseName, Time)>,
    /// The parts and the lists of parts whose differences an operator has accepted in the node's case.
    pub accepted_parts: Vec<String>,
    pub given_up_lists: Vec<PartSource>,
    /// When a reload gave the node another BMC. Reads that had begun by then went to the old one.
    pub bmc_replaced_at: Option<Time>,
    pub timers: BTreeMap<MonitorSource, ReadTimer>,
    /// Spreads this node's reads against those of the others.
    pub schedule_seed: u64,
    /// The disks whose SMART data is read, by name.
    pub disks: BTreeMap<String, SmartDisk>,
    /// When a disk last came, went or took another device.
    pub disk_list_changed_at: Option<Time>,
    /// The parts that a source's last complete read did not show.
    pub missed_once: BTreeSet<(MonitorSource, PartId)>,
    /// The parts of the last summary that were not good.
    pub summary_faults: BTreeMap<PartId, (PartHealth, Option<String>)>,
    pub has_fault_in_details: bool,
    /// When the first of the summary's consecutive failed reads began.
    pub silent_since: Option<Time>,
    pub log_read_at: Option<Time>,
    /// How many pages of the log have been read without reaching its end.
    pub log_pages_in_a_row: u32,
}

impl NodeMonitor {
    pub(super) fn new(node: NodeName) -> Self {
        Self {
            schedule_seed: seed_from_name(node.as_str()),
            record: MonitorRecord::empty(node),
            hardware: SharedNodeHardware::default(),
            rules: Arc::default(),
            condition: NodeCondition::InService,
            is_online: true,
            has_open_case: false,
            receives_disks: false,
            waiting_phase: None,
            accepted_parts: Vec::new(),
            given_up_lists: Vec::new(),
            bmc_replaced_at: None,
            timers: BTreeMap::new(),
            disks: BTreeMap::new(),
            disk_list_changed_at: None,
            missed_once: BTreeSet::new(),
            summary_faults: BTreeMap::new(),
            has_fault_in_details: false,
            silent_since: None,
            log_read_at: None,
            log_pages_in_a_row: 0,
        }
    }

    pub(super) fn restore_record(&mut self, record: MonitorRecord, log_read_at: Option<Time>) {
        self.condition = self.condition.max(record.log.as_ref().map(|log| log.condition).unwrap_or_default());
        self.log_read_at = log_read_at;
        self.missed_once.clear();
        self.record = record;
    }

    pub(super) fn is_source_enabled(&self, source: MonitorSource) -> bool {
        self.hardware.sources.contains_key(&source)
    }

    pub(super) fn is_ignored(&self, id: &PartId) -> bool {
        let alias = self.record.parts.get(id).and_then(|part| part.alias.as_ref());
        alias.into_iter().chain([&id.name]).any(|name| self.rules.is_part_ignored(&self.record.node, id.class, name))
    }

    /// The ignored ones of `parts`, under each of their names. They show which entries of `monitor.ignore` have an effect.
    pub(super) fn list_ignored_parts(&self, parts: impl Iterator<Item = PartId>) -> BTreeSet<PartId> {
        let with_alias = |id: PartId| {
            let alias = self.record.parts.get(&id).and_then(|part| part.alias.clone());
            alias.map(|name| PartId { class: id.class, name }).into_iter().chain([id])
        };
        parts.filter(|id| self.is_ignored(id)).flat_map(with_alias).collect()
    }

    /// Follows a clock that was set back. Readings and log entries that seem older than these times would be ignored
    /// until it has caught up.
    pub(super) fn drop_times_in_future(&mut self, now: Time) {
        for logged in self.record.parts.values_mut().filter_map(|part| part.logged.as_mut()) {
            logged.at = logged.at.min(now);
            logged.read_at = logged.read_at.min(now);
        }
        self.record
            .alerts
            .retain(|_, alert| !alert.firing.is_empty() || age_at(alert.changed_at, now) < CLOCK_SET_BACK_MIN);
        self.silent_since = self.silent_since.map(|since| since.min(now));
        self.disk_list_changed_at = self.disk_list_changed_at.map(|at| at.min(now));
    }

    /// Switches sources on and off. What a source has found goes with it, or its alerts would fire for ever.
    pub(super) fn follow_rules(&mut self, rules: &Arc<MonitorRules>, is_member: bool, time: MonitorTime) {
        let node = self.record.node.clone();
        let was_read_in_band = self.is_read_in_band();
        list_enabled_sources(&mut self.hardware, rules, |source| is_member && rules.is_source_enabled(&node, source));
        if !Arc::ptr_eq(&self.rules, rules) {
            self.rules = Arc::clone(rules);
            for (source, status) in self.hardware.sources_mut() {
                status.max_age = max_reading_age(rules, *source);
            }
            self.request_all_reads(time.elapsed);
        }

        let bmc = rules.bmc_endpoints.get(&node);
        let is_other_bmc = self.record.bmc.as_ref() != bmc;
        if is_other_bmc && (self.record.bmc.is_some() || was_read_in_band) {
            self.bmc_replaced_at = Some(time.now);
        }
        self.record.bmc = bmc.cloned();

        for source in MonitorSource::ALL {
            if !self.is_source_enabled(source) || (is_other_bmc && source.is_from_bmc()) {
                self.forget_source(source);
            }
        }
    }

    pub(super) fn forget_source(&mut self, source: MonitorSource) {
        self.hardware.set_ignored_parts(source, BTreeSet::new());
        self.record.listed_classes.remove(&source);
        self.record.parts.retain(|_, part| part.listed_by != Some(source));

        for part in self.record.parts.values_mut() {
            part.findings.remove(&source);
            if source == MonitorSource::BmcSummary {
                part.is_assumed_empty = false;
            }
            if source == MonitorSource::BmcEventLog {
                part.logged = None;
                part.unlogged_firings = None;
            }
        }

        match source {
            MonitorSource::DiskList => self.disks.clear(),
            MonitorSource::BmcSummary => {
                self.record.is_bmc_silent = false;
                self.silent_since = None;
                self.hardware.set_in_band_obstacle(None);
            }
            MonitorSource::BmcEventLog => {
                self.record.log = None;
                self.log_read_at = None;
            }
            _ => {}
        }
    }

    pub(super) fn finish_read(
        &mut self,
        read: &NodeRead,
        start: ReadStart,
        answer: Result<ReadAnswer, PortError>,
        time: MonitorTime,
    ) {
        let source = read.source();
        self.timers.entry(source).or_default().record_finish(answer.as_ref().err());
        let is_from_old_bmc =
            source.is_from_bmc() && self.bmc_replaced_at.is_some_and(|at| start.at <= at && at <= time.now);
        if !self.is_source_enabled(source) || is_from_old_bmc {
            return;
        }

        let answer = self.note_in_band_obstacle(source, answer, time.elapsed);
        if source == MonitorSource::BmcSummary {
            self.track_bmc_silence(answer.as_ref().err(), start, time.now);
        }

        match (read, answer) {
            (NodeRead::Smart(disk), Ok(ReadAnswer::Disk(reading))) => self.apply_smart(disk, start, Ok(*reading), time),
            (NodeRead::Smart(disk), Err(why)) => self.apply_smart(disk, start, Err(why), time),
            (NodeRead::BmcEventLog(after), Ok(ReadAnswer::Log(page))) => {
                self.apply_log_page(after.as_ref(), start, page, time);
                let logged = self.record.parts.iter().filter(|(_, part)| part.logged.is_some());
                let ignored = self.list_ignored_parts(logged.map(|(id, _)| id.clone()));
                self.hardware.set_ignored_parts(source, ignored);
            }
            (_, Ok(ReadAnswer::Parts(readings))) => self.apply_parts_answer(source, start, Ok(readings), time),
            (_, Err(why)) => self.apply_parts_answer(source, start, Err(why), time),
            // Not reached: the answer is of another kind than the read.
            (_, Ok(_)) => {}
        }
        // The node may have gone offline during the read.
        self.follow_node_of_in_band_bmc();
    }

    fn track_bmc_silence(&mut self, failure: Option<&PortError>, start: ReadStart, now: Time) {
        if failure.is_none() {
            self.record.is_bmc_silent = false;
            self.silent_since = None;
        } else if start.condition.max(self.condition) == NodeCondition::HandedOver {
            // The technician may have pulled the power cords.
            self.silent_since = None;
        } else if self.hardware.in_band_obstacle.is_some() || (self.is_read_in_band() && !self.is_online) {
            self.silent_since = None;
        } else if age_at(now, *self.silent_since.get_or_insert(start.at)) >= self.rules.bmc_silent_after.0 {
            self.record.is_bmc_silent = true;
        }
    }

    pub(super) fn publish_readings(&mut self, source: MonitorSource, readings: PartReadings, read_at: Option<Time>) {
        if let Some(status) = self.hardware.sources_mut().get_mut(&source) {
            status.readings = readings;
            status.read_at = read_at;
            status.failure = None;
        }
    }

    /// The last readings stay, with their age.
    pub(super) fn publish_failure(&mut self, source: MonitorSource, why: PortError) {
        if let Some(status) = self.hardware.sources_mut().get_mut(&source) {
            status.failure = Some(why);
        }
    }

    /// Keeps the record small: a healthy part that cannot go missing needs no entry.
    pub(super) fn drop_parts_without_history(&mut self) {
        let is_worth_keeping = |part: &TrackedPart| {
            part.listed_by.is_some()
                || !part.findings.is_empty()
                || !part.counters.is_empty()
                || part.is_assumed_empty
                || part.logged.is_some()
                || part.unlogged_firings.is_some()
        };
        self.record.parts.retain(|_, part| is_worth_keeping(part));
    }
}

impl NodeRead {
    pub fn source(&self) -> MonitorSource {
        match self {
            Self::DiskList => MonitorSource::DiskList,
            Self::Smart(_) => MonitorSource::Smart,
            Self::ZfsPools => MonitorSource::ZfsPools,
            Self::BmcSummary => MonitorSource::BmcSummary,
            Self::BmcDetails => MonitorSource::BmcDetails,
            Self::BmcEventLog(_) => MonitorSource::BmcEventLog,
        }
    }
}

/// Gives `hardware` an entry for each enabled source and for no other.
pub(super) fn list_enabled_sources(
    hardware: &mut SharedNodeHardware,
    rules: &MonitorRules,
    is_enabled: impl Fn(MonitorSource) -> bool,
) {
    for source in MonitorSource::ALL {
        match (is_enabled(source), hardware.sources.contains_key(&source)) {
            (true, false) => {
                let status = SourceStatus {
                    readings: PartReadings::default(),
                    read_at: None,
                    max_age: max_reading_age(rules, source),
                    failure: Some(PortError::NotYet("the first read has not finished".to_owned())),
                };
                hardware.sources_mut().insert(source, status);
            }
            (false, true) => drop(hardware.sources_mut().remove(&source)),
            _ => {}
        }
    }
}
