//! Tests the key that `pitlane init` creates for `ceph.client`. The printed script runs on a member, and its key must
//! permit everything that pitlane does. Each capability is then removed in turn and must be reported as missing.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;

use pitlane::adapters::ceph::{CephClient, CephProgram, CephTimeouts};
use pitlane::model::api::rights::CEPH_CAPABILITIES;
use pitlane::model::time::Time;
use pitlane::sim::SimCluster;
use serde_json::{Value, json};
use tokio::task::spawn_blocking;

use crate::end_to_end::ceph_real::{
    check_ceph_view, check_manager_failover, check_noout_is_set_and_cleared, run_ceph_admin, run_ceph_as,
};
use crate::end_to_end::init::{create_member_root, run_on_member};
use crate::end_to_end::lab::{LabEnvironment, RealClock};
use crate::end_to_end::site::TestSite;

const KEYRING: &str = "secrets/ceph.client.pitlane.keyring";

/// The monitor capabilities that pitlane needs, in the syntax of `ceph auth caps`.
const MON_CAPABILITIES: [&str; 4] = [
    "allow r",
    r#"allow command "osd set-group" with flags=noout"#,
    r#"allow command "osd unset-group" with flags=noout"#,
    r#"allow command "mgr fail""#,
];

struct CephKeyFixture {
    site: TestSite,
    lab: LabEnvironment,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run ceph"]
async fn the_key_from_init_suffices_and_each_missing_capability_is_reported() {
    let lab = spawn_blocking(|| LabEnvironment::start("ceph-lab", &[])).await;
    let lab = lab.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()));
    let world = SimCluster::builder(3).with_vm(101, "pve1").with_ceph(2).starting_at(Time::now()).build();
    let fixture = CephKeyFixture { site: TestSite::new(world, 1.0).await, lab };
    // Remove the lab's own key of this name; it would hide a script that fails to create one.
    run_ceph_admin(&fixture.lab, &["auth", "rm", "client.pitlane"]);
    fixture.run_init().await;

    let ceph = fixture.new_ceph_client();
    check_ceph_view(&ceph).await;
    check_noout_is_set_and_cleared(&fixture.lab, &ceph).await;
    check_manager_failover(&ceph).await;

    let (code, found) = fixture.run_config_check().await;
    assert_eq!((code, &found["ceph"]), (0, &json!({"key": "client.pitlane", "lacks": [], "unclear": []})));
    fixture.check_missing_capabilities_are_reported(&ceph).await;

    let undo = fixture.site.run_cli("alice", &["--config", "new/pitlane.yaml", "init", "--undo", "--print"]).await;
    for _ in 0..2 {
        run_on_member(&fixture.site.path("member"), &undo.out);
    }
    let gone = run_ceph_as(&fixture.lab, "client.admin", "admin_keyring", &["auth", "get", "client.pitlane"]);
    assert_eq!(gone.status.code(), Some(2), "{gone:?}");
    let (code, found) = fixture.run_config_check().await;
    let error = found["ceph"]["error"].as_str().unwrap_or_default();
    assert!(code == 1 && error.contains("does not accept our key"), "{found}");
}

impl CephKeyFixture {
    /// Runs the printed script twice to check that it is idempotent, then passes its output back to `pitlane init`.
    async fn run_init(&self) {
        let root = self.site.path("member");
        create_member_root(&root, &self.site.api.ca_pem);
        // Without this host key, init does not set up the helper, which has its own tests.
        fs::remove_file(root.join("etc/ssh/ssh_host_ed25519_key.pub")).expect("ours");
        fs::copy(self.lab.get_fact("conf"), root.join("etc/pve/ceph.conf")).expect("ours");
        symlink(PathBuf::from(self.lab.get_fact("bin")).join("ceph"), root.join("bin/ceph")).expect("ours");

        self.site.write_file("new/pitlane.yaml", &format!("ceph: {{client: {{keyring: {KEYRING}}}}}\n"));
        let endpoint = self.site.api.endpoints.values().next().expect("a member").clone();
        let init = ["--config", "new/pitlane.yaml", "init", "--endpoint", &endpoint];
        let printed = self.site.run_cli("alice", &[&init[..], &["--print"]].concat()).await;
        assert_eq!(printed.code, 0, "{printed:?}");
        let first = run_on_member(&root, &printed.out);
        let made = run_ceph_admin(&self.lab, &["auth", "get", "client.pitlane"]);
        let second = run_on_member(&root, &printed.out);
        assert_eq!(run_ceph_admin(&self.lab, &["auth", "get", "client.pitlane"]), made);
        let key = |answer: &str| answer.split("--- ").find(|part| part.starts_with("ceph.client")).map(str::to_owned);
        assert!(key(&first).is_some_and(|key| key.contains("key = ")), "{first}");
        assert_eq!(key(&first), key(&second));

        self.site.write_file("answer", &second);
        let done = self.site.run_cli("alice", &[&init[..], &["--answer", "answer"]].concat()).await;
        assert_eq!(done.code, 0, "{done:?}");

        // The client must be of the lab's release, and this machine has an older one or none.
        let written = fs::read_to_string(self.site.path("new/pitlane.yaml.new")).expect("init wrote it");
        let client = format!("client: {{program: {}, ", self.lab.get_fact("program"));
        self.site.write_file("new/pitlane.yaml", &written.replacen("client: {", &client, 1));
    }

    fn new_ceph_client(&self) -> CephClient {
        let program = CephProgram {
            program: self.lab.get_fact("program").into(),
            conf: self.site.path("new/ceph.conf"),
            keyring: self.site.path("new").join(KEYRING),
            name: "client.pitlane".to_owned(),
        };
        CephClient::new(Arc::new(program), Arc::new(RealClock), CephTimeouts::default())
    }

    /// Runs `config check --send` with the configuration that init wrote. Returns the exit code and the JSON output.
    async fn run_config_check(&self) -> (i32, Value) {
        let words = ["--config", "new/pitlane.yaml", "--json", "config", "check", "--send"];
        let output = self.site.run_cli("alice", &words).await;
        (output.code, serde_json::from_str(&output.out).unwrap_or_else(|why| panic!("{why}: {output:?}")))
    }

    async fn check_missing_capabilities_are_reported(&self, ceph: &CephClient) {
        let marks = || {
            let osds = run_ceph_admin(&self.lab, &["osd", "dump"]);
            let mgrs = run_ceph_admin(&self.lab, &["mgr", "dump"]);
            (osds["epoch"].clone(), mgrs["active_gid"].clone(), mgrs["standbys"].clone())
        };
        let before = marks();
        for (index, capability) in MON_CAPABILITIES.iter().enumerate() {
            let rest: Vec<&str> = MON_CAPABILITIES.iter().filter(|other| *other != capability).copied().collect();
            self.set_capabilities(&["mon", &rest.join(", "), "mgr", "allow r"]);
            let found = ceph.probe_capabilities().await.expect("Ceph answers");
            assert_eq!(found.lacks, [format!("mon '{capability}'")], "{found:?}");
            // Without the first capability (`allow r`) the manager cannot be found, so its capability cannot be
            // checked.
            assert_eq!(found.unclear.len(), usize::from(index == 0), "{found:?}");
        }
        self.set_capabilities(&["mon", &MON_CAPABILITIES.join(", ")]);

        let remedy = format!("ceph auth caps client.pitlane {CEPH_CAPABILITIES}");
        let output = self.site.run_cli("alice", &["--config", "new/pitlane.yaml", "config", "check", "--send"]).await;
        assert!(
            output.code == 1 && output.out.contains("lacks mgr 'allow r'") && output.out.contains(&remedy),
            "{output:?}"
        );
        assert_eq!(marks(), before, "to ask changes nothing");

        // Run the suggested remedy exactly as printed.
        let path = format!("{}:{}", self.lab.get_fact("bin"), std::env::var("PATH").expect("a path"));
        let done = Command::new("sh").args(["-c", &remedy]).env("PATH", path).output().expect("a shell");
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        let found = ceph.probe_capabilities().await.expect("Ceph answers");
        assert!(found.is_acceptable(), "{found:?}");
    }

    fn set_capabilities(&self, caps: &[&str]) {
        run_ceph_admin(&self.lab, &[&["auth", "caps", "client.pitlane"], caps].concat());
    }
}
