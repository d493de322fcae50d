//! What people ask about a round.

use pitlane_model::case::{Cancelled, Phase};
use pitlane_model::ids::{NodeName, Person, PlanHash};
use pitlane_model::note::Noted;
use pitlane_model::round::{NodeStanding, Round, RoundAsk, RoundFile, WorkStage};
use pitlane_model::rules::Mode;
use pitlane_model::wait::Wait;
use pitlane_model::words::{because, list};

use super::planning::draft;
use super::round_turn::RoundTurn;
use crate::requests::{MANUAL, abort};
use crate::second_person::same;
use crate::turn::Turn;
use crate::view::View;

/// `current`: the round that is not over.
///
/// # Errors
/// Why it is refused, and what to do instead.
pub fn apply<'a>(
    ask: &RoundAsk,
    by: &Person,
    current: &mut Option<RoundTurn<'a>>,
    cases: &mut [Turn],
    view: &'a View<'a>,
) -> Result<(), String> {
    let cancel = |reason: &str| Cancelled { by: by.clone(), at: view.now, reason: reason.to_owned() };
    match ask {
        RoundAsk::Start { file, yes } => *current = Some(start(file, *yes, by, current.as_ref(), view)?),
        RoundAsk::Approve { round, hash } => approve(named(round, current)?, by, hash)?,
        RoundAsk::Pause { round, reason } => {
            named(round, current)?.halt(format!("paused by {by}{}", because(reason)), None)
        }
        RoundAsk::Resume { round, reason } => {
            let turn = named(round, current)?;
            turn.round.halt.take().ok_or_else(|| {
                format!("round {round} is not halted; pitlane round show tells what it waits for")
            })?;
            turn.note(Noted::RoundResumed { round: turn.name(), by: by.clone(), reason: reason.clone() });
        }
        RoundAsk::Stop { round, reason } => {
            let turn = named(round, current)?;
            turn.round.stop = Some(cancel(reason));
            turn.note(Noted::RoundStops { round: turn.name(), by: by.clone(), reason: reason.clone() });
        }
        RoundAsk::Skip { round, node, reason } => {
            skip(named(round, current)?, node, cancel(reason), case_of(node, cases))?
        }
        RoundAsk::Again { round, node } => again(named(round, current)?, node, by, case_of(node, cases))?,
    }
    Ok(())
}

fn start<'a>(
    file: &RoundFile,
    yes: bool,
    by: &Person,
    current: Option<&RoundTurn>,
    view: &'a View<'a>,
) -> Result<RoundTurn<'a>, String> {
    if let Some(name) = current.map(RoundTurn::name) {
        return Err(format!(
            "round {name} is not over; wait for it, or pitlane round stop {name} --reason WHY"
        ));
    }
    if view.rules.policy(&MANUAL.into()).is_some_and(|policy| view.rules.mode_of(policy) == Mode::Observe) {
        return Err(format!("{}; pitlane round plan shows what would be done", Wait::ObserveOnly));
    }
    let round = draft(file, by.clone(), view.state, view.seen, view.rules)?;
    let started = Noted::RoundStarted {
        round: file.round.clone(),
        by: by.clone(),
        work: file.work_in_words(),
        nodes: round.nodes.len(),
    };
    let mut turn = RoundTurn::new(view, Round { yes, ..round });
    turn.note(started);
    Ok(turn)
}

fn approve(turn: &mut RoundTurn, by: &Person, hash: &PlanHash) -> Result<(), String> {
    let (round, name) = (&turn.round, turn.name());
    let offer = round
        .offer
        .as_ref()
        .ok_or_else(|| format!("round {name} has no plan to approve; see pitlane round show"))?;
    offer.hash(&round.file).meant_by(&hash.0).map_err(|why| format!("round {name}: {why}"))?;
    if round.first_approver.as_ref().is_some_and(|first| same(first, by) || same(&round.by, by)) {
        return Err(format!(
            "round {name}: a second person has to approve, and {by} started it or approved first"
        ));
    }
    turn.approve(by.clone());
    Ok(())
}

fn skip(
    turn: &mut RoundTurn,
    node: &NodeName,
    cancel: Cancelled,
    case: Option<&mut Turn>,
) -> Result<(), String> {
    let ends_by_itself = case
        .as_ref()
        .is_some_and(|case| matches!(case.case.phase, Phase::Proving { .. } | Phase::GivingBack { .. }));
    if (standing(turn, node)? != NodeStanding::Waiting && case.is_none()) || ends_by_itself {
        return Err(format!(
            "the work on {node} is over; pitlane round resume {} lets a halted round go on",
            turn.name()
        ));
    }
    let why = format!("{} says so{}", cancel.by, because(&cancel.reason));
    if let Some(case) = case {
        abort(case, cancel)?;
    }
    turn.skip(node, why);
    lift_its_halt(turn, node);
    Ok(())
}

fn again(turn: &mut RoundTurn, node: &NodeName, by: &Person, case: Option<&mut Turn>) -> Result<(), String> {
    standing(turn, node)?;
    let is_out = case.is_some();
    if let Some(Turn { case, .. }) = case {
        let repeats = matches!(case.wait, Some(Wait::WorkFailed { .. } | Wait::RebootIgnored { .. }));
        let (id, work) = (case.id, case.work.as_mut().filter(|_| repeats));
        let work = work.ok_or_else(|| {
            format!("{node} has no failed work to repeat; pitlane show {id} tells what it waits for")
        })?;
        // A script that ended well does not run again for the sake of its reboot.
        let job_is_done =
            matches!(work.stage, WorkStage::Rebooting { .. } | WorkStage::Failed { at_reboot: true, .. });
        work.stage = if job_is_done { WorkStage::Installed } else { WorkStage::NotBegun };
        (work.attempt, work.reported, case.wait) = (work.attempt + 1, false, None);
        work.result.lines.clear();
        work.since = turn.view.now;
    }
    if let Some(entry) = turn.round.node_mut(node) {
        (entry.state, entry.left_at) = (NodeStanding::Waiting, entry.left_at.filter(|_| is_out));
        if !is_out {
            (entry.result.job_done, entry.result.rebooted_at) = (false, None);
        }
    }
    turn.note(Noted::NodeAgain { round: turn.name(), node: node.clone(), by: by.clone() });
    lift_its_halt(turn, node);
    Ok(())
}

fn lift_its_halt(turn: &mut RoundTurn, node: &NodeName) {
    turn.round.halt.take_if(|halt| halt.node.as_ref() == Some(node));
}

fn standing(turn: &RoundTurn, node: &NodeName) -> Result<NodeStanding, String> {
    let nodes = &turn.round.nodes;
    let entry = nodes.iter().find(|entry| &entry.node == node).map(|entry| entry.state.clone());
    entry.ok_or_else(|| {
        format!(
            "round {} has no node {node}; it has {}",
            turn.name(),
            list(nodes.iter().map(|entry| &entry.node))
        )
    })
}

fn named<'t, 'a>(
    name: &str,
    current: &'t mut Option<RoundTurn<'a>>,
) -> Result<&'t mut RoundTurn<'a>, String> {
    let turn = current.as_mut().ok_or("no round runs; pitlane round start FILE begins one")?;
    if turn.round.is_called(name) {
        Ok(turn)
    } else {
        Err(format!("round {name} does not run; round {} does", turn.name()))
    }
}

fn case_of<'t, 'a>(node: &NodeName, cases: &'t mut [Turn<'a>]) -> Option<&'t mut Turn<'a>> {
    cases.iter_mut().find(|turn| &turn.case.node == node && turn.case.work.is_some())
}
