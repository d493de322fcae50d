//! The simulated Proxmox refuses what the real one refuses, in its words, whoever starts or moves the guest.

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::sim::World;
use pitlane::sim::world::ha::ServiceState;
use pitlane::sim::world::{Actor, GIB, MigrateCall};

use crate::stories::{script, setting::setting};

const GUEST: GuestId = GuestId(101);

/// Lines after `vm 101 on pve1`, separated by `;`, and what a start on pve2 says.
const STARTS: [(&str, &str); 8] = [
    ("storage ceph-vm dies on pve2", "storage 'ceph-vm' is not online"),
    ("shared-storage nas on pve1; give 101 storage nas", "storage 'nas' is not available on node 'pve2'"),
    ("give 101 sockets 2 cores 6 vcpus 4; node pve2 threads 8", "MAX 8 vcpus allowed per VM on this node"),
    ("cpu x86-64-v3 101; node pve2 level 2", "Host doesn't support requested features"),
    ("give 101 hookscript on pve1", "script 'local:snippets/hook.pl' does not exist"),
    ("give 101 cicustom on pve1", "volume 'local:snippets/user.yaml' does not exist"),
    ("mapping gpu live on pve1; give 101 hostpci0 mapping gpu", "PCI device mapping not found for 'gpu'"),
    ("vm 101 on pve1 cdrom local:iso/a.iso", "volume 'local:iso/a.iso' does not exist"),
];

/// The same for a live migration to pve2. `None`: it succeeds.
const MIGRATIONS: [(&str, Option<&str>); 13] = [
    ("storage ceph-vm dies on pve2", Some("[pve2] storage 'ceph-vm' is not online")),
    ("disk 101 gib 1; storage local-lvm dies on pve2", Some("storage 'local-lvm' is not online")),
    ("vm 101 on pve1 cloudinit; storage local-lvm dies on pve2", Some("storage 'local-lvm' is not online")),
    ("give 101 volume-of 9999", Some("owned by other VM (owner = VM 9999)")),
    ("mapping gpu live on pve1 pve2; give 101 hostpci0 mapping gpu", None),
    ("mapping gpu live on pve1; give 101 hostpci0 mapping gpu", Some("missing mapped devices hostpci0")),
    ("mapping key on pve1 pve2; give 101 usb0 mapping key", Some("following mapped devices: usb0:key")),
    ("mapping share on pve1 pve2; give 101 virtiofs0 mapping share", Some("local devices: virtiofs")),
    ("give 101 vnc-clipboard", None),
    ("node pve1 runs 8.4.14; give 101 vnc-clipboard", Some("'clipboard' set to 'vnc'")),
    ("give 101 cicustom on pve1", None),
    ("node pve2 runs 8.4.14", Some("please upgrade node 'pve2'")),
    ("node pve1 runs 8.4.14", None),
];

fn world(lines: &str) -> World {
    let text = format!("nodes 3\nvm 101 on pve1\n{}", lines.replace(';', "\n"));
    setting(&script::parse(&text).expect("a script")).expect("a setting").0
}

fn task_logs(world: &World) -> String {
    world.tasks.iter().flat_map(|task| task.lines()).collect::<Vec<_>>().join("\n")
}

fn migrate_to_pve2(world: &mut World) {
    let (kind, node, target) = (world.guests[&GUEST].kind, "pve1".into(), "pve2".into());
    let call =
        MigrateCall { guest: GUEST, kind, node, target, online: true, with_local_disks: true, restart: true };
    world.migrate(Actor::Human, &"pve1".into(), &call).expect("a task is started");
    world.advance_secs(120);
}

#[test]
fn a_start_is_refused_to_the_api_to_root_and_to_ha() {
    for (lines, words) in STARTS {
        for starter in ["api", "root", "ha"] {
            let mut world = world(lines);
            if starter == "ha" {
                let builder = World::builder(3).with(|built| *built = world.clone());
                world =
                    builder.ha(&[101]).node_rule("two", &[101], &[("pve1", 0), ("pve2", 0)], true).build();
            }
            world.node_dies(&"pve1".into());
            if starter != "ha" {
                world.guests.get_mut(&GUEST).expect("a guest").node = "pve2".into();
            }
            match starter {
                "api" => drop(world.start_guest(Actor::Human, &"pve2".into(), &"pve2".into(), GUEST)),
                "root" => world.human_starts(GUEST),
                _ => {}
            }
            world.advance_secs(300);
            assert!(!world.guests[&GUEST].aboard(), "{starter}: {lines}");
            assert!(task_logs(&world).contains(words), "{starter}: {lines}: {}", task_logs(&world));
        }
    }
}

#[test]
fn a_migration_is_refused_and_the_guest_runs_on() {
    for (lines, words) in MIGRATIONS {
        let mut world = world(lines);
        assert_eq!(world.migration_refusal(GUEST, &"pve2".into()).is_some(), words.is_some(), "{lines}");
        migrate_to_pve2(&mut world);
        let guest = &world.guests[&GUEST];
        assert!(guest.aboard(), "{lines}");
        assert_eq!(guest.node.as_str(), if words.is_some() { "pve1" } else { "pve2" }, "{lines}");
        assert!(task_logs(&world).contains(words.unwrap_or("TASK OK")), "{lines}: {}", task_logs(&world));
    }
}

#[test]
fn ha_tries_one_other_node_and_then_gives_up() {
    for (small, node, state) in
        [("pve2", "pve3", ServiceState::Started), ("pve2 pve3", "pve3", ServiceState::Error)]
    {
        let threads: String = small.split(' ').map(|node| format!(";node {node} threads 8")).collect();
        let mut world = world(&format!("vm 101 on pve1 cpus 12 ha{threads}"));
        world.node_dies(&"pve1".into());
        world.advance_secs(400);
        assert_eq!((world.guests[&GUEST].node.as_str(), world.ha.services[&GUEST].state), (node, state));
        assert_eq!(world.guests[&GUEST].aboard(), state == ServiceState::Started);
    }
}

#[test]
fn a_node_runs_out_of_memory_by_real_use_and_not_by_its_cache() {
    for (lines, runs_out) in [
        ("node pve2 uses 127", true),
        ("node pve2 caches 127", false),
        ("vm 201 on pve2 gib 128; give 201 use 4", false),
    ] {
        let mut world = world(lines);
        migrate_to_pve2(&mut world);
        assert_eq!(!world.safety.out_of_memory.is_empty(), runs_out, "{lines}");
    }
    let shown = world("node pve2 uses 44; node pve2 caches 16").opinion(&"pve1".into());
    assert_eq!(
        shown.nodes[&NodeName::from("pve2")].capacity.as_ref().map(|has| has.memory_used),
        Some(60 * GIB)
    );
}

#[test]
fn a_storage_can_be_lost_by_a_reboot() {
    let mut world = world("storage ceph-vm dies at-boot on pve1");
    assert_eq!(world.start_refusal(GUEST, &"pve1".into()), None);
    world.node_dies(&"pve1".into());
    world.node_boots(&"pve1".into());
    world.advance_secs(90);
    assert!(
        world.nodes[&NodeName::from("pve1")].storages["ceph-vm"].inactive && !world.guests[&GUEST].aboard()
    );
}

#[test]
fn a_failed_storage_is_listed_as_available_for_five_minutes() {
    let (mut world, node) = (world("storage ceph-vm fails on pve2"), NodeName::from("pve2"));
    for (secs, listed_inactive) in [(290, false), (20, true)] {
        world.advance_secs(secs);
        assert!(world.start_refusal(GUEST, &node).is_some());
        assert_eq!(world.opinion(&"pve1".into()).nodes[&node].storages["ceph-vm"].inactive, listed_inactive);
    }
}

#[test]
fn a_container_with_a_volume_of_another_guest_restarts_and_stays() {
    let mut world = world("ct 101 on pve1; give 101 volume-of 9999");
    let began = world.now;
    migrate_to_pve2(&mut world);
    let guest = &world.guests[&GUEST];
    assert!(guest.aboard() && guest.node.as_str() == "pve1" && guest.lock.is_none());
    assert!(guest.started > Some(began));
    assert!(task_logs(&world).contains("owned by other guest (owner = 9999)"));
}
