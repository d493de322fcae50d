//! The package repositories of simulated members, and what `pitlane-work` concludes from their packages.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::observed::software::{PackageVersions, PendingUpgrade};
use serde::{Deserialize, Serialize};

/// The last lines of a refresh whose repository does not answer.
pub(super) const REFRESH_FAILURE_LINES: [&str; 3] = [
    "Err:3 https://packages.example.org/pve trixie InRelease",
    "E: Failed to fetch https://packages.example.org/pve/dists/trixie/InRelease  401  Unauthorized",
    "pitlane-work: the package lists could not be fetched from https://packages.example.org/pve trixie",
];

/// Parts of package names that need a drain, with the script's reason. The first match counts. The script knows many
/// more, and also reads each package's files.
const DRAIN_REASONS: [(&str, &[&str]); 10] = [
    ("kernel", &["proxmox-kernel-", "pve-kernel-", "proxmox-default-", "linux-image-"]),
    ("microcode", &["-microcode"]),
    ("firmware", &["firmware"]),
    ("QEMU", &["qemu", "swtpm"]),
    ("containers", &["lxc", "pve-container"]),
    ("cluster communication", &["corosync", "libknet", "pve-cluster"]),
    ("Ceph", &["ceph", "librados", "librbd"]),
    ("storage", &["zfs", "lvm2", "drbd", "linstor"]),
    ("systemd, udev or D-Bus", &["systemd", "udev", "dbus"]),
    ("part of Proxmox", &["pve-", "proxmox-"]),
];

/// What a member's repositories hold beyond the package lists that the member has fetched.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimRepositories {
    /// The packages that become pending with the next refresh.
    pub published: PackageVersions,
    /// The packages that come from Debian's security repository.
    pub security: BTreeSet<String>,
    /// The packages that need a drain although their name does not say so, each with the reason.
    pub restarting: BTreeMap<String, String>,
}

impl SimRepositories {
    pub fn publish_package(&mut self, package: &str, version: &str) {
        self.published.insert(package.to_owned(), version.to_owned());
    }

    pub fn publish_kernel(&mut self, release: &str) {
        let (package, version) = kernel_package_and_version(release);
        self.publish_package(&package, version);
    }

    pub(super) fn find_drain_reasons(&self, upgrade: &PendingUpgrade) -> BTreeMap<String, String> {
        let reason = |name: &String| {
            let by_name = DRAIN_REASONS.iter().find(|(_, parts)| parts.iter().any(|part| name.contains(part)));
            by_name.map(|(reason, _)| (*reason).to_owned()).or_else(|| self.restarting.get(name).cloned())
        };
        let removed = upgrade.removals.iter().map(|name| (name.clone(), "is removed".to_owned()));
        upgrade.installs.keys().filter_map(|name| Some((name.clone(), reason(name)?))).chain(removed).collect()
    }
}

pub(super) fn kernel_package_and_version(release: &str) -> (String, &str) {
    (format!("proxmox-kernel-{release}-signed"), release.trim_end_matches("-pve"))
}

/// The product and channel of a repository of Proxmox, from its address, suite and component.
pub(super) fn find_channel(repository: &str) -> Option<String> {
    let [address, _suite, component] = *repository.split(' ').collect::<Vec<_>>() else { return None };
    let (product, channel) = match component.strip_prefix("pve") {
        Some(channel) => ("pve", channel.trim_start_matches('-')),
        None => (address.rsplit('/').next().filter(|folder| folder.starts_with("ceph-"))?, component),
    };
    ["enterprise", "no-subscription", "test"].contains(&channel).then(|| format!("{product} {channel}"))
}
