//! Serves generated clusters through the Proxmox adapter's transport trait, without TLS or sockets, and builds a real
//! loop for each.

use std::path::Path;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use http::{Request, Response};
use pitlane::adapters::pve::{
    ApiToken, HttpTransport, ProxmoxAdapter, ProxmoxMember, ProxmoxOptions, PveEndpoint, TlsTrust, TransportError,
};
use pitlane::adapters::store::{self, SqlStore};
use pitlane::model::time::Time;
use pitlane::ports::Clock;
use pitlane::reconcile::{Ports, Reconciler};
use pitlane::sim::SimulatedPorts;
use tokio::sync::Notify;

use super::bodies::GeneratedCluster;
use super::cost::run_unmeasured;
use crate::minimal_ports::minimal_ports;
use crate::rules::bench_rules;

/// A clock in Unix seconds that the benchmark advances.
pub struct SteppedClock(AtomicI64);

const START_SECS: i64 = 1_795_302_400;

impl SteppedClock {
    pub fn new() -> Arc<SteppedClock> {
        Arc::new(SteppedClock(AtomicI64::new(START_SECS)))
    }

    pub fn advance_secs(&self, secs: i64) {
        self.0.fetch_add(secs, Relaxed);
    }

    fn turn_number(&self) -> u64 {
        ((self.0.load(Relaxed) - START_SECS) / 60) as u64
    }
}

impl Clock for SteppedClock {
    fn now(&self) -> Time {
        Time::from_second(self.0.load(Relaxed)).expect("a near instant")
    }

    fn monotonic_elapsed(&self) -> Duration {
        Duration::from_secs((self.0.load(Relaxed) - START_SECS) as u64)
    }
}

/// Counts the calls to all clusters, and the bytes of their responses.
#[derive(Default)]
pub struct CallCounters {
    pub calls: AtomicU64,
    pub bytes: AtomicU64,
    pub unexpected_paths: Mutex<Vec<String>>,
}

struct GeneratedTransport {
    cluster: GeneratedCluster,
    clock: Arc<SteppedClock>,
    counters: Arc<CallCounters>,
}

#[async_trait]
impl HttpTransport for GeneratedTransport {
    async fn send_request(&self, at: &PveEndpoint, request: Request<Bytes>) -> Result<Response<Bytes>, TransportError> {
        self.counters.calls.fetch_add(1, Relaxed);
        // Yield as a network would, so that the responses of one poll never arrive all at once.
        tokio::task::yield_now().await;
        let body = run_unmeasured(|| match request.uri().path().trim_start_matches("/api2/json") {
            "/cluster/status" => self.cluster.status_body(&at.node),
            "/cluster/resources" => self.cluster.resources_body(self.clock.turn_number()),
            "/cluster/ha/status/manager_status" => self.cluster.ha_status_body(self.clock.now().as_second()),
            "/access/permissions" => GeneratedCluster::permissions_body(),
            // The token's expiry, which is read once an hour.
            "/access/users/pitlane%40pve" => r#"{"data":{"expire":0,"tokens":{}}}"#.to_owned(),
            other => {
                self.counters.unexpected_paths.lock().expect("nobody panics while holding it").push(other.to_owned());
                String::new()
            }
        });
        self.counters.bytes.fetch_add(body.len() as u64, Relaxed);
        Ok(Response::new(Bytes::from(body)))
    }
}

/// Builds one cluster's loop. `state` is the directory for its SQLite file, or `None` for a store in memory.
pub fn build_reconciler(
    cluster: GeneratedCluster,
    clock: &Arc<SteppedClock>,
    counters: &Arc<CallCounters>,
    state: Option<&Path>,
) -> Reconciler {
    let members = (0..3).map(|at| ProxmoxMember {
        node: cluster.node_name(at).as_str().into(),
        url: format!("https://{}:8006", cluster.node_name(at)),
        trust: TlsTrust::System,
    });
    let settings = ProxmoxOptions::new(members.collect(), ApiToken::new("pitlane@pve!ctl", "secret"));
    let answers = GeneratedTransport { cluster, clock: clock.clone(), counters: counters.clone() };
    let pve = ProxmoxAdapter::with_transport(Arc::new(answers), settings, clock.clone());
    let store = match state {
        Some(dir) => {
            std::fs::create_dir_all(dir).expect("a directory for the state");
            store::open_store(dir, clock.clone()).expect("a store")
        }
        None => SqlStore::in_memory(clock.clone()),
    };
    let unused = SimulatedPorts::new(pitlane::sim::SimCluster::builder(1).build());
    let world = Ports {
        pve: Arc::new(pve),
        clock: clock.clone(),
        // As in a real installation, there is one file for this cluster and one for all clusters.
        kill_files: vec!["/run/pitlane/turns-bench-cluster".into(), "/run/pitlane/turns-bench".into()],
        ..minimal_ports(&unused, &store)
    };
    Reconciler::new(world, bench_rules(), Arc::new(Notify::new()))
}
