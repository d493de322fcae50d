//! apt's cache of packages on simulated members, and the job of `pitlane-work` that fills it.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::{JobState, PackageVersions};
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::software::UpdateFault;
use super::{SimActor, SimCluster};

const PACKAGE_BYTES: u64 = 1 << 20;
pub(super) const DOWNLOAD_FAILURE_LINES: [&str; 2] = [
    "E: Failed to fetch https://packages.example.org/pve/package.deb  503  Service Unavailable",
    "E: Some files failed to download",
];

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimPackageCache {
    /// How long a download takes. With 0, every package counts as cached.
    pub download_secs: u64,
    packages: PackageVersions,
    /// The running job, with its id, its packages and its end time.
    running: Option<(String, PackageVersions, Time)>,
}

impl SimPackageCache {
    pub(super) fn is_downloading(&self) -> bool {
        self.running.is_some()
    }

    pub(super) fn count_missing_bytes(&self, installs: &PackageVersions) -> u64 {
        let missing = installs.iter().filter(|(name, version)| self.packages.get(*name) != Some(*version));
        if self.download_secs == 0 { 0 } else { missing.count() as u64 * PACKAGE_BYTES }
    }
}

impl SimCluster {
    /// Simulates `work-begin ID download`.
    pub(super) fn begin_download(&mut self, node: &NodeName, job_id: &str) -> Result<(), PortError> {
        let system = &self.nodes[node].system;
        if system.cache.is_downloading() {
            return Err(PortError::Refused(format!("{node}: other work runs")));
        }
        let running =
            (job_id.to_owned(), system.pending_upgrade().installs, self.secs_from_now(system.cache.download_secs));

        self.record_effect(SimActor::Pitlane, "download", node);
        if let Some(member) = self.nodes.get_mut(node) {
            member.system.record_job_start(job_id, "download");
            member.system.cache.running = Some(running);
        }
        Ok(())
    }

    pub(super) fn end_download_if_due(&mut self, name: &NodeName) {
        let Some(node) = self.nodes.get_mut(name) else { return };
        let is_powered = node.is_powered();
        let system = &mut node.system;
        let Some((id, packages, _)) = system.cache.running.take_if(|(.., ends)| *ends <= self.now || !is_powered)
        else {
            return;
        };

        if !is_powered {
            system.record_job_report(&id, JobState::Lost, None, &[]);
        } else if system.quirks.contains(&UpdateFault::DownloadFails) {
            system.record_job_report(&id, JobState::Ended, Some(100), &DOWNLOAD_FAILURE_LINES);
        } else {
            system.cache.packages.extend(packages);
            system.record_job_report(&id, JobState::Ended, Some(0), &[]);
        }
    }
}
