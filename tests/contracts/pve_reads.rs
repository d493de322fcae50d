//! Tests how the Proxmox port reads, with recorded responses: which member is called, and what is observed.

use std::collections::BTreeSet;
use std::sync::Arc;

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::{PowerState, PveView};
use pitlane::model::seen::{PortError, Seen};
use pitlane::ports::PvePort;
use serde_json::json;

use crate::contracts::pve_scripted::{
    RECORDING_NOW_SECS, ScriptedCluster, ScriptedReply, healthy_cluster, recorded_reply, scripted_adapter,
};

fn node_set<const N: usize>(names: [&str; N]) -> BTreeSet<NodeName> {
    names.into_iter().map(NodeName::from).collect()
}

async fn poll_scripted<const N: usize>(
    script: ScriptedCluster,
    detailed: [&str; N],
) -> (Arc<ScriptedCluster>, PveView) {
    let script = Arc::new(script);
    let view =
        scripted_adapter(&script).observe_cluster(&node_set(detailed), &BTreeSet::new(), &node_set(detailed)).await;
    (script, view)
}

fn expect_unknown<T: std::fmt::Debug>(seen: &Seen<T>) -> &PortError {
    match seen {
        Seen::Unknown { why } => why,
        other => panic!("known or not asked: {other:?}"),
    }
}

#[tokio::test(start_paused = true)]
async fn a_guest_that_moves_during_a_poll_is_not_a_refusal() {
    let gone = ScriptedReply::Error(500, "Configuration file 'nodes/pve1/qemu-server/103.conf' does not exist");
    for call in ["GET /nodes/pve1/qemu/103/config", "GET /nodes/pve1/qemu/103/migrate"] {
        let (_, view) = poll_scripted(healthy_cluster().with_reply(call, gone.clone()), ["pve1"]).await;
        assert_eq!(
            expect_unknown(&view.guests[&GuestId(103)]),
            &PortError::NotYet("guest 103 has just left pve1".into())
        );
    }
}

#[tokio::test(start_paused = true)]
async fn no_guest_is_begun_after_the_deadline() {
    let ScriptedReply::Data(mut resources) = recorded_reply("get-cluster-resources") else { panic!("a list") };
    let rows = resources.as_array_mut().expect("a list");
    let model = rows.iter().find(|row| row["vmid"] == 103).expect("a VM of pve1").clone();
    for vmid in 1000..1300 {
        let mut row = model.clone();
        row["vmid"] = json!(vmid);
        row["id"] = json!(format!("qemu/{vmid}"));
        rows.push(row);
    }
    let script = healthy_cluster()
        .with_reply("GET /cluster/resources", ScriptedReply::Data(resources))
        .with_reply("GET /nodes/pve1/qemu/*", ScriptedReply::Silent);

    let (script, view) = poll_scripted(script, ["pve1"]).await;
    assert!(view.first.last_value().is_some(), "what was read is kept");
    assert!(matches!(expect_unknown(&view.guests[&GuestId(1299)]), PortError::TooSlow(_)));
    let late: Vec<_> = script.logged_requests().into_iter().filter(|line| line.contains("/qemu/12")).collect();
    assert_eq!(late, Vec::<String>::new());
}

#[tokio::test(start_paused = true)]
async fn an_idle_poll_is_four_calls_to_one_member() {
    let (script, view) = poll_scripted(healthy_cluster(), []).await;
    assert_eq!(script.logged_requests().len(), 4, "{:?}", script.logged_requests());
    assert!(script.logged_requests().iter().all(|line| line.starts_with("pve1: ")));
    let first = view.first.last_value().expect("seen");
    assert!(first.quorate && first.guests.len() == 10 && first.nodes.len() == 3);
    assert_eq!(first.guests[&GuestId(108)].lock.as_deref(), Some("backup"));
    assert_eq!(first.guests[&GuestId(104)].power, PowerState::Unknown, "just made, nobody knows yet");
    let storages = &first.nodes[&NodeName::from("pve1")].storages;
    assert!(storages["shared"].shared && !storages["local"].shared);
    let ha = view.ha.last_value().expect("seen");
    assert!(ha.armed && ha.services.len() == 3);
    assert_eq!(view.second, Seen::NotAsked);
}

#[tokio::test(start_paused = true)]
async fn a_detailed_read_never_goes_through_the_node_it_is_about() {
    let (script, view) = poll_scripted(healthy_cluster(), ["pve1"]).await;
    let through: Vec<String> = script.logged_requests().into_iter().filter(|line| line.starts_with("pve1: ")).collect();
    assert_eq!(through, Vec::<String>::new());
    assert_eq!(view.first.last_value().map(|o| o.member.as_str()), Some("pve2"));
    assert_eq!(view.second.last_value().map(|o| o.member.as_str()), Some("pve3"));
    let node = view.nodes[&NodeName::from("pve1")].last_value().expect("seen");
    assert_eq!(node.version, "9.2.11");
    assert_eq!(node.clock_ahead, 1_795_302_153 - RECORDING_NOW_SECS);
    assert_eq!(
        node.services.iter().flatten().map(|(name, runs)| (name.as_str(), *runs)).collect::<Vec<_>>(),
        [("chrony", false), ("corosync", true)]
    );
    assert_eq!((node.live[&GuestId(101)], node.live[&GuestId(102)]), (PowerState::Running, PowerState::Stopped));
    assert!(node.tasks.len() == 8 && node.tasks.iter().all(|task| !task.is_running()));
    assert_eq!(view.votes.last_value().map(|votes| (votes.nodes.len(), votes.qdevice)), Some((3, 0)));
}

#[tokio::test(start_paused = true)]
async fn the_lists_of_guests_wait_for_the_tasks() {
    let delay = std::time::Duration::from_millis(200);
    let script = Arc::new(healthy_cluster().with_reply("GET /cluster/tasks", ScriptedReply::Slow(delay, json!([]))));
    let adapter = scripted_adapter(&script);
    let nodes = node_set(["pve1"]);
    let guests = BTreeSet::new();

    let count_early_reads = async {
        tokio::time::sleep(delay / 2).await;
        ["GET /cluster/resources", "GET /cluster/ha/status", "GET /nodes/pve1/lxc"]
            .map(|call| script.count_requests(call))
    };
    let (view, early_reads) = tokio::join!(adapter.observe_cluster(&nodes, &guests, &nodes), count_early_reads);
    assert_eq!(early_reads, [0, 0, 0]);
    assert!(view.tasks.last_value().is_some());
}

#[tokio::test(start_paused = true)]
async fn the_target_of_a_migration_is_read_only_for_an_idle_node() {
    let migrating = || {
        let tasks = json!([{"upid": "UPID:pve2:0000012B:00043B30:6B02228B:vzmigrate:105:root@pam:", "node": "pve2"}]);
        let log = json!([{"t": "2026-11-22 10:00:06 starting migration of CT 105 to node 'pve1' (10.99.0.11)"}]);
        healthy_cluster()
            .with_reply("GET /cluster/tasks", ScriptedReply::Data(tasks))
            .with_reply("GET /nodes/pve2/tasks/*", ScriptedReply::Data(log))
    };
    let (script, _) = poll_scripted(migrating(), ["pve1"]).await;
    assert_eq!(script.count_requests("GET /nodes/pve2/tasks/"), 0);

    let idle = migrating()
        .with_reply("GET /nodes/pve1/qemu", ScriptedReply::Data(json!([])))
        .with_reply("GET /nodes/pve1/lxc", ScriptedReply::Data(json!([])));
    let (_, view) = poll_scripted(idle, ["pve1"]).await;
    let targets = &view.tasks.last_value().expect("seen").targets;
    assert_eq!(targets.values().map(NodeName::as_str).collect::<Vec<_>>(), ["pve1"]);
}

#[tokio::test(start_paused = true)]
async fn guests_of_the_node_are_read_with_what_ties_them_to_it() {
    let (_, view) = poll_scripted(healthy_cluster(), ["pve1"]).await;
    let guest =
        |id| view.guests[&GuestId(id)].last_value().unwrap_or_else(|| panic!("{id}: {:?}", view.guests[&GuestId(id)]));
    assert_eq!(guest(104).devices, ["usb0"]);
    assert!(guest(103).local_disks.contains_key("local:103/vm-103-disk-0.qcow2"), "{:?}", guest(103));
    assert!(guest(101).local_disks.is_empty() && guest(101).onboot);
    assert_eq!(guest(101).live.as_ref().and_then(|live| live.qemu.as_deref()), Some("running"));
    assert_eq!(guest(200).live.as_ref().map(|live| live.power), Some(PowerState::Stopped));
}

/// Reads guest 999, which is not in the cluster's list. Returns how many members were asked for their own lists, and
/// the error.
async fn read_unlisted_guest(script: ScriptedCluster) -> (usize, PortError) {
    let script = Arc::new(script);
    let wanted = BTreeSet::from([GuestId(999)]);
    let view = scripted_adapter(&script).observe_cluster(&node_set(["pve1"]), &wanted, &node_set(["pve1"])).await;
    let asked =
        ["pve2", "pve3"].iter().filter(|name| script.count_requests(&format!("GET /nodes/{name}/qemu")) > 0).count();
    (asked, expect_unknown(&view.guests[&GuestId(999)]).clone())
}

#[tokio::test(start_paused = true)]
async fn a_guest_is_gone_only_when_no_member_has_it_in_its_own_list() {
    let has = |of: &'static str, rows: serde_json::Value| {
        let empty = |script: ScriptedCluster, path: &str| script.with_reply(path, ScriptedReply::Data(json!([])));
        let paths = ["/nodes/pve2/qemu", "/nodes/pve2/lxc", "/nodes/pve3/qemu", "/nodes/pve3/lxc"];
        let script = paths.iter().fold(healthy_cluster(), |script, path| empty(script, &format!("GET {path}")));
        script.with_reply(of, ScriptedReply::Data(rows))
    };
    let nobody = || has("GET /nodes/pve3/lxc", json!([]));
    let (asked, error) = read_unlisted_guest(nobody()).await;
    assert!(asked == 2 && matches!(error, PortError::NotFound(_)), "{error:?}");
    // A member has the guest, so the cluster's list was incomplete.
    let (_, error) =
        read_unlisted_guest(has("GET /nodes/pve3/qemu", json!([{"vmid": 999, "status": "running"}]))).await;
    assert!(matches!(&error, PortError::Refused(text) if text.contains("pve3 has guest 999")), "{error:?}");
    let (_, error) = read_unlisted_guest(has("GET /nodes/pve2/lxc", json!([{"vmid": 999, "status": "stopped"}]))).await;
    assert!(matches!(&error, PortError::Refused(text) if text.contains("pve2 has guest 999")), "{error:?}");
    // A member that does not respond might have the guest.
    for reply in [ScriptedReply::Error(595, "No route to host"), ScriptedReply::Silent, ScriptedReply::Closed] {
        let (_, error) = read_unlisted_guest(nobody().with_reply("GET /nodes/pve3/qemu", reply)).await;
        assert!(!matches!(error, PortError::NotFound(_)), "{error:?}");
    }
    // A token that may not see all guests gets incomplete lists from every member, so none is asked.
    let few = json!({"/": {"Sys.Audit": 1}, "/vms/101": {"VM.Audit": 1}});
    let (asked, error) =
        read_unlisted_guest(nobody().with_reply("GET /access/permissions", ScriptedReply::Data(few))).await;
    assert!(asked == 0 && matches!(error, PortError::Refused(_)), "{error:?}");
}

#[tokio::test(start_paused = true)]
async fn a_member_without_quorum_is_passed_over() {
    let lost = json!([{"type": "cluster", "name": "lab", "quorate": 0}, {"type": "node", "name": "pve1", "online": 1}]);
    let (_, view) = poll_scripted(
        healthy_cluster().with_member_reply("pve1", "GET /cluster/status", ScriptedReply::Data(lost.clone())),
        [],
    )
    .await;
    assert_eq!(view.first.last_value().map(|o| (o.member.as_str(), o.quorate)), Some(("pve2", true)));
    // If no member has quorum, the first one reports that, and HA's outdated status file is not used.
    let (_, view) = poll_scripted(
        healthy_cluster().with_reply("GET /cluster/status", ScriptedReply::Data(lost.clone())).with_member_reply(
            "pve2",
            "GET /cluster/status",
            ScriptedReply::Data(lost),
        ),
        [],
    )
    .await;
    assert_eq!(view.first.last_value().map(|o| (o.member.as_str(), o.quorate)), Some(("pve1", false)));
    assert!(matches!(expect_unknown(&view.ha), PortError::Refused(text) if text.contains("no quorum")));
}

#[tokio::test(start_paused = true)]
async fn a_member_that_answers_as_a_standalone_node_does_not_replace_the_cluster() {
    let alone = || ScriptedReply::Data(json!([{"type": "node", "name": "pve1", "online": 1}]));
    let call = "GET /cluster/status";
    let (_, view) = poll_scripted(healthy_cluster().with_member_reply("pve1", call, alone()), []).await;
    assert_eq!(view.first.last_value().map(|o| (o.member.as_str(), o.nodes.len())), Some(("pve2", 3)));
    let all_alone = ["pve1", "pve2", "pve3"]
        .into_iter()
        .fold(healthy_cluster(), |script, member| script.with_member_reply(member, call, alone()));
    let (_, view) = poll_scripted(all_alone, []).await;
    assert!(expect_unknown(&view.first).message().contains("standalone"), "{:?}", view.first);
}

/// If all members shared one address, a request could go through the node under maintenance without anybody noticing.
#[tokio::test(start_paused = true)]
async fn an_address_that_another_member_answers_is_not_used() {
    let script = healthy_cluster().with_member_reply(
        "pve1",
        "GET /cluster/status",
        recorded_reply("get-cluster-status-3nodes-via-pve2"),
    );
    let (_, view) = poll_scripted(script, []).await;
    assert_eq!(view.first.last_value().map(|o| o.member.as_str()), Some("pve2"));
    let (_, view) = poll_scripted(
        healthy_cluster()
            .with_reply("GET /cluster/status", recorded_reply("get-cluster-status-3nodes-via-pve2"))
            .with_member_reply("pve2", "GET /cluster/status", recorded_reply("get-cluster-status-3nodes"))
            .with_member_reply("pve3", "GET /cluster/status", recorded_reply("get-cluster-status-3nodes")),
        [],
    )
    .await;
    assert!(
        matches!(expect_unknown(&view.first), PortError::NotConfigured(text) if text.contains("pve1 is answered by pve2"))
    );
}

#[tokio::test(start_paused = true)]
async fn a_dead_endpoint_is_skipped_and_tried_last_for_a_while() {
    let script = Arc::new(healthy_cluster().with_member_reply("pve1", "GET *", ScriptedReply::NoConnection));
    let pve = scripted_adapter(&script);
    for _ in 0..2 {
        let view = pve.observe_cluster(&BTreeSet::new(), &BTreeSet::new(), &BTreeSet::new()).await;
        assert_eq!(view.first.last_value().map(|o| o.member.as_str()), Some("pve2"));
    }
    let tried = script.logged_requests().iter().filter(|line| line.starts_with("pve1: ")).count();
    assert_eq!(tried, 1, "{:?}", script.logged_requests());
}

#[tokio::test(start_paused = true)]
async fn where_nobody_answers_everything_is_unknown_in_time() {
    for reply in [ScriptedReply::NoConnection, ScriptedReply::Silent] {
        let (_, view) = poll_scripted(healthy_cluster().with_reply("GET *", reply), ["pve1"]).await;
        for seen in [
            expect_unknown(&view.ha),
            expect_unknown(&view.first),
            expect_unknown(&view.second),
            expect_unknown(&view.votes),
            expect_unknown(&view.ha_rules),
        ] {
            assert!(matches!(seen, PortError::Unreachable(_) | PortError::TooSlow(_)), "{seen:?}");
        }
        assert!(matches!(view.nodes[&NodeName::from("pve1")], Seen::Unknown { .. }));
    }
}

/// The member's API server runs while its cluster file system does not, or the member hangs.
#[tokio::test(start_paused = true)]
async fn one_unhealthy_member_does_not_prevent_a_poll() {
    let error_text = "ipcc_send_rec[1] failed: Connection refused";
    for reply in [
        ScriptedReply::Error(500, error_text),
        ScriptedReply::Error(596, "Connection timed out"),
        ScriptedReply::Closed,
        ScriptedReply::Silent,
    ] {
        let (script, view) =
            poll_scripted(healthy_cluster().with_member_reply("pve1", "GET *", reply.clone()), []).await;
        assert_eq!(view.first.last_value().map(|o| o.member.as_str()), Some("pve2"), "{:?}", script.logged_requests());
        let (script, view) = poll_scripted(healthy_cluster().with_member_reply("pve2", "GET *", reply), ["pve3"]).await;
        assert_eq!(view.first.last_value().map(|o| o.member.as_str()), Some("pve1"), "{:?}", script.logged_requests());
        assert!(matches!(view.second, Seen::Unknown { .. }), "nobody is left for a second opinion");
    }
}

#[tokio::test(start_paused = true)]
async fn if_only_one_node_answers_the_error_asks_for_a_second_and_names_the_addresses() {
    let alone = healthy_cluster().with_member_reply("pve2", "GET *", ScriptedReply::NoConnection).with_member_reply(
        "pve3",
        "GET *",
        ScriptedReply::NoConnection,
    );
    let (_, view) = poll_scripted(alone, ["pve3"]).await;
    let why = expect_unknown(&view.second).message().to_owned();
    for words in ["pve1 answers, but a second node", "no other node answers (pve2", "tried http", "proxmox.endpoints"] {
        assert!(why.contains(words), "{words} is not in {why}");
    }
}

#[tokio::test(start_paused = true)]
async fn if_no_member_responds_each_reason_is_reported_once() {
    let silent = healthy_cluster().with_reply("GET *", ScriptedReply::NoConnection);
    let (_, view) = poll_scripted(silent, []).await;
    assert_eq!(expect_unknown(&view.first).message(), "no node answers (pve1, pve2 and pve3: no connection: refused)");

    let mixed = healthy_cluster().with_reply("GET *", ScriptedReply::NoConnection).with_member_reply(
        "pve2",
        "GET *",
        ScriptedReply::Closed,
    );
    let (script, view) = poll_scripted(mixed, ["pve3"]).await;
    assert_eq!(
        expect_unknown(&view.first).message(),
        "pitlane does not ask pve3 (being checked or in maintenance), and no other node answers (pve1: no connection: \
         refused; pve2: it closed the connection before it had answered: reset); if their addresses are wrong, list the \
         nodes under proxmox.endpoints"
    );
    assert!(
        script.count_requests("GET /cluster/status") <= 3,
        "a closed connection is tried twice: {:?}",
        script.logged_requests()
    );

    let wrong = healthy_cluster().with_reply("GET *", ScriptedReply::Error(401, "authentication failure"));
    let (_, view) = poll_scripted(wrong, []).await;
    let reported = expect_unknown(&view.first);
    assert!(
        matches!(reported, PortError::Refused(text) if text.matches("authentication failure").count() == 1),
        "{reported}"
    );

    let (_, view) = poll_scripted(healthy_cluster(), ["pve1", "pve2", "pve3"]).await;
    let reported = expect_unknown(&view.first).message();
    assert!(reported.contains("pve1, pve2 and pve3") && reported.contains("proxmox.endpoints"), "{reported}");
}

#[tokio::test(start_paused = true)]
async fn one_call_that_times_out_affects_only_its_own_data() {
    let (_, view) =
        poll_scripted(healthy_cluster().with_reply("GET /cluster/ha/status/manager_status", ScriptedReply::Silent), [])
            .await;
    assert!(matches!(expect_unknown(&view.ha), PortError::TooSlow(_)));
    assert!(view.first.last_value().is_some());
}

#[tokio::test(start_paused = true)]
async fn null_and_empty_bodies_are_never_an_empty_cluster() {
    for reply in [ScriptedReply::Data(json!(null)), ScriptedReply::Error(200, "OK"), ScriptedReply::Data(json!({}))] {
        let (_, view) = poll_scripted(healthy_cluster().with_reply("GET /cluster/resources", reply), []).await;
        assert!(matches!(expect_unknown(&view.first), PortError::BadResponse(_)));
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_that_is_offline_is_not_waited_for() {
    let dead = json!([
        {"type": "cluster", "name": "lab", "quorate": 1, "nodes": 3},
        {"type": "node", "name": "pve1", "online": 0}, {"type": "node", "name": "pve2", "online": 1, "local": 1},
        {"type": "node", "name": "pve3", "online": 1},
    ]);
    let script = healthy_cluster().with_reply("GET /cluster/status", ScriptedReply::Data(dead.clone()));
    let (script, view) =
        poll_scripted(script.with_member_reply("pve2", "GET /cluster/status", ScriptedReply::Data(dead)), ["pve1"])
            .await;
    assert_eq!(script.count_requests("GET /nodes/pve1"), 0);
    assert!(
        matches!(expect_unknown(&view.nodes[&NodeName::from("pve1")]), PortError::Unreachable(text) if text.contains("offline"))
    );
    assert!(matches!(expect_unknown(&view.guests[&GuestId(101)]), PortError::Unreachable(_)));
}

#[tokio::test(start_paused = true)]
async fn the_groups_of_proxmox_8_become_rules() {
    let resources = json!([{"sid": "vm:101", "state": "enabled", "group": "db"}, {"sid": "ct:200"}]);
    let groups = json!([{"group": "db", "nodes": "pve1:2,pve2", "restricted": 1, "nofailback": 1}]);
    let script = healthy_cluster()
        .with_reply(
            "GET /cluster/ha/rules",
            ScriptedReply::Error(501, "Method 'GET /cluster/ha/rules' not implemented"),
        )
        .with_reply("GET /cluster/ha/resources", ScriptedReply::Data(resources))
        .with_reply("GET /cluster/ha/groups", ScriptedReply::Data(groups));
    let (_, view) = poll_scripted(script, ["pve1"]).await;
    let rules = view.ha_rules.last_value().expect("seen");
    assert_eq!(rules.nodes.len(), 1);
    assert!(rules.nodes[0].strict && rules.nodes[0].guests.contains(&GuestId(101)));
    assert_eq!(rules.nodes[0].nodes[&NodeName::from("pve1")], 2);
    assert_eq!(
        (rules.resources[&GuestId(101)].requested.as_str(), rules.resources[&GuestId(101)].failback),
        ("started", false)
    );
    assert!(rules.resources[&GuestId(200)].failback);
}

#[tokio::test(start_paused = true)]
async fn a_guest_requested_by_id_is_read_wherever_it_is() {
    let guests = [GuestId(103), GuestId(4242)].into();
    let current = recorded_reply("get-qemu-status-current-locked");
    let script = Arc::new(healthy_cluster().with_reply("GET /nodes/pve1/qemu/103/status/current", current));
    let view = scripted_adapter(&script).observe_cluster(&BTreeSet::new(), &guests, &BTreeSet::new()).await;
    let live = view.guests[&GuestId(103)].last_value().and_then(|guest| guest.live.clone());
    assert_eq!(live.and_then(|live| live.lock).as_deref(), Some("backup"));
    // Two members do not respond, so the guest must not count as gone although none of the others lists it.
    let unknown = expect_unknown(&view.guests[&GuestId(4242)]);
    assert!(!matches!(unknown, PortError::NotFound(_)), "{unknown:?}");
}

#[tokio::test(start_paused = true)]
async fn a_locked_guest_is_read_from_its_configuration_alone() {
    let script = healthy_cluster()
        .with_reply("GET /nodes/pve1/qemu/103/migrate", ScriptedReply::Error(500, "VM is locked (backup)"));
    let (_, view) = poll_scripted(script, ["pve1"]).await;
    let guest = view.guests[&GuestId(103)].last_value().expect("seen");
    assert!(guest.local_disks.contains_key("local:103/vm-103-disk-0.qcow2") && guest.refused.is_empty());
}

#[tokio::test(start_paused = true)]
async fn only_installed_packages_are_listed_with_their_versions() {
    let script = healthy_cluster()
        .with_reply("GET /nodes/pve1/status", recorded_reply("get-nodes-status"))
        .with_reply("GET /nodes/pve1/apt/versions", recorded_reply("get-nodes-apt-versions"));
    let adapter = scripted_adapter(&Arc::new(script));
    let listed = adapter.read_package_versions(&"pve1".into(), &BTreeSet::new()).await.expect("a list");
    assert_eq!(listed.installed.keys().collect::<Vec<_>>(), ["corosync", "lvm2", "smartmontools"]);
    assert_eq!(listed.candidates["lvm2"], "2.03.31-2");
    assert!(listed.kernel.starts_with(|c: char| c.is_ascii_digit()), "{listed:?}");
}

#[tokio::test(start_paused = true)]
async fn nodes_in_maintenance_are_not_called_unconfigured() {
    let (_, view) = poll_scripted(healthy_cluster(), ["pve1", "pve2"]).await;
    let why = expect_unknown(&view.second).message().to_owned();
    assert!(why.contains("does not ask pve1 and pve2"), "{why}");
}

#[tokio::test(start_paused = true)]
async fn the_uptime_is_probed_directly_and_through_another_member() {
    let call = "GET /nodes/pve2/status";
    // The flags make a real status longer than the answer to any other probe.
    let status = ScriptedReply::Data(json!({"uptime": 4711, "cpuinfo": {"flags": "avx2 ".repeat(1000)}}));
    let no_route = ScriptedReply::Error(595, "No route to host");
    for (direct, indirect, expected) in [
        (status.clone(), no_route.clone(), Some(4711)),
        (ScriptedReply::NoConnection, status, Some(4711)),
        (ScriptedReply::NoConnection, no_route.clone(), None),
        (ScriptedReply::Data(json!({})), no_route, None),
    ] {
        let script = Arc::new(healthy_cluster().with_reply(call, indirect).with_member_reply("pve2", call, direct));
        let uptime = scripted_adapter(&script).probe_uptime_secs(&NodeName::from("pve2")).await;
        assert_eq!(uptime, expected, "{:?}", script.logged_requests());
    }
}
