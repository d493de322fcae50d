//! What halts a round, and when a node is done.

use std::collections::BTreeSet;

use pitlane_model::case::{Ending, Phase};
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::note::Noted;
use pitlane_model::round::{NodeStanding, NodeWork, StopOn, WorkStage};
use pitlane_model::time::age;
use pitlane_model::wait::Wait;

use super::restarts::{has_restarted, uptimes};
use super::round_turn::RoundTurn;
use crate::turn::Turn;
use crate::view::View;

/// New alarms, and finished nodes that went down.
pub fn watch_the_cluster(turn: &mut RoundTurn, cases: &[Turn]) {
    let Ok(cluster) = turn.view.cluster() else { return };
    if turn.round.approved.is_none() {
        return;
    }
    // A reboot raises alarms. The node's own proof waits for their end.
    let at_work = |key: &FaultKey| {
        cases
            .iter()
            .any(|Turn { case, .. }| case.node == key.node && case.work.is_some() && case.holds_the_node())
    };
    let alarms: BTreeSet<FaultKey> =
        turn.alarms().map(|fault| fault.key.clone()).filter(|key| !at_work(key)).collect();
    let new = alarms.difference(&turn.round.known_faults).next();
    if let Some(new) = new.filter(|_| turn.round.file.stop_on.contains(&StopOn::Alarm)) {
        turn.halt(format!("a new alarm, {new}"), None);
    }
    turn.round.known_faults.extend(alarms);
    turn.round.known_faults.retain(|key| !is_over(key, turn.view));

    let (mut down, uptimes) = (Vec::new(), uptimes(cluster));
    for entry in &mut turn.round.nodes {
        let NodeStanding::Done { at, watched: watched @ true } = &mut entry.state else { continue };
        let restarted =
            has_restarted(&entry.node, &entry.uptimes_when_done, &uptimes, age(turn.view.now, *at));
        if cases.iter().any(|other| other.case.node == entry.node && other.case.holds_the_node()) {
            *watched = false;
        } else if restarted || !cluster.online(&entry.node) {
            *watched = false;
            down.push(entry.node.clone());
        }
    }
    for node in down {
        turn.note(Noted::NodeDownAgain { round: turn.name(), node: node.clone() });
        turn.halt(format!("{node} went down"), None);
        turn.round.halt.iter_mut().for_each(|halt| halt.holds_jobs = true);
    }
}

/// If it fires again, that is a new alarm.
fn is_over(key: &FaultKey, view: &View) -> bool {
    let cleared = |fault: &Fault| {
        let quiet = fault.quiet_since().zip(view.rules.policy(&fault.policy));
        quiet.is_some_and(|(since, policy)| age(view.now, since) >= policy.confirm.clears_after.0)
    };
    view.fault(key).is_ok_and(|fault| fault.is_none_or(cleared))
}

/// The faults of a closed case count as dealt with. Without a technician that holds only for those that its reboot raised.
fn leave_faults(case: &mut Turn) {
    let unserved = !case.case.open() && case.attempt("work-order").is_none();
    let Some(work) = case.case.work.as_ref().filter(|_| unserved) else { return };
    let of_the_reboot = |fault: &Fault| {
        work.result.rebooted_at.is_some_and(|at| fault.episodes.iter().all(|one| one.received_at >= at))
    };
    case.case.faults.retain(|key| case.view.fault(key).ok().flatten().is_some_and(of_the_reboot));
}

/// After the case of the round took its turn.
pub fn follow(turn: &mut RoundTurn, case: &mut Turn) {
    leave_faults(case);
    let (Some(work), node) = (&case.case.work, &case.case.node) else { return };
    let Some(entry) = turn.round.node_mut(node) else { return };
    let skipped = entry.state != NodeStanding::Waiting;
    entry.result.clone_from(&work.result);
    if case.case.holds_the_node() {
        entry.left_at.get_or_insert(turn.view.now);
    }
    let mut troubles = case.notes.iter().filter_map(|note| trouble(&note.what, skipped));
    if let Some((_, why)) = troubles.find(|(kind, _)| turn.round.file.stop_on.contains(kind)) {
        turn.halt(why, Some(node.clone()));
    }
    if let Phase::Closed { ending, .. } = &case.case.phase {
        close(turn, case, work, ending);
    }
}

fn close(turn: &mut RoundTurn, case: &Turn, work: &NodeWork, ending: &Ending) {
    let (round, node) = (turn.name(), case.case.node.clone());
    let Some(entry) = turn.round.node_mut(&node) else { return };
    match ending {
        _ if entry.state != NodeStanding::Waiting => {}
        Ending::Returned if work.stage == WorkStage::Over => {
            entry.state = NodeStanding::Done { at: turn.view.now, watched: true };
            entry.uptimes_when_done = turn.view.cluster().map(uptimes).unwrap_or_default();
            turn.note(Noted::NodeDone { round, node, result: work.result.in_words() });
        }
        Ending::Retired { .. } => turn.skip(&node, ending.to_string()),
        _ => {
            entry.left_at = None;
            if turn.round.stop.is_none() {
                turn.halt(
                    format!("the case of {node} closed with the work unfinished ({ending})"),
                    Some(node),
                );
            }
        }
    }
}

/// `skipped`: a person has given the node up, and expects that not every guest comes home.
fn trouble(what: &Noted, skipped: bool) -> Option<(StopOn, String)> {
    let sentence = || what.to_string().trim_end_matches('.').to_owned();
    Some(match what {
        Noted::Waits {
            wait:
                wait @ (Wait::WorkFailed { .. }
                | Wait::WorkHangs { .. }
                | Wait::RebootIgnored { .. }
                | Wait::BridgesMissing { .. }
                | Wait::SecondFailure { .. }
                | Wait::NodeNotBack),
        } => (StopOn::Failure, wait.to_string()),
        Noted::Waits { wait: Wait::NodeStaysAway { node, .. } } => {
            (StopOn::Failure, format!("{node} did not come back in time"))
        }
        Noted::OtherKernel { .. }
        | Noted::ProofBroken { .. }
        | Noted::ReturnStopped { .. }
        | Noted::Died { .. } => (StopOn::Failure, sentence()),
        Noted::StaysAway { .. } if !skipped => (StopOn::Failure, sentence()),
        Noted::Ill { .. } | Noted::BroughtBack { .. } => (StopOn::StoppedGuest, sentence()),
        _ => return None,
    })
}
