//! Whether the part of a repair in place may be pulled at this moment.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, Handover, Phase};
use pitlane_model::ids::OsdId;
use pitlane_model::time::Time;
use pitlane_model::wait::{CephWait, DiskWait, FlagWait, PartWait, RepairWait, Wait};

use super::disk_steps::find_disk_step;
use crate::gate::find_second_failure;
use crate::rules::cluster_needs::{ensure_no_other_copy_is_missing, ensure_pools_keep_min_size};
use crate::rules::pool_members::{find_old_member, read_pool};
use crate::rules::spare_parts::ensure_part_is_not_needed;
use crate::view::DecisionView;

/// The result is never stored, and is valid for 15 seconds. `None` if no part is handed over.
pub(crate) fn confirm_safe_to_pull_now(case: &Case, view: &DecisionView) -> Option<Result<Time, Wait>> {
    let (osds, claim, cancelled) = match &case.phase {
        Phase::HandedOver { handover: Handover::InPlace { osds, .. }, claim, cancelled, .. } => {
            (osds, claim, cancelled)
        }
        // A part may have been handed over earlier, but the work has been cancelled.
        Phase::HandedOver { handover: Handover::Halfway, .. } => return Some(Err(RepairWait::HandsOffPending.into())),
        _ => return None,
    };
    // The work is reported as done or is aborted, so nothing may be pulled.
    if claim.is_some() || cancelled.is_some() {
        return Some(Err(RepairWait::HandsOffPending.into()));
    }
    if let Some(hold) = case.conversation.hold() {
        return Some(Err(hold));
    }
    Some(ensure_part_is_free(case, osds, view).map(|()| view.now))
}

fn ensure_part_is_free(case: &Case, osds: &BTreeSet<OsdId>, view: &DecisionView) -> Result<(), Wait> {
    let repair = case.in_place.as_ref().ok_or(RepairWait::HandsOffPending)?;
    if repair.is_swapped {
        return Err(DiskWait::NewDiskIsIn.into());
    }
    match &repair.part {
        Some(part) => drop(ensure_part_is_not_needed(&case.node, repair.kind, part, view)?),
        None => confirm_osds_may_stop_now(case, osds, view)?,
    }
    match find_disk_step(case, view)? {
        Some(step) if step.precedes_swap() => Err(DiskWait::DiskStillInUse.into()),
        _ => Ok(()),
    }
}

/// Why a part without an OSD must stay in, although its technician was called.
///
/// # Errors
/// That is not known.
pub(crate) fn find_danger_of_pulling(case: &Case, view: &DecisionView) -> Result<Option<Wait>, Wait> {
    let Some((repair, part)) = case.in_place.as_ref().and_then(|repair| Some((repair, repair.part.as_ref()?))) else {
        return Ok(None);
    };
    // Nothing is left to pull once the pool has its new member.
    if repair.kind.is_disk() && find_old_member(read_pool(&case.node, part, view)?, part).is_none() {
        return Ok(None);
    }
    match ensure_part_is_not_needed(&case.node, repair.kind, part, view) {
        Ok(_) => Ok(None),
        Err(needed @ Wait::Part(PartWait::PartNeeded { .. })) => Ok(Some(needed)),
        Err(unknown) => Err(unknown),
    }
}

pub(super) fn confirm_osds_may_stop_now(case: &Case, osds: &BTreeSet<OsdId>, view: &DecisionView) -> Result<(), Wait> {
    // Ceph needs nothing of destroyed OSDs. If they were the node's last, it has no CRUSH host either.
    let ceph = view.ceph_status()?;
    if osds.iter().all(|id| !ceph.osds.contains_key(id)) {
        return find_second_failure(case, view)?.map_or(Ok(()), Err);
    }

    let host = view.crush_host(&case.node)?.ok_or_else(|| CephWait::HostUnknown { node: case.node.clone() })?;
    // A person who let Ceph heal has chosen to do without noout.
    if !case.may_ceph_heal && !ceph.has_noout(host) {
        return Err(FlagWait::NooutPending { host: host.clone() }.into());
    }
    if let Some(wait) = find_second_failure(case, view)? {
        return Err(wait);
    }
    ensure_disks_are_not_needed(case, osds, view)
}

/// Checks that no data depends on these OSDs, by Ceph's word and by pitlane's own count.
pub(crate) fn ensure_disks_are_not_needed(
    case: &Case,
    osds: &BTreeSet<OsdId>,
    view: &DecisionView,
) -> Result<(), Wait> {
    ensure_no_other_copy_is_missing(case, osds, view)?;
    let ok_to_stop = view.osds_ok_to_stop(&case.node, osds)?;
    if !ok_to_stop.ok {
        return Err(DiskWait::DisksNeeded { osds: osds.iter().copied().collect(), bad_pgs: ok_to_stop.bad_pgs }.into());
    }
    ensure_pools_keep_min_size(view.ceph_status()?, &ok_to_stop.asked)
}
