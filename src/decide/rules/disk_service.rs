//! Which disks a case replaces while their node keeps running.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, Handover, InPlaceRepair, Phase};
use pitlane_model::fault::FaultKey;
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::part_place::PartPlace;
use pitlane_model::rules::FaultResponse;
use pitlane_model::wait::{DiskWait, Wait};

use crate::rules::disks::{OsdDisk, find_faulty_disk};
use crate::rules::pool_members::find_faulty_member;
use crate::view::{DecisionView, fault_confirmation};

/// Whether the case is in progress as a service in place.
pub(crate) fn is_in_place_repair_under_way(case: &Case) -> bool {
    case.in_place.is_some()
        && match &case.phase {
            Phase::HandedOver { handover, .. } | Phase::Proving { handover, .. } => {
                matches!(handover, Handover::InPlace { .. })
            }
            Phase::Preparing { .. } | Phase::Draining { .. } => true,
            _ => false,
        }
}

/// The disks and OSDs to be serviced: those identified in this turn and those known from before. Or else the member of a
/// ZFS pool.
///
/// # Errors
/// A disk cannot be identified, or has neither an OSD nor a mirror.
pub(crate) fn find_disks_to_service(case: &Case, view: &DecisionView) -> Result<InPlaceRepair, Wait> {
    let known = case.in_place.clone().unwrap_or_default();
    let mut found = known.clone();
    // The member of a pool is looked up anew, because the worst one may be another by now.
    found.part = None;
    let mut without_osd = None;

    for key in faults_to_service(case, &known, view)? {
        match find_faulty_disk(&key, view) {
            // The disk was identified while it was still listed.
            Ok(disk) if disk.has_vanished && disk.osds.is_subset(&known.osds) => {}
            Ok(disk) => {
                add_disk_description(&mut found.disks, &disk, &case.parts.place_of(&key));
                found.osds.extend(disk.osds);
            }
            // The disk has probably been pulled already; its identity is recorded from before.
            Err(Wait::Disk(DiskWait::DiskUnknown { .. }))
                if is_in_place_repair_under_way(case) && !known.osds.is_empty() => {}
            // Its OSD was destroyed for the swap. That must not hide a second disk that fails meanwhile.
            Err(Wait::Disk(DiskWait::NoOsdOn { .. } | DiskWait::DiskOsdsUnknown { .. }))
                if matches!(case.phase, Phase::HandedOver { .. }) => {}
            Err(wait @ Wait::Disk(DiskWait::NoOsdOn { .. })) => {
                let member = find_faulty_member(&key, case, view).ok_or_else(|| wait.clone())?;
                if found.part.get_or_insert_with(|| member.clone()).name != member.name {
                    return Err(wait);
                }
                without_osd = Some(wait);
            }
            Err(wait) => return Err(wait),
        }
    }
    // One case does not change a pool and Ceph.
    without_osd.filter(|_| !found.osds.is_empty()).map_or(Ok(found), Err)
}

/// Adds the disk with its place, instead of what was recorded while that was another or less of it was known.
pub(crate) fn add_disk_description(descriptions: &mut BTreeSet<String>, disk: &OsdDisk, place: &PartPlace) {
    let is_another_disk = disk.serial.is_some() && disk.serial != place.serial;
    if is_another_disk {
        descriptions.insert(disk.text.clone());
        return;
    }
    let without_bay = PartPlace { serial: place.serial.clone(), ..PartPlace::default() };
    if place.bay.is_some() {
        let before_place = match disk.text.strip_suffix(')') {
            Some(unclosed) => format!("{unclosed}, "),
            None => format!("{} (", disk.text),
        };
        descriptions.retain(|text| !text.starts_with(&before_place));
    }
    descriptions.remove(&disk.text);
    descriptions.remove(&without_bay.describe_part(&disk.text));
    descriptions.insert(place.describe_part(&disk.text));
}

/// The case's confirmed faults whose policy asks for service in place. If none is confirmed and no OSD is known yet,
/// the unconfirmed ones are returned instead.
fn faults_to_service(
    case: &Case,
    known_repair: &InPlaceRepair,
    view: &DecisionView,
) -> Result<BTreeSet<FaultKey>, Wait> {
    let mut all = BTreeSet::new();
    let mut confirmed = BTreeSet::new();
    for key in &case.faults {
        let policy = view.fault_policy(case, key)?;
        if policy.respond.action != FaultResponse::InPlace || !InPlaceKind::of_class(&key.class).is_disk() {
            continue;
        }
        all.insert(key.clone());
        if view.find_fault(key)?.is_some_and(|fault| fault_confirmation(fault, policy, view.now).is_some()) {
            confirmed.insert(key.clone());
        }
    }
    Ok(if confirmed.is_empty() && known_repair.osds.is_empty() { all } else { confirmed })
}
