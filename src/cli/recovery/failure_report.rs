//! `pitlane recovery failed`: asks before a report that may be a repeat, and says what has become of the backups.

use pitlane_model::api::recovery::{GuestRestoreView, RecoveryView};
use pitlane_model::ids::GuestId;
use pitlane_model::message::{Message, message};
use pitlane_model::recovery::GuestExecution;
use pitlane_model::text::sanitize::join_into_one_line;

use crate::client::ServiceClient;
use crate::exit::{CliError, CliExit};
use crate::question;

/// Asks at a terminal before a further report without `--source` blames a backup that seems untried. Returns the backup
/// that the person has agreed to, so that the report is refused if the plan changes during the question.
pub(super) async fn confirm_untried_backup(
    client: &ServiceClient,
    guest: GuestId,
    reason: &str,
) -> Result<Option<String>, CliError> {
    let untried = GuestExecution::default();
    if !question::is_interactive() || !untried.is_backup_reported_damaged(reason) {
        return Ok(None);
    }
    let overview: RecoveryView = client.get_json("/api/v1/recovery").await?;
    let Some((_, line)) = super::find_guest_in_outage(client, &overview, guest).await? else { return Ok(None) };
    if line.given_up_backups.is_empty() {
        return Ok(None);
    }
    let Some(backup) = &line.untried_backup else { return Ok(None) };
    let preview = format!(
        "A failure of guest {guest} has been reported already.\n{}Its plan uses {}, and pitlane has seen no attempt \
         to restore that.",
        describe_given_up_backups(&line),
        join_into_one_line(backup)
    );
    if !question::ask_yes_or_no(&preview, "Give up that backup?").await {
        return Err(CliError::new(CliExit::Refused, format!("nothing was reported; guest {guest} keeps its plan")));
    }
    Ok(Some(backup.clone()))
}

/// Two lines for each backup that is given up, and for the one that is kept.
pub(super) fn describe_backups_after_report(line: &GuestRestoreView) -> Message {
    let mut text = describe_given_up_backups(line);
    if let Some(backup) = line.untried_backup.as_deref().map(join_into_one_line) {
        text.push(message!(
            "The plan uses {backup}, of which no restore was seen.\n\
             To give it up all the same: [pitlane recovery failed {} --source {backup} --reason WHY]\n",
            line.guest
        ));
    }
    text
}

fn describe_given_up_backups(line: &GuestRestoreView) -> Message {
    let describe = |backup: &String| {
        let backup = join_into_one_line(backup);
        let undo = message!("[pitlane recovery choose {} {backup}]", line.guest);
        message!("The backup {backup} is given up.\nTo undo that: {undo}\n")
    };
    line.given_up_backups.iter().map(describe).collect()
}
