//! What a command does beside a service, in place of one, and after one has stopped.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use super::homelab::{Equipment, Homelab};
use crate::end_to_end::site::EVENT_TIMEOUT;

const LOOKING_COMMANDS: [&str; 5] = ["status", "check", "check pve3", "drain pve3 -n", "show pve3"];

/// The content of each file in the state directory.
fn read_state_files(lab: &Homelab) -> BTreeMap<PathBuf, Vec<u8>> {
    let entries = fs::read_dir(lab.site.path("state")).into_iter().flatten();
    let paths = entries.map(|entry| entry.expect("an entry").path());
    paths.map(|path| (path.clone(), fs::read(path).unwrap_or_default())).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn looking_and_refused_commands_change_nothing() {
    let lab = Homelab::new(Equipment::Plain).await;
    for command in &LOOKING_COMMANDS[..4] {
        lab.run_ok(command).await;
    }
    assert!(!lab.site.path("state").exists());

    assert_eq!(lab.run("drain pve3").await.code, 5);
    let before = read_state_files(&lab);
    for command in LOOKING_COMMANDS {
        lab.run_ok(command).await;
    }
    lab.pin_guest();
    for command in ["drain pve3 --yes", "cancel pve1", "done pve1"] {
        assert_eq!(lab.run(command).await.code, 3, "{command}");
    }
    let after = read_state_files(&lab);
    assert!(after == before, "{:?} became {:?}, or a content differs", before.keys(), after.keys());
    assert_eq!(lab.count_actions(), 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn status_fails_only_if_a_service_is_in_use_and_down() {
    let mut lab = Homelab::new(Equipment::Plain).await;
    lab.run_ok("pause").await;
    lab.run_ok("status").await;
    lab.start_service().await;
    lab.run_ok("status").await;
    lab.kill_service().await;
    let status = lab.run("status").await;
    assert!(status.code == 4 && status.out.to_lowercase().contains("service does not run"), "{status:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_mistake_in_the_configuration_is_not_blamed_on_the_missing_service() {
    let lab = Homelab::new(Equipment::Plain).await;
    let path = lab.site.path("pitlane.yaml");
    let config = fs::read_to_string(&path).expect("the configuration");
    fs::write(&path, config + "\nbudgets.drains_per_day_max: 5\n").expect("writable");
    let check = lab.run("check pve3").await;
    assert!(check.code == 4 && check.err.contains("budgets.drains_per_day_max"), "{check:?}");
    assert!(!check.err.contains("needs the service"), "{check:?}");
}

/// Whoever stops the service wants the work to stop. The command began with its own loop, so it could go back to one.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_command_does_not_take_over_from_a_stopped_service() {
    let mut lab = Homelab::new(Equipment::Plain).await;
    lab.slow_down_migrations();
    let mut drain = lab.start_at_terminal("drain pve3 --yes");
    lab.wait_for_migration().await;
    lab.start_service().await;
    // Only the service can tell the command of this pause.
    lab.run_ok("pause").await;
    drain.wait_for("pitlane resume").await;
    lab.kill_service().await;
    lab.speed_up_migrations();
    lab.run_ok("resume").await;

    // A loop would see the node empty within this time of the simulation, and hand it over.
    let end = lab.world().secs_from_now(160);
    lab.wait_for_cluster("the drain could have ended", |world| world.now > end).await;
    assert_eq!(lab.read_json("show pve3").await["case"]["phase"]["phase"], "draining");
    drain.press_ctrl_c().await;
    drain.wait_for_end().await.assert_ends(130, &[]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn an_unknown_token_gives_no_rights_without_the_service() {
    let lab = Homelab::new(Equipment::Plain).await;
    lab.site.write_file("revoked", "revoked\n");
    for (user, why) in [("revoked", "not in the configuration"), ("bob", "read")] {
        let drain = lab.site.run_cli(user, &["drain", "pve3", "--yes"]).await;
        assert!(drain.code != 0 && drain.err.contains(why), "{drain:?}");
    }
    assert_eq!(lab.count_actions(), 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_suspended_command_is_named_and_hides_nothing() {
    let lab = Homelab::new(Equipment::Plain).await;
    let _drain = lab.begin_slow_drain().await;
    let claim: serde_json::Value =
        serde_json::from_slice(&fs::read(lab.site.path("state/command.lock")).expect("its claim")).expect("JSON");
    let send_signal = |name: &str| {
        let line = format!("kill -{name} {}", claim["process"]);
        assert!(std::process::Command::new("sh").args(["-c", &line]).status().expect("a shell").success());
    };
    send_signal("STOP");
    assert!(lab.run_ok("status").await.out.contains("draining"));
    for command in ["pause", "drain pve3"] {
        let refused = lab.run(command).await;
        assert!(refused.code == 4 && refused.err.contains("suspended"), "{refused:?}");
    }
    send_signal("KILL");
    lab.run_ok("pause").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_node_that_failed_in_its_drain_and_is_back_can_be_taken_back() {
    let mut lab = Homelab::with_service(Equipment::Plain).await;
    lab.let_node_die_during_drain().await;
    lab.kill_service().await;
    lab.world().node_boots(&"pve3".into());
    lab.site.wait_until("pve3 is back", EVENT_TIMEOUT, async || lab.is_node_offline().await, |is_off| !is_off).await;
    lab.run_ok("cancel pve3 --hands-off").await;
    assert_eq!(lab.read_json("show 1").await["case"]["phase"]["phase"], "closed");
    assert!(lab.site.displaced_guests().is_empty(), "{:?}", lab.site.displaced_guests());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn no_command_goes_on_with_the_drain_of_a_rolling_update() {
    let mut lab = Homelab::with_service(Equipment::Full).await;
    lab.slow_down_migrations();
    lab.run_ok("update start update.yaml --yes").await;
    lab.wait_for_migration().await;
    // A call of the helper outlives the service, and would count as the command's action.
    lab.wait_for_cluster("noout is set", |world| world.ceph.iter().any(|ceph| !ceph.host_noout.is_empty())).await;
    lab.kill_service().await;
    lab.speed_up_migrations();
    lab.wait_for_cluster("the migrations have ended", |world| !world.has_running_task()).await;

    let actions = lab.count_actions();
    let drain = lab.run("drain pve3 --yes").await;
    assert!(drain.code == 3 && drain.err.contains("does not go on. To start the service"), "{drain:?}");
    assert_eq!(lab.count_actions(), actions);
    lab.run_ok("cancel pve3 --yes").await;
    lab.assert_nothing_is_left().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn the_configuration_of_another_cluster_cannot_use_the_state_or_the_service() {
    let mut lab = Homelab::new(Equipment::Plain).await;
    lab.run_ok("pause").await;
    let own = fs::read_to_string(lab.site.path("pitlane.yaml")).expect("the configuration");
    lab.site.write_file("copy.yaml", &own);
    lab.site.write_file("other.yaml", &own.replace("://127.0.0.1", "://localhost"));
    for has_service in [false, true] {
        if has_service {
            lab.start_service().await;
        }
        for words in ["drain pve3 --yes", "update resume may", "recovery power-off pve3"] {
            let ran = lab.run(&format!("--config other.yaml {words}")).await;
            assert!(ran.code == 2 && ran.err.contains("the state of another cluster"), "{ran:?}");
        }
        lab.run_ok("--config copy.yaml status").await;
    }
    lab.assert_no_case_is_open().await;
}
