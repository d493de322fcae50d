//! Lets an operator choose the backup from which a guest is restored, in place of the plan's backup, replica or move.

use pitlane_model::api::recovery::BackupOption;
use pitlane_model::ids::{CaseId, GuestId, Person};
use pitlane_model::journal::RecoveryEvent;
use pitlane_model::message::{Message, message};
use pitlane_model::recovery::{
    AUTOMATIC_BACKUP_CHOICE, BackupCopy, GuestRestore, OperatorBackupChoice, Outage, RestoreMethod,
};
use pitlane_model::state::TurnDecision;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::time::{Period, age_at};

use super::requests::find_guest_in_open_outage;
use super::skipped_guests::is_skipped;
use crate::features::recovery::notices::record_outage_event;
use crate::features::recovery::plan::{BackupChoice, BackupFlaw, RecoveryFacts, has_unusable_disks};

/// Stores the choice. The guest is planned again later in the turn, and the new plan needs its own approval.
pub(super) fn record_backup_choice(
    outages: &mut [Outage],
    guest: GuestId,
    volume: &str,
    operator: &Person,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) -> Result<Option<CaseId>, Message> {
    facts.view.cluster().map_err(|wait| wait.message())?;
    let (index, outage) = find_guest_in_open_outage(outages, guest)?;
    if let Some(why) = why_no_backup_may_be_chosen(&outage.lines[index], outage, facts) {
        return Err(message!("no backup can be chosen for guest {guest}: {why}"));
    }

    let choice = if volume == AUTOMATIC_BACKUP_CHOICE {
        None
    } else {
        Some(check_choice(&outage.lines[index], volume, operator, outage, facts)?)
    };

    let restore = &mut outage.lines[index];
    let keeps_plan = match &choice {
        Some(choice) => restore.restore_plan.backup_or_replica_id() == Some(&choice.volume),
        None => restore.chosen_backup.is_none(),
    };
    restore.failed.stop_avoiding(volume);
    if !keeps_plan {
        restore.execution.withdraw_approval();
        // The operator reads in the answer that an approval is needed, so nobody is paged.
        restore.execution.is_offer_announced = true;
        restore.reset_restore_plan();
    }

    let event = RecoveryEvent::BackupChosen {
        guest,
        name: restore.recovery_info.name.clone(),
        by: operator.clone(),
        backup: choice.as_ref().map(|choice| choice.volume.clone()),
    };
    restore.chosen_backup = choice;
    record_outage_event(outage, event.into(), facts.view, decision);
    Ok(outage.case)
}

fn why_no_backup_may_be_chosen(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> Option<Message> {
    let execution = &restore.execution;
    // A file that is still parked after `recovery failed` waits for the next attempt.
    let is_attempt_open = execution.parked.is_some() && execution.approved.is_some();
    if !outage.affects_guest(&restore.recovery_info) {
        Some(message!("its node and its disks work again"))
    } else if is_skipped(restore) {
        Some(message!("it is skipped; to take it back in: [pitlane recovery retry GUEST]"))
    } else if !restore.progress.may_be_replanned()
        || execution.run.is_some()
        || execution.was_placed_by_job
        || is_attempt_open
    {
        Some(message!(
            "its recovery has begun or ended; to give that attempt up: [pitlane recovery failed GUEST --reason WHY]"
        ))
    } else if restore.restore_plan.way == RestoreMethod::Ha {
        Some("HA starts it".into())
    } else if !has_unusable_disks(restore, &facts.loss_in_outage(outage), facts) {
        Some(message!("none of its disks is known to be lost; if one is: [pitlane recovery failed GUEST --reason WHY]"))
    } else {
        None
    }
}

/// Includes the backups that were reported as failed, because a report can be a mistake.
fn rank_backups<'r>(restore: &'r GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> BackupChoice<'r> {
    facts.choose_guest_backup(&restore.recovery_info, &facts.loss_in_outage(outage), &[])
}

fn check_choice(
    restore: &GuestRestore,
    volume: &str,
    operator: &Person,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Result<OperatorBackupChoice, Message> {
    let backups = rank_backups(restore, outage, facts);
    let Some((_, flaw)) = backups.selectable.iter().find(|(copy, _)| copy.backup.volume == volume) else {
        let guest = restore.recovery_info.guest;
        let flaw = backups.passed_over.iter().find(|(copy, _)| copy.backup.volume == volume);
        let why = flaw.map_or_else(|| "it is not among the usable backups".to_owned(), |(_, flaw)| flaw.to_string());
        return Err(message!(
            "{} cannot be chosen for guest {guest}: {why}; [pitlane recovery choose {guest}] lists the choices",
            join_into_one_line(volume)
        ));
    };
    Ok(OperatorBackupChoice {
        volume: volume.to_owned(),
        by: operator.clone(),
        accepts_other_identity: matches!(flaw, Some(BackupFlaw::OtherIdentity(_))),
    })
}

/// The backups that [`record_backup_choice`] accepts. A plan for a failure that has not happened has none.
pub(crate) fn list_backup_options(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> Vec<BackupOption> {
    let is_real =
        facts.view.state.outages.iter().any(|stored| stored.node == outage.node && stored.since == outage.since);
    if !is_real || why_no_backup_may_be_chosen(restore, outage, facts).is_some() {
        return Vec::new();
    }
    let to_option = |(copy, flaw): (&BackupCopy, Option<BackupFlaw>)| BackupOption {
        volume: copy.backup.volume.clone(),
        at: copy.backup.at,
        data_loss: Period::rounded_up_to_minutes(age_at(restore.failure_time(outage.since), copy.backup.at)),
        verified: copy.backup.verified == Some(true),
        planned: restore.restore_plan.backup_or_replica_id() == Some(&copy.backup.volume),
        warning: flaw
            .map(|flaw| flaw.to_string())
            .or_else(|| restore.failed.is_avoided(&copy.backup.volume).then(|| "it was reported as failed".to_owned())),
    };
    rank_backups(restore, outage, facts).selectable.into_iter().map(to_option).collect()
}

/// Points to the command if another backup has something that the plan lacks: a verification, or newer data.
pub(crate) fn suggest_backup_choice(restore: &GuestRestore, options: &[BackupOption]) -> Option<Message> {
    let options: Vec<_> = options.iter().filter(|option| !restore.failed.is_avoided(&option.volume)).collect();
    let is_worth_a_look = match options.iter().find(|option| option.planned) {
        Some(planned) => options.iter().any(|other| other.at > planned.at || (other.verified && !planned.verified)),
        None => !options.is_empty() && !restore.has_restore_method(),
    };
    is_worth_a_look.then(|| message!("to choose its backup: [pitlane recovery choose {}]", restore.recovery_info.guest))
}
