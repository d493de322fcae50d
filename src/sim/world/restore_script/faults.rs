//! What a test can make go wrong in a restore, and what a guest's backup holds beyond its simulated configuration.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::recovery::{RestoreJob, RestoreStep};
use serde::{Deserialize, Serialize};

use crate::world::{SimCluster, SimClusterBuilder, SimGuest};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct SimRestoreFaults {
    pub guests: BTreeMap<GuestId, SimGuestRestoreFaults>,
    /// Somebody creates a guest with the copy's ID just before the next restore test begins.
    pub stranger_takes_copy_id: bool,
    /// The storage of each leftover volume, by the guest ID in its name. No configuration refers to these volumes.
    pub old_volumes: BTreeMap<GuestId, String>,
    /// The script makes none of its own checks, so that a test can reach the simulation's safety rules.
    pub refuses_nothing: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct SimGuestRestoreFaults {
    /// The percentage at which each of the next restores fails.
    pub restores_fail_at: Vec<u8>,
    /// What those restores report. `None` is a damaged backup.
    pub restore_error: Option<String>,
    /// How many more starts of the guest or its copy fail.
    pub failing_starts: u32,
    /// The guest hangs on its disks, and a stop has no effect.
    pub ignores_stop: bool,
    /// How long a copy takes until it answers. `None` is the default.
    pub boot_secs: Option<u64>,
    pub agent: SimGuestAgent,
    pub in_backup: BTreeSet<SimBackupSetting>,
    /// Somebody makes the guest an HA resource just before its next job begins.
    pub ha_takes_it: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimGuestAgent {
    #[default]
    Answers,
    /// The agent is configured, but not installed in the guest.
    Silent,
    NotConfigured,
}

/// A setting in the configuration that a backup holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum SimBackupSetting {
    NetworkCard,
    ExtraCard,
    /// Such a card reaches the network through its node.
    CardWithoutBridge,
    HookScript,
    QemuArgs,
    Device,
    SharedFolder,
    Protection,
    /// An `lxc.mount.entry` line, which `pct set` cannot remove.
    RawMount,
    Template,
}

impl SimBackupSetting {
    pub(super) fn can_affect_production(self) -> bool {
        !matches!(self, Self::Protection | Self::Template)
    }
}

impl SimRestoreFaults {
    pub(super) fn faults_of_guest(&self, guest: GuestId) -> SimGuestRestoreFaults {
        self.guests.get(&guest).cloned().unwrap_or_default()
    }

    pub(super) fn take_restore_failure(&mut self, guest: GuestId) -> Option<u8> {
        let planned = &mut self.guests.get_mut(&guest)?.restores_fail_at;
        (!planned.is_empty()).then(|| planned.remove(0))
    }

    pub(super) fn restore_error_of(&self, guest: GuestId) -> String {
        let error = self.guests.get(&guest).and_then(|faults| faults.restore_error.as_deref());
        error.unwrap_or("blob too small (0 bytes)").to_owned()
    }

    pub(super) fn take_start_failure(&mut self, guest: GuestId) -> bool {
        let faults = self.guests.get_mut(&guest).filter(|faults| faults.failing_starts > 0);
        faults.map(|faults| faults.failing_starts -= 1).is_some()
    }
}

impl SimCluster {
    /// A person creates a running VM that pitlane has never seen.
    pub fn human_creates_guest(&mut self, id: GuestId, node: &NodeName, tags: Vec<String>) {
        let name = format!("stranger{id}");
        self.guests
            .insert(id, SimGuest { name, tags, started: Some(self.now), ..SimGuest::new_vm(id, node, self.now) });
        self.mark_changed();
    }

    pub(super) fn apply_faults_before_job(&mut self, job: &RestoreJob) {
        let restores_copy = job.steps.iter().any(|step| matches!(step, RestoreStep::RestoreCopy { .. }));
        if let Some(copy) = job.copy.filter(|_| restores_copy)
            && std::mem::take(&mut self.restore_script.faults.stranger_takes_copy_id)
        {
            self.human_creates_guest(copy, &job.node, Vec::new());
        }
        let faults = self.restore_script.faults.guests.get_mut(&job.guest);
        if faults.is_some_and(|faults| std::mem::take(&mut faults.ha_takes_it)) {
            self.ha = SimClusterBuilder { world: self.clone() }.with_ha_guests(&[job.guest.0]).world.ha;
        }
    }
}
