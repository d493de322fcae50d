//! Guests go home: HA's by themselves first, the rest by us. A guest that cannot go home is reported, and stops no other.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::note::Noted;
use pitlane_model::observed::{Guest, Power};
use pitlane_model::owed::{GuestDebt, Whereabouts};
use pitlane_model::step::Action;
use pitlane_model::time::{age, just};
use pitlane_model::wait::Wait;

use super::cycle;
use super::guest::{
    HOME_LOST, MOVE_SETTLES, cancel_if_overdue, known_to_be_there, left_there, locked, moving, set, stays,
};
use super::home_storages::wait_for_storages;
use super::ill::{awake, needs_no_start};
use super::stopped;
use super::tries::{self, MoveResult};
use super::way_home::{KEPT_OUT, WayHome, in_the_way, send_home};
use super::{alike, first_home, home_by_ha, missing};
use crate::faults::whole_seconds;
use crate::live::need_at_home;
use crate::turn::Turn;
use crate::way;

/// Proxmox gives a guest three minutes to shut down.
const SHUTDOWN_MAX: Duration = Duration::from_secs(200);
const START_SETTLES: Duration = Duration::from_secs(30);

/// Brings every owed guest home, ours in the order that the planner found. `Ok`: all are, or it is journaled why not.
pub fn home(turn: &mut Turn) -> Result<(), Wait> {
    let mut owed: Vec<(GuestId, GuestDebt)> =
        turn.case.owed.away().map(|(id, debt)| (id, debt.clone())).collect();
    if owed.is_empty() {
        return Ok(());
    }
    let cluster = turn.view.cluster()?;
    turn.view.sees_guests()?;
    track_offline_nodes(turn, &owed);
    let mut blind: Option<Wait> = None;
    // First who is back: a slot that has become free is used in the same turn.
    for (id, debt) in &owed {
        let here = cluster.guests.get(id).filter(|guest| guest.node == debt.home && !lost(turn, &guest.node));
        if let Some(guest) = here {
            blind = blind.or(at_home(turn, *id, guest, debt).err());
        }
    }
    let mut way = WayHome::of(turn)?;
    // Without the guests that stay by the new plan: each is journaled once.
    owed = turn.case.owed.away().map(|(id, debt)| (id, debt.clone())).collect();
    owed.sort_by_key(|(id, _)| (way.place(*id), *id));
    for (id, debt) in owed {
        let Some(guest) = cluster.guests.get(&id) else {
            blind = blind.or(missing::look(turn, id).err());
            continue;
        };
        missing::listed(turn, id);
        alike::remember(turn, id);
        let gone = [&debt.home, &guest.node].into_iter().find(|node| lost(turn, node));
        let done = if let Some(gone) = gone.filter(|_| !debt.ha) {
            let why = format!("{gone} is no member that answers");
            stays(turn, id, &debt, &guest.node, &why);
            Ok(())
        } else if guest.node == debt.home {
            Ok(())
        } else if let Some(case) = first_home::brought_by_another(turn, id, &debt) {
            left_there(turn, id, &debt, &guest.node, &format!("case {case} brings it home"));
            Ok(())
        } else if !known_to_be_there(&debt, &guest.node) {
            // Its new node is read in full from the next look on.
            set(turn, id, Whereabouts::Away { node: guest.node.clone() });
            Ok(())
        } else if debt.ha && guest.ha {
            home_by_ha::home(turn, id, guest, &debt)
        } else {
            stopped::by_its_owner(turn, id, guest, &debt)
                .and_then(|()| our_home(turn, id, guest, &debt, &mut way))
        };
        if done.is_err() {
            way.not_ready.insert(id);
        }
        // One that cannot be seen holds up no other.
        blind = blind.or(done.err());
    }
    if let Some((id, other)) = cycle::find(&way.blocked)
        && let (Some(debt), Some(guest)) = (turn.case.owed.guests.get(&id).cloned(), cluster.guests.get(&id))
    {
        let why = format!(
            "{} has room for it only when guest {other} has left, which waits in turn for another to make room; move one of \
             them to a third node",
            debt.home
        );
        stays(turn, id, &debt, &guest.node, &why);
    }
    let away: Vec<GuestId> = turn.case.owed.away().map(|(id, _)| id).collect();
    match blind {
        Some(wait) => Err(wait),
        None if away.is_empty() => Ok(()),
        None => Err(Wait::GuestsNotHome { guests: away }),
    }
}

/// Another node than the case's died or left the cluster for good, as far as one can wait for that. What cannot be seen is
/// not lost.
fn lost(turn: &Turn, node: &NodeName) -> bool {
    turn.case.owed.silent.get(node).is_some_and(|since| {
        // From before the return it says nothing.
        age(turn.view.now, (*since).max(turn.case.phase.since())) >= HOME_LOST
    })
}

/// Remembers since when other nodes with guests of this case are offline. Nodes of other cases do not count: those cases look
/// after them.
fn track_offline_nodes(turn: &mut Turn, owed: &[(GuestId, GuestDebt)]) {
    let Ok(cluster) = turn.view.cluster() else { return };
    let held_by_others = turn.view.held_by_others(&turn.case.node);
    let on = |(id, _): &(GuestId, GuestDebt)| cluster.guests.get(id).map(|guest| guest.node.clone());
    let nodes = owed.iter().filter_map(on).chain(owed.iter().map(|(_, debt)| debt.home.clone()));
    let silent: BTreeSet<NodeName> = nodes
        .filter(|node| *node != turn.case.node && !cluster.online(node) && !held_by_others.contains(node))
        .collect();
    let now = turn.view.now;
    let before = &mut turn.case.owed.silent;
    before.retain(|node, _| silent.contains(node));
    for node in silent {
        before.entry(node).or_insert(now);
    }
}

/// Journals that a guest is home, if it needs no step for that: it is neither to be woken nor to be started.
pub(super) fn observe(turn: &mut Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    if turn.case.owed.maintenance.is_none() && needs_no_start(turn, id, guest, debt) {
        // What cannot be seen now is looked at again in the next turn.
        let _ = at_home(turn, id, guest, debt);
    }
}

/// On its node again: also as it was?
fn at_home(turn: &mut Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Result<(), Wait> {
    // Brought here by another case, while HA remembers this case's node.
    if debt.ha && guest.ha && home_by_ha::fetches(turn, id, &guest.node)? {
        let within = turn.view.rules.limits.ha_return_within.0;
        let Whereabouts::Returning { since, .. } = &debt.at else {
            set(turn, id, Whereabouts::Returning { from: guest.node.clone(), since: turn.view.now });
            return Ok(());
        };
        if age(turn.view.now, *since) < within {
            return Ok(());
        }
    }
    let coming = match &debt.at {
        Whereabouts::Returning { from, .. } if *from != guest.node => {
            moving(id, from, turn.case.phase.since(), turn.view)?.running.is_some()
        }
        _ => false,
    };
    if coming || may_still_leave(turn, id, &debt.home)? {
        // One that does not end holds up everything that goes back.
        let moves_away = moving(id, &debt.home, turn.case.phase.since(), turn.view)?;
        if let Some(task) = moves_away.running.filter(|_| !debt.ha) {
            cancel_if_overdue(turn, id, guest, task);
        }
        return Ok(());
    }
    awake(turn, id, guest)?;
    // Nothing moves it and it is locked all the same: a person has to look.
    if let Some(lock) = &guest.lock {
        return Err(locked(id, guest, lock));
    }
    let detail = turn.view.guest(id)?;
    let power = detail.live.as_ref().map_or(guest.power, |live| live.power);
    if power == Power::Running && shutting_down(turn, id) {
        return Ok(());
    }
    if debt.was == Power::Running && power != Power::Running {
        match (debt.ha && guest.ha, home_by_ha::says_no(turn, id, guest)?) {
            // It is where it belongs, and its owner wants it down.
            (true, Some(why)) => {
                turn.note(Noted::StaysDown { guest: id, name: debt.name.clone(), why });
                set(turn, id, Whereabouts::Home);
            }
            // HA starts its own.
            (true, None) => {}
            (false, _) => start(turn, id, guest, debt),
        }
        return Ok(());
    }
    let news = match debt.at {
        Whereabouts::Returning { since, .. } => Some(Some(whole_seconds(age(turn.view.now, since)))),
        // It never left.
        Whereabouts::Aboard => None,
        _ => Some(None),
    };
    if let Some(took) = news {
        turn.note(Noted::Home { guest: id, name: debt.name.clone(), took });
    }
    set(turn, id, Whereabouts::Home);
    Ok(())
}

/// An abort overtook a shutdown that was asked for: the guest may still go down, and then it has to be started again.
fn shutting_down(turn: &Turn, id: GuestId) -> bool {
    let last = turn.attempt(&format!("shutdown-{id}"));
    last.is_some_and(|attempt| just(turn.view.now, attempt.at, SHUTDOWN_MAX))
}

/// A move away that an abort overtook: its task runs, HA has it in hand, or it was asked for a moment ago.
fn may_still_leave(turn: &Turn, id: GuestId, home: &NodeName) -> Result<bool, Wait> {
    let last = turn.attempt(&format!("away-{id}"));
    let just_tried = last.is_some_and(|attempt| just(turn.view.now, attempt.at, MOVE_SETTLES));
    let runs = moving(id, home, turn.case.phase.since(), turn.view)?.running.is_some();
    let service = turn.view.ha()?.services.get(&id);
    let ha_moves = service.is_some_and(|s| {
        s.target.is_some() || s.command || matches!(s.state.as_str(), "migrate" | "relocate")
    });
    Ok(just_tried || runs || ha_moves)
}

/// A guest that is ours to move.
fn our_home(
    turn: &mut Turn,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
    way: &mut WayHome,
) -> Result<(), Wait> {
    let node = debt.home.clone();
    let begun = match debt.at {
        Whereabouts::Returning { since, .. } => Some(since),
        _ => None,
    };
    let since = begun.unwrap_or(turn.case.phase.since());
    // Migrations are listed by the node they run on: the guest's, which is read because it is owed.
    let moving = moving(id, &guest.node, turn.case.phase.since(), turn.view)?;
    if let Some(task) = moving.running {
        cancel_if_overdue(turn, id, guest, task);
        return Ok(());
    }
    let subject = format!("home-{id}");
    if begun.is_some() {
        if tries::check_move(turn, id, &subject, &moving, since) == MoveResult::GoesOn {
            return Ok(());
        }
        set(turn, id, Whereabouts::Away { node: guest.node.clone() });
    }
    awake(turn, id, guest)?;
    let failed = tries::of(turn, id).map(|tries| (tries.failed, tries.why.clone()));
    if let Some((times, why)) = failed
        && times >= turn.view.rules.limits.migration_tries_max
    {
        stays(turn, id, debt, &guest.node, &why);
        return Ok(());
    }
    if let Some(lock) = &guest.lock {
        return Err(locked(id, guest, lock));
    }
    if turn.failed_tries(&subject) >= turn.view.rules.limits.migration_tries_max * 2 {
        let why = turn.failing(&subject).map_or_else(String::new, |wait| wait.to_string());
        stays(turn, id, debt, &guest.node, &why);
        return Ok(());
    }
    if !tries::may_go(turn, id, false)? {
        way.not_ready.insert(id);
        return Ok(());
    }
    if way.waits(turn, id) {
        return Ok(());
    }
    let detail = turn.view.guest(id)?;
    wait_for_storages(turn, id, guest, debt)?;
    if let Some(why) = alike::unlike(turn, id, guest, debt)? {
        stays(turn, id, debt, &guest.node, &why);
        return Ok(());
    }
    let how = match way::home(id, guest, detail, &node, &turn.case.node, turn.view)? {
        Ok(how) => how,
        Err(no) => {
            stays(turn, id, debt, &guest.node, &no.why);
            return Ok(());
        }
    };
    let need = need_at_home(guest, detail, how, &turn.view.rules.packing);
    let refusal = match way.rooms.get(&node) {
        Some(Ok(room)) => room.refuses(&need),
        // Another case has it, and gives it back.
        _ if turn.view.held_by_others(&turn.case.node).contains(&node) => return Ok(()),
        // A person keeps the node in maintenance: it is not ours to fill.
        _ if turn.view.ha()?.maintenance_requested(&node) => Some(KEPT_OUT.to_owned()),
        // HA shows the node as online half a minute after maintenance ends.
        _ => return Ok(()),
    };
    if let Some(why) = refusal {
        // Who is on its way there, or about to leave, may be what stands in the way.
        if !way.slots.busy(&node) {
            match in_the_way(turn, &node) {
                others if others.is_empty() => stays(turn, id, debt, &guest.node, &why),
                others => drop(way.blocked.insert(id, others)),
            }
        }
        return Ok(());
    }
    if way.slots.free(turn, &guest.node, &node) && send_home(turn, id, guest, debt, how, MOVE_SETTLES) {
        way.begins(&guest.node, &node, &need);
    }
    Ok(())
}

fn start(turn: &mut Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    let subject = format!("start-{id}");
    let tries = turn.tries(&subject);
    if tries >= turn.view.rules.limits.migration_tries_max * 2 {
        stays(turn, id, debt, &guest.node, "it does not start; read its task log");
        return;
    }
    let action = Action::Start { guest: id, kind: guest.kind, on: guest.node.clone() };
    let planned = turn.step(&subject, action, START_SETTLES);
    if planned {
        if tries == 0 {
            turn.note(Noted::StartedAgain { guest: id, name: debt.name.clone() });
        }
        let since = turn.view.now;
        set(turn, id, Whereabouts::Returning { from: guest.node.clone(), since });
    }
}
