//! The guests that are on their way to a node, whoever sends them. They count there in full until they have arrived.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, PowerState};
use pitlane_model::owed::GuestLocation;
use pitlane_model::recovery::{GuestRestore, MigrationMode, RestoreJob, RestoreStep, TestCopy, TestCopyPhase};
use pitlane_model::time::age_at;
use pitlane_model::wait::DrainWait;

use super::huge_pages::MemorySource;
use super::needs::{
    arrival_memory_demand, disk_bytes_by_storage, resources_still_needed_by_recovery, test_copy_memory_demand,
};
use super::{RoomUser, find_debt, last_listed_guest, last_snapshot};
use crate::view::{ArrivalCause, DecisionView, GuestArrival, LastReading, MemoryDemand, ResourceNeed};

/// A cancelled test ends within a few turns, unless the call does not reach its job.
const CANCELLED_WITHIN: Duration = Duration::from_secs(30);

impl GuestArrival {
    fn new(guest: GuestId, to: &NodeName, cause: ArrivalCause, need: ResourceNeed) -> Self {
        Self { guest, to: to.clone(), cause, need, is_memory_unknown: false, unknown_disks: None }
    }

    pub(crate) fn by_migration(id: GuestId, guest: &Guest, to: &NodeName, view: &DecisionView) -> Self {
        let cause = ArrivalCause::Migration { from: guest.node.clone() };
        let mut arrival = Self::new(id, to, cause, ResourceNeed::default());

        let debt = find_debt(id, view);
        // A container is stopped while it moves, and so is a guest that is taken back because it does not start.
        if guest.power != PowerState::Stopped || debt.is_some_and(|debt| debt.power_to_restore == PowerState::Running) {
            arrival.is_memory_unknown = guest.memory == 0 && !guest.template;
            arrival.need.cpus = guest.cpus;
            arrival.need.memory = if MemorySource::of_guest(id, guest, None, view) == MemorySource::HugePages {
                MemoryDemand::for_huge_pages(guest.memory, &view.rules.packing)
            } else if debt.is_some_and(|debt| &debt.home == to) {
                MemoryDemand::for_return(guest, &view.rules.packing)
            } else {
                arrival_memory_demand(guest, &view.rules.packing)
            };
        }

        match view.guest_detail(id) {
            Ok(detail) => arrival.need.disks = disk_bytes_by_storage(detail),
            // Nobody reads a guest that HA moves of its own accord, so only its arrival ends the wait.
            Err(wait) if wait.needs_detailed_read() => {
                arrival.unknown_disks = Some(DrainWait::GuestMoving { guest: id }.into());
            }
            Err(wait) => arrival.unknown_disks = Some(wait),
        }
        arrival
    }

    pub(crate) fn by_failback(job: &RestoreJob, guest: &Guest, home: &NodeName, view: &DecisionView) -> Self {
        let mut arrival = Self { cause: ArrivalCause::Failback, ..Self::by_migration(job.guest, guest, home, view) };
        // The node ran the guest before, however many vCPUs that made.
        arrival.need.cpus = 0;
        for step in &job.steps {
            let RestoreStep::Migrate { how, storages, .. } = step else { continue };
            if *how != MigrationMode::Offline && arrival.need.memory.huge_pages == 0 {
                arrival.need.memory = arrival_memory_demand(guest, &view.rules.packing);
            }
            for (storage, bytes) in std::mem::take(&mut arrival.need.disks) {
                let at_home = storages.get(&storage).cloned().unwrap_or(storage);
                *arrival.need.disks.entry(at_home).or_default() += bytes;
            }
        }
        arrival
    }

    pub(crate) fn by_recovery(restore: &GuestRestore, target: &NodeName, view: &DecisionView) -> Self {
        let is_begun = restore.execution.run.is_some() || restore.execution.finished_at.is_some();
        let cause = if is_begun { ArrivalCause::RunningRecovery } else { ArrivalCause::QueuedRecovery };
        Self::new(restore.recovery_info.guest, target, cause, resources_still_needed_by_recovery(restore, target, view))
    }

    pub(crate) fn of_test_copy(copy: &TestCopy, view: &DecisionView) -> Self {
        let size_of_guest = || last_listed_guest(copy.job.guest, view).map_or(0, |tested| tested.memory);
        let size = copy.memory.unwrap_or_else(size_of_guest);
        let space = copy.space.unwrap_or(copy.bytes);
        let memory = test_copy_memory_demand(copy.job.kind, size, &view.rules.packing);
        let need = ResourceNeed { memory, cpus: 0, disks: [(copy.to.clone(), space)].into() };
        Self { is_memory_unknown: size == 0, ..Self::new(copy.id, &copy.job.node, ArrivalCause::TestCopy, need) }
    }
}

/// The arrivals for which `user` has to leave room, including those that the gate has cleared in this turn.
pub(crate) fn expected_arrivals(user: RoomUser, view: &DecisionView) -> Vec<GuestArrival> {
    let mut all = Vec::new();
    for (id, to) in targets_of_moving_guests(view) {
        all.extend(guest_yet_to_reach(id, &to, view).map(|guest| GuestArrival::by_migration(id, guest, &to, view)));
    }

    for outage in &view.state.outages {
        if let Some(migration) = &outage.failback.current
            && let Some(guest) = guest_yet_to_reach(migration.job.guest, &outage.node, view)
        {
            all.push(GuestArrival::by_failback(&migration.job, guest, &outage.node, view));
        }
        for restore in outage.lines.iter().filter(|restore| restore.progress.is_open()) {
            let target = restore.execution.approved.as_ref().and_then(|plan| plan.target.as_ref());
            all.extend(target.map(|target| GuestArrival::by_recovery(restore, target, view)));
        }
    }

    for copy in &view.state.test_ledger.copies {
        if is_test_uncancellable(copy, view) {
            all.push(GuestArrival {
                cause: ArrivalCause::UncancellableTestCopy,
                ..GuestArrival::of_test_copy(copy, view)
            });
        } else if copy.phase == TestCopyPhase::Sent {
            all.push(GuestArrival::of_test_copy(copy, view));
        }
    }

    let cleared = view.cleared_arrivals.borrow();
    all.retain(|arrival| !cleared.contains_key(&arrival.guest));
    all.extend(cleared.values().cloned());
    all.retain(|arrival| user.gives_way_to(&arrival.cause));
    all
}

fn is_test_uncancellable(copy: &TestCopy, view: &DecisionView) -> bool {
    let node = &copy.job.node;
    let is_overdue = match &copy.phase {
        TestCopyPhase::Planned | TestCopyPhase::Ended(_) => return false,
        TestCopyPhase::Sent => false,
        TestCopyPhase::Cancelling { since, .. } => age_at(view.now, *since) >= CANCELLED_WITHIN,
    };
    let report = view.seen.restore_jobs.get(node);
    let is_silent = report.is_some_and(|seen| seen.last_known("the copy keeps its room").is_none());
    // A node outside the cluster can neither finish nor start a copy.
    let is_online = last_snapshot(view).is_none_or(|cluster| cluster.is_online(node));
    is_online && (is_silent || is_overdue)
}

/// A guest whose source has died does not arrive; its recovery reserves room for it.
fn guest_yet_to_reach<'a>(id: GuestId, to: &NodeName, view: &DecisionView<'a>) -> Option<&'a Guest> {
    let cluster = last_snapshot(view)?;
    cluster.guests.get(&id).filter(|guest| &guest.node != to && cluster.is_online(&guest.node))
}

/// The targets of the guests that a case or HA is migrating, by the last readings.
pub(crate) fn targets_of_moving_guests(view: &DecisionView) -> BTreeMap<GuestId, NodeName> {
    let mut all = BTreeMap::new();
    for (id, debt) in view.active_cases.iter().flat_map(|case| &case.owed.guests) {
        match &debt.at {
            GuestLocation::Leaving { to: Some(to), .. } => all.insert(*id, to.clone()),
            GuestLocation::Returning { .. } => all.insert(*id, debt.home.clone()),
            _ => None,
        };
    }

    for arrival in view.cleared_arrivals.borrow().values() {
        if matches!(arrival.cause, ArrivalCause::Migration { .. }) {
            all.insert(arrival.guest, arrival.to.clone());
        }
    }

    let ha = view.seen.pve.ha.last_known("the gate waits for a fresh one");
    let services = ha.into_iter().flat_map(|ha| &ha.services);
    all.extend(services.filter_map(|(id, service)| Some((*id, service.target.clone()?))));

    all.retain(|id, to| last_listed_guest(*id, view).is_some_and(|guest| &guest.node != to));
    all
}
