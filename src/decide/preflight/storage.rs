//! Does the node, or a guest that stops with it, serve a shared storage? The check is left out where there is nothing to say.

use std::collections::BTreeSet;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::Opinion;
use pitlane_model::recovery::RecoveryRules;
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;

use super::question::{CheckResult, Question};
use crate::cluster_needs::replicated_storage::may_be_on_members;
use crate::cluster_needs::served_storage::{Served, layout, served_on};

pub(super) fn check(q: &Question) -> Option<Check> {
    // Without the cluster every other check is unknown already.
    let result = find(q, q.view.cluster().ok()?).transpose()?;
    Some(q.answer(CheckName::Storage, &q.view.seen.storage.layout, result))
}

fn find(q: &Question, cluster: &Opinion) -> Result<Option<CheckResult>, Wait> {
    let Some(layout) = layout(q.node, q.view)? else { return Ok(None) };
    let (served, rules) = (served_on(q.node, q.view)?, &q.view.rules.recovery);
    let (mut obstacles, mut warnings) = (Vec::new(), missing_servers(rules, cluster));
    let stopping = if served.iter().any(|one| one.guest.is_some()) { stopping(q)? } else { BTreeSet::new() };
    for one in served.iter().filter(|one| one.is_interrupted(&stopping, cluster)) {
        match one.obstacle(q.node, q.view)? {
            Some(obstacle) => obstacles.push(obstacle),
            None => {
                warnings.push(Wait::StorageGoesOffline { storage: one.name.to_owned(), guest: one.guest })
            }
        }
    }
    let replicated = layout.stores.iter().filter(|(name, store)| {
        may_be_on_members(name, store, rules) && served.iter().all(|one| one.name != *name)
    });
    warnings.extend(
        replicated.map(|(name, store)| Wait::StorageCopiesUnknown {
            storage: name.clone(),
            kind: store.kind.clone(),
        }),
    );
    if q.view.seen.pve.privileges.any_age().is_some_and(|privileges| {
        !["Datastore.Audit", "Datastore.AllocateSpace"].iter().any(|one| privileges.allows(one, "/storage"))
    }) {
        warnings.push(Wait::StorageServersHidden);
    }
    if served.is_empty() && warnings.is_empty() {
        return Ok(None);
    }
    let mut result = CheckResult::new(reading(&served));
    obstacles.into_iter().for_each(|obstacle| result.block(obstacle));
    warnings.into_iter().for_each(|warning| result.warn(warning));
    Ok(Some(result))
}

/// Guests that the plan shuts down, or could only get off the node that way.
fn stopping(q: &Question) -> Result<BTreeSet<GuestId>, Wait> {
    let planned = q.planned()?;
    let unmovable = planned.stuck.iter().filter_map(|wait| match wait {
        Wait::Unmovable { guest, .. } => Some(*guest),
        _ => None,
    });
    Ok(planned.plan.stops.keys().copied().chain(unmovable).collect())
}

fn missing_servers(rules: &RecoveryRules, cluster: &Opinion) -> Vec<Wait> {
    let nodes = rules.served_by_node.iter().filter(|(_, node)| !cluster.nodes.contains_key(*node));
    let guests = rules.served_by.iter().filter(|(_, guest)| !cluster.guests.contains_key(guest));
    let nodes = nodes.map(|(storage, node)| (storage, format!("node {node}")));
    let all = nodes.chain(guests.map(|(storage, guest)| (storage, format!("guest {guest}"))));
    all.map(|(storage, server)| Wait::StorageServerMissing { storage: storage.clone(), server }).collect()
}

fn reading(served: &[Served]) -> String {
    if served.is_empty() {
        return "no storage names the node or one of its guests as its server".to_owned();
    }
    let each = served.iter().map(|one| match one.guest {
        Some(guest) => format!("guest {guest} serves {}", one.name),
        None => format!("the node serves {}", one.name),
    });
    each.collect::<Vec<_>>().join(", ")
}
