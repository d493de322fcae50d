//! Plans a restore from the backup that an operator has chosen.

use pitlane_model::recovery::{DataState, GuestRestore, OperatorBackupChoice, RestorePlan};

use super::backups::{BackupFlaw, LostResources};
use super::facts::RecoveryFacts;
use super::restore_planner::RestorePlanner;

/// Whether a disk is lost, or an operator has given up the start from the guest's own disks.
pub(crate) fn has_unusable_disks(restore: &GuestRestore, loss: &LostResources, facts: &RecoveryFacts) -> bool {
    !facts.lost_disks(&restore.recovery_info, loss).is_empty() || restore.failed.is_avoided(RestorePlan::OWN_DISKS_ID)
}

/// `None` if the backup has become unusable, or has turned out to have another identity than the operator was shown.
pub(super) fn plan_chosen_restore(choice: &OperatorBackupChoice, planner: &RestorePlanner) -> Option<RestorePlan> {
    let backups = planner.choose_backup();
    let (copy, flaw) = backups.selectable.iter().find(|(copy, _)| copy.backup.volume == choice.volume)?;
    if matches!(flaw, Some(BackupFlaw::OtherIdentity(_))) && !choice.accepts_other_identity {
        return None;
    }
    let data = DataState::AsOf(copy.backup.at);
    let mut plan = planner.plan_restore_from(&copy.store, Some(&choice.volume), data);
    if plan.target.is_none() {
        // An operator may have made room on a target that was full in an earlier attempt.
        plan = RestorePlanner { failed: &[], ..*planner }.plan_restore_from(&copy.store, Some(&choice.volume), data);
    }
    plan.notes.extend(flaw.as_ref().map(|flaw| format!("the chosen backup is used although {flaw}")));
    Some(plan)
}

/// What whoever approves the plan must know about an operator's choice.
pub(super) fn describe_backup_choice(restore: &GuestRestore) -> Option<String> {
    let OperatorBackupChoice { volume, by, accepts_other_identity } = restore.chosen_backup.as_ref()?;
    let remark = if restore.followed_backup_choice().is_none() {
        ", but cannot be used"
    } else if *accepts_other_identity {
        ", although it may be another guest's"
    } else {
        ""
    };
    Some(format!("the backup {volume} was chosen for {} by {by}{remark}", restore.recovery_info.id_and_name()))
}
