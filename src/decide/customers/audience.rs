//! Whom a plan concerns: its guests by their owners, and what happens to each.

use std::collections::BTreeMap;

use pitlane_model::case::Case;
use pitlane_model::customers::{
    Customer, CustomerId, CustomerList, CustomerRules, EffectRule, GuestEffect, GuestEffects, worst,
};
use pitlane_model::ids::GuestId;
use pitlane_model::maintenance::Harm;
use pitlane_model::plan::{Effect, Plan};
use pitlane_model::time::Period;
use pitlane_model::wait::{Source, Wait};

use crate::schedule::harm_of;
use crate::view::View;

pub struct Audience<'a> {
    pub owners: BTreeMap<&'a CustomerId, Owner<'a>>,
    /// Interrupted, and without a known owner.
    pub unowned: Vec<GuestId>,
}

pub struct Owner<'a> {
    pub customer: &'a Customer,
    pub guests: GuestEffects,
    pub rule: EffectRule,
}

impl<'a> Audience<'a> {
    /// `None`: no customers are configured. An error: it cannot be seen who they are.
    pub fn of(plan: &Plan, case: &Case, view: &View<'a>) -> Option<Result<Self, Wait>> {
        view.rules.customers.as_ref().map(|rules| Self::find(plan, rules, case, view))
    }

    fn find(plan: &Plan, rules: &CustomerRules, case: &Case, view: &View<'a>) -> Result<Self, Wait> {
        let (list, cluster) = (list(view)?, view.cluster()?);
        let mut all = Self { owners: BTreeMap::new(), unowned: Vec::new() };
        for (id, affected) in Effect::of(plan, Some(cluster)).guests {
            let Some(guest) = cluster.guests.get(&id) else { continue };
            let harm = harm_of(affected.fate);
            let detail = match view.guest(id) {
                Err(_) if harm == Harm::Nothing => continue,
                detail => detail?,
            };
            let Some(customer) = list.owner(id, guest, &detail.tags, detail.customer.as_deref(), rules)
            else {
                all.unowned.extend((harm > Harm::Nothing).then_some(id));
                continue;
            };
            let mut guests = all.owners.remove(&customer.id).map(|owner| owner.guests).unwrap_or_default();
            let off_for = (harm == Harm::Restart).then(|| off_for(id, plan, view));
            guests.insert(
                id,
                GuestEffect { name: affected.name, harm, off_for, data: None, losses: Default::default() },
            );
            let rule = rule(worst(&guests), rules, case, view);
            all.owners.insert(&customer.id, Owner { customer, guests, rule });
        }
        Ok(all)
    }

    /// The owners who get letters.
    pub fn recipients(&self) -> impl Iterator<Item = &Owner<'a>> {
        self.owners.values().filter(|Owner { customer, guests, rule }| {
            let promised = customer.notice.is_some() && worst(guests) > Harm::Nothing;
            !rule.announce.is_empty() || customer.all_work || promised
        })
    }
}

pub fn list<'a>(view: &View<'a>) -> Result<&'a CustomerList, Wait> {
    view.fresh(Source::Customers, &view.seen.customers).map(|list| &**list)
}

pub fn rule(harm: Harm, rules: &CustomerRules, case: &Case, view: &View) -> EffectRule {
    rules.of(harm, view.policy(case).ok().and_then(|policy| policy.customers.as_ref()))
}

/// A container is off for its whole move. Rounded up to ten seconds: it is a forecast.
fn off_for(guest: GuestId, plan: &Plan, view: &View) -> Period {
    let expected = plan.moves.iter().find(|step| step.guest == guest).and_then(|step| step.expected);
    let secs = expected.map_or(0, |expected| expected.ends.saturating_sub(expected.begins));
    Period::secs(secs.max(view.rates().restart_ms.value.div_ceil(1000)).next_multiple_of(10))
}
