//! The simulated cluster that pitlane polls over TLS while it is measured. It runs in the benchmark's process, so its
//! own cost is not counted.

use std::sync::{Arc, Mutex};

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use pitlane::sim::http::{SimApiOptions, SimApiServer, SimApiToken, serve_sim_api};
use tokio::runtime::{Builder, Runtime};

pub const GUESTS_PER_NODE: u32 = 8;
pub const TOKEN_SECRET: &str = "secret";

/// It is served until this value is dropped.
pub struct ServedCluster {
    pub api: SimApiServer,
    _runtime: Runtime,
}

impl ServedCluster {
    pub fn start(nodes: u32) -> Self {
        let mut builder = SimCluster::builder(nodes).starting_at(Time::now());
        for guest in 0..nodes * GUESTS_PER_NODE {
            builder = builder.with_vm(100 + guest, &format!("pve{}", guest % nodes + 1));
        }
        let world = Arc::new(Mutex::new(builder.build()));
        let options =
            SimApiOptions { tokens: vec![SimApiToken::for_pitlane(TOKEN_SECRET)], ..SimApiOptions::default() };
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a runtime");
        let api = runtime.block_on(serve_sim_api(world, options)).expect("loopback has free ports");
        Self { api, _runtime: runtime }
    }

    /// Returns the value of `proxmox.endpoints`.
    pub fn format_endpoints(&self) -> String {
        let endpoint = |(node, url)| format!("{{node: {node}, url: \"{url}\"}}");
        let endpoints: Vec<String> = self.api.endpoints.iter().map(endpoint).collect();
        format!("[{}]", endpoints.join(", "))
    }
}
