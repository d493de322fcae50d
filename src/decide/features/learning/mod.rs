//! Learns how fast guests migrate, by extracting one migration's figures from its task log.
//! [`pitlane_model::rates::MigrationRates::from_measurements`] combines many of them.
//!
//! The results are for forecasts only. They must never block a drain or allow one.

mod failure_reason;
mod log;
mod log_values;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

pub use failure_reason::parse_failure_reason;
pub use log::parse_transfer_progress;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{NodeDetail, PveTask, TaskLog, is_task_time_at_or_after};
use pitlane_model::rates::MeasuredMigration;
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;

use crate::view::{ConversionResult, LastReading};

/// The tasks whose logs are worth measuring: successful migrations, by HA or pitlane, newest first.
pub fn successful_migrations(nodes: &BTreeMap<NodeName, Seen<NodeDetail>>) -> Vec<PveTask> {
    let mut tasks: Vec<PveTask> = nodes
        .values()
        .filter_map(|seen| seen.last_known("the logs are read in a later turn"))
        .flat_map(|node| &node.tasks)
        .filter(|task| task.guest.is_some_and(|guest| task.is_migration_of(guest)))
        .filter(|task| task.ended.as_ref().is_some_and(|end| end.is_success()))
        .cloned()
        .collect();
    tasks.sort_by(|a, b| (b.started, &b.upid).cmp(&(a.started, &a.upid)));
    tasks
}

/// The failed tasks whose reason operators need: for each owed guest, its last failed migration or start since its case
/// was opened. Newest first.
pub fn failed_tasks_to_explain<'a>(
    state: &StoredState,
    nodes: &'a BTreeMap<NodeName, Seen<NodeDetail>>,
) -> Vec<&'a PveTask> {
    let owed = |guest: GuestId, task: &PveTask| {
        let owes = |case: &&pitlane_model::case::Case| case.owed.guests.contains_key(&guest);
        state.cases.iter().find(owes).is_some_and(|case| is_task_time_at_or_after(task.started, case.active_since()))
    };

    let mut failed: Vec<&PveTask> = nodes
        .values()
        .filter_map(|seen| seen.last_known("the logs are read in a later turn"))
        .flat_map(|node| &node.tasks)
        .filter(|task| task.ended.as_ref().is_some_and(|end| !end.is_success()))
        .filter(|task| task.guest.is_some_and(|guest| owed(guest, task)))
        .filter(|task| matches!(task.kind.as_str(), "qmigrate" | "vzmigrate" | "vzstart"))
        .collect();

    failed.sort_by(|a, b| (b.started, &b.upid).cmp(&(a.started, &a.upid)));
    let mut guests = BTreeSet::new();
    failed.retain(|task| guests.insert(task.guest));
    failed
}

/// Measures a migration from its task log. `memory_used` is the guest's used memory in bytes, if known.
///
/// Returns `None` if the task failed or its log cannot be parsed.
pub fn measure_migration(task: &PveTask, log: &TaskLog, memory_used: Option<u64>) -> Option<MeasuredMigration> {
    let ended = task.ended.as_ref().filter(|end| end.is_success())?.at;
    let mut measured = log::parse_migration_log(task, ended, log)?;
    let sent = measured.memory.and_then(|sent| Some((sent.rate?, sent.bytes)));
    // Estimate the rate at which the guest rewrites its memory: bytes sent beyond the used memory were rewritten during
    // the migration. From `sent = rate · time` and `used = (rate − dirty) · time` follows `dirty = rate · (sent − used)
    // / sent`.
    let resent = sent.zip(memory_used).map(|((rate, bytes), memory_used)| {
        let above = bytes.saturating_sub(memory_used);
        u64::try_from(u128::from(rate) * u128::from(above) / u128::from(bytes.max(1))).or_fallback(rate)
    });
    measured.dirty = measured.dirty.or(resent);
    Some(measured)
}
