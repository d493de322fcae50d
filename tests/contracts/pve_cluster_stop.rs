//! Tests the Proxmox calls of a cluster stop with recorded responses: who is asked, what is read, and what a lost
//! response means.

use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::pve::manager::ha_view_from_status;
use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::{GuestKind, HaDisarmament, NodeActivity};
use pitlane::model::seen::PortError;
use pitlane::ports::PvePort;
use serde_json::json;

use crate::contracts::pve_scripted::{ScriptedCluster, ScriptedReply, recorded_reply, scripted_adapter};

const NODE_STATUS: &str = "GET /nodes/pve3/status";
const NODE_SHUTDOWN: &str = "POST /nodes/pve3/status";
const GUEST_STOP: &str = "POST /nodes/pve3/qemu/110/status/stop";

fn reply_during_stop(name: &str) -> ScriptedReply {
    recorded_reply(&format!("../cluster_stop/{name}"))
}

fn pve3() -> NodeName {
    NodeName::from("pve3")
}

/// Of the guests on pve3, only 110 runs.
fn stopping_cluster() -> ScriptedCluster {
    ScriptedCluster::default()
        .with_reply(NODE_STATUS, recorded_reply("get-nodes-status"))
        .with_reply("GET /nodes/pve3/qemu", reply_during_stop("get-qemu-without-quorum"))
        .with_reply("GET /nodes/pve3/lxc", ScriptedReply::Data(json!([])))
        .with_reply("GET /nodes/pve3/tasks?source=all&limit=500", reply_during_stop("get-tasks-of-stops"))
        .with_reply(GUEST_STOP, reply_during_stop("post-qemu-stop-overrule"))
        .with_reply(NODE_SHUTDOWN, reply_during_stop("post-node-shutdown"))
}

async fn read_activity(script: ScriptedCluster) -> Result<NodeActivity, PortError> {
    scripted_adapter(&Arc::new(script)).read_node_activity(&pve3()).await
}

fn logged_posts(script: &ScriptedCluster) -> Vec<String> {
    script.logged_requests().into_iter().filter(|line| line.contains("POST")).collect()
}

#[tokio::test(start_paused = true)]
async fn a_node_tells_at_its_own_address_what_runs_on_it() {
    let script = Arc::new(stopping_cluster());

    let activity = scripted_adapter(&script).read_node_activity(&pve3()).await.expect("it answers");

    assert!(activity.has_answered_directly);
    assert!(script.logged_requests().iter().all(|line| line.starts_with("pve3: ")), "{:?}", script.logged_requests());
    assert_eq!((activity.version.as_str(), activity.uptime_secs), ("9.2.11", 2891));
    let running: Vec<_> = activity.running_guests().map(|(id, guest)| (id.0, guest.uptime_secs)).collect();
    assert_eq!((running, activity.guests.len()), (vec![(110, 84)], 3));
}

#[tokio::test(start_paused = true)]
async fn a_node_that_has_just_booted_tells_its_boot_delay() {
    let ScriptedReply::Data(mut status) = recorded_reply("get-nodes-status") else { unreachable!("a success") };
    status["uptime"] = json!(40);

    for (config, expected_secs) in
        [(ScriptedReply::Data(json!({"startall-onboot-delay": 120})), 120), (recorded_reply("get-nodes-config"), 0)]
    {
        let script = stopping_cluster()
            .with_reply(NODE_STATUS, ScriptedReply::Data(status.clone()))
            .with_reply("GET /nodes/pve3/config", config);
        assert_eq!(read_activity(script).await.expect("it answers").boot_delay_secs, expected_secs);
    }
}

#[tokio::test(start_paused = true)]
async fn a_slow_node_is_read_in_two_rounds_with_the_tasks_first() {
    let delay = Duration::from_millis(500);
    let ScriptedReply::Data(status) = recorded_reply("get-nodes-status") else { unreachable!("a recorded success") };
    let script = ScriptedCluster::default()
        .with_reply("GET *", ScriptedReply::Slow(delay, json!([])))
        .with_reply(NODE_STATUS, ScriptedReply::Slow(delay, status));
    let script = Arc::new(script);
    let began = tokio::time::Instant::now();

    scripted_adapter(&script).read_node_activity(&pve3()).await.expect("it answers");

    assert_eq!(began.elapsed().as_millis() / delay.as_millis(), 2);
    assert!(script.logged_requests()[..2].iter().any(|line| line.ends_with("/tasks")));
}

#[tokio::test(start_paused = true)]
async fn a_node_tells_which_of_its_vms_is_paused() {
    let rows = reply_during_stop("get-qemu-paused-and-in-backup");
    let script = Arc::new(stopping_cluster().with_reply("GET /nodes/pve3/qemu?full=1", rows));

    let states = scripted_adapter(&script).read_qemu_states(&pve3()).await.expect("it answers");

    assert_eq!(
        states.into_iter().collect::<Vec<_>>(),
        [(GuestId(987_000), "paused".to_owned()), (GuestId(987_001), "prelaunch".to_owned())]
    );
    assert_eq!(script.logged_requests(), ["pve3: GET /nodes/pve3/qemu"]);
}

#[tokio::test(start_paused = true)]
async fn the_shutdown_of_a_paused_vm_is_refused() {
    let status = json!({"vmid": 110, "status": "running", "qmpstatus": "paused"});
    let script = stopping_cluster()
        .with_reply("GET /nodes/pve3/qemu/110/status/current", ScriptedReply::Data(status))
        .with_reply("POST *", ScriptedReply::Error(500, "VM is paused - cannot shutdown"));
    let adapter = scripted_adapter(&Arc::new(script));

    let result = adapter.shut_down_guest(GuestId(110), GuestKind::Qemu, &pve3(), &pve3()).await;

    assert!(matches!(&result, Err(PortError::Refused(why)) if why.contains("is paused")), "{result:?}");
}

#[tokio::test(start_paused = true)]
async fn containers_are_listed_and_templates_are_not() {
    let script = stopping_cluster()
        .with_reply("GET /nodes/pve3/qemu", recorded_reply("get-nodes-qemu-full"))
        .with_reply("GET /nodes/pve3/lxc", recorded_reply("get-nodes-lxc"));

    let guests = read_activity(script).await.expect("it answers").guests;

    assert_eq!(guests.keys().map(|id| id.0).collect::<Vec<_>>(), [101, 102, 103, 104, 200]);
    assert_eq!(guests[&GuestId(200)].kind, GuestKind::Lxc);
}

#[tokio::test(start_paused = true)]
async fn tasks_are_ordered_by_their_start_and_include_running_ones() {
    let stops = read_activity(stopping_cluster()).await.expect("it answers");
    let described: Vec<String> = stops.tasks.iter().map(|task| task.describe()).collect();
    assert_eq!(
        described,
        ["qmstop of 110", "qmstop of 103", "qmshutdown of 110", "qmstart of 111", "qmshutdown of 103"]
    );

    let script = stopping_cluster().with_reply("GET /nodes/pve3/tasks", reply_during_stop("get-tasks-during-boot"));
    let boot = read_activity(script).await.expect("it answers");
    let running: Vec<&str> =
        boot.tasks.iter().filter(|task| task.is_running()).map(|task| task.kind.as_str()).collect();
    assert_eq!(running, ["startall"]);
}

#[tokio::test(start_paused = true)]
async fn an_unread_list_is_never_a_node_without_guests() {
    for call in [NODE_STATUS, "GET /nodes/pve3/qemu", "GET /nodes/pve3/lxc", "GET /nodes/pve3/tasks"] {
        let result =
            read_activity(stopping_cluster().with_reply(call, ScriptedReply::Error(595, "No route to host"))).await;
        assert!(matches!(result, Err(PortError::Unreachable(_))), "{call}: {result:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn another_member_forwards_until_the_nodes_own_address_answers_again() {
    let script = stopping_cluster()
        .with_first_reply(NODE_STATUS, ScriptedReply::NoConnection)
        .with_first_reply("GET /nodes/pve3/tasks", ScriptedReply::NoConnection);
    let script = Arc::new(script);
    let adapter = scripted_adapter(&script);

    let forwarded = adapter.read_node_activity(&pve3()).await.expect("pve1 forwards");
    assert!(!forwarded.has_answered_directly);
    assert_eq!(script.logged_requests().iter().filter(|line| line.starts_with("pve3: ")).count(), 2);

    assert!(adapter.read_node_activity(&pve3()).await.expect("it answers").has_answered_directly);
}

#[tokio::test(start_paused = true)]
async fn a_node_is_shut_down_at_its_own_address_or_else_through_another() {
    let direct = Arc::new(stopping_cluster());
    assert_eq!(scripted_adapter(&direct).shut_down_node(&pve3()).await, Ok(()));
    assert_eq!(logged_posts(&direct), [format!("pve3: {NODE_SHUTDOWN} command=shutdown")]);

    let forwarded = Arc::new(stopping_cluster().with_member_reply("pve3", "POST *", ScriptedReply::NoConnection));
    assert_eq!(scripted_adapter(&forwarded).shut_down_node(&pve3()).await, Ok(()));
    assert_eq!(logged_posts(&forwarded)[1..], [format!("pve1: {NODE_SHUTDOWN} command=shutdown")]);
}

#[tokio::test(start_paused = true)]
async fn an_order_without_a_response_is_neither_refused_nor_repeated() {
    for lost in [ScriptedReply::Closed, ScriptedReply::Silent, ScriptedReply::Error(596, "Connection timed out")] {
        let script = Arc::new(stopping_cluster().with_reply("POST *", lost));
        let adapter = scripted_adapter(&script);

        let node_off = adapter.shut_down_node(&pve3()).await;
        let guest_off = adapter.force_guest_off(GuestId(110), GuestKind::Qemu, &pve3()).await;

        assert!(matches!(node_off, Err(PortError::TooSlow(_))), "{node_off:?}");
        assert!(matches!(guest_off, Err(PortError::TooSlow(_))), "{guest_off:?}");
        assert_eq!(script.count_requests("POST"), 2);
    }
}

#[tokio::test(start_paused = true)]
async fn a_forced_stop_overrules_the_shutdown_unless_ha_controls_the_guest() {
    let overruling = format!("pve3: {GUEST_STOP} overrule-shutdown=1");
    let not_for_ha = ScriptedReply::BadParameter("overrule-shutdown", "Not applicable for HA resources.");
    let cases = [
        (stopping_cluster(), vec![overruling.clone()]),
        (stopping_cluster().with_first_reply(GUEST_STOP, not_for_ha), vec![overruling, format!("pve3: {GUEST_STOP}")]),
    ];
    for (script, expected) in cases {
        let script = Arc::new(script);

        let result = scripted_adapter(&script).force_guest_off(GuestId(110), GuestKind::Qemu, &pve3()).await;

        assert_eq!((result, logged_posts(&script)), (Ok(()), expected));
    }
}

#[tokio::test(start_paused = true)]
async fn a_shutdown_goes_through_the_guests_own_node_or_else_through_another() {
    let status = "GET /nodes/pve3/qemu/110/status/current";
    let shutdown = "POST /nodes/pve3/qemu/110/status/shutdown";
    let reachable = || {
        stopping_cluster()
            .with_reply(status, recorded_reply("get-qemu-status-current-agent"))
            .with_reply(shutdown, reply_during_stop("post-qemu-stop-overrule"))
    };
    let unreachable = reachable().with_member_reply("pve3", "*", ScriptedReply::NoConnection);

    for (script, via) in [(reachable(), "pve3"), (unreachable, "pve1")] {
        let script = Arc::new(script);

        let result = scripted_adapter(&script).shut_down_guest(GuestId(110), GuestKind::Qemu, &pve3(), &pve3()).await;

        assert_eq!((result, logged_posts(&script)), (Ok(()), vec![format!("{via}: {shutdown} timeout=180")]));
    }
}

#[test]
fn the_managers_status_says_how_far_and_in_which_mode_ha_is_disarmed() {
    for (reply, expected) in [
        (recorded_reply("get-ha-manager-status-active"), None),
        (reply_during_stop("get-ha-manager-status-disarming"), Some(HaDisarmament::UnderWay)),
        (reply_during_stop("get-ha-manager-status-disarmed"), Some(HaDisarmament::Complete)),
        (recorded_reply("get-ha-manager-status-disarmed"), Some(HaDisarmament::Frozen)),
    ] {
        let ScriptedReply::Data(status) = reply else { unreachable!("a recorded success") };

        let view = ha_view_from_status(serde_json::from_str(&status.to_string()).expect("a status")).expect("quorum");

        assert_eq!((view.disarmament, view.armed), (expected, expected.is_none()));
        assert!(view.is_in_use(), "a disarmed HA keeps its resources");
    }
}
