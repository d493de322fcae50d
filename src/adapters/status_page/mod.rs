//! The static copy of the status page: reads and writes its directory, and runs the operator's commands that pull and
//! push it.

mod read;
mod write;

use std::path::{Path, PathBuf};
use std::time::Duration;

use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
pub use read::{StatusPageCopyContents, read_status_page_copy};
pub use write::{lock_directory, replace_linked_directory_atomically, write_changed_files};

use super::child::{self, ChildInvocation, last_error_line};

const OUTPUT_MAX: usize = 10 << 20;

/// Runs a shell command in `dir`. `home` is where git and S3 clients look for their settings.
///
/// # Errors
/// A one-line description of why the command failed.
pub async fn run_shell_command(command: &str, dir: &Path, home: &Path, timeout: Duration) -> Result<(), String> {
    let script = format!("export HOME=\"$2\"; umask 022; cd \"$1\"; shift 2\n{command}");
    let args = vec!["-ec".into(), script.into(), "sh".into(), dir.into(), home.into()];
    let run =
        ChildInvocation { program: &PathBuf::from("/bin/sh"), args, input: "", limit: timeout, output_max: OUTPUT_MAX };
    match child::run_child(run).await.map_err(|why| why.to_string())? {
        output if output.rc == 0 => Ok(()),
        output => Err(format!("exit code {}: {}", output.rc, last_error_line(&output.stderr))),
    }
}

/// Lists the commands that pitlane can run to pull and push the static copy of the status page.
pub fn list_possible_status_page_calls() -> Vec<ExternalCall> {
    vec![
        ExternalCall::new(
            ExternalSystem::StatusCopy,
            "run",
            "the command public.copy.pull",
            CallEffect::Read,
            "the right to read the copy",
        ),
        ExternalCall::new(
            ExternalSystem::StatusCopy,
            "run",
            "the command public.copy.push",
            CallEffect::Tell,
            "the right to write the copy",
        ),
    ]
}
