//! A node's kernel, packages and scripts, as `pitlane-work work-look` prints them.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::ids::GuestId;

/// Name → version.
pub type Packages = BTreeMap<String, String>;

/// The packages whose versions are those of Proxmox and of Ceph.
pub const PROXMOX: &str = "pve-manager";
pub const CEPH: &str = "ceph-osd";
/// A live migration is promised only to the same or newer versions of these.
const HYPERVISOR: [&str; 2] = ["pve-qemu-kvm", "qemu-server"];

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Software {
    pub node: Option<String>,
    /// New with every boot.
    pub boot_id: String,
    pub kernel: String,
    /// What boots next, with pins obeyed.
    pub next_kernel: Option<String>,
    pub pinned_kernel: Option<String>,
    /// Installed since the boot.
    pub new_microcode: bool,
    pub suite: String,
    pub repositories: BTreeSet<String>,
    pub repository_problems: Vec<String>,
    /// Seconds since the lists of packages were fetched.
    pub lists_age: Option<u64>,
    pub packages: Packages,
    pub held: BTreeSet<String>,
    /// Half installed.
    pub broken: BTreeSet<String>,
    /// `None` while a job runs.
    pub upgrade: Option<Upgrade>,
    /// Those that run.
    pub guests: Option<Vec<GuestId>>,
    /// Those that are up and have an uplink.
    pub bridges: BTreeSet<String>,
    pub dkms: BTreeSet<String>,
    /// Names of network cards stay the same with a new kernel.
    pub names_pinned: bool,
    /// Name → SHA-256.
    pub scripts: BTreeMap<String, String>,
    /// The newest jobs, by id.
    #[serde(rename = "works")]
    pub jobs: BTreeMap<String, JobReport>,
}

/// What `apt-get dist-upgrade` would do.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Upgrade {
    pub hash: String,
    pub installs: Packages,
    pub removals: BTreeSet<String>,
    /// Why the node would refuse it.
    pub refusal: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobReport {
    pub state: JobState,
    pub code: Option<i32>,
    /// The end of its output.
    pub lines: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum JobState {
    Runs,
    Ended,
    /// It began and left no result, as after a power cut.
    Lost,
}

impl Software {
    /// The version that it has after the upgrade.
    pub fn upgraded(&self, package: &str) -> Option<&String> {
        let pending = self.upgrade.as_ref().and_then(|upgrade| upgrade.installs.get(package));
        pending.or_else(|| self.packages.get(package))
    }

    /// `None` while packages are being installed, or are half installed.
    pub fn hypervisor(&self) -> Option<Packages> {
        let installed = HYPERVISOR
            .iter()
            .filter_map(|name| Some(((*name).to_owned(), self.packages.get(*name)?.clone())));
        (self.upgrade.is_some() && self.broken.is_empty()).then(|| installed.collect())
    }

    /// Why it needs a reboot, if it does.
    pub fn reboot_due(&self) -> Option<String> {
        match &self.next_kernel {
            Some(next) if *next != self.kernel => Some(format!("kernel {next}")),
            _ => self.new_microcode.then(|| "new microcode".to_owned()),
        }
    }

    /// The same once these packages are installed.
    pub fn reboot_due_with(&self, installs: &Packages) -> Option<String> {
        let kernel = installs.keys().filter_map(|name| kernel_of(name)).next_back();
        let kernel = kernel.filter(|_| self.pinned_kernel.is_none()).map(|kernel| format!("kernel {kernel}"));
        let microcode = installs.keys().any(|name| name.ends_with("-microcode"));
        kernel
            .or_else(|| self.reboot_due())
            .or_else(|| microcode.then(|| "new microcode".to_owned()))
            .or_else(|| ceph_restart(installs))
    }
}

impl Upgrade {
    pub fn is_empty(&self) -> bool {
        self.installs.is_empty() && self.removals.is_empty()
    }
}

/// New packages leave Ceph's daemons running as they are.
pub fn ceph_restart(installs: &Packages) -> Option<String> {
    installs.get(CEPH).map(|version| format!("Ceph {}", upstream(version)))
}

/// `2:19.2.3-pve1` → `19.2.3`
pub fn upstream(version: &str) -> &str {
    let version = version.split_once(':').map_or(version, |(_, rest)| rest);
    version.split(['-', '+', '~']).next().unwrap_or(version)
}

/// The release in the name of a kernel's package. Packages of a series, and `proxmox-kernel-helper`, have none.
pub fn kernel_of(package: &str) -> Option<&str> {
    let release = package.strip_prefix("proxmox-kernel-").or_else(|| package.strip_prefix("pve-kernel-"))?;
    Some(release.trim_end_matches("-signed")).filter(|release| release.ends_with("-pve"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_release_names_a_kernel() {
        for (package, kernel) in [
            ("proxmox-kernel-7.0.14-2-pve-signed", Some("7.0.14-2-pve")),
            ("pve-kernel-6.2.16-3-pve", Some("6.2.16-3-pve")),
            ("proxmox-kernel-7.0", None),
            ("proxmox-kernel-helper", None),
            ("proxmox-headers-7.0.14-2-pve", None),
        ] {
            assert_eq!(kernel_of(package), kernel, "{package}");
        }
        assert_eq!(["2:19.2.3-pve1", "19.2.3~bpo12", "19.2.3"].map(upstream), ["19.2.3"; 3]);
    }
}
