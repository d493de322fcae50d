//! What a round does to its own case before that takes its turn: it holds it back, calls it off, or gives it up to an alarm.

use pitlane_model::case::{Ending, Origin, Phase};
use pitlane_model::note::Noted;
use pitlane_model::observed::software::Software;
use pitlane_model::round::WorkStage;
use pitlane_model::rules::{Mode, Response};
use pitlane_model::wait::Wait;

use super::round_turn::RoundTurn;
use super::{gate, versions};
use crate::requests::abort;
use crate::schedule::confirming_policy;
use crate::turn::Turn;

/// # Errors
/// Why the case may not begin its drain, or its next job.
pub fn steer(turn: &mut RoundTurn, cases: &mut [Turn], own: usize) -> Result<(), Wait> {
    let case = &cases[own].case;
    if !matches!(case.phase, Phase::Preparing { .. }) || !case.owed.nothing() {
        return while_it_is_out(turn, &mut cases[own]);
    }
    let sick = !case.faults.is_empty() && case.schedule.date.is_none();
    if sick || turn.round.stop.is_some() {
        withdraw(
            &mut cases[own],
            if sick { "the node has an alarm, which goes first" } else { "its round was stopped" },
        );
        return Ok(());
    }
    gate::not_halted(&turn.round)?;
    gate::no_other_case(turn, &case.node, cases)?;
    gate::fit(turn, &case.node)?;
    gate::its_time(turn, &case.node, Some(case))?;
    gate::no_restarts(turn.view)
}

/// It is brought to its end, whatever the window or a pause say.
fn while_it_is_out(turn: &mut RoundTurn, case: &mut Turn) -> Result<(), Wait> {
    let Some(work) = &mut case.case.work else { return Ok(()) };
    let (not_begun, installed) = (work.stage == WorkStage::NotBegun, work.stage == WorkStage::Installed);
    let seen = turn.view.software(&case.case.node).ok().and_then(Software::hypervisor);
    if let Some((hypervisor, entry)) = seen.zip(turn.round.node_mut(&case.case.node)) {
        (work.result.hypervisor, entry.result.hypervisor) = (hypervisor.clone(), hypervisor);
    }
    work.newer = versions::with_new_hypervisor(&turn.round);
    let has_no_technician = case.case.owed.work_order.is_none();
    let goes_on = has_no_technician
        && case.case.called_off().is_none()
        && !matches!(case.case.phase, Phase::GivingBack { .. });
    if !goes_on || !(not_begun || installed) {
        return Ok(());
    }
    let distrusted = turn.round.halt.as_ref().is_some_and(|halt| halt.holds_jobs);
    if let Some(stop) = turn.round.stop.clone().filter(|_| not_begun || distrusted) {
        // Refused only for a node that has died, whose case has called a person.
        drop(abort(case, stop));
    } else if case.case.helper_work().is_some() && !give_up_to_an_alarm(turn, case) {
        if distrusted {
            gate::not_halted(&turn.round)?;
        }
        if not_begun {
            gate::fit(turn, &case.case.node)?;
        }
    }
    Ok(())
}

/// A reboot would end many alarms and repair nothing. The node is empty, so its case becomes the alarm's and gets a technician.
fn give_up_to_an_alarm(turn: &mut RoundTurn, case: &mut Turn) -> bool {
    let view = turn.view;
    let confirmed = case
        .case
        .faults
        .iter()
        .filter_map(|key| Some((key.clone(), confirming_policy(view.fault(key).ok()??, view)?)));
    let mut drains = confirmed.filter(|(_, policy)| {
        policy.respond.action == Response::Drain && view.rules.mode_of(policy) != Mode::Observe
    });
    let Some((fault, policy)) = drains.next() else { return false };
    let node = case.case.node.clone();
    (case.case.origin, case.case.policy, case.case.work) =
        (Origin::Alarm { fault: fault.clone() }, policy.name.clone(), None);
    case.note(Noted::HandedOver { node: node.clone() });
    if let Some(entry) = turn.round.node_mut(&node) {
        entry.left_at = None;
    }
    turn.halt(format!("{fault} fails, so {node} goes to a technician"), Some(node));
    turn.round.known_faults.insert(fault);
    true
}

/// Closes a case that holds nothing. Its faults get a case of their own.
fn withdraw(case: &mut Turn, reason: &str) {
    case.case.faults.clear();
    case.case.work = None;
    case.case.phase =
        case.giving_back(Ending::Aborted { by: "pitlane".into(), reason: reason.to_owned() }, None);
}
