//! Remembers which backups a test or a recovery has found unusable, so that no plan counts on them.

use pitlane_model::ids::GuestId;
use pitlane_model::journal::{JournalEvent, RecoveryEvent};
use pitlane_model::recovery::{
    BackupRejection, BackupRejectionCause, BackupRejections, RestoreJobStatus, RestoreMethod, RestoreTest,
    RestoreTestResult,
};
use pitlane_model::state::{StoredState, TurnDecision};

use super::follow::TestTurn;
use super::manual::find_manually_tested_backup;
use super::outcome::TestOutcome;
use crate::features::recovery::plan::RecoveryFacts;
use crate::view::{DecisionView, LastReading};

impl TestTurn<'_> {
    pub(super) fn update_rejected_backups(&mut self, guest: GuestId, status: &RestoreJobStatus, outcome: &TestOutcome) {
        let rejected = &mut self.ledger.rejected_backups;
        if let Some(volume) = &status.backup_of_other_guest {
            let cause = BackupRejectionCause::OtherIdentity;
            rejected.add(guest, BackupRejection { volume: volume.to_owned(), cause, at: self.view.now });
        }
        if let (TestOutcome::Result(test), Some(volume)) = (outcome, status.backup.as_deref()) {
            apply_test_result(rejected, test, volume);
        }
    }
}

/// Applies the results that come from no running job: those that operators report in this turn, and stored failures
/// without a rejection, as an older release leaves them. It also forgets the guests that are gone.
pub(super) fn apply_reported_and_stored_tests(
    rejected: &mut BackupRejections,
    view: &DecisionView,
    decision: &TurnDecision,
) {
    let Some(catalog) = view.seen.recovery_catalog.last_known("a later turn applies a failure") else { return };
    rejected.retain_guests(|guest| {
        catalog.guests.contains_key(guest) || catalog.cluster.destroyed_guests.contains_key(guest)
    });

    let stored = view.state.trials.iter().filter(|test| is_unapplied_failure(test, view.state));
    let reported = decision.notes.iter().filter_map(|entry| match &entry.what {
        JournalEvent::Recovery(RecoveryEvent::RestoreTried { trial }) => Some(trial),
        _ => None,
    });

    let mut facts = None;
    for test in stored.chain(reported) {
        let Some(guest) = catalog.guests.get(&test.guest) else { continue };
        let volume = if let Some(details) = &test.automatic {
            details.backup.as_deref()
        } else {
            let facts = facts.get_or_insert_with(|| RecoveryFacts::new(catalog, view));
            find_manually_tested_backup(guest, &test.from, test.at, facts)
        };
        if let Some(volume) = volume {
            apply_test_result(rejected, test, volume);
        }
    }
}

/// Rejects the backups that operators give up as damaged in this turn. The stored outage still has the failed attempt.
pub(super) fn apply_failed_recoveries(rejected: &mut BackupRejections, view: &DecisionView, decision: &TurnDecision) {
    for entry in &decision.notes {
        if let JournalEvent::Recovery(RecoveryEvent::RestoreMarked { guest, mark, reason, .. }) = &entry.what
            && mark == "failed"
            && let Some(restore) = view.state.outages.iter().rev().find_map(|outage| outage.find_restore(*guest))
            && let RestoreMethod::Restore { volume: Some(volume), .. } = &restore.restore_plan.way
            && restore.execution.is_backup_reported_damaged(reason)
        {
            let cause = BackupRejectionCause::RestoreFailed;
            rejected.add(*guest, BackupRejection { volume: volume.clone(), cause, at: view.now });
        }
    }
}

/// Clears a backup that was reported as damaged in this outage, if an operator undoes that report by choosing it.
pub(super) fn apply_undone_reports(rejected: &mut BackupRejections, view: &DecisionView, decision: &TurnDecision) {
    for entry in &decision.notes {
        if let JournalEvent::Recovery(RecoveryEvent::BackupChosen { guest, backup: Some(volume), .. }) = &entry.what
            && let Some(restore) = view.state.outages.iter().rev().find_map(|outage| outage.find_restore(*guest))
            && restore.failed.is_avoided(volume)
        {
            let is_from_report =
                |one: &BackupRejection| &one.volume == volume && one.cause == BackupRejectionCause::RestoreFailed;
            if rejected.of_guest(*guest, None).any(is_from_report) {
                rejected.remove(*guest, volume);
            }
        }
    }
}

/// Only a guest's newest test counts, because a later one may have cleared the backup.
fn is_unapplied_failure(test: &RestoreTest, state: &StoredState) -> bool {
    test.result() == RestoreTestResult::Failed
        && state.test_ledger.rejected_backups.of_guest(test.guest, None).all(|rejection| rejection.at < test.at)
        && !state.trials.iter().any(|other| other.guest == test.guest && other.at > test.at)
}

fn apply_test_result(rejected: &mut BackupRejections, test: &RestoreTest, volume: &str) {
    if test.result() == RestoreTestResult::Failed {
        let cause = BackupRejectionCause::TestFailed;
        rejected.add(test.guest, BackupRejection { volume: volume.to_owned(), cause, at: test.at });
    } else {
        rejected.remove(test.guest, volume);
    }
}
