//! The Ceph adapter against real Ceph daemons: three hosts, two OSDs each, three monitors, two managers.

use std::fs;
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use pitlane::adapters::ceph::{CephClient, CephProgram, CephTimeouts};
use pitlane::model::ids::{HostName, OsdId};
use pitlane::model::observed::{CephView, PoolKind};
use pitlane::model::on_off::OnOff;
use pitlane::model::seen::{PortError, Seen};
use pitlane::ports::CephPort;
use serde_json::Value;

use crate::end_to_end::lab::{LabEnvironment, RealClock, poll_until};

/// Generous, because the whole test run may share two busy cores.
const WAIT_TIMEOUT: Duration = Duration::from_secs(90);

fn ceph_program(lab: &LabEnvironment) -> CephProgram {
    CephProgram {
        program: lab.get_fact("program").into(),
        conf: lab.get_fact("conf").into(),
        keyring: lab.get_fact("keyring").into(),
        name: lab.get_fact("name"),
    }
}

fn new_ceph_client(program: CephProgram) -> CephClient {
    CephClient::new(Arc::new(program), Arc::new(RealClock), CephTimeouts::default())
}

/// Runs the `ceph` command as administrator and returns its JSON output. Tests use it to inspect the cluster and to
/// inject faults.
pub fn run_ceph_admin(lab: &LabEnvironment, args: &[&str]) -> Value {
    let out = run_ceph_as(lab, "client.admin", "admin_keyring", args);
    assert!(out.status.success(), "{args:?}: {}", String::from_utf8_lossy(&out.stderr));
    serde_json::from_slice(&out.stdout).unwrap_or(Value::Null)
}

pub fn run_ceph_as(lab: &LabEnvironment, name: &str, keyring: &str, args: &[&str]) -> std::process::Output {
    Command::new(lab.get_fact("program"))
        .args(["--conf", &lab.get_fact("conf"), "--name", name, "--keyring", &lab.get_fact(keyring)])
        .args(["--connect-timeout", "20", "--format", "json"])
        .args(args)
        .output()
        .expect("the client is installed, the lab found it")
}

async fn wait_for_ceph_view(ceph: &CephClient) -> CephView {
    let sound = |seen: &Seen<CephView>| seen.last_value().is_some();
    let seen =
        poll_until("a look that sees", WAIT_TIMEOUT, || async { ceph.observe_ceph(&[].into()).await }, sound).await;
    seen.last_value().expect("it was just seen").clone()
}

fn expect_unknown<T: std::fmt::Debug>(seen: Seen<T>) -> PortError {
    match seen {
        Seen::Unknown { why } => why,
        other => panic!("it must be unknown, not {other:?}"),
    }
}

fn node2_host() -> HostName {
    "node2".into()
}

/// All checks share one lab, because it takes 20 s to start. Each check leaves the lab as it found it.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run ceph"]
async fn the_ceph_adapter_works_against_real_daemons() {
    let lab = LabEnvironment::start("ceph-lab", &[]);
    let ceph = new_ceph_client(ceph_program(&lab));
    check_ceph_view(&ceph).await;
    check_ok_to_stop_considers_osds_together(&ceph).await;
    check_unknown_osd_may_not_stop(&lab, &ceph).await;
    check_noout_is_set_and_cleared(&lab, &ceph).await;
    check_key_cannot_run_harmful_commands(&lab);
    check_errors_for_wrong_credentials(&lab).await;
    check_manager_failover(&ceph).await;
    check_lost_quorum_becomes_unknown(&lab, &ceph).await;
}

pub async fn check_ceph_view(ceph: &CephClient) {
    let clean = |seen: &Seen<CephView>| {
        seen.last_value().is_some_and(|view| !view.pgs.is_empty() && view.unclean_pg_counts_by_state().is_empty())
    };
    let seen = poll_until(
        "every placement group clean",
        WAIT_TIMEOUT,
        || async { ceph.observe_ceph(&[].into()).await },
        clean,
    )
    .await;
    let view = seen.last_value().expect("a look that sees").clone();
    let names = |names: &[&str]| names.iter().map(|&n| n.to_owned()).collect();
    assert_eq!(
        (view.quorum.clone(), view.monitors.clone()),
        (names(&["node1", "node2", "node3"]), names(&["node1", "node2", "node3"]))
    );
    assert_eq!(view.osds.len(), 6, "{:?}", view.osds);
    assert!(view.osds.values().all(|osd| osd.up && osd.r#in), "{:?}", view.osds);
    let of_node2: Vec<u32> = view.osds_on_host(&node2_host()).map(|(id, _)| id.0).collect();
    assert_eq!(of_node2, [2, 3]);
    assert_eq!(view.hosts.len(), 3, "each host by what its OSDs say: {:?}", view.hosts);
    assert!(view.hosts.iter().all(|(node, host)| node.0 == host.0), "{:?}", view.hosts);
    assert_eq!(view.crush_hosts_without_member().len(), 0);
    assert!(view.active_mgr.is_some() && view.standby_mgrs.len() == 1, "{view:?}");
    assert!(!view.pgs.is_empty() && view.unclean_pg_counts_by_state().is_empty(), "{:?}", view.pgs);
    let pool = view.pools.iter().find(|p| p.name == "lab").expect("the lab's pool");
    assert_eq!((pool.kind, pool.size, pool.min_size), (PoolKind::Replicated, 3, 2));
    assert_eq!(pool.failure_domain, "host");
    assert!(!view.flags.contains("noout") && view.host_flags.is_empty(), "{:?}", view.host_flags);
}

async fn check_ok_to_stop_considers_osds_together(ceph: &CephClient) {
    let mut view = wait_for_ceph_view(ceph).await;
    let host = ceph.check_host_ok_to_stop(&node2_host(), &view, &[].into()).await;
    let host = host.last_value().expect("an answer");
    assert!(host.ok && host.ok_pgs > 0 && host.bad_pgs == 0, "{host:?}");
    // Add the OSDs of a second host. Each host could stop alone, but together they endanger every object with copies on
    // both.
    view.osds.get_mut(&OsdId(0)).expect("osd.0").host = node2_host();
    view.osds.get_mut(&OsdId(1)).expect("osd.1").host = node2_host();
    let both = ceph.check_host_ok_to_stop(&node2_host(), &view, &[].into()).await;
    let both = both.last_value().expect("EBUSY is an answer");
    assert!(!both.ok && both.bad_pgs > 0, "{both:?}");
    assert_eq!(
        expect_unknown(ceph.check_host_ok_to_stop(&"nosuch".into(), &view, &[].into()).await).metric_label(),
        "refused"
    );
}

/// Ceph's `ok-to-stop` approves an OSD that does not exist, even alongside one that does. pitlane therefore refuses to
/// ask about an OSD that is not in the OSD tree.
async fn check_unknown_osd_may_not_stop(lab: &LabEnvironment, ceph: &CephClient) {
    let view = wait_for_ceph_view(ceph).await;
    let yes = run_ceph_admin(lab, &["osd", "ok-to-stop", "99"]);
    assert_eq!((&yes["ok_to_stop"], &yes["num_ok_pgs"]), (&true.into(), &0.into()), "{yes}");
    for ids in [vec![OsdId(99)], vec![OsdId(2), OsdId(99)]] {
        let error = expect_unknown(ceph.check_osds_ok_to_stop(&ids.into_iter().collect(), &view, &[].into()).await);
        assert!(error.metric_label() == "refused" && error.to_string().contains("no OSD 99"), "{error}");
    }
    let one = ceph.check_osds_ok_to_stop(&[OsdId(2)].into(), &view, &[].into()).await;
    assert!(one.last_value().is_some_and(|one| one.ok && one.ok_pgs > 0), "{one:?}");
}

pub async fn check_noout_is_set_and_cleared(lab: &LabEnvironment, ceph: &CephClient) {
    let flags = || run_ceph_admin(lab, &["osd", "dump"])["crush_node_flags"].to_string();
    let epoch = || run_ceph_admin(lab, &["osd", "dump"])["epoch"].as_u64().expect("an epoch");
    assert_eq!(ceph.set_noout(&node2_host(), OnOff::On, &[].into()).await, Ok(()));
    assert_eq!(flags(), r#"{"node2":["noout"]}"#);
    let view = wait_for_ceph_view(ceph).await;
    assert!(view.has_noout(&node2_host()) && view.host_flags.len() == 1, "{:?}", view.host_flags);
    assert!(view.checks.contains_key("OSD_FLAGS"), "{:?}", view.checks);
    let before = epoch();
    assert_eq!(ceph.set_noout(&node2_host(), OnOff::On, &[].into()).await, Ok(()));
    assert_eq!(epoch(), before, "what is so already is not written again");
    assert_eq!(ceph.set_noout(&node2_host(), OnOff::Off, &[].into()).await, Ok(()));
    assert_eq!(ceph.set_noout(&node2_host(), OnOff::Off, &[].into()).await, Ok(()));
    assert_eq!(flags(), "{}");
    let refused = ceph.set_noout(&"default".into(), OnOff::On, &[].into()).await;
    assert_eq!(refused.expect_err("the root is no host").metric_label(), "refused");
    assert_eq!(flags(), "{}");
}

fn check_key_cannot_run_harmful_commands(lab: &LabEnvironment) {
    let harm: [&[&str]; 5] = [
        &["osd", "out", "1"],
        &["osd", "set", "noout"],
        &["osd", "set-group", "noin", "node2"],
        &["auth", "ls"],
        &["osd", "pool", "delete", "lab", "lab", "--yes-i-really-really-mean-it"],
    ];
    for args in harm {
        let out = run_ceph_as(lab, &lab.get_fact("name"), "keyring", args);
        assert!(!out.status.success(), "{args:?} must be refused");
    }
    let osds = run_ceph_admin(lab, &["osd", "tree"]);
    let inside = osds["nodes"].as_array().expect("nodes").iter().filter(|n| n["reweight"] == 1.0).count();
    assert_eq!(inside, 6, "{osds}");
}

async fn check_errors_for_wrong_credentials(lab: &LabEnvironment) {
    let stranger = lab.work_dir().join("stranger.keyring");
    let ours = fs::read_to_string(lab.get_fact("keyring")).expect("our key");
    fs::write(&stranger, ours.replace("client.pitlane", "client.nobody")).expect("a file");
    let unknown = CephProgram { keyring: stranger, name: "client.nobody".into(), ..ceph_program(lab) };
    let error = expect_unknown(new_ceph_client(unknown).observe_ceph(&[].into()).await);
    assert_eq!(error.metric_label(), "refused", "{error}");
    let missing = CephProgram { keyring: lab.work_dir().join("none"), ..ceph_program(lab) };
    assert_eq!(
        expect_unknown(new_ceph_client(missing).observe_ceph(&[].into()).await).metric_label(),
        "not_configured"
    );
    let no_conf = CephProgram { conf: lab.work_dir().join("none.conf"), ..ceph_program(lab) };
    let error = expect_unknown(new_ceph_client(no_conf).observe_ceph(&[].into()).await);
    assert_eq!(error.metric_label(), "not_configured", "{error}");
}

pub async fn check_manager_failover(ceph: &CephClient) {
    let view = wait_for_ceph_view(ceph).await;
    let first = view.active_mgr.expect("an active manager");
    assert_eq!(ceph.fail_mgr(&first, &[].into()).await, Ok(()));
    let moved = |seen: &Seen<CephView>| {
        seen.last_value()
            .is_some_and(|v| v.active_mgr.as_ref().is_some_and(|now| *now != first) && v.standby_mgrs.contains(&first))
    };
    let seen =
        poll_until("the other manager", WAIT_TIMEOUT, || async { ceph.observe_ceph(&[].into()).await }, moved).await;
    assert_eq!(ceph.fail_mgr(&first, &[].into()).await, Ok(()), "it stands by already");
    // At first the new manager does not know all placement groups and asks for a retry, which the adapter does itself.
    let view = seen.last_value().expect("it was just seen");
    let host = ceph.check_host_ok_to_stop(&node2_host(), view, &[].into()).await;
    assert!(host.last_value().is_some_and(|h| h.ok && h.ok_pgs > 0), "{host:?}");
}

async fn check_lost_quorum_becomes_unknown(lab: &LabEnvironment, ceph: &CephClient) {
    let view = wait_for_ceph_view(ceph).await;
    for host in ["2", "3"] {
        let out = lab.run_command("kill-host", &[host]);
        assert!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr));
    }
    // For some seconds the last monitor may still list the old quorum and know the old state.
    let timed = || async {
        let began = Instant::now();
        (ceph.observe_ceph(&[].into()).await, began.elapsed())
    };
    let is_unknown = |(seen, _): &(Seen<CephView>, Duration)| seen.last_value().is_none();
    let (seen, took) = poll_until("a lost quorum", WAIT_TIMEOUT, timed, is_unknown).await;
    assert!(took < Duration::from_secs(17), "{took:?}");
    let error = expect_unknown(seen);
    assert!(matches!(error.metric_label(), "unreachable" | "too_slow"), "{error}");
    // Use a shorter timeout than usual, because these calls hang until it expires.
    let short = CephTimeouts { call: Duration::from_secs(6), ..CephTimeouts::default() };
    let hasty = CephClient::new(Arc::new(ceph_program(lab)), Arc::new(RealClock), short);
    let host = node2_host();
    let began = Instant::now();
    let avoid = &[].into();
    let (asked, marked) =
        tokio::join!(hasty.check_host_ok_to_stop(&host, &view, avoid), hasty.set_noout(&host, OnOff::On, avoid));
    assert!(asked.last_value().is_none(), "{asked:?}");
    assert!(marked.is_err(), "{marked:?}");
    assert!(began.elapsed() < Duration::from_secs(20), "{:?}", began.elapsed());
    for host in ["2", "3"] {
        let out = lab.run_command("start-host", &[host]);
        assert!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr));
    }
    let whole = |seen: &Seen<CephView>| {
        seen.last_value()
            .is_some_and(|v| v.osds.values().all(|o| o.up && o.r#in) && v.unclean_pg_counts_by_state().is_empty())
    };
    let seen =
        poll_until("all OSDs back and clean", WAIT_TIMEOUT, || async { ceph.observe_ceph(&[].into()).await }, whole)
            .await;
    assert_eq!(seen.last_value().expect("seen").hosts, view.hosts);
}
