//! Lists of backups and what tells whose they are, through the real adapter.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use pitlane::model::observed::Survey;
use pitlane::model::seen::{Seen, Trouble};
use pitlane::ports::Pve as _;
use serde_json::json;

use crate::contracts::pve_scripted::{Reply, Script, healthy, proxmox};

/// A backup server beside the stock storage `local`.
fn cluster(list: Reply) -> Arc<Script> {
    let storages = json!([
        {"storage": "local", "type": "dir", "content": "iso,backup"},
        {"storage": "a-pbs", "type": "pbs", "content": "backup", "server": "192.0.2.50"},
    ]);
    let jobs = json!([{"id": "nightly", "all": 1, "storage": "a-pbs", "notes-template": "{{cluster}}"}]);
    let script =
        healthy().on("GET /storage", Reply::Data(storages)).on("GET /cluster/backup", Reply::Data(jobs));
    let script = ["pve1", "pve2", "pve3"].into_iter().fold(script, |script, node| {
        script.on(&format!("GET /nodes/{node}/storage/local/content"), Reply::Data(json!([])))
    });
    Arc::new(script.on("GET /nodes/pve2/storage/a-pbs/content", list))
}

#[tokio::test]
async fn a_list_for_the_wills_may_take_longer_than_a_look() {
    let pve = proxmox(&cluster(Reply::Slow(Duration::from_millis(1500), json!([]))));
    let list = |survey: Survey| survey.stores.any_age().expect("storages")["a-pbs"].backups.clone();
    let in_a_look = list(pve.survey(&"pve1".into(), &BTreeSet::new()).await);
    assert!(matches!(in_a_look, Seen::Unknown { why: Trouble::TooSlow(_) }), "{in_a_look:?}");
    let for_the_wills = list(pve.survey_patiently(&"pve1".into(), &BTreeSet::new()).await);
    assert_eq!(for_the_wills.any_age(), Some(&Vec::new()), "{for_the_wills:?}");
}

#[tokio::test]
async fn a_list_has_notes_with_their_templates_and_no_empty_file() {
    let row = |hour: u32, size: u64| {
        let volume = format!("a-pbs:backup/vm/101/2026-01-01T0{hour}:00:00Z");
        json!({"volid": volume, "vmid": 101, "ctime": 1_767_225_600 + hour * 3600, "size": size, "notes": "lab\nmore"})
    };
    let pve = proxmox(&cluster(Reply::Data(json!([row(1, 700), row(2, 1), row(3, 0)]))));
    let survey = pve.survey(&"pve1".into(), &BTreeSet::new()).await;
    let store = &survey.stores.any_age().expect("storages")["a-pbs"];
    let listed = store.backups.any_age().expect("a list").iter();
    let listed: Vec<_> = listed.map(|backup| (backup.notes.as_deref(), backup.is_unfinished())).collect();
    assert_eq!(listed, [(Some("lab"), false), (Some("lab"), true)]);
    assert_eq!(store.notes_templates, ["{{cluster}}".to_owned()].into());
}
