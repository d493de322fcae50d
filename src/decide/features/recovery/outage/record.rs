//! Keeps the record of an outage complete in any order of events: its case may close first, and people may start, move
//! or delete its guests without telling pitlane.

use std::time::Duration;

use pitlane_model::ids::CaseId;
use pitlane_model::journal::{JournalEntry, RecoveryEvent};
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{FailbackEvent, Outage, RestoreResult};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::age_at;

use super::never_off::may_guest_run_twice;
use crate::view::DecisionView;

/// A guest that is missing for this long counts as deleted. An operator may remove a guest in order to restore it.
const DELETED_AFTER: Duration = Duration::from_secs(300);

/// Links the outage to its node's case. A begun recovery keeps its first case, under which its letters are numbered.
pub(super) fn link_case(outage: &mut Outage, case: CaseId) {
    if outage.case.is_none() || !outage.response.was_begun() {
        outage.case = Some(case);
    }
}

/// Finds the case of a begun recovery that an older release stored without it. Call it after the letters are written,
/// because those of this case are loaded only in the next turn.
pub(super) fn link_closed_case(outage: &mut Outage, view: &DecisionView) {
    if outage.case.is_none() && outage.response.was_begun() {
        let closed = view.state.past.iter().filter(|past| past.node == outage.node && past.closed_at >= outage.since);
        outage.case = closed.map(|past| past.case).min();
    }
}

/// Whether the end of an outage without waiting guests has to be journaled. It is journaled again when a skipped
/// guest is back, or a guest turns out to have lost more.
pub(super) fn needs_end_entry(outage: &Outage, view: &DecisionView) -> bool {
    if outage.guests_settled_at.is_none() {
        return !may_guest_run_twice(&outage.node, view);
    }
    let stored = view.state.outages.iter().find(|stored| stored.key() == outage.key());
    stored.is_some_and(|stored| {
        stored.skipped_guests().count() != outage.skipped_guests().count() || has_loss_changed(stored, outage)
    })
}

fn has_loss_changed(stored: &Outage, outage: &Outage) -> bool {
    outage.guests_that_ran().any(|restore| {
        let plan = &restore.restore_plan;
        let before = stored.find_restore(restore.recovery_info.guest).map(|before| &before.restore_plan);
        before.is_some_and(|before| before.data != plan.data || before.unrecovered_disks != plan.unrecovered_disks)
    })
}

/// Skips the guests that have vanished since the node's return. One that vanished earlier may have been parked by the
/// recovery commands, so only an operator can give it up.
pub(super) fn give_up_deleted_guests(outage: &mut Outage, view: &DecisionView) {
    let now = view.now;
    // If unknown, no guest counts as deleted.
    let Ok(cluster) = view.ensure_guests_visible().and(view.cluster()) else { return };
    let Some(returned_at) = outage.returned_at else { return };
    for restore in &mut outage.lines {
        if cluster.guests.contains_key(&restore.recovery_info.guest) || restore.execution.has_unfinished_changes() {
            continue;
        }
        if restore.progress.started_at().is_some_and(|at| at >= returned_at && age_at(now, at) >= DELETED_AFTER) {
            restore.progress.end_if_open(RestoreResult::Skipped, now);
        }
    }
}

/// Journals each recovered guest that an operator or HA has moved back. Call it before the failback advances, which
/// journals its own migrations.
pub(super) fn journal_guests_moved_back(
    outage: &mut Outage,
    cluster: &ClusterSnapshot,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    for restore in outage.lines.iter().filter(|restore| restore.progress.result() == Some(RestoreResult::Elsewhere)) {
        let guest = restore.recovery_info.guest;
        if cluster.guests.get(&guest).is_none_or(|listed| listed.node != outage.node) {
            continue;
        }
        let is_new = outage.failback.moved_back.insert(guest);
        let is_own_migration = outage.failback.current.as_ref().is_some_and(|migration| migration.job.guest == guest);
        if is_new && !is_own_migration {
            let progress = FailbackEvent::Moved { guest, name: restore.recovery_info.name.clone(), restart: None };
            let event = RecoveryEvent::Failback { node: outage.node.clone(), progress };
            decision.notes.push(JournalEntry { at: view.now, case: outage.case, what: event.into() });
        }
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::recovery::OutageResponse;
    use pitlane_model::state::{ClosedCase, StoredState};

    use super::*;
    use crate::fixture::{observed_cluster, secs_after_noon, test_rules};

    #[test]
    fn a_begun_outage_without_a_case_gets_the_first_that_its_node_has_closed_since() {
        let closed = |(id, node, secs): (u64, &str, u64)| ClosedCase {
            case: CaseId(id),
            node: node.into(),
            faults: Default::default(),
            closed_at: secs_after_noon(secs),
            drained_at: None,
            out_since: None,
            called_off: false,
        };
        let past = [(1, "pve2", 5), (2, "pve1", 20), (4, "pve2", 40), (3, "pve2", 30)].map(closed).into();
        let state = StoredState { past, ..StoredState::default() };
        let seen = observed_cluster();
        let rules = test_rules();
        let begun = OutageResponse::Begun { by: "alice".into() };
        for (response, expected) in [(begun, Some(CaseId(3))), (OutageResponse::Reported, None)] {
            let mut outage = Outage { response, ..Outage::new("pve2".into(), secs_after_noon(10)) };
            link_closed_case(&mut outage, &DecisionView::new(&state, &seen, &rules));
            assert_eq!(outage.case, expected);
        }
    }
}
