//! Says how a case stands and which command comes next. Every command that changes or follows a case ends with this.

use pitlane_model::api::views::CaseView;
use pitlane_model::case::{Case, CaseEnding, Handover, Phase};
use pitlane_model::guest_watch::{MoveSummary, MovedGuest};
use pitlane_model::ids::GuestId;
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::journal::{CaseEvent, JournalEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::node_state::OperatorNeed;
use pitlane_model::owed::{GuestLocation, undo_commands};
use pitlane_model::rounds::warn_of_guests_on_node;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::{capitalize_first, format_count, format_guest_ids};
use pitlane_model::wait::{ApprovalWait, DrainWait, RepairWait, Wait};

use super::case_runner::CaseRunner;
use super::node_state;
use super::text::format_age;

/// What is true of the case now, and what to do next.
pub(crate) fn describe_case_and_next_steps(view: &CaseView, runner: CaseRunner) -> Message {
    let case = &view.case;
    let id = case.id;
    let mut out = message!("Case {id}: {}.\n", describe_phase(view));
    out.extend(find_wait_worth_telling(case).map(format_wait));
    out.push(format_failed_moves(view));
    if case.is_open() {
        out.push(format_guest_troubles(view));
    }
    if matches!(case.phase, Phase::HandedOver { claim: None, .. }) && case.active_helper_work().is_none() {
        out.push(format_clearance(view));
    }

    let mut commands = format_next_commands(view);
    commands.extend(runner.describe_how_case_goes_on(case));
    out + match &case.phase {
        Phase::Closed { .. } => format_report_hint(view),
        Phase::HandedOver { claim: None, .. } if runner != CaseRunner::Service => {
            message!(
                "No service watches it, so ask again before you switch it off: [pitlane show {}]\n{commands}",
                case.node
            )
        }
        _ if !commands.is_empty() => commands,
        _ if case.wait.as_ref().is_some_and(Wait::is_open_ended) => message!("Follow it: [pitlane show {id}]\n"),
        _ => message!("It goes on by itself. Follow it: [pitlane show {id}]\n"),
    }
}

/// The last lines about a closed case.
pub(crate) fn format_report_hint(view: &CaseView) -> Message {
    let id = view.case.id;
    let staying = view.story.iter().find_map(|line| match line.note.what {
        JournalEvent::Case(CaseEvent::Closed { stay: stay @ 1.., .. }) => Some(stay),
        _ => None,
    });
    let hint = match staying {
        Some(count) => {
            message!("{} not moved back; the report says why: [pitlane report {id}]\n", format_count(count, "guest"))
        }
        None => message!("Its report: [pitlane report {id}]\n"),
    };
    hint + format_guest_troubles(view) + format_summary_of_moves(view)
}

pub(crate) fn format_summary_of_moves(view: &CaseView) -> Message {
    MoveSummary::of_guests(&view.moved_guests).to_sentence().iter().map(|summary| message!("{summary}\n")).collect()
}

/// A warning for each guest that has failed since its move.
pub(crate) fn format_guest_troubles(view: &CaseView) -> Message {
    let troubles = view.moved_guests.iter().filter_map(MovedGuest::describe_trouble);
    troubles.map(|trouble| message!("Warning: {trouble} since its move.\n")).collect()
}

/// The names of the flags that a drain sets.
pub(crate) fn list_flags(has_noout: bool, has_maintenance: bool) -> Vec<&'static str> {
    let flags = [(has_noout, "Ceph's noout"), (has_maintenance, "HA maintenance mode")];
    flags.into_iter().filter(|(is_set, _)| *is_set).map(|(_, name)| name).collect()
}

/// The next command says the same as a wait for the work. Writing the work order ends with the next turn; if it fails,
/// the case has another wait.
pub(crate) fn find_wait_worth_telling(case: &Case) -> Option<&Wait> {
    let is_needless = |wait: &Wait| {
        matches!(
            wait,
            Wait::Repair(RepairWait::WorkOrderPending | RepairWait::Technician | RepairWait::HandsOffPending)
        )
    };
    case.wait.as_ref().filter(|wait| case.is_open() && !is_needless(wait))
}

pub(crate) fn format_wait(wait: &Wait) -> Message {
    message!("Waits: {}.\n", wait.message().to_one_line())
}

/// Whether guests have come to a node that is handed over.
pub(crate) fn has_guests_again(case: &Case) -> bool {
    matches!(
        case.wait,
        Some(Wait::Drain(
            DrainWait::GuestsStartedOnNode { .. }
                | DrainWait::GuestsStartedAtBoot { .. }
                | DrainWait::UndoneByHand { .. }
        ))
    )
}

pub(crate) fn describe_phase(view: &CaseView) -> String {
    let case = &view.case;
    let node = &view.case.node;
    let progress = view.progress.filter(|progress| progress.all > 0);
    let moved = progress.map(|moved| format!(" ({} of {} guests moved)", moved.done, moved.all)).unwrap_or_default();
    match &case.phase {
        Phase::Confirming { .. } => format!("the fault of {node} is not confirmed yet"),
        Phase::Preparing { .. } if let Some(part) = case.name_part_in_place() => {
            format!("{part} of {node} is to be replaced while the node runs")
        }
        Phase::Preparing { .. } if !case.owed.is_settled() => format!("the drain of {node} is planned again"),
        Phase::Preparing { .. } => format!("the maintenance of {node} has not begun"),
        Phase::Draining { .. } if case.in_place.is_some() => format!("{node} is being prepared for the disk change"),
        Phase::Draining { .. } => format!("{node} is being drained{moved}"),
        Phase::HandedOver { handover: Handover::Drained { .. }, .. } if case.active_helper_work().is_some() => {
            format!("{node} is drained, and its helper does the work")
        }
        Phase::HandedOver { claim: Some(_), cancelled: Some(_), .. } => format!("the work on {node} is cancelled"),
        Phase::HandedOver { claim: Some(_), .. } => format!("the work on {node} is reported as done"),
        Phase::HandedOver { cancelled: Some(_), .. } if !case.is_updated_in_place() => {
            format!("cancelled, but nothing is undone while somebody may be working on {node}")
        }
        Phase::HandedOver { handover, .. } => match handover {
            Handover::Drained { .. } if has_guests_again(case) => format!("{node} was drained, and has guests again"),
            Handover::Drained { .. } => format!("{node} is drained"),
            Handover::Died { .. } => format!("{node} has failed and is handed over for repair"),
            Handover::InPlace { .. } => {
                format!("{node} stays in service while {} is replaced", case.name_part_in_place().unwrap_or_default())
            }
            Handover::UpdatingInPlace => format!("{node} is updated in place, and its guests are still on it"),
            Handover::Halfway => format!("{node} is handed over, and may still run guests"),
        },
        Phase::Proving { .. } => format!("the health checks of {node} are running"),
        Phase::GivingBack { why: CaseEnding::Retired { .. }, .. } => {
            format!("{node} is being retired, and no guest returns to it")
        }
        Phase::GivingBack { .. } => {
            let away = progress.map(|progress| progress.all - progress.done).filter(|count| *count > 0);
            let away = away.map(|count| format!(" ({} not back yet)", format_count(count, "guest")));
            format!("{node} is being returned to service{}", away.unwrap_or_default())
        }
        Phase::Stranded { .. } => format!("{node} failed with guests on it"),
        Phase::Closed { ending: CaseEnding::Returned, .. } => format!("{node} is back in service"),
        Phase::Closed { ending: ending @ CaseEnding::Aborted { .. }, .. } if case.drain_timer.is_some() => {
            join_into_one_line(&format!("{node} is back in service; the work was {ending}"))
        }
        Phase::Closed { ending, .. } => join_into_one_line(&format!("closed for {node}: {ending}")),
    }
}

/// Whether the service says at this moment that the server may be switched off, or its part removed.
pub(crate) fn format_clearance(view: &CaseView) -> Message {
    let kind = view.case.in_place_kind().unwrap_or(InPlaceKind::Other);
    let part = match &view.safe_to_pull {
        Some(Ok(at)) => message!("The {kind} may be taken out, checked {}.\n", format_age(view.now, *at)),
        Some(Err(why)) => message!("Do not take the {kind} out: {why:stored}.\n"),
        None => Message::new(),
    };
    part + match &view.safe_to_power_off {
        Ok(at) => message!("Safe to power off, checked {}.\n", format_age(view.now, *at)),
        Err(_) if node_state::is_offline_with_guests_down(view) => Message::new(),
        Err(why) if node_state::is_confirmed_off(view) => message!(
            "{} has failed, and was confirmed off. It is not shown as safe to power off: {why:stored}.\n\
             A guest that was skipped stays down until {} is back.\n",
            view.case.node,
            view.case.node
        ),
        Err(_) if view.case.is_updated_in_place() && view.case.is_working_on_node() => {
            message!("{}.\n", warn_of_guests_on_node(&view.case.node))
        }
        Err(why) if view.case.is_holding_node() || view.case.is_changing_part_without_flags() => {
            format_power_off_refusal(&view.case, why)
        }
        Err(_) => Message::new(),
    }
}

/// The service gives a reason of its own only while the node is handed over. In other phases, the phase is the reason.
fn format_power_off_refusal(case: &Case, why: &str) -> Message {
    match &case.phase {
        Phase::Draining { .. } | Phase::Proving { .. } | Phase::GivingBack { .. } if case.in_place.is_some() => {
            message!("Do not power it off: its guests run on it.\n")
        }
        Phase::Draining { .. } => {
            let is_there = |at: &GuestLocation| matches!(at, GuestLocation::OnNode | GuestLocation::Leaving { .. });
            let guests: Vec<GuestId> =
                case.owed.guests.iter().filter(|(_, debt)| is_there(&debt.at)).map(|(id, _)| *id).collect();
            message!("Do not power it off yet: {}.\n", describe_remaining_guests(&guests))
        }
        Phase::GivingBack { why: CaseEnding::Retired { .. }, .. } => Message::new(),
        Phase::Proving { .. } | Phase::GivingBack { .. } => {
            message!("Do not power it off: it is returning to service.\n")
        }
        _ => message!("Do not power it off: {why:stored}.\n"),
    }
}

fn describe_remaining_guests(guests: &[GuestId]) -> String {
    match guests {
        [] => "it is not confirmed to be empty".to_owned(),
        [_] => format!("{} is still on it", format_guest_ids(guests)),
        _ => format!("{} are still on it", format_guest_ids(guests)),
    }
}

/// What people can do for the case, a line each. Empty if there is nothing to do.
pub(crate) fn format_next_commands(view: &CaseView) -> Message {
    let case = &view.case;
    let id = view.case.id;
    let node = &view.case.node;
    let Some(situation) = &view.situation else { return Message::new() };
    let mut out = Message::new();
    let is_cancelled = matches!(case.phase, Phase::HandedOver { cancelled: Some(_), claim: None, .. });
    let said_below = |wait: &&Wait| {
        matches!(
            wait,
            Wait::Repair(RepairWait::Technician | RepairWait::DisksWithTechnician { .. } | RepairWait::HandsOffPending)
        )
    };
    let hold = case.conversation.hold().filter(|hold| case.wait.as_ref() != Some(hold));
    let advised = case.wait.iter().filter(|wait| wait.is_open_ended() && !said_below(wait)).chain(&hold);
    out.extend(advised.map(|wait| format_remedy(view, wait)));
    if let Some(part) = case.offered_repair_in_place() {
        out.push(message!("Or have {part} replaced while the node runs: [pitlane approve {id} --in-place]\n"));
    } else if case.in_place.is_some() && case.needs_approval() {
        out.push(message!("Or empty the node first: [pitlane drain {node}]\n"));
    }
    for need in &situation.needs {
        let command = match need {
            OperatorNeed::Recovery if situation.failure.as_ref().is_some_and(|failure| failure.has_plan) => {
                message!("[pitlane recovery {node}]")
            }
            OperatorNeed::Answer => message!("[pitlane conversation {id}]"),
            OperatorNeed::Customers { .. } => message!("[pitlane customers calls {id}]"),
            OperatorNeed::FaultBeforeDate => message!(
                "{}, or else {}",
                case.command_to_keep_date().unwrap_or_default(),
                case.command_to_begin_at_once()
            ),
            OperatorNeed::GuestDown { waiting_for_ha: None } if let Some(guest) = case.owed.find_reported_guest() => {
                out.push(message!("{}. {}", capitalize_first(&guest.headline), format_remedy(view, &guest.wait)));
                continue;
            }
            OperatorNeed::Quorum { .. }
            | OperatorNeed::Paged
            | OperatorNeed::Reboot
            | OperatorNeed::Recovery
            | OperatorNeed::Approval
            | OperatorNeed::Blocked
            | OperatorNeed::GuestDown { .. } => continue,
        };
        out.push(message!("{}: {command}\n", capitalize_first(&need.to_string())));
    }
    let is_at_work = matches!(case.phase, Phase::HandedOver { claim: None, .. }) && case.conversation.hold().is_none();
    if is_cancelled && case.active_helper_work().is_none() {
        out.push(message!("When nobody works on the server: [pitlane cancel {node} --hands-off]\n"));
    } else if is_at_work && case.active_helper_work().is_none() {
        if view.takes_pitlane_down {
            out.push(undo_commands::describe_undo_without_own_node(node, &case.owed));
        }
        out.push(message!("When the work is done: [pitlane done {node}]\n"));
        if situation.failure.is_none() {
            out.push(message!("To take it back: [pitlane cancel {node}]\n"));
        }
    }
    out
}

/// What somebody can do about a wait.
pub(crate) fn format_remedy(view: &CaseView, wait: &Wait) -> Message {
    let case = &view.case;
    match wait {
        Wait::Approval(ApprovalWait::Approval { hash }) => message!(
            "Read the plan: [pitlane check {}]\nApprove it: [pitlane approve {} --plan {}]\n",
            case.node,
            case.id,
            hash.short_form()
        ),
        Wait::Drain(DrainWait::MoveFails { guest, .. }) => {
            message!("What helps: {}\n", wait.remedy_for_case(case.id)) + offer_shutdown(view, *guest)
        }
        Wait::DiskStep(step) => {
            let commands: Message = step.commands().iter().map(|command| message!("  [$ {command}]\n")).collect();
            message!("As root on {}:\n{commands}", case.node)
        }
        other => message!("What helps: {}\n", other.remedy_for_case(case.id)),
    }
}

/// The way around a guest that does not leave. Empty if the case is not a person's to change, and for pitlane's own
/// guest.
fn offer_shutdown(view: &CaseView, guest: GuestId) -> Message {
    let case = &view.case;
    if !matches!(case.phase, Phase::Draining { .. }) || case.belongs_to_round() || view.own_guest == Some(guest) {
        return Message::new();
    }
    message!("To shut it down instead: [pitlane drain {} --shut-down {guest}]\n", case.node)
}

/// Lists every guest whose migration fails, because the wait names at most one.
pub(crate) fn format_failed_moves(view: &CaseView) -> Message {
    let case = &view.case;
    let mut out = Message::new();
    let draining = matches!(case.phase, Phase::Draining { .. });
    for (guest, tries) in &case.owed.tries {
        let reported =
            matches!(&case.wait, Some(Wait::Drain(DrainWait::MoveFails { guest: named, .. })) if named == guest);
        let there = case.owed.guests.get(guest).is_some_and(|debt| match debt.at {
            GuestLocation::OnNode | GuestLocation::Leaving { .. } => draining,
            GuestLocation::Away { .. } | GuestLocation::Returning { .. } => !draining,
            _ => false,
        });
        if there && !reported && tries.phase == case.phase.since() && !tries.why.is_empty() {
            let why = join_into_one_line(&tries.why);
            out.push(message!(
                "Guest {guest} did not move: {why:stored}. To try it at once: [pitlane retry {} {guest}]\n",
                case.id
            ));
            out.push(offer_shutdown(view, *guest));
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drain_names_the_guests_that_forbid_the_power_off() {
        assert_eq!(describe_remaining_guests(&[GuestId(301)]), "guest 301 is still on it");
        assert_eq!(describe_remaining_guests(&[]), "it is not confirmed to be empty");
    }
}
