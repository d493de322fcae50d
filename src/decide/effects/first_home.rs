//! The first home of a guest that was away already when its node had to leave, too: each ends where it was before both.

use pitlane_model::ids::{CaseId, GuestId, NodeName};
use pitlane_model::owed::{GuestDebt, Whereabouts};

use crate::turn::Turn;

/// Where a guest belongs that another open case took from its home before this one found it. `None`: where this one found it.
/// Has to be called before the guest leaves: afterwards the other case may be closed.
pub fn first_home(turn: &Turn, id: GuestId, debt: &GuestDebt) -> Option<NodeName> {
    if debt.at != Whereabouts::Aboard || debt.first_home.is_some() {
        return debt.first_home.clone();
    }
    let mut others = turn.view.state.cases.iter().filter(|case| case.id != turn.case.id && case.open());
    let owed = others.find_map(|case| case.owed.guests.get(&id).filter(|owed| !owed.paid()))?;
    let home = owed.first_home.as_ref().unwrap_or(&owed.home);
    (home != &debt.home).then(|| home.clone())
}

/// The case of its home is open and owes it, too: that one brings it there.
pub fn brought_by_another(turn: &Turn, id: GuestId, debt: &GuestDebt) -> Option<CaseId> {
    let mut others = turn.view.state.cases.iter().filter(|case| case.id != turn.case.id && case.open());
    let owes = |owed: &GuestDebt| !owed.paid() && owed.home == debt.home;
    others
        .find(|case| case.node == debt.home && case.owed.guests.get(&id).is_some_and(owes))
        .map(|case| case.id)
}
