//! Tests that the commands read times and durations alike, and that a running service records the days that it observes.

use std::time::Duration;

use pitlane::model::time::{Time, age_at};
use pitlane::sim::SimCluster;

use crate::end_to_end::site::{MANUAL_POLICY, QUICK_CONFIG, TestSite, free_port};
use crate::frontends::run_pitlane;

#[test]
#[ignore = "needs an idle machine: tests/run timed"]
fn a_misleading_time_is_refused_before_anything_is_sent() {
    let dir = tempfile::tempdir().expect("a directory");
    for (words, time, expected) in [
        ("drain pve1 --at", "2027-01-12 22:00-23:00", "For a window write --at \"2027-01-12 22:00\" --for 1h"),
        ("drain pve1 --at", "2027-01-12 02:00-04:00", "--for 2h"),
        ("drain pve1 --at", "2027-05-12 22:00+01:00[Europe/Berlin]", "offset and zone disagree"),
        ("vendor pve1 --by", "2026-12-28 08:00-17:00", "looks like a window"),
        ("vendor pve1 --opened", "2h", "write \"2h ago\""),
    ] {
        let args: Vec<&str> = words.split(' ').chain([time]).collect();
        let (code, _, error) = run_pitlane(dir.path(), &args);
        assert!(code == 2 && error.contains(expected), "{args:?}: {code} {error}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs an idle machine: tests/run timed"]
async fn every_command_takes_the_same_times_and_a_new_page_has_one_observed_day() {
    let world = SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve1").build();
    let mut site = TestSite::new(world, 1.0).await;
    let public = format!("127.0.0.1:{}", free_port());
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(&format!(
        "mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}
public: {{provider: A, url: 'http://{public}', listen: '{public}', mail: help@example.org, zone: Asia/Kathmandu}}\n"
    ));
    site.start_service().await;
    let observed = async || site.api_get("/api/v1/news").await.map(|news| news["site"]["observed"]["days"].to_string());
    let has_a_day = |days: &Option<String>| days.as_ref().is_some_and(|days| days.contains("no-failure"));
    site.wait_until("today is observed", Duration::from_secs(60), observed, has_a_day).await;

    let start = format!("{} 9:00 UTC", (Time::now() + Duration::from_secs(3 * 24 * 3600)).strftime("%F"));
    let planned =
        site.run_cli("alice", &["drain", "pve1", "--at", &start, "--for", "1h 30m", "--timeout", "90min"]).await;
    assert!(planned.code == 0 && format!("{planned:?}").contains("14:45 +0545"), "{planned:?}");
    assert!(format!("{planned:?}").contains("16:15 +0545"), "the end is missing: {planned:?}");
    let past = site.run_cli("alice", &["drain", "pve1", "--at", "2020-01-01 22:00", "-n"]).await;
    assert!(past.code == 3 && format!("{past:?}").contains("has passed"), "{past:?}");
    for args in [
        &[
            "vendor",
            "pve1",
            "--number",
            "SR-1",
            "--opened",
            "90min ago",
            "--by",
            "4h",
            "--ask",
            "the manager",
            "--at",
            "tomorrow 16:00",
        ][..],
        &["post", "--say", "known", "--next", "+30m", "--eta", &start],
        &["report", "--since", "2 weeks"],
    ] {
        let output = site.run_cli("alice", args).await;
        assert_eq!(output.code, 0, "{args:?}: {output:?}");
    }
    let news = site.api_get("/api/v1/news").await.expect("the status page");
    let time = |key: &str| news["site"]["posts"][0][key].as_str().expect(key).parse::<Time>().expect(key);
    assert_eq!(age_at(time("next"), time("at")).as_secs().div_ceil(60), 30);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_date_needs_a_duration_if_the_soak_fills_the_time_limit() {
    let mut site = TestSite::new(SimCluster::builder(3).starting_at(Time::now()).build(), 1.0).await;
    site.write_file("policies/manual.yaml", &MANUAL_POLICY.replace("soak: 3s", "soak: 4h"));
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\n"));
    site.start_service().await;
    let refused = site.run_cli("alice", &["drain", "pve1", "--at", "+3d"]).await;
    assert!(refused.code == 3 && format!("{refused:?}").contains("--for"), "{refused:?}");
    let planned = site.run_cli("alice", &["drain", "pve1", "--at", "+3d", "--for", "5h"]).await;
    assert_eq!(planned.code, 0, "{planned:?}");
}
