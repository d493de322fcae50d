//! Storages that a node or guest serves: what pitlane's client reads about them through the API, and which actions the
//! simulated cluster forbids.

use std::collections::BTreeSet;

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::GuestStorages;
use pitlane::model::on_off::OnOff;
use pitlane::ports::PvePort as _;
use pitlane::sim::SimCluster;
use pitlane::sim::world::SimActor;

use crate::contracts::sim_views::tls_client;
use crate::contracts::sim_world::ApiLab;
use pitlane_stories::script;
use pitlane_stories::setup::build_cluster_and_rules;

/// pve1 serves `san` and the LVM on it, and the container 100 on pve2 serves `files`.
fn cluster_with_served_storages() -> SimCluster {
    let lines = "nodes 3
        address pve1 10.50.0.1
        shared san kind iscsi server 10.50.0.1:3260 by node pve1
        shared lun kind lvm base san by node pve1
        shared files kind nfs server 10.50.0.9 by guest 100
        shared fast kind rbd pool pair
        ct 100 on pve2 ha
        address 100 10.50.0.9
        vm 103 on pve3
        lies 103 on lun
        cd-image 103 on files";
    let mut world =
        build_cluster_and_rules(&script::parse_story_script(lines).expect("a script")).expect("a setting").0;
    world.advance_secs(60);
    world
}

fn string_set(all: &[&str]) -> BTreeSet<String> {
    all.iter().map(|one| (*one).to_owned()).collect()
}

#[tokio::test]
async fn servers_addresses_and_users_are_read_through_the_api() {
    let lab = ApiLab::start_paused(cluster_with_served_storages()).await;
    let pve = tls_client(&lab);
    let nobody = BTreeSet::new();

    let layout = pve.read_cluster_layout(&nobody).await.expect("the layout");
    assert_eq!(layout.stores["san"].server.as_deref(), Some("10.50.0.1:3260"));
    assert_eq!(layout.stores["lun"].on_storage.as_deref(), Some("san"));
    assert_eq!(layout.stores["fast"].ceph.as_ref().map(|ceph| &ceph.pools), Some(&string_set(&["pair"])));
    assert_eq!((layout.votes.expected_votes(), &layout.links["pve2"]), (3, &string_set(&["10.99.0.12"])));
    assert_eq!(pve.read_interface_addresses(&"pve1".into(), &nobody).await, Ok(string_set(&["10.50.0.1"])));

    let view = pve.observe_cluster(&[NodeName::from("pve2")].into(), &BTreeSet::new(), &nobody).await;
    let server = view.guests[&GuestId(100)].last_value().expect("the container");
    assert_eq!(server.addresses, string_set(&["10.50.0.9/24"]));
    let user = &view.first.last_value().expect("the cluster").guests[&GuestId(103)];
    let setup = pve.read_guest_setup(GuestId(103), user, &nobody).await.expect("its configuration");
    assert_eq!(
        GuestStorages::from(&setup),
        GuestStorages { disks: string_set(&["lun"]), cd_images: string_set(&["files"]) }
    );
}

#[test]
#[should_panic(expected = "is opened and serves lun under guests")]
fn a_node_that_serves_running_guests_is_not_opened() {
    cluster_with_served_storages().technician_opens_node(&"pve1".into());
}

#[test]
#[should_panic(expected = "restarts and serves files under guests")]
fn maintenance_must_not_restart_a_container_that_serves_running_guests() {
    let _ =
        cluster_with_served_storages().set_maintenance(SimActor::Pitlane, &"pve3".into(), &"pve2".into(), OnOff::On);
}
