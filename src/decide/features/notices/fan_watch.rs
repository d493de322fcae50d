//! The notice that a node's fans are no longer watched. It is sent once for each loss.

use pitlane_model::fan_watch::{FanWatch, KnownFanSource, TrackedFanWatch, WatchProblem, describe_watch_problems};
use pitlane_model::ids::NodeName;
use pitlane_model::need::NoticeKind;
use pitlane_model::record::Record as _;
use pitlane_model::state::TurnDecision;
use pitlane_model::text::words::format_list;
use pitlane_model::time::age_at;

use super::access::loss_lasts_after;
use super::text::{NoticeText, format_warnings, notice_text};
use super::{NoticeDraft, add_notice};
use crate::view::{DecisionView, Reading};

pub(super) fn add_lost_watch_notice(view: &DecisionView, decision: &mut TurnDecision) {
    let known = &view.state.known_fan_sources;
    let given_up = known.iter().filter(|source| is_given_up(&source.node, view));
    decision.records.extend(given_up.map(KnownFanSource::to_removal));

    // One cause often silences many nodes, so all share the notice of the first.
    let mut is_lasting = false;
    let mut losses = Vec::new();
    for (node, tracked) in &view.seen.fan_watch {
        let awaits_loss = known.iter().any(|source| &source.node == node && !source.is_loss_reported);
        if tracked.watch.is_watched() && !awaits_loss {
            decision.records.push(KnownFanSource { node: node.clone(), is_loss_reported: false }.to_write());
        }
        if let Some(since) = tracked.unwatched_since.filter(|_| awaits_loss && needs_notice(tracked)) {
            is_lasting |= age_at(view.now, since) >= loss_lasts_after(view.rules);
            losses.push((node, &tracked.watch));
        }
    }
    if !is_lasting {
        return;
    }

    add_notice(NoticeDraft::new(describe_losses(&losses, view), view), false, view, decision);
    let reported = losses.iter().map(|(node, _)| KnownFanSource { node: (*node).clone(), is_loss_reported: true });
    decision.records.extend(reported.map(|source| source.to_write()));
}

/// The node has left the cluster, or the operator has removed its source.
fn is_given_up(node: &NodeName, view: &DecisionView) -> bool {
    let problem = view.seen.fan_watch.get(node).and_then(|tracked| tracked.watch.problem());
    problem.is_some_and(is_source_unconfigured)
        || view.cluster().is_known_and("the record stays", |cluster| !cluster.nodes.contains_key(node))
}

fn is_source_unconfigured(problem: &WatchProblem) -> bool {
    matches!(problem, WatchProblem::NoAlertSource | WatchProblem::NoFanSource | WatchProblem::NoDelivery)
}

fn needs_notice(tracked: &TrackedFanWatch) -> bool {
    match tracked.watch.problem() {
        // A silent BMC is a fault, which has its own notice.
        None | Some(WatchProblem::BmcSilent(_)) => false,
        Some(problem) => !is_source_unconfigured(problem) && (problem.is_certain() || problem.is_defect()),
    }
}

fn describe_losses(losses: &[(&NodeName, &FanWatch)], view: &DecisionView) -> NoticeText {
    let reasons = describe_watch_problems(losses.iter().copied());
    let reasons: Vec<String> = reasons.into_iter().map(|(_, text)| text.to_string()).collect();

    let text = notice_text(
        NoticeKind::Tell,
        &format!("watch/{}", view.now),
        format!("A failed fan of {} may go unnoticed", format_list(losses.iter().map(|(node, _)| node))),
        "keeps asking, and does not repeat this notification.",
        "fix the cause; pitlane doctor says whether the fans are watched again".to_owned(),
    );
    NoticeText { facts: format_warnings(&reasons), ..text }
}

#[cfg(test)]
mod tests {
    use pitlane_model::alert::labels::Labels;
    use pitlane_model::record::Record;
    use pitlane_model::state::StoredState;
    use pitlane_model::time::time_before;

    use super::*;
    use crate::fixture::{observed_cluster, test_rules};

    fn source(is_loss_reported: bool) -> KnownFanSource {
        KnownFanSource { node: "pve1".into(), is_loss_reported }
    }

    /// Decides after pve1 has had `alert` for `minutes`.
    fn decide_after(minutes: u64, alert: Result<Labels, WatchProblem>, known: Option<KnownFanSource>) -> TurnDecision {
        let mut observed = observed_cluster();
        let watch = FanWatch { reading: None, alert };
        let began = time_before(observed.at, std::time::Duration::from_secs(minutes * 60));
        let first = TrackedFanWatch::following(None, watch.clone(), true, began);
        observed.fan_watch.insert("pve1".into(), TrackedFanWatch::following(Some(&first), watch, true, observed.at));

        let state = StoredState { known_fan_sources: known.into_iter().collect(), ..StoredState::default() };
        let mut decision = TurnDecision::default();
        add_lost_watch_notice(&DecisionView::new(&state, &observed, &test_rules()), &mut decision);
        decision
    }

    #[test]
    fn only_the_lasting_loss_of_a_known_source_is_reported_and_only_once() {
        let silent = || Err(WatchProblem::NoSeries { unmapped_targets: Vec::new() });
        let table = [
            (10, silent(), Some(source(false)), 1, vec![source(true).to_write()]),
            (9, silent(), Some(source(false)), 0, vec![]),
            (60, silent(), Some(source(true)), 0, vec![]),
            (60, silent(), None, 0, vec![]),
            (60, Err(WatchProblem::BmcSilent("it hangs".into())), Some(source(false)), 0, vec![]),
            (60, Err(WatchProblem::NoAlertSource), Some(source(false)), 0, vec![source(false).to_removal()]),
            (0, Ok(Labels::new()), None, 0, vec![source(false).to_write()]),
            (0, Ok(Labels::new()), Some(source(true)), 0, vec![source(false).to_write()]),
            (0, Ok(Labels::new()), Some(source(false)), 0, vec![]),
        ];
        for (row, (minutes, alert, known, notices, records)) in table.into_iter().enumerate() {
            let decision = decide_after(minutes, alert, known);
            assert_eq!((decision.notices.len(), decision.records), (notices, records), "row {row}");
        }
    }
}
