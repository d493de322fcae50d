//! Every answer names what really lets the work go on, whoever runs the loop.

use pitlane::model::ids::GuestId;

use super::homelab::{Equipment, Homelab, STATE_TIMEOUT};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_refusal_names_the_command_that_brings_the_other_node_back() {
    let lab = Homelab::new(Equipment::Plain).await;
    lab.lengthen_soak();
    lab.drain().await;
    let mut done = lab.start_at_terminal("done pve3");
    done.wait_for("is healthy").await;
    done.press_ctrl_c().await;
    done.wait_for_end().await;

    for command in ["drain pve2", "check pve2"] {
        let refusal = lab.run_and_agree(command).await;
        assert!(refusal.shown.ends_with("goes on only with: pitlane done pve3"), "{}", refusal.shown);
        assert!(refusal.code == 3 && !refusal.shown.contains("--when-clear"), "{}", refusal.shown);
    }

    let refusal = lab.run_and_agree("drain pve3").await;
    refusal.assert_ends(3, &["must first return it to service", "goes on only with: pitlane done pve3"]);
    assert!(!refusal.shown.contains("[y/N]"), "{}", refusal.shown);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_drain_without_the_service_leaves_the_case_waiting_for_the_work() {
    let lab = Homelab::new(Equipment::Plain).await;
    lab.poll_at_default_pace();
    lab.drain().await;

    let status = lab.run_ok("status").await.out;
    assert!(status.contains("the work on the node is not done yet"), "{status}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_second_terminal_sees_that_the_first_one_works() {
    let lab = Homelab::new(Equipment::Plain).await;
    let mut drain = lab.begin_slow_drain().await;
    for command in ["show pve3", "status"] {
        let out = lab.run_ok(command).await.out;
        assert!(out.contains("works on pve3") && !out.contains("goes on only with"), "{out}");
    }

    drain.press_ctrl_c().await;
    drain.wait_for_end().await;
    for command in ["show pve3", "status"] {
        let out = lab.run_ok(command).await.out;
        assert!(out.ends_with("goes on only with: pitlane drain pve3\n"), "{out}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_script_can_wait_for_a_soak_that_has_begun() {
    let mut lab = Homelab::new(Equipment::Plain).await;
    lab.lengthen_soak();
    lab.start_service().await;
    lab.drain().await;
    lab.run_ok("done pve3").await;
    lab.wait_for_phase("proving").await;

    let waited = lab.run("done pve3 --wait --timeout 10s").await;
    assert_eq!(waited.code, 5, "{waited:?}");
    assert!(waited.out.contains("pve3 is online") && !waited.out.contains("has arrived"), "{waited:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn the_status_begins_with_a_node_that_went_off_and_its_guests() {
    let lab = Homelab::new(Equipment::Ceph).await;
    lab.world().node_dies(&"pve3".into());
    lab.wait_until_node_is_offline().await;

    let status = lab.run("status").await.out;
    let lines: Vec<&str> = status.lines().skip(1).take(2).collect();
    assert_eq!(
        lines,
        ["pve3 is OFFLINE, so guests 301, 302 and 303 may be down.", "  If it has failed: pitlane recovery pve3"]
    );
    let overview = lab.run("recovery").await.out;
    assert!(overview.contains("pitlane recovery pve3") && !overview.contains("Run three monitors"), "{overview}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn show_follows_a_guest_that_does_not_move_through_the_power_off_and_the_boot() {
    let lab = Homelab::with_service(Equipment::Plain).await;
    let wait_for_show = async |words: &str| {
        let show = async || lab.site.run_cli("alice", &["show", "pve3"]).await.out;
        lab.site.wait_until(words, STATE_TIMEOUT, show, |out| out.contains(words)).await
    };
    lab.break_migrations();
    lab.run_ok("drain pve3 --yes").await;
    wait_for_show("instead: pitlane drain pve3 --shut-down 301").await;
    lab.run_and_agree("drain pve3 --shut-down 301").await.assert_ends(0, &["Safe to power off"]);

    lab.world().technician_opens_node(&"pve3".into());
    let off = wait_for_show("pve3 is offline.").await;
    assert!(off.contains("301 shut down") && !off.contains("Do not power"), "{off}");

    lab.world().technician_closes_node(&"pve3".into());
    let booted = wait_for_show("guest 301 started with the node").await;
    assert!(booted.contains("301 on pve3") && booted.contains("pitlane done pve3"), "{booted}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_missing_backup_is_reported_by_the_plan_and_later_by_the_service() {
    let mut lab = Homelab::new(Equipment::Plain).await;
    lab.world().backups.custom_backups.insert(GuestId(301), Vec::new());
    let drain = lab.run_and_agree("drain pve3").await;
    assert_eq!(drain.shown.matches("without any backup").count(), 1, "{}", drain.shown);
    assert!(!lab.run_ok("audit export").await.out.contains("red-card"));

    lab.start_service().await;
    let read_journal = async || lab.site.run_cli("alice", &["audit", "export"]).await.out;
    lab.site
        .wait_until("the service reports it", STATE_TIMEOUT, read_journal, |journal| journal.contains("red-card"))
        .await;
}
