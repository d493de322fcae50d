//! Tests `pitlane init --cluster-stop` with the stubs of `init.rs`.

use std::fs;

use pitlane::model::ids::NodeName;

use super::init::{create_site_with_member, run_on_member, run_pitlane_init};
use super::lab::write_script;

const GRANT: &str = "acl modify /nodes --users pitlane@pve --roles PitlanePower";
const SUMMARY: &str = "may disarm HA and switch the nodes off";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_cluster_stop_is_allowed_on_request_and_until_it_is_revoked() {
    let site = create_site_with_member().await;
    let root = site.path("member");
    let endpoint = &site.api.endpoints[&NodeName::from("pve1")];
    let marker = root.join("etc/pve/priv/pitlane-cluster-stop");

    // Says whether this run granted the role, whether the marker exists, and whether the summary tells of them.
    let set_up = async |options: &[&str]| {
        site.write_file("member/asked", "");
        let script = run_pitlane_init(&site, &[&["--print"], options].concat()).await.1;
        site.write_file("answer", &run_on_member(&root, &script));
        let (code, _, told) = run_pitlane_init(&site, &["--endpoint", endpoint, "--answer", "answer"]).await;
        assert_eq!(code, Some(0), "{told}");

        let asked = fs::read_to_string(root.join("asked")).expect("there");
        [asked.contains(GRANT), marker.exists(), told.contains(SUMMARY)]
    };

    write_script(&root.join("bin/systemctl"), r#"echo "$*" >"$PITLANE_INIT_ROOT/systemctl""#);
    let arming = ["usr/local/sbin/pitlane-arm-ha", "etc/systemd/system/pitlane-arm-ha.service"];
    let is_arming_installed = || arming.map(|file| root.join(file).exists());

    assert_eq!(set_up(&[]).await, [false; 3]);
    assert_eq!(is_arming_installed(), [false; 2]);
    assert_eq!(set_up(&["--cluster-stop"]).await, [true; 3]);
    assert_eq!(is_arming_installed(), [true; 2]);
    assert_eq!(
        fs::read_to_string(root.join("systemctl")).expect("called"),
        "--quiet enable --now pitlane-arm-ha.service\n"
    );
    assert_eq!(set_up(&[]).await, [true; 3], "a later run keeps it");

    fs::remove_file(root.join("acl.PitlanePower")).expect("it was granted");
    assert_eq!(set_up(&[]).await, [false, true, false], "a revoked role does not come back unasked");

    run_on_member(&root, &run_pitlane_init(&site, &["--undo", "--print"]).await.1);
    assert!(!marker.exists() && !root.join("role.PitlanePower").exists());
    assert_eq!(is_arming_installed(), [false; 2]);
}
