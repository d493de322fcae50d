//! Machines of one name in two domains, where the configuration names no domain as ours: one of them is another site's, and
//! neither is believed until it does. A domain alone proves nothing.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::alert::Episode;
use pitlane_model::alert::site::{akin, domain};
use pitlane_model::fault::Misfit;
use pitlane_model::matcher::Labels;
use pitlane_model::rules::Mapping;

/// Names that alerts use with two domains.
pub struct Namesakes<'a> {
    mapping: &'a Mapping,
    names: BTreeSet<String>,
}

impl<'a> Namesakes<'a> {
    pub fn of(episodes: &[Episode], mapping: &'a Mapping) -> Self {
        let mut domains: BTreeMap<String, String> = BTreeMap::new();
        let mut names = BTreeSet::new();
        if mapping.site.domains.is_empty() {
            for (_, value) in episodes.iter().flat_map(|episode| machines(&episode.labels, mapping)) {
                let Some(domain) = domain(value) else { continue };
                let first = domains.entry(short(value)).or_insert_with(|| domain.clone());
                if !akin(first, &domain) {
                    names.insert(short(value));
                }
            }
        }
        Self { mapping, names }
    }

    /// Why this alert may be about another site's machine.
    pub fn doubt(&self, labels: &Labels) -> Option<Misfit> {
        if self.names.is_empty() {
            return None;
        }
        let (label, value) = machines(labels, self.mapping)
            .find(|(_, value)| domain(value).is_some() && self.names.contains(&short(value)))?;
        Some(Misfit::Elsewhere { label: label.to_owned(), value: value.to_owned() })
    }
}

/// Labels that name a machine, without those that the map knows.
fn machines<'a>(labels: &'a Labels, mapping: &'a Mapping) -> impl Iterator<Item = (&'a str, &'a str)> {
    let named = mapping.node_labels.iter().filter_map(|label| Some((label.as_str(), labels.get(label)?)));
    named.filter(|(_, value)| !mapping.map.contains_key(*value))
}

fn short(machine: &str) -> String {
    machine.split('.').next().unwrap_or(machine).to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::at;

    fn episode(node: &str) -> Episode {
        let labels = Labels::from([("node", node)]);
        Episode { fingerprint: node.into(), labels, starts_at: at(0), received_at: at(0), ends_at: None }
    }

    #[test]
    fn one_name_in_two_domains_is_doubted_until_somebody_says_which_is_ours() {
        let all = ["pve1.paris.example.org", "pve1.berlin.example.org", "pve2.dc2.example.org", "pve1"]
            .map(episode);
        let doubted = |mapping: &Mapping| {
            let namesakes = Namesakes::of(&all, mapping);
            all.iter().map(|one| namesakes.doubt(&one.labels).is_some()).collect::<Vec<_>>()
        };
        let mut mapping = Mapping::default();
        assert_eq!(doubted(&mapping), [true, true, false, false]);
        mapping.site.domains.insert("berlin.example.org".to_owned());
        assert_eq!(doubted(&mapping), [false; 4], "the resolver knows now");
    }
}
