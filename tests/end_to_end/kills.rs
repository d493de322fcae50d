//! Sends `kill -9` at random moments of drains and returns (`PITLANE_KILLS` times, 24 by default); the result must be
//! unchanged. The root helper and the Ceph client are child processes that outlive pitlane, so an action may still take
//! effect after a kill.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane::model::ids::NodeName;
use pitlane::model::observed::GuestKind;
use pitlane::sim::SimCluster;
use pitlane::sim::world::{AuditExpectations, SimRunState, audit_final_state};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use crate::end_to_end::helper_labs::HelperLabs;
use crate::end_to_end::site::{MANUAL_POLICY, QUICK_CONFIG, TestSite};

/// The number of kills in a normal run; `tests/run --long` uses 200.
const KILLS: usize = 24;
const SEED: u64 = 4;
/// Limits the kills per phase, so that they spread over all phases and a slow machine still finishes each.
const KILLS_PER_PHASE: usize = 12;
/// One kill is reserved for each of these phases, and sent as soon as the phase is seen. On a slow machine the random
/// kills would otherwise be used up before the later phases.
const RESERVED_PHASES: [&str; 4] = ["draining", "handed-over", "proving", "giving-back"];
/// The time limit for one drain and return with a kill every few seconds. It only serves to end a test that hangs.
const CYCLE_TIMEOUT: Duration = Duration::from_secs(600);
/// How long a process lives before it is killed. Some die before they serve requests, most in the middle of a turn.
const LIFETIME_MS: std::ops::Range<u64> = 200..4_500;

fn test_cluster() -> SimCluster {
    SimCluster::builder(3)
        .with_seed(SEED)
        .starting_at(pitlane::model::time::Time::now())
        .with_vm(101, "pve1")
        .with_vm(102, "pve1")
        .with_vm(103, "pve1")
        .with_vm(104, "pve1")
        .with_container(105, "pve1")
        .with_vm(106, "pve1")
        .with_guest(107, "pve1", |guest| guest.run = SimRunState::Stopped)
        .with_vm(201, "pve2")
        .with_vm(301, "pve3")
        .with_vm(302, "pve3")
        .with_guest(303, "pve3", |guest| guest.kind = GuestKind::Lxc)
        .with_vm(304, "pve3")
        .with_ha_guests(&[103, 104, 302])
        .with_ceph(2)
        .build()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn kills_change_nothing() {
    let wanted: usize = std::env::var("PITLANE_KILLS").ok().and_then(|n| n.parse().ok()).unwrap_or(KILLS);
    assert!(wanted >= RESERVED_PHASES.len(), "set PITLANE_KILLS to at least {}", RESERVED_PHASES.len());
    let (mut site, _helpers) = set_up_site().await;
    site.start_service().await;

    let mut rng = StdRng::seed_from_u64(SEED);
    let mut kills = KillBudget { wanted, by_phase: BTreeMap::new() };
    let mut cycles = 0;
    // Repeat drain and return until all kills have happened.
    while kills.total() < wanted {
        cycles += 1;
        let node = ["pve1", "pve3"][cycles % 2];
        let case = u64::try_from(cycles).expect("few");
        let kills_before = kills.total();
        drain_and_return_with_kills(&mut site, &mut rng, case, node, &mut kills).await;
        assert!(kills.total() > kills_before, "case {case} passed without a kill: {kills:?}");
    }
    println!("{wanted} kills in {cycles} rounds; the phase that was seen last: {:?}", kills.by_phase);
    assert!(RESERVED_PHASES.iter().all(|phase| kills.by_phase.contains_key(*phase)), "{kills:?}");

    assert_eq!(kills.total(), wanted);
    assert_nothing_is_left(&site, cycles).await;
}

#[derive(Debug)]
struct KillBudget {
    wanted: usize,
    /// The kills so far, by the phase that was seen last before each.
    by_phase: BTreeMap<String, usize>,
}

impl KillBudget {
    fn total(&self) -> usize {
        self.by_phase.values().sum()
    }

    fn has_reserved_kill(&self, phase: &str) -> bool {
        RESERVED_PHASES.contains(&phase) && !self.by_phase.contains_key(phase)
    }

    fn has_unreserved_kill(&self) -> bool {
        let reserved = RESERVED_PHASES.iter().filter(|phase| self.has_reserved_kill(phase)).count();
        self.total() + reserved < self.wanted
    }

    /// The limit for one phase of one case.
    fn per_phase_max(&self) -> usize {
        self.wanted.div_ceil(5).min(KILLS_PER_PHASE)
    }
}

pub(super) async fn set_up_site() -> (TestSite, HelperLabs) {
    let site = TestSite::new(test_cluster(), 8.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    let helpers = HelperLabs::start(&site, &["pve2", "pve3", "pve1"], None);
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}{}", helpers.config_section()));
    (site, helpers)
}

/// Audits the cluster and the store after this many drains and returns.
pub(super) async fn assert_nothing_is_left(site: &TestSite, cycles: usize) {
    assert_eq!(site.api.safety_violation(), None);
    assert!(site.displaced_guests().is_empty(), "{:?}", site.displaced_guests());
    let wrong = audit_final_state(&site.world.lock().expect("unhurt"), &AuditExpectations::default());
    assert_eq!(wrong, Vec::<String>::new());
    let one_each: Vec<(u64, String)> = (1..=cycles as u64).map(|case| (case, "closed".to_owned())).collect();
    assert_eq!(site.work_orders(), one_each);
    let output = site.run_cli("bob", &["--json", "owed"]).await;
    assert_eq!((output.code, output.out.trim()), (0, "[]"), "{output:?}");
    let output = site.run_cli("bob", &["audit", "verify"]).await;
    assert!(output.code == 0 && output.out.contains("intact"), "{output:?}");
}

/// Drains and returns a node while repeatedly killing pitlane.
async fn drain_and_return_with_kills(
    site: &mut TestSite,
    rng: &mut StdRng,
    case: u64,
    node: &str,
    kills: &mut KillBudget,
) {
    let mut steps = 0;
    let mut killed_in: Vec<String> = Vec::new();
    let end = tokio::time::Instant::now() + CYCLE_TIMEOUT;
    let mut last = Value::Null;
    loop {
        assert!(
            tokio::time::Instant::now() < end,
            "case {case} is not over after {} kills and {steps} steps; last: {last}\n{}",
            killed_in.len(),
            site.log_tail()
        );
        assert_eq!(site.api.safety_violation(), None, "{}", site.log_tail());
        let lifetime = Duration::from_millis(rng.random_range(LIFETIME_MS));
        let run_steps = async {
            while steps < HUMAN_STEP_COUNT {
                if let Some(view) = site.api_get(&format!("/api/v1/cases/{case}")).await {
                    last = view["case"].clone();
                }
                if kills.has_reserved_kill(phase_of(&last)) {
                    return;
                }
                if try_human_step(site, case, node, steps).await == Some(true) {
                    steps += 1;
                }
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        };
        // Work through the steps until a reserved kill is due or the process's random lifetime is over.
        let _ = tokio::time::timeout(lifetime, run_steps).await;
        if steps == HUMAN_STEP_COUNT {
            return;
        }
        let phase = phase_of(&last);
        let phase_kills = killed_in.iter().filter(|seen| *seen == phase).count();
        if kills.has_reserved_kill(phase) || (kills.has_unreserved_kill() && phase_kills < kills.per_phase_max()) {
            killed_in.push(phase.to_owned());
            *kills.by_phase.entry(phase.to_owned()).or_default() += 1;
            site.kill_service().await;
            site.spawn_service();
        }
    }
}

fn phase_of(case: &Value) -> &str {
    case["phase"]["phase"].as_str().unwrap_or("not seen yet")
}

const HUMAN_STEP_COUNT: usize = 4;

/// Attempts one of the repeatable human steps: request the drain, repair the machine once it is safe, report done, see
/// the case closed. Returns `true` if the step is complete, and `None` if pitlane does not answer.
async fn try_human_step(site: &TestSite, case: u64, node: &str, number: usize) -> Option<bool> {
    let view = async || site.api_get(&format!("/api/v1/cases/{case}")).await;
    match number {
        0 => {
            let drain = json!({"ask": "drain", "node": node, "reason": "dust", "yes": true});
            submit_with_retry(site, "alice", &drain, format!("drain-{case}")).await?;
            Some(view().await.is_some())
        }
        1 => {
            let view = view().await?;
            let safe = !view["safe_to_power_off"]["Ok"].is_null();
            if safe {
                let mut world = site.world.lock().expect("unhurt");
                // The simulated cluster panics if a guest is still running on the node.
                world.technician_opens_node(&NodeName::from(node));
                world.advance_secs(30);
                world.technician_closes_node(&NodeName::from(node));
            }
            Some(safe)
        }
        2 => {
            let done = json!({"ask": "done", "case": case, "note": "cleaned", "hands_off": false});
            submit_with_retry(site, "tom", &done, format!("done-{case}")).await
        }
        _ => Some(phase_of(&view().await?["case"]) == "closed"),
    }
}

/// Submits a request and returns whether it was accepted. Simulated time runs fast, so a request may expire during a
/// restart; it is then resubmitted with a key derived from the expired one.
async fn submit_with_retry(site: &TestSite, who: &str, ask: &Value, mut key: String) -> Option<bool> {
    loop {
        key = site.submit_request(who, ask, &key).await?["request"].as_str()?.to_owned();
        let reply = site.api_get(&format!("/api/v1/requests/{key}")).await?;
        if !reply["reply"]["why"].as_str().is_some_and(|why| why.contains("has expired")) {
            return Some(reply["reply"]["reply"] == "accepted");
        }
    }
}
