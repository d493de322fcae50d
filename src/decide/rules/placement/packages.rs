//! Warns of a target whose packages for running the guest are older than on the guest's node. Such a move usually
//! works, and a refusal would keep a node that was updated first from being drained for its reboot.

use pitlane_model::debian_version::compare_debian_versions;
use pitlane_model::observed::GuestKind;
use pitlane_model::observed::capabilities::CONTAINER_PACKAGES;
use pitlane_model::observed::software::{HYPERVISOR_PACKAGES, upstream_version};

use super::UnmetRequirement;
use super::needs::{ArrivalMethod, GuestNeeds, NodeOffer};

pub(crate) fn find_older_package(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let (packages, risk) = match (guest.kind, guest.arrival) {
        (GuestKind::Lxc, _) => (CONTAINER_PACKAGES, "the container may not start"),
        (GuestKind::Qemu, ArrivalMethod::LiveMigration) => (HYPERVISOR_PACKAGES, "the live migration may fail"),
        (GuestKind::Qemu, _) => return None,
    };

    let source = &guest.source_machine?.guest_packages;
    let target = &node.machine?.guest_packages;
    if source == target {
        return None;
    }

    packages.into_iter().find_map(|package| {
        let present = upstream_version(source.get(package)?);
        let offered = upstream_version(target.get(package)?);
        compare_debian_versions(offered, present).is_lt().then(|| {
            let reason = format!("has {package} {offered}, older than {present}, so {risk}");
            UnmetRequirement::new_possible(reason, format!("upgrade {} first", node.name))
        })
    })
}
