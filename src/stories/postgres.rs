//! A real PostgreSQL for tests, started by `tests/lab/postgres-lab`. If `PITLANE_POSTGRES` is set, that URL is used
//! instead; it may point to any compatible database. The first test to connect creates the tables.

use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use pitlane_adapters::store::{PostgresFleet, PostgresOptions, SqlStore};
use pitlane_model::ids::ClusterName;
use pitlane_ports::{Clock, Lease, LeasePort as _};

/// The database that concurrent tests share. It is shut down when the last of them drops it.
pub struct TestDatabase {
    url: String,
    lab: Option<(PathBuf, tempfile::TempDir)>,
}

static SHARED_DATABASE: Mutex<Weak<TestDatabase>> = Mutex::new(Weak::new());

/// Returns the running test database, starting one if there is none.
pub fn shared_database() -> Arc<TestDatabase> {
    let mut up = SHARED_DATABASE.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(database) = up.upgrade() {
        return database;
    }
    let database = Arc::new(TestDatabase::start());
    *up = Arc::downgrade(&database);
    database
}

impl TestDatabase {
    fn start() -> Self {
        if let Ok(url) = std::env::var("PITLANE_POSTGRES") {
            return Self { url, lab: None };
        }
        let labs = std::env::var_os("PITLANE_LABS").map_or_else(|| crate::repo_root().join("tests/lab"), PathBuf::from);
        let script = labs.join("postgres-lab");
        let dir = tempfile::tempdir().expect("a directory");
        let lab = dir.path().join("db");
        let up =
            Command::new(&script).arg("up").arg("--fast").arg("--dir").arg(&lab).output().expect("python3 is there");
        assert!(up.status.success(), "{}", String::from_utf8_lossy(&up.stderr));
        let facts: serde_json::Value = serde_json::from_slice(&up.stdout).expect("JSON");
        let url = facts["url"].as_str().expect("an address").to_owned();
        Self { url, lab: Some((script, dir)) }
    }

    pub fn url(&self) -> &str {
        &self.url
    }

    /// Settings for an instance with a new, unique holder name and this lease duration.
    pub fn instance_settings(&self, lease: Duration) -> PostgresOptions {
        static NEXT_HOLDER: AtomicU32 = AtomicU32::new(0);
        let holder = format!("test-{}-{}", std::process::id(), NEXT_HOLDER.fetch_add(1, Ordering::SeqCst));
        PostgresOptions { url: self.url.clone(), password: None, trust: None, certificate: None, holder, lease }
    }

    pub async fn connect_instance(&self, lease: Duration) -> PostgresFleet {
        PostgresFleet::connect(&self.instance_settings(lease)).await.expect("the lab answers")
    }
}

impl Drop for TestDatabase {
    fn drop(&mut self) {
        if let Some((script, dir)) = &self.lab {
            let down = Command::new(script).arg("down").arg("--dir").arg(dir.path().join("db")).status();
            if !down.is_ok_and(|status| status.success()) {
                eprintln!("the database in {} would not go down", dir.path().display());
            }
        }
    }
}

pub fn unique_cluster_name() -> ClusterName {
    static NEXT_CLUSTER: AtomicU32 = AtomicU32::new(0);
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).expect("after 1970");
    ClusterName(format!("c{}-{}-{}", std::process::id(), now.as_nanos(), NEXT_CLUSTER.fetch_add(1, Ordering::SeqCst)))
}

/// A lease duration that outlasts any test.
pub const LONG_LEASE: Duration = Duration::from_secs(900);

/// Takes the cluster's lease and opens its store under that lease.
pub async fn open_store_as_leader(
    fleet: &PostgresFleet,
    cluster: &ClusterName,
    clock: Arc<dyn Clock>,
) -> (SqlStore, Arc<dyn Lease>) {
    let lease = fleet.leases().try_acquire_lease(cluster).await.expect("answers").expect("is free");
    (fleet.cluster_store(cluster, lease.clone(), clock).expect("has a name"), lease)
}
