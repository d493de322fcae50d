//! A guest that its owner stopped while the case is open stays stopped: it goes home so, and is not started again.
//!
//! Only a stop that Proxmox has a task of is believed: a guest that lies still because its host went down, or because its own
//! system did, is started again as it was. A node that goes down in good order shuts each guest down by a task that looks like its
//! owner's. Never looks at guests of HA: there HA's requested state says what is wanted.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::note::Noted;
use pitlane_model::observed::{Guest, NodeDetail, Power, Task};
use pitlane_model::owed::{GuestDebt, Whereabouts};
use pitlane_model::time::age;
use pitlane_model::wait::Wait;

use crate::turn::Turn;

const STOPS: [&str; 4] = ["qmstop", "qmshutdown", "vzstop", "vzshutdown"];
const STARTS: [&str; 2] = ["qmstart", "vzstart"];

/// A node that shuts its guests down is off soon afterwards, or they were meant.
const GOES_DOWN: Duration = Duration::from_secs(300);

/// Takes note of it, once, while the guest still stands where it was stopped. pitlane itself stops guests on their home alone.
pub(super) fn by_its_owner(
    turn: &mut Turn,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<(), Wait> {
    if debt.was != Power::Running || guest.power != Power::Stopped || guest.node == debt.home {
        return Ok(());
    }
    turn.view.node(&guest.node)?;
    match by_person(turn, id, &guest.node) {
        Some(true) => stays_off(turn, id, debt, &guest.node),
        Some(false) => {}
        None => return Err(Wait::GuestsNotHome { guests: vec![id] }),
    }
    Ok(())
}

/// What its owner does with a guest that has not left yet is how it shall be in the end.
pub(super) fn aboard(turn: &mut Turn, id: GuestId, guest: &Guest, debt: &GuestDebt) {
    // Where we have asked it to shut down, its last stop may be ours.
    let shutdown_tried = turn.attempt(&format!("shutdown-{id}")).is_some();
    if debt.at != Whereabouts::Aboard || debt.ha || guest.node != debt.home || shutdown_tried {
        return;
    }
    let live = turn.view.guest(id).ok().and_then(|detail| detail.live.as_ref()).map(|live| live.power);
    match (debt.was, live) {
        (Power::Running, Some(Power::Stopped)) if by_person(turn, id, &guest.node) == Some(true) => {
            stays_off(turn, id, debt, &guest.node);
        }
        (Power::Stopped, Some(Power::Running)) => was(turn, id, Power::Running),
        _ => {}
    }
}

fn stays_off(turn: &mut Turn, id: GuestId, debt: &GuestDebt, node: &NodeName) {
    was(turn, id, Power::Stopped);
    turn.note(Noted::StoppedByOwner { guest: id, name: debt.name.clone(), node: node.clone() });
}

fn was(turn: &mut Turn, id: GuestId, power: Power) {
    if let Some(owed) = turn.case.owed.guests.get_mut(&id) {
        owed.was = power;
    }
}

/// The last task of the guest on that node was a stop that succeeded. `false` if the node was not read. `None`: all guests of
/// the node were shut down just now, by a person or because the node goes down itself.
pub(super) fn by_person(turn: &Turn, id: GuestId, node: &NodeName) -> Option<bool> {
    let Ok(detail) = turn.view.node(node) else { return Some(false) };
    let Some(stop) = last_word(turn, detail, id).filter(|task| !starts(task) && ended_well(task)) else {
        return Some(false);
    };
    let around = |all: &Task| {
        all.kind == "stopall"
            && all.started <= stop.started
            && all.ended.as_ref().is_none_or(|end| end.at >= stop.started)
    };
    let Some(all) = detail.tasks.iter().find(|task| around(task)) else { return Some(true) };
    match (up(turn, node), &all.ended) {
        (Some(up), _) if up < age(turn.view.now, stop.started).as_secs() => Some(false),
        (None, _) | (_, None) => None,
        (_, Some(end)) if age(turn.view.now, end.at) < GOES_DOWN => None,
        _ => Some(true),
    }
}

/// Seconds since the node's boot.
pub(super) fn up(turn: &Turn, node: &NodeName) -> Option<u64> {
    let row = turn.view.cluster().ok().and_then(|cluster| cluster.nodes.get(node))?;
    row.capacity.map(|capacity| capacity.uptime)
}

/// It ran after its node came back, so what stopped it then was something else. `false` if the node was not read.
pub(super) fn started_since_the_boot(turn: &Turn, id: GuestId, node: &NodeName) -> bool {
    let (Ok(detail), Some(up)) = (turn.view.node(node), up(turn, node)) else { return false };
    let good = |task: &&Task| task.guest == Some(id) && starts(task) && ended_well(task);
    detail.tasks.iter().filter(good).any(|task| age(turn.view.now, task.started).as_secs() <= up)
}

/// Why its last shutdown did not end it.
pub(super) fn refused(turn: &Turn, id: GuestId, node: &NodeName) -> Option<String> {
    let task = last_word(turn, turn.view.node(node).ok()?, id).filter(|task| !starts(task))?;
    task.ended.as_ref().filter(|end| !end.good()).map(|end| end.status.clone())
}

/// The last task of the guest that starts or stops it.
fn last_word<'a>(turn: &Turn, detail: &'a NodeDetail, id: GuestId) -> Option<&'a Task> {
    let word = |task: &&Task| STOPS.contains(&task.kind.as_str()) || starts(task);
    let ours =
        detail.tasks.iter().filter(|task| task.guest == Some(id) && task.started >= turn.case.active_since());
    ours.filter(word).max_by_key(|task| task.started)
}

fn ended_well(task: &Task) -> bool {
    task.ended.as_ref().is_some_and(|end| end.good())
}

pub(super) fn starts(task: &Task) -> bool {
    STARTS.contains(&task.kind.as_str())
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::Upid;
    use pitlane_model::observed::{Capacity, TaskEnd};
    use pitlane_model::seen::Seen;
    use pitlane_model::state::State;

    use super::*;
    use crate::fixture::{NOW, at, case, change_members, detail, draining, plan, rules, world};
    use crate::view::View;

    const C: GuestId = GuestId(7);

    fn task(kind: &str, guest: Option<GuestId>, started: u64, ended: Option<u64>) -> Task {
        let ended = ended.map(|ended| TaskEnd { at: at(NOW - ended), status: "OK".to_owned() });
        let upid = Upid(format!("{kind}-{started}"));
        Task { upid, node: "pve2".into(), kind: kind.to_owned(), guest, started: at(NOW - started), ended }
    }

    /// The guest was shut down 400 s ago. What is believed with these tasks beside it, the node up for so many seconds?
    fn meant(up: u64, others: Vec<Task>) -> Option<bool> {
        let mut seen = world();
        change_members(&mut seen, |opinion| {
            let figures = Capacity { cores: 8, memory: 1 << 36, memory_used: 0, uptime: up };
            opinion.nodes.get_mut(&NodeName::from("pve2")).expect("a member").capacity = Some(figures);
        });
        let tasks = [vec![task("qmshutdown", Some(C), 400, Some(395))], others].concat();
        seen.pve.nodes.insert("pve2".into(), Seen::known(detail(tasks), at(NOW)));
        let (state, rules) = (State::default(), rules());
        let view = View::new(&state, &seen, &rules);
        let turn = Turn::new(&view, case(draining(NOW - 3600, plan())));
        by_person(&turn, C, &"pve2".into())
    }

    #[test]
    fn a_nodes_own_shutdown_is_nobodys_wish() {
        let all = |ended| vec![task("stopall", None, 401, ended)];
        assert_eq!(meant(9_000, Vec::new()), Some(true), "one guest alone");
        assert_eq!(meant(9_000, all(None)), None, "others still take their time");
        assert_eq!(meant(9_000, all(Some(20))), None, "it is about to go off");
        assert_eq!(meant(9_000, all(Some(350))), Some(true), "it stays on: somebody stopped them all");
        assert_eq!(meant(100, all(Some(350))), Some(false), "it was started since");
        let again = vec![task("qmstart", Some(C), 50, Some(49))];
        assert_eq!(meant(100, again), Some(false), "its last word is a start");
    }
}
