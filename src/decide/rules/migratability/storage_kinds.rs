//! Proxmox refuses a migration if a disk's storage does not allow that content, or is local and of a type whose volumes it
//! cannot copy. Its preconditions show neither, and it finds the second only after it has stopped a container.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestDetail, GuestKind, StorageDefinition, storage_name_of_volume};
use pitlane_model::text::words::format_list;

use crate::rules::targets::MigrationObstacle;
use crate::view::{DecisionView, LastReading, Reading};

const COPIED_STORAGE_TYPES: [&str; 5] = ["btrfs", "dir", "lvm", "lvmthin", "zfspool"];

/// The storages' definitions come from the facts that were read for `survey_node`.
pub(super) fn find_unsuitable_storage(
    kind: GuestKind,
    detail: &GuestDetail,
    survey_node: &NodeName,
    view: &DecisionView,
) -> Option<MigrationObstacle> {
    let survey = view.node_survey(survey_node).if_known("the gate moves no running guest without the survey")?;
    let stores = survey.stores.last_known("Proxmox refuses the migration itself")?;
    let mut local_storages = detail.local_disks.keys().map(|volume| storage_name_of_volume(volume));

    let wrong_content = detail.storages.iter().find_map(|name| check_content(kind, name, stores.get(name)?));
    wrong_content.or_else(|| local_storages.find_map(|name| check_local_type(name, stores.get(name)?)))
}

fn check_content(kind: GuestKind, name: &str, store: &StorageDefinition) -> Option<MigrationObstacle> {
    let content = if kind == GuestKind::Lxc { "rootdir" } else { "images" };
    let is_refused = !store.content.is_empty() && !store.content.contains(content);
    is_refused.then(|| {
        MigrationObstacle::new(
            format!("its storage {name} does not allow the content {content}, only {}", format_list(&store.content)),
            format!("add that content to {name} in Datacenter, Storage"),
        )
    })
}

fn check_local_type(name: &str, store: &StorageDefinition) -> Option<MigrationObstacle> {
    let can_be_copied = store.shared || COPIED_STORAGE_TYPES.contains(&store.kind.as_str());
    (!can_be_copied).then(|| {
        MigrationObstacle::new(
            format!("Proxmox copies no disk from {name}, a local storage of the type {}", store.kind),
            format!("mark {name} as shared if it is, move the disk to another storage, or shut the guest down"),
        )
    })
}
