//! What a plain cluster has around its loop: Proxmox, simulated and without delays, and a store on the disk.

use std::sync::Arc;

use pitlane::adapters::store::SqliteStore;
use pitlane::ports::FileLock;
use pitlane::reconcile::World;
use pitlane::service::telemetry::Metrics;
use pitlane::sim::SimulatedPorts;

pub fn outside(ports: &SimulatedPorts, store: &SqliteStore) -> World {
    World {
        pve: Arc::new(ports.clone()),
        helper: None,
        ceph: None,
        sensors: None,
        alarms: None,
        alerts_missed: Arc::default(),
        lease: Arc::new(FileLock),
        bmc: None,
        tickets: Arc::new(store.board()),
        store: Arc::new(store.clone()),
        fleet: None,
        clock: Arc::new(ports.clone()),
        meter: Arc::new(Metrics::new().expect("metrics")),
        records: Arc::new(store.clone()),
        mailing: None,
        kill_files: Vec::new(),
    }
}
