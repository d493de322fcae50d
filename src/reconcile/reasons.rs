//! Why guests of ours did not move or start: the logs of failed tasks, read between the look and the decision, so that a
//! notice has the reason and not "migration aborted".
//!
//! What a new process does not know it finds again: the tasks are listed for hours. Nothing waits for a log that cannot be
//! read; then the exit status has to do.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_decide::learning;
use pitlane_model::ids::Upid;
use pitlane_model::observed::{NodeDetail, Observed, TaskEnd};
use pitlane_model::seen::Seen;
use pitlane_model::state::State;
use tracing::debug;

use super::World;

/// Logs in one turn. HA fails again every ten seconds, each time with a task of its own.
const LOGS_A_TURN_MAX: usize = 4;
/// All of them together: what was seen has to be fresh when it is decided.
const READ_MAX: Duration = Duration::from_secs(3);
/// Tasks whose reasons are kept.
const KEPT_MAX: usize = 500;

/// Task → why it failed; `None`: its log does not say, or cannot be read.
#[derive(Debug, Default)]
pub(super) struct Reasons(BTreeMap<Upid, Option<String>>);

impl Reasons {
    /// Writes the reasons in place of the exit statuses.
    pub(super) async fn explain(&mut self, world: &World, state: &State, observed: &mut Observed) {
        let failed = learning::worth_explaining(state, &observed.pve.nodes);
        let unread = failed.into_iter().map(|task| &task.upid).filter(|task| !self.0.contains_key(*task));
        let unread: Vec<Upid> = unread.take(LOGS_A_TURN_MAX).cloned().collect();
        if !unread.is_empty() {
            let avoid = pitlane_decide::wish(state).avoid;
            let until = tokio::time::Instant::now() + READ_MAX;
            for task in unread {
                let Ok(log) = tokio::time::timeout_at(until, world.pve.task_log(&task, &avoid)).await else {
                    break;
                };
                if let Err(why) = &log {
                    debug!("the log of {task} could not be read: {why}");
                }
                self.0.insert(task, log.ok().and_then(|log| learning::reason(&log)));
            }
        }
        let listed = observed.pve.nodes.values_mut().filter_map(detail).flat_map(|node| &mut node.tasks);
        for task in listed {
            if let (Some(end), Some(Some(why))) = (&mut task.ended, self.0.get(&task.upid)) {
                *end = TaskEnd { at: end.at, status: why.clone() };
            }
        }
        while self.0.len() > KEPT_MAX {
            self.0.pop_first();
        }
    }
}

fn detail(seen: &mut Seen<NodeDetail>) -> Option<&mut NodeDetail> {
    match seen {
        Seen::Known { value, .. } => Some(value),
        _ => None,
    }
}
