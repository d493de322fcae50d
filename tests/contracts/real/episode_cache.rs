//! A store reads only the episodes that changed, and returns what a read of all rows returns.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use pitlane::adapters::store::{self, SqlStore};
use pitlane::model::alert::labels::Labels;
use pitlane::model::alert::{AlertEpisode, ListedAlert};
use pitlane::model::ids::ClusterName;
use pitlane::model::time::{Time, time_after};
use pitlane::ports::{Clock, NoLease, StorePort, random_hex};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use pitlane_stories::postgres::{LONG_LEASE, TestDatabase, open_store_as_leader, shared_database, unique_cluster_name};

const DAY: u64 = 24 * 3600;

/// The two clocks move separately, so that days can pass without a periodic read of all rows.
#[derive(Default)]
struct ManualClock {
    wall_secs: AtomicU64,
    monotonic_secs: AtomicU64,
}

impl Clock for ManualClock {
    fn now(&self) -> Time {
        time_at(self.wall_secs.load(SeqCst))
    }

    fn monotonic_elapsed(&self) -> Duration {
        Duration::from_secs(self.monotonic_secs.load(SeqCst))
    }
}

fn time_at(secs: u64) -> Time {
    time_after("2026-03-01T10:00:00Z".parse().expect("a time"), Duration::from_secs(secs))
}

fn alert_episode(alert: u64, start: u64, end: Option<u64>) -> AlertEpisode {
    AlertEpisode {
        fingerprint: alert.to_string().into(),
        labels: Labels::from([("node", format!("pve{alert}"))]),
        starts_at: time_at(start),
        received_at: time_at(start),
        ends_at: end.map(time_at),
        annotations: Default::default(),
    }
}

/// An episode that the database rejects: its key is too long for PostgreSQL's index, and for a trigger in SQLite.
fn rejected_episode() -> AlertEpisode {
    AlertEpisode { fingerprint: format!("z{}", random_hex::<4000>()).into(), ..alert_episode(0, 0, None) }
}

/// Several ways into one cluster's data.
struct CacheFixture {
    clock: Arc<ManualClock>,
    leader: Box<dyn StorePort>,
    rows_read: Box<dyn Fn() -> u64>,
    /// Receives the alerts: another instance with PostgreSQL, the leader itself with SQLite.
    receiver: Box<dyn StorePort>,
    /// Reads all rows each time.
    uncached: Box<dyn StorePort>,
}

impl CacheFixture {
    fn on_sqlite(dir: &std::path::Path) -> Self {
        let clock = Arc::new(ManualClock::default());
        let leader = store::open_store(dir, clock.clone()).expect("opens");
        let uncached = store::open_store_read_only(dir, clock.clone(), false).expect("opens");
        let trigger = "CREATE TRIGGER reject BEFORE INSERT ON episodes WHEN length(NEW.fingerprint) > 4000
                       BEGIN SELECT RAISE(ABORT, 'too long'); END";
        rusqlite::Connection::open(dir.join("pitlane.db")).expect("opens").execute_batch(trigger).expect("created");
        let counted = leader.clone();
        let receiver = Box::new(leader.clone());
        let rows_read = Box::new(move || counted.episode_rows_read());
        Self { clock, leader: Box::new(leader), rows_read, receiver, uncached: Box::new(uncached) }
    }

    async fn on_postgres(database: &TestDatabase, cluster: &ClusterName) -> Self {
        let clock = Arc::new(ManualClock::default());
        let first = database.connect_instance(LONG_LEASE).await;
        let second = database.connect_instance(LONG_LEASE).await;
        let (leader, _lease) = open_store_as_leader(&first, cluster, clock.clone()).await;
        let other: SqlStore = second.cluster_store(cluster, Arc::new(NoLease), clock.clone()).expect("has a name");
        let counted = leader.clone();
        let rows_read = Box::new(move || counted.episode_rows_read());
        Self {
            clock,
            leader: Box::new(leader),
            rows_read,
            receiver: Box::new(other.clone()),
            uncached: Box::new(other),
        }
    }

    async fn receive_alerts(&self, alerts: impl IntoIterator<Item = AlertEpisode>) {
        self.receiver.ingest_alerts(alerts.into_iter().collect()).await.expect("stored");
    }

    /// Loads the episodes, compares them with a read of all rows, and returns their number and the rows read.
    async fn load_and_compare(&self, since: u64) -> (usize, u64) {
        let before = (self.rows_read)();
        let cached = self.leader.load_alert_episodes(time_at(since)).await.expect("reads");
        assert_eq!(cached, self.uncached.load_alert_episodes(time_at(since)).await.expect("reads"));
        (cached.len(), (self.rows_read)() - before)
    }
}

async fn check_on_both_databases(check: impl AsyncFn(&CacheFixture)) {
    let dir = tempfile::tempdir().expect("a directory");
    check(&CacheFixture::on_sqlite(&dir.path().join("state"))).await;
    let database = shared_database();
    check(&CacheFixture::on_postgres(&database, &unique_cluster_name()).await).await;
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn only_the_rows_that_changed_are_read() {
    check_on_both_databases(async |lab| {
        lab.receive_alerts((0..300).map(|alert| alert_episode(alert, 0, None))).await;
        assert_eq!(lab.load_and_compare(0).await, (300, 300));
        assert_eq!(lab.load_and_compare(0).await, (300, 0));
        lab.receive_alerts((0..303).map(|alert| alert_episode(alert, 0, None))).await;
        assert_eq!(lab.load_and_compare(0).await, (303, 3), "repeats change nothing");
        lab.receive_alerts([alert_episode(7, 0, Some(5)), alert_episode(8, 9, None)]).await;
        assert_eq!(lab.load_and_compare(0).await, (304, 3), "a new start also ends the episode before it");
        let gone = vec![alert_episode(9, 0, None).key()];
        lab.leader.sync_active_alerts(Vec::new(), gone, time_at(10)).await.expect("stored");
        assert_eq!(lab.load_and_compare(0).await, (304, 1));
        lab.clock.wall_secs.store(31 * DAY, SeqCst);
        lab.leader.load_state().await.expect("loads, and prunes");
        assert_eq!(lab.load_and_compare(0).await, (301, 0), "three ended long ago");
        lab.clock.monotonic_secs.store(600, SeqCst);
        assert_eq!(lab.load_and_compare(0).await, (301, 301), "the periodic check of all rows");
    })
    .await;
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn a_failed_write_leaves_nothing_in_the_cache() {
    check_on_both_databases(async |lab| {
        lab.receive_alerts((0..50).map(|alert| alert_episode(alert, 0, None))).await;
        lab.load_and_compare(0).await;
        let delivery = vec![alert_episode(1, 0, Some(5)), alert_episode(50, 0, None), rejected_episode()];
        lab.receiver.ingest_alerts(delivery).await.expect_err("rejected");
        let (episodes, rows_read) = lab.load_and_compare(6).await;
        assert!(episodes == 50 && rows_read <= 1, "{episodes} episodes from {rows_read} rows");
        lab.receive_alerts([alert_episode(50, 0, None)]).await;
        assert_eq!(lab.load_and_compare(6).await, (51, 1));
    })
    .await;
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn episodes_that_ended_too_long_ago_are_left_out_without_being_read_again() {
    check_on_both_databases(async |lab| {
        lab.receive_alerts([alert_episode(1, 0, Some(100)), alert_episode(2, 0, Some(200))]).await;
        assert_eq!(lab.load_and_compare(50).await, (2, 2));
        assert_eq!(lab.load_and_compare(150).await, (1, 0));
        assert_eq!(lab.load_and_compare(100).await, (1, 0), "nothing that it needs was dropped");
        assert_eq!(lab.load_and_compare(200).await, (0, 0));
        assert_eq!(lab.load_and_compare(40).await, (2, 2), "further back than what is kept");
    })
    .await;
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn the_cache_equals_a_full_read_after_any_sequence_of_writes() {
    for seed in 0..3 {
        check_on_both_databases(async |lab| {
            let mut rng = StdRng::seed_from_u64(seed);
            let mut since = 0;
            for _ in 0..120 {
                let today = lab.clock.wall_secs.load(SeqCst) / DAY;
                let mut random_episode = || {
                    let start = today.saturating_sub(rng.random_range(0..3)) * DAY + rng.random_range(0..2);
                    let end = rng.random::<bool>().then(|| start + rng.random_range(1..3 * DAY));
                    alert_episode(rng.random_range(0..8), start, end)
                };
                let [one, two, three] = [(); 3].map(|()| random_episode());
                match rng.random_range(0..10) {
                    0..=3 => lab.receive_alerts([one, two, three]).await,
                    4 | 5 => {
                        let episode = AlertEpisode { ends_at: None, ..one };
                        let listed = ListedAlert { episode, updated_at: time_at((today + 2) * DAY), suppressed: false };
                        let synced = lab.leader.sync_active_alerts(vec![listed], vec![two.key()], lab.clock.now());
                        synced.await.expect("stored");
                    }
                    6 => assert!(lab.receiver.ingest_alerts(vec![one, rejected_episode()]).await.is_err()),
                    7 => {
                        lab.clock.wall_secs.fetch_add(rng.random_range(1..20) * DAY, SeqCst);
                        lab.leader.load_state().await.expect("loads, and prunes");
                    }
                    8 => since = today.saturating_sub(rng.random_range(0..60)) * DAY,
                    _ => {
                        lab.clock.monotonic_secs.fetch_add(200, SeqCst);
                    }
                }
                if rng.random() {
                    lab.load_and_compare(since).await;
                }
            }
        })
        .await;
    }
}

/// Each delivery ends an episode and starts the next one, so a read that saw half of it would find none or two firing.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn a_concurrent_write_is_seen_whole_or_not_at_all() {
    const DELIVERIES: u64 = 100;
    check_on_both_databases(async |lab| {
        lab.receive_alerts([alert_episode(1, 0, None)]).await;
        let write = async {
            for start in 1..=DELIVERIES {
                lab.receive_alerts([alert_episode(1, start, None)]).await;
            }
        };
        let read = async {
            loop {
                let episodes = lab.leader.load_alert_episodes(time_at(0)).await.expect("reads");
                assert_eq!(episodes.iter().filter(|episode| episode.is_firing()).count(), 1);
                if episodes.len() as u64 > DELIVERIES {
                    break;
                }
                tokio::task::yield_now().await;
            }
        };
        tokio::join!(write, read);
        lab.load_and_compare(0).await;
    })
    .await;
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn a_log_that_cannot_be_followed_causes_a_full_read() {
    let database = shared_database();
    let (client, connection) = tokio_postgres::connect(database.url(), tokio_postgres::NoTls).await.expect("connects");
    tokio::spawn(connection);
    let remove_entry = "DELETE FROM records WHERE key = '00000000000000000002' AND cluster = $1";
    let corrupt_entry = "UPDATE records SET doc = '{}' WHERE key = '00000000000000000002' AND cluster = $1";
    let lose_commits = [
        "DELETE FROM episodes WHERE cluster = $1",
        "DELETE FROM records WHERE cluster = $1",
        "DELETE FROM bells WHERE cluster = $1",
    ];
    for (what, statements, expected) in [
        ("an instance that keeps no log", &[remove_entry][..], (5, 5)),
        ("a corrupt entry", &[corrupt_entry], (5, 5)),
        ("a restored database that reaches the same position again", &lose_commits, (1, 1)),
    ] {
        let cluster = unique_cluster_name();
        let lab = CacheFixture::on_postgres(&database, &cluster).await;
        lab.receive_alerts((0..3).map(|alert| alert_episode(alert, 0, None))).await;
        lab.load_and_compare(0).await;
        lab.receive_alerts([alert_episode(3, 0, None)]).await;
        for statement in statements {
            assert!(client.execute(*statement, &[&cluster.as_str()]).await.expect(statement) > 0);
        }
        lab.receive_alerts([alert_episode(4, 0, None)]).await;
        assert_eq!(lab.load_and_compare(0).await, expected, "{what}");
    }
}
