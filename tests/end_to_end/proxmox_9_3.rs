//! The real program against a simulated Proxmox VE 9.3: HA maintenance without the helper, and an expiring token.

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;

use super::site::{EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite};

const CONFIG: &str = "  maintenance_api: true\nmode: approve\nceph: {setup: none}\npolicies: policies\n";

/// pve3 is too old for the call.
fn cluster_with_ha_guests() -> SimCluster {
    let builder = SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").with_vm(301, "pve3");
    let mut world = builder.with_ha_guests(&[101, 301]).build();
    world.nodes.values_mut().take(2).for_each(|node| node.version = "9.3.0".to_owned());
    world.token.entry("/".to_owned()).or_default().insert("Sys.Modify".to_owned());
    world
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn check_and_doctor_say_which_nodes_need_no_helper() {
    let site = TestSite::new(cluster_with_ha_guests(), 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(CONFIG);
    let new = site.run_cli("alice", &["check", "pve1"]).await;
    assert!(new.out.contains("YES"), "{new:?}");
    let old = site.run_cli("alice", &["check", "pve3"]).await;
    assert!(old.out.contains("NO") && old.out.contains("9.3"), "{old:?}");

    let read_findings = async || {
        let output = site.run_cli("alice", &["--json", "doctor"]).await;
        serde_json::from_str::<serde_json::Value>(&output.out).expect("JSON")
    };
    let found = read_findings().await;
    assert!(found["works"].to_string().contains("through the API on pve1 and pve2"), "{found}");
    assert!(found["missing"].to_string().contains("needs Proxmox VE 9.3 on pve3"), "{found}");
    assert!(!found["too_much"].to_string().contains("Sys.Modify"), "{found}");
    site.world.lock().expect("unhurt").token.values_mut().for_each(|all| all.retain(|one| one != "Sys.Modify"));
    let found = read_findings().await;
    assert!(found["missing"].to_string().contains("lacks Sys.Modify on /"), "{found}");
    assert!(site.world.lock().expect("unhurt").effects.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn an_expiring_token_is_shown_by_status_doctor_and_a_metric() {
    let mut world = cluster_with_ha_guests();
    let expires_at = world.secs_from_now(3 * 86_400);
    world.token_expires_at = Some(expires_at);
    world.token.values_mut().for_each(|all| all.retain(|one| one != "VM.Backup" && one != "Datastore.AllocateSpace"));
    let mut site = TestSite::new(world, 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(CONFIG);
    site.start_service().await;
    let read_status = async || site.run_cli("alice", &["status"]).await.out;
    let status = site.wait_until("the warning", EVENT_TIMEOUT, read_status, |out| out.contains("TOKEN:")).await;
    assert!(status.contains("pveum") && !status.contains("could delete data"), "{status}");
    let doctor = site.run_cli("alice", &["--json", "doctor"]).await;
    let found: serde_json::Value = serde_json::from_str(&doctor.out).expect("JSON");
    assert!(found["missing"].to_string().contains("pveum user token modify pitlane@pve ctl --expire"), "{found}");

    let request = reqwest::Client::new().get(format!("{}/metrics", site.url)).bearer_auth("alice");
    let metrics = request.send().await.expect("an answer").text().await.expect("text");
    let series = "pitlane_proxmox_token_expiry_timestamp_seconds{token=\"pitlane@pve!ctl\"}";
    assert!(metrics.contains(&format!("{series} {}", expires_at.as_second())), "{metrics}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_node_with_ha_guests_is_drained_and_returned_without_the_helper() {
    let mut site = TestSite::new(cluster_with_ha_guests(), 5.0).await;
    site.world.lock().expect("unhurt").nodes.values_mut().for_each(|node| node.version = "9.3.0".to_owned());
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(&CONFIG.replace("policies: policies\n", QUICK_CONFIG));
    site.start_service().await;
    let asked = site.run_cli("alice", &["drain", "pve1", "--yes", "--reason", "firmware"]).await;
    assert_eq!(asked.code, 0, "{asked:?}");
    site.wait_for_phase(1, "handed-over", EVENT_TIMEOUT).await;
    assert!(site.world.lock().expect("unhurt").ha.is_maintenance_requested(&"pve1".into()));
    let done = site.run_cli("tom", &["done", "1", "--note", "firmware is new"]).await;
    assert_eq!(done.code, 0, "{done:?}");
    site.wait_for_phase(1, "closed", 2 * EVENT_TIMEOUT).await;
    assert!(site.displaced_guests().is_empty(), "{}", site.case_journal(1).await);
    assert!(!site.world.lock().expect("unhurt").ha.is_maintenance_requested(&"pve1".into()));
}
