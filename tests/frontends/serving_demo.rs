//! Test fixture: a running `pitlane demo --serve`.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Stdio};

use serde_json::Value;

use super::interactive_command;

/// The clock runs slowly, and a test skips ahead when it waits. On a busy machine, a fast clock would make a reading
/// stale before `pitlane check` has finished with it.
const SERVING_SPEED: &str = "1";

/// Dropping this value kills the demo.
pub struct ServingDemo {
    pub child: Child,
    /// The line in which the demo says where it serves.
    announcement: Value,
}

impl Drop for ServingDemo {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl ServingDemo {
    /// Moves the demo's clock forward.
    pub fn skip_half_a_minute(&self) {
        let ended = interactive_command().args(["demo", "skip", "30s"]).envs(self.environment()).output();
        let ended = ended.expect("it starts");
        assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
    }

    /// Resumes the demo in `dir`, and waits until it serves.
    pub fn start_in(dir: &Path) -> Self {
        let mut command = interactive_command();
        command.args(["--json", "demo", "--serve", "--speed", SERVING_SPEED, "--dir"]).arg(dir).stdout(Stdio::piped());
        let mut demo = Self { child: command.spawn().expect("it starts"), announcement: Value::Null };
        let mut lines = BufReader::new(demo.child.stdout.take().expect("piped")).lines().map_while(Result::ok);
        let mut events = lines.by_ref().map(|line| serde_json::from_str::<Value>(&line).expect("JSON"));
        demo.announcement = events.find(|event| event["url"].is_string()).expect("the demo says where it serves");
        // Keep reading, or the demo would block on a full pipe.
        std::thread::spawn(move || lines.for_each(drop));
        demo
    }

    pub fn url(&self) -> &str {
        self.announcement["url"].as_str().expect("it was found by its address")
    }

    /// The variables that point `pitlane` to this demo.
    pub fn environment(&self) -> impl Iterator<Item = (&'static str, &str)> {
        [("PITLANE_URL", "url"), ("PITLANE_TOKEN_FILE", "token_file"), ("PITLANE_CONFIG", "config")]
            .into_iter()
            .filter_map(|(variable, key)| Some((variable, self.announcement[key].as_str()?)))
    }
}
