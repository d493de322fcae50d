//! Measures finished migrations by reading each task log once, in a background task.
//!
//! No step depends on this. An unreadable log is skipped: its pause is then unknown, and forecasts are slightly worse.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane_decide::learning;
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::Upid;
use pitlane_model::locks::MutexExt;
use pitlane_model::observation::Observed;
use pitlane_model::observed::{PveTask, TaskLog};
use pitlane_model::rates::{MEASURED_MAX, MeasuredMigration};
use pitlane_model::seen::PortError;
use pitlane_model::state::StoredState;
use tracing::debug;

use super::Ports;
use super::reader::TimeLimit;

/// The maximum number of logs per batch. They are read sequentially, because a drain needs the node's workers for its
/// migrations.
const LOGS_PER_BATCH_MAX: usize = 8;
/// An unreadable log is retried only once, because its node may just have been switched off.
const TRIES_MAX: u8 = 2;
/// The turn's other readings must still be fresh afterwards.
const LAST_LOGS_WITHIN: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub(super) struct MigrationLogs {
    /// Locked while logs are read.
    reader: tokio::sync::Mutex<LogReader>,
    /// The stored measurements, and those that this process has added.
    measured: Mutex<Arc<[MeasuredMigration]>>,
}

impl MigrationLogs {
    /// Reads the logs of the migrations that `observed` shows as finished.
    pub(super) async fn read_new_logs(&self, ports: &Ports, state: &StoredState, observed: &Observed) {
        let mut reader = self.reader.lock().await;
        reader.read_new_logs(ports, state, observed, |found| self.keep_measurements(found)).await;
    }

    fn keep_measurements(&self, found: &[MeasuredMigration]) {
        let mut measured = self.measured.lock_ignoring_poison();
        let mut all = [&measured[..], found].concat();
        all.sort_by_key(|one| std::cmp::Reverse(one.ended));
        all.truncate(MEASURED_MAX);
        *measured = all.into();
    }

    /// A case that is about to close sums up its moves, so that turn reads the last logs itself.
    pub(super) async fn add_measurements(&self, ports: &Ports, state: &StoredState, observed: &mut Observed) {
        if state.cases.iter().any(|case| are_all_guests_home(case, observed)) {
            // A log that is late leaves its pause unknown in the summary.
            let _ = tokio::time::timeout(LAST_LOGS_WITHIN, self.read_new_logs(ports, state, observed)).await;
        }
        observed.measured_migrations = Arc::clone(&self.measured.lock_ignoring_poison());
    }
}

fn are_all_guests_home(case: &Case, observed: &Observed) -> bool {
    let Some(cluster) = observed.pve.first.last_value() else { return false };
    let mut away = case.owed.guests_to_return();
    matches!(case.phase, Phase::GivingBack { .. })
        && away.all(|(id, debt)| cluster.guests.get(&id).is_none_or(|guest| guest.node == debt.home))
}

/// Reads migration logs, and tracks which ones this process has read or given up on.
#[derive(Debug, Default)]
struct LogReader {
    /// The number of attempts to read each task's log. [`TRIES_MAX`] means that the log is not read again.
    tried: BTreeMap<Upid, u8>,
    /// Whether the tasks of the stored measurements have been added to `tried`.
    has_loaded_store: bool,
}

impl LogReader {
    async fn read_new_logs(
        &mut self,
        ports: &Ports,
        state: &StoredState,
        observed: &Observed,
        keep: impl Fn(&[MeasuredMigration]),
    ) {
        let tasks = learning::successful_migrations(&observed.pve.nodes);
        if tasks.iter().all(|task| self.is_log_read_or_abandoned(&task.upid)) {
            return;
        }
        if !self.has_loaded_store {
            // The stored measurements say which logs were already read. If they cannot be loaded, skip this batch
            // instead of reading every log again.
            let Ok(learned) = ports.store.load_measurements().await else { return };
            keep(&learned);
            self.tried.extend(learned.into_iter().map(|one| (one.task, TRIES_MAX)));
            self.has_loaded_store = true;
        }
        let mut found = Vec::new();
        let due: Vec<&PveTask> = tasks.iter().filter(|task| !self.is_log_read_or_abandoned(&task.upid)).collect();
        for task in due.into_iter().take(LOGS_PER_BATCH_MAX) {
            let (done, measured) = log_readability_and_migration_measurement(ports, state, observed, task).await;
            let tries = self.tried.entry(task.upid.clone()).or_default();
            *tries = if done { TRIES_MAX } else { *tries + 1 };
            keep(measured.as_slice());
            found.extend(measured);
            if !done {
                // The node does not answer, so the remaining logs would only run into the same timeout.
                break;
            }
        }
        if !found.is_empty()
            && let Err(why) = ports.store.save_measurements(found).await
        {
            debug!("measurements were not kept: {why}");
        }
        if self.tried.len() > 2 * MEASURED_MAX {
            // Tasks that are not listed any more will never be read again.
            let listed: BTreeSet<&Upid> = tasks.iter().map(|task| &task.upid).collect();
            self.tried.retain(|task, _| listed.contains(task));
        }
    }

    fn is_log_read_or_abandoned(&self, task: &Upid) -> bool {
        self.tried.get(task).is_some_and(|tries| *tries >= TRIES_MAX)
    }
}

/// Returns whether the log could be read, and the measurement if it contains one.
async fn log_readability_and_migration_measurement(
    ports: &Ports,
    state: &StoredState,
    observed: &Observed,
    task: &PveTask,
) -> (bool, Option<MeasuredMigration>) {
    match read_log_in_time(ports, state, task).await {
        Ok(log) => {
            let guests = observed.pve.first.last_value().map(|cluster| &cluster.guests);
            let used = guests.and_then(|guests| Some(guests.get(&task.guest?)?.memory_used));
            (true, learning::measure_migration(task, &log, used.filter(|used| *used > 0)))
        }
        Err(why) => {
            debug!("the log of {} could not be read: {why}", task.upid);
            (false, None)
        }
    }
}

pub(super) async fn read_log_in_time(ports: &Ports, state: &StoredState, task: &PveTask) -> Result<TaskLog, PortError> {
    let under_maintenance = pitlane_decide::plan_reads(state).avoided_members;
    TimeLimit::OF_SOURCE.wait_for("Proxmox", ports.pve.read_task_log(&task.upid, &under_maintenance)).await?
}
