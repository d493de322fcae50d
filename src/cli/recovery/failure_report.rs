//! What `pitlane recovery failed` has done to a guest's backups.

use pitlane_model::api::recovery::GuestRestoreView;
use pitlane_model::message::{Message, message};
use pitlane_model::text::sanitize::join_into_one_line;

/// Two lines for each backup that is given up, and for the one that is kept.
pub(super) fn describe_backups_after_report(line: &GuestRestoreView) -> Message {
    let guest = line.guest;
    let describe = |backup: &String| {
        let backup = join_into_one_line(backup);
        message!("The backup {backup} is given up.\nTo undo that: [pitlane recovery choose {guest} {backup}]\n")
    };
    let kept = line.untried_backup.iter().map(|backup| {
        message!(
            "The plan uses {}, of which no restore was seen.\n\
             To give it up all the same: [pitlane recovery failed {guest} --reason damaged]\n",
            join_into_one_line(backup)
        )
    });
    line.given_up_backups.iter().map(describe).chain(kept).collect()
}
