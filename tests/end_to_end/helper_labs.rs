//! Runs the real `pitlane-hand` behind one real sshd per chosen member. The commands that it calls act on the simulated
//! cluster.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use pitlane::model::ids::NodeName;

use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::TestSite;

pub struct HelperLabs {
    labs: Vec<(&'static str, LabEnvironment)>,
}

/// The path of a simulated member's shell command, such as `pvecm`.
pub fn sim_tool_path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/lab/bin").join(name)
}

impl HelperLabs {
    /// Starts an sshd for each member. `ceph` is the Ceph client that the helper runs; it defaults to the simulated
    /// one.
    pub fn start(site: &TestSite, members: &[&'static str], ceph: Option<&Path>) -> Self {
        let bin = site.path("bin");
        fs::create_dir_all(&bin).expect("our own directory");
        for name in ["ha-manager", "pvecm", "vzdump"] {
            symlink(sim_tool_path(name), bin.join(name)).expect("our own directory");
        }
        symlink(ceph.map_or_else(|| sim_tool_path("ceph"), Path::to_owned), bin.join("ceph"))
            .expect("our own directory");
        let up = |member: &&'static str| {
            let root = site.path(&format!("root-{member}"));
            site.api.write_member_state_files(&NodeName::from(*member), &root).expect("our own directory");
            let bin = bin.display().to_string();
            let root = root.display().to_string();
            (*member, LabEnvironment::start("sshd-lab", &["--bin", &bin, "--root", &root]))
        };
        let helpers = Self { labs: members.iter().map(up).collect() };
        helpers.distribute_keys(site);
        helpers
    }

    /// Authorizes the same pitlane key on every member and collects all host keys in one file, as in a real cluster.
    fn distribute_keys(&self, site: &TestSite) {
        let mut known = String::new();
        let public = PathBuf::from(self.labs[0].1.get_fact("key")).with_extension("pub");
        let public = fs::read_to_string(public).expect("the lab's key");
        for (_, lab) in &self.labs {
            known += &fs::read_to_string(lab.get_fact("known_hosts")).expect("the lab's file");
            let path = lab.work_dir().join("authorized_keys");
            let line = fs::read_to_string(&path).expect("the lab's file");
            let forced = line.split(" ssh-ed25519 ").next().expect("options first").to_owned();
            fs::write(&path, format!("{forced} {public}")).expect("the lab's file");
        }
        site.write_file("known_hosts", &known);
    }

    /// Creates the key `work`, with which every member runs the simulated script for rolling updates.
    pub fn authorize_update_key(&self, site: &TestSite) {
        let script = site.path("bin/pitlane-work");
        symlink(sim_tool_path("sim-tool"), &script).expect("our own directory");
        let mut keygen = Command::new("ssh-keygen");
        keygen.args(["-q", "-t", "ed25519", "-N", "", "-f"]).arg(site.path("work"));
        assert!(keygen.status().expect("ssh-keygen, of the package openssh-client").success());
        let key = fs::read_to_string(site.path("work.pub")).expect("it was just made");
        for (member, _) in &self.labs {
            let root = site.path(&format!("root-{member}"));
            let command =
                format!("env PITLANE_HAND_ROOT={} {} $SSH_ORIGINAL_COMMAND", root.display(), script.display());
            self.edit_authorized_key(member, |lines| format!("{lines}restrict,command=\"{command}\" {key}"));
        }
    }

    /// Holds up every new login on this member, or lets them through again.
    pub fn set_login_hanging(&self, member: &str, hangs: bool) {
        let (_, lab) = self.labs.iter().find(|(name, _)| *name == member).expect("it is up");
        let marker = lab.work_dir().join("login-hangs");
        if hangs { fs::write(marker, "") } else { fs::remove_file(marker) }.expect("the lab's directory");
    }

    /// Edits pitlane's line in this member's `authorized_keys`.
    pub fn edit_authorized_key(&self, member: &str, change: impl Fn(String) -> String) {
        let (_, lab) = self.labs.iter().find(|(name, _)| *name == member).expect("it is up");
        let path = lab.work_dir().join("authorized_keys");
        fs::write(&path, change(fs::read_to_string(&path).expect("the lab's file"))).expect("the lab's file");
    }

    pub fn count_logins(&self, member: &str) -> usize {
        let (_, lab) = self.labs.iter().find(|(name, _)| *name == member).expect("it is up");
        let log = fs::read_to_string(lab.work_dir().join("log/sshd.log")).expect("the lab's file");
        log.matches("Accepted publickey").count()
    }

    pub fn ports(&self) -> Vec<String> {
        self.labs.iter().map(|(_, lab)| lab.get_fact("port")).collect()
    }

    /// The `hand:` section of the configuration.
    pub fn config_section(&self) -> String {
        let first = &self.labs[0].1;
        let mut text = format!(
            "hand:\n  user: {}\n  key: {}\n  known_hosts: known_hosts\n  members:\n",
            first.get_fact("user"),
            first.get_fact("key")
        );
        for (member, lab) in &self.labs {
            text += &format!(
                "    - {{node: {member}, address: {}, port: {}}}\n",
                lab.get_fact("host"),
                lab.get_fact("port")
            );
        }
        text
    }
}

/// Sets up a `ceph` client that queries the simulated cluster as `member`, and returns the `ceph:` section of the
/// configuration. pitlane starts the client with an empty environment, so the cluster's address is stored next to the
/// program.
pub fn set_up_simulated_ceph(site: &TestSite, member: &str) -> String {
    let folder = site.path("ceph");
    site.api.write_member_state_files(&NodeName::from(member), &folder).expect("our own directory");
    let program = folder.join("ceph");
    symlink(sim_tool_path("sim-tool"), &program).expect("our own directory");
    site.write_file("ceph/keyring", "[client.pitlane]\n");
    format!("ceph: {{client: {{program: \"{}\", conf: /dev/null, keyring: ceph/keyring}}}}\n", program.display())
}
