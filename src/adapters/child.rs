//! Runs an external program once, with a clean environment and limits on time and output. The adapters that use a
//! program (`ceph`, `ssh`, FreeIPMI) share it.
//!
//! It must never leave a process behind: the program gets its own process group, which is killed when the future is
//! dropped. If pitlane itself is killed or stopped, coreutils' `timeout` ends the program.

use std::ffi::OsString;
use std::io;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::{ChildStdin, Command};

/// The `PATH` for child processes. It is fixed, so that no program depends on the `PATH` that pitlane was started with.
const CHILD_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The wrapper that kills the program after its limit, even if pitlane is gone.
const TIMEOUT_PROGRAM: &str = "timeout";
/// The `timeout` wrapper kills the program this much later than pitlane's own deadline.
const TIMEOUT_GRACE: Duration = Duration::from_secs(1);
/// `timeout` exits with 126 if the program cannot be executed, and with 127 if it is not found.
const EXIT_NOT_EXECUTABLE: i32 = 126;
const EXIT_NOT_FOUND: i32 = 127;

/// A program to run, with its input and limits.
pub(crate) struct ChildInvocation<'a> {
    pub program: &'a PathBuf,
    pub args: Vec<OsString>,
    /// The text for stdin; usually empty.
    pub input: &'a str,
    /// The deadline for the whole run, from the start to the last byte of output.
    pub limit: Duration,
    /// The most bytes of stdout; stderr may have a tenth of that. More output is an error, not truncated.
    pub output_max: usize,
}

/// The exit code and output of a program that exited by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChildOutput {
    pub rc: i32,
    pub stdout: String,
    pub stderr: String,
}

#[derive(Debug, thiserror::Error)]
pub enum ChildError {
    #[error("{} is not installed", program.display())]
    Missing { program: PathBuf },
    #[error("starting {}", program.display())]
    Start { program: PathBuf, source: io::Error },
    #[error("no answer within {limit:.0?}")]
    TooSlow { limit: Duration },
    #[error("an answer of more than {max} bytes")]
    TooLarge { max: usize },
    #[error("reading its answer")]
    Read(#[source] io::Error),
    #[error("it was killed by a signal")]
    Killed,
}

/// Runs a program until it exits or reaches a limit.
///
/// # Errors
/// After [`ChildError::TooSlow`] and [`ChildError::TooLarge`], the program may still have had its effect.
pub(crate) async fn run_child(invocation: ChildInvocation<'_>) -> Result<ChildOutput, ChildError> {
    let mut child = Command::new(TIMEOUT_PROGRAM)
        .args(["--signal=KILL", &(invocation.limit + TIMEOUT_GRACE).as_secs_f64().to_string()])
        .arg(invocation.program)
        .args(&invocation.args)
        .env_clear()
        .env("PATH", CHILD_PATH)
        .env("LC_ALL", "C")
        .stdin(if invocation.input.is_empty() { Stdio::null() } else { Stdio::piped() })
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .process_group(0)
        .kill_on_drop(true)
        .spawn()
        .map_err(|source| match source.kind() {
            io::ErrorKind::NotFound => ChildError::Missing { program: TIMEOUT_PROGRAM.into() },
            _ => ChildError::Start { program: TIMEOUT_PROGRAM.into(), source },
        })?;
    let mut group = ProcessGroupGuard::for_child(&child);
    let out = child.stdout.take().expect("stdout is piped, see above");
    let err = child.stderr.take().expect("stderr is piped, see above");
    let stdin = child.stdin.take();
    let to_the_end = async {
        let read_both = async {
            tokio::try_join!(read_limited(out, invocation.output_max), read_limited(err, invocation.output_max / 10))
        };
        let (both, ()) = tokio::join!(read_both, write_stdin(stdin, invocation.input));
        let (stdout, stderr) = both?;
        // Reap the child only now. While it is not reaped, no other process can reuse the ID of its process group.
        let status = child.wait().await.map_err(ChildError::Read)?;
        Ok((status, stdout, stderr))
    };
    let (status, stdout, stderr) = tokio::time::timeout(invocation.limit, to_the_end)
        .await
        .map_err(|_| ChildError::TooSlow { limit: invocation.limit })??;
    group.disarm();
    let rc = status.code().ok_or(ChildError::Killed)?;
    match rc {
        // Without a message from `timeout` on stderr, these exit codes come from the program itself.
        EXIT_NOT_FOUND | EXIT_NOT_EXECUTABLE if !stderr.starts_with("timeout: ") => {
            Ok(ChildOutput { rc, stdout, stderr })
        }
        EXIT_NOT_FOUND => Err(ChildError::Missing { program: invocation.program.clone() }),
        EXIT_NOT_EXECUTABLE => {
            let source = io::Error::other(last_error_line(&stderr));
            Err(ChildError::Start { program: invocation.program.clone(), source })
        }
        _ => Ok(ChildOutput { rc, stdout, stderr }),
    }
}

async fn read_limited(reader: impl AsyncRead + Unpin, max_bytes: usize) -> Result<String, ChildError> {
    let mut bytes = Vec::new();
    let one_more = max_bytes as u64 + 1;
    reader.take(one_more).read_to_end(&mut bytes).await.map_err(ChildError::Read)?;
    if bytes.len() > max_bytes {
        return Err(ChildError::TooLarge { max: max_bytes });
    }
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Writes the input and closes stdin. A write error is ignored, because the program's output shows why it stopped
/// reading.
async fn write_stdin(stdin: Option<ChildStdin>, input: &str) {
    if let Some(mut stdin) = stdin {
        let _ = stdin.write_all(input.as_bytes()).await;
    }
}

/// Kills the process group when dropped, unless it was disarmed.
struct ProcessGroupGuard(Option<Pid>);

impl ProcessGroupGuard {
    fn for_child(child: &tokio::process::Child) -> Self {
        Self(child.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw))
    }

    fn disarm(&mut self) {
        self.0 = None;
    }
}

impl Drop for ProcessGroupGuard {
    fn drop(&mut self) {
        if let Some(group) = self.0 {
            // The group may already be gone, so an error is ignored.
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

/// Returns the last non-empty line of stderr, made printable and short enough for a status line.
pub(crate) fn last_error_line(stderr: &str) -> String {
    let line = stderr.lines().rev().map(str::trim).find(|l| !l.is_empty()).unwrap_or("it did not say why");
    line.chars().filter(|c| !c.is_control()).take(200).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell_invocation(script: &str, limit: Duration) -> (PathBuf, Vec<OsString>, Duration) {
        (PathBuf::from("/bin/sh"), vec!["-c".into(), script.into()], limit)
    }

    async fn run_child_with_small_output_limit(
        (program, args, limit): (PathBuf, Vec<OsString>, Duration),
    ) -> Result<ChildOutput, ChildError> {
        run_child(ChildInvocation { program: &program, args, input: "", limit, output_max: 1000 }).await
    }

    #[tokio::test]
    async fn output_and_exit_code_are_returned_and_the_environment_is_not_inherited() {
        let output = run_child_with_small_output_limit(shell_invocation(
            "echo yes; echo no >&2; env | sort; exit 16",
            Duration::from_secs(20),
        ))
        .await
        .expect("it runs");
        assert_eq!(output.rc, 16);
        assert_eq!(output.stderr, "no\n");
        let names: Vec<&str> = output.stdout.lines().filter_map(|l| Some(l.split_once('=')?.0)).collect();
        assert!(names.iter().all(|n| ["LC_ALL", "PATH", "PWD", "SHLVL", "_"].contains(n)), "{names:?}");
    }

    #[tokio::test]
    async fn the_program_receives_its_whole_input() {
        let (program, args, limit) = shell_invocation("wc -l; exec <&-; exit 3", Duration::from_secs(20));
        let input = &"line\n".repeat(40_000);
        let output = run_child(ChildInvocation { program: &program, args, input, limit, output_max: 1000 })
            .await
            .expect("it runs");
        assert_eq!((output.stdout.trim(), output.rc), ("40000", 3));
    }

    #[tokio::test]
    async fn too_much_output_is_an_error() {
        let end = run_child_with_small_output_limit(shell_invocation("yes", Duration::from_secs(20))).await;
        assert!(matches!(end, Err(ChildError::TooLarge { max: 1000 })), "{end:?}");
    }

    #[tokio::test]
    async fn a_missing_program_is_named() {
        let end = run_child_with_small_output_limit(("/nowhere/ceph".into(), Vec::new(), Duration::from_secs(5))).await;
        assert_eq!(end.expect_err("no such program").to_string(), "/nowhere/ceph is not installed");
        let end = run_child_with_small_output_limit(("/etc/passwd".into(), Vec::new(), Duration::from_secs(5))).await;
        assert_eq!(end.expect_err("no program").to_string(), "starting /etc/passwd");
        let output = run_child_with_small_output_limit(shell_invocation("exit 127", Duration::from_secs(5)))
            .await
            .expect("it ran");
        assert_eq!(output.rc, 127, "a code of its own");
    }

    #[test]
    fn the_last_error_line_is_one_printable_line() {
        assert_eq!(last_error_line("debug\nError EACCES: \u{1b}[31mdenied\n\n"), "Error EACCES: [31mdenied");
        assert_eq!(last_error_line("").as_str(), "it did not say why");
    }

    mod timed {
        use std::time::Instant;

        use super::*;

        #[tokio::test]
        #[ignore = "needs an idle machine: tests/run timed"]
        async fn a_hanging_program_dies_with_everything_it_started() {
            let dir = tempfile::tempdir().expect("a directory");
            let file = dir.path().join("pid");
            let script = format!("sleep 1000 & echo $! > {0}.new; mv {0}.new {0}; wait", file.display());
            let began = Instant::now();
            // The process group is killed at the deadline.
            let end = run_child_with_small_output_limit(shell_invocation(&script, Duration::from_secs(2))).await;
            assert!(matches!(end, Err(ChildError::TooSlow { .. })), "{end:?}");
            assert!(began.elapsed() < Duration::from_secs(10));
            wait_for_process_exit(&file).await;
            // The process group is also killed when the future is dropped.
            let mut dropped =
                Box::pin(run_child_with_small_output_limit(shell_invocation(&script, Duration::from_secs(1000))));
            while !file.exists() {
                assert!(began.elapsed() < Duration::from_secs(30), "the script has not started");
                let _ = tokio::time::timeout(Duration::from_millis(10), &mut dropped).await;
            }
            drop(dropped);
            wait_for_process_exit(&file).await;
        }

        #[tokio::test]
        #[ignore = "needs an idle machine: tests/run timed"]
        async fn the_program_ends_at_its_limit_without_its_parent() {
            let dir = tempfile::tempdir().expect("a directory");
            let file = dir.path().join("pid");
            let script = format!("sleep 1000 & echo $! > {0}.new; mv {0}.new {0}; wait", file.display());
            let mut killed =
                Box::pin(run_child_with_small_output_limit(shell_invocation(&script, Duration::from_secs(1))));
            while !file.exists() {
                let _ = tokio::time::timeout(Duration::from_millis(10), &mut killed).await;
            }
            // Simulate `kill -9`: none of our cleanup code runs.
            std::mem::forget(killed);
            wait_for_process_exit(&file).await;
        }

        /// Waits until the process whose PID is in `file` has exited, and removes the file.
        async fn wait_for_process_exit(pid_file: &std::path::Path) {
            let pid: i32 =
                std::fs::read_to_string(pid_file).expect("the script wrote it").trim().parse().expect("a pid");
            std::fs::remove_file(pid_file).expect("our own directory");
            let until = Instant::now() + Duration::from_secs(10);
            while is_process_alive(pid) {
                assert!(Instant::now() < until, "the grandchild {pid} still runs");
                tokio::task::yield_now().await;
            }
        }

        /// A zombie process counts as dead, because its new parent will reap it.
        fn is_process_alive(pid: i32) -> bool {
            std::fs::read_to_string(format!("/proc/{pid}/stat"))
                .is_ok_and(|stat| !stat.rsplit(") ").next().is_some_and(|rest| rest.starts_with('Z')))
        }
    }
}
