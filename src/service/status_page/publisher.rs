//! Keeps the in-memory status page up to date, and reminds the operator when a promised post is due. This background
//! task runs on every instance. Only the instance with the lease sends reminders and pushes the page's static copy.

use std::sync::Arc;
use std::time::Duration;

use pitlane_decide::decide_reminders;
use pitlane_model::notice::NotifyRules;
use pitlane_model::record::RecordFilter;
use pitlane_model::seen::PortError;
use pitlane_model::status_page::{SentReminder, StaticCopyStatus};
use pitlane_ports::{Clock, RecordPort, StorePort};
use pitlane_web::status_page::{StatusPageSnapshot, StatusPageState};
use tokio::sync::{Mutex, Notify};

/// How often the store is checked for changes that turns or other instances made to the status page. Posts entered on
/// this instance appear at once.
const REFRESH_EVERY: Duration = Duration::from_secs(5);

/// The handles that an instance has only while it leads the cluster and may send notices.
#[derive(Clone)]
pub struct LeaderHandles {
    pub store: Arc<dyn StorePort>,
    pub notify: NotifyRules,
    /// Wakes the delivery of notices.
    pub delivery: Arc<Notify>,
}

pub struct StatusPagePublisher {
    pub page: Arc<StatusPageState>,
    pub records: Arc<dyn RecordPort>,
    pub clock: Arc<dyn Clock>,
    pub leader: Box<dyn Fn() -> Option<LeaderHandles> + Send + Sync>,
    /// Serialises refreshes, so that an older rendering never replaces a newer one.
    refreshing: Mutex<()>,
}

impl StatusPagePublisher {
    pub fn new(
        page: Arc<StatusPageState>,
        records: Arc<dyn RecordPort>,
        clock: Arc<dyn Clock>,
        get_leader_handles: impl Fn() -> Option<LeaderHandles> + Send + Sync + 'static,
    ) -> Self {
        Self { page, records, clock, leader: Box::new(get_leader_handles), refreshing: Mutex::new(()) }
    }

    /// Refreshes the page periodically and whenever it changes. Never returns.
    pub(crate) async fn run_publish_loop(&self) {
        let mut failed = false;
        loop {
            let done = self.refresh_page_and_queue_reminders().await;
            if let (Err(why), false) = (&done, failed) {
                tracing::warn!("the status page cannot use the store: {why}");
            }
            failed = done.is_err();
            let _ = tokio::time::timeout(REFRESH_EVERY, self.page.changed.notified()).await;
        }
    }

    /// # Errors
    /// The store cannot be read or written.
    pub async fn refresh_page_and_queue_reminders(&self) -> Result<(), PortError> {
        let copy = self.page.copy.borrow().clone();
        let (Some(edition), Some(leader)) = (self.refresh_page().await?, (self.leader)()) else { return Ok(()) };
        // Send no reminders until the clock has been compared with the members' clocks. Also wait for the first pull of
        // the status page's static copy, because an overdue post may have been added there.
        if copy == Some(StaticCopyStatus::default()) || self.clock.needs_comparison_with_member_clocks() {
            return Ok(());
        }
        let sent: Vec<SentReminder> = self.records.read_records(RecordFilter::All).await?;
        let decision = decide_reminders(&edition.site, copy.as_ref(), &sent, &leader.notify, self.clock.now());
        if !decision.notices.is_empty() {
            let committed = leader.store.commit_decision(&decision, self.clock.now()).await;
            committed.map_err(|why| PortError::Refused(format!("storing a reminder: {why}")))?;
            leader.delivery.notify_one();
        }
        Ok(())
    }

    /// Renders the status page again if it has changed. Returns `None` if no status page is configured.
    ///
    /// # Errors
    /// The store cannot be read. The page then keeps its content, and still shows when a promised update is overdue.
    pub async fn refresh_page(&self) -> Result<Option<Arc<StatusPageSnapshot>>, PortError> {
        let _alone = self.refreshing.lock().await;
        let Some(settings) = self.page.settings.borrow().clone() else { return Ok(None) };
        let now = self.clock.now();
        let old = self.page.rendered.borrow().clone();
        let (site, read) = match (self.records.load_status_page(settings, now).await, &old) {
            (Ok(site), _) => (site, Ok(())),
            (Err(why), Some(old)) if old.site.promised_updates(old.rendered_at) != old.site.promised_updates(now) => {
                (old.site.clone(), Err(why))
            }
            (Err(why), _) => return Err(why),
        };
        if !old.is_some_and(|old| old.is_current(&site, now)) {
            let edition = tokio::task::spawn_blocking(move || Arc::new(StatusPageSnapshot::new(site, now))).await;
            self.page.rendered.send_replace(Some(edition.map_err(|why| PortError::BadResponse(why.to_string()))?));
        }
        read.map(|()| self.page.rendered.borrow().clone())
    }
}
