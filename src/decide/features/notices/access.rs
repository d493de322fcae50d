//! The notice that pitlane has lost an access that a drain needs. It is sent once for each loss.

use std::time::Duration;

use pitlane_model::access::{AccessPath, ReportedAccessLoss};
use pitlane_model::need::NoticeKind;
use pitlane_model::record::Record as _;
use pitlane_model::rules::Rules;
use pitlane_model::seen::PortError;
use pitlane_model::state::TurnDecision;
use pitlane_model::text::words::format_list;
use pitlane_model::time::age_at;

use super::text::{NoticeText, format_warnings, notice_text};
use super::{NoticeDraft, add_notice};
use crate::view::{DecisionView, Reading};

/// Ten minutes by default, which outlasts a restart of a daemon or a switch.
const LASTING_AFTER_QUIET_TURNS: u32 = 10;

pub(super) fn add_lost_access_notice(view: &DecisionView, decision: &mut TurnDecision) {
    let reported = &view.state.reported_access_losses;
    let ended = reported.iter().filter(|loss| has_loss_ended(&loss.path, view));
    decision.records.extend(ended.map(ReportedAccessLoss::to_removal));

    // One cause often breaks several paths, so all that fail share the notice of the first.
    let lasting_after = loss_lasts_after(view.rules);
    let mut is_lasting = false;
    let mut losses = Vec::new();
    for (path, test) in &view.seen.access {
        let Some(failure) = test.repeated_failure() else { continue };
        if reported.iter().all(|loss| &loss.path != path) {
            is_lasting |= age_at(test.at, failure.since) >= lasting_after;
            losses.push((path, &failure.why));
        }
    }
    if !is_lasting {
        return;
    }

    add_notice(NoticeDraft::new(describe_losses(&losses, view), view), false, view, decision);
    decision.records.extend(losses.into_iter().map(|(path, _)| ReportedAccessLoss { path: path.clone() }.to_write()));
}

pub(super) fn loss_lasts_after(rules: &Rules) -> Duration {
    rules.limits.turn_quiet.0.saturating_mul(LASTING_AFTER_QUIET_TURNS)
}

fn has_loss_ended(path: &AccessPath, view: &DecisionView) -> bool {
    let has_left = |node| view.cluster().is_known_and("the record stays", |cluster| !cluster.nodes.contains_key(node));
    view.seen.access.get(path).is_some_and(|test| test.failure.is_none()) || path.node().is_some_and(has_left)
}

fn describe_losses(losses: &[(&AccessPath, &PortError)], view: &DecisionView) -> NoticeText {
    let reasons: Vec<String> = losses.iter().map(|(path, why)| format!("{path}: {}", why.message())).collect();
    let mut remedies: Vec<String> = losses.iter().map(|(path, _)| path.remedy().to_string()).collect();
    remedies.dedup();

    let text = notice_text(
        NoticeKind::Tell,
        &format!("access/{}", view.now),
        format!("pitlane has lost access to {}", format_list(losses.iter().map(|(path, _)| path))),
        "keeps trying, and refuses every drain that needs this access.",
        remedies.join("; "),
    );
    NoticeText { facts: format_warnings(&reasons), ..text }
}
