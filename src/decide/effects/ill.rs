//! Guests of ours that ran before and do not run: frozen by their own migration, or down. Each is reported, whatever else the
//! case waits for, and also if HA or a person moved it.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::note::Noted;
use pitlane_model::observed::{Guest, Power, Wish};
use pitlane_model::owed::{GuestDebt, Ill, Illness, Whereabouts};
use pitlane_model::state::State;
use pitlane_model::step::Action;
use pitlane_model::time::age;
use pitlane_model::wait::Wait;

use super::down::{down, on_another_node, our_doing, shall_run, works};
use super::stopped;
use crate::turn::Turn;

/// A good move shows a frozen guest for two seconds at its end.
const FROZEN_FOR: Duration = Duration::from_secs(4);
/// Longer than a start, and than HA needs to start its own again.
const DOWN_FOR: Duration = Duration::from_secs(60);
/// What was woken runs within seconds.
const WAKE_SETTLES: Duration = Duration::from_secs(10);

/// What one look says of a guest.
enum Condition {
    Well,
    /// It is off, and that is its owner's will or its own doing.
    Meant,
    Ill(Illness),
    /// It cannot be seen, or a task works on it.
    Unclear,
}

/// A guest that does not run is read in every phase, with the tasks of its node; and so is one that may be on its way, also where
/// no other guest is read.
pub fn wish(state: &State, wish: &mut Wish) {
    for case in &state.cases {
        for (id, ill) in &case.owed.ill {
            wish.guests.insert(*id);
            wish.nodes.insert(ill.node.clone());
        }
        let on_its_way =
            |debt: &GuestDebt| matches!(debt.at, Whereabouts::Leaving { .. } | Whereabouts::Returning { .. });
        wish.guests.extend(case.owed.guests.iter().filter(|(_, debt)| on_its_way(debt)).map(|(id, _)| *id));
    }
}

/// Looks at every guest that is owed a way home. Also while pitlane is paused: a report changes nothing in the cluster.
pub fn observe(turn: &mut Turn) {
    // If no member answers, what is known stays.
    let Some(cluster) = turn.view.seen.pve.first.any_age() else { return };
    let debts: Vec<(GuestId, GuestDebt)> =
        turn.case.owed.guests.iter().map(|(id, debt)| (*id, debt.clone())).collect();
    for (id, debt) in debts {
        let known = turn.case.owed.ill.get(&id).cloned();
        let (Some(guest), false) = (cluster.guests.get(&id), debt.paid()) else {
            turn.case.owed.ill.remove(&id);
            continue;
        };
        stopped::aboard(turn, id, guest, &debt);
        if known.is_none() && turn.view.guest(id).is_err() && listed_down(turn, id, guest, &debt) {
            // It was not read in detail. This entry makes the next look read it.
            let ill = Ill { since: turn.view.now, node: guest.node.clone(), how: Illness::Off, told: false };
            turn.case.owed.ill.insert(id, ill);
            continue;
        }
        match (condition(turn, id, guest, &debt), known) {
            (Condition::Unclear, _) | (Condition::Well | Condition::Meant, None) => {}
            (Condition::Meant, Some(ill)) => meant(turn, id, guest, &debt, &ill),
            (Condition::Well, Some(ill)) => {
                turn.case.owed.ill.remove(&id);
                if ill.told {
                    turn.note(Noted::RunsAgain { guest: id, name: debt.name });
                }
            }
            (Condition::Ill(how), Some(ill)) if ill.how == how && ill.node == guest.node => {
                let patience = if how == Illness::Frozen { FROZEN_FOR } else { DOWN_FOR };
                if !ill.told && age(turn.view.now, ill.since) >= patience {
                    report(turn, id, guest, how);
                }
            }
            (Condition::Ill(how), _) => {
                let ill = Ill { since: turn.view.now, node: guest.node.clone(), how, told: false };
                turn.case.owed.ill.insert(id, ill);
            }
        }
    }
}

/// Its owner stopped it, and then it goes home so; or it went off by itself, which is remembered: the list would raise it again.
fn meant(turn: &mut Turn, id: GuestId, guest: &Guest, debt: &GuestDebt, ill: &Ill) {
    if !(debt.ha && guest.ha) {
        // Not known yet: the next look shows it.
        let _ = stopped::by_its_owner(turn, id, guest, debt);
    }
    let runs_in_the_end = turn.case.owed.guests.get(&id).is_some_and(|debt| debt.was == Power::Running);
    if !runs_in_the_end || !on_another_node(turn, guest, debt) {
        turn.case.owed.ill.remove(&id);
    } else if ill.how != Illness::Off {
        let ill = Ill { how: Illness::Off, told: false, ..ill.clone() };
        turn.case.owed.ill.insert(id, ill);
    }
}

/// By the cluster's list alone.
fn listed_down(turn: &Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    debt.was == Power::Running
        && guest.power == Power::Stopped
        && on_another_node(turn, guest, debt)
        && our_doing(turn, id, guest, debt)
}

fn report(turn: &mut Turn, id: GuestId, guest: &Guest, how: Illness) {
    let node = guest.node.clone();
    let wait = match how {
        Illness::Frozen => Wait::GuestFrozen { guest: id, node },
        Illness::Down | Illness::Off => down(turn, id, guest),
    };
    turn.note(Noted::Ill { wait });
    if let Some(ill) = turn.case.owed.ill.get_mut(&id) {
        ill.told = true;
    }
}

fn condition(turn: &Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Condition {
    let view = turn.view;
    let live = view.guest(id).ok().and_then(|detail| detail.live.as_ref());
    let lives = view.seen.pve.first.any_age().is_some_and(|cluster| cluster.online(&guest.node));
    let (Some(live), false) = (live, works(view, id, &guest.node)) else { return Condition::Unclear };
    match (live.qemu.as_deref(), live.power) {
        _ if stands_still(turn, id, guest) => Condition::Ill(Illness::Frozen),
        // Unlocked, and the node's own list does not say whether it was woken.
        (None, Power::Running) if was_frozen(turn, id) && !woken(turn, id) => Condition::Unclear,
        (_, Power::Running) => Condition::Well,
        // Its node's death is reported by itself.
        (_, Power::Stopped) if !lives => Condition::Unclear,
        (_, Power::Stopped)
            if !(debt.ha && guest.ha) && stopped::by_person(turn, id, &guest.node).is_none() =>
        {
            Condition::Unclear
        }
        (_, Power::Stopped) if !shall_run(turn, id, guest, debt) => Condition::Meant,
        (_, Power::Stopped) if was_down(turn, id) || our_doing(turn, id, guest, debt) => {
            Condition::Ill(Illness::Down)
        }
        (_, Power::Stopped) => Condition::Meant,
        (_, Power::Unknown) => Condition::Unclear,
    }
}

/// It runs well, or it was off before it moved.
pub(super) fn needs_no_start(turn: &Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    match condition(turn, id, guest, debt) {
        Condition::Well => true,
        Condition::Meant => debt.was == Power::Stopped && !was_frozen(turn, id),
        Condition::Unclear | Condition::Ill(_) => false,
    }
}

/// QEMU is there and does nothing, by the doing of a migration: on its source it broke off at the last moment, or its target has
/// taken the guest over and cannot let it go on. One that its owner has paused moves well, and stays so.
fn stands_still(turn: &Turn, id: GuestId, guest: &Guest) -> bool {
    let live = turn.view.guest(id).ok().and_then(|detail| detail.live.as_ref());
    match live.and_then(|live| live.qemu.as_deref()) {
        Some("postmigrate") => true,
        Some("paused" | "inmigrate") => came_badly(turn, id, &guest.node),
        _ => false,
    }
}

/// The last migration that brought it here ended with an error.
fn came_badly(turn: &Turn, id: GuestId, here: &NodeName) -> bool {
    let Ok(cluster) = turn.view.cluster() else { return false };
    let elsewhere = cluster.nodes.keys().filter(|node| *node != here);
    let tasks = elsewhere.filter_map(|node| turn.view.node(node).ok()).flat_map(|detail| &detail.tasks);
    let moves = tasks.filter(|task| task.moves(id) && task.started >= turn.case.active_since());
    let last = moves.max_by_key(|task| task.started).and_then(|task| task.ended.as_ref());
    last.is_some_and(|end| !end.good())
}

fn was_down(turn: &Turn, id: GuestId) -> bool {
    turn.case.owed.ill.get(&id).is_some_and(|ill| ill.how == Illness::Down)
}

fn was_frozen(turn: &Turn, id: GuestId) -> bool {
    turn.case.owed.ill.get(&id).is_some_and(|ill| ill.how == Illness::Frozen)
}

fn woken(turn: &Turn, id: GuestId) -> bool {
    let Some(ill) = turn.case.owed.ill.get(&id) else { return true };
    turn.done(&format!("wake-{id}")).is_some()
        && turn.attempt(&format!("wake-{id}")).is_some_and(|attempt| attempt.at >= ill.since)
}

/// A guest that stands still is not moved: a person unlocks it, then it is woken here.
///
/// # Errors
/// It stands still.
pub(super) fn awake(turn: &mut Turn, id: GuestId, guest: &Guest) -> Result<(), Wait> {
    if works(turn.view, id, &guest.node) {
        return Ok(());
    }
    let live = turn.view.guest(id).ok().and_then(|detail| detail.live.as_ref());
    let still = stands_still(turn, id, guest);
    let unsure = live.is_some_and(|live| live.qemu.is_none()) && was_frozen(turn, id) && !woken(turn, id);
    if !still && !unsure {
        return Ok(());
    }
    let locked = live.is_some_and(|live| live.lock.is_some());
    let on = guest.node.clone();
    if !locked {
        let wake = Action::Start { guest: id, kind: guest.kind, on: on.clone() };
        if turn.step(&format!("wake-{id}"), wake, WAKE_SETTLES) {
            turn.note(Noted::Woken { guest: id, name: guest.name.clone(), node: on.clone() });
        }
    }
    Err(Wait::GuestFrozen { guest: id, node: on })
}
