//! Handlers for task lists, and for the status and log of one task.

use pitlane_model::ids::Upid;
use serde_json::{Value, json};

use super::json_object;
use crate::http::call::{CallResult, SimApiCall};
use crate::http::response::SimResponse;
use crate::world::{SimRefusal, SimTask, SimTaskState};

/// `/cluster/tasks` lists a node's running tasks, and fills up to this number with finished ones.
const RECENT_PER_NODE: usize = 25;
/// Proxmox's default page size for task lists and logs.
const DEFAULT_PAGE_SIZE: usize = 50;

impl SimApiCall<'_> {
    pub(crate) fn get_cluster_tasks(&self) -> CallResult {
        let mut rows = Vec::new();
        for name in self.world.nodes.keys() {
            let of_node = self.world.tasks.iter().rev().filter(|task| &task.node == name);
            let (running, mut finished): (Vec<&SimTask>, Vec<&SimTask>) = of_node.partition(|task| task.is_running());
            finished.truncate(RECENT_PER_NODE.saturating_sub(running.len()));

            let seen = running.into_iter().chain(finished).filter(|task| self.may_read_task(task));
            rows.extend(seen.map(|task| {
                let mut row = self.cluster_task_row(task);
                row["saved"] = json!(if task.is_running() { "0" } else { "1" });
                row
            }));
        }
        Ok(SimResponse::from_data(rows))
    }

    pub(crate) fn get_node_tasks(&self) -> CallResult {
        let source = self.params.get_text("source").unwrap_or_else(|| "archive".to_owned());
        let mut found = self.world.list_tasks_on(self.via, self.executing_node)?;
        found.retain(|task| {
            let wanted = match source.as_str() {
                "active" => task.is_running(),
                "archive" => !task.is_running(),
                _ => true,
            };
            wanted && self.may_read_task(task) && self.matches_task_filters(task)
        });
        let total = found.len();
        let rows = found
            .into_iter()
            .skip(self.requested_first_row_index())
            .take(self.page_size())
            .map(|task| self.node_task_row(task));
        Ok(SimResponse::from_page(rows.collect(), total))
    }

    fn matches_task_filters(&self, task: &SimTask) -> bool {
        let started = self.to_node_clock(task, task.started.as_second());
        let text = |name: &str| self.params.get_text(name);
        let failed = |status: &str| status != "OK" && !status.starts_with("WARNINGS");
        let kind = |status: &str| match status {
            "OK" => "ok",
            _ if failed(status) => "error",
            _ => "warning",
        };
        let exit_status = match &task.state {
            SimTaskState::Ended { status, .. } => Some(status.as_str()),
            SimTaskState::Running => None,
        };
        text("vmid").is_none_or(|id| task.guest.is_some_and(|guest| guest.to_string() == id))
            && text("typefilter").is_none_or(|kind| kind == task.kind)
            && text("userfilter").is_none_or(|part| task.user_id().contains(&part))
            && self.params.get_number("since").is_none_or(|since| started >= since)
            && self.params.get_number("until").is_none_or(|until| started <= until)
            && (!self.params.is_true("errors") || exit_status.is_some_and(failed))
            && text("statusfilter")
                .is_none_or(|list| exit_status.is_some_and(|status| list.split(',').any(|one| one == kind(status))))
    }

    fn requested_first_row_index(&self) -> usize {
        self.params.get_number("start").and_then(|n| usize::try_from(n).ok()).unwrap_or(0)
    }

    fn page_size(&self) -> usize {
        self.params.get_number("limit").and_then(|n| usize::try_from(n).ok()).unwrap_or(DEFAULT_PAGE_SIZE)
    }

    pub(crate) fn get_task_status(&self) -> CallResult {
        let task = self.task_named_in_path()?;
        self.refuse_unless_task_owner_or_privileged(task, "Sys.Audit")?;
        let mut status = self.common_task_fields(task);
        let ended = match &task.state {
            SimTaskState::Running => None,
            SimTaskState::Ended { status, .. } => Some(status),
        };
        status["status"] = json!(if ended.is_some() { "stopped" } else { "running" });
        if let Some(exit_status) = ended {
            status["exitstatus"] = json!(exit_status);
        }
        // This route always reports the token id in `tokenid` instead of as part of `user`. The task lists do that only
        // for tasks that have ended.
        self.split_token_from_user(&mut status, task);
        Ok(SimResponse::from_data(status))
    }

    pub(crate) fn get_task_log(&self) -> CallResult {
        let task = match self.task_named_in_path() {
            Ok(task) => task,
            // For a missing log, Proxmox returns success with a one-line error message as the log.
            Err(refusal) if refusal.text == "no such task" => {
                let line = json!({ "n": 1, "t": "unable to open file - No such file or directory" });
                return Ok(SimResponse::from_page(vec![line], 1));
            }
            Err(refusal) => return Err(refusal),
        };
        self.refuse_unless_task_owner_or_privileged(task, "Sys.Audit")?;
        let lines = task.log_lines();
        let total = lines.len();
        let numbered = lines.into_iter().enumerate().map(|(n, text)| json!({ "n": n + 1, "t": text }));
        Ok(SimResponse::from_page(
            numbered.skip(self.requested_first_row_index()).take(self.page_size()).collect(),
            total,
        ))
    }

    /// Finds the task named in the path on the node named in the path.
    pub(super) fn task_named_in_path(&self) -> Result<&SimTask, SimRefusal> {
        let upid = self.parse_upid()?;
        self.world.find_task(self.via, self.executing_node, &upid)
    }

    pub(super) fn parse_upid(&self) -> Result<Upid, SimRefusal> {
        let text = self.params.get_text("upid").unwrap_or_default();
        if text.starts_with("UPID:") && text.ends_with(':') && text.split(':').count() == 9 {
            Ok(Upid(text))
        } else {
            Err(SimRefusal::invalid_param("upid", "unable to parse worker upid"))
        }
    }

    /// Refuses access unless the task belongs to the token, or the token has `privilege` on the node.
    pub(super) fn refuse_unless_task_owner_or_privileged(
        &self,
        task: &SimTask,
        privilege: &str,
    ) -> Result<(), SimRefusal> {
        let path = format!("/nodes/{}", self.executing_node);
        if task.user_id() == self.token.id || self.token.has_privilege(&path, &[privilege]) {
            Ok(())
        } else {
            Err(SimRefusal::permission_denied(&path, privilege))
        }
    }

    fn may_read_task(&self, task: &SimTask) -> bool {
        task.user_id() == self.token.id || self.may_see_node(&task.node)
    }

    /// Returns the fields that all task responses share. The pid and the start times are taken from the UPID.
    fn common_task_fields(&self, task: &SimTask) -> Value {
        let part = |n: usize| {
            let hex = task.upid.as_str().split(':').nth(n).unwrap_or_default();
            i64::from_str_radix(hex, 16).unwrap_or_default()
        };
        json!({
            "upid": task.upid, "node": task.node, "type": task.kind,
            "id": task.guest.map(|guest| guest.to_string()).unwrap_or_default(),
            "user": task.user_id(), "pid": part(2), "pstart": part(3), "starttime": part(4),
        })
    }

    /// Returns a row of `/nodes/N/tasks`.
    fn node_task_row(&self, task: &SimTask) -> Value {
        let mut row = self.common_task_fields(task);
        self.add_task_status(&mut row, task);
        // Only running tasks have the `saved` field, and its value is a string.
        if task.is_running() {
            row["saved"] = json!("0");
        }
        row
    }

    /// Returns a row of `/cluster/tasks`.
    fn cluster_task_row(&self, task: &SimTask) -> Value {
        let head = self.common_task_fields(task);
        let keep = |name: &'static str| (name, head.get(name).cloned());
        let mut row =
            json_object([keep("upid"), keep("node"), keep("type"), keep("id"), keep("user"), keep("starttime")]);
        self.add_task_status(&mut row, task);
        row
    }

    /// Adds the task's status and end time. A running task has the token id in `user`; an ended one has it in
    /// `tokenid`.
    fn add_task_status(&self, row: &mut Value, task: &SimTask) {
        match &task.state {
            SimTaskState::Running => row["status"] = json!("RUNNING"),
            SimTaskState::Ended { at, status } => {
                row["status"] = json!(status);
                row["endtime"] = json!(self.to_node_clock(task, at.as_second()));
                self.split_token_from_user(row, task);
            }
        }
    }

    fn split_token_from_user(&self, row: &mut Value, task: &SimTask) {
        if let Some((user, token)) = task.user_id().split_once('!') {
            row["user"] = json!(user);
            row["tokenid"] = json!(token);
        }
    }

    fn to_node_clock(&self, task: &SimTask, unix_secs: i64) -> i64 {
        unix_secs + self.world.nodes.get(&task.node).map_or(0, |node| node.clock_ahead)
    }
}
