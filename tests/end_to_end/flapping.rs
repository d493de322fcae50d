//! Sends a flapping fan and a hanging BMC through the real alarm chain. The flapping leads to one case and one work
//! order, and missing readings close no case.

use std::sync::Arc;
use std::time::Duration;

use pitlane::sim::SimCluster;
use serde_json::{Value, json};
use tokio::task::spawn_blocking;

use crate::end_to_end::alarm_chain::{run_lab_checked, start_alarm_lab};
use crate::end_to_end::site::{EVENT_TIMEOUT, QUICK_CONFIG, TestSite};

/// Confirms a fault after three failures within a minute or 55 seconds without a break, so one short failure is not
/// enough.
const FAN_POLICY: &str = r#"policy: fan
match: ['alarm_class="fan"', 'severity=~"warning|critical"']
component_labels: [component, name, sensor, fan]
confirm: {steady_for: 55s, or_episodes: 3, within: 1m, clears_after: 5s}
respond: {action: drain, mode: act, time_box: 4h, containers: restart}
work_order: {title: "{{ node }}: {{ component }} failing intermittently", checklist: [clean the fan and its duct]}
sensor:
  promql: 'ipmi_fan_speed_state{node="{{ node }}", name="{{ component }}"} == bool 0'
prove: {soak: 1m, checks: [alerts_clear, sensors_ok, node_services]}
"#;

/// How many times the fan stops for four seconds and then spins for four.
const FLAP_COUNT: &str = "9";

fn test_cluster() -> SimCluster {
    SimCluster::builder(3)
        .starting_at(pitlane::model::time::Time::now())
        .with_vm(101, "pve1")
        .with_container(102, "pve1")
        .with_vm(201, "pve2")
        .with_vm(301, "pve3")
        .build()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_flapping_fan_opens_one_case_and_a_hanging_bmc_closes_none() {
    let mut site = TestSite::new(test_cluster(), 5.0).await;
    let alarms = Arc::new(start_alarm_lab(&site, &[]).await);
    site.write_file("policies/fan.yaml", FAN_POLICY);
    let prometheus = alarms.get_fact("prometheus");
    site.write_config(&format!(
        "mode: act\n{QUICK_CONFIG}prometheus: {{url: \"{prometheus}\"}}\nceph: {{setup: none}}\n"
    ));
    site.start_service().await;

    let lab = Arc::clone(&alarms);
    let flaps =
        spawn_blocking(move || run_lab_checked(&lab, "flap", &["pve1", "2", "--period", "4", "--times", FLAP_COUNT]));
    let view = site.wait_for_phase(1, "handed-over", EVENT_TIMEOUT * 2).await;
    assert!(view["case"]["faults"].as_array().is_some_and(|faults| faults.len() == 1), "{view}");
    flaps.await.expect("it flaps to its end");
    let ordered = async || site.work_orders();
    site.wait_until("a work order is written", EVENT_TIMEOUT, ordered, |orders| !orders.is_empty()).await;
    assert!(site.case_journal(1).await.contains("Confirmed"), "{}", site.case_journal(1).await);
    assert_eq!(site.work_orders(), [(1, "open".to_owned())]);
    assert_eq!(count_cases(&site).await, 1);

    check_hanging_bmcs_close_nothing(&site, &alarms).await;
    assert_eq!(site.work_orders(), [(1, "done".to_owned())], "one, and not closed");
    assert_eq!(site.api.safety_violation(), None);
}

async fn count_cases(site: &TestSite) -> usize {
    site.api_get("/api/v1/cases").await.and_then(|cases| cases.as_array().map(Vec::len)).expect("a list")
}

/// Stops two fans and then hangs both BMCs, which makes Alertmanager report the alerts as resolved.
async fn check_hanging_bmcs_close_nothing(site: &TestSite, alarms: &crate::end_to_end::lab::LabEnvironment) {
    run_lab_checked(alarms, "fan", &["pve1", "2", "0"]);
    run_lab_checked(alarms, "fan", &["pve3", "5", "0"]);
    site.wait_for_phase(2, "confirming", EVENT_TIMEOUT).await;
    for node in ["pve1", "pve3"] {
        run_lab_checked(alarms, "bmc", &[node, "hang"]);
    }
    let http = reqwest::Client::new();
    let firing = async || {
        let url = format!("{}/api/v2/alerts?filter=alarm_class%3D%22fan%22", alarms.get_fact("alertmanager"));
        let response = http.get(url).timeout(Duration::from_secs(10)).send().await.ok()?.text().await.ok()?;
        serde_json::from_str::<Value>(&response).ok()?.as_array().map(Vec::len)
    };
    site.wait_until("every fan's alert is resolved", EVENT_TIMEOUT * 2, firing, |alerts| *alerts == Some(0)).await;

    // The unconfirmed case has had no alarm for long enough, but must not close as a false alarm without a reading.
    let case = async |case: u64| site.api_get(&format!("/api/v1/cases/{case}")).await.map(|v| v["case"].clone());
    let waits = |name: &'static str| {
        move |case: &Option<Value>| case.as_ref().is_some_and(|case| case["wait"].to_string().contains(name))
    };
    let seen =
        site.wait_until("quiet but unproved", EVENT_TIMEOUT, async || case(2).await, waits("quiet-but-unproved")).await;
    assert_eq!(seen.expect("seen")["phase"]["phase"], "confirming");

    // For the handed-over case, "done" proves nothing while the fan cannot be read.
    let response = site.run_cli("tom", &["done", "1", "--note", "looks fine"]).await;
    assert_eq!(response.code, 0, "{response:?}");
    let seen =
        site.wait_until("done, and not proved", EVENT_TIMEOUT, async || case(1).await, waits("sensors_ok")).await;
    let seen = seen.expect("seen");
    assert_eq!((&seen["phase"]["phase"], &seen["phase"]["good_since"]), (&json!("proving"), &json!(null)));

    // The soak starts as soon as the first BMC answers again and its fan spins.
    run_lab_checked(alarms, "fan", &["pve1", "2", "8000"]);
    run_lab_checked(alarms, "bmc", &["pve1", "ok"]);
    let soaks = |case: &Option<Value>| case.as_ref().is_some_and(|c| c["phase"]["good_since"].is_string());
    site.wait_until("the soak begins", EVENT_TIMEOUT, async || case(1).await, soaks).await;
    let seen = case(2).await.expect("an answer");
    assert_eq!(seen["phase"]["phase"], "confirming", "still silent, still open: {seen}");
    assert_eq!(count_cases(site).await, 2);
}
