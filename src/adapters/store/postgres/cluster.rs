//! Runs the store's transactions for one cluster in PostgreSQL.
//!
//! The transaction code is shared with SQLite and blocks on each result, so it runs on its own thread. Statements
//! without a result are sent together with the next query or with the COMMIT.

use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::alert::EpisodeKey;
use pitlane_model::ids::ClusterName;
use pitlane_ports::{FencingToken, LeaseCheck};
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;

use super::change_log;
use super::conn::{
    BEGIN_LONG_READ, BEGIN_LONG_WRITE, BEGIN_READ, BEGIN_WRITE, PostgresConnection, QueryResults, TransactionError,
};
use super::lease::fencing_query;
use super::pool::{BULK_DEADLINE, ConnectionPool, TRANSACTION_DEADLINE};
use crate::store::episode_cache::{ChangeCursor, EpisodeChanges};
use crate::store::error::StoreError;
use crate::store::sql::{
    BoxedResult, BoxedWork, SqlDatabase, SqlQuery, SqlRow, SqlTransaction, SqlValue, TransactionMode,
};

pub(super) struct ClusterDatabase {
    pub(super) pool: Arc<ConnectionPool>,
    pub(super) name: ClusterName,
    pub(super) lease: Arc<dyn LeaseCheck>,
}

#[async_trait]
impl SqlDatabase for ClusterDatabase {
    async fn run_boxed_work(&self, access: TransactionMode, doing: &'static str, work: BoxedWork) -> BoxedResult {
        let (mode, limit) = match access {
            TransactionMode::Read => (BEGIN_READ, TRANSACTION_DEADLINE),
            TransactionMode::ReadAll => (BEGIN_LONG_READ, BULK_DEADLINE),
            TransactionMode::Import => (BEGIN_LONG_WRITE, BULK_DEADLINE),
            TransactionMode::Ingest | TransactionMode::Decide => (BEGIN_WRITE, TRANSACTION_DEADLINE),
        };
        let fence = match access {
            TransactionMode::Decide => {
                Some(self.lease.fencing_token().ok_or_else(|| StoreError::Fenced(self.name.clone()))?)
            }
            _ => None,
        };
        let term = self.lease.fencing_token().map(|token| token.term);
        // Cancels the blocking thread's work when this future times out or is dropped.
        let cancelled = CancellationToken::new();
        let _hears = cancelled.clone().drop_guard();
        let attempts = async {
            let mut work = work;
            let mut tries = 0;
            loop {
                let lent = self.pool.acquire_connection().await?;
                let name = self.name.clone();
                let fence = fence.clone();
                let cancelled = cancelled.clone();
                let handle = Handle::current();
                let task = tokio::task::spawn_blocking(move || {
                    let begin = Some(PendingBegin { mode, fence });
                    let mut tx = PostgresTransaction {
                        conn: lent.connection(),
                        handle,
                        cancelled,
                        cluster: &name,
                        begin,
                        unsent: Vec::new(),
                        term,
                        wake_requested: false,
                        changed_episodes: Vec::new(),
                        failure: None,
                    };
                    let ended = tx.run_and_commit(&work);
                    (lent, work, ended)
                });
                let (lent, again, ended) = task.await.map_err(|_| StoreError::ThreadEnded)?;
                work = again;
                if let Some(ended) = lent.finish_attempt_or_await_retry(ended, &mut tries, doing).await {
                    break ended;
                }
            }
        };
        let late = StoreError::Timeout { doing, secs: limit.as_secs() };
        tokio::time::timeout(limit, attempts).await.unwrap_or(Err(late))
    }

    /// Always `None`: other instances write too, so there is no local count of writes.
    async fn write_count(&self) -> Result<Option<u64>, StoreError> {
        Ok(None)
    }

    /// The files and logs are the server's own, and `pg_dump` copies no deleted row.
    async fn erase_deleted_rows(&self) -> Result<(), StoreError> {
        Ok(())
    }

    fn is_latest_change(&self, _cursor: &ChangeCursor) -> bool {
        false
    }
}

/// The BEGIN statement and lease check, which are sent with the transaction's first query.
struct PendingBegin {
    mode: &'static str,
    fence: Option<FencingToken>,
}

struct PostgresTransaction<'a> {
    conn: &'a PostgresConnection,
    handle: Handle,
    cancelled: CancellationToken,
    cluster: &'a ClusterName,
    begin: Option<PendingBegin>,
    unsent: Vec<SqlQuery>,
    /// The term of the lease, if this instance holds it.
    term: Option<u64>,
    wake_requested: bool,
    changed_episodes: Vec<EpisodeKey>,
    /// The database's actual error. It is kept here because the transaction code can only return a `StoreError`.
    failure: Option<TransactionError>,
}

impl PostgresTransaction<'_> {
    fn run_and_commit<T>(
        &mut self,
        work: impl Fn(&mut dyn SqlTransaction) -> Result<T, StoreError>,
    ) -> Result<T, TransactionError> {
        let done = work(self).and_then(|done| self.commit().map(|()| done));
        done.map_err(|error| self.failure.take().unwrap_or(TransactionError::Store(error)))
    }

    /// Sends the remaining statements and commits.
    fn commit(&mut self) -> Result<(), StoreError> {
        let changed = std::mem::take(&mut self.changed_episodes);
        if self.wake_requested || !changed.is_empty() {
            change_log::append_change_log_entry(self, changed)?;
        }
        if let Some(begin) = &self.begin {
            if self.unsent.is_empty() && begin.fence.is_none() {
                return Ok(());
            }
            self.query_batch(Vec::new())?;
        }
        let last = std::mem::take(&mut self.unsent);
        self.send_queries(last, true).map(drop)
    }

    fn send_queries(&mut self, queries: Vec<SqlQuery>, then_commit: bool) -> Result<QueryResults, StoreError> {
        let begin = self.begin.take();
        let mode = begin.as_ref().map(|begin| begin.mode);
        let fence = begin.and_then(|begin| begin.fence);
        let fencing = fence.as_ref().map(|fence| fencing_query(self.cluster, fence));
        let queries = fencing.into_iter().chain(queries).collect();
        let talk = async {
            tokio::select! {
                answers = self.conn.send_pipelined(mode, queries, then_commit) => answers,
                () = self.cancelled.cancelled() => Err(TransactionError::ConnectionLost("it took too long".to_owned())),
            }
        };
        match self.handle.block_on(talk) {
            Ok(mut answers) if fence.is_some() => {
                if answers.remove(0).is_empty() {
                    Err(StoreError::Fenced(self.cluster.clone()))
                } else {
                    Ok(answers)
                }
            }
            Ok(answers) => Ok(answers),
            Err(failure) => {
                self.failure = Some(failure);
                Err(StoreError::ThreadEnded)
            }
        }
    }

    /// Binds the cluster's name as the statement's first parameter.
    fn bind_cluster(&self, query: SqlQuery) -> SqlQuery {
        let values = [SqlValue::from(&self.cluster.0)].into_iter().chain(query.values).collect();
        SqlQuery { values, ..query }
    }
}

impl SqlTransaction for PostgresTransaction<'_> {
    fn query_batch(&mut self, queries: Vec<SqlQuery>) -> Result<Vec<Vec<SqlRow>>, StoreError> {
        let queries: Vec<SqlQuery> = queries.into_iter().map(|query| self.bind_cluster(query)).collect();
        let before = std::mem::take(&mut self.unsent);
        let skipped = before.len();
        let mut answers = self.send_queries(before.into_iter().chain(queries).collect(), false)?;
        Ok(answers.split_off(skipped))
    }

    fn execute(&mut self, query: SqlQuery) -> Result<(), StoreError> {
        let query = self.bind_cluster(query);
        self.unsent.push(query);
        Ok(())
    }

    fn request_decision_loop_wake(&mut self) {
        self.wake_requested = true;
    }

    fn log_episode_changes(&mut self, keys: Vec<EpisodeKey>) {
        self.changed_episodes.extend(keys);
    }

    /// An instance without the lease runs no turns, so it caches nothing.
    fn list_episode_changes(&mut self, after: Option<&ChangeCursor>) -> Result<EpisodeChanges, StoreError> {
        match self.term {
            Some(term) => change_log::list_changes(self, term, after),
            None => Ok(EpisodeChanges::default()),
        }
    }
}
