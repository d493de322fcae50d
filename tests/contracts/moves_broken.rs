//! Migrations that went wrong on a genuine cluster, and what pitlane makes of them: the real loop and the real client, over
//! the simulated cluster's HTTP API.

use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::pve::{ApiToken, Member, Proxmox, Settings, Trust};
use pitlane::adapters::store::MemoryStore;
use pitlane::config::policy::{load, rules_of};
use pitlane::decide::learning;
use pitlane::model::ids::{GuestId, RequestId};
use pitlane::model::note::Noted;
use pitlane::model::observed::TaskLog;
use pitlane::model::request::{Ask, Request};
use pitlane::model::rules::{HelperSetup, Mode, Rules};
use pitlane::model::seen::Trouble;
use pitlane::model::shown::Shown;
use pitlane::model::step::{Action, Outcome};
use pitlane::model::time::Time;
use pitlane::model::wait::{Source, Wait};
use pitlane::ports::{Archive, Clock, Meter, Store};
use pitlane::reconcile::{Reconciler, World as Outside};
use pitlane::sim::http::{Options, Running, Token, serve};
use pitlane::sim::world::{Cut, GIB, Run};
use pitlane::sim::{SimulatedPorts, World};

use crate::contracts::sim_world::{SECRET, data_folder};

struct Silent;

impl Meter for Silent {
    fn turn(&self, _took: Duration, _shown: &Shown) {}
    fn look(&self, _source: Source, _outcome: Result<(), &Trouble>) {}
    fn step(&self, _action: &Action, _outcome: &Outcome) {}
}

/// The loop, with nothing but HTTP between it and Proxmox.
pub struct Lab {
    pub ports: SimulatedPorts,
    api: Running,
    pub store: Arc<MemoryStore>,
    pub reconciler: Reconciler,
}

impl Lab {
    pub async fn open(world: World) -> Self {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let ports = SimulatedPorts::new(world);
        let tokens = vec![Token::pitlane(SECRET)];
        let api = serve(ports.shared(), Options { speed: 0.0, tokens, ..Options::default() }).await;
        let api = api.expect("loopback has free ports");
        let store = Arc::new(MemoryStore::in_memory(Arc::new(ports.clone())));
        let outside = Outside {
            pve: Arc::new(client(&api, Arc::new(ports.clone()))),
            helper: Some(Arc::new(ports.clone())),
            ceph: None,
            sensors: None,
            alarms: None,
            alerts_missed: Arc::default(),
            lease: Arc::new(pitlane::ports::FileLock),
            bmc: None,
            tickets: Arc::new(ports.clone()),
            store: store.clone(),
            clock: Arc::new(ports.clone()),
            meter: Arc::new(Silent),
            fleet: None,
            records: store.clone(),
            mailing: None,
            kill_files: Vec::new(),
        };
        let reconciler = Reconciler::new(outside, rules(), Arc::default());
        Self { ports, api, store, reconciler }
    }

    async fn ask(&self, ask: Ask) {
        let request =
            Request { id: RequestId(format!("{ask:?}")), by: "alice".into(), at: self.ports.now(), ask };
        self.store.request(&request).await.expect("stored");
    }

    /// Turn after turn, five seconds apart, until it is so; how many seconds passed.
    async fn until(&self, what: &str, so: impl Fn(&World, &[Noted]) -> bool) -> u64 {
        for turn in 0..400 {
            self.reconciler.turn().await.expect("a turn");
            assert_eq!(self.api.violation(), None);
            let told = self.told().await;
            if so(&self.ports.world(), &told) {
                return turn * 5;
            }
            self.api.advance(5).expect("the world goes on");
        }
        panic!("{what} never came to pass: {:#?}", self.told().await)
    }

    async fn told(&self) -> Vec<Noted> {
        let notes = self.store.journal(None, 0, 10_000).await.expect("a journal");
        notes.into_iter().map(|(_, note)| note.what).collect()
    }
}

fn client(api: &Running, clock: Arc<dyn Clock>) -> Proxmox {
    let member = |(node, url): (&pitlane::model::ids::NodeName, &String)| Member {
        node: node.clone(),
        url: url.clone(),
        trust: Trust::Pinned(vec![api.fingerprints[node].parse().expect("a fingerprint")]),
    };
    let members = api.endpoints.iter().map(member).collect();
    let Token { id, secret, .. } = Token::pitlane(SECRET);
    Proxmox::connect(Settings::new(members, ApiToken::new(&id, &secret)), clock).expect("a client")
}

fn rules() -> Rules {
    let policies = load(None, &mut Default::default());
    Rules { mode: Mode::Act, helper: HelperSetup::Installed, ..rules_of(policies) }
}

/// The network between the members is cut for 40 s; the way of the data lives.
#[tokio::test(flavor = "multi_thread")]
async fn a_live_migration_frozen_by_a_cut_of_the_cluster_network_is_paged_within_a_minute_and_home_in_the_end()
 {
    let guest = GuestId(101);
    let lab = Lab::open(World::builder(3).guest(101, "pve2", |g| g.memory_used = 4 * GIB).build()).await;
    lab.ask(Ask::Drain { node: "pve2".into(), reason: "fan".into(), yes: true }).await;
    lab.until("the move", |world, _| world.moving(guest).is_some()).await;
    let nodes = ["pve1", "pve2", "pve3"];
    nodes.iter().for_each(|node| lab.ports.world().cut(&(*node).into(), Cut::Corosync));
    let mut cut_for = 0;
    while lab.ports.world().guests[&guest].run != Run::Postmigrate {
        lab.api.advance(1).expect("the world goes on");
        cut_for += 1;
        assert!(cut_for < 40, "the migration comes to its end without quorum");
    }
    let frozen = lab.ports.now();
    lab.api.advance(40 - cut_for).expect("the world goes on");
    nodes.iter().for_each(|node| lab.ports.world().heal_cut(&(*node).into()));

    let command = "qm unlock 101, as root on pve2";
    let paged = |told: &[Noted]| {
        told.iter().any(|note| match note {
            Noted::Ill { wait: wait @ Wait::GuestFrozen { .. } } => wait.remedy().contains(command),
            _ => false,
        })
    };
    lab.until("the page", |_, told| paged(told)).await;
    let took = since(frozen, lab.ports.now());
    assert!(took <= 60, "paged after {took} s");

    lab.ports.world().set_lock(guest, None);
    let away = |world: &World| {
        world.guests[&guest].run == Run::Running && world.guests[&guest].node != "pve2".into()
    };
    lab.until("the guest moves on", |world, _| away(world)).await;
    lab.ask(Ask::Abort { case: pitlane::model::ids::CaseId(1), reason: "tried".into() }).await;
    lab.until("everything is home", |world, told| {
        world.at_home(guest) && told.iter().any(|note| matches!(note, Noted::Closed { .. }))
    })
    .await;
    lab.api.stop().await;
}

fn since(then: Time, now: Time) -> i64 {
    now.as_second() - then.as_second()
}

/// HA tries the guest with the local image every ten seconds: each log says why.
#[test]
fn what_has_tries_end_with_is_found_in_the_recorded_log() {
    let file = data_folder().join("recordings/ha-maintenance-local-iso-timeline.json");
    let whole: serde_json::Value =
        serde_json::from_slice(&std::fs::read(file).expect("a recording")).expect("JSON");
    let events = whole["events"].as_array().expect("events").iter();
    let mut logs =
        events.filter(|event| event["action"].as_str().is_some_and(|what| what.starts_with("task log")));
    let lines = logs.next().expect("a log")["detail"].as_array().expect("lines").iter();
    let lines = lines.map(|line| line.as_str().expect("text").to_owned()).collect();
    assert_eq!(
        learning::reason(&TaskLog { lines, cut: false }).as_deref(),
        Some("can't migrate local disk 'local:iso/tool.iso': local cdrom image")
    );
}
