//! Test fixture: the directory of a demo whose scripted maintenance is over. It is played once for all tests.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use serde_json::Value;

use super::interactive_command;

/// Fixed and in the past, so that no test depends on when it runs. It is a Saturday, and the maintenance ends after the
/// calendar `nights` has closed.
const START: &str = "2026-03-07T05:30:00Z";

pub static PLAYED_DEMO: LazyLock<PlayedDemo> = LazyLock::new(PlayedDemo::play_scripted_part);

pub struct PlayedDemo {
    /// The JSON lines that it printed before it began to serve.
    pub narration: Vec<Value>,
    /// A tar archive in memory, because nothing would remove the directory of a static value.
    archive: Vec<u8>,
}

impl PlayedDemo {
    fn play_scripted_part() -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let mut command = interactive_command();
        command.args(["--json", "demo", "--serve", "--speed", "60", "--start", START, "--dir"]).arg(dir.path());
        let mut process = command.stdout(Stdio::piped()).spawn().expect("it starts");
        let lines = BufReader::new(process.stdout.take().expect("piped")).lines().map_while(Result::ok);
        let events = lines.map(|line| serde_json::from_str::<Value>(&line).expect("JSON"));
        let narration = events.take_while(|event| !event["url"].is_string()).collect();
        process.kill().expect("ours");
        assert_eq!(process.wait().expect("ours").code(), None, "the demo ended before it served");
        let packed = Command::new("tar").args(["-cf", "-", "."]).current_dir(dir.path()).output().expect("tar");
        assert!(packed.status.success(), "{}", String::from_utf8_lossy(&packed.stderr));
        Self { narration, archive: packed.stdout }
    }

    /// A demo that is started in `dir` afterwards serves at once.
    pub fn copy_to(&self, dir: &Path) {
        std::fs::create_dir_all(dir).expect("writable");
        let mut tar =
            Command::new("tar").args(["-xf", "-"]).current_dir(dir).stdin(Stdio::piped()).spawn().expect("tar");
        tar.stdin.take().expect("piped").write_all(&self.archive).expect("tar reads");
        assert!(tar.wait().expect("ours").success());
    }
}
