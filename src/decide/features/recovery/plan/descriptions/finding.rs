//! The finding that a card rests on a guess of what the backup holds.

use pitlane_model::message::message;
use pitlane_model::recovery::{BackupCopy, FindingKind, GuestRecoveryInfo, RecoveryFinding};

use super::read_plan::may_api_read_backup;
use crate::features::recovery::plan::facts::RecoveryFacts;

pub(crate) fn guessed_content_finding(
    guest: &GuestRecoveryInfo,
    copy: &BackupCopy,
    facts: &RecoveryFacts,
) -> Option<RecoveryFinding> {
    if !guest.content_of_listed_backup(copy).is_guess {
        return None;
    }

    let failures = &facts.cluster.description_failures;
    let (cause, remedy) = if !facts.rules.has_restore_key && !may_api_read_backup(copy, facts) {
        (
            "hand.restore_key is not configured",
            message!("set up pitlane-restore: [pitlane init root@NODE --restore-key]"),
        )
    } else if let Some(failure) = failures.get(&copy.backup.volume) {
        (
            failure.reason.as_str(),
            message!("try pvesm extractconfig with that backup on a node, or back the guest up again"),
        )
    } else if let Some(failure) = failures.get(&copy.store) {
        (
            failure.reason.as_str(),
            message!("check that storage, and install the scripts that [pitlane doctor] asks for"),
        )
    } else {
        ("it has not been read yet", message!("wait; pitlane reads it in the background when its storage answers"))
    };

    Some(RecoveryFinding {
        kind: FindingKind::BackupContentGuessed,
        text: format!("the content of its backup on {} is a guess: {cause}", copy.store),
        remedy,
    })
}
