//! One guest on its way: what Proxmox's tasks tell of its moves, and what is written down of it.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::note::Noted;
use pitlane_model::observed::{Guest, Power, Task, dated_since};
use pitlane_model::owed::{GuestDebt, Whereabouts};
use pitlane_model::step::Action;
use pitlane_model::time::{Time, age, just};
use pitlane_model::wait::Wait;

use crate::faults::whole_seconds;
use crate::placement::host_processor::sees_host_processor;
use crate::turn::Turn;
use crate::view::View;

/// A migration that was asked for shows in the task list at once; a repetition within this would be a second one.
pub(super) const MOVE_SETTLES: Duration = Duration::from_secs(15);
/// Cancelling is best effort, and its end shows in the looks that follow.
const CANCEL_SETTLES: Duration = Duration::from_secs(60);
/// What every migration may take, however small the guest: a backup that holds its lock, a storage that hangs for a while.
const MOVE_WITHIN_MIN: Duration = Duration::from_secs(600);
/// Longer than a server takes to start again.
pub(super) const HOME_LOST: Duration = Duration::from_secs(1800);

/// What Proxmox's tasks tell of one guest's move off or to a node.
pub(super) struct Moving<'a> {
    /// The task that moves it now.
    pub running: Option<&'a Task>,
    /// Ended badly since the move began: how often, and the last one.
    pub failed: u32,
    pub last_failure: Option<(Time, &'a str)>,
    /// When the last one ended well.
    arrived: Option<Time>,
}

impl<'a> Moving<'a> {
    /// Why the move that was asked for at `since` ended badly, and when. `counted`: the failure before it.
    pub fn failed_since(&self, since: Time, counted: Option<Time>) -> Option<(Time, &'a str)> {
        let old = |at| counted.is_some_and(|counted| dated_since(counted, at));
        self.last_failure.filter(|(at, _)| dated_since(*at, since) && !old(*at))
    }

    /// It runs; or it was asked for, or has arrived, a moment ago, and has time to show.
    pub fn goes_on(&self, since: Time, counted: Option<Time>, now: Time) -> bool {
        let arrived = self.arrived.is_some_and(|at| dated_since(at, since) && just(now, at, MOVE_SETTLES));
        self.running.is_some()
            || (self.failed_since(since, counted).is_none() && (arrived || just(now, since, MOVE_SETTLES)))
    }
}

/// Reads a guest's moves from the task list of `node`, where migrations off it run.
pub(super) fn moving<'a>(
    guest: GuestId,
    node: &NodeName,
    since: Time,
    view: &'a View,
) -> Result<Moving<'a>, Wait> {
    let tasks = view.node(node)?.tasks.iter().filter(|task| task.moves(guest));
    let mut moving = Moving { running: None, failed: 0, last_failure: None, arrived: None };
    for task in tasks {
        match &task.ended {
            None => moving.running = Some(task),
            Some(end) if !end.good() && dated_since(task.started, since) => {
                moving.failed += 1;
                if moving.last_failure.is_none_or(|(at, _)| end.at > at) {
                    moving.last_failure = Some((end.at, &end.status));
                }
            }
            Some(end) if end.good() => moving.arrived = moving.arrived.max(Some(end.at)),
            Some(_) => {}
        }
    }
    Ok(moving)
}

/// A migration that takes too long is cancelled, once in a while. What it left behind is seen by the looks that follow, and
/// then it is tried again or reported.
pub(super) fn cancel_if_overdue(turn: &mut Turn, id: GuestId, guest: &Guest, task: &Task) {
    let spell = age(turn.view.now, task.started);
    if spell <= deadline(turn, id, guest) {
        return;
    }
    let cancel = Action::CancelTask { upid: task.upid.clone(), on: task.node.clone(), guest: id };
    let planned = turn.step(&format!("cancel-{id}"), cancel, CANCEL_SETTLES);
    if planned {
        turn.note(Noted::MoveCancelled { guest: id, after: whole_seconds(spell) });
    }
}

/// How long this guest's migration may take: as the policy says, or several times what its size needs. Never less than
/// twice that, or a large guest would never get across.
fn deadline(turn: &Turn, id: GuestId, guest: &Guest) -> Duration {
    if let Ok(policy) = turn.view.policy(&turn.case)
        && let Some(within) = policy.respond.move_within
    {
        return within.0;
    }
    let (packing, rates) = (&turn.view.rules.packing, turn.view.rates());
    let share = rates.nic(&guest.node, packing.nic(&guest.node)) / u64::from(packing.slots_out.max(1));
    let rate = rates.stream.value.min(share).max(1);
    let disks: u64 = turn.view.guest(id).map_or(0, |detail| detail.bytes_to_copy());
    let needs = Duration::from_secs(guest.memory_used / rate + disks / rate.min(rates.disk.value).max(1));
    let generous = MOVE_WITHIN_MIN + needs.saturating_mul(4);
    generous.min(turn.view.rules.limits.migration_max.0.max(needs.saturating_mul(2)))
}

/// A lock without a task: a person has to look, and reads where.
pub(super) fn locked(id: GuestId, guest: &Guest, lock: &str) -> Wait {
    let (kind, node) = (Some(guest.kind), Some(guest.node.clone()));
    Wait::GuestLocked { guest: id, lock: lock.to_owned(), kind, node }
}

/// Not locked, not half-way: what the cluster shows of it is where it is.
pub(super) fn settled(guest: &Guest) -> bool {
    guest.lock.is_none()
}

/// Writes down where a guest of ours is now.
pub(super) fn set(turn: &mut Turn, id: GuestId, at: Whereabouts) {
    if let Some(debt) = turn.case.owed.guests.get_mut(&id) {
        debt.at = at;
    }
}

/// Writes the debt down, before the guest moves.
pub(super) fn owe(turn: &mut Turn, id: GuestId, guest: &Guest, home: &NodeName) {
    // Its own status before the cluster's list, which lags: who was just shut down by a person shall stay down.
    let live =
        turn.view.guest(id).ok().and_then(|detail| detail.live.as_ref()).map_or(guest.power, |l| l.power);
    let was = if live == Power::Stopped { Power::Stopped } else { Power::Running };
    let native = turn.view.guest(id).is_ok_and(|detail| sees_host_processor(&detail.requirements));
    turn.case.owed.guests.entry(id).or_insert_with(|| GuestDebt {
        name: guest.name.clone(),
        kind: guest.kind,
        home: home.clone(),
        was,
        ha: guest.ha,
        native,
        no_failback: false,
        first_home: None,
        at: Whereabouts::Aboard,
        missing: None,
    });
}

pub(super) fn known_to_be_there(debt: &GuestDebt, node: &NodeName) -> bool {
    match &debt.at {
        Whereabouts::Away { node: at } | Whereabouts::Returning { from: at, .. } => at == node,
        _ => false,
    }
}

/// It does not go home, and no person has to act.
pub(super) fn left_there(turn: &mut Turn, id: GuestId, debt: &GuestDebt, node: &NodeName, why: &str) {
    turn.note(Noted::LeftThere { guest: id, name: debt.name.clone(), why: why.to_owned() });
    set(turn, id, Whereabouts::Stays { node: Some(node.clone()), why: why.to_owned() });
}

pub(super) fn stays(turn: &mut Turn, id: GuestId, debt: &GuestDebt, node: &NodeName, why: &str) {
    turn.note(Noted::StaysAway { guest: id, name: debt.name.clone(), why: why.to_owned() });
    set(turn, id, Whereabouts::Stays { node: Some(node.clone()), why: why.to_owned() });
}
