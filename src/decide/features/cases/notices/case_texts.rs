//! Which entries of a case's journal become notices, how urgent they are, and what advice they give.
//!
//! This module decides nothing: the journal records what has already happened.

use pitlane_model::case::Handover::Died;
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::journal::{CaseEvent, DrainEvent, HoldEvent, JournalEvent, PersonEvent, RepairEvent, ReturnEvent};
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::owed::undo_commands;
use pitlane_model::text::words::{format_count, format_guest_ids};
use pitlane_model::time::format_timestamp;

use super::conversation::conversation_notice;
use super::facts::name_faulty_part;
use super::gathering::STAYS_AWAY;
use super::wait_texts::notice_for_wait;
use crate::features::notices::{NoticeText, notice_text, short_hash};

/// The notice for a journal entry, if it has one.
pub(super) fn notice_for_event(event: &JournalEvent, case: &Case) -> Option<NoticeText> {
    let id = case.id;
    let node = &case.node;
    let show = format!("pitlane show {id}");
    // The repair of a dead node takes as long as it takes. Only a noout makes that urgent, because Ceph does not heal.
    let is_dead = matches!(case.phase, Phase::Stranded { .. } | Phase::HandedOver { handover: Died { .. }, .. });

    let text = match event {
        JournalEvent::Case(CaseEvent::NodeDied { aboard, .. }) => page_for_dead_node(*aboard, case),
        JournalEvent::Person(PersonEvent::Conversation { entry, .. }) => return conversation_notice(entry, case),
        JournalEvent::Person(PersonEvent::HelpRequested { by, text, repeated, .. }) => notice_text(
            if *repeated { Tell } else { Page(PageCause::Question) },
            &format!("calls-{}", short_hash(text)),
            format!("{node}: {by} needs an answer: {text}"),
            "waits. Somebody is at the server.",
            format!("call {by}, or write back with pitlane answer {id} TEXT. {show}"),
        ),
        // In a return, the notice that the guest stays follows in a moment, and says what to do.
        JournalEvent::Drain(DrainEvent::BroughtBack { .. }) if matches!(case.phase, Phase::GivingBack { .. }) => {
            return None;
        }
        JournalEvent::Drain(DrainEvent::BroughtBack { guest, from, to, why, .. }) => notice_text(
            Page(PageCause::MoveGivenUp),
            &format!("brought-back-{guest}"),
            format!("{node}: guest {guest} goes back to {to}, it does not start on {from}: {why}"),
            "starts it there, does not retry automatically, and keeps its changes in place.",
            format!("fix the cause, then pitlane retry {id} {guest}; or pitlane cancel {id}"),
        ),
        JournalEvent::Drain(DrainEvent::MoveGivenUp { guest, tries, error, .. }) => notice_text(
            Page(PageCause::MoveGivenUp),
            &format!("given-up-{guest}"),
            format!("{node}: guest {guest} did not move in {tries} tries: {error}"),
            "does not retry that guest automatically, and keeps its changes in place.",
            format!("fix the cause, then pitlane retry {id} {guest}; or pitlane cancel {id}"),
        ),
        JournalEvent::Drain(DrainEvent::MayMissBackup { node: source, guests }) => notice_text(
            Tell,
            &format!("may-miss-backup-{source}-{}", short_hash(&format_guest_ids(guests))),
            format!("{} may miss the backup that runs on {source}", format_guest_ids(guests)),
            "goes on, because the move cannot wait.",
            "read the job's log, and repeat the backups that have failed".to_owned(),
        ),
        // After a repair in place, an alert that asks for a drain is confirmed like a new one.
        JournalEvent::Return(ReturnEvent::ReturnStopped { .. }) if matches!(case.phase, Phase::Confirming { .. }) => {
            return None;
        }
        JournalEvent::Return(ReturnEvent::ReturnStopped { fault }) => notice_text(
            Page(PageCause::RepairFailed),
            "return-stopped",
            format!("{node}: the return to service stops, {fault} fails again"),
            "moves no guest back. The node is handed over for repair again.",
            format!("have {node} repaired again. {show}"),
        ),
        // A repair that pitlane has not ordered: the case asks for an approval again.
        JournalEvent::Repair(RepairEvent::ProofBroken { why, .. }) if case.is_untouched_repair() => {
            let title = format!("{node}: not repaired, {why}");
            notice_text(Tell, "proof-broken", title, "follows the fault's policy again.", show)
        }
        JournalEvent::Repair(RepairEvent::ProofBroken { why, .. }) if case.is_changing_part_without_flags() => {
            let title = format!("{node}: not repaired, {why}");
            notice_text(Tell, "proof-broken", title, "reopens the work order. The node stays in service.", show)
        }
        JournalEvent::Repair(RepairEvent::TimeBoxOverrun { time_box })
            if let Some(part) = case.name_part_in_place().filter(|_| case.is_changing_part_without_flags()) =>
        {
            let title = format!("{node}: {part} is not replaced after {time_box}");
            let todo = format!("ask the technician; pitlane drain {node} empties the node meanwhile");
            notice_text(Tell, "overrun", title, "keeps the work order open. The node stays in service.", todo)
        }
        JournalEvent::Repair(RepairEvent::ProofBroken { why, .. }) => notice_text(
            Page(PageCause::RepairFailed),
            "proof-broken",
            format!("{node}: not repaired, {why}"),
            "keeps the node out and reopens the work order.",
            format!("have {node} repaired again{}. {show}", describe_how_to_accept(case)),
        ),
        JournalEvent::Repair(RepairEvent::TimeBoxOverrun { time_box }) => notice_text(
            if is_dead && case.owed.noout.is_none() { Tell } else { Page(PageCause::TimeLimit) },
            "overrun",
            format!("{node} is out for longer than {time_box}"),
            "keeps its changes in place and continues.",
            format!("find out how long the work still takes; pitlane cancel {id} returns the node to service"),
        ),
        // `choose`: the policy would abort now, but a technician may have the machine.
        JournalEvent::Repair(RepairEvent::LastSafeAbort { within, ends, choose: true, .. }) => notice_text(
            Page(PageCause::TimeLimit),
            "late",
            format!("{node}: this is the last chance to cancel within the time limit of {within}"),
            "keeps its changes in place: somebody may be working on the server, so nothing is undone automatically.",
            format!(
                "choose: pitlane cancel {id} --hands-off when nobody works on it; or let \
                 the work go on and tell who must know that it ends after {}",
                format_timestamp(*ends)
            ),
        ),
        JournalEvent::Repair(RepairEvent::LastSafeAbort { within, choose: false, .. }) => notice_text(
            Tell,
            "late",
            format!("{node}: now is the latest time to cancel within the time limit of {within}"),
            "continues; if you cancel later, the guests are not back within the time limit.",
            format!("ask how long it still takes; pitlane cancel {id} returns the node to service. {show}"),
        ),
        JournalEvent::Hold(HoldEvent::MaintenanceEndedByOthers { .. }) => notice_text(
            Tell,
            "maintenance-taken",
            format!("{node}: somebody ended the HA maintenance that pitlane holds"),
            "asks for it again if HA has safe targets: the node is out, and HA must not fill it.",
            format!("whoever it was: pitlane cancel {id} undoes all changes in order"),
        ),
        JournalEvent::Hold(HoldEvent::NooutClearedByOthers { .. }) => notice_text(
            Tell,
            "noout-taken",
            format!("{node}: somebody cleared the noout that pitlane holds"),
            "sets it again: the host's OSDs are, or will be, down for the work.",
            format!("whoever it was: pitlane heal {id} lets Ceph copy, pitlane cancel {id} undoes all changes"),
        ),
        JournalEvent::Repair(RepairEvent::CalledOffProving { .. }) => notice_text(
            Tell,
            "cancelled",
            format!("{node}: aborted during the health checks"),
            "monitors the node for some minutes, then returns it to service.",
            format!("nothing; {show}"),
        ),
        JournalEvent::Repair(RepairEvent::WorkOrderLeftOpen { ticket, why }) => notice_text(
            Tell,
            "order-left",
            format!("{node}: the work order could not be closed"),
            &format!("has undone all other changes, and closes the case: {why}."),
            match ticket {
                Some(ticket) => format!("close {ticket} in the ticket system"),
                None => "close it in the ticket system".to_owned(),
            },
        ),
        JournalEvent::Return(ReturnEvent::StaysAway { guest, name, why }) => notice_text(
            Tell,
            &format!("{STAYS_AWAY}{guest}"),
            format!("{node}: guest {guest} ({name}) cannot be moved back"),
            &format!("goes on without it. {show} names every guest that stays away."),
            match case.owed.guests.get(guest) {
                Some(debt) => {
                    format!("{why}. When that is fixed: {}", undo_commands::command_to_return_guest(*guest, debt))
                }
                None => format!("{why}. When that is fixed, move guest {guest} by hand"),
            },
        ),
        // Whoever has cancelled is awake, and is asked for "hands off" at once.
        JournalEvent::Repair(RepairEvent::Cancelled { by, .. } | RepairEvent::CalledOffHalfway { by, .. }) => {
            let does = "undoes nothing and keeps guests away until nobody works on the server.";
            let todo = format!(
                "pitlane show {id} tells whether somebody still has to confirm that nobody works on the server"
            );
            notice_text(Tell, "cancelled", format!("{node}: {by} has cancelled the work"), does, todo)
        }
        JournalEvent::Case(CaseEvent::Closed { ending, stay, .. }) => notice_text(
            Tell,
            "closed",
            format!(
                "{node}: closed, {ending}{}",
                name_faulty_part(case).map(|part| format!(" ({part})")).unwrap_or_default()
            ),
            describe_closing(ending),
            match stay {
                _ if matches!(ending, CaseEnding::Retired { .. }) => "nothing".to_owned(),
                0 => describe_steps_to_undo(ending, case).unwrap_or_else(|| "nothing".to_owned()),
                1 => format!("nothing, unless you want the guest back that stays on another node; {show} names it"),
                n => {
                    format!("nothing, unless you want the {n} guests back that stay on other nodes; {show} names them")
                }
            },
        ),
        JournalEvent::Case(CaseEvent::Waits { wait }) => return notice_for_wait(wait, case),
        _ => return None,
    };
    Some(text)
}

fn describe_steps_to_undo(ending: &CaseEnding, case: &Case) -> Option<String> {
    let repair = case.in_place.as_ref().filter(|_| matches!(ending, CaseEnding::Aborted { .. }))?;
    Some(repair.describe_steps_to_undo()?.to_string().trim_end_matches('.').to_owned())
}

/// Empty unless the technician was called back for a difference, such as a missing link.
fn describe_how_to_accept(case: &Case) -> String {
    let comparison = &case.parts.comparison;
    match comparison.open.first().filter(|_| comparison.may_accept_end_call_back) {
        Some(name) => format!("; if it is intended: pitlane accept {} {name} --reason WHY", case.id),
        None => String::new(),
    }
}

fn describe_closing(ending: &CaseEnding) -> &'static str {
    match ending {
        CaseEnding::Returned => "has checked the node after the work, and returned it to service.",
        CaseEnding::RepairedInPlace => "has checked the part after the work. The node stayed in service.",
        CaseEnding::UpdatedInPlace => "has checked the node after the update. It stayed in service.",
        CaseEnding::FalseAlarm | CaseEnding::Aborted { .. } | CaseEnding::Retired { .. } => "has nothing left to undo.",
    }
}

fn page_for_dead_node(guest_count: usize, case: &Case) -> NoticeText {
    let Case { id, node, .. } = case;
    let (ceph, way_out) = match case.owed.noout.as_ref().filter(|_| !case.may_ceph_heal) {
        Some((host, _)) => (
            format!("noout is set on {host}, so Ceph does not heal"),
            format!("; if it stays down, pitlane heal {id} lets Ceph heal"),
        ),
        None => ("noout is not set, so Ceph heals".to_owned(), String::new()),
    };

    let title = format!("{node} failed with {} on it", format_count(guest_count, "guest"));
    let does = format!("starts nothing new and waits for HA to recover the guests. {ceph}.");
    let todo = format!("see that HA recovers its guests, start the others by hand, or bring {node} back{way_out}");
    notice_text(Page(PageCause::NodeDied), "died", title, &does, format!("{todo}. pitlane show {id}"))
}

#[cfg(test)]
mod tests {
    use pitlane_model::case::Phase;
    use pitlane_model::owed::Debt;

    use super::*;
    use crate::fixture::{NOW, case_in_phase, secs_after_noon};

    #[test]
    fn the_page_for_a_dead_node_says_whether_ceph_heals() {
        let mut dead = case_in_phase(Phase::Stranded { since: secs_after_noon(NOW), cancelled: None });
        let died = JournalEvent::Case(CaseEvent::NodeDied { node: "pve2".into(), aboard: 3 });
        let page = |case: &Case| notice_for_event(&died, case).map(|text| (text.does, text.todo)).expect("a page");
        let (does, todo) = page(&dead);
        assert!(does.contains("noout is not set") && !todo.contains("pitlane heal"), "{does} {todo}");
        let debt = Debt {
            since: secs_after_noon(0),
            reason: String::new(),
            alarm_at: secs_after_noon(NOW),
            seen: true,
            unsure: false,
        };
        dead.owed.noout = Some(("pve2".into(), debt));
        let (does, todo) = page(&dead);
        assert!(does.contains("noout is set on pve2, so Ceph does not heal"), "{does}");
        assert!(todo.contains("pitlane heal 1"), "{todo}");
        dead.may_ceph_heal = true;
        assert!(page(&dead).0.contains("noout is not set"));
    }
}
