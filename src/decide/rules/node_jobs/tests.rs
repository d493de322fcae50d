use super::*;
use super::{
    JobHistory::Accepted, JobHistory::Listed, JobHistory::Sent, JobHistory::Stored, UnlistedJob::Await,
    UnlistedJob::Forgotten, UnlistedJob::GiveUp, UnlistedJob::Send,
};

const NODE_WORK: JobLimits = JobLimits::for_node_work(Duration::from_secs(900));

fn secs_ago(secs: i64) -> Time {
    Time::from_second(1_800_000_000 - secs).expect("a time")
}

#[test]
fn an_unlisted_job_is_sent_only_when_that_is_due_and_safe() {
    let sent = |age, failed_calls| Sent { at: secs_ago(age), failed_calls };
    let cases = [
        ("a new job", JobLimits::RECOVERY, Stored, Send),
        ("a check that was just sent", JobLimits::OWN_CHECK, sent(29, 0), Await),
        ("a check whose call was lost", JobLimits::OWN_CHECK, sent(30, 0), Send),
        ("a clock that was set back", JobLimits::OWN_CHECK, sent(-3600, 0), Send),
        ("no limit on failed calls", JobLimits::OWN_CHECK, sent(600, 100), Send),
        ("one call is left", NODE_WORK, sent(600, 7), Send),
        ("the last call may still arrive", NODE_WORK, sent(119, 8), Send),
        ("no call is left", NODE_WORK, sent(120, 8), GiveUp),
        ("a list that is no newer than the answer", NODE_WORK, Accepted { at: secs_ago(0) }, Await),
        ("an accepted upgrade", NODE_WORK, Accepted { at: secs_ago(1) }, Forgotten),
        ("a listed upgrade", NODE_WORK, Listed, Forgotten),
        ("a listed recovery", JobLimits::RECOVERY, Listed, Forgotten),
        ("a listed restore test", JobLimits::RESTORE_TEST, Listed, Forgotten),
        ("a listed failback", JobLimits::FAILBACK, Listed, Forgotten),
        ("a listed refresh", JobLimits::REFRESH, Listed, Send),
        ("a listed check", JobLimits::OWN_CHECK, Listed, Send),
        ("a listed removal", JobLimits::COPY_REMOVAL, Listed, Send),
    ];
    for (name, limits, history, expected) in cases {
        let progress = follow_job::<JobReport, ()>(Ok(None), secs_ago(0), history, &limits);
        assert_eq!(progress, JobProgress::Unlisted(expected), "{name}");
    }
}

#[test]
fn a_listed_or_unread_job_is_never_sent_or_given_up() {
    let report = |state| JobReport { state, code: None, lines: Vec::new() };
    let [running, ended, lost] = [JobState::Running, JobState::Ended, JobState::Lost].map(report);
    let cases = [
        (Ok(Some(&running)), JobProgress::Running(&running)),
        (Ok(Some(&ended)), JobProgress::Ended(&ended)),
        (Ok(Some(&lost)), JobProgress::Ended(&lost)),
        (Err("timeout"), JobProgress::Unread("timeout")),
    ];
    for (listed, expected) in cases {
        for history in [Stored, Sent { at: secs_ago(600), failed_calls: 8 }, Accepted { at: secs_ago(600) }, Listed] {
            assert_eq!(follow_job(listed, secs_ago(0), history, &NODE_WORK), expected, "{history:?}");
        }
    }
}

#[test]
fn silence_counts_from_its_first_turn() {
    let now = secs_ago(0);
    let cases = [
        ("the first turn", None, 0, false),
        ("within the limit", Some(59), 59, false),
        ("at the limit", Some(60), 60, true),
        ("a clock that was set back", Some(-3600), 0, false),
    ];
    for (name, stored_age, expected_age, is_too_long) in cases {
        let mut stored = stored_age.map(secs_ago);
        let since = record_silence(&mut stored, now);
        assert_eq!(stored, Some(secs_ago(expected_age)), "{name}");
        assert_eq!(is_silence_too_long(since, now, &JobLimits::RECOVERY), is_too_long, "{name}");
    }
}
