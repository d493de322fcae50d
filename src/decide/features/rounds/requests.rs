//! Applies operators' requests about a round.

use pitlane_model::case::parts::AcceptedDifference;
use pitlane_model::case::rounds::WorkStage;
use pitlane_model::case::{CaseCancellation, Phase};
use pitlane_model::ids::{NodeName, Person, PlanHash};
use pitlane_model::journal::{JournalEvent, UpdateEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::rounds::{Round, RoundDate, RoundEvent, RoundHalt, RoundNodeState, RoundRequest, ScheduleOrigin};
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::rules::{AutomationMode, MANUAL_POLICY};
use pitlane_model::text::words::{format_list, format_reason_as_suffix};
use pitlane_model::wait::{ApprovalWait, RepairWait, Wait};

use super::dates::{reschedule_round, validate_round_date};
use super::own_check::try_waive_check;
use super::planning::draft_round;
use super::preparation::{begin_pass, plan_again_for_changed_nodes};
use super::revisions::record_decision;
use super::round_set::RoundSet;
use super::round_turn::RoundContext;
use crate::features::case_context::CaseContext;
use crate::features::cases::{abort_case, renew_case_approval, try_accept_difference};
use crate::view::{DecisionView, Reading};

/// Applies an operator's request to start, approve or steer a round.
///
/// # Errors
/// Why the request is refused, and what to do instead.
pub(crate) fn apply_round_request<'a>(
    kind: &RoundRequest,
    operator: &Person,
    rounds: &mut RoundSet<'a>,
    cases: &mut [CaseContext],
    view: &'a DecisionView<'a>,
) -> Result<(), Message> {
    let cancel = |reason: &str| CaseCancellation { by: operator.clone(), at: view.now, reason: reason.to_owned() };
    match kind {
        RoundRequest::Start { file, yes, hash, at } => {
            let date = at.map(|at| validate_round_date(file, at, view)).transpose()?;
            add_round(
                RoundStart { file, by: operator.clone(), yes: *yes, agreed_plan: hash.clone(), date, schedule: None },
                rounds,
                view,
            )?;
        }
        RoundRequest::Reschedule { round, at } => {
            rounds.schedules.ensure_before_next_date(round, *at, view)?;
            let context = rounds.find_by_name(round)?;
            let own_case = context.round.current_case(&view.state.cases);
            reschedule_round(context, *at, operator, own_case)?;
        }
        RoundRequest::SaveSchedule { schedule } => rounds.schedules.save_schedule(schedule, operator, view)?,
        RoundRequest::RemoveSchedule { name } => rounds.schedules.remove_schedule(name, operator, view)?,
        RoundRequest::Replan { round } => replan_round(rounds.find_by_name(round)?, operator)?,
        RoundRequest::Approve { round, hash } => approve_round(rounds.find_by_name(round)?, operator, hash)?,
        RoundRequest::Pause { round, reason } => {
            let halt =
                RoundHalt::new(format!("paused by {operator}{}", format_reason_as_suffix(reason)), None, view.now);
            rounds.find_by_name(round)?.add_halt(RoundHalt { by: Some(operator.clone()), ..halt });
        }
        RoundRequest::Resume { round, reason } => {
            let context = rounds.find_by_name(round)?;
            if !context.round.status.is_halted() {
                return Err(message!(
                    "rolling update {round} is not halted; [pitlane update show] tells what it waits for"
                ));
            }
            context.round.status.lift_all_halts();
            for case in cases.iter_mut().filter(|case| case.case.belongs_to_round() && !context.round.is_upcoming()) {
                // A node whose work is over needs no approval, and must not be emptied again.
                if matches!(case.case.phase, Phase::Preparing { .. }) || case.case.active_helper_work().is_some() {
                    renew_case_approval(case);
                }
            }
            context.record_event(UpdateEvent::RoundResumed {
                round: context.round_name(),
                by: operator.clone(),
                reason: reason.clone(),
            });
        }
        RoundRequest::Stop { round, reason } => {
            let context = rounds.find_by_name(round)?;
            context.round.status.request_stop(cancel(reason));
            context.record_event(UpdateEvent::RoundStops {
                round: context.round_name(),
                by: operator.clone(),
                reason: reason.clone(),
            });
        }
        RoundRequest::Skip { round, node, reason } => {
            let context = rounds.find_by_name(round)?;
            let case = find_round_case(&context.round, node, cases);
            skip_node(context, node, cancel(reason), case)?;
            plan_again_for_changed_nodes(&mut context.round);
        }
        RoundRequest::Again { round, node } => {
            let context = rounds.find_by_name(round)?;
            let case = find_round_case(&context.round, node, cases);
            retry_node(context, node, operator, case)?;
            plan_again_for_changed_nodes(&mut context.round);
        }
    }

    if let Some(name) = name_of_decided_round(kind) {
        record_decision(rounds.find_by_name(name)?, operator);
    }
    Ok(())
}

/// The existing round about which the request decides something.
fn name_of_decided_round(kind: &RoundRequest) -> Option<&str> {
    match kind {
        RoundRequest::Reschedule { round, .. }
        | RoundRequest::Approve { round, .. }
        | RoundRequest::Pause { round, .. }
        | RoundRequest::Resume { round, .. }
        | RoundRequest::Stop { round, .. }
        | RoundRequest::Skip { round, .. }
        | RoundRequest::Again { round, .. } => Some(round),
        RoundRequest::Start { .. }
        | RoundRequest::Replan { .. }
        | RoundRequest::SaveSchedule { .. }
        | RoundRequest::RemoveSchedule { .. } => None,
    }
}

/// Starts the round for one date of a schedule.
///
/// # Errors
/// Why the round cannot be started in this turn.
pub(crate) fn start_dated_round<'a>(
    file: &RoundFile,
    date: RoundDate,
    schedule: ScheduleOrigin,
    rounds: &mut RoundSet<'a>,
    view: &'a DecisionView<'a>,
) -> Result<(), Message> {
    let by = schedule.acting_person();
    add_round(
        RoundStart { file, by, yes: false, agreed_plan: None, date: Some(date), schedule: Some(schedule) },
        rounds,
        view,
    )
}

struct RoundStart<'f> {
    file: &'f RoundFile,
    by: Person,
    yes: bool,
    agreed_plan: Option<PlanHash>,
    date: Option<RoundDate>,
    schedule: Option<ScheduleOrigin>,
}

fn add_round<'a>(start: RoundStart, rounds: &mut RoundSet<'a>, view: &'a DecisionView<'a>) -> Result<(), Message> {
    let RoundStart { file, by, yes, agreed_plan, date, schedule } = start;
    // Only one round runs at a time, but one with a date may wait beside it. Names must be unique in either case.
    let running = rounds.running.as_ref().filter(|_| date.is_none()).map(RoundContext::round_name);
    if let Some(name) = running.or_else(|| {
        rounds.find_by_name(&file.round).if_known("no round has that name").map(|context| context.round_name())
    }) {
        return Err(message!("rolling update {name} is not over; wait for it, or [pitlane cancel {name}]"));
    }

    if view
        .rules
        .find_policy(&MANUAL_POLICY.into())
        .is_some_and(|policy| view.rules.effective_mode(policy) == AutomationMode::Observe)
    {
        let wait = Wait::Approval(ApprovalWait::ObserveOnly);
        return Err(message!("{wait}; {}", wait.remedy()));
    }

    let round = draft_round(file, by.clone(), view.state, view.seen, view.rules)?;
    let started = JournalEvent::Update(UpdateEvent::RoundStarted {
        round: file.round.clone(),
        by,
        work: file.describe_work(),
        nodes: round.nodes.len(),
        begins: date.map(|date| date.begins),
    });

    // A date or a refresh is no part of a preview, so such a plan needs its own approval.
    let mut round = Round { is_approved_in_advance: yes, date, schedule, ..round };
    round.agreed_plan = agreed_plan.filter(|_| !round.is_planned_in_passes());

    let mut context = RoundContext::new(view, round);
    context.record_event(started);
    match date {
        Some(_) => rounds.upcoming.push(context),
        None => rounds.running = Some(context),
    }
    Ok(())
}

fn replan_round(context: &mut RoundContext, operator: &Person) -> Result<(), Message> {
    if !context.round.is_upcoming() {
        let name = context.round_name();
        return Err(message!(
            "rolling update {name} does not wait for a date; for a new plan, stop it and start it again"
        ));
    }
    context.round.preparation.refusals.clear();
    begin_pass(context);
    context.note_event(RoundEvent::ReplanRequested { by: operator.clone() });
    Ok(())
}

fn approve_round(context: &mut RoundContext, operator: &Person, hash: &PlanHash) -> Result<(), Message> {
    let round = &context.round;
    let name = context.round_name();
    let offer = round
        .plan
        .pending_offer()
        .ok_or_else(|| message!("rolling update {name} has no plan to approve; see [pitlane update show]"))?;
    offer
        .plan
        .approval_hash(&round.file)
        .verify_starts_with(&hash.0)
        .map_err(|why| message!("rolling update {name}: {why}"))?;
    context.record_approval(operator).map_err(|why| message!("rolling update {name}: {why}"))
}

fn skip_node(
    context: &mut RoundContext,
    node: &NodeName,
    cancellation: CaseCancellation,
    case: Option<&mut CaseContext>,
) -> Result<(), Message> {
    // Skipping a node whose work is over, and whose check is awaited, waives only that check.
    if try_waive_check(context, node, &cancellation.by, &cancellation.reason) {
        context.round.status.lift_halt_of_node(node);
        return Ok(());
    }

    let differences = match case.as_ref().map(|case| (&case.case.phase, &case.case.wait)) {
        Some((Phase::Proving { .. }, Some(Wait::Repair(RepairWait::NodeDiffers { differences, .. })))) => {
            differences.clone()
        }
        _ => Vec::new(),
    };
    let ends_by_itself = differences.is_empty()
        && case
            .as_ref()
            .is_some_and(|case| matches!(case.case.phase, Phase::Proving { .. } | Phase::GivingBack { .. }));
    if (node_state(context, node)? != RoundNodeState::Waiting && case.is_none()) || ends_by_itself {
        return Err(message!(
            "the work on {node} is over; [pitlane resume {}] resumes a halted rolling update",
            context.round_name()
        ));
    }

    let why = format!("{} says so{}", cancellation.by, format_reason_as_suffix(&cancellation.reason));
    if let Some(case) = case {
        let CaseCancellation { by, at, reason } = cancellation.clone();
        if differences.is_empty() || case.case.pending_cancellation().is_none() {
            abort_case(case, cancellation)?;
        }
        // The node goes back into service as it is, with the differences that the operator was paged about.
        let accepted = AcceptedDifference { by, at, reason };
        for difference in &differences {
            try_accept_difference(case, &difference.name, &accepted);
        }
    }

    context.mark_node_skipped(node, why);
    context.round.status.lift_halt_of_node(node);
    Ok(())
}

fn retry_node(
    context: &mut RoundContext,
    node: &NodeName,
    operator: &Person,
    case: Option<&mut CaseContext>,
) -> Result<(), Message> {
    node_state(context, node)?;
    let is_out = case.is_some();
    if let Some(CaseContext { case, .. }) = case {
        if matches!(case.wait, Some(Wait::Approval(ApprovalWait::Paused { .. }))) {
            return Err(message!("pitlane is paused; try {node} again after [pitlane resume]"));
        }
        let repeats = case.has_work_to_repeat();
        let id = case.id;
        let work = case.work.as_mut().filter(|_| repeats);
        let work = work.ok_or_else(|| {
            message!("{node} has no failed work to repeat; [pitlane show {id}] tells what it waits for")
        })?;

        // A script that succeeded is not run again just because its reboot failed.
        let job_is_done = matches!(work.stage, WorkStage::Rebooting { .. } | WorkStage::Failed { at_reboot: true, .. });
        work.stage = if job_is_done { WorkStage::Installed } else { WorkStage::NotBegun };
        work.attempt += 1;
        work.reported = false;
        case.wait = None;
        case.has_old_approval = false;
        work.result.lines.clear();
        work.since = context.view.now;
    }

    if let Some(entry) = context.round.node_mut(node) {
        entry.state = RoundNodeState::Waiting;
        entry.retries += 1;
        entry.work_began_at = entry.work_began_at.filter(|_| is_out);
        if !is_out {
            entry.result.job_done = false;
            entry.result.rebooted_at = None;
        }
    }

    context.record_event(UpdateEvent::NodeRetried {
        round: context.round_name(),
        node: node.clone(),
        by: operator.clone(),
    });
    context.round.status.lift_halt_of_node(node);
    Ok(())
}

fn node_state(context: &RoundContext, node: &NodeName) -> Result<RoundNodeState, Message> {
    let nodes = &context.round.nodes;
    let entry = nodes.iter().find(|entry| &entry.node == node).map(|entry| entry.state.clone());
    entry.ok_or_else(|| {
        message!(
            "rolling update {} has no node {node}; it has {}",
            context.round_name(),
            format_list(nodes.iter().map(|entry| &entry.node))
        )
    })
}

fn find_round_case<'t, 'a>(
    round: &Round,
    node: &NodeName,
    cases: &'t mut [CaseContext<'a>],
) -> Option<&'t mut CaseContext<'a>> {
    cases
        .iter_mut()
        .find(|context| &context.case.node == node && context.case.belongs_to_round() && !round.is_upcoming())
}
