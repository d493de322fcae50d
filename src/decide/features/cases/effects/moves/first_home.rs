//! Tracks the original node of a guest that two cases move in succession, so that it ends up where it was before both.

use pitlane_model::ids::{CaseId, GuestId, NodeName};
use pitlane_model::owed::{GuestDebt, GuestLocation};

use crate::features::case_context::CaseContext;

/// The guest's original node, if another open case had already moved it; `None` if it belongs where this case found it.
/// Must be called before the guest leaves, because the other case may be closed afterwards.
pub(crate) fn original_home(context: &CaseContext, id: GuestId, debt: &GuestDebt) -> Option<NodeName> {
    if debt.at != GuestLocation::OnNode || debt.first_home.is_some() {
        return debt.first_home.clone();
    }
    let mut others = context.view.state.cases.iter().filter(|case| case.id != context.case.id && case.is_open());
    let owed = others.find_map(|case| case.owed.guests.get(&id).filter(|owed| !owed.is_settled()))?;
    let home = owed.first_home.as_ref().unwrap_or(&owed.home);
    (home != &debt.home).then(|| home.clone())
}

/// The open case of the guest's home node, if that case owes the guest too and will therefore return it.
pub(crate) fn other_case_returning_guest(context: &CaseContext, id: GuestId, debt: &GuestDebt) -> Option<CaseId> {
    let mut others = context.view.state.cases.iter().filter(|case| case.id != context.case.id && case.is_open());
    let owes = |owed: &GuestDebt| !owed.is_settled() && owed.home == debt.home;
    others.find(|case| case.node == debt.home && case.owed.guests.get(&id).is_some_and(owes)).map(|case| case.id)
}
