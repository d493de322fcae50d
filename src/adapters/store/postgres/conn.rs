//! One PostgreSQL connection. Statements are pipelined, so a transaction needs another round trip only when a query
//! depends on an earlier result.

use std::sync::Arc;
use std::time::Instant;

use futures::future::{BoxFuture, FutureExt as _, join_all};
use pitlane_net::format_error_chain;
use rustls::ClientConfig;
use tokio::task::JoinHandle;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::ToSql;
use tokio_postgres::{Client, Config, Error, NoTls};

use super::settings::ConnectOptions;
use super::tls::RustlsConnectorFactory;
use super::values;
use crate::store::error::StoreError;
use crate::store::sql::{SqlQuery, SqlRow};

/// Begins a write whose commit is durable once acknowledged. The database aborts the transaction if it idles, so that a
/// stalled process cannot block others.
pub(super) const BEGIN_WRITE: &str = "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = '8s'; \
    SET LOCAL idle_in_transaction_session_timeout = '5s'; SET LOCAL synchronous_commit = 'on'";
/// Begins a read of one consistent snapshot.
pub(super) const BEGIN_READ: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL statement_timeout = '10s'; \
    SET LOCAL idle_in_transaction_session_timeout = '5s'";
/// Begins a read with long timeouts, for operator commands that read everything.
pub(super) const BEGIN_LONG_READ: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; \
    SET LOCAL statement_timeout = '300s'; SET LOCAL idle_in_transaction_session_timeout = '60s'";
/// Begins a write with long timeouts, for imports and schema changes.
pub(super) const BEGIN_LONG_WRITE: &str = "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = '300s'; \
    SET LOCAL idle_in_transaction_session_timeout = '60s'; SET LOCAL synchronous_commit = 'on'";

/// Makes the server drop the sessions of dead clients. A client that loses its network or power never closes its
/// session. By default the server keeps such a session for two hours, and it allows only about a hundred sessions.
///
/// With these settings the server probes a client after 10 s of silence, and drops it after another 15 s without a
/// reply. It also drops a client that does not acknowledge data for 25 s.
const KEEPALIVE_SETTINGS: [&str; 4] =
    ["tcp_keepalives_idle=10", "tcp_keepalives_interval=5", "tcp_keepalives_count=3", "tcp_user_timeout=25000"];

/// How connection poolers and compatible databases refuse settings in the startup message.
const STARTUP_OPTIONS_REFUSED: [SqlState; 3] =
    [SqlState::PROTOCOL_VIOLATION, SqlState::UNDEFINED_OBJECT, SqlState::FEATURE_NOT_SUPPORTED];

/// Adds the keepalive settings to the startup options that the database URL already has.
fn with_keepalive_options(config: &Config) -> Config {
    let keepalive = KEEPALIVE_SETTINGS.map(|setting| format!("-c {setting}")).join(" ");
    let mut extended = config.clone();
    extended.options(format!("{keepalive} {}", config.get_options().unwrap_or_default()).trim_end());
    extended
}

pub(super) type QueryResults = Vec<Vec<SqlRow>>;

/// Why a transaction did not complete.
#[derive(Debug)]
pub(super) enum TransactionError {
    /// An error from pitlane's own code; a retry would fail the same way.
    Store(StoreError),
    /// The transaction conflicted with a concurrent one; retry it.
    Raced(String),
    /// The connection was lost before COMMIT was sent; retry on another one.
    ConnectionLost(String),
    /// The connection was lost while waiting for the reply to COMMIT, so the transaction may have been committed.
    CommitUnknown(String),
    Rejected(String),
}

impl From<StoreError> for TransactionError {
    fn from(error: StoreError) -> Self {
        Self::Store(error)
    }
}

pub(super) struct PostgresConnection {
    client: Client,
    task: JoinHandle<()>,
    pub(super) opened_at: Instant,
}

impl Drop for PostgresConnection {
    fn drop(&mut self) {
        // Abort the task, or a hung server would keep it and its socket alive.
        self.task.abort();
    }
}

impl PostgresConnection {
    pub(super) async fn open(options: &ConnectOptions) -> Result<Self, StoreError> {
        let tls = options.tls.as_ref();
        // The settings travel in the startup message, so that they also cover a client that dies before its first
        // statement.
        let opened = match Self::start_session(&with_keepalive_options(&options.config), tls).await {
            Err(error) if error.code().is_some_and(|code| STARTUP_OPTIONS_REFUSED.contains(code)) => {
                Self::start_session(&options.config, tls).await
            }
            opened => opened,
        };
        let conn = opened.map_err(|error| StoreError::Unreachable { why: describe_postgres_error(&error) })?;
        // For servers that refuse or ignore startup options. Errors are ignored: some databases lack these settings.
        let statements = KEEPALIVE_SETTINGS.map(|setting| format!("SET {setting}")).join("; ");
        let _ = conn.client.batch_execute(&statements).await;
        Ok(conn)
    }

    async fn start_session(config: &Config, tls: Option<&Arc<ClientConfig>>) -> Result<Self, Error> {
        let (client, task) = match tls {
            Some(tls) => {
                let (client, connection) = config.connect(RustlsConnectorFactory(tls.clone())).await?;
                (client, tokio::spawn(connection.map(drop)))
            }
            None => {
                let (client, connection) = config.connect(NoTls).await?;
                (client, tokio::spawn(connection.map(drop)))
            }
        };
        Ok(Self { client, task, opened_at: Instant::now() })
    }

    pub(super) fn is_closed(&self) -> bool {
        self.client.is_closed()
    }

    /// Begins a transaction and runs its first queries.
    pub(super) async fn begin_and_run_queries(
        &self,
        begin_statement: &'static str,
        queries: Vec<SqlQuery>,
    ) -> Result<QueryResults, TransactionError> {
        self.send_pipelined(Some(begin_statement), queries, false).await
    }

    /// Runs the transaction's last statements and commits.
    pub(super) async fn run_queries_and_commit(
        &self,
        queries: Vec<SqlQuery>,
    ) -> Result<QueryResults, TransactionError> {
        self.send_pipelined(None, queries, true).await
    }

    /// Runs a whole transaction in one round trip. It may contain only one statement that writes. The statements are
    /// sent before BEGIN is known to have succeeded, so several writes might not be atomic.
    pub(super) async fn run_transaction(
        &self,
        begin_statement: &'static str,
        queries: Vec<SqlQuery>,
    ) -> Result<QueryResults, TransactionError> {
        self.send_pipelined(Some(begin_statement), queries, true).await
    }

    /// Rolls the transaction back. Returns false if the connection is unusable.
    pub(super) async fn try_roll_back(&self) -> bool {
        !self.is_closed() && self.client.batch_execute("ROLLBACK").await.is_ok()
    }

    /// Executes statements that return no rows, such as schema changes.
    pub(super) async fn execute_batch(&self, statements: &str) -> Result<(), TransactionError> {
        self.client.batch_execute(statements).await.map_err(|error| classify_error(&error, false))
    }

    pub(super) async fn send_pipelined(
        &self,
        begin: Option<&'static str>,
        queries: Vec<SqlQuery>,
        commit: bool,
    ) -> Result<QueryResults, TransactionError> {
        let simple = |statement: &'static str| -> BoxFuture<'_, Result<Vec<SqlRow>, Error>> {
            async move { self.client.batch_execute(statement).await.map(|()| Vec::new()) }.boxed()
        };
        let mut waiting: Vec<BoxFuture<'_, Result<Vec<SqlRow>, Error>>> = Vec::with_capacity(queries.len() + 2);
        waiting.extend(begin.map(simple));
        for query in queries {
            waiting.push(
                async move {
                    let text = query.text.replace('?', "$") + if query.for_update { " FOR UPDATE" } else { "" };
                    let with: Vec<_> = query.values.into_iter().map(values::to_typed_parameter).collect();
                    let with: Vec<_> = with.iter().map(|(v, of)| (&**v as &(dyn ToSql + Sync), of.clone())).collect();
                    self.client.query_typed(&text, &with).await?.iter().map(values::convert_row).collect()
                }
                .boxed(),
            );
        }
        waiting.extend(commit.then(|| simple("COMMIT")));
        // `join_all` polls the futures in order, and each statement is sent when it is first polled.
        let answers = join_all(waiting).await;
        // The first error is the cause; later ones only report that the transaction was aborted.
        let failed = answers.iter().position(Result::is_err);
        // A read-only transaction, or one whose BEGIN failed, has certainly written nothing.
        let writes = commit && begin.is_none_or(|mode| [BEGIN_WRITE, BEGIN_LONG_WRITE].contains(&mode));
        let may_have_written = writes && !(begin.is_some() && failed == Some(0));
        let answers: Result<QueryResults, Error> = answers.into_iter().collect();
        let mut answers = answers.map_err(|error| classify_error(&error, may_have_written))?;
        if begin.is_some() {
            answers.remove(0);
        }
        Ok(answers)
    }
}

fn classify_error(error: &Error, committing: bool) -> TransactionError {
    let message = describe_postgres_error(error);
    match error.code() {
        Some(code)
            if [
                SqlState::T_R_SERIALIZATION_FAILURE,
                SqlState::T_R_DEADLOCK_DETECTED,
                SqlState::UNIQUE_VIOLATION,
                SqlState::LOCK_NOT_AVAILABLE,
                // Two instances created the tables at once: IF NOT EXISTS does not see the other one's uncommitted
                // tables.
                SqlState::DUPLICATE_TABLE,
                SqlState::DUPLICATE_OBJECT,
            ]
            .contains(code) =>
        {
            TransactionError::Raced(message)
        }
        // Distributed databases send this code, with the text "result is ambiguous", when a commit's outcome is
        // unknown.
        Some(code) if *code == SqlState::T_R_STATEMENT_COMPLETION_UNKNOWN => TransactionError::CommitUnknown(message),
        // The server is shutting down, the connection failed, or the session idled for too long.
        Some(code) if ["57P", "08", "25P03"].iter().any(|class| code.code().starts_with(class)) => {
            if committing {
                TransactionError::CommitUnknown(message)
            } else {
                TransactionError::ConnectionLost(message)
            }
        }
        Some(_) => TransactionError::Rejected(message),
        None if committing => TransactionError::CommitUnknown(message),
        None => TransactionError::ConnectionLost(message),
    }
}

/// Describes the error and its sources, without any parameter values.
pub(super) fn describe_postgres_error(error: &Error) -> String {
    if let Some(db_error) = error.as_db_error() {
        return format!("{} (SQLSTATE {})", db_error.message(), db_error.code().code());
    }
    format_error_chain(error)
}
