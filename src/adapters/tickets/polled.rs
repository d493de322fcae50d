//! A ticket system is not asked every few seconds: an answer is good for the poll's span, unless the system said that something changed.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::ids::{CaseId, TicketRef};
use pitlane_model::observed::WorkOrderView;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_model::time::{Time, age};
use pitlane_ports::{Clock, Tickets};

/// After a failure it is asked again sooner.
const AGAIN_MAX: Duration = Duration::from_secs(15);

/// The tickets port with a cache.
pub struct Polled {
    inner: Arc<dyn Tickets>,
    every: Duration,
    clock: Arc<dyn Clock>,
    seen: Mutex<BTreeMap<CaseId, (Time, Seen<WorkOrderView>)>>,
}

impl Polled {
    pub fn new(inner: Arc<dyn Tickets>, every: Duration, clock: Arc<dyn Clock>) -> Self {
        Self { inner, every, clock, seen: Mutex::default() }
    }

    /// The ticket system reports a change: the next look asks it.
    pub fn changed(&self) {
        self.cache().clear();
    }

    fn cache(&self) -> std::sync::MutexGuard<'_, BTreeMap<CaseId, (Time, Seen<WorkOrderView>)>> {
        // A panic elsewhere does not make a cached answer wrong.
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn good(&self, case: CaseId) -> Option<Seen<WorkOrderView>> {
        let now = self.clock.now();
        let cache = self.cache();
        let (asked_at, seen) = cache.get(&case)?;
        let span = if matches!(seen, Seen::Known { .. }) { self.every } else { self.every.min(AGAIN_MAX) };
        (age(now, *asked_at) < span).then(|| seen.clone())
    }
}

#[async_trait]
impl Tickets for Polled {
    async fn open(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, Trouble> {
        self.cache().remove(&case);
        self.inner.open(key, case, order).await
    }

    async fn reopen(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.cache().remove(&case);
        self.inner.reopen(key, case, text).await
    }

    async fn comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        self.inner.comment(key, case, text).await
    }

    async fn close(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), Trouble> {
        // A closed ticket is not looked at again, so its answer is dropped.
        self.cache().remove(&case);
        self.inner.close(key, case, text).await
    }

    async fn remember(&self, case: CaseId, ticket: &TicketRef) {
        self.inner.remember(case, ticket).await;
    }

    async fn look(&self, case: CaseId) -> Seen<WorkOrderView> {
        if let Some(seen) = self.good(case) {
            return seen;
        }
        let asked_at = self.clock.now();
        let seen = self.inner.look(case).await;
        self.cache().insert(case, (asked_at, seen.clone()));
        seen
    }
}
