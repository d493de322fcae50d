//! One guest's line of the plan: its state, its method, what it loses, and the notes.

use pitlane_model::api::recovery::{GuestRestoreState, GuestRestoreView};
use pitlane_model::message::{Message, message};
use pitlane_model::observed::GuestDisk;
use pitlane_model::recovery::{DataState, GuestRestore, RestoreProgress, RestoreResult};
use pitlane_model::text::words::format_list;
use pitlane_model::time::{Period, age_at};

use super::InstructionBuilder;
use crate::features::recovery::outage::{has_stopped_with_fault, list_backup_options, suggest_backup_choice};
use crate::features::recovery::plan::{
    describe_older_disks, find_plan_warnings, find_untried_backup, list_given_up_backups, must_wait_for_other_restore,
    notes_on_backup_list_freshness, suggest_declaring_loss, waiting_for_backups_view,
};
use crate::features::recovery::steps::{describe_start_at_boot_risk, describe_withheld_start_at_boot};

impl InstructionBuilder<'_> {
    pub(super) fn guest_instructions(&self, restore: &GuestRestore) -> GuestRestoreView {
        if let Some(waiting) = waiting_for_backups_view(restore, self.outage, self.facts) {
            return waiting;
        }
        let recovery_info = &restore.recovery_info;
        let way = &restore.restore_plan;
        let (state, todo) = match restore.progress.result() {
            Some(RestoreResult::Skipped) => (GuestRestoreState::Skipped, None),
            Some(_) => (GuestRestoreState::Done, None),
            None => {
                let (state, todo) = self.next_action(restore);
                (state, Some(todo))
            }
        };
        // An approval begins the recovery, and from then on a guest that stopped just before the fault counts as
        // running.
        let is_started_anyway = self.approval.is_some()
            && !self.outage.response.was_begun()
            && has_stopped_with_fault(recovery_info, self.outage.since);
        let if_off = if is_started_anyway {
            "it stopped shortly before the failure, so the recovery starts it; skip it if that was meant"
        } else {
            "it was off, and stays off"
        };
        let mut notes = Vec::from_iter((!recovery_info.was_running).then(|| Message::from(if_off)));
        // A guest stays in the outage after its node or storage has returned, although it is then not affected. It
        // needs its plan only if its recovery is under way or left to HA.
        let planned = state.is_open()
            && (self.outage.affects_guest(recovery_info)
                || matches!(state, GuestRestoreState::UnderWay | GuestRestoreState::LeftToHa));
        if planned {
            if recovery_info.was_running {
                notes.extend(
                    recovery_info.stopped_at.map(|at| message!("it stopped at {}; skip it if that was meant", at)),
                );
            }
            let earlier =
                self.outage.guests_still_down().take_while(|other| other.recovery_info.guest != recovery_info.guest);
            let needed: Vec<_> = earlier
                .filter(|other| way.target.is_some() && must_wait_for_other_restore(restore, other, self.facts))
                .map(|other| other.recovery_info.guest)
                .collect();
            notes.extend((!needed.is_empty()).then(|| message!("wait for {}", format_list(needed))));
            notes.extend(way.obstacle.iter().map(|why| message!("before it can start, fix this: {why}")));
            notes.extend(way.remedy.iter().map(|remedy| message!("to fix it: {remedy:stored}")));
            if self.outage.is_node_offline() && !self.may_run_commands {
                notes.extend(describe_start_at_boot_risk(restore).map(Message::from));
            }
            notes.extend(describe_older_disks(restore, &self.outage.node, self.facts.view));
            notes.extend(find_plan_warnings(&[restore], self.outage, self.facts));
            notes.extend(way.basis.iter().chain(&way.notes).map(|note| Message::from_stored(note)));
            notes.extend(notes_on_backup_list_freshness(restore, self.outage, self.facts));
        }
        notes.extend(describe_withheld_start_at_boot(restore, self.facts).map(Message::from));
        if restore.is_recovery_unconfirmed() {
            notes.push(message!("it was not seen running when it was marked as done"));
        }
        if restore.is_backup_unconfirmed() {
            notes.push(message!("it was restored by hand; with an older backup than planned, more data is lost"));
        }
        let backups = list_backup_options(restore, self.outage, self.facts);
        notes.extend(suggest_backup_choice(restore, &backups));
        let stays = state.is_open() && !planned;
        // The guest should run and has not started, although its storage is listed as working again. That storage may
        // have come back empty. If a failback left the guest stopped, no storage has failed.
        let are_disks_unproven = recovery_info.was_running
            && restore.progress == RestoreProgress::Waiting
            && !self.outage.affects_guest(recovery_info)
            && !self.outage.is_caused_by_failback();
        notes.extend(are_disks_unproven.then(|| suggest_declaring_loss(restore)));
        let is_skipped = state == GuestRestoreState::Skipped;
        if is_skipped && !self.outage.response.is_closed() && self.outage.affects_guest(recovery_info) {
            notes.push(message!("to take it back in: [pitlane recovery retry {}]", recovery_info.guest));
        }
        // A guest that was recovered on another node came back by its plan, so the plan's method and loss stay on show.
        let follows_plan =
            restore.has_restore_method() && (planned || restore.progress.result() == Some(RestoreResult::Elsewhere));
        if follows_plan && self.outage.affects_guest(recovery_info) {
            notes.extend(recovery_info.setup.disks.iter().filter_map(|disk| offer_restore_of_lost_disk(restore, disk)));
        }
        GuestRestoreView {
            guest: recovery_info.guest,
            name: recovery_info.name.clone(),
            owner: recovery_info.owner.clone(),
            state,
            was_off: !recovery_info.was_running && !is_started_anyway,
            way: if stays { format!("stays on {}", recovery_info.node) } else { restore.describe_method_used() },
            takes: if stays { None } else { way.takes },
            back_at: if stays || is_skipped { None } else { self.forecast.get(&recovery_info.guest).copied() },
            lost: if stays && are_disks_unproven {
                message!("unknown until it runs")
            } else if stays {
                restore.describe_loss(DataState::Whole, self.outage.since, &[])
            } else {
                restore.describe_loss(restore.data_state_after_recovery(), self.outage.since, &restore.lost_disk_keys())
            },
            notes,
            todo,
            way_back: follows_plan.then(|| way.clone()),
            data_loss: match way.data {
                DataState::AsOf(copied) if follows_plan => {
                    Some(Period::rounded_up_to_minutes(age_at(restore.failure_time(self.outage.since), copied)))
                }
                _ => None,
            },
            promised: self.facts.rules.promised_recovery_time(recovery_info),
            execution: None,
            backups,
            given_up_backups: list_given_up_backups(restore),
            untried_backup: find_untried_backup(restore, self.facts),
            failed_at: restore.joined_at,
        }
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
