//! Journals the events of an outage, and words their notices.

use pitlane_model::console_page::ConsolePage;
use pitlane_model::ids::NodeName;
use pitlane_model::journal::{JournalEntry, JournalEvent, RecoveryEvent};
use pitlane_model::need::NoticeKind::{self, Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{GuestRestore, Outage, PowerOrderState, RestoreMethod, RestoreResult};
use pitlane_model::state::TurnDecision;
use pitlane_model::text::words::{format_count, format_list};

use super::plan::why_script_is_not_used;
use super::steps::describe_start_at_boot_risk;
use crate::features::notices::{NoticeDraft, NoticeText, add_notice, notice_text};
use crate::rules::node_off::{ensure_no_former_node_runs_guest, ensure_node_is_silent};
use crate::view::{DecisionView, Reading};

pub(super) const OUTAGE_PAGE: NoticeKind = Page(PageCause::Outage);

pub(super) fn add_recovery_notice(
    text: NoticeText,
    node: Option<&NodeName>,
    may_repeat: bool,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    add_notice(draft_recovery_notice(text, node, view), may_repeat, view, decision);
}

/// Reports the end of an outage or of a risk, and resolves its alerts in the paging service.
pub(super) fn add_closing_notice(text: NoticeText, node: &NodeName, view: &DecisionView, decision: &mut TurnDecision) {
    add_notice(NoticeDraft { over: true, ..draft_recovery_notice(text, Some(node), view) }, true, view, decision);
}

fn draft_recovery_notice(text: NoticeText, node: Option<&NodeName>, view: &DecisionView) -> NoticeDraft {
    let text = text.linking_to(node.cloned().map_or(ConsolePage::Recovery, ConsolePage::RestorePlan));
    NoticeDraft { node: node.cloned(), ..NoticeDraft::new(text, view) }
}

pub(crate) fn add_outage_notice(
    outage: &Outage,
    event: &JournalEvent,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    let node = &outage.node;
    let plan = format!("pitlane recovery {node}");
    // Somebody is recovering guests, and has to be paged if it becomes unsafe to go on.
    let is_recoverable =
        |restore: &GuestRestore| restore.has_restore_method() || restore.progress.started_at().is_some();
    let at_work = outage.guests_still_down().any(is_recoverable)
        && (outage.response.was_begun() || outage.lines.iter().any(|restore| restore.progress.started_at().is_some()));
    let is_approved = !outage.execution.approvals.is_empty();

    let (urgency, subject, does, todo) = match event {
        JournalEvent::Recovery(RecoveryEvent::OutageCauseGone { .. }) if outage.response.is_closed() => return,
        // The notice that the outage is over follows as soon as the guests have had their time to start.
        JournalEvent::Recovery(RecoveryEvent::OutageCauseGone { .. })
            if !at_work
                && outage.guests_settled_at.is_none()
                && (!outage.response.was_begun() || outage.is_back_with_guests_running()) =>
        {
            return;
        }
        // The node was back before its failure was reported, as after a quick reboot, or a failback went wrong. Either
        // way, guests are stopped on a node that works.
        JournalEvent::Recovery(RecoveryEvent::OutageSeen { .. }) if !outage.is_cause_present() => {
            let guests = format_list(outage.guests_still_down().map(|restore| restore.recovery_info.id_and_name()));
            let does = format!("starts nothing. Not started again: {guests}.");
            let checked = outage
                .guests_still_down()
                .try_for_each(|restore| ensure_no_former_node_runs_guest(restore.recovery_info.guest, node, view));
            let todo = match checked {
                Ok(()) => format!("read the task log of {node}, and start them; see {plan}"),
                Err(wait) => format!("start only those that {plan} allows, because {wait}"),
            };
            (OUTAGE_PAGE, "seen", does, todo)
        }
        JournalEvent::Recovery(RecoveryEvent::OutageSeen { .. }) => {
            (OUTAGE_PAGE, "seen", describe_down_guests(outage, view), format!("follow the plan: {plan}"))
        }
        JournalEvent::Recovery(RecoveryEvent::OffProofLost { .. }) if at_work => {
            let (does, todo) = if is_approved {
                let does = "begins no further guest, and withholds the recovery commands. A restore that has begun goes \
                            on, but its guest is not started.";
                (does, format!("make sure that {node} is off; see {plan}"))
            } else {
                ("withholds the recovery commands.", format!("paste nothing more; see {plan}"))
            };
            let risks = outage.lines.iter().filter_map(describe_start_at_boot_risk);
            (OUTAGE_PAGE, "unproved", does.to_owned(), risks.fold(todo, |text, risk| format!("{text}; {risk}")))
        }
        JournalEvent::Recovery(RecoveryEvent::OutageCauseGone { .. }) => {
            let does = if at_work && is_approved {
                format!(
                    "begins no further guest. A guest that is still being restored gets its own disks on {node} back."
                )
            } else {
                "starts nothing.".to_owned()
            };
            let todo = format!("paste nothing from an older plan; {plan} shows what is left");
            (if at_work { OUTAGE_PAGE } else { Tell }, "back", does, todo)
        }
        JournalEvent::Recovery(RecoveryEvent::PowerOrderChanged { order }) => match order.state {
            PowerOrderState::Accepted | PowerOrderState::Sent { .. } => return,
            PowerOrderState::NeedsSecondPerson => (
                Tell,
                "power-waits",
                "switches nothing yet.".to_owned(),
                format!("if you agree: {}", order.cli_command()),
            ),
            PowerOrderState::Confirmed { .. } => (
                Tell,
                "power-switched",
                "switches it again only on a new order.".to_owned(),
                format!("go on with {plan}"),
            ),
            PowerOrderState::Failed { .. } => (
                if outage.is_cause_present() && outage.guests_still_down().next().is_some() {
                    OUTAGE_PAGE
                } else {
                    Tell
                },
                "power-failed",
                "does not try again.".to_owned(),
                format!("give the order again, or use the server's BMC or button; see {plan}"),
            ),
        },
        JournalEvent::Recovery(RecoveryEvent::OutageOver { .. })
            if outage.has_status_page_incident() && has_skipped_guest_down(outage, view) =>
        {
            let does = "does not resolve the incident on the status page while a skipped guest is down.";
            let todo =
                format!("resolve it yourself if nobody waits for that guest, and read the failback steps: {plan}");
            (Tell, "over", does.to_owned(), todo)
        }
        JournalEvent::Recovery(RecoveryEvent::OutageOver { .. }) if !outage.is_cause_present() => {
            (Tell, "over", "moves and starts no guest by itself.".to_owned(), advise_after_return(outage))
        }
        JournalEvent::Recovery(RecoveryEvent::OutageOver { .. }) => {
            let todo = format!("read the failback steps before {node} or its storage returns: {plan}");
            (Tell, "over", "moves none of these guests.".to_owned(), todo)
        }
        _ => return,
    };
    let title = match (event, ensure_node_is_silent(node, view)) {
        // The error says that the node answers, and at which address. That is more urgent than a mere lack of proof.
        (JournalEvent::Recovery(RecoveryEvent::OffProofLost { .. }), Err(answer)) => answer.to_string(),
        // All guests are recovered or skipped, so the usual "its plan stops" would mislead.
        (JournalEvent::Recovery(RecoveryEvent::OutageCauseGone { .. }), _) if outage.guests_settled_at.is_some() => {
            format!("{node} works again")
        }
        (JournalEvent::Recovery(RecoveryEvent::OutageCauseGone { .. }), _) if !at_work => {
            let down = outage.guests_still_down().filter(|restore| restore.progress.running_since().is_none());
            format!("{node} works again; {} not running yet", format_count(down.count(), "guest"))
        }
        _ => event.to_string().trim_end_matches('.').to_owned(),
    };
    let text = notice_text(urgency, &format!("outage/{}/{subject}", outage.key()), title, &does, todo);
    if matches!(event, JournalEvent::Recovery(RecoveryEvent::OutageOver { .. })) {
        add_closing_notice(text, node, view, decision);
    } else {
        add_recovery_notice(text, Some(node), true, view, decision);
    }
}

fn advise_after_return(outage: &Outage) -> String {
    let node = &outage.node;
    let off: Vec<String> = outage.skipped_guests().map(|restore| restore.recovery_info.id_and_name()).collect();
    if !off.is_empty() {
        return format!("start what should run of {}; see pitlane recovery {node}", format_list(off));
    }
    if outage.lines.iter().any(|restore| restore.progress.result() == Some(RestoreResult::Elsewhere)) {
        return format!("move the guests back when you trust {node}: pitlane recovery {node}");
    }
    format!("find out why {node} failed")
}

fn describe_down_guests(outage: &Outage, view: &DecisionView) -> String {
    let guests = |by_ha: bool| {
        format_list(
            outage
                .guests_still_down()
                .filter(|restore| (restore.restore_plan.way == RestoreMethod::Ha) == by_ha)
                .map(|restore| restore.recovery_info.id_and_name()),
        )
    };
    let owners: std::collections::BTreeSet<_> =
        outage.guests_still_down().filter_map(|restore| restore.recovery_info.owner.as_ref()).collect();
    let customers = if owners.is_empty() {
        String::new()
    } else {
        format!(" They belong to {}.", format_count(owners.len(), "customer"))
    };
    let until = if why_script_is_not_used(view).is_none() { " until you approve its plan" } else { "" };
    format!("starts nothing{until}. Left to HA: {}. Waiting for you: {}.{customers}", guests(true), guests(false))
}

/// Warns that replication will overwrite a guest's old disks. It is sent once per outage and wakes nobody, because the
/// outage has paged, and its plan lists all such replication jobs.
pub(crate) fn notify_replication_reversal(
    outage: &Outage,
    restore: &GuestRestore,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    let node = &outage.node;
    let title = format!("{node}: replication will overwrite the old disks of {}", restore.recovery_info.id_and_name());
    let todo = format!(
        "if you need their last changes, disable the replication jobs before {node} returns: pitlane recovery {node}"
    );
    let does = "has no permission to disable a replication job.";
    let text = notice_text(Tell, &format!("old-disks/{}", outage.key()), title, does, todo);
    add_recovery_notice(text, Some(node), false, view, decision);
}

/// A skipped guest that has been deleted does not count. Only a complete guest list can show such a deletion.
pub(super) fn has_skipped_guest_down(outage: &Outage, view: &DecisionView) -> bool {
    let cluster = view.ensure_guests_visible().and(view.cluster()).if_known("no guest counts as deleted");
    !outage.existing_skipped_guests(cluster).is_empty()
}

pub(super) fn record_outage_event(
    outage: &Outage,
    event: JournalEvent,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    add_outage_notice(outage, &event, view, decision);
    decision.notes.push(JournalEntry { at: view.now, case: outage.case, what: event });
}

#[cfg(test)]
mod tests {
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{observed_cluster, secs_after_noon, test_rules};

    #[test]
    fn the_end_of_an_outage_ends_the_incident_of_its_page() {
        let state = StoredState::default();
        let seen = observed_cluster();
        let mut rules = test_rules();
        rules.notify.page = vec!["pager".into()];
        rules.notify.incidents = ["pager".into()].into();
        let view = DecisionView::new(&state, &seen, &rules);
        let mut decision = TurnDecision::default();
        let [first, second] = ["pve1", "pve2"].map(|node| Outage::new(node.into(), secs_after_noon(0)));
        for outage in [&first, &second] {
            add_outage_notice(
                outage,
                &JournalEvent::Recovery(RecoveryEvent::OutageSeen {
                    node: outage.node.clone(),
                    headline: outage.headline(),
                }),
                &view,
                &mut decision,
            );
        }
        add_outage_notice(
            &second,
            &JournalEvent::Recovery(RecoveryEvent::OutageOver { node: second.node.clone(), guests: Vec::new() }),
            &view,
            &mut decision,
        );
        let [_, page, over] = &decision.notices[..] else { panic!("{:?}", decision.notices) };
        assert_eq!((&over.to, &over.ends), (&page.to, &vec![page.id.clone(), over.id.clone()]));
    }
}
