//! Tests Ceph writes and `ok-to-stop` queries against a scripted Ceph that misbehaves. A write reads before and after
//! it acts, and a query is made for the whole set of OSDs, retried, or not made at all.

use std::collections::BTreeSet;
use std::sync::Arc;

use pitlane::adapters::ceph::CephOutput;
use pitlane::model::ids::{HostName, OsdId};
use pitlane::model::observed::{CephView, OkToStop};
use pitlane::model::on_off::OnOff;
use pitlane::model::seen::{PortError, Seen};
use pitlane::ports::CephPort;
use serde_json::{Value, json};

use crate::contracts::ceph_healthy::mgr_dump;
use crate::contracts::ceph_replay::{CephReplay, ScriptedOutput, scripted_output};

const SET_NOOUT: &str = "osd set-group noout node2";
const UNSET_NOOUT: &str = "osd unset-group noout node2";
const OK_TO_STOP: &str = "osd ok-to-stop 2 3";
const EMPTY_STDOUT: &str = "\n";

fn success_output() -> ScriptedOutput {
    Some(CephOutput { rc: 0, stdout: EMPTY_STDOUT.into(), stderr: String::new() })
}

fn stderr_output(rc: i32, stderr: &str) -> ScriptedOutput {
    Some(CephOutput { rc, stdout: EMPTY_STDOUT.into(), stderr: stderr.into() })
}

/// Returns the healthy cluster, with an OSD map that shows these host flags in successive reads.
fn replay_with_flags(marks: &[Value]) -> Arc<CephReplay> {
    let replay = CephReplay::new_healthy();
    let dump = replay.next_json("osd dump");
    let maps = marks.iter().map(|mark| {
        let mut dump = dump.clone();
        dump["crush_node_flags"] = mark.clone();
        scripted_output(0, &dump, "")
    });
    replay.set_outputs("osd dump", maps.collect::<Vec<_>>());
    Arc::new(replay)
}

fn node2_host() -> HostName {
    "node2".into()
}

fn error_kind_and_text<T: std::fmt::Debug>(end: Result<T, PortError>) -> (&'static str, String) {
    let error = end.expect_err("it must not succeed");
    (error.metric_label(), error.message().to_owned())
}

#[tokio::test(start_paused = true)]
async fn a_flag_in_the_wanted_state_is_not_written() {
    let set = replay_with_flags(&[json!({"node2": ["noout"]})]);
    assert_eq!(set.new_client().set_noout(&node2_host(), OnOff::On, &[].into()).await, Ok(()));
    assert_eq!(set.commands_run(), ["osd dump"]);
    // Another flag, or noout on another host, does not count.
    let other = replay_with_flags(&[json!({"node2": ["noin"], "node1": ["noout"]})]);
    assert_eq!(other.new_client().set_noout(&node2_host(), OnOff::Off, &[].into()).await, Ok(()));
    assert_eq!(other.commands_run(), ["osd dump"]);
}

#[tokio::test(start_paused = true)]
async fn a_write_is_read_back() {
    let good = replay_with_flags(&[json!({}), json!({"node2": ["noout"]})]);
    good.set_outputs(SET_NOOUT, [success_output()]);
    assert_eq!(good.new_client().set_noout(&node2_host(), OnOff::On, &[].into()).await, Ok(()));
    assert_eq!(good.commands_run(), ["osd dump", "osd tree", SET_NOOUT, "osd dump"]);
    // Ceph exits with 0 for a bad name and only prints to stderr, so a write can look successful when it is not.
    let idle = replay_with_flags(&[json!({})]);
    idle.set_outputs(
        SET_NOOUT,
        [stderr_output(0, "unable to parse osd id or crush node or device class: \"node2\". ")],
    );
    let (kind, text) = error_kind_and_text(idle.new_client().set_noout(&node2_host(), OnOff::On, &[].into()).await);
    assert_eq!(kind, "nonsense", "{text}");
}

#[tokio::test(start_paused = true)]
async fn a_write_that_hung_counts_by_what_the_map_shows() {
    let happened = replay_with_flags(&[json!({"node2": ["noout"]}), json!({})]);
    happened.set_outputs(UNSET_NOOUT, [None]);
    assert_eq!(happened.new_client().set_noout(&node2_host(), OnOff::Off, &[].into()).await, Ok(()));
    let not = replay_with_flags(&[json!({})]);
    not.set_outputs(SET_NOOUT, [None]);
    assert_eq!(
        error_kind_and_text(not.new_client().set_noout(&node2_host(), OnOff::On, &[].into()).await).0,
        "too_slow"
    );
    // Both the write and the read-back time out, so the outcome is unknown.
    let unanswered = replay_with_flags(&[json!({})]);
    let map = scripted_output(0, &unanswered.next_json("osd dump"), "");
    unanswered.set_outputs("osd dump", [map, None]);
    unanswered.set_outputs(SET_NOOUT, [None]);
    assert_eq!(
        error_kind_and_text(unanswered.new_client().set_noout(&node2_host(), OnOff::On, &[].into()).await).0,
        "too_slow"
    );
}

#[tokio::test(start_paused = true)]
async fn noout_is_set_only_on_a_host_in_the_crush_tree() {
    for name in ["default", "osd.2", "hdd", "nosuch", "node2 node3", "--help", ""] {
        let replay = replay_with_flags(&[json!({})]);
        let (kind, text) =
            error_kind_and_text(replay.new_client().set_noout(&name.into(), OnOff::On, &[].into()).await);
        assert_eq!(kind, "refused", "{name}: {text}");
        assert!(replay.commands_run().iter().all(|c| !c.contains("set-group")), "{name}: {:?}", replay.commands_run());
    }
    // Clearing does not check the tree, because a host that was removed from it may still have the flag.
    let gone = replay_with_flags(&[json!({"node9": ["noout"]}), json!({})]);
    gone.set_outputs("osd unset-group noout node9", [success_output()]);
    assert_eq!(gone.new_client().set_noout(&"node9".into(), OnOff::Off, &[].into()).await, Ok(()));
}

#[tokio::test(start_paused = true)]
async fn a_lacking_right_is_a_refusal_and_says_which() {
    let replay = replay_with_flags(&[json!({})]);
    replay.set_outputs(SET_NOOUT, [stderr_output(13, "Error EACCES: access denied\n")]);
    let (kind, text) = error_kind_and_text(replay.new_client().set_noout(&node2_host(), OnOff::On, &[].into()).await);
    assert_eq!(kind, "refused");
    assert!(text.contains("key lacks the right") && text.contains(SET_NOOUT), "{text}");
}

async fn healthy_view(replay: &Arc<CephReplay>) -> CephView {
    replay.new_client().observe_ceph(&[].into()).await.last_value().expect("a healthy cluster").clone()
}

fn ok_to_stop_output(rc: i32, ok: bool, osds: &Value, good: u64, bad: u64) -> ScriptedOutput {
    let body = json!({"ok_to_stop": ok, "osds": osds, "num_ok_pgs": good, "num_not_ok_pgs": bad});
    scripted_output(rc, &body, "Error: its words")
}

async fn query_node2(replay: &Arc<CephReplay>, answers: impl IntoIterator<Item = ScriptedOutput>) -> Seen<OkToStop> {
    let view = healthy_view(replay).await;
    replay.set_outputs(OK_TO_STOP, answers);
    replay.new_client().check_host_ok_to_stop(&node2_host(), &view, &[].into()).await
}

#[tokio::test(start_paused = true)]
async fn all_osds_of_the_host_are_asked_about_at_once() {
    let replay = Arc::new(CephReplay::new_healthy());
    let seen = query_node2(&replay, [ok_to_stop_output(16, false, &json!([2, 3]), 13, 10)]).await;
    let got = seen.last_value().expect("EBUSY is an answer");
    assert_eq!((got.ok, got.ok_pgs, got.bad_pgs), (false, 13, 10));
    assert_eq!(got.asked.iter().map(|id| id.0).collect::<Vec<_>>(), [2, 3]);
    let asked = replay.commands_run();
    assert_eq!(asked[asked.len() - 2..], ["status", OK_TO_STOP]);
}

#[tokio::test(start_paused = true)]
async fn eagain_is_retried_until_the_timeout() {
    let wait = || ok_to_stop_output(11, false, &json!([2, 3]), 0, 0);
    let replay = Arc::new(CephReplay::new_healthy());
    let seen = query_node2(&replay, [wait(), wait(), ok_to_stop_output(0, true, &json!(["2", "3"]), 33, 0)]).await;
    assert!(seen.last_value().is_some_and(|got| got.ok), "{seen:?}");
    let never = Arc::new(CephReplay::new_healthy());
    let seen = query_node2(&never, [wait()]).await;
    assert!(matches!(&seen, Seen::Unknown { why } if why.metric_label() == "too_slow"), "{seen:?}");
}

#[tokio::test(start_paused = true)]
async fn an_inconsistent_ok_to_stop_answer_is_rejected() {
    let odd = [
        ok_to_stop_output(0, true, &json!([2, 3, 4]), 33, 0),
        ok_to_stop_output(0, true, &json!([2]), 17, 0),
        ok_to_stop_output(16, true, &json!([2, 3]), 33, 0),
        ok_to_stop_output(0, false, &json!([2, 3]), 33, 0),
        scripted_output(0, &Value::Null, ""),
    ];
    for strange in odd {
        let replay = Arc::new(CephReplay::new_healthy());
        let seen = query_node2(&replay, [strange.clone()]).await;
        assert!(matches!(&seen, Seen::Unknown { why } if why.metric_label() == "nonsense"), "{strange:?}: {seen:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn single_osds_are_asked_about_as_one_set_and_only_those_that_are_there() {
    const OK_TO_STOP_ONE: &str = "osd ok-to-stop 3";
    let replay = Arc::new(CephReplay::new_healthy());
    let known = healthy_view(&replay).await;
    replay.set_outputs(OK_TO_STOP_ONE, [ok_to_stop_output(0, true, &json!([3]), 17, 0)]);
    let seen = replay.new_client().check_osds_ok_to_stop(&[OsdId(3)].into(), &known, &[].into()).await;
    let got = seen.last_value().expect("an answer");
    assert_eq!((got.ok, got.ok_pgs, &got.asked), (true, 17, &[OsdId(3)].into()));
    let asked = replay.commands_run();
    assert_eq!(asked[asked.len() - 2..], ["status", OK_TO_STOP_ONE]);
    // Ceph approves nonexistent OSDs and the empty set, so the client must refuse them itself.
    for odd in [[OsdId(3), OsdId(99)].into(), BTreeSet::new()] {
        let seen = replay.new_client().check_osds_ok_to_stop(&odd, &known, &[].into()).await;
        assert!(matches!(&seen, Seen::Unknown { why } if why.metric_label() == "refused"), "{odd:?}: {seen:?}");
    }
    assert_eq!(replay.commands_run().len(), asked.len(), "nothing more was asked");
}

#[tokio::test(start_paused = true)]
async fn a_host_that_is_not_there_is_not_asked_about_and_a_minority_gives_no_view() {
    let replay = Arc::new(CephReplay::new_healthy());
    let known = healthy_view(&replay).await;
    let seen = replay.new_client().check_host_ok_to_stop(&"nosuch".into(), &known, &[].into()).await;
    assert!(matches!(&seen, Seen::Unknown { why } if why.metric_label() == "refused"), "{seen:?}");
    let mut alone = replay.next_json("quorum_status");
    alone["quorum_names"] = json!(["node1"]);
    replay.set_outputs("quorum_status", [scripted_output(0, &alone, "")]);
    let Seen::Unknown { why } = replay.new_client().observe_ceph(&[].into()).await else {
        panic!("a minority knows nothing")
    };
    assert!(why.message().contains("1 of 3"), "{why}");
}

#[tokio::test(start_paused = true)]
async fn losing_quorum_during_a_poll_makes_the_view_unknown() {
    let replay = Arc::new(CephReplay::new_healthy());
    let mut status = replay.next_json("status");
    status["quorum"] = json!([]);
    status["quorum_names"] = json!([]);
    assert_eq!(status["health"]["status"], "HEALTH_OK");
    replay.set_outputs("status", [scripted_output(0, &status, "")]);
    let seen = replay.new_client().observe_ceph(&[].into()).await;
    assert!(matches!(&seen, Seen::Unknown { why } if why.metric_label() == "unreachable"), "{seen:?}");
}

#[tokio::test(start_paused = true)]
async fn what_cannot_have_changed_is_not_asked_for_again() {
    let replay = Arc::new(CephReplay::new_healthy());
    let client = replay.new_client();
    let count = |what: &str| replay.commands_run().iter().filter(|c| *c == what).count();
    for _ in 0..3 {
        client.observe_ceph(&[].into()).await;
    }
    assert_eq!((count("osd metadata"), count("osd crush rule dump"), count("status")), (1, 1, 3));
    // An OSD that has restarted may have moved to another machine.
    let mut dump = replay.next_json("osd dump");
    dump["osds"][0]["up_from"] = json!(999);
    replay.set_outputs("osd dump", [scripted_output(0, &dump, "")]);
    client.observe_ceph(&[].into()).await;
    assert_eq!(count("osd metadata"), 2);
}

#[tokio::test(start_paused = true)]
async fn flags_are_seen_on_hosts_buckets_classes_and_osds() {
    let replay = replay_with_flags(&[json!({"node1": ["noout"], "default": ["noin"]})]);
    let mut dump = replay.next_json("osd dump");
    dump["device_class_flags"] = json!({"hdd": ["noout"]});
    dump["osds"][4]["state"] = json!(["exists", "noout", "up"]);
    replay.set_outputs("osd dump", [scripted_output(0, &dump, "")]);
    let view = healthy_view(&replay).await;
    let names: BTreeSet<&str> = view.host_flags.keys().map(HostName::as_str).collect();
    assert_eq!(names, BTreeSet::from(["class hdd", "default", "node1", "osd.4"]));
    assert!(view.has_noout(&"node1".into()) && !view.has_noout(&"node3".into()));
}

#[tokio::test(start_paused = true)]
async fn the_manager_fails_over_once_and_only_if_there_is_a_standby() {
    let fail = "mgr fail node1";
    let replay = Arc::new(CephReplay::new_healthy());
    let before = mgr_dump("node1", &["node2"]);
    let between = mgr_dump("", &[]);
    let after = mgr_dump("node2", &["node1"]);
    replay.set_outputs(
        "mgr dump",
        [scripted_output(0, &before, ""), scripted_output(0, &between, ""), scripted_output(0, &after, "")],
    );
    replay.set_outputs(fail, [success_output()]);
    assert_eq!(replay.new_client().fail_mgr("node1", &[].into()).await, Ok(()));
    // The manager is a standby by now, so a second call does nothing.
    assert_eq!(replay.new_client().fail_mgr("node1", &[].into()).await, Ok(()));
    assert_eq!(replay.commands_run().iter().filter(|c| *c == fail).count(), 1);
    let alone = Arc::new(CephReplay::new_healthy());
    alone.set_outputs("mgr dump", [scripted_output(0, &mgr_dump("node1", &[]), "")]);
    assert_eq!(error_kind_and_text(alone.new_client().fail_mgr("node1", &[].into()).await).0, "refused");
    assert_eq!(error_kind_and_text(alone.new_client().fail_mgr("nosuch", &[].into()).await).0, "refused");
    assert!(alone.commands_run().iter().all(|c| c == "mgr dump"), "{:?}", alone.commands_run());
}
