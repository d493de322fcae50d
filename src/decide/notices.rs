//! Notices to operators, and how urgent each is. They are written for a person who is woken at night: which node, what
//! happened, what pitlane does, and what to do.
//!
//! Each event causes one notice. An event that repeats within a case is sent again, up to [`REPEATS_MAX`] times in all.

pub(crate) mod case_texts;
mod conversation;
mod downtime;
pub(crate) mod facts;
mod planned;
mod token_expiry;

use std::time::Duration;

use case_texts::{NoticeText, notice_for_event, notice_text};
use pitlane_model::case::rounds::WorkStage;
use pitlane_model::case::{Phase, Worker};
use pitlane_model::console_page::ConsolePage;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::journal::{JournalEntry, JournalEvent};
use pitlane_model::notice::NoticeUrgency::{Page, Tell};
use pitlane_model::notice::{ChannelName, Notice, NoticeId, NoticeRecipients};
use pitlane_model::observation::StoreBackupFailure;
use pitlane_model::record::Record as _;
use pitlane_model::rounds::Round;
use pitlane_model::rules::{AutomationMode, FaultResponse};
use pitlane_model::state::TurnDecision;
use pitlane_model::step::{StepOutcome, attempts_of_case};
use pitlane_model::text::words::format_list;
use pitlane_model::time::{Period, age_at};
use pitlane_model::wait::Wait;

use super::correlate::{AlarmStorm, latest_period_start};
use super::faults::fault_confirmation;
use super::turn::CaseContext;
use super::view::DecisionView;

/// The most notices of the same kind in one case.
const REPEATS_MAX: usize = 5;
/// A step that has failed this often has been retried for ten minutes, and causes a page.
const PAGE_AFTER_TRIES: u32 = 8;
/// A noout that cannot be cleared for this long causes a page.
const NOOUT_HELD_MAX: Duration = Duration::from_secs(3600);
/// Being unable to observe the cluster for this long is an incident in itself.
const CLUSTER_UNSEEN_MAX: Duration = Duration::from_secs(600);
/// The fault class of the built-in policy for nodes that are down.
const NODE_DOWN: &str = "node-down";
/// The maximum length of a notice's title. An alert's label may be 5,000 characters long, which is too much for a
/// subject line.
const TITLE_MAX: usize = 160;

pub(super) fn add_case_notices(context: &CaseContext, decision: &mut TurnDecision) {
    let case = &context.case;
    downtime::add_downtime_notice(context, decision);
    for entry in &context.journal {
        // Send a notice only the first time that a guest's failed moves are reported. A separate notice is sent if
        // pitlane gives the move up.
        let tries = context.view.rules.limits.migration_tries_max;
        if matches!(&entry.what, JournalEvent::Waits { wait: Wait::MoveFails { tries: n, .. } } if *n > tries) {
            continue;
        }
        let usual = planned::planned_work_notice(&entry.what, case).or_else(|| notice_for_event(&entry.what, case));
        let text = match case.worker() {
            Worker::Technician => usual,
            Worker::Helper(work) => {
                crate::rounds::in_place_update::notice_for_round_case(&entry.what, context, work, usual)
            }
        };
        if let Some(text) = text {
            // The first reason in a verdict changes every few minutes. So do not repeat the notice that the node may
            // not leave.
            let again = !matches!(
                entry.what,
                JournalEvent::Waits {
                    wait: Wait::Verdict { .. }
                        | Wait::NotInPlaceNow { .. }
                        | Wait::UpdateInPlaceBlocked { .. }
                        | Wait::Approval { .. }
                        | Wait::SecondPerson { .. }
                }
            );
            let mut draft = draft_case_notice(context, text);
            draft.over = matches!(entry.what, JournalEvent::Closed { .. });
            add_notice(draft, again, context.view, decision);
        }
    }
    for text in planned::planned_date_notices(context) {
        add_notice(draft_case_notice(context, text), false, context.view, decision);
    }
    // This notice does not come from the journal, which records a step's first failure but not that it keeps failing.
    for (step, attempt) in attempts_of_case(&context.view.state.ledger, case.id) {
        let StepOutcome::Failed { trouble: error } = &attempt.outcome else { continue };
        if attempt.tries >= PAGE_AFTER_TRIES
            && case.is_open()
            && let Some(key) = step.step_key_if_in_case(case.id)
        {
            let text = notice_text(
                Page,
                &format!("effect/{key}"),
                format!("{}: {key} keeps failing", case.node),
                &format!("retries every five minutes. The last answer: {error}."),
                format!("fix the cause; pitlane owed prints the commands to do it manually. pitlane show {}", case.id),
            );
            add_notice(draft_case_notice(context, text), false, context.view, decision);
        }
    }
    if let (Phase::GivingBack { since, .. }, Some((host, _))) = (&case.phase, &case.owed.noout)
        && age_at(context.view.now, *since) >= NOOUT_HELD_MAX
    {
        let text = notice_text(
            Page,
            "noout-held",
            format!("{}: noout on {host} cannot be cleared", case.node),
            "keeps noout, because OSDs are down or placement groups are not clean.",
            format!("look at ceph health detail; pitlane heal {} lets Ceph copy without this host", case.id),
        );
        add_notice(draft_case_notice(context, text), false, context.view, decision);
    }
}

/// Adds the notice for an entry of a round's journal, if the entry has one.
pub(super) fn add_round_notice(round: &Round, event: &JournalEvent, view: &DecisionView, decision: &mut TurnDecision) {
    let Some(text) = crate::rounds::notices::round_notice(round, event, view) else { return };
    let calendar = view.rules.rounds.calendar_for(&round.file).ok();
    let expected_end = calendar.and_then(|calendar| round.expected_end(calendar, &view.state.cases, view.now));
    let text = NoticeText { facts: facts::describe_round(round, expected_end), ..text }
        .linking_to(ConsolePage::Round(round.key()));
    let id = NoticeId(format!("round/{}/{}", round.key(), text.subject));
    let recipients = NoticeRecipients::default();
    let again = matches!(event, JournalEvent::RoundHalted { .. });
    add_notice(
        NoticeDraft { id, text, node: None, case: None, recipients, mode: view.rules.mode, over: false },
        again,
        view,
        decision,
    );
}

/// Whether a round is rebooting the node, so that its being down pages nobody. If it stays down, its case calls a
/// person.
fn is_rebooting_in_round(node: &NodeName, view: &DecisionView) -> bool {
    let mut works = view.state.cases.iter().filter(|case| &case.node == node).filter_map(|case| case.work.as_ref());
    // The alert keeps firing for a few minutes after the node is back.
    let online = view.cluster().is_ok_and(|cluster| cluster.is_online(node));
    works.any(|work| {
        // While pitlane is paused, the case does not report a node that stays down. So suppress the page only for the
        // expected duration of the reboot.
        let watched =
            view.name_of_pausing_person_or_file().is_none() || age_at(view.now, work.since) < work.back_within.0;
        (matches!(work.stage, WorkStage::Rebooting { .. }) && watched) || (online && work.result.back_after.is_some())
    })
}

/// Whether the node was handed over to be switched off, so that its being down pages nobody. If it stays down, a person
/// is called when the case's time limit passes.
fn is_with_the_technician(node: &NodeName, view: &DecisionView) -> bool {
    use pitlane_model::case::Phase::{HandedOver, Proving};
    let mut cases = view.state.cases.iter().filter(|case| &case.node == node && case.worker() == Worker::Technician);
    cases.any(|case| matches!(&case.phase, HandedOver { handover, .. } | Proving { handover, .. } if !handover.is_node_in_service()))
}

/// A notice without its recipients.
pub(crate) struct NoticeDraft {
    pub id: NoticeId,
    pub text: NoticeText,
    pub node: Option<NodeName>,
    pub case: Option<CaseId>,
    pub recipients: NoticeRecipients,
    pub mode: AutomationMode,
    /// Whether the notice announces the end of its case or outage.
    pub over: bool,
}

/// The ids of all notices sent about the same case or outage. They differ only in their last segment.
fn related_notice_ids(id: &NoticeId, view: &DecisionView, decision: &TurnDecision) -> Vec<NoticeId> {
    let all = NoticeId(id.0.trim_end_matches(|c| c != '/').to_owned());
    let told = view.state.told.range(all.clone()..).take_while(|id| id.0.starts_with(&all.0));
    told.chain(decision.notices.iter().map(|notice| &notice.id).filter(|id| id.0.starts_with(&all.0)))
        .cloned()
        .collect()
}

pub(crate) fn draft_case_notice(context: &CaseContext, text: NoticeText) -> NoticeDraft {
    let policy = context.view.case_policy(&context.case).ok();
    let mode = policy.map_or(context.view.rules.mode, |policy| context.view.rules.effective_mode(policy));
    // A case that still owes something must send its notices, even if the mode has changed to `observe`.
    let mode = if context.case.owed.is_settled() { mode } else { mode.max(AutomationMode::Approve) };
    NoticeDraft {
        id: NoticeId::for_case(context.case.id, &text.subject),
        text: NoticeText { facts: facts::describe_case(context), ..text },
        node: Some(context.case.node.clone()),
        case: Some(context.case.id),
        recipients: policy.map(|policy| policy.notify.clone()).unwrap_or_default(),
        mode,
        over: false,
    }
}

/// Adds notices for faults that open no case. Each fault is paged or recorded once, and again only if it clears and
/// comes back.
pub(super) fn add_fault_notices(view: &DecisionView, decision: &mut TurnDecision) {
    // Known faults are reported even while Ceph is down and some alerts cannot be mapped to a node.
    let faults = view.derived.faults.as_slice();
    for storm in view.storms.iter().filter(|storm| storm.confirmed) {
        add_storm_notice(storm, view, decision);
    }
    for fault in faults {
        let Some(policy) = view.rules.find_policy(&fault.policy) else { continue };
        let node = &fault.key.node;
        if policy.class == NODE_DOWN && (is_rebooting_in_round(node, view) || is_with_the_technician(node, view)) {
            continue;
        }
        let action = policy.respond.action;
        if action.needs_case() || fault_confirmation(fault, policy, view.now).is_none() {
            continue;
        }
        if action == FaultResponse::Page && view.storms.iter().any(|storm| storm.faults.contains(&fault.key)) {
            continue;
        }
        let FaultKey { node, class, component } = &fault.key;
        let since = latest_period_start(fault, policy, view.now);
        let text = notice_text(
            if action == FaultResponse::Page { Page } else { Tell },
            "",
            format!("{node}: {class} {component}").trim_end().to_owned(),
            "moves nothing: the policy pages the on-call person for this.",
            format!("look at {node}; it fires since {since}"),
        );
        let id = NoticeId(format!("fault/{node}/{class}/{component}/{since}"));
        let recipients = match action {
            // A fault that is only recorded gets a notice without recipients. The stored id of that notice prevents a
            // second record.
            FaultResponse::Record => NoticeRecipients { page: Some(Vec::new()), tell: Some(Vec::new()) },
            _ => policy.notify.clone(),
        };
        let mode = view.rules.effective_mode(policy);
        let draft = NoticeDraft { id, text, node: Some(node.clone()), case: None, recipients, mode, over: false };
        let fault = fault.key.clone();
        match add_notice(draft, false, view, decision) {
            NoticeOutcome::SentBefore | NoticeOutcome::Observed => {}
            _ if action == FaultResponse::Record => {
                add_journal_entry(view, decision, JournalEvent::FaultRecorded { fault })
            }
            added => add_journal_entry(
                view,
                decision,
                JournalEvent::Paged { fault, nobody: added == NoticeOutcome::NoRecipient },
            ),
        }
    }
}

fn add_storm_notice(storm: &AlarmStorm, view: &DecisionView, decision: &mut TurnDecision) {
    let AlarmStorm { class, domain, nodes, since, .. } = storm;
    let policy = view.rules.find_policy(&storm.policy);
    let place = domain.as_deref().unwrap_or("the cluster");
    let text = notice_text(
        Page,
        "",
        format!("{class} on {} nodes of {place} at once: {}", nodes.len(), format_list(nodes)),
        "drains none of them: this is probably a cooling or power problem. Nodes that are already out still return \
         to service.",
        "check cooling, power and the alert rule; pitlane drain NODE takes one out all the same".to_owned(),
    );
    let draft = NoticeDraft {
        id: NoticeId(format!("storm/{class}/{place}/{since}")),
        text,
        node: None,
        case: None,
        recipients: policy.map(|policy| policy.notify.clone()).unwrap_or_default(),
        mode: policy.map_or(view.rules.mode, |policy| view.rules.effective_mode(policy)),
        over: false,
    };
    let added = add_notice(draft, false, view, decision);
    if matches!(added, NoticeOutcome::Sent | NoticeOutcome::NoRecipient) {
        let class = class.clone();
        let nodes = nodes.clone();
        add_journal_entry(
            view,
            decision,
            JournalEvent::CorrelatedAlarms { class, nodes, nobody: added == NoticeOutcome::NoRecipient },
        );
    }
}

/// Adds notices about pitlane's own problems: an unobservable cluster, its clock, its store backup and failing
/// channels.
pub(super) fn add_self_health_notices(view: &DecisionView, decision: &mut TurnDecision) {
    let draft = |id: String, text: NoticeText, recipients: NoticeRecipients| NoticeDraft {
        id: NoticeId(id),
        text,
        node: None,
        case: None,
        recipients,
        mode: view.rules.mode,
        over: false,
    };
    if let Some(since) = view.seen.blind_since
        && age_at(view.now, since) >= CLUSTER_UNSEEN_MAX
    {
        let span = Period(CLUSTER_UNSEEN_MAX);
        let text = notice_text(
            Page,
            "",
            format!("pitlane has not reached the cluster for {span}"),
            "changes nothing while it cannot read the cluster.",
            "check that the nodes answer and that the token is valid; pitlane status says more".to_owned(),
        );
        let added =
            add_notice(draft(format!("blind/{since}"), text, NoticeRecipients::default()), false, view, decision);
        if matches!(added, NoticeOutcome::Sent | NoticeOutcome::NoRecipient) {
            add_journal_entry(
                view,
                decision,
                JournalEvent::ClusterUnseen { span, nobody: added == NoticeOutcome::NoRecipient },
            );
        }
    }
    if let Some(secs) = view.seen.jumped {
        let by = Period::secs(secs.unsigned_abs());
        add_journal_entry(view, decision, JournalEvent::ClockJumped { secs });
        let text = notice_text(
            Tell,
            "",
            format!("pitlane's own clock jumped {} by {by}", if secs < 0 { "back" } else { "forward" }),
            "restarts all observation periods; reported durations may be wrong by as much.",
            "check that the host's clock is synchronised (timedatectl, chronyc tracking)".to_owned(),
        );
        add_notice(
            draft(format!("clock/{}/{secs}", view.now), text, NoticeRecipients::default()),
            false,
            view,
            decision,
        );
    }
    match (view.seen.machine_clock_changed, view.seen.clock.machine_ahead) {
        (false, _) => {}
        (true, 0) => add_journal_entry(view, decision, JournalEvent::MachineClockRight),
        (true, secs) => {
            add_journal_entry(view, decision, JournalEvent::MachineClockWrong { secs });
            let text = notice_text(
                Tell,
                "",
                format!("the clock of pitlane's host is {}", pitlane_model::journal::describe_clock_offset(secs)),
                "uses the nodes' time. Maintenance that has a date or a calendar does not begin until the clocks \
                 agree.",
                "set the clock, here or on the nodes (timedatectl, chronyc tracking)".to_owned(),
            );
            add_notice(
                draft(format!("clock/{}/{secs}", view.now), text, NoticeRecipients::default()),
                false,
                view,
                decision,
            );
        }
    }
    token_expiry::add_token_expiry_notice(view, decision);
    if let Some(StoreBackupFailure { since, why }) = &view.seen.backup_fails {
        let text = notice_text(
            Tell,
            "",
            "pitlane's own store is not backed up".to_owned(),
            &format!("goes on, and tries again every ten minutes. The last answer: {why}."),
            "see that store.backup.dir can be written and has room; pitlane store backup FILE copies it by hand"
                .to_owned(),
        );
        let added =
            add_notice(draft(format!("backup/{since}"), text, NoticeRecipients::default()), false, view, decision);
        if added != NoticeOutcome::SentBefore {
            add_journal_entry(view, decision, JournalEvent::StoreBackupFails { error: why.clone() });
        }
    }
    for (channel, silent) in &view.state.silent {
        let others: Vec<ChannelName> = view.rules.notify.page.iter().filter(|name| *name != channel).cloned().collect();
        let text = notice_text(
            Page,
            "",
            format!("notifications do not reach {channel}"),
            &format!("retries every five minutes. The last answer: {}.", silent.trouble),
            "fix the channel; pitlane config check --send tries it".to_owned(),
        );
        let recipients = NoticeRecipients { page: Some(others), tell: None };
        let added =
            add_notice(draft(format!("channel/{channel}/{}", silent.first), text, recipients), false, view, decision);
        if added != NoticeOutcome::SentBefore {
            let error = silent.trouble.to_string();
            add_journal_entry(view, decision, JournalEvent::ChannelFails { channel: channel.clone(), error });
        }
    }
}

pub(crate) fn add_journal_entry(view: &DecisionView, decision: &mut TurnDecision, event: JournalEvent) {
    decision.notes.push(JournalEntry { at: view.now, case: None, what: event });
}

/// Addresses the notice and adds it to the decision, unless it was sent before. With `may_repeat`, a repeated event is
/// sent again with a number in its id.
pub(crate) fn add_notice(
    draft: NoticeDraft,
    may_repeat: bool,
    view: &DecisionView,
    decision: &mut TurnDecision,
) -> NoticeOutcome {
    let NoticeDraft { id, text, node, case, recipients, mode, over } = draft;
    let mut ends = if over { related_notice_ids(&id, view, decision) } else { Vec::new() };
    let is_sent = |id: &NoticeId| view.state.told.contains(id) || decision.notices.iter().any(|n| &n.id == id);
    let numbered = (2..=REPEATS_MAX).map(|n| NoticeId(format!("{id}/{n}")));
    let Some(id) = std::iter::once(id.clone()).chain(numbered.filter(|_| may_repeat)).find(|id| !is_sent(id)) else {
        return NoticeOutcome::SentBefore;
    };
    let title: String = text.title.chars().map(|c| if c.is_control() { ' ' } else { c }).take(TITLE_MAX).collect();
    let mut to = view.rules.notify.channels_for(text.urgency, Some(&recipients));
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
        let urgency = text.urgency;
        decision.notes.push(JournalEntry {
            at: view.now,
            case,
            what: JournalEvent::WouldNotify { urgency, title: title.clone() },
        });
    }
    let NoticeText { urgency, does, todo, facts, links_to, .. } = text;
    let facts = if facts.is_empty() { String::new() } else { facts.join("\n") + "\n\n" };
    let body = format!("{title}\n\n{facts}What pitlane does: {does}\n\nWhat to do: {todo}\n");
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
        links_to,
        downtime: None,
    });
    added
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

#[cfg(test)]
mod tests {
    use pitlane_model::case::CaseEnding;
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{case_in_phase, observed_cluster, secs_after_noon, test_rules};

    #[test]
    fn a_channel_whose_incident_is_open_learns_that_the_case_is_closed() {
        let mut rules = test_rules();
        let seen = observed_cluster();
        rules.notify.page = vec!["pager".into(), "phone".into()];
        rules.notify.tell = vec!["chat".into()];
        rules.notify.incidents = ["pager".into()].into();
        let told = ["case-1/died", "case-1/overrun", "case-10/died", "case-2/died"];
        let told = told.map(|id| NoticeId(id.to_owned())).into();
        let state = StoredState { told, ..StoredState::default() };
        let view = DecisionView::new(&state, &seen, &rules);
        let mut context =
            CaseContext::new(&view, case_in_phase(Phase::Stranded { since: secs_after_noon(0), cancelled: None }));
        context.record_event(JournalEvent::Closed { ending: CaseEnding::Returned, took: Period::mins(5), stay: 0 });
        let mut decision = TurnDecision::default();
        add_case_notices(&context, &mut decision);
        let [closed] = decision.notices.as_slice() else { panic!("{:?}", decision.notices) };
        assert_eq!(closed.to, ["chat".into(), "pager".into()]);
        assert_eq!(
            closed.ends.iter().map(|id| id.0.as_str()).collect::<Vec<_>>(),
            ["case-1/died", "case-1/overrun", "case-1/closed"]
        );
    }
}
