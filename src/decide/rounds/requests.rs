//! Applies operators' requests about a round.

use pitlane_model::case::{CaseCancellation, Phase};
use pitlane_model::ids::{NodeName, Person, PlanHash};
use pitlane_model::journal::JournalEvent;
use pitlane_model::rounds::{Round, RoundFile, RoundNodeState, RoundRequest, WorkStage};
use pitlane_model::rules::AutomationMode;
use pitlane_model::text::words::{format_list, format_reason_as_suffix};
use pitlane_model::wait::Wait;

use super::planning::draft_round;
use super::round_turn::RoundContext;
use crate::requests::{MANUAL_POLICY, abort_case};
use crate::second_person::ensure_other_person;
use crate::turn::CaseContext;
use crate::view::DecisionView;

/// Applies an operator's request to start, approve or steer a round.
///
/// # Errors
/// Why the request is refused, and what to do instead.
pub(crate) fn apply_round_request<'a>(
    kind: &RoundRequest,
    operator: &Person,
    current_round: &mut Option<RoundContext<'a>>,
    cases: &mut [CaseContext],
    view: &'a DecisionView<'a>,
) -> Result<(), String> {
    let cancel = |reason: &str| CaseCancellation { by: operator.clone(), at: view.now, reason: reason.to_owned() };
    match kind {
        RoundRequest::Start { file, yes } => {
            *current_round = Some(start_round(file, *yes, operator, current_round.as_ref(), view)?)
        }
        RoundRequest::Approve { round, hash } => {
            approve_round(find_running_round(round, current_round)?, operator, hash)?
        }
        RoundRequest::Pause { round, reason } => find_running_round(round, current_round)?
            .halt_round(format!("paused by {operator}{}", format_reason_as_suffix(reason)), None),
        RoundRequest::Resume { round, reason } => {
            let turn = find_running_round(round, current_round)?;
            if !turn.round.status.is_halted() {
                return Err(format!(
                    "rolling update {round} is not halted; pitlane round show tells what it waits for"
                ));
            }
            turn.round.status.lift_halt();
            turn.record_event(JournalEvent::RoundResumed {
                round: turn.round_name(),
                by: operator.clone(),
                reason: reason.clone(),
            });
        }
        RoundRequest::Stop { round, reason } => {
            let turn = find_running_round(round, current_round)?;
            turn.round.status.request_stop(cancel(reason));
            turn.record_event(JournalEvent::RoundStops {
                round: turn.round_name(),
                by: operator.clone(),
                reason: reason.clone(),
            });
        }
        RoundRequest::Skip { round, node, reason } => {
            skip_node(find_running_round(round, current_round)?, node, cancel(reason), find_round_case(node, cases))?
        }
        RoundRequest::Again { round, node } => {
            retry_node(find_running_round(round, current_round)?, node, operator, find_round_case(node, cases))?
        }
    }
    Ok(())
}

fn start_round<'a>(
    file: &RoundFile,
    is_preapproved: bool,
    operator: &Person,
    current_round: Option<&RoundContext>,
    view: &'a DecisionView<'a>,
) -> Result<RoundContext<'a>, String> {
    if let Some(name) = current_round.map(RoundContext::round_name) {
        return Err(format!(
            "rolling update {name} is not over; wait for it, or pitlane round stop {name} --reason WHY"
        ));
    }
    if view
        .rules
        .find_policy(&MANUAL_POLICY.into())
        .is_some_and(|policy| view.rules.effective_mode(policy) == AutomationMode::Observe)
    {
        return Err(format!("{}; pitlane round plan shows what would be done", Wait::ObserveOnly));
    }
    let round = draft_round(file, operator.clone(), view.state, view.seen, view.rules)?;
    let started = JournalEvent::RoundStarted {
        round: file.round.clone(),
        by: operator.clone(),
        work: file.describe_work(),
        nodes: round.nodes.len(),
    };
    let mut turn = RoundContext::new(view, Round { yes: is_preapproved, ..round });
    turn.record_event(started);
    Ok(turn)
}

fn approve_round(turn: &mut RoundContext, operator: &Person, hash: &PlanHash) -> Result<(), String> {
    let (round, name) = (&turn.round, turn.round_name());
    let offer = round
        .plan
        .pending_offer()
        .ok_or_else(|| format!("rolling update {name} has no plan to approve; see pitlane round show"))?;
    offer
        .plan
        .approval_hash(&round.file)
        .verify_starts_with(&hash.0)
        .map_err(|why| format!("rolling update {name}: {why}"))?;
    if let Some(first) = &offer.first_approver {
        ensure_other_person(&turn.view.rules.people, operator, [first, &round.by], "started it or approved first")
            .map_err(|why| format!("rolling update {name}: {why}"))?;
    }
    turn.record_approval(operator.clone());
    Ok(())
}

fn skip_node(
    turn: &mut RoundContext,
    node: &NodeName,
    cancellation: CaseCancellation,
    case: Option<&mut CaseContext>,
) -> Result<(), String> {
    let ends_by_itself =
        case.as_ref().is_some_and(|case| matches!(case.case.phase, Phase::Proving { .. } | Phase::GivingBack { .. }));
    if (node_state(turn, node)? != RoundNodeState::Waiting && case.is_none()) || ends_by_itself {
        return Err(format!(
            "the work on {node} is over; pitlane round resume {} resumes a halted rolling update",
            turn.round_name()
        ));
    }
    let why = format!("{} says so{}", cancellation.by, format_reason_as_suffix(&cancellation.reason));
    if let Some(case) = case {
        abort_case(case, cancellation)?;
    }
    turn.mark_node_skipped(node, why);
    clear_halt_for_node(turn, node);
    Ok(())
}

fn retry_node(
    turn: &mut RoundContext,
    node: &NodeName,
    operator: &Person,
    case: Option<&mut CaseContext>,
) -> Result<(), String> {
    node_state(turn, node)?;
    let is_out = case.is_some();
    if let Some(CaseContext { case, .. }) = case {
        let repeats = matches!(case.wait, Some(Wait::WorkFailed { .. } | Wait::RebootIgnored { .. }));
        let (id, work) = (case.id, case.work.as_mut().filter(|_| repeats));
        let work = work
            .ok_or_else(|| format!("{node} has no failed work to repeat; pitlane show {id} tells what it waits for"))?;
        // A script that succeeded is not run again just because its reboot failed.
        let job_is_done = matches!(work.stage, WorkStage::Rebooting { .. } | WorkStage::Failed { at_reboot: true, .. });
        work.stage = if job_is_done { WorkStage::Installed } else { WorkStage::NotBegun };
        (work.attempt, work.reported, case.wait) = (work.attempt + 1, false, None);
        work.result.lines.clear();
        work.since = turn.view.now;
    }
    if let Some(entry) = turn.round.node_mut(node) {
        (entry.state, entry.left_at) = (RoundNodeState::Waiting, entry.left_at.filter(|_| is_out));
        if !is_out {
            (entry.result.job_done, entry.result.rebooted_at) = (false, None);
        }
    }
    turn.record_event(JournalEvent::NodeRetried { round: turn.round_name(), node: node.clone(), by: operator.clone() });
    clear_halt_for_node(turn, node);
    Ok(())
}

fn clear_halt_for_node(turn: &mut RoundContext, node: &NodeName) {
    if turn.round.status.current_halt().is_some_and(|halt| halt.node.as_ref() == Some(node)) {
        turn.round.status.lift_halt();
    }
}

fn node_state(turn: &RoundContext, node: &NodeName) -> Result<RoundNodeState, String> {
    let nodes = &turn.round.nodes;
    let entry = nodes.iter().find(|entry| &entry.node == node).map(|entry| entry.state.clone());
    entry.ok_or_else(|| {
        format!(
            "rolling update {} has no node {node}; it has {}",
            turn.round_name(),
            format_list(nodes.iter().map(|entry| &entry.node))
        )
    })
}

fn find_running_round<'t, 'a>(
    name: &str,
    current_round: &'t mut Option<RoundContext<'a>>,
) -> Result<&'t mut RoundContext<'a>, String> {
    let turn = current_round.as_mut().ok_or("no rolling update is running; pitlane round start FILE begins one")?;
    if turn.round.has_name_or_key(name) {
        Ok(turn)
    } else {
        Err(format!("rolling update {name} is not running; {} is", turn.round_name()))
    }
}

fn find_round_case<'t, 'a>(node: &NodeName, cases: &'t mut [CaseContext<'a>]) -> Option<&'t mut CaseContext<'a>> {
    cases.iter_mut().find(|context| &context.case.node == node && context.case.belongs_to_round())
}
