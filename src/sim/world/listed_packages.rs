//! The part of a simulated node's packages that Proxmox's API lists.

use pitlane_model::patches::ListedPackages;

use super::software::SimOperatingSystem;

const LISTED_PREFIXES: [&str; 5] = ["pve-", "proxmox-", "qemu-server", "ceph", "corosync"];

impl SimOperatingSystem {
    pub fn list_proxmox_packages(&self) -> ListedPackages {
        let mut installed = self.software.packages.clone();
        installed.retain(|name, _| LISTED_PREFIXES.iter().any(|prefix| name.starts_with(prefix)));
        let candidates =
            installed.iter().map(|(name, own)| (name.clone(), self.offered.installs.get(name).unwrap_or(own).clone()));
        ListedPackages { kernel: self.software.kernel.clone(), candidates: candidates.collect(), installed }
    }
}
