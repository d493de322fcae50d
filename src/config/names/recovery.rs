//! Compares the storages and guests under `recovery` with the cluster's lists, which lack what the token may not see.

use pitlane_model::rules::recovery::RecoveryRules;
use pitlane_model::text::spelling::nearest_name;

use super::{Mismatch, ReportedNames, UnknownName};

pub(super) fn find_unknown_storages(rules: &RecoveryRules, reported: &ReportedNames) -> Vec<UnknownName> {
    let Some(storages) = &reported.storages else { return Vec::new() };
    let mut named: Vec<(&str, &String)> = Vec::new();
    named.extend(rules.served_by.keys().map(|name| ("recovery.served_by", name)));
    named.extend(rules.served_by_node.keys().map(|name| ("recovery.served_by_node", name)));
    named.extend(rules.served_outside.iter().map(|name| ("recovery.served_outside", name)));
    for rate in &rules.rates {
        named.extend(std::iter::once(&rate.from).chain(&rate.to).map(|name| ("recovery.rates", name)));
    }
    if let Some(tests) = &rules.tests {
        named.extend(tests.storage.iter().map(|name| ("recovery.tests.storage", name)));
        named.extend(tests.storage_by_node.values().map(|name| ("recovery.tests.storage_by_node", name)));
    }
    named.retain(|(_, name)| !storages.contains(*name));
    let unknown = named.into_iter().map(|(key, name)| {
        let nearest = nearest_name(name, storages.iter().map(String::as_str));
        let reason = "is not a storage that the cluster lists".to_owned();
        Mismatch { reason, nearest, is_certain: nearest.is_some() }.describe(key, name)
    });
    unknown.collect()
}

pub(super) fn find_unknown_guests(rules: &RecoveryRules, reported: &ReportedNames) -> Vec<UnknownName> {
    let Some(guests) = &reported.guests else { return Vec::new() };
    let mut named: Vec<_> = rules.first.iter().map(|id| ("recovery.first", *id)).collect();
    named.extend(rules.served_by.values().map(|id| ("recovery.served_by", *id)));
    named.extend(rules.guests_with_accepted_loss.iter().map(|id| ("recovery.accept", *id)));
    named.extend(
        rules.tests.iter().flat_map(|tests| &tests.tested_only_on_request).map(|id| ("recovery.tests.skip", *id)),
    );
    named.retain(|(_, id)| !guests.contains(id));
    let mismatch =
        Mismatch { reason: "is not a guest that the cluster lists".to_owned(), nearest: None, is_certain: false };
    named.into_iter().map(|(key, id)| mismatch.describe(key, &id.to_string())).collect()
}
