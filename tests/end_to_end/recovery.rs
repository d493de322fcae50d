//! Tests recovery with the real program and the simulated Proxmox API, from a red card to failback. pitlane is killed
//! after saving the guests' recovery info, and the node dies while it is down. The operator uses the command line and a
//! real browser.

use std::path::Path;

use pitlane::model::ids::GuestId;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use pitlane::sim::world::GIB;
use pitlane_sim::world::guest_programs::park_guest;
use tokio::process::Command;

use crate::end_to_end::site::{EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_plan_of_a_node_that_died_while_pitlane_was_down() {
    let mut site = TestSite::new(test_cluster(), 1.0).await;
    let recovery = "recovery: {rates: [{from: pbs, rate: 100MiB}]}\n\
        jobs: {confirm_power_off: true, machines: {pve2: {serial: 5N81-4D2W}}}\n";
    site.write_config(&format!("mode: act\nceph: {{setup: none}}\n{QUICK_CONFIG}{recovery}"));
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.start_service().await;
    wait_for_output(&site, "recovery", "guest 103: it has no backup").await;
    wait_for_output(&site, "status", "1 guest has no good backup: pitlane recovery").await;
    wait_for_output(&site, "recovery plan pve2", "60.0 GiB of disks at 100 MiB/s as declared").await;
    wait_for_output(&site, "recovery trial 102", "pitlane recovery tried 102 --from pbs --to local-lvm").await;
    run_browser_step("before", &site).await;

    site.kill_service().await;
    site.world.lock().expect("unhurt").node_dies(&"pve2".into());
    site.start_service().await;
    wait_for_output(&site, "recovery pve2", "pve2 is offline: 3 guests down").await;
    let wrong = site.run_cli("alice", &["recovery", "off", "pve2", "--serial", "5N81-4D3W"]).await;
    assert!(wrong.code == 3 && wrong.err.contains("wrong server"), "{}", wrong.err);
    wait_for_output(&site, "recovery begin pve2", "case 1").await;
    wait_for_output(&site, "vendor pve2 --number SR-4711 --promised board --by +4h", "case 1").await;
    run_browser_step("on-the-day", &site).await;
    wait_for_output(&site, "recovery pve2", "[ready] 102 (<b>db</b>): restore from pbs to local-lvm").await;
    wait_for_output(&site, "recovery pve2", "at 512 MiB/s as measured").await;
    let early = site.run_cli("alice", &["recovery", "done", "101"]).await;
    assert!(early.code == 3 && early.err.contains("to park its file"), "{}", early.err);
    for guest in [101, 102] {
        park_guest(&mut site.world.lock().expect("unhurt"), GuestId(guest));
        wait_for_output(&site, &format!("recovery done {guest}"), "Accepted").await;
    }
    wait_for_output(&site, "report 1", "SR-4711").await;
    run_browser_step("after", &site).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_backup_is_chosen_before_the_outage_is_reported() {
    let mut site = TestSite::new(test_cluster(), 1.0).await;
    site.write_config(&format!("mode: act\nceph: {{setup: none}}\n{QUICK_CONFIG}"));
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.start_service().await;
    wait_for_output(&site, "recovery", "guest 103: it has no backup").await;
    let backups = site.world.lock().expect("unhurt").all_backups_on("pbs", &"pve1".into());
    let own = backups.iter().filter(|backup| backup.guest == GuestId(102));
    let volume = &own.max_by_key(|backup| backup.at).expect("a nightly backup").volume;

    site.world.lock().expect("unhurt").node_dies(&"pve2".into());
    wait_for_output(&site, "recovery choose 102", volume).await;
    let answer = site.run_cli("alice", &["recovery", "choose", "102", volume]).await;
    assert!(answer.out.contains("Go on with: pitlane recovery pve2"), "{}{}", answer.out, answer.err);
    let overview = site.run_cli("alice", &["--json", "recovery"]).await;
    let overview: serde_json::Value = serde_json::from_str(&overview.out).expect("JSON");
    assert_eq!(overview["outages"], serde_json::json!({}), "the choice was possible only after the report");
}

fn test_cluster() -> SimCluster {
    let mut builder = SimCluster::builder(3).starting_at(Time::now());
    for (id, name, gib) in [(101, "shop", None), (102, "<b>db</b>", Some(60)), (103, "files", Some(80))] {
        builder = builder.with_guest(id, "pve2", |guest| {
            guest.name = name.to_owned();
            guest.local_disks.extend(gib.map(|gib| (format!("local-lvm:vm-{id}-disk-0"), gib * GIB)));
        });
    }
    builder.with_change(|world| drop(world.backups.custom_backups.insert(GuestId(103), Vec::new()))).build()
}

pub(crate) async fn wait_for_output(site: &TestSite, command: &str, expected: &str) -> String {
    let words: Vec<_> = command.split(' ').collect();
    let until = tokio::time::Instant::now() + EVENT_TIMEOUT;
    loop {
        let output = site.run_cli("alice", &words).await;
        if output.code == 0 && output.out.contains(expected) {
            return output.out;
        }
        assert!(
            tokio::time::Instant::now() < until,
            "{command}: no {expected:?} in {}{}{}",
            output.out,
            output.err,
            site.log_tail()
        );
        tokio::time::sleep(EVENT_TIMEOUT / 100).await;
    }
}

async fn run_browser_step(step: &str, site: &TestSite) {
    let top = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut python = Command::new(top.join("target/labs/python/bin/python"));
    let done = python
        .arg("-B")
        .arg(top.join("tests/pages/recovery.py"))
        .args([step, &site.url])
        .output()
        .await
        .expect("tests/run real installs it");
    assert!(done.status.success(), "{step}: {}", String::from_utf8_lossy(&done.stderr));
}
