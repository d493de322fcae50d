//! The concerns about one node: one for each thing that it needs of an operator, or else what its case is doing.

use pitlane_model::assessment::NextStep;
use pitlane_model::assessment::{Concern, ConcernKind, NextActor};
use pitlane_model::case::{Case, Phase};
use pitlane_model::console_page::ConsolePage;
use pitlane_model::ids::GuestId;
use pitlane_model::message::{Message, message};
use pitlane_model::node_state::{NodeCondition, NodeFailure, NodeSituation, OperatorNeed};
use pitlane_model::observed::PowerState;
use pitlane_model::owed::GuestDebt;
use pitlane_model::owed::GuestLocation::{Leaving, ShutDown};
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::{capitalize_first, format_guest_ids};
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::{GuestWait, Wait};

use super::fault_before_date::assess_fault_before_date;
use crate::rules::emptiness::is_back_empty_after_failure;
use crate::view::LastReading;

/// `case` is the one that `situation` names.
pub(super) fn assess_node(situation: &NodeSituation, case: Option<&Case>, turn: &TurnSnapshot) -> Vec<Concern> {
    let needs = situation.needs.iter().filter_map(|need| assess_need(*need, situation, case, turn));
    let mut concerns: Vec<Concern> = needs.collect();

    if let Some(failure) = situation.failure.as_ref().filter(|_| !situation.needs.contains(&OperatorNeed::Recovery)) {
        let actor = if situation.needs_operator() { NextActor::Technician } else { situation.actor };
        concerns.push(Concern { kind: ConcernKind::NodeInRepair, actor, ..assess_failure(failure, situation) });
    }

    let is_listed = turn.observed.pve.first.last_for_display().is_some_and(|cluster| cluster.quorate);
    if situation.condition == NodeCondition::NotSeen && is_listed {
        let headline = format!("The state of {} is unknown", situation.node);
        let detail =
            "Proxmox says that it is offline. pitlane did not drain it. If guests ran on it, they may be down.";
        concerns.push(Concern { actor: NextActor::Nobody, ..Concern::new(ConcernKind::NodeOffline, headline, detail) });
    }

    if let Some(concern) = case.and_then(assess_failed_repair) {
        concerns.push(concern);
    } else if situation.needs.is_empty() && situation.failure.is_none() {
        concerns.extend(case.map(|case| assess_routine(case, situation.actor)));
    }

    for concern in &mut concerns {
        concern.node = Some(situation.node.clone());
        concern.case = situation.case;
    }
    concerns
}

fn assess_need(
    need: OperatorNeed,
    situation: &NodeSituation,
    case: Option<&Case>,
    turn: &TurnSnapshot,
) -> Option<Concern> {
    let node = &situation.node;
    let sentence = || format!("{}.", capitalize_first(&need.to_string()));

    Some(match need {
        // Lost quorum and paged needs get their concerns in the parent module.
        OperatorNeed::Quorum { .. } | OperatorNeed::Paged => return None,
        OperatorNeed::Reboot => Concern::new(ConcernKind::MayRunTwice, format!("{node} must be rebooted"), sentence()),
        OperatorNeed::Recovery => assess_failure(situation.failure.as_ref()?, situation),
        OperatorNeed::Answer => assess_question(case?),
        OperatorNeed::Approval | OperatorNeed::Blocked
            if let Some(concern) = assess_return_after_failure(case?, turn) =>
        {
            concern
        }
        OperatorNeed::Blocked | OperatorNeed::GuestDown { waiting_for_ha: None }
            if let Some(concern) = assess_down_guest(need, case?) =>
        {
            concern
        }
        OperatorNeed::Approval => {
            let case = case?;
            let concern = Concern::new(ConcernKind::Approval, format!("{node} waits for an approval"), Message::new());
            let concern = Concern { since: Some(case.phase.since()), step: NextStep::Approve, ..concern };
            concern.with_link("Look at the plan", ConsolePage::Case(case.id), Some(message!("[pitlane check {node}]")))
        }
        OperatorNeed::Blocked => assess_blocked_case(case?),
        OperatorNeed::GuestDown { .. } => {
            let concern = Concern::new(ConcernKind::GuestDown, format!("A guest of {node} is down"), sentence());
            let concern = Concern { guests_down: 1, ..concern };
            match case {
                Some(case) => concern.linked_to(ConsolePage::Case(case.id)),
                None => concern,
            }
        }
        OperatorNeed::FaultBeforeDate => assess_fault_before_date(case?, turn.observed.at)?,
        OperatorNeed::Customers { .. } => {
            let id = case?.id;
            let command = message!("[pitlane customers calls {id}]");
            let detail = message!("They were promised a call about the work on {node}.");
            let concern = Concern::new(ConcernKind::CustomersObject, need.to_string(), detail);
            concern.with_link("Open the case", ConsolePage::Case(id), Some(command))
        }
    })
}

fn assess_failure(failure: &NodeFailure, situation: &NodeSituation) -> Concern {
    let node = &situation.node;
    let detail = format!("{}.", failure.describe_next_step());
    let concern = Concern::new(ConcernKind::NodeFailed, failure.headline(node), detail);
    let concern = Concern { since: Some(failure.since), guests_down: failure.guests_down, ..concern };
    match situation.case_with_next_step() {
        Some(id) => concern.with_link("Open its case", ConsolePage::Case(id), Some(message!("[pitlane show {id}]"))),
        None => concern.linked_to(ConsolePage::RestorePlan(node.clone())),
    }
}

fn assess_question(case: &Case) -> Concern {
    let Case { id, node, conversation, .. } = case;
    let (headline, detail) = match (conversation.awaited_text(), &conversation.stopped_by) {
        (None, Some(by)) => (
            format!("The work on {node} is stopped"),
            format!("{by} stopped it. The technician waits until it may go on."),
        ),
        (text, _) => {
            let quote = text.filter(|text| !text.is_empty()).map(|text| format!("“{}”", join_into_one_line(text)));
            (format!("The technician at {node} needs an answer"), quote.unwrap_or_default())
        }
    };
    let concern = Concern::new(ConcernKind::Question, headline, detail);
    concern.with_link("Open the case", ConsolePage::Case(*id), Some(message!("[pitlane conversation {id}]")))
}

/// `None` if the case needs an operator for another reason.
fn assess_down_guest(need: OperatorNeed, case: &Case) -> Option<Concern> {
    let waits_for_guest =
        matches!(case.wait, Some(Wait::Guest(GuestWait::GuestDown { .. } | GuestWait::GuestFrozen { .. })));
    if need == OperatorNeed::Blocked && !waits_for_guest {
        return None;
    }

    let reported = case.owed.find_reported_guest()?;
    let detail =
        if waits_for_guest { describe_wait(case) } else { message!("It ran before the work on {}.", case.node) };
    let concern = Concern::new(ConcernKind::GuestDown, capitalize_first(&reported.headline), detail);
    let guests_down = case.owed.unhealthy.values().filter(|guest| guest.is_reported).count();
    Some(Concern { guests_down, ..concern }.linked_to(ConsolePage::Case(case.id)))
}

fn assess_blocked_case(case: &Case) -> Concern {
    let node = &case.node;
    let is_left_open = matches!(case.phase, Phase::HandedOver { cancelled: Some(_), claim: None, .. });
    let (headline, step) = match &case.wait {
        _ if is_left_open && case.active_helper_work().is_none() => {
            (format!("Does somebody still work on {node}?"), NextStep::ConfirmHandsOff)
        }
        _ if case.needs_date() => (format!("The work on {node} needs a date"), NextStep::SetDate),
        Some(Wait::DiskStep(_)) => (format!("The disk replacement in {node} needs its next step"), NextStep::Other),
        _ => (format!("The work on {node} cannot go on"), NextStep::Other),
    };
    let detail = match step {
        NextStep::ConfirmHandsOff => message!("The changes are undone as soon as nobody works on the server."),
        _ => describe_wait(case),
    };
    let concern = Concern { step, ..Concern::new(ConcernKind::Blocked, headline, detail) };
    with_guests_off(concern, case).linked_to(ConsolePage::Case(case.id))
}

fn assess_failed_repair(case: &Case) -> Option<Concern> {
    let why = case.describe_failed_repair()?;
    let detail = message!("{:stored}. The work has to be done again.", capitalize_first(&join_into_one_line(why)));
    let concern = Concern::new(ConcernKind::NotRepaired, format!("{} is not repaired", case.node), detail);
    let concern = Concern { actor: NextActor::Technician, since: Some(case.phase.since()), ..concern };
    Some(with_guests_off(concern, case).linked_to(ConsolePage::Case(case.id)))
}

/// The case of a failed node that has come back by itself. A drain is only for a node that still needs its repair.
fn assess_return_after_failure(case: &Case, turn: &TurnSnapshot) -> Option<Concern> {
    let Case { id, node, .. } = case;
    let cluster = turn.observed.pve.first.last_for_display().filter(|cluster| cluster.is_online(node))?;
    if !case.is_only_for_failure() {
        return None;
    }

    let (step, detail, command) = if is_back_empty_after_failure(case, cluster, &turn.state.outages) {
        let detail = "If it is repaired, report that. Its health checks then begin.";
        (NextStep::ReportDone, detail, message!("[pitlane done {id}]"))
    } else {
        let detail = "If it needs no repair, end its case. For a repair, its guests have to leave it first.";
        (NextStep::EndCase, detail, message!("[pitlane cancel {id} --hands-off]"))
    };
    let concern = Concern::new(ConcernKind::Blocked, format!("{node} is back"), detail);
    let concern = Concern { step, since: Some(case.phase.since()), ..concern };
    Some(concern.with_link("End its case", ConsolePage::Case(*id), Some(command)))
}

/// A case for which no operator has to act.
fn assess_routine(case: &Case, actor: NextActor) -> Concern {
    let has_begun = !matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. });
    let concern = if has_begun || case.is_holding_node() {
        with_guests_off(Concern::new(ConcernKind::Work, case.describe_current_work(), Message::new()), case)
    } else {
        Concern::new(ConcernKind::Waiting, case.describe_waiting(), describe_wait(case))
    };
    let concern = Concern { actor, since: Some(case.phase.since()), ..concern };
    concern.with_link("Watch the case", ConsolePage::Case(case.id), Some(message!("[pitlane show {}]", case.id)))
}

fn describe_wait(case: &Case) -> Message {
    case.wait.as_ref().map(|wait| wait.message().capitalized() + ".").unwrap_or_default()
}

/// Adds the guests that are shut down until the node is back.
fn with_guests_off(mut concern: Concern, case: &Case) -> Concern {
    // pitlane's own migrations have a target. A guest that leaves without one is moved by HA, or was asked to shut down.
    let is_off = |id: &GuestId, debt: &GuestDebt| match debt.at {
        Leaving { to: None, .. } => !debt.ha || case.guest_choices.shut_down.contains(id),
        _ => debt.at == ShutDown && !case.owed.running_again.contains(id),
    };
    let ran = case.owed.guests.iter().filter(|(_, debt)| debt.power_to_restore == PowerState::Running);
    let off: Vec<GuestId> = ran.filter(|(id, debt)| is_off(id, debt)).map(|(id, _)| *id).collect();

    if !off.is_empty() {
        let separator = if concern.detail.is_empty() { "" } else { " " };
        concern.detail.push(format!("{separator}Off until {} is back: {}.", case.node, format_guest_ids(&off)));
        concern.guests_down = off.len();
    }
    concern
}
