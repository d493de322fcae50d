//! The edges that the stories do not reach: the order of the two readings, and every way in which a job can end.

use pitlane_model::ids::GuestId;
use pitlane_model::observation::Observed;
use pitlane_model::observed::{Guest, GuestKind};
use pitlane_model::recovery::{
    BackupSearch, CopyMaker, NodeRestoreJobs, RestoreJob, RestoreJobState, RestoreJobStatus, RestoreRefusal,
    RestoreStep, RestoreTestLedger, RestoreTestResult, SpentTest, TestCopy, TestCopyPhase,
};
use pitlane_model::rules::recovery::RestoreTestRules;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::time::Period;
use pitlane_model::wait::{DrainWait, Wait};

use super::budget::earliest_start;
use super::choice::next_copy_id;
use super::hiding::hide_test_copies;
use super::outcome::{NoResultCause, TestOutcome, judge_job};
use crate::fixture::{NOW, change_snapshots, observed_cluster, running_vm_on, secs_after_noon, test_rules};
use crate::rules::capacity::{RoomUser, expected_arrivals};
use crate::rules::emptiness::confirm_node_is_empty;
use crate::view::DecisionView;

const COPY: GuestId = GuestId(990_000);
const JOB: &str = "test-990000-1";

fn sent_copy(maker: CopyMaker) -> TestCopy {
    let search = BackupSearch {
        storage: "pbs".into(),
        volume: None,
        identifiers: Vec::new(),
        not_before: None,
        avoided: Vec::new(),
    };
    let steps = vec![
        RestoreStep::FindBackup(search),
        RestoreStep::RestoreCopy { storage: "scratch".into() },
        RestoreStep::IsolateCopy,
        RestoreStep::StartCopy,
        RestoreStep::AskAgent { seconds: 60 },
        RestoreStep::RemoveCopy,
    ];
    let id = JOB.to_owned();
    let node = "pve2".into();
    TestCopy {
        id: COPY,
        job: RestoreJob { id, node, guest: GuestId(101), kind: GuestKind::Qemu, copy: Some(COPY), steps, guards: None },
        name: "shop".into(),
        from: "pbs".into(),
        to: "scratch".into(),
        bytes: 1 << 30,
        space: None,
        memory: None,
        requested_by: None,
        started_at: secs_after_noon(NOW - 60),
        ends_by: secs_after_noon(NOW + 600),
        calendar_closes: None,
        refused_ids: 0,
        phase: TestCopyPhase::Sent,
        was_job_listed: false,
        maker,
        is_reported_stuck: false,
    }
}

fn job_status(state: RestoreJobState, steps_done: usize, refusal: Option<RestoreRefusal>) -> RestoreJobStatus {
    RestoreJobStatus {
        steps_done,
        restore_millis: (steps_done > 1).then_some(12_400),
        boot_millis: (steps_done > 4).then_some(7_600),
        refusal,
        reason: Some("why".into()),
        ..RestoreJobStatus::new(state)
    }
}

fn state_with(copy: TestCopy) -> StoredState {
    StoredState { test_ledger: RestoreTestLedger { copies: vec![copy], ..Default::default() }, ..Default::default() }
}

#[test]
fn a_failure_of_unknown_cause_does_not_count_against_the_backup() {
    use RestoreJobState::{Cancelled, Failed, Lost, Succeeded};
    let cases = [
        (Succeeded, 6, None, Ok(RestoreTestResult::Answered)),
        (Failed, 5, None, Ok(RestoreTestResult::Answered)),
        (Lost, 5, None, Ok(RestoreTestResult::Answered)),
        (Failed, 1, None, Err(NoResultCause::Guest)),
        (Failed, 3, None, Err(NoResultCause::Guest)),
        (Failed, 2, None, Ok(RestoreTestResult::BootNotSeen)),
        (Failed, 3, Some(RestoreRefusal::NotIsolated), Ok(RestoreTestResult::BootNotSeen)),
        (Failed, 0, None, Err(NoResultCause::Guest)),
        (Failed, 0, Some(RestoreRefusal::BackupUnusable), Err(NoResultCause::BackupGone)),
        (Failed, 1, Some(RestoreRefusal::Other), Err(NoResultCause::Guest)),
        (Failed, 1, Some(RestoreRefusal::WouldOverwrite), Err(NoResultCause::IdTaken)),
        (Failed, 3, Some(RestoreRefusal::NoQuorum), Err(NoResultCause::Node)),
        (Lost, 1, None, Err(NoResultCause::Node)),
        (Cancelled, 3, None, Err(NoResultCause::Guest)),
    ];
    for (state, steps_done, refusal, expected) in cases {
        let status = job_status(state, steps_done, refusal);
        let judged = match judge_job(&sent_copy(CopyMaker::Script), &status, secs_after_noon(NOW)) {
            TestOutcome::Result(test) => Ok(test.result()),
            TestOutcome::NoResult { cause, .. } => Err(cause),
        };
        assert_eq!(judged, expected, "{status:?}");
    }
}

#[test]
fn only_a_known_defect_fails_a_test_with_any_script() {
    let cases = [
        (1, Some(RestoreRefusal::NoSpace), "", false),
        (3, Some(RestoreRefusal::NoMemory), "", false),
        (1, Some(RestoreRefusal::BackupStorageAway), "", false),
        (1, None, "restore failed: No space left on device", false),
        (1, None, "zfs error: cannot create 'tank/vm-9-disk-0': out of space", false),
        (3, None, "kvm: cannot set up guest memory 'pc.ram': Cannot allocate memory", false),
        (1, None, "restore failed: connection reset", false),
        (0, Some(RestoreRefusal::BackupUnusable), "Error: client error (Connect)", false),
        (1, None, "restore failed: blob too small (0 bytes)", true),
        (3, None, "unable to connect to VM 9 qmp socket - Connection refused", false),
        (3, None, "start failed: QEMU exited with code 1", true),
        (1, None, "restore failed: broken pipe", false),
        (1, None, "restore failed: timed out", false),
        (1, None, "can't lock file '/var/lock/pve-manager/pve-storage-scratch' - got timeout", false),
    ];
    for (steps_done, refusal, line, has_result) in cases {
        let failed = job_status(RestoreJobState::Failed, steps_done, refusal);
        let backup = Some("pbs:backup/vm/101/1".to_owned());
        let status = RestoreJobStatus { backup, lines: vec![line.to_owned()], ..failed };
        let outcome = judge_job(&sent_copy(CopyMaker::Script), &status, secs_after_noon(NOW));
        assert_eq!(matches!(outcome, TestOutcome::Result(_)), has_result, "{status:?}");
    }
}

#[test]
fn a_backup_that_is_listed_and_cannot_be_read_fails_its_test() {
    let refused = job_status(RestoreJobState::Failed, 0, Some(RestoreRefusal::BackupUnusable));
    let reason = Some("wrong signature in manifest".to_owned());
    let status = RestoreJobStatus { backup: Some("pbs:backup/vm/101/1".into()), reason, ..refused };
    let outcome = judge_job(&sent_copy(CopyMaker::Unconfirmed), &status, secs_after_noon(NOW));
    assert!(matches!(&outcome, TestOutcome::Result(test) if test.result() == RestoreTestResult::Failed), "{outcome:?}");
}

#[test]
fn the_copy_is_hidden_whichever_reading_is_newer_and_a_stranger_is_not() {
    use CopyMaker::{Script, Stranger, Unconfirmed};
    use RestoreJobState::{Failed, Running, Succeeded};
    let report = |status: Option<RestoreJobStatus>, is_marked: bool| {
        let jobs = status.map(|status| (JOB.to_owned(), status)).into_iter().collect();
        let copies = is_marked.then(|| (COPY, JOB.to_owned())).into_iter().collect();
        Seen::known(NodeRestoreJobs { jobs, copies, ..Default::default() }, secs_after_noon(NOW))
    };
    let unreachable = || Seen::from(PortError::Unreachable("no route".into()));
    let plain = || running_vm_on("pve2");
    let restoring = || Guest { lock: Some("create".into()), ..plain() };
    let refused = || Some(job_status(Failed, 1, Some(RestoreRefusal::WouldOverwrite)));
    let cases = [
        ("marked", Unconfirmed, report(Some(job_status(Running, 4, None)), true), plain(), true),
        ("the report is older than the mark", Unconfirmed, report(None, false), restoring(), true),
        (
            "the list is older than the removal",
            Unconfirmed,
            report(Some(job_status(Succeeded, 6, None)), false),
            plain(),
            true,
        ),
        ("the script is silent", Script, unreachable(), plain(), true),
        ("a stranger came before the job", Unconfirmed, report(None, false), plain(), false),
        ("a stranger restores", Unconfirmed, report(refused(), false), restoring(), false),
        ("a stranger, and the script is silent", Unconfirmed, unreachable(), plain(), false),
        ("a known stranger restores", Stranger, unreachable(), restoring(), false),
        ("on another node", Script, unreachable(), running_vm_on("pve3"), false),
    ];
    for (what, maker, reading, listed, is_hidden) in cases {
        let mut observed = observed_cluster();
        change_snapshots(&mut observed, |cluster| drop(cluster.guests.insert(COPY, listed.clone())));
        observed.restore_jobs.insert("pve2".into(), reading);
        hide_test_copies(&state_with(sent_copy(maker)), &mut observed);
        for snapshot in [&observed.pve.first, &observed.pve.second] {
            assert_eq!(snapshot.last_value().expect("known").guests.is_empty(), is_hidden, "{what}");
        }
    }
}

#[test]
fn a_node_with_a_stopped_copy_is_not_empty() {
    let stuck = TestCopy { is_reported_stuck: true, ..sent_copy(CopyMaker::Script) };
    let state = state_with(stuck);
    let rules = test_rules();
    let mut observed = observed_cluster();
    let emptiness =
        |observed: &Observed| confirm_node_is_empty(&"pve2".into(), &DecisionView::new(&state, observed, &rules));
    assert!(emptiness(&observed).is_ok());
    observed.hidden_copies.insert(COPY);
    assert_eq!(emptiness(&observed).err(), Some(Wait::Drain(DrainWait::GuestsStillOnNode { guests: vec![COPY] })));
}

#[test]
fn ids_rotate_and_leave_out_those_that_are_taken_or_retired() {
    let state = StoredState::default();
    let rules = test_rules();
    let mut observed = observed_cluster();
    change_snapshots(&mut observed, |cluster| drop(cluster.guests.insert(GuestId(503), running_vm_on("pve1"))));
    let tests = RestoreTestRules { first_id: 500, last_id: 503, ..Default::default() };
    let next = |last: u32, retired: &[u32]| {
        let retired_ids = retired.iter().copied().map(GuestId).collect();
        let ledger = RestoreTestLedger { last_copy: Some(GuestId(last)), retired_ids, ..Default::default() };
        next_copy_id(&ledger, &tests, &DecisionView::new(&state, &observed, &rules)).ok().map(|id| id.0)
    };
    assert_eq!(
        [next(500, &[]), next(502, &[500]), next(7, &[]), next(500, &[500, 501, 502])],
        [Some(501), Some(501), Some(500), None]
    );
}

#[test]
fn the_budget_frees_itself_a_day_after_each_test() {
    let tests = RestoreTestRules { per_day: 3, time_per_day: Period::hours(2), ..Default::default() };
    let spent = |hours_ago: u64, took| SpentTest { started_at: secs_after_noon(NOW - hours_ago * 3600), took };
    let recent = vec![spent(20, Some(Period::mins(30))), spent(10, Some(Period::hours(1))), spent(5, None)];
    let ledger = RestoreTestLedger { recent, ..Default::default() };
    let start = |mins| {
        let start = earliest_start(Period::mins(mins).0, &ledger, &tests, &test_rules(), secs_after_noon(NOW));
        start.map_or_else(|delay| delay.until, |_| Some(secs_after_noon(NOW)))
    };
    let in_hours = |hours: u64| Some(secs_after_noon(NOW + hours * 3600));
    assert_eq!([start(30), start(31), start(61), start(121)], [in_hours(0), in_hours(4), in_hours(14), None]);
}

#[test]
fn a_drain_leaves_room_only_for_a_test_that_cannot_be_cancelled() {
    let cancelling =
        |secs_ago| TestCopyPhase::Cancelling { since: secs_after_noon(NOW - secs_ago), reason: "why".into() };
    let cases = [
        (TestCopyPhase::Planned, false, false),
        (TestCopyPhase::Sent, true, false),
        (TestCopyPhase::Sent, false, true),
        (cancelling(10), true, false),
        (cancelling(10), false, true),
        (cancelling(40), true, true),
    ];
    let rules = test_rules();
    for (phase, is_answering, keeps_room) in cases {
        let state = state_with(TestCopy { phase: phase.clone(), ..sent_copy(CopyMaker::Script) });
        let report = if is_answering {
            Seen::known(NodeRestoreJobs::default(), secs_after_noon(NOW))
        } else {
            Seen::Unknown { why: PortError::Unreachable("no route to host".into()) }
        };
        let mut seen = observed_cluster();
        seen.restore_jobs.insert("pve2".into(), report);
        let arrivals = expected_arrivals(RoomUser::Case, &DecisionView::new(&state, &seen, &rules));
        assert_eq!(arrivals.iter().any(|arrival| arrival.guest == COPY), keeps_room, "{phase:?}, {is_answering}");
    }
}
