//! The packages, kernels and scripts of simulated members, and the `pitlane-work` commands that act on them.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::debian_version::compare_debian_versions;
use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::InterfaceKind;
use pitlane_model::observed::description::NodeLinks;
use pitlane_model::observed::kept_back::{KeptBackPackage, KeptBackPackages, KeptBackReason};
use pitlane_model::observed::software::{
    CEPH_PACKAGE, JobReport, JobState, NodeSoftware, PROXMOX_PACKAGE, PackageVersions, PendingUpgrade, kernel_release,
    upstream_version,
};
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::downloads::{DOWNLOAD_FAILURE_LINES, SimPackageCache};
use super::node::BOOT_SECS;
use super::own_checks::SimChecks;
use super::repositories::{REFRESH_FAILURE_LINES, SimRepositories, find_channel, kernel_package_and_version};
use super::task::{TaskEndAction, TimedTask};
use super::{SimActor, SimCluster, SimNodeState};

pub(crate) const DEFAULT_KERNEL: &str = "6.17.2-1-pve";
/// The QEMU machine version that a node supports once its `qemu-server` package is upgraded.
const NEW_REVISION: &str = "pc-q35-11.0+pve2";
/// How many refreshes, downloads and checks a node remembers, of each kind.
const FREQUENT_JOBS_KEPT: usize = 8;
const REFRESH_SECS: u64 = 5;

/// The operating system of one member.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimOperatingSystem {
    pub software: NodeSoftware,
    /// The upgrades that the member's package lists offer.
    pub offered: PendingUpgrade,
    /// The packages that apt does not upgrade although they are not on hold.
    #[serde(default)]
    pub kept_back: BTreeMap<String, KeptBackReason>,
    #[serde(default)]
    pub repositories: SimRepositories,
    #[serde(default)]
    pub checks: SimChecks,
    #[serde(default)]
    pub cache: SimPackageCache,
    /// When the kernel or microcode that awaits a reboot was installed.
    #[serde(default)]
    pub reboot_due_since: Option<Time>,
    /// The ports that have a carrier; `None` until an interface has changed.
    #[serde(default)]
    pub linked_ports: Option<BTreeSet<String>>,
    /// The kinds and IDs of the jobs that the node remembers, oldest first.
    #[serde(default)]
    job_order: Vec<(String, String)>,
    pub quirks: BTreeSet<UpdateFault>,
    pub job_secs: u64,
    pub boot_secs: u64,
    /// The running job, with its id and end time.
    running: Option<(String, HelperJob, Time)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UpdateFault {
    JobFails,
    IgnoresReboot,
    StaysDown,
    BootsOldKernel,
    LosesBridges,
    /// DKMS builds nothing for a new kernel, and the upgrade succeeds.
    LacksHeaders,
    RepositoryFails,
    DownloadFails,
}

impl Default for SimOperatingSystem {
    fn default() -> Self {
        let packages = [
            (PROXMOX_PACKAGE, "9.2.11"),
            ("qemu-server", "9.2.6"),
            (CEPH_PACKAGE, "18.2.7-pve1"),
            ("openssl", "3.5.1-1"),
        ];
        let software = NodeSoftware {
            boot_id: "first".to_owned(),
            kernel: DEFAULT_KERNEL.to_owned(),
            next_kernel: Some(DEFAULT_KERNEL.to_owned()),
            suite: "trixie".to_owned(),
            repositories: ["https://packages.example.org/pve trixie pve-enterprise".to_owned()].into(),
            lists_age: Some(3600),
            packages: packages.map(|(name, version)| (name.to_owned(), version.to_owned())).into(),
            bridges: ["vmbr0".to_owned()].into(),
            names_pinned: true,
            ..NodeSoftware::default()
        };
        Self {
            software,
            offered: PendingUpgrade::default(),
            kept_back: BTreeMap::new(),
            repositories: SimRepositories::default(),
            checks: SimChecks::default(),
            cache: SimPackageCache::default(),
            reboot_due_since: None,
            linked_ports: None,
            job_order: Vec::new(),
            quirks: BTreeSet::new(),
            job_secs: 60,
            boot_secs: BOOT_SECS,
            running: None,
        }
    }
}

impl SimOperatingSystem {
    /// Returns whether a job is installing packages.
    pub fn is_installing(&self) -> bool {
        matches!(self.running, Some((_, HelperJob::Upgrade { .. } | HelperJob::InPlace { .. }, _)))
    }

    pub fn offer_package(&mut self, package: &str, version: &str) {
        self.offered.installs.insert(package.to_owned(), version.to_owned());
    }

    pub fn offer_kernel(&mut self, release: &str) {
        let (package, version) = kernel_package_and_version(release);
        self.offer_package(&package, version);
    }

    /// Simulates `dkms install` for the running kernel.
    pub fn add_dkms_module(&mut self, module: &str) {
        self.software.dkms.insert(module.to_owned());
        self.software.dkms_kernels.insert(module.to_owned(), [self.software.kernel.clone()].into());
    }

    /// Simulates `dkms autoinstall` for the kernel that boots next.
    pub fn build_dkms_modules(&mut self) {
        for kernels in self.software.dkms_kernels.values_mut() {
            kernels.extend(self.software.next_kernel.clone());
        }
    }

    pub fn put_script(&mut self, name: &str, text: &str) {
        self.software.scripts.insert(name.to_owned(), hex::encode(Sha256::digest(text)));
    }

    /// Ends the running job, and loses the records of all jobs.
    pub fn forget_jobs(&mut self) {
        self.running = None;
        self.job_order.clear();
        self.software.jobs.clear();
    }

    pub(super) fn pending_upgrade(&self) -> PendingUpgrade {
        let mut upgrade = self.offered.clone();
        upgrade.installs.retain(|name, version| self.software.packages.get(name) != Some(version));
        let kept_back = self.find_kept_back(&upgrade.installs);
        upgrade.installs.retain(|name, _| !kept_back.0.contains_key(name));
        // The hash appears in the stories' journals, so it must not depend on the names of Rust types.
        let PendingUpgrade { hash, installs, removals, refusal, .. } = &upgrade;
        let content = format!(
            "Upgrade {{ hash: {hash:?}, installs: {installs:?}, removals: {removals:?}, refusal: {refusal:?} }}"
        );
        upgrade.hash = hex::encode(Sha256::digest(content));

        let is_security_update = |name: &&String| self.repositories.security.contains(*name);
        upgrade.security = upgrade.installs.keys().filter(is_security_update).cloned().collect();
        upgrade.needs_drain = Some(self.repositories.find_drain_reasons(&upgrade));
        upgrade.kept_back = kept_back;
        upgrade.download_bytes = self.cache.count_missing_bytes(&upgrade.installs);
        upgrade
    }

    fn find_kept_back(&self, newer: &PackageVersions) -> KeptBackPackages {
        let packages = newer.iter().filter_map(|(name, version)| {
            let reason =
                if self.software.held.contains(name) { KeptBackReason::Hold } else { *self.kept_back.get(name)? };
            Some((name.clone(), KeptBackPackage { candidate: version.clone(), reason, unmet: None }))
        });
        KeptBackPackages(packages.collect())
    }

    /// The answer to `work-look`, without the node's name and guests.
    fn describe_software(&self, now: Time) -> NodeSoftware {
        let software =
            NodeSoftware { upgrade: self.running.is_none().then(|| self.pending_upgrade()), ..self.software.clone() };
        let due_since = self.reboot_due_since.filter(|_| software.reboot_reason().is_some());
        NodeSoftware {
            channels: software.repositories.iter().filter_map(|line| find_channel(line)).collect(),
            reboot_due_age: due_since.map(|since| age_at(now, since).as_secs()),
            ..software
        }
    }

    fn has_to_download_for(&self, job: &HelperJob) -> bool {
        matches!(job, HelperJob::Upgrade { .. } | HelperJob::InPlace { .. })
            && self.pending_upgrade().download_bytes > 0
    }

    /// The packages that make this job unsafe while guests run.
    fn packages_needing_drain(&self, job: &HelperJob) -> Vec<String> {
        let upgrade = self.pending_upgrade();
        let is_in_place = matches!(job, HelperJob::InPlace { hash } if *hash == upgrade.hash);
        upgrade.needs_drain.filter(|_| is_in_place).unwrap_or_default().into_keys().collect()
    }

    /// Simulates an `apt-get update` that succeeds.
    pub fn refresh_package_lists(&mut self) {
        self.offered.installs.append(&mut self.repositories.published);
        self.software.lists_age = Some(0);
    }

    fn job_refusal_message(&self, job: &HelperJob) -> Option<String> {
        let text = match job {
            _ if self.running.is_some() => "other work runs",
            HelperJob::Refresh => return None,
            _ if self.cache.is_downloading() => "other work runs: apt or dpkg holds its lock",
            _ if !self.software.broken.is_empty() => "dpkg was interrupted",
            HelperJob::Upgrade { hash } | HelperJob::InPlace { hash } if *hash != self.pending_upgrade().hash => {
                "the upgrade has changed"
            }
            _ if !self.packages_needing_drain(job).is_empty() => "the upgrade needs a drain",
            HelperJob::Upgrade { .. } | HelperJob::InPlace { .. } => self.offered.refusal.as_deref()?,
            HelperJob::Script { name, hash } if self.software.scripts.get(name) != Some(hash) => {
                "the script has another hash"
            }
            _ => return None,
        };
        Some(text.to_owned())
    }

    /// Lists the job as running. Like the script, it forgets the oldest refreshes, downloads and checks.
    pub(super) fn record_job_start(&mut self, job_id: &str, kind: &str) {
        let has_kind = |(other, _): &(String, String)| other == kind;
        let is_full = self.job_order.iter().filter(|job| has_kind(job)).count() >= FREQUENT_JOBS_KEPT;
        if let Some(oldest) = self.job_order.iter().position(has_kind)
            && is_full
            && ["refresh", "download", "check"].contains(&kind)
        {
            self.software.jobs.remove(&self.job_order.remove(oldest).1);
        }
        self.job_order.push((kind.to_owned(), job_id.to_owned()));
        self.record_job_report(job_id, JobState::Running, None, &[]);
    }

    pub(super) fn record_job_report(&mut self, job_id: &str, state: JobState, exit_code: Option<i32>, lines: &[&str]) {
        let lines = lines.iter().map(|line| (*line).to_owned()).collect();
        self.software.jobs.insert(job_id.to_owned(), JobReport { state, code: exit_code, lines });
    }
}

impl SimCluster {
    /// Simulates `pitlane-work work-look`.
    ///
    /// # Errors
    /// The node is down, or has no helper.
    pub fn read_software(&self, node: &NodeName) -> Result<NodeSoftware, PortError> {
        self.require_helper_on(node)?;
        if self.nodes[node].api_closes_at.is_some_and(|at| at <= self.now) {
            return Err(PortError::Unreachable(format!("{node}: connection refused")));
        }

        let system = &self.nodes[node].system;
        Ok(NodeSoftware {
            node: Some(node.to_string()),
            guests: Some(self.guests_running_on(node).map(|(id, _)| *id).collect()),
            ..system.describe_software(self.now)
        })
    }

    /// Simulates the helper's `links`.
    pub(crate) fn read_links(&self, node: &NodeName) -> Result<NodeLinks, PortError> {
        let bridges = self.read_software(node)?.bridges;
        let linked_ports = &self.nodes[node].system.linked_ports;
        let network = &self.nodes[node].network;
        let linked = || linked_ports.iter().flatten();

        let speed_of = |port: &String| (port.clone(), network.speeds_mbit.get(port).copied().unwrap_or(10_000));
        let bonds = network.interfaces.iter().filter(|(_, interface)| interface.kind == InterfaceKind::Bond);
        let bonds = bonds.map(|(name, bond)| {
            let working = linked().filter(|port| bond.uplinks.contains(*port) && !network.miswired.contains(*port));
            (name.clone(), working.cloned().collect())
        });
        Ok(NodeLinks {
            bridges,
            speeds_mbit: linked().map(speed_of).collect(),
            bonds: bonds.collect(),
            ports: linked_ports.clone(),
        })
    }

    /// Simulates `pitlane-work work-begin`.
    ///
    /// # Errors
    /// The script refuses the job, or cannot be reached.
    pub(crate) fn begin_update_script_job(
        &mut self,
        node: &NodeName,
        job_id: &str,
        job: &HelperJob,
    ) -> Result<(), PortError> {
        let software = self.read_software(node)?;
        if software.jobs.contains_key(job_id) {
            return Ok(());
        }
        self.assert_kill_switch_not_pulled("beginning a job");
        match job {
            HelperJob::Check { name, hash } => return self.begin_check(node, job_id, name, hash),
            HelperJob::Download => return self.begin_download(node, job_id),
            HelperJob::Refresh => {}
            HelperJob::InPlace { .. } => self.assert_in_place_update_is_safe(node, job),
            HelperJob::Upgrade { .. } | HelperJob::Script { .. } | HelperJob::Reboot => {
                self.assert_helper_job_is_safe(node);
            }
        }
        let system = &self.nodes[node].system;
        if let Some(why) = system.job_refusal_message(job) {
            return Err(PortError::Refused(format!("{node}: {why}")));
        }
        let ends = self.secs_from_now(match job {
            HelperJob::Reboot => 2,
            HelperJob::Refresh => REFRESH_SECS,
            _ if system.has_to_download_for(job) => system.cache.download_secs + system.job_secs,
            _ => system.job_secs,
        });
        self.record_effect(SimActor::Pitlane, job.name(), node);
        if let Some(member) = self.nodes.get_mut(node) {
            member.system.record_job_start(job_id, job.name());
            member.system.running = Some((job_id.to_owned(), job.clone(), ends));
        }
        Ok(())
    }

    fn assert_in_place_update_is_safe(&mut self, node: &NodeName, job: &HelperJob) {
        let packages = self.nodes[node].system.packages_needing_drain(job);
        let has_guests = self.guests_running_on(node).next().is_some();
        self.panic_if_safety_violated(has_guests && !packages.is_empty(), || {
            format!("{node} installs {packages:?} while guests run on it")
        });
        let is_changing =
            |system: &SimOperatingSystem| system.running.as_ref().is_some_and(|(_, job, _)| *job != HelperJob::Refresh);
        let others = self.nodes.iter().filter(|(name, other)| *name != node && is_changing(&other.system));
        let others: Vec<NodeName> = others.map(|(name, _)| name.clone()).collect();
        self.panic_if_safety_violated(!others.is_empty(), || format!("{node} installs packages while {others:?} do"));
    }

    /// Simulates `apt-get dist-upgrade` on a node, whether pitlane or a person runs it.
    pub fn install_upgrades(&mut self, name: &NodeName) {
        let Some(node) = self.nodes.get_mut(name) else { return };
        let installs: PackageVersions = node.system.pending_upgrade().installs;
        let software = &mut node.system.software;
        let kernels = installs.keys().filter_map(|name| kernel_release(name)).chain(software.next_kernel.as_deref());
        let newest = kernels.max_by(|left, right| compare_debian_versions(left, right));
        if let Some(kernel) = newest.filter(|_| installs.keys().any(|name| kernel_release(name).is_some())) {
            software.next_kernel = software.pinned_kernel.clone().or(Some(kernel.to_owned()));
        }
        software.new_microcode |= installs.keys().any(|name| name.ends_with("-microcode"));
        if software.reboot_reason().is_some() {
            node.system.reboot_due_since.get_or_insert(self.now);
        }
        node.machine.revisions.extend(installs.contains_key("qemu-server").then(|| NEW_REVISION.to_owned()));
        if let Some(version) = installs.get(PROXMOX_PACKAGE) {
            node.version.clone_from(version);
        }
        // The package of a module's new version first removes the old one from every kernel.
        for (module, kernels) in &mut software.dkms_kernels {
            kernels.retain(|_| !installs.contains_key(&format!("{module}-dkms")));
        }
        software.packages.extend(installs);
        software.broken.clear();
        if !node.system.quirks.contains(&UpdateFault::LacksHeaders) {
            node.system.build_dkms_modules();
        }
    }

    /// Simulates a person restarting Ceph's services through Proxmox. The node shows a `srvrestart` task for `secs`
    /// seconds.
    pub fn human_restarts_services(&mut self, node: &NodeName, secs: u64) {
        self.start_timed_task(
            SimActor::Human,
            node,
            None,
            TimedTask { kind: "srvrestart", secs, status: "OK", then: TaskEndAction::Nothing },
        );
    }

    pub(super) fn tick_software(&mut self) {
        let is_busy = |system: &SimOperatingSystem| {
            system.running.is_some() || system.checks.is_running() || system.cache.is_downloading()
        };
        let busy = self.nodes.iter().filter(|(_, node)| is_busy(&node.system));
        for name in busy.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
            self.mark_changed();
            self.end_check_if_due(&name);
            self.end_download_if_due(&name);
            self.end_job_if_due(&name);
        }
    }

    fn end_job_if_due(&mut self, name: &NodeName) {
        let Some(node) = self.nodes.get_mut(name) else { return };
        let powered = node.is_powered();
        let system = &mut node.system;
        let Some((id, job, _)) = system.running.take_if(|(.., ends)| *ends <= self.now || !powered) else {
            return;
        };
        system.record_job_report(&id, JobState::Ended, Some(0), &[]);
        match job {
            _ if !powered => system.record_job_report(&id, JobState::Lost, None, &[]),
            HelperJob::Reboot if system.quirks.contains(&UpdateFault::IgnoresReboot) => {}
            HelperJob::Reboot => {
                let boots = !system.quirks.contains(&UpdateFault::StaysDown);
                self.power_off_node(name, true);
                if boots {
                    self.node_boots(name);
                }
            }
            HelperJob::Refresh if system.quirks.contains(&UpdateFault::RepositoryFails) => {
                system.record_job_report(&id, JobState::Ended, Some(100), &REFRESH_FAILURE_LINES);
            }
            HelperJob::Refresh => system.refresh_package_lists(),
            _ if system.quirks.contains(&UpdateFault::DownloadFails) && system.has_to_download_for(&job) => {
                system.record_job_report(&id, JobState::Ended, Some(100), &DOWNLOAD_FAILURE_LINES);
            }
            HelperJob::InPlace { .. } if !system.packages_needing_drain(&job).is_empty() => {
                let line = "pitlane-work: refused after the download, nothing is installed: the upgrade needs a drain";
                system.record_job_report(&id, JobState::Ended, Some(3), &[line]);
            }
            _ if system.quirks.contains(&UpdateFault::JobFails) => {
                system.software.broken.extend(system.pending_upgrade().installs.into_keys().take(1));
                system.record_job_report(
                    &id,
                    JobState::Ended,
                    Some(100),
                    &["No space left on device", "E: dpkg returned an error code (1)"],
                );
            }
            HelperJob::Upgrade { .. } | HelperJob::InPlace { .. } => self.install_upgrades(name),
            HelperJob::Script { .. } | HelperJob::Check { .. } | HelperJob::Download => {}
        }
    }

    pub(super) fn apply_boot_to_software(&mut self, name: &NodeName) {
        self.begin_resync_after_boot(name);
        let Some(node) = self.nodes.get_mut(name).filter(|node| node.state == SimNodeState::Up) else { return };
        node.system.reboot_due_since = None;
        let SimOperatingSystem { software, quirks, offered, .. } = &mut node.system;
        software.boot_id = self.now.to_string();
        software.new_microcode = false;
        if let Some(next) = software.next_kernel.clone().filter(|_| !quirks.contains(&UpdateFault::BootsOldKernel)) {
            software.kernel = next;
        }
        if quirks.contains(&UpdateFault::LosesBridges) {
            software.bridges.clear();
        }
        let version = software.packages.get(CEPH_PACKAGE).filter(|_| offered.installs.contains_key(CEPH_PACKAGE));
        if let (Some(ceph), Some(version)) = (&mut self.ceph, version) {
            let own = ceph.osds.iter().filter(|(_, osd)| ceph.hosts.get(&osd.host) == Some(name));
            ceph.versions.extend(own.map(|(id, _)| (*id, upstream_version(version).to_owned())));
        }
    }
}
