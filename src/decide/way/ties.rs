//! What keeps a running guest on its machine: Proxmox refuses to move it, now or after the copying has begun.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestDetail, GuestKind};
use pitlane_model::seen::{Blind, Seen};
use pitlane_model::wait::{Source, Wait};
use pitlane_model::words::list;

use super::obstacle::Obstacle;
use super::replicas;
use crate::placement::{self, GuestNeeds};
use crate::view::View;

/// Storages on which a container's disk moves together with its snapshots.
const KEEPS_SNAPSHOTS: [&str; 2] = ["zfspool", "btrfs"];

/// What holds a guest whether it runs or not.
pub fn always(needs: &GuestNeeds, detail: &GuestDetail) -> Option<Obstacle> {
    if let Some(unmet) = placement::binding(needs) {
        return Some(Obstacle::new(unmet.reason, unmet.remedy));
    }
    let (id, kind) = (needs.id, needs.kind);
    let (volume, base) = detail.local_disks.keys().find_map(|volume| Some((volume, base_of(volume)?)))?;
    let move_disk = if kind == GuestKind::Lxc { "pct move-volume" } else { "qm disk move" };
    Some(Obstacle::new(
        format!("its disk {volume} is a linked clone of {base}, which is on this node"),
        format!("make it whole on another storage ({move_disk} {id} DISK STORAGE), or shut the guest down"),
    ))
}

/// The first thing that holds a running one. `of`: the node whose survey says what kind its storages are.
///
/// # Errors
/// That cannot be seen, and matters.
pub fn running(
    needs: &GuestNeeds,
    detail: &GuestDetail,
    of: &NodeName,
    view: &View,
) -> Result<Option<Obstacle>, Wait> {
    let (id, kind) = (needs.id, needs.kind);
    if let Some(no) = always(needs, detail) {
        return Ok(Some(no));
    }
    if let Some((volume, names)) = snapshot(kind, detail, of, view)? {
        let program = kind.program();
        let remove: Vec<String> =
            names.iter().map(|name| format!("{program} delsnapshot {id} {name}")).collect();
        return Ok(Some(Obstacle::new(
            format!("its disk {volume} is on this node and has snapshots ({})", list(names)),
            format!("{}; or shut the guest down", remove.join("; ")),
        )));
    }
    Ok(replicas::broken(kind, detail))
}

/// A hook script that other nodes may lack cannot be seen with our rights. Without it the guest does not start there.
pub fn hookscript(script: &str) -> Obstacle {
    Obstacle::new(
        format!(
            "its hook script {script} is on storage that the nodes do not share, and without it nothing starts elsewhere"
        ),
        "put it on shared storage, or on every node and set hookscripts_everywhere: true in the policy; or drain by hand and approve the plan",
    )
}

/// The template's disk under a linked clone: `local:126/base-126-disk-0.qcow2/125/vm-125-disk-0.qcow2`.
fn base_of(volume: &str) -> Option<&str> {
    let (_, path) = volume.split_once(':')?;
    let (above, _) = path.rsplit_once('/')?;
    above.split('/').find(|part| part.starts_with("base-") || part.starts_with("basevol-"))
}

/// A local disk whose snapshots cannot come along.
fn snapshot<'a>(
    kind: GuestKind,
    detail: &'a GuestDetail,
    of: &NodeName,
    view: &View,
) -> Result<Option<(&'a String, &'a BTreeSet<String>)>, Wait> {
    // What a job replicates, it replicates with its snapshots.
    let covered = |volume: &String| !detail.replicas.is_empty() && !detail.unreplicated.contains(volume);
    let left_behind = detail.snapshots.iter().filter(|(volume, names)| {
        !names.is_empty()
            && detail.local_disks.contains_key(*volume)
            && (kind == GuestKind::Lxc || !covered(volume))
    });
    for (volume, names) in left_behind {
        if kind == GuestKind::Qemu || !keeps_snapshots(volume, of, view)? {
            return Ok(Some((volume, names)));
        }
    }
    Ok(None)
}

fn keeps_snapshots(volume: &str, of: &NodeName, view: &View) -> Result<bool, Wait> {
    let storage = volume.split(':').next().unwrap_or(volume);
    match &view.survey(of)?.stores {
        Seen::Known { value, .. } => {
            Ok(value.get(storage).is_some_and(|store| KEEPS_SNAPSHOTS.contains(&store.kind.as_str())))
        }
        Seen::Unknown { why } => {
            Err(Wait::CannotSee { source: Source::Survey, why: Blind::Unknown(why.clone()) })
        }
        Seen::NotAsked => Err(Wait::CannotSee { source: Source::Survey, why: Blind::NotAsked }),
    }
}

#[cfg(test)]
mod tests {
    use super::base_of;

    #[test]
    fn a_linked_clone_lies_under_its_templates_disk() {
        for (volume, base) in [
            ("local:126/base-126-disk-0.qcow2/125/vm-125-disk-0.qcow2", Some("base-126-disk-0.qcow2")),
            ("local-lvm:base-9000-disk-0/vm-135-disk-0", Some("base-9000-disk-0")),
            ("tank:basevol-9001-disk-0/subvol-136-disk-0", Some("basevol-9001-disk-0")),
            ("local:126/base-126-disk-0.qcow2", None),
            ("local:124/vm-124-disk-0.qcow2", None),
            ("local-lvm:vm-103-disk-0", None),
        ] {
            assert_eq!(base_of(volume), base, "{volume}");
        }
    }
}
