//! Whether a guest could return from a target. The choice of targets and the plan's warnings both ask here.

use pitlane_model::case::{Case, Worker};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestKind, PowerState};

use crate::rules::placement::host_processor::{is_host_cpu_passed_through, missing_cpu_features};
use crate::rules::placement::proxmox_version::{is_older_release, would_drop_guest_identity};
use crate::view::{DecisionView, Reading};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReturnObstacle {
    OlderProxmox,
    /// Software that is started on the target may come to rely on processor features that the home node lacks.
    FewerCpuFeatures,
}

/// What would keep the guest from coming back to its present node, if the drain of `drained` moved it to `target`.
pub(crate) fn find_return_obstacles(
    id: GuestId,
    guest: &Guest,
    target: &NodeName,
    drained: &NodeName,
    case: Option<&Case>,
    view: &DecisionView,
) -> Vec<ReturnObstacle> {
    let home = view.node_capabilities(&guest.node, drained).if_known("the return compares the nodes again");
    let there = view.node_capabilities(target, drained).if_known("the return compares the nodes again");
    let Some((home, there)) = home.zip(there) else { return Vec::new() };
    let is_live = guest.kind == GuestKind::Qemu && guest.power != PowerState::Stopped;
    let mut obstacles = Vec::new();

    // A rolling update upgrades the node before its guests return.
    let is_upgraded_meanwhile = match case.map(Case::worker) {
        Some(Worker::Helper(_)) => &guest.node == drained,
        Some(Worker::Technician) | None => false,
    };
    let is_too_old = would_drop_guest_identity(&there.version, &home.version)
        || (is_live && is_older_release(&home.version, &there.version));
    if is_too_old && !is_upgraded_meanwhile {
        obstacles.push(ReturnObstacle::OlderProxmox);
    }

    let uses_host_cpu = view.guest_detail(id).is_known_and("the plan waits for a guest that is unread", |detail| {
        is_host_cpu_passed_through(&detail.requirements)
    });
    if is_live && uses_host_cpu && !home.flags.is_empty() && !missing_cpu_features(there, home).is_empty() {
        obstacles.push(ReturnObstacle::FewerCpuFeatures);
    }
    obstacles
}
