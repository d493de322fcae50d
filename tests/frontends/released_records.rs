//! Letters, answers, saved guest configurations, rounds, outages and posts stored by the released version must load
//! without loss from SQLite and PostgreSQL. Neither `store verify` nor the journal shows them, so API responses are
//! compared with those that the release gave.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use http_body_util::BodyExt as _;
use pitlane::adapters::store::{self, SqlStore};
use pitlane::config::customers::CustomerListReader;
use pitlane::config::{self, ClusterConfig, Mistakes};
use pitlane::model::api::access::KnownToken;
use pitlane::model::cluster_stop::ClusterStop;
use pitlane::model::customers::{AnswerHistory, AnswerLink, CustomerLetter, Letterhead, LinkOpened, RoundOwnerHints};
use pitlane::model::monitor::record::{LogReadTimes, MonitorRecord};
use pitlane::model::need::PagedNeed;
use pitlane::model::patches::{ClusterPatchState, NodePackages};
use pitlane::model::record::{Record, RecordFilter};
use pitlane::model::recovery::{
    CardCounts, ClusterSetup, GuestRecoveryInfo, GuestTakeover, Outage, PastRestoreTest, RestoreTest,
    RestoreTestLedger, VendorCase,
};
use pitlane::model::roles::Role;
use pitlane::model::rounds::Round;
use pitlane::model::rounds::schedule::ScheduleLedger;
use pitlane::model::status_page::maintenance::PublicMaintenance;
use pitlane::model::status_page::{ObservedDays, OperatorShift, StatusPost, StatusWithdrawal};
use pitlane::model::time::Time;
use pitlane::model::turn_snapshot::TurnSnapshot;
use pitlane::model::webhook::WebhookAlert;
use pitlane::ports::{ArchivePort, LetterPorts, RecordPort, StorePort};
use pitlane::readers::FromJson;
use pitlane::reconcile::{self, Reconciler};
use pitlane::sim::world::{InjectedFailure, PortCall};
use pitlane::sim::{SimCluster, SimulatedPorts};
use pitlane::web::{self, AcceptedTokens, WebContext};
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use tokio::sync::watch;
use tower::ServiceExt as _;

use super::released::{released_data_path, restore_dump, unpack_released_states};
use crate::end_to_end::lab::RealClock;
use pitlane_stories::postgres::open_store_as_leader;

use crate::minimal_ports::minimal_ports;

const TOKEN: &str = "operator";

struct ReleasedState {
    name: &'static str,
    written_at: &'static str,
    /// The expected number of records of each kind.
    records: &'static str,
}

const ROUND: ReleasedState = ReleasedState {
    name: "round-halfway",
    written_at: "2026-03-02T09:14:58Z",
    records: "card-counts 1, cluster-setup 1, maintenance 4, round 1, will 40",
};
const PLANNED_WORK: ReleasedState = ReleasedState {
    name: "planned-work-with-answers",
    written_at: "2026-12-25T18:39:51Z",
    records: "answer-link 10, answers 3, card-counts 1, cluster-setup 1, letter 5, link-opened 2, maintenance 1, \
              status-post 2, status-shift 1, will 12",
};
const RECOVERY: ReleasedState = ReleasedState {
    name: "recovery-begun",
    written_at: "2026-12-25T18:40:04Z",
    records: "answer-link 8, card-counts 1, cluster-setup 1, letter 10, outage 1, restore-trial 1, status-post 2, \
              vendor-case 1, will 12",
};

/// These list their records in `records.txt`. Their answers need a cluster, as in `released_service.rs`.
const STATES_WITH_MOCKS: [&str; 9] = [
    "monitor-and-schedule",
    "restore-tests-and-recovery",
    "sessions-and-conversation",
    STATE_WITHOUT_DUMP,
    "chosen-backup",
    "without-the-service",
    "halts-and-deferred-warnings",
    "cluster-stopped",
    "shut-down-and-paged",
];
/// The release wrote this one only to SQLite.
const STATE_WITHOUT_DUMP: &str = "drain-with-description";

#[tokio::test]
async fn the_records_of_a_state_directory_load_without_loss() {
    let all = unpack_released_states();
    let mut lost = Vec::new();
    for state in [ROUND, PLANNED_WORK, RECOVERY] {
        let dir = all.path().join(state.name);
        let cluster = state.unreachable_cluster();
        let store = store::open_store(&dir.join("state"), Arc::new(cluster.clone())).expect(state.name);
        lost.extend(state.find_lost_facts(&dir, store, &cluster).await);
    }
    assert!(lost.is_empty(), "{}", lost.join("\n"));
}

#[tokio::test]
async fn the_listed_records_of_a_state_directory_load_without_loss() {
    let all = unpack_released_states();
    for name in STATES_WITH_MOCKS {
        let dir = all.path().join(name);
        let store = store::open_store(&dir.join("state"), Arc::new(RealClock)).expect(name);
        assert_listed_records_load(&store, &dir).await;
    }
}

async fn assert_listed_records_load(store: &dyn RecordPort, dir: &Path) {
    let listed = fs::read_to_string(dir.join("records.txt")).expect("unpacked");
    let counts: Vec<&str> = listed.lines().filter(|line| !line.starts_with('#')).collect();
    let mut lost = Vec::new();
    assert_eq!(read_all_records(store, &mut lost).await, counts.join(", "), "{}", dir.display());
    assert!(lost.is_empty(), "{}: {}", dir.display(), lost.join("\n"));
}

impl ReleasedState {
    /// An unreachable simulated cluster whose clock is fixed at the time the state was written.
    fn unreachable_cluster(&self) -> SimulatedPorts {
        let mut world = SimCluster::builder(1).starting_at(self.written_at.parse().expect("an instant")).build();
        world.inject_failure_until(PortCall::PveFirst, InjectedFailure::Unreachable, Time::MAX);
        SimulatedPorts::new(world)
    }

    async fn find_lost_facts<S>(&self, dir: &Path, store: S, cluster: &SimulatedPorts) -> Vec<String>
    where
        S: StorePort + ArchivePort + RecordPort + 'static,
    {
        let mut lost = Vec::new();
        assert_eq!(read_all_records(&store, &mut lost).await, self.records, "{}", self.name);
        let config = config::load_cluster_config(&dir.join("pitlane.yaml")).unwrap_or_else(|wrong| panic!("{wrong}"));
        let router = build_router(&config, Arc::new(store), cluster).await;
        let questions = fs::read_to_string(released_data_path("answers.txt")).expect("the table of answers");
        for line in questions.lines().filter(|line| line.starts_with(self.name)) {
            let words: Vec<&str> = line.split_whitespace().collect();
            let [_, file, route, ignored @ ..] = &words[..] else { panic!("{line}") };
            let then = fs::read(dir.join("answers").join(file)).expect(file);
            let then = serde_json::from_slice(&then).expect(file);
            collect_losses(
                &then,
                &get_json(&router, route).await,
                &format!("{} {file}", self.name),
                ignored,
                &mut lost,
            );
        }
        lost
    }
}

/// Checks the records of every kind, and returns their counts as text.
async fn read_all_records(store: &dyn RecordPort, lost: &mut Vec<String>) -> String {
    let counts = [
        read_records::<AnswerLink>(store, lost).await,
        read_records::<AnswerHistory>(store, lost).await,
        read_records::<CardCounts>(store, lost).await,
        read_records::<ClusterSetup>(store, lost).await,
        read_records::<ClusterStop>(store, lost).await,
        count_records(store, "finished-sign-in").await,
        read_records::<GuestTakeover>(store, lost).await,
        read_records::<CustomerLetter>(store, lost).await,
        read_records::<LinkOpened>(store, lost).await,
        read_records::<PublicMaintenance>(store, lost).await,
        read_records::<LogReadTimes>(store, lost).await,
        read_records::<MonitorRecord>(store, lost).await,
        read_records::<NodePackages>(store, lost).await,
        read_records::<Outage>(store, lost).await,
        read_records::<PagedNeed>(store, lost).await,
        read_records::<ClusterPatchState>(store, lost).await,
        read_records::<PastRestoreTest>(store, lost).await,
        read_records::<RestoreTestLedger>(store, lost).await,
        read_records::<RestoreTest>(store, lost).await,
        read_records::<Round>(store, lost).await,
        read_records::<RoundOwnerHints>(store, lost).await,
        read_records::<ScheduleLedger>(store, lost).await,
        count_records(store, "session").await,
        read_records::<ObservedDays>(store, lost).await,
        read_records::<StatusPost>(store, lost).await,
        read_records::<OperatorShift>(store, lost).await,
        read_records::<StatusWithdrawal>(store, lost).await,
        read_records::<VendorCase>(store, lost).await,
        read_records::<WebhookAlert>(store, lost).await,
        read_records::<GuestRecoveryInfo>(store, lost).await,
    ];
    counts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// Checks that each record of kind `R` parses and loses no field when it is serialized again. Returns the kind and its
/// count, if there are any.
async fn read_records<R: Record + FromJson>(store: &dyn RecordPort, lost: &mut Vec<String>) -> Option<String> {
    let documents = store.read_records_as_json(R::KIND, RecordFilter::All).await.expect(R::KIND);
    for document in &documents {
        let record = R::from_json(document.as_bytes()).expect(R::KIND);
        let then = serde_json::from_str(document);
        let now = record.to_json_value();
        let name = format!("{} {}", R::KIND, record.key());
        collect_losses(&to_current_layout(R::KIND, then.expect("JSON")), &now, &name, &[], lost);
    }
    (!documents.is_empty()).then(|| format!("{} {}", R::KIND, documents.len()))
}

/// Only counts a kind whose type is private to its crate.
async fn count_records(store: &dyn RecordPort, kind: &'static str) -> Option<String> {
    let documents = store.read_records_as_json(kind, RecordFilter::All).await.expect(kind);
    (!documents.is_empty()).then(|| format!("{kind} {}", documents.len()))
}

/// Moves fields of a released record to where the current format keeps them.
fn to_current_layout(kind: &str, mut record: Value) -> Value {
    let fields = record.as_object_mut().filter(|_| kind == ClusterSetup::KIND);
    if let Some(Value::Object(bridges)) = fields.and_then(|fields| fields.remove("bridges")) {
        for (node, bridges) in bridges {
            record["machines"][&node]["bridges"] = bridges;
        }
    }
    record
}

/// Adds to `lost` every key of `then` that is missing or different in `now`. New keys and reworded sentences are
/// allowed.
fn collect_losses(then: &Value, now: &Value, path: &str, ignored: &[&str], lost: &mut Vec<String>) {
    match (then, now) {
        (Value::Object(then), Value::Object(now)) => {
            for (key, value) in then.iter().filter(|(key, _)| !ignored.contains(&key.as_str())) {
                match now.get(key) {
                    Some(now) => collect_losses(value, now, &format!("{path}.{key}"), ignored, lost),
                    None => lost.push(format!("{path}.{key} is gone")),
                }
            }
        }
        // A list of commands may have grown, so compare only its last line.
        (Value::Array(then), Value::Array(now)) if path.ends_with(".commands") && now.len() >= then.len() => {
            if let Some((then, now)) = then.last().zip(now.last()) {
                collect_losses(then, now, &format!("{path}[last]"), ignored, lost);
            }
        }
        (Value::Array(then), Value::Array(now)) if now.len() >= then.len() => {
            for (index, (then, in_place)) in then.iter().zip(now).enumerate() {
                // Cards are sorted by severity and waits by length, so their order may have changed.
                let same_entry = match path.rsplit('.').next() {
                    Some("cards") => now.iter().find(|card| card["guest"] == then["guest"]),
                    Some("waits") => now.iter().find(|wait| wait["first"] == then["first"]),
                    _ => None,
                };
                let now = same_entry.unwrap_or(in_place);
                collect_losses(then, now, &format!("{path}[{index}]"), ignored, lost);
            }
        }
        (Value::String(sentence), Value::String(now)) if sentence.contains(' ') && !now.is_empty() => {}
        _ if then == now => {}
        _ => lost.push(format!("{path} was {:.200} and is {:.200}", then.to_string(), now.to_string())),
    }
}

/// Builds the API's router over this store, without running a turn.
async fn build_router<S>(config: &ClusterConfig, store: Arc<S>, cluster: &SimulatedPorts) -> axum::Router
where
    S: StorePort + ArchivePort + RecordPort + 'static,
{
    let cluster = Arc::new(cluster.clone());
    let mailing = build_mailing(config, store.clone());
    let unused = SqlStore::in_memory(cluster.clone());
    let world = reconcile::Ports {
        tickets: cluster.clone(),
        store: store.clone(),
        records: store.clone(),
        mailing: mailing.clone(),
        ..minimal_ports(&cluster, &unused)
    };
    let state = Arc::new(store.load_state().await.expect("the state"));
    let sha256 = Sha256::digest(TOKEN).into();
    let token = KnownToken { name: TOKEN.into(), role: Role::Operate, sha256, clusters: None };
    let app = WebContext {
        cluster: None,
        sign_in: web::SignInService::for_tokens_only(store.clone(), cluster.clone()),
        store: store.clone(),
        archive: store.clone(),
        records: store,
        last_turn: watch::channel(Arc::new(TurnSnapshot { state, ..TurnSnapshot::before_first_turn() })).1,
        mailing: watch::channel(mailing).1,
        live_queries: Arc::new(Reconciler::new(world, config.rules.clone(), Arc::default())),
        doctor: None,
        clock: cluster,
        rules: Arc::new(config.rules.clone()),
        wake: Arc::default(),
        registry: prometheus::Registry::new(),
        access: Arc::new(AcceptedTokens::new(vec![token], false)),
        rate_limiter: Arc::default(),
        configuration: None,
        jobs: Arc::default(),
        status_page: Arc::default(),
        needed_rights: &[],
        assess_case: pitlane_decide::assess_case,
    };
    app.status_page.settings.send_replace(config.public.as_ref().map(|public| public.to_page_settings(&config.texts)));
    web::cluster_router(app, axum::Router::new())
}

fn build_mailing(config: &ClusterConfig, records: Arc<dyn RecordPort>) -> Option<Arc<LetterPorts>> {
    let file = config.customers.as_ref()?.file.as_ref()?;
    let texts = config.texts.clone();
    let table = std::fs::read(file).expect("the file of customers");
    let list = CustomerListReader::from_config(config, texts.clone())?.parse_list(&table, &mut Mistakes::default());
    Some(Arc::new(LetterPorts {
        customers: Box::new(Arc::new(list.expect("the list of customers").0)),
        channels: Default::default(),
        records,
        letterhead: Letterhead { provider: config.public.as_ref()?.to_provider(), texts, secret: String::new() },
        test_to: None,
    }))
}

async fn get_json(router: &axum::Router, route: &str) -> Value {
    let request = Request::get(route).header(header::AUTHORIZATION, format!("Bearer {TOKEN}"));
    let answer = router.clone().oneshot(request.body(Body::empty()).expect("a request")).await;
    let (head, body) = answer.expect("a router always answers").into_parts();
    let body = body.collect().await.expect("a whole body").to_bytes();
    assert_eq!(head.status, StatusCode::OK, "{route}: {}", String::from_utf8_lossy(&body));
    serde_json::from_slice(&body).expect("JSON")
}

mod real {
    use super::*;

    #[tokio::test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    async fn the_records_of_a_database_load_without_loss() {
        let all = unpack_released_states();
        let mut lost = Vec::new();
        for (state, dump) in [(PLANNED_WORK, "planned-work.sql"), (RECOVERY, "recovery-begun.sql")] {
            let dir = all.path().join(state.name);
            let cluster = state.unreachable_cluster();
            let restored = restore_dump(dump).await;
            let (store, _lease) = open_store_as_leader(&restored.fleet, &"lab".into(), Arc::new(cluster.clone())).await;
            assert_same_journal(&store, &dir).await;
            lost.extend(state.find_lost_facts(&dir, store, &cluster).await);
        }
        assert!(lost.is_empty(), "{}", lost.join("\n"));
    }

    #[tokio::test]
    #[ignore = "needs root or other programs: tests/run real_modules"]
    async fn the_listed_records_of_a_database_load_without_loss() {
        let all = unpack_released_states();
        // Keeps the server running from one dump to the next.
        let _server = pitlane_stories::postgres::shared_database();
        for name in STATES_WITH_MOCKS.into_iter().filter(|name| *name != STATE_WITHOUT_DUMP) {
            let dir = all.path().join(name);
            let restored = restore_dump(&format!("{name}.sql")).await;
            let (store, _lease) = open_store_as_leader(&restored.fleet, &"lab".into(), Arc::new(RealClock)).await;
            assert_same_journal(&store, &dir).await;
            assert_listed_records_load(&store, &dir).await;
        }
    }

    async fn assert_same_journal(store: &store::SqlStore, dir: &Path) {
        let lines = store.export_journal_lines(None, 0, 10_000).await.expect("the journal");
        let journal: String = lines.into_iter().map(|(_, line)| line + "\n").collect();
        assert_eq!(journal, fs::read_to_string(dir.join("journal")).expect("unpacked"), "{}", dir.display());
    }
}
