//! Checks that the node's processor has the architecture of the guest's own node. Proxmox does not compare them: it stops
//! and moves a container, which then does not start.

use pitlane_model::observed::SettingNeed;

use super::UnmetRequirement;
use super::needs::{GuestNeeds, NodeOffer};

pub(super) fn find_other_architecture(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let needed = guest.source_architecture?;
    let offered = node.row.architecture.as_deref()?;
    (needed != offered).then(|| {
        let remedy = format!("provide another {needed} node, or shut guest {} down", guest.id);
        UnmetRequirement::new_certain(format!("has the architecture {offered}, not {needed}"), remedy)
    })
}

/// The table of settings takes ARM for a foreign architecture, which it is not on an ARM node.
pub(super) fn is_native_architecture(need: &SettingNeed, node: &NodeOffer) -> bool {
    matches!(need.setting.as_str(), "arch=aarch64" | "arch=arm64")
        && node.row.architecture.as_deref() == Some("aarch64")
}
