//! Which copy is restored if a sync job has put a guest's backup on a second server.

use pitlane_model::api::recovery::{GuestCard, RecoveryQuery};
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{BackupJob, JobGuests, ScheduledBackupJob, StorageDefinition};
use pitlane_model::recovery::{
    BackupCopy, BackupDescription, CardColour, FindingKind, GuestRecoveryInfo, RestoreMethod,
};
use pitlane_model::rules::recovery::DeclaredRate;
use pitlane_model::seen::PortError;

use super::tests::{TestCluster, backed_up_guest, node_name};
use crate::features::recovery::build_recovery_view;
use crate::features::recovery::plan::{
    RecoveryCapacity, RecoveryFacts, hypothetical_outage, improve_waiting_plans, plan_description_reads,
    record_description, retry_failed_descriptions,
};
use crate::fixture::{NOW, secs_after_noon};
use crate::view::DecisionView;

const GUEST: GuestId = GuestId(1);
const NOT_OWNER: &str = "proxmox-backup-client failed: Error: backup owner check failed!";

/// The backup is on `pbs` and on `offsite`, where it is verified and comes first in the list. No job is known.
fn cluster_with_synced_backup() -> TestCluster {
    let mut cluster = TestCluster::new(3, 64, 1000);
    let stores = &mut cluster.catalog.cluster.stores;
    stores.insert("offsite".to_owned(), stores["pbs"].clone());
    for node in cluster.snapshot_mut().nodes.values_mut() {
        node.storages.insert("offsite".to_owned(), node.storages["pbs"]);
    }

    let mut guest = backed_up_guest(GUEST.0, &node_name(1), "tank");
    let mut synced = BackupCopy { store: "offsite".to_owned(), ..guest.backups[0].clone() };
    synced.backup.volume = "offsite:backup/vm/1/last".to_owned();
    synced.backup.verified = Some(true);
    guest.backups.insert(0, synced);
    guest.descriptions.clear();
    cluster.add_guest(guest);
    cluster
}

fn guest_mut(cluster: &mut TestCluster) -> &mut GuestRecoveryInfo {
    cluster.catalog.guests.get_mut(&GUEST).expect("added")
}

fn store_mut<'a>(cluster: &'a mut TestCluster, name: &str) -> &'a mut StorageDefinition {
    cluster.catalog.cluster.stores.get_mut(name).expect("a storage")
}

fn add_job(cluster: &mut TestCluster, store: &str, guest: GuestId) {
    let guests = JobGuests::Listed([guest].into());
    let job = BackupJob { id: store.to_owned(), enabled: true, storage: Some(store.to_owned()), node: None, guests };
    store_mut(cluster, store).backup_jobs =
        Some(vec![ScheduledBackupJob { job, schedule: "01:00".to_owned(), zone: None }]);
}

/// Makes the reads that are due. Those on `offsite` fail with `error`, if there is one.
fn read_backups(cluster: &mut TestCluster, error: Option<&str>) {
    while let Some(read) =
        plan_description_reads(&mut cluster.catalog, &cluster.state, &cluster.seen, &cluster.rules).reads.pop()
    {
        let guest = &cluster.catalog.guests[&GUEST];
        let answer = match error.filter(|_| read.store == "offsite") {
            Some(error) => Err(vec![PortError::Refused(error.to_owned())]),
            None => {
                Ok(BackupDescription { name: guest.name.clone(), memory: guest.memory, setup: guest.setup.clone() })
            }
        };
        record_description(&mut cluster.catalog, &read, answer, cluster.seen.at);
        cluster.update_cache_and_assert_correct("after a read");
    }
}

fn build_card(cluster: &TestCluster) -> GuestCard {
    let query = RecoveryQuery { node: None, trial: None };
    build_recovery_view(&query, &cluster.catalog, &cluster.state, &cluster.seen, &cluster.rules).cards.remove(0)
}

fn planned_storage(cluster: &TestCluster) -> String {
    let RestoreMethod::Restore { from, .. } = build_card(cluster).way_back.way else { panic!("no restore") };
    from
}

#[test]
fn of_two_equal_copies_the_faster_one_is_used_or_else_the_one_that_the_guests_job_wrote() {
    let other = GuestId(2);
    for (jobs, offsite_mib, expected) in [
        (&[("pbs", GUEST)][..], None, "pbs"),
        (&[("pbs", GUEST), ("offsite", other)], None, "pbs"),
        (&[("offsite", GUEST)], None, "offsite"),
        (&[], Some(10), "pbs"),
        (&[("offsite", GUEST)], Some(10), "pbs"),
        (&[("pbs", GUEST)], Some(900), "offsite"),
    ] {
        let mut cluster = cluster_with_synced_backup();
        jobs.iter().for_each(|(store, guest)| add_job(&mut cluster, store, *guest));
        let rate = offsite_mib.map(|mib: u64| DeclaredRate { from: "offsite".to_owned(), to: None, rate: mib << 20 });
        cluster.rules.recovery.rates.extend(rate);
        assert_eq!(planned_storage(&cluster), expected, "{jobs:?} {offsite_mib:?}");
    }
}

#[test]
fn the_far_copy_is_used_if_the_near_one_is_in_doubt() {
    let changes: [fn(&mut TestCluster); 4] = [
        |cluster| guest_mut(cluster).backups[1].may_share_damage = true,
        |cluster| store_mut(cluster, "pbs").backups = PortError::Unreachable("no route".to_owned()).into(),
        |cluster| store_mut(cluster, "pbs").nodes = [node_name(1)].into(),
        |cluster| guest_mut(cluster).backups[1].backup.verified = Some(false),
    ];
    for (index, change) in changes.into_iter().enumerate() {
        let mut cluster = cluster_with_synced_backup();
        add_job(&mut cluster, "pbs", GUEST);
        change(&mut cluster);
        assert_eq!(planned_storage(&cluster), "offsite", "change {index}");
    }
}

#[test]
fn a_copy_that_could_not_be_read_gives_way_to_an_equal_one_and_is_tried_again() {
    for error in [NOT_OWNER, "something else"] {
        let mut cluster = cluster_with_synced_backup();
        read_backups(&mut cluster, Some(error));
        assert_eq!(planned_storage(&cluster), "pbs", "{error}");
        assert_eq!(build_card(&cluster).colour, CardColour::Green, "{error}");

        retry_failed_descriptions(&mut cluster.catalog);
        read_backups(&mut cluster, None);
        assert_eq!(planned_storage(&cluster), "offsite", "{error}");
    }
}

#[test]
fn an_older_backup_is_used_only_if_the_nodes_are_denied_the_newer_one() {
    for (error, expected) in
        [(NOT_OWNER, "pbs"), ("Error: no permissions on /datastore/copy", "pbs"), ("something else", "offsite")]
    {
        let mut cluster = cluster_with_synced_backup();
        guest_mut(&mut cluster).backups[1].backup.at = secs_after_noon(NOW - 7200);
        read_backups(&mut cluster, Some(error));
        assert_eq!(planned_storage(&cluster), expected, "{error}");
    }
}

#[test]
fn a_backup_that_the_nodes_are_denied_is_the_last_resort_and_makes_the_card_red() {
    let mut cluster = cluster_with_synced_backup();
    guest_mut(&mut cluster).backups.truncate(1);
    read_backups(&mut cluster, Some(NOT_OWNER));
    assert_eq!(planned_storage(&cluster), "offsite");
    assert_eq!(build_card(&cluster).findings[0].kind, FindingKind::BackupUnreadable);
}

#[test]
fn an_outage_gives_up_a_planned_backup_that_turns_out_to_be_denied() {
    let mut cluster = cluster_with_synced_backup();
    let view = DecisionView::new(&cluster.state, &cluster.seen, &cluster.rules);
    let facts = RecoveryFacts::new(&cluster.catalog, &view);
    let mut outages = [hypothetical_outage(&node_name(1), &RecoveryCapacity::new(&facts), &facts)];
    assert_eq!(outages[0].lines[0].restore_plan.attempt_id(), Some("offsite:backup/vm/1/last"));

    read_backups(&mut cluster, Some(NOT_OWNER));
    let view = DecisionView::new(&cluster.state, &cluster.seen, &cluster.rules);
    improve_waiting_plans(&mut outages, &RecoveryFacts::new(&cluster.catalog, &view));
    assert_eq!(outages[0].lines[0].restore_plan.attempt_id(), Some("pbs:backup/vm/1/last"));
}
