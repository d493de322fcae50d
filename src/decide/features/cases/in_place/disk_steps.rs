//! Follows an operator through the steps in Ceph or ZFS before and after a disk is swapped. Each step is derived from
//! what is observed, so people may do them in their own way.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, ChangedPart, Handover, InPlaceRepair, Phase};
use pitlane_model::ids::OsdId;
use pitlane_model::monitor::pool::MemberState;
use pitlane_model::observed::{CephView, Osd};
use pitlane_model::time::age_at;
use pitlane_model::wait::{DiskStep, Wait};

use super::clearance::confirm_osds_may_stop_now;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::restart_time_box;
use crate::rules::cluster_needs::count_pool_osds;
use crate::rules::new_disks::DiskChanges;
use crate::rules::pool_members::{find_old_member, list_partners, read_pool};
use crate::view::DecisionView;

/// Records what the steps have done so far. Call it before [`find_disk_step`].
pub(crate) fn track_disk_steps(context: &mut CaseContext) {
    let view = context.view;
    let Some(mut repair) = context.case.in_place.clone().filter(|repair| repair.kind.is_disk()) else { return };
    repair.have_steps_begun = !repair.is_unplanned;

    // If unknown, a later turn records it.
    if let Ok(changes) = DiskChanges::find(&context.case, &repair, view) {
        repair.is_swapped = changes.is_swapped(repair.disks.len());
    }
    // If unknown, no step is shown.
    if let Ok(ceph) = view.ceph_status() {
        repair.destroyed_osds.extend(repair.osds.iter().filter(|id| !ceph.osds.contains_key(id)));
        let mut running = repair.osds.iter().filter_map(|id| ceph.osds.get(id)).filter(|osd| osd.up).peekable();
        let is_at_rest = running.peek().is_some() && running.all(|osd| !osd.r#in) && !is_data_moving(ceph);
        repair.data_at_rest_since = is_at_rest.then(|| repair.data_at_rest_since.unwrap_or(view.now).min(view.now));
    }
    context.case.in_place = Some(repair);

    // There is no time limit while data moves, so it counts from the end of that.
    let is_emptying = |wait: &Option<Wait>| matches!(wait, Some(Wait::DiskStep(DiskStep::OsdsEmptying { .. })));
    let step = match find_disk_step(&context.case, view) {
        Ok(step) => step.map(Wait::from),
        Err(wait) => Some(wait),
    };
    // If unknown, there is no time limit.
    if let Ok(policy) = view.case_policy(&context.case)
        && is_emptying(&context.case.wait)
        && !is_emptying(&step)
    {
        restart_time_box(context, policy.respond.time_box.0);
    }
}

/// The step that is due. `None` if it is the technician's turn, if all is done, or if no disk is replaced.
///
/// # Errors
/// Something is not observed, or the OSDs may not stop.
pub(crate) fn find_disk_step(case: &Case, view: &DecisionView) -> Result<Option<DiskStep>, Wait> {
    let (host_osds, is_reported_done) = match &case.phase {
        Phase::HandedOver {
            handover: Handover::InPlace { host_osds_at_handover, .. }, claim, cancelled: None, ..
        } => (host_osds_at_handover, claim.is_some()),
        Phase::Proving { handover: Handover::InPlace { host_osds_at_handover, .. }, cancelled: None, .. } => {
            (host_osds_at_handover, true)
        }
        _ => return Ok(None),
    };
    let Some(repair) = case.in_place.as_ref().filter(|repair| repair.kind.is_disk() && !repair.is_unplanned) else {
        return Ok(None);
    };

    match &repair.part {
        Some(member) => find_pool_step(case, repair, member, is_reported_done, view),
        None => find_osd_step(case, repair, host_osds.len(), is_reported_done, view),
    }
}

fn find_pool_step(
    case: &Case,
    repair: &InPlaceRepair,
    member: &ChangedPart,
    is_reported_done: bool,
    view: &DecisionView,
) -> Result<Option<DiskStep>, Wait> {
    let reading = read_pool(&case.node, member, view)?;
    let Some(old) = find_old_member(reading, member) else { return Ok(None) };
    let node = case.node.clone();
    let pool = reading.name.clone();
    let member = old.name.clone();
    if old.state != MemberState::Unused {
        // After the report, the health checks say whether the disk may stay.
        return Ok((!is_reported_done).then_some(DiskStep::TakeMemberOffline { node, pool, member }));
    }

    let changes = DiskChanges::find(case, repair, view)?;
    if !changes.has_unused_disk() && !is_reported_done {
        return Ok(None);
    }
    // The partitions of a disk with errors are better than none: without them, the new disk would not boot.
    let model = list_partners(reading, old).filter(|other| DiskStep::find_boot_disk(&pool, &other.path).is_some());
    let model = model.min_by_key(|other| (other.state != MemberState::Sound, other.state == MemberState::Unused));
    let sound_boot_disk = model.and_then(|other| DiskStep::find_boot_disk(&pool, &other.path)).map(str::to_owned);
    Ok(Some(DiskStep::ReplaceMember { node, pool, member, disk: changes.only_unused_disk(), sound_boot_disk }))
}

fn find_osd_step(
    case: &Case,
    repair: &InPlaceRepair,
    host_osd_count: usize,
    is_reported_done: bool,
    view: &DecisionView,
) -> Result<Option<DiskStep>, Wait> {
    let ceph = view.ceph_status()?;
    let changes = DiskChanges::find(case, repair, view)?;

    // A new OSD may have the old one's number.
    let is_old = |id: &OsdId| match changes.new.iter().find(|disk| disk.osds.contains(id)) {
        Some(new_disk) => new_disk.good == Some(false),
        // One that runs although the old disk has left is on a new disk, whose entry in the list lags behind.
        None => !repair.destroyed_osds.contains(id) && !(repair.is_swapped && ceph.osds[id].up),
    };
    let old = ceph.osds.iter().filter(|(id, _)| repair.osds.contains(id) && is_old(id));
    let (running, dead): (Vec<_>, Vec<_>) = old.partition(|(_, osd)| osd.up);
    if !running.is_empty() {
        return if is_reported_done { Ok(None) } else { find_removal_step(case, repair, &running, view).map(Some) };
    }

    let on_host = view.crush_host(&case.node)?.map_or(0, |host| ceph.osds_on_host(host).count());
    let lacks_osd = on_host.saturating_sub(dead.len()) < host_osd_count && case.parts.osds_given_up.is_none();
    // A dead OSD whose disk was only reseated may start again, so it is destroyed only for a new disk.
    let has_disk = changes.has_unused_disk() || (is_reported_done && dead.is_empty());
    Ok((lacks_osd && has_disk).then(|| DiskStep::CreateOsd {
        node: case.node.clone(),
        disk: changes.only_unused_disk(),
        dead_osds: dead.into_iter().map(|(id, _)| *id).collect(),
        holds_databases: changes.held_only_databases(),
    }))
}

fn find_removal_step(
    case: &Case,
    repair: &InPlaceRepair,
    running: &[(&OsdId, &Osd)],
    view: &DecisionView,
) -> Result<DiskStep, Wait> {
    let ceph = view.ceph_status()?;
    let node = case.node.clone();
    let osds: Vec<OsdId> = running.iter().map(|(id, _)| **id).collect();

    let has_room = if running.iter().any(|(_, osd)| osd.r#in) {
        if has_other_osds_for_copies(&repair.osds, ceph) {
            return Ok(DiskStep::MarkOsdsOut { node, osds });
        }
        false
    } else {
        // The states of the placement groups lag behind `ceph osd out`.
        if repair.data_at_rest_since.is_none_or(|since| age_at(view.now, since) < view.rules.limits.clean_for.0) {
            return Ok(DiskStep::OsdsEmptying { osds });
        }
        !list_pg_states(ceph).any(|state| state.contains("remapped"))
    };

    confirm_osds_may_stop_now(case, &repair.osds, view)?;
    Ok(DiskStep::RemoveOsds { node, osds, has_room })
}

/// Whether CRUSH can place all copies without these OSDs. Whether they fit shows only when the data moves.
fn has_other_osds_for_copies(leaving: &BTreeSet<OsdId>, ceph: &CephView) -> bool {
    ceph.pools.iter().filter(|pool| count_pool_osds(ceph, pool, leaving.iter()) > 0).all(|pool| {
        let staying = ceph.osds.iter().filter(|(id, osd)| osd.up && !leaving.contains(id));
        let usable: Vec<_> = staying.filter(|(id, _)| count_pool_osds(ceph, pool, [*id].into_iter()) > 0).collect();
        let hosts: BTreeSet<_> = usable.iter().map(|(_, osd)| &osd.host).collect();
        let places = if pool.failure_domain == "osd" || pool.per_host.is_some() { usable.len() } else { hosts.len() };
        places >= pool.size as usize
    })
}

fn list_pg_states(ceph: &CephView) -> impl Iterator<Item = &String> {
    ceph.pgs.iter().filter(|(_, count)| **count > 0).map(|(state, _)| state)
}

/// A placement group that is clean although it is remapped has no other place, and one that is too full has no room.
fn is_data_moving(ceph: &CephView) -> bool {
    list_pg_states(ceph).any(|state| !state.split('+').any(|word| word == "clean" || word.ends_with("toofull")))
}
