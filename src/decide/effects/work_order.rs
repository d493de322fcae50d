//! The technician's work order: opened once, reopened when the proof fails, closed at the end. Every call carries the
//! step's id, so that a repeated call changes nothing.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::case::{Case, Handover, Origin, Phase};
use pitlane_model::ids::OsdId;
use pitlane_model::note::Noted;
use pitlane_model::observed::WorkOrderStatus;
use pitlane_model::owed::WorkOrderDebt;
use pitlane_model::returned::{fill, ordinal};
use pitlane_model::seen::{Blind, Seen};
use pitlane_model::step::{Action, Outcome, WorkOrder};
use pitlane_model::time::{Time, age, in_days};
use pitlane_model::wait::{Source, Wait};
use pitlane_model::words::list;

use crate::memory::returned;
use crate::turn::Turn;

/// Done once is done for good.
const NEVER_AGAIN: Duration = Duration::MAX;

/// A ticket that cannot be closed is left to a person: a case that stays open takes in its node's new alarms.
const CLOSING_MAX: Duration = Duration::from_secs(3 * 3600);
const CLOSING_TRIES: u32 = 5;

/// Characters of a title.
const TITLE_MAX: usize = 150;

/// Opens the work order, or reopens it for this round.
pub fn open_work_order(turn: &mut Turn) -> Result<(), Wait> {
    if turn.done("work-order").is_none() {
        turn.may_take()?;
    }
    if turn.case.owed.work_order.is_none() {
        turn.case.owed.work_order = Some(WorkOrderDebt {
            since: turn.view.now,
            round: 1,
            ticket: None,
            why: String::new(),
            warning: None,
            warned: 0,
            names: turn.case.faults.clone(),
        });
        let title = order(turn)?.title;
        turn.note(Noted::WorkOrderAsked { title });
    }
    if turn.done("work-order").is_none() {
        let order = order(turn)?;
        turn.step("work-order", Action::OpenWorkOrder { order }, NEVER_AGAIN);
        return Err(turn.failing("work-order").unwrap_or(Wait::WorkOrderPending));
    }
    let opened = turn.done("work-order").cloned();
    if let (Some(debt), Some(Outcome::Done { ticket: Some(ticket) })) =
        (&mut turn.case.owed.work_order, opened)
        && debt.ticket.is_none()
    {
        debt.ticket = Some(ticket.clone());
        turn.note(Noted::WorkOrderWritten { ticket });
    }
    if !reopened(turn) {
        turn.may_take()?;
        let (subject, round) = reopening(turn);
        let why = turn.case.owed.work_order.as_ref().map_or_else(String::new, |debt| debt.why.clone());
        if !turn.already_tried(&subject) {
            turn.note(Noted::WorkOrderReopened { round, why: why.clone() });
        }
        let text = format!("Not done yet: {why}.");
        turn.step(&subject, Action::ReopenWorkOrder { round, text }, NEVER_AGAIN);
        return Err(turn.failing(&subject).unwrap_or(Wait::WorkOrderPending));
    }
    name_the_others(turn)
}

/// Faults that joined the case after the work order was written: the technician stands at the machine now.
fn name_the_others(turn: &mut Turn) -> Result<(), Wait> {
    let Some(debt) = &turn.case.owed.work_order else { return Ok(()) };
    let Some(fault) = turn.case.faults.difference(&debt.names).next().cloned() else { return Ok(()) };
    let subject = format!("work-order/also/{}/{}", fault.class, fault.component);
    if turn.done(&subject).is_some() {
        if let Some(debt) = &mut turn.case.owed.work_order {
            debt.names.insert(fault.clone());
        }
        turn.note(Noted::WorkOrderAlso { fault });
        return name_the_others(turn);
    }
    turn.may_take()?;
    turn.step(&subject, Action::Comment { text: format!("Also: {fault}.") }, NEVER_AGAIN);
    Err(turn.failing(&subject).unwrap_or(Wait::WorkOrderPending))
}

/// Writes on the ticket that the work was called off, and how to say "hands off": some technicians read nothing else.
pub fn comment_called_off(turn: &mut Turn) -> Result<(), Wait> {
    const SUBJECT: &str = "work-order/called-off";
    let Phase::HandedOver { cancelled: Some(cancelled), .. } = &turn.case.phase else { return Ok(()) };
    if turn.done("work-order").is_none() || turn.done(SUBJECT).is_some() {
        return Ok(());
    }
    let text = format!(
        "Called off by {}: {}. When nobody works on the machine any more: pitlane done {} --hands-off",
        cancelled.by, cancelled.reason, turn.case.id
    );
    turn.step(SUBJECT, Action::Comment { text }, NEVER_AGAIN);
    Err(turn.failing(SUBJECT).unwrap_or(Wait::WorkOrderPending))
}

/// What the ticket system shows of this round. `None`: the round is not there yet, or the last reading is older than it,
/// and its "done" may be that of an earlier round.
///
/// # Errors
/// It cannot be seen: a technician who says "done" there is not heard.
pub fn work_order_shown(turn: &Turn) -> Result<Option<WorkOrderStatus>, Wait> {
    let (subject, round) = reopening(turn);
    let subject = if round <= 1 { "work-order" } else { &subject };
    let Some(began) = turn.done(subject).and_then(|_| turn.attempt(subject)).map(|step| step.at) else {
        return Ok(None);
    };
    match turn.view.seen.work_orders.get(&turn.case.id) {
        Some(Seen::Known { value, at }) => Ok((*at >= began).then_some(value.status)),
        Some(Seen::Unknown { why }) => {
            Err(Wait::CannotSee { source: Source::WorkOrder, why: Blind::Unknown(why.clone()) })
        }
        Some(Seen::NotAsked) | None => Ok(None),
    }
}

/// Whether the ticket was opened again in the ticket system after this moment.
pub fn taken_up_again(turn: &Turn, since: Time) -> bool {
    matches!(
        turn.view.seen.work_orders.get(&turn.case.id),
        Some(Seen::Known { value, at })
            if *at > since && matches!(value.status, WorkOrderStatus::Open | WorkOrderStatus::InProgress)
    )
}

fn reopening(turn: &Turn) -> (String, u32) {
    let round = turn.case.owed.work_order.as_ref().map_or(1, |debt| debt.round);
    (format!("work-order/reopen-{round}"), round)
}

fn reopened(turn: &Turn) -> bool {
    let (subject, round) = reopening(turn);
    round <= 1 || turn.done(&subject).is_some()
}

/// Closes it, and forgets the debt when that is known to have happened.
pub fn close_work_order(turn: &mut Turn, text: &str) -> Result<(), Wait> {
    if turn.case.owed.work_order.is_none() {
        return Ok(());
    }
    // Reopened, it has to be closed once more.
    let round = turn.case.owed.work_order.as_ref().map_or(1, |debt| debt.round);
    let subject = format!("work-order/close-{round}");
    if turn.done(&subject).is_some() {
        turn.case.owed.work_order = None;
        turn.note(Noted::WorkOrderClosed);
        return Ok(());
    }
    if turn.failed_tries(&subject) >= CLOSING_TRIES
        && age(turn.view.now, turn.case.phase.since()) >= CLOSING_MAX
    {
        let why = turn.failing(&subject).map_or_else(String::new, |wait| wait.to_string());
        let ticket = turn.case.owed.work_order.take().and_then(|debt| debt.ticket);
        turn.note(Noted::WorkOrderLeft { ticket, why });
        return Ok(());
    }
    turn.step(&subject, Action::CloseWorkOrder { text: text.to_owned() }, NEVER_AGAIN);
    Err(turn.failing(&subject).unwrap_or(Wait::WorkOrderPending))
}

fn order(turn: &Turn) -> Result<WorkOrder, Wait> {
    let policy = turn.view.policy(&turn.case)?;
    let case = &turn.case;
    let returns = returned(case, turn.view);
    let fill = |text: &str| fill(text, case, &policy.class, &returns);
    let enough: Vec<_> = returns.iter().filter(|returned| returned.enough).collect();
    let replace: Vec<String> = enough.iter().map(|returned| returned.replacement()).collect();
    let why = match &case.origin {
        Origin::Alarm { .. } => list(&case.faults),
        Origin::Person { reason, .. }
            if let Some(why) = case.work.as_ref().and_then(|work| work.result.failure.as_ref()) =>
        {
            format!("after {reason}: {why}")
        }
        Origin::Person { by, reason, .. } => format!("asked for by {by}: {reason}"),
    };
    // Never the word "safe": whether the machine may be switched off is only true at the moment it is asked.
    let body = format!(
        "{why}\n{again}\n{state}: pitlane show {case}\n\
         When you are done: pitlane done {case}\n\n\
         If pitlane is gone, this gives everything back:\n{shell}",
        again = replace.iter().map(|line| format!("{line}\n")).collect::<String>(),
        state = match &case.phase {
            Phase::Stranded { .. } if turn.view.cluster()?.online(&case.node) => format!(
                "{} has lost a storage, and other guests may run on it. Before you switch it off, ask",
                case.node
            ),
            Phase::Stranded { .. } => format!(
                "{} died with guests aboard; they are being recovered. Before you switch it off, ask",
                case.node
            ),
            Phase::HandedOver { handover: Handover::InPlace { osds, .. }, .. } => in_place(case, osds),
            _ => format!("The guests have left {}. Before you switch it off, ask", case.node),
        },
        case = case.id,
        shell = pitlane_model::give_back::shell(&case.node, &case.owed).join("\n"),
    );
    Ok(WorkOrder {
        node: case.node.clone(),
        title: match enough.first() {
            None if let (Origin::Person { reason, .. }, false) = (&case.origin, case.schedule.begun())
                && turn.down.is_some() =>
            {
                one_line(reason)
            }
            None => one_line(&fill(&policy.work_order.title)),
            // A reader of the list of tickets sees the title alone.
            Some(most) => one_line(&format!(
                "{} (replace, {} time in {})",
                fill(&policy.work_order.title),
                ordinal(most.times),
                in_days(most.within)
            )),
        },
        body,
        checklist: replace
            .into_iter()
            .chain(policy.work_order.checklist.iter().map(|line| fill(line)))
            .collect(),
    })
}

/// Ticket systems take one line of some 250 characters. The body names everything.
fn one_line(text: &str) -> String {
    let line: String = text.chars().map(|c| if c.is_control() { ' ' } else { c }).collect();
    match line.char_indices().nth(TITLE_MAX) {
        Some((end, _)) => format!("{}…", line[..end].trim_end()),
        None => line,
    }
}

/// Which disk it is, and that the machine is full of customers.
fn in_place(case: &Case, osds: &BTreeSet<OsdId>) -> String {
    let disks = case.in_place.iter().flat_map(|parts| &parts.disks);
    let osds = osds.iter().map(|osd| format!("OSD {osd}"));
    format!(
        "{node} works on with its guests aboard: do NOT switch it off.\n\
         To be served: {disks}, with {osds}. Before you take a disk out, ask",
        node = case.node,
        disks = list(disks),
        osds = list(osds),
    )
}
