//! Reproduces migrations that failed on a real cluster, with the real loop and the real client against the simulated
//! cluster's HTTP API.

use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::pve::{ApiToken, ProxmoxAdapter, ProxmoxMember, ProxmoxOptions, TlsTrust};
use pitlane::adapters::store::SqlStore;
use pitlane::config::policy::{load_policies, minimal_rules};
use pitlane::decide::learning;
use pitlane::model::ids::{GuestId, RequestId};
use pitlane::model::journal::{CaseEvent, DrainEvent, JournalEvent};
use pitlane::model::observed::TaskLog;
use pitlane::model::request::{OperatorRequest, RequestKind};
use pitlane::model::rules::{AutomationMode, HelperSetup, Rules};
use pitlane::model::seen::PortError;
use pitlane::model::step::StepOutcome;
use pitlane::model::time::Time;
use pitlane::model::turn_snapshot::TurnSnapshot;
use pitlane::model::wait::{GuestWait, ReadingSource, Wait};
use pitlane::ports::{ArchivePort, Clock, LoopMetrics, StorePort};
use pitlane::reconcile::{Ports, Reconciler};
use pitlane::sim::http::{SimApiOptions, SimApiServer, SimApiToken, serve_sim_api};
use pitlane::sim::world::{GIB, PartitionKind, SimRunState};
use pitlane::sim::{SimCluster, SimulatedPorts};

use crate::contracts::sim_world::{SECRET, data_folder};
use crate::minimal_ports::minimal_ports;

struct NoMetrics;

impl LoopMetrics for NoMetrics {
    fn record_turn(&self, _took: Duration, _shown: &TurnSnapshot) {}
    fn record_read(&self, _source: ReadingSource, _outcome: Result<(), &PortError>) {}
    fn record_step(&self, _action_name: &str, _outcome: &StepOutcome) {}
}

/// The real loop, connected to the simulated Proxmox only by HTTP.
pub struct HttpLoopFixture {
    pub ports: SimulatedPorts,
    api: SimApiServer,
    pub store: Arc<SqlStore>,
    pub reconciler: Reconciler,
}

impl HttpLoopFixture {
    pub async fn start_for(world: SimCluster) -> Self {
        pitlane::net::tls::install_crypto_provider();
        let ports = SimulatedPorts::new(world);
        let tokens = vec![SimApiToken::for_pitlane(SECRET)];
        let api =
            serve_sim_api(ports.shared_cluster(), SimApiOptions { speed: 0.0, tokens, ..SimApiOptions::default() })
                .await;
        let api = api.expect("loopback has free ports");
        let store = Arc::new(SqlStore::in_memory(Arc::new(ports.clone())));
        let outside = Ports {
            pve: Arc::new(pve_client(&api, Arc::new(ports.clone()))),
            helper: Some(Arc::new(ports.clone())),
            tickets: Arc::new(ports.clone()),
            meter: Arc::new(NoMetrics),
            ..minimal_ports(&ports, &store)
        };
        let reconciler = Reconciler::new(outside, acting_rules(), Arc::default());
        Self { ports, api, store, reconciler }
    }

    async fn submit_request(&self, kind: RequestKind) {
        let request = OperatorRequest {
            id: RequestId(format!("{kind:?}")),
            by: "alice".into(),
            at: self.ports.now(),
            ask: kind,
            revision: None,
        };
        self.store.submit_request(&request).await.expect("stored");
    }

    /// Runs turns five seconds apart until `so` holds, and returns the seconds that passed.
    async fn run_until(&self, what: &str, so: impl Fn(&SimCluster, &[JournalEvent]) -> bool) -> u64 {
        for turn in 0..400 {
            self.reconciler.run_turn().await.expect("a turn");
            assert_eq!(self.api.safety_violation(), None);
            let events = self.journal_events().await;
            if so(&self.ports.lock_cluster(), &events) {
                return turn * 5;
            }
            self.api.advance_secs(5).expect("the world goes on");
        }
        panic!("{what} never came to pass: {:#?}", self.journal_events().await)
    }

    async fn journal_events(&self) -> Vec<JournalEvent> {
        let entries = self.store.read_journal(None, 0, 10_000).await.expect("a journal");
        entries.into_iter().map(|(_, entry)| entry.what).collect()
    }
}

fn pve_client(api: &SimApiServer, clock: Arc<dyn Clock>) -> ProxmoxAdapter {
    let member = |(node, url): (&pitlane::model::ids::NodeName, &String)| ProxmoxMember {
        node: node.clone(),
        url: url.clone(),
        trust: TlsTrust::Pinned(vec![api.fingerprints[node].parse().expect("a fingerprint")]),
    };
    let members = api.endpoints.iter().map(member).collect();
    let SimApiToken { id, secret, .. } = SimApiToken::for_pitlane(SECRET);
    ProxmoxAdapter::with_https(ProxmoxOptions::new(members, ApiToken::new(&id, &secret)), clock).expect("a client")
}

fn acting_rules() -> Rules {
    let policies = load_policies(None, &mut Default::default());
    Rules { mode: AutomationMode::Act, helper: HelperSetup::Installed, ..minimal_rules(policies) }
}

/// Corosync's network is down for 40 s, while the migration's data still flows.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_frozen_by_a_corosync_outage_pages_within_a_minute_and_finally_returns() {
    let guest = GuestId(101);
    let lab =
        HttpLoopFixture::start_for(SimCluster::builder(3).with_guest(101, "pve2", |g| g.memory_used = 4 * GIB).build())
            .await;
    lab.submit_request(RequestKind::Drain {
        node: "pve2".into(),
        reason: "fan".into(),
        yes: true,
        shut_down: Default::default(),
        no_ticket: false,
        approved_plan: None,
    })
    .await;
    lab.run_until("the move", |world, _| world.running_migration(guest).is_some()).await;
    let nodes = ["pve1", "pve2", "pve3"];
    nodes.iter().for_each(|node| lab.ports.lock_cluster().partition_node(&(*node).into(), PartitionKind::Corosync));
    let mut cut_for = 0;
    while lab.ports.lock_cluster().guests[&guest].run != SimRunState::Postmigrate {
        lab.api.advance_secs(1).expect("the world goes on");
        cut_for += 1;
        assert!(cut_for < 40, "the migration comes to its end without quorum");
    }
    let frozen = lab.ports.now();
    lab.api.advance_secs(40 - cut_for).expect("the world goes on");
    nodes.iter().for_each(|node| lab.ports.lock_cluster().heal_partition(&(*node).into()));

    let command = "qm unlock 101, as root on pve2";
    let paged = |events: &[JournalEvent]| {
        events.iter().any(|entry| match entry {
            JournalEvent::Drain(DrainEvent::GuestUnhealthy {
                wait: wait @ Wait::Guest(GuestWait::GuestFrozen { .. }),
            }) => wait.remedy().contains(command),
            _ => false,
        })
    };
    lab.run_until("the page", |_, events| paged(events)).await;
    let took = secs_between(frozen, lab.ports.now());
    assert!(took <= 60, "paged after {took} s");

    lab.ports.lock_cluster().set_lock(guest, None);
    let away = |world: &SimCluster| {
        world.guests[&guest].run == SimRunState::Running && world.guests[&guest].node != "pve2".into()
    };
    lab.run_until("the guest moves on", |world, _| away(world)).await;
    let is_handover = |entry: &JournalEvent| matches!(entry, JournalEvent::Drain(DrainEvent::NodeEmpty { .. }));
    lab.run_until("the hand-over", |_, events| events.iter().any(is_handover)).await;
    lab.submit_request(RequestKind::Abort { case: pitlane::model::ids::CaseId(1), reason: "tried".into() }).await;
    let case = pitlane::model::ids::CaseId(1);
    lab.submit_request(RequestKind::Done {
        case,
        note: "untouched".into(),
        hands_off: true,
        leave_guests: false,
        leave_containers: false,
    })
    .await;
    lab.run_until("everything is home", |world, events| {
        world.is_in_initial_state(guest)
            && events.iter().any(|entry| matches!(entry, JournalEvent::Case(CaseEvent::Closed { .. })))
    })
    .await;
    lab.api.stop().await;
}

fn secs_between(then: Time, now: Time) -> i64 {
    now.as_second() - then.as_second()
}

/// HA retries the guest with the local CD image every ten seconds, and each task log gives the reason.
#[test]
fn the_reason_for_failed_ha_migrations_is_found_in_the_recorded_log() {
    let file = data_folder().join("recordings/ha-maintenance-local-iso-timeline.json");
    let whole: serde_json::Value = serde_json::from_slice(&std::fs::read(file).expect("a recording")).expect("JSON");
    let events = whole["events"].as_array().expect("events").iter();
    let mut logs = events.filter(|event| event["action"].as_str().is_some_and(|what| what.starts_with("task log")));
    let lines = logs.next().expect("a log")["detail"].as_array().expect("lines").iter();
    let lines = lines.map(|line| line.as_str().expect("text").to_owned()).collect();
    assert_eq!(
        learning::parse_failure_reason(&TaskLog { lines, cut: false }).as_deref(),
        Some("can't migrate local disk 'local:iso/tool.iso': local cdrom image")
    );
}
