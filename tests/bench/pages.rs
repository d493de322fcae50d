//! Measures how long the overview pages take for a large cluster with a long history. It prints the figures for
//! docs/development/benchmarks.md and is never run by a test.
//!
//! `cargo bench --bench pages -- [--nodes 100] [--cases 1000] [--serve] [--blind]`
//!
//! `--serve` keeps serving the pages for a browser. `--blind` shows them as they are when no member responds.

#[path = "../support/minimal_ports.rs"]
mod minimal_ports;
mod rules;

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use http_body_util::BodyExt as _;
use minimal_ports::minimal_ports;
use pitlane::adapters::store::{self, SqlStore};
use pitlane::model::api::access::KnownToken;
use pitlane::model::case::{Case, CaseEnding, CaseOrigin, Phase};
use pitlane::model::fault::FaultKey;
use pitlane::model::ids::{CaseId, NodeName};
use pitlane::model::proof::SettledProof;
use pitlane::model::roles::Role;
use pitlane::model::state::TurnDecision;
use pitlane::model::time::{Time, time_after};
use pitlane::ports::{Clock, StorePort as _};
use pitlane::reconcile::Reconciler;
use pitlane::sim::world::{InjectedFailure, PortCall};
use pitlane::sim::{SimCluster, SimulatedPorts};
use pitlane::web::{self, AcceptedTokens, BoundListener, WebContext};
use sha2::{Digest as _, Sha256};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt as _;

const REQUESTS_PER_PAGE: usize = 200;
const GUESTS_PER_NODE: u32 = 10;
const TOKEN: &str = "bench";

fn number_arg(name: &str, default: u32) -> u32 {
    let words: Vec<String> = std::env::args().collect();
    let word = words.iter().position(|word| word == name).and_then(|at| words.get(at + 1));
    word.map_or(default, |word| word.parse().unwrap_or_else(|_| panic!("{name} takes a number")))
}

/// Returns a closed case for a repaired fan, opened `number` hours before `now`.
fn closed_case(number: u32, nodes: u32, now: Time) -> Case {
    let node = NodeName::from(format!("pve{}", number % nodes + 1).as_str());
    let at = now - jiff::SignedDuration::from_hours(i64::from(number));
    let fault = FaultKey { node: node.clone(), class: "fan".into(), component: "FAN1".into() };
    let origin = CaseOrigin::Alarm { fault: fault.clone() };
    let phase = Phase::Closed {
        at: time_after(at, Duration::from_secs(1800)),
        ending: CaseEnding::Returned,
        paid: SettledProof::from_owed(&Default::default()).expect("nothing is owed"),
    };
    Case { faults: [fault].into(), ..Case::new(CaseId(u64::from(number)), node, "fan".into(), origin, phase, at) }
}

fn build_app(store: &SqlStore, reconciler: Arc<Reconciler>, clock: Arc<dyn Clock>) -> WebContext {
    let token =
        KnownToken { name: "bench".into(), role: Role::Operate, sha256: Sha256::digest(TOKEN).into(), clusters: None };
    WebContext {
        cluster: None,
        sign_in: web::SignInService::for_tokens_only(Arc::new(store.clone()), clock.clone()),
        store: Arc::new(store.clone()),
        archive: Arc::new(store.clone()),
        records: Arc::new(store.clone()),
        last_turn: reconciler.subscribe_snapshots(),
        mailing: tokio::sync::watch::channel(None).1,
        live_queries: reconciler,
        doctor: None,
        clock,
        rules: Arc::new(rules::bench_rules()),
        wake: Arc::new(Notify::new()),
        registry: prometheus::Registry::new(),
        access: Arc::new(AcceptedTokens::new(vec![token], false)),
        rate_limiter: Arc::default(),
        configuration: None,
        jobs: Arc::default(),
        status_page: Arc::default(),
        needed_rights: &[],
        assess_case: pitlane_decide::assess_case,
    }
}

#[tokio::main]
async fn main() {
    let nodes = number_arg("--nodes", 100);
    let cases = number_arg("--cases", 1000);
    let mut world = SimCluster::builder(nodes);
    for node in 1..=nodes {
        for guest in 0..GUESTS_PER_NODE {
            world = world.with_guest(node * 100 + guest, &format!("pve{node}"), |_| {});
        }
    }
    let ports = SimulatedPorts::new(world.build());
    let clock: Arc<dyn Clock> = Arc::new(ports.clone());
    let dir = tempfile::tempdir().expect("a directory");
    let store = store::open_store(dir.path(), clock.clone()).expect("a store");
    let now = clock.now();
    for number in (1..=cases).rev() {
        let decision = TurnDecision { cases: vec![closed_case(number, nodes, now)], ..TurnDecision::default() };
        store.commit_decision(&decision, now).await.expect("stored");
    }
    let reconciler =
        Arc::new(Reconciler::new(minimal_ports(&ports, &store), rules::bench_rules(), Arc::new(Notify::new())));
    reconciler.run_turn().await.expect("a turn");
    if std::env::args().any(|word| word == "--blind") {
        ports.lock_cluster().inject_failure_until(PortCall::PveFirst, InjectedFailure::Unreachable, Time::MAX);
        reconciler.run_turn().await.expect("a turn");
    }
    let router = web::cluster_router(build_app(&store, reconciler, clock), Router::new());

    if std::env::args().any(|word| word == "--serve") {
        let listening = BoundListener::bind(([127, 0, 0, 1], 0).into(), None).await.expect("loopback");
        println!("http://{} with the token {TOKEN}", listening.address);
        return web::serve_http(listening, router, CancellationToken::new()).await;
    }
    let sign_in = Request::post("/login")
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .header("sec-fetch-site", "same-origin")
        .body(Body::from(format!("token={TOKEN}")));
    let signed_in = router.clone().oneshot(sign_in.expect("a valid request")).await.expect("a router always answers");
    let cookie = signed_in.headers()[header::SET_COOKIE].clone();
    for path in ["/", "/cases", "/reports?since=30d"] {
        let mut took = Vec::new();
        let mut bytes = 0;
        for _ in 0..REQUESTS_PER_PAGE {
            let request = Request::get(path).header(header::COOKIE, cookie.clone());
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
            ms(REQUESTS_PER_PAGE / 2),
            ms(REQUESTS_PER_PAGE - 1),
            bytes / 1000
        );
    }
}
