//! Sorts the reasons against a node's drain by what they mean for a round. One that never clears by itself refuses the
//! round, which would wait at that node forever. If one may clear and concerns only this node, the others go first.

use pitlane_model::debian_version::compare_debian_versions;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::{HYPERVISOR_PACKAGES, NodeSoftware, PROXMOX_PACKAGE};
use pitlane_model::rounds::RoundNodePlan;
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::wait::{CephWait, GuestWait, ObstacleKind, Wait};

use super::software_checks::pending_upgrade;
use crate::rules::nodes_out::other_nodes_out;
use crate::rules::own_guest::is_guest_running_pitlane;
use crate::view::{DecisionView, Reading};

/// The parts of a node's plan that follow from the reasons against its drain. [`RoundNodePlan`] explains them.
#[derive(Default)]
pub(super) struct DrainObstacles {
    pub refusals: Vec<String>,
    pub missing_targets: Vec<String>,
    pub warnings: Vec<String>,
    pub goes_last: bool,
}

impl DrainObstacles {
    /// `may_make_room` means that guests of other nodes, which were not read, might move aside.
    pub(super) fn from_reasons(node: &NodeName, reasons: &[Wait], may_make_room: bool, view: &DecisionView) -> Self {
        let is_settled = is_cluster_settled(node, reasons, view);
        let mut obstacles = Self::default();
        for reason in reasons {
            let kind = reason.obstacle_kind();
            obstacles.goes_last |= matches!(kind, ObstacleKind::MissingTarget | ObstacleKind::GuestState);
            let with_remedy = format!("{reason}; {}", describe_lasting_remedy(reason, view));
            let with_except = format!("{with_remedy}; or write except: [{node}]");
            match kind {
                ObstacleKind::OfNode => obstacles.refusals.push(with_except),
                ObstacleKind::OfSetup => obstacles.refusals.push(with_remedy),
                ObstacleKind::Redundancy if is_settled => obstacles.refusals.push(with_remedy),
                ObstacleKind::MissingTarget if is_settled && !may_make_room => {
                    obstacles.missing_targets.push(with_except)
                }
                _ => obstacles.warnings.push(format!("could not be drained now, {reason}")),
            }
        }
        obstacles
    }
}

/// Turns the node's missing targets into refusals, or into warnings if the round itself may provide the targets. A guest
/// that runs on newer packages can move once another node has them too.
pub(super) fn judge_missing_targets(
    file: &RoundFile,
    software: &NodeSoftware,
    software_by_node: &[(NodeName, &NodeSoftware)],
    node_plan: &mut RoundNodePlan,
) {
    let missing = std::mem::take(&mut node_plan.missing_targets);
    if missing.is_empty() {
        return;
    }
    if software_by_node.iter().any(|(_, other)| is_catching_up(file, other, software)) {
        let warnings =
            missing.iter().map(|text| format!("could not be drained now, before the others are updated: {text}"));
        node_plan.warnings.extend(warnings);
    } else {
        node_plan.refusals.extend(missing);
    }
}

/// Whether the round upgrades a package that matters to migrations, and of which `ahead` has a newer version already.
fn is_catching_up(file: &RoundFile, software: &NodeSoftware, ahead: &NodeSoftware) -> bool {
    let Some(upgrade) = pending_upgrade(file, software) else { return false };
    HYPERVISOR_PACKAGES.into_iter().chain([PROXMOX_PACKAGE]).any(|name| {
        let versions = software.packages.get(name).zip(ahead.packages.get(name));
        let is_behind = versions.is_some_and(|(own, other)| compare_debian_versions(own, other).is_lt());
        is_behind && upgrade.installs.contains_key(name)
    })
}

/// Whether waiting will bring the cluster no further votes, copies or room.
fn is_cluster_settled(node: &NodeName, reasons: &[Wait], view: &DecisionView) -> bool {
    let has_all_nodes = other_nodes_out(node, view).is_known_and("the node's case checks again", |out| out.is_empty());
    let has_repair = view.state.cases.iter().any(|case| case.is_holding_node() || !case.faults.is_empty());
    let is_recovering = reasons
        .iter()
        .any(|reason| matches!(reason, Wait::Ceph(CephWait::PgsUnclean { .. } | CephWait::OsdsDown { .. })));
    has_all_nodes && !has_repair && !is_recovering
}

/// What to do about a reason that waiting does not end.
fn describe_lasting_remedy(reason: &Wait, view: &DecisionView) -> String {
    let remedy = reason.remedy();
    // pitlane never shuts down a guest of HA, or its own.
    let may_shut_down = |id| {
        view.listed_guest(id).for_display().is_some_and(|guest| !guest.ha)
            && is_guest_running_pitlane(id, view).for_display() == Some(false)
    };
    match reason {
        Wait::Guest(GuestWait::Unmovable { guest, .. }) if may_shut_down(*guest) => {
            format!("{remedy}; immovable: shut-down in the policy manual stops a guest that is bound to its node")
        }
        Wait::Ceph(CephWait::TooFewCopies { .. }) => {
            "give the pool more copies than its min_size, each on another host".to_owned()
        }
        _ => remedy.into(),
    }
}
