//! Checks that the node has hardware virtualization. A new mainboard often comes with it switched off.

use pitlane_model::observed::{GuestKind, NodeCapabilities};

use super::UnmetRequirement;
use super::needs::{GuestNeeds, NodeOffer};

pub(super) fn find_missing_virtualization(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let is_off = |machine: &NodeCapabilities| machine.has_virtualization == Some(false);
    let is_accelerated_vm = guest.kind == GuestKind::Qemu && !guest.requirements.is_emulated;
    let uses_kvm = is_accelerated_vm || guest.settings.iter().any(|need| need.is_kvm_mount());
    // Proxmox knows only the flags of Intel and AMD, so on other processors every node reports none.
    let is_needed = uses_kvm && !guest.source_machine.is_some_and(is_off);
    (is_needed && is_off(node.machine?)).then(|| {
        let remedy = format!("switch Intel VT-x or AMD-V on in the firmware of {}", node.name);
        UnmetRequirement::new_certain("has hardware virtualization switched off".to_owned(), remedy)
    })
}
