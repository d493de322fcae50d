//! Cancels a failback's migration that takes too long, by the same limit as a drain's.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::is_task_time_at_or_after;
use pitlane_model::recovery::FailbackMigration;
use pitlane_model::time::{age_at, is_within_last};
use pitlane_model::wait::Wait;

use crate::gate::ClearedActions;
use crate::rules::migration_tasks::{CANCEL_SETTLE_TIME, migration_tasks, migration_time_limit_by_size};
use crate::view::DecisionView;

pub(super) fn cancel_if_overdue(
    migration: &mut FailbackMigration,
    home: &NodeName,
    actions: &mut ClearedActions,
    view: &DecisionView,
) -> Result<(), Wait> {
    let id = migration.job.guest;
    let Some(task) = migration_tasks(id, &migration.job.node, view.now, view)?.running else { return Ok(()) };
    // A migration that somebody else has started is never cancelled.
    let is_own_task = match &migration.via_api {
        Some(sent) => sent.last_migration_at.is_some_and(|at| is_task_time_at_or_after(task.started, at)),
        None => migration.was_job_listed,
    };
    let is_settling = migration.cancelled_at.is_some_and(|at| is_within_last(view.now, at, CANCEL_SETTLE_TIME));
    let limit = migration_time_limit_by_size(id, view.listed_guest(id)?, view)?;
    if is_own_task && !is_settling && age_at(view.now, task.started) > limit {
        actions.cancel_failback_migration(task, home, view)?;
        migration.cancelled_at = Some(view.now);
    }
    Ok(())
}
