//! A backup job that is bound to a node takes only the guests that are there when it runs.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{JobGuests, ScheduledBackupJob};

use crate::view::{DecisionView, Reading};

/// Whether the job `bound` takes the guest, and none of `jobs` would take it on `node`.
pub(crate) fn is_left_out_of_backups_on(
    id: GuestId,
    node: &NodeName,
    bound: &ScheduledBackupJob,
    jobs: &[&ScheduledBackupJob],
    view: &DecisionView,
) -> bool {
    let mut there = jobs.iter().filter(|other| other.job.node.as_ref().is_none_or(|only| only == node));
    may_include(&bound.job.guests, id, view) && !there.any(|other| may_include(&other.job.guests, id, view))
}

/// Proxmox reveals a guest's pool only with `Pool.Audit`, so a guest without a known pool may be in any.
fn may_include(selection: &JobGuests, id: GuestId, view: &DecisionView) -> bool {
    let pool = view.listed_guest(id).if_known("it may be in any pool").and_then(|guest| guest.pool.as_deref());
    selection.includes(id, pool) || (pool.is_none() && matches!(selection, JobGuests::Pool(_)))
}
