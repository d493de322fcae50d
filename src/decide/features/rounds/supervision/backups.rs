//! Finds a backup that fails on a finished node, although the node's backups worked before the update.

use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{NodeDetail, PveTask, is_task_time_at_or_after};
use pitlane_model::rounds::Round;
use pitlane_model::rounds::supervision::NodeSupervision;
use pitlane_model::time::{Time, age_at};

use super::findings::Finding;
use crate::view::{DecisionView, Reading};

const FINDING: &str = "backup";
/// One run of each daily job. A node may have several, of which one always fails.
const LAST_DAY: Duration = Duration::from_secs(23 * 3600);

/// Whether the node has run backups, and those of their last day have all succeeded.
pub(super) fn have_backups_worked(detail: &NodeDetail) -> bool {
    let Some(newest) = list_ended_backups(&detail.tasks).map(|task| task.started).max() else { return false };
    let mut of_last_day = list_ended_backups(&detail.tasks).filter(|task| age_at(newest, task.started) < LAST_DAY);
    of_last_day.all(PveTask::has_succeeded)
}

/// While a backup is in doubt, a node that the round has not touched shows whether backups fail there too.
pub(super) fn find_node_to_compare_with(round: &Round) -> Option<&NodeName> {
    let is_in_doubt = round.supervised_nodes().any(|entry| entry.supervision.suspicions.contains_key(FINDING));
    let untouched = round.remaining_nodes().filter(|entry| is_in_doubt && entry.work_began_at.is_none());
    untouched.last().map(|entry| &entry.node)
}

pub(super) fn find_failed_backup(
    round: &Round,
    done_at: Time,
    state: &mut NodeSupervision,
    detail: &NodeDetail,
    view: &DecisionView,
) -> Option<Finding> {
    let failed = find_failure_since(done_at, &detail.tasks).filter(|_| state.did_backups_work)?;
    let end = failed.ended.as_ref()?;

    let other = find_node_to_compare_with(round);
    let other = other.and_then(|node| view.node_detail(node).if_known("the failure counts"));
    if other.is_some_and(|other| find_failure_since(done_at, &other.tasks).is_some()) {
        state.did_backups_work = false;
        return None;
    }
    Some(Finding::once_settled(FINDING, format!("its backup has failed ({})", end.status)))
}

/// A backup also fails if a person stops it, or if one of its guests migrates meanwhile.
fn find_failure_since(since: Time, tasks: &[PveTask]) -> Option<&PveTask> {
    list_ended_backups(tasks).find(|backup| {
        let was_stopped = backup.ended.as_ref().is_some_and(|end| end.status == "interrupted by signal");
        let overlaps = |other: &PveTask| backup.was_running_at(other.started) || other.was_running_at(backup.started);
        let has_guest_left = tasks.iter().any(|task| task.is_migration() && overlaps(task));
        is_task_time_at_or_after(backup.started, since) && !backup.has_succeeded() && !was_stopped && !has_guest_left
    })
}

fn list_ended_backups(tasks: &[PveTask]) -> impl Iterator<Item = &PveTask> {
    tasks.iter().filter(|task| task.kind == "vzdump" && !task.is_running())
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::Upid;
    use pitlane_model::observed::TaskEnd;
    use pitlane_model::time::time_after;

    use super::*;
    use crate::fixture::secs_after_noon;

    #[test]
    fn a_backup_counts_from_the_second_in_which_the_node_was_done() {
        let done_at = time_after(secs_after_noon(60), Duration::from_millis(700));
        for (started_secs, counts) in [(50, false), (60, true), (61, true)] {
            let backup = PveTask {
                upid: Upid("backup".to_owned()),
                node: "pve1".into(),
                kind: "vzdump".to_owned(),
                guest: None,
                started: secs_after_noon(started_secs),
                ended: Some(TaskEnd { at: secs_after_noon(90), status: "job errors".to_owned() }),
            };
            assert_eq!(find_failure_since(done_at, &[backup]).is_some(), counts, "{started_secs}");
        }
    }
}
