//! Predicts where HA restarts the guests of a dead node, using the HA rules saved with the guests' configurations. HA
//! considers neither memory nor a guest's requirements, so the node that it chooses may be unable to run the guest.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{HaRuleDoubt, HaRules};
use pitlane_model::recovery::GuestRecoveryInfo;
use pitlane_model::time::Time;

use super::capacity::RecoveryCapacity;
use super::facts::RecoveryFacts;
use crate::rules::ha::{BasicScheduler, HaForecast, nodes_allowed_by_node_affinity};
use crate::rules::placement::{ArrivalMethod, UnmetRequirement};
use crate::view::Reading;

pub(crate) struct HaRestarts<'a> {
    /// `None` if the HA rules have never been read successfully.
    pub(super) rules: Option<&'a HaRules>,
    in_service: BTreeSet<&'a NodeName>,
    /// HA's placement after the failure of each node, if the scheduler can be predicted.
    forecasts: BTreeMap<&'a NodeName, HaForecast>,
}

impl<'a> HaRestarts<'a> {
    pub(crate) fn new(in_service: BTreeSet<&'a NodeName>, facts: &RecoveryFacts<'a>) -> Self {
        let rules = facts.view.ha_rules().if_known("the catalog's copy counts").or(facts.cluster.ha_rules.as_ref());
        let (managed, unmanaged): (Vec<&GuestRecoveryInfo>, Vec<_>) = facts
            .guests
            .values()
            .filter(|recovery_info| recovery_info.was_running)
            .partition(|recovery_info| recovery_info.ha);

        let places = managed.iter().map(|recovery_info| (recovery_info.guest, vec![&recovery_info.node])).collect();
        let scheduler = rules.and_then(|rules| {
            BasicScheduler::new(rules, places, unmanaged.iter().map(|recovery_info| &recovery_info.node))
        });

        let mut by_node: BTreeMap<&NodeName, Vec<_>> = BTreeMap::new();
        for recovery_info in managed {
            by_node.entry(&recovery_info.node).or_default().push((recovery_info.guest, recovery_info.kind));
        }
        let forecast = |(node, guests): (&'a NodeName, Vec<_>)| {
            let others = in_service.iter().copied().filter(|other| *other != node).collect();
            Some((node, scheduler.as_ref()?.distribute_guests(guests.into_iter(), &others)))
        };
        let forecasts = by_node.into_iter().filter_map(forecast).collect();
        Self { rules, in_service, forecasts }
    }

    /// Returns the nodes on which HA's rules allow the guest to restart.
    ///
    /// # Errors
    /// The reason, if there is no such node.
    pub(crate) fn allowed_nodes_or_reason(
        &self,
        recovery_info: &GuestRecoveryInfo,
    ) -> Result<BTreeSet<&'a NodeName>, String> {
        if let Some(why) =
            self.forecasts.get(&recovery_info.node).and_then(|forecast| forecast.stalls.get(&recovery_info.guest))
        {
            return Err(why.clone());
        }
        let others = self.in_service.iter().copied().filter(|node| **node != recovery_info.node).collect();
        nodes_allowed_by_node_affinity(recovery_info.guest, &others, self.rules.unwrap_or(&HaRules::default()))
    }

    /// The time of the oldest replica that HA may start. HA does not consider their age.
    pub(crate) fn oldest_replica_time(&self, recovery_info: &GuestRecoveryInfo) -> Option<Time> {
        let allowed = self.allowed_nodes_or_reason(recovery_info).if_known("HA has no node for the guest")?;
        let jobs =
            recovery_info.replicas.iter().filter(|job| job.target.as_ref().is_some_and(|node| allowed.contains(node)));
        jobs.filter_map(|job| job.synced).min()
    }

    pub(crate) fn predicted_node(&self, recovery_info: &GuestRecoveryInfo) -> Option<&NodeName> {
        self.forecasts.get(&recovery_info.node)?.to.get(&recovery_info.guest)
    }
}

/// Returns what certainly or possibly keeps HA from starting the guest. If its disks are local, `replica_nodes` are the
/// only nodes that have them.
pub(crate) fn find_ha_start_obstacles(
    recovery_info: &GuestRecoveryInfo,
    replica_nodes: Option<&BTreeSet<&NodeName>>,
    capacity: &RecoveryCapacity,
) -> Vec<UnmetRequirement> {
    let unmet = |reason, remedy: &str, is_certain| UnmetRequirement {
        reason,
        remedy: remedy.to_owned(),
        is_certain,
        risk: None,
    };
    let candidates = match capacity.ha.allowed_nodes_or_reason(recovery_info) {
        Ok(candidates) => candidates,
        Err(why) => return vec![unmet(format!("HA has no node for it: {why}"), "change the HA rule", true)],
    };
    let Some(expected) = capacity.expected_ha_target(recovery_info) else { return Vec::new() };

    let needs = capacity.guest_needs(recovery_info, ArrivalMethod::StartByHa);
    let unfit = |node: &NodeName| {
        let lacks_disks = replica_nodes.is_some_and(|nodes| !nodes.contains(node));
        let remedy = "give it an HA rule with only its own node and those of its replicas";
        lacks_disks
            .then(|| unmet(format!("{node} has no replica of its disks"), remedy, true))
            .or_else(|| capacity.unmet_requirement(&needs, node))
    };

    // After a failed start HA tries one more node, so an unsuitable node is fatal only if no suitable one is left.
    let fit = [&expected].into_iter().chain(candidates.iter().copied()).find(|node| unfit(node).is_none());
    let Some(fit) = fit else {
        return Vec::from_iter(capacity.start_obstacle(recovery_info, &needs, &expected).or_else(|| unfit(&expected)));
    };

    let mut all = Vec::from_iter(capacity.start_obstacle(recovery_info, &needs, fit));
    all.extend(candidates.iter().find_map(|node| Some((node, unfit(node)?))).map(|(node, why)| {
        let remedy = format!("{}; or keep it off {node} with an HA rule", why.remedy);
        let remedy = if replica_nodes.is_some_and(|nodes| !nodes.contains(node)) { &why.remedy } else { &remedy };
        unmet(format!("HA may choose {node} first, but {}", why.reason), remedy, false)
    }));
    all.extend(capacity.possible_start_obstacles(&needs, fit));

    if let Some(HaRuleDoubt::UnknownValue(what)) =
        capacity.ha.rules.and_then(|rules| rules.doubts.get(&recovery_info.guest))
    {
        all.push(unmet(format!("pitlane does not know {what}"), "update pitlane", false));
    }
    if capacity.ha.rules.is_none() {
        let remedy = "give the token Sys.Audit on /, or wait for the next reading";
        all.push(unmet("HA's rules could not be read".to_owned(), remedy, false));
    }
    all
}
