use pitlane_model::ids::NodeName;
use pitlane_model::observation::Observed;
use pitlane_model::observed::{
    HaResource, HaService, NodeCapabilities, NodeSurvey, ReplicationJob, StorageDefinition, StorageStatus,
};
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;

use super::failback::failback_method;
use super::*;
use crate::fixture::{NOW, change_snapshots, observed_cluster, running_vm_on, secs_after_noon, test_rules};

const GUEST: GuestId = GuestId(7);
const DISK: &str = "tank:vm-7-disk-0";

fn detail_with_local_disk(change: impl FnOnce(&mut GuestDetail)) -> GuestDetail {
    let mut detail = GuestDetail { local_disks: [(DISK.to_owned(), 1 << 30)].into(), ..GuestDetail::default() };
    change(&mut detail);
    detail
}

fn replication_job(target: &str, failure_count: u32) -> ReplicationJob {
    ReplicationJob {
        job: "7-0".into(),
        guest: GUEST,
        target: Some(target.into()),
        disabled: false,
        synced: Some(secs_after_noon(NOW - 300)),
        failed: failure_count,
        error: (failure_count > 0).then(|| "no route to host".to_owned()),
        interval: None,
        runs: Default::default(),
    }
}

/// An observation with guest 7 on `pve2`, whose storage `tank` has the type `storage_type`.
fn observed_with_guest(guest: &Guest, detail: GuestDetail, storage_type: &str) -> Observed {
    let mut seen = observed_cluster();
    change_snapshots(&mut seen, |snapshot| drop(snapshot.guests.insert(GUEST, guest.clone())));
    seen.pve.guests.insert(GUEST, Seen::known(detail, secs_after_noon(NOW)));
    let store = StorageDefinition {
        kind: storage_type.into(),
        shared: false,
        nodes: Default::default(),
        server: None,
        base: None,
        backups: Seen::NotAsked,
        ..StorageDefinition::default()
    };
    let machine = |bridges: &[&str], revisions: &[&str]| {
        let all = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        let machine =
            NodeCapabilities { bridges: all(bridges), revisions: all(revisions), ..NodeCapabilities::default() };
        Seen::known(machine, secs_after_noon(NOW))
    };
    let survey = NodeSurvey {
        lacks_hidden_backups: false,
        asked_at: secs_after_noon(NOW),
        replicas: Seen::NotAsked,
        stores: Seen::known([("tank".to_owned(), store)].into(), secs_after_noon(NOW)),
        machines: [
            ("pve1".into(), machine(&["vmbr0"], &["pc-q35-11.0"])),
            ("pve2".into(), machine(&["vmbr0", "vmbr7"], &["pc-q35-11.0", "pc-q35-11.0+pve1"])),
            ("pve3".into(), machine(&["vmbr0", "vmbr7"], &["pc-q35-11.0", "pc-q35-11.0+pve1"])),
            // The API token sees neither the bridges nor the machine versions of pve4.
            ("pve4".into(), machine(&[], &[])),
        ]
        .into(),
    };
    seen.surveys.insert("pve2".into(), survey);
    seen
}

fn migratability_of(guest: &Guest, detail: GuestDetail, storage_type: &str) -> Migratability {
    let seen = observed_with_guest(guest, detail, storage_type);
    let state = StoredState::default();
    let rules = test_rules();
    let view = DecisionView::new(&state, &seen, &rules);
    guest_migratability(GUEST, guest, &rules.policies[0], &view).expect("all is seen")
}

fn container_on_pve2() -> Guest {
    Guest { kind: GuestKind::Lxc, ..running_vm_on("pve2") }
}

#[test]
fn a_running_guests_disks_decide_its_move_method() {
    for (row, detail, expected) in [
        (running_vm_on("pve2"), GuestDetail::default(), MoveMethod::Live),
        (running_vm_on("pve2"), detail_with_local_disk(|_| {}), MoveMethod::LiveWithDisks),
        (
            running_vm_on("pve2"),
            detail_with_local_disk(|d| d.replicas = vec![replication_job("pve3", 0)]),
            MoveMethod::ToReplica,
        ),
        (container_on_pve2(), GuestDetail::default(), MoveMethod::Restart),
        (container_on_pve2(), detail_with_local_disk(|_| {}), MoveMethod::RestartWithDisks),
        (
            container_on_pve2(),
            detail_with_local_disk(|d| d.replicas = vec![replication_job("pve3", 0)]),
            MoveMethod::Restart,
        ),
        (
            container_on_pve2(),
            detail_with_local_disk(|d| d.replicas = vec![replication_job("pve3", 2)]),
            MoveMethod::RestartWithDisks,
        ),
    ] {
        assert_eq!(migratability_of(&row, detail, "zfspool"), Migratability::Move(expected));
    }
}

#[test]
fn each_obstacle_names_its_remedy() {
    let snapshots = |d: &mut GuestDetail| d.snapshots = [(DISK.to_owned(), ["monday".to_owned()].into())].into();
    let disc = |d: &mut GuestDetail| d.local_cdrom = Some("local:iso/x.iso".into());
    for (row, detail, kind, help) in [
        (running_vm_on("pve2"), detail_with_local_disk(snapshots), "zfspool", "qm delsnapshot 7 monday"),
        (container_on_pve2(), detail_with_local_disk(snapshots), "lvmthin", "pct delsnapshot 7 monday"),
        (
            running_vm_on("pve2"),
            detail_with_local_disk(|d| d.replicas = vec![replication_job("pve3", 2)]),
            "zfspool",
            "pvesr delete 7-0",
        ),
        (running_vm_on("pve2"), detail_with_local_disk(disc), "dir", ""),
    ] {
        let Migratability::Stuck(obstacle) = migratability_of(&row, detail, kind) else { panic!("it moves: {help}") };
        assert!(obstacle.help.contains(help), "{obstacle:?}");
    }
    let hooked = GuestDetail { hookscript: Some("local:snippets/x".into()), ..GuestDetail::default() };
    assert_eq!(
        migratability_of(&running_vm_on("pve2"), hooked, "dir"),
        Migratability::Move(MoveMethod::Live),
        "its plan needs an approval"
    );
    // On ZFS a container's snapshots migrate with it; a VM's do only if they are replicated.
    assert_eq!(
        migratability_of(&container_on_pve2(), detail_with_local_disk(snapshots), "zfspool"),
        Migratability::Move(MoveMethod::RestartWithDisks)
    );
    let replicated = detail_with_local_disk(|d| {
        snapshots(d);
        d.replicas = vec![replication_job("pve3", 0)];
    });
    assert_eq!(
        migratability_of(&running_vm_on("pve2"), replicated, "zfspool"),
        Migratability::Move(MoveMethod::ToReplica)
    );
}

#[test]
fn a_stopped_guest_stays_if_it_needs_something_on_its_node() {
    let off = Guest { power: PowerState::Stopped, ..running_vm_on("pve2") };
    assert_eq!(migratability_of(&off, GuestDetail::default(), "dir"), Migratability::Move(MoveMethod::Offline));
    let hibernated = Guest { lock: Some(HIBERNATED.into()), ..off.clone() };
    assert_eq!(migratability_of(&hibernated, GuestDetail::default(), "dir"), Migratability::Stays("hibernated".into()));
    for detail in [
        detail_with_local_disk(|_| {}),
        GuestDetail { local_cdrom: Some("local:iso/x.iso".into()), ..GuestDetail::default() },
        GuestDetail { hookscript: Some("local:snippets/x".into()), ..GuestDetail::default() },
    ] {
        assert!(matches!(migratability_of(&off, detail, "dir"), Migratability::Stays(_)));
    }
}

#[test]
fn ha_guests_get_the_same_checks() {
    let row = Guest { ha: true, ..container_on_pve2() };
    let way_for = |detail: GuestDetail| {
        let mut seen = observed_with_guest(&row, detail, "dir");
        let state = StoredState::default();
        let rules = test_rules();
        if let Seen::Known { value, .. } = &mut seen.pve.ha {
            let node = "pve2".into();
            let state = "started".to_owned();
            let service = HaService { node, state, target: None, command: false, maintenance_node: None };
            value.services.insert(GUEST, service);
        }
        if let Seen::Known { value, .. } = &mut seen.pve.ha_rules {
            value.resources.insert(GUEST, HaResource { requested: "started".into(), failback: true });
        }
        let view = DecisionView::new(&state, &seen, &rules);
        guest_migratability(GUEST, &row, &rules.policies[0], &view).expect("all is seen")
    };
    assert_eq!(way_for(GuestDetail::default()), Migratability::Ha);
    let disc = GuestDetail { local_cdrom: Some("local:iso/x.iso".into()), ..GuestDetail::default() };
    assert!(matches!(way_for(disc), Migratability::Stuck(_)));
}

#[test]
fn nodes_that_lack_what_a_guest_needs_are_refused() {
    let closed = |detail: GuestDetail| -> Vec<NodeName> {
        let row = running_vm_on("pve2");
        let mut seen = observed_with_guest(&row, detail.clone(), "zfspool");
        let state = StoredState::default();
        let rules = test_rules();
        change_snapshots(&mut seen, |snapshot| {
            for (name, node) in &mut snapshot.nodes {
                let lun = (name.as_str() != "pve3")
                    .then(|| ("lun".to_owned(), StorageStatus { shared: true, free: None, inactive: false }));
                node.storages.extend(lun);
            }
        });
        let view = DecisionView::new(&state, &seen, &rules);
        let targets = MigrationTargets::for_drain(GUEST, &row, &detail, &"pve2".into(), &view).expect("all is seen");
        targets.refusing_nodes().into_keys().collect()
    };
    let nodes = |names: &[&str]| names.iter().map(|name| NodeName::from(*name)).collect::<Vec<_>>();
    assert_eq!(closed(GuestDetail::default()), nodes(&[]));
    let bridge = GuestDetail { bridges: ["vmbr7".to_owned()].into(), ..GuestDetail::default() };
    assert_eq!(closed(bridge), nodes(&["pve1"]), "of pve4 nothing is seen, and that closes it to nobody");
    let lun = GuestDetail { storages: ["lun".to_owned()].into(), ..GuestDetail::default() };
    assert_eq!(closed(lun), nodes(&["pve3"]), "Proxmox says so of machines alone");
    let unseen = GuestDetail { bridges: ["vnet1".to_owned()].into(), ..GuestDetail::default() };
    assert_eq!(closed(unseen), nodes(&[]));
    let mut machine = GuestDetail::default();
    machine.requirements.machine = Some("pc-q35-11.0+pve1".into());
    assert_eq!(closed(machine), nodes(&["pve1"]));
    assert_eq!(
        closed(detail_with_local_disk(|d| d.replicas = vec![replication_job("pve3", 0)])),
        nodes(&["pve1", "pve4"])
    );
}

#[test]
fn the_failback_checks_changes_made_since_the_drain() {
    let go = |row: Guest, detail: GuestDetail, to: &str| {
        let seen = observed_with_guest(&row, detail.clone(), "zfspool");
        let state = StoredState::default();
        let rules = test_rules();
        let view = DecisionView::new(&state, &seen, &rules);
        failback_method(GUEST, &row, &detail, &to.into(), &"pve2".into(), &view).expect("all is seen")
    };
    let replicated = || detail_with_local_disk(|d| d.replicas = vec![replication_job("pve1", 0)]);
    assert_eq!(go(running_vm_on("pve2"), replicated(), "pve1"), Ok(MoveMethod::ToReplica));
    assert!(go(running_vm_on("pve2"), replicated(), "pve3").is_err());
    let disc = GuestDetail { local_cdrom: Some("local:iso/x.iso".into()), ..GuestDetail::default() };
    assert!(go(running_vm_on("pve2"), disc.clone(), "pve1").is_err());
    let off = Guest { power: PowerState::Stopped, ..running_vm_on("pve2") };
    assert!(go(off.clone(), disc, "pve1").is_err(), "Proxmox refuses it stopped, too");
    assert_eq!(go(off, replicated(), "pve3"), Ok(MoveMethod::Offline));
}

#[test]
fn a_storage_must_allow_the_guests_disks_and_be_able_to_copy_them() {
    let vm = running_vm_on("pve2");
    let container = container_on_pve2();
    let stopped = Guest { power: PowerState::Stopped, ..vm.clone() };
    for (guest, kind, is_shared, content, obstacle) in [
        (&vm, "nfs", true, "images", None),
        (&vm, "nfs", true, "rootdir", Some("does not allow the content images")),
        (&stopped, "nfs", true, "backup", Some("does not allow the content images")),
        (&container, "zfspool", false, "rootdir", None),
        (&container, "zfspool", false, "images", Some("does not allow the content rootdir")),
        (&vm, "plugin", true, "images", None),
        (&vm, "plugin", false, "images", Some("storage of the type plugin")),
    ] {
        let mut detail = if is_shared { GuestDetail::default() } else { detail_with_local_disk(|_| {}) };
        detail.storages.insert("tank".to_owned());
        let mut seen = observed_with_guest(guest, detail, kind);
        let store = StorageDefinition {
            kind: kind.to_owned(),
            shared: is_shared,
            content: [content.to_owned()].into(),
            ..StorageDefinition::default()
        };
        let survey = seen.surveys.get_mut(&guest.node).expect("a survey");
        survey.stores = Seen::known([("tank".to_owned(), store)].into(), secs_after_noon(NOW));
        let state = StoredState::default();
        let rules = test_rules();
        let view = DecisionView::new(&state, &seen, &rules);

        let found = guest_migratability(GUEST, guest, &rules.policies[0], &view).expect("all is seen");
        match (&found, obstacle) {
            (Migratability::Move(_), None) => {}
            (Migratability::Stuck(MigrationObstacle { why, .. }) | Migratability::Stays(why), Some(expected)) => {
                assert!(why.contains(expected), "{why}");
            }
            _ => panic!("{kind} for {content}: {found:?}"),
        }
    }
}
