//! The store's statements for one cluster of the database.
//!
//! The work of a transaction is the same as for a file and waits for each answer, so it has a thread of its own. Statements that
//! need no answer are sent with the next question, or with the COMMIT.

use std::sync::Arc;

use pitlane_model::ids::ClusterName;
use pitlane_ports::{Fence, LeaseCheck};
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;

use super::conn::{Answers, Conn, Failure, READ, READ_ALL, WRITE, WRITE_ALL};
use super::lease::fencing;
use super::pool::{DEADLINE, PATIENCE, Pool};
use super::wakes::wake;
use crate::store::SqlStore;
use crate::store::error::StoreError;
use crate::store::sql::{Access, Database, Query, Row, Transaction, Value};

/// One cluster's store. Made by [`PostgresFleet::store`](super::PostgresFleet::store).
pub type PostgresStore = SqlStore<Cluster>;

pub struct Cluster {
    pub(super) pool: Arc<Pool>,
    pub(super) name: ClusterName,
    pub(super) lease: Arc<dyn LeaseCheck>,
}

impl Database for Cluster {
    async fn run<T, F>(&self, access: Access, doing: &'static str, work: F) -> Result<T, StoreError>
    where
        T: Send + 'static,
        F: Fn(&mut dyn Transaction) -> Result<T, StoreError> + Send + 'static,
    {
        let (mode, limit) = match access {
            Access::Read => (READ, DEADLINE),
            Access::ReadAll => (READ_ALL, PATIENCE),
            Access::TakeAllIn => (WRITE_ALL, PATIENCE),
            Access::TakeIn | Access::Decide => (WRITE, DEADLINE),
        };
        let fence = match access {
            Access::Decide => Some(self.lease.fence().ok_or_else(|| StoreError::Fenced(self.name.clone()))?),
            _ => None,
        };
        // Nobody waits for it any more: the thread that works on it hears of that.
        let given_up = CancellationToken::new();
        let _hears = given_up.clone().drop_guard();
        let round = async {
            let (mut work, mut tries) = (work, 0);
            loop {
                let lent = self.pool.lend().await?;
                let (name, fence, given_up) = (self.name.clone(), fence.clone(), given_up.clone());
                let handle = Handle::current();
                let task = tokio::task::spawn_blocking(move || {
                    let begin = Some(Begin { mode, fence });
                    let mut tx = OnServer {
                        conn: lent.conn(),
                        handle,
                        given_up,
                        cluster: &name,
                        begin,
                        unsent: Vec::new(),
                        woken: false,
                        failure: None,
                    };
                    let ended = tx.carry_out(&work);
                    (lent, work, ended)
                });
                let (lent, again, ended) = task.await.map_err(|_| StoreError::Gone)?;
                work = again;
                if let Some(ended) = lent.settle(ended, &mut tries, doing).await {
                    break ended;
                }
            }
        };
        let late = StoreError::Late { doing, secs: limit.as_secs() };
        tokio::time::timeout(limit, round).await.unwrap_or(Err(late))
    }

    /// Other instances write, too.
    async fn written(&self) -> Result<Option<u64>, StoreError> {
        Ok(None)
    }
}

/// How the transaction begins: with its first question.
struct Begin {
    mode: &'static str,
    fence: Option<Fence>,
}

struct OnServer<'a> {
    conn: &'a Conn,
    handle: Handle,
    given_up: CancellationToken,
    cluster: &'a ClusterName,
    begin: Option<Begin>,
    unsent: Vec<Query>,
    woken: bool,
    /// Why the database did not answer. The work knows only the store's own errors.
    failure: Option<Failure>,
}

impl OnServer<'_> {
    fn carry_out<T>(
        &mut self,
        work: impl Fn(&mut dyn Transaction) -> Result<T, StoreError>,
    ) -> Result<T, Failure> {
        let done = work(self).and_then(|done| self.end().map(|()| done));
        done.map_err(|error| self.failure.take().unwrap_or(Failure::Own(error)))
    }

    /// Sends what is not sent yet, and ends the transaction for good.
    fn end(&mut self) -> Result<(), StoreError> {
        if self.woken {
            self.unsent.push(wake(self.cluster));
        }
        if let Some(begin) = &self.begin {
            if self.unsent.is_empty() && begin.fence.is_none() {
                return Ok(());
            }
            self.ask(Vec::new())?;
        }
        let last = std::mem::take(&mut self.unsent);
        self.talk(last, true).map(drop)
    }

    fn talk(&mut self, queries: Vec<Query>, commit: bool) -> Result<Answers, StoreError> {
        let begin = self.begin.take();
        let mode = begin.as_ref().map(|begin| begin.mode);
        let fence = begin.and_then(|begin| begin.fence);
        let fencing = fence.as_ref().map(|fence| fencing(self.cluster, fence));
        let queries = fencing.into_iter().chain(queries).collect();
        let talk = async {
            tokio::select! {
                answers = self.conn.talk(mode, queries, commit) => answers,
                () = self.given_up.cancelled() => Err(Failure::Stale("it took too long".to_owned())),
            }
        };
        match self.handle.block_on(talk) {
            Ok(mut answers) if fence.is_some() => match answers.remove(0).is_empty() {
                false => Ok(answers),
                true => Err(StoreError::Fenced(self.cluster.clone())),
            },
            Ok(answers) => Ok(answers),
            Err(failure) => {
                self.failure = Some(failure);
                Err(StoreError::Gone)
            }
        }
    }

    /// The cluster's name is the first value of each statement.
    fn of_cluster(&self, query: Query) -> Query {
        let values = [Value::from(&self.cluster.0)].into_iter().chain(query.values).collect();
        Query { values, ..query }
    }
}

impl Transaction for OnServer<'_> {
    fn ask(&mut self, queries: Vec<Query>) -> Result<Vec<Vec<Row>>, StoreError> {
        let queries: Vec<Query> = queries.into_iter().map(|query| self.of_cluster(query)).collect();
        let before = std::mem::take(&mut self.unsent);
        let skipped = before.len();
        let mut answers = self.talk(before.into_iter().chain(queries).collect(), false)?;
        Ok(answers.split_off(skipped))
    }

    fn write(&mut self, query: Query) -> Result<(), StoreError> {
        let query = self.of_cluster(query);
        self.unsent.push(query);
        Ok(())
    }

    fn wake(&mut self) {
        self.woken = true;
    }
}
