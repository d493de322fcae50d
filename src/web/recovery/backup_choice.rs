//! The forms with which an operator chooses the backup that a guest is restored from.

use maud::{Html, html};
use pitlane_model::api::recovery::{GuestRestoreView, RecoveryPlan};
use pitlane_model::observed::storage_name_of_volume;
use pitlane_model::recovery::AUTOMATIC_BACKUP_CHOICE;

use super::forms::RecoveryForms;
use crate::console::formatting::format_date_and_time;

pub(super) fn render_backup_choice_forms(forms: &RecoveryForms<'_>, plan: &RecoveryPlan) -> Html {
    let lines: Vec<_> = plan.lines.iter().filter(|line| !line.backups.is_empty()).collect();
    html! { @if !lines.is_empty() { details.fold { summary { "Choose a backup" }
        p { "All disks in the backup go back to its time. A changed plan needs a new approval, or its new commands." }
        @for line in &lines { (forms.render_guest_form("choose", line.guest, render_fields(line))) }
    } } }
}

fn render_fields(line: &GuestRestoreView) -> Html {
    html! {
        label { "Backup of " (line.name) " (" (line.guest) ")"
            select name="text" {
                option value=(AUTOMATIC_BACKUP_CHOICE) { "Let pitlane decide" }
                @for backup in &line.backups {
                    option value=(backup.volume) selected[backup.planned] {
                        (format_date_and_time(backup.at)) " on " (storage_name_of_volume(&backup.volume)) ": " (backup.describe())
                    }
                }
            }
        }
        button.btn.whole { "Plan " (line.name) " again" }
    }
}
