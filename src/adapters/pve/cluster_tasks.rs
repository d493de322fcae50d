//! Reads the cluster's running tasks for an observation, and the targets of the migrations among them.
//!
//! Without Sys.Audit on `/`, Proxmox would list only the token's own tasks. The cluster's status needs the same
//! privilege, so such an observation has failed before it gets here.

use std::time::Duration;

use futures::future::join_all;
use pitlane_model::ids::{NodeName, Upid};
use pitlane_model::observed::{ClusterTasks, PowerState, PveTask, PveView, parse_migration_target};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;
use tokio::time::timeout;

use super::observe::{ObservationReader, TimedReading};
use super::{calls, client::MemberRoute, detail::task_from_row, upid::ParsedUpid};

/// Short, because the rest of the observation waits for these calls, and can do without their answers.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);
/// A migration names its target after a few lines about its network and its checks.
const LOG_HEAD_LINES: u32 = 50;

impl ObservationReader<'_> {
    /// It must have returned before the lists of guests and HA's status are requested.
    pub(super) async fn read_cluster_tasks(&self, route: &MemberRoute) -> TimedReading<ClusterTasks> {
        let at = self.pve.clock.now();
        let Ok(answer) = timeout(CALL_TIMEOUT, self.call_before_deadline(calls::cluster_tasks(), route)).await else {
            return Err(PortError::TooSlow("the cluster's tasks were not listed in time".to_owned()));
        };
        let answer = answer?;

        let member = NodeName::from(answer.via.as_str());
        let rows = answer.value.iter().filter(|row| row.exit_status().is_none());
        let running: Option<Vec<PveTask>> = rows.map(|row| task_from_row(&member, row)).collect();
        let running = running.ok_or_else(|| PortError::BadResponse("a running task has no valid ID".to_owned()))?;
        Ok((ClusterTasks { running, ..ClusterTasks::default() }, at))
    }

    /// Adds the migrations' targets, and dates the tasks by pitlane's clock. It needs the nodes' details, and makes no
    /// call unless one of those nodes runs no guest while another node migrates one.
    pub(super) async fn complete_cluster_tasks(&self, view: &mut PveView) {
        let Seen::Known { value: tasks, .. } = &mut view.tasks else { return };
        let Some(cluster) = view.first.last_value() else { return };

        let mut idle_nodes = Vec::new();
        // The members keep their clocks in step, so one offset serves for all.
        let mut clock_ahead_secs = 0;
        for (name, detail) in &view.nodes {
            let Some(detail) = detail.last_value() else { continue };
            clock_ahead_secs = detail.clock_ahead;
            if detail.live.values().all(|power| *power == PowerState::Stopped) {
                idle_nodes.push(name);
            }
        }

        let mut reads = Vec::new();
        for task in &mut tasks.running {
            let started_secs = task.started.as_second().saturating_sub(clock_ahead_secs);
            task.started = Time::from_second(started_secs).unwrap_or(task.started);

            let may_fill_idle_node = task.is_migration() && idle_nodes.iter().any(|node| **node != task.node);
            if may_fill_idle_node && cluster.is_online(&task.node) {
                reads.push(self.read_migration_target(task.upid.clone()));
            }
        }
        tasks.targets = join_all(reads).await.into_iter().flatten().collect();
    }

    async fn read_migration_target(&self, task: Upid) -> Option<(Upid, NodeName)> {
        let parsed: ParsedUpid = task.as_str().parse().ok()?;
        let call = self.call_before_deadline(calls::task_log(&parsed, 0, LOG_HEAD_LINES), &self.route);
        let lines = timeout(CALL_TIMEOUT, call).await.ok()?.ok()?.value;

        let target = lines.iter().find_map(|line| parse_migration_target(&line.t))?;
        Some((task, target))
    }
}
