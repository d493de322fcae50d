//! The customers that a plan affects: its guests grouped by owner, and the effect on each guest.

use std::collections::BTreeMap;

use pitlane_model::customers::{
    Customer, CustomerList, GuestEffect, GuestEffects, OwnerHint, RoundOwnerHints, worst_harm,
};
use pitlane_model::harm::GuestHarm;
use pitlane_model::ids::{CustomerId, GuestId};
use pitlane_model::plan::{Plan, PlanEffect, RestartPause};
use pitlane_model::rules::customers::{CustomerRules, EffectRule};
use pitlane_model::time::Period;
use pitlane_model::wait::{ReadingSource, Wait};

use super::work::AnnouncedWork;
use crate::rules::planned_work::harm_of_fate;
use crate::view::{DecisionView, Reading};

pub(crate) struct AffectedCustomers<'a> {
    pub owners: BTreeMap<&'a CustomerId, GuestOwner<'a>>,
    /// Guests that are interrupted and have no known owner.
    pub unowned: Vec<GuestId>,
}

pub(crate) struct GuestOwner<'a> {
    pub customer: &'a Customer,
    pub guests: GuestEffects,
    pub rule: EffectRule,
}

impl<'a> AffectedCustomers<'a> {
    /// Returns `None` if no customers are configured, and an error if the owners cannot be determined. `stored_hints`
    /// stand in for the guests that this turn has not read.
    pub(crate) fn from_guests(
        guests: &GuestEffects,
        stored_hints: Option<&RoundOwnerHints>,
        work: &AnnouncedWork,
        view: &DecisionView<'a>,
    ) -> Option<Result<Self, Wait>> {
        view.rules.customers.as_ref().map(|rules| Self::group_by_owner(guests, stored_hints, rules, work, view))
    }

    fn group_by_owner(
        guests: &GuestEffects,
        stored_hints: Option<&RoundOwnerHints>,
        rules: &CustomerRules,
        work: &AnnouncedWork,
        view: &DecisionView<'a>,
    ) -> Result<Self, Wait> {
        let list = customer_list(view)?;
        let cluster = view.cluster()?;

        let mut all = Self { owners: BTreeMap::new(), unowned: Vec::new() };
        for (&id, effect) in guests {
            let Some(guest) = cluster.guests.get(&id) else { continue };
            let hint = match (view.guest_detail(id), stored_hints.and_then(|hints| hints.guests.get(&id))) {
                (Ok(detail), _) => OwnerHint::from_detail(detail, rules),
                // If unknown, the owner that was last read counts.
                (Err(_), Some(stored)) => stored.clone(),
                // If unknown, a guest that is not harmed holds up no work.
                (Err(_), None) if effect.harm == GuestHarm::Nothing => continue,
                (Err(unread), None) => return Err(unread),
            };

            let Some(customer) = list.find_owner(id, guest.pool.as_deref(), &hint.tags, hint.notes.as_deref(), rules)
            else {
                all.unowned.extend((effect.harm > GuestHarm::Nothing).then_some(id));
                continue;
            };

            let mut guests = all.owners.remove(&customer.id).map(|owner| owner.guests).unwrap_or_default();
            guests.insert(id, effect.clone());
            let rule = work.rule_for_harm(worst_harm(&guests), rules);
            all.owners.insert(&customer.id, GuestOwner { customer, guests, rule });
        }
        Ok(all)
    }

    /// The owners who get letters.
    pub(crate) fn recipients(&self) -> impl Iterator<Item = &GuestOwner<'a>> {
        self.owners.values().filter(|GuestOwner { customer, guests, rule }| {
            let promised = customer.promised_notice_period.is_some() && worst_harm(guests) > GuestHarm::Nothing;
            !rule.announce.is_empty() || customer.wants_letters_for_all_work || promised
        })
    }
}

pub(crate) fn customer_list<'a>(view: &DecisionView<'a>) -> Result<&'a CustomerList, Wait> {
    view.fresh_value_or_wait(ReadingSource::Customers, &view.seen.customers).map(|list| &**list)
}

/// The effect of a node's plan on each guest.
pub(crate) fn guest_effects_of_plan(plan: &Plan, view: &DecisionView) -> GuestEffects {
    let guests =
        PlanEffect::from_plan(plan, view.cluster().if_known("a plan is only made in a turn that sees the cluster"))
            .guests
            .into_iter();
    let pause = |id| RestartPause::for_guest(id, Some(plan), view.migration_rates()).to_period();
    guests.map(|(id, guest)| (id, new_guest_effect(guest.name, harm_of_fate(guest.fate), pause(id)))).collect()
}

pub(super) fn new_guest_effect(name: String, harm: GuestHarm, restart_pause: Period) -> GuestEffect {
    let off_for = (harm == GuestHarm::Restart).then_some(restart_pause);
    GuestEffect {
        name,
        harm,
        off_for,
        expected: None,
        data: None,
        losses: Default::default(),
        is_unconfirmed: false,
        failed_at: None,
    }
}
