//! How far the loss of a storage reaches: to every node that shares it, but not to a node's other storages.

use std::collections::BTreeSet;

use pitlane_model::message::{Message, message};
use pitlane_model::observed::GuestDisk;
use pitlane_model::recovery::{GuestRestore, Outage};
use pitlane_model::text::words::format_list;

use super::facts::RecoveryFacts;
use crate::view::only_item;

/// The shared storages of the waiting guests that were declared lost on another node. Such a storage may return empty.
pub(crate) fn find_storages_declared_elsewhere(outage: &Outage, facts: &RecoveryFacts) -> BTreeSet<String> {
    let others = facts.view.state.outages.iter().filter(|other| other.node != outage.node);
    let shared =
        others.flat_map(|other| &other.storages_declared_lost).filter(|name| facts.cluster.is_storage_shared(name));
    shared.filter(|name| outage.guests_still_down().any(|restore| uses_storage(restore, name))).cloned().collect()
}

/// Whether this outage's incident also stands for another node's guests, which are down with the same shared storage
/// and have no incident yet.
pub(crate) fn is_incident_shared(outage: &Outage, facts: &RecoveryFacts) -> bool {
    let others = facts.view.state.outages.iter().filter(|other| other.node != outage.node);
    let unannounced =
        others.filter(|other| !other.has_status_page_incident() && other.guests_still_down().next().is_some());
    let mut shared = unannounced.flat_map(|other| &other.storages).filter(|name| facts.cluster.is_storage_shared(name));
    outage.has_status_page_incident()
        && shared.any(|name| outage.guests_that_ran().any(|restore| uses_storage(restore, name)))
}

fn uses_storage(restore: &GuestRestore, storage: &str) -> bool {
    restore.recovery_info.setup.disks.iter().any(|disk| disk.storage_name() == storage)
}

/// Records in each open plan the disks that it leaves on working local storages of a living node.
pub(crate) fn record_disks_intact_at_home(outage: &mut Outage, facts: &RecoveryFacts) {
    if outage.is_node_offline() {
        return;
    }
    let lost = &outage.storages;
    let is_intact = |disk: &&GuestDisk| {
        !lost.contains(disk.storage_name()) && !facts.cluster.is_storage_shared(disk.storage_name())
    };
    for restore in &mut outage.lines {
        if restore.progress.is_open() && restore.has_restore_method() && restore.recovery_info.has_disk_on(lost) {
            let intact = restore.recovery_info.setup.disks.iter().filter(is_intact);
            restore.restore_plan.intact_at_home = intact.map(|disk| disk.key.clone()).collect();
        }
    }
}

/// Warns that the recovered guest does not use its intact disks. Each warning is a clause without a full stop.
pub(super) fn warn_of_intact_disks(restore: &GuestRestore, lost_storages: &BTreeSet<String>) -> Vec<Message> {
    let info = &restore.recovery_info;
    let plan = &restore.restore_plan;
    let guest = info.id_and_name();
    let node = &info.node;
    let intact: Vec<_> = info.setup.disks.iter().filter(|disk| plan.intact_at_home.contains(&disk.key)).collect();
    let lost: Vec<_> = info.setup.disks.iter().filter(|disk| lost_storages.contains(disk.storage_name())).collect();

    let mut warnings = Vec::new();
    for GuestDisk { key, volume, .. } in &intact {
        let effect = if plan.unrecovered_disks.contains(key) { "without its data" } else { "with an older copy of it" };
        warnings.push(message!("{guest} has an intact {key} on {node} ({volume}), but comes back {effect}"));
    }

    let is_dispensable = |disk: &&GuestDisk| disk.is_firmware_state() || plan.unrecovered_disks.contains(&disk.key);
    let has_intact_data = intact.iter().any(|disk| !disk.is_firmware_state());
    if has_intact_data && !lost.is_empty() && lost.iter().all(is_dispensable) && restore.may_be_replanned() {
        warnings.push(message!(
            "to keep the newest data of {guest} instead, stop it, remove or replace {}, start it on {node}, and run \
             [pitlane recovery done {}]",
            format_list(lost.iter().map(|disk| &disk.key)),
            info.guest
        ));
    }
    warnings
}

/// A storage that was created anew is listed as working, so only an operator can tell that its disks are gone.
pub(crate) fn suggest_declaring_loss(restore: &GuestRestore) -> Message {
    let info = &restore.recovery_info;
    let storages = info.setup.disk_storages();
    let storage = only_item(storages.iter()).map_or("NAME", String::as_str);
    message!(
        "if its disks are gone, this plans its recovery: [pitlane recovery begin {} --storage {storage}]",
        info.node
    )
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;
    use pitlane_model::observed::DriveSetting;
    use pitlane_model::recovery::GuestRecoveryInfo;

    use super::*;
    use crate::fixture::running_vm_on;

    #[test]
    fn only_lost_disks_are_named_for_removal() {
        for shared_key in ["tpmstate0", "scsi1"] {
            let mut guest = GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve2"));
            for (key, volume) in [("scsi0", "lvm:a"), ("efidisk0", "tank:b"), (shared_key, "nas:c")] {
                guest.setup.add_disk(key, &DriveSetting::parse(volume));
            }
            let mut restore = GuestRestore::new(guest);
            restore.restore_plan.intact_at_home.push("scsi0".to_owned());
            let warnings = warn_of_intact_disks(&restore, &BTreeSet::from(["tank".to_owned()]));
            let warnings = warnings.into_iter().map(String::from).collect::<Vec<_>>().join("; ");
            assert!(warnings.contains("remove or replace efidisk0, start it"), "{warnings}");
        }
    }
}
