//! Serves Proxmox's HTTP API over TLS for the simulated cluster, with one listener per member. It also runs a shell
//! server, through which fake command-line tools act on the members.
//!
//! The API reproduces what was recorded from a real 9.2.11 cluster: response shapes, errors, reason phrases, empty
//! bodies and delays. All cluster behaviour is left to the simulation. The API binds to loopback only, and its tokens
//! are for tests.
//!
//! It differs from a real cluster in these known ways. A dead member's port drops connections instead of leaving them
//! unanswered. Idle timeouts are real seconds at any speed. Nothing is compressed, and tickets give no access. A
//! reboot is refused, because a simulated machine stays off until a person switches it on.

mod api;
mod call;
mod ceph_json;
mod cert;
mod handlers;
mod in_process;
mod listen;
mod params;
mod request;
mod response;
mod route;
mod routes;
mod shell;
mod shell_server;
mod tokens;

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

pub use handlers::{SimAccount, SimSecondFactor};
pub use in_process::InProcessApi;
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::time::time_after;
use pitlane_ports::random_hex;
pub use response::ErrorTextPlacement;
pub use tokens::SimApiToken;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use self::api::{SharedSimCluster, SimApi};
use crate::SimCluster;

/// Options for starting the simulated API.
#[derive(Clone, Debug)]
pub struct SimApiOptions {
    /// Simulated seconds per real second. At 0, time passes only through [`SimApiServer::advance_secs`] and no response
    /// is delayed.
    pub speed: f64,
    pub tokens: Vec<SimApiToken>,
    pub error_text_placement: ErrorTextPlacement,
}

impl Default for SimApiOptions {
    fn default() -> Self {
        Self {
            speed: 1.0,
            tokens: vec![SimApiToken::for_pitlane("simulated-secret")],
            error_text_placement: ErrorTextPlacement::default(),
        }
    }
}

/// An error while starting the simulated API or writing its files.
#[derive(Debug, thiserror::Error)]
pub enum SimApiError {
    #[error("making a certificate")]
    Certificate(#[from] rcgen::Error),
    #[error("setting up TLS")]
    Tls(#[from] rustls::Error),
    #[error("listening on loopback")]
    Listen(#[source] std::io::Error),
    #[error("the speed {0} is not a number of seconds")]
    InvalidSpeed(f64),
    #[error("writing {path}")]
    Write {
        path: String,
        #[source]
        source: std::io::Error,
    },
}

/// A running simulated API. It stops on [`SimApiServer::stop`] or when dropped.
pub struct SimApiServer {
    /// The URL of each member, as `https://127.0.0.1:PORT`.
    pub endpoints: BTreeMap<NodeName, String>,
    /// The certificate of the cluster's CA, to be used as a CA file.
    pub ca_pem: String,
    /// The SHA-256 fingerprint of each member's certificate, in upper-case hex with colons.
    pub fingerprints: BTreeMap<NodeName, String>,
    /// The URL of the server that fake command-line tools call, `http://127.0.0.1:PORT`. Every call needs
    /// `control_token` as its bearer token.
    pub control_url: String,
    pub control_token: String,
    shared: Arc<SharedSimCluster>,
    stop: CancellationToken,
    tasks: TaskTracker,
}

/// The real time between two simulation steps. It is a tenth of the shortest interval at which any client polls.
const STEP_INTERVAL: Duration = Duration::from_millis(10);

/// Starts the simulated API. Other holders of `world` may inspect and change the cluster while it runs.
///
/// # Errors
/// The speed is invalid, a port could not be bound, or a certificate could not be generated.
pub async fn serve_sim_api(world: Arc<Mutex<SimCluster>>, options: SimApiOptions) -> Result<SimApiServer, SimApiError> {
    if !options.speed.is_finite() || options.speed < 0.0 {
        return Err(SimApiError::InvalidSpeed(options.speed));
    }
    let shared = Arc::new(SharedSimCluster::new(world, options.speed));
    let members: Vec<(NodeName, String)> = shared
        .read_cluster(|world| world.nodes.iter().map(|(member, node)| (member.clone(), node.address.clone())).collect())
        .unwrap_or_default();
    let authority = cert::SimCertAuthority::new()?;
    let mut listeners = Vec::new();
    for (member, address) in members {
        let listener = listen_on_loopback().await?;
        let leaf = authority.issue_leaf(member.as_str(), &address)?;
        listeners.push((member, listener, leaf));
    }
    let mut endpoints = BTreeMap::new();
    let mut fingerprints = BTreeMap::new();
    for (member, (_, addr), leaf) in &listeners {
        endpoints.insert(member.clone(), format!("https://{addr}"));
        fingerprints.insert(member.clone(), leaf.fingerprint.clone());
    }

    let stop = CancellationToken::new();
    let tasks = TaskTracker::new();
    let (tick, ticks) = watch::channel(0);
    let api = Arc::new(SimApi {
        shared: Arc::clone(&shared),
        tokens: options.tokens,
        error_text_placement: options.error_text_placement,
        fingerprints: fingerprints.clone(),
        ticks,
    });
    for (member, (listener, _), leaf) in listeners {
        tasks.spawn(listen::accept_connections(Arc::clone(&api), member, listener, leaf, stop.clone()));
    }
    let (control, addr) = listen_on_loopback().await?;
    // The token keeps other processes on this machine from changing the simulation by mistake.
    let control_token = random_hex::<16>();
    tasks.spawn(shell_server::serve_shells(Arc::clone(&shared), control, control_token.clone(), stop.clone()));
    tasks.spawn(run_sim_clock(Arc::clone(&shared), tick, stop.clone()));
    let control_url = format!("http://{addr}");
    Ok(SimApiServer { endpoints, ca_pem: authority.pem, fingerprints, control_url, control_token, shared, stop, tasks })
}

/// Binds any free loopback port.
async fn listen_on_loopback() -> Result<(TcpListener, SocketAddr), SimApiError> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.map_err(SimApiError::Listen)?;
    let bound = listener.local_addr().map_err(SimApiError::Listen)?;
    Ok((listener, bound))
}

/// Advances simulated time in step with real time, in addition to any time that a test skips.
async fn run_sim_clock(shared: Arc<SharedSimCluster>, tick: watch::Sender<u64>, stop: CancellationToken) {
    let mut every = tokio::time::interval(STEP_INTERVAL);
    every.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    let mut last = Instant::now();
    loop {
        tokio::select! {
            () = stop.cancelled() => return,
            _ = every.tick() => {}
        }
        let passed = last.elapsed();
        last += passed;
        let alive =
            shared.change_cluster(|world| world.advance_to(time_after(world.now, passed.mul_f64(shared.speed))));
        tick.send_modify(|count| *count += 1);
        if let Err(stopped) = alive {
            tracing::error!("{stopped}");
            return;
        }
    }
}

impl SimApiServer {
    /// Returns the panic message if the simulation stopped because something unsafe was done to it. Every test must
    /// check this before it passes.
    pub fn safety_violation(&self) -> Option<String> {
        self.shared.read_cluster(|_| ()).err().map(|stopped| stopped.to_string())
    }

    /// Deletes the API token, or recreates it with the same secret.
    pub fn set_token_revoked(&self, token_id: &str, revoked: bool) {
        let mut all = self.shared.revoked_tokens.lock_ignoring_poison();
        if revoked {
            all.insert(token_id.to_owned());
        } else {
            all.remove(token_id);
        }
    }

    /// Adds or replaces the account `USER@REALM`, or deletes it.
    pub fn set_account(&self, user_id: &str, account: Option<SimAccount>) {
        let mut all = self.shared.accounts.lock_ignoring_poison();
        match account {
            Some(account) => all.insert(user_id.to_owned(), account),
            None => all.remove(user_id),
        };
    }

    /// Advances simulated time by `secs` seconds at once.
    ///
    /// # Errors
    /// The simulation has stopped.
    pub fn advance_secs(&self, secs: u64) -> Result<(), String> {
        self.shared.change_cluster(|world| world.advance_secs(secs)).map_err(|stopped| stopped.to_string())
    }

    /// Writes the files that the fake commands need to act as `member`, including fresh state files below `etc/pve`.
    /// The directory `root` stands for that member's `/`.
    ///
    /// # Errors
    /// The files could not be written.
    pub fn write_member_state_files(&self, member: &NodeName, root_dir: &Path) -> Result<(), SimApiError> {
        let mut files = vec![("sim", format!("{} {} {member}\n", self.control_url, self.control_token))];
        let state = self
            .shared
            .read_cluster(|world| shell::member_state_file_paths_and_contents(world, member))
            .unwrap_or_default();
        files.extend(state);
        let mut files: Vec<(String, String)> = files.into_iter().map(|(name, text)| (name.to_owned(), text)).collect();
        files.extend(self.shared.read_cluster(|world| shell::list_interface_files(world, member)).unwrap_or_default());

        for (name, text) in files {
            let path = root_dir.join(name);
            let failed = |source| SimApiError::Write { path: path.display().to_string(), source };
            if let Some(folder) = path.parent() {
                std::fs::create_dir_all(folder).map_err(failed)?;
            }
            std::fs::write(&path, text).map_err(failed)?;
        }
        Ok(())
    }

    /// Stops the server and waits until its tasks have ended.
    pub async fn stop(self) {
        self.stop.cancel();
        self.tasks.close();
        self.tasks.wait().await;
    }
}

impl Drop for SimApiServer {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}
