//! The plain webhook and the shipped recipes for other monitoring systems, against the real program.

pub mod failed_repair;
mod real_systems;
mod scripts;
mod webhook;

use serde_json::Value;

use super::site::{EVENT_TIMEOUT, QUICK_CONFIG, TestSite, small_cluster};

/// The token with the role `alerts`, and the name of its file.
const ALERTS_TOKEN: &str = "alertmanager";
/// The address of pve1's BMC. Nothing listens there.
const BMC_ADDRESS: &str = "127.0.10.1";

const FAN_POLICY: &str = r#"policy: fan
match: ['alarm_class="fan"', 'severity=~"warning|critical"']
confirm: {steady_for: 1s, or_episodes: 3, within: 2s, clears_after: 1m}
respond: {action: drain, mode: approve, time_box: 4h, containers: restart}
work_order: {title: "{{ node }}: {{ component }}", checklist: [replace the fan]}
prove: {soak: 2s, checks: [alerts_clear, node_services]}
"#;

/// A site that accepts reports, whose configuration ends with `more`. pitlane is not started yet.
async fn prepare_site(more: &str) -> TestSite {
    let site = TestSite::new(small_cluster(1), 20.0).await;
    site.write_file("policies/fan.yaml", FAN_POLICY);
    site.write_file("bmc", "secret\n");
    site.write_config(&webhook_config(more));
    site
}

fn webhook_config(more: &str) -> String {
    let bmc = format!("{{redfish: 'https://{BMC_ADDRESS}:1', user: pitlane, password_file: bmc}}");
    format!("{QUICK_CONFIG}ceph: {{setup: none}}\nmonitor: {{webhook: true}}\nbmc: {{nodes: {{pve1: {bmc}}}}}\n{more}")
}

async fn list_webhook_alerts(site: &TestSite) -> Vec<Value> {
    let list = site.api_get("/api/v1/alerts/webhook").await.expect("an answer");
    list["alerts"].as_array().expect("a list").clone()
}

/// Waits until exactly these faults fire, each written as `NODE CLASS COMPONENT`, and returns the status.
async fn wait_for_firing_faults(site: &TestSite, expected: &[&str]) -> Value {
    let has_them = |status: &Option<Value>| {
        let faults = status.iter().flat_map(|status| status["faults"].as_array()).flatten();
        let is_firing = |fault: &&Value| {
            fault["episodes"].as_array().is_some_and(|all| all.iter().any(|episode| episode["ends_at"].is_null()))
        };
        let name = |fault: &Value| {
            ["node", "class", "component"].map(|key| fault["key"][key].as_str().unwrap_or("?")).join(" ")
        };
        status.is_some() && faults.filter(is_firing).map(name).collect::<Vec<_>>() == expected
    };
    let poll = async || site.api_get("/api/v1/status").await;
    site.wait_until(&format!("{expected:?} fire"), 3 * EVENT_TIMEOUT, poll, has_them).await.expect("it was just seen")
}
