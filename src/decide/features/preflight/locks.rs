//! Checks that nobody else is working on the node's guests: no lock, no backup, no start by the node's boot, and no
//! migration that pitlane did not start.

use std::time::Duration;

use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::observed::{ClusterSnapshot, NodeDetail, PowerState};
use pitlane_model::owed::GuestLocation;
use pitlane_model::recovery::Outage;
use pitlane_model::time::{Time, age_at, is_within_last};
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{GuestWait, StopWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::guest_locks::wait_reason_for_locked_guest;
use crate::rules::migratability::HIBERNATED;
use crate::view::Reading;

/// A node is a member again somewhat before it begins to start its guests.
const BOOT_STARTS_GUESTS_WITHIN: Duration = Duration::from_secs(120);

/// After a longer uptime, the list of tasks no longer proves that the boot has started no guest.
const BOOT_TASK_LISTED_FOR: Duration = Duration::from_secs(3600);

pub(super) fn check_locks(context: &CheckContext) -> VerdictCheck {
    match context.view.seen.pve.nodes.get(context.node) {
        Some(seen) => context.finish_check(CheckName::Locks, seen, evaluate_locks(context)),
        None => context.finish_check(CheckName::Locks, &context.view.seen.pve.first, evaluate_locks(context)),
    }
}

fn evaluate_locks(context: &CheckContext) -> Result<CheckResult, Wait> {
    let cluster = context.view.cluster()?;
    let detail = context.view.node_detail(context.node)?;
    let running = detail.tasks.iter().filter(|task| task.is_running());
    let mut result = CheckResult::new(format!("{} tasks running", running.clone().count()));
    let ours = |guest: GuestId| context.case.is_some_and(|case| case.owed.guests.contains_key(&guest));

    for (id, guest) in cluster.guests_on(context.node) {
        match &guest.lock {
            Some(lock) if lock == "migrate" && ours(*id) => {}
            // A hibernated guest or a template stays on the node, so its lock does not matter.
            Some(lock) if lock == HIBERNATED || guest.template => {}
            Some(lock) => result.add_blocker(wait_reason_for_locked_guest(context.view.now, *id, guest, lock, detail)),
            None => {}
        }
    }

    for task in running {
        match task.guest {
            _ if task.is_running_backup() => {
                result.add_blocker(GuestWait::BackupRunning { node: context.node.clone() })
            }
            Some(guest) if task.is_migration_of(guest) && !ours(guest) => {
                result.add_blocker(GuestWait::ForeignMove { guest, by_case: find_moving_case(context, guest) })
            }
            _ => {}
        }
    }

    let mut starting = list_guests_that_boot_will_start(context, detail)?;
    starting.retain(|id| !ours(*id));
    if !starting.is_empty() {
        result.add_blocker(StopWait::GuestsStarting { guests: starting });
    }

    Ok(result)
}

/// A drain would take these guests for stopped ones, and leave them off.
fn list_guests_that_boot_will_start(context: &CheckContext, detail: &NodeDetail) -> Result<Vec<GuestId>, Wait> {
    let view = context.view;
    let is_starting_all = detail.tasks.iter().any(|task| task.kind == "startall" && task.is_running());
    let cluster = view.cluster()?;
    let mut outages = view.state.outages.iter().filter(|outage| outage.node == *context.node);
    let outage = outages.find(|outage| {
        has_just_ended(outage, cluster, view.now) || is_boot_unfinished(outage, cluster, detail, view.now)
    });
    let ran_before_outage = |id: GuestId| {
        outage.is_some_and(|outage| outage.guests_still_down().any(|restore| restore.recovery_info.guest == id))
    };

    let mut guests = Vec::new();
    for (id, guest) in cluster.guests_on(context.node) {
        let is_off = detail.live.get(id) == Some(&PowerState::Stopped);
        let starts_at_boot = !guest.ha
            && !guest.template
            && guest.lock.is_none()
            && view.guest_detail(*id).is_known_and("the check of the guests waits for it", |detail| detail.onboot);
        if is_off && starts_at_boot && (is_starting_all || ran_before_outage(*id)) {
            guests.push(*id);
        }
    }
    Ok(guests)
}

/// For a node that answers. The stored outage is a turn behind, and its storages become active after the node.
fn has_just_ended(outage: &Outage, cluster: &ClusterSnapshot, now: Time) -> bool {
    if let Some(at) = outage.returned_at {
        return is_within_last(now, at, BOOT_STARTS_GUESTS_WITHIN);
    }
    let is_active = |name: &String| {
        let status = cluster.nodes.get(&outage.node).and_then(|row| row.storages.get(name));
        status.is_some_and(|status| !status.inactive) && !outage.storages_declared_lost.contains(name)
    };
    outage.is_node_offline() || outage.storages.iter().all(is_active)
}

/// The node has booted during the outage, and has had no time to start its guests. A storage may still be lost.
fn is_boot_unfinished(outage: &Outage, cluster: &ClusterSnapshot, detail: &NodeDetail, now: Time) -> bool {
    let Some(capacity) = cluster.nodes.get(&outage.node).and_then(|row| row.capacity) else { return false };
    let uptime = Duration::from_secs(capacity.uptime);
    let mut ages = detail.tasks.iter().filter(|task| task.kind == "startall").map(|task| age_at(now, task.started));
    let has_had_time = ages.any(|age| age <= uptime && age > BOOT_STARTS_GUESTS_WITHIN);
    !has_had_time && uptime <= age_at(now, outage.since).min(BOOT_TASK_LISTED_FOR)
}

/// The case that is moving the guest away from the checked node.
fn find_moving_case(context: &CheckContext, guest: GuestId) -> Option<CaseId> {
    let mover = context.view.state.cases.iter().find(|case| match case.owed.guests.get(&guest).map(|debt| &debt.at) {
        Some(GuestLocation::Leaving { .. }) => &case.node == context.node,
        Some(GuestLocation::Returning { from, .. }) => from == context.node,
        _ => false,
    });
    mover.map(|case| case.id)
}
