//! Rounds: which node is next, whether it may begin, and what its case means for the others.
//!
//! A round opens one case at a time. That case is judged, drained, proved and given back like any other;
//! `phases::working` does its work.

mod fitness;
mod gate;
mod obstacles;
mod outcome;
mod own_case;
mod planning;
mod requests;
mod restarts;
mod round_turn;
mod versions;
mod wish;

pub(super) use fitness::old_osds;
pub(super) use gate::{approval, no_restarts};
pub(super) use outcome::follow;
use pitlane_model::case::{Origin, Phase};
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::note::Noted;
use pitlane_model::observed::software::Software;
use pitlane_model::round::{NodeWork, Round, RoundEnding, RoundNode, WorkResult, WorkStage};
use pitlane_model::time::Time;
use pitlane_model::wait::{Source, Wait};
pub use planning::{draft, plan_further};
pub(super) use requests::apply;
pub(super) use round_turn::RoundTurn;
pub(super) use wish::wish;

use super::requests::{MANUAL, new_case};
use super::turn::Turn;
use super::view::not_asked;

/// Before the cases take their turn: opens the next one, or holds back the one that is open.
pub(super) fn lead<'a>(turn: &mut RoundTurn<'a>, cases: &mut Vec<Turn<'a>>, next_case: &mut u64) {
    let own = cases.iter().position(|case| case.case.work.is_some());
    outcome::watch_the_cluster(turn, cases);
    let result = match own {
        Some(own) => {
            let result = own_case::steer(turn, cases, own);
            cases[own].held_back = result.clone().err();
            result
        }
        None => open_next(turn, cases, next_case),
    };
    turn.waits(result.err());
}

fn open_next<'a>(
    turn: &mut RoundTurn<'a>,
    cases: &mut Vec<Turn<'a>>,
    next_case: &mut u64,
) -> Result<(), Wait> {
    if turn.round.stop.is_some() {
        turn.end(RoundEnding::Stopped);
        return Ok(());
    }
    if turn.round.plan().is_none() {
        planning::plan(turn)?;
        if turn.round.end.is_some() {
            return Ok(());
        }
        if turn.round.yes {
            turn.approve(turn.round.by.clone());
        }
    }
    gate::not_halted(&turn.round)?;
    if turn.round.approved.is_none() {
        return turn.offer_is_approved(String::new());
    }
    loop {
        let Some(RoundNode { node, result: done, .. }) = turn.round.waiting().next().cloned() else {
            turn.end(RoundEnding::Finished);
            return Ok(());
        };
        gate::no_other_case(turn, &node, cases)?;
        let software = gate::fit(turn, &node)?;
        if !fitness::has_work(&turn.round.file, software, &done, turn.view) {
            let earlier = done.job_done || done.rebooted_at.is_some();
            turn.skip(
                &node,
                if earlier {
                    "its work was done before its case was given up"
                } else {
                    "there is nothing to install, and no reboot is due"
                }
                .to_owned(),
            );
            continue;
        }
        gate::its_time(turn, &node, None)?;
        let work = work(&turn.round, software, done, turn.view.now);
        cases.push(open(turn, &node, work, CaseId(*next_case)));
        *next_case += 1;
        return Ok(());
    }
}

fn open<'a>(turn: &mut RoundTurn<'a>, node: &NodeName, work: NodeWork, id: CaseId) -> Turn<'a> {
    let (view, round) = (turn.view, &mut turn.round);
    let (by, reason) = (round.by.clone(), format!("round {}, {}", round.name(), round.file.work_in_words()));
    let origin = Origin::Person { by: by.clone(), reason: reason.clone(), yes: false };
    let mut case =
        Turn::new(view, new_case(id, node, MANUAL.into(), origin, Phase::preparing(view.now), view));
    case.case.work = Some(Box::new(work));
    case.note(Noted::PersonOpened { node: node.clone(), by, reason });
    // The gate judges it from the next turn on, with a look that was made for it.
    case.held_back = Some(not_asked(Source::Node));
    if let Some(entry) = round.node_mut(node) {
        entry.cases.push(id);
    }
    case
}

fn work(round: &Round, software: &Software, done: WorkResult, since: Time) -> NodeWork {
    let file = &round.file;
    NodeWork {
        round: file.round.clone(),
        work: file.work,
        script: file.script.clone(),
        reboot: file.reboot(),
        soak: file.soak,
        back_within: file.back_within,
        attempt: 1,
        stage: WorkStage::NotBegun,
        old_kernel: software.kernel.clone(),
        bridges: software.bridges.clone(),
        since,
        newer: versions::with_new_hypervisor(round),
        silent_since: None,
        reported: false,
        result: WorkResult { failure: None, lines: Vec::new(), ..done },
    }
}
