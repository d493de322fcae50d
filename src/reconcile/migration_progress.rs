//! Reads the progress of long migrations from their task logs, beside the turns. No decision depends on it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use pitlane_decide::learning::parse_transfer_progress;
use pitlane_model::observed::PveTask;
use pitlane_model::time::age_at;
use pitlane_model::turn_snapshot::TurnSnapshot;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::Reconciler;
use super::measure::read_log_in_time;

/// The log of a younger migration is not read, because most end before anybody wonders about them.
const PROGRESS_AFTER: Duration = Duration::from_secs(15);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

impl Reconciler {
    /// Measures the finished migrations after each turn, and renews the progress while any is running.
    pub(super) async fn follow_migration_logs(&self, mut turns: watch::Receiver<Arc<TurnSnapshot>>) {
        let mut progress_due = Instant::now();
        loop {
            let is_migrating = !list_running_tasks(&self.snapshot.borrow()).is_empty();
            if is_migrating && progress_due <= Instant::now() {
                self.renew_migration_progress().await;
                progress_due = Instant::now() + PROGRESS_INTERVAL;
            }

            tokio::select! {
                Ok(()) = turns.changed() => self.measure_migrations().await,
                () = sleep_until(progress_due), if is_migrating => {}
                else => return,
            }
        }
    }

    /// Puts the progress of the long migrations into the snapshot. One whose log cannot be read has no figures.
    pub fn renew_migration_progress(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let inputs = self.current_inputs();
            let snapshot = Arc::clone(&self.snapshot.borrow());
            let now = inputs.ports.clock.now();

            let mut transfers = BTreeMap::new();
            for task in list_running_tasks(&snapshot) {
                if age_at(now, task.started) < PROGRESS_AFTER {
                    continue;
                }
                let Ok(log) = read_log_in_time(&inputs.ports, &snapshot.state, task).await else { continue };
                let Some(mut progress) = parse_transfer_progress(&log) else { continue };
                // A stalled migration may log nothing, so its last lines still show the earlier rate.
                if snapshot.transfers.get(&task.upid).is_some_and(|earlier| earlier.sent_bytes == progress.sent_bytes) {
                    progress.bytes_per_sec = None;
                }
                transfers.insert(task.upid.clone(), progress);
            }

            // A snapshot that is still shared would be copied.
            drop(snapshot);
            self.snapshot.send_if_modified(|snapshot| {
                if snapshot.transfers != transfers {
                    Arc::make_mut(snapshot).transfers = transfers;
                }
                // The subscribers wait for turns, and this is none.
                false
            });
        })
    }
}

fn list_running_tasks(snapshot: &TurnSnapshot) -> Vec<&PveTask> {
    snapshot.state.cases.iter().flat_map(|case| snapshot.running_migration_tasks(case)).collect()
}
