//! `pitlane doctor` asks the real `pitlane-restore` behind a real sshd on each node.

use std::fs;
use std::process::Command;

use crate::end_to_end::helper_labs::HelperLabs;
use crate::end_to_end::site::{TestSite, small_cluster};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn doctor_says_for_each_node_whether_the_restore_script_answers() {
    let site = TestSite::new(small_cluster(1), 1.0).await;
    let helpers = HelperLabs::start(&site, &["pve1", "pve2"], None);
    let made =
        Command::new("ssh-keygen").args(["-q", "-t", "ed25519", "-N", "", "-f"]).arg(site.path("restore")).status();
    assert!(made.expect("ssh-keygen is installed").success());
    let key = fs::read_to_string(site.path("restore.pub")).expect("it was just made");
    fs::create_dir_all(site.path("node/proc/sys/kernel")).expect("our own directory");
    site.write_file("node/proc/sys/kernel/hostname", "pve1\n");
    let script = format!("{}/src/adapters/helper/pitlane-restore", env!("CARGO_MANIFEST_DIR"));
    for (node, program) in [("pve1", script.as_str()), ("pve2", "/nowhere/pitlane-restore")] {
        let command = format!("env PITLANE_RESTORE_ROOT={} {program} --tests-only", site.path("node").display());
        helpers.edit_authorized_key(node, |lines| format!("{lines}restrict,command=\"{command}\" {key}"));
    }
    site.write_config(&format!("ceph: {{setup: none}}\n{}  restore_key: restore\n", helpers.config_section()));

    let output = site.run_cli("alice", &["doctor"]).await;
    for words in ["pitlane-restore answers on pve1", "pitlane-restore is not installed on pve2"] {
        assert!(output.out.contains(words), "{words}: {output:?}");
    }
}
