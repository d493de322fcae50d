//! Tests running the `ceph` client as a process, with a small script in its place.

use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use pitlane::adapters::ceph::{CephClient, CephProgram, CephTimeouts};
use pitlane::model::seen::{PortError, Seen};
use pitlane::ports::CephPort;

use crate::contracts::ceph_healthy::healthy_outputs;
use crate::contracts::ceph_replay::{CephReplay, FrozenClock};

/// Writes an executable shell script.
pub fn write_script(path: &Path, body: &str) {
    // Write the file from a separate process. If another test thread forks while this process has it open, starting the
    // script fails with "text file busy".
    let mut shell = Command::new("/bin/sh")
        .args(["-c", "cat >\"$0\" && chmod 755 \"$0\""])
        .arg(path)
        .stdin(Stdio::piped())
        .spawn()
        .expect("a shell");
    let text = format!("#!/bin/sh\n{body}\n");
    shell.stdin.take().expect("it is piped").write_all(text.as_bytes()).expect("it reads");
    assert!(shell.wait().expect("it ends").success(), "{}", path.display());
}

/// Long enough for a poll on a busy machine.
const POLL_TIMEOUT: Duration = Duration::from_secs(6);

fn client_with_script(dir: &Path, body: &str) -> CephClient {
    write_script(&dir.join("ceph"), body);
    let program = CephProgram {
        program: dir.join("ceph"),
        conf: dir.join("ceph.conf"),
        keyring: dir.join("keyring"),
        name: "client.pitlane".into(),
    };
    let limits = CephTimeouts { observation: POLL_TIMEOUT, ..CephTimeouts::default() };
    CephClient::new(Arc::new(program), Arc::new(FrozenClock), limits)
}

async fn poll_error(dir: &Path, body: &str) -> PortError {
    match client_with_script(dir, body).observe_ceph(&[].into()).await {
        Seen::Unknown { why } => why,
        other => panic!("{body}: it must be unknown, not {other:?}"),
    }
}

fn dir_with_keyring() -> tempfile::TempDir {
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("keyring"), "").expect("a file");
    dir
}

#[tokio::test]
async fn the_client_gets_our_key_and_none_of_our_environment() {
    let dir = dir_with_keyring();
    let log = dir.path().join("log");
    poll_error(dir.path(), &format!("{{ echo \"$@\"; env; }} >{}; exit 22", log.display())).await;
    let log = fs::read_to_string(log).expect("the script wrote it");
    let d = dir.path().display();
    let first = format!(
        "--conf {d}/ceph.conf --name client.pitlane --keyring {d}/keyring --connect-timeout 5 --format json quorum_status"
    );
    assert_eq!(log.lines().next(), Some(first.as_str()));
    assert!(!log.contains("CARGO"), "our environment stays with us: {log}");
}

#[tokio::test]
async fn each_client_failure_maps_to_its_error_kind() {
    let refused = "Error EACCES: access denied: does your client key have mgr caps?";
    let connecting = "(error connecting to the cluster)";
    // Ceph 16 says this of a key that 20.2.4 has made, and ends with errno 5. Ceph 20 says it of a damaged key, with 2.
    let unreadable = "echo '-1 auth: error parsing file /x: error setting modifier for [client.pitlane] type=key' >&2";
    let table = [
        (format!("{unreadable}; echo '[errno 5] {connecting}' >&2; exit 1"), "not_configured", "install ceph-common"),
        (format!("{unreadable}; echo '[errno 2] {connecting}' >&2; exit 1"), "not_configured", "copy the keyring"),
        (format!("echo '{refused}' >&2; exit 13"), "refused", "our key lacks the right"),
        (format!("echo '[errno 13] RADOS permission denied {connecting}' >&2; exit 13"), "refused", "our key"),
        (format!("echo '[errno 2] RADOS object not found {connecting}' >&2; exit 1"), "not_configured", "keyring"),
        ("{ echo no keyring found at /x; echo Error EINVAL; } >&2; exit 22".into(), "refused", "22"),
        ("echo 'timed out' >&2; exit 1".into(), "unreachable", "no monitor"),
        (format!("echo '[errno 110] RADOS timed out {connecting}' >&2; exit 1"), "unreachable", "no monitor"),
        ("echo 'error calling conf_read_file' >&2; exit 1".into(), "not_configured", "configuration"),
        ("echo '{\"quorum\": []'".into(), "nonsense", "quorum_status"),
        ("echo '{}'".into(), "nonsense", "quorum_names"),
        ("kill -9 $$".into(), "nonsense", "signal"),
        ("echo 'Error EINVAL: no valid command' >&2; exit 22".into(), "refused", "22"),
    ];
    for (body, kind, words) in table {
        let dir = dir_with_keyring();
        let why = poll_error(dir.path(), &body).await;
        assert_eq!(why.metric_label(), kind, "{body}: {why}");
        assert!(why.message().contains(words), "{body}: {why}");
    }
}

#[tokio::test]
async fn a_missing_client_or_keyring_is_a_configuration_error() {
    let dir = tempfile::tempdir().expect("a directory");
    let no_key = poll_error(dir.path(), "exit 0").await;
    let expected = "the keyring file is missing; to reach Ceph through the nodes instead, delete ceph.client and run pitlane init again";
    assert_eq!((no_key.metric_label(), no_key.message()), ("not_configured", expected));
    fs::write(dir.path().join("keyring"), "").expect("a file");
    let client = client_with_script(dir.path(), "exit 0");
    fs::remove_file(dir.path().join("ceph")).expect("it was there");
    let Seen::Unknown { why } = client.observe_ceph(&[].into()).await else { panic!("nobody answered") };
    assert_eq!(why.metric_label(), "not_configured");
    assert!(why.message().contains("install ceph-common"), "{why}");
}

/// The client can also read several commands from its input. Any that it does not answer there are run separately.
#[tokio::test]
async fn a_batched_poll_starts_the_client_twice_and_gives_the_same_view() {
    let Seen::Known { value: want, .. } =
        Arc::new(CephReplay::new_healthy()).new_client().observe_ceph(&[].into()).await
    else {
        panic!("a healthy cluster is seen")
    };
    for (left_out, starts) in [("nothing", 2), ("mgr dump", 6)] {
        let dir = dir_with_keyring();
        for (command, answer) in healthy_outputs() {
            fs::write(dir.path().join(command), format!("\n{answer}\n")).expect("a file");
        }
        let body = format!(
            r#"cd "${{0%/*}}"; shift 10; echo "$*" >>starts
            if [ $# -gt 0 ]; then cat "$*"; exit; fi
            while read -r asked; do if [ "$asked" != "{left_out}" ]; then cat "$asked"; fi; done"#
        );
        let client = client_with_script(dir.path(), &body);
        for look in ["first", "second"] {
            fs::write(dir.path().join("starts"), "").expect("a file");
            let seen = client.observe_ceph(&[].into()).await;
            let Seen::Known { value, .. } = &seen else { panic!("{look} without {left_out}: {seen:?}") };
            assert_eq!(value, &want, "{look} without {left_out}");
        }
        let started = fs::read_to_string(dir.path().join("starts")).expect("the script wrote it");
        assert_eq!(started.lines().count(), starts, "without {left_out}: {started}");
    }
}

mod timed {
    use super::*;

    #[tokio::test]
    #[ignore = "needs an idle machine: tests/run timed"]
    async fn a_hanging_client_times_out() {
        let dir = dir_with_keyring();
        let began = Instant::now();
        let why = poll_error(dir.path(), "sleep 1000").await;
        assert_eq!(why.metric_label(), "too_slow", "{why}");
        assert!(began.elapsed() < Duration::from_secs(10));
    }
}
