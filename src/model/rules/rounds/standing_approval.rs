//! A standing approval: the kinds of change and of downtime for which the rounds of a schedule need no person.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::harm::DowntimeKind;

/// What a schedule's updates may do without asking. For anything else, a person has to approve the plan.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StandingApproval {
    /// The kinds of change that are approved.
    pub changes: BTreeSet<ChangeKind>,
    /// The kinds of downtime that are approved for guests. Live migration is always approved.
    #[serde(default)]
    pub downtime: BTreeSet<ApprovedDowntime>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ChangeKind {
    /// Packages that belong to none of the other kinds.
    Packages,
    /// Kernels, microcode and firmware packages, with the reboot.
    Kernel,
    /// The packages of Proxmox VE, including QEMU, LXC, corosync and ZFS.
    Proxmox,
    /// The packages of Ceph, with the reboot.
    Ceph,
    /// The removal of packages.
    Removals,
    /// The schedule's script, as it is on the nodes.
    Script,
    /// A reboot, for any reason.
    Reboot,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ApprovedDowntime {
    /// Containers restart when they move.
    Restart,
    /// Containers with a local hook script restart; they do not start on a node that lacks the script.
    RestartWithHook,
    /// Containers are down while their disks are copied.
    DiskCopy,
    /// Guests that cannot move are shut down while their node is updated.
    Shutdown,
}

/// The beginnings of package names, for each kind but `Packages`. The first match counts.
const PACKAGE_PREFIXES: [(ChangeKind, &[&str]); 3] = [
    (
        ChangeKind::Kernel,
        &[
            "proxmox-kernel-",
            "pve-kernel-",
            "proxmox-headers-",
            "pve-headers",
            "proxmox-default-",
            "linux-image-",
            "linux-headers-",
            "pve-firmware",
            "firmware-",
            "intel-microcode",
            "amd64-microcode",
        ],
    ),
    (
        ChangeKind::Ceph,
        &[
            "ceph",
            "libceph",
            "librados",
            "librbd",
            "librgw",
            "libsqlite3-mod-ceph",
            "python3-ceph",
            "python3-rados",
            "python3-rbd",
            "python3-rgw",
            "radosgw",
            "rbd-",
        ],
    ),
    (
        ChangeKind::Proxmox,
        &[
            "pve-",
            "proxmox-",
            "libpve-",
            "libproxmox-",
            "qemu",
            "lxc",
            "corosync",
            "libcorosync",
            "libknet",
            "libnozzle",
            "libcfg7",
            "libcmap",
            "libcpg",
            "libquorum",
            "libvotequorum",
            "zfs",
            "libzfs",
            "libzpool",
            "libnvpair",
            "libuutil",
            "ifupdown2",
            "novnc-pve",
            "spiceterm",
            "vncterm",
            "swtpm",
        ],
    ),
];

impl ChangeKind {
    pub fn of_package(name: &str) -> Self {
        let matching =
            PACKAGE_PREFIXES.iter().find(|(_, prefixes)| prefixes.iter().any(|start| name.starts_with(start)));
        matching.map_or(Self::Packages, |(kind, _)| *kind)
    }

    /// The word that stands for this kind in a schedule.
    pub fn name(self) -> &'static str {
        match self {
            Self::Packages => "packages",
            Self::Kernel => "kernel",
            Self::Proxmox => "proxmox",
            Self::Ceph => "ceph",
            Self::Removals => "removals",
            Self::Script => "script",
            Self::Reboot => "reboot",
        }
    }
}

impl ApprovedDowntime {
    pub fn needed_for(downtime: DowntimeKind) -> Self {
        match downtime {
            DowntimeKind::Restart => Self::Restart,
            DowntimeKind::RestartWithHook => Self::RestartWithHook,
            DowntimeKind::Copy => Self::DiskCopy,
            DowntimeKind::Off => Self::Shutdown,
        }
    }

    /// The word that stands for this kind in a schedule.
    pub fn name(self) -> &'static str {
        match self {
            Self::Restart => "restart",
            Self::RestartWithHook => "restart-with-hook",
            Self::DiskCopy => "disk-copy",
            Self::Shutdown => "shutdown",
        }
    }
}

impl StandingApproval {
    pub fn covers_change(&self, kind: ChangeKind) -> bool {
        let includes_reboot = || self.changes.contains(&ChangeKind::Kernel) || self.changes.contains(&ChangeKind::Ceph);
        self.changes.contains(&kind) || (kind == ChangeKind::Reboot && includes_reboot())
    }

    pub fn covers_downtime(&self, kind: DowntimeKind) -> bool {
        self.downtime.contains(&ApprovedDowntime::needed_for(kind))
    }
}

#[cfg(test)]
mod tests {
    use super::super::ChangeKind::{self, Ceph, Kernel, Packages, Proxmox};

    #[test]
    fn packages_are_sorted_into_their_kinds() {
        let kinds = [
            (
                Kernel,
                &["proxmox-kernel-7.0.14-2-pve-signed", "proxmox-default-kernel", "intel-microcode", "pve-firmware"][..],
            ),
            (
                Proxmox,
                &["pve-manager", "libpve-storage-perl", "pve-qemu-kvm", "qemu-server", "corosync", "zfsutils-linux"],
            ),
            (Ceph, &["ceph-osd", "librados2", "python3-cephfs"]),
            (Packages, &["openssl", "tzdata", "libc6:i386", "python3-requests"]),
        ];
        for (kind, names) in kinds {
            for name in names {
                assert_eq!(ChangeKind::of_package(name), kind, "{name}");
            }
        }
    }
}
