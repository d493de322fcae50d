//! Reads the log of a task, up to a size limit.

use std::collections::BTreeSet;

use pitlane_model::ids::{NodeName, Upid};
use pitlane_model::observed::TaskLog;
use pitlane_model::seen::PortError;

use super::{calls, client::MemberRoute, proxmox::ProxmoxAdapter, upid};

/// How many lines are read from the start of a long log. If a log has more than `HEAD_LINES` plus `TAIL_LINES` lines,
/// its middle is skipped. A migration logs about thirty lines at its start, and then one or two per second.
const HEAD_LINES: u32 = 100;
const TAIL_LINES: u32 = 400;
/// Lines are cut to this length; no meaningful line is longer.
const LINE_CHARS_MAX: usize = 400;

impl ProxmoxAdapter {
    pub(super) async fn read_task_log(
        &self,
        task: &Upid,
        avoided_nodes: &BTreeSet<NodeName>,
    ) -> Result<TaskLog, PortError> {
        let name: upid::ParsedUpid =
            task.as_str().parse().map_err(|e: upid::BadUpid| PortError::BadResponse(e.to_string()))?;
        let route = MemberRoute::excluding_nodes(avoided_nodes);
        let whole = HEAD_LINES + TAIL_LINES;
        let head = self.client.send_call(&calls::task_log(&name, 0, whole), &route).await?;
        let total = head.total.unwrap_or(0).min(u64::from(u32::MAX)) as u32;
        let mut lines: Vec<String> = head.value.into_iter().map(|line| truncate_line(&line.t)).collect();
        if total <= whole {
            return Ok(TaskLog { lines, cut: false });
        }
        lines.truncate(HEAD_LINES as usize);
        let tail = self.client.send_call(&calls::task_log(&name, total - TAIL_LINES, TAIL_LINES), &route).await?;
        lines.extend(tail.value.into_iter().map(|line| truncate_line(&line.t)));
        Ok(TaskLog { lines, cut: true })
    }
}

fn truncate_line(line: &str) -> String {
    line.chars().take(LINE_CHARS_MAX).collect()
}
