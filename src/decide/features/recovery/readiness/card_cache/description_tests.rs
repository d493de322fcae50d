//! Which backups are read, when a failed read is repeated, and what the card says meanwhile.

use std::time::Duration;

use pitlane_model::api::recovery::RecoveryQuery;
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{DriveSetting, GuestSetup};
use pitlane_model::recovery::{BackupDescription, CardColour, FindingKind, GuestRestore, Outage};
use pitlane_model::seen::PortError;

use super::tests::{TestCluster, backed_up_guest, node_name};
use crate::features::recovery::build_recovery_view;
use crate::features::recovery::plan::{DescriptionReadPlan, plan_description_reads, record_description};
use crate::fixture::{NOW, secs_after_noon};

fn cluster_with_unread_backups(guests: u32) -> TestCluster {
    let mut cluster = TestCluster::new(3, 64, 1000);
    for id in 1..=guests {
        let mut guest = backed_up_guest(id, &node_name(id), "ceph");
        guest.descriptions.clear();
        cluster.add_guest(guest);
    }
    cluster
}

fn plan_reads(cluster: &mut TestCluster) -> DescriptionReadPlan {
    plan_description_reads(&mut cluster.catalog, &cluster.state, &cluster.seen, &cluster.rules)
}

fn read_next_backup(cluster: &mut TestCluster) {
    let read = plan_reads(cluster).reads.remove(0);
    let guest = &cluster.catalog.guests[&read.guest];
    let description = BackupDescription { name: guest.name.clone(), memory: guest.memory, setup: guest.setup.clone() };
    record_description(&mut cluster.catalog, &read, Ok(description), cluster.seen.at);
}

#[test]
fn a_card_is_a_guess_until_its_backup_has_been_read_once() {
    let mut cluster = cluster_with_unread_backups(1);
    assert_eq!(cluster.update_cache_and_assert_correct("unread")[0].kinds, [FindingKind::BackupContentGuessed]);
    read_next_backup(&mut cluster);
    assert_eq!(cluster.update_cache_and_assert_correct("read")[0].colour, CardColour::Green);
    assert_eq!(plan_reads(&mut cluster).next_due_in, None);
}

#[test]
fn the_description_of_a_new_backup_replaces_the_old_one() {
    let mut cluster = cluster_with_unread_backups(1);
    read_next_backup(&mut cluster);
    let guest = cluster.catalog.guests.get_mut(&GuestId(1)).expect("added");
    let mut newer = guest.backups[0].clone();
    newer.backup.at = secs_after_noon(NOW - 60);
    newer.backup.volume = "pbs:backup/vm/1/newer".to_owned();
    guest.backups.push(newer);
    read_next_backup(&mut cluster);
    assert_eq!(Vec::from_iter(cluster.catalog.guests[&GuestId(1)].descriptions.keys()), ["pbs:backup/vm/1/newer"]);
}

#[test]
fn a_guest_that_is_down_goes_first() {
    let mut cluster = cluster_with_unread_backups(2);
    let lines = vec![GuestRestore::new(cluster.catalog.guests[&GuestId(2)].clone())];
    cluster.state.outages.push(Outage { lines, ..Outage::new(node_name(2), cluster.seen.at) });
    assert_eq!(plan_reads(&mut cluster).reads[0].guest, GuestId(2));
}

#[test]
fn a_broken_backup_delays_only_itself_and_a_missing_script_delays_all() {
    let missing = PortError::NotConfigured("no script".to_owned());
    let broken = PortError::Refused("wrong signature".to_owned());
    for (errors, due, delay_secs) in [(vec![missing.clone(), broken], 1, 0), (vec![missing], 0, 240)] {
        let mut cluster = cluster_with_unread_backups(2);
        let read = plan_reads(&mut cluster).reads.remove(0);
        for _ in 0..3 {
            record_description(&mut cluster.catalog, &read, Err(errors.clone()), cluster.seen.at);
        }
        let plan = plan_reads(&mut cluster);
        assert_eq!((plan.reads.len(), plan.next_due_in), (due, Some(Duration::from_secs(delay_secs))));
    }
}

#[test]
fn a_restore_must_leave_the_reserve_free() {
    for (free_gib, is_red) in [(13, true), (14, false)] {
        let mut cluster = TestCluster::new(3, 64, free_gib);
        cluster.add_guest(backed_up_guest(1, &node_name(1), "tank"));
        let card = cluster.update_cache_and_assert_correct("a disk of 10 GiB").remove(0);
        assert_eq!(card.colour == CardColour::Red, is_red, "{card:?}");
    }
}

fn find_colour_with_backup(change: impl FnOnce(&mut GuestSetup)) -> CardColour {
    let mut cluster = TestCluster::new(3, 64, 1000);
    let mut guest = backed_up_guest(1, &node_name(1), "tank");
    change(&mut guest.descriptions.values_mut().next().expect("a description").setup);
    cluster.add_guest(guest);
    cluster.update_cache_and_assert_correct("a changed backup")[0].colour
}

#[test]
fn the_processors_of_the_backup_must_fit_a_node() {
    assert_eq!(find_colour_with_backup(|setup| setup.requirements.vcpus = Some(32)), CardColour::Green);
    assert_ne!(find_colour_with_backup(|setup| setup.requirements.vcpus = Some(33)), CardColour::Green);
}

#[test]
fn a_bridge_that_only_the_backup_has_is_a_doubt() {
    let colour = find_colour_with_backup(|setup| {
        setup.network.insert("net0".to_owned(), "bridge=vmbr9".to_owned());
    });
    assert_eq!(colour, CardColour::Yellow);
}

#[test]
fn a_guest_with_a_device_gets_a_manual_test_on_request_if_its_backup_fits() {
    for (is_requested, memory_gib, is_planned) in [(true, 2_u64, true), (false, 2, false), (true, 200, false)] {
        let mut cluster = cluster_with_unread_backups(1);
        let guest = cluster.catalog.guests.get_mut(&GuestId(1)).expect("added");
        guest.setup.devices.insert("hostpci0".to_owned());
        guest.memory = memory_gib << 30;
        read_next_backup(&mut cluster);
        let query = RecoveryQuery { node: None, trial: is_requested.then_some(GuestId(1)) };
        let view = build_recovery_view(&query, &cluster.catalog, &cluster.state, &cluster.seen, &cluster.rules);
        assert_eq!(view.trial.is_some(), is_planned, "requested: {is_requested}, {memory_gib} GiB");
    }
}

/// `change` gets the guest's setup and that of its backup.
fn find_first_remedy(change: impl FnOnce(&mut GuestSetup, &mut GuestSetup)) -> String {
    let mut cluster = TestCluster::new(3, 64, 1000);
    let mut guest = backed_up_guest(1, &node_name(1), "tank");
    change(&mut guest.setup, &mut guest.descriptions.values_mut().next().expect("a description").setup);
    cluster.add_guest(guest);
    let query = RecoveryQuery { node: None, trial: None };
    let view = build_recovery_view(&query, &cluster.catalog, &cluster.state, &cluster.seen, &cluster.rules);
    view.cards[0].findings[0].remedy.to_string()
}

#[test]
fn a_new_backup_is_advised_only_where_it_helps() {
    let fewer_processors = find_first_remedy(|_, backup| backup.requirements.vcpus = Some(64));
    assert!(fewer_processors.starts_with("back it up now, because"), "{fewer_processors}");
    let shared_disk = find_first_remedy(|guest, backup| {
        guest.add_shared_path("scsi1", &DriveSetting::parse("/dev/mapper/lun,shared=1"));
        backup.add_disk("scsi1", &DriveSetting::parse("tank:data"));
    });
    assert!(shared_disk.starts_with("back it up now, because"), "{shared_disk}");
    let unused_efi_disk = find_first_remedy(|guest, backup| {
        guest.add_disk("efidisk0", &DriveSetting::parse("tank:efi"));
        backup.add_disk("efidisk0", &DriveSetting::parse("tank:efi,backup=0"));
    });
    assert!(unused_efi_disk.starts_with("remove that disk"), "{unused_efi_disk}");
}

#[test]
fn backups_are_read_node_by_node_so_that_few_cards_are_made_again() {
    let mut cluster = TestCluster::new(3, 64, 1000);
    for id in 0..6 {
        let mut guest = backed_up_guest(100 + id, &node_name(id % 3 + 1), "ceph");
        guest.descriptions.clear();
        cluster.add_guest(guest);
    }
    let order: Vec<u32> = plan_reads(&mut cluster).reads.iter().map(|read| read.guest.0).collect();
    assert_eq!(order, [100, 103, 101, 104, 102, 105]);
}
