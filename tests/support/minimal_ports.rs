//! The ports of a minimal installation: a simulated Proxmox without delays, and a store.

use std::sync::Arc;

use pitlane::adapters::store::SqlStore;
use pitlane::ports::FileLock;
use pitlane::reconcile::Ports;
use pitlane::service::telemetry::ServiceMetrics;
use pitlane::sim::SimulatedPorts;

pub fn minimal_ports(ports: &SimulatedPorts, store: &SqlStore) -> Ports {
    Ports {
        pve: Arc::new(ports.clone()),
        helper: None,
        ceph: None,
        sensors: None,
        alarms: None,
        alerts_missed: Arc::default(),
        shared_links: None,
        lease: Arc::new(FileLock),
        bmc: None,
        restore: None,
        backup_server: None,
        disk_monitor: None,
        bmc_monitor: None,
        tickets: Arc::new(store.ticket_board()),
        store: Arc::new(store.clone()),
        fleet: None,
        clock: Arc::new(ports.clone()),
        meter: Arc::new(ServiceMetrics::new().expect("metrics")),
        records: Arc::new(store.clone()),
        mailing: None,
        kill_files: Vec::new(),
    }
}
