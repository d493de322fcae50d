//! The main end-to-end fixture: a simulated cluster behind its API, and the real program with its own configuration
//! directory.

use std::collections::BTreeMap;
use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::sync::atomic::{AtomicU16, Ordering};
use std::sync::{Arc, LazyLock, Mutex};
use std::time::{Duration, Instant};

use pitlane::model::ids::GuestId;
use pitlane::model::observed::GuestKind;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use pitlane::sim::http::{SimApiOptions, SimApiServer, SimApiToken, serve_sim_api};
use serde_json::Value;
use sha2::{Digest, Sha256};
use tokio::process::{Child, Command};

use crate::kept_logs::keep_if_failing;

const PROGRAM: &str = env!("CARGO_BIN_EXE_pitlane");
/// Long enough for two busy cores, and longer than the commands' own timeouts.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(320);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The name and role of each API user. A user's token equals the name, and is stored in a file of that name.
const API_USERS: [(&str, &str); 4] =
    [("alice", "operate"), ("bob", "read"), ("tom", "technician"), ("alertmanager", "alerts")];

const WORK_ORDERS_QUERY: &str = "SELECT case_id, CASE WHEN closed_at IS NULL THEN status ELSE 'closed' END FROM work_orders \
                           ORDER BY number";

/// Configuration with intervals as short as the tests' logic allows, and a budget for more than two drains a day.
pub const QUICK_CONFIG: &str = "limits: {clean_for: 2s, turn_busy: 1s, turn_quiet: 2s, step_for: 30s, fresh_for: 30s}\nbudgets: \
                         {drains_per_day_max: 100}\npolicies: policies\n";

/// Configuration with longer intervals for tests with a real Ceph: each poll starts its client eight times, which
/// nearly saturates two cores.
pub const REAL_CEPH_CONFIG: &str = "limits: {clean_for: 2s, turn_busy: 4s, turn_quiet: 8s, step_for: 60s, fresh_for: 60s}\nbudgets: \
                        {drains_per_day_max: 100}\npolicies: policies\n";

/// The policy for drains that an operator requests.
pub const MANUAL_POLICY: &str = r#"policy: manual
match: []
confirm: {steady_for: 0s, or_episodes: 1, within: 1s, clears_after: 0s}
respond: {action: drain, mode: approve, time_box: 4h, containers: restart}
work_order: {title: "{{ node }}: maintenance", checklist: [do the work]}
prove: {soak: 3s, checks: [alerts_clear, node_services, osds_up, pgs_clean]}
"#;

/// How long to wait for one event on two busy cores.
pub const EVENT_TIMEOUT: Duration = Duration::from_secs(60);

/// A cluster of three nodes, with four guests on the first.
pub fn small_cluster(seed: u64) -> SimCluster {
    SimCluster::builder(3)
        .with_seed(seed)
        .starting_at(Time::now())
        .with_vm(101, "pve1")
        .with_vm(102, "pve1")
        .with_vm(103, "pve1")
        .with_vm(104, "pve1")
        .with_vm(201, "pve2")
        .with_guest(302, "pve3", |guest| guest.kind = GuestKind::Lxc)
        .build()
}

pub struct TestSite {
    pub world: Arc<Mutex<SimCluster>>,
    pub api: SimApiServer,
    dir: tempfile::TempDir,
    pub url: String,
    http: reqwest::Client,
    service: Option<Child>,
    /// Additional environment variables for the service's process.
    pub env: Vec<(&'static str, String)>,
}

/// The exit code and output of a `pitlane` command.
#[derive(Debug)]
pub struct CliOutput {
    pub code: i32,
    pub out: String,
    pub err: String,
}

impl From<Output> for CliOutput {
    fn from(output: Output) -> Self {
        let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("text");
        Self { code: output.status.code().expect("no signal"), out: text(output.stdout), err: text(output.stderr) }
    }
}

impl TestSite {
    /// Starts the simulated API and writes the token files. pitlane itself is not started yet.
    pub async fn new(world: SimCluster, speed: f64) -> Self {
        // Another test in this process may have installed the provider already.
        pitlane::net::tls::install_crypto_provider();
        let world = Arc::new(Mutex::new(world));
        let options =
            SimApiOptions { speed, tokens: vec![SimApiToken::for_pitlane("secret")], ..SimApiOptions::default() };
        let api = serve_sim_api(Arc::clone(&world), options).await.expect("loopback has free ports");
        let dir = tempfile::Builder::new().prefix("site").tempdir().expect("a temporary directory");
        let url = format!("http://127.0.0.1:{}", free_port());
        let site = Self { world, api, dir, url, http: reqwest::Client::new(), service: None, env: Vec::new() };
        site.write_file("pve", "pitlane@pve!ctl=secret\n");
        site.write_file("ca.pem", &site.api.ca_pem);
        let mut tokens = String::from("tokens:\n");
        for (name, role) in API_USERS {
            site.write_file(name, &format!("{name}\n"));
            let sha256 = hex::encode(Sha256::digest(name));
            tokens += &format!("  - {{name: {name}, role: {role}, sha256: {sha256}}}\n");
        }
        site.write_file("tokens.yaml", &tokens);
        site
    }

    /// Writes `pitlane.yaml` with the cluster's endpoints and the API tokens, followed by `more`.
    pub fn write_config(&self, more: &str) {
        let listen = self.listen_address();
        let reached = self.proxmox_section();
        self.write_file(
            "pitlane.yaml",
            &format!(
                "state: state\nkill_file: stop\nself: {{outside: true}}\nhttp: {{listen: \"{listen}\", tokens_file: tokens.yaml}}\n\
                 {reached}{more}"
            ),
        );
    }

    pub fn listen_address(&self) -> &str {
        self.url.trim_start_matches("http://")
    }

    /// The `proxmox:` section of a configuration. Its paths are absolute, so it works in any directory.
    pub fn proxmox_section(&self) -> String {
        let endpoint = |(node, url)| format!("    - {{node: {node}, url: \"{url}\"}}\n");
        let endpoints: String = self.api.endpoints.iter().map(endpoint).collect();
        let token = self.path("pve");
        let ca = self.path("ca.pem");
        format!("proxmox:\n  token_file: {}\n  ca_file: {}\n  endpoints:\n{endpoints}", token.display(), ca.display())
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub fn write_file(&self, name: &str, text: &str) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().expect("below our directory")).expect("our own directory");
        fs::write(path, text).expect("our own directory");
    }

    /// Starts `pitlane run` and waits until it is ready.
    pub async fn start_service(&mut self) {
        self.spawn_service();
        self.wait_until("the service answers", EVENT_TIMEOUT, async || self.api_get("/readyz").await, Option::is_some)
            .await;
    }

    /// Starts `pitlane run` without waiting for it.
    pub fn spawn_service(&mut self) {
        self.service = Some(self.spawn_with_wrapper(&[]));
    }

    /// Starts `pitlane run` through the wrapper command `before`, and returns the process.
    pub fn spawn_with_wrapper(&self, before: &[String]) -> Child {
        let log = fs::File::options().create(true).append(true).open(self.path("log")).expect("ours");
        let mut program = wrapped_pitlane_command(before, self.dir.path());
        program.envs(self.env.iter().map(|(name, value)| (*name, value.as_str())));
        program.arg("run").stderr(log).stdout(Stdio::null()).spawn().expect("it starts")
    }

    pub fn service_pid(&self) -> u32 {
        self.service.as_ref().and_then(Child::id).expect("it was started")
    }

    /// Kills the service with SIGKILL, as in a power failure.
    pub async fn kill_service(&mut self) {
        let mut child = self.service.take().expect("it was started");
        if let Some(status) = child.try_wait().expect("ours") {
            panic!("the service ended by itself: {status}\n{}", self.log_tail());
        }
        child.kill().await.expect("ours");
    }

    /// Runs a `pitlane` command with the token of the user `who`.
    pub async fn run_cli(&self, who: &str, words: &[&str]) -> CliOutput {
        let mut command = pitlane_command(self.dir.path());
        command.env("PITLANE_TOKEN_FILE", who).args(words);
        let output = tokio::time::timeout(COMMAND_TIMEOUT, command.output()).await;
        output.unwrap_or_else(|_| panic!("{words:?} does not end")).expect("it starts").into()
    }

    /// Sends a GET request to pitlane's API. Returns `None` if it does not answer or responds with an error status.
    pub async fn api_get(&self, path: &str) -> Option<Value> {
        let ask = self.http.get(format!("{}{path}", self.url)).bearer_auth("bob").timeout(EVENT_TIMEOUT);
        let response = ask.send().await.and_then(reqwest::Response::error_for_status);
        let text = async { response?.text().await }.await;
        // The test harness shows this output only if the test fails.
        let text = text.inspect_err(|why| println!("{why:?}")).ok()?;
        Some(serde_json::from_str(&text).unwrap_or(Value::String(text)))
    }

    /// Submits a request under this idempotency key. Returns `None` if pitlane does not answer or responds with a
    /// server error.
    pub async fn submit_request(&self, who: &str, what: &Value, key: &str) -> Option<Value> {
        let ask = self.http.post(format!("{}/api/v1/requests", self.url)).bearer_auth(who).timeout(EVENT_TIMEOUT);
        let ask = ask.header("idempotency-key", key).header("content-type", "application/json");
        let response = ask.body(what.to_string()).send().await.ok()?;
        if response.status().is_server_error() {
            return None;
        }
        assert!(response.status().is_success(), "{what}: {}", response.status());
        serde_json::from_str(&response.text().await.ok()?).ok()
    }

    /// Waits until the case is in this phase, and returns the case view.
    pub async fn wait_for_phase(&self, case: u64, phase: &str, limit: Duration) -> Value {
        let path = format!("/api/v1/cases/{case}");
        let predicate = |view: &Option<Value>| view.as_ref().is_some_and(|v| v["case"]["phase"]["phase"] == phase);
        let view = self
            .wait_until(&format!("case {case} is {phase}"), limit, async || self.api_get(&path).await, predicate)
            .await;
        view.expect("it was just seen")
    }

    /// Polls until the result satisfies the predicate.
    ///
    /// # Panics
    /// If `limit` expires or a safety rule of the simulated cluster is violated. The message includes the end of the
    /// service's log.
    pub async fn wait_until<T: std::fmt::Debug>(
        &self,
        what: &str,
        limit: Duration,
        poll: impl AsyncFn() -> T,
        predicate: impl Fn(&T) -> bool,
    ) -> T {
        let end = Instant::now() + limit;
        loop {
            let seen = poll().await;
            if predicate(&seen) {
                return seen;
            }
            assert_eq!(self.api.safety_violation(), None, "while waiting: {what}\n{}", self.log_tail());
            assert!(Instant::now() < end, "not within {limit:?}: {what}; last seen: {seen:?}\n{}", self.log_tail());
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// The guests that are not on their original node or not in their original state.
    pub fn displaced_guests(&self) -> BTreeMap<GuestId, String> {
        let world = self.world.lock().expect("unhurt");
        let away = world.guests.iter().filter(|(id, _)| !world.is_in_initial_state(**id));
        away.map(|(id, guest)| (*id, format!("{:?} on {}, lock {:?}", guest.run, guest.node, guest.lock))).collect()
    }

    /// The case and state of every work order on the built-in board. The technician sets `done`; pitlane sets `closed`.
    pub fn work_orders(&self) -> Vec<(u64, String)> {
        let db = rusqlite::Connection::open_with_flags(
            self.path("state/pitlane.db"),
            rusqlite::OpenFlags::SQLITE_OPEN_READ_ONLY,
        )
        .expect("the service's own file");
        let mut rows = db.prepare(WORK_ORDERS_QUERY).expect("its board");
        let rows = rows.query_map([], |row| Ok((row.get(0)?, row.get(1)?))).expect("its board");
        rows.map(|row| row.expect("a row")).collect()
    }

    /// The case's journal, one entry per line.
    pub async fn case_journal(&self, case: u64) -> String {
        let view = self.api_get(&format!("/api/v1/cases/{case}")).await.expect("an answer");
        let lines = view["story"].as_array().expect("a list");
        lines.iter().map(|line| format!("{}\n", line["text"].as_str().unwrap_or("?"))).collect()
    }

    pub fn log_tail(&self) -> String {
        let log = fs::read_to_string(self.path("log")).unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        lines[lines.len().saturating_sub(60)..].join("\n")
    }
}

impl Drop for TestSite {
    fn drop(&mut self) {
        // A test may have several sites, and one that never started pitlane has no log.
        if let Ok(log) = fs::read(self.path("log")) {
            let name = format!("pitlane-{}.log", self.listen_address().replace(':', "-"));
            keep_if_failing(&name, &String::from_utf8_lossy(&log));
        }
    }
}

/// A command that runs pitlane in `dir`, without this machine's `PITLANE_*` settings. Dropping its handle kills the
/// process.
fn pitlane_command(dir: &Path) -> Command {
    wrapped_pitlane_command(&[], dir)
}

/// A command that runs pitlane in `dir` through the wrapper `before`, which must `exec` it.
fn wrapped_pitlane_command(before: &[String], dir: &Path) -> Command {
    let words: Vec<&str> = before.iter().map(String::as_str).chain([PROGRAM]).collect();
    let mut command = Command::new(words[0]);
    command.args(&words[1..]);
    for name in ["PITLANE_URL", "PITLANE_TOKEN_FILE", "PITLANE_CA_FILE", "PITLANE_LOG"] {
        command.env_remove(name);
    }
    command
        .env("PITLANE_CONFIG", "pitlane.yaml")
        .env("HOME", dir)
        .current_dir(dir)
        .stdin(Stdio::null())
        .kill_on_drop(true);
    command
}

/// A free port that this process has not returned before. It is below the ephemeral range, so that it stays free across
/// a kill and restart and can be given to Alertmanager in advance.
pub fn free_port() -> u16 {
    static NEXT_OFFSET: AtomicU16 = AtomicU16::new(0);
    // Test programs run side by side. Each claims a block of ports by listening on the first one.
    static BLOCK: LazyLock<TcpListener> = LazyLock::new(|| {
        let claim = (10_000..20_000).step_by(1_000).find_map(|port: u16| TcpListener::bind(("127.0.0.1", port)).ok());
        claim.expect("one of ten blocks is free")
    });
    let first = BLOCK.local_addr().expect("it is bound").port() + 1;
    let mut ports = std::iter::repeat_with(|| first + NEXT_OFFSET.fetch_add(1, Ordering::Relaxed)).take(900);
    ports.find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok()).expect("one of 900 ports is free")
}
