//! Records the output of FreeIPMI's programs for a capture, and answers from one.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use super::monitor::SHARED_SENSORS;
use super::{IpmiClient, IpmiConfig, IpmiInvocation};
use crate::bmc::error::BmcError;
use crate::capture::{AnswerRecorder, CapturedAnswer, CapturedAnswers, describe_missing_answer};
use crate::child::ChildOutput;

pub(super) enum CaptureMode {
    Off,
    Record(AnswerRecorder),
    Replay(CapturedAnswers),
}

impl IpmiClient {
    pub(in crate::bmc) fn with_recorder(mut self, recorder: AnswerRecorder) -> Self {
        self.capture = CaptureMode::Record(recorder);
        self
    }

    /// Creates a client that starts no program and writes no file.
    pub(in crate::bmc) fn from_capture(answers: CapturedAnswers) -> Self {
        Self {
            config: IpmiConfig::default(),
            account_file: PathBuf::new(),
            cache_dir: PathBuf::new(),
            helper: None,
            bmc_lock: Arc::default(),
            monitor_cache: Mutex::default(),
            capture: CaptureMode::Replay(answers),
        }
    }

    pub(super) async fn run_command(&self, invocation: IpmiInvocation<'_>) -> Result<ChildOutput, BmcError> {
        let (program, arguments) = invocation.command;
        let request = format!("{program} {}{}", arguments.join(" "), invocation.input);
        if let CaptureMode::Replay(answers) = &self.capture {
            // A capture may have been made without this option.
            let plain_request = request.replace(&format!(" {SHARED_SENSORS}"), "");
            return replay_output(program, answers.get(&request).or_else(|| answers.get(&plain_request)));
        }
        let result = self.run_program(invocation).await;
        if let CaptureMode::Record(recorder) = &self.capture {
            let answer = match result.as_ref().cloned() {
                Ok(ChildOutput { rc, stdout, stderr }) => CapturedAnswer::Program { exit_code: rc, stdout, stderr },
                Err(error) => CapturedAnswer::Failed { why: format!("error {error}") },
            };
            recorder.record_answer(request, answer);
        }
        result
    }
}

fn replay_output(program: &'static str, answer: Option<&CapturedAnswer>) -> Result<ChildOutput, BmcError> {
    match answer.cloned() {
        Some(CapturedAnswer::Program { exit_code, stdout, stderr }) => {
            Ok(ChildOutput { rc: exit_code, stdout, stderr })
        }
        _ => Err(BmcError::ProgramFailed { program, words: describe_missing_answer(answer) }),
    }
}
