//! Test fixture: a real service whose cluster is unreachable.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use sha2::{Digest, Sha256};

use super::run_pitlane_with_env;
use crate::kept_logs::keep_if_failing;

const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Only a test that is about to fail waits this long, even on a busy machine.
const WAIT_MAX: Duration = Duration::from_secs(120);

/// A running `pitlane run` process; dropping this value kills it.
pub struct TestService {
    child: Child,
    pub dir: tempfile::TempDir,
    pub url: String,
    /// The service's log output so far.
    log: Arc<Mutex<String>>,
}

impl Drop for TestService {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        keep_if_failing(&format!("service-{}.log", self.child.id()), &self.log_text());
    }
}

pub fn sha256_hex(token: &str) -> String {
    hex::encode(Sha256::digest(token.as_bytes()))
}

/// Creates a directory with a minimal configuration and tokens. `tls` is appended to the `http` section.
pub fn create_config_dir(tls: &str) -> tempfile::TempDir {
    let dir = tempfile::tempdir().expect("a directory");
    let write = |name: &str, text: &str| fs::write(dir.path().join(name), text).expect("writable");
    write("operate", "operate\n");
    write("read", "read\n");
    write("wrong", "wrong\n");
    let operate = sha256_hex("operate");
    let read = sha256_hex("read");
    let alerts = sha256_hex("alerts");
    write(
        "tokens.yaml",
        &format!(
            "tokens:\n  - {{name: alice, role: operate, sha256: {operate}}}\n  - {{name: bob, role: read, sha256: \
             {read}}}\n  - {{name: alertmanager, role: alerts, sha256: {alerts}}}\n"
        ),
    );
    write("pve", "pitlane@pve!main=00000000-0000-0000-0000-000000000000\n");
    let pair = rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("a certificate");
    write("cert.pem", &pair.cert.pem());
    write("key.pem", &pair.signing_key.serialize_pem());
    // Nobody listens on ports 1 and 2 of loopback.
    let proxmox = "proxmox:\n  endpoints:\n    - {node: pve1, url: \"https://127.0.0.1:1\"}\n    - {node: pve2, url: \
                   \"https://127.0.0.1:2\"}\n  token_file: pve\n";
    let http = format!("http: {{listen: \"127.0.0.1:0\", tokens_file: tokens.yaml{tls}}}\n");
    write(
        "pitlane.yaml",
        &format!("mode: approve\nstate: state\nkill_file: stop\n{proxmox}ceph: {{setup: none}}\n{http}"),
    );
    dir
}

impl TestService {
    pub fn start(tls: &str) -> Self {
        Self::start_with_command(create_config_dir(tls), Command::new(assert_cmd::cargo::cargo_bin("pitlane")))
    }

    /// Starts the service in `dir` with `program`, which is pitlane or a wrapper that `exec`s it.
    pub fn start_with_command(dir: tempfile::TempDir, mut program: Command) -> Self {
        let mut child = program
            .args(["run", "--config", "pitlane.yaml"])
            .env_remove("PITLANE_LOG")
            .current_dir(dir.path())
            .stderr(Stdio::piped())
            .spawn()
            .expect("it starts");
        let mut lines = BufReader::new(child.stderr.take().expect("piped")).lines();
        // Keep every line, because the loops may log before the listen address is printed.
        let mut begun = String::new();
        let url = loop {
            let line = lines.next().expect("it says where it listens").expect("text");
            begun.push_str(&format!("{line}\n"));
            if let Some(at) = line.split("serves ").nth(1) {
                break format!("http://{at}");
            }
        };
        // Keep reading the log, or the service would block on a full pipe.
        let log = Arc::new(Mutex::new(begun));
        let heard = log.clone();
        std::thread::spawn(move || {
            for line in lines.map_while(Result::ok) {
                heard.lock().expect("no reader panics").push_str(&format!("{line}\n"));
            }
        });
        Self { child, dir, url, log }
    }

    /// Kills the service and starts a new one in the same directory.
    pub fn kill_and_restart(mut self) -> Self {
        let _ = self.child.kill();
        let _ = self.child.wait();
        let dir = std::mem::replace(&mut self.dir, tempfile::tempdir().expect("a directory"));
        Self::start_with_command(dir, Command::new(assert_cmd::cargo::cargo_bin("pitlane")))
    }

    pub fn log_text(&self) -> String {
        self.log.lock().expect("no reader panics").clone()
    }

    pub fn write_file(&self, name: &str, text: &str) {
        fs::write(self.dir.path().join(name), text).expect("writable");
    }

    pub fn read_file(&self, name: &str) -> String {
        fs::read_to_string(self.dir.path().join(name)).expect("readable")
    }

    /// Sends a GET request without a token, as a health probe does, and returns the raw HTTP response.
    pub fn get_without_token(&self, path: &str) -> String {
        let mut stream = TcpStream::connect(self.url.trim_start_matches("http://")).expect("it listens");
        stream.set_read_timeout(Some(Duration::from_secs(20))).expect("a socket");
        let _ = write!(stream, "GET {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n");
        let mut answer = String::new();
        // If the server closes the connection at once, the response is empty.
        let _ = stream.read_to_string(&mut answer);
        answer
    }

    pub fn http_get(&self, path: &str, token: &str) -> String {
        let mut stream = TcpStream::connect(self.url.trim_start_matches("http://")).expect("it listens");
        stream.set_read_timeout(Some(Duration::from_secs(30))).expect("a socket");
        write!(
            stream,
            "GET {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\nauthorization: Bearer {token}\r\n\r\n"
        )
        .expect("writable");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("text");
        answer
    }

    pub fn http_post(&self, path: &str, token: &str, body: &str) -> String {
        let mut stream = TcpStream::connect(self.url.trim_start_matches("http://")).expect("it listens");
        stream.set_read_timeout(Some(Duration::from_secs(30))).expect("a socket");
        let length = body.len();
        write!(
            stream,
            "POST {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\nauthorization: Bearer {token}\r\n\
             content-length: {length}\r\n\r\n{body}"
        )
        .expect("writable");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("text");
        answer
    }

    pub fn resident_mib(&self) -> u64 {
        let status = fs::read_to_string(format!("/proc/{}/status", self.child.id())).expect("it runs");
        let line = status.lines().find(|line| line.starts_with("VmRSS:")).expect("Linux tells it");
        line.split_whitespace().nth(1).and_then(|kib| kib.parse::<u64>().ok()).expect("a number") / 1024
    }

    /// Changes a resource limit of the running process; `limit` is an option of `prlimit`.
    pub fn set_resource_limit(&self, limit: &str) {
        let pid = self.child.id().to_string();
        let done = Command::new("prlimit").args(["--pid", &pid, limit]).status().expect("util-linux is there");
        assert!(done.success());
    }

    pub fn send_signal(&self, name: &str) {
        // The shell has `kill` built in. The program of that name is in procps, which a minimal system lacks.
        let kill = format!("kill -{name} {}", self.child.id());
        let killed = Command::new("sh").args(["-c", &kill]).status().expect("sh is there");
        assert!(killed.success());
    }

    pub fn run_cli(&self, token: &str, args: &[&str]) -> (i32, String, String) {
        let at = [("PITLANE_CONFIG", "pitlane.yaml"), ("PITLANE_URL", &self.url), ("PITLANE_TOKEN_FILE", token)];
        run_pitlane_with_env(self.dir.path(), &at, args)
    }

    pub fn terminate(&mut self) -> i32 {
        self.send_signal("TERM");
        let deadline = Instant::now() + Duration::from_secs(30);
        loop {
            if let Some(status) = self.child.try_wait().expect("ours") {
                return status.code().expect("it ended by itself");
            }
            assert!(Instant::now() < deadline, "it does not stop");
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

/// Waits for the condition, and panics with `what` if it never holds.
pub fn wait_until(what: &str, mut holds: impl FnMut() -> bool) {
    let deadline = Instant::now() + WAIT_MAX;
    while !holds() {
        assert!(Instant::now() < deadline, "not within {WAIT_MAX:?}: {what}");
        std::thread::sleep(POLL_INTERVAL);
    }
}
