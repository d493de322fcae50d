//! Slots in the budgets that clusters share, in an SQLite file separate from the clusters' own. Only the process that
//! has locked the fleet's state directory writes to it.

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::ids::ClusterName;
use pitlane_model::locks::MutexExt;
use pitlane_model::rules::shared_budget::BudgetSlot;
use pitlane_model::seen::PortError;
use pitlane_ports::{SharedBudgetPort, SlotClaimResult};
use rusqlite::{Connection, TransactionBehavior};

use super::connect::classify_open_error;
use super::error::{StoreError, map_sqlite_error};
use super::open::create_private_file;
use super::transaction::SqliteTransaction;
use crate::store::budget_slots;
use crate::store::sql::SqlTransaction;

const FILE: &str = "fleet.db";

/// The deadline for one transaction. The table has only a few rows, so a longer wait means a slow disk.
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
    /// Opens the file in the fleet's state directory, which the caller must have locked.
    ///
    /// # Errors
    /// The file cannot be opened or is not a valid database.
    pub fn open(dir: &Path) -> Result<Self, StoreError> {
        let file = dir.join(FILE);
        create_private_file(dir, &file)?;
        let open = || -> rusqlite::Result<Connection> {
            let conn = Connection::open(&file)?;
            conn.busy_timeout(DEADLINE)?;
            // A slot must be on disk before it is reported as granted.
            conn.pragma_update(None, "synchronous", "FULL")?;
            conn.pragma_update_and_check(None, "journal_mode", "WAL", |_| Ok(()))?;
            conn.execute_batch(SCHEMA)?;
            Ok(conn)
        };
        let conn = open().map_err(|error| classify_open_error(&file, error))?;
        Ok(Self { conn: Arc::new(Mutex::new(conn)) })
    }

    /// Runs `work` in a transaction that excludes all others, with `cluster` bound as the statements' first parameter.
    async fn run_transaction<T, F>(
        &self,
        operation: &'static str,
        cluster: ClusterName,
        work: F,
    ) -> Result<T, PortError>
    where
        T: Send + 'static,
        F: FnOnce(&mut dyn SqlTransaction) -> Result<T, StoreError> + Send + 'static,
    {
        let conn = Arc::clone(&self.conn);
        let task = tokio::task::spawn_blocking(move || -> Result<T, StoreError> {
            // Ignore poisoning: a transaction that panicked was rolled back when it was dropped.
            let mut conn = conn.lock_ignoring_poison();
            let tx =
                conn.transaction_with_behavior(TransactionBehavior::Immediate).map_err(map_sqlite_error(operation))?;
            let done = work(&mut SqliteTransaction::for_cluster(&tx, operation, &cluster.0))?;
            tx.commit().map_err(map_sqlite_error(operation))?;
            Ok(done)
        });
        let late = StoreError::Timeout { doing: operation, secs: DEADLINE.as_secs() };
        match tokio::time::timeout(DEADLINE, task).await {
            Ok(Ok(answer)) => Ok(answer?),
            Ok(Err(_)) => Err(StoreError::ThreadEnded.into()),
            Err(_) => Err(late.into()),
        }
    }
}

#[async_trait]
impl SharedBudgetPort for SqliteFleet {
    async fn list_slots(&self) -> Result<Vec<BudgetSlot>, PortError> {
        let all =
            |tx: &mut dyn SqlTransaction| budget_slots::parse_slots(&tx.query_rows(budget_slots::all_slots_query())?);
        self.run_transaction("reading the shared budgets", ClusterName(String::new()), all).await
    }

    async fn claim_slot(&self, place: &BudgetSlot, max: u32) -> Result<SlotClaimResult, PortError> {
        let cluster = place.cluster.clone();
        let place = place.clone();
        let claim = move |tx: &mut dyn SqlTransaction| budget_slots::claim_slot(tx, &place, max);
        self.run_transaction("taking a slot in a shared budget", cluster, claim).await
    }

    async fn release_slot(&self, place: &BudgetSlot) -> Result<(), PortError> {
        let cluster = place.cluster.clone();
        let place = place.clone();
        let release = move |tx: &mut dyn SqlTransaction| budget_slots::release_slot(tx, &place);
        self.run_transaction("releasing a slot in a shared budget", cluster, release).await
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use pitlane_model::ids::CaseId;

    use super::*;

    fn budget_slot(cluster: &str, node: &str, case: Option<u64>) -> BudgetSlot {
        let since = "2026-03-01T10:00:00Z".parse().expect("a time");
        BudgetSlot { budget: "row-7".into(), cluster: cluster.into(), node: node.into(), case: case.map(CaseId), since }
    }

    #[tokio::test]
    async fn a_full_budget_refuses_new_slots_but_grants_a_held_one_again() {
        let dir = tempfile::tempdir().expect("a directory");
        let fleet = SqliteFleet::open(dir.path()).expect("opens");
        let about = std::fs::metadata(dir.path().join(FILE)).expect("is there");
        assert_eq!(about.permissions().mode() & 0o777, 0o600);
        let berlin = budget_slot("berlin", "pve1", Some(1));
        let paris = budget_slot("paris", "pve1", Some(1));
        assert_eq!(fleet.claim_slot(&berlin, 1).await, Ok(SlotClaimResult::Granted));
        assert_eq!(fleet.claim_slot(&berlin, 1).await, Ok(SlotClaimResult::Granted), "its own again");
        assert_eq!(fleet.claim_slot(&paris, 1).await, Ok(SlotClaimResult::Full));
        assert_eq!(
            fleet.claim_slot(&budget_slot("paris", "pve1", None), u32::MAX).await,
            Ok(SlotClaimResult::Granted),
            "recorded"
        );
        assert_eq!(fleet.list_slots().await.expect("reads").len(), 2);
        drop(fleet);
        let again = SqliteFleet::open(dir.path()).expect("opens");
        again.release_slot(&budget_slot("paris", "pve1", None)).await.expect("releases");
        again.release_slot(&budget_slot("paris", "pve1", None)).await.expect("was given back already");
        assert_eq!(again.list_slots().await, Ok(vec![berlin]));
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn concurrent_claims_are_granted_up_to_the_limit() {
        let dir = tempfile::tempdir().expect("a directory");
        let fleet = SqliteFleet::open(dir.path()).expect("opens");
        let claims = (0..12).map(|i| {
            let fleet = fleet.clone();
            tokio::spawn(async move { fleet.claim_slot(&budget_slot(&format!("c{i}"), "pve1", Some(1)), 3).await })
        });
        let mut granted = 0;
        for claim in claims.collect::<Vec<_>>() {
            granted += u32::from(claim.await.expect("ends") == Ok(SlotClaimResult::Granted));
        }
        assert_eq!(granted, 3);
    }
}
