//! Every class of hardware fails at once while pitlane only observes. Each real alert must map to the right shipped
//! policy, node and part, and nothing may fire once everything is repaired.

use std::collections::BTreeSet;

use pitlane::sim::SimCluster;
use serde_json::Value;

use super::AlarmChain;
use crate::end_to_end::site::EVENT_TIMEOUT;

/// The lab command that breaks a part, the one that repairs it, and the expected faults as (node, policy, part).
type FaultScenario =
    (&'static [&'static str], &'static [&'static str], &'static [(&'static str, &'static str, &'static str)]);

const FAULT_SCENARIOS: [FaultScenario; 11] = [
    (
        &["fan", "pve1", "3", "0", "--host"],
        &["fan", "pve1", "3", "8000"],
        &[("pve1", "fan", "FAN3"), ("pve1", "fan", "fan3")],
    ),
    (&["temp", "pve2", "cpu1", "97"], &["temp", "pve2", "cpu1", "48"], &[("pve2", "temperature", "CPU1 Temp")]),
    (&["temp", "pve2", "inlet", "45"], &["temp", "pve2", "inlet", "23"], &[("pve2", "room", "Inlet Temp")]),
    (&["psu", "pve3", "1", "input-lost"], &["psu", "pve3", "1", "ok"], &[("pve3", "psu", "PS1 Status")]),
    (&["ecc", "pve1", "ue"], &["ecc", "pve1", "ok"], &[("pve1", "ecc", "Mem ECC"), ("pve1", "ecc", "0")]),
    (&["drive", "pve3", "1", "predictive"], &["drive", "pve3", "1", "ok"], &[("pve3", "disk", "Drive 1")]),
    (&["smart", "pve2", "/dev/sdb", "fail"], &["smart", "pve2", "/dev/sdb", "ok"], &[("pve2", "disk", "sdb")]),
    (&["raid", "pve1", "degraded"], &["raid", "pve1", "ok"], &[("pve1", "disk", "md0")]),
    (&["nic", "pve2", "eno2", "down"], &["nic", "pve2", "eno2", "up"], &[("pve2", "nic", "bond0")]),
    // This alert uses a one-minute rate and clears only a minute after the last error, so it comes near the end.
    (&["ecc", "pve2", "ce", "--count", "40"], &["ecc", "pve2", "ok"], &[("pve2", "ecc-correctable", "0")]),
    (&["host", "pve3", "stop"], &["host", "pve3", "start"], &[("pve3", "node-down", "")]),
];
/// Uses a node of its own, because a hanging BMC makes all its other alerts resolve.
const HANGING_BMC: FaultScenario = (&["bmc", "pve4", "hang"], &["bmc", "pve4", "ok"], &[("pve4", "bmc", "")]);

fn test_cluster() -> SimCluster {
    let now = pitlane::model::time::Time::now();
    SimCluster::builder(4)
        .starting_at(now)
        .with_vm(101, "pve1")
        .with_vm(201, "pve2")
        .with_vm(301, "pve3")
        .with_vm(401, "pve4")
        .build()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn every_alarm_class_maps_to_its_policy_node_and_part() {
    let nodes = &["--nodes", "pve1", "pve2", "pve3", "pve4"];
    let chain =
        AlarmChain::start_in_mode("observe", test_cluster(), nodes, |_, _| "ceph: {setup: none}\n".to_owned()).await;
    let rows: Vec<FaultScenario> = FAULT_SCENARIOS.into_iter().chain([HANGING_BMC]).collect();
    for (breaks, _, _) in &rows {
        chain.run_lab_command(breaks[0], &breaks[1..]);
    }
    let all: BTreeSet<String> = rows.iter().flat_map(|row| row.2).map(|(n, p, c)| format!("{p} {c} of {n}")).collect();
    let seen = async || firing_faults(&chain).await;
    chain.site.wait_until("all of them fire, and nothing else", EVENT_TIMEOUT * 2, seen, |seen| *seen == all).await;
    let status = chain.site.api_get("/api/v1/status").await.expect("an answer");
    assert_eq!(status["unplaced"], serde_json::json!([]), "{status}");

    for (_, repairs, _) in &rows {
        chain.run_lab_command(repairs[0], &repairs[1..]);
    }
    chain.site.wait_until("nothing fires", EVENT_TIMEOUT * 3, seen, BTreeSet::is_empty).await;
    // In mode `observe` pitlane takes no action.
    assert_eq!(chain.site.work_orders(), []);
    chain.assert_all_restored().await;
}

/// The firing faults, each as `POLICY PART of NODE`.
async fn firing_faults(chain: &AlarmChain) -> BTreeSet<String> {
    let status = chain.site.api_get("/api/v1/status").await.unwrap_or_default();
    let faults = status["faults"].as_array().cloned().unwrap_or_default();
    let fires = |fault: &&Value| {
        fault["episodes"].as_array().is_some_and(|all| all.iter().any(|episode| episode["ends_at"].is_null()))
    };
    let word = |value: &Value| value.as_str().unwrap_or("?").to_owned();
    let name =
        |f: &Value| format!("{} {} of {}", word(&f["policy"]), word(&f["key"]["component"]), word(&f["key"]["node"]));
    faults.iter().filter(fires).map(name).collect()
}
