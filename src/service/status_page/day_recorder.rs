//! Records on which days the cluster was observed, for the history on the status page.

use std::sync::Arc;

use jiff::civil::Date;
use pitlane_model::record::{Record as _, RecordFilter};
use pitlane_model::seen::PortError;
use pitlane_model::status_page::{DayObservation, ObservedDays};
use pitlane_model::turn_snapshot::TurnSnapshot;
use tokio::sync::watch;

use super::StatusPagePublisher;

pub struct ObservedDayRecorder {
    publisher: Arc<StatusPagePublisher>,
    /// What was last stored. Turns that see the same need not read the store.
    stored: Option<(Date, DayObservation)>,
}

impl ObservedDayRecorder {
    pub fn new(publisher: Arc<StatusPagePublisher>) -> Self {
        Self { publisher, stored: None }
    }

    /// Records every turn, until the turns end.
    pub(crate) async fn run_record_loop(mut self, mut turns: watch::Receiver<Arc<TurnSnapshot>>) {
        loop {
            let snapshot = turns.borrow_and_update().clone();
            // The next turn is the retry, and the turns themselves report a store that fails.
            if let Err(why) = self.record_turn(&snapshot).await {
                tracing::debug!("the status page cannot record the day: {why}");
            }
            drop(snapshot);
            if turns.changed().await.is_err() {
                return;
            }
        }
    }

    /// Stores what a turn saw, if it is news for that day.
    ///
    /// # Errors
    /// The store cannot be read or written.
    pub async fn record_turn(&mut self, snapshot: &TurnSnapshot) -> Result<(), PortError> {
        let StatusPagePublisher { page, records, clock, .. } = &*self.publisher;
        let zone = page.settings.borrow().as_ref().map(|settings| settings.provider.zone.clone());
        let (Some(zone), Some((at, observation))) = (zone, DayObservation::from_snapshot(snapshot)) else {
            return Ok(());
        };
        let day = zone.local_time(at).date();
        if self.stored == Some((day, observation)) || clock.needs_comparison_with_member_clocks() {
            return Ok(());
        }
        let before: ObservedDays = records.read_records(RecordFilter::All).await?.pop().unwrap_or_default();
        let mut after = before.clone();
        after.add_observation(at, day, observation);
        if after != before {
            records.write_records(vec![after.to_write()]).await?;
            page.changed.notify_one();
        }
        self.stored = Some((day, observation));
        Ok(())
    }
}
