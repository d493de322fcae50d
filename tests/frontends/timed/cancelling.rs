//! At a terminal, pitlane asks before it cancels a case whose guests would return to a node with a firing fault.

use serde_json::json;

use crate::end_to_end::site::{EVENT_TIMEOUT, QUICK_CONFIG, TestSite, small_cluster};
use crate::terminal::Terminal;

const FAN_POLICY: &str = r#"policy: fan
match: ['alarm_class="fan"']
confirm: {steady_for: 1s, or_episodes: 3, within: 2s, clears_after: 1s}
respond: {action: drain, mode: act}
work_order: {title: "{{ node }}: fan", checklist: [change it]}
prove: {soak: 2s, checks: [alerts_clear, node_services]}
"#;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn cancelling_at_a_terminal_names_the_fault_and_needs_a_yes() {
    let site = start_site_with_drained_faulty_node().await;
    for (command, question, answer, expected_code) in [
        ("cancel pve2 --hands-off", "Cancel the maintenance of pve2? [y/N]", "", 3),
        ("cancel pve2 --hands-off", "Cancel the maintenance of pve2? [y/N]", "n", 3),
        ("cancel pve2", "Is anybody working on pve2? [y/n]", "", 3),
        ("cancel pve2", "Is anybody working on pve2? [y/n]", "y", 5),
    ] {
        let mut cancel = Terminal::start(&site, command);
        cancel.answer(question, answer).await;
        let warning = ["fan FAN3 of pve2", "return to pve2 despite the fault"];
        cancel.wait_for_end().await.assert_ends(expected_code, &warning);
        let view = site.api_get("/api/v1/cases/1").await.expect("the case");
        assert_eq!(view["case"]["phase"]["cancelled"].is_object(), answer == "y", "{view}");
    }
}

async fn start_site_with_drained_faulty_node() -> TestSite {
    let mut site = TestSite::new(small_cluster(1), 1.0).await;
    site.write_file("policies/fan.yaml", FAN_POLICY);
    site.write_config(&format!("mode: act\n{QUICK_CONFIG}ceph: {{setup: none}}\nmonitor: {{webhook: true}}\n"));
    site.start_service().await;
    let report = json!({"source": "test", "key": "1", "state": "bad", "host": "pve2", "kind": "fan", "part": "FAN3"});
    let request = reqwest::Client::new().post(format!("{}/alerts/webhook", site.url)).bearer_auth("alertmanager");
    let response = request.body(report.to_string()).timeout(EVENT_TIMEOUT).send().await.expect("an answer");
    assert!(response.status().is_success(), "{response:?}");
    site.wait_for_phase(1, "handed-over", EVENT_TIMEOUT * 2).await;
    site
}
