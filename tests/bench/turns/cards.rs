//! Measures an update of the recovery catalog: with all cards made, and after one guest changed.

use std::collections::BTreeSet;
use std::sync::Arc;

use pitlane::adapters::store::SqlStore;
use pitlane::decide::recovery::{
    CardCache, CatalogReadings, RiskNotices, decide_catalog_update, merge_catalog_readings, plan_description_reads,
};
use pitlane::model::ids::GuestId;
use pitlane::model::observation::Observed;
use pitlane::model::observed::{
    BackupJob, ClusterSnapshot, Guest, GuestBackup, GuestDisk, GuestKind, HaRules, JobGuests, StorageDefinition,
};
use pitlane::model::record::Record as _;
use pitlane::model::recovery::{BackupCopy, BackupDescription, CardCounts, GuestRecoveryInfo, RecoveryCatalog};
use pitlane::model::rules::Rules;
use pitlane::model::seen::Seen;
use pitlane::model::state::{StoredState, TurnDecision};
use pitlane::model::time::Time;
use pitlane::ports::RecordPort;
use pitlane::reconcile::load_recovery_catalog;

use super::bodies::GeneratedCluster;
use super::cost::UsageSnapshot;
use super::fleet::{SteppedClock, build_reconciler};
use crate::rules::bench_rules;
use crate::{median, to_millis};

const REPETITIONS: usize = 5;
const DAY_SECS: i64 = 24 * 3600;

pub async fn measure_cards(nodes: u32, guests: u32) {
    let clock = SteppedClock::new();
    let reconciler = build_reconciler(GeneratedCluster { number: 0, nodes, guests }, &clock, &Arc::default(), None);
    reconciler.run_turn().await.expect("a turn");
    let seen = reconciler.subscribe_snapshots().borrow().observed.clone();
    let catalog = generate_catalog(seen.pve.first.last_value().expect("the cluster is seen"), seen.at);
    let store = SqlStore::in_memory(clock);
    let records = catalog.guests.values().map(|guest| guest.to_write()).chain([catalog.cluster.to_write()]);
    store.write_records(records.collect()).await.expect("the catalog is stored");

    let mut rules = bench_rules();
    rules.limits.recovery.restore_rate = Some(200 << 20);
    let mut loads = Vec::new();
    let mut all_cards = Vec::new();
    let mut one_guest = Vec::new();
    for repetition in 0..REPETITIONS {
        let began = UsageSnapshot::now();
        let catalog = load_recovery_catalog(&store).await.expect("the catalog");
        loads.push(began.cpu_since());

        let mut cache = CardCache::default();
        let began = UsageSnapshot::now();
        let decision = update_catalog(&catalog, CatalogReadings::default(), &seen, &rules, &mut cache);
        all_cards.push(began.cpu_since());
        let first_work = cache.work_done_in_last_update();

        let (changed, readings) = double_first_guests_memory(&seen, &catalog);
        let began = UsageSnapshot::now();
        update_catalog(&catalog, readings, &changed, &rules, &mut cache);
        one_guest.push(began.cpu_since());
        if repetition == 0 {
            let counts = decision.records.iter().find(|record| record.kind == CardCounts::KIND);
            println!("{}", counts.and_then(|record| record.doc.as_ref()).expect("the cards are counted"));
            println!("all cards: {first_work:?}; one guest changed: {:?}", cache.work_done_in_last_update());
        }
    }
    for (what, times) in [("loading the catalog", loads), ("all cards", all_cards), ("one guest changed", one_guest)] {
        println!("{what:<22} cpu {:.1} ms (median of {REPETITIONS})", to_millis(median(times.into_iter())));
    }
}

fn update_catalog(
    old: &RecoveryCatalog,
    readings: CatalogReadings,
    seen: &Observed,
    rules: &Rules,
    cache: &mut CardCache,
) -> TurnDecision {
    let state = StoredState::default();
    let mut new = merge_catalog_readings(old, readings, &state, seen, rules, cache).expect("the guests are visible");
    assert!(plan_description_reads(&mut new, &state, seen, rules).reads.is_empty(), "no backup is read twice");
    decide_catalog_update(old, new, &state, seen, rules, cache, RiskNotices::Send)
}

/// Returns the observation and the readings after the change.
fn double_first_guests_memory(seen: &Observed, catalog: &RecoveryCatalog) -> (Observed, CatalogReadings) {
    let mut seen = seen.clone();
    let mut readings = CatalogReadings::default();
    let Seen::Known { value: cluster, .. } = &mut seen.pve.first else { panic!("the cluster is seen") };
    let (id, row) = cluster.guests.iter_mut().next().expect("a guest");
    row.memory *= 2;
    readings.configs.insert(*id, catalog.guests[id].setup.clone());
    (seen, readings)
}

fn generate_catalog(cluster: &ClusterSnapshot, now: Time) -> RecoveryCatalog {
    let guests = cluster.guests.iter().map(|(id, row)| (*id, generate_guest(*id, row, now))).collect();
    let mut catalog = RecoveryCatalog { guests, ..RecoveryCatalog::default() };
    let setup = &mut catalog.cluster;
    for (name, kind, shared) in [("local-lvm", "lvmthin", false), ("ceph-vm", "rbd", true)] {
        let kind = kind.to_owned();
        let content = ["images", "rootdir"].map(String::from).into();
        setup
            .stores
            .insert(name.to_owned(), StorageDefinition { kind, shared, content, ..StorageDefinition::default() });
    }
    let backups = Seen::known(Vec::new(), now);
    setup.stores.insert("backup".to_owned(), StorageDefinition { shared: true, backups, ..Default::default() });
    let storage = Some("backup".to_owned());
    let guests = JobGuests::AllBut(BTreeSet::new());
    setup.jobs = Some(vec![BackupJob { id: "nightly".to_owned(), enabled: true, storage, node: None, guests }]);
    setup.privileges.granted.insert("/".to_owned(), ["Datastore.Audit", "Datastore.Allocate"].map(String::from).into());
    setup.ha_rules = Some(HaRules::default());
    setup.read_at = Some(now);
    catalog
}

/// A guest with three daily backups. Every third guest outside HA has a local disk, and so needs a restore.
fn generate_guest(id: GuestId, row: &Guest, now: Time) -> GuestRecoveryInfo {
    let mut guest = GuestRecoveryInfo::from_listed_guest(id, row);
    let storage = if !row.ha && id.0.is_multiple_of(3) { "local-lvm" } else { "ceph-vm" };
    let volume = format!("{storage}:vm-{id}-disk-0");
    let bytes = 32 << 30;
    guest.setup.disks.push(GuestDisk { key: "scsi0".to_owned(), volume, bytes, backed_up: true, replicated: true });
    guest.setup.network.insert("net0".to_owned(), "virtio=BC:24:11:00:00:01,bridge=vmbr0".to_owned());
    for days in 0..3 {
        let at = Time::from_second(now.as_second() - 3600 - days * DAY_SECS).expect("a near instant");
        let volume = format!("backup:backup/{}/{id}/{at}", if row.kind == GuestKind::Lxc { "ct" } else { "vm" });
        let backup = GuestBackup {
            guest: id,
            at,
            bytes,
            verified: Some(true),
            verified_at: None,
            volume,
            key: None,
            notes: None,
        };
        guest.backups.push(BackupCopy { store: "backup".to_owned(), backup, may_share_damage: false });
    }
    let description = BackupDescription { name: guest.name.clone(), memory: guest.memory, setup: guest.setup.clone() };
    guest.descriptions.insert(guest.backups[0].backup.volume.clone(), description);
    guest
}
