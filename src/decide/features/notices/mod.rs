//! Notices to operators, and how urgent each is. They are written for a person who is woken at night: which node, what
//! happened, what to do, and what pitlane does.
//!
//! Each event causes one notice. An event that repeats within a case is sent again, up to [`REPEATS_MAX`] times in all.

mod access;
mod fan_watch;
mod faults;
mod lost_quorum;
mod needs;
mod self_health;
mod text;
mod token_expiry;

pub(crate) use faults::add_fault_notices;
pub(crate) use lost_quorum::add_quorum_notices;
pub(crate) use needs::{raise_need, save_needs};
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::journal::{JournalEntry, JournalEvent, NoticeEvent};
use pitlane_model::notice::NoticeUrgency::Page;
use pitlane_model::notice::{Notice, NoticeId, NoticeRecipients};
use pitlane_model::rules::{AutomationMode, Policy};
use pitlane_model::state::TurnDecision;
pub(crate) use self_health::add_self_health_notices;
pub(super) use text::{NoticeText, format_line, format_warnings, notice_text, short_hash, summarize_wait};

use crate::view::DecisionView;

/// The most notices of the same kind in one case.
const REPEATS_MAX: usize = 5;

/// A notice without its recipients.
pub(crate) struct NoticeDraft {
    pub text: NoticeText,
    pub node: Option<NodeName>,
    pub case: Option<CaseId>,
    pub recipients: NoticeRecipients,
    pub mode: AutomationMode,
    /// Whether the notice announces the end of its case or outage.
    pub over: bool,
}

impl NoticeDraft {
    /// A notice about the cluster, for the configured channels.
    pub(crate) fn new(text: NoticeText, view: &DecisionView) -> Self {
        let recipients = NoticeRecipients::default();
        Self { text, node: None, case: None, recipients, mode: view.rules.mode, over: false }
    }

    /// The notice reaches nobody. It is stored, so that it counts as sent.
    pub(crate) fn remove_recipients(&mut self) {
        self.recipients = NoticeRecipients { page: Some(Vec::new()), tell: Some(Vec::new()) };
    }

    /// Takes the channels and the mode of the policy, if there is one.
    pub(crate) fn under_policy(self, policy: Option<&Policy>, view: &DecisionView) -> Self {
        let Some(policy) = policy else { return self };
        Self { recipients: policy.notify.clone(), mode: view.rules.effective_mode(policy), ..self }
    }
}

/// Addresses the notice and adds it to the decision, unless it was sent before. With `may_repeat`, a repeated event is
/// sent again with a number in its id. A page raises its need in either case.
pub(crate) fn add_notice(
    draft: NoticeDraft,
    may_repeat: bool,
    view: &DecisionView,
    decision: &mut TurnDecision,
) -> NoticeOutcome {
    raise_need(&draft, view, decision);

    let NoticeDraft { text, node, case, recipients, mode, over } = draft;
    let id = NoticeId(text.subject.clone());
    let mut ends = if over { related_notice_ids(&id, view, decision) } else { Vec::new() };
    let is_sent =
        |id: &NoticeId| view.state.issued_notices.contains(id) || decision.notices.iter().any(|n| &n.id == id);
    let numbered = (2..=REPEATS_MAX).map(|n| NoticeId(format!("{id}/{n}")));
    let Some(id) = std::iter::once(id.clone()).chain(numbered.filter(|_| may_repeat)).find(|id| !is_sent(id)) else {
        return NoticeOutcome::SentBefore;
    };
    let title = text.one_line_title();
    let urgency = text.kind.urgency();
    let mut to = view.rules.notify.channels_for(urgency, Some(&recipients));
    if over {
        // Mark this notice itself as ended too; otherwise the paging service would open a new incident for it.
        ends.push(id.clone());
        // Paging channels normally get only urgent notices. Those that track incidents also get this one, so that they
        // learn that the incident is over.
        let pages = view.rules.notify.channels_for(Page, Some(&recipients));
        let open = pages.into_iter().filter(|name| view.rules.notify.incidents.contains(name));
        to.extend(open.filter(|name| !to.contains(name)).collect::<Vec<_>>());
    }
    let mut added = if to.is_empty() { NoticeOutcome::NoRecipient } else { NoticeOutcome::Sent };
    if mode == AutomationMode::Observe && added == NoticeOutcome::Sent {
        added = NoticeOutcome::Observed;
        to.clear();
        decision.notes.push(JournalEntry {
            at: view.now,
            case,
            what: NoticeEvent::WouldNotify { urgency, title: title.clone() }.into(),
        });
    }
    let body = text.render_body();
    decision.notices.push(Notice {
        id,
        at: view.now,
        urgency,
        title,
        body,
        node,
        case,
        to,
        ends,
        links_to: text.links_to,
        downtime: None,
    });
    added
}

/// Adds a notice once, and journals that it was sent. `event` is told whether no channel is configured for it.
fn add_journaled_notice(
    draft: NoticeDraft,
    event: impl FnOnce(bool) -> NoticeEvent,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    let added = add_notice(draft, false, view, decision);
    if matches!(added, NoticeOutcome::Sent | NoticeOutcome::NoRecipient) {
        add_journal_entry(view, decision, event(added == NoticeOutcome::NoRecipient));
    }
}

/// What [`add_notice`] did with a draft.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum NoticeOutcome {
    /// Nothing was added, because the notice was sent before.
    SentBefore,
    Sent,
    /// The notice is stored, but no channel is configured for it.
    NoRecipient,
    /// The notice is stored and journaled, but observe mode sends nothing.
    Observed,
}

/// The ids of all notices sent about the same case or outage. They differ only in their last segment.
fn related_notice_ids(id: &NoticeId, view: &DecisionView, decision: &TurnDecision) -> Vec<NoticeId> {
    let all = NoticeId(id.0.trim_end_matches(|c| c != '/').to_owned());
    let issued = view.state.issued_notices.range(all.clone()..).take_while(|id| id.0.starts_with(&all.0));
    issued
        .chain(decision.notices.iter().map(|notice| &notice.id).filter(|id| id.0.starts_with(&all.0)))
        .cloned()
        .collect()
}

pub(crate) fn add_journal_entry(view: &DecisionView, decision: &mut TurnDecision, event: impl Into<JournalEvent>) {
    decision.notes.push(JournalEntry { at: view.now, case: None, what: event.into() });
}
