//! What is new in Proxmox VE 9.3, through the real adapter against the simulated API. No recording of 9.3 exists.

use std::collections::BTreeSet;

use pitlane::adapters::pve::snapshot::build_snapshot;
use pitlane::adapters::pve::wire::{ClusterStatusResponse, ResourceRow};
use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::maintenance_api::MaintenanceCallObstacle::{NotPermitted, TooOld};
use pitlane::model::observed::maintenance_api::MaintenanceCallSupport::{Offered, Unavailable};
use pitlane::model::on_off::OnOff;
use pitlane::model::seen::PortError;
use pitlane::ports::{MaintenanceCallError, PvePort as _};
use pitlane::sim::SimCluster;
use serde_json::json;

use crate::contracts::sim_views::tls_client;
use crate::contracts::sim_world::ApiLab;
use pitlane_stories::script::parse_story_script;
use pitlane_stories::setup::build_cluster_and_rules;

type ClusterChange = fn(&mut SimCluster);

/// The client knows pve1 to pve3 and asks pve2 first, which is too old, like pve5. The version of pve1 is below 9.3.
async fn start_mixed_cluster(more_lines: &str) -> ApiLab {
    let lines = format!(
        "nodes 5\nmaintenance-api\nvm 101 on pve1 ha\nprocessor pve1 runs 9.2.33\nprocessor pve3 runs 9.3.0\n\
         processor pve4 runs 9.3.0\n{more_lines}"
    );
    let mut world = build_cluster_and_rules(&parse_story_script(&lines).expect("a script")).expect("a setting").0;
    world.advance_secs(60);
    ApiLab::start_paused(world).await
}

fn count_maintenance_requests(lab: &ApiLab) -> usize {
    lab.world.lock().expect("alive").effects.iter().filter(|effect| effect.kind.starts_with("maintenance")).count()
}

#[tokio::test]
async fn each_nodes_answer_says_whether_it_takes_the_call_and_asking_changes_nothing() {
    let lab = start_mixed_cluster("").await;
    let pve = tls_client(&lab);
    let too_old = Unavailable(TooOld);
    for (node, support) in [("pve1", Offered), ("pve2", too_old), ("pve4", Offered), ("pve5", too_old)] {
        assert_eq!(pve.read_maintenance_call_support(&node.into()).await, Ok(support), "{node}");
    }
    lab.change_cluster(|world| world.token.values_mut().for_each(|granted| granted.retain(|one| one != "Sys.Modify")));
    assert_eq!(pve.read_maintenance_call_support(&"pve1".into()).await, Ok(Unavailable(NotPermitted)));
    assert_eq!(count_maintenance_requests(&lab), 0);
}

#[tokio::test]
async fn a_request_is_made_once_and_is_seen_queued_and_then_requested() {
    let lab = start_mixed_cluster("").await;
    let pve = tls_client(&lab);
    let node = NodeName::from("pve4");
    let old = BTreeSet::from([NodeName::from("pve2")]);
    let only_node = BTreeSet::from([node.clone()]);
    assert_eq!(pve.set_ha_maintenance(&node, OnOff::On).await, Ok(()));
    assert_eq!(count_maintenance_requests(&lab), 1);
    let requests = pve.read_maintenance_requests(&old).await.expect("HA's status");
    assert_eq!((&requests.queued, requests.requested.len()), (&only_node, 0));
    lab.change_cluster(|world| world.advance_secs(30));
    let requests = pve.read_maintenance_requests(&old).await.expect("HA's status");
    assert_eq!((requests.queued.len(), &requests.requested), (0, &only_node));
    assert_eq!(
        pve.read_maintenance_requests(&BTreeSet::new()).await,
        Ok(Default::default()),
        "pve2 has no such fields"
    );

    assert_eq!(pve.set_ha_maintenance(&node, OnOff::Off).await, Ok(()));
    assert!(!lab.world.lock().expect("alive").ha.is_maintenance_requested(&node));
}

#[tokio::test]
async fn only_a_request_that_never_reached_ha_may_go_to_the_helper() {
    let lab = start_mixed_cluster("").await;
    let pve = tls_client(&lab);
    lab.change_cluster(|world| world.human_arms_or_disarms_ha(OnOff::Off));
    let refused = pve.set_ha_maintenance(&"pve1".into(), OnOff::On).await;
    assert!(
        matches!(&refused, Err(MaintenanceCallError::Failed(PortError::Refused(why))) if why.contains("HA is disarmed")),
        "{refused:?}"
    );
    let cases: [(&str, ClusterChange, &str); 3] = [
        ("pve2", |_| {}, "does not have the call"),
        ("pve4", |world| world.node_dies(&"pve4".into()), "no connection to it"),
        ("pve1", |world| world.token.values_mut().for_each(BTreeSet::clear), "Sys.Modify"),
    ];
    for (node, change, words) in cases {
        lab.change_cluster(change);
        let result = pve.set_ha_maintenance(&node.into(), OnOff::Off).await;
        assert!(matches!(&result, Err(MaintenanceCallError::NotExecuted(why)) if why.contains(words)), "{result:?}");
    }
    assert_eq!(count_maintenance_requests(&lab), 0);
}

#[tokio::test]
async fn an_nvmeof_storage_is_shared_and_names_all_its_portals() {
    let lab = start_mixed_cluster("shared fabric kind nvmeof server 10.50.0.1:4420;[2001:db8::7]").await;
    let layout = tls_client(&lab).read_cluster_layout(&BTreeSet::new()).await.expect("the layout");
    let fabric = &layout.stores["fabric"];
    assert_eq!((fabric.shared, fabric.server.as_deref()), (true, Some("10.50.0.1:4420,[2001:db8::7]")));
}

#[test]
fn new_fields_and_pool_members_that_are_not_guests_are_ignored() {
    let status = json!([
        {"type": "cluster", "id": "cluster", "name": "lab", "quorate": 1, "cluster-id": "5f0c1d2e"},
        {"type": "node", "id": "node/pve1", "name": "pve1", "online": 1, "local": 1},
    ]);
    let resources = json!([
        {"type": "node", "id": "node/pve1", "node": "pve1", "status": "online"},
        {"type": "qemu", "id": "qemu/101", "vmid": 101, "node": "pve1", "pool": "shop", "uid": "a1B2c3D4e5F6g7H8i9J0"},
        {"type": "pool", "id": "/pool/shop", "pool": "shop"},
        {"type": "network", "id": "network/pve1/vnet/shop", "node": "pve1", "network-type": "vnet", "pool": "shop"},
    ]);
    let status: ClusterStatusResponse = serde_json::from_str(&status.to_string()).expect("the status");
    let resources: Vec<ResourceRow> = serde_json::from_str(&resources.to_string()).expect("the resources");
    let snapshot = build_snapshot(&"pve1".into(), &status, &resources).expect("a snapshot");
    assert_eq!(snapshot.guests.keys().collect::<Vec<_>>(), [&GuestId(101)]);
    assert_eq!(snapshot.guests[&GuestId(101)].pool.as_deref(), Some("shop"));
}
