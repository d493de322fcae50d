//! Gives each instance its own network namespace, with one link to the database, one to the cluster and one to clients.
//! A cut link silently drops traffic in both directions, because packets go to a MAC address that does not exist. No
//! peer is told about the loss, which is the hardest case.
//!
//! The test creates all namespaces itself, and the kernel removes them when its first process ends, for whatever
//! reason. Needs root.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use crate::child_test::{assert_child_passed, current_test_name};

/// An environment variable that is set in the test process inside the namespaces.
const IN_NAMESPACE_ENV: &str = "PITLANE_WITHIN";

/// Re-executes the test in new network and PID namespaces. Returns `None` if this process already is that inner run.
///
/// # Panics
/// With the inner run's output if it fails.
pub fn rerun_in_namespaces() -> Option<()> {
    if std::env::var_os(IN_NAMESPACE_ENV).is_some() {
        return None;
    }
    let this = std::env::current_exe().expect("it runs");
    // Killing this process kills the namespace's init process, and the kernel then kills all others. Init is a shell,
    // so that orphaned children are reaped.
    let ran = Command::new("setpriv")
        .args([
            "--pdeathsig",
            "KILL",
            "--",
            "unshare",
            "--net",
            "--pid",
            "--fork",
            "--kill-child",
            "--mount-proc",
            "--",
        ])
        .args(["sh", "-c", "\"$@\"; exit $?", "sh"])
        .arg(this)
        .args(["--exact", &current_test_name(), "--include-ignored", "--nocapture"])
        .env(IN_NAMESPACE_ENV, "1")
        .stdin(Stdio::null())
        .stderr(Stdio::inherit())
        .output()
        .expect("util-linux is there");
    let stdout = String::from_utf8_lossy(&ran.stdout);
    for line in stdout.lines().filter(|line| line.starts_with("seats: ")) {
        println!("{line}");
    }
    assert!(ran.status.success(), "within networks of its own (that needs root, util-linux and iproute2):\n{stdout}");
    assert_child_passed(&ran);
    Some(())
}

/// One of an instance's network links, named after what it connects to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NetworkLink {
    Database,
    Cluster,
    /// Clients of the instance's HTTP API.
    Clients,
}

pub const ALL_LINKS: [NetworkLink; 3] = [NetworkLink::Database, NetworkLink::Cluster, NetworkLink::Clients];

impl NetworkLink {
    fn name(self) -> &'static str {
        match self {
            Self::Database => "database",
            Self::Cluster => "cluster",
            Self::Clients => "faces",
        }
    }

    /// The address at the test's end of the link. All addresses are in the loopback range, so they are unreachable from
    /// outside and pitlane does not require TLS for them.
    fn host_address(self) -> &'static str {
        match self {
            Self::Cluster => "127.0.0.1",
            Self::Database => DATABASE_ADDRESS,
            Self::Clients => "127.0.0.3",
        }
    }
}

/// The address at which instances reach the database over its link.
pub const DATABASE_ADDRESS: &str = "127.0.0.2";

/// Brings up loopback and allows routing of loopback addresses over the links. Call it before creating the first
/// machine.
pub fn prepare_host_network() {
    run_ip_batch(None, "link set lo up\n");
    for (of, value) in [("all/route_localnet", "1"), ("all/rp_filter", "0"), ("default/rp_filter", "0")] {
        std::fs::write(format!("/proc/sys/net/ipv4/conf/{of}"), value).expect("our own namespace");
    }
}

/// The network namespace of one simulated machine; dropping this value removes it.
pub struct MachineNetwork {
    /// A sleeping process that keeps the namespace alive while nothing else runs in it.
    holder: Child,
    number: usize,
}

impl Drop for MachineNetwork {
    fn drop(&mut self) {
        let _ = self.holder.kill();
        let _ = self.holder.wait();
    }
}

impl MachineNetwork {
    /// `number` must be unique within the test and below 60 000.
    pub fn new(number: usize) -> Self {
        let mut holder = Command::new("unshare")
            // The shell prints a line once it is inside the new namespace.
            .args(["--net", "--", "sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet && echo && exec sleep infinity"])
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .expect("util-linux is there");
        let mut line = [0];
        let mut stdout = holder.stdout.take().expect("piped");
        std::io::Read::read_exact(&mut stdout, &mut line).expect("the namespace is made");
        let machine = Self { holder, number };
        let mut here = String::new();
        let mut there = String::new();
        for link in ALL_LINKS {
            let end = machine.host_interface_name(link);
            let ours = link.host_address();
            let theirs = machine.machine_address(link);
            let name = link.name();
            here += &format!(
                "link add {end} address {} type veth peer name {name} address {} netns {}\nlink set {end} up\n\
                 route add {theirs}/32 dev {end} src {ours} table local\n",
                HOST_MAC,
                MACHINE_MAC,
                machine.holder.id()
            );
            there += &format!(
                "link set {name} up\naddress add {theirs}/32 dev {name}\nroute add {ours}/32 dev {name} src {theirs} table local\n"
            );
        }
        run_ip_batch(None, &here);
        run_ip_batch(Some(&machine), &there);
        machine.restore_links(&ALL_LINKS);
        machine
    }

    /// The command prefix that runs a program in this namespace.
    pub fn nsenter_prefix(&self) -> [String; 3] {
        ["nsenter".to_owned(), format!("--net={}", self.namespace_path().display()), "--".to_owned()]
    }

    /// The address at which clients reach this machine's pitlane.
    pub fn listen_address(&self) -> String {
        self.machine_address(NetworkLink::Clients)
    }

    /// This machine's address as the database sees it.
    pub fn database_client_address(&self) -> String {
        self.machine_address(NetworkLink::Database)
    }

    /// Silently drops whatever this machine sends to other TCP ports of the cluster.
    pub fn allow_only_cluster_ports(&self, ports: &[String]) {
        let rule = format!("add rule ip cluster input iifname {}", self.host_interface_name(NetworkLink::Cluster));
        let commands = format!(
            "add table ip cluster; add chain ip cluster input {{ type filter hook input priority 0; }}; \
             {rule} tcp dport {{ {} }} accept; {rule} drop",
            ports.join(", ")
        );
        assert!(Command::new("nft").arg(commands).status().expect("tests/lab/install adds nftables").success());
    }

    /// Silently drops all traffic on these links.
    pub fn cut_links(&self, links: &[NetworkLink]) {
        self.set_peer_macs(links, UNUSED_MAC, UNUSED_MAC);
    }

    pub fn restore_links(&self, links: &[NetworkLink]) {
        self.set_peer_macs(links, MACHINE_MAC, HOST_MAC);
    }

    /// Sets the MAC address to which each end of these links sends its packets.
    fn set_peer_macs(&self, links: &[NetworkLink], from_here: &str, from_there: &str) {
        let mut here = String::new();
        let mut there = String::new();
        for &link in links {
            let end = self.host_interface_name(link);
            let ours = link.host_address();
            let theirs = self.machine_address(link);
            here += &format!("neighbour replace {theirs} lladdr {from_here} dev {end} nud permanent\n");
            there += &format!("neighbour replace {ours} lladdr {from_there} dev {} nud permanent\n", link.name());
        }
        run_ip_batch(None, &here);
        run_ip_batch(Some(self), &there);
    }

    fn namespace_path(&self) -> PathBuf {
        PathBuf::from(format!("/proc/{}/ns/net", self.holder.id()))
    }

    fn host_interface_name(&self, link: NetworkLink) -> String {
        format!("{}{}", &link.name()[..1], self.number)
    }

    fn machine_address(&self, link: NetworkLink) -> String {
        let third = match link {
            NetworkLink::Cluster => 1,
            NetworkLink::Database => 2,
            NetworkLink::Clients => 3,
        };
        format!("127.{third}.{}.{}", self.number / 250, self.number % 250 + 1)
    }
}

const HOST_MAC: &str = "02:00:00:00:00:01";
const MACHINE_MAC: &str = "02:00:00:00:00:02";
const UNUSED_MAC: &str = "02:00:00:00:00:03";

fn run_ip_batch(on: Option<&MachineNetwork>, lines: &str) {
    let before = on.map_or_else(Vec::new, |machine| machine.nsenter_prefix().to_vec());
    let words: Vec<&str> = before.iter().map(String::as_str).chain(["ip", "-batch", "-"]).collect();
    let mut ip = Command::new(words[0])
        .args(&words[1..])
        .stdin(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap_or_else(|e| panic!("{}: {e}; tests/lab/install adds iproute2", words[0]));
    ip.stdin.take().expect("piped").write_all(lines.as_bytes()).expect("it reads");
    let out = ip.wait_with_output().expect("ours");
    assert!(out.status.success(), "{lines}{}", String::from_utf8_lossy(&out.stderr));
}
