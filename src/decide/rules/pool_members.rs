//! Which member of a ZFS mirror or raidz a fault is about, and whether its pool can do without it.

use pitlane_model::case::{Case, ChangedPart};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::NodeName;
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::monitor::pool::{MemberState, PoolMember};
use pitlane_model::monitor::reading::{MonitorSource, PartReading};
use pitlane_model::part_place::PartPlace;
use pitlane_model::seen::UnseenReason;
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{PartWait, Wait};

use crate::rules::part_health::monitor::{cannot_see_monitor, ensure_fresh};
use crate::view::{DecisionView, find_disk_serial, last_monitor_readings, only_item};

/// The member that a fault of a disk or of a pool means. `None` unless it is one disk with a known serial number, in one
/// pool.
pub(crate) fn find_faulty_member(fault: &FaultKey, case: &Case, view: &DecisionView) -> Option<ChangedPart> {
    let pools = last_monitor_readings(view.seen, &fault.node, MonitorSource::ZfsPools);
    let serial = match pools.iter().find(|pool| pool.name == fault.component) {
        Some(pool) => pool.serial.as_deref().or_else(|| find_only_unsound_member(pool)?.serial.as_deref())?,
        None => find_disk_serial(fault, Some(case), view.seen)?,
    };

    let members = pools.iter().flat_map(|pool| pool.members.iter().map(move |member| (pool, member)));
    let (pool, member) = only_item(members.filter(|(_, member)| member.serial.as_deref() == Some(serial)))?;
    let recorded = case.parts.place_of(fault);
    let place = if recorded.serial.as_deref() == Some(serial) {
        recorded
    } else {
        PartPlace { serial: Some(serial.to_owned()), ..PartPlace::default() }
    };
    Some(ChangedPart {
        name: member.path.clone(),
        description: place.describe_part(&format!("a disk of pool {}", pool.name)),
        serial: place.serial,
        pool: Some(pool.name.clone()),
    })
}

fn find_only_unsound_member(pool: &PartReading) -> Option<&PoolMember> {
    only_item(pool.members.iter().filter(|member| member.state != MemberState::Sound))
}

/// The monitor's latest reading of the member's pool.
///
/// # Errors
/// It is old, the last read has failed, or the pool's devices are not listed.
pub(crate) fn read_pool<'a>(
    node: &NodeName,
    member: &ChangedPart,
    view: &DecisionView<'a>,
) -> Result<&'a PartReading, Wait> {
    let unread =
        |why: &str| PartWait::SparesUnread { node: node.clone(), kind: InPlaceKind::Disk, why: why.to_owned() };
    let status = view.seen.hardware.get(node).and_then(|hardware| hardware.sources.get(&MonitorSource::ZfsPools));
    let status = status.ok_or_else(|| unread("the built-in monitor does not read its pools"))?;
    ensure_fresh(status, view.now)?;
    if let Some(why) = &status.failure {
        return Err(cannot_see_monitor(UnseenReason::Unknown(why.clone())));
    }

    let pool = status.readings.parts.iter().find(|pool| Some(&pool.name) == member.pool.as_ref());
    let pool = pool.ok_or_else(|| unread("its pool is not listed"))?;
    if pool.members.is_empty() {
        return Err(unread(&format!("pool {} reads {}", pool.name, pool.text)).into());
    }
    Ok(pool)
}

/// The member's entry, until `zpool replace` has begun. A new disk may have its path.
pub(crate) fn find_old_member<'a>(pool: &'a PartReading, member: &ChangedPart) -> Option<&'a PoolMember> {
    pool.members.iter().find(|listed| {
        let is_same_disk = listed.serial == member.serial || listed.state == MemberState::Unused;
        listed.path == member.name && is_same_disk && listed.state != MemberState::Replacing
    })
}

/// The other members of the mirror or raidz.
pub(crate) fn list_partners<'a>(pool: &'a PartReading, old: &'a PoolMember) -> impl Iterator<Item = &'a PoolMember> {
    pool.members.iter().filter(move |other| other.group == old.group && other.path != old.path)
}

/// Checks that the other members of its mirror or raidz are online without errors, and returns their paths.
///
/// # Errors
/// They are not, the pool resilvers, or that is not known.
pub(crate) fn ensure_pool_can_spare(
    node: &NodeName,
    member: &ChangedPart,
    view: &DecisionView,
) -> Result<String, Wait> {
    let pool = read_pool(node, member, view)?;
    let needed = || {
        let part = format!("disk {}", member.serial.as_deref().unwrap_or(&member.name));
        PartWait::PartNeeded { node: node.clone(), part, why: format!("pool {} reads {}", pool.name, pool.text) }
    };

    let old = find_old_member(pool, member).filter(|_| !pool.is_rebuilding).ok_or_else(needed)?;
    let partners: Vec<&PoolMember> = list_partners(pool, old).collect();
    if partners.is_empty() || partners.iter().any(|other| other.state != MemberState::Sound) {
        return Err(needed().into());
    }
    Ok(format_list(partners.iter().map(|other| &other.path)))
}
