//! Checks the file systems under the guest's directory storages. Proxmox copies nothing to a directory that is declared
//! shared, and copies disks onto the root file system where a mount is missing.

use pitlane_model::observed::{FileRole, storage_name_of_volume};
use pitlane_model::wait::TargetRisk;

use super::needs::{GuestNeeds, NodeOffer};
use super::{UnmetRequirement, most_certain};

pub(super) fn find_wrong_file_system(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    most_certain(guest.storages.iter().filter_map(|storage| check_directory(storage, guest, node)))
}

fn check_directory(storage: &str, guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let on_source = guest.source_machine?.directories.get(storage)?;
    let on_target = node.machine?.directories.get(storage)?;
    if node.name == guest.source || guest.is_declared_on_every_node(storage) {
        return None;
    }
    let remedy = |fix: &str| format!("{fix}; if it works on every node, add {storage} to packing.every_node_offers");
    if node.row.storages.get(storage)?.shared {
        return on_target.is_other_file_system_than(on_source).then(|| UnmetRequirement {
            reason: format!("has another file system than {} under the shared storage {storage}", guest.source),
            remedy: remedy("mount the same one on both nodes, or do not mark the storage as shared"),
            is_certain: !has_read_only_files_on(storage, guest),
            risk: None,
        });
    }
    on_target.is_mount_missing(storage, on_source).then(|| {
        let reason = format!("has storage {storage} on its root file system, unlike {}", guest.source);
        UnmetRequirement::new_risk(
            TargetRisk::MissingMount,
            reason,
            remedy("mount its disk, and set is_mountpoint on the storage"),
        )
    })
}

/// CD images and snippets also work if every node has a copy.
fn has_read_only_files_on(storage: &str, guest: &GuestNeeds) -> bool {
    let mut files = guest.requirements.files.iter();
    files.any(|(file, role)| *role != FileRole::CloudInitDrive && storage_name_of_volume(file) == storage)
}
