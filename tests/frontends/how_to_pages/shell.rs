//! Runs a page's commands in a temporary directory, with a demo in the place of the service.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use regex::{Captures, Regex};

use super::STAND_INS;
use crate::frontends::played_demo::PLAYED_DEMO;
use crate::frontends::serving_demo::ServingDemo;

/// The directories of a real installation that pages may name. They are moved into the temporary directory.
const SYSTEM_DIRECTORIES: [&str; 8] = ["backup", "etc", "home", "root", "run", "srv", "tmp", "var"];
/// The lines at which the test stops and starts the demo, as systemd would the service.
const STOP_SERVICE: &str = "systemctl stop pitlane";
const START_SERVICE: &str = "systemctl start pitlane";

/// What a script printed, and how it ended.
pub struct ScriptRun {
    pub exit: Option<i32>,
    pub output: String,
}

pub struct PageShell {
    /// `None` while the page has stopped the service. Declared first, so that it ends before its directory is removed.
    demo: Option<ServingDemo>,
    root: tempfile::TempDir,
    last_plan_hash: String,
    plan_hash: Regex,
    last_post_id: String,
    post_id: Regex,
    system_path: Regex,
}

impl PageShell {
    pub fn with_copy_of_demo() -> Self {
        let root = tempfile::tempdir().expect("a directory");
        let path = |name: &str| root.path().join(name);
        for dir in SYSTEM_DIRECTORIES.into_iter().chain(["bin", "work", "var/lib"]) {
            fs::create_dir_all(path(dir)).expect("writable");
        }
        PLAYED_DEMO.copy_to(&path("demo"));
        let link = |target: PathBuf, name: &str| std::os::unix::fs::symlink(target, path(name)).expect("writable");
        link(env!("CARGO_BIN_EXE_pitlane").into(), "bin/pitlane");
        link(path("demo/state"), "var/lib/pitlane");
        for (program, accepted) in STAND_INS {
            write_stand_in(&path("bin").join(program), accepted);
        }
        Self {
            demo: Some(ServingDemo::start_in(&path("demo"))),
            root,
            last_plan_hash: "HASH".to_owned(),
            plan_hash: Regex::new(r"(?:[Pp]lan|hash) ([0-9a-f]{12,})").expect("a pattern"),
            last_post_id: "POST_ID".to_owned(),
            post_id: Regex::new(r"Post ([0-9a-f]{12}) ").expect("a pattern"),
            system_path: Regex::new(&format!(r#"(?m)(^|[\s='">])(/(?:{})/)"#, SYSTEM_DIRECTORIES.join("|")))
                .expect("a pattern"),
        }
    }

    /// Writes a block whose first line is `# NAME.EXT` to the working directory, without that line.
    pub fn write_file_if_named(&self, block: &str) {
        let (first, rest) = block.split_once('\n').unwrap_or_default();
        if let Some(name) = first.strip_prefix("# ").filter(|name| name.contains('.') && !name.contains([' ', '/'])) {
            fs::write(self.root.path().join("work").join(name), rest).expect("writable");
        }
    }

    pub fn let_time_pass(&self) {
        self.demo.as_ref().expect("the service is running").skip_half_a_minute();
    }

    /// Runs the script up to its first failure.
    pub fn run_script(&mut self, script: &str) -> ScriptRun {
        let mut run = ScriptRun { exit: Some(0), output: String::new() };
        let lines: Vec<&str> = script.lines().collect();
        let controls_service = |line: &str| line.starts_with(STOP_SERVICE) || line.starts_with(START_SERVICE);
        for part in lines.chunk_by(|line, next| !controls_service(line) && !controls_service(next)) {
            if part[0].starts_with(STOP_SERVICE) {
                self.demo = None;
            } else if part[0].starts_with(START_SERVICE) {
                self.demo = Some(ServingDemo::start_in(&self.root.path().join("demo")));
            } else {
                let ScriptRun { exit, output } = self.run_in_bash(&part.join("\n"));
                run = ScriptRun { exit, output: run.output + &output };
                if exit != Some(0) {
                    break;
                }
            }
        }
        run
    }

    fn run_in_bash(&mut self, script: &str) -> ScriptRun {
        let root = self.root.path().to_owned();
        let script = script.replace("HASH", &self.last_plan_hash).replace("POST_ID", &self.last_post_id);
        let script = self
            .system_path
            .replace_all(&script, |path: &Captures| format!("{}{}{}", &path[1], root.display(), &path[2]));
        let mut bash = Command::new("timeout");
        bash.args(["300", "bash", "-c", &format!("exec 2>&1\nset -eu -o pipefail\n{script}")]);
        bash.env_clear().env("PATH", format!("{}:/usr/bin:/bin", root.join("bin").display()));
        bash.env("HOME", root.join("home")).env("PITLANE_CONFIG", root.join("demo/pitlane.yaml"));
        bash.env("TZ", "UTC");
        bash.envs(self.demo.iter().flat_map(ServingDemo::environment));
        let log = root.join("output");
        bash.current_dir(root.join("work")).stdin(Stdio::null()).stdout(fs::File::create(&log).expect("writable"));
        let mut child = bash.spawn().expect("bash");
        while script.contains("--wait") && child.try_wait().expect("ours").is_none() {
            // The command prints its first line only after it has read the verdict.
            if fs::metadata(&log).expect("created").len() > 0 {
                self.let_time_pass();
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        let exit = child.wait().expect("ours").code();
        let output = fs::read_to_string(&log).expect("text");
        if let Some(found) = self.plan_hash.captures_iter(&output).last() {
            found[1].clone_into(&mut self.last_plan_hash);
        }
        if let Some(found) = self.post_id.captures_iter(&output).last() {
            found[1].clone_into(&mut self.last_post_id);
        }
        ScriptRun { exit, output }
    }
}

/// Writes a program that does nothing, and fails unless its arguments begin in one of the accepted ways.
fn write_stand_in(path: &Path, accepted: &[&str]) {
    let patterns: Vec<String> = accepted.iter().map(|start| format!("'{start}'*")).collect();
    let refusal = "echo \"$0: no stand-in for: $*\"; exit 1";
    let script = format!("#!/bin/sh\ncase \"$*\" in\n{}) ;;\n*) {refusal} ;;\nesac\n", patterns.join(" | "));
    fs::write(path, script).expect("writable");
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).expect("ours");
}
