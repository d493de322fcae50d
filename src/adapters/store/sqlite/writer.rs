//! The single writer thread, with group commit. All queued writes go into one transaction, so a hundred deliveries cost
//! one disk sync.
//!
//! A write that fails on its own, for example with a conflict, is rolled back alone; a failed COMMIT fails the whole
//! group. No caller gets its result before the data is durable.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use rusqlite::Connection;
use tokio::sync::{mpsc, oneshot};

use super::change_log::EpisodeChangeLog;
use super::commit_mark;
use super::erase::{ERASING, erase_deleted_rows};
use super::error::{StoreError, describe_commit_error};
use super::open::WriteConnection;
use super::transaction::SqliteTransaction;
use crate::store::meta::MetaTable;
use crate::store::sql::{BoxedResult, BoxedWork, SqlTransaction, box_work};

/// The capacity of the write queue. When it is full, a further write waits and fails after [`DEADLINE`].
const WAITING_MAX: usize = 1024;

/// The most writes in one transaction. A larger group shares one disk sync among more writes, but makes its first write
/// wait longer.
const GROUP_MAX: usize = 256;

/// How long further writes may queue up after a commit of several. Their senders are likely to write again at once, and
/// a commit costs more processor time than ten alerts. A write that comes alone never waits. With twice this time, all
/// senders end up waiting together, and a flood of visits to the status page slows them (`tests/bench/status-page`).
const GATHER_FOR: Duration = Duration::from_micros(500);

/// The deadline of one write. It is shorter than Alertmanager's shortest webhook timeout of 10 s, after which
/// Alertmanager retries. That timeout applies if its `group_interval` is under 10 s.
const DEADLINE: Duration = Duration::from_secs(9);

/// The size of the test write that shows whether the disk has room again. It is stored under the `meta` key
/// `PROBE_KEY`.
const PROBE_BYTES: usize = 256 << 10;
const PROBE_KEY: &str = "tried";

/// The handle that sends writes to the writer thread. Dropping it stops the thread once the queued writes are done.
pub(super) struct WriterHandle {
    /// Whether the last commit failed as a whole.
    failing: Arc<AtomicBool>,
    /// The number of commits so far. Failed ones count too, because they may have taken effect.
    commit_count: Arc<AtomicU64>,
    jobs: Option<mpsc::Sender<QueuedWrite>>,
    thread: Option<JoinHandle<()>>,
}

impl WriterHandle {
    pub(super) fn spawn_thread(
        connection: WriteConnection,
        change_log: Arc<EpisodeChangeLog>,
    ) -> std::io::Result<Self> {
        let (jobs, waiting) = mpsc::channel(WAITING_MAX);
        let failing = Arc::new(AtomicBool::new(false));
        let commit_count = Arc::new(AtomicU64::new(0));
        let fails = Arc::clone(&failing);
        let count = Arc::clone(&commit_count);
        let thread = std::thread::Builder::new()
            .name("store".into())
            .spawn(move || run_writer_loop(&connection, &change_log, waiting, &fails, &count))?;
        Ok(Self { failing, commit_count, jobs: Some(jobs), thread: Some(thread) })
    }

    /// Returns a counter that changes with every commit, before the commit is reported. The counter covers all writes,
    /// because no other process writes to the database.
    ///
    /// After a failed commit, this function makes a test write as large as an alert delivery. Without that test, an
    /// idle loop would look healthy while deliveries are rejected.
    ///
    /// # Errors
    /// The disk refuses writes.
    pub(super) async fn commit_count_if_writable(&self) -> Result<u64, StoreError> {
        if self.failing.load(Ordering::SeqCst) {
            for value in [Some("0".repeat(PROBE_BYTES)), None] {
                let attempt = move |tx: &mut dyn SqlTransaction| {
                    let mut meta = MetaTable::load(tx)?;
                    meta.set(PROBE_KEY, value.clone());
                    meta.save_changes(tx)
                };
                self.run_write("trying whether the disk takes writes again", box_work(attempt)).await?;
            }
        }
        Ok(self.commit_count.load(Ordering::SeqCst))
    }

    /// Runs `work` inside a transaction on the writer's thread, and returns when that is committed.
    pub(super) async fn run_write(&self, operation: &'static str, work: BoxedWork) -> BoxedResult {
        self.queue_and_await(operation, work, AfterCommit::Nothing).await
    }

    /// Erases the rows that earlier writes have deleted. Other writes wait meanwhile.
    pub(super) async fn erase_deleted_rows(&self) -> Result<(), StoreError> {
        self.queue_and_await(ERASING, box_work(|_| Ok(())), AfterCommit::EraseDeletedRows).await.map(drop)
    }

    async fn queue_and_await(
        &self,
        operation: &'static str,
        work: BoxedWork,
        after_commit: AfterCommit,
    ) -> BoxedResult {
        let (reply, answer) = oneshot::channel();
        let job = QueuedWrite { operation, work, after_commit, result: None, reply };
        let write = async {
            let jobs = self.jobs.as_ref().ok_or(StoreError::ThreadEnded)?;
            jobs.send(job).await.map_err(|_| StoreError::ThreadEnded)?;
            answer.await.map_err(|_| StoreError::ThreadEnded)?
        };
        let late = StoreError::Timeout { doing: operation, secs: DEADLINE.as_secs() };
        tokio::time::timeout(DEADLINE, write).await.unwrap_or(Err(late))
    }
}

impl Drop for WriterHandle {
    /// Waits for the thread, so that the directory's lock is free when this returns.
    fn drop(&mut self) {
        self.jobs = None;
        if let Some(thread) = self.thread.take() {
            // Ignore a panic of the thread: it has already been printed, and `drop` cannot report it.
            let _ = thread.join();
        }
    }
}

struct QueuedWrite {
    operation: &'static str,
    work: BoxedWork,
    after_commit: AfterCommit,
    result: Option<BoxedResult>,
    reply: oneshot::Sender<BoxedResult>,
}

/// What a write needs that SQLite cannot do inside a transaction.
#[derive(PartialEq, Eq)]
enum AfterCommit {
    Nothing,
    EraseDeletedRows,
}

impl QueuedWrite {
    /// Runs the work; may be called again after a rollback. Returns `false` if it failed and must be rolled back.
    fn try_run_in_transaction(&mut self, conn: &Connection, change_log: &EpisodeChangeLog) -> bool {
        let result = (self.work)(&mut SqliteTransaction::new(conn, self.operation).with_change_log(Some(change_log)));
        let succeeded = result.is_ok();
        self.result = Some(result);
        succeeded
    }

    /// Sends the result to the caller, once the transaction has committed or failed.
    fn send_result(self, committed: Result<(), &str>) {
        let lost = |why: &str| Err(StoreError::Uncommitted(why.to_owned()));
        let outcome = match (committed, self.result) {
            (Ok(()), Some(result)) => result,
            // Both the write and the commit failed. Report the write's error, because it is more specific.
            (Err(_), Some(Err(own))) => Err(own),
            (Err(why), _) => lost(why),
            (Ok(()), None) => lost("it was not reached"),
        };
        // Ignore the error: the caller has timed out, and will read the state again.
        let _ = self.reply.send(outcome);
    }
}

fn run_writer_loop(
    connection: &WriteConnection,
    change_log: &EpisodeChangeLog,
    mut queue: mpsc::Receiver<QueuedWrite>,
    last_commit_failed: &AtomicBool,
    commit_count: &AtomicU64,
) {
    let mut group = Vec::with_capacity(GROUP_MAX);
    while queue.blocking_recv_many(&mut group, GROUP_MAX) > 0 {
        let committed = commit_jobs_returning_commit_number(&connection.conn, change_log, &mut group);
        if let Err(error) = &committed {
            if !connection.conn.is_autocommit() {
                // Ignore the error: if the rollback fails, the next BEGIN fails too, and that is reported.
                let _ = connection.conn.execute_batch("ROLLBACK");
            }
            tracing::error!("the store could not commit {} writes: {error}", group.len());
        }
        change_log.mark_transactions_ended();
        last_commit_failed.store(committed.is_err(), Ordering::SeqCst);
        commit_count.fetch_add(1, Ordering::SeqCst);
        let committed = committed.map(|commits| connection.mark.write_commit_count(commits));
        let has_several_senders = group.len() > 1;
        for mut job in group.drain(..) {
            if job.after_commit == AfterCommit::EraseDeletedRows
                && let Err(error) = erase_deleted_rows(&connection.conn)
            {
                job.result = Some(Err(error));
            }
            job.send_result(committed.as_ref().copied().map_err(String::as_str));
        }
        if has_several_senders {
            std::thread::sleep(GATHER_FOR);
        }
    }
}

/// Runs all jobs in one transaction, and returns the commit's number or an error message. If SQLite aborts the
/// transaction, for example on a full disk, the whole group fails.
fn commit_jobs_returning_commit_number(
    conn: &Connection,
    change_log: &EpisodeChangeLog,
    group: &mut [QueuedWrite],
) -> Result<u64, String> {
    execute_statement(conn, "BEGIN IMMEDIATE")?;
    // Try without savepoints first, because they make SQLite copy every changed page. Jobs rarely fail; if one does,
    // all are rerun with savepoints.
    if !group.iter_mut().all(|job| job.try_run_in_transaction(conn, change_log)) {
        // This ROLLBACK fails if SQLite has already aborted the transaction. The whole group of writes then fails.
        execute_statement(conn, "ROLLBACK")?;
        execute_statement(conn, "BEGIN IMMEDIATE")?;
        for job in &mut *group {
            execute_statement(conn, "SAVEPOINT job")?;
            if !job.try_run_in_transaction(conn, change_log) {
                execute_statement(conn, "ROLLBACK TO job")?;
            }
            execute_statement(conn, "RELEASE job")?;
        }
    }
    let commits = commit_mark::increment_commit_count(conn).map_err(|error| error.full_message())?;
    execute_statement(conn, "COMMIT")?;
    Ok(commits)
}

fn execute_statement(conn: &Connection, statement: &str) -> Result<(), String> {
    conn.prepare_cached(statement).and_then(|mut done| done.execute([])).map(drop).map_err(describe_commit_error)
}
