//! Tests the SSH adapter of the root helper, with a script in place of ssh: which member is called, with which
//! arguments, and how each exit code is handled. The real sshd and helper are tested in
//! `tests/end_to_end/helper_real.rs`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use pitlane::adapters::helper::{HelperConfig, HelperMember, SshHelper};
use pitlane::model::helper_job::HelperJob;
use pitlane::model::ids::NodeName;
use pitlane::model::observed::HelperView;
use pitlane::model::observed::software::{JobState, NodeSoftware};
use pitlane::model::on_off::OnOff;
use pitlane::model::seen::{PortError, Seen};
use pitlane::ports::{CephPort, HelperPort};

use crate::contracts::ceph_program::write_script;
use crate::contracts::ceph_replay::{FrozenClock, NOW};
use crate::contracts::ceph_through_helper::ceph_through_helper;

/// Returns an adapter whose ssh is the shell script `body`. In it, `$host` is the address called and `$verb` the
/// helper's arguments.
fn scripted_helper(dir: &Path, body: &str) -> SshHelper {
    SshHelper::new(scripted_config(dir, body), Arc::new(FrozenClock))
}

pub fn scripted_config(dir: &Path, body: &str) -> HelperConfig {
    let log = dir.join("log").display().to_string();
    let head = format!(
        "all=\"$*\"; host=\"${{all#* -- }}\"; verb=\"${{host#* }}\"; host=\"${{host%% *}}\"\n\
         echo \"$host: $verb\" >>{log}; echo \"$all\" >>{log}.all\n"
    );
    write_script(&dir.join("ssh"), &format!("{head}{body}"));
    let member = |n: u16| HelperMember {
        node: NodeName::from(format!("pve{n}")),
        address: format!("192.0.2.{n}"),
        port: 2200 + n,
    };
    HelperConfig {
        ssh: dir.join("ssh"),
        key: dir.join("key"),
        work_key: Some(dir.join("work-key")),
        known_hosts: dir.join("known hosts"),
        user: "root".into(),
        members: (1..=3).map(member).collect(),
        call_timeout: Duration::from_secs(20),
        total_timeout: Duration::from_secs(30),
        connections: None,
    }
}

pub fn logged_calls(dir: &Path) -> Vec<String> {
    fs::read_to_string(dir.join("log")).unwrap_or_default().lines().map(str::to_owned).collect()
}

fn temp_dir() -> tempfile::TempDir {
    tempfile::tempdir().expect("a directory")
}

/// Returns a script that prints a healthy `show` response for the member called, with only the fields that every
/// helper has.
fn show_script() -> String {
    r#"echo '{"hand":1,"node":"pve'"${host##*.}"'","quorate":true}'"#.to_owned()
}

fn node_set(names: &[&str]) -> BTreeSet<NodeName> {
    names.iter().map(|&n| n.into()).collect()
}

#[tokio::test]
async fn the_first_member_not_to_be_avoided_is_asked() {
    let dir = temp_dir();
    let seen = scripted_helper(dir.path(), &show_script()).read_helper_status(&node_set(&["pve1"])).await;
    let view = HelperView {
        member: "pve2".into(),
        version: "1".into(),
        quorate: true,
        nodes_max: 1,
        votes_expected: None,
        may_disarm_ha: false,
    };
    assert_eq!(seen, Seen::known(view, NOW.parse().expect("an instant")));
    assert_eq!(logged_calls(dir.path()), ["192.0.2.2: show"]);
    let all = fs::read_to_string(dir.path().join("log.all")).expect("the script wrote it");
    let d = dir.path().display();
    for part in [
        "-F /dev/null",
        &format!("-i {d}/key"),
        "-o BatchMode=yes",
        "-o StrictHostKeyChecking=yes",
        &format!("-o UserKnownHostsFile=\"{d}/known hosts\""),
        "-o ConnectTimeout=5",
        "-p 2202 -l root -- 192.0.2.2 show",
    ] {
        assert!(all.contains(part), "{part} in {all}");
    }
}

#[tokio::test]
async fn it_says_how_many_nodes_it_lets_out_and_how_many_votes_corosync_expects() {
    let dir = temp_dir();
    let more = show_script().replace("quorate", r#"nodes_max":2,"votes_expected":5,"quorate"#);
    let seen = scripted_helper(dir.path(), &more).read_helper_status(&node_set(&["pve1"])).await;
    let view = seen.last_value().unwrap_or_else(|| panic!("{more}: {seen:?}"));
    assert_eq!((view.nodes_max, view.votes_expected), (2, Some(5)));
}

#[tokio::test]
async fn it_says_whether_it_may_disarm_ha() {
    let dir = temp_dir();
    let allowed = show_script().replace("quorate", r#"may_disarm_ha":true,"quorate"#);

    let seen = scripted_helper(dir.path(), &allowed).read_helper_status(&node_set(&[])).await;

    assert!(seen.last_value().is_some_and(|view| view.may_disarm_ha), "{seen:?}");
}

#[tokio::test]
async fn a_helper_is_outdated_only_if_it_is_older_than_the_shipped_one() {
    let read_version = async |version: u64| {
        let dir = temp_dir();
        let script = show_script().replace(r#""hand":1"#, &format!(r#""hand":{version}"#));
        let (_, installed) = scripted_helper(dir.path(), &script).installed_versions().await.remove(0);
        installed.expect("it answers")
    };
    let shipped = read_version(1).await.brought;

    for (version, is_outdated) in [(2, true), (shipped - 1, true), (shipped, false), (shipped + 1, false)] {
        assert_eq!(read_version(version).await.is_outdated(), is_outdated, "{version}");
    }
}

#[tokio::test]
async fn a_verb_that_the_helper_does_not_know_is_not_set_up() {
    let dir = temp_dir();
    let helper = scripted_helper(dir.path(), "exit 2");
    let node = NodeName::from("pve2");

    for result in [
        helper.read_links(&node).await.map(drop),
        helper.read_drbd_volumes(&node).await.map(drop),
        helper.list_backups("nas", std::slice::from_ref(&node), Duration::from_secs(20)).await.map(drop),
        helper.end_backup(&node).await,
        helper.set_ha_armed(OnOff::Off).await,
        helper.disarm_ha_until_boot().await,
    ] {
        let why = result.expect_err("no verb is known");
        assert!(matches!(&why, PortError::NotConfigured(text) if text.ends_with("run pitlane init again")), "{why:?}");
    }
}

#[tokio::test]
async fn the_test_of_one_helper_finds_what_a_drain_would_meet() {
    let find_failure = async |script: &str, node: &str| {
        let dir = temp_dir();
        scripted_helper(dir.path(), script).find_helper_failure(&node.into()).await
    };

    assert_eq!(find_failure(&show_script(), "pve1").await, None, "no helper fails for its number");

    let reinstalled = "echo 'Host key verification failed.' >&2; exit 255";
    let why = find_failure(reinstalled, "pve2").await;
    assert!(matches!(&why, Some(PortError::WrongHostKey(text)) if text.contains("run pitlane init")), "{why:?}");
    assert_eq!(find_failure(reinstalled, "unlisted").await, None);
}

#[tokio::test]
async fn ha_is_disarmed_and_armed_through_any_member() {
    let dir = temp_dir();
    let helper = scripted_helper(dir.path(), "exit 0");

    assert_eq!(helper.set_ha_armed(OnOff::Off).await, Ok(()));
    assert_eq!(helper.set_ha_armed(OnOff::On).await, Ok(()));
    assert_eq!(logged_calls(dir.path()), ["192.0.2.1: ha disarm", "192.0.2.1: ha arm"]);
}

#[tokio::test]
async fn ha_is_disarmed_until_the_boot_or_at_least_disarmed() {
    let until_boot = "192.0.2.1: ha disarm-until-boot";
    let lacks_verb = "case $* in *until-boot) exit 2;; esac";
    for (body, calls) in [("exit 0", vec![until_boot]), (lacks_verb, vec![until_boot, "192.0.2.2: ha disarm"])] {
        let dir = temp_dir();

        assert_eq!(scripted_helper(dir.path(), body).disarm_ha_until_boot().await, Ok(()));
        assert_eq!(logged_calls(dir.path()), calls);
    }
}

#[tokio::test]
async fn a_member_that_is_too_old_to_arm_ha_is_not_asked_first_again() {
    let dir = temp_dir();
    let helper = scripted_helper(dir.path(), "case $host in *.1) echo 'ERROR: unknown command' >&2; exit 1;; esac");

    assert!(helper.set_ha_armed(OnOff::On).await.is_err());
    assert_eq!(helper.set_ha_armed(OnOff::On).await, Ok(()));
    assert_eq!(logged_calls(dir.path()), ["192.0.2.1: ha arm", "192.0.2.2: ha arm"]);
}

#[tokio::test]
async fn a_backup_is_ended_only_through_its_own_node() {
    for (body, is_ended) in [("exit 0", true), ("exit 255", false)] {
        let dir = temp_dir();

        let result = scripted_helper(dir.path(), body).end_backup(&NodeName::from("pve2")).await;

        assert_eq!(result.is_ok(), is_ended, "{result:?}");
        assert_eq!(logged_calls(dir.path()), ["192.0.2.2: backup-stop pve2"]);
    }
}

#[tokio::test]
async fn an_old_or_unlisted_helper_has_certainly_ended_no_backup() {
    for node in ["pve2", "unlisted"] {
        let dir = temp_dir();

        let result = scripted_helper(dir.path(), "exit 2").end_backup(&NodeName::from(node)).await;

        assert!(matches!(result, Err(PortError::NotConfigured(_))), "{node}: {result:?}");
    }
}

#[tokio::test]
async fn a_disarming_that_may_be_queued_is_not_reported_as_refused() {
    let refuses = "echo 'pitlane-hand: refused: this member has no quorum' >&2; exit 3";
    let breaks_off = format!("case $host in *.1) echo 'Connection reset by peer' >&2; exit 255;; esac; {refuses}");
    for (body, kind) in [(refuses, "refused"), (breaks_off.as_str(), "unreachable"), ("exit 1", "nonsense")] {
        let dir = temp_dir();

        let why = scripted_helper(dir.path(), body).set_ha_armed(OnOff::Off).await.expect_err(body);

        assert_eq!(why.metric_label(), kind, "{body}: {why}");
        assert!(logged_calls(dir.path()).len() < 3, "nobody is asked after a refusal");
    }
}

#[tokio::test]
async fn the_next_one_is_asked_only_when_one_is_not_reached() {
    let dead = "case $host in *.2) echo 'ssh: connect to host 192.0.2.2: No route to host' >&2; exit 255;; esac";
    let reached = temp_dir();
    let end = scripted_helper(reached.path(), dead).set_maintenance(&"pve1".into(), OnOff::On).await;
    assert_eq!(end, Ok(()));
    assert_eq!(logged_calls(reached.path()), ["192.0.2.2: maintenance on pve1", "192.0.2.3: maintenance on pve1"]);
    for rc in [1, 2, 3, 4, 9, 127] {
        let refused = temp_dir();
        let end =
            scripted_helper(refused.path(), &format!("exit {rc}")).set_maintenance(&"pve1".into(), OnOff::Off).await;
        assert!(end.is_err(), "{rc}");
        assert_eq!(logged_calls(refused.path()), ["192.0.2.2: maintenance off pve1"], "{rc}");
    }
}

#[tokio::test]
async fn each_helper_failure_maps_to_its_error_kind() {
    let table = [
        (
            "echo 'pitlane-hand: refused: in maintenance already: pve3' >&2; exit 3",
            "refused",
            "in maintenance already: pve3",
        ),
        ("echo 'ha-manager crm-command failed with 2' >&2; exit 1", "refused", "a tool failed: ha-manager"),
        ("echo 'pitlane-hand: usage: show' >&2; exit 2", "not_configured", "does not know `maintenance on pve1`"),
        ("echo 'pitlane-hand: ceph mgr did not answer in 15 s' >&2; exit 4", "too_slow", "did not answer in 15 s"),
        ("exit 127", "not_configured", "not installed on pve2"),
        ("exit 77", "nonsense", "unknown exit code 77"),
        (
            "echo 'root@192.0.2.2: Permission denied (publickey).' >&2; exit 255",
            "unreachable",
            "does not accept our key",
        ),
        ("echo 'Host key verification failed.' >&2; exit 255", "unreachable", "pve3 presents a host key that differs"),
    ];
    for (body, kind, words) in table {
        let dir = temp_dir();
        let end = scripted_helper(dir.path(), body).set_maintenance(&"pve1".into(), OnOff::On).await;
        let why = end.expect_err("it must not succeed");
        assert_eq!(why.metric_label(), kind, "{body}: {why}");
        assert!(why.message().contains(words), "{body}: {why}");
    }
}

#[tokio::test]
async fn the_error_of_the_only_callable_member_is_passed_on() {
    let dir = temp_dir();
    let denied = "echo 'root@192.0.2.3: Permission denied (publickey).' >&2; exit 255";
    let Seen::Unknown { why } =
        scripted_helper(dir.path(), denied).read_helper_status(&node_set(&["pve1", "pve2"])).await
    else {
        panic!("nobody answered");
    };
    assert_eq!(why, PortError::Refused("pve3 does not accept our key".into()));
    let Seen::Unknown { why } =
        scripted_helper(dir.path(), "exit 0").read_helper_status(&node_set(&["pve1", "pve2", "pve3"])).await
    else {
        panic!("nobody was asked");
    };
    assert_eq!(why.metric_label(), "unreachable");
    assert_eq!(logged_calls(dir.path()).len(), 1);
    let none = HelperConfig { members: Vec::new(), ..scripted_config(dir.path(), "exit 0") };
    let end = SshHelper::new(none, Arc::new(FrozenClock)).set_maintenance(&"pve1".into(), OnOff::On).await;
    assert_eq!(end.expect_err("nobody to ask").metric_label(), "not_configured");
}

#[tokio::test]
async fn a_response_that_does_not_name_the_called_member_is_rejected() {
    let wrong = [
        "echo '{\"hand\":1,\"node\":\"pve1\",\"quorate\":true}'",
        "echo '{\"hand\":1,\"node\":null,\"quorate\":true}'",
        "echo 'Linux pve2 6.8'",
        "true",
    ];
    for body in wrong {
        let dir = temp_dir();
        let seen = scripted_helper(dir.path(), body).read_helper_status(&node_set(&["pve1"])).await;
        assert!(matches!(&seen, Seen::Unknown { why } if why.metric_label() == "nonsense"), "{body}: {seen:?}");
    }
    let dir = temp_dir();
    let unsure = show_script().replace("\"quorate\":true", "\"quorate\":null");
    let seen = scripted_helper(dir.path(), &unsure).read_helper_status(&node_set(&[])).await;
    assert!(seen.last_value().is_some_and(|view| !view.quorate), "{seen:?}");
}

#[tokio::test]
async fn a_member_that_was_not_reached_is_asked_last_from_then_on() {
    let dir = temp_dir();
    let helper = scripted_helper(dir.path(), "case $host in *.1) exit 255;; esac");

    for _ in 0..2 {
        assert_eq!(helper.set_ha_armed(OnOff::On).await, Ok(()));
    }

    assert_eq!(logged_calls(dir.path()), ["192.0.2.1: ha arm", "192.0.2.2: ha arm", "192.0.2.2: ha arm"]);
}

#[tokio::test]
async fn a_name_that_is_unsafe_in_a_shell_is_not_sent() {
    let dir = temp_dir();
    let helper = scripted_helper(dir.path(), "exit 0");
    let ceph = ceph_through_helper(scripted_config(dir.path(), "exit 0"));
    let long = "x".repeat(1 << 20);
    let shell = ["pve1;id", "$(id)", "`id`", "a|b", "a&b", "a>b", "*", "../x", "a'b", "a\"b", "a\\b", "~", "a=b"];
    let other = ["pve1 pve2", "-v", "", "a\nb", "a\r\nb", "a\0b", "\u{202e}a", "a\tb", "\u{1b}[2J", long.as_str()];
    for name in shell.into_iter().chain(other) {
        for end in [
            helper.set_maintenance(&name.into(), OnOff::On).await,
            helper.set_maintenance(&name.into(), OnOff::Off).await,
            ceph.set_noout(&name.into(), OnOff::On, &[].into()).await,
            ceph.fail_mgr(name, &[].into()).await,
        ] {
            assert_eq!(end.expect_err("no such name").metric_label(), "refused", "{name}");
        }
    }
    assert_eq!(logged_calls(dir.path()), Vec::<String>::new());
}

async fn read_recorded_software(name: &str, node: &str) -> Result<NodeSoftware, PortError> {
    let dir = temp_dir();
    let body = format!("cat {}/tests/data/work/{name}.json", env!("CARGO_MANIFEST_DIR"));
    scripted_helper(dir.path(), &body).read_software(&node.into()).await
}

#[tokio::test]
async fn what_the_real_pitlane_work_printed_is_understood() {
    let read = read_recorded_software;
    let before = read("before", "pve1").await.expect("it is read");
    assert!(before.upgrade.is_some_and(|upgrade| !upgrade.is_empty() && upgrade.refusal.is_none()));
    let running = read("running", "pve1").await.expect("it is read");
    assert!(running.hypervisor_versions().is_none() && running.jobs.values().any(|job| job.state == JobState::Running));
    let failed = read("failed", "pve1").await.expect("it is read");
    assert!(
        !failed.broken.is_empty() && failed.jobs.values().any(|job| job.code == Some(100) && !job.lines.is_empty())
    );
    let other = read("before", "pve2").await.expect_err("another node answers");
    assert!(other.message().contains("it calls itself pve1"), "{other}");
}

#[tokio::test]
async fn what_the_real_pitlane_work_printed_beside_a_running_guest_is_understood() {
    let read = async |name: &str| read_recorded_software(name, "pve1").await.expect("it is read");
    let harmless = read("in-place").await;
    let upgrade = harmless.upgrade.as_ref().expect("no job runs");
    assert!(!upgrade.is_empty() && upgrade.needs_drain.as_ref().is_some_and(|reasons| reasons.is_empty()));
    assert_eq!(upgrade.security, ["editor".to_owned()].into());
    assert!(harmless.checks.contains_key("storage"));
    let refused = read("needs-drain").await.upgrade.and_then(|upgrade| upgrade.needs_drain).expect("it is known");
    assert_eq!(refused["editor"], "triggers pve-manager");
    let jobs = read("checks").await.jobs;
    let codes = ["refresh", "no-server", "in-place", "adds-5", "fails-first", "hangs"].map(|id| jobs[id].code);
    assert_eq!(codes, [0, 100, 0, 3, 2, 124].map(Some));
}

#[tokio::test]
async fn an_answer_of_pitlane_work_that_lacks_a_field_cannot_be_read() {
    for field in ["checks", "channels", "security", "kept_back"] {
        let dir = temp_dir();
        let body =
            format!("sed 's/\"{field}\"/\"other\"/' {}/tests/data/work/in-place.json", env!("CARGO_MANIFEST_DIR"));

        let why = scripted_helper(dir.path(), &body).read_software(&"pve1".into()).await.expect_err(field);

        assert!(why.message().ends_with(&format!("missing field `{field}`; run pitlane init again")), "{why}");
    }
}

#[tokio::test]
async fn the_jobs_that_run_beside_guests_are_requested_in_the_scripts_words() {
    let dir = temp_dir();
    let node = NodeName::from("pve2");
    let hash = "ab".repeat(32);
    let helper = scripted_helper(dir.path(), "exit 0");
    let check = |name: &str| HelperJob::Check { name: name.into(), hash: hash.clone() };
    for job in [HelperJob::Refresh, HelperJob::Download, HelperJob::InPlace { hash: hash.clone() }, check("storage")] {
        helper.begin_job(&node, "a", &job).await.expect("it begins");
    }
    helper.begin_job(&node, "a", &check("../scripts/firmware")).await.expect_err("that is no name");
    let requests =
        ["refresh".to_owned(), "download".to_owned(), format!("in-place {hash}"), format!("check storage {hash}")];
    assert_eq!(logged_calls(dir.path()), requests.map(|job| format!("192.0.2.2: work-begin a {job}")));
}

#[tokio::test]
async fn a_job_goes_to_its_own_node_alone_with_the_second_key() {
    let dir = temp_dir();
    let node = NodeName::from("pve2");
    let hash = "ab".repeat(32);
    let unreachable = scripted_helper(dir.path(), "exit 255");
    let script = |name: &str| HelperJob::Script { name: name.into(), hash: hash.clone() };
    for job in [script("firmware"), script("a; reboot"), HelperJob::Upgrade { hash: "-y".into() }] {
        unreachable.begin_job(&node, "case-1", &job).await.expect_err("nobody answers");
    }
    assert_eq!(logged_calls(dir.path()), [format!("192.0.2.2: work-begin case-1 script firmware {hash}")]);
    assert!(fs::read_to_string(dir.path().join("log.all")).expect("ssh was called").contains("/work-key "));
}

mod timed {
    use super::*;

    #[tokio::test]
    #[ignore = "needs an idle machine: tests/run timed"]
    async fn a_hanging_call_times_out_and_no_other_member_is_called() {
        let dir = temp_dir();
        let mut config = scripted_config(dir.path(), "sleep 1000");
        config.call_timeout = Duration::from_millis(800);
        let began = Instant::now();
        let end = SshHelper::new(config, Arc::new(FrozenClock)).set_maintenance(&"pve1".into(), OnOff::On).await;
        assert_eq!(end.expect_err("no answer").metric_label(), "too_slow");
        assert!(began.elapsed() < Duration::from_secs(10));
        assert_eq!(logged_calls(dir.path()).len(), 1);
    }
}
