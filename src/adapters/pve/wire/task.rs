//! Wire formats of task lists and task logs.

use serde::Deserialize;

use super::{PerlInt, PerlString};

/// A row of `/nodes/N/tasks`.
#[derive(Debug, Clone, Deserialize)]
pub struct TaskRow {
    pub upid: PerlString,
    pub node: Option<PerlString>,
    #[serde(rename = "type")]
    pub kind: Option<PerlString>,
    /// What the task acts on, usually a guest's ID. It may be empty.
    pub id: Option<PerlString>,
    /// The task's end time, in seconds since 1970 by the node's clock.
    pub endtime: Option<PerlInt>,
    /// `RUNNING` or absent while the task runs, its exit status afterwards.
    pub status: Option<PerlString>,
}

impl TaskRow {
    /// The task's exit status, or `None` while it runs. For an HA-managed guest, success only means that the request
    /// was queued.
    pub fn exit_status(&self) -> Option<&str> {
        match self.status.as_deref() {
            Some("RUNNING") => None,
            Some(text) => Some(text),
            // An end time without a status means that the worker process vanished.
            None => self.endtime.map(|_| "unexpected status"),
        }
    }
}

/// A line of a task's log.
#[derive(Debug, Clone, Deserialize)]
pub struct TaskLogRow {
    pub t: PerlString,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_finished_task_differs_from_a_running_one() {
        for (json, end) in [
            (r#"{"upid":"x","status":"RUNNING"}"#, None),
            (r#"{"upid":"x"}"#, None),
            (r#"{"upid":"x","status":"OK","endtime":1}"#, Some("OK")),
            (r#"{"upid":"x","endtime":1}"#, Some("unexpected status")),
        ] {
            assert_eq!(serde_json::from_str::<TaskRow>(json).expect("a row").exit_status(), end, "{json}");
        }
    }
}
