//! Serves the guides' cluster to a test that is not written in Rust.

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
    let read_input = || std::io::read_to_string(std::io::stdin());
    tokio::task::spawn_blocking(read_input).await.expect("no panic").expect("a pipe");
    assert_eq!(cluster.api.safety_violation(), None);
    let problems = audit_final_state(&cluster.world.lock().expect("unhurt"), &AuditExpectations::default());
    assert_eq!(problems, Vec::<String>::new());
}
