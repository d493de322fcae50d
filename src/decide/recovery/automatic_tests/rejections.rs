//! Remembers which backups a test has found unusable, so that no plan counts on them.

use pitlane_model::ids::GuestId;
use pitlane_model::recovery::{BackupRejection, BackupRejectionCause, RestoreJobStatus, RestoreTestResult};

use super::follow::TestTurn;
use super::outcome::TestOutcome;

impl TestTurn<'_> {
    pub(super) fn update_rejected_backups(&mut self, guest: GuestId, status: &RestoreJobStatus, outcome: &TestOutcome) {
        let at = self.view.now;
        let rejection = |volume: &str, cause| BackupRejection { volume: volume.to_owned(), cause, at };
        let rejected = &mut self.ledger.rejected_backups;
        if let Some(volume) = status.backup_of_other_guest() {
            rejected.add(guest, rejection(volume, BackupRejectionCause::OtherIdentity));
        }
        let (TestOutcome::Result(test), Some(volume)) = (outcome, status.backup.as_deref()) else { return };
        if test.result() == RestoreTestResult::Failed {
            rejected.add(guest, rejection(volume, BackupRejectionCause::TestFailed));
        } else {
            rejected.remove(guest, volume);
        }
    }
}
