//! Test fixtures: a simulated cluster modelled on the recorded one, its API server, and a plain HTTP client for it.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hyper::ext::ReasonPhrase;
use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::{AffinityKind, JobGuests, ReplicationJob};
use pitlane::sim::SimCluster;
use pitlane::sim::http::{SimApiOptions, SimApiServer, SimApiToken, serve_sim_api};
use pitlane::sim::world::SimRunState;
use pitlane::sim::world::backups::{SimBackup, SimBackupStorage};
use serde_json::{Value, json};

pub const SECRET: &str = "simulated-secret";

/// Three members with the same guests as the recorded cluster. The sizes of the Ceph pools differ.
pub fn recorded_cluster() -> SimCluster {
    let stopped = |guest: &mut pitlane::sim::world::SimGuest| guest.run = SimRunState::Stopped;
    SimCluster::builder(3)
        .with_vm(100, "pve2")
        .with_vm(101, "pve1")
        .with_guest(102, "pve1", stopped)
        .with_guest(103, "pve1", |guest| {
            guest.local_disks = [("local-lvm:vm-103-disk-0".to_owned(), 8 << 30)].into();
        })
        .with_guest(104, "pve1", |guest| {
            guest.devices = vec!["usb0".to_owned()];
            stopped(guest);
        })
        .with_guest(105, "pve1", |guest| {
            guest.template = true;
            stopped(guest);
        })
        .with_vm(106, "pve2")
        .with_vm(107, "pve3")
        .with_guest(108, "pve3", |guest| {
            guest.lock = Some("backup".to_owned());
            stopped(guest);
        })
        .with_vm(109, "pve3")
        .with_guest(200, "pve1", |guest| {
            guest.kind = pitlane::model::observed::GuestKind::Lxc;
            guest.name = "ct1".to_owned();
            stopped(guest);
        })
        .with_ha_guests(&[101, 106, 107])
        .with_node_affinity_rule("db-nodes", &[101], &[("pve1", 2), ("pve2", 1)], true)
        .with_guest_affinity_rule("apps-apart", AffinityKind::Apart, &[106, 107])
        .with_ceph(1)
        .with_change(add_backups_and_replication)
        .build()
}

/// Adds a shared directory storage with one backup of guest 100, a backup job and a failing replication job.
fn add_backups_and_replication(world: &mut SimCluster) {
    let store = SimBackupStorage { kind: "dir".to_owned(), shared: true, server: None, hangs: false };
    world.backups.stores.insert("shared".to_owned(), store);
    let at = world.now - jiff::SignedDuration::from_hours(31);
    let kept = SimBackup { store: "shared".to_owned(), at, ..SimBackup::default() };
    world.backups.custom_backups.insert(GuestId(100), vec![kept]);
    world.backups.schedule[0].guests = JobGuests::Listed([GuestId(100), GuestId(101)].into());
    world.backups.jobs.push(ReplicationJob {
        job: "103-0".to_owned(),
        guest: GuestId(103),
        target: Some("pve2".into()),
        disabled: false,
        synced: Some(at),
        failed: 2,
        error: Some("no route to host".to_owned()),
        interval: None,
        runs: Default::default(),
    });
}

/// The token from the recordings that may audit only guest 100.
pub fn limited_token() -> SimApiToken {
    let rights = ["Mapping.Audit", "Datastore.Audit", "VM.Audit", "Pool.Audit", "Sys.Audit", "SDN.Audit"];
    SimApiToken::new("limited@pve!t1", "other-secret", &[("/vms/100", &rights)])
}

/// A running simulated API, the cluster behind it, and an HTTP client that trusts its CA.
pub struct ApiLab {
    pub world: Arc<Mutex<SimCluster>>,
    pub api: SimApiServer,
    pub client: reqwest::Client,
}

/// An unprocessed HTTP response of the simulated API.
#[derive(Debug)]
pub struct RawApiResponse {
    pub status: u16,
    pub reason: String,
    pub connection: String,
    pub server: String,
    pub content_type: String,
    /// The parsed body, or a JSON string if the body is not JSON.
    pub body: Value,
}

impl ApiLab {
    /// pitlane's own token, and one that may audit only a single guest.
    fn default_tokens() -> Vec<SimApiToken> {
        vec![SimApiToken::for_pitlane(SECRET), limited_token()]
    }

    /// Starts the API with simulated time stopped until the test advances it. Responses are not delayed.
    pub async fn start_paused(world: SimCluster) -> Self {
        Self::start_with_options(
            world,
            SimApiOptions { speed: 0.0, tokens: Self::default_tokens(), ..SimApiOptions::default() },
        )
        .await
    }

    pub async fn start_with_options(world: SimCluster, options: SimApiOptions) -> Self {
        // Another test in this process may have installed the provider already.
        pitlane::net::tls::install_crypto_provider();
        let world = Arc::new(Mutex::new(world));
        let api = serve_sim_api(Arc::clone(&world), options).await.expect("loopback has free ports");
        let client = client_trusting_api(&api);
        Self { world, api, client }
    }

    /// Sends a GET request to the member `via` with pitlane's own token.
    pub async fn get(&self, via: &str, path: &str) -> RawApiResponse {
        self.send_request("GET", via, path, &[], Some(&SimApiToken::for_pitlane(SECRET))).await
    }

    pub async fn send_request(
        &self,
        method: &str,
        via: &str,
        path: &str,
        form: &[(&str, &str)],
        token: Option<&SimApiToken>,
    ) -> RawApiResponse {
        let base = &self.api.endpoints[&NodeName::from(via)];
        let method = method.parse().expect("a method");
        let mut request = self.client.request(method, format!("{base}/api2/json{path}"));
        if let Some(token) = token {
            request = request.header("Authorization", token.authorization_header());
        }
        if !form.is_empty() {
            request = request.form(form);
        }
        read_response(request.send().await.expect("an answer")).await
    }

    /// Sends a recorded request to the simulated API.
    pub async fn replay_recording(&self, recording: &PveRecording) -> RawApiResponse {
        let base = &self.api.endpoints[&NodeName::from("pve1")];
        let method = recording.method.parse().expect("a method");
        let mut request = self.client.request(method, format!("{base}/api2/json{}", recording.path));
        let token =
            if recording.token == "limited@pve!t1" { limited_token() } else { SimApiToken::for_pitlane(SECRET) };
        request = request.header("Authorization", token.authorization_header());
        if let Some(query) = recording.query.as_object() {
            request = request.query(&query.iter().collect::<Vec<_>>());
        }
        request = match (&recording.posted, recording.encoding.as_str()) {
            (Value::Null, _) => request,
            (posted, "json") => request.json(posted),
            (Value::Object(posted), _) => request.form(&posted.iter().collect::<Vec<_>>()),
            (posted, _) => {
                request.header("Content-Type", "text/xml").body(posted.as_str().unwrap_or_default().to_owned())
            }
        };
        read_response(request.send().await.expect("an answer")).await
    }

    pub fn change_cluster(&self, change: impl FnOnce(&mut SimCluster)) {
        change(&mut self.world.lock().expect("the world lives"));
    }
}

pub fn client_trusting_api(api: &SimApiServer) -> reqwest::Client {
    let authority = reqwest::Certificate::from_pem(api.ca_pem.as_bytes()).expect("a certificate");
    reqwest::Client::builder()
        .tls_certs_only([authority])
        .no_proxy()
        .timeout(Duration::from_secs(30))
        .build()
        .expect("a client")
}

pub async fn read_response(answer: reqwest::Response) -> RawApiResponse {
    let header =
        |name: &str| answer.headers().get(name).and_then(|value| value.to_str().ok()).unwrap_or_default().to_owned();
    let reason = match answer.extensions().get::<ReasonPhrase>() {
        Some(reason) => String::from_utf8_lossy(reason.as_bytes()).into_owned(),
        None => answer.status().canonical_reason().unwrap_or_default().to_owned(),
    };
    let connection = header("connection");
    let server = header("server");
    let content_type = header("content-type");
    let status = answer.status().as_u16();
    let text = answer.text().await.expect("a body");
    let body = serde_json::from_str(&text).unwrap_or_else(|_| json!(text));
    RawApiResponse { status, reason, connection, server, content_type, body }
}

pub fn data_folder() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/data/pve")
}

/// One request and its response, recorded on the real cluster.
#[derive(Debug)]
pub struct PveRecording {
    pub file: String,
    pub method: String,
    /// The path after `/api2/json`, percent-decoded.
    pub path: String,
    pub query: Value,
    /// The request body: an object or a string.
    pub posted: Value,
    /// `form`, `json`, or empty.
    pub encoding: String,
    /// The token's id, such as `pitlane@pve!ctl`.
    pub token: String,
    pub status: u16,
    pub reason: String,
    pub body: Value,
}

/// Loads every recording that holds a single request and response, sorted by file name.
pub fn load_recordings() -> Vec<PveRecording> {
    let folder = data_folder().join("recordings");
    let mut files: Vec<PathBuf> =
        std::fs::read_dir(folder).expect("the recordings").map(|entry| entry.expect("an entry").path()).collect();
    files.sort();
    let read = |path: PathBuf| {
        let file = path.file_name().expect("a name").to_string_lossy().into_owned();
        let whole: Value = serde_json::from_slice(&std::fs::read(&path).ok()?).ok()?;
        let asked = whole.get("request")?;
        let response = whole.get("response")?;
        Some(PveRecording {
            file,
            method: asked["method"].as_str()?.to_owned(),
            path: unescape_path(asked["path"].as_str()?.strip_prefix("/api2/json")?),
            query: asked["query"].clone(),
            posted: asked["body"].clone(),
            encoding: asked["body_encoding"].as_str().unwrap_or_default().to_owned(),
            token: parse_token_id(asked["headers"]["Authorization"].as_str().unwrap_or_default()),
            status: u16::try_from(response["status"].as_u64()?).ok()?,
            reason: response["reason"].as_str()?.to_owned(),
            body: response["body"].clone(),
        })
    };
    let found: Vec<PveRecording> = files.into_iter().filter_map(read).collect();
    assert!(found.len() > 150, "only {} recordings were found", found.len());
    found
}

/// The id in `PVEAPIToken=ID=<redacted>`.
fn parse_token_id(header: &str) -> String {
    let id = header.strip_prefix("PVEAPIToken=").unwrap_or_default();
    id.split('=').next().unwrap_or_default().to_owned()
}

/// Decodes the percent escapes that occur in UPIDs.
fn unescape_path(path: &str) -> String {
    path.replace("%3A", ":").replace("%40", "@").replace("%21", "!")
}
