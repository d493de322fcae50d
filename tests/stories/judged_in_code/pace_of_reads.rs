//! How often Ceph, the root helper and the backup storages are asked, and what happens when they are slow.

use std::time::Duration;

use pitlane::model::case::Phase;
use pitlane::model::ids::{GuestId, NodeName, OsdId};
use pitlane::model::observed::CephView;
use pitlane::model::recovery::LastBackup;
use pitlane::model::seen::Seen;
use pitlane::model::turn_snapshot::TurnSnapshot;
use pitlane::model::wait::{RepairWait, Wait};
use pitlane::ports::CephPort as _;
use tokio::time::sleep;

use super::pace::{assert_all_clear, assess_nodes, setup_with_guests};
use super::pace_cluster::{DRAINED_NODE, Measurement, TimedCluster};
use super::pace_ports::{CallBehaviour, QUESTION_IN_VIEW};

const TEN_MINUTES: Duration = Duration::from_secs(600);
const CATALOG_AND_DEFAULT_TOKEN: &str =
    "recovery\nlacks VM.Backup\nlacks Datastore.AllocateSpace\nhelper-lists-backups\n";

fn six_vms_with_ceph() -> String {
    let vms = (101..=106).map(|id| format!("vm {id} on {DRAINED_NODE} gib 8 cpus 1\n"));
    format!("nodes 4 gib 4096\nceph 2\n{}", vms.collect::<String>())
}

fn is_safe_to_power_off(snapshot: &TurnSnapshot) -> bool {
    snapshot.display.safe_to_power_off.values().any(Result::is_ok)
}

fn is_stop_refused(snapshot: &TurnSnapshot) -> bool {
    snapshot.observed.ok_to_stop.values().any(|seen| seen.last_value().is_some_and(|answer| !answer.ok))
}

async fn drain_until_safe_to_power_off(cluster: &TimedCluster) -> Measurement {
    cluster.request_drain().await;
    cluster.wait_for_turn(is_safe_to_power_off).await
}

#[tokio::test(start_paused = true)]
async fn a_drain_starts_few_ceph_clients_and_its_first_migration_waits_for_none_of_the_changes() {
    for (manager, clients_max) in [("pve1", 6), (DRAINED_NODE, 9)] {
        let cluster = TimedCluster::new(&six_vms_with_ceph(), CallBehaviour::Normal);
        cluster.simulation.lock_cluster().ceph.as_mut().expect("Ceph").active_mgr = Some(manager.into());
        let drain = cluster.run_with_loop(Box::pin(drain_until_safe_to_power_off(&cluster))).await;

        let clients = drain.count_calls_beginning_with("ceph");
        let first_after = drain.first_migration_after.expect("a migration");
        println!(
            "manager on {manager}: {clients} clients in {:.1?}, first migration after {first_after:.1?}",
            drain.took
        );
        assert_eq!(drain.count_calls_beginning_with("ceph mgr fail"), usize::from(manager == DRAINED_NODE));
        assert!(clients <= clients_max, "{:?}", Vec::from_iter(drain.calls.iter().filter(|it| it.starts_with("ceph"))));
        assert!(first_after < Duration::from_secs(4));
        assert_eq!(drain.count_calls("helper show"), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn a_new_case_is_shown_while_its_first_turn_still_waits_for_ceph() {
    let cluster = TimedCluster::new(&six_vms_with_ceph(), CallBehaviour::Hangs("ceph osd set-group"));
    let work = async {
        cluster.request_drain().await;
        let (_, first_seconds) = cluster.count_turns_within(Duration::from_secs(10)).await;
        (first_seconds, cluster.last_turn())
    };
    let (first_seconds, shown) = cluster.run_with_loop(Box::pin(work)).await;

    assert!(first_seconds.first_migration_after.is_some());
    assert_eq!(shown.state.cases.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn no_step_of_the_drain_is_decided_after_its_cancel_is_stored() {
    for half_seconds in 0..30 {
        let cluster = TimedCluster::new(&six_vms_with_ceph(), CallBehaviour::SlowerBy(4));
        let is_cancelled = |snapshot: &TurnSnapshot| matches!(snapshot.state.cases[0].phase, Phase::GivingBack { .. });
        let work = async {
            cluster.request_drain().await;
            cluster.wait_for_turn(|snapshot| !snapshot.state.cases.is_empty()).await;
            cluster.count_turns_within(Duration::from_millis(500) * half_seconds).await;
            let at_cancel = cluster.cancel_case().await;
            cluster.wait_for_turn(is_cancelled).await;
            (at_cancel, cluster.last_turn())
        };
        let (at_cancel, turn) = cluster.run_with_loop(Box::pin(work)).await;

        let mut later =
            turn.state.ledger.keys().filter(|step| !at_cancel.ledger.contains_key(step)).map(ToString::to_string);
        assert_eq!(later.find(|step| !step.contains("home") && !step.ends_with("off")), None, "{half_seconds}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_early_cancel_does_not_wait_for_a_noout_whose_call_has_ended() {
    let cluster = TimedCluster::new("nodes 4 gib 64\nceph 2", CallBehaviour::Normal);
    let work = async {
        cluster.request_drain().await;
        cluster.count_turns_within(Duration::from_secs(3)).await;
        cluster.cancel_case().await;
        cluster.wait_for_turn(|snapshot| snapshot.state.next_case > 1 && snapshot.state.cases.is_empty()).await
    };
    let cancel = cluster.run_with_loop(Box::pin(work)).await;

    assert_eq!(cancel.count_calls_beginning_with("ceph osd unset-group"), 1);
    assert!(cancel.took < Duration::from_secs(50), "{:?}", cancel.took);
}

#[tokio::test(start_paused = true)]
async fn a_long_drain_reads_ceph_once_a_minute() {
    let cluster = TimedCluster::new(&(setup_with_guests(48) + "ceph 2"), CallBehaviour::Normal);
    let drain = cluster.run_with_loop(Box::pin(drain_until_safe_to_power_off(&cluster))).await;

    // The others are for the verdict, for noout and for the hand-over.
    let views_between = drain.count_calls("ceph view") - 3;
    let minutes = drain.took.as_secs() as usize / 60;
    assert!(
        minutes >= 4 && (minutes - 1..=minutes + 1).contains(&views_between),
        "{views_between} in {:?}",
        drain.took
    );
}

#[tokio::test(start_paused = true)]
async fn after_the_hand_over_only_what_a_decision_needs_is_asked() {
    let cluster = TimedCluster::new(&(six_vms_with_ceph() + "soak 1h"), CallBehaviour::Normal);
    let node = NodeName::from(DRAINED_NODE);
    let is_soaking = |snapshot: &TurnSnapshot| {
        matches!(snapshot.state.cases[0].wait, Some(Wait::Repair(RepairWait::Soaking { .. })))
    };
    let work = async {
        drain_until_safe_to_power_off(&cluster).await;
        let switched_on = cluster.count_turns_within(TEN_MINUTES).await;

        cluster.simulation.lock_cluster().technician_opens_node(&node);
        sleep(Duration::from_secs(60)).await;
        let switched_off = cluster.count_turns_within(TEN_MINUTES).await;

        cluster.simulation.lock_cluster().technician_closes_node(&node);
        cluster.report_done().await;
        cluster.wait_for_turn(is_soaking).await;
        (switched_on, switched_off, cluster.count_turns_within(TEN_MINUTES).await.1)
    };
    let ((turns, switched_on), (_, switched_off), soak) = cluster.run_with_loop(Box::pin(work)).await;

    assert!(switched_on.count_calls("ceph view") + 1 >= turns, "every turn reads Ceph");
    assert!(switched_on.count_calls(QUESTION_IN_VIEW) + 1 >= turns);
    assert_eq!(switched_off.count_calls(QUESTION_IN_VIEW), 0);
    assert!((8..=10).contains(&soak.count_calls_beginning_with("ceph")), "{}", soak.count_calls_beginning_with("ceph"));
    for stage in [switched_on, switched_off, soak] {
        assert!(stage.count_calls("helper show") <= 2);
        assert_eq!(stage.count_calls_beginning_with("ceph osd ok-to-stop"), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn safe_to_power_off_ends_with_the_next_turn_when_an_osd_of_another_node_fails() {
    let cluster = TimedCluster::new(&six_vms_with_ceph(), CallBehaviour::Normal);
    let work = async {
        drain_until_safe_to_power_off(&cluster).await;
        sleep(Duration::from_secs(25)).await;

        cluster.simulation.lock_cluster().set_osd_failed(OsdId(0), true);
        let is_up = |view: Seen<CephView>| view.last_value().expect("Ceph answers").osds[&OsdId(0)].up;
        while is_up(cluster.simulation.observe_ceph(&[].into()).await) {
            sleep(Duration::from_millis(100)).await;
        }
        cluster.wait_for_turn(|snapshot| !is_safe_to_power_off(snapshot)).await
    };
    let withdrawal = cluster.run_with_loop(Box::pin(work)).await;

    assert!(withdrawal.took <= cluster.rules.limits.turn_busy.0 + Duration::from_secs(3), "{:?}", withdrawal.took);
}

#[tokio::test(start_paused = true)]
async fn a_slow_ceph_client_still_gets_a_yes_and_a_hand_over() {
    for seconds in [5, 7] {
        let behaviour = CallBehaviour::CephClientTakes(Duration::from_secs(seconds));
        let (verdicts, _) = assess_nodes(&six_vms_with_ceph(), behaviour, &[DRAINED_NODE.into()]).await;
        assert_all_clear(&verdicts);

        let cluster = TimedCluster::new(&six_vms_with_ceph(), behaviour);
        let drain = cluster.run_with_loop(Box::pin(drain_until_safe_to_power_off(&cluster))).await;
        assert_eq!(drain.migrations.len(), 6);
    }
}

#[tokio::test(start_paused = true)]
async fn a_late_source_is_read_once_more_and_a_silent_one_is_a_no_in_its_own_name() {
    let nodes = [DRAINED_NODE.into()];
    for (call, named) in [("ceph view", "Ceph"), ("ceph osd ok-to-stop", "ok-to-stop"), ("helper show", "helper")] {
        let setup = six_vms_with_ceph() + "vm 107 on pve2 ha";
        let (verdicts, _) = assess_nodes(&setup, CallBehaviour::HangsOnce(call), &nodes).await;
        assert_all_clear(&verdicts);

        let (verdicts, check) = assess_nodes(&setup, CallBehaviour::Hangs(call), &nodes).await;
        let reasons: Vec<String> = verdicts[0].verdict.blocking_reasons().iter().map(Wait::to_string).collect();
        assert!(
            !reasons.is_empty() && reasons.iter().all(|it| it.contains(named) && !it.contains("manager")),
            "{reasons:?}"
        );
        assert_eq!(check.count_calls_beginning_with(call), 2);
    }
}

/// Returns how many lists the verdict of the running service has asked for.
async fn count_lists_of_verdict(setup: &str, change: impl FnOnce(&TimedCluster)) -> usize {
    let cluster =
        TimedCluster::new(&format!("{}{CATALOG_AND_DEFAULT_TOKEN}{setup}", six_vms_with_ceph()), CallBehaviour::Normal);
    let work = async {
        change(&cluster);
        sleep(Duration::from_secs(30)).await;
        cluster.assess_nodes(&[DRAINED_NODE.into()]).await
    };
    let (verdicts, check) = cluster.run_with_loop(Box::pin(work)).await;

    assert_all_clear(&verdicts);
    let cards = &verdicts[0].verdict.cards;
    assert!(cards.len() == 6 && cards.iter().all(|card| matches!(card.backup, LastBackup::Good { .. })), "{cards:?}");
    check.count_calls("helper backups")
}

#[tokio::test(start_paused = true)]
async fn a_verdict_takes_the_services_lists_of_backups_unless_they_are_outdated_or_decide() {
    let with_local_storage = "store local kind dir own";
    assert_eq!(count_lists_of_verdict(with_local_storage, |_| ()).await, 0);

    let start_backup = |cluster: &TimedCluster| cluster.simulation.lock_cluster().human_starts_backup(GuestId(101), 1);
    assert_eq!(count_lists_of_verdict("", start_backup).await, 1);
    assert_eq!(count_lists_of_verdict("require-backup", |_| ()).await, 1);
}

/// Ceph approves `ok-to-stop` also without quorum, and the question does not wait for the view that shows it.
#[tokio::test(start_paused = true)]
async fn an_answer_of_ok_to_stop_is_dropped_if_the_view_beside_it_fails() {
    let cluster = TimedCluster::new(&six_vms_with_ceph(), CallBehaviour::Normal);
    let work = async {
        drain_until_safe_to_power_off(&cluster).await;
        // After a no, the question has a client of its own.
        cluster.simulation.lock_cluster().set_osd_failed(OsdId(0), true);
        cluster.wait_for_turn(is_stop_refused).await;
        cluster.simulation.lock_cluster().set_osd_failed(OsdId(0), false);
        cluster.change_behaviour(CallBehaviour::Hangs("ceph view"));

        let turns = cluster.wait_for_turn(|snapshot| snapshot.observed.ceph.last_value().is_none()).await;
        (turns, cluster.last_turn())
    };
    let (turns, snapshot) = cluster.run_with_loop(Box::pin(work)).await;

    assert!(turns.count_calls_beginning_with("ceph osd ok-to-stop") >= 1);
    assert!(snapshot.observed.ok_to_stop.is_empty() && !is_safe_to_power_off(&snapshot));
}
