//! Tests `pitlane store` alongside a real service: its exit codes, and that a damaged store is never replaced by an
//! empty one.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::released::unpack_released_states;
use super::run_pitlane;
use super::test_service::{TestService, create_config_dir, wait_until};

fn run_store_command(dir: &Path, words: &[&str]) -> (i32, String, String) {
    run_pitlane(dir, &[&["--config", "pitlane.yaml", "store"], words].concat())
}

#[test]
fn a_backup_of_a_running_service_brings_back_what_the_disk_lost() {
    let mut service = TestService::start("");
    assert_eq!(service.run_cli("operate", &["pause", "--reason", "visitors"]).0, 0);
    let dir = service.dir.path().to_owned();
    let (code, out, err) = run_store_command(&dir, &["backup", "monday.db"]);
    assert!(code == 0 && out.contains("verified") && out.contains("1 requests"), "{code} {out} {err}");
    let (code, _, err) = run_store_command(&dir, &["backup", "monday.db"]);
    assert!(code == 2 && err.contains("not overwritten"), "{code} {err}");
    let (code, out, _) = run_store_command(&dir, &["verify"]);
    assert!(code == 0 && out.contains("intact"), "{code} {out}");
    let (code, out, _) = run_pitlane(&dir, &["--json", "store", "verify", "monday.db"]);
    let told: serde_json::Value = serde_json::from_str(&out).expect("JSON");
    assert_eq!((code, told["holds"]["requests"].as_u64()), (0, Some(1)), "a file needs no configuration");
    let (code, _, err) = run_store_command(&dir, &["restore", "monday.db"]);
    assert!(code == 3 && err.contains("holds"), "somebody is home: {code} {err}");
    assert_eq!(service.run_cli("operate", &["resume"]).0, 0);
    assert_eq!(service.terminate(), 0);

    // Corrupt the second half of the database file.
    let database = dir.join("state/pitlane.db");
    let mut bytes = fs::read(&database).expect("there");
    let middle = bytes.len() / 2 / 4096 * 4096;
    bytes[middle..].fill(0x5a);
    fs::write(&database, &bytes).expect("ours");
    for words in [&["store", "verify"][..], &["run"]] {
        let (code, _, err) = run_pitlane(&dir, &[&["--config", "pitlane.yaml"], words].concat());
        assert!(code == 1 && err.contains("damaged") && err.contains("store restore"), "{words:?}: {code} {err}");
    }
    assert_eq!(fs::read(&database).expect("there"), bytes, "it is left as it was");
    let (code, _, err) = run_store_command(&dir, &["restore", "nowhere.db"]);
    assert!(code == 2 && err.contains("nowhere.db"), "{code} {err}");
    let (code, out, err) = run_store_command(&dir, &["restore", "monday.db"]);
    assert!(code == 0 && out.contains("PAUSED") && out.contains("before-restore"), "{code} {out} {err}");
    let (code, out, _) = run_store_command(&dir, &["verify"]);
    assert!(code == 0 && out.contains("intact"), "{code} {out}");

    let service = service.kill_and_restart();
    // The status shows the pause only after the first turn has ended.
    let told = (0..300).map(|_| service.run_cli("read", &["status"]).1);
    let told = told.inspect(|_| std::thread::sleep(std::time::Duration::from_millis(100)));
    let out = told.into_iter().find(|out| !out.contains("no poll has finished yet")).unwrap_or_default();
    assert!(out.contains("Paused by store restore"), "{out}");
}

#[test]
fn a_service_copies_its_store_by_itself_and_says_when_it_cannot() {
    let dir = create_config_dir("");
    let config = fs::read_to_string(dir.path().join("pitlane.yaml")).expect("written");
    fs::write(dir.path().join("pitlane.yaml"), format!("{config}store: {{backup: {{dir: copies}}}}\n")).expect("ours");
    let mut service = TestService::start_with_command(dir, Command::new(assert_cmd::cargo::cargo_bin("pitlane")));
    let copies = service.dir.path().join("copies");
    let made = || -> Vec<String> {
        let entries = fs::read_dir(&copies).into_iter().flatten().flatten();
        let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
        names.filter(|name| name.ends_with("Z.db")).collect()
    };
    wait_until("it is copied", || !made().is_empty());
    let file = format!("copies/{}", made()[0]);
    let (code, out, err) = run_store_command(service.dir.path(), &["verify", &file]);
    assert!(code == 0 && out.contains("intact"), "{code} {out} {err}");
    let counted = |what: &str| {
        let metrics = service.http_get("/metrics", "read");
        metrics.lines().any(|line| line == format!("pitlane_store_backups_total{{outcome=\"{what}\"}} 1"))
    };
    wait_until("the copy is counted", || counted("made"));
    assert!(!counted("failed"));
    let changed = service.read_file("pitlane.yaml").replace("dir: copies", "dir: elsewhere");
    service.write_file("pitlane.yaml", &changed);
    let (code, out, err) = service.run_cli("operate", &["reload"]);
    assert!(code == 0 && out.contains("store.backup"), "only a restart changes it: {code} {out} {err}");
    assert_eq!(service.terminate(), 0);

    // Point the backup directory below a regular file, so that the backup fails.
    fs::write(service.dir.path().join("file"), "").expect("ours");
    service.write_file("pitlane.yaml", &changed.replace("dir: elsewhere", "dir: file/copies"));
    let service = service.kill_and_restart();
    wait_until("the journal has it", || service.http_get("/api/v1/journal", "read").contains("file/copies"));
    assert_eq!(made().len(), 1, "what was there stays");
}

#[tokio::test]
async fn verify_counts_every_kind_of_record() {
    use pitlane::model::record::RecordWrite;
    use pitlane::ports::RecordPort as _;

    let dir = create_config_dir("");
    let clock = std::sync::Arc::new(crate::end_to_end::lab::RealClock);
    let store = pitlane::adapters::store::open_store(&dir.path().join("state"), clock).expect("opens");
    let kinds = [("letter", 2), ("answers", 3), ("will", 4), ("round", 5), ("status-post", 6), ("answer-link", 7)];
    let write = |kind: &str, key: u32| RecordWrite {
        kind: kind.to_owned(),
        key: key.to_string(),
        case: None,
        pending: false,
        doc: Some("{}".to_owned()),
    };
    let writes = kinds.into_iter().flat_map(|(kind, count)| (0..count).map(move |key| write(kind, key)));
    store.write_records(writes.collect()).await.expect("written");
    let (_, out, err) = run_store_command(dir.path(), &["verify"]);
    assert!(
        out.contains(
            "2 customer notifications, 3 answers, 4 saved configurations, 5 rolling updates, 6 posts, 7 other records"
        ),
        "{out}{err}"
    );
    let (_, out, _) = run_store_command(dir.path(), &["verify", "--json"]);
    let told: serde_json::Value = serde_json::from_str(&out).expect("JSON");
    assert!(told["holds"]["letters"] == 2 && told["holds"]["records"]["answer-link"] == 7, "{out}");
}

#[test]
fn a_forgotten_customer_is_in_no_file_of_a_released_store() {
    let has_address =
        |file: &Path| String::from_utf8_lossy(&fs::read(file).unwrap_or_default()).contains("it@acme.example");

    for was_deleted_by_release in [false, true] {
        let dir = create_config_dir("");
        let state = dir.path().join("state");
        let released = unpack_released_states();
        fs::rename(released.path().join("planned-work-with-answers/state"), &state).expect("ours");
        if was_deleted_by_release {
            let database = rusqlite::Connection::open(state.join("pitlane.db")).expect("opens");
            database.execute_batch("DELETE FROM records WHERE key LIKE 'acme/%'").expect("deletes");
        }
        let service = TestService::start_with_command(dir, Command::new(assert_cmd::cargo::cargo_bin("pitlane")));
        assert!(has_address(&state.join("pitlane.db")));

        let (code, _, err) = service.run_cli("operate", &["customers", "forget", "acme"]);

        assert_eq!(code == 0, !was_deleted_by_release, "{err}");
        for file in ["pitlane.db", "pitlane.db-wal"] {
            assert!(!has_address(&state.join(file)), "{file}, {was_deleted_by_release}");
        }
    }
}
