//! Tests the helper adapter against a real sshd and the real `pitlane-hand`. Small scripts replace Proxmox's tools.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use pitlane::adapters::ceph::{CephCommand, CephRunner, CephThroughHelper};
use pitlane::adapters::helper::{HelperConfig, HelperMember, SharedConnections, SshHelper};
use pitlane::model::ids::NodeName;
use pitlane::model::on_off::OnOff;
use pitlane::model::seen::Seen;
use pitlane::ports::HelperPort;
use serde_json::json;

use crate::end_to_end::lab::{LabEnvironment, RealClock, write_script};

/// The stub commands of one cluster. All members share them, as they share `/etc/pve`.
struct StubTools {
    dir: tempfile::TempDir,
}

impl StubTools {
    fn new() -> Self {
        let dir = tempfile::Builder::new().prefix("tools").tempdir().expect("a directory");
        let tools = Self { dir };
        let at = tools.dir.path().display().to_string();
        tools.write_file("quorate", "Yes");
        tools.write_file("flags", "{}");
        tools.write_file("active", "node1");
        tools.install_stub("pvecm", &format!("printf 'Quorate:          %s\\n' \"$(cat {at}/quorate)\""));
        tools.install_stub("ha-manager", &format!("echo \"$*\" >>{at}/asked"));
        tools.install_stub(
            "ceph",
            &format!(
                r#"case "$*" in
"--connect-timeout 5 --format json") while read -r command; do "$0" $command --format json; echo; done ;;
"osd tree --format json") echo '{{"nodes":[{{"id":-3,"name":"node2","type":"host"}},{{"id":2,"name":"osd.2","type":"osd"}}],"stray":[]}}' ;;
"osd dump --format json") printf '{{"crush_node_flags":%s}}' "$(cat {at}/flags)" ;;
"osd set-group noout node2") echo '{{"node2":["noout"]}}' >{at}/flags ;;
"osd unset-group noout node2") echo '{{}}' >{at}/flags ;;
"mgr dump --format json") printf '{{"active_name":"%s","standbys":[{{"name":"node9"}}]}}' "$(cat {at}/active)" ;;
"mgr fail node1") echo node9 >{at}/active ;;
*) echo "not expected: $*" >&2; exit 22 ;;
esac"#
            ),
        );
        tools
    }

    fn bin_dir(&self) -> PathBuf {
        self.dir.path().join("bin")
    }

    fn write_file(&self, name: &str, text: &str) {
        fs::write(self.dir.path().join(name), text).expect("our own directory");
    }

    fn ha_manager_calls(&self) -> String {
        fs::read_to_string(self.dir.path().join("asked")).unwrap_or_default()
    }

    fn install_stub(&self, name: &str, body: &str) {
        fs::create_dir_all(self.bin_dir()).expect("our own directory");
        write_script(&self.bin_dir().join(name), body);
    }

    /// Creates a root directory with `/etc/pve` as the named member sees it.
    fn create_member_root(&self, name: &str) -> PathBuf {
        let root = self.dir.path().join(name);
        fs::create_dir_all(root.join("etc/pve/ha")).expect("our own directory");
        let members = json!({"nodename": name, "nodelist": {"pve1": {"id": 1}, "pve2": {"id": 2}, "pve3": {"id": 3}}});
        fs::write(root.join("etc/pve/.members"), members.to_string()).expect("our own directory");
        fs::write(root.join("etc/pve/ceph.conf"), "").expect("our own directory");
        fs::write(root.join("etc/pve/ha/manager_status"), "{}").expect("our own directory");
        root
    }

    fn start_member_sshd(&self, name: &str) -> LabEnvironment {
        let bin = self.bin_dir();
        let root = self.create_member_root(name);
        LabEnvironment::start("sshd-lab", &["--bin", path_str(&bin), "--root", path_str(&root)])
    }
}

fn path_str(path: &Path) -> &str {
    path.to_str().expect("plain names")
}

fn new_ssh_helper(members: &[(&str, &LabEnvironment)], known_hosts: &Path) -> SshHelper {
    SshHelper::new(grant_access(members, known_hosts), Arc::new(RealClock))
}

/// Authorizes one key on these members, and collects their host keys in `known_hosts`.
fn grant_access(members: &[(&str, &LabEnvironment)], known_hosts: &Path) -> HelperConfig {
    let lines: String = members
        .iter()
        .map(|(_, lab)| fs::read_to_string(lab.get_fact("known_hosts")).expect("the lab's file"))
        .collect();
    fs::write(known_hosts, lines).expect("our own directory");
    // A real cluster authorizes the same pitlane key on every member, so authorize the first lab's key in all labs.
    let key = PathBuf::from(members[0].1.get_fact("key"));
    let public = fs::read_to_string(key.with_extension("pub")).expect("the lab's key");
    for (_, lab) in members {
        let path = lab.work_dir().join("authorized_keys");
        let line = fs::read_to_string(&path).expect("the lab's file");
        let forced = line.split(" ssh-ed25519 ").next().expect("options first");
        fs::write(&path, format!("{forced} {public}")).expect("the lab's file");
    }
    let to = |(node, lab): &(&str, &LabEnvironment)| HelperMember {
        node: NodeName::from(*node),
        address: lab.get_fact("host"),
        port: lab.get_fact("port").parse().expect("a port"),
    };
    HelperConfig {
        ssh: PathBuf::from("/usr/bin/ssh"),
        key,
        work_key: None,
        known_hosts: known_hosts.to_owned(),
        user: members[0].1.get_fact("user"),
        members: members.iter().map(to).collect(),
        call_timeout: Duration::from_secs(60),
        total_timeout: Duration::from_secs(90),
        connections: None,
    }
}

fn node_set(names: &[&str]) -> BTreeSet<NodeName> {
    names.iter().map(|&n| n.into()).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn the_real_helper_behind_a_real_sshd() {
    let tools = StubTools::new();
    let one = tools.start_member_sshd("pve1");
    let two = tools.start_member_sshd("pve2");
    let hosts = tools.dir.path().join("known hosts");
    let helper = new_ssh_helper(&[("pve1", &one), ("pve2", &two)], &hosts);

    let seen = helper.read_helper_status(&node_set(&[])).await;
    let view = seen.last_value().unwrap_or_else(|| panic!("{seen:?}")).clone();
    assert_eq!((view.member.as_str(), view.version.as_str(), view.quorate), ("pve1", "7", true));
    let seen = helper.read_helper_status(&node_set(&["pve1"])).await;
    assert_eq!(seen.last_value().map(|view| view.member.as_str()), Some("pve2"), "{seen:?}");

    assert_eq!(helper.set_maintenance(&"pve3".into(), OnOff::On).await, Ok(()));
    assert_eq!(helper.set_maintenance(&"pve3".into(), OnOff::Off).await, Ok(()));
    let asked = "crm-command node-maintenance enable pve3\ncrm-command node-maintenance disable pve3\n";
    assert_eq!(tools.ha_manager_calls(), asked);
    let stranger = helper.set_maintenance(&"pve9".into(), OnOff::On).await.expect_err("no such member");
    assert_eq!(
        (stranger.metric_label(), stranger.message()),
        ("refused", "pve2: pve9 is not a member of this cluster"),
        "the member that answered last is asked"
    );

    tools.write_file("quorate", "No");
    let alone = helper.set_maintenance(&"pve3".into(), OnOff::On).await.expect_err("no quorum, no taking");
    assert_eq!(alone.metric_label(), "refused", "{alone}");
    assert_eq!(helper.set_maintenance(&"pve3".into(), OnOff::Off).await, Ok(()), "giving back is always allowed");
    let seen = helper.read_helper_status(&node_set(&[])).await;
    assert!(seen.last_value().is_some_and(|view| !view.quorate), "{seen:?}");
    tools.write_file("quorate", "Yes");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn unreachable_or_misidentified_members_are_not_used() {
    let tools = StubTools::new();
    let one = tools.start_member_sshd("pve1");
    let two = tools.start_member_sshd("pve2");
    let hosts = tools.dir.path().join("known_hosts");

    // The addresses are swapped, so each member answers under the wrong name.
    let mixed = new_ssh_helper(&[("pve2", &one), ("pve1", &two)], &hosts);
    let Seen::Unknown { why } = mixed.read_helper_status(&node_set(&["pve1"])).await else {
        panic!("it was pve1 that answered")
    };
    assert!(why.message().contains("it calls itself pve1"), "{why}");

    // The first member's host key is unknown, so the adapter skips it and uses the second.
    let pair = new_ssh_helper(&[("pve1", &one), ("pve2", &two)], &hosts);
    fs::write(&hosts, fs::read_to_string(two.get_fact("known_hosts")).expect("the lab's file")).expect("ours");
    let seen = pair.read_helper_status(&node_set(&[])).await;
    assert_eq!(seen.last_value().map(|view| view.member.as_str()), Some("pve2"), "{seen:?}");
    let Seen::Unknown { why } = pair.read_helper_status(&node_set(&["pve2"])).await else {
        panic!("nobody may answer")
    };
    assert_eq!(why.metric_label(), "unreachable", "{why}");
    assert!(why.message().contains("host key"), "{why}");

    // Both host keys are known again. The second member first rejects pitlane's key and then goes down.
    let pair = new_ssh_helper(&[("pve1", &one), ("pve2", &two)], &hosts);
    fs::write(two.work_dir().join("authorized_keys"), "").expect("the lab's file");
    let Seen::Unknown { why } = pair.read_helper_status(&node_set(&["pve1"])).await else {
        panic!("nobody may answer")
    };
    assert!(why.message().contains("pve2 does not accept our key"), "{why}");
    drop(two);
    let Seen::Unknown { why } = pair.read_helper_status(&node_set(&["pve1"])).await else { panic!("nobody is there") };
    assert_eq!(why.metric_label(), "unreachable", "{why}");
    assert_eq!(
        pair.read_helper_status(&node_set(&["pve2"])).await.last_value().map(|view| view.member.as_str()),
        Some("pve1")
    );
    assert_eq!(pair.set_maintenance(&"pve3".into(), OnOff::On).await, Ok(()));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_node_whose_login_hangs_is_alive_and_another_host_is_not_that_node() {
    let tools = StubTools::new();
    let sshd = tools.start_member_sshd("pve1");
    let hosts = tools.dir.path().join("known_hosts");
    let helper = new_ssh_helper(&[("pve1", &sshd)], &hosts);
    let node = NodeName::from("pve1");
    fs::write(sshd.work_dir().join("login-hangs"), "").expect("the lab's folder");

    let address = format!("127.0.0.1 (SSH, port {})", sshd.get_fact("port"));
    assert_eq!(helper.probe_node_ssh(&node).await, Some(address));

    fs::write(&hosts, "").expect("our own directory");
    assert_eq!(helper.probe_node_ssh(&node).await, None);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn reads_share_a_login_where_a_socket_can_be_made() {
    let tools = StubTools::new();
    let member = tools.start_member_sshd("pve1");
    let config = grant_access(&[("pve1", &member)], &tools.dir.path().join("known_hosts"));
    let log = member.work_dir().join("log/sshd.log");
    let count_logins = || fs::read_to_string(&log).expect("the lab's file").matches("Accepted publickey").count();

    // The time at which connections are replaced may fall into the test.
    for (name, expected_logins) in [("50% off".to_owned(), 1..=2), ("long".repeat(30), 5..=5)] {
        let connections =
            SharedConnections { directory: tools.dir.path().join(&name), idle_time: Duration::from_secs(5) };
        let config = HelperConfig { connections: Some(connections), ..config.clone() };
        let runner = CephThroughHelper::new(config.clone());
        let helper = SshHelper::new(config.clone(), Arc::new(RealClock));
        let run = async |command| {
            runner.run_command(&command, config.call_timeout, &node_set(&[])).await.expect("it works").stdout
        };

        tools.write_file("active", "node1");
        run(CephCommand::FailMgr("node1".to_owned())).await;
        run(CephCommand::Noout("node2".into(), OnOff::On)).await;
        let logins_before = count_logins();
        let reads = futures::future::join_all([(); 4].map(|()| run(CephCommand::OsdDump))).await;
        assert!(reads.iter().all(|dump| dump.contains("noout")));
        assert!(helper.read_helper_status(&node_set(&[])).await.last_value().is_some());
        assert!(expected_logins.contains(&(count_logins() - logins_before)), "{name}");

        run(CephCommand::Noout("node2".into(), OnOff::Off)).await;
        assert!(!run(CephCommand::OsdDump).await.contains("noout"));
    }
}
