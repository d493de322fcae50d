//! A Ceph command runner that replays output recorded from a real Ceph.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use pitlane::adapters::ceph::{CephClient, CephCommand, CephError, CephOutput, CephRunner, CephTimeouts};
use pitlane::model::ids::NodeName;
use pitlane::model::time::Time;
use pitlane::ports::Clock;
use serde_json::Value;

use crate::contracts::ceph_healthy::healthy_outputs;

pub const NOW: &str = "2026-01-01T00:00:00Z";

pub struct FrozenClock;

impl Clock for FrozenClock {
    fn now(&self) -> Time {
        NOW.parse().expect("a valid instant")
    }
}

pub fn read_recording(name: &str) -> Value {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/data/ceph").join(name);
    let text = fs::read_to_string(&path).unwrap_or_else(|e| panic!("{}: {e}", path.display()));
    serde_json::from_str(&text).unwrap_or_else(|e| panic!("{}: {e}", path.display()))
}

/// One scripted response. `None` stands for a command that hangs until its timeout.
pub type ScriptedOutput = Option<CephOutput>;

pub fn scripted_output(rc: i32, stdout: &Value, stderr: &str) -> ScriptedOutput {
    let stdout = if stdout.is_null() { "\n".to_owned() } else { format!("\n{stdout}\n") };
    Some(CephOutput { rc, stdout, stderr: stderr.to_owned() })
}

/// Converts a recorded call to a scripted response.
pub fn output_of_recorded_call(call: &Value) -> ScriptedOutput {
    let rc = i32::try_from(call["rc"].as_i64()?).expect("exit codes are small");
    let stdout = call
        .get("stdout")
        .map_or_else(|| call["stdout_text"].as_str().unwrap_or_default().to_owned(), Value::to_string);
    Some(CephOutput { rc, stdout, stderr: call["stderr"].as_str().unwrap_or_default().to_owned() })
}

/// Responds to each command from a queue, whose last response repeats. A command without any response panics.
pub struct CephReplay {
    answers: Mutex<BTreeMap<String, VecDeque<ScriptedOutput>>>,
    pub commands: Mutex<Vec<String>>,
}

impl CephReplay {
    /// Returns a replay of the healthy cluster; see [`healthy_outputs`].
    pub fn new_healthy() -> Self {
        let new = Self { answers: Mutex::default(), commands: Mutex::default() };
        for (command, answer) in healthy_outputs() {
            new.set_outputs(command, [scripted_output(0, &answer, "")]);
        }
        new
    }

    /// Replaces the queued responses of a command.
    pub fn set_outputs(&self, command: &str, answers: impl IntoIterator<Item = ScriptedOutput>) {
        self.answers.lock().expect("no panic while held").insert(command.into(), answers.into_iter().collect());
    }

    /// Returns the JSON that a command would print next.
    pub fn next_json(&self, command: &str) -> Value {
        let answers = self.answers.lock().expect("no panic while held");
        let answer = answers[command].front().cloned().flatten().expect("an answer");
        serde_json::from_str(&answer.stdout).expect("JSON")
    }

    /// Its timeouts are short, so use it with a paused clock.
    pub fn new_client(self: &Arc<Self>) -> CephClient {
        let limits = CephTimeouts {
            call: Duration::from_secs(2),
            observation: Duration::from_secs(5),
            ok_to_stop: Duration::from_millis(500),
            write: Duration::from_secs(5),
            pause: Duration::from_millis(20),
        };
        CephClient::new(Arc::clone(self) as Arc<dyn CephRunner>, Arc::new(FrozenClock), limits)
    }

    pub fn commands_run(&self) -> Vec<String> {
        self.commands.lock().expect("no panic while held").clone()
    }
}

#[async_trait]
impl CephRunner for CephReplay {
    async fn run_command(
        &self,
        command: &CephCommand,
        _: Duration,
        _: &BTreeSet<NodeName>,
    ) -> Result<CephOutput, CephError> {
        let text = command.command_line();
        self.commands.lock().expect("no panic while held").push(text.clone());
        let answer = {
            let mut answers = self.answers.lock().expect("no panic while held");
            let of_command = answers.get_mut(&text).unwrap_or_else(|| panic!("`{text}` was not expected"));
            if of_command.len() > 1 { of_command.pop_front() } else { of_command.front().cloned() }
        };
        // A hang returns at once, with the error that a real timeout would give.
        let limit = Duration::from_secs(15);
        answer.flatten().ok_or(CephError::TooSlow { command: text, limit })
    }
}
