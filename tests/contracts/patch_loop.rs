//! The patch state in the real loop with a real store, and a cluster whose rolling update waits for another.

use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::store::SqlStore;
use pitlane::config::policy::{load_policies, minimal_rules};
use pitlane::config::rounds::parse_round_file;
use pitlane::model::api::patches::{PatchReport, PatchStatus};
use pitlane::model::api::rounds::RoundView;
use pitlane::model::ids::RequestId;
use pitlane::model::patches::NodePackages;
use pitlane::model::record::{Record, RecordFilter};
use pitlane::model::request::{OperatorRequest, RequestKind};
use pitlane::model::rounds::{Round, RoundRequest};
use pitlane::model::rules::rounds::{FleetPeer, FleetPeers, RoundFile};
use pitlane::model::rules::{AutomationMode, DeclaredLocation, HelperSetup, Rules};
use pitlane::model::time::{Period, Time, format_timestamp, time_after};
use pitlane::ports::{Clock, LiveQueries, NoLease, RecordPort, StorePort};
use pitlane::reconcile::{FleetRecords, Ports, Reconciler};
use pitlane::sim::world::SimActor;
use pitlane::sim::world::software::SimOperatingSystem;
use pitlane::sim::{SimCluster, SimulatedPorts};
use tokio_util::sync::CancellationToken;

use crate::minimal_ports::minimal_ports;

const KERNEL: &str = "7.0.14-2-pve";
const UPGRADE: &str = "round: march\nwork: upgrade\nsoak: 1m\nfirst: {soak: 1m}\n";

struct ManagedCluster {
    world: SimulatedPorts,
    store: Arc<SqlStore>,
    ports: Ports,
    rules: Rules,
    reconciler: Reconciler,
}

impl ManagedCluster {
    /// Three nodes to which a kernel and OpenSSL are offered, in a fleet of `staging` and `production`.
    fn new(name: &str, fleet: &FleetRecords) -> Self {
        let world = SimulatedPorts::new(SimCluster::builder(3).with_bmcs().with_vm(101, "pve1").build());
        let store = Arc::new(SqlStore::in_memory(Arc::new(world.clone())));
        let ports = Ports {
            helper: Some(Arc::new(world.clone())),
            bmc_monitor: Some(Arc::new(world.clone())),
            tickets: Arc::new(world.clone()),
            ..minimal_ports(&world, &store)
        };
        let mut rules = minimal_rules(load_policies(None, &mut Default::default()));
        rules.mode = AutomationMode::Approve;
        rules.helper = HelperSetup::Installed;
        rules.rounds.allowed = true;
        rules.own.declared = DeclaredLocation::Outside;
        let peer = FleetPeer { has_work_key: true, ..FleetPeer::default() };
        let clusters = ["staging", "production"].map(|name| (name.into(), peer.clone())).into();
        rules.rounds.fleet = Some(FleetPeers { own: name.into(), clusters });
        fleet.add_cluster(name.into(), store.clone());
        let reconciler =
            Reconciler::new(ports.clone(), rules.clone(), Arc::default()).with_fleet_records(fleet.clone());
        let cluster = Self { world, store, ports, rules, reconciler };
        cluster.change_all_nodes(|system| {
            system.offer_kernel(KERNEL);
            system.offer_package("openssl", "3.5.4-1");
        });
        cluster
    }

    fn change_all_nodes(&self, change: impl Fn(&mut SimOperatingSystem)) {
        self.world.lock_cluster().nodes.values_mut().for_each(|node| change(&mut node.system));
    }

    /// Lets time pass, and runs a turn with its background work.
    async fn step(&self, secs: u64) {
        self.world.advance_secs(secs);
        self.reconciler.run_turn().await.expect("a turn");
        self.reconciler.refresh_patch_state().await;
    }

    async fn patch_report(&self) -> PatchReport {
        PatchReport::new(&self.store.load_state().await.expect("readable").patches, &[], self.world.now())
    }

    async fn statuses(&self) -> Vec<PatchStatus> {
        self.patch_report().await.nodes.iter().map(|view| view.status).collect()
    }

    async fn start_round(&self, more_keys: &str, at: Option<Time>) {
        let ask = RequestKind::Round(RoundRequest::Start {
            file: Box::new(round_file(more_keys)),
            yes: true,
            hash: None,
            at,
        });
        let request = OperatorRequest {
            id: RequestId::from("start"),
            by: "alice".into(),
            at: self.world.now(),
            ask,
            revision: None,
        };
        self.store.submit_request(&request).await.expect("stored");
    }

    async fn round_view(&self) -> RoundView {
        let records: &dyn RecordPort = &*self.store;
        let round: Round = records.read_records(RecordFilter::All).await.expect("readable").pop().expect("a round");
        let cases = self.store.load_state().await.expect("readable").cases;
        RoundView::from_round(&round, &cases, &self.rules.rounds, self.world.now())
    }

    fn count_effects(&self, kind: &str) -> usize {
        self.world.lock_cluster().count_effects_by(SimActor::Pitlane).get(kind).copied().unwrap_or(0)
    }
}

fn round_file(more_keys: &str) -> RoundFile {
    parse_round_file("round.yaml", &format!("{UPGRADE}{more_keys}")).expect("a right file")
}

/// Two clusters whose loops share nothing but access to each other's store, as with two instances.
struct TwoClusters {
    staging: ManagedCluster,
    production: ManagedCluster,
}

impl TwoClusters {
    async fn new() -> Self {
        let fleet = FleetRecords::default();
        let [staging, production] = ["staging", "production"].map(|name| ManagedCluster::new(name, &fleet));
        let both = Self { staging, production };
        both.step(0, 1).await;
        both
    }

    async fn step(&self, secs: u64, times: usize) {
        for _ in 0..times {
            self.staging.step(secs).await;
            self.production.step(secs).await;
        }
    }

    async fn step_until_round_is_over(&self, cluster: &ManagedCluster) {
        for _ in 0..600 {
            self.step(10, 1).await;
            if cluster.round_view().await.end.is_some() {
                return;
            }
        }
        panic!("{}", cluster.round_view().await);
    }

    async fn assert_production_waits_for(&self, words: &str) {
        let view = self.production.round_view().await;
        assert!(view.waits_for.as_ref().is_some_and(|wait| wait.contains(words)), "{words} is not in\n{view}");
        assert_eq!(self.production.store.load_state().await.expect("readable").cases.len(), 0);
    }
}

#[tokio::test]
async fn nodes_are_read_hourly_and_their_packages_are_stored_only_when_they_change() {
    let cluster = ManagedCluster::new("staging", &FleetRecords::default());
    let packages = async || cluster.store.read_records_as_json(NodePackages::KIND, RecordFilter::All).await;
    cluster.step(600).await;
    assert_eq!(cluster.statuses().await, [PatchStatus::UpdatesPending; 3]);
    let first = packages().await;
    let writes = cluster.store.read_change_counter().await;
    cluster.world.lock_cluster().install_upgrades(&"pve2".into());
    cluster.step(3000).await;
    assert_eq!(cluster.store.read_change_counter().await, writes, "nothing is due yet");
    cluster.step(700).await;
    assert_eq!(cluster.statuses().await[1], PatchStatus::RebootDue);
    let first = first.expect("readable");
    let second = packages().await.expect("readable");
    assert_eq!(first.iter().zip(&second).map(|(a, b)| a == b).collect::<Vec<_>>(), [true, false, true]);

    cluster.world.lock_cluster().node_dies(&"pve3".into());
    cluster.step(60).await;
    let dead = &cluster.patch_report().await.nodes[2];
    assert_eq!((dead.status, dead.unknown.concat().as_str()), (PatchStatus::Unknown, "the node is offline"));
}

#[tokio::test]
async fn without_the_key_proxmox_is_asked_and_without_the_lease_nothing_is_stored() {
    let mut cluster = ManagedCluster::new("staging", &FleetRecords::default());
    cluster.change_all_nodes(|system| system.offer_package("pve-manager", "9.2.12"));
    cluster.rules.rounds.allowed = false;
    cluster
        .reconciler
        .replace_inputs(Ports { lease: Arc::new(NoLease), ..cluster.ports.clone() }, cluster.rules.clone());
    cluster.step(600).await;
    assert_eq!(cluster.statuses().await, []);
    cluster.reconciler.replace_inputs(cluster.ports.clone(), cluster.rules.clone());
    cluster.step(1).await;
    assert_eq!(cluster.patch_report().await.nodes[0].describe_pending(), "at least 1");
    cluster.rules.rounds.allowed = true;
    cluster.reconciler.replace_inputs(cluster.ports.clone(), cluster.rules.clone());
    cluster.step(1).await;
    assert_eq!(cluster.patch_report().await.nodes[0].current_software().map(|software| software.pending), Some(3));
}

#[tokio::test]
async fn the_running_loop_reads_the_patch_state_by_itself() {
    let cluster = ManagedCluster::new("staging", &FleetRecords::default());
    let mut turns = cluster.reconciler.subscribe_snapshots();
    let is_read = turns.wait_for(|turn| turn.state.patches.current_software(&"pve3".into(), turn.turn_at).is_some());
    tokio::select! {
        () = cluster.reconciler.run(CancellationToken::new()) => panic!("the loop has ended"),
        read = tokio::time::timeout(Duration::from_secs(50), is_read) => assert!(read.is_ok()),
    }
}

#[tokio::test]
async fn production_begins_when_staging_has_run_the_packages_and_booted_the_kernel() {
    let fleet = TwoClusters::new().await;
    fleet.production.change_all_nodes(|system| system.offer_package("nvidia-driver", "550"));
    fleet.production.start_round("after: {cluster: staging, for: 4h}\n", None).await;
    fleet.step(10, 5).await;
    fleet.assert_production_waits_for(&format!("must first run kernel {KERNEL} and openssl 3.5.4-1 for 4h")).await;
    let view = fleet.production.round_view().await;
    let warnings = view.plan.as_ref().expect("a plan").warnings.concat();
    assert!(warnings.contains("no node of cluster staging has nvidia-driver"), "{warnings}");
    assert_eq!(view.over_by, None);

    for node in ["pve1", "pve2", "pve3"] {
        fleet.staging.world.lock_cluster().install_upgrades(&node.into());
    }
    fleet.step(1800, 12).await;
    fleet.assert_production_waits_for(&format!("must first run kernel {KERNEL} for 4h")).await;

    fleet.staging.start_round("", None).await;
    fleet.step_until_round_is_over(&fleet.staging).await;
    assert_eq!(fleet.staging.statuses().await, [PatchStatus::UpToDate; 3], "the work shows at once");
    fleet.assert_production_waits_for(&format!("will have run kernel {KERNEL} for 4h at ")).await;
    let view = fleet.production.round_view().await;
    let begins = view.timeline.first().expect("a forecast").begins;
    assert!(view.waits_for.expect("a wait").ends_with(&format_timestamp(begins)));
    fleet.step(1800, 7).await;
    assert!(fleet.production.world.now() < begins);
    fleet.assert_production_waits_for("will have run").await;

    fleet.step(1800, 1).await;
    fleet.step_until_round_is_over(&fleet.production).await;
    assert_eq!((fleet.production.count_effects("upgrade"), fleet.production.count_effects("reboot")), (3, 3));
}

#[tokio::test]
async fn packages_that_change_later_are_judged_again_and_an_unreadable_node_is_no() {
    let fleet = TwoClusters::new().await;
    for node in ["pve1", "pve2", "pve3"] {
        fleet.staging.world.lock_cluster().install_upgrades(&node.into());
    }
    fleet.step(3600, 1).await;
    let keys = "after: {cluster: staging, for: 2h, changes: [packages]}\nstop_on: [failure]\n";
    fleet.production.start_round(keys, None).await;
    fleet.step(10, 5).await;
    fleet.assert_production_waits_for("will have run openssl 3.5.4-1 for 2h at").await;
    fleet.production.change_all_nodes(|system| system.offer_package("openssl", "3.5.5-1"));
    fleet.step(1800, 5).await;
    fleet.assert_production_waits_for("must first run openssl 3.5.5-1").await;

    fleet.production.change_all_nodes(|system| system.offer_package("openssl", "3.5.4-1"));
    fleet.staging.world.lock_cluster().node_dies(&"pve2".into());
    fleet.step(200, 2).await;
    fleet.assert_production_waits_for("it is unknown what cluster staging runs: pve2: the node is offline").await;
}

#[tokio::test]
async fn the_plan_warns_of_a_date_that_comes_too_early_and_refuses_a_cluster_that_is_not_there() {
    let fleet = TwoClusters::new().await;
    for node in ["pve1", "pve2", "pve3"] {
        fleet.staging.world.lock_cluster().install_upgrades(&node.into());
    }
    fleet.step(3600, 1).await;
    let plan = async |keys: &str| {
        fleet.production.reconciler.plan_round_or_explain_mistake(&round_file(keys)).await.expect("an answer")
    };
    let keys = "after: {cluster: staging, for: 7d, changes: [packages]}\n";
    let preview = plan(keys).await.expect("a plan");
    assert!(preview.latest_plan().expect("a plan").warnings.concat().contains("no node begins yet: cluster staging"));
    let refusal = plan("after: {cluster: stage, for: 7d}\n").await.expect_err("no such cluster");
    assert!(refusal.contains("after: there is no cluster stage"), "{refusal}");

    let date = time_after(fleet.production.world.now(), Period::hours(48).0);
    fleet.production.start_round(keys, Some(date)).await;
    fleet.step(10, 5).await;
    let view = fleet.production.round_view().await;
    assert!(view.to_string().contains(&format!("the date {} will be missed", format_timestamp(date))), "{view}");
    assert_eq!(view.over_by, None);
}
