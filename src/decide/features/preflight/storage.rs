//! Checks whether the node, or a guest that stops with it, serves a shared storage, and whether DRBD needs the node. The
//! check is omitted if there is nothing to report.

use std::collections::BTreeSet;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{ClusterLayout, ClusterSnapshot, DRBD_STORAGE_TYPE};
use pitlane_model::rules::recovery::RecoveryRules;
use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{GuestWait, StorageWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::cluster_needs::{
    ServedStorage, StorageUse, drbd_volumes, find_drbd_obstacle, may_store_data_on_members, storage_layout,
    storages_served_by_node_or_guests,
};
use crate::view::{LastReading, Reading};

pub(super) fn check_served_storage(context: &CheckContext) -> Option<VerdictCheck> {
    let result = evaluate_served_storage(context, context.view.cluster().if_known("every other check reports it")?)
        .transpose()?;
    Some(context.finish_check(CheckName::Storage, &context.view.seen.storage.layout, result))
}

fn evaluate_served_storage(context: &CheckContext, cluster: &ClusterSnapshot) -> Result<Option<CheckResult>, Wait> {
    let Some(layout) = storage_layout(context.node, context.view)? else { return Ok(None) };
    let served = storages_served_by_node_or_guests(context.node, context.view)?;
    let rules = &context.view.rules.recovery;

    let mut obstacles = Vec::new();
    let mut warnings = missing_storage_server_warnings(rules, cluster);
    let stopping =
        if served.iter().any(|one| one.guest.is_some()) { stopping_guests(context)? } else { BTreeSet::new() };
    for one in served.iter().filter(|one| one.is_interrupted(&stopping, cluster)) {
        match one.find_use(context.node, cluster, context.view) {
            StorageUse::InUse(obstacle) => obstacles.push(obstacle),
            StorageUse::Unknown(wait) => return Err(wait),
            StorageUse::Unused => warnings.push(Wait::Storage(StorageWait::StorageGoesOffline {
                storage: one.name.to_owned(),
                guest: one.guest,
            })),
        }
    }

    obstacles.extend(find_drbd_obstacle(context.node, context.view));

    let drbd = layout.has_drbd().then(|| drbd_volumes(context.node, context.view));
    let unread = layout.stores.iter().filter(|(name, store)| {
        // If unknown, DRBD gets the warning.
        let is_read = store.kind == DRBD_STORAGE_TYPE && matches!(drbd, Some(Ok(_)));
        !is_read && may_store_data_on_members(name, store, rules) && served.iter().all(|one| one.name != *name)
    });
    warnings.extend(unread.map(|(name, store)| {
        Wait::Storage(StorageWait::StorageCopiesUnknown { storage: name.clone(), kind: store.kind.clone() })
    }));

    if context.view.seen.pve.privileges.last_known("the check of privileges reports it").is_some_and(|privileges| {
        !["Datastore.Audit", "Datastore.AllocateSpace"].iter().any(|one| privileges.has_privilege(one, "/storage"))
    }) {
        warnings.push(StorageWait::StorageServersHidden.into());
    } else {
        warnings.extend(missing_storage_warnings(rules, layout));
    }

    if served.is_empty() && warnings.is_empty() && drbd.is_none() {
        return Ok(None);
    }
    let servers = describe_served_storages(&served);
    let mut result = CheckResult::new(match drbd {
        Some(Ok(volumes)) => format!("{servers}; DRBD has {} on the node", format_count(volumes.len(), "volume")),
        Some(Err(wait)) => format!("{servers}; DRBD is unread: {wait}"),
        None => servers,
    });
    obstacles.into_iter().for_each(|obstacle| result.add_blocker(obstacle));
    warnings.into_iter().for_each(|warning| result.add_warning(warning));
    Ok(Some(result))
}

/// The guests that the plan shuts down, or that could leave the node only by being shut down.
fn stopping_guests(context: &CheckContext) -> Result<BTreeSet<GuestId>, Wait> {
    let planned = context.plan_result()?;
    let unmovable = planned.stuck.iter().filter_map(|wait| match wait {
        Wait::Guest(GuestWait::Unmovable { guest, .. }) => Some(*guest),
        _ => None,
    });
    Ok(planned.plan.stops.keys().copied().chain(unmovable).collect())
}

fn missing_storage_server_warnings(rules: &RecoveryRules, cluster: &ClusterSnapshot) -> Vec<Wait> {
    let nodes = rules.served_by_node.iter().filter(|(_, node)| !cluster.nodes.contains_key(*node));
    let guests = rules.served_by.iter().filter(|(_, guest)| !cluster.guests.contains_key(guest));
    let nodes = nodes.map(|(storage, node)| (storage, format!("node {node}")));
    let all = nodes.chain(guests.map(|(storage, guest)| (storage, format!("guest {guest}"))));
    all.map(|(storage, server)| Wait::Storage(StorageWait::StorageServerMissing { storage: storage.clone(), server }))
        .collect()
}

/// A misspelled name leaves the server of the real storage unprotected. Another letter case is understood.
fn missing_storage_warnings(rules: &RecoveryRules, layout: &ClusterLayout) -> Vec<Wait> {
    let mut names: BTreeSet<&String> = rules.served_by.keys().chain(rules.served_by_node.keys()).collect();
    names.retain(|name| !layout.stores.keys().any(|listed| listed.eq_ignore_ascii_case(name)));
    names.into_iter().map(|name| Wait::Storage(StorageWait::ServedStorageMissing { storage: name.clone() })).collect()
}

fn describe_served_storages(served: &[ServedStorage]) -> String {
    if served.is_empty() {
        return "no storage names the node or one of its guests as its server".to_owned();
    }
    let each = served.iter().map(|one| match one.guest {
        Some(guest) => format!("guest {guest} serves {}", one.name),
        None => format!("the node serves {}", one.name),
    });
    each.collect::<Vec<_>>().join(", ")
}
