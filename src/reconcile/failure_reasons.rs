//! Reads the logs of failed tasks before the decision, so that a notice says why a guest did not migrate or start,
//! instead of "migration aborted".
//!
//! The reasons are not stored. After a restart pitlane reads them again, because Proxmox lists tasks for hours. If a
//! log cannot be read, the turn continues with the task's exit status as the reason.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_decide::learning;
use pitlane_model::ids::Upid;
use pitlane_model::observation::Observed;
use pitlane_model::observed::{NodeDetail, TaskEnd};
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;
use tracing::debug;

use super::Ports;

/// Limits the logs read per turn: HA retries a failing action every ten seconds, each time in a new task.
const LOGS_PER_TURN_MAX: usize = 4;
/// The timeout for reading all task logs of one turn. It is short, because the turn's other readings must still be
/// fresh for the decision.
const READ_TIMEOUT: Duration = Duration::from_secs(3);
/// The number of tasks whose failure reasons are cached.
const CACHED_REASONS_MAX: usize = 500;

/// Why each task failed. `None` if its log gives no reason or cannot be read.
#[derive(Debug, Default)]
pub(super) struct FailureReasons(BTreeMap<Upid, Option<String>>);

impl FailureReasons {
    /// Replaces the exit statuses of failed tasks in `observed` with the reasons from their logs.
    pub(super) async fn explain_failed_tasks(&mut self, ports: &Ports, state: &StoredState, observed: &mut Observed) {
        let failed = learning::failed_tasks_to_explain(state, &observed.pve.nodes);
        let unread = failed.into_iter().map(|task| &task.upid).filter(|task| !self.0.contains_key(*task));
        let unread: Vec<Upid> = unread.take(LOGS_PER_TURN_MAX).cloned().collect();
        if !unread.is_empty() {
            let avoid = pitlane_decide::plan_reads(state).avoided_members;
            let until = tokio::time::Instant::now() + READ_TIMEOUT;
            for task in unread {
                let Ok(log) = tokio::time::timeout_at(until, ports.pve.read_task_log(&task, &avoid)).await else {
                    break;
                };
                if let Err(why) = &log {
                    debug!("the log of {task} could not be read: {why}");
                }
                self.0.insert(task, log.ok().and_then(|log| learning::parse_failure_reason(&log)));
            }
        }
        let listed = observed.pve.nodes.values_mut().filter_map(node_detail_mut).flat_map(|node| &mut node.tasks);
        for task in listed {
            if let (Some(end), Some(Some(why))) = (&mut task.ended, self.0.get(&task.upid)) {
                *end = TaskEnd { at: end.at, status: why.clone() };
            }
        }
        while self.0.len() > CACHED_REASONS_MAX {
            self.0.pop_first();
        }
    }
}

fn node_detail_mut(reading: &mut Seen<NodeDetail>) -> Option<&mut NodeDetail> {
    match reading {
        Seen::Known { value, .. } => Some(value),
        _ => None,
    }
}
