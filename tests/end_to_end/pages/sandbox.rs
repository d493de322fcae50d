//! Runs a test on a machine of its own (see the `machine` script), which also plays the nodes of a simulated cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane::sim::SimCluster;
use pitlane::sim::http::{SimApiOptions, SimApiServer, SimApiToken, serve_sim_api};

use crate::child_test::{assert_child_passed, current_test_name};
use crate::end_to_end::lab::{LabEnvironment, write_script};
use crate::end_to_end::monitor::in_band::LAN_WRAPPER;
use crate::end_to_end::proxy::FaultProxy;
use crate::terminal::Terminal;

/// An environment variable that is set in the test process inside the sandbox.
const IN_SANDBOX_ENV: &str = "PITLANE_TEST_PAGES";
/// The privileges of Proxmox's built-in role `PVEAuditor` that pitlane asks about.
const AUDITOR_PRIVILEGES: [&str; 6] =
    ["Sys.Audit", "VM.Audit", "Datastore.Audit", "SDN.Audit", "Pool.Audit", "Mapping.Audit"];

/// A wrapper for commands: they reach only ports 22 and 8006 of the nodes, and find no `ceph`.
pub const ON_SEPARATE_HOST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/end_to_end/pages/separate-host");

/// Re-executes the calling test inside the sandbox, where it runs `test`.
pub fn run_in_sandbox(test: impl Future<Output = ()>) {
    if std::env::var_os(IN_SANDBOX_ENV).is_some() {
        return tokio::runtime::Runtime::new().expect("a runtime").block_on(test);
    }
    let dir = tempfile::tempdir().expect("a directory");
    let machine = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/end_to_end/pages/machine");
    let mut inside = Command::new(machine);
    inside.arg(dir.path()).arg(std::env::current_exe().expect("this test"));
    inside.args(["--nocapture", "--exact", &current_test_name(), "--include-ignored"]).env(IN_SANDBOX_ENV, "yes");
    inside.env("PITLANE_PROGRAM", env!("CARGO_BIN_EXE_pitlane")).env("PITLANE_SOURCE", env!("CARGO_MANIFEST_DIR"));
    inside.env("PITLANE_VERSION", env!("CARGO_PKG_VERSION"));
    inside.env("CARGO", std::env::var_os("CARGO").unwrap_or_else(|| env!("CARGO").into()));
    let out = inside.stdin(Stdio::null()).output().expect("it starts");
    assert_child_passed(&out);
}

/// The simulated cluster, reachable at the member addresses that the guides use.
pub struct SandboxCluster {
    pub world: Arc<Mutex<SimCluster>>,
    pub api: SimApiServer,
    _members: Vec<FaultProxy>,
}

impl Drop for SandboxCluster {
    fn drop(&mut self) {
        // `bin/systemctl` writes the log, which vanishes with the sandbox.
        if let Ok(log) = fs::read("/var/log/pitlane.log") {
            crate::kept_logs::keep_if_failing("pitlane.log", &String::from_utf8_lossy(&log));
        }
    }
}

impl SandboxCluster {
    pub async fn serve(mut world: SimCluster, speed: f64) -> Self {
        pitlane::net::tls::install_crypto_provider();
        for (node, host) in world.nodes.values_mut().zip(11..) {
            node.address = format!("192.0.2.{host}");
        }
        let world = Arc::new(Mutex::new(world));
        // pitlane's token gets exactly the privileges that the guide's `pveum` commands grant.
        let asked = Arc::clone(&world);
        tokio::spawn(async move {
            loop {
                asked.lock().expect("unhurt").token = granted_privileges(&logged_pveum_calls());
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        });
        // The guide deletes its trial user before pitlane's own is made, so the two can share their privileges.
        let mut trial_token = SimApiToken::for_pitlane("SECRET");
        "verdict@pve!check".clone_into(&mut trial_token.id);
        let tokens = vec![SimApiToken::for_pitlane("secret"), trial_token];
        let options = SimApiOptions { speed, tokens, ..SimApiOptions::default() };
        let api = serve_sim_api(Arc::clone(&world), options).await.expect("loopback has free ports");
        let mut members = Vec::new();
        for ((node, url), host) in api.endpoints.iter().zip(11..) {
            let target: SocketAddr = url.trim_start_matches("https://").parse().expect("an address");
            members.push(FaultProxy::listen_at(&format!("192.0.2.{host}:8006"), target).await);
            if host == 11 {
                members.push(FaultProxy::listen_at("192.0.2.21:443", target).await);
            }
            api.write_member_state_files(node, &Path::new("/var/lib/members").join(node.as_str()))
                .expect("our own machine");
        }
        let put = |path: &str, text: &str| fs::write(path, text).expect("our own machine");
        put("/usr/lib/member/sim", &format!("{} {} pve1\n", api.control_url, api.control_token));
        for path in ["/etc/pve/pve-root-ca.pem", "/etc/pve/local/pve-ssl.pem"] {
            put(path, &api.ca_pem);
        }
        put("/etc/pve/ceph.conf", "");
        Self { world, api, _members: members }
    }
}

/// Runs the commands at a terminal, until one fails. `wrapper` is the program that runs them.
pub fn start_commands(wrapper: &str, commands: &str) -> Terminal {
    let script = format!("stty cols 160\nset -eu -o pipefail\ntrap 'echo \"in line $((LINENO - 3))\"' ERR\n{commands}");
    fs::write("/run/commands", script).expect("our own machine");

    let mut shell = tokio::process::Command::new(wrapper);
    shell.args(["script", "--quiet", "--return", "--command", "bash /run/commands", "/dev/null"]);
    shell.env("NO_COLOR", "1").env("TERM", "dumb");
    Terminal::start_script(shell, commands)
}

/// Gives pitlane's separate host a neighbour with Prometheus and a mail relay.
pub fn start_monitoring_host() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/end_to_end/pages/monitoring-host");
    let status = Command::new(ON_SEPARATE_HOST).arg(script).stdin(Stdio::null()).status().expect("it starts");
    assert!(status.success());
}

/// Gives pve1 a BMC that its helper reads.
pub fn plug_in_bmc() -> LabEnvironment {
    let bmc = LabEnvironment::start("bmc-lab", &["--only", "ipmi", "--power", "on"]);
    for program in ["ipmi-sensors", "ipmi-raw", "ipmi-sel", "ipmi-fru", "bmc-info"] {
        write_script(&Path::new("/usr/local/bin").join(program), LAN_WRAPPER);
    }

    let login = ["ipmi", "user", "password"].map(|name| bmc.get_fact(name)).join(" ");
    let root = Path::new("/var/lib/members/pve1");
    ["dev", "usr/sbin"].iter().for_each(|dir| fs::create_dir_all(root.join(dir)).expect("our own machine"));
    fs::write(root.join("dev/ipmi0"), format!("{login}\n")).expect("our own machine");
    write_script(&root.join("usr/sbin/ipmi-sensors"), "");
    bmc
}

pub fn logged_pveum_calls() -> String {
    fs::read_to_string("/var/lib/pveum/asked").unwrap_or_default()
}

/// The privileges that the logged `pveum` calls grant, by ACL path.
fn granted_privileges(asked: &str) -> BTreeMap<String, BTreeSet<String>> {
    let mut roles = BTreeMap::from([("PVEAuditor", BTreeSet::from(AUDITOR_PRIVILEGES.map(str::to_owned)))]);
    let mut rights = BTreeMap::<String, BTreeSet<String>>::new();
    for line in asked.lines() {
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["role", "add" | "modify", role, "--privs", privileges] => {
                roles.insert(role, privileges.split(',').map(str::to_owned).collect());
            }
            ["role", "modify", role, "--privs", privileges, "--append", "1"] => {
                roles.entry(role).or_default().extend(privileges.split(',').map(str::to_owned));
            }
            ["acl", "modify", path, "--users", "pitlane@pve" | "verdict@pve", "--roles", role] => {
                let privileges = roles.get(role).expect("a role that was added").clone();
                rights.entry(path.to_owned()).or_default().extend(privileges);
            }
            ["user", "delete", "pitlane@pve" | "verdict@pve"] => rights.clear(),
            _ => {}
        }
    }
    rights
}
