//! The store that a story runs on, in memory by default. `PITLANE_STORE=sqlite` gives each story a file that is
//! reopened after every crash, and `PITLANE_STORE=postgres` its own cluster in a real PostgreSQL. The history must be
//! the same with each.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock};

use pitlane_adapters::store::{self, SqlStore};
use pitlane_model::case::Case;
use pitlane_model::locks::MutexExt;
use pitlane_model::notice::{Notice, NoticeId};
use pitlane_model::seen::PortError;
use pitlane_ports::{ArchivePort, Lease, NoticeOutbox, RecordPort, StorePort};
use pitlane_sim::SimulatedPorts;
use tempfile::TempDir;
use tokio::runtime::Runtime;

use crate::postgres::{self, LONG_LEASE, TestDatabase};

/// All store traits in one.
pub trait FullStore: StorePort + NoticeOutbox + ArchivePort + RecordPort {}

impl<S: StorePort + NoticeOutbox + ArchivePort + RecordPort> FullStore for S {}

pub struct StoryStore {
    pub inner: Arc<dyn FullStore>,
    /// Every notice that was committed, with its first text.
    committed_notices: Mutex<BTreeMap<NoticeId, Notice>>,
    /// The cached cases, and the store's write count when they were read.
    case_cache: Mutex<Option<(u64, Arc<[Case]>)>>,
    /// The store's write count when the outbox was last seen empty.
    outbox_empty_at: Mutex<Option<u64>>,
    backend: StoreBackend,
}

/// The resources that the store needs for as long as the story runs.
enum StoreBackend {
    Memory(SqlStore),
    File(TempDir),
    Database { _lease: Arc<dyn Lease>, _server: Arc<TestDatabase> },
}

impl Deref for StoryStore {
    type Target = dyn FullStore;

    fn deref(&self) -> &Self::Target {
        &*self.inner
    }
}

impl StoryStore {
    pub fn new(ports: &SimulatedPorts) -> Arc<Self> {
        let (inner, backend) = match selected_backend().as_str() {
            "" => return Self::in_memory(ports),
            "sqlite" => {
                let dir = fast_temp_dir();
                (open_sqlite_store(dir.path(), ports), StoreBackend::File(dir))
            }
            "postgres" => {
                let server = postgres::shared_database();
                let (store, lease) = open_postgres_store(server.clone(), ports.clone());
                (store, StoreBackend::Database { _lease: lease, _server: server })
            }
            other => panic!("PITLANE_STORE={other}: write sqlite or postgres, or leave it away for memory"),
        };
        Arc::new(Self::from_backend(inner, backend))
    }

    pub fn in_memory(ports: &SimulatedPorts) -> Arc<Self> {
        Self::from_memory(SqlStore::in_memory(Arc::new(ports.clone())))
    }

    pub(crate) fn copy_if_in_memory(&self, ports: &SimulatedPorts) -> Option<Arc<Self>> {
        let StoreBackend::Memory(store) = &self.backend else { return None };
        store.copy_if_in_memory(Arc::new(ports.clone())).map(Self::from_memory)
    }

    fn from_memory(store: SqlStore) -> Arc<Self> {
        Arc::new(Self::from_backend(Arc::new(store.clone()), StoreBackend::Memory(store)))
    }

    fn from_backend(inner: Arc<dyn FullStore>, backend: StoreBackend) -> Self {
        Self {
            inner,
            committed_notices: Mutex::default(),
            case_cache: Mutex::default(),
            outbox_empty_at: Mutex::default(),
            backend,
        }
    }

    pub fn is_in_file(&self) -> bool {
        matches!(self.backend, StoreBackend::File(_))
    }

    /// Reopens a SQLite store as a restarted process would; other stores are returned unchanged. `old` must be the last
    /// reference.
    pub fn reopen(old: Arc<Self>, ports: &SimulatedPorts) -> Arc<Self> {
        let StoreBackend::File(dir) = &old.backend else { return old };
        let dir = dir.path().to_owned();
        let Self { inner, committed_notices: committed, backend, .. } =
            Arc::into_inner(old).expect("nothing of the old process is left");
        // Dropping the store releases its file lock.
        drop(inner);
        Arc::new(Self { committed_notices: committed, ..Self::from_backend(open_sqlite_store(&dir, ports), backend) })
    }

    /// The cases, cached until the next write. This is called in every turn, and reading takes longer than the turn
    /// itself.
    pub async fn cached_cases(&self) -> Result<Arc<[Case]>, String> {
        let written = self.read_change_counter().await.map_err(|why| why.to_string())?;
        let known = self.case_cache.lock_ignoring_poison().clone();
        if let Some((_, cases)) = known.filter(|(at, _)| Some(*at) == written) {
            return Ok(cases);
        }
        let cases: Arc<[Case]> = self.inner.list_cases(100).await.map_err(|why| why.to_string())?.into();
        *self.case_cache.lock_ignoring_poison() = written.map(|at| (at, cases.clone()));
        Ok(cases)
    }

    /// Whether the outbox holds anything. An empty one is not read again until the next write.
    pub async fn has_undelivered_notices(&self) -> Result<bool, PortError> {
        let written = self.read_change_counter().await?;
        if written.is_some() && written == *self.outbox_empty_at.lock_ignoring_poison() {
            return Ok(false);
        }
        if !self.list_undelivered().await?.is_empty() {
            return Ok(true);
        }
        *self.outbox_empty_at.lock_ignoring_poison() = written;
        Ok(false)
    }

    pub fn record_notices(&self, notices: &[Notice]) {
        let mut committed = self.committed_notices.lock_ignoring_poison();
        for notice in notices {
            committed.entry(notice.id.clone()).or_insert_with(|| notice.clone());
        }
    }

    pub fn recorded_notices(&self) -> Vec<Notice> {
        self.committed_notices.lock_ignoring_poison().values().cloned().collect()
    }
}

/// The shared test database, if stories run on PostgreSQL. A test that plays many stories should hold it, so that it
/// stays up between them.
pub fn database_if_selected() -> Option<Arc<TestDatabase>> {
    (selected_backend() == "postgres").then(postgres::shared_database)
}

/// A runtime for stories. Over the store in memory its clock is paused, so that no deadline of the loop passes on a busy
/// machine. A real store answers from another thread, for which a paused clock would not wait.
pub fn story_runtime() -> Runtime {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    builder.enable_all().start_paused(selected_backend().is_empty()).build().expect("a runtime")
}

fn selected_backend() -> String {
    std::env::var_os("PITLANE_STORE").unwrap_or_default().to_string_lossy().into_owned()
}

fn open_sqlite_store(dir: &Path, ports: &SimulatedPorts) -> Arc<dyn FullStore> {
    Arc::new(store::open_store(&dir.join("state"), Arc::new(ports.clone())).expect("the state can be opened"))
}

/// A temporary directory, in memory if possible. Stories simulate no power loss, so waiting for a disk would gain
/// nothing.
fn fast_temp_dir() -> TempDir {
    TempDir::new_in("/dev/shm").or_else(|_| TempDir::new()).expect("a directory")
}

/// Connects a new instance on a separate runtime and thread. The caller may already be inside a runtime, and
/// connections stay tied to the runtime that created them.
fn open_postgres_store(database: Arc<TestDatabase>, ports: SimulatedPorts) -> (Arc<dyn FullStore>, Arc<dyn Lease>) {
    static DATABASE_RUNTIME: OnceLock<Runtime> = OnceLock::new();
    let runtime = DATABASE_RUNTIME.get_or_init(|| {
        let mut builder = tokio::runtime::Builder::new_multi_thread();
        builder.worker_threads(1).enable_all().build().expect("a runtime")
    });
    let made = std::thread::spawn(move || {
        runtime.block_on(async {
            let fleet = database.connect_instance(LONG_LEASE).await;
            let cluster = postgres::unique_cluster_name();
            let (store, lease) = postgres::open_store_as_leader(&fleet, &cluster, Arc::new(ports)).await;
            (Arc::new(store) as Arc<dyn FullStore>, lease)
        })
    });
    made.join().expect("the database answers")
}
