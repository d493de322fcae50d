//! Tests that the card cache avoids recomputing cards, and that its cards equal those made from scratch.

use std::collections::BTreeSet;

use pitlane_model::observation::Observed;
use pitlane_model::observed::{
    AffinityKind, BackupJob, ClusterSnapshot, CorosyncVotes, GuestDisk, HaRules, HaScheduler, JobGuests, NodeCapacity,
    NodeStatus, ReplicationJob, ResourceAffinity, ResourceMapping, StorageDefinition, StorageStatus,
};
use pitlane_model::recovery::{
    BackupCopy, BackupDescription, FindingKind, GuestRecoveryInfo, RecoveryCatalog, RestoreTest,
};
use pitlane_model::rules::Rules;
use pitlane_model::rules::recovery::DeclaredRate;
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;
use pitlane_model::time::Period;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::*;
use crate::features::recovery::readiness::guest_cards;
use crate::fixture::{NOW, observed_cluster, running_vm_on, secs_after_noon, test_rules, unverified_backup};
use crate::view::DecisionView;

const GIB: u64 = 1 << 30;
/// The storages for disks, and whether each is shared.
const DISK_STORAGES: [(&str, bool); 3] = [("ceph", true), ("tank", false), ("slow", false)];

pub(super) struct TestCluster {
    pub(super) catalog: RecoveryCatalog,
    pub(super) seen: Observed,
    pub(super) state: StoredState,
    pub(super) rules: Rules,
    cache: CardCache,
}

pub(super) fn node_name(number: u32) -> NodeName {
    format!("pve{number}").into()
}

fn disk_on(storage: &str, key: &str, gib: u64) -> GuestDisk {
    let volume = format!("{storage}:{key}");
    GuestDisk { key: key.to_owned(), volume, bytes: gib * GIB, backed_up: true, replicated: true }
}

/// A running guest with one disk and a recent backup.
pub(super) fn backed_up_guest(id: u32, node: &NodeName, storage: &str) -> GuestRecoveryInfo {
    let mut guest = GuestRecoveryInfo::from_listed_guest(GuestId(id), &running_vm_on(node.as_str()));
    guest.setup.disks.push(disk_on(storage, "scsi0", 10));
    let volume = format!("pbs:backup/vm/{id}/last");
    guest.descriptions.insert(
        volume.clone(),
        BackupDescription { name: guest.name.clone(), memory: guest.memory, setup: guest.setup.clone() },
    );
    let backup = unverified_backup(guest.guest, NOW - 3600, volume);
    guest.backups.push(BackupCopy { store: "pbs".to_owned(), backup, may_share_damage: false });
    guest
}

impl TestCluster {
    /// Identical nodes without guests, and a backup job for all guests.
    pub(super) fn new(node_count: u32, memory_gib: u64, storage_gib: u64) -> Self {
        let mut catalog = RecoveryCatalog::default();
        let now = secs_after_noon(NOW);
        let capacity = NodeCapacity { cores: 32, memory: memory_gib * GIB, memory_used: 0, cpu_used: 0, uptime: NOW };
        let mut row = NodeStatus {
            online: true,
            address: None,
            capacity: Some(capacity),
            architecture: None,
            storages: BTreeMap::new(),
        };
        let setup = &mut catalog.cluster;
        for (name, shared) in DISK_STORAGES.into_iter().chain([("pbs", true)]) {
            let (content, backups) =
                if name == "pbs" { ("backup", Seen::known(Vec::new(), now)) } else { ("images", Seen::NotAsked) };
            let content = [content.to_owned()].into();
            setup.stores.insert(name.to_owned(), StorageDefinition { shared, content, backups, ..Default::default() });
            let status = StorageStatus { shared, free: Some(storage_gib * GIB), inactive: false };
            row.storages.insert(name.to_owned(), status);
        }
        let storage = Some("pbs".to_owned());
        let guests = JobGuests::AllBut(BTreeSet::new());
        setup.jobs = Some(vec![BackupJob { id: "all".to_owned(), enabled: true, storage, node: None, guests }]);
        setup
            .privileges
            .granted
            .insert("/".to_owned(), ["Datastore.Audit", "Datastore.Allocate"].map(From::from).into());
        setup.read_at = Some(now);
        // With these votes of a quorum device, no node is needed for quorum.
        setup.votes = Some(CorosyncVotes { nodes: BTreeMap::new(), qdevice: 1000, ..CorosyncVotes::default() });
        let mut rules = test_rules();
        rules.recovery.served_outside.insert("ceph".to_owned());
        let rate_to = |to: &str, rate| DeclaredRate { from: "pbs".to_owned(), to: Some(to.to_owned()), rate };
        rules.recovery.rates = vec![rate_to("tank", 200 << 20), rate_to("slow", 20 << 20)];
        let seen = observed_cluster();
        let state = StoredState::default();
        let cache = CardCache::default();
        let mut cluster = Self { catalog, seen, state, rules, cache };
        cluster.snapshot_mut().nodes = (1..=node_count).map(|number| (node_name(number), row.clone())).collect();
        cluster
    }

    /// Ten guests on each node: some restarted by HA, some moved, and some restored.
    fn with_spare_capacity(node_count: u32) -> Self {
        let mut cluster = Self::new(node_count, 256, 1000);
        for id in 0..node_count * 10 {
            let guest = backed_up_guest(id, &node_name(id / 10 + 1), if id % 3 == 0 { "tank" } else { "ceph" });
            cluster.add_guest(GuestRecoveryInfo { ha: id % 3 == 1, ..guest });
        }
        cluster
    }

    pub(super) fn add_guest(&mut self, guest: GuestRecoveryInfo) {
        self.catalog.guests.insert(guest.guest, guest);
    }

    pub(super) fn snapshot_mut(&mut self) -> &mut ClusterSnapshot {
        let Seen::Known { value, .. } = &mut self.seen.pve.first else { panic!("the cluster is observed") };
        value
    }

    fn node_mut(&mut self, node: &NodeName) -> &mut NodeStatus {
        self.snapshot_mut().nodes.get_mut(node).expect("a node")
    }

    /// Updates the cache, and asserts that its cards equal those made from scratch.
    pub(super) fn update_cache_and_assert_correct(&mut self, failure_message: &str) -> Vec<CardSummary> {
        let view = DecisionView::new(&self.state, &self.seen, &self.rules);
        let facts = RecoveryFacts::new(&self.catalog, &view);
        let mut cached = self.cache.update_summaries(&facts);
        let mut fresh: Vec<_> = guest_cards(None, &facts).into_iter().map(CardSummary::from).collect();
        cached.sort_by_key(|card| card.guest);
        fresh.sort_by_key(|card| card.guest);
        assert_eq!(cached, fresh, "{failure_message}");
        cached
    }

    fn count_cards_made_and_guests_replanned(&mut self) -> (usize, usize) {
        self.update_cache_and_assert_correct("");
        (self.cache.work_done_in_last_update().cards_made, self.cache.work_done_in_last_update().guests_replanned)
    }
}

#[test]
fn a_changed_guest_costs_the_cards_of_its_node_in_a_cluster_of_any_size() {
    for node_count in [4, 20] {
        let mut cluster = TestCluster::with_spare_capacity(node_count);
        assert_eq!(cluster.count_cards_made_and_guests_replanned(), (node_count as usize * 10, 0), "at first");
        cluster.node_mut(&node_name(2)).capacity.as_mut().expect("reported").memory_used = 20 * GIB;
        assert_eq!(cluster.count_cards_made_and_guests_replanned(), (0, 0), "only the usage changed");
        cluster.add_guest(GuestRecoveryInfo { memory: 16 * GIB, ..backed_up_guest(900, &node_name(1), "tank") });
        assert_eq!(cluster.count_cards_made_and_guests_replanned(), (11, 0), "created");
        cluster.add_guest(backed_up_guest(900, &node_name(2), "tank"));
        assert_eq!(cluster.count_cards_made_and_guests_replanned(), (21, 0), "migrated");
        cluster.catalog.guests.remove(&GuestId(900));
        assert_eq!(cluster.count_cards_made_and_guests_replanned(), (10, 0), "destroyed");
        cluster.catalog.cluster.read_at = Some(secs_after_noon(NOW + 900));
        assert_eq!(
            cluster.count_cards_made_and_guests_replanned(),
            (node_count as usize * 10, 0),
            "the backups were read again"
        );
    }
}

#[test]
fn a_guest_that_takes_the_last_room_turns_a_card_of_another_node_red_at_once() {
    let mut cluster = TestCluster::new(2, 64, 1000);
    cluster.add_guest(GuestRecoveryInfo { memory: 32 * GIB, ..backed_up_guest(1, &node_name(1), "ceph") });
    assert_eq!(cluster.update_cache_and_assert_correct("with room")[0].colour, CardColour::Green);
    cluster.add_guest(GuestRecoveryInfo { memory: 48 * GIB, ..backed_up_guest(2, &node_name(2), "ceph") });
    assert_eq!(
        cluster.update_cache_and_assert_correct("without room")[0].red_findings[0].kind,
        FindingKind::CannotStart
    );
}

#[test]
fn the_listed_size_counts_for_a_backup_that_has_not_been_read() {
    let mut cluster = TestCluster::new(2, 64, 100);
    let mut guest = backed_up_guest(1, &node_name(1), "tank");
    guest.descriptions.clear();
    for (listed_gib, fits) in [(90, true), (110, false)] {
        guest.backups[0].backup.bytes = listed_gib * GIB;
        cluster.add_guest(guest.clone());
        let cards = cluster.update_cache_and_assert_correct("");
        assert_eq!(cards[0].kinds.contains(&FindingKind::NoWayBack), !fits, "{listed_gib} GiB");
    }
}

fn random_guest(id: u32, node_count: u32, rng: &mut StdRng) -> GuestRecoveryInfo {
    let storage = |rng: &mut StdRng| DISK_STORAGES[rng.random_range(0..DISK_STORAGES.len())].0;
    let mut guest = backed_up_guest(id, &node_name(rng.random_range(1..=node_count)), storage(rng));
    // A guess follows the random settings below, while a description differs from them.
    if !id.is_multiple_of(4) {
        guest.descriptions.clear();
    }
    guest.memory = rng.random_range(1..=16) * GIB;
    guest.ha = rng.random_bool(0.3);
    guest.was_running = rng.random_bool(0.9);
    guest.setup.disks[0].bytes = rng.random_range(1..=40) * GIB;
    guest.setup.requirements.vcpus = Some(rng.random_range(1..=20));
    match rng.random_range(0..14) {
        0 => guest.backups.clear(),
        1 => guest.setup.disks.push(disk_on(storage(rng), "scsi1", 5)),
        2 => guest.setup.disks.push(GuestDisk { backed_up: false, ..disk_on(storage(rng), "scsi1", 5) }),
        3 => guest.setup.hookscript = Some("tank:snippets/hook".to_owned()),
        4 => {
            let missing_on = Some([node_name(rng.random_range(1..=node_count))].into());
            let mapping = ResourceMapping { name: "gpu".to_owned(), shareable: false, missing_on };
            guest.setup.requirements.mappings.insert("hostpci0".to_owned(), mapping);
        }
        5 | 6 => guest.replicas.push(ReplicationJob {
            job: format!("{id}-0"),
            guest: guest.guest,
            target: Some(node_name(rng.random_range(1..=node_count))),
            disabled: false,
            synced: Some(secs_after_noon(NOW - rng.random_range(0..7200))),
            failed: 0,
            error: None,
            interval: Some(Period::mins(15)),
            runs: Default::default(),
        }),
        _ => {}
    }
    guest
}

/// Makes one random change to the cluster. Most affect only guests and usage, so that cached cards live through many
/// changes.
fn change_at_random(cluster: &mut TestCluster, node_count: u32, rng: &mut StdRng) {
    let node = node_name(rng.random_range(1..=node_count));
    let guest = GuestId(rng.random_range(0..node_count * 4));
    let storage = DISK_STORAGES[rng.random_range(0..DISK_STORAGES.len())].0;
    match rng.random_range(0..40) {
        0 => cluster.node_mut(&node).online = rng.random_bool(0.5),
        1 => cluster.node_mut(&node).capacity.as_mut().expect("reported").cores = 16,
        2 => cluster.node_mut(&node).storages.get_mut(storage).expect("listed").inactive ^= true,
        3 => {
            let promised = Period::mins(rng.random_range(2..40));
            cluster.rules.recovery.back_within = Some(promised);
            cluster.rules.recovery.lose_at_most = Some(Period(promised.0 * 3));
        }
        4 => cluster.rules.recovery.served_by = [("ceph".to_owned(), guest)].into(),
        5 => {
            let mut rules = HaRules::default();
            let guests = cluster.catalog.guests.keys().copied().filter(|_| rng.random_bool(0.5)).collect();
            rules.guests.push(ResourceAffinity { rule: "apart".to_owned(), guests, kind: AffinityKind::Apart });
            rules.datacenter.scheduler = if rng.random_bool(0.5) { HaScheduler::Basic } else { HaScheduler::Weighing };
            cluster.seen.pve.ha_rules = Seen::known(rules, cluster.seen.at);
        }
        6 => cluster.state.trials.push(RestoreTest {
            guest,
            from: "pbs".to_owned(),
            to: storage.to_owned(),
            bytes: 10 * GIB,
            took: rng.random_bool(0.7).then_some(Period::mins(5)),
            at: cluster.seen.at,
            by: "alice".into(),
            automatic: None,
        }),
        7 => {
            let votes = (1..=node_count).map(|number| (node_name(number), rng.random_range(1..4))).collect();
            let votes = CorosyncVotes { nodes: votes, ..CorosyncVotes::default() };
            cluster.seen.pve.votes = Seen::known(votes, cluster.seen.at);
        }
        8..14 => {
            let capacity = cluster.node_mut(&node).capacity.as_mut().expect("reported");
            capacity.memory_used = rng.random_range(0..capacity.memory);
        }
        14..20 => {
            let status = cluster.node_mut(&node).storages.get_mut(storage).expect("listed");
            status.free = Some(rng.random_range(0..100) * GIB);
        }
        20..25 => {
            cluster.catalog.guests.remove(&guest);
        }
        _ => cluster.add_guest(random_guest(guest.0, node_count, rng)),
    }
}

#[test]
fn cached_cards_equal_fresh_ones_after_any_changes() {
    let mut cards = 0;
    let mut made = 0;
    let mut colours = BTreeSet::new();
    let mut kinds = BTreeSet::new();
    for seed in 0..50 {
        let mut rng = StdRng::seed_from_u64(seed);
        let node_count = rng.random_range(2..=6);
        let mut cluster = TestCluster::new(node_count, rng.random_range(24..128), rng.random_range(30..200));
        for id in 0..node_count * 3 {
            cluster.add_guest(random_guest(id, node_count, &mut rng));
        }
        for step in 0..40 {
            let summaries = cluster.update_cache_and_assert_correct(&format!("seed {seed}, step {step}"));
            cards += summaries.len();
            made += cluster.cache.work_done_in_last_update().cards_made;
            colours.extend(summaries.iter().map(|card| card.colour));
            kinds.extend(summaries.iter().flat_map(|card| &card.red_findings).map(|finding| finding.kind));
            change_at_random(&mut cluster, node_count, &mut rng);
        }
    }
    assert!(made < cards * 2 / 3, "{made} of {cards} cards were made: too few came from the cache");
    assert_eq!(colours.len(), CardColour::ALL.len());
    for kind in [FindingKind::NoWayBack, FindingKind::CannotStart, FindingKind::TooSlow, FindingKind::QuorumLost] {
        assert!(kinds.contains(&kind), "no card had {kind:?}");
    }
}
