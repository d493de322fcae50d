//! The rules of the built-in hardware monitor: what to read when, and which alerts follow from the answers.
//!
//! [`ClusterMonitor`] is a state machine. Its caller runs the reads that it hands out, returns their answers, stores
//! the records that changed, and only then delivers the alerts in their outboxes.

mod alerts;
mod built_in_controllers;
mod condition;
mod dead_disk;
mod device_names;
mod disk_bays;
mod disk_links;
mod empty_lists;
mod event_log;
mod identity;
mod in_band;
mod log_times;
mod moved_parts;
mod node;
mod offline_parts;
mod overall_health;
mod presence;
mod readings;
mod schedule;
mod smart;
#[cfg(test)]
mod tests;
mod thresholds;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

pub use alerts::ended_episode;
pub(super) use alerts::labels_of_alert;
use node::NodeMonitor;
use pitlane_model::alert::AlertEpisode;
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::event_log::{LogPage, LogPosition};
use pitlane_model::monitor::reading::{MonitorSource, PartReading, PartReadings};
use pitlane_model::monitor::record::{MonitorRecord, NodeCondition};
use pitlane_model::monitor::rules::MonitorRules;
use pitlane_model::monitor::status::SharedNodeHardware;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::seen::PortError;
use pitlane_model::state::StoredState;
use pitlane_model::time::Time;
use schedule::ReadTimer;

use crate::rules::target_risks::list_disk_copies;

/// How many reads may start within [`RECENT_START`] unless earlier ones finish. This smooths the first reads of a large
/// cluster. Older reads do not count, so those that hang hold up no other.
const RECENT_READS_MAX: usize = 16;
/// How many of them may be SMART reads, which are the most numerous and the least urgent.
const RECENT_SMART_READS_MAX: usize = 4;
const RECENT_START: Duration = Duration::from_secs(1);

/// The present, by both clocks. Reads are scheduled by the monotonic one, which nobody can set.
#[derive(Clone, Copy, Debug)]
pub struct MonitorTime {
    pub now: Time,
    pub elapsed: Duration,
}

/// A read that the caller must run and pass to [`ClusterMonitor::finish_read`].
#[derive(Debug)]
pub struct MonitorRead {
    pub target: ReadTarget,
    id: u64,
    start: ReadStart,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReadTarget {
    CephDevices,
    Node(NodeName, NodeRead),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeRead {
    DiskList,
    Smart(Box<PartReading>),
    ZfsPools,
    BmcSummary,
    BmcDetails,
    BmcEventLog(Option<LogPosition>),
}

#[derive(Clone, Debug)]
pub enum ReadAnswer {
    Parts(PartReadings),
    Disk(Box<PartReading>),
    Log(LogPage),
    PartsByNode(BTreeMap<NodeName, PartReadings>),
}

/// The circumstances in which a read began. Its answer may describe any moment since.
#[derive(Clone, Copy, Debug)]
struct ReadStart {
    at: Time,
    condition: NodeCondition,
}

/// The monitor of one cluster.
#[derive(Default)]
pub struct ClusterMonitor {
    rules: Arc<MonitorRules>,
    nodes: BTreeMap<NodeName, NodeMonitor>,
    ceph: ReadTimer,
    /// When each running read began, and whether it reads SMART data.
    running: BTreeMap<u64, (Duration, bool)>,
    reads_started: u64,
    /// The nodes whose record may differ from the stored one.
    touched: BTreeSet<NodeName>,
}

impl ClusterMonitor {
    /// Continues from a stored record, in place of what is remembered of that node. `log_read_at` is the last time at
    /// which its log is known to have been read.
    pub fn restore_record(&mut self, record: MonitorRecord, log_read_at: Option<Time>) {
        let name = record.node.clone();
        let node = self.nodes.entry(name.clone()).or_insert_with(|| NodeMonitor::new(name.clone()));
        node.restore_record(record, log_read_at);
        self.touched.insert(name);
    }

    /// Takes in the configuration, the cluster's members and the cases, after each turn and each reload.
    pub fn follow_cluster(
        &mut self,
        rules: &MonitorRules,
        members: &ClusterSnapshot,
        state: &StoredState,
        time: MonitorTime,
    ) {
        if *self.rules != *rules {
            self.rules = Arc::new(rules.clone());
            self.ceph.request_at(time.elapsed);
        }

        if rules.is_enabled() {
            for name in members.nodes.keys() {
                self.nodes.entry(name.clone()).or_insert_with(|| NodeMonitor::new(name.clone()));
            }
        }

        let disk_targets: BTreeSet<&NodeName> =
            state.cases.iter().flat_map(list_disk_copies).map(|(_, node)| node).collect();
        for (name, node) in &mut self.nodes {
            node.receives_disks = disk_targets.contains(name);
            node.drop_times_in_future(time.now);
            node.follow_rules(&self.rules, members.nodes.contains_key(name), time);
            if node.follow_cases_and_report_if_reading_all(members.is_online(name), state, time) {
                self.ceph.request_at(time.elapsed);
            }
            node.follow_node_of_in_band_bmc();
            node.expire_log_findings(time.now, time.now);
            node.update_alerts(time.now, time.now);
            self.touched.insert(name.clone());
        }
    }

    /// Asks again soon where the last read failed, because a reload may have brought the right password.
    pub fn retry_failed_reads(&mut self, time: MonitorTime) {
        self.ceph.retry_if_failed(time.elapsed);
        self.nodes.values_mut().for_each(|node| node.retry_failed_reads(time.elapsed));
    }

    /// Hands out one read that is due.
    pub fn start_next_read(&mut self, time: MonitorTime) -> Option<MonitorRead> {
        let recent = || self.running.values().filter(|(began, _)| time.elapsed.saturating_sub(*began) < RECENT_START);
        if recent().count() >= RECENT_READS_MAX {
            return None;
        }
        let may_read_smart = recent().filter(|(_, is_smart)| *is_smart).count() < RECENT_SMART_READS_MAX;
        let (target, condition) = self
            .start_ceph_read(time.elapsed)
            .or_else(|| self.start_node_read(|node| node.start_due_read(time.elapsed)))
            .or_else(|| may_read_smart.then(|| self.start_node_read(|node| node.start_smart_read(time.elapsed)))?)?;
        self.reads_started += 1;
        let is_smart = matches!(target, ReadTarget::Node(_, NodeRead::Smart(_)));
        self.running.insert(self.reads_started, (time.elapsed, is_smart));
        Some(MonitorRead { target, id: self.reads_started, start: ReadStart { at: time.now, condition } })
    }

    fn start_ceph_read(&mut self, elapsed: Duration) -> Option<(ReadTarget, NodeCondition)> {
        let interval = self.ceph.interval_after_failures(self.rules.poll_every.0);
        (self.rules.proxmox && self.ceph.is_due(elapsed, interval, 0)).then(|| {
            self.ceph.record_start(elapsed);
            (ReadTarget::CephDevices, NodeCondition::InService)
        })
    }

    fn start_node_read(
        &mut self,
        start_read: impl Fn(&mut NodeMonitor) -> Option<NodeRead>,
    ) -> Option<(ReadTarget, NodeCondition)> {
        self.nodes.iter_mut().find_map(|(name, node)| {
            start_read(node).map(|read| (ReadTarget::Node(name.clone(), read), node.condition))
        })
    }

    pub fn finish_read(&mut self, read: MonitorRead, answer: Result<ReadAnswer, PortError>, time: MonitorTime) {
        self.running.remove(&read.id);
        match read.target {
            ReadTarget::Node(name, node_read) => {
                if let Some(node) = self.nodes.get_mut(&name) {
                    node.finish_read(&node_read, read.start, answer, time);
                    self.touched.insert(name);
                }
            }
            ReadTarget::CephDevices => {
                self.ceph.record_finish(answer.as_ref().err());
                for (name, node) in &mut self.nodes {
                    let warnings = match &answer {
                        Ok(ReadAnswer::PartsByNode(all)) => Ok(all.get(name).cloned().unwrap_or_default()),
                        // Not reached: this read is always answered with `PartsByNode`.
                        Ok(_) => continue,
                        Err(why) => Err(why.clone()),
                    };
                    node.apply_parts_answer(MonitorSource::CephDevices, read.start, warnings, time);
                    self.touched.insert(name.clone());
                }
            }
        }
    }

    /// Returns a node whose record may have changed since it was last returned.
    pub fn take_touched_node(&mut self) -> Option<NodeName> {
        self.touched.pop_first()
    }

    /// Has the node returned again, because its record could not be stored.
    pub fn touch_node(&mut self, node: NodeName) {
        self.touched.insert(node);
    }

    pub fn record_of(&self, node: &NodeName) -> Option<&MonitorRecord> {
        self.nodes.get(node).map(|node| &node.record)
    }

    /// Removes delivered episodes from the node's outbox. One that has ended meanwhile stays.
    pub fn confirm_delivery(&mut self, node: &NodeName, delivered: &[AlertEpisode]) {
        if let Some(monitor) = self.nodes.get_mut(node) {
            monitor.record.outbox.retain(|episode| !delivered.contains(episode));
            self.touched.insert(node.clone());
        }
    }

    /// Drops a node that is not watched. Call it once nothing of it is stored.
    pub fn forget_node_if_unwatched(&mut self, node: &NodeName) {
        if self.nodes.get(node).is_some_and(|node| node.hardware.sources.is_empty() && node.record.is_empty()) {
            self.nodes.remove(node);
        }
    }

    /// Whether nothing is watched and nothing is left to clean up.
    pub fn is_idle(&self) -> bool {
        self.nodes.is_empty()
    }

    pub fn log_read_times(&self) -> BTreeMap<NodeName, Time> {
        self.nodes.iter().filter_map(|(name, node)| Some((name.clone(), node.log_read_at?))).collect()
    }

    /// What is known of each member that `rules` has watched. A source that has not been read says so, since a missing
    /// entry would mean that nobody has to wait for it.
    pub fn hardware_of_members<'a>(
        &self,
        rules: &MonitorRules,
        members: impl Iterator<Item = &'a NodeName>,
    ) -> BTreeMap<NodeName, SharedNodeHardware> {
        let watched = self.nodes.iter().filter(|(_, node)| !node.hardware.sources.is_empty()).map(|(name, _)| name);
        let names: BTreeSet<NodeName> = members.cloned().chain(watched.cloned()).collect();
        let hardware_of = |name: NodeName| {
            let mut hardware = self.nodes.get(&name).map(|node| node.hardware.clone()).unwrap_or_default();
            node::list_enabled_sources(&mut hardware, rules, |source| rules.is_source_enabled(&name, source));
            (!hardware.sources.is_empty()).then_some((name, hardware))
        };
        names.into_iter().filter_map(hardware_of).collect()
    }
}
