//! How long the overview takes of a large cluster with a long history. Prints what docs/PERFORMANCE.md tells; never run by a test.
//!
//! `cargo bench --bench pages -- [--nodes 100] [--cases 1000] [--serve] [--blind]`
//!
//! `--serve` keeps the pages open, to be looked at; `--blind` as they are when no member answers.

mod plain;
mod rules;

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use http_body_util::BodyExt as _;
use pitlane::adapters::store::{self, SqliteStore};
use pitlane::model::access::{KnownToken, Role};
use pitlane::model::case::{Case, Ending, Origin, Phase};
use pitlane::model::fault::FaultKey;
use pitlane::model::ids::{CaseId, NodeName};
use pitlane::model::proof::Settled;
use pitlane::model::state::Decision;
use pitlane::model::time::{Time, after};
use pitlane::ports::{Clock, Store as _};
use pitlane::reconcile::Reconciler;
use pitlane::sim::world::{Call, Mishap};
use pitlane::sim::{SimulatedPorts, World};
use pitlane::web::{self, Access, App, Listening};
use plain::outside;
use sha2::{Digest as _, Sha256};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt as _;

const LOOKS: usize = 200;
const GUESTS_PER_NODE: u32 = 10;
const TOKEN: &str = "bench";

fn number(name: &str, usual: u32) -> u32 {
    let words: Vec<String> = std::env::args().collect();
    let word = words.iter().position(|word| word == name).and_then(|at| words.get(at + 1));
    word.map_or(usual, |word| word.parse().unwrap_or_else(|_| panic!("{name} takes a number")))
}

/// A fan that was mended, an hour after the one before.
fn closed(number: u32, nodes: u32, now: Time) -> Case {
    let node = NodeName::from(format!("pve{}", number % nodes + 1).as_str());
    let at = now - jiff::SignedDuration::from_hours(i64::from(number));
    let fault = FaultKey { node: node.clone(), class: "fan".into(), component: "FAN1".into() };
    Case {
        id: CaseId(u64::from(number)),
        node,
        policy: "fan".into(),
        origin: Origin::Alarm { fault: fault.clone() },
        opened_at: at,
        faults: [fault].into(),
        phase: Phase::Closed {
            at: after(at, Duration::from_secs(1800)),
            ending: Ending::Returned,
            paid: Settled::of(&Default::default()).expect("nothing is owed"),
        },
        owed: Default::default(),
        wait: None,
        overran: false,
        schedule: Default::default(),
        work: None,
        late: false,
        heal: false,
        in_place: None,
        took: None,
        parts: Default::default(),
        revision: 0,
    }
}

fn app(store: &SqliteStore, reconciler: Arc<Reconciler>, clock: Arc<dyn Clock>) -> App {
    let token = KnownToken {
        name: "bench".into(),
        role: Role::Operate,
        sha256: Sha256::digest(TOKEN).into(),
        clusters: None,
    };
    App {
        cluster: None,
        store: Arc::new(store.clone()),
        archive: Arc::new(store.clone()),
        records: Arc::new(store.clone()),
        shown: reconciler.shown(),
        mailing: tokio::sync::watch::channel(None).1,
        looker: reconciler,
        clock,
        rules: Arc::new(rules::rules()),
        wake: Arc::new(Notify::new()),
        registry: prometheus::Registry::new(),
        access: Arc::new(Access::new(vec![token], false)),
        pace: Arc::default(),
        configuration: None,
        jobs: Arc::default(),
        status_page: Arc::default(),
        needed_rights: &[],
    }
}

#[tokio::main]
async fn main() {
    let (nodes, cases) = (number("--nodes", 100), number("--cases", 1000));
    let mut world = World::builder(nodes);
    for node in 1..=nodes {
        for guest in 0..GUESTS_PER_NODE {
            world = world.guest(node * 100 + guest, &format!("pve{node}"), |_| {});
        }
    }
    let ports = SimulatedPorts::new(world.build());
    let clock: Arc<dyn Clock> = Arc::new(ports.clone());
    let dir = tempfile::tempdir().expect("a directory");
    let store = store::open(dir.path(), clock.clone()).expect("a store");
    let now = clock.now();
    for number in (1..=cases).rev() {
        let decision = Decision { cases: vec![closed(number, nodes, now)], ..Decision::default() };
        store.commit(&decision, now).await.expect("stored");
    }
    let reconciler =
        Arc::new(Reconciler::new(outside(&ports, &store), rules::rules(), Arc::new(Notify::new())));
    reconciler.turn().await.expect("a turn");
    if std::env::args().any(|word| word == "--blind") {
        ports.world().spoil_until(Call::PveFirst, Mishap::Unreachable, Time::MAX);
        reconciler.turn().await.expect("a turn");
    }
    let router = web::router(app(&store, reconciler, clock), Router::new());

    if std::env::args().any(|word| word == "--serve") {
        let listening = Listening::bind(([127, 0, 0, 1], 0).into(), None).await.expect("loopback");
        println!("http://{} with the token {TOKEN}", listening.address);
        return web::serve(listening, router, CancellationToken::new()).await;
    }
    for path in ["/", "/cases", "/reports?since=30d"] {
        let mut took = Vec::new();
        let mut bytes = 0;
        for _ in 0..LOOKS {
            let request = Request::get(path).header(header::COOKIE, format!("pitlane={TOKEN}"));
            let request = request.body(Body::empty()).expect("a valid request");
            let began = Instant::now();
            let answer = router.clone().oneshot(request).await.expect("a router always answers");
            assert_eq!(answer.status(), StatusCode::OK, "{path}");
            bytes = answer.into_body().collect().await.expect("a whole body").to_bytes().len();
            took.push(began.elapsed());
        }
        took.sort();
        let ms = |at: usize| took[at].as_secs_f64() * 1000.0;
        println!(
            "{path:<20} median {:.1} ms, slowest {:.1} ms, {} kB",
            ms(LOOKS / 2),
            ms(LOOKS - 1),
            bytes / 1000
        );
    }
}
