//! A node's kernel, packages and scripts, as `pitlane-work work-look` prints them.
//!
//! The defaults are for saved demos and bug reports, which may lack those fields. The adapter requires them of a node.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::kept_back::{KeptBackPackages, KeptBackReason};
use crate::debian_version::compare_debian_versions;
use crate::ids::GuestId;

/// Package versions by name.
pub type PackageVersions = BTreeMap<String, String>;

/// The packages that determine the versions of Proxmox and Ceph.
pub const PROXMOX_PACKAGE: &str = "pve-manager";
pub const CEPH_PACKAGE: &str = "ceph-osd";
/// Live migration is supported only to a node with the same or newer versions of these packages.
pub const HYPERVISOR_PACKAGES: [&str; 2] = ["pve-qemu-kvm", "qemu-server"];

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeSoftware {
    pub node: Option<String>,
    /// An ID that changes with every boot.
    pub boot_id: String,
    pub kernel: String,
    /// The kernel that will boot next, taking pins into account.
    pub next_kernel: Option<String>,
    pub pinned_kernel: Option<String>,
    /// New microcode was installed since the last boot.
    pub new_microcode: bool,
    pub suite: String,
    pub repositories: BTreeSet<String>,
    pub repository_problems: Vec<String>,
    /// Seconds since the lists of packages were fetched.
    pub lists_age: Option<u64>,
    pub packages: PackageVersions,
    pub held: BTreeSet<String>,
    /// Packages that are only partly installed.
    pub broken: BTreeSet<String>,
    /// The pending upgrade; `None` while a job is running.
    pub upgrade: Option<PendingUpgrade>,
    /// The guests that are running.
    pub guests: Option<Vec<GuestId>>,
    /// The bridges that are up and have an uplink.
    pub bridges: BTreeSet<String>,
    pub dkms: BTreeSet<String>,
    /// The kernels for which each DKMS module is installed. Of a module without an entry, that is unknown.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub dkms_kernels: BTreeMap<String, BTreeSet<String>>,
    /// The names of the network cards are pinned, so a new kernel does not change them.
    pub names_pinned: bool,
    /// The SHA-256 of each script, by name.
    pub scripts: BTreeMap<String, String>,
    /// The newest jobs, by id.
    #[serde(rename = "works")]
    pub jobs: BTreeMap<String, JobReport>,
    /// The SHA-256 of each of the operator's checks, by name.
    #[serde(default)]
    pub checks: BTreeMap<String, String>,
    /// The product and channel of each repository of Proxmox, such as `pve enterprise`.
    #[serde(default)]
    pub channels: BTreeSet<String>,
    /// Seconds since the kernel or microcode that awaits a reboot was installed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reboot_due_age: Option<u64>,
}

/// What `apt-get dist-upgrade` would do.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingUpgrade {
    pub hash: String,
    pub installs: PackageVersions,
    pub removals: BTreeSet<String>,
    /// Why the node would refuse this upgrade.
    pub refusal: Option<String>,
    /// The packages that come from a security repository.
    #[serde(default)]
    pub security: BTreeSet<String>,
    /// The packages that must not be installed while guests run, each with the reason; `None` if apt's simulation failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needs_drain: Option<BTreeMap<String, String>>,
    /// The newer versions that apt does not install.
    #[serde(default)]
    pub kept_back: KeptBackPackages,
    /// The size of the packages that are not in apt's cache yet. The installation fetches whatever is missing, so a node
    /// need not tell.
    #[serde(default)]
    pub download_bytes: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobReport {
    pub state: JobState,
    pub code: Option<i32>,
    /// The last lines of the job's output.
    pub lines: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum JobState {
    #[serde(rename = "runs")]
    Running,
    Ended,
    /// The job started but left no result, as after a power failure.
    Lost,
}

impl NodeSoftware {
    /// The version that `package` will have after the upgrade.
    pub fn version_after_upgrade(&self, package: &str) -> Option<&String> {
        let pending = self.upgrade.as_ref().and_then(|upgrade| upgrade.installs.get(package));
        pending.or_else(|| self.packages.get(package))
    }

    /// The versions of the hypervisor packages; `None` while packages are being installed or are partly installed.
    pub fn hypervisor_versions(&self) -> Option<PackageVersions> {
        let installed =
            HYPERVISOR_PACKAGES.iter().filter_map(|name| Some(((*name).to_owned(), self.packages.get(*name)?.clone())));
        (self.upgrade.is_some() && self.broken.is_empty()).then(|| installed.collect())
    }

    pub fn list_dkms_modules_of(&self, kernel: &str) -> BTreeSet<String> {
        self.dkms_kernels.iter().filter(|(_, kernels)| kernels.contains(kernel)).map(|(name, _)| name.clone()).collect()
    }

    /// Why the node needs a reboot, if it does.
    pub fn reboot_reason(&self) -> Option<String> {
        match &self.next_kernel {
            Some(next) if *next != self.kernel => Some(format!("kernel {next}")),
            _ => self.new_microcode.then(|| "new microcode".to_owned()),
        }
    }

    /// The kernel that will boot once `installs` are installed: the pinned one, or else the newest. If it is unknown
    /// which kernel boots next, a new one counts if it is newer than the running one.
    pub fn next_kernel_after_installing<'a>(&'a self, installs: &'a PackageVersions) -> Option<&'a str> {
        let releases = installs.keys().filter_map(|name| kernel_release(name));
        let newest = releases.max_by(|left, right| compare_debian_versions(left, right));
        let next = self.next_kernel.as_deref();
        let is_newer = |new: &&str| compare_debian_versions(new, next.unwrap_or(&self.kernel)).is_gt();
        newest.filter(|_| self.pinned_kernel.is_none()).filter(is_newer).or(next)
    }

    /// Why the node will need a reboot once `installs` are installed, if it will.
    pub fn reboot_reason_after_installing(&self, installs: &PackageVersions) -> Option<String> {
        let kernel = self.next_kernel_after_installing(installs).filter(|kernel| *kernel != self.kernel);
        let microcode = self.new_microcode || installs.keys().any(|name| name.ends_with("-microcode"));
        kernel
            .map(|kernel| format!("kernel {kernel}"))
            .or_else(|| microcode.then(|| "new microcode".to_owned()))
            .or_else(|| ceph_restart_reason(installs))
    }
}

impl PendingUpgrade {
    pub fn kept_back_reason(&self, package: &str) -> Option<KeptBackReason> {
        Some(self.kept_back.0.get(package)?.reason)
    }

    pub fn is_empty(&self) -> bool {
        self.installs.is_empty() && self.removals.is_empty()
    }
}

/// A new Ceph version is a reason to reboot, because installing it does not restart the daemons.
pub fn ceph_restart_reason(installs: &PackageVersions) -> Option<String> {
    installs.get(CEPH_PACKAGE).map(|version| format!("Ceph {}", upstream_version(version)))
}

/// Strips the epoch and the distribution's suffix from a package version: `2:19.2.3-pve1` becomes `19.2.3`.
pub fn upstream_version(version: &str) -> &str {
    let version = version.split_once(':').map_or(version, |(_, rest)| rest);
    version.split(['-', '+', '~']).next().unwrap_or(version)
}

/// Extracts the kernel release from a package name. Returns `None` for `proxmox-kernel-helper` and for metapackages
/// that stand for a whole kernel series.
pub fn kernel_release(package: &str) -> Option<&str> {
    let release = package.strip_prefix("proxmox-kernel-").or_else(|| package.strip_prefix("pve-kernel-"))?;
    Some(release.trim_end_matches("-signed")).filter(|release| release.ends_with("-pve"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reboot_is_for_the_kernel_that_will_really_boot() {
        let old = "6.8.12-9-pve";
        let new = "6.8.12-10-pve";
        let newest = "6.14.8-2-pve";
        for (running, next, is_pinned, offered, boots) in [
            (old, Some(old), false, vec![new, newest], Some(newest)),
            (old, Some(newest), false, vec![new], Some(newest)),
            (newest, Some(newest), false, vec![new], None),
            (newest, Some(newest), false, vec![newest], None),
            (old, Some(old), true, vec![newest], None),
            (newest, Some(old), true, vec![new], Some(old)),
            (old, None, false, vec![new], Some(new)),
            (newest, None, false, vec![new], None),
        ] {
            let software = NodeSoftware {
                kernel: running.to_owned(),
                next_kernel: next.map(str::to_owned),
                pinned_kernel: next.filter(|_| is_pinned).map(str::to_owned),
                ..NodeSoftware::default()
            };
            let installs = offered.iter().map(|release| (format!("proxmox-kernel-{release}-signed"), "1".to_owned()));
            let reason = software.reboot_reason_after_installing(&installs.collect());
            assert_eq!(reason, boots.map(|kernel| format!("kernel {kernel}")), "{running}, {next:?}, {offered:?}");
        }
    }

    #[test]
    fn only_a_whole_release_names_a_kernel() {
        for (package, kernel) in [
            ("proxmox-kernel-7.0.14-2-pve-signed", Some("7.0.14-2-pve")),
            ("pve-kernel-6.2.16-3-pve", Some("6.2.16-3-pve")),
            ("proxmox-kernel-7.0", None),
            ("proxmox-kernel-helper", None),
            ("proxmox-headers-7.0.14-2-pve", None),
        ] {
            assert_eq!(kernel_release(package), kernel, "{package}");
        }
        assert_eq!(["2:19.2.3-pve1", "19.2.3~bpo12", "19.2.3"].map(upstream_version), ["19.2.3"; 3]);
    }
}
