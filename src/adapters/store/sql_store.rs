//! One cluster's memory behind the ports, wherever its rows are. Every promise of [`Store`] is kept here, once.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use pitlane_model::alert::{Episode, EpisodeKey, Episodes, Listed};
use pitlane_model::case::Case;
use pitlane_model::ids::{CaseId, RequestId};
use pitlane_model::note::Note;
use pitlane_model::notice::{ChannelName, NoticeId, Undelivered};
use pitlane_model::rates::{Measured, Rates};
use pitlane_model::record::{RecordWrite, Select};
use pitlane_model::request::{Reply, Request};
use pitlane_model::seen::Trouble;
use pitlane_model::shown::Unreadable;
use pitlane_model::state::{Decision, State};
use pitlane_model::step::{Attempt, Outcome, StepId};
use pitlane_model::time::Time;
use pitlane_ports::{Archive, Clock, Ingested, Outbox, Records, Store, Uncommitted};

use super::chain::Head;
use super::error::StoreError;
use super::forget::{self, Keep};
use super::inspect::{self, Inspected};
use super::rates::RatesCache;
use super::sql::{Access, Database, Transaction};
use super::work_orders::Board;
use super::{episodes, journal, measured, notices, records, requests, state, steps, unreadable};

/// Cheap to clone.
pub struct SqlStore<D> {
    shared: Arc<Shared<D>>,
}

struct Shared<D> {
    database: Arc<D>,
    clock: Arc<dyn Clock>,
    rates: RatesCache,
    keep: Mutex<Keep>,
}

impl<D> Clone for SqlStore<D> {
    fn clone(&self) -> Self {
        Self { shared: Arc::clone(&self.shared) }
    }
}

impl<D: Database> SqlStore<D> {
    pub(super) fn new(database: D, clock: Arc<dyn Clock>) -> Self {
        let (rates, keep) = Default::default();
        Self { shared: Arc::new(Shared { database: Arc::new(database), clock, rates, keep }) }
    }

    #[cfg(test)]
    pub(super) fn database(&self) -> &D {
        &self.shared.database
    }

    /// The built-in ticket system in the same database.
    pub fn board(&self) -> Board<D> {
        Board { database: Arc::clone(&self.shared.database), clock: Arc::clone(&self.shared.clock) }
    }

    /// How long closed cases and the journal are kept; for ever if this is never called.
    pub fn keep(&self, keep: Keep) {
        *self.shared.keep.lock().unwrap_or_else(PoisonError::into_inner) = keep;
    }

    /// Walks the journal's hash chain; the head it returns may be noted elsewhere.
    ///
    /// # Errors
    /// [`StoreError::Journal`] names the first entry that does not fit.
    pub async fn verify(&self) -> Result<Head, StoreError> {
        self.run(Access::ReadAll, "verifying the journal", |tx| journal::verify(tx, |_| Ok(()))).await
    }

    /// The journal as lines of JSON with their hashes, of one case or all, after a number: at most so many.
    ///
    /// # Errors
    /// The database could not be read.
    pub async fn lines(
        &self,
        case: Option<CaseId>,
        after: u64,
        limit: usize,
    ) -> Result<Vec<(u64, String)>, StoreError> {
        let read = move |tx: &mut dyn Transaction| journal::lines(tx, case, after, limit);
        self.run(Access::Read, "reading the journal", read).await
    }

    /// Reads everything that is stored of the cluster, without changing it.
    ///
    /// # Errors
    /// The first thing that is wrong.
    pub async fn inspect(&self) -> Result<Inspected, StoreError> {
        self.run(Access::ReadAll, "inspecting the store", inspect::inspect).await
    }

    async fn run<T, F>(&self, access: Access, doing: &'static str, work: F) -> Result<T, StoreError>
    where
        T: Send + 'static,
        F: Fn(&mut dyn Transaction) -> Result<T, StoreError> + Send + 'static,
    {
        self.shared.database.run(access, doing, work).await
    }

    /// What is remembered, and whether some of it is to be forgotten.
    async fn read(&self, now: Time) -> Result<(State, bool), StoreError> {
        let load = move |tx: &mut dyn Transaction| {
            let (state, meta) = state::load(tx, now)?;
            Ok((state, forget::due(&meta, now)))
        };
        self.run(Access::Read, "loading", load).await
    }

    /// Old rows cost room, not truth: where they cannot be forgotten, the turn goes on.
    async fn forget(&self, now: Time) {
        let keep = *self.shared.keep.lock().unwrap_or_else(PoisonError::into_inner);
        let forget = move |tx: &mut dyn Transaction| forget::forget(tx, keep, now);
        match self.run(Access::Decide, "forgetting what is old", forget).await {
            // The instance that decides forgets, too.
            Ok(()) | Err(StoreError::Fenced(_)) => {}
            Err(error) => tracing::warn!("old entries could not be forgotten: {}", error.chain()),
        }
    }

    /// How fast guests move. A forecast is never worth a turn: what cannot be read was never measured.
    async fn rates(&self, now: Time) -> Rates {
        if let Some(known) = self.shared.rates.at(now) {
            return known;
        }
        match self.run(Access::Read, "reading measurements", measured::read).await {
            Ok(all) => self.shared.rates.learn(&all, now),
            Err(error) => {
                tracing::warn!("measurements could not be read: {}", error.chain());
                Rates::default()
            }
        }
    }
}

#[async_trait]
impl<D: Database> Store for SqlStore<D> {
    async fn load(&self) -> Result<State, Trouble> {
        let now = self.shared.clock.now();
        // Nothing is decided while the disk refuses what would be decided.
        self.shared.database.written().await?;
        let (mut state, old) = self.read(now).await?;
        if old {
            self.forget(now).await;
            // What was just forgotten must not be decided from.
            state = self.read(now).await?.0;
        }
        Ok(State { rates: self.rates(now).await, ..state })
    }

    async fn snapshot(&self) -> Result<State, Trouble> {
        let now = self.shared.clock.now();
        let (state, _) = self.read(now).await?;
        Ok(State { rates: self.rates(now).await, ..state })
    }

    async fn written(&self) -> Result<Option<u64>, Trouble> {
        Ok(self.shared.database.written().await?)
    }

    async fn episodes(&self, since: Time) -> Result<Episodes, Trouble> {
        let read = move |tx: &mut dyn Transaction| episodes::since(tx, since);
        Ok(self.run(Access::Read, "reading the episodes", read).await?.into())
    }

    async fn commit(&self, decision: &Decision, at: Time) -> Result<(), Uncommitted> {
        let decision = Decision {
            cases: decision.cases.clone(),
            notes: decision.notes.clone(),
            notices: decision.notices.clone(),
            records: decision.records.clone(),
            steps: decision.steps.clone(),
            replies: decision.replies.clone(),
            pause: decision.pause.clone(),
            ..Decision::default()
        };
        // Nothing to write costs no wait for the disk.
        if decision == Decision::default() {
            return Ok(());
        }
        let write = move |tx: &mut dyn Transaction| state::commit(tx, &decision, at);
        Ok(self.run(Access::Decide, "committing a decision", write).await?)
    }

    async fn record(&self, step: &StepId, at: Time, outcome: &Outcome) -> Result<(), Trouble> {
        let (step, outcome) = (step.clone(), outcome.clone());
        let write = move |tx: &mut dyn Transaction| steps::record(tx, &step, at, &outcome);
        Ok(self.run(Access::Decide, "recording a step", write).await?)
    }

    async fn ingest(&self, alerts: Vec<Episode>) -> Result<Ingested, Trouble> {
        if alerts.is_empty() {
            return Ok(Ingested::default());
        }
        let write = move |tx: &mut dyn Transaction| episodes::deliver(tx, &alerts);
        Ok(self.run(Access::TakeIn, "storing alerts", write).await?)
    }

    async fn level(&self, listed: Vec<Listed>, gone: Vec<EpisodeKey>, at: Time) -> Result<Ingested, Trouble> {
        if listed.is_empty() && gone.is_empty() {
            return Ok(Ingested::default());
        }
        // By the instance that decides: a list of long ago must not come after a newer one.
        let write = move |tx: &mut dyn Transaction| episodes::level(tx, &listed, &gone, at);
        Ok(self.run(Access::Decide, "storing what fires", write).await?)
    }

    async fn poison(&self, body: &[u8], why: &str, at: Time) -> Result<(), Trouble> {
        let (stored, size, why) = (unreadable::beginning(body).to_vec(), body.len(), why.to_owned());
        let write = move |tx: &mut dyn Transaction| unreadable::keep(tx, &stored, size, &why, at);
        Ok(self.run(Access::TakeIn, "storing an unreadable delivery", write).await?)
    }

    async fn learn(&self, measured: Vec<Measured>) -> Result<(), Trouble> {
        if measured.is_empty() {
            return Ok(());
        }
        let write = move |tx: &mut dyn Transaction| measured::keep(tx, &measured);
        let stored = self.run(Access::TakeIn, "keeping measurements", write).await;
        self.shared.rates.forget();
        Ok(stored?)
    }

    async fn learned(&self) -> Result<Vec<Measured>, Trouble> {
        Ok(self.run(Access::Read, "reading measurements", measured::read).await?)
    }

    async fn request(&self, request: &Request) -> Result<(), Trouble> {
        let request = request.clone();
        let write = move |tx: &mut dyn Transaction| requests::ask(tx, &request);
        Ok(self.run(Access::TakeIn, "storing a request", write).await?)
    }

    async fn reply(&self, id: &RequestId) -> Result<Option<Reply>, Trouble> {
        let id = id.clone();
        let read = move |tx: &mut dyn Transaction| requests::reply(tx, &id);
        Ok(self.run(Access::Read, "reading a reply", read).await?)
    }
}

#[async_trait]
impl<D: Database> Outbox for SqlStore<D> {
    async fn undelivered(&self) -> Result<Vec<Undelivered>, Trouble> {
        Ok(self.run(Access::Read, "reading the outbox", notices::undelivered).await?)
    }

    async fn delivered(
        &self,
        id: &NoticeId,
        channel: &ChannelName,
        at: Time,
        sent: &Result<(), Trouble>,
    ) -> Result<(), Trouble> {
        let (id, channel, sent) = (id.clone(), channel.clone(), sent.clone());
        let write = move |tx: &mut dyn Transaction| notices::delivered(tx, &id, &channel, at, &sent);
        Ok(self.run(Access::Decide, "recording a delivery", write).await?)
    }
}

#[async_trait]
impl<D: Database> Records for SqlStore<D> {
    async fn documents(&self, kind: &'static str, select: Select) -> Result<Vec<String>, Trouble> {
        let read = move |tx: &mut dyn Transaction| records::documents(tx, kind, &select);
        Ok(self.run(Access::Read, "reading records", read).await?)
    }

    async fn write(&self, writes: Vec<RecordWrite>) -> Result<(), Trouble> {
        let write = move |tx: &mut dyn Transaction| records::write(tx, &writes);
        Ok(self.run(Access::TakeIn, "writing records", write).await?)
    }
}

#[async_trait]
impl<D: Database> Archive for SqlStore<D> {
    async fn cases(&self, limit: usize) -> Result<Vec<Case>, Trouble> {
        Ok(self.run(Access::Read, "listing cases", move |tx| state::list(tx, limit)).await?)
    }

    async fn case(&self, id: CaseId) -> Result<Option<Case>, Trouble> {
        Ok(self.run(Access::Read, "reading a case", move |tx| state::case(tx, id)).await?)
    }

    async fn journal(
        &self,
        case: Option<CaseId>,
        after: u64,
        limit: usize,
    ) -> Result<Vec<(u64, Note)>, Trouble> {
        let read = move |tx: &mut dyn Transaction| journal::read(tx, case, after, limit);
        Ok(self.run(Access::Read, "reading the journal", read).await?)
    }

    async fn newest_entry(&self) -> Result<u64, Trouble> {
        Ok(self.run(Access::Read, "reading the journal's end", journal::newest).await?)
    }

    async fn ledger(&self, case: CaseId) -> Result<BTreeMap<StepId, Attempt>, Trouble> {
        let read = move |tx: &mut dyn Transaction| steps::read(&tx.rows(steps::of_case(case))?);
        Ok(self.run(Access::Read, "reading the ledger", read).await?)
    }

    async fn unreadable(&self, newest: usize) -> Result<Unreadable, Trouble> {
        let read = move |tx: &mut dyn Transaction| unreadable::read(tx, newest);
        Ok(self.run(Access::Read, "listing unreadable deliveries", read).await?)
    }
}
