//! Tests which source lists the backups of each storage, with the real adapters. A script stands in for ssh.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::backup_server::BackupServers;
use pitlane::adapters::helper::{SshHelper, parse_helper_backup_list};
use pitlane::adapters::pve::{ApiToken, ProxmoxAdapter, ProxmoxMember, ProxmoxOptions, TlsTrust};
use pitlane::model::ids::NodeName;
use pitlane::model::observed::{BackupSource, NodeSurvey, StorageDefinition};
use pitlane::model::seen::{PortError, Seen};
use pitlane::ports::{HelperPort as _, PvePort as _};
use pitlane::reconcile::{BackupListLimit, BackupLister};
use serde_json::{Value, json};

use crate::contracts::backup_server::config_for_server;
use crate::contracts::backup_server::served::{ServedBackupServer, build_snapshot};
use crate::contracts::ceph_replay::FrozenClock;
use crate::contracts::helper_ssh::{logged_calls, scripted_config};
use crate::contracts::pve_scripted::{ScriptedCluster, ScriptedReply, healthy_cluster};
use crate::contracts::redfish_server::served_fingerprint;

const TIMEOUT: Duration = Duration::from_secs(30);
/// A helper on which each node has one backup, of the guest 10N.
const LISTING_HELPER: &str = r#"n=${host##*.}
echo "{\"node\":\"pve$n\",\"backups\":[{\"volid\":\"${verb#* }:backup/x\",\"vmid\":10$n,\"ctime\":1767229200,\"size\":9}]}""#;
const OLD_HELPER: &str = "echo 'pitlane-hand: usage: show' >&2; exit 2";

struct BackupLab {
    cluster: Arc<ScriptedCluster>,
    pve: ProxmoxAdapter,
    server: ServedBackupServer,
    dir: tempfile::TempDir,
    lister: BackupLister,
}

impl BackupLab {
    /// The storages are `local` on each node, `nas_1`, `pbs` on the server with a token, and `far` on another. Proxmox's
    /// API lists guest 100 on each.
    async fn start(privileges: Value, helper_script: &str) -> Self {
        let fingerprint = served_fingerprint().to_string();
        let on_server = |name: &str, server: &str| json!({"storage": name, "type": "pbs", "content": "backup", "server": server, "datastore": "main", "fingerprint": fingerprint});
        let storages = json!([
            {"storage": "local", "type": "dir", "content": "iso,backup"},
            {"storage": "nas_1", "type": "nfs", "content": "backup", "server": "192.0.2.7", "nodes": "pve1,pve3"},
            {"storage": "disks", "type": "lvmthin", "content": "images"},
            on_server("pbs", "pbs1"),
            on_server("far", "pbs2"),
        ]);
        let mut script = healthy_cluster()
            .with_reply("GET /storage", ScriptedReply::Data(storages))
            .with_reply(
                "GET /cluster/backup",
                ScriptedReply::Data(json!([{"id": "all", "notes-template": "{{guestname}}"}])),
            )
            .with_reply("GET /access/permissions", ScriptedReply::Data(privileges));
        let nodes = ["pve1", "pve2", "pve3"];
        for (node, storage) in nodes.iter().flat_map(|node| ["local", "nas_1", "pbs", "far"].map(|name| (node, name))) {
            let rows =
                json!([{"volid": format!("{storage}:backup/x"), "vmid": 100, "ctime": 1_767_229_200, "size": 9}]);
            script =
                script.with_reply(&format!("GET /nodes/{node}/storage/{storage}/content"), ScriptedReply::Data(rows));
        }
        let members = nodes.map(|node| ProxmoxMember {
            node: node.into(),
            url: format!("https://{node}:8006"),
            trust: TlsTrust::System,
        });
        let options = ProxmoxOptions::new(members.into(), ApiToken::new("pitlane@pve!ctl", "secret"));
        let options = ProxmoxOptions { has_other_backup_sources: true, ..options };
        let cluster = Arc::new(script);
        let dir = tempfile::tempdir().expect("a directory");
        let pve = ProxmoxAdapter::with_transport(cluster.clone(), options, Arc::new(FrozenClock));
        let server = ServedBackupServer::start(vec![build_snapshot("vm", "500", 1_767_229_200)]).await;
        let helper = Arc::new(SshHelper::new(scripted_config(dir.path(), helper_script), Arc::new(FrozenClock)));
        let servers = Arc::new(BackupServers::new(vec![config_for_server(&server)]));
        Self {
            cluster,
            pve,
            server,
            dir,
            lister: BackupLister::new(Some(helper), Some(servers), Arc::new(FrozenClock)),
        }
    }

    /// Also returns why sources were passed over.
    async fn survey_node(&self, node: &str) -> (NodeSurvey, Vec<String>) {
        let node = NodeName::from(node);
        let limit = BackupListLimit::EachWithin(TIMEOUT);
        let privileges = self.pve.fetch_privileges().await.expect("they are scripted");
        let mut survey = self.pve.survey_node(&node, &BTreeSet::new()).await;
        let unused =
            self.lister.complete_survey(&mut survey, &node, &privileges, |member| *member == node, limit).await;
        (survey, unused.values().map(|why| why.message().to_owned()).collect())
    }
}

fn default_privileges() -> Value {
    json!({"/": {"Sys.Audit": 1, "VM.Audit": 1, "Datastore.Audit": 1}})
}

fn find_store<'a>(survey: &'a NodeSurvey, name: &str) -> &'a StorageDefinition {
    &survey.stores.last_value().expect("storages")[name]
}

/// One line for each storage with backups: its source and its guests.
fn summarize_lists(survey: &NodeSurvey) -> Vec<String> {
    let stores =
        survey.stores.last_value().expect("storages").iter().filter(|(_, store)| store.backups != Seen::NotAsked);
    let summarize = |(name, store): (&String, &StorageDefinition)| {
        let guests = store.backups.last_value().map(|all| all.iter().map(|backup| backup.guest.0).collect::<Vec<_>>());
        format!("{name} {:?} {}", store.origin.source, guests.map_or("unknown".to_owned(), |ids| format!("{ids:?}")))
    };
    stores.map(summarize).collect()
}

#[tokio::test]
async fn with_the_default_token_each_list_is_read_once_where_it_is() {
    let lab = BackupLab::start(default_privileges(), LISTING_HELPER).await;
    let (survey, _) = lab.survey_node("pve1").await;
    let expected = [
        "far Helper [102]",
        "local Helper [101]",
        "local@pve2 Helper [102]",
        "local@pve3 Helper [103]",
        "nas_1 Helper [103]",
        "pbs BackupServer [500]",
    ];
    assert_eq!(summarize_lists(&survey), expected);
    assert_eq!(find_store(&survey, "pbs").notes_templates, ["{{guestname}}".to_owned()].into());
    assert!(!lab.cluster.logged_requests().iter().any(|request| request.contains("/content")), "it would be empty");

    let (survey, _) = lab.survey_node("pve2").await;
    assert_eq!(summarize_lists(&survey)[1..3], ["local Helper [102]", "local@pve1 Helper [101]"]);
    assert_eq!(logged_calls(lab.dir.path()).len(), 5);
    assert_eq!(lab.server.lock_state().requests.iter().filter(|target| target.ends_with("/snapshots")).count(), 1);
}

#[tokio::test]
async fn a_token_that_may_list_backups_needs_no_other_source() {
    let privileges = json!({"/": {"Sys.Audit": 1, "Datastore.Audit": 1, "Datastore.AllocateSpace": 1, "VM.Backup": 1}});
    let lab = BackupLab::start(privileges, LISTING_HELPER).await;
    let lists = summarize_lists(&lab.survey_node("pve1").await.0);
    assert!(lists.len() == 6 && lists.iter().all(|line| line.ends_with(" ProxmoxApi [100]")), "{lists:?}");
    assert!(logged_calls(lab.dir.path()).is_empty() && lab.server.lock_state().requests.is_empty());
}

#[tokio::test]
async fn a_source_that_fails_leaves_the_list_unknown_and_is_not_replaced() {
    let broken = "echo \"pitlane-hand: the backups on x cannot be listed: storage is not online\" >&2; exit 1";
    let lab = BackupLab::start(default_privileges(), broken).await;
    lab.server.lock_state().granted.clear();
    let (survey, _) = lab.survey_node("pve1").await;
    assert!(summarize_lists(&survey).iter().all(|line| line.ends_with(" unknown")), "{:?}", summarize_lists(&survey));
    assert_eq!(find_store(&survey, "pbs").origin.source, BackupSource::BackupServer);
    assert!(!logged_calls(lab.dir.path()).iter().any(|call| call.ends_with("backups pbs")));
}

#[tokio::test]
async fn an_old_helper_changes_nothing_and_is_named() {
    let on_one_storage = json!({"/": {"Sys.Audit": 1, "Datastore.Audit": 1}, "/vms/100": {"VM.Backup": 1},
        "/storage/nas_1": {"Datastore.AllocateSpace": 1}});
    let lab = BackupLab::start(on_one_storage, OLD_HELPER).await;
    let (survey, unused) = lab.survey_node("pve1").await;
    let lists = summarize_lists(&survey);
    assert_eq!([&lists[1], &lists[4]], ["local ProxmoxApi []", "nas_1 ProxmoxApi [100]"]);
    assert!(unused.len() == 5 && unused.iter().all(|why| why.contains("does not know `backups ")), "{unused:?}");
}

#[tokio::test]
async fn a_shared_storage_is_listed_on_the_next_node_but_never_by_a_node_with_another_name() {
    let dir = tempfile::tempdir().expect("a directory");
    let helper = |script: &str| SshHelper::new(scripted_config(dir.path(), script), Arc::new(FrozenClock));
    let nodes = ["pve1", "pve2", "pve3"].map(NodeName::from);
    let script = format!("case $host in *1) exit 255 ;; *2) {OLD_HELPER} ;; esac\n{LISTING_HELPER}");
    assert_eq!(helper(&script).list_backups("nas", &nodes, TIMEOUT).await.expect("pve3 answers")[0].guest.0, 103);

    let mixed_up =
        helper(&format!("host=192.0.2.2\n{LISTING_HELPER}")).list_backups("local", &nodes[..1], TIMEOUT).await;
    assert!(matches!(&mixed_up, Err(PortError::BadResponse(why)) if why.contains("calls itself pve2")), "{mixed_up:?}");
    let late = helper("exec sleep 30").list_backups("nas", &nodes, Duration::from_millis(200)).await;
    assert!(matches!(late, Err(PortError::TooSlow(_))), "{late:?}");

    fs::remove_file(dir.path().join("log")).expect("there were calls");
    assert!(helper(LISTING_HELPER).list_backups("nas show", &nodes, TIMEOUT).await.is_err());
    assert_eq!(logged_calls(dir.path()), Vec::<String>::new());
}

#[test]
fn the_helpers_list_is_read_as_pvesh_prints_it() {
    let parse =
        |rows: &str| parse_helper_backup_list(&"pve1".into(), &format!("{{\"node\":\"pve1\",\"backups\":{rows}}}\n"));
    let recorded = parse(include_str!("../data/pve/commands/pvesh-storage-content.json")).expect("a list");
    let first = (recorded[0].volume.as_str(), recorded[0].guest.0, recorded[0].bytes, recorded[0].at.as_second());
    assert_eq!(first, ("backups:backup/vzdump-lxc-302-2026_12_26-15_44_18.tar.zst", 302, 1_113_598, 1_798_299_858));
    assert_eq!(recorded.len(), 7);

    let odd = r#"[{"volid":"a","vmid":"7","ctime":"5","size":1,"encrypted":1,"notes":"web\nmore","verification":{"state":"failed"}},
        {"volid":"no guest","ctime":5,"size":9},{"volid":"empty","vmid":7,"ctime":5,"size":0}]"#;
    let listed = parse(odd).expect("a list");
    let listed: Vec<_> =
        listed.iter().map(|it| (it.is_unfinished(), it.key.as_deref(), it.notes.as_deref(), it.verified)).collect();
    assert_eq!(listed, [(true, Some("1"), Some("web"), Some(false))]);
    for malformed in ["", "null", "{}", "[{}]", "[", r#"[{"volid":"a","vmid":"seven"}]"#] {
        assert!(parse(malformed).is_err(), "{malformed}");
    }
}
