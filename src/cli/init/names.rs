//! The members' DNS names: their domains, which tell our alerts from another site's, and the names in their certificates.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;

use super::pairs;
use super::place::Place;
use crate::Local;
use crate::args::DiscoverArgs;

/// What `hostname -d` says on the members.
pub fn domains(parts: &BTreeMap<String, String>) -> BTreeSet<String> {
    let is_domain = |text: &String| {
        text.split('.')
            .all(|label| !label.is_empty() && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '-'))
    };
    pairs(parts, "domains")
        .into_values()
        .map(|domain| domain.to_ascii_lowercase())
        .filter(is_domain)
        .collect()
}

/// Member → URL, if every member answers under the name in its certificate and this machine's authorities vouch for it. Such
/// certificates need no pin, so their renewal changes nothing. Otherwise empty: one cluster is trusted in one way.
pub async fn trusted_urls(
    place: &Place,
    parts: &BTreeMap<String, String>,
    local: &dyn Local,
) -> BTreeMap<String, String> {
    let urls = pairs(parts, "urls");
    if !urls.keys().eq(pairs(parts, "members").keys()) {
        return BTreeMap::new();
    }
    let mut checks = Vec::new();
    for (node, url) in &urls {
        let args = by_name(place, url);
        // A shared name may lead to another member.
        checks.push(
            async move { local.discover(&args).await.is_ok_and(|found| found.member.as_str() == node) },
        );
    }
    let all_trusted = join_all(checks).await.into_iter().all(|trusted| trusted);
    if all_trusted { urls } else { BTreeMap::new() }
}

/// With the authorities of this machine.
pub fn by_name(place: &Place, url: &str) -> DiscoverArgs {
    DiscoverArgs {
        endpoint: url.to_owned(),
        api_token_file: place.path("secrets/proxmox"),
        api_ca_file: None,
        fingerprint: None,
    }
}
