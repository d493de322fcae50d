//! Tests pitlane's silence on a real pair of clustered Alertmanagers. It is set once per drain, even if pitlane is
//! killed, and ends before the soak. A colleague's silence is left alone, and pitlane still sees silenced alerts.

use pitlane::sim::SimCluster;
use serde_json::{Value, json};

use super::AlarmChain;
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::{EVENT_TIMEOUT, TestSite};

fn test_cluster() -> SimCluster {
    let now = pitlane::model::time::Time::now();
    SimCluster::builder(3).starting_at(now).with_vm(101, "pve1").with_vm(201, "pve2").with_vm(301, "pve3").build()
}

/// Configuration that silences one alert that fires in this test and one that does not.
fn silence_config(_: &TestSite, lab: &LabEnvironment) -> String {
    format!(
        "ceph: {{setup: none}}\nname: lab\nalertmanager:\n  urls: {}\n  silences: {{for: 10m, alertnames: [{SILENCED_ALERT}, TargetDown]}}\n",
        lab.get_fact("alertmanagers")
    )
}

/// The lab's alert for a failed fan. It is silenced so that the test can observe the suppression.
const SILENCED_ALERT: &str = "IpmiFanSpeedBad";

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_silence_is_set_once_and_ended_before_the_soak() {
    let mut chain = AlarmChain::start(test_cluster(), &["--pair"], silence_config).await;
    let both: Vec<String> = serde_json::from_str(&chain.lab_fact("alertmanagers")).expect("a list of URLs");
    post_silence(&both[0], colleague_silence()).await;
    chain.run_lab_command("fan", &["pve1", "3", "0"]);
    let case = chain.wait_for_case("pve1").await;
    chain.site.wait_for_phase(case, "handed-over", EVENT_TIMEOUT).await;

    // After a kill and restart, pitlane must find its own silence on either member.
    let one = |seen: &Vec<Value>| seen.len() == 1;
    let first = chain
        .site
        .wait_until("it is silenced", EVENT_TIMEOUT, async || active_pitlane_silences(&both[0]).await, one)
        .await;
    chain.site.kill_service().await;
    chain.site.start_service().await;
    chain.site.wait_for_phase(case, "handed-over", EVENT_TIMEOUT).await;
    let gossiped = chain
        .site
        .wait_until("both know it", EVENT_TIMEOUT, async || active_pitlane_silences(&both[1]).await, one)
        .await;
    assert_eq!(gossiped[0]["id"], first[0]["id"]);
    let names = first[0]["matchers"].to_string();
    assert!(names.contains(SILENCED_ALERT) && names.contains("pve1") && !names.contains(".+"), "{names}");
    // The alert is suppressed for all receivers but still listed, so pitlane sees it by polling.
    let suppressed = async || is_fan_alert_suppressed(&both[0]).await;
    chain.site.wait_until("the fan's alert is held back", EVENT_TIMEOUT, suppressed, |held| *held).await;
    chain.report_done(case, "it still stands").await;
    chain.await_wait_reason(case, "the alert fires").await;
    let none = |seen: &Vec<Value>| seen.is_empty();
    chain
        .site
        .wait_until("ended before the soak", EVENT_TIMEOUT, async || active_pitlane_silences(&both[1]).await, none)
        .await;
    let view = chain.fetch_case(case).await.expect("an answer");
    assert_eq!((&view["phase"]["phase"], &view["phase"]["good_since"]), (&json!("proving"), &json!(null)));

    chain.run_lab_command("fan", &["pve1", "3", "8000"]);
    chain.site.wait_for_phase(case, "closed", EVENT_TIMEOUT * 2).await;
    let journal = chain.site.case_journal(case).await;
    assert_eq!(journal.matches("is asked to silence").count(), 1, "{journal}");
    let over = journal.find("is over.");
    let proved = journal.find("Verified:");
    assert!(over.is_some() && over < proved, "{journal}");
    for member in &both {
        assert_eq!(active_pitlane_silences(member).await, Vec::<Value>::new());
        let left = fetch_silences(member).await;
        assert!(left.iter().any(|s| s["createdBy"] == "alice" && s["status"]["state"] == "active"), "{left:?}");
        let of_ours = left.iter().filter(|s| s["createdBy"] == "pitlane").count();
        assert_eq!(of_ours, 1, "one was ever set: {left:?}");
    }
    chain.assert_all_restored().await;
}

/// A colleague's silence for all alerts of another node.
fn colleague_silence() -> Value {
    let now = pitlane::model::time::Time::now();
    let ends = pitlane::model::time::time_after(now, std::time::Duration::from_secs(3600));
    json!({
        "matchers": [{"name": "node", "value": "pve3", "isRegex": false, "isEqual": true}],
        "startsAt": now.to_string(), "endsAt": ends.to_string(), "createdBy": "alice", "comment": "my own",
    })
}

async fn post_silence(member: &str, silence: Value) {
    let ask = reqwest::Client::new().post(format!("{member}/api/v2/silences"));
    let ask = ask.header("content-type", "application/json").body(silence.to_string()).timeout(EVENT_TIMEOUT);
    let response = ask.send().await.expect("an answer");
    assert!(response.status().is_success(), "{}", response.status());
}

async fn fetch_list(url: String) -> Vec<Value> {
    let response = reqwest::Client::new().get(url).timeout(EVENT_TIMEOUT).send().await.expect("an answer");
    serde_json::from_str(&response.text().await.expect("whole")).expect("a list")
}

async fn fetch_silences(member: &str) -> Vec<Value> {
    fetch_list(format!("{member}/api/v2/silences")).await
}

/// The active silences whose comment carries pitlane's marker.
async fn active_pitlane_silences(member: &str) -> Vec<Value> {
    let mut all = fetch_silences(member).await;
    all.retain(|s| {
        s["status"]["state"] == "active" && s["comment"].as_str().is_some_and(|c| c.contains("[pitlane lab/"))
    });
    all
}

async fn is_fan_alert_suppressed(member: &str) -> bool {
    let fan = format!("{member}/api/v2/alerts?filter=alertname%3D%22{SILENCED_ALERT}%22");
    fetch_list(fan).await.iter().any(|alert| alert["status"]["state"] == "suppressed")
}
