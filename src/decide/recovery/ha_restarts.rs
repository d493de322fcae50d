//! Where HA starts the guests of a dead node, by the rules that were saved with the guests' configurations. HA looks neither at
//! memory nor at what a guest needs, so the node that it chooses may be unable to run the guest.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::HaRules;
use pitlane_model::recovery::Will;

use super::facts::Facts;
use super::rooms::Rooms;
use crate::ha::{self, BasicScheduler, Forecast};
use crate::placement::{Arrival, Unmet};

pub struct HaRestarts<'a> {
    /// `None`: they could never be read.
    rules: Option<&'a HaRules>,
    in_service: BTreeSet<&'a NodeName>,
    /// For each node's death, where the scheduler can be predicted.
    forecasts: BTreeMap<&'a NodeName, Forecast>,
}

impl<'a> HaRestarts<'a> {
    pub fn new(in_service: BTreeSet<&'a NodeName>, facts: &Facts<'a>) -> Self {
        let rules = facts.view.ha_rules().ok().or(facts.cluster.ha_rules.as_ref());
        let (managed, unmanaged): (Vec<&Will>, Vec<_>) =
            facts.wills.values().filter(|will| will.runs).partition(|will| will.ha);
        let places = managed.iter().map(|will| (will.guest, vec![&will.node])).collect();
        let scheduler = rules
            .and_then(|rules| BasicScheduler::new(rules, places, unmanaged.iter().map(|will| &will.node)));
        let mut by_node: BTreeMap<&NodeName, Vec<_>> = BTreeMap::new();
        for will in managed {
            by_node.entry(&will.node).or_default().push((will.guest, will.kind));
        }
        let forecast = |(node, guests): (&'a NodeName, Vec<_>)| {
            let others = in_service.iter().copied().filter(|other| *other != node).collect();
            Some((node, scheduler.as_ref()?.distribute(guests.into_iter(), &others)))
        };
        let forecasts = by_node.into_iter().filter_map(forecast).collect();
        Self { rules, in_service, forecasts }
    }

    /// The nodes that HA's rules allow.
    ///
    /// # Errors
    /// There is none, with the reason.
    pub fn candidates(&self, will: &Will) -> Result<BTreeSet<&'a NodeName>, String> {
        if let Some(why) =
            self.forecasts.get(&will.node).and_then(|forecast| forecast.stalls.get(&will.guest))
        {
            return Err(why.clone());
        }
        let others = self.in_service.iter().copied().filter(|node| **node != will.node).collect();
        ha::allowed_among(will.guest, &others, self.rules.unwrap_or(&HaRules::default()))
    }

    pub fn predicted(&self, will: &Will) -> Option<&NodeName> {
        self.forecasts.get(&will.node)?.to.get(&will.guest)
    }
}

/// What keeps HA from starting the guest, and what may. `replicas`: the only nodes that have its disks, if these are local.
pub fn find_obstacles(will: &Will, replicas: Option<&BTreeSet<&NodeName>>, rooms: &Rooms) -> Vec<Unmet> {
    let unmet = |reason, remedy: &str, is_certain| Unmet { reason, remedy: remedy.to_owned(), is_certain };
    let candidates = match rooms.ha.candidates(will) {
        Ok(candidates) => candidates,
        Err(why) => return vec![unmet(format!("HA has no place for it: {why}"), "change the HA rule", true)],
    };
    let Some(expected) = rooms.expected_by_ha(will) else { return Vec::new() };
    let needs = rooms.needs(will, Arrival::StartByHa);
    let unfit = |node: &NodeName| {
        let lacks_disks = replicas.is_some_and(|nodes| !nodes.contains(node));
        let remedy = "give it an HA rule with only its own node and those of its replicas";
        lacks_disks
            .then(|| unmet(format!("{node} has no replica of its disks"), remedy, true))
            .or_else(|| rooms.unmet_on(&needs, node))
    };
    // After a failed start HA tries one more node, so an unfit node is fatal only where no fit one is left.
    let fit = [&expected].into_iter().chain(candidates.iter().copied()).find(|node| unfit(node).is_none());
    let Some(fit) = fit else {
        return Vec::from_iter(rooms.obstacle_to(will, &needs, &expected).or_else(|| unfit(&expected)));
    };
    let mut all = Vec::from_iter(rooms.obstacle_to(will, &needs, fit));
    all.extend(candidates.iter().find_map(|node| Some((node, unfit(node)?))).map(|(node, why)| {
        let remedy = format!("{}; or keep it off {node} with an HA rule", why.remedy);
        let remedy = if replicas.is_some_and(|nodes| !nodes.contains(node)) { &why.remedy } else { &remedy };
        unmet(format!("HA may choose {node} first, but {}", why.reason), remedy, false)
    }));
    all.extend(rooms.doubts(&needs, fit));
    if rooms.ha.rules.is_none() {
        let remedy = "give the token Sys.Audit on /, or wait for the next reading";
        all.push(unmet("HA's rules could not be read".to_owned(), remedy, false));
    }
    all
}
