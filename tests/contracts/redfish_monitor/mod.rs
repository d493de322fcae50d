//! Tests what the hardware monitor reads over Redfish, against a served BMC of each vendor.

mod event_log;
mod limits;
mod log_entries;
mod readings;
mod sessions;
mod vendor_meanings;

use std::sync::Arc;

use pitlane::adapters::bmc::{BmcAdapter, BmcConfig, RedfishConfig};
use pitlane::model::ids::NodeName;
use pitlane::model::monitor::event_log::{LogPage, LogPosition};
use pitlane::model::monitor::reading::{PartClass, PartHealth, PartReading, PartReadings};
use pitlane::model::seen::PortError;
use pitlane::net::tls::TlsTrust;
use pitlane::ports::BmcMonitorPort;

use super::redfish_server::{BrokenAnswer, PASSWORD, RedfishServer, ServedVendor, USER};
use super::webhook_server::TestWallClock;

/// A served BMC, the adapter in front of it, and the position up to which its log was read.
struct MonitoredBmc {
    adapter: BmcAdapter,
    server: RedfishServer,
    position: Option<LogPosition>,
}

fn monitored_node() -> NodeName {
    "pve1".into()
}

fn new_adapter(server: &RedfishServer, password: &str) -> BmcAdapter {
    new_adapter_for_system(server, password, None)
}

fn new_adapter_for_system(server: &RedfishServer, password: &str, system: Option<&str>) -> BmcAdapter {
    let config = RedfishConfig {
        url: server.url().parse().expect("an address"),
        user: USER.to_owned(),
        password: password.to_owned(),
        trust: TlsTrust::Pinned(vec![server.fingerprint()]),
        system: system.map(str::to_owned),
    };
    let nodes = [(monitored_node(), BmcConfig::Redfish(config))].into();
    BmcAdapter::new(nodes, "/nowhere".into(), Arc::new(TestWallClock)).expect("a good configuration")
}

impl MonitoredBmc {
    async fn start(vendor: ServedVendor) -> Self {
        let server = RedfishServer::start(vendor).await;
        Self { adapter: new_adapter(&server, PASSWORD), server, position: None }
    }

    /// Keeps only what the store keeps.
    fn restart_adapter(&mut self) {
        self.adapter = new_adapter(&self.server, PASSWORD);
        let stored = serde_json::to_string(&self.position).expect("JSON");
        self.position = serde_json::from_str(&stored).expect("what was just written");
    }

    async fn read_summary(&self) -> PartReadings {
        self.adapter.read_summary(&monitored_node()).await.expect("a summary")
    }

    async fn read_details(&self) -> PartReadings {
        self.adapter.read_details(&monitored_node()).await.expect("details")
    }

    async fn try_read_log(&mut self) -> Result<LogPage, PortError> {
        let page = self.adapter.read_event_log(&monitored_node(), self.position.as_ref()).await?;
        self.position = Some(page.position.clone());
        Ok(page)
    }

    /// Reads the log to its end. Returns the part of each fault that began, and checks that each of them ended.
    async fn read_ended_faults(&mut self) -> Vec<String> {
        let mut faults = Vec::new();
        let mut open = Vec::new();
        loop {
            let page = self.try_read_log().await.expect("a page");
            for event in page.events {
                if event.health == PartHealth::Good {
                    open.retain(|part| *part != event.part);
                } else if !open.contains(&event.part) {
                    open.push(event.part.clone());
                    faults.push(event.part);
                }
            }
            if !page.has_more {
                assert!(open.is_empty(), "{open:?} did not end");
                return faults;
            }
        }
    }

    fn stop_fan_briefly(&self, number: usize, times: usize) {
        let mut bmc = self.server.lock_state();
        for is_running in [false, true].repeat(times) {
            bmc.set_fan_running(number, is_running);
        }
    }

    fn append_harmless_entries(&self, count: usize) {
        let mut bmc = self.server.lock_state();
        for _ in 0..count {
            bmc.append_log_entry(serde_json::json!({"Severity": "OK", "Message": "The server was powered on."}));
        }
    }

    fn break_path(&self, path: &str, answer: BrokenAnswer) {
        self.server.lock_state().broken.insert(path.to_owned(), answer);
    }
}

fn find_part<'a>(readings: &'a PartReadings, name: &str) -> &'a PartReading {
    readings.parts.iter().find(|part| part.name == name).unwrap_or_else(|| panic!("no {name} in {readings:?}"))
}

fn names_of_class(readings: &PartReadings, class: PartClass) -> Vec<&str> {
    readings.parts.iter().filter(|part| part.class == class).map(|part| part.name.as_str()).collect()
}

fn list_faults(readings: &PartReadings) -> Vec<(&str, PartHealth)> {
    let faulty = readings.parts.iter().filter(|part| matches!(part.health, PartHealth::Warning | PartHealth::Critical));
    faulty.map(|part| (part.name.as_str(), part.health)).collect()
}
