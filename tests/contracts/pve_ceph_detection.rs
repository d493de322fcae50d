//! Tests how the Proxmox adapter finds out whether a node runs Ceph.

use std::sync::Arc;

use pitlane::adapters::pve::DetectedCeph;
use pitlane::ports::PvePort;
use serde_json::json;

use crate::contracts::pve_scripted::ScriptedReply::{self, Data, Error};
use crate::contracts::pve_scripted::{ScriptedCluster, healthy_cluster, recorded_reply, scripted_adapter};

const METADATA: &str = "GET /cluster/ceph/metadata";
const OWN_STATUS: &str = "GET /nodes/pve2/ceph/status";
const NOT_INSTALLED: ScriptedReply = Error(500, "binary not installed: /usr/bin/ceph-mon");

/// `None` if it is unknown.
async fn does_pve2_run_ceph(cluster: ScriptedCluster) -> Option<bool> {
    let nodes = ["pve2".into()].into();
    let mut answers = scripted_adapter(&Arc::new(cluster)).detect_ceph_on_nodes(&nodes, &nodes).await;
    answers.remove("pve2").expect("it is online").ok()
}

#[tokio::test(start_paused = true)]
async fn only_osds_and_their_monitors_on_the_node_count() {
    let monitor = json!({"a@pve2": {"hostname": "pve2"}});
    for (metadata, expected) in [
        (recorded_reply("get-cluster-ceph-metadata"), true),
        (Data(json!({"osd": [{"id": 0}, {"hostname": "PVE2.example.org"}]})), true),
        (Data(json!({"osd": [{"hostname": "pve1"}], "mon": monitor})), true),
        (Data(json!({"osd": [{"hostname": "pve22"}]})), false),
        (Data(json!({"osd": [], "mon": monitor})), false),
    ] {
        assert_eq!(does_pve2_run_ceph(healthy_cluster().with_reply(METADATA, metadata)).await, Some(expected));
    }
}

#[tokio::test(start_paused = true)]
async fn a_member_without_cephs_packages_speaks_only_for_itself() {
    let cluster = |own_status| {
        healthy_cluster()
            .with_reply("GET /cluster/ceph/*", NOT_INSTALLED)
            .with_reply("GET /storage", Data(json!([{"storage": "vms", "type": "rbd"}])))
            .with_reply(OWN_STATUS, own_status)
    };
    let with_osds = || cluster(recorded_reply("get-nodes-ceph-status"));

    assert_eq!(does_pve2_run_ceph(with_osds()).await, Some(true));
    assert_eq!(does_pve2_run_ceph(cluster(NOT_INSTALLED)).await, Some(false));
    assert_eq!(does_pve2_run_ceph(cluster(Error(595, "No route to host"))).await, None);

    let detected = scripted_adapter(&Arc::new(with_osds())).detect_ceph().await;
    assert!(matches!(detected, DetectedCeph::Hyperconverged { .. }), "{detected:?}");
}

#[tokio::test(start_paused = true)]
async fn a_silent_ceph_is_unknown_unless_it_has_neither_a_storage_nor_a_disk() {
    let own = json!({"storage": "vms", "type": "rbd"});
    let external = json!({"storage": "vms", "type": "rbd", "monhost": "198.51.100.1"});
    for (storage, osd, expected) in [(&own, -1, None), (&external, 3, None), (&external, -1, Some(false))] {
        let cluster = healthy_cluster()
            .with_reply(METADATA, Error(500, "got timeout"))
            .with_reply("GET /storage", Data(json!([storage])))
            .with_reply("GET /nodes/pve2/disks/list", Data(json!([{"devpath": "/dev/sdb", "osdid": osd}])));

        assert_eq!(does_pve2_run_ceph(cluster).await, expected, "{storage} {osd}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_ceph_that_has_its_configuration_but_not_its_directory_is_unknown() {
    let cluster = |refusal| {
        healthy_cluster()
            .with_reply("GET /cluster/ceph/*", Error(500, refusal))
            .with_reply(OWN_STATUS, Error(500, refusal))
            .with_reply("GET /storage", Data(json!([{"storage": "vms", "type": "rbd"}])))
    };
    let without_directory = || cluster("pveceph configuration not initialized - missing '/etc/pve/ceph'");

    assert_eq!(does_pve2_run_ceph(without_directory()).await, None);
    let detected = scripted_adapter(&Arc::new(without_directory())).detect_ceph().await;
    assert!(matches!(detected, DetectedCeph::Unclear { .. }), "{detected:?}");

    for without_configuration in [
        "pveceph configuration not initialized",
        "pveceph configuration not initialized - missing '/etc/pve/ceph.conf'",
        "pveceph configuration not initialized - missing '/etc/pve/ceph.conf', missing '/etc/pve/ceph'",
    ] {
        assert_eq!(does_pve2_run_ceph(cluster(without_configuration)).await, Some(false), "{without_configuration}");
    }
}
