//! Tests the adapter for Proxmox Backup Server against a served one: whatever goes wrong is an error, never a shorter
//! list.

mod recordings;
mod schema;
pub mod served;

use std::time::Duration;

use pitlane::adapters::backup_server::{BACKUP_LIST_BYTES_MAX, BackupServerConfig, BackupServers};
use pitlane::model::observed::{BackupDatastore, BackupListing, GuestBackup};
use pitlane::model::seen::PortError;
use pitlane::net::tls::TlsTrust;
use pitlane::ports::BackupServerPort as _;
use serde_json::{Value, json};
use served::{ServedBackupServer, TOKEN, build_snapshot};

use crate::contracts::redfish_server::served_fingerprint;

/// 2026-01-01T01:00:00Z.
const NIGHT: i64 = 1_767_229_200;
const TIMEOUT: Duration = Duration::from_secs(30);

pub fn config_for_server(server: &ServedBackupServer) -> BackupServerConfig {
    BackupServerConfig {
        server: "pbs1".to_owned(),
        port: 8007,
        url: server.url(),
        token: TOKEN.to_owned(),
        trust: None,
        answer_bytes_max: BACKUP_LIST_BYTES_MAX,
    }
}

pub fn datastore_entry(namespace: Option<&str>) -> BackupDatastore {
    BackupDatastore {
        server: "PBS1".to_owned(),
        port: 8007,
        name: "main".to_owned(),
        namespace: namespace.map(str::to_owned),
        fingerprint: Some(served_fingerprint().to_string()),
    }
}

async fn list_namespace(server: &ServedBackupServer, namespace: Option<&str>) -> Result<BackupListing, PortError> {
    BackupServers::new(vec![config_for_server(server)]).list_backups("pbs", &datastore_entry(namespace), TIMEOUT).await
}

async fn serve_one_backup() -> ServedBackupServer {
    ServedBackupServer::start(vec![build_snapshot("vm", "101", NIGHT)]).await
}

fn with_fields(mut snapshot: Value, fields: &Value) -> Value {
    snapshot.as_object_mut().expect("an object").extend(fields.as_object().expect("an object").clone());
    snapshot
}

#[tokio::test]
async fn snapshots_become_the_entries_that_proxmox_would_list() {
    let key = ["5f"; 32].join(":");
    let verified = |state: &str| json!({"state": state, "upid": "UPID:pbs1:00000A:00000B:00000000:6955C6A0:verify:main:root@pam:"});
    let encrypted = json!([{"filename": "root.pxar.didx", "crypt-mode": "encrypt"}, {"filename": "index.json.blob"}]);
    let without_manifest = json!({"backup-type": "vm", "backup-id": "101", "backup-time": NIGHT + 60,
        "files": [{"filename": "drive-scsi0.img.fidx"}], "protected": false});
    let server = ServedBackupServer::start(vec![
        with_fields(
            build_snapshot("vm", "101", NIGHT),
            &json!({"comment": "web1", "verification": verified("ok"), "fingerprint": key}),
        ),
        without_manifest,
        with_fields(
            build_snapshot("ct", "200", NIGHT),
            &json!({"verification": verified("failed"), "files": encrypted}),
        ),
        build_snapshot("host", "300", NIGHT),
        build_snapshot("vm", "laptop", NIGHT),
    ])
    .await;
    let listing = list_namespace(&server, None).await.expect("a list");
    let listed: Vec<_> = listing
        .backups
        .iter()
        .map(|it| (it.volume.as_str(), it.guest.0, it.verified, it.key.as_deref(), it.notes.as_deref()))
        .collect();
    let expected = [
        ("pbs:backup/vm/101/2026-01-01T01:00:00Z", 101, Some(true), Some(key.as_str()), Some("web1")),
        ("pbs:backup/vm/101/2026-01-01T01:01:00Z", 101, None, None, None),
        ("pbs:backup/ct/200/2026-01-01T01:00:00Z", 200, Some(false), Some("1"), None),
    ];
    assert_eq!(listed, expected);
    assert_eq!(listing.backups.iter().map(GuestBackup::is_unfinished).collect::<Vec<_>>(), [false, true, false]);
    assert_eq!((listing.backups[0].bytes, listing.backups[0].at.as_second()), ((1 << 30) + 512, NIGHT));
    assert_eq!(listing.unreadable_groups, 0);
}

#[tokio::test]
async fn each_storage_sees_only_its_own_namespace() {
    let server = serve_one_backup().await;
    for (namespace, id) in [("lab", "102"), ("lab/eu", "103")] {
        server.lock_state().snapshots.insert(namespace.to_owned(), vec![build_snapshot("vm", id, NIGHT)]);
    }
    for (namespace, guest) in [(None, 101), (Some("lab"), 102), (Some("lab/eu"), 103)] {
        let listing = list_namespace(&server, namespace).await.expect("a list");
        let guests: Vec<u32> = listing.backups.iter().map(|backup| backup.guest.0).collect();
        assert_eq!((guests, listing.unreadable_groups), (vec![guest], 0), "{namespace:?}");
    }
    let missing = list_namespace(&server, Some("gone")).await.expect_err("no such namespace");
    assert!(missing.message().contains("400 Bad Request: ENOENT"), "{missing}");

    server.lock_state().granted = [("/datastore/main/lab".to_owned(), vec!["Datastore.Audit"])].into();
    assert_eq!(list_namespace(&server, Some("lab/eu")).await.expect("it inherits").backups.len(), 1);
    assert!(matches!(list_namespace(&server, None).await, Err(PortError::Refused(_))));
}

#[tokio::test]
async fn a_token_without_the_right_is_refused_even_where_the_server_would_list_nothing() {
    let server = serve_one_backup().await;
    for privileges in [vec![], vec!["Datastore.Backup"]] {
        server.lock_state().granted = [("/datastore".to_owned(), privileges)].into();
        let why = "the token for the Backup Server PBS1 lacks Datastore.Audit on /datastore/main".to_owned();
        assert_eq!(list_namespace(&server, None).await, Err(PortError::Refused(why)));
    }
    let config = BackupServerConfig { token: "pitlane@pbs!audit:expired".to_owned(), ..config_for_server(&server) };
    let refused = BackupServers::new(vec![config]).list_backups("pbs", &datastore_entry(None), TIMEOUT).await;
    assert!(
        matches!(&refused, Err(PortError::Refused(why)) if why.contains("does not accept the token")),
        "{refused:?}"
    );
}

#[tokio::test]
async fn a_slow_server_is_waited_for_until_the_deadline() {
    let server = serve_one_backup().await;
    server.lock_state().delay = Duration::from_secs(3600);
    let servers = BackupServers::new(vec![config_for_server(&server)]);
    let late = servers.list_backups("pbs", &datastore_entry(None), Duration::from_millis(200)).await;
    assert!(matches!(late, Err(PortError::TooSlow(_))), "{late:?}");
    server.lock_state().delay = Duration::from_millis(300);
    assert_eq!(list_namespace(&server, None).await.expect("in time").backups.len(), 1);
}

#[tokio::test]
async fn the_token_reaches_only_the_configured_server_with_the_right_certificate() {
    let server = serve_one_backup().await;
    let servers = BackupServers::new(vec![config_for_server(&server)]);
    let wrong = "AB".repeat(32);
    for elsewhere in [
        BackupDatastore { server: "pbs2".to_owned(), ..datastore_entry(None) },
        BackupDatastore { port: 8008, ..datastore_entry(None) },
    ] {
        assert!(!servers.has_token_for(&elsewhere));
        assert!(matches!(servers.list_backups("pbs", &elsewhere, TIMEOUT).await, Err(PortError::NotConfigured(_))));
    }
    let pinned_wrongly = BackupDatastore { fingerprint: Some(wrong.clone()), ..datastore_entry(None) };
    let why = servers.list_backups("pbs", &pinned_wrongly, TIMEOUT).await.expect_err("another certificate");
    assert!(why.message().contains(&served_fingerprint().to_string()), "{why}");
    let unpinned = BackupDatastore { fingerprint: None, ..datastore_entry(None) };
    assert!(matches!(servers.list_backups("pbs", &unpinned, TIMEOUT).await, Err(PortError::Unreachable(_))));

    // A fingerprint in the configuration overrules the storage entry, for better and for worse.
    let pinned_to = |pin: &str| {
        let trust = Some(TlsTrust::Pinned(vec![pin.parse().expect("a fingerprint")]));
        BackupServers::new(vec![BackupServerConfig { trust, ..config_for_server(&server) }])
    };
    assert!(pinned_to(&wrong).list_backups("pbs", &datastore_entry(None), TIMEOUT).await.is_err());
    assert_eq!(server.lock_state().requests, Vec::<String>::new());
    assert!(pinned_to(&served_fingerprint().to_string()).list_backups("pbs", &pinned_wrongly, TIMEOUT).await.is_ok());
}

#[tokio::test]
async fn an_answer_that_is_malformed_or_huge_is_no_list() {
    let server = serve_one_backup().await;
    let whole = json!({"data": [build_snapshot("vm", "101", NIGHT)]}).to_string();
    let with_second_row = |row: Value| json!({"data": [build_snapshot("vm", "101", NIGHT), row]}).to_string();
    for body in [
        String::new(),
        "<html>sign in</html>".to_owned(),
        "{}".to_owned(),
        r#"{"data":null}"#.to_owned(),
        r#"{"data":{}}"#.to_owned(),
        whole[..whole.len() - 2].to_owned(),
        with_second_row(json!({"backup-type": "vm", "backup-id": "102"})),
        with_second_row(build_snapshot("vm", "102", i64::MAX)),
        format!("{whole}{}", " ".repeat(10_000)),
    ] {
        server.lock_state().broken = Some((200, body.clone()));
        let servers =
            BackupServers::new(vec![BackupServerConfig { answer_bytes_max: 10_000, ..config_for_server(&server) }]);
        let listing = servers.list_backups("pbs", &datastore_entry(None), TIMEOUT).await;
        assert!(matches!(listing, Err(PortError::BadResponse(_))), "{body}: {listing:?}");
    }
    for status in [302, 400, 403, 500] {
        server.lock_state().broken = Some((status, format!("offline\n\u{1b}[2J{}", "x".repeat(5_000))));
        let why = list_namespace(&server, None).await.expect_err("no list").to_string();
        assert!(why.contains("offline") && why.len() < 300 && !why.contains(char::is_control), "{why}");
    }
}

#[tokio::test]
async fn groups_that_the_server_leaves_out_are_counted_and_a_sound_datastore_is_counted_seldom() {
    let server =
        ServedBackupServer::start(vec![build_snapshot("vm", "101", NIGHT), build_snapshot("ct", "200", NIGHT)]).await;
    server.lock_state().ownerless.insert("200".to_owned());
    let servers = BackupServers::new(vec![config_for_server(&server)]);
    let count = async || {
        let listing = servers.list_backups("pbs", &datastore_entry(None), TIMEOUT).await.expect("a list");
        (listing.backups.len(), listing.unreadable_groups)
    };
    assert_eq!(count().await, (1, 1));
    server.lock_state().ownerless.clear();
    assert_eq!(count().await, (2, 0));
    server.lock_state().requests.clear();
    assert_eq!(count().await, (2, 0));
    let asked = ["/api2/json/access/permissions?path=%2Fdatastore%2Fmain", "/api2/json/admin/datastore/main/snapshots"];
    assert_eq!(server.lock_state().requests, asked);
}

#[tokio::test]
async fn privileges_beyond_auditing_are_named_once() {
    let server = serve_one_backup().await;
    let servers = BackupServers::new(vec![config_for_server(&server)]);
    let entry = datastore_entry(None);
    assert_eq!(servers.read_excess_privileges(&entry, TIMEOUT).await, Ok(Vec::new()));
    for path in ["/datastore/other", "/datastore/other/lab"] {
        server.lock_state().granted.insert(path.to_owned(), vec!["Datastore.Audit", "Datastore.Prune"]);
    }
    let excess = servers.read_excess_privileges(&entry, TIMEOUT).await.expect("an answer");
    assert_eq!(excess, ["Datastore.Prune on /datastore/other"]);
}
