//! Tests alerts from exporters that report on the whole cluster. Such an alert must not be attributed to the machine
//! that the exporter runs on.

use std::process::Command;

use serde_json::{Value, json};

/// Returns the node to which `pitlane resolve` attributes an alert with this class and these labels.
fn resolved_node(class: &str, mut labels: Value) -> Option<String> {
    labels["alarm_class"] = json!(class);
    labels["severity"] = json!("critical");
    let file = tempfile::NamedTempFile::new().expect("a file");
    let alerts = json!([{"labels": labels, "startsAt": "2026-01-01T00:00:00Z", "status": {"state": "active"}}]);
    std::fs::write(file.path(), alerts.to_string()).expect("writable");
    let mut resolve = Command::new(env!("CARGO_BIN_EXE_pitlane"));
    resolve.args(["resolve", "--json", "--members", "pve1=192.0.2.11,pve2=192.0.2.12"]).arg(file.path());
    let output: Value = serde_json::from_slice(&resolve.output().expect("it runs").stdout).expect("JSON");
    assert!(output[0]["node"].is_string() || output[0]["lost"] == true, "{output}");
    output[0]["node"].as_str().map(str::to_owned)
}

#[test]
fn the_host_of_cephs_manager_gets_no_fault_for_the_whole_cluster() {
    for (labels, expected) in [
        (json!({"name": "DEVICE_HEALTH", "instance": "192.0.2.11:9283"}), None),
        (json!({"name": "DEVICE_HEALTH_IN_USE", "instance": "pve1:9999", "node": "pve1"}), None),
        (json!({"name": "A_CODE_OF_NEXT_YEAR", "instance": "pve1:9283", "node": "pve1"}), None),
        (json!({"alertname": "CephPGsDamaged", "type": "ceph_default", "instance": "pve1:9999"}), None),
        (json!({"device": "sdb", "instance": "192.0.2.11:9283"}), None),
        (json!({"device": "sdb", "instance": "192.0.2.11:9283", "hostname": "pve2"}), Some("pve2")),
        (
            json!({"alertname": "CephNodeDiskspaceWarning", "type": "ceph_default", "instance": "pve1:9100"}),
            Some("pve1"),
        ),
        (json!({"device": "sdb", "instance": "192.0.2.11:9100"}), Some("pve1")),
    ] {
        assert_eq!(resolved_node("disk", labels.clone()).as_deref(), expected, "{labels}");
    }
}

#[test]
fn a_node_label_that_repeats_the_scraped_member_does_not_contradict_the_id() {
    for (node, instance, expected) in
        [("pve1", "192.0.2.11:9221", Some("pve2")), ("pve1", "pve1", Some("pve2")), ("pve1", "192.0.2.99:9221", None)]
    {
        let labels = json!({"id": "node/pve2", "node": node, "instance": instance});
        assert_eq!(resolved_node("node-down", labels).as_deref(), expected, "{instance}");
    }
}
