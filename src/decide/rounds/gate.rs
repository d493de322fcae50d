//! May the next node of a round begin? Asked before its case is opened, until its guests leave, and once more before its work.

use pitlane_model::case::{Approval, Case};
use pitlane_model::ids::NodeName;
use pitlane_model::note::Noted;
use pitlane_model::observed::software::Software;
use pitlane_model::plan::Plan;
use pitlane_model::round::{Downtime, Round, StopOn};
use pitlane_model::rules::Mode;
use pitlane_model::wait::{Source, Wait};

use super::round_turn::RoundTurn;
use super::{fitness, versions};
use crate::preflight::outside;
use crate::requests::MANUAL;
use crate::schedule::time_left;
use crate::time_box::clock_agrees;
use crate::turn::Turn;
use crate::view::View;

pub fn not_halted(round: &Round) -> Result<(), Wait> {
    let halted = round
        .halt
        .as_ref()
        .map(|halt| Wait::RoundHalted { round: round.name().to_owned(), why: halt.why.clone() });
    halted.map_or(Ok(()), Err)
}

/// A sick node goes first. So does planned work whose date comes before this node would be back.
pub fn no_other_case(turn: &RoundTurn, node: &NodeName, cases: &[Turn]) -> Result<(), Wait> {
    let needs = needs(&turn.round, node);
    let comes_soon = |other: &Case| {
        time_left(other, turn.view.now) <= needs && !matches!(other.wait, Some(Wait::DateMissed { .. }))
    };
    let others = cases.iter().map(|other| &other.case).filter(|other| other.work.is_none());
    // One that comes soon is named first: skipping the node would not help against it.
    let first = others
        .filter(|other| &other.node == node || comes_soon(other))
        .min_by_key(|other| !comes_soon(other));
    let Some(first) = first else { return Ok(()) };
    let (case, node) = (first.id, first.node.clone());
    Err(match first.schedule.awaited().filter(|_| time_left(first, turn.view.now) > needs) {
        Some(date) => Wait::PlannedWorkFirst { round: turn.name(), case, node, begins: date.begins },
        None => Wait::OtherCaseFirst { case, node },
    })
}

/// `case`: the node's, if it is open. A date or an emergency that a person gave it replaces the round's window.
pub fn its_time(turn: &RoundTurn, node: &NodeName, case: Option<&Case>) -> Result<(), Wait> {
    let (round, view) = (&turn.round, turn.view);
    let policy =
        view.rules.policy(&MANUAL.into()).ok_or_else(|| Wait::PolicyGone { policy: MANUAL.into() })?;
    if view.rules.mode_of(policy) == Mode::Observe {
        return Err(Wait::ObserveOnly);
    }
    if let Some(until) = round.first_soak_ends().filter(|until| *until > view.now) {
        return Err(Wait::FirstSoak { until });
    }
    let calendar = view.rules.rounds.calendar(&round.file).map_err(|why| unfit(round, node, why))?;
    let Some(calendar) =
        calendar.filter(|_| case.is_none_or(|case| case.schedule.date.is_none() && !case.schedule.emergency))
    else {
        return Ok(());
    };
    match outside(calendar, needs(round, node), view.now) {
        Some((_, closed)) => Err(closed),
        // The members' clocks are read with the case.
        None if case.is_some() && !clock_agrees(view) => Err(Wait::ClockUnsure),
        None => Ok(()),
    }
}

fn needs(round: &Round, node: &NodeName) -> std::time::Duration {
    round.nodes.iter().find(|entry| &entry.node == node).map(|entry| round.needs(entry)).unwrap_or_default()
}

/// Proxmox's guided restart of Ceph knows nothing of us, and Ceph looks well between two of its daemons.
///
/// # Errors
/// One runs, or that is unknown.
pub fn no_restarts(view: &View) -> Result<(), Wait> {
    let tasks = view.fresh(Source::Cluster, &view.seen.running_tasks)?;
    let restart = tasks.iter().find(|task| task.kind == "srvrestart");
    restart.map_or(Ok(()), |task| Err(Wait::ServicesRestart { node: task.node.clone() }))
}

/// The node can do what was approved. Other packages become an offer to a person.
pub fn fit<'a>(turn: &mut RoundTurn<'a>, node: &NodeName) -> Result<&'a Software, Wait> {
    let view = turn.view;
    let software = view.software(node).map_err(|unseen| match view.cluster() {
        Ok(cluster) if !cluster.online(node) => unfit(&turn.round, node, "it is offline".to_owned()),
        _ => unseen,
    })?;
    let Some(approved) = turn.round.approved.as_ref().map(|approved| &approved.plan) else {
        return Ok(software);
    };
    let mut refusals = fitness::refusals(&turn.round.file, software);
    refusals.extend(fitness::other_script(&turn.round.file, approved, software));
    refusals.extend(versions::third(&turn.round, approved, node, software, view)?);
    let other = fitness::other_packages(&turn.round.file, approved, software).filter(|_| refusals.is_empty());
    let (offer, news) = other.unzip();
    if offer != turn.round.offer {
        (turn.round.offer, turn.round.first_approver) = (offer, None);
    }
    if !refusals.is_empty() {
        return Err(unfit(&turn.round, node, refusals.join(". Also: ")));
    }
    let Some(news) = news.map(|news| format!("{node} would end with {news}")) else { return Ok(software) };
    if !turn.round.file.stop_on.contains(&StopOn::OtherPackages)
        && let (Some(approved), Some(offer)) = (&mut turn.round.approved, turn.round.offer.take())
    {
        approved.plan = offer;
        turn.note(Noted::RoundTakesPackages { round: turn.name(), news: news.clone() });
    }
    turn.offer_is_approved(news).map(|()| software)
}

fn unfit(round: &Round, node: &NodeName, why: String) -> Wait {
    Wait::NodeUnfit { round: round.name().to_owned(), node: node.clone(), why }
}

/// The round's approval counts for the plan of one of its nodes, unless that has a new kind of downtime.
pub fn approval(case: &Case, plan: &Plan, view: &View) -> Option<Approval> {
    let approved = view.state.round.as_ref().filter(|_| case.work.is_some())?.approved.as_ref()?;
    let covered = approved.plan.downtime.covers(&Downtime::of(plan, view.cluster().ok()));
    covered.then(|| Approval { hash: plan.hash(), ..approved.approval.clone() })
}
