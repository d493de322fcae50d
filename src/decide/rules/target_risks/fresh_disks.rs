//! The monitor's SMART data may be half an hour old. Before a node gets the only copy of a disk, its own are read again.

use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::monitor::reading::MonitorSource;
use pitlane_model::plan::MoveMethod;
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::time::{age_at, is_within_last};
use pitlane_model::wait::{HaWait, Wait};

use crate::rules::part_health::monitor::cannot_see_monitor;
use crate::view::DecisionView;

/// How long before the drain the disks may have been read.
pub(crate) const FRESH_DISK_READING: Duration = Duration::from_secs(300);
/// A disk that hangs must not hold up the drain.
const DISK_READING_AWAITED: Duration = Duration::from_secs(120);

/// The guests whose local disks the drain copies, each with every node that it may go to.
pub(crate) fn list_disk_copies(case: &Case) -> Vec<(GuestId, &NodeName)> {
    let Phase::Draining { clearance, replanned_moves, .. } = &case.phase else { return Vec::new() };
    let plan = clearance.plan();
    let moves = plan.moves.iter().chain(replanned_moves);
    let copying = moves.filter(|one| matches!(one.how, MoveMethod::LiveWithDisks | MoveMethod::RestartWithDisks));
    let mut copies: Vec<_> = copying.map(|one| (one.guest, &one.to)).collect();

    for warning in plan.warnings.iter().chain(&plan.design_limits) {
        let Wait::Ha(HaWait::HaLocalDisks { guests }) = warning else { continue };
        for (id, candidates) in plan.ha.iter().filter(|(id, _)| guests.contains(id)) {
            copies.extend(candidates.iter().map(|node| (*id, node)));
        }
    }
    copies
}

pub(crate) fn ensure_disks_are_freshly_read(
    id: GuestId,
    node: &NodeName,
    case: &Case,
    view: &DecisionView,
) -> Result<(), Wait> {
    let drain_began = case.phase.since();
    let smart = view.seen.hardware.get(node).and_then(|hardware| hardware.sources.get(&MonitorSource::Smart));
    let is_old = smart.and_then(|smart| smart.read_at).is_some_and(|at| age_at(drain_began, at) > FRESH_DISK_READING);

    let is_awaited = is_old && is_within_last(view.now, drain_began, DISK_READING_AWAITED);
    if is_awaited && list_disk_copies(case).contains(&(id, node)) {
        let why = PortError::NotYet(format!("the disks of {node} are read before guest {id} is copied there"));
        return Err(cannot_see_monitor(UnseenReason::Unknown(why)));
    }
    Ok(())
}
