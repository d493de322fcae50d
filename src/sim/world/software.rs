//! Packages, kernels and scripts of the members, and `pitlane-work` on them.

use std::collections::BTreeSet;

use pitlane_model::hex;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::{
    CEPH, JobReport, JobState, PROXMOX, Packages, Software, Upgrade, kernel_of, upstream,
};
use pitlane_model::round::Job;
use pitlane_model::seen::Trouble;
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::node::BOOT_SECS;
use super::task::{Errand, Then};
use super::{Actor, NodeState, World};

pub const KERNEL: &str = "6.17.2-1-pve";
/// The machine revision that comes with a new `qemu-server`.
const NEW_REVISION: &str = "pc-q35-11.0+pve2";

/// The operating system of one member.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct System {
    pub software: Software,
    /// What its repositories offer.
    pub offered: Upgrade,
    pub quirks: BTreeSet<Quirk>,
    pub job_secs: u64,
    pub boot_secs: u64,
    /// The job's id, and when it ends.
    running: Option<(String, Job, Time)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Quirk {
    JobFails,
    IgnoresReboot,
    StaysDown,
    BootsOldKernel,
    LosesBridges,
}

impl Default for System {
    fn default() -> Self {
        let packages =
            [(PROXMOX, "9.2.11"), ("qemu-server", "9.2.6"), (CEPH, "18.2.7-pve1"), ("openssl", "3.5.1-1")];
        let software = Software {
            boot_id: "first".to_owned(),
            kernel: KERNEL.to_owned(),
            next_kernel: Some(KERNEL.to_owned()),
            suite: "trixie".to_owned(),
            repositories: ["https://packages.example.org/pve trixie pve-enterprise".to_owned()].into(),
            lists_age: Some(3600),
            packages: packages.map(|(name, version)| (name.to_owned(), version.to_owned())).into(),
            bridges: ["vmbr0".to_owned()].into(),
            names_pinned: true,
            ..Software::default()
        };
        Self {
            software,
            offered: Upgrade::default(),
            quirks: BTreeSet::new(),
            job_secs: 60,
            boot_secs: BOOT_SECS,
            running: None,
        }
    }
}

impl System {
    pub fn offer(&mut self, package: &str, version: &str) {
        self.offered.installs.insert(package.to_owned(), version.to_owned());
    }

    pub fn offer_kernel(&mut self, release: &str) {
        self.offer(&format!("proxmox-kernel-{release}-signed"), release.trim_end_matches("-pve"));
    }

    pub fn put_script(&mut self, name: &str, text: &str) {
        self.software.scripts.insert(name.to_owned(), hex::encode(Sha256::digest(text)));
    }

    fn upgrade(&self) -> Upgrade {
        let mut upgrade = self.offered.clone();
        upgrade.installs.retain(|name, version| {
            self.software.packages.get(name) != Some(version) && !self.software.held.contains(name)
        });
        upgrade.hash = hex::encode(Sha256::digest(format!("{upgrade:?}")));
        upgrade
    }

    fn refusal(&self, job: &Job) -> Option<String> {
        let text = match job {
            _ if self.running.is_some() => "other work runs",
            _ if !self.software.broken.is_empty() => "dpkg was interrupted",
            Job::Upgrade { hash } if *hash != self.upgrade().hash => "the upgrade has changed",
            Job::Upgrade { .. } => self.offered.refusal.as_deref()?,
            Job::Script { name, hash } if self.software.scripts.get(name) != Some(hash) => {
                "the script has another hash"
            }
            _ => return None,
        };
        Some(text.to_owned())
    }

    fn report(&mut self, id: &str, state: JobState, code: Option<i32>, lines: &[&str]) {
        let lines = lines.iter().map(|line| (*line).to_owned()).collect();
        self.software.jobs.insert(id.to_owned(), JobReport { state, code, lines });
    }
}

impl World {
    /// `work-look`
    ///
    /// # Errors
    /// The node is down.
    pub fn work_look(&self, node: &NodeName) -> Result<Software, Trouble> {
        self.helper_on(node)?;
        let system = &self.nodes[node].system;
        Ok(Software {
            node: Some(node.to_string()),
            upgrade: system.running.is_none().then(|| system.upgrade()),
            guests: Some(self.running_on(node).map(|(id, _)| *id).collect()),
            ..system.software.clone()
        })
    }

    /// `work-begin`
    ///
    /// # Errors
    /// As the script refuses.
    pub fn work_begin(&mut self, node: &NodeName, id: &str, job: &Job) -> Result<(), Trouble> {
        if self.work_look(node)?.jobs.contains_key(id) {
            return Ok(());
        }
        self.forbid_job(node);
        let system = &self.nodes[node].system;
        if let Some(why) = system.refusal(job) {
            return Err(Trouble::Refused(format!("{node}: {why}")));
        }
        let ends = self.later(if *job == Job::Reboot { 2 } else { system.job_secs });
        self.note_effect(Actor::Pitlane, job.name(), node);
        if let Some(member) = self.nodes.get_mut(node) {
            member.system.report(id, JobState::Runs, None, &[]);
            member.system.running = Some((id.to_owned(), job.clone(), ends));
        }
        Ok(())
    }

    /// `apt-get dist-upgrade`, by whomever.
    pub fn install(&mut self, name: &NodeName) {
        let Some(node) = self.nodes.get_mut(name) else { return };
        let installs: Packages = node.system.upgrade().installs;
        let software = &mut node.system.software;
        if let Some(kernel) = installs.keys().filter_map(|name| kernel_of(name)).next_back() {
            software.next_kernel = software.pinned_kernel.clone().or(Some(kernel.to_owned()));
        }
        node.machine.revisions.extend(installs.contains_key("qemu-server").then(|| NEW_REVISION.to_owned()));
        if let Some(version) = installs.get(PROXMOX) {
            node.version.clone_from(version);
        }
        software.packages.extend(installs);
        software.broken.clear();
    }

    /// Proxmox's guided restart of Ceph, as its task shows it.
    pub fn human_restarts_services(&mut self, node: &NodeName, secs: u64) {
        self.run(
            Actor::Human,
            node,
            None,
            Errand { kind: "srvrestart", secs, status: "OK", then: Then::Nothing },
        );
    }

    pub(super) fn tick_software(&mut self) {
        let busy = self.nodes.iter().filter(|(_, node)| node.system.running.is_some());
        for name in busy.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
            self.stir();
            self.end_job(&name);
        }
    }

    fn end_job(&mut self, name: &NodeName) {
        let Some(node) = self.nodes.get_mut(name) else { return };
        let (powered, system) = (node.powered(), &mut node.system);
        let Some((id, job, _)) = system.running.take_if(|(.., ends)| *ends <= self.now || !powered) else {
            return;
        };
        system.report(&id, JobState::Ended, Some(0), &[]);
        match job {
            _ if !powered => system.report(&id, JobState::Lost, None, &[]),
            Job::Reboot if system.quirks.contains(&Quirk::IgnoresReboot) => {}
            Job::Reboot => {
                let boots = !system.quirks.contains(&Quirk::StaysDown);
                self.power_cut(name, true);
                if boots {
                    self.node_boots(name);
                }
            }
            _ if system.quirks.contains(&Quirk::JobFails) => {
                system.software.broken.extend(system.upgrade().installs.into_keys().take(1));
                system.report(
                    &id,
                    JobState::Ended,
                    Some(100),
                    &["No space left on device", "E: dpkg returned an error code (1)"],
                );
            }
            Job::Upgrade { .. } => self.install(name),
            Job::Script { .. } => {}
        }
    }

    pub(super) fn software_boots(&mut self, name: &NodeName) {
        let Some(node) = self.nodes.get_mut(name).filter(|node| node.state == NodeState::Up) else { return };
        let System { software, quirks, offered, .. } = &mut node.system;
        (software.boot_id, software.new_microcode) = (self.now.to_string(), false);
        if let Some(next) = software.next_kernel.clone().filter(|_| !quirks.contains(&Quirk::BootsOldKernel))
        {
            software.kernel = next;
        }
        if quirks.contains(&Quirk::LosesBridges) {
            software.bridges.clear();
        }
        let version = software.packages.get(CEPH).filter(|_| offered.installs.contains_key(CEPH));
        if let (Some(ceph), Some(version)) = (&mut self.ceph, version) {
            let own = ceph.osds.iter().filter(|(_, osd)| ceph.hosts.get(&osd.host) == Some(name));
            ceph.versions.extend(own.map(|(id, _)| (*id, upstream(version).to_owned())));
        }
    }
}
