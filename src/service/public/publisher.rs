//! Keeps the status page in memory up to date, and reminds the operator of promised updates. It runs beside the turns, on
//! every instance; only the leading one reminds and pushes.

use std::sync::Arc;
use std::time::Duration;

use pitlane_model::news::{CopyStatus, Reminder, reminders};
use pitlane_model::notice::NotifyRules;
use pitlane_model::record::Select;
use pitlane_model::seen::Trouble;
use pitlane_ports::{Clock, Records, Store};
use pitlane_web::public::{Edition, StatusPage};
use tokio::sync::{Mutex, Notify};

/// What turns and other instances write is on the page after this. Posts to this instance appear at once.
const LOOK_EVERY: Duration = Duration::from_secs(5);

/// What an instance has while it leads the cluster and may send.
#[derive(Clone)]
pub struct Leader {
    pub store: Arc<dyn Store>,
    pub notify: NotifyRules,
    /// Wakes the delivery of notices.
    pub delivery: Arc<Notify>,
}

pub struct Publisher {
    pub page: Arc<StatusPage>,
    pub records: Arc<dyn Records>,
    pub clock: Arc<dyn Clock>,
    pub leader: Box<dyn Fn() -> Option<Leader> + Send + Sync>,
    /// So that an older edition never replaces a newer one.
    refreshing: Mutex<()>,
}

impl Publisher {
    pub fn new(
        page: Arc<StatusPage>,
        records: Arc<dyn Records>,
        clock: Arc<dyn Clock>,
        leader: impl Fn() -> Option<Leader> + Send + Sync + 'static,
    ) -> Self {
        Self { page, records, clock, leader: Box::new(leader), refreshing: Mutex::new(()) }
    }

    /// Never ends.
    pub async fn run(&self) {
        let mut failed = false;
        loop {
            let done = self.round().await;
            if let (Err(why), false) = (&done, failed) {
                tracing::warn!("the status page cannot use the store: {why}");
            }
            failed = done.is_err();
            let _ = tokio::time::timeout(LOOK_EVERY, self.page.changed.notified()).await;
        }
    }

    /// # Errors
    /// The store cannot be read or written.
    pub async fn round(&self) -> Result<(), Trouble> {
        let copy = self.page.copy.borrow().clone();
        let (Some(edition), Some(leader)) = (self.refresh().await?, (self.leader)()) else { return Ok(()) };
        // Until the first pull after a start, an update that seems late may be in the copy.
        if copy == Some(CopyStatus::default()) || self.clock.needs_check() {
            return Ok(());
        }
        let sent: Vec<Reminder> = self.records.read(Select::All).await?;
        let decision = reminders(&edition.site, copy.as_ref(), &sent, &leader.notify, self.clock.now());
        if !decision.notices.is_empty() {
            let committed = leader.store.commit(&decision, self.clock.now()).await;
            committed.map_err(|why| Trouble::Refused(format!("storing a reminder: {why}")))?;
            leader.delivery.notify_one();
        }
        Ok(())
    }

    /// Makes the page anew if it has changed. `None`: no status page is configured.
    ///
    /// # Errors
    /// The store cannot be read. The page then keeps its news, and still says when an update is late.
    pub async fn refresh(&self) -> Result<Option<Arc<Edition>>, Trouble> {
        let _alone = self.refreshing.lock().await;
        let Some(settings) = self.page.settings.borrow().clone() else { return Ok(None) };
        let (now, old) = (self.clock.now(), self.page.edition.borrow().clone());
        let (site, read) = match (self.records.site(settings, now).await, &old) {
            (Ok(site), _) => (site, Ok(())),
            (Err(why), Some(old)) if old.site.promises(old.made) != old.site.promises(now) => {
                (old.site.clone(), Err(why))
            }
            (Err(why), _) => return Err(why),
        };
        if !old.is_some_and(|old| old.is_current(&site, now)) {
            let edition = tokio::task::spawn_blocking(move || Arc::new(Edition::new(site, now))).await;
            self.page.edition.send_replace(Some(edition.map_err(|why| Trouble::Nonsense(why.to_string()))?));
        }
        read.map(|()| self.page.edition.borrow().clone())
    }
}
