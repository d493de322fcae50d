//! Serves the alert webhook with its store, either in this process or in a child process that can be killed and
//! measured.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use pitlane::adapters::alertmanager::{
    IntakeLimits, IntakeOutcome, WebhookIntake, WebhookState, WebhookTokens, webhook_router,
};
use pitlane::adapters::store::{self, SqlStore};
use pitlane::model::api::access::KnownToken;
use pitlane::model::roles::Role;
use pitlane::model::time::Time;
use pitlane::ports::Clock;
use sha2::{Digest, Sha256};
use tokio::sync::Notify;

use crate::child_test::current_test_name;

pub const TOKEN: &str = "a token for tests";

/// A valid token whose role may not deliver alerts.
pub const OPERATOR_TOKEN: &str = "an operator's token";

/// The environment variable that tells a child process which state directory to serve.
const STATE_DIR_VAR: &str = "PITLANE_TEST_SERVES";

/// Longer than any response takes, even on the slowest machine.
const GENEROUS_TIMEOUT: Duration = Duration::from_secs(60);

/// The system clock.
pub struct TestWallClock;

impl Clock for TestWallClock {
    fn now(&self) -> Time {
        Time::now()
    }
}

/// Serves `app` on a free loopback port and returns its address.
pub async fn serve_on_loopback(app: Router) -> SocketAddr {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("bound");
    tokio::spawn(async move { axum::serve(listener, app).await });
    address
}

/// A webhook that is served in this process.
pub struct InProcessWebhook {
    pub address: SocketAddr,
    pub store: SqlStore,
    pub wake: Arc<Notify>,
    pub intake: Arc<WebhookIntake>,
    /// Set when a delivery omitted some alerts.
    pub missed: Arc<AtomicBool>,
    /// The webhook's responses, in order.
    pub answers: Arc<Mutex<Vec<IntakeOutcome>>>,
}

pub async fn serve_in_process(dir: &Path, limits: IntakeLimits) -> InProcessWebhook {
    let store = store::open_store(dir, Arc::new(TestWallClock)).expect("opens");
    let missed = Arc::new(AtomicBool::new(false));
    let wake = Arc::new(Notify::new());
    let intake = Arc::new(WebhookIntake::new(limits, Arc::clone(&missed)));
    let answers = Arc::new(Mutex::new(Vec::new()));
    let recorded = answers.clone();
    let receiver = WebhookState {
        store: Arc::new(store.clone()),
        clock: Arc::new(TestWallClock),
        wake: wake.clone(),
        intake: intake.clone(),
        tokens: WebhookTokens::from_known_tokens(&[
            known_token("another", Role::Alerts),
            known_token(TOKEN, Role::Alerts),
            known_token(OPERATOR_TOKEN, Role::Operate),
        ]),
        on_outcome: Arc::new(move |answer| recorded.lock().expect("whole").push(answer.clone())),
    };
    let address = serve_on_loopback(webhook_router(receiver)).await;
    InProcessWebhook { address, store, wake, intake, missed, answers }
}

fn known_token(token: &str, role: Role) -> KnownToken {
    KnownToken { name: "test".into(), role, sha256: Sha256::digest(token).into(), clusters: None }
}

/// The webhook in a child process, which is this test binary running a single test.
pub struct ChildWebhook {
    child: Child,
    pub address: SocketAddr,
}

impl ChildWebhook {
    /// Starts a child process that runs the calling test, which must begin with [`serve_if_child`].
    pub fn spawn_child(dir: &Path) -> Self {
        let mut child = Command::new(std::env::current_exe().expect("this program has a path"))
            .args(["--exact", &current_test_name(), "--nocapture", "--test-threads=1"])
            .env(STATE_DIR_VAR, dir)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("starts");
        let stdout = BufReader::new(child.stdout.take().expect("piped"));
        let address = stdout
            .lines()
            .map_while(Result::ok)
            .find_map(|line| line.split_once("listening on ").and_then(|(_, text)| text.parse().ok()))
            .expect("the child says where it listens");
        Self { child, address }
    }

    /// Kills the child with SIGKILL and waits until it has ended.
    pub fn kill(mut self) {
        self.child.kill().expect("kills");
        self.child.wait().expect("ends");
    }

    /// Returns the child's peak resident memory.
    pub fn peak_memory_bytes(&self) -> usize {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.child.id())).expect("runs");
        let line = status.lines().find(|line| line.starts_with("VmHWM:")).expect("Linux tells");
        let kib: usize = line.split_whitespace().nth(1).and_then(|n| n.parse().ok()).expect("a number");
        kib * 1024
    }
}

/// In the child process, serves the webhook until the child is killed or its parent ends. In any other process, does
/// nothing.
pub fn serve_if_child() {
    let Some(dir) = std::env::var_os(STATE_DIR_VAR).map(PathBuf::from) else { return };
    let runtime = tokio::runtime::Runtime::new().expect("starts");
    let served = runtime.block_on(serve_in_process(&dir, IntakeLimits::default()));
    println!("listening on {}", served.address);
    // The parent never writes to this pipe, so the read returns only when the parent ends, for whatever reason.
    let _ = std::io::stdin().read(&mut [0]);
    std::process::exit(0);
}

/// A raw HTTP connection, so that a test can stop in the middle of a request.
pub struct RawHttpClient(TcpStream);

impl RawHttpClient {
    pub fn connect_to(address: SocketAddr) -> std::io::Result<Self> {
        let stream = TcpStream::connect(address)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(GENEROUS_TIMEOUT))?;
        stream.set_write_timeout(Some(GENEROUS_TIMEOUT))?;
        Ok(Self(stream))
    }

    /// Sends a delivery's request line and headers. `framing` is its Content-Length or Transfer-Encoding line.
    pub fn send_headers(&mut self, token: Option<&str>, framing: &str) -> std::io::Result<()> {
        let auth = token.map(|token| format!("Authorization: Bearer {token}\r\n")).unwrap_or_default();
        let head = format!("POST /alerts/alertmanager HTTP/1.1\r\nHost: here\r\n{auth}{framing}\r\n\r\n");
        self.0.write_all(head.as_bytes())
    }

    pub fn send_bytes(&mut self, bytes: &[u8]) -> std::io::Result<()> {
        self.0.write_all(bytes)
    }

    /// Reads a response and returns its status.
    pub fn read_status(&mut self) -> std::io::Result<u16> {
        let mut answer = BufReader::new(&self.0);
        let mut line = String::new();
        answer.read_line(&mut line)?;
        let status = line.split(' ').nth(1).and_then(|code| code.parse().ok());
        let mut length = 0;
        loop {
            line.clear();
            if answer.read_line(&mut line)? <= 2 {
                break;
            }
            if let Some(value) = line.to_ascii_lowercase().strip_prefix("content-length:") {
                length = value.trim().parse().unwrap_or(0);
            }
        }
        answer.read_exact(&mut vec![0; length])?;
        status.ok_or_else(|| std::io::Error::other("no answer"))
    }

    /// Sends a complete delivery and returns the status. The connection can be reused.
    pub fn deliver_body(&mut self, body: &[u8]) -> std::io::Result<u16> {
        self.send_headers(Some(TOKEN), &format!("Content-Length: {}", body.len()))?;
        self.send_bytes(body)?;
        self.read_status()
    }
}

/// Sends one delivery from a blocking thread, so that async tests can call this.
pub async fn deliver_alerts(address: SocketAddr, body: impl Into<Vec<u8>>) -> u16 {
    let body = body.into();
    tokio::task::spawn_blocking(move || RawHttpClient::connect_to(address)?.deliver_body(&body))
        .await
        .expect("does not panic")
        .expect("an answer")
}
