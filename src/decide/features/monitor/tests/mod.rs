//! Runs the monitor against a scripted server, in simulated time, and compares the episodes that it delivers.

mod absence;
mod dead_disks;
mod disk_identity;
mod disks;
mod event_log;
mod identity;
mod in_band;
mod offline_parts;
mod readings;
mod schedule;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::alert::{AlertEpisode, EpisodeKey};
use pitlane_model::case::{DoneClaim, Handover, Phase};
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::event_log::{LogEvent, LogPage, LogPosition};
use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading, PartReadings};
use pitlane_model::monitor::rules::{BmcEndpoint, MonitorRules};
use pitlane_model::monitor::status::SourceStatus;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::seen::PortError;
use pitlane_model::state::StoredState;
use pitlane_model::time::{Time, time_after};

use super::{ClusterMonitor, MonitorRead, MonitorTime, NodeRead, ReadAnswer, ReadTarget};
use crate::fixture::{case_in_phase, observed_cluster, secs_after_noon};

const NODE: &str = "pve2";
const HOUR: u64 = 3600;
const LOG_PAGE_ENTRIES: usize = 20;

struct TestServer {
    monitor: ClusterMonitor,
    rules: MonitorRules,
    members: ClusterSnapshot,
    state: StoredState,
    secs: u64,
    /// What each source answers. SMART answers with the disk list's entry, which the list shows without its health.
    parts: BTreeMap<MonitorSource, PartReadings>,
    log: Vec<LogEvent>,
    /// The BMC's time at second 0.
    bmc_epoch: Time,
    failing: BTreeMap<MonitorSource, PortError>,
    hanging: BTreeSet<MonitorSource>,
    unanswered: Vec<MonitorRead>,
    reads: Vec<(u64, ReadTarget)>,
    episodes: BTreeMap<EpisodeKey, AlertEpisode>,
}

fn good_part(class: PartClass, name: &str) -> PartReading {
    PartReading::new(class, name, PartHealth::Good, "OK")
}

fn good_disk(serial: &str, device: &str) -> PartReading {
    PartReading { serial: Some(serial.into()), device: Some(device.into()), ..good_part(PartClass::Disk, serial) }
}

impl TestServer {
    /// A healthy server that has not been read yet. Its BMC's clock is decades behind.
    fn unread() -> Self {
        use PartClass::{Fan, Memory, PowerSupply, System, Temperature, ZfsPool};
        let summary = [(Fan, "FAN1"), (Fan, "FAN2"), (PowerSupply, "PS1"), (PowerSupply, "PS2"), (Temperature, "CPU1")];
        let summary = summary.into_iter().chain([(System, "System")]).map(|(class, name)| good_part(class, name));
        let bay = PartReading { serial: Some("S1".into()), ..good_part(PartClass::Disk, "Bay 1") };
        let parts = [
            (MonitorSource::BmcSummary, summary.collect()),
            (MonitorSource::BmcDetails, vec![good_part(Memory, "A1"), good_part(Memory, "A2"), bay]),
            (MonitorSource::DiskList, vec![good_disk("S1", "/dev/sda"), good_disk("S2", "/dev/sdb")]),
            (MonitorSource::ZfsPools, vec![good_part(ZfsPool, "rpool")]),
            (MonitorSource::CephDevices, Vec::new()),
        ];
        let mut members = observed_cluster().pve.first.last_value().cloned().expect("it is known");
        members.nodes.retain(|name, _| name.as_str() == NODE);
        let rules = MonitorRules {
            proxmox: true,
            bmc: true,
            bmc_endpoints: [(NODE.into(), BmcEndpoint::Redfish("https://192.0.2.21".into()))].into(),
            ..MonitorRules::default()
        };
        Self {
            monitor: ClusterMonitor::default(),
            rules,
            members,
            state: StoredState::default(),
            secs: 0,
            parts: parts.map(|(source, parts)| (source, PartReadings { parts, unread: BTreeMap::new() })).into(),
            log: Vec::new(),
            bmc_epoch: Time::UNIX_EPOCH,
            failing: BTreeMap::new(),
            hanging: BTreeSet::new(),
            unanswered: Vec::new(),
            reads: Vec::new(),
            episodes: BTreeMap::new(),
        }
    }

    fn watched() -> Self {
        let mut server = Self::unread();
        server.run_for(120);
        server.run_through_next_poll();
        server
    }

    fn time(&self) -> MonitorTime {
        MonitorTime { now: secs_after_noon(self.secs), elapsed: Duration::from_secs(self.secs) }
    }

    fn run_for(&mut self, secs: u64) {
        self.monitor.follow_cluster(&self.rules, &self.members, &self.state, self.time());
        // Long runs take larger steps, which keeps the tests quick.
        let step = if secs >= 300 && secs.is_multiple_of(10) { 10 } else { 1 };
        for _ in 0..secs / step {
            self.secs += step;
            self.run_due_reads();
        }
    }

    /// Stops right after the BMC was polled, so that the next 59 seconds lie between two polls.
    fn run_through_next_poll(&mut self) {
        let polls = self.read_times(MonitorSource::BmcSummary).len();
        while self.read_times(MonitorSource::BmcSummary).len() == polls {
            self.run_for(1);
        }
    }

    fn run_due_reads(&mut self) {
        let time = self.time();
        while let Some(read) = self.monitor.start_next_read(time) {
            self.reads.push((self.secs, read.target.clone()));
            if self.hanging.contains(&source_of(&read.target)) {
                self.unanswered.push(read);
            } else {
                let answer = self.answer_read(&read.target);
                self.monitor.finish_read(read, answer, time);
            }
        }
        while let Some(node) = self.monitor.take_touched_node() {
            let outbox = self.monitor.record_of(&node).map(|record| record.outbox.clone()).unwrap_or_default();
            if !outbox.is_empty() {
                self.monitor.confirm_delivery(&node, &outbox);
            }
            self.episodes.extend(outbox.into_iter().map(|episode| (episode.key(), episode)));
        }
    }

    fn answer_read(&self, target: &ReadTarget) -> Result<ReadAnswer, PortError> {
        let source = source_of(target);
        if let Some(why) = self.failing.get(&source) {
            return Err(why.clone());
        }
        let mut readings = self.parts.get(&source).cloned().unwrap_or_default();
        Ok(match target {
            ReadTarget::CephDevices => ReadAnswer::PartsByNode([(NODE.into(), readings)].into()),
            ReadTarget::Node(_, NodeRead::Smart(disk)) => {
                let disks = || self.parts[&MonitorSource::DiskList].parts.iter();
                let at_device = disks().find(|one| one.device == disk.device);
                let found = disks().find(|one| one.name == disk.name && one.device == disk.device).or(at_device);
                ReadAnswer::Disk(Box::new(found.cloned().ok_or_else(|| PortError::Refused("no such disk".into()))?))
            }
            ReadTarget::Node(_, NodeRead::BmcEventLog(after)) => {
                let start = after.as_ref().map_or(self.log.len(), |after| after.mark.parse().expect("our own mark"));
                let end = self.log.len().min(start + LOG_PAGE_ENTRIES);
                let position = LogPosition { mark: end.to_string(), ..LogPosition::default() };
                ReadAnswer::Log(LogPage {
                    events: self.log[start..end].to_vec(),
                    position,
                    has_more: end < self.log.len(),
                })
            }
            ReadTarget::Node(_, read) => {
                for disk in readings.parts.iter_mut().filter(|_| *read == NodeRead::DiskList) {
                    disk.health = PartHealth::Unknown;
                    disk.counters = BTreeMap::new();
                }
                ReadAnswer::Parts(readings)
            }
        })
    }

    /// Starts another process from the stored record, after this many seconds.
    fn restart_after(&mut self, secs: u64) {
        let record = self.monitor.record_of(&NODE.into()).expect("it is watched");
        let stored = serde_json::to_string(record).expect("it can be written");
        let log_read_at = self.monitor.log_read_times().remove(NODE);
        self.monitor = ClusterMonitor::default();
        self.monitor.restore_record(serde_json::from_str(&stored).expect("it can be read"), log_read_at);
        self.secs += secs;
    }

    fn part_mut(&mut self, name: &str) -> &mut PartReading {
        let mut all = self.parts.values_mut().flat_map(|readings| &mut readings.parts);
        all.find(|part| part.name == name).expect("the server has the part")
    }

    fn readings_mut(&mut self, source: MonitorSource) -> &mut PartReadings {
        self.parts.entry(source).or_default()
    }

    fn unlist_part(&mut self, name: &str) {
        self.parts.values_mut().for_each(|readings| readings.parts.retain(|part| part.name != name));
    }

    fn log_entry_at(&mut self, secs: u64, class: PartClass, part: &str, health: PartHealth) {
        let created = Some(time_after(self.bmc_epoch, Duration::from_secs(secs)));
        self.log.push(LogEvent {
            id: String::new(),
            created,
            class,
            part: part.into(),
            health,
            text: "an entry".into(),
        });
    }

    fn set_health_and_log_it(&mut self, name: &str, health: PartHealth) {
        let part = self.part_mut(name);
        part.health = health;
        let class = part.class;
        self.log_entry_at(self.secs, class, name, health);
    }

    /// Takes ten seconds.
    fn stop_fan_briefly(&mut self) {
        for health in [PartHealth::Critical, PartHealth::Good] {
            self.set_health_and_log_it("FAN1", health);
            self.run_for(5);
        }
    }

    fn set_online(&mut self, is_online: bool) {
        self.members.nodes.get_mut(NODE).expect("a member").online = is_online;
    }

    fn hand_over(&mut self, handover: Handover) {
        let phase = Phase::HandedOver { since: self.time().now, handover, claim: None, cancelled: None };
        self.state.cases = vec![case_in_phase(phase)];
        self.run_for(0);
    }

    fn report_work_done(&mut self) {
        let since = self.time().now;
        let claim = DoneClaim { by: "tom".into(), at: since, note: String::new(), source: Default::default() };
        let phase = Phase::Proving { since, handover: Handover::Halfway, claim, soaking_since: None, cancelled: None };
        self.state.cases = vec![case_in_phase(phase)];
    }

    /// Each episode as `class component severity`, with `ended` if it has, in the order of their starts.
    fn alerts(&self) -> Vec<String> {
        let mut episodes: Vec<&AlertEpisode> = self.episodes.values().collect();
        episodes.sort_by_key(|episode| (episode.starts_at, episode.labels.clone()));
        let describe = |episode: &AlertEpisode| {
            let [class, part, severity] = ["alarm_class", "component", "severity"].map(|name| &episode.labels[name]);
            format!("{class} {part} {severity}{}", if episode.is_firing() { "" } else { " ended" })
        };
        episodes.into_iter().map(describe).collect()
    }

    fn assert_no_alert(&self) {
        assert_eq!(self.alerts(), [""; 0]);
    }

    /// How many firings a policy with a window of one hour counts.
    fn firings_in_last_hour(&self) -> usize {
        let key = FaultKey { node: NODE.into(), class: "fan".into(), component: "FAN1".into() };
        let fault = Fault {
            key,
            policy: "fan".into(),
            episodes: self.episodes.values().cloned().collect(),
            place: Default::default(),
        };
        fault.count_failures_since(secs_after_noon(self.secs.saturating_sub(HOUR)))
    }

    fn status_of(&self, source: MonitorSource) -> SourceStatus {
        let hardware = self.monitor.hardware_of_members(&self.rules, self.members.nodes.keys());
        hardware[&NodeName::from(NODE)].sources[&source].clone()
    }

    fn shown_health(&self, source: MonitorSource, name: &str) -> Option<PartHealth> {
        self.status_of(source).readings.parts.iter().find(|part| part.name == name).map(|part| part.health)
    }

    fn read_times(&self, source: MonitorSource) -> Vec<u64> {
        self.reads.iter().filter(|(_, target)| source_of(target) == source).map(|(secs, _)| *secs).collect()
    }
}

fn source_of(target: &ReadTarget) -> MonitorSource {
    match target {
        ReadTarget::CephDevices => MonitorSource::CephDevices,
        ReadTarget::Node(_, read) => read.source(),
    }
}
