//! The status page as static files: reading and writing a directory, and the operator's commands that carry it elsewhere.

mod read;
mod write;

use std::path::{Path, PathBuf};
use std::time::Duration;

use pitlane_model::reach::{Call, Effect, System};
pub use read::{Contents, read};
pub use write::{lock, replace, update};

use super::child::{self, Run, last_words};

const OUTPUT_MAX: usize = 10 << 20;

/// Runs a shell command in `dir`. `home` is where git and S3 clients look for their settings.
///
/// # Errors
/// Why it failed, in one line.
pub async fn run(command: &str, dir: &Path, home: &Path, limit: Duration) -> Result<(), String> {
    let script = format!("export HOME=\"$2\"; umask 022; cd \"$1\"; shift 2\n{command}");
    let args = vec!["-ec".into(), script.into(), "sh".into(), dir.into(), home.into()];
    let run = Run { program: &PathBuf::from("/bin/sh"), args, input: "", limit, output_max: OUTPUT_MAX };
    match child::run(run).await.map_err(|why| why.to_string())? {
        output if output.rc == 0 => Ok(()),
        output => Err(format!("exit code {}: {}", output.rc, last_words(&output.stderr))),
    }
}

/// What pitlane can do to the copy.
pub fn statement() -> Vec<Call> {
    vec![
        Call::new(
            System::StatusCopy,
            "run",
            "the command public.copy.pull",
            Effect::Read,
            "the right to read the copy",
        ),
        Call::new(
            System::StatusCopy,
            "run",
            "the command public.copy.push",
            Effect::Tell,
            "the right to write the copy",
        ),
    ]
}
