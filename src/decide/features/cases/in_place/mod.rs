//! A repair in place: a disk, a power supply or a fan is replaced while its node keeps running. This module chooses
//! between that and a drain.
//!
//! It never guesses. A part that cannot be identified is left to a person, and a fault that needs the whole node is never
//! repaired in place.
//!
//! For an OSD, noout is set for the whole host, because the helper and the restricted Ceph key cannot set it for one OSD,
//! and a technician may touch another cable. No other part needs a flag.

pub(super) mod clearance;
pub(super) mod disk_steps;
pub(super) mod early_repair;
pub(super) mod offer;

use std::collections::BTreeSet;

use pitlane_model::case::{Case, Handover, InPlaceRepair, Phase};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::OsdId;
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::journal::{DiskEvent, JournalEvent};
use pitlane_model::monitor::reading::MonitorSource;
use pitlane_model::rules::{FaultResponse, Policy};
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::wait::{CephWait, DiskWait, Wait};

use crate::features::case_context::CaseContext;
use crate::features::cases::effects::reopen_work_order_for_whole_server;
use crate::rules::disk_service::{find_disks_to_service, is_in_place_repair_under_way};
use crate::rules::disks::find_faulty_disk;
use crate::rules::part_health::monitor::cannot_see_monitor;
use crate::rules::spare_parts::is_another_part;
use crate::view::{DecisionView, fault_confirmation};

/// A confirmed fault, with its confirmation and its policy.
type ConfirmedFault<'a> = (FaultKey, JournalEvent, &'a Policy);

/// A confirmed fault of the case. A fault that needs the whole node takes priority.
///
/// # Errors
/// The faults are unknown.
pub(crate) fn find_confirmed_fault<'a>(
    case: &Case,
    view: &DecisionView<'a>,
) -> Result<Option<ConfirmedFault<'a>>, Wait> {
    Ok(list_confirmed_faults(case, view)?.into_iter().next())
}

/// Those whose policy drains come first, and disks last.
fn list_confirmed_faults<'a>(case: &Case, view: &DecisionView<'a>) -> Result<Vec<ConfirmedFault<'a>>, Wait> {
    let mut confirmed = Vec::new();
    for key in &case.faults {
        let Some(fault) = view.find_fault(key)? else { continue };
        let Some(policy) = view.rules.find_policy(&fault.policy).filter(|it| it.respond.action.needs_case()) else {
            continue;
        };
        confirmed.extend(fault_confirmation(fault, policy, view.now).map(|entry| (key.clone(), entry, policy)));
    }
    confirmed.sort_by_key(|(_, _, policy)| initial_in_place_state(policy).map(|repair| repair.kind.is_disk()));
    Ok(confirmed)
}

/// The initial in-place state for a new case, if its policy asks for a repair in place.
pub(crate) fn initial_in_place_state(policy: &Policy) -> Option<InPlaceRepair> {
    let is_in_place = policy.respond.action == FaultResponse::InPlace;
    is_in_place.then(|| InPlaceRepair::of_kind(InPlaceKind::of_class(&policy.class)))
}

/// A service that has just started knows no part, which is no reason to refuse the repair.
///
/// # Errors
/// The monitor's first read of the node's pools, or of its BMC, is under way.
pub(crate) fn wait_for_first_reading_of_part(case: &Case, view: &DecisionView) -> Result<(), Wait> {
    let is_disk = case.in_place_kind().is_some_and(|kind| kind.is_disk());
    let source = if is_disk { MonitorSource::ZfsPools } else { MonitorSource::BmcSummary };
    let status = view.seen.hardware.get(&case.node).and_then(|hardware| hardware.sources.get(&source));
    match status.and_then(|status| status.failure.as_ref()) {
        Some(why @ PortError::NotYet(_)) => Err(cannot_see_monitor(UnseenReason::Unknown(why.clone()))),
        _ => Ok(()),
    }
}

/// A confirmed fault that `repair` does not cover, such as heat or a second power supply.
///
/// # Errors
/// The faults are unknown.
fn find_fault_that_needs_drain<'a>(
    case: &Case,
    repair: &InPlaceRepair,
    view: &DecisionView<'a>,
) -> Result<Option<ConfirmedFault<'a>>, Wait> {
    let is_covered = |(key, _, policy): &ConfirmedFault| match &repair.part {
        _ if InPlaceKind::of_class(&key.class) != repair.kind => false,
        // If unknown, the disk is taken for the member of the pool.
        Some(_) if repair.kind.is_disk() && find_faulty_disk(key, view).is_ok() => false,
        _ if repair.kind.is_disk() => policy.respond.action == FaultResponse::InPlace,
        Some(part) => !is_another_part(&case.node, repair.kind, &part.name, &key.component, view),
        None => true,
    };
    Ok(list_confirmed_faults(case, view)?.into_iter().find(|fault| !is_covered(fault)))
}

/// Turns a repair in place into a drain if a fault that needs the whole node is confirmed. The drain needs a new
/// verdict, and flags that are set stay set. If the faults are unknown, this does nothing; the current phase checks for
/// that itself.
pub(crate) fn escalate_to_drain_if_required(context: &mut CaseContext) {
    // The health checks judge a repair that was not planned.
    let repair = context.case.in_place.as_ref().filter(|repair| !repair.is_unplanned);
    let Some(repair) = repair.filter(|_| is_in_place_repair_under_way(&context.case)) else { return };
    // If unknown, a later turn escalates.
    let Ok(Some((fault, entry, policy))) = find_fault_that_needs_drain(&context.case, repair, context.view) else {
        return;
    };

    context.record_event(entry);
    context.record_event(DiskEvent::FaultRequiresDrain { fault });
    // A disk's policy is written for a server that stays on.
    if initial_in_place_state(policy).is_none_or(|repair| !repair.kind.is_disk()) {
        context.case.policy = policy.name.clone();
    }
    escalate_to_drain(context);
}

/// Turns a repair in place into a drain, because of a request or a fault.
pub(crate) fn escalate_to_drain(context: &mut CaseContext) {
    context.case.in_place = None;
    // A request to let Ceph heal applied only to the disk. The drain takes the whole host down, so it needs noout.
    context.case.may_ceph_heal = false;
    context.case.phase = Phase::new_preparing(context.view.now);
    reopen_work_order_for_whole_server(context);
}

/// Adds the node's newly failed disks to the service in progress, since the technician is already there. Ceph is then
/// asked whether all of the disks may stop together.
pub(super) fn add_newly_failed_disks(context: &mut CaseContext) {
    let Some(known) = context.case.in_place.clone().filter(|repair| !repair.needs_no_flag()) else { return };
    // If unknown, no more disks may be pulled.
    let Ok(found) = find_disks_to_service(&context.case, context.view) else { return };
    if found.osds == known.osds {
        // A disk may have changed bays. An additional description is that of a spare.
        if found.disks.len() == known.disks.len()
            && let Some(repair) = &mut context.case.in_place
        {
            repair.disks = found.disks;
        }
        return;
    }
    let mut disks: Vec<String> = found.disks.difference(&known.disks).cloned().collect();
    if disks.is_empty() {
        // A known disk has turned out to hold more OSDs.
        disks.extend(found.osds.difference(&known.osds).map(|osd| format!("OSD {osd}")));
    }
    context.record_event(DiskEvent::DisksAdded { disks });
    if let Phase::HandedOver { handover: Handover::InPlace { osds, .. }, .. } = &mut context.case.phase {
        osds.extend(&found.osds);
    }
    context.case.in_place = Some(found);
}

/// Checks that each serviced OSD is up and in, and returns the host's new OSDs. A new disk may get a new OSD. So a
/// serviced OSD may also be gone, if the host has as many OSDs as before and all are up and in.
///
/// # Errors
/// Ceph is not observed, or OSDs are down or missing.
pub(crate) fn ensure_osds_back_and_list_new(
    case: &Case,
    serviced_osds: &BTreeSet<OsdId>,
    host_osds_before: &BTreeSet<OsdId>,
    view: &DecisionView,
) -> Result<BTreeSet<OsdId>, Wait> {
    let Some(host) = view.crush_host(&case.node)? else {
        if host_osds_before.is_empty() {
            return Ok(BTreeSet::new());
        }
        return Err(DiskWait::OsdMissing { osds: serviced_osds.iter().copied().collect() }.into());
    };
    let ceph = view.ceph_status()?;
    // A serviced OSD must be up and in, or removed, even if Ceph had marked it out before the work. After a
    // cancellation it may stay out.
    let served = ceph.osds_on_host(host).filter(|(id, osd)| serviced_osds.contains(id) && !(osd.up && osd.r#in));
    let mut down: BTreeSet<OsdId> =
        served.map(|(id, _)| *id).filter(|_| case.pending_cancellation().is_none()).collect();
    down.extend(view.missing_osds(case)?);
    if !down.is_empty() {
        let down = down.into_iter().collect();
        return Err(CephWait::OsdsDown { osds: down }.into());
    }
    let gone: Vec<OsdId> = serviced_osds.iter().filter(|id| !ceph.osds.contains_key(id)).copied().collect();
    if !gone.is_empty() && ceph.osds_on_host(host).count() < host_osds_before.len() {
        return Err(DiskWait::OsdMissing { osds: gone }.into());
    }
    Ok(ceph.osds_on_host(host).map(|(id, _)| *id).filter(|id| !host_osds_before.contains(id)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rules::disk_service::add_disk_description;
    use crate::rules::disks::OsdDisk;
    use pitlane_model::part_place::PartPlace;

    #[test]
    fn a_disks_new_bay_replaces_only_its_own_description() {
        let mut descriptions = BTreeSet::new();
        for (text, bay) in [
            ("sdb (serial S1)", "bay 1"),
            ("the disk of OSD 1", "bay 2"),
            ("the disk of OSD 12", "bay 3"),
            ("sdb (serial S1)", "bay 2"),
            ("the disk of OSD 1", "bay 1"),
        ] {
            let disk = OsdDisk { osds: BTreeSet::new(), text: text.into(), serial: None, has_vanished: false };
            add_disk_description(
                &mut descriptions,
                &disk,
                &PartPlace { bay: Some(bay.into()), ..PartPlace::default() },
            );
        }
        let expected = ["sdb (serial S1, bay 2)", "the disk of OSD 1 (bay 1)", "the disk of OSD 12 (bay 3)"];
        assert_eq!(descriptions, BTreeSet::from(expected.map(String::from)));
    }
}
