//! Caches ticket reads, so that the ticket system is not queried every few seconds. A result is valid for the poll
//! interval, or until the system signals a change.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::ids::{CaseId, TicketRef};
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::WorkOrderView;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_model::time::{Time, age_at};
use pitlane_ports::{Clock, TicketPort};

/// A failed read is cached for at most this long.
const FAILURE_CACHE_MAX: Duration = Duration::from_secs(15);

/// The tickets port with a cache.
pub struct CachedTickets {
    inner: Arc<dyn TicketPort>,
    poll_interval: Duration,
    clock: Arc<dyn Clock>,
    seen: Mutex<BTreeMap<CaseId, (Time, Seen<WorkOrderView>)>>,
}

impl CachedTickets {
    pub fn new(inner: Arc<dyn TicketPort>, poll_interval: Duration, clock: Arc<dyn Clock>) -> Self {
        Self { inner, poll_interval, clock, seen: Mutex::default() }
    }

    /// Clears the cache, because the ticket system has signalled a change.
    pub fn invalidate_cache(&self) {
        self.lock_cache().clear();
    }

    fn lock_cache(&self) -> std::sync::MutexGuard<'_, BTreeMap<CaseId, (Time, Seen<WorkOrderView>)>> {
        self.seen.lock_ignoring_poison()
    }

    fn fresh_cached_view(&self, case: CaseId) -> Option<Seen<WorkOrderView>> {
        let now = self.clock.now();
        let cache = self.lock_cache();
        let (asked_at, seen) = cache.get(&case)?;
        let span = if matches!(seen, Seen::Known { .. }) {
            self.poll_interval
        } else {
            self.poll_interval.min(FAILURE_CACHE_MAX)
        };
        (age_at(now, *asked_at) < span).then(|| seen.clone())
    }
}

#[async_trait]
impl TicketPort for CachedTickets {
    async fn open_work_order(&self, key: &StepId, case: CaseId, order: &WorkOrder) -> Result<TicketRef, PortError> {
        self.lock_cache().remove(&case);
        self.inner.open_work_order(key, case, order).await
    }

    async fn reopen_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.lock_cache().remove(&case);
        self.inner.reopen_work_order(key, case, text).await
    }

    async fn add_comment(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        self.inner.add_comment(key, case, text).await
    }

    async fn close_work_order(&self, key: &StepId, case: CaseId, text: &str) -> Result<(), PortError> {
        // Remove the ticket from the cache, because pitlane does not read it again after closing it.
        self.lock_cache().remove(&case);
        self.inner.close_work_order(key, case, text).await
    }

    async fn register_known_ticket(&self, case: CaseId, ticket: &TicketRef) {
        self.inner.register_known_ticket(case, ticket).await;
    }

    async fn observe_work_order(&self, case: CaseId) -> Seen<WorkOrderView> {
        if let Some(seen) = self.fresh_cached_view(case) {
            return seen;
        }
        let asked_at = self.clock.now();
        let seen = self.inner.observe_work_order(case).await;
        self.lock_cache().insert(case, (asked_at, seen.clone()));
        seen
    }
}
