//! Holds the adapter, the schema and the served imitation against the recordings of a real Backup Server.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use axum::extract::State;
use axum::http::{StatusCode, Uri};
use pitlane::adapters::backup_server::{BackupServerConfig, BackupServers};
use pitlane::adapters::helper::parse_helper_backup_list;
use pitlane::model::observed::{BackupDatastore, BackupListing};
use pitlane::model::seen::PortError;
use pitlane::ports::BackupServerPort as _;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use super::schema::find_violations;
use super::served::{ServedBackupServer, ServedBackups};
use super::{TIMEOUT, config_for_server, datastore_entry};
use crate::contracts::redfish_server::TlsListener;

/// What Proxmox VE lists of the recorded snapshots. All other files are answers of the Backup Server.
const PROXMOX_LIST: &str = "pve-content";

#[derive(Deserialize)]
struct Recording {
    call: String,
    status: u16,
    body: Value,
}

fn recordings_folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/backup_server/recordings")
}

fn read_file(name: &str) -> String {
    std::fs::read_to_string(recordings_folder().join(format!("{name}.json"))).expect(name)
}

impl Recording {
    fn load(name: &str) -> Self {
        serde_json::from_str(&read_file(name)).expect(name)
    }

    fn target(&self) -> &str {
        self.call.strip_prefix("GET ").expect("a read")
    }

    fn path_and_parameters(&self) -> (&str, BTreeMap<String, String>) {
        let (path, query) = self.target().split_once('?').unwrap_or((self.target(), ""));
        let decode = |(name, value): (&str, &str)| (name.to_owned(), value.replace("%2F", "/"));
        (path, query.split_once('=').map(decode).into_iter().collect())
    }

    /// Errors are plain text.
    fn body_text(&self) -> String {
        self.body.as_str().map_or_else(|| self.body.to_string(), str::to_owned)
    }
}

/// The answers by the targets of their requests.
type Answers = BTreeMap<String, (u16, String)>;

fn load_answers(names: &[&str]) -> Answers {
    let recordings = names.iter().map(|name| Recording::load(name));
    recordings.map(|recording| (recording.target().to_owned(), (recording.status, recording.body_text()))).collect()
}

/// The recordings have the permissions for some paths only, so those of `/datastore/main` are repeated for `path`.
fn grant_audit(mut answers: Answers, path: &str) -> Answers {
    let body = Recording::load("permissions-path").body_text().replace("/datastore/main", path);
    answers.insert(format!("/api2/json/access/permissions?path={}", path.replace('/', "%2F")), (200, body));
    answers
}

/// The server ends with the test's runtime.
async fn replay(answers: Answers) -> BackupServers {
    let answer = async |State(answers): State<Arc<Answers>>, uri: Uri| {
        let (status, body) = answers.get(&uri.to_string()).cloned().unwrap_or((404, format!("{uri} is not recorded")));
        (StatusCode::from_u16(status).expect("a status"), body)
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let url = format!("https://{}", listener.local_addr().expect("it is bound"));
    let router = axum::Router::new().fallback(answer).with_state(Arc::new(answers));
    tokio::spawn(async move { axum::serve(TlsListener(listener), router).await });

    let config = config_for_server(&ServedBackupServer::start(Vec::new()).await);
    BackupServers::new(vec![BackupServerConfig { url, ..config }])
}

async fn list_replayed(answers: Answers, datastore: &BackupDatastore) -> Result<BackupListing, PortError> {
    replay(answers).await.list_backups("pbs", datastore, TIMEOUT).await
}

async fn list_namespace(recording: &str, namespace: &str) -> Result<BackupListing, PortError> {
    let answers = grant_audit(load_answers(&[recording]), &format!("/datastore/main/{namespace}"));
    list_replayed(answers, &datastore_entry(Some(namespace))).await
}

#[test]
fn the_schema_accepts_every_recorded_request_and_answer() {
    let files = std::fs::read_dir(recordings_folder()).expect("the recordings");
    let names = files.map(|file| file.expect("a file").file_name().to_string_lossy().replace(".json", ""));
    let names: Vec<_> = names.filter(|name| name != PROXMOX_LIST).collect();
    assert_eq!(names.len(), 24);
    for name in names {
        let recording = Recording::load(&name);
        let (path, parameters) = recording.path_and_parameters();
        let call = path.replace("/main/", "/STORE/").replace("/other/", "/STORE/");
        let mut violations = find_violations(&call, "parameters", &json!(parameters));
        if recording.status == 200 {
            violations.extend(find_violations(&call, "returns", &recording.body["data"]));
        }
        assert_eq!(violations, Vec::<String>::new(), "{name}");
    }
}

#[tokio::test]
async fn the_servers_snapshots_are_the_backups_that_proxmox_lists() {
    let lists = ["permissions-path", "permissions-namespace", "snapshots", "snapshots-namespace"];
    let servers = replay(load_answers(&lists)).await;
    let mut listed = Vec::new();
    for (storage, namespace) in [("pbs", None), ("enc", Some("tenant"))] {
        listed
            .extend(servers.list_backups(storage, &datastore_entry(namespace), TIMEOUT).await.expect("a list").backups);
    }
    let of_proxmox = format!(r#"{{"node": "pve1", "backups": {}}}"#, read_file(PROXMOX_LIST));
    assert_eq!(Ok(&listed), parse_helper_backup_list(&"pve1".into(), &of_proxmox).as_ref());

    let states: Vec<_> = listed.iter().map(|it| (it.guest.0, it.verified, it.key.is_some())).collect();
    let expected = [
        (102, None, false),
        (104, None, false),
        (104, Some(false), false),
        (105, Some(true), false),
        (105, Some(false), false),
        (101, Some(true), false),
        (103, None, true),
    ];
    assert_eq!(states, expected);
    let verified_at = [&listed[3], &listed[4]].map(|backup| backup.verified_at.expect("verified").to_string());
    assert_eq!(verified_at, ["2026-12-30T17:16:08Z", "2026-12-30T17:16:10Z"]);
}

#[tokio::test]
async fn a_running_backup_is_unfinished_and_a_synced_one_is_listed_whoever_owns_it() {
    for (recording, namespace, expected) in [
        ("snapshots-running-and-ownerless", "third", &[(111, false), (111, true)][..]),
        ("synced-snapshots", "synctwo", &[(101, false)]),
        ("synced-snapshots-own", "syncown", &[(101, false)]),
        ("synced-snapshots-as-node", "synctwo", &[]),
    ] {
        let listing = list_namespace(recording, namespace).await.expect(recording);
        let listed: Vec<_> = listing.backups.iter().map(|backup| (backup.guest.0, backup.is_unfinished())).collect();
        assert_eq!(listed, expected, "{recording}");
    }
}

#[tokio::test]
async fn only_a_group_without_an_owner_is_counted_as_unreadable() {
    let sound = ["namespace", "status", "groups", "groups-namespace"];
    let ownerless = ["namespace-namespace-token", "status-namespace-token", "groups-running-and-ownerless"];
    for (counts, expected) in [(&sound[..], 0), (&ownerless, 1)] {
        let answers = load_answers(&[counts, &["permissions-path", "snapshots"]].concat());
        let listing = list_replayed(answers, &datastore_entry(None)).await.expect("a list");
        assert_eq!(listing.unreadable_groups, expected, "{counts:?}");
    }
}

#[tokio::test]
async fn each_refusal_is_an_error_with_its_cause() {
    let other = BackupDatastore { name: "other".to_owned(), ..datastore_entry(None) };
    let forbidden = grant_audit(load_answers(&["snapshots-other-datastore"]), "/datastore/other");
    let without_role = load_answers(&["permissions-user-has-no-role"]);
    for (listing, is_refused, cause) in [
        (list_namespace("snapshots-offline", "third").await, false, "offline maintenance mode"),
        (list_namespace("snapshots-no-such-namespace", "nosuch").await, false, "ENOENT"),
        (list_replayed(forbidden, &other).await, true, "permission check failed"),
        (list_replayed(load_answers(&["permissions-elsewhere"]), &other).await, true, "lacks Datastore.Audit"),
        (list_replayed(without_role, &datastore_entry(None)).await, true, "lacks Datastore.Audit"),
    ] {
        let error = listing.expect_err(cause);
        assert!(error.message().contains(cause) && matches!(error, PortError::Refused(_)) == is_refused, "{error:?}");
    }
}

#[tokio::test]
async fn the_manuals_token_has_no_excess_privilege_and_an_unknown_one_is_refused() {
    let read_excess =
        async |name| replay(load_answers(&[name])).await.read_excess_privileges(&datastore_entry(None), TIMEOUT).await;
    assert_eq!(read_excess("permissions").await, Ok(Vec::new()));
    assert_eq!(read_excess("permissions-namespace-token").await, Ok(Vec::new()));
    let refused = read_excess("permissions-unknown-token").await;
    assert!(
        matches!(&refused, Err(PortError::Refused(why)) if why.contains("does not accept the token")),
        "{refused:?}"
    );
}

#[test]
fn the_imitation_answers_as_the_real_server_did() {
    let rows_of = |name| Recording::load(name).body["data"].as_array().expect("a list").clone();
    let mut imitation = ServedBackups {
        snapshots: [(String::new(), rows_of("snapshots")), ("tenant".to_owned(), rows_of("snapshots-namespace"))]
            .into(),
        granted: [("/datastore/main".to_owned(), vec!["Datastore.Audit"])].into(),
        ..ServedBackups::default()
    };
    let mut answer = |recording: &Recording| {
        let (path, parameters) = recording.path_and_parameters();
        let (status, body) = imitation.answer_call(path, &parameters);
        (status, serde_json::from_str(&body).unwrap_or(Value::String(body)))
    };
    for name in [
        "permissions",
        "permissions-path",
        "permissions-namespace",
        "permissions-elsewhere",
        "namespace",
        "snapshots",
        "snapshots-no-such-namespace",
        "snapshots-other-datastore",
        "groups-no-such-namespace",
    ] {
        let recording = Recording::load(name);
        assert_eq!(answer(&recording), (recording.status, recording.body), "{name}");
    }
    let status = Recording::load("status");
    assert_eq!(answer(&status).1["data"]["counts"], status.body["data"]["counts"]);
}
