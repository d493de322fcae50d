//! Detects alerts that use the same host name with two different domains. One of the two machines must belong to
//! another site, so pitlane acts on neither alert. The check applies only while no domain is configured for this
//! cluster. A host name that appears with only one domain is accepted.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::alert::AlertEpisode;
use pitlane_model::alert::matcher::Labels;
use pitlane_model::alert::site::{domain_of_host, is_related_domain};
use pitlane_model::fault::UnmappedReason;
use pitlane_model::rules::NodeMapping;

/// The host names that alerts use with two different domains.
pub(crate) struct AmbiguousHostNames<'a> {
    mapping: &'a NodeMapping,
    names: BTreeSet<String>,
}

impl<'a> AmbiguousHostNames<'a> {
    pub(crate) fn from_episodes(episodes: &[AlertEpisode], mapping: &'a NodeMapping) -> Self {
        let mut domains: BTreeMap<String, String> = BTreeMap::new();
        let mut names = BTreeSet::new();
        if mapping.site.domains.is_empty() {
            for (_, value) in
                episodes.iter().flat_map(|episode| unmapped_labels_naming_a_machine(&episode.labels, mapping))
            {
                let Some(domain) = domain_of_host(value) else { continue };
                let first = domains.entry(short_host_name(value)).or_insert_with(|| domain.clone());
                if !is_related_domain(first, &domain) {
                    names.insert(short_host_name(value));
                }
            }
        }
        Self { mapping, names }
    }

    /// Returns why this alert may be about another site's machine.
    pub(crate) fn why_alert_may_concern_other_site(&self, labels: &Labels) -> Option<UnmappedReason> {
        if self.names.is_empty() {
            return None;
        }
        let (label, value) = unmapped_labels_naming_a_machine(labels, self.mapping)
            .find(|(_, value)| domain_of_host(value).is_some() && self.names.contains(&short_host_name(value)))?;
        Some(UnmappedReason::OtherSite { label: label.to_owned(), value: value.to_owned() })
    }
}

/// Returns the labels that name a machine, except those whose value is in the configured map.
fn unmapped_labels_naming_a_machine<'a>(
    labels: &'a Labels,
    mapping: &'a NodeMapping,
) -> impl Iterator<Item = (&'a str, &'a str)> {
    let named = mapping.node_labels.iter().filter_map(|label| Some((label.as_str(), labels.get(label)?)));
    named.filter(|(_, value)| !mapping.map.contains_key(*value))
}

fn short_host_name(machine: &str) -> String {
    machine.split('.').next().unwrap_or(machine).to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::secs_after_noon;

    fn episode_for_node(node: &str) -> AlertEpisode {
        let labels = Labels::from([("node", node)]);
        AlertEpisode {
            fingerprint: node.into(),
            labels,
            starts_at: secs_after_noon(0),
            received_at: secs_after_noon(0),
            ends_at: None,
            annotations: Default::default(),
        }
    }

    #[test]
    fn one_name_in_two_domains_is_doubted_until_somebody_says_which_is_ours() {
        let all =
            ["pve1.paris.example.org", "pve1.berlin.example.org", "pve2.dc2.example.org", "pve1"].map(episode_for_node);
        let doubted = |mapping: &NodeMapping| {
            let namesakes = AmbiguousHostNames::from_episodes(&all, mapping);
            all.iter().map(|one| namesakes.why_alert_may_concern_other_site(&one.labels).is_some()).collect::<Vec<_>>()
        };
        let mut mapping = NodeMapping::default();
        assert_eq!(doubted(&mapping), [true, true, false, false]);
        mapping.site.domains.insert("berlin.example.org".to_owned());
        assert_eq!(doubted(&mapping), [false; 4], "the resolver knows now");
    }
}
