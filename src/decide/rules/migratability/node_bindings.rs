//! Finds what binds a running guest to its node, so that Proxmox refuses the migration either at once or after copying
//! has begun.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestDetail, GuestKind};
use pitlane_model::seen::{Seen, UnseenReason};
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{AccessWait, ReadingSource, Wait};

use super::replicas::failed_replication_obstacle;
use super::storage_kinds::find_unsuitable_storage;
use crate::rules::placement::{GuestNeeds, find_tie_to_node};
use crate::rules::targets::MigrationObstacle;
use crate::view::DecisionView;

/// The storage types on which a container's disk migrates together with its snapshots.
const SNAPSHOT_PRESERVING_STORAGES: [&str; 2] = ["zfspool", "btrfs"];

/// Returns what binds a guest to its node whether it is running or stopped.
pub(crate) fn migration_obstacle_in_any_power_state(
    needs: &GuestNeeds,
    detail: &GuestDetail,
) -> Option<MigrationObstacle> {
    if let Some(unmet) = find_tie_to_node(needs) {
        return Some(MigrationObstacle::new(unmet.reason, unmet.remedy));
    }
    let id = needs.id;
    let kind = needs.kind;
    let (volume, base) = detail.local_disks.keys().find_map(|volume| Some((volume, linked_clone_base(volume)?)))?;
    let move_disk = if kind == GuestKind::Lxc { "pct move-volume" } else { "qm disk move" };
    Some(MigrationObstacle::new(
        format!("its disk {volume} is a linked clone of {base}, which is on this node"),
        format!("make it whole on another storage ({move_disk} {id} DISK STORAGE), or shut the guest down"),
    ))
}

/// Returns the first thing that binds a running guest to its node. The storage types come from the facts that were read
/// for `survey_node`.
///
/// # Errors
/// The result depends on a storage's type, and that type cannot be observed.
pub(crate) fn migration_obstacle_while_running(
    needs: &GuestNeeds,
    detail: &GuestDetail,
    survey_node: &NodeName,
    view: &DecisionView,
) -> Result<Option<MigrationObstacle>, Wait> {
    let id = needs.id;
    let kind = needs.kind;
    if let Some(obstacle) = migration_obstacle_in_any_power_state(needs, detail) {
        return Ok(Some(obstacle));
    }
    if let Some(obstacle) = find_unsuitable_storage(kind, detail, survey_node, view) {
        return Ok(Some(obstacle));
    }

    if let Some((volume, names)) = find_unmovable_snapshots(kind, detail, survey_node, view)? {
        let program = kind.cli_command();
        let remove: Vec<String> = names.iter().map(|name| format!("{program} delsnapshot {id} {name}")).collect();
        return Ok(Some(MigrationObstacle::new(
            format!("its disk {volume} is on this node and has snapshots ({})", format_list(names)),
            format!("{}; or shut the guest down", remove.join("; ")),
        )));
    }

    Ok(failed_replication_obstacle(kind, detail))
}

/// Returns the template's disk in the name of a linked clone, such as
/// `local:126/base-126-disk-0.qcow2/125/vm-125-disk-0.qcow2`.
fn linked_clone_base(volume: &str) -> Option<&str> {
    let (_, path) = volume.split_once(':')?;
    let (above, _) = path.rsplit_once('/')?;
    above.split('/').find(|part| part.starts_with("base-") || part.starts_with("basevol-"))
}

/// Finds a local disk whose snapshots cannot be migrated.
fn find_unmovable_snapshots<'a>(
    kind: GuestKind,
    detail: &'a GuestDetail,
    survey_node: &NodeName,
    view: &DecisionView,
) -> Result<Option<(&'a String, &'a BTreeSet<String>)>, Wait> {
    // A replication job copies a volume together with its snapshots.
    let covered = |volume: &String| !detail.replicas.is_empty() && !detail.unreplicated.contains(volume);
    let left_behind = detail.snapshots.iter().filter(|(volume, names)| {
        !names.is_empty() && detail.local_disks.contains_key(*volume) && (kind == GuestKind::Lxc || !covered(volume))
    });
    for (volume, names) in left_behind {
        // A VM's snapshots move only by replication. A container's also move if the storage type preserves them.
        if kind == GuestKind::Qemu || !can_migrate_snapshots(volume, survey_node, view)? {
            return Ok(Some((volume, names)));
        }
    }
    Ok(None)
}

fn can_migrate_snapshots(volume: &str, survey_node: &NodeName, view: &DecisionView) -> Result<bool, Wait> {
    let storage = volume.split(':').next().unwrap_or(volume);
    match &view.node_survey(survey_node)?.stores {
        Seen::Known { value, .. } => {
            Ok(value.get(storage).is_some_and(|store| SNAPSHOT_PRESERVING_STORAGES.contains(&store.kind.as_str())))
        }
        Seen::Unknown { why } => {
            Err(AccessWait::CannotSee { source: ReadingSource::Survey, why: UnseenReason::Unknown(why.clone()) }.into())
        }
        Seen::NotAsked => {
            Err(AccessWait::CannotSee { source: ReadingSource::Survey, why: UnseenReason::NotAsked }.into())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::linked_clone_base;

    #[test]
    fn the_base_disk_is_parsed_from_a_linked_clones_name() {
        for (volume, base) in [
            ("local:126/base-126-disk-0.qcow2/125/vm-125-disk-0.qcow2", Some("base-126-disk-0.qcow2")),
            ("local-lvm:base-9000-disk-0/vm-135-disk-0", Some("base-9000-disk-0")),
            ("tank:basevol-9001-disk-0/subvol-136-disk-0", Some("basevol-9001-disk-0")),
            ("local:126/base-126-disk-0.qcow2", None),
            ("local:124/vm-124-disk-0.qcow2", None),
            ("local-lvm:vm-103-disk-0", None),
        ] {
            assert_eq!(linked_clone_base(volume), base, "{volume}");
        }
    }
}
