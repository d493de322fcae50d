//! Service in place: a broken disk is replaced while its node keeps running. This module identifies the disks, and
//! turns the case into a drain if the whole node is needed.
//!
//! It never guesses. A disk that cannot be identified or has no OSD is left to a person, and a fault that needs the
//! whole node is never repaired in place.
//!
//! noout is set for the whole host, because the helper and the restricted Ceph key cannot set it for one OSD, and a
//! technician may touch another cable. The OSD is not marked out first: that needs rights that pitlane lacks, and hours
//! that a failing disk may not have.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, InPlaceRepair, Phase};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::OsdId;
use pitlane_model::journal::{DiskEvent, JournalEvent};
use pitlane_model::rules::{FaultResponse, Policy};
use pitlane_model::wait::{CephWait, DiskWait, Wait};

use crate::features::case_context::CaseContext;
use crate::rules::disk_service::is_in_place_repair_under_way;
use crate::view::{DecisionView, fault_confirmation};

/// A confirmed fault of the case, with its confirmation and policy. A fault that needs the whole node takes priority.
///
/// # Errors
/// The faults are unknown.
pub(crate) fn find_confirmed_fault<'a>(
    case: &Case,
    view: &DecisionView<'a>,
) -> Result<Option<(FaultKey, JournalEvent, &'a Policy)>, Wait> {
    for wanted in [FaultResponse::Drain, FaultResponse::InPlace] {
        for key in &case.faults {
            let Some(fault) = view.find_fault(key)? else { continue };
            let Some(policy) = view.rules.find_policy(&fault.policy) else { continue };
            if policy.respond.action == wanted
                && let Some(entry) = fault_confirmation(fault, policy, view.now)
            {
                return Ok(Some((key.clone(), entry, policy)));
            }
        }
    }
    Ok(None)
}

/// The initial in-place state for a new case, if its policy asks for service in place.
pub(crate) fn initial_in_place_state(policy: &Policy) -> Option<InPlaceRepair> {
    (policy.respond.action == FaultResponse::InPlace).then(InPlaceRepair::default)
}

/// Turns a service in place into a drain if a fault that needs the whole node is confirmed. The drain needs a new
/// verdict, and flags that are set stay set. If the faults are unknown, this does nothing; the current phase checks for
/// that itself.
pub(crate) fn escalate_to_drain_if_required(context: &mut CaseContext) {
    if !is_in_place_repair_under_way(&context.case) {
        return;
    }
    // If unknown, a later turn escalates.
    let Ok(Some((fault, entry, policy))) = find_confirmed_fault(&context.case, context.view) else { return };
    if policy.respond.action != FaultResponse::Drain {
        return;
    }
    context.record_event(entry);
    context.record_event(DiskEvent::FaultRequiresDrain { fault: fault.clone() });
    context.case.policy = policy.name.clone();
    escalate_to_drain(context, &format!("{fault} wants the whole node"));
}

/// Turns a service in place into a drain, because of a request or a fault. An existing work order mentions only the
/// disk, so it is reopened.
pub(crate) fn escalate_to_drain(context: &mut CaseContext, why: &str) {
    context.case.in_place = None;
    // A request to let Ceph heal applied only to the disk. The drain takes the whole host down, so it needs noout.
    context.case.may_ceph_heal = false;
    context.case.phase = Phase::new_preparing(context.view.now);
    if let Some(order) = &mut context.case.owed.work_order {
        order.record_reopening(&format!("{why}; before you switch it off, ask: pitlane show {}", context.case.id));
    }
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
        return Err(DiskWait::OsdMissing { osds: serviced_osds.iter().copied().collect() }.into());
    };
    let ceph = view.ceph_status()?;
    // A serviced OSD must be up and in, or removed, even if Ceph had marked it out before the work.
    let served = ceph.osds_on_host(host).filter(|(id, osd)| serviced_osds.contains(id) && !(osd.up && osd.r#in));
    let mut down: BTreeSet<OsdId> = served.map(|(id, _)| *id).collect();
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
