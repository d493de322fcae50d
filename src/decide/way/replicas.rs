//! Replicated guests. While one runs, Proxmox moves it only to a target of its jobs: what changed since the last run is sent
//! first, and where that run fails the move fails.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestDetail, GuestKind, Replica};

use super::obstacle::Obstacle;

/// A machine all of whose jobs fail goes nowhere. A container can still be copied whole, to other nodes.
pub fn broken(kind: GuestKind, detail: &GuestDetail) -> Option<Obstacle> {
    let ill = detail.replicas.first().filter(|_| {
        kind == GuestKind::Qemu
            && !detail.local_disks.is_empty()
            && detail.replicas.iter().all(|job| job.failed > 0)
    })?;
    let job = &ill.job;
    let why = ill.error.as_ref().map_or_else(String::new, |error| format!(" ({error})"));
    Some(Obstacle::new(
        format!("it is replicated, Proxmox moves it only to its replica, and job {job} fails{why}"),
        format!("mend the job (pvesr schedule-now {job}), or pvesr delete {job}: then its disks are copied"),
    ))
}

/// Why a running guest does not go to `node`.
pub fn refuses(node: &NodeName, kind: GuestKind, detail: &GuestDetail) -> Option<String> {
    if detail.local_disks.is_empty() || detail.replicas.is_empty() {
        return None;
    }
    let to = |fit: fn(&Replica) -> bool| -> BTreeSet<&NodeName> {
        detail.replicas.iter().filter(|job| fit(job)).filter_map(|job| job.target.as_ref()).collect()
    };
    if fails(node, detail) {
        return Some("its replication there fails".to_owned());
    }
    let current = to(Replica::current);
    let open = if current.is_empty() { to(|job| job.failed == 0) } else { current };
    // A container may go anywhere; where no replica is, it is down for as long as its disks are copied.
    let bound = kind == GuestKind::Qemu || detail.replicated();
    (bound && !open.contains(node)).then(|| "the guest is not replicated there".to_owned())
}

/// The job that a move there would run first has failed.
pub fn fails(node: &NodeName, detail: &GuestDetail) -> bool {
    detail.replicas.iter().any(|job| job.failed > 0 && job.target.as_ref() == Some(node))
}
