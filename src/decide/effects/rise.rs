//! Guests that ran before, and that a move or their node's death left stopped, are started again. One that cannot start where
//! it was moved to goes back to where it can: better on a node that is to leave than nowhere.

use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::ids::GuestId;
use pitlane_model::note::Noted;
use pitlane_model::observed::{Guest, Power};
use pitlane_model::owed::{GuestDebt, Whereabouts};
use pitlane_model::plan::How;
use pitlane_model::step::Action;
use pitlane_model::time::{age, just};
use pitlane_model::wait::Wait;

use super::down::{back, down, node_went_down, on_another_node, our_doing, shall_run, works};
use super::guest::{MOVE_SETTLES, set, settled};
use super::tries;
use crate::turn::Turn;

const START_SETTLES: Duration = Duration::from_secs(30);

/// It arrived, and does not run. A few starts, then back.
pub(super) fn where_it_went(turn: &mut Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    // Whether its owner stopped it, only its node's tasks tell; the next look asks for them.
    if turn.view.node(&guest.node).is_err() || !off(turn, id, guest, debt) || start(turn, id, guest) {
        return;
    }
    let home_lives = turn.view.cluster().is_ok_and(|cluster| cluster.online(&debt.home));
    let subject = back(id);
    let enough = turn.tries(&subject) >= turn.view.rules.limits.migration_tries_max;
    if enough || !home_lives || !matches!(turn.case.phase, Phase::Draining { .. }) {
        return;
    }
    let Wait::GuestDown { why, .. } = down(turn, id, guest) else { return };
    let (name, from, to) = (debt.name.clone(), guest.node.clone(), debt.home.clone());
    let action = Action::Migrate {
        guest: id,
        name: name.clone(),
        kind: guest.kind,
        from: from.clone(),
        to: to.clone(),
        how: How::Offline,
    };
    if turn.step(&subject, action, MOVE_SETTLES) {
        tries::never_again(turn, id, format!("it does not start on {from}: {why}"));
        turn.note(Noted::BroughtBack { guest: id, name, from: from.clone(), to, why });
        let since = turn.view.now;
        set(turn, id, Whereabouts::Returning { from, since });
    }
}

/// The node that took guests in went down while no guest moves: those known to be down there are started again.
pub fn elsewhere(turn: &mut Turn) {
    let Ok(cluster) = turn.view.cluster() else { return };
    let down: Vec<GuestId> = turn.case.owed.ill.keys().copied().collect();
    for id in down {
        if let (Some(debt), Some(guest)) = (turn.case.owed.guests.get(&id).cloned(), cluster.guests.get(&id))
            && on_another_node(turn, guest, &debt)
            && turn.may_take().is_ok()
        {
            where_it_went(turn, id, guest, &debt);
        }
    }
}

/// At home and off, because its node went down under it or because it came back from where it could not start. `true`: it is
/// being started, and nothing else is done with it.
pub(super) fn at_home(turn: &mut Turn, id: GuestId, guest: &Guest) -> bool {
    let Some(debt) = turn.case.owed.guests.get(&id).cloned() else { return false };
    let here = match &debt.at {
        Whereabouts::Aboard => true,
        // Its move broke off and left it down. While one runs, a container is down as well.
        Whereabouts::Leaving { to: Some(_), since } => {
            guest.node == debt.home
                && age(turn.view.now, *since) >= MOVE_SETTLES
                && !works(turn.view, id, &guest.node)
        }
        _ => false,
    };
    here && off(turn, id, guest, &debt) && start(turn, id, guest)
}

/// All of them, before the node is judged: a plan for a guest that is off is another one.
///
/// # Errors
/// Some are being started.
pub fn all_at_home(turn: &mut Turn) -> Result<(), Wait> {
    // What cannot be seen is the verdict's to say.
    let Ok(cluster) = turn.view.cluster() else { return Ok(()) };
    let here = cluster.guests.iter().filter(|(id, _)| turn.case.owed.guests.contains_key(id));
    let here: Vec<(GuestId, Guest)> = here.map(|(id, guest)| (*id, guest.clone())).collect();
    here.iter().for_each(|(id, guest)| stays_after_its_nodes_death(turn, *id, guest));
    let guests: Vec<GuestId> =
        here.iter().filter(|(id, guest)| at_home(turn, *id, guest)).map(|(id, _)| *id).collect();
    if !guests.is_empty() {
        return Err(Wait::FirstMoves { guests });
    }
    // Its node died while it moved: a person unlocks it, and then it is started.
    let locked = here.iter().find(|(id, guest)| guest.lock.is_some() && left_locked(turn, *id, guest));
    locked.map_or(Ok(()), |(id, guest)| Err(down(turn, *id, guest)))
}

/// Its move died with the node: it is aboard again, and the next plan counts it.
fn stays_after_its_nodes_death(turn: &mut Turn, id: GuestId, guest: &Guest) {
    let Some(debt) = turn.case.owed.guests.get(&id) else { return };
    let leaves = matches!(debt.at, Whereabouts::Leaving { to: Some(_), .. }) && guest.node == debt.home;
    if leaves && node_went_down(turn, &guest.node) && !works(turn.view, id, &guest.node) {
        set(turn, id, Whereabouts::Aboard);
    }
}

fn left_locked(turn: &Turn, id: GuestId, guest: &Guest) -> bool {
    let Some(debt) = turn.case.owed.guests.get(&id) else { return false };
    let stopped = turn.view.guest(id).is_ok_and(|detail| {
        detail
            .live
            .as_ref()
            .is_some_and(|live| live.power == Power::Stopped && live.lock.as_deref() == Some("migrate"))
    });
    stopped && !debt.ha && our_doing(turn, id, guest, debt) && shall_run(turn, id, guest, debt)
}

/// The node is not handed over while a guest of ours is off and not reported, or may still be brought back.
///
/// # Errors
/// One is.
pub fn none_down_unreported(turn: &Turn) -> Result<(), Wait> {
    let cluster = turn.view.cluster()?;
    for (id, debt) in turn.case.owed.away() {
        let reported = turn.case.owed.ill.get(&id).is_some_and(|ill| ill.told);
        if let Some(guest) = cluster.guests.get(&id)
            && (!reported || tries_left(turn, id, guest, debt))
            && (off(turn, id, guest, debt) || left_locked(turn, id, guest))
        {
            return Err(down(turn, id, guest));
        }
    }
    Ok(())
}

/// It is off by its own node's word, nothing locks it, and it is ours to start.
fn off(turn: &Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    let stopped = turn.view.guest(id).is_ok_and(|detail| {
        detail.live.as_ref().is_some_and(|live| live.power == Power::Stopped && live.lock.is_none())
    });
    stopped
        && settled(guest)
        && !debt.ha
        && our_doing(turn, id, guest, debt)
        && shall_run(turn, id, guest, debt)
}

/// `true`: its start was just requested, or will be again.
fn start(turn: &mut Turn, id: GuestId, guest: &Guest) -> bool {
    let on = guest.node.clone();
    let subject = format!("start-{id}-on-{on}");
    if turn.tries(&subject) >= turn.view.rules.limits.migration_tries_max {
        return turn.attempt(&subject).is_some_and(|last| just(turn.view.now, last.at, START_SETTLES));
    }
    if turn.step(&subject, Action::Start { guest: id, kind: guest.kind, on }, START_SETTLES) {
        turn.note(Noted::StartedAgain { guest: id, name: guest.name.clone() });
    }
    true
}

fn tries_left(turn: &Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    let left = |subject: &str| turn.tries(subject) < turn.view.rules.limits.migration_tries_max;
    let starts = left(&format!("start-{id}-on-{}", guest.node));
    let lives = turn.view.cluster().is_ok_and(|cluster| cluster.online(&debt.home));
    starts || guest.node != debt.home && lives && left(&back(id))
}
