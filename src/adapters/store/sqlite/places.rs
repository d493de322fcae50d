//! The places in budgets that clusters share, in a file beside theirs. The process that holds the fleet's state directory is
//! the only one that writes here.

use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::ids::ClusterName;
use pitlane_model::seen::Trouble;
use pitlane_model::shared::Place;
use pitlane_ports::{Claimed, Fleet};
use rusqlite::{Connection, TransactionBehavior};

use super::error::{StoreError, sql};
use super::open::{explain, ours_alone};
use super::transaction::OnFile;
use crate::store::places;
use crate::store::sql::Transaction;

const FILE: &str = "fleet.db";

/// Some rows at most: a longer wait means a slow disk.
const DEADLINE: Duration = Duration::from_secs(9);

const SCHEMA: &str = "CREATE TABLE IF NOT EXISTS places (
    budget  TEXT NOT NULL,
    cluster TEXT NOT NULL,
    node    TEXT NOT NULL,
    -- NULL: seen out, and not by us.
    case_id INTEGER,
    since   TEXT NOT NULL,
    PRIMARY KEY (budget, cluster, node)
) STRICT, WITHOUT ROWID;";

/// Shared budgets of the clusters of one process.
#[derive(Clone)]
pub struct SqliteFleet {
    conn: Arc<Mutex<Connection>>,
}

impl SqliteFleet {
    /// In the fleet's state directory, which the caller holds.
    ///
    /// # Errors
    /// The file cannot be opened or is none of ours.
    pub fn open(dir: &Path) -> Result<Self, StoreError> {
        let file = dir.join(FILE);
        ours_alone(dir, &file)?;
        let open = || -> rusqlite::Result<Connection> {
            let conn = Connection::open(&file)?;
            conn.busy_timeout(DEADLINE)?;
            // A place is granted when the disk has it.
            conn.pragma_update(None, "synchronous", "FULL")?;
            conn.pragma_update_and_check(None, "journal_mode", "WAL", |_| Ok(()))?;
            conn.execute_batch(SCHEMA)?;
            Ok(conn)
        };
        let conn = open().map_err(|error| explain(&file, error))?;
        Ok(Self { conn: Arc::new(Mutex::new(conn)) })
    }

    /// One transaction, which keeps every other one out. `cluster`: whose place it is about.
    async fn run<T, F>(&self, doing: &'static str, cluster: ClusterName, work: F) -> Result<T, Trouble>
    where
        T: Send + 'static,
        F: FnOnce(&mut dyn Transaction) -> Result<T, StoreError> + Send + 'static,
    {
        let conn = Arc::clone(&self.conn);
        let task = tokio::task::spawn_blocking(move || -> Result<T, StoreError> {
            // A panic in between left no half transaction: it was rolled back when it was dropped.
            let mut conn = conn.lock().unwrap_or_else(PoisonError::into_inner);
            let tx = conn.transaction_with_behavior(TransactionBehavior::Immediate).map_err(sql(doing))?;
            let done = work(&mut OnFile::of_cluster(&tx, doing, &cluster.0))?;
            tx.commit().map_err(sql(doing))?;
            Ok(done)
        });
        let late = StoreError::Late { doing, secs: DEADLINE.as_secs() };
        match tokio::time::timeout(DEADLINE, task).await {
            Ok(Ok(answer)) => Ok(answer?),
            Ok(Err(_)) => Err(StoreError::Gone.into()),
            Err(_) => Err(late.into()),
        }
    }
}

#[async_trait]
impl Fleet for SqliteFleet {
    async fn places(&self) -> Result<Vec<Place>, Trouble> {
        let all = |tx: &mut dyn Transaction| places::read(&tx.rows(places::all())?);
        self.run("reading the shared budgets", ClusterName(String::new()), all).await
    }

    async fn claim(&self, place: &Place, max: u32) -> Result<Claimed, Trouble> {
        let (cluster, place) = (place.cluster.clone(), place.clone());
        let claim = move |tx: &mut dyn Transaction| places::claim(tx, &place, max);
        self.run("taking a place in a shared budget", cluster, claim).await
    }

    async fn release(&self, place: &Place) -> Result<(), Trouble> {
        let (cluster, place) = (place.cluster.clone(), place.clone());
        let release = move |tx: &mut dyn Transaction| places::release(tx, &place);
        self.run("giving a place in a shared budget back", cluster, release).await
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use pitlane_model::ids::CaseId;

    use super::*;

    fn place(cluster: &str, node: &str, case: Option<u64>) -> Place {
        let since = "2026-03-01T10:00:00Z".parse().expect("a time");
        Place {
            budget: "row-7".into(),
            cluster: cluster.into(),
            node: node.into(),
            case: case.map(CaseId),
            since,
        }
    }

    #[tokio::test]
    async fn no_more_places_than_the_budget_has_and_ones_own_is_ones_own() {
        let dir = tempfile::tempdir().expect("a directory");
        let fleet = SqliteFleet::open(dir.path()).expect("opens");
        let about = std::fs::metadata(dir.path().join(FILE)).expect("is there");
        assert_eq!(about.permissions().mode() & 0o777, 0o600);
        let (berlin, paris) = (place("berlin", "pve1", Some(1)), place("paris", "pve1", Some(1)));
        assert_eq!(fleet.claim(&berlin, 1).await, Ok(Claimed::Granted));
        assert_eq!(fleet.claim(&berlin, 1).await, Ok(Claimed::Granted), "its own again");
        assert_eq!(fleet.claim(&paris, 1).await, Ok(Claimed::Full));
        assert_eq!(
            fleet.claim(&place("paris", "pve1", None), u32::MAX).await,
            Ok(Claimed::Granted),
            "recorded"
        );
        assert_eq!(fleet.places().await.expect("reads").len(), 2);
        drop(fleet);
        let again = SqliteFleet::open(dir.path()).expect("opens");
        again.release(&place("paris", "pve1", None)).await.expect("releases");
        again.release(&place("paris", "pve1", None)).await.expect("was given back already");
        assert_eq!(again.places().await, Ok(vec![berlin]));
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn of_many_at_the_same_time_so_many_are_granted_as_there_are_places() {
        let dir = tempfile::tempdir().expect("a directory");
        let fleet = SqliteFleet::open(dir.path()).expect("opens");
        let claims = (0..12).map(|i| {
            let fleet = fleet.clone();
            tokio::spawn(async move { fleet.claim(&place(&format!("c{i}"), "pve1", Some(1)), 3).await })
        });
        let mut granted = 0;
        for claim in claims.collect::<Vec<_>>() {
            granted += u32::from(claim.await.expect("ends") == Ok(Claimed::Granted));
        }
        assert_eq!(granted, 3);
    }
}
