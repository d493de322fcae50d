//! Tests which member is asked about Ceph, and what its failures mean, with a script in place of ssh.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;

use pitlane::adapters::ceph::{CephClient, CephThroughHelper, CephTimeouts};
use pitlane::adapters::helper::HelperConfig;
use pitlane::model::ids::OsdId;
use pitlane::model::on_off::OnOff;
use pitlane::model::seen::{PortError, Seen};
use pitlane::model::step::StepOutcome;
use pitlane::ports::CephPort;

use crate::contracts::ceph_healthy::healthy_outputs;
use crate::contracts::ceph_replay::{CephReplay, FrozenClock};
use crate::contracts::helper_ssh::{logged_calls, scripted_config};

pub fn ceph_through_helper(config: HelperConfig) -> CephClient {
    CephClient::new(Arc::new(CephThroughHelper::new(config)), Arc::new(FrozenClock), CephTimeouts::default())
}

struct Members {
    dir: tempfile::TempDir,
    ceph: CephClient,
}

impl Members {
    /// Three members of a healthy Ceph. `exceptions` are arms of a `case` on texts such as `2 noout on node2`.
    fn new(exceptions: &str) -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        for (command, answer) in healthy_outputs() {
            fs::write(dir.path().join(command.replace(' ', "-")), format!("\n{answer}\n")).expect("a file");
        }

        let script = format!(
            r#"cd "${{0%/*}}"
            set_flag() {{ echo '{{"crush_node_flags": {{"node2": ["noout"]}}}}' >osd-dump; }}
            case "${{host##*.}} $verb" in {exceptions} *ceph-read*) cat ${{verb#* }};; *noout*) set_flag;; esac"#
        );
        Self { ceph: ceph_through_helper(scripted_config(dir.path(), &script)), dir }
    }

    async fn set_noout_avoiding_pve1(&self) -> Result<(), PortError> {
        self.ceph.set_noout(&"node2".into(), OnOff::On, &["pve1".into()].into()).await
    }

    fn take_calls(&self, verb: &str) -> Vec<String> {
        let calls = logged_calls(self.dir.path());
        fs::write(self.dir.path().join("log"), "").expect("a file");
        calls.into_iter().filter(|call| call.contains(verb)).collect()
    }
}

const POLL: &str = "ceph-read quorum_status osd-tree osd-dump mgr-dump fs-dump status";

#[tokio::test]
async fn a_poll_is_one_call_to_the_member_that_answered_last() {
    let expected = Arc::new(CephReplay::new_healthy()).new_client().observe_ceph(&[].into()).await;
    for failure in ["exit 255", "exit 127", "exit 4", "exit 2", "exit 1", "exit 0"] {
        let members = Members::new(&format!("1*) {failure};;"));
        assert_eq!(members.ceph.observe_ceph(&[].into()).await, expected, "{failure}");
        let calls = members.take_calls("");
        assert!(calls.len() == 2 && calls[0].contains("192.0.2.1"), "{failure}: {calls:?}");

        assert_eq!(members.ceph.observe_ceph(&[].into()).await, expected, "{failure}");
        assert_eq!(members.take_calls(""), [format!("192.0.2.2: {POLL}")], "{failure}");
    }
}

#[tokio::test]
async fn a_poll_gets_cephs_yes_in_the_same_call_and_loses_nothing_without_one() {
    let osds = BTreeSet::from([OsdId(0), OsdId(1)]);
    let answer = |ok| format!(r#"echo '{{"ok_to_stop":{ok},"osds":[0,1],"num_ok_pgs":33,"num_not_ok_pgs":0}}'"#);
    let poll_then = |last: &str| format!("*ok-to-stop*) verb=${{verb% *}}; cat ${{verb#* }}; {last};;");
    for (exceptions, is_approved) in [
        (poll_then(&answer(true)), true),
        (poll_then(&answer(false)), false),
        (poll_then("echo Error EBUSY >&2"), false),
        ("*ok-to-stop*) exit 2;;".to_owned(), false),
    ] {
        let members = Members::new(&exceptions);
        members.ceph.observe_ceph_with_approval(&osds, &[].into()).await;
        members.take_calls("");

        let (view, approval) = members.ceph.observe_ceph_with_approval(&osds, &[].into()).await;
        assert!(view.last_value().is_some(), "{exceptions}: {view:?}");
        assert_eq!(approval.is_some(), is_approved, "{exceptions}");
        assert_eq!(members.take_calls("").len(), 1, "{exceptions}");
    }
}

/// A read has ten seconds.
mod timed {
    use super::*;

    #[tokio::test]
    #[ignore = "needs an idle machine: tests/run timed"]
    async fn a_slow_member_is_awaited_and_a_silent_one_is_left_out_next_time() {
        let members = Members::new("1*) sleep 5; cat ${verb#* };;");
        assert!(members.ceph.observe_ceph(&[].into()).await.last_value().is_some());
        assert_eq!(members.take_calls("").len(), 1);

        let members = Members::new("1*) sleep 100;;");
        let seen = members.ceph.observe_ceph(&[].into()).await;
        assert!(matches!(&seen, Seen::Unknown { why: PortError::TooSlow(text) } if text.contains("pve1")), "{seen:?}");
        assert_eq!(members.take_calls("").len(), 1);
        assert!(members.ceph.observe_ceph(&[].into()).await.last_value().is_some());
        assert!(members.take_calls("192.0.2.1").is_empty());
    }
}

#[tokio::test]
async fn the_leaving_node_is_read_only_as_a_last_resort_and_never_written_through() {
    let members = Members::new("");
    assert_eq!(members.set_noout_avoiding_pve1().await, Ok(()));
    assert_eq!(members.take_calls(""), ["192.0.2.2: noout on node2"], "the helper checks the maps itself");

    let members = Members::new("[23]*) exit 255;;");
    assert!(members.ceph.observe_ceph(&["pve1".into()].into()).await.last_value().is_some());
    assert!(members.set_noout_avoiding_pve1().await.is_err());
    assert!(members.take_calls("192.0.2.1: noout").is_empty());
}

#[tokio::test]
async fn a_change_goes_to_a_member_that_reaches_ceph() {
    let members = Members::new("2*) echo timed out >&2; exit 1;;");
    members.ceph.observe_ceph(&["pve1".into()].into()).await;

    assert_eq!(members.set_noout_avoiding_pve1().await, Ok(()));
    assert_eq!(members.take_calls("noout"), ["192.0.2.3: noout on node2"]);
}

#[tokio::test]
async fn a_flag_that_stays_set_was_not_cleared() {
    let members = Members::new("");
    assert!(members.ceph.set_noout(&"node2".into(), OnOff::Off, &[].into()).await.is_err());
}

#[tokio::test]
async fn a_change_is_sent_once_and_is_without_effect_only_if_it_was_refused() {
    for (answer, is_without_effect) in
        [("exit 3", true), ("exit 4", false), ("exit 255", false), ("rm osd-dump; exit 4", false)]
    {
        let members = Members::new(&format!("*noout*) {answer};;"));

        let trouble = members.set_noout_avoiding_pve1().await.expect_err(answer);

        assert_eq!(StepOutcome::Failed { trouble }.is_without_effect(), is_without_effect, "{answer}");
        assert_eq!(members.take_calls("noout").len(), 1, "{answer}");
    }
}

#[tokio::test]
async fn a_change_whose_answer_is_lost_is_read_back() {
    for code in [4, 255] {
        let members = Members::new(&format!("*noout*) set_flag; exit {code};;"));
        assert_eq!(members.set_noout_avoiding_pve1().await, Ok(()), "{code}");
    }
}

#[tokio::test]
async fn a_batch_that_lacks_an_answer_is_read_again_one_by_one() {
    let members = Members::new("*osd-tree?osd-dump*) cat quorum_status status;;");

    let expected = Arc::new(CephReplay::new_healthy()).new_client().observe_ceph(&[].into()).await;
    assert_eq!(members.ceph.observe_ceph(&[].into()).await, expected);
}

#[tokio::test]
async fn a_failed_read_names_its_causes() {
    for (exceptions, expected) in [
        ("*) exit 2;;", "does not know `ceph-read`, so it is too old; run pitlane init again"),
        ("*) echo Permission denied >&2; exit 255;;", "forced-commands-only"),
        ("1*) exit 127;; *) echo timed out >&2; exit 1;;", "not installed on pve1; pve2: ceph failed: timed out"),
    ] {
        let seen = Members::new(exceptions).ceph.observe_ceph(&[].into()).await;
        assert!(matches!(&seen, Seen::Unknown { why } if why.message().contains(expected)), "{seen:?}");
    }
}
