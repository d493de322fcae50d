//! The customers that a plan affects: its guests grouped by owner, and the effect on each guest.

use std::collections::BTreeMap;

use pitlane_model::case::Case;
use pitlane_model::customers::{
    Customer, CustomerId, CustomerList, CustomerRules, EffectRule, GuestEffect, GuestEffects, worst_harm,
};
use pitlane_model::ids::GuestId;
use pitlane_model::plan::{Plan, PlanEffect, RestartPause};
use pitlane_model::status_page::maintenance::GuestHarm;
use pitlane_model::wait::{ReadingSource, Wait};

use crate::schedule::harm_of_fate;
use crate::view::DecisionView;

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
    /// Returns `None` if no customers are configured, and an error if the owners cannot be determined.
    pub(crate) fn from_plan(plan: &Plan, case: &Case, view: &DecisionView<'a>) -> Option<Result<Self, Wait>> {
        view.rules.customers.as_ref().map(|rules| Self::group_by_owner(plan, rules, case, view))
    }

    fn group_by_owner(plan: &Plan, rules: &CustomerRules, case: &Case, view: &DecisionView<'a>) -> Result<Self, Wait> {
        let (list, cluster) = (customer_list(view)?, view.cluster()?);
        let mut all = Self { owners: BTreeMap::new(), unowned: Vec::new() };
        for (id, affected) in PlanEffect::from_plan(plan, Some(cluster)).guests {
            let Some(guest) = cluster.guests.get(&id) else { continue };
            let harm = harm_of_fate(affected.fate);
            let detail = match view.guest_detail(id) {
                Err(_) if harm == GuestHarm::Nothing => continue,
                detail => detail?,
            };
            let Some(customer) =
                list.find_owner(id, guest.pool.as_deref(), &detail.tags, detail.customer.as_deref(), rules)
            else {
                all.unowned.extend((harm > GuestHarm::Nothing).then_some(id));
                continue;
            };
            let mut guests = all.owners.remove(&customer.id).map(|owner| owner.guests).unwrap_or_default();
            let off_for = (harm == GuestHarm::Restart)
                .then(|| RestartPause::for_guest(id, Some(plan), view.migration_rates()).to_period());
            guests
                .insert(id, GuestEffect { name: affected.name, harm, off_for, data: None, losses: Default::default() });
            let rule = rule_for_harm(worst_harm(&guests), rules, case, view);
            all.owners.insert(&customer.id, GuestOwner { customer, guests, rule });
        }
        Ok(all)
    }

    /// The owners who get letters.
    pub(crate) fn recipients(&self) -> impl Iterator<Item = &GuestOwner<'a>> {
        self.owners.values().filter(|GuestOwner { customer, guests, rule }| {
            let promised = customer.notice.is_some() && worst_harm(guests) > GuestHarm::Nothing;
            !rule.announce.is_empty() || customer.all_work || promised
        })
    }
}

pub(crate) fn customer_list<'a>(view: &DecisionView<'a>) -> Result<&'a CustomerList, Wait> {
    view.fresh_value_or_wait(ReadingSource::Customers, &view.seen.customers).map(|list| &**list)
}

pub(crate) fn rule_for_harm(harm: GuestHarm, rules: &CustomerRules, case: &Case, view: &DecisionView) -> EffectRule {
    rules.rule_for(harm, view.case_policy(case).ok().and_then(|policy| policy.customers.as_ref()))
}
