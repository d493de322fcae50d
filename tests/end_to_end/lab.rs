//! Runs a lab script from `tests/lab`. The lab stays up while the test runs, and is shut down however the test ends.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::{Duration, Instant};

use pitlane::model::time::Time;
use pitlane::ports::Clock;
use serde_json::Value;

pub struct RealClock;

impl Clock for RealClock {
    fn now(&self) -> Time {
        Time::now()
    }
}

pub struct LabEnvironment {
    script: PathBuf,
    /// Kept short, because Unix socket paths are limited in length. The lab script empties it, and dropping it removes
    /// it.
    dir: tempfile::TempDir,
    /// The JSON that the script's `up` command printed: addresses, keys and paths.
    pub facts: Value,
}

impl LabEnvironment {
    /// Starts the lab script `kind`.
    ///
    /// # Panics
    /// With the script's error message if the lab does not start.
    pub fn start(kind: &str, args: &[&str]) -> Self {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/lab");
        let dir = tempfile::Builder::new().prefix("lab").tempdir().expect("a temporary directory");
        let mut lab = Self { script: folder.join(kind), dir, facts: Value::Null };
        let out = lab.run_command("up", args);
        assert!(out.status.success(), "{kind} is not up: {}", String::from_utf8_lossy(&out.stderr).trim());
        lab.facts = serde_json::from_slice(&out.stdout)
            .unwrap_or_else(|e| panic!("{kind} up: {e}: {}", String::from_utf8_lossy(&out.stdout)));
        lab
    }

    /// Runs a command of the lab script. The scripts enforce their own timeouts.
    pub fn run_command(&self, command: &str, args: &[&str]) -> Output {
        Command::new(&self.script)
            .arg(command)
            .args(args)
            .arg("--dir")
            .arg(self.work_dir())
            .output()
            .unwrap_or_else(|e| panic!("{}: {e}", self.script.display()))
    }

    pub fn work_dir(&self) -> PathBuf {
        self.dir.path().join("lab")
    }

    /// One value of `facts`, as a string.
    pub fn get_fact(&self, name: &str) -> String {
        match &self.facts[name] {
            Value::String(text) => text.clone(),
            Value::Null => panic!("the lab says nothing of {name}: {}", self.facts),
            other => other.to_string(),
        }
    }
}

impl Drop for LabEnvironment {
    fn drop(&mut self) {
        let out = self.run_command("down", &[]);
        if !out.status.success() {
            eprintln!("{}: down: {}", self.script.display(), String::from_utf8_lossy(&out.stderr));
        }
    }
}

/// Writes an executable shell script with this body.
pub fn write_script(path: &Path, body: &str) {
    // Write the file from a child process. If this process opened it, a concurrent fork in another test could inherit
    // the descriptor, and running the script would fail with ETXTBSY.
    let mut shell = Command::new("/bin/sh")
        .args(["-c", "cat >\"$0\" && chmod 755 \"$0\""])
        .arg(path)
        .stdin(Stdio::piped())
        .spawn()
        .expect("a shell");
    let text = format!("#!/bin/sh\n{body}\n");
    shell.stdin.take().expect("it is piped").write_all(text.as_bytes()).expect("it reads");
    assert!(shell.wait().expect("it ends").success(), "{}", path.display());
}

/// Polls until the result satisfies the predicate. It does not sleep between polls, because each poll takes time
/// itself.
///
/// # Panics
/// With the last result, if `limit` expires first.
pub async fn poll_until<T: std::fmt::Debug, F: Future<Output = T>>(
    what: &str,
    limit: Duration,
    mut poll: impl FnMut() -> F,
    predicate: impl Fn(&T) -> bool,
) -> T {
    let end = Instant::now() + limit;
    loop {
        let seen = poll().await;
        if predicate(&seen) {
            return seen;
        }
        assert!(Instant::now() < end, "not within {limit:?}: {what}; last seen: {seen:?}");
    }
}
