//! Notices about tests that cannot run and copies that cannot be removed. A failed test is reported as a red card.

use pitlane_model::console_page::ConsolePage;
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::recovery::TestCopy;
use pitlane_model::rules::AutomationMode;
use pitlane_model::state::TurnDecision;
use pitlane_model::text::sanitize::join_into_one_line;

use crate::features::notices::{NoticeDraft, NoticeText, add_notice, notice_text};
use crate::view::{DecisionView, Reading};

/// Reports the first test of a day that could not run. The others mostly have the same cause.
pub(super) fn notify_test_not_run(reason: &str, view: &DecisionView, decision: &mut TurnDecision) {
    let text = notice_text(
        Tell,
        &format!("restore-test/not-run/{}", view.now.strftime("%Y-%m-%d")),
        format!("a restore test could not be completed: {}", join_into_one_line(reason)),
        "tries again later. This says nothing about the backup.",
        "fix the cause if it lasts. pitlane recovery lists the guests that cannot be tested.".to_owned(),
    );
    add_test_notice(text, None, false, view, decision);
}

pub(super) fn notify_forgotten_copy(copy: &TestCopy, view: &DecisionView, decision: &mut TurnDecision) {
    let text = notice_text(
        Tell,
        &format!("test-copy/{}/forgotten", copy.job.id),
        format!("test copy {} may be left on {}", copy.id, copy.job.node),
        "cannot remove it, because the node has lost its record of the copy.",
        format!("if guest {} is there and is a copy of guest {}, remove it.", copy.id, copy.job.guest),
    );
    add_test_notice(text, Some(copy), false, view, decision);
}

pub(super) fn notify_stuck_copy(copy: &TestCopy, reason: &str, view: &DecisionView, decision: &mut TurnDecision) {
    let node = &copy.job.node;
    // The copy on a node that is down can wait, and the node's failure has its own alert.
    let is_offline = view.cluster().is_known_and("somebody is paged", |cluster| !cluster.is_online(node));
    let text = notice_text(
        if is_offline { Tell } else { Page(PageCause::TestCopyStuck) },
        &format!("test-copy/{}/stuck", copy.job.id),
        format!("test copy {} cannot be removed from {node}: {}", copy.id, join_into_one_line(reason)),
        "keeps trying, and starts no other test on that node. The copy takes space, and holds up a drain of the node.",
        "fix the cause, or remove the copy yourself; pitlane owed prints the commands.".to_owned(),
    );
    add_test_notice(text, Some(copy), false, view, decision);
}

pub(super) fn notify_stuck_copy_gone(copy: &TestCopy, view: &DecisionView, decision: &mut TurnDecision) {
    let text = notice_text(
        Tell,
        &format!("test-copy/{}/over", copy.job.id),
        format!("test copy {} is gone from {}", copy.id, copy.job.node),
        "uses that node for restore tests again.",
        "nothing.".to_owned(),
    );
    add_test_notice(text, Some(copy), true, view, decision);
}

fn add_test_notice(
    text: NoticeText,
    owed_copy: Option<&TestCopy>,
    ends_incident: bool,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    // A copy that is owed must be reported even if the mode has changed to `observe`.
    let mode = if owed_copy.is_some() { view.rules.mode.max(AutomationMode::Approve) } else { view.rules.mode };
    let node = owed_copy.map(|copy| copy.job.node.clone());
    let draft = NoticeDraft::new(text.linking_to(ConsolePage::Recovery), view);
    add_notice(NoticeDraft { node, mode, over: ends_incident, ..draft }, false, view, decision);
}
