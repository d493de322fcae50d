//! Letters, answers, saved guest configurations, rounds, outages and posts that the released version stored open whole, from SQLite
//! and from PostgreSQL. `store verify` and the journal show none of them, so the API is asked what the release was asked.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use http_body_util::BodyExt as _;
use pitlane::adapters::store;
use pitlane::config::customers::ListReader;
use pitlane::config::{self, Config, Mistakes};
use pitlane::model::access::{KnownToken, Role};
use pitlane::model::customers::{AnswerLink, Answers, Letter, Letterhead, LinkOpened};
use pitlane::model::maintenance::Maintenance;
use pitlane::model::news::{Post, Shift};
use pitlane::model::record::{Record, Select};
use pitlane::model::recovery::{CardCounts, ClusterSetup, Outage, Trial, VendorCase, Will};
use pitlane::model::round::Round;
use pitlane::model::shown::Shown;
use pitlane::model::time::Time;
use pitlane::ports::{Archive, FileLock, Mailing, Records, Store};
use pitlane::reconcile::{self, Reconciler};
use pitlane::service::telemetry::Metrics;
use pitlane::sim::world::{Call, Mishap};
use pitlane::sim::{SimulatedPorts, World};
use pitlane::web::{self, Access, App};
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use tokio::sync::watch;
use tower::ServiceExt as _;

use super::released::{data, restore_dump, unpack};
use crate::postgres::leading;

const TOKEN: &str = "operator";

struct ReleasedState {
    name: &'static str,
    written_at: &'static str,
    /// How many records of each kind it has.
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

#[tokio::test]
async fn the_records_of_a_state_directory_open_whole() {
    let (all, mut lost) = (unpack(), Vec::new());
    for state in [ROUND, PLANNED_WORK, RECOVERY] {
        let (dir, cluster) = (all.path().join(state.name), state.unreachable_cluster());
        let store = store::open(&dir.join("state"), Arc::new(cluster.clone())).expect(state.name);
        lost.extend(state.find_lost_facts(&dir, store, &cluster).await);
    }
    assert!(lost.is_empty(), "{}", lost.join("\n"));
}

#[tokio::test]
async fn the_records_of_a_database_open_whole() {
    let (all, mut lost) = (unpack(), Vec::new());
    for (state, dump) in [(PLANNED_WORK, "planned-work.sql"), (RECOVERY, "recovery-begun.sql")] {
        let (dir, cluster) = (all.path().join(state.name), state.unreachable_cluster());
        let restored = restore_dump(dump).await;
        let (store, _lease) = leading(&restored.fleet, &"lab".into(), Arc::new(cluster.clone())).await;
        let lines = store.lines(None, 0, 10_000).await.expect("the journal");
        let journal: String = lines.into_iter().map(|(_, line)| line + "\n").collect();
        assert_eq!(journal, fs::read_to_string(dir.join("journal")).expect("unpacked"), "{dump}");
        lost.extend(state.find_lost_facts(&dir, store, &cluster).await);
    }
    assert!(lost.is_empty(), "{}", lost.join("\n"));
}

impl ReleasedState {
    /// Its clock stands at the moment at which the state was written.
    fn unreachable_cluster(&self) -> SimulatedPorts {
        let mut world = World::builder(1).at(self.written_at.parse().expect("an instant")).build();
        world.spoil_until(Call::PveFirst, Mishap::Unreachable, Time::MAX);
        SimulatedPorts::new(world)
    }

    async fn find_lost_facts<S>(&self, dir: &Path, store: S, cluster: &SimulatedPorts) -> Vec<String>
    where
        S: Store + Archive + Records + 'static,
    {
        let mut lost = Vec::new();
        assert_eq!(read_all_records(&store, &mut lost).await, self.records, "{}", self.name);
        let config = config::load(&dir.join("pitlane.yaml")).unwrap_or_else(|wrong| panic!("{wrong}"));
        let router = serve(&config, Arc::new(store), cluster).await;
        let questions = fs::read_to_string(data("answers.txt")).expect("the table of answers");
        for line in questions.lines().filter(|line| line.starts_with(self.name)) {
            let words: Vec<&str> = line.split_whitespace().collect();
            let [_, file, route, ignored @ ..] = &words[..] else { panic!("{line}") };
            let then = fs::read(dir.join("answers").join(file)).expect(file);
            let then = serde_json::from_slice(&then).expect(file);
            compare(&then, &get(&router, route).await, &format!("{} {file}", self.name), ignored, &mut lost);
        }
        lost
    }
}

/// Returns how many there are of each kind.
async fn read_all_records(store: &dyn Records, lost: &mut Vec<String>) -> String {
    let counts = [
        read_records::<AnswerLink>(store, lost).await,
        read_records::<Answers>(store, lost).await,
        read_records::<CardCounts>(store, lost).await,
        read_records::<ClusterSetup>(store, lost).await,
        read_records::<Letter>(store, lost).await,
        read_records::<LinkOpened>(store, lost).await,
        read_records::<Maintenance>(store, lost).await,
        read_records::<Outage>(store, lost).await,
        read_records::<Trial>(store, lost).await,
        read_records::<Round>(store, lost).await,
        read_records::<Post>(store, lost).await,
        read_records::<Shift>(store, lost).await,
        read_records::<VendorCase>(store, lost).await,
        read_records::<Will>(store, lost).await,
    ];
    counts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// Each record parses, and loses no field when it is written again.
async fn read_records<R: Record>(store: &dyn Records, lost: &mut Vec<String>) -> Option<String> {
    let documents = store.documents(R::KIND, Select::All).await.expect(R::KIND);
    for document in &documents {
        let record: R = serde_json::from_str(document).expect(R::KIND);
        let (then, now) = (serde_json::from_str(document), serde_json::to_value(&record));
        let name = format!("{} {}", R::KIND, record.key());
        compare(&with_present_names(R::KIND, then.expect("JSON")), &now.expect("JSON"), &name, &[], lost);
    }
    (!documents.is_empty()).then(|| format!("{} {}", R::KIND, documents.len()))
}

/// Moves what a record keeps in another place than the release did.
fn with_present_names(kind: &str, mut record: Value) -> Value {
    let fields = record.as_object_mut().filter(|_| kind == ClusterSetup::KIND);
    if let Some(Value::Object(bridges)) = fields.and_then(|fields| fields.remove("bridges")) {
        for (node, bridges) in bridges {
            record["machines"][&node]["bridges"] = bridges;
        }
    }
    record
}

/// Every key of `then` is still there with the same value. New keys and reworded sentences are no loss.
fn compare(then: &Value, now: &Value, path: &str, ignored: &[&str], lost: &mut Vec<String>) {
    match (then, now) {
        (Value::Object(then), Value::Object(now)) => {
            for (key, value) in then.iter().filter(|(key, _)| !ignored.contains(&key.as_str())) {
                match now.get(key) {
                    Some(now) => compare(value, now, &format!("{path}.{key}"), ignored, lost),
                    None => lost.push(format!("{path}.{key} is gone")),
                }
            }
        }
        // A block may gain commands, which moves its closing line down.
        (Value::Array(then), Value::Array(now)) if path.ends_with(".commands") && now.len() >= then.len() => {
            if let Some((then, now)) = then.last().zip(now.last()) {
                compare(then, now, &format!("{path}[last]"), ignored, lost);
            }
        }
        (Value::Array(then), Value::Array(now)) if now.len() >= then.len() => {
            for (index, (then, in_place)) in then.iter().zip(now).enumerate() {
                // Cards are sorted by how harmful they are judged to be.
                let same_card =
                    now.iter().find(|card| path.ends_with(".cards") && card["guest"] == then["guest"]);
                let now = same_card.unwrap_or(in_place);
                compare(then, now, &format!("{path}[{index}]"), ignored, lost);
            }
        }
        (Value::String(sentence), Value::String(now)) if sentence.contains(' ') && !now.is_empty() => {}
        _ if then == now => {}
        _ => lost.push(format!("{path} was {:.200} and is {:.200}", then.to_string(), now.to_string())),
    }
}

/// The API over this store, before any turn.
async fn serve<S>(config: &Config, store: Arc<S>, cluster: &SimulatedPorts) -> axum::Router
where
    S: Store + Archive + Records + 'static,
{
    let (cluster, mailing) = (Arc::new(cluster.clone()), mailing(config, store.clone()));
    let world = reconcile::World {
        pve: cluster.clone(),
        helper: None,
        ceph: None,
        sensors: None,
        alarms: None,
        alerts_missed: Arc::default(),
        lease: Arc::new(FileLock),
        bmc: None,
        tickets: cluster.clone(),
        store: store.clone(),
        fleet: None,
        clock: cluster.clone(),
        meter: Arc::new(Metrics::new().expect("metrics")),
        records: store.clone(),
        mailing: mailing.clone(),
        kill_files: Vec::new(),
    };
    let state = Arc::new(store.load().await.expect("the state"));
    let sha256 = Sha256::digest(TOKEN).into();
    let token = KnownToken { name: TOKEN.into(), role: Role::Operate, sha256, clusters: None };
    let app = App {
        cluster: None,
        store: store.clone(),
        archive: store.clone(),
        records: store,
        shown: watch::channel(Arc::new(Shown { state, ..Shown::nothing() })).1,
        mailing: watch::channel(mailing).1,
        looker: Arc::new(Reconciler::new(world, config.rules.clone(), Arc::default())),
        clock: cluster,
        rules: Arc::new(config.rules.clone()),
        wake: Arc::default(),
        registry: prometheus::Registry::new(),
        access: Arc::new(Access::new(vec![token], false)),
        pace: Arc::default(),
        configuration: None,
        jobs: Arc::default(),
        status_page: Arc::default(),
        needed_rights: &[],
    };
    app.status_page.settings.send_replace(config.public.as_ref().map(|public| public.page(&config.texts)));
    web::router(app, axum::Router::new())
}

fn mailing(config: &Config, records: Arc<dyn Records>) -> Option<Arc<Mailing>> {
    let (file, texts) = (config.customers.as_ref()?.file.as_ref()?, config.texts.clone());
    let list = ListReader::of(config, texts.clone())?.file(file, &mut Mistakes::default());
    Some(Arc::new(Mailing {
        customers: Box::new(Arc::new(list.expect("the list of customers"))),
        channels: Default::default(),
        records,
        letterhead: Letterhead { provider: config.public.as_ref()?.provider(), texts, secret: String::new() },
        test_to: None,
    }))
}

async fn get(router: &axum::Router, route: &str) -> Value {
    let request = Request::get(route).header(header::AUTHORIZATION, format!("Bearer {TOKEN}"));
    let answer = router.clone().oneshot(request.body(Body::empty()).expect("a request")).await;
    let (head, body) = answer.expect("a router always answers").into_parts();
    let body = body.collect().await.expect("a whole body").to_bytes();
    assert_eq!(head.status, StatusCode::OK, "{route}: {}", String::from_utf8_lossy(&body));
    serde_json::from_slice(&body).expect("JSON")
}
