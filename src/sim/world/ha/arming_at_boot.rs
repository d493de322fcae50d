//! Plays the script `pitlane-arm-ha`, which runs at a node's boot before Proxmox starts its guests.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::on_off::OnOff;
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use crate::world::{SimActor, SimCluster};

/// `$PATIENCE_SECS` and `$ARMING_SECS` of the script.
const PATIENCE_SECS: u64 = 300;
const ARMING_SECS: u64 = 180;

/// What the helper's `ha disarm-until-boot` leaves in the cluster's files.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct BootMark {
    members: BTreeSet<NodeName>,
    pub booted: BTreeSet<NodeName>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) enum ArmingStep {
    AwaitsCluster { until: Time },
    AwaitsHa { until: Time },
}

impl SimCluster {
    pub(crate) fn mark_for_arming_at_boot(&mut self) {
        let members = self.nodes.iter().filter(|(_, node)| node.is_joined()).map(|(name, _)| name.clone()).collect();
        self.ha.boot_mark = Some(BootMark { members, booted: BTreeSet::new() });
    }

    /// Call it when a node that has booted gets quorum. Returns `None` if there is no mark.
    pub(crate) fn begin_arming_at_boot(&mut self, name: &NodeName) -> Option<ArmingStep> {
        self.ha.boot_mark.as_mut()?.booted.insert(name.clone());
        Some(ArmingStep::AwaitsCluster { until: self.secs_from_now(PATIENCE_SECS) })
    }

    /// Returns `None` when the script has ended.
    pub(crate) fn advance_arming_at_boot(&mut self, name: &NodeName, step: ArmingStep) -> Option<ArmingStep> {
        let mark = self.ha.boot_mark.as_ref().filter(|mark| mark.booted.contains(name));
        let is_marked = mark.is_some();
        let is_disarming_queued = self.ha.arming_commands.iter().any(|(to, _)| *to == OnOff::Off);
        if self.ha.disarming.is_none() && !is_disarming_queued {
            self.ha.boot_mark.take_if(|_| is_marked);
            return None;
        }

        let patience_ends = match step {
            ArmingStep::AwaitsHa { until } => return (self.now < until).then_some(step),
            ArmingStep::AwaitsCluster { until } => until,
        };
        let awaits_ha = ArmingStep::AwaitsHa { until: self.secs_from_now(ARMING_SECS) };
        let Some(mark) = mark else { return Some(awaits_ha) };
        let members = self.nodes.iter().filter(|(member, _)| mark.members.contains(*member));
        let mut absent = members.filter(|(member, node)| !(node.is_joined() && mark.booted.contains(*member)));
        if self.now < patience_ends && (absent.clone().next().is_some() || !self.are_all_storages_active()) {
            return Some(step);
        }
        if absent.any(|(_, node)| node.is_reachable()) {
            return None;
        }

        self.queue_arming_command(SimActor::Human, name, OnOff::On).ok()?;
        Some(awaits_ha)
    }

    fn are_all_storages_active(&self) -> bool {
        let is_ceph_starting = self.ceph.as_ref().is_some_and(|ceph| ceph.is_starting_cold());
        !is_ceph_starting
            && !self.is_ceph_down()
            && self.served.storages.values().all(|storage| storage.down_since.is_none())
    }
}
