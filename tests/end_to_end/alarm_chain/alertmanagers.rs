//! Both Alertmanagers are killed between a fault and its repair, so the "resolved" webhook never arrives. Polling must
//! end the episode, but only once all members answer, because an unreachable member might still list the alert.

use std::time::Duration;

use pitlane::sim::SimCluster;
use serde_json::json;

use super::AlarmChain;
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::{EVENT_TIMEOUT, TestSite};

/// Enough for polling to end an episode: that takes 150 s of absence, with a poll every 30 to 60 s.
const RESOLVE_BY_POLL_TIMEOUT: Duration = Duration::from_secs(330);
/// Longer than complete polls would need to end an episode.
const STAYS_OPEN_FOR: Duration = Duration::from_secs(195);

fn test_cluster() -> SimCluster {
    SimCluster::builder(3)
        .starting_at(pitlane::model::time::Time::now())
        .with_vm(101, "pve1")
        .with_vm(201, "pve2")
        .with_vm(301, "pve3")
        .build()
}

/// Configuration that makes pitlane poll all of the lab's Alertmanagers.
fn polling_config(_: &TestSite, lab: &LabEnvironment) -> String {
    format!("ceph: {{setup: none}}\nalertmanager: {{urls: {}}}\n", lab.get_fact("alertmanagers"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_lost_resolved_webhook_is_replaced_by_polling_all_members() {
    let chain = AlarmChain::start(test_cluster(), &["--pair"], polling_config).await;
    chain.run_lab_command("fan", &["pve1", "3", "0"]);
    let case = chain.wait_for_case("pve1").await;
    chain.site.wait_for_phase(case, "handed-over", EVENT_TIMEOUT).await;
    // Both Alertmanagers deliver the alert repeatedly, yet there is only one case and one work order.
    assert_eq!(chain.case_phases().await.len(), 1);
    assert_eq!(chain.site.work_orders(), [(1, "open".to_owned())]);

    for member in ["1", "2"] {
        chain.run_lab_command("alertmanager", &["kill", member]);
    }
    chain.run_lab_command("fan", &["pve1", "3", "8000"]);
    let turns = async || is_fan_healthy(&chain).await;
    chain.site.wait_until("Prometheus sees the fan turn", EVENT_TIMEOUT, turns, |good| *good).await;
    chain.report_done(case, "new fan").await;
    chain.run_lab_command("alertmanager", &["start", "1"]);
    let firing = async || chain.count_firing("fan").await;
    chain.site.wait_until("the first one lists nothing", EVENT_TIMEOUT, firing, |alerts| *alerts == Some(0)).await;

    // The second member is still down and might list the alert, so the alarm counts as firing until it answers.
    chain.await_wait_reason(case, "the alert fires").await;
    let open = async || {
        let seen = chain.fetch_case(case).await.expect("an answer");
        assert_eq!((&seen["phase"]["phase"], &seen["phase"]["good_since"]), (&json!("proving"), &json!(null)));
    };
    chain.assert_throughout(STAYS_OPEN_FOR, open).await;
    chain.await_wait_reason(case, "the alert fires").await;

    chain.run_lab_command("alertmanager", &["start", "2"]);
    chain.site.wait_for_phase(case, "closed", RESOLVE_BY_POLL_TIMEOUT).await;
    assert_eq!(chain.site.work_orders(), [(1, "closed".to_owned())]);
    chain.assert_all_restored().await;
}

/// Whether Prometheus reports FAN3 of pve1 as healthy.
async fn is_fan_healthy(chain: &AlarmChain) -> bool {
    let url = format!(
        "{}/api/v1/query?query=ipmi_fan_speed_state%7Bname%3D%22FAN3%22%2Cnode%3D%22pve1%22%7D",
        chain.lab_fact("prometheus")
    );
    let Ok(said) = reqwest::Client::new().get(url).timeout(EVENT_TIMEOUT).send().await else { return false };
    said.text().await.is_ok_and(|text| text.contains("\"0\"]"))
}
