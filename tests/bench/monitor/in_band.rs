//! Nodes whose BMCs are read in-band: a real sshd and the real helper for each, and recorded output in place of FreeIPMI.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use super::lab::{LabEnvironment, write_script};
use super::site::{NODES, node_name};

const RECORDINGS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/ipmi");
const REPLAY_SCRIPT: &str = r#"case "${0##*/} $*" in
ipmi-sensors*--verbose*) cat sensor-definitions.txt ;;
ipmi-sensors*) cat "$PITLANE_HAND_ROOT/readings" ;;
ipmi-raw*) cat log-overview.txt ;;
ipmi-fru*) cat own-record.txt ;;
bmc-info*) cat device-info.txt ;;
pvecm*) echo 'Quorate: Yes' ;;
logger*) echo "$*" >>"$PITLANE_HAND_ROOT/journal" ;;
esac"#;

pub struct InBandNodes {
    /// In the order of the nodes.
    sshds: Vec<LabEnvironment>,
    dir: TempDir,
}

impl InBandNodes {
    pub fn start() -> Self {
        let mut nodes = Self { sshds: Vec::new(), dir: TempDir::new().expect("a temporary directory") };
        let bin = nodes.dir.path().join("bin");
        fs::create_dir(&bin).expect("our own directory");
        for program in ["ipmi-sensors", "ipmi-raw", "ipmi-fru", "bmc-info", "pvecm", "logger"] {
            write_script(&bin.join(program), &format!("cd '{RECORDINGS}'\n{REPLAY_SCRIPT}"));
        }

        for index in 0..NODES {
            let root = nodes.root_of(index);
            write_file(&root.join("etc/pve/.members"), &format!(r#"{{"nodename": "{}"}}"#, node_name(index)));
            write_file(&root.join("dev/ipmi0"), "");
            write_file(&root.join("readings"), &read_healthy_readings());
            let [bin, root] = [&bin, &root].map(|path| path.display().to_string());
            nodes.sshds.push(LabEnvironment::start("sshd-lab", &["--bin", &bin, "--root", &root]));
            // The lab has tried the helper with a request that it does not know.
            write_file(&nodes.root_of(index).join("journal"), "");
        }
        nodes.distribute_keys();
        nodes
    }

    /// Authorizes the first lab's key on every node, and collects the host keys in one file.
    fn distribute_keys(&self) {
        let public = read_file(&PathBuf::from(self.sshds[0].get_fact("key")).with_extension("pub"));
        let mut known = String::new();
        for sshd in &self.sshds {
            known += &read_file(sshd.get_fact("known_hosts").as_ref());
            let path = sshd.work_dir().join("authorized_keys");
            let line = read_file(&path);
            let (forced, _) = line.split_once(" ssh-ed25519 ").expect("options first");
            write_file(&path, &format!("{forced} {public}"));
        }
        write_file(&self.dir.path().join("known_hosts"), &known);
    }

    /// The section `hand` of the configuration.
    pub fn format_config(&self) -> String {
        let member = |(index, sshd): (usize, &LabEnvironment)| {
            format!("    - {{node: {}, address: 127.0.0.1, port: {}}}\n", node_name(index), sshd.get_fact("port"))
        };
        let members: String = self.sshds.iter().enumerate().map(member).collect();
        let [user, key] = ["user", "key"].map(|name| self.sshds[0].get_fact(name));
        let known_hosts = self.dir.path().join("known_hosts");
        format!("hand:\n  user: {user}\n  key: {key}\n  known_hosts: {}\n  members:\n{members}", known_hosts.display())
    }

    pub fn stop_fan(&self, index: usize) {
        let stopped = read_healthy_readings().replace("FAN3,Fan,8000.00,RPM,0000h", "FAN3,Fan,0.00,RPM,0007h");
        let root = self.root_of(index);
        write_file(&root.join("readings.new"), &stopped);
        fs::rename(root.join("readings.new"), root.join("readings")).expect("our own directory");
    }

    pub fn count_logins(&self) -> usize {
        let logs = self.sshds.iter().map(|sshd| read_file(&sshd.work_dir().join("log/sshd.log")));
        logs.map(|log| log.matches("Accepted publickey").count()).sum()
    }

    /// The lines about BMC reads that the helpers have written to their journals.
    pub fn count_journal_lines(&self) -> usize {
        (0..NODES).map(|index| read_file(&self.root_of(index).join("journal")).matches("ipmi-read").count()).sum()
    }

    fn root_of(&self, index: usize) -> PathBuf {
        self.dir.path().join(node_name(index))
    }
}

/// The seconds of processor time of each ssh that keeps a connection with a socket below `state_dir`, by process ID.
/// They are daemons, so the service's own figures lack them.
pub fn read_cpu_seconds_of_connections(state_dir: &Path) -> BTreeMap<u32, f64> {
    let title = format!("ssh: {}", state_dir.display());
    let read_process = |entry: fs::DirEntry| {
        let pid: u32 = entry.file_name().to_str()?.parse().ok()?;
        fs::read_to_string(entry.path().join("cmdline")).ok().filter(|line| line.starts_with(&title))?;
        let nanos: f64 = fs::read_to_string(entry.path().join("schedstat")).ok()?.split(' ').next()?.parse().ok()?;
        Some((pid, nanos / 1e9))
    };
    fs::read_dir("/proc").expect("Linux").flatten().filter_map(read_process).collect()
}

/// The memory that no other process shares; 0 if the process has ended.
pub fn read_private_mib(pid: u32) -> f64 {
    let usage = fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).unwrap_or_default();
    let sizes = usage.lines().filter(|line| line.starts_with("Private_"));
    sizes.filter_map(|line| line.split_whitespace().nth(1)?.parse::<f64>().ok()).sum::<f64>() / 1024.0
}

/// The recording without its faulty parts.
fn read_healthy_readings() -> String {
    let readings = read_file(&Path::new(RECORDINGS).join("sensor-readings.txt"));
    let is_faulty = |line: &&str| ["FAN2", "CPU1", "PS2", "Mem ECC", "Drive 0"].iter().any(|name| line.contains(name));
    readings.lines().filter(|line| !is_faulty(line)).map(|line| format!("{line}\n")).collect()
}

fn read_file(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|why| panic!("{}: {why}", path.display()))
}

fn write_file(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().expect("below our directory")).expect("our own directory");
    fs::write(path, text).expect("our own directory");
}
