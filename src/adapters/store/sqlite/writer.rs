//! The one thread that writes. Everything that waits when it looks goes into one transaction, and every waiter is
//! answered after the COMMIT: a hundred deliveries cost one wait for the disk.
//!
//! A write that fails by itself (a conflict, a rule) is undone alone; a COMMIT that fails fails all it carried.
//! Nothing is ever answered before it is durable.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use rusqlite::Connection;
use tokio::sync::{mpsc, oneshot};

use super::error::{StoreError, in_words};
use super::mark;
use super::open::Writable;
use super::transaction::OnFile;
use crate::store::meta::Meta;
use crate::store::sql::Transaction;

/// Writes that may wait. With more, the next write fails after [`DEADLINE`].
const WAITING_MAX: usize = 1024;

/// Writes in one transaction: enough to make the disk's wait cheap, few enough that the first need not wait long.
const GROUP_MAX: usize = 256;

/// From asking to the answer. Alertmanager gives up after 10 s (group_interval under 10 s), and then repeats.
const DEADLINE: Duration = Duration::from_secs(9);

/// Bytes that a disk has to take before it is believed to have room again, and the name under which they are written.
const TRIED_WITH: usize = 256 << 10;
const TRIED: &str = "tried";

/// What carries writes to the thread. Dropping it ends the thread, after what was accepted is written.
pub(super) struct Writer {
    /// The last commit failed as a whole.
    failing: Arc<AtomicBool>,
    /// Commits so far, also those that failed: nobody knows what became of them.
    written: Arc<AtomicU64>,
    jobs: Option<mpsc::Sender<Box<dyn Job>>>,
    thread: Option<JoinHandle<()>>,
}

impl Writer {
    pub(super) fn start(open: Writable) -> std::io::Result<Self> {
        let (jobs, waiting) = mpsc::channel(WAITING_MAX);
        let (failing, written) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
        let (fails, count) = (Arc::clone(&failing), Arc::clone(&written));
        let thread = std::thread::Builder::new()
            .name("store".into())
            .spawn(move || run(&open, waiting, &fails, &count))?;
        Ok(Self { failing, written, jobs: Some(jobs), thread: Some(thread) })
    }

    /// A new number after every commit, before the commit is reported. No other process writes to this file.
    ///
    /// # Errors
    /// The disk takes no writes, as far as the last one showed. After one that failed as much is written as a delivery may
    /// need, so that a loop that has nothing to write does not look well while deliveries are turned away.
    pub(super) async fn written(&self) -> Result<u64, StoreError> {
        if self.failing.load(Ordering::SeqCst) {
            for value in [Some("0".repeat(TRIED_WITH)), None] {
                let attempt = move |tx: &mut dyn Transaction| {
                    let mut meta = Meta::of(tx)?;
                    meta.set(TRIED, value.clone());
                    meta.write(tx)
                };
                self.write("trying whether the disk takes writes again", attempt).await?;
            }
        }
        Ok(self.written.load(Ordering::SeqCst))
    }

    /// Runs `work` inside a transaction on the writer's thread, and returns when that is committed.
    pub(super) async fn write<T, F>(&self, doing: &'static str, work: F) -> Result<T, StoreError>
    where
        T: Send + 'static,
        F: Fn(&mut dyn Transaction) -> Result<T, StoreError> + Send + 'static,
    {
        let (reply, answer) = oneshot::channel();
        let job = Box::new(Write { doing, work, result: None, reply });
        let round = async {
            let jobs = self.jobs.as_ref().ok_or(StoreError::Gone)?;
            jobs.send(job).await.map_err(|_| StoreError::Gone)?;
            answer.await.map_err(|_| StoreError::Gone)?
        };
        let late = StoreError::Late { doing, secs: DEADLINE.as_secs() };
        tokio::time::timeout(DEADLINE, round).await.unwrap_or(Err(late))
    }
}

impl Drop for Writer {
    /// Waits for the thread, so that the directory's lock is free when this returns.
    fn drop(&mut self) {
        self.jobs = None;
        if let Some(thread) = self.thread.take() {
            // A panic in there was already printed by the thread itself; here is nobody to tell it to.
            let _ = thread.join();
        }
    }
}

trait Job: Send {
    /// Does the work, from the beginning each time. `false`: it failed by itself, and is to be undone.
    fn run(&mut self, conn: &Connection) -> bool;
    /// Tells the waiter, once the fate of the transaction is known.
    fn answer(self: Box<Self>, committed: Result<(), &str>);
}

struct Write<T, F> {
    doing: &'static str,
    work: F,
    result: Option<Result<T, StoreError>>,
    reply: oneshot::Sender<Result<T, StoreError>>,
}

impl<T, F> Job for Write<T, F>
where
    T: Send,
    F: Fn(&mut dyn Transaction) -> Result<T, StoreError> + Send,
{
    fn run(&mut self, conn: &Connection) -> bool {
        let result = (self.work)(&mut OnFile::new(conn, self.doing));
        let stays = result.is_ok();
        self.result = Some(result);
        stays
    }

    fn answer(self: Box<Self>, committed: Result<(), &str>) {
        let lost = |why: &str| Err(StoreError::Uncommitted(why.to_owned()));
        let fate = match (committed, self.result) {
            (Ok(()), Some(result)) => result,
            // It had failed by itself, and that reason is the better one.
            (Err(_), Some(Err(own))) => Err(own),
            (Err(why), _) => lost(why),
            (Ok(()), None) => lost("it was not reached"),
        };
        // A caller that gave up waiting looks again by itself.
        let _ = self.reply.send(fate);
    }
}

fn run(
    open: &Writable,
    mut waiting: mpsc::Receiver<Box<dyn Job>>,
    failing: &AtomicBool,
    written: &AtomicU64,
) {
    let mut group = Vec::with_capacity(GROUP_MAX);
    while waiting.blocking_recv_many(&mut group, GROUP_MAX) > 0 {
        let committed = together(&open.conn, &mut group);
        if let Err(error) = &committed {
            if !open.conn.is_autocommit() {
                // If even this fails, the next BEGIN does too, and everybody hears of it.
                let _ = open.conn.execute_batch("ROLLBACK");
            }
            tracing::error!("the store could not commit {} writes: {error}", group.len());
        }
        failing.store(committed.is_err(), Ordering::SeqCst);
        written.fetch_add(1, Ordering::SeqCst);
        let committed = committed.map(|commits| open.mark.write(commits));
        for job in group.drain(..) {
            job.answer(committed.as_ref().copied().map_err(String::as_str));
        }
    }
}

/// One transaction for all. Where SQLite itself gives the transaction up (a full disk), the next statement fails, and
/// so does the whole group. The answer is the commit's number; the error is in words for people.
fn together(conn: &Connection, group: &mut [Box<dyn Job>]) -> Result<u64, String> {
    sql(conn, "BEGIN IMMEDIATE")?;
    // To go back to before a job, SQLite keeps every page that it changes a second time. Jobs hardly ever fail, and can be done
    // again: so they first run without.
    if !group.iter_mut().all(|job| job.run(conn)) {
        // SQLite may have given it up by itself; then this fails, and so does everything.
        sql(conn, "ROLLBACK")?;
        sql(conn, "BEGIN IMMEDIATE")?;
        for job in &mut *group {
            sql(conn, "SAVEPOINT job")?;
            if !job.run(conn) {
                sql(conn, "ROLLBACK TO job")?;
            }
            sql(conn, "RELEASE job")?;
        }
    }
    let commits = mark::count(conn).map_err(|error| error.chain())?;
    sql(conn, "COMMIT")?;
    Ok(commits)
}

fn sql(conn: &Connection, statement: &str) -> Result<(), String> {
    conn.prepare_cached(statement).and_then(|mut done| done.execute([])).map(drop).map_err(in_words)
}
