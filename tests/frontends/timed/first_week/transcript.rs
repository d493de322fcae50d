//! The first drain: `init`, `drain` and `done` at a terminal. The service may be started at any moment, or never.

use std::fs;
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt as _;

use pitlane::model::ids::NodeName;
use pitlane::sim::world::SimActor;

use super::homelab::{Equipment, Homelab};
use super::table::check_rows;
use crate::end_to_end::init::create_member_root;
use crate::end_to_end::proxy::FaultProxy;
use crate::end_to_end::site::{TestSite, small_cluster};
use crate::terminal::Terminal;

const WORDS_BEFORE_QUESTION_MAX: usize = 90;
const NODE_ADDRESSES: [&str; 3] = ["127.0.0.9", "127.0.0.10", "127.0.0.11"];
/// Runs the remote command on this machine, where `PITLANE_INIT_ROOT` stands for the node.
const SSH_STUB: &str = "#!/bin/sh\nexec sh -s\n";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn init_asks_briefly_and_leads_to_a_drain() {
    let mut world = small_cluster(1);
    // SSH connections to these addresses fail immediately.
    for (node, address) in world.nodes.values_mut().zip(NODE_ADDRESSES) {
        address.clone_into(&mut node.address);
    }
    let site = TestSite::new(world, 1.0).await;
    let _forwarders = serve_nodes_on_one_port(&site).await;
    let member = site.path("member");
    create_member_root(&member, &site.api.ca_pem);
    site.write_file("member/bin/ssh", SSH_STUB);
    fs::set_permissions(member.join("bin/ssh"), fs::Permissions::from_mode(0o755)).expect("our own file");
    let path = format!("{}:{}", member.join("bin").display(), std::env::var("PATH").expect("a path"));
    let root = member.display().to_string();
    let variables = [("PATH", &*path), ("PITLANE_INIT_ROOT", &*root), ("PITLANE_CONFIG", "new/pitlane.yaml")];
    let endpoint = &site.api.endpoints[&NodeName::from("pve1")];

    let mut init = Terminal::start_with_env(&site, &variables, &format!("init root@127.0.0.9 --endpoint {endpoint}"));
    init.wait_for("[y/N]").await;
    let shown = init.shown();
    let (before_question, _) = shown.rsplit_once('\n').expect("the question has a line of its own");
    assert!(before_question.split_whitespace().count() <= WORDS_BEFORE_QUESTION_MAX, "{shown}");
    init.type_line("y").await;
    init.answer("outside the cluster?", "y").await;
    init.answer("Mail relay for automatic repairs", "none").await;
    let init = init.wait_for_end().await;
    init.assert_ends(0, &["3 nodes"]);
    assert!(init.shown.ends_with("pitlane drain NODE"), "{}", init.shown);
    let config = fs::read_to_string(site.path("new/pitlane.yaml")).expect("it was written");
    assert!(config.lines().any(|line| line.starts_with("mode: approve")), "{config}");

    let mut upgrade =
        Terminal::start_with_env(&site, &variables, &format!("init root@127.0.0.9 --endpoint {endpoint}"));
    upgrade.answer("Go on? [y/N]", "y").await;
    upgrade.answer("automatic repairs? [y/N]", "").await;
    let upgrade = upgrade.wait_for_end().await;
    upgrade.assert_ends(0, &["has access already", "pitlane doctor"]);
    assert!(!upgrade.shown.contains("will create") && !upgrade.shown.contains("can be drained"), "{}", upgrade.shown);
}

/// `init` looks for the other nodes at the first one's port, and suggests a drain only if it finds them.
async fn serve_nodes_on_one_port(site: &TestSite) -> Vec<FaultProxy> {
    let parse = |url: &String| url.trim_start_matches("https://").parse::<SocketAddr>().expect("an address");
    let servers: Vec<_> = site.api.endpoints.values().map(parse).collect();

    let mut forwarders = Vec::new();
    for (server, address) in servers.iter().zip(NODE_ADDRESSES) {
        forwarders.push(FaultProxy::listen_at(&format!("{address}:{}", servers[0].port()), *server).await);
    }
    forwarders
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ServiceStart {
    Never,
    WhileGuestsMove,
    BeforeDone,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn drain_and_done_work_whenever_the_service_starts() {
    check_rows([ServiceStart::Never, ServiceStart::WhileGuestsMove, ServiceStart::BeforeDone], drain_and_return).await;
}

async fn drain_and_return(start: ServiceStart) {
    let mut lab = Homelab::new(if start == ServiceStart::Never { Equipment::Full } else { Equipment::Ceph }).await;
    let drain = lab.begin_slow_drain().await;
    let shown = drain.shown();
    let (plan, _) = shown.split_once("Drain pve3?").expect("it was asked");
    for words in ["can be drained", "301", "302", "303", "noout"] {
        assert!(plan.contains(words), "{words}: not in\n{plan}");
    }
    if start == ServiceStart::WhileGuestsMove {
        lab.start_service().await;
    }
    lab.speed_up_migrations();
    let drain = drain.wait_for_end().await;
    drain.assert_ends(0, &["Safe to power off", "pitlane done pve3", "pitlane cancel pve3"]);
    assert_eq!(drain.shown.matches("[y/N]").count(), 1, "{}", drain.shown);
    let (_, progress) = drain.shown.split_once("Drain pve3?").expect("it was asked");
    assert!(["301", "302", "303"].iter().all(|guest| progress.contains(guest)), "{progress}");
    assert_eq!(progress.contains("No service"), start != ServiceStart::WhileGuestsMove, "{progress}");
    assert!(!progress.contains("Waits: the work order"), "{progress}");
    assert!(lab.has_noout());

    // The simulation panics if the node may not be switched off.
    lab.world().technician_opens_node(&"pve3".into());
    lab.world().technician_closes_node(&"pve3".into());
    if start == ServiceStart::BeforeDone {
        lab.start_service().await;
    }
    lab.start_at_terminal("done pve3").wait_for_end().await.assert_ends(0, &["back in service"]);
    lab.assert_nothing_is_left().await;
    let effects = lab.world().count_effects_by(SimActor::Pitlane);
    assert_eq!((effects["noout_on"], effects["noout_off"]), (1, 1), "{effects:?}");
}
