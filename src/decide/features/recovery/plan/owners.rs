//! Finds the owners that were unknown when the guests' recovery info was saved, and names the guests that still have
//! none. Nobody is told about the outage of such a guest.

use pitlane_model::ids::GuestId;
use pitlane_model::recovery::{GuestRecoveryInfo, Outage};
use pitlane_model::rules::customers::{CustomerRules, OwnerSource};

use super::facts::RecoveryFacts;
use crate::view::{DecisionView, LastReading};

/// Looks up the guests without an owner in the present customer list. A saved owner is kept.
pub(crate) fn fill_missing_owners(outage: &mut Outage, facts: &RecoveryFacts) {
    let (Some(rules), Some(list)) =
        (&facts.view.rules.customers, facts.view.seen.customers.last_known("a later turn fills in the owners"))
    else {
        return;
    };
    for restore in outage.lines.iter_mut().filter(|restore| restore.recovery_info.owner.is_none()) {
        let GuestRecoveryInfo { guest, pool, setup, owner, .. } = &mut restore.recovery_info;
        let limited = (!facts.guests.contains_key(&*guest)).then(|| rules_without_guest_config(rules));
        let rules = limited.as_ref().unwrap_or(rules);
        let customer = list.find_owner(*guest, pool.as_deref(), &setup.tags, setup.customer.as_deref(), rules);
        *owner = customer.map(|customer| customer.id.clone());
    }
}

/// The tags and notes of a guest without saved recovery info are unknown. They could name another owner than the
/// sources after them, so only the sources before them count.
fn rules_without_guest_config(rules: &CustomerRules) -> CustomerRules {
    let known = rules.owners.iter().take_while(|source| !matches!(source, OwnerSource::Tag | OwnerSource::Notes));
    CustomerRules { owners: known.copied().collect(), ..rules.clone() }
}

/// The guests that are down and have no known owner. Empty if no customers are configured.
pub(crate) fn unowned_guests(outage: &Outage, view: &DecisionView) -> Vec<GuestId> {
    let down = outage.guests_still_down().map(|restore| &restore.recovery_info);
    let unowned = down.filter(|info| view.rules.customers.is_some() && info.was_running && info.owner.is_none());
    let mut ids: Vec<GuestId> = unowned.map(|info| info.guest).collect();
    ids.sort();
    ids
}
