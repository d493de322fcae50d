//! Serves the guides' cluster to a test that is not written in Rust.

use std::sync::{Arc, Mutex};

use pitlane::sim::SimCluster;
use pitlane::sim::world::{AuditExpectations, audit_final_state};

use super::guide_cluster;
use super::sandbox::SandboxCluster;

/// `tests/lab/first_drain.py` sets this variable inside the sandbox.
const SERVE_ENV: &str = "PITLANE_TEST_SERVE";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "serves only: tests/run package.first_drain"]
async fn long_the_cluster_stays_safe_until_the_input_ends() {
    if std::env::var_os(SERVE_ENV).is_none() {
        return;
    }
    // The shipped policy checks the nodes' clocks, so the cluster runs in real time.
    let cluster = SandboxCluster::serve(guide_cluster(), 1.0).await;
    let world = Arc::clone(&cluster.world);
    tokio::task::spawn_blocking(move || follow_technician(&world)).await.expect("no panic");
    assert_eq!(cluster.api.safety_violation(), None);
    let problems = audit_final_state(&cluster.world.lock().expect("unhurt"), &AuditExpectations::default());
    assert_eq!(problems, Vec::<String>::new());
}

/// Reads the lines `opens NODE` and `closes NODE`. The cluster panics if that node may not be switched off.
fn follow_technician(world: &Mutex<SimCluster>) {
    for line in std::io::stdin().lines() {
        let line = line.expect("a pipe");
        let mut world = world.lock().expect("unhurt");
        match line.split_once(' ') {
            Some(("opens", node)) => world.technician_opens_node(&node.into()),
            Some(("closes", node)) => world.technician_closes_node(&node.into()),
            _ => panic!("unknown input: {line}"),
        }
    }
}
