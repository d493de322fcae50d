//! Replays what FreeIPMI printed for each server to the real adapter and the real monitor, in simulated time.

use std::time::Duration;

use pitlane::decide::monitor::{ClusterMonitor, MonitorTime, NodeRead, ReadAnswer, ReadTarget};
use pitlane::model::ids::NodeName;
use pitlane::model::monitor::rules::{BmcEndpoint, MonitorRules};
use pitlane::model::state::StoredState;
use pitlane::model::time::{Time, time_after};
use pitlane::ports::BmcMonitorPort;
use pitlane::sim::SimCluster;

use super::{CHANGES, read_recording};
use crate::contracts::bmc_ipmi::ReplayedBmc;

const NODE: &str = "pve1";

struct MonitoredServer {
    server: &'static str,
    bmc: ReplayedBmc,
    monitor: ClusterMonitor,
    elapsed: Duration,
}

impl MonitoredServer {
    fn new(server: &'static str) -> Self {
        let mut monitored =
            Self { server, bmc: ReplayedBmc::new(), monitor: ClusterMonitor::default(), elapsed: Duration::ZERO };
        monitored.show_outputs("definitions", "");

        let node = NodeName::from(NODE);
        let bmc_endpoints = [(node.clone(), BmcEndpoint::Ipmi("192.0.2.21".into()))].into();
        let rules = MonitorRules { bmc: true, proxmox: false, bmc_endpoints, ..MonitorRules::default() };
        let members = SimCluster::builder(3).build().cluster_snapshot(&node);
        let time = monitored.time();
        monitored.monitor.follow_cluster(&rules, &members, &StoredState::default(), time);
        monitored
    }

    fn time(&self) -> MonitorTime {
        let start: Time = "2026-01-01T12:00:00Z".parse().expect("a time");
        MonitorTime { now: time_after(start, self.elapsed), elapsed: self.elapsed }
    }

    /// Has the BMC answer with those outputs of a recording whose names begin with `prefix`.
    fn show_outputs(&self, state: &str, prefix: &str) {
        for (name, output) in read_recording(self.server, state) {
            if name.starts_with(prefix) {
                self.bmc.edit_file(&name, |_| output);
            }
        }
    }

    /// Three polls are enough for a fault that needs two reads.
    async fn run_for_three_minutes(&mut self) {
        for _ in 0..12 {
            self.elapsed += Duration::from_secs(15);
            let time = self.time();
            while let Some(read) = self.monitor.start_next_read(time) {
                let answer = match &read.target {
                    ReadTarget::Node(_, NodeRead::BmcSummary) => self.bmc.read_summary().await.map(ReadAnswer::Parts),
                    ReadTarget::Node(_, NodeRead::BmcEventLog(after)) => {
                        self.bmc.read_log(after.as_ref()).await.map(ReadAnswer::Log)
                    }
                    _ => self.bmc.adapter.read_details(&NODE.into()).await.map(ReadAnswer::Parts),
                };
                // IPMI has no details. Any other failure could hide a fault.
                let is_about_details = matches!(read.target, ReadTarget::Node(_, NodeRead::BmcDetails));
                assert!(answer.is_ok() || is_about_details, "{answer:?}");
                self.monitor.finish_read(read, answer, time);
            }
        }
    }

    /// The class and the part of each alert that has fired. With `has_ended`, only of those that are over.
    fn list_faults(&self, has_ended: bool) -> Vec<(&str, &str)> {
        let episodes = &self.monitor.record_of(&NODE.into()).expect("it is watched").outbox;
        let mut faults = Vec::new();
        for episode in episodes.iter().filter(|episode| !has_ended || !episode.is_firing()) {
            let class = match ["alarm_class", "severity"].map(|name| episode.labels.get(name).unwrap_or_default()) {
                ["ecc", "warning"] => "ecc-correctable",
                [class, _] => class,
            };
            faults.push((class, episode.labels.get("component").unwrap_or_default()));
        }
        faults.sort_unstable();
        faults.dedup();
        faults
    }
}

async fn check_changes_of(server: &'static str) {
    let mut failures = Vec::new();
    for change in CHANGES.iter().filter(|change| change.server == server) {
        let mut monitored = MonitoredServer::new(server);
        for state in change.states {
            monitored.show_outputs(state, "");
            monitored.run_for_three_minutes().await;
        }
        let faults = monitored.list_faults(false);
        if faults != change.by_monitor {
            failures.push(format!("{change:?} gives {faults:?}"));
        }

        // The log keeps its entries after the repair. That of a memory error ends only with time.
        monitored.show_outputs("healthy", "sensor-readings");
        monitored.run_for_three_minutes().await;
        let ended = monitored.list_faults(true);
        if change.by_monitor.iter().any(|fault| !fault.0.starts_with("ecc") && !ended.contains(fault)) {
            failures.push(format!("the repair after {change:?} ends only {ended:?}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[tokio::test]
async fn the_monitor_gives_the_faults_of_a_dell() {
    check_changes_of("dell").await;
}

#[tokio::test]
async fn the_monitor_gives_the_faults_of_a_proliant() {
    check_changes_of("hpe").await;
    check_changes_of("hpe-gen8").await;
}

#[tokio::test]
async fn the_monitor_gives_the_faults_of_a_supermicro() {
    check_changes_of("supermicro").await;
}
