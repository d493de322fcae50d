//! Starts pitlane and Alertmanager, each in its own directory, and reads their resource usage.

use std::fs;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use super::load::LoadTarget;
use super::process_usage::{read_cpu_seconds, read_memory_mib};

/// The token of a server that runs on loopback for a few seconds. Its hash below is `printf %s alerts | sha256sum`.
const TOKEN: &str = "alerts";
const TOKEN_SHA256: &str = "deb3e366c077c2288d22ec2434789afa0f0374e9070ed1c8426f88674864df11";

/// A server process, which is killed when this value is dropped.
pub struct ServerProcess {
    child: Child,
    pub target: LoadTarget,
    /// The time from the start of the process until it was ready.
    pub ready_after: Duration,
}

impl Drop for ServerProcess {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn free_port() -> u16 {
    TcpListener::bind(("127.0.0.1", 0)).and_then(|bound| bound.local_addr()).expect("a port").port()
}

/// Creates an empty directory `name` below `root`, replacing any existing one.
pub fn create_empty_dir(root: &Path, name: &str) -> PathBuf {
    let dir = root.join(name);
    let _ = fs::remove_dir_all(&dir);
    fs::create_dir_all(&dir).expect("a directory");
    dir
}

pub fn start_alertmanager(program: &Path, root: &Path) -> ServerProcess {
    let dir = create_empty_dir(root, "alertmanager");
    let port = free_port();
    // Alertmanager stores and groups the alerts, but notifies nobody.
    let settings = "route: {receiver: none, group_by: [alertname], group_wait: 30s}\nreceivers: [{name: none}]\n";
    fs::write(dir.join("am.yml"), settings).expect("writable");
    let began = Instant::now();
    let child = Command::new(program)
        .arg(format!("--config.file={}", dir.join("am.yml").display()))
        .arg(format!("--storage.path={}", dir.join("data").display()))
        .arg(format!("--web.listen-address=127.0.0.1:{port}"))
        .arg("--cluster.listen-address=")
        .stderr(Stdio::null())
        .stdout(Stdio::null())
        .spawn()
        .expect("alertmanager starts");
    wait_until_responding(
        child,
        port,
        "/-/ready",
        began,
        LoadTarget { address: SocketAddr::from(([127, 0, 0, 1], port)), path: "/api/v2/alerts", token: None },
    )
}

/// Starts pitlane. If `again` is set, it keeps the state of the previous run.
pub fn start_pitlane(program: &Path, root: &Path, again: bool) -> ServerProcess {
    let dir = if again { root.join("pitlane") } else { create_empty_dir(root, "pitlane") };
    let port = free_port();
    let write = |name: &str, text: &str| fs::write(dir.join(name), text).expect("writable");
    write("tokens.yaml", &format!("tokens:\n  - {{name: am, role: alerts, sha256: {TOKEN_SHA256}}}\n"));
    write("pve", "pitlane@pve!main=00000000-0000-0000-0000-000000000000\n");
    write(
        "pitlane.yaml",
        &format!(
            "mode: observe\nstate: state\nproxmox:\n  endpoints:\n    - {{node: pve1, url: \"https://127.0.0.1:1\"}}\n  \
             token_file: pve\nceph: {{setup: none}}\nhttp: {{listen: \"127.0.0.1:{port}\", tokens_file: tokens.yaml}}\n"
        ),
    );
    let log = fs::File::create(dir.join("log")).expect("writable");
    let began = Instant::now();
    let child = Command::new(program)
        .args(["run", "--config", "pitlane.yaml"])
        .current_dir(&dir)
        .stderr(log)
        .stdout(Stdio::null())
        .spawn()
        .expect("pitlane starts");
    wait_until_responding(
        child,
        port,
        "/readyz",
        began,
        LoadTarget {
            address: SocketAddr::from(([127, 0, 0, 1], port)),
            path: "/alerts/alertmanager",
            token: Some(TOKEN),
        },
    )
}

/// Waits until the server gives any response on `path`. With an unreachable cluster, pitlane responds that it cannot
/// observe it.
fn wait_until_responding(child: Child, port: u16, path: &str, began: Instant, target: LoadTarget) -> ServerProcess {
    let mut server = ServerProcess { child, target, ready_after: Duration::ZERO };
    while !is_responding(port, path) {
        assert!(began.elapsed() < Duration::from_secs(60), "it does not answer");
        assert!(server.child.try_wait().expect("ours").is_none(), "it ended");
        std::thread::sleep(Duration::from_millis(1));
    }
    server.ready_after = began.elapsed();
    server
}

fn is_responding(port: u16, path: &str) -> bool {
    use std::io::{Read, Write};
    let Ok(mut stream) = TcpStream::connect(("127.0.0.1", port)) else { return false };
    let _ = stream.set_read_timeout(Some(Duration::from_secs(20)));
    let asked = write!(stream, "GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    let mut response = String::new();
    asked.is_ok() && stream.read_to_string(&mut response).is_ok() && response.starts_with("HTTP/1.1 ")
}

impl ServerProcess {
    pub fn cpu_seconds(&self) -> f64 {
        read_cpu_seconds(&self.child)
    }

    pub fn resident_mib(&self) -> f64 {
        read_memory_mib(&self.child, "VmRSS")
    }

    /// Returns the resident memory that is not backed by a file.
    pub fn anonymous_mib(&self) -> f64 {
        read_memory_mib(&self.child, "RssAnon")
    }

    pub fn peak_resident_mib(&self) -> f64 {
        read_memory_mib(&self.child, "VmHWM")
    }
}
