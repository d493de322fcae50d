//! A small connection pool. Each use has a deadline and opens a new connection if the old one is closed; there is no
//! other reconnect logic.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane_model::locks::MutexExt;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::super::error::StoreError;
use super::conn::{PostgresConnection, TransactionError};
use super::settings::ConnectOptions;

/// The deadline of an ordinary transaction. It is shorter than the time after which Alertmanager gives up on a webhook
/// and retries. That time is Alertmanager's `group_interval`, but at least 10 s.
pub(super) const TRANSACTION_DEADLINE: Duration = Duration::from_secs(9);

/// The deadline of schema changes and of operator commands that read or import everything.
pub(super) const BULK_DEADLINE: Duration = Duration::from_secs(600);

/// The maximum number of attempts for one transaction. An attempt conflicts only if another transaction has committed,
/// so some transaction always makes progress.
const TRIES_MAX: u32 = 12;

/// Connections that idled longer are discarded, because a firewall or proxy may have dropped them.
const IDLE_MAX: Duration = Duration::from_secs(300);

pub(super) struct ConnectionPool {
    options: ConnectOptions,
    idle: Mutex<Vec<PostgresConnection>>,
    free: Arc<Semaphore>,
}

impl ConnectionPool {
    pub(super) fn new(options: ConnectOptions, max_connections: usize) -> Self {
        Self { options, idle: Mutex::default(), free: Arc::new(Semaphore::new(max_connections)) }
    }

    pub(super) async fn acquire_connection(self: &Arc<Self>) -> Result<PooledConnection, StoreError> {
        let permit = Arc::clone(&self.free).acquire_owned().await.map_err(|_| StoreError::ThreadEnded)?;
        let idle = loop {
            let idle = self.idle.lock_ignoring_poison().pop();
            match idle {
                Some(conn) if conn.is_closed() || conn.opened_at.elapsed() > IDLE_MAX => drop(conn),
                found => break found,
            }
        };
        let conn = match idle {
            Some(conn) => conn,
            None => PostgresConnection::open(&self.options).await?,
        };
        Ok(PooledConnection { conn, pool: Arc::clone(self), _permit: permit })
    }
}

/// A connection in use. If it is dropped instead of returned, it is closed, because replies may still be pending on it.
pub(super) struct PooledConnection {
    conn: PostgresConnection,
    pool: Arc<ConnectionPool>,
    _permit: OwnedSemaphorePermit,
}

impl PooledConnection {
    pub(super) fn connection(&self) -> &PostgresConnection {
        &self.conn
    }

    fn return_to_pool(mut self) {
        self.conn.opened_at = std::time::Instant::now();
        self.pool.idle.lock_ignoring_poison().push(self.conn);
    }

    /// Returns the connection to the pool, after a rollback if the attempt failed. Yields the final result, or `None`
    /// after a backoff if the caller should retry.
    pub(super) async fn finish_attempt_or_await_retry<T>(
        self,
        attempt_result: Result<T, TransactionError>,
        attempt_count: &mut u32,
        operation: &'static str,
    ) -> Option<Result<T, StoreError>> {
        let failure = match attempt_result {
            Ok(done) => {
                self.return_to_pool();
                return Some(Ok(done));
            }
            Err(failure) => failure,
        };
        if self.conn.try_roll_back().await {
            self.return_to_pool();
        }
        *attempt_count += 1;
        let again = matches!(failure, TransactionError::Raced(_) | TransactionError::ConnectionLost(_))
            && *attempt_count < TRIES_MAX;
        if again {
            let most = 5_u64 << (*attempt_count).min(7);
            // A random delay, so that conflicting transactions do not retry together.
            let random = RandomState::new().hash_one(&attempt_count);
            tokio::time::sleep(Duration::from_millis(1 + random % most)).await;
            return None;
        }
        Some(Err(match failure {
            TransactionError::Store(error) => error,
            TransactionError::CommitUnknown(why) => StoreError::CommitUnknown { doing: operation, why },
            TransactionError::ConnectionLost(why) => StoreError::Unreachable { why },
            TransactionError::Raced(why) | TransactionError::Rejected(why) => {
                StoreError::Remote { doing: operation, why }
            }
        }))
    }
}

/// Runs `$work` on a pooled connection, retrying after conflicts and lost connections, for at most `$limit`.
macro_rules! attempt {
    ($pool:expr, $limit:expr, $doing:expr, $conn:ident => $work:expr) => {{
        let round = async {
            let mut tries = 0;
            loop {
                let lent = $pool.acquire_connection().await?;
                let ended = {
                    let $conn = lent.connection();
                    $work.await
                };
                if let Some(ended) = lent.finish_attempt_or_await_retry(ended, &mut tries, $doing).await {
                    break ended;
                }
            }
        };
        let late = $crate::store::error::StoreError::Timeout { doing: $doing, secs: $limit.as_secs() };
        tokio::time::timeout($limit, round).await.unwrap_or(Err(late))
    }};
}

pub(super) use attempt;
