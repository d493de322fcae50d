//! The page for a cluster that has lost quorum, and the notice that takes it back.

use pitlane_model::assessment::LostQuorum;
use pitlane_model::journal::NoticeEvent;
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::notice::NoticeId;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::time::{Period, Time, age_at};

use super::text::{NoticeText, notice_text};
use super::{NoticeDraft, add_journaled_notice, add_notice};
use crate::view::{DecisionView, Reading};

/// The pause before the second turn without quorum. One turn pages nobody: it may have asked the only member that is
/// cut off.
const CONFIRM_AFTER: Period = Period::secs(2);
/// How long a member may report no quorum, while it lists enough nodes as online, before that pages all the same.
const UNEXPLAINED_MAX: Period = Period::secs(20);

/// A notice about the loss of quorum that began at `since`. The store knows it by its ID, whose format must stay.
#[derive(Clone, Copy, PartialEq)]
enum QuorumNotice {
    Lost { since: Time },
    Back { since: Time },
}

impl QuorumNotice {
    const ID_PREFIX: &str = "quorum/";

    fn to_id(self) -> NoticeId {
        NoticeId(match self {
            Self::Lost { since } => format!("{}{since}/lost", Self::ID_PREFIX),
            Self::Back { since } => format!("{}{since}/back", Self::ID_PREFIX),
        })
    }

    fn from_id(id: &NoticeId) -> Option<Self> {
        let (since, _) = id.0.strip_prefix(Self::ID_PREFIX)?.split_once('/')?;
        let since: Time = since.parse().if_known("pitlane writes no such ID")?;
        [Self::Lost { since }, Self::Back { since }].into_iter().find(|notice| notice.to_id() == *id)
    }

    fn list_issued(state: &StoredState) -> Vec<Self> {
        let from_prefix = state.issued_notices.range(NoticeId(Self::ID_PREFIX.to_owned())..);
        from_prefix.take_while(|id| id.0.starts_with(Self::ID_PREFIX)).filter_map(Self::from_id).collect()
    }
}

/// Adds the notices. Returns the longest pause before the next turn while quorum is lost.
pub(crate) fn add_quorum_notices(view: &DecisionView, decision: &mut TurnDecision) -> Option<Period> {
    let open_page = find_open_page(view.state);
    let Some(lost) = decision.display.lost_quorum.clone() else {
        if let Some(since) = open_page.filter(|_| view.cluster().is_ok()) {
            take_page_back(since, view, decision);
        }
        return None;
    };
    if open_page.is_none() {
        if !is_confirmed(&lost, view) {
            return Some(CONFIRM_AFTER);
        }
        page_operator(&lost, view, decision);
    }
    Some(view.rules.limits.turn_busy)
}

/// The list of members can lag by some seconds. The page waits for it, so that it names the missing nodes.
fn is_confirmed(lost: &LostQuorum, view: &DecisionView) -> bool {
    let age = age_at(view.now, lost.since);
    let is_explained = lost.votes_left * 2 <= lost.votes_total;
    age >= CONFIRM_AFTER.0 && (is_explained || age >= UNEXPLAINED_MAX.0)
}

/// The start of the loss whose page was not taken back. It outlasts a restart of the process.
fn find_open_page(state: &StoredState) -> Option<Time> {
    let issued = QuorumNotice::list_issued(state);
    issued.iter().find_map(|notice| match *notice {
        QuorumNotice::Lost { since } if !issued.contains(&QuorumNotice::Back { since }) => Some(since),
        _ => None,
    })
}

fn page_operator(lost: &LostQuorum, view: &DecisionView, decision: &mut TurnDecision) {
    let concern = lost.to_concern();
    let command = concern.main_choice().and_then(|choice| choice.command.as_ref());
    let steps = command.map(|command| format!(" The steps: {command}")).unwrap_or_default();
    let text = notice_text(
        Page(PageCause::LostQuorum),
        &QuorumNotice::Lost { since: lost.since }.to_id().0,
        concern.headline.clone(),
        "changes nothing until quorum is back.",
        format!(
            "bring a node back: check its power and the cluster network. Do not run pvecm expected before you have \
             seen every missing node off.{steps}"
        ),
    );
    let text = NoticeText { facts: vec![concern.detail.to_string()], ..text };
    let missing = lost.missing.iter().map(|missing| missing.node.clone()).collect();
    let event = |nobody| NoticeEvent::QuorumLost { missing, nobody };
    add_journaled_notice(NoticeDraft::new(text, view), event, view, decision);
}

fn take_page_back(since: Time, view: &DecisionView, decision: &mut TurnDecision) {
    let text = notice_text(
        Tell,
        &QuorumNotice::Back { since }.to_id().0,
        "The cluster has quorum again".to_owned(),
        "goes on, and reports a node that stays down separately.",
        "check that the guests run; pitlane status lists what is left".to_owned(),
    );
    let draft = NoticeDraft { over: true, ..NoticeDraft::new(text, view) };
    add_notice(draft, false, view, decision);
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::fixture::{observed_cluster, test_rules};

    #[test]
    fn a_page_that_a_release_stored_is_taken_back_once() {
        let observed = observed_cluster();
        let rules = test_rules();
        let decide_notices = |state: &StoredState| {
            let mut decision = TurnDecision::default();
            add_quorum_notices(&DecisionView::new(state, &observed, &rules), &mut decision);
            decision.notices
        };
        let others = ["case-1/lost", "quorum/2026-02-01T08:00:00Z/lost", "quorum/2026-02-01T08:00:00Z/back"];

        for since in ["2026-03-01T11:00:00Z", "2026-03-01T11:00:00.12Z", "2026-03-01T11:00:00.123456789Z"] {
            let lost = NoticeId(format!("quorum/{since}/lost"));
            let back = NoticeId(format!("quorum/{since}/back"));
            let mut state = StoredState::default();
            state.issued_notices.extend(others.map(|id| NoticeId(id.to_owned())));
            state.issued_notices.insert(lost.clone());

            let notices = decide_notices(&state);
            assert_eq!(notices.len(), 1, "{since}");
            assert_eq!(notices[0].id, back);
            assert_eq!(notices[0].ends, [lost, back.clone()]);

            state.issued_notices.insert(back);
            assert_eq!(find_open_page(&state), None);
            assert!(decide_notices(&state).is_empty(), "{since}");
        }
    }

    #[test]
    fn a_turn_that_follows_at_once_confirms_nothing() {
        let state = StoredState::default();
        let observed = observed_cluster();
        let rules = test_rules();
        let view = DecisionView::new(&state, &observed, &rules);
        let lost_for = |age: Duration| LostQuorum {
            since: view.now - age,
            member: "pve1".into(),
            present: vec!["pve1".into()],
            missing: Vec::new(),
            votes_left: 1,
            votes_total: 3,
            commands: Vec::new(),
        };

        assert!(!is_confirmed(&lost_for(Duration::from_millis(100)), &view));
        assert!(is_confirmed(&lost_for(CONFIRM_AFTER.0), &view));
    }
}
