use pitlane_model::ids::NodeName;
use pitlane_model::observed::{HaResource, HaService, Machine, Observed, Replica, Storage, Store, Survey};
use pitlane_model::seen::Seen;
use pitlane_model::state::State;

use super::*;
use crate::fixture::{NOW, at, change_members, guest, rules, world};

const C: GuestId = GuestId(7);
const DISK: &str = "tank:vm-7-disk-0";

fn local(change: impl FnOnce(&mut GuestDetail)) -> GuestDetail {
    let mut detail =
        GuestDetail { local_disks: [(DISK.to_owned(), 1 << 30)].into(), ..GuestDetail::default() };
    change(&mut detail);
    detail
}

fn job(target: &str, failed: u32) -> Replica {
    Replica {
        job: "7-0".into(),
        guest: C,
        target: Some(target.into()),
        disabled: false,
        synced: Some(at(NOW - 300)),
        failed,
        error: (failed > 0).then(|| "no route to host".to_owned()),
    }
}

/// Guest 7 on `pve2`, whose storage `tank` is of this kind.
fn seen(row: &Guest, detail: GuestDetail, kind: &str) -> Observed {
    let mut seen = world();
    change_members(&mut seen, |opinion| drop(opinion.guests.insert(C, row.clone())));
    seen.pve.guests.insert(C, Seen::known(detail, at(NOW)));
    let store = Store {
        kind: kind.into(),
        shared: false,
        nodes: Default::default(),
        server: None,
        base: None,
        backups: Seen::NotAsked,
        ..Store::default()
    };
    let machine = |bridges: &[&str], revisions: &[&str]| {
        let all = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        let machine = Machine { bridges: all(bridges), revisions: all(revisions), ..Machine::default() };
        Seen::known(machine, at(NOW))
    };
    let survey = Survey {
        asked_at: at(NOW),
        replicas: Seen::NotAsked,
        stores: Seen::known([("tank".to_owned(), store)].into(), at(NOW)),
        machines: [
            ("pve1".into(), machine(&["vmbr0"], &["pc-q35-11.0"])),
            ("pve2".into(), machine(&["vmbr0", "vmbr7"], &["pc-q35-11.0", "pc-q35-11.0+pve1"])),
            ("pve3".into(), machine(&["vmbr0", "vmbr7"], &["pc-q35-11.0", "pc-q35-11.0+pve1"])),
            // The token sees neither.
            ("pve4".into(), machine(&[], &[])),
        ]
        .into(),
    };
    seen.surveys.insert("pve2".into(), survey);
    seen
}

fn found(row: &Guest, detail: GuestDetail, kind: &str, agreed: bool) -> Way {
    let (seen, state, rules) = (seen(row, detail, kind), State::default(), rules());
    let view = View::new(&state, &seen, &rules);
    way(C, row, &rules.policies[0], agreed, &view).expect("all is seen")
}

fn container() -> Guest {
    Guest { kind: GuestKind::Lxc, ..guest("pve2") }
}

#[test]
fn what_runs_moves_as_its_disks_allow() {
    for (row, detail, expected) in [
        (guest("pve2"), GuestDetail::default(), How::Live),
        (guest("pve2"), local(|_| {}), How::LiveWithDisks),
        (guest("pve2"), local(|d| d.replicas = vec![job("pve3", 0)]), How::ToReplica),
        (container(), GuestDetail::default(), How::Restart),
        (container(), local(|_| {}), How::RestartWithDisks),
        (container(), local(|d| d.replicas = vec![job("pve3", 0)]), How::Restart),
        (container(), local(|d| d.replicas = vec![job("pve3", 2)]), How::RestartWithDisks),
    ] {
        assert_eq!(found(&row, detail, "zfspool", true), Way::Move(expected));
    }
}

#[test]
fn each_no_says_what_helps() {
    let snapshots =
        |d: &mut GuestDetail| d.snapshots = [(DISK.to_owned(), ["monday".to_owned()].into())].into();
    let disc = |d: &mut GuestDetail| d.local_cdrom = Some("local:iso/x.iso".into());
    for (row, detail, kind, help) in [
        (guest("pve2"), local(snapshots), "zfspool", "qm delsnapshot 7 monday"),
        (container(), local(snapshots), "lvmthin", "pct delsnapshot 7 monday"),
        (guest("pve2"), local(|d| d.replicas = vec![job("pve3", 2)]), "zfspool", "pvesr delete 7-0"),
        (guest("pve2"), local(disc), "dir", ""),
        (guest("pve2"), local(|d| d.hookscript = Some("local:snippets/x".into())), "dir", "shared storage"),
    ] {
        let Way::Stuck(no) = found(&row, detail, kind, false) else { panic!("it moves: {help}") };
        assert!(no.help.contains(help), "{no:?}");
    }
    let hooked = GuestDetail { hookscript: Some("local:snippets/x".into()), ..GuestDetail::default() };
    assert_eq!(found(&guest("pve2"), hooked, "dir", true), Way::Move(How::Live), "a person has read of it");
    // On ZFS a container's snapshots come along, and a machine's if they are replicated.
    assert_eq!(found(&container(), local(snapshots), "zfspool", true), Way::Move(How::RestartWithDisks));
    let replicated = local(|d| {
        snapshots(d);
        d.replicas = vec![job("pve3", 0)];
    });
    assert_eq!(found(&guest("pve2"), replicated, "zfspool", true), Way::Move(How::ToReplica));
}

#[test]
fn what_is_off_stays_with_what_it_needs() {
    let off = Guest { power: Power::Stopped, ..guest("pve2") };
    assert_eq!(found(&off, GuestDetail::default(), "dir", false), Way::Move(How::Offline));
    let hibernated = Guest { lock: Some(HIBERNATED.into()), ..off.clone() };
    assert_eq!(found(&hibernated, GuestDetail::default(), "dir", false), Way::Stays("hibernated".into()));
    for detail in [
        local(|_| {}),
        GuestDetail { local_cdrom: Some("local:iso/x.iso".into()), ..GuestDetail::default() },
        GuestDetail { hookscript: Some("local:snippets/x".into()), ..GuestDetail::default() },
    ] {
        assert!(matches!(found(&off, detail, "dir", false), Way::Stays(_)));
    }
}

#[test]
fn has_guests_are_asked_about_in_the_same_way() {
    let row = Guest { ha: true, ..container() };
    let way_for = |detail: GuestDetail, agreed| {
        let (mut seen, state, rules) = (seen(&row, detail, "dir"), State::default(), rules());
        if let Seen::Known { value, .. } = &mut seen.pve.ha {
            let (node, state) = ("pve2".into(), "started".to_owned());
            let service = HaService { node, state, target: None, command: false, maintenance_node: None };
            value.services.insert(C, service);
        }
        if let Seen::Known { value, .. } = &mut seen.pve.ha_rules {
            value.resources.insert(C, HaResource { requested: "started".into(), failback: true });
        }
        let view = View::new(&state, &seen, &rules);
        way(C, &row, &rules.policies[0], agreed, &view).expect("all is seen")
    };
    assert_eq!(way_for(GuestDetail::default(), true), Way::Ha);
    assert!(
        matches!(way_for(GuestDetail::default(), false), Way::Stuck(_)),
        "it restarts, and nobody agreed"
    );
    let disc = GuestDetail { local_cdrom: Some("local:iso/x.iso".into()), ..GuestDetail::default() };
    assert!(matches!(way_for(disc, true), Way::Stuck(_)));
}

#[test]
fn nodes_without_what_a_guest_needs_take_it_not() {
    let closed = |detail: GuestDetail| -> Vec<NodeName> {
        let row = guest("pve2");
        let (mut seen, state, rules) = (seen(&row, detail.clone(), "zfspool"), State::default(), rules());
        change_members(&mut seen, |opinion| {
            for (name, node) in &mut opinion.nodes {
                let lun = (name.as_str() != "pve3")
                    .then(|| ("lun".to_owned(), Storage { shared: true, free: None, inactive: false }));
                node.storages.extend(lun);
            }
        });
        let view = View::new(&state, &seen, &rules);
        let targets = Targets::of_drain(C, &row, &detail, &"pve2".into(), &view).expect("all is seen");
        targets.refused().into_keys().collect()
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
    assert_eq!(closed(local(|d| d.replicas = vec![job("pve3", 0)])), nodes(&["pve1", "pve4"]));
}

#[test]
fn the_way_home_minds_what_came_since() {
    let go = |row: Guest, detail: GuestDetail, to: &str| {
        let (seen, state, rules) = (seen(&row, detail.clone(), "zfspool"), State::default(), rules());
        let view = View::new(&state, &seen, &rules);
        home(C, &row, &detail, &to.into(), &"pve2".into(), &view).expect("all is seen")
    };
    let replicated = || local(|d| d.replicas = vec![job("pve1", 0)]);
    assert_eq!(go(guest("pve2"), replicated(), "pve1"), Ok(How::ToReplica));
    assert!(go(guest("pve2"), replicated(), "pve3").is_err());
    let disc = GuestDetail { local_cdrom: Some("local:iso/x.iso".into()), ..GuestDetail::default() };
    assert!(go(guest("pve2"), disc.clone(), "pve1").is_err());
    let off = Guest { power: Power::Stopped, ..guest("pve2") };
    assert!(go(off.clone(), disc, "pve1").is_err(), "Proxmox refuses it stopped, too");
    assert_eq!(go(off, replicated(), "pve3"), Ok(How::Offline));
}
