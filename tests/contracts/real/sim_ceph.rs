//! Runs pitlane's Ceph client against the fake `ceph` in `tests/lab/bin`. It must see the simulated cluster exactly as
//! the in-memory port does.

use std::collections::BTreeSet;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::sync::Arc;

use pitlane::adapters::ceph::{CephClient, CephProgram, CephTimeouts};
use pitlane::model::ids::{HostName, NodeName};
use pitlane::model::on_off::OnOff;
use pitlane::model::seen::Seen;
use pitlane::ports::CephPort;
use pitlane::sim::SimulatedPorts;
use pitlane::sim::world::SimActor;
use serde_json::{Value, json};

use crate::contracts::sim_world::{ApiLab, recorded_cluster};

/// Returns a client whose program is the fake `ceph` in `folder`. The simulation's address is written there too,
/// because pitlane starts the program without an environment.
fn fake_ceph_client(lab: &ApiLab, folder: &tempfile::TempDir) -> CephClient {
    let tool = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/lab/bin/sim-tool");
    let program = folder.path().join("ceph");
    symlink(tool, &program).expect("linked");
    lab.api.write_member_state_files(&NodeName::from("pve2"), folder.path()).expect("written");
    let keyring = folder.path().join("keyring");
    std::fs::write(&keyring, "[client.pitlane]\n").expect("written");
    let program = CephProgram { program, conf: "/etc/ceph/ceph.conf".into(), keyring, name: "client.pitlane".into() };
    CephClient::new(Arc::new(program), Arc::new(in_memory_ports(lab)), CephTimeouts::default())
}

fn in_memory_ports(lab: &ApiLab) -> SimulatedPorts {
    SimulatedPorts::from(Arc::clone(&lab.world))
}

fn seen_as_json<T: serde::Serialize>(seen: &Seen<T>) -> Value {
    serde_json::to_value(seen).expect("a view is JSON")
}

#[tokio::test]
#[ignore = "needs root or other programs: tests/run real_modules"]
async fn the_client_and_the_in_memory_port_see_the_same_ceph() {
    let lab = ApiLab::start_paused(recorded_cluster()).await;
    let folder = tempfile::tempdir().expect("a directory");
    let over_shell = fake_ceph_client(&lab, &folder);
    let direct = in_memory_ports(&lab);
    let host = HostName::from("pve1");

    let compare = async |what: &str| {
        let shell = over_shell.observe_ceph(&[].into()).await;
        let straight = CephPort::observe_ceph(&direct, &[].into()).await;
        let mut shell = seen_as_json(&shell);
        let mut straight = seen_as_json(&straight);
        let seen = |view: &Value| view["known"]["value"].is_object();
        assert!(seen(&shell) && seen(&straight), "{what}: {shell} {straight}");
        // The in-memory port omits the flags that every cluster has.
        for view in [&mut shell, &mut straight] {
            let internal = ["sortbitwise", "recovery_deletes", "purged_snapdirs", "pglog_hardlimit"];
            if let Some(flags) = view["known"]["value"]["flags"].as_array_mut() {
                flags.retain(|flag| !internal.contains(&flag.as_str().unwrap_or_default()));
            }
            // The simulation knows when noout was set, but the client only knows when it first saw it.
            view["known"]["value"].as_object_mut().map(|view| view.remove("noout_since"));
        }
        assert_eq!(shell["known"]["value"], straight["known"]["value"], "{what}");
    };
    compare("healthy").await;

    over_shell.set_noout(&host, OnOff::On, &[].into()).await.expect("taken");
    compare("noout on pve1").await;
    let Seen::Known { value: view, .. } = over_shell.observe_ceph(&[].into()).await else { panic!("it was seen") };
    assert_eq!(view.host_flags[&host], BTreeSet::from(["noout".to_owned()]));
    let joint = seen_as_json(&over_shell.check_host_ok_to_stop(&host, &view, &[].into()).await);
    assert_eq!(
        joint["known"]["value"],
        seen_as_json(&CephPort::check_host_ok_to_stop(&direct, &host, &view, &[].into()).await)["known"]["value"]
    );
    assert_eq!(joint["known"]["value"]["ok"], true);
    over_shell.fail_mgr("pve1", &[].into()).await.expect("failed over");
    over_shell.set_noout(&host, OnOff::Off, &[].into()).await.expect("given back");
    lab.api.advance_secs(30).expect("alive");
    compare("given back").await;

    lab.change_cluster(|world| world.node_dies(&"pve3".into()));
    lab.api.advance_secs(120).expect("alive");
    compare("pve3 dead").await;
    let effects = lab.world.lock().expect("the world lives").count_effects_by(SimActor::Pitlane);
    assert_eq!(json!(effects), json!({ "noout_on": 1, "noout_off": 1, "fail_mgr": 1 }));
}
