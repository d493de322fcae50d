//! One guest's line of the plan: its state, its method, what it loses, and the notes.

use pitlane_model::api::recovery::{BackupOption, GuestRestoreState, GuestRestoreView};
use pitlane_model::message::{Message, message};
use pitlane_model::observed::GuestDisk;
use pitlane_model::recovery::{DataState, GuestRestore, RestoreProgress, RestoreResult};
use pitlane_model::text::words::format_list;
use pitlane_model::time::{Period, Time, age_at};

use super::InstructionBuilder;
use crate::features::recovery::outage::{has_stopped_with_fault, list_backup_options, suggest_backup_choice};
use crate::features::recovery::plan::{
    describe_older_disks, find_plan_warnings, find_untried_backup, list_given_up_backups, must_wait_for_other_restore,
    notes_on_backup_list_freshness, suggest_declaring_loss, waiting_for_backups_view,
};
use crate::features::recovery::steps::{describe_start_at_boot_risk, describe_withheld_start_at_boot};

/// How and when a guest comes back, and what it loses.
struct GuestOutcome {
    way: String,
    takes: Option<Period>,
    back_at: Option<Time>,
    lost: Message,
}

impl InstructionBuilder<'_> {
    pub(super) fn guest_instructions(&self, restore: &GuestRestore) -> GuestRestoreView {
        if let Some(waiting) = waiting_for_backups_view(restore, self.outage, self.facts) {
            return waiting;
        }

        let (state, todo) = match restore.progress.result() {
            Some(RestoreResult::Skipped) => (GuestRestoreState::Skipped, None),
            Some(_) => (GuestRestoreState::Done, None),
            None => {
                let (state, todo) = self.next_action(restore);
                (state, Some(todo))
            }
        };

        let stays_on_node = state.is_open() && !self.needs_plan(restore, state);
        let outcome =
            if stays_on_node { self.outcome_of_staying(restore) } else { self.outcome_of_recovery(restore, state) };
        let follows_plan = self.follows_plan(restore, state);

        let recovery_info = &restore.recovery_info;
        let backups = list_backup_options(restore, self.outage, self.facts);
        GuestRestoreView {
            guest: recovery_info.guest,
            name: recovery_info.name.clone(),
            owner: recovery_info.owner.clone(),
            state,
            was_off: !recovery_info.was_running && !self.is_started_although_off(restore),
            way: outcome.way,
            takes: outcome.takes,
            back_at: outcome.back_at,
            lost: outcome.lost,
            notes: self.guest_notes(restore, state, &backups),
            todo,
            way_back: if follows_plan { Some(restore.restore_plan.clone()) } else { None },
            data_loss: if follows_plan { self.planned_data_loss(restore) } else { None },
            promised: self.facts.rules.promised_recovery_time(recovery_info),
            execution: None,
            backups,
            given_up_backups: list_given_up_backups(restore),
            untried_backup: find_untried_backup(restore, self.facts),
            failed_at: restore.joined_at,
        }
    }

    /// A guest stays in the outage after its node or storage has returned, although it is then not affected. It then
    /// needs its plan only if its recovery is under way or left to HA.
    fn needs_plan(&self, restore: &GuestRestore, state: GuestRestoreState) -> bool {
        if !state.is_open() {
            return false;
        }
        self.outage.affects_guest(&restore.recovery_info)
            || matches!(state, GuestRestoreState::UnderWay | GuestRestoreState::LeftToHa)
    }

    /// A guest that was recovered on another node came back by its plan, so the plan's method and loss stay on show.
    fn follows_plan(&self, restore: &GuestRestore, state: GuestRestoreState) -> bool {
        if !restore.has_restore_method() {
            return false;
        }
        self.needs_plan(restore, state) || restore.progress.result() == Some(RestoreResult::Elsewhere)
    }

    /// An approval begins the recovery, and from then on a guest that stopped just before the fault counts as running.
    fn is_started_although_off(&self, restore: &GuestRestore) -> bool {
        self.approval.is_some()
            && !self.outage.response.was_begun()
            && has_stopped_with_fault(&restore.recovery_info, self.outage.since)
    }

    fn outcome_of_staying(&self, restore: &GuestRestore) -> GuestOutcome {
        let lost = if self.are_disks_unproven(restore) {
            message!("unknown until it runs")
        } else {
            restore.describe_loss(DataState::Whole, self.outage.since, &[])
        };
        GuestOutcome { way: format!("stays on {}", restore.recovery_info.node), takes: None, back_at: None, lost }
    }

    /// Whether the guest should run and has not started, although its storage is listed as working again. That storage
    /// may have come back empty. If a failback left the guest stopped, no storage has failed.
    fn are_disks_unproven(&self, restore: &GuestRestore) -> bool {
        restore.recovery_info.was_running
            && restore.progress == RestoreProgress::Waiting
            && !self.outage.affects_guest(&restore.recovery_info)
            && !self.outage.is_caused_by_failback()
    }

    fn outcome_of_recovery(&self, restore: &GuestRestore, state: GuestRestoreState) -> GuestOutcome {
        let is_skipped = state == GuestRestoreState::Skipped;
        GuestOutcome {
            way: restore.describe_method_used(),
            takes: restore.restore_plan.takes,
            back_at: if is_skipped { None } else { self.forecast.get(&restore.recovery_info.guest).copied() },
            lost: restore.describe_loss(
                restore.data_state_after_recovery(),
                self.outage.since,
                &restore.lost_disk_keys(),
            ),
        }
    }

    /// The age of the planned backup or replica at the time of the failure.
    fn planned_data_loss(&self, restore: &GuestRestore) -> Option<Period> {
        let DataState::AsOf(copied_at) = restore.restore_plan.data else { return None };
        let age = age_at(restore.failure_time(self.outage.since), copied_at);
        Some(Period::rounded_up_to_minutes(age))
    }

    fn guest_notes(&self, restore: &GuestRestore, state: GuestRestoreState, backups: &[BackupOption]) -> Vec<Message> {
        let recovery_info = &restore.recovery_info;
        let is_affected = self.outage.affects_guest(recovery_info);
        let mut notes = Vec::new();

        if !recovery_info.was_running {
            let note = if self.is_started_although_off(restore) {
                "it stopped shortly before the failure, so the recovery starts it; skip it if that was meant"
            } else {
                "it was off, and stays off"
            };
            notes.push(Message::from(note));
        }
        if self.needs_plan(restore, state) {
            notes.extend(self.notes_on_plan(restore));
        }
        notes.extend(describe_withheld_start_at_boot(restore, self.facts).map(Message::from));

        // What is uncertain about a recovery by hand.
        if restore.is_recovery_unconfirmed() {
            notes.push(message!("it was not seen running when it was marked as done"));
        }
        if restore.is_backup_unconfirmed() {
            notes.push(message!("it was restored by hand; with an older backup than planned, more data is lost"));
        }

        // What else an operator can do.
        notes.extend(suggest_backup_choice(restore, backups));
        if self.are_disks_unproven(restore) {
            notes.push(suggest_declaring_loss(restore));
        }
        if is_affected && state == GuestRestoreState::Skipped && !self.outage.response.is_closed() {
            notes.push(message!("to take it back in: [pitlane recovery retry {}]", recovery_info.guest));
        }
        if is_affected && self.follows_plan(restore, state) {
            notes.extend(recovery_info.setup.disks.iter().filter_map(|disk| offer_restore_of_lost_disk(restore, disk)));
        }

        notes
    }

    /// What an operator must know before following the guest's plan.
    fn notes_on_plan(&self, restore: &GuestRestore) -> Vec<Message> {
        let recovery_info = &restore.recovery_info;
        let plan = &restore.restore_plan;
        let mut notes = Vec::new();

        if recovery_info.was_running
            && let Some(at) = recovery_info.stopped_at
        {
            notes.push(message!("it stopped at {}; skip it if that was meant", at));
        }

        if plan.target.is_some() {
            let earlier =
                self.outage.guests_still_down().take_while(|other| other.recovery_info.guest != recovery_info.guest);
            let awaited: Vec<_> = earlier
                .filter(|other| must_wait_for_other_restore(restore, other, self.facts))
                .map(|other| other.recovery_info.guest)
                .collect();
            if !awaited.is_empty() {
                notes.push(message!("wait for {}", format_list(awaited)));
            }
        }
        notes.extend(plan.obstacle.iter().map(|why| message!("before it can start, fix this: {why}")));
        notes.extend(plan.remedy.iter().map(|remedy| message!("to fix it: {remedy:stored}")));

        if self.outage.is_node_offline() && !self.may_run_commands {
            notes.extend(describe_start_at_boot_risk(restore).map(Message::from));
        }
        notes.extend(describe_older_disks(restore, &self.outage.node, self.facts.view));
        notes.extend(find_plan_warnings(&[restore], self.outage, self.facts));
        notes.extend(plan.basis.iter().chain(&plan.notes).map(|note| Message::from_stored(note)));
        notes.extend(notes_on_backup_list_freshness(restore, self.outage, self.facts));

        notes
    }
}

/// Firmware state is left out, because its loss has a note of its own.
fn offer_restore_of_lost_disk(restore: &GuestRestore, disk: &GuestDisk) -> Option<Message> {
    if disk.is_firmware_state() {
        return None;
    }
    let backup = &restore.find_backup_of_lost_disk(disk)?.backup;
    let guest = restore.recovery_info.guest;
    let preparation = if restore.may_be_replanned() {
        Message::new()
    } else {
        message!("stop it, [pitlane recovery failed {guest} --reason WHY], then ")
    };
    Some(message!(
        "the backup of {} has {}: {preparation}[pitlane recovery choose {guest} {}] restores it, and rolls the other disks \
         back too",
        backup.at,
        disk.key,
        backup.volume
    ))
}
