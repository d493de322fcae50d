//! Stops and starts the simulated cluster with the real program.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane::sim::world::SimActor;
use pitlane::sim::world::stop_rules::SimStopOrder;

use crate::end_to_end::site::{CliOutput, EVENT_TIMEOUT, TestSite};
use crate::end_to_end::ups::{are_all_nodes_off, site_that_expects_stop, switch_all_nodes_on};

const START_BY_HAND: &str = "pvesh create /nodes/pve1/startall --force 1 --vms 101,102,103,104";

async fn run(site: &TestSite, words: &str, expected_code: i32) -> CliOutput {
    let output = site.run_cli("alice", &words.split(' ').collect::<Vec<_>>()).await;
    assert_eq!(output.code, expected_code, "pitlane {words}: {output:?}");
    output
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_stop_needs_consent_and_is_taken_back_without_the_service() {
    let site = site_that_expects_stop(SimStopOrder::default()).await;
    assert!(run(&site, "cluster stop --dry-run", 0).await.out.contains("6 running guests on 3 nodes"));
    assert!(run(&site, "cluster stop", 3).await.err.contains("add --yes"));
    assert!(site.displaced_guests().is_empty());
    let doctor = site.run_cli("alice", &["doctor"]).await;
    assert!(doctor.out.contains("unattended stop of the cluster would work today"), "{doctor:?}");

    let stop = run(&site, "cluster stop --yes", 0).await;
    assert!(stop.out.contains(START_BY_HAND) && stop.out.contains("safe to power off"), "{stop:?}");
    assert_eq!(site.displaced_guests().len(), 6);
    assert!(run(&site, "owed --offline", 0).await.out.contains(START_BY_HAND));
    assert!(run(&site, "cancel pve1", 3).await.err.contains("cluster start"));
    for command in ["check pve1", "drain pve1 --yes"] {
        let CliOutput { out, err, .. } = run(&site, command, 3).await;
        assert!((out + &err).contains("cluster start"), "{command}: {err}");
    }

    site.world.lock().expect("unhurt").report_start_order(&BTreeSet::new());
    run(&site, "cluster start", 0).await;
    assert!(site.displaced_guests().is_empty(), "{:?}", site.displaced_guests());
    assert!(run(&site, "owed --offline", 0).await.out.contains("no changes to undo"));
    assert_eq!(site.api.safety_violation(), None);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_service_that_starts_while_all_nodes_are_off_is_healthy_and_starts_the_cluster() {
    let mut site = site_that_expects_stop(SimStopOrder { powers_off: true, ..SimStopOrder::default() }).await;
    site.start_service().await;
    let stop = run(&site, "cluster stop --power-off --yes", 0).await.out;
    let (before_power_off, _) = stop.split_once("Switching the nodes off").expect("each phase is printed");
    assert!(before_power_off.contains(START_BY_HAND) && are_all_nodes_off(&site), "{stop}");

    site.kill_service().await;
    site.start_service().await;
    let status = run(&site, "status", 0).await.out;
    assert!(status.contains("The cluster is stopped") && status.contains("pitlane cluster start"), "{status}");
    assert!(!status.contains("BLIND") && !status.contains("OFFLINE"), "{status}");
    assert!(run(&site, "doctor", 1).await.out.contains("a stop of the whole cluster is in force"));
    let metrics = site.api_get("/metrics").await.expect("an answer").to_string();
    for line in ["pitlane_cluster_stopped 1", "pitlane_blind 0"] {
        assert!(metrics.contains(&format!("\\n{line}\\n")), "{metrics}");
    }

    switch_all_nodes_on(&site);
    run(&site, "cluster start", 0).await;
    assert!(site.displaced_guests().is_empty(), "{:?}", site.displaced_guests());
    assert_eq!(site.api.safety_violation(), None);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn poweroff_reaches_all_members_despite_a_broken_configuration_and_the_kill_file() {
    let site = site_that_expects_stop(SimStopOrder { has_deadline: true, ..SimStopOrder::default() }).await;
    site.write_file("stop", "");
    let first_endpoint: Vec<String> = site.proxmox_section().lines().take(5).map(str::to_owned).collect();
    site.write_file("pitlane.yaml", &format!("kill_file: stop\nmode: [observe\n{}\n", first_endpoint.join("\n")));

    let output = run(&site, "cluster poweroff --yes", 0).await;

    assert!(output.out.contains("pve1, pve2 and pve3"), "{output:?}");
    wait_until(|| are_all_nodes_off(&site)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_stop_with_a_deadline_fails_as_soon_as_it_is_paused() {
    let site = site_with_service_and_deaf_guests().await;
    let pause = async {
        wait_until(|| has_asked_guests(&site)).await;
        run(&site, "pause --reason freeze", 0).await
    };

    let (stop, _) = tokio::join!(run(&site, "cluster stop --within 8m", 3), pause);

    assert!(stop.err.contains("pitlane is paused"), "{stop:?}");
    run(&site, "cluster poweroff --yes", 0).await;
    let effects = site.world.lock().expect("unhurt").count_effects_by(SimActor::Pitlane);
    assert_eq!(effects.get("cancel_task"), Some(&6), "{effects:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_stop_with_a_deadline_fails_early_if_the_service_hangs() {
    let site = site_with_service_and_deaf_guests().await;
    let hang = async {
        wait_until(|| has_asked_guests(&site)).await;
        // The command reads the reply to its order within a tenth of a second.
        tokio::time::sleep(Duration::from_secs(3)).await;
        std::process::Command::new("kill").args(["-STOP", &site.service_pid().to_string()]).status().expect("it runs");
    };

    let (stop, ()) = tokio::join!(run(&site, "cluster stop --within 3m", 3), hang);

    assert!(stop.err.contains("has not worked on the stop"), "{stop:?}");
}

async fn site_with_service_and_deaf_guests() -> TestSite {
    let mut site = site_that_expects_stop(SimStopOrder { has_deadline: true, ..SimStopOrder::default() }).await;
    site.world.lock().expect("unhurt").guests.values_mut().for_each(|guest| guest.ignores_shutdown = true);
    site.start_service().await;
    site
}

fn has_asked_guests(site: &TestSite) -> bool {
    site.world.lock().expect("unhurt").count_effects_by(SimActor::Pitlane).get("shutdown") >= Some(&6)
}

async fn wait_until(is_reached: impl Fn() -> bool) {
    let poll = async {
        while !is_reached() {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(EVENT_TIMEOUT, poll).await.expect("the state is reached");
}
