//! Tests in the background the access that a drain needs. A quiet turn asks only one node, so the loss of the others
//! would first show when a fault needs a drain.
//!
//! The pauses are counted in quiet turns, because `limits.turn_quiet` is how a site chooses its load at rest.

use std::sync::Arc;

use futures::future::BoxFuture;
use futures::stream::{self, StreamExt as _};
use pitlane_model::access::{AccessFailure, AccessPath, AccessTest, AccessTests};
use pitlane_model::ids::NodeName;
use pitlane_model::observation::Observed;
use pitlane_model::rules::{CephSetup, Rules};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::time::{Time, age_at};

use crate::{Reconciler, TurnInputs};

/// A test is one cheap call.
const ENDPOINT_PAUSE_TURNS: u32 = 3;
/// A test is an SSH login, and three nodes should see no more than six an hour in all.
const HELPER_PAUSE_TURNS: u32 = 40;
/// Reading Ceph takes four of those logins, and notices what concerns all nodes.
const HELPER_BESIDE_CEPH_PAUSE_TURNS: u32 = 120;
/// By default, fail2ban bans a host after five refused logins in ten minutes.
const FAILING_HELPER_PAUSE_TURNS: u32 = 5;
const TESTS_AT_ONCE: usize = 8;

impl Reconciler {
    /// Tests the paths that are due at the time of the last turn, and wakes the loop if one is lost or back.
    pub fn run_due_access_tests(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let inputs = self.current_inputs();
            let snapshot = Arc::clone(&self.snapshot.borrow());
            let observed = &snapshot.observed;
            let before = self.current_access_tests(&snapshot.state, observed);
            let is_reloaded = self.access.is_from_before_reload(&inputs);

            let mut due = Vec::new();
            for path in list_expected_paths(&snapshot.state, observed) {
                if is_reloaded || is_test_due(&path, &before, observed.at, &inputs.rules) {
                    due.push(test_path(path, &before, &inputs, observed));
                }
            }
            let results: Vec<_> = stream::iter(due).buffered(TESTS_AT_ONCE).collect().await;
            let mut tests = before.clone();
            tests.extend(results);

            let has_changed = !failing_paths(&tests).eq(failing_paths(&before));
            self.access.replace(tests, &inputs);
            if has_changed {
                self.wake.notify_one();
            }
        })
    }

    /// The last tests of the paths that should work according to `observed`.
    pub(super) fn current_access_tests(&self, state: &StoredState, observed: &Observed) -> AccessTests {
        if observed.jumped.is_some() {
            return AccessTests::new();
        }

        let tests = self.access.last();
        let paths = list_expected_paths(state, observed).into_iter();
        paths.filter_map(|path| tests.get(&path).map(|test| (path, test.clone()))).collect()
    }
}

/// An unreadable cluster has a page of its own, and the case of a node that is out reports what it cannot read.
fn list_expected_paths(state: &StoredState, observed: &Observed) -> Vec<AccessPath> {
    let Some(cluster) = observed.pve.first.last_value() else { return Vec::new() };
    if !cluster.quorate || state.stop_in_force().is_some() {
        return Vec::new();
    }

    let mut paths = vec![AccessPath::Ceph];
    for node in cluster.nodes.keys().filter(|node| cluster.is_online(node) && state.is_reference_node(node)) {
        paths.extend([AccessPath::Endpoint(node.clone()), AccessPath::Helper(node.clone())]);
    }
    paths
}

fn failing_paths(tests: &AccessTests) -> impl Iterator<Item = &AccessPath> {
    tests.iter().filter(|(_, test)| test.failure.is_some()).map(|(path, _)| path)
}

fn is_test_due(path: &AccessPath, tests: &AccessTests, now: Time, rules: &Rules) -> bool {
    let Some(last) = tests.get(path) else { return true };
    let pause_turns = match path {
        // Every turn reads Ceph anyway.
        AccessPath::Ceph => 0,
        AccessPath::Helper(_) if last.repeated_failure().is_some() => FAILING_HELPER_PAUSE_TURNS,
        _ if last.failure.is_some() => 1,
        AccessPath::Endpoint(_) => ENDPOINT_PAUSE_TURNS,
        AccessPath::Helper(_) if has_path_failed_after(last.at, tests) => 0,
        AccessPath::Helper(_) if rules.ceph_through_helper => HELPER_BESIDE_CEPH_PAUSE_TURNS,
        AccessPath::Helper(_) => HELPER_PAUSE_TURNS,
    };

    // Half a turn is added, so that a turn that comes a moment early counts.
    let turn = rules.limits.turn_quiet.0;
    age_at(now, last.at).saturating_add(turn / 2) >= turn.saturating_mul(pause_turns)
}

/// The same cause may have broken the helpers, which would otherwise get a second notice hours later.
fn has_path_failed_after(time: Time, tests: &AccessTests) -> bool {
    tests.values().filter_map(AccessTest::repeated_failure).any(|failure| failure.since > time)
}

async fn test_path(
    path: AccessPath,
    before: &AccessTests,
    inputs: &TurnInputs,
    observed: &Observed,
) -> (AccessPath, AccessTest) {
    let why = match &path {
        AccessPath::Endpoint(node) => inputs.ports.pve.find_endpoint_failure(node).await,
        AccessPath::Helper(node) => find_helper_failure(node, inputs).await,
        AccessPath::Ceph => find_ceph_failure(observed, inputs),
    };

    let earlier_failure = before.get(&path).and_then(|test| test.failure.as_ref());
    let since = earlier_failure.map_or(observed.at, |failure| failure.since);
    (path, AccessTest { at: observed.at, failure: why.map(|why| AccessFailure { since, why }) })
}

async fn find_helper_failure(node: &NodeName, inputs: &TurnInputs) -> Option<PortError> {
    inputs.ports.helper.as_ref()?.find_helper_failure(node).await
}

fn find_ceph_failure(observed: &Observed, TurnInputs { ports, rules }: &TurnInputs) -> Option<PortError> {
    let Seen::Unknown { why } = &observed.ceph else { return None };
    let is_configured = ports.ceph.is_some() && rules.ceph == CephSetup::Hyperconverged;
    is_configured.then(|| why.clone())
}
