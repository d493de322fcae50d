//! Starts pitlane and Alertmanager, each in its own directory, and reads their resource usage.

use std::fs;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use super::cluster::{ServedCluster, TOKEN_SECRET};
use super::load::LoadTarget;
use super::process_usage::{read_cpu_seconds, read_memory_mib};

/// The token of a server that runs on loopback for a few seconds. Its hash below is `printf %s alerts | sha256sum`.
const TOKEN: &str = "alerts";
const TOKEN_SHA256: &str = "deb3e366c077c2288d22ec2434789afa0f0374e9070ed1c8426f88674864df11";
const READ_TOKEN: &str = "read";
const READ_TOKEN_SHA256: &str = "3316348dbadfb7b11c7c2ea235949419e23f9fa898ad2c198f999617912a9925";

const WAIT_MAX: Duration = Duration::from_secs(60);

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

/// Starts pitlane. If `again` is set, it keeps the state of the previous run. With a cluster, this returns when
/// pitlane has read it; without one, Proxmox is unreachable.
pub fn start_pitlane(program: &Path, root: &Path, cluster: Option<&ServedCluster>, again: bool) -> ServerProcess {
    let dir = if again { root.join("pitlane") } else { create_empty_dir(root, "pitlane") };
    let port = free_port();
    let write = |name: &str, text: &str| fs::write(dir.join(name), text).expect("writable");
    write(
        "tokens.yaml",
        &format!(
            "tokens:\n  - {{name: am, role: alerts, sha256: {TOKEN_SHA256}}}\n  \
             - {{name: bench, role: read, sha256: {READ_TOKEN_SHA256}}}\n"
        ),
    );
    write("pve", &format!("pitlane@pve!ctl={TOKEN_SECRET}\n"));
    let connection = match cluster {
        Some(cluster) => {
            write("ca.pem", &cluster.api.ca_pem);
            format!("ca_file: ca.pem, endpoints: {}", cluster.format_endpoints())
        }
        None => "endpoints: [{node: pve1, url: \"https://127.0.0.1:1\"}]".to_owned(),
    };
    write(
        "pitlane.yaml",
        &format!(
            "mode: observe\nstate: state\nself: {{outside: true}}\nproxmox: {{token_file: pve, {connection}}}\n\
             ceph: {{setup: none}}\nhttp: {{listen: \"127.0.0.1:{port}\", tokens_file: tokens.yaml}}\n"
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
    let server = wait_until_responding(
        child,
        port,
        "/readyz",
        began,
        LoadTarget {
            address: SocketAddr::from(([127, 0, 0, 1], port)),
            path: "/alerts/alertmanager",
            token: Some(TOKEN),
        },
    );
    if cluster.is_some() {
        server.wait_until_cluster_is_read();
    }
    server
}

/// Waits until the server gives any response on `path`. With an unreachable cluster, pitlane responds that it cannot
/// observe it.
fn wait_until_responding(child: Child, port: u16, path: &str, began: Instant, target: LoadTarget) -> ServerProcess {
    let mut server = ServerProcess { child, target, ready_after: Duration::ZERO };
    while fetch_response(port, path).is_none() {
        assert!(began.elapsed() < WAIT_MAX, "it does not answer");
        assert!(server.child.try_wait().expect("ours").is_none(), "it ended");
        std::thread::sleep(Duration::from_millis(1));
    }
    server.ready_after = began.elapsed();
    server
}

/// Returns the whole response, from its status line on.
fn fetch_response(port: u16, path: &str) -> Option<String> {
    use std::io::{Read, Write};
    let mut stream = TcpStream::connect(("127.0.0.1", port)).ok()?;
    stream.set_read_timeout(Some(Duration::from_secs(20))).ok()?;
    let headers = format!("Host: localhost\r\nAuthorization: Bearer {READ_TOKEN}\r\nConnection: close\r\n");
    write!(stream, "GET {path} HTTP/1.1\r\n{headers}\r\n").ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).ok()?;
    response.starts_with("HTTP/1.1 ").then_some(response)
}

impl ServerProcess {
    fn wait_until_cluster_is_read(&self) {
        let began = Instant::now();
        loop {
            let response = fetch_response(self.target.address.port(), "/readyz").expect("pitlane answers");
            if response.starts_with("HTTP/1.1 200") {
                return;
            }
            assert!(began.elapsed() < WAIT_MAX, "pitlane does not read the cluster: {response}");
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    /// Returns how often pitlane has read the cluster. Panics if it never has, or if a read failed.
    pub fn check_cluster_reads(&self) -> u64 {
        let metrics = fetch_response(self.target.address.port(), "/metrics").expect("pitlane answers");
        let looks = metrics.lines().filter(|line| line.starts_with("pitlane_looks_total"));
        let mut reads = 0;
        for line in looks.filter(|line| line.contains("source=\"cluster\"")) {
            let count: u64 = line.rsplit(' ').next().and_then(|count| count.parse().ok()).expect("a count");
            assert!(count == 0 || line.contains("outcome=\"ok\""), "a read of the cluster failed: {line}");
            reads += count;
        }
        assert!(reads > 0, "pitlane has not read the cluster:\n{metrics}");
        reads
    }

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
