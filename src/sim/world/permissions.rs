//! The safety rules about what people have allowed: nothing begins in mode observe, or without its approval. Undoing
//! needs no permission. A cluster cannot see modes and approvals, so the rules apply only if a test reports them.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{RestoreJob, RestoreStep};

use super::SimCluster;

#[derive(Clone, Debug, Default)]
pub struct SimPermissions {
    pub only_observes: bool,
    pub approved: BTreeSet<SimWork>,
}

/// Something that needs an approval.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SimWork {
    Drain(NodeName),
    /// Includes the drains of its nodes.
    Update,
    Recovery,
    /// Keeping a failed node out of service until it is repaired.
    Repair(NodeName),
    Failback(NodeName),
    Power(NodeName),
}

impl SimCluster {
    pub(super) fn assert_effect_is_permitted(&mut self, kind: &str, subject: &str) {
        let node = NodeName::from(subject);
        match kind {
            "node_shutdown" if self.safety.cluster_stop.is_poweroff_command_running => {}
            "maintenance_on" | "noout_on" if self.is_failed_node_in_repair(&node) => self.assert_mode_allows(kind),
            "maintenance_on" => {
                self.assert_is_approved(kind, |work| *work == SimWork::Update || *work == SimWork::Drain(node.clone()));
            }
            "noout_on" | "shutdown" | "force_stop" | "disarm_ha" | "node_shutdown" | "end_backup"
                if self.safety.cluster_stop.order.is_some() =>
            {
                self.assert_mode_allows(kind);
            }
            "node_shutdown" => self.assert_is_approved(kind, |_| false),
            "noout_on" | "shutdown" => self.assert_some_drain_is_approved(kind),
            "upgrade" | "reboot" | "script" | "installation" => {
                self.assert_is_approved(kind, |work| *work == SimWork::Update);
            }
            "power_off" | "power_on" => self.assert_is_approved(kind, |work| *work == SimWork::Power(node.clone())),
            _ => {}
        }
    }

    /// Such a node is out already, so a flag on it takes nothing more from the cluster.
    pub(super) fn is_failed_node_in_repair(&self, node: &NodeName) -> bool {
        self.safety.permissions.as_ref().is_some_and(|given| given.approved.contains(&SimWork::Repair(node.clone())))
    }

    /// A failback covers only the migrations to its own node.
    pub(super) fn assert_migration_is_approved(&mut self, target: &NodeName) {
        self.assert_is_approved("a migration", |work| {
            matches!(work, SimWork::Drain(_) | SimWork::Update) || *work == SimWork::Failback(target.clone())
        });
    }

    /// Any node's drain counts, because a drain may move the guests of other nodes to make room.
    pub(super) fn assert_some_drain_is_approved(&mut self, action: &str) {
        self.assert_is_approved(action, |work| matches!(work, SimWork::Drain(_) | SimWork::Update));
    }

    pub(super) fn assert_restore_job_is_permitted(&mut self, job: &RestoreJob) {
        for step in &job.steps {
            match step {
                RestoreStep::Restore { .. } | RestoreStep::MoveConfig { .. } => {
                    self.assert_is_approved("a recovery", |work| *work == SimWork::Recovery);
                }
                RestoreStep::Migrate { .. } | RestoreStep::FreeOldCloudinit { .. } => {
                    self.assert_is_approved("a failback", |work| matches!(work, SimWork::Failback(_)))
                }
                RestoreStep::RestoreCopy { .. } => self.assert_mode_allows("a restore test"),
                _ => {}
            }
        }
    }

    fn assert_is_approved(&mut self, action: &str, covers_action: impl Fn(&SimWork) -> bool) {
        self.assert_mode_allows(action);
        let is_missing =
            self.safety.permissions.as_ref().is_some_and(|given| !given.approved.iter().any(covers_action));
        self.panic_if_safety_violated(is_missing, || format!("{action} without an approval"));
    }

    fn assert_mode_allows(&mut self, action: &str) {
        let only_observes = self.safety.permissions.as_ref().is_some_and(|given| given.only_observes);
        self.panic_if_safety_violated(only_observes, || format!("{action} in mode observe"));
    }
}
