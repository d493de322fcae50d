//! Tests how the Proxmox port writes, with recorded responses: which calls are made, and what a lost response means.

use std::sync::Arc;

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::GuestKind;
use pitlane::model::plan::MoveMethod;
use pitlane::model::seen::PortError;
use pitlane::ports::{MigrationRequest, PvePort};
use serde_json::{Value, json};

use crate::contracts::pve_scripted::{
    ScriptedCluster, ScriptedReply, healthy_cluster, recorded_reply, scripted_adapter,
};

fn live_migration() -> MigrationRequest {
    MigrationRequest {
        guest: GuestId(103),
        kind: GuestKind::Qemu,
        from: NodeName::from("pve1"),
        to: NodeName::from("pve2"),
        how: MoveMethod::Live,
        avoid: NodeName::from("pve1"),
    }
}

const MIGRATE_CALL: &str = "POST /nodes/pve1/qemu/103/migrate";
const CONFIG_CALL: &str = "GET /nodes/pve1/qemu/103/config";
const TASK_UPID: &str = "UPID:pve1:0000012B:00043B30:6B022382:qmigrate:103:pitlane@pve!ctl:";

async fn migrate_scripted(
    script: ScriptedCluster,
    order: &MigrationRequest,
) -> (Arc<ScriptedCluster>, Result<String, PortError>) {
    let script = Arc::new(script);
    let result = scripted_adapter(&script).migrate(order).await.map(|upid| upid.0);
    (script, result)
}

#[tokio::test(start_paused = true)]
async fn a_migration_is_ordered_once_and_not_through_the_node_it_leaves() {
    let (script, result) = migrate_scripted(
        healthy_cluster().with_reply(MIGRATE_CALL, ScriptedReply::Data(json!(TASK_UPID))),
        &live_migration(),
    )
    .await;
    assert_eq!(result, Ok(TASK_UPID.to_owned()));
    let posts: Vec<String> = script.logged_requests().into_iter().filter(|line| line.contains("POST")).collect();
    assert_eq!(posts, [format!("pve2: {MIGRATE_CALL} target=pve2&online=1")]);
}

/// The switches are those of the datacenter, the VM and its card. `None` is a call that fails.
fn cluster_with_firewall(switches: [Option<Value>; 3]) -> ScriptedCluster {
    let calls = ["GET /cluster/firewall/options", "GET /nodes/pve1/qemu/103/firewall/options", CONFIG_CALL];
    let mut script = healthy_cluster().with_reply(MIGRATE_CALL, ScriptedReply::Data(json!(TASK_UPID)));
    for (call, switch) in calls.into_iter().zip(switches) {
        script = script.with_reply(call, switch.map_or(ScriptedReply::Error(403, "denied"), ScriptedReply::Data));
    }
    script
}

#[tokio::test(start_paused = true)]
async fn connection_tracking_moves_unless_a_firewall_is_known_to_be_off() {
    let enable = |value: Value| Some(json!({"enable": value}));
    let on = || enable(json!(1));
    let card =
        |option: &str| Some(json!({"net0": "virtio,bridge=vmbr1", "net1": format!("virtio,bridge=vmbr0{option}")}));

    for (switches, is_moved) in [
        ([on(), on(), card(",firewall=1")], true),
        ([enable(json!("1767600000")), on(), card(",firewall=yes")], true),
        ([None, None, None], true),
        ([on(), None, card(",firewall=1")], true),
        ([enable(json!("garbled")), on(), card(",firewall=1")], true),
        ([Some(json!({"digest": "da39"})), on(), card(",firewall=1")], false),
        ([enable(json!(0)), None, None], false),
        ([None, enable(json!("0")), card(",firewall=1")], false),
        ([on(), on(), card(",firewall=0")], false),
        ([on(), on(), card("")], false),
    ] {
        let (script, result) = migrate_scripted(cluster_with_firewall(switches.clone()), &live_migration()).await;

        assert_eq!(result, Ok(TASK_UPID.to_owned()));
        let is_asked = script.logged_requests().iter().any(|line| line.ends_with("&with-conntrack-state=1"));
        assert_eq!(is_asked, is_moved, "{switches:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_older_target_is_not_asked_for_what_it_does_not_know() {
    let old = ScriptedReply::Data(json!({"version": "8.4.14", "release": "8.4"}));
    let script = cluster_with_firewall([None, None, None]).with_reply("GET /nodes/pve2/version", old);
    let (script, _) = migrate_scripted(script, &live_migration()).await;
    assert!(script.logged_requests().iter().all(|line| !line.contains("conntrack")), "{:?}", script.logged_requests());
}

/// After a proxy error, a broken connection or a timeout, the adapter searches for the task and does not repeat the
/// request.
#[tokio::test(start_paused = true)]
async fn a_migration_whose_response_was_lost_is_found_by_its_task() {
    let row = json!([{"upid": TASK_UPID, "node": "pve1", "type": "qmigrate", "id": "103", "status": "RUNNING"}]);
    for lost in [
        ScriptedReply::Error(596, "Connection timed out"),
        ScriptedReply::Error(595, "No route to host"),
        ScriptedReply::Closed,
        ScriptedReply::Silent,
    ] {
        let script = healthy_cluster()
            .with_reply(MIGRATE_CALL, lost)
            .with_reply("GET /nodes/pve1/tasks", ScriptedReply::Data(row.clone()));
        let (script, result) = migrate_scripted(script, &live_migration()).await;
        assert_eq!((result, script.count_requests("POST")), (Ok(TASK_UPID.to_owned()), 1));
    }
}

#[tokio::test(start_paused = true)]
async fn a_migration_without_response_or_task_is_unknown_and_not_repeated() {
    let old = "UPID:pve1:0000012B:00043B30:6B020000:qmigrate:103:pitlane@pve!ctl:";
    let foreign = "UPID:pve1:0000012B:00043B30:6B022382:qmigrate:103:root@pam:";
    for trace in [json!([]), json!([{"upid": old}]), json!([{"upid": foreign}])] {
        let script = healthy_cluster()
            .with_reply(MIGRATE_CALL, ScriptedReply::Error(596, "x"))
            .with_reply("GET /nodes/pve1/tasks", ScriptedReply::Data(trace));
        let (script, result) = migrate_scripted(script, &live_migration()).await;
        assert!(matches!(result, Err(PortError::TooSlow(_))), "{result:?}");
        assert_eq!(script.count_requests("POST"), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn a_write_goes_to_the_next_member_only_if_it_was_certainly_not_sent() {
    let script = healthy_cluster().with_reply(MIGRATE_CALL, ScriptedReply::Data(json!(TASK_UPID))).with_member_reply(
        "pve2",
        MIGRATE_CALL,
        ScriptedReply::NoConnection,
    );
    let (script, result) = migrate_scripted(script, &live_migration()).await;
    assert_eq!((result, script.count_requests("POST")), (Ok(TASK_UPID.to_owned()), 2));
    let (script, result) =
        migrate_scripted(healthy_cluster().with_reply("POST *", ScriptedReply::NoConnection), &live_migration()).await;
    assert!(matches!(result, Err(PortError::Unreachable(_))), "{result:?}");
    assert_eq!(script.count_requests("POST"), 2, "pve2 and pve3, never pve1");
}

#[tokio::test(start_paused = true)]
async fn failed_preconditions_prevent_the_migration_request() {
    let blocked = json!({"running": 1, "not_allowed_nodes": {"pve2": {"unavailable_storages": ["fast"]}, "pve3": {}}});
    let cases = [
        (ScriptedReply::Data(blocked), "fast"),
        (ScriptedReply::Data(json!({"not_allowed_nodes": {"pve2": {"new-obstacle": ["x"]}}})), "new-obstacle"),
        (ScriptedReply::Error(500, "VM is locked (backup)"), "locked (backup)"),
        (ScriptedReply::Error(500, "cluster not ready - no quorum?"), "no quorum"),
    ];
    for (reply, text) in cases {
        let (script, result) = migrate_scripted(
            healthy_cluster().with_reply("GET /nodes/pve1/qemu/103/migrate", reply),
            &live_migration(),
        )
        .await;
        assert!(matches!(&result, Err(PortError::Refused(why)) if why.contains(text)), "{result:?}");
        assert_eq!(script.count_requests("POST"), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_timeout_of_the_preconditions_is_not_an_unknown_outcome() {
    let (script, result) = migrate_scripted(
        healthy_cluster().with_reply("GET /nodes/pve1/qemu/103/migrate", ScriptedReply::Silent),
        &live_migration(),
    )
    .await;
    assert!(matches!(result, Err(PortError::Unreachable(_))), "{result:?}");
    assert_eq!(script.count_requests("POST"), 0);
}

#[tokio::test(start_paused = true)]
async fn a_container_moves_with_a_restart_and_never_live() {
    let mut order =
        MigrationRequest { guest: GuestId(200), kind: GuestKind::Lxc, how: MoveMethod::Restart, ..live_migration() };
    let task = "UPID:pve1:0000012B:00043B30:6B022382:vzmigrate:200:pitlane@pve!ctl:";
    let post = "POST /nodes/pve1/lxc/200/migrate";
    let (script, result) =
        migrate_scripted(healthy_cluster().with_reply(post, ScriptedReply::Data(json!(task))), &order).await;
    assert_eq!(result, Ok(task.to_owned()));
    assert!(script.logged_requests().contains(&format!("pve2: {post} target=pve2&restart=1&timeout=180")));
    order.how = MoveMethod::Live;
    let (script, result) = migrate_scripted(healthy_cluster(), &order).await;
    assert!(matches!(result, Err(PortError::Refused(_))));
    assert_eq!(script.count_requests("POST"), 0);
}

#[tokio::test(start_paused = true)]
async fn start_resumes_what_is_paused_and_leaves_alone_what_runs() {
    let cases = [
        ("get-qemu-status-current-paused", Some("resume")),
        ("get-qemu-status-current-stopped", Some("start")),
        ("get-qemu-status-current-agent", None),
    ];
    for (state, expected) in cases {
        let script = healthy_cluster().with_reply("GET /nodes/pve3/qemu/107/status/current", recorded_reply(state));
        let script = Arc::new(script.with_reply("POST *", ScriptedReply::Data(json!(TASK_UPID))));
        let guest = GuestId(107);
        let on = NodeName::from("pve3");
        let avoid = NodeName::from("pve1");
        scripted_adapter(&script).start_guest(guest, GuestKind::Qemu, &on, &avoid).await.expect("accepted");
        let posts: Vec<String> = script.logged_requests().into_iter().filter(|line| line.contains("POST")).collect();
        let expected: Vec<String> =
            expected.iter().map(|word| format!("pve2: POST /nodes/pve3/qemu/107/status/{word}")).collect();
        assert_eq!(posts, expected, "{state}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_start_may_go_through_the_avoided_node_if_the_guest_is_on_it() {
    let stopped = recorded_reply("get-qemu-status-current-stopped");
    let script = healthy_cluster().with_reply("GET /nodes/pve1/qemu/107/status/current", stopped);
    let script = Arc::new(script.with_reply("POST *", ScriptedReply::Data(json!(TASK_UPID))));
    let node = NodeName::from("pve1");

    scripted_adapter(&script).start_guest(GuestId(107), GuestKind::Qemu, &node, &node).await.expect("accepted");

    assert!(script.logged_requests().contains(&"pve1: POST /nodes/pve1/qemu/107/status/start".to_owned()));
}

#[tokio::test(start_paused = true)]
async fn a_task_is_cancelled_only_on_its_own_node_and_refusals_are_reported() {
    let delete = "DELETE /nodes/pve1/tasks/*";
    let avoid = NodeName::from("pve3");
    for (reply, good) in [
        (ScriptedReply::Data(json!(null)), true),
        (ScriptedReply::Error(403, "Permission check failed (/nodes/pve1, Sys.Modify)"), false),
    ] {
        let script = Arc::new(healthy_cluster().with_reply(delete, reply));
        let result =
            scripted_adapter(&script).cancel_task(&NodeName::from("pve1"), &TASK_UPID.into(), Some(&avoid)).await;
        assert_eq!(result.is_ok(), good, "{result:?}");
    }
    let script = Arc::new(healthy_cluster());
    let wrong = scripted_adapter(&script).cancel_task(&NodeName::from("pve2"), &TASK_UPID.into(), Some(&avoid)).await;
    assert!(wrong.is_err() && script.logged_requests().is_empty(), "a task is never sought on another node");
}
