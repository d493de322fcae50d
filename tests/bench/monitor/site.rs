//! A simulated cluster with a served or an in-band BMC for each node, and the real program in front of it.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};

use pitlane::model::ids::NodeName;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use pitlane::sim::http::{SimApiOptions, SimApiServer, SimApiToken, serve_sim_api};
use pitlane::sim::world::disk_health::SimZfsState;
use rusqlite::{Connection, OpenFlags};
use tempfile::TempDir;

use super::in_band::InBandNodes;
use super::redfish_server::{PASSWORD, RedfishServer, ServedVendor};

pub const NODES: usize = 100;
const GUESTS_PER_NODE: usize = 10;
/// Each node has these beside its boot disk `sda`.
const MORE_DISKS: [&str; 7] = ["sdb", "sdc", "sdd", "sde", "sdf", "sdg", "sdh"];

/// The program is killed when this value is dropped.
pub struct BenchSite {
    pub service: Child,
    /// In the order of the nodes.
    pub bmcs: Vec<RedfishServer>,
    /// If it is set, `bmcs` is empty.
    pub in_band: Option<InBandNodes>,
    world: Arc<Mutex<SimCluster>>,
    dir: TempDir,
    _api: SimApiServer,
}

impl BenchSite {
    pub async fn start(program: &Path, is_monitored: bool) -> Self {
        let mut bmcs = Vec::new();
        for vendor in ServedVendor::ALL.into_iter().cycle().take(NODES) {
            bmcs.push(RedfishServer::start(vendor).await);
        }
        let bmc = |(index, bmc): (usize, &RedfishServer)| {
            format!("    {}: {}\n", node_name(index), bmc.format_config("bmc-password"))
        };
        let nodes: String = bmcs.iter().enumerate().map(bmc).collect();
        let config = format!("monitor: {{proxmox: {is_monitored}, bmc: {is_monitored}}}\nbmc:\n  nodes:\n{nodes}");
        Self::start_with_bmcs(program, &config, bmcs, None).await
    }

    pub async fn start_in_band(program: &Path) -> Self {
        let nodes = InBandNodes::start();
        let config = format!("monitor: {{proxmox: true, bmc_in_band: true}}\n{}", nodes.format_config());
        Self::start_with_bmcs(program, &config, Vec::new(), Some(nodes)).await
    }

    async fn start_with_bmcs(
        program: &Path,
        monitor_config: &str,
        bmcs: Vec<RedfishServer>,
        in_band: Option<InBandNodes>,
    ) -> Self {
        let world = Arc::new(Mutex::new(build_cluster()));
        let options =
            SimApiOptions { speed: 1.0, tokens: vec![SimApiToken::for_pitlane("secret")], ..SimApiOptions::default() };
        let api = serve_sim_api(Arc::clone(&world), options).await.expect("loopback has free ports");
        let dir = TempDir::new().expect("a temporary directory");
        let write = |name: &str, text: &str| fs::write(dir.path().join(name), text).expect("our own directory");
        write("token", "pitlane@pve!ctl=secret\n");
        write("ca.pem", &api.ca_pem);
        write("bmc-password", PASSWORD);
        write("pitlane.yaml", &format_config(&api, &dir.path().join("state"), monitor_config));
        let service = Command::new(program)
            .args(["run", "--config", "pitlane.yaml"])
            .current_dir(dir.path())
            .stderr(fs::File::create(dir.path().join("log")).expect("our own directory"))
            .stdout(Stdio::null())
            .spawn()
            .expect("pitlane starts");
        Self { service, bmcs, in_band, world, dir, _api: api }
    }

    pub fn state_dir(&self) -> PathBuf {
        self.dir.path().join("state")
    }

    /// Returns the name of the node.
    pub fn stop_fan(&self, node_index: usize) -> String {
        match &self.in_band {
            Some(nodes) => nodes.stop_fan(node_index),
            None => self.bmcs[node_index].lock_state().set_fan_running(3, false),
        }
        node_name(node_index)
    }

    /// Returns the name of the node.
    pub fn degrade_mirror(&self, node_index: usize) -> String {
        let node = node_name(node_index);
        let mut world = self.world.lock().expect("no panic while held");
        let changed = world.change_zfs_member(&node.as_str().into(), "sdb", |disk| disk.state = SimZfsState::Faulted);
        changed.expect("a member of the mirror");
        node
    }

    pub fn read_nodes_with_alerts(&self) -> Vec<String> {
        let path = self.state_dir().join("pitlane.db");
        let store = Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_ONLY).expect("pitlane's store");
        let mut query = store.prepare("SELECT DISTINCT json_extract(labels, '$.node') FROM episodes").expect("a query");
        query.query_map([], |row| row.get(0)).and_then(Iterator::collect).expect("node names")
    }
}

impl Drop for BenchSite {
    fn drop(&mut self) {
        let _ = self.service.kill();
        let _ = self.service.wait();
    }
}

pub fn node_name(index: usize) -> String {
    format!("pve{}", index + 1)
}

fn build_cluster() -> SimCluster {
    let mut builder = SimCluster::builder(NODES as u32).starting_at(Time::now());
    for guest in 0..NODES * GUESTS_PER_NODE {
        builder = builder.with_vm(100 + guest as u32, &node_name(guest % NODES));
    }
    let mut world = builder.build();
    for node in (0..NODES).map(|index| NodeName::from(node_name(index).as_str())) {
        for disk in MORE_DISKS {
            world.add_disk(&node, &format!("{node}-{disk}"), &format!("/dev/{disk}"));
        }
        world.add_zfs_mirror(&node, "rpool", &["sda", "sdb"]).expect("both disks exist");
    }
    world
}

fn format_config(api: &SimApiServer, state_dir: &Path, monitor_config: &str) -> String {
    let endpoint = |(node, url)| format!("    - {{node: {node}, url: \"{url}\"}}\n");
    let endpoints: String = api.endpoints.iter().map(endpoint).collect();
    format!(
        "mode: observe\nstate: {}\nself: {{outside: true}}\nceph: {{setup: none}}\nhttp: {{listen: \"127.0.0.1:0\"}}\n\
         proxmox:\n  token_file: token\n  ca_file: ca.pem\n  endpoints:\n{endpoints}{monitor_config}",
        state_dir.display()
    )
}
