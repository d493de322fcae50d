//! Tests that the in-memory ports reveal no more than the real adapters see.

use std::collections::BTreeSet;

use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::observed::{GuestKind, PveView, WorkOrderStatus};
use pitlane_model::on_off::OnOff;
use pitlane_model::plan::MoveMethod;
use pitlane_model::seen::Seen;
use pitlane_model::step::{StepId, WorkOrder};
use pitlane_ports::{CephPort, HelperPort, MigrationRequest, PvePort, TicketPort};

use super::*;
use crate::world::{AuditExpectations, PartitionKind, SimActor, audit_final_state};

fn three_node_ports() -> SimulatedPorts {
    SimulatedPorts::new(
        SimCluster::builder(3)
            .with_vm(101, "pve1")
            .with_vm(102, "pve1")
            .with_container(201, "pve1")
            .with_ha_guests(&[101])
            .with_ceph(1)
            .build(),
    )
}

fn node_set(names: &[&str]) -> BTreeSet<NodeName> {
    names.iter().map(|name| NodeName::from(*name)).collect()
}

async fn observe_node(ports: &SimulatedPorts, node: &str) -> PveView {
    PvePort::observe_cluster(ports, &node_set(&[node]), &BTreeSet::new(), &node_set(&[node])).await
}

fn build_migration(guest: u32, source: &str, target: &str, method: MoveMethod) -> MigrationRequest {
    let kind = if method == MoveMethod::Restart { GuestKind::Lxc } else { GuestKind::Qemu };
    let source = NodeName::from(source);
    let target = NodeName::from(target);
    MigrationRequest { guest: GuestId(guest), kind, from: source, to: target, how: method, avoid: "pve1".into() }
}

#[tokio::test]
async fn a_basic_read_asks_little_and_a_detailed_read_avoids_the_node() {
    let ports = three_node_ports();
    let quiet = PvePort::observe_cluster(&ports, &BTreeSet::new(), &BTreeSet::new(), &BTreeSet::new()).await;
    assert_eq!((quiet.second, quiet.votes), (Seen::NotAsked, Seen::NotAsked));
    let deep = observe_node(&ports, "pve1").await;
    let member = |seen: &Seen<pitlane_model::observed::ClusterSnapshot>| seen.last_value().map(|o| o.member.clone());
    assert_eq!((member(&deep.first), member(&deep.second)), (Some("pve2".into()), Some("pve3".into())));
    assert_eq!(deep.nodes[&NodeName::from("pve1")].last_value().expect("seen").live.len(), 3);
    assert_eq!(deep.guests.len(), 3);
}

#[tokio::test]
async fn a_dead_node_and_its_guests_are_unknown_and_never_empty() {
    let ports = three_node_ports();
    ports.lock_cluster().node_dies(&"pve1".into());
    ports.advance_secs(30);
    let view = observe_node(&ports, "pve1").await;
    assert!(matches!(view.nodes[&NodeName::from("pve1")], Seen::Unknown { .. }));
    assert!(view.guests.values().all(|seen| matches!(seen, Seen::Unknown { .. })));
    assert_eq!(view.first.last_value().expect("seen").guests.len(), 3);
}

#[tokio::test]
async fn a_member_with_quorum_is_preferred_and_without_quorum_ha_is_unknown() {
    let ports = three_node_ports();
    ports.lock_cluster().partition_node(&"pve2".into(), PartitionKind::Corosync);
    ports.advance_secs(10);
    let view = observe_node(&ports, "pve1").await;
    assert_eq!(view.first.last_value().map(|o| o.member.as_str()), Some("pve3"));
    assert!(!view.second.last_value().expect("it answers").quorate);
    ports.lock_cluster().node_dies(&"pve3".into());
    ports.advance_secs(10);
    let view = observe_node(&ports, "pve1").await;
    assert!(!view.first.last_value().expect("it answers").quorate);
    assert!(matches!(view.ha, Seen::Unknown { why: PortError::Refused(_) }));
}

#[tokio::test]
async fn an_action_takes_effect_even_if_its_response_is_lost() {
    let ports = three_node_ports();
    ports.lock_cluster().inject_failure(PortCall::PveMigrate, InjectedFailure::AnswerLost, 1);
    let lost = ports.migrate(&build_migration(102, "pve1", "pve2", MoveMethod::Live)).await;
    assert!(matches!(lost, Err(PortError::TooSlow(_))));
    ports.advance_secs(30);
    assert_eq!(ports.lock_cluster().guests[&GuestId(102)].node.as_str(), "pve2");
    ports.lock_cluster().inject_failure(PortCall::PveMigrate, InjectedFailure::Slow, 1);
    assert!(ports.migrate(&build_migration(201, "pve1", "pve2", MoveMethod::Restart)).await.is_err());
    ports.advance_secs(30);
    assert_eq!(ports.lock_cluster().guests[&GuestId(201)].node.as_str(), "pve1");
}

#[tokio::test]
async fn one_failed_read_does_not_affect_the_others() {
    let ports = three_node_ports();
    let until = ports.lock_cluster().secs_from_now(60);
    ports.lock_cluster().inject_failure_until(PortCall::PveHa, InjectedFailure::BadResponse, until);
    let view = observe_node(&ports, "pve1").await;
    assert!(matches!(view.ha, Seen::Unknown { why: PortError::BadResponse(_) }));
    assert!(view.first.last_value().is_some());
    ports.advance_secs(60);
    assert!(observe_node(&ports, "pve1").await.ha.last_value().is_some());
}

#[tokio::test]
async fn the_simulated_helper_refuses_what_the_script_refuses() {
    let ports = three_node_ports();
    let unknown = HelperPort::set_maintenance(&ports, &"pve9".into(), OnOff::On).await;
    assert!(unknown.expect_err("no member").message().contains("not a member"));
    ports.lock_cluster().ceph_through_helper = true;
    let bucket = CephPort::set_noout(&ports, &"pve9".into(), OnOff::On, &[].into()).await;
    assert!(bucket.expect_err("no bucket").message().contains("not a CRUSH host"));
    // The helper allows only one node in maintenance, even if the simulation's safety limit is two.
    ports.lock_cluster().safety.nodes_out_max = 2;
    HelperPort::set_maintenance(&ports, &"pve1".into(), OnOff::On).await.expect("accepted");
    let second = HelperPort::set_maintenance(&ports, &"pve2".into(), OnOff::On).await;
    assert!(second.expect_err("one at a time").message().contains("in maintenance already: pve1"));
    HelperPort::set_maintenance(&ports, &"pve1".into(), OnOff::Off).await.expect("giving back is allowed");
    ports.lock_cluster().node_dies(&"pve2".into());
    ports.lock_cluster().node_dies(&"pve3".into());
    ports.advance_secs(1);
    let alone = ports.lock_cluster().helper_set_maintenance(SimActor::Human, &"pve1".into(), &"pve1".into(), OnOff::On);
    assert!(alone.expect_err("no quorum").message().contains("no quorum"));
    ports.lock_cluster().helper.clear();
    let absent = HelperPort::read_helper_status(&ports, &BTreeSet::new()).await;
    assert!(matches!(absent, Seen::Unknown { why: PortError::NotConfigured(_) }));
}

#[tokio::test]
async fn a_repeated_ticket_step_takes_effect_once() {
    let ports = three_node_ports();
    let what = WorkOrder { node: "pve1".into(), title: "fan".into(), body: String::new(), checklist: Vec::new() };
    let key = |subject: &str| StepId::new(CaseId(1), &subject.into());
    ports.lock_cluster().inject_failure(PortCall::TicketOpen, InjectedFailure::AnswerLost, 1);
    assert!(ports.open_work_order(&key("open"), CaseId(1), &what).await.is_err());
    ports.open_work_order(&key("open"), CaseId(1), &what).await.expect("the same one");
    for _ in 0..2 {
        ports.add_comment(&key("comment"), CaseId(1), "hello").await.expect("said");
    }
    ports.lock_cluster().technician_claims_done(CaseId(1));
    let seen = TicketPort::observe_work_order(&ports, CaseId(1)).await;
    assert_eq!(seen.last_value().map(|o| o.status), Some(WorkOrderStatus::Done));
    ports.reopen_work_order(&key("reopen"), CaseId(1), "still broken").await.expect("reopened");
    let (orders, comments) = {
        let world = ports.lock_cluster();
        (world.board.open_orders().len(), world.board.latest_order(CaseId(1)).expect("there").comments.clone())
    };
    assert_eq!((orders, comments), (1, vec!["hello".to_owned(), "still broken".to_owned()]));
}

#[tokio::test]
async fn a_manual_maintenance_ends_in_the_initial_state() {
    let ports = three_node_ports();
    let n1 = NodeName::from("pve1");
    let host = "pve1".into();
    let before = CephPort::observe_ceph(&ports, &[].into()).await.last_value().expect("seen").clone();
    assert!(CephPort::check_host_ok_to_stop(&ports, &host, &before, &[].into()).await.last_value().expect("seen").ok);
    CephPort::fail_mgr(&ports, "pve1", &[].into()).await.expect("a standby takes over");
    HelperPort::set_maintenance(&ports, &n1, OnOff::On).await.expect("accepted");
    CephPort::set_noout(&ports, &host, OnOff::On, &[].into()).await.expect("set");
    ports.migrate(&build_migration(102, "pve1", "pve2", MoveMethod::Live)).await.expect("accepted");
    ports.migrate(&build_migration(201, "pve1", "pve3", MoveMethod::Restart)).await.expect("accepted");
    ports.advance_secs(120);
    ports.lock_cluster().technician_opens_node(&n1);
    ports.advance_secs(3600);
    assert!(
        CephPort::observe_ceph(&ports, &[].into()).await.last_value().expect("seen").osds.values().all(|osd| osd.r#in)
    );
    let unfinished = audit_final_state(&ports.lock_cluster(), &AuditExpectations::default());
    assert!(unfinished.len() >= 4, "{unfinished:?}");
    ports.lock_cluster().technician_closes_node(&n1);
    ports.advance_secs(180);
    CephPort::set_noout(&ports, &host, OnOff::Off, &[].into()).await.expect("cleared");
    HelperPort::set_maintenance(&ports, &n1, OnOff::Off).await.expect("accepted");
    ports.migrate(&build_migration(102, "pve2", "pve1", MoveMethod::Live)).await.expect("accepted");
    ports.migrate(&build_migration(201, "pve3", "pve1", MoveMethod::Restart)).await.expect("accepted");
    ports.advance_secs(180);
    assert_eq!(audit_final_state(&ports.lock_cluster(), &AuditExpectations::default()), Vec::<String>::new());
}
