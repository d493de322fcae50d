//! Storages with a server: what pitlane's client reads of them through the API, and what the simulated cluster forbids.

use std::collections::BTreeSet;

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::GuestStorages;
use pitlane::model::step::Switch;
use pitlane::ports::Pve as _;
use pitlane::sim::World;
use pitlane::sim::world::Actor;

use crate::contracts::sim_views::through_tls;
use crate::contracts::sim_world::Lab;
use crate::stories::{script, setting::setting};

/// pve1 serves `san` and the LVM on it, and the container 100 on pve2 serves `files`.
fn world() -> World {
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
    let mut world = setting(&script::parse(lines).expect("a script")).expect("a setting").0;
    world.advance_secs(60);
    world
}

fn set(all: &[&str]) -> BTreeSet<String> {
    all.iter().map(|one| (*one).to_owned()).collect()
}

#[tokio::test]
async fn servers_addresses_and_users_are_read_through_the_api() {
    let lab = Lab::still(world()).await;
    let (pve, nobody) = (through_tls(&lab), BTreeSet::new());

    let layout = pve.layout(&nobody).await.expect("the layout");
    assert_eq!(layout.stores["san"].server.as_deref(), Some("10.50.0.1:3260"));
    assert_eq!(layout.stores["lun"].on_storage.as_deref(), Some("san"));
    assert_eq!(layout.stores["fast"].ceph.as_ref().map(|ceph| &ceph.pools), Some(&set(&["pair"])));
    assert_eq!((layout.votes.expected(), &layout.links["pve2"]), (3, &set(&["10.99.0.12"])));
    assert_eq!(pve.interface_addresses(&"pve1".into(), &nobody).await, Ok(set(&["10.50.0.1"])));

    let view = pve.look(&[NodeName::from("pve2")].into(), &BTreeSet::new(), &nobody).await;
    let server = view.guests[&GuestId(100)].any_age().expect("the container");
    assert_eq!(server.addresses, set(&["10.50.0.9/24"]));
    let user = &view.first.any_age().expect("the cluster").guests[&GuestId(103)];
    let setup = pve.guest_setup(GuestId(103), user, &nobody).await.expect("its configuration");
    assert_eq!(
        GuestStorages::from(&setup),
        GuestStorages { disks: set(&["lun"]), cd_images: set(&["files"]) }
    );
}

#[test]
#[should_panic(expected = "is opened and serves lun under guests")]
fn a_node_that_serves_running_guests_is_not_opened() {
    world().technician_opens(&"pve1".into());
}

#[test]
#[should_panic(expected = "restarts and serves files under guests")]
fn ha_is_not_made_to_restart_a_container_that_serves_running_guests() {
    let _ = world().set_maintenance(Actor::Pitlane, &"pve3".into(), &"pve2".into(), Switch::On);
}
