//! A person has failed moves and starts tried again now: what was counted against them is forgiven.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, Person};
use pitlane_model::note::Noted;
use pitlane_model::owed::{Illness, Whereabouts};
use pitlane_model::step::{Outcome, StepId};

use crate::turn::Turn;

/// Steps that bring a guest somewhere or let it run.
const STEPS: [&str; 6] = ["away", "home", "back", "start", "wake", "shutdown"];

/// `guest`: this one alone.
pub(super) fn retry(turn: &mut Turn, by: Person, guest: Option<GuestId>) -> Result<(), String> {
    let id = turn.case.id;
    if let Some(guest) = guest
        && !turn.case.owed.guests.contains_key(&guest)
    {
        return Err(format!("case {id} moves no guest {guest}; pitlane show {id} names those that it does"));
    }
    let chosen = |other: &GuestId| guest.is_none_or(|guest| guest == *other);
    let guests: BTreeSet<GuestId> = failing(turn).into_iter().filter(chosen).collect();
    if guests.is_empty() {
        let whose =
            guest.map_or_else(|| "no move or start".to_owned(), |guest| format!("nothing of guest {guest}"));
        return Err(format!("{whose} has failed in case {id}; pitlane show {id} tells what it waits for"));
    }
    for guest in &guests {
        forgive(turn, *guest);
    }
    turn.note(Noted::Retried { by, guests: guests.into_iter().collect() });
    Ok(())
}

/// Guests whose last move or start failed, or that were given up.
fn failing(turn: &Turn) -> BTreeSet<GuestId> {
    let owed = &turn.case.owed;
    let phase = turn.case.phase.since();
    let tried = owed.tries.iter().filter(|(_, tries)| tries.phase == phase).map(|(id, _)| *id);
    let left =
        owed.guests.iter().filter(|(_, debt)| matches!(debt.at, Whereabouts::Stays { node: Some(_), .. }));
    let refused = owed.guests.keys().filter(|id| {
        let failed = |(_, attempt): &(StepId, &pitlane_model::step::Attempt)| {
            matches!(attempt.outcome, Outcome::Failed { .. })
        };
        steps(turn, **id).iter().any(failed)
    });
    let max = turn.view.rules.limits.migration_tries_max;
    let deaf = owed.guests.iter().filter(|(id, debt)| {
        matches!(debt.at, Whereabouts::Leaving { to: None, .. })
            && turn.tries(&format!("shutdown-{id}")) >= max
    });
    tried
        .chain(deaf.map(|(id, _)| *id))
        .chain(left.map(|(id, _)| *id))
        .chain(refused.copied())
        .chain(owed.ill.iter().filter(|(_, ill)| ill.how != Illness::Off).map(|(id, _)| *id))
        .collect()
}

fn steps<'a>(turn: &Turn<'a>, guest: GuestId) -> Vec<(StepId, &'a pitlane_model::step::Attempt)> {
    let named = STEPS.map(|step| StepId::new(turn.case.id, &format!("{step}-{guest}")).0);
    let ours = |id: &str| named.iter().any(|name| id == name || id.starts_with(&format!("{name}-on-")));
    turn.view.state.ledger.iter().filter(|(id, _)| ours(&id.0)).map(|(id, last)| (id.clone(), last)).collect()
}

fn forgive(turn: &mut Turn, guest: GuestId) {
    for (id, attempt) in steps(turn, guest) {
        turn.case.owed.forgiven.insert(id.0, attempt.tries);
    }
    turn.case.owed.tries.remove(&guest);
    // One that was left where it is has a way home again.
    if let Some(debt) = turn.case.owed.guests.get_mut(&guest)
        && let Whereabouts::Stays { node: Some(node), .. } = &debt.at
    {
        debt.at = Whereabouts::Away { node: node.clone() };
    }
}
