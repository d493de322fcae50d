//! Creates a store with open cases, by running the real loop on a simulated cluster in which every node alarms.

use std::path::Path;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use pitlane::adapters::{alertmanager, store};
use pitlane::model::time::Time;
use pitlane::ports::{Clock, StorePort};
use pitlane::reconcile::Reconciler;
use pitlane::sim::{self, SimulatedPorts};
use tokio::sync::Notify;

use super::{alerts, now_rfc3339};
use crate::minimal_ports::minimal_ports;
use crate::rules::bench_rules;

/// A generous limit: all cases normally open in the first turn after the alarms.
const TURNS_MAX: usize = 20;

/// Creates a store in the directory `state` with `cases` open cases.
pub fn create_store_with_cases(state: &Path, cases: usize) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(open_cases_by_alarm(state, cases));
}

async fn open_cases_by_alarm(state: &Path, cases: usize) {
    let present = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_secs();
    let present = Time::from_second(present as i64).expect("a near instant");
    let nodes = u32::try_from(cases).expect("few");
    let ports = SimulatedPorts::new(sim::SimCluster::builder(nodes).starting_at(present).build());
    let clock: Arc<dyn Clock> = Arc::new(ports.clone());
    let store = store::open_store(state, clock.clone()).expect("a store");
    let reconciler = Reconciler::new(minimal_ports(&ports, &store), bench_rules(), Arc::new(Notify::new()));
    let began = now_rfc3339();
    // Send the first alert of each node. Alerts are numbered with eight fans per node.
    for node in 1..=cases {
        let body = alerts::webhook_body(alerts::AlertSize::Usual, node * 8, 1, &began);
        let delivery = alertmanager::parse_delivery(body.as_bytes(), present).expect("good");
        store.ingest_alerts(delivery.episodes).await.expect("stored");
    }
    for _ in 0..TURNS_MAX {
        reconciler.run_turn().await.expect("a turn");
        if store.load_state().await.expect("loads").cases.len() == cases {
            return;
        }
    }
    panic!("fewer than {cases} cases after {TURNS_MAX} turns");
}
