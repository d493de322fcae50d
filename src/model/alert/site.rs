//! Whose alerts: one Alertmanager may serve several sites, each with a `pve1`.

use std::collections::BTreeSet;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::labels::Labels;

/// The label that names a cluster, where there is but one.
pub const LABEL: &str = "cluster";

/// How alerts name this site. What is not known distinguishes nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Site {
    /// What the label `cluster` says of our alerts.
    pub clusters: BTreeSet<String>,
    /// Domains of our members.
    pub domains: BTreeSet<String>,
    /// The configuration sets how the label names us: no hint about it is needed.
    #[serde(default)]
    pub said: bool,
}

impl Site {
    /// The value of the label `cluster`, where it names another one.
    pub fn other_cluster<'a>(&self, labels: &'a Labels) -> Option<&'a str> {
        let named = labels.get(LABEL).filter(|named| !named.trim().is_empty())?;
        let own = self.clusters.iter().any(|name| name.eq_ignore_ascii_case(named.trim()));
        (!self.clusters.is_empty() && !own).then_some(named)
    }

    /// Is `pve1.paris.example.org` a machine of another site? Only a domain of ours decides: that of a site which names none
    /// stands for nothing.
    pub fn other_domain(&self, machine: &str) -> bool {
        let Some(domain) = domain(machine).filter(|_| !self.domains.is_empty()) else { return false };
        !self.domains.iter().any(|own| akin(&domain, own))
    }
}

/// `pve1.Paris.example.org` → `paris.example.org`; `None` for a name alone and for an address.
pub fn domain(machine: &str) -> Option<String> {
    let machine = machine.trim_end_matches('.');
    let domain = machine.split_once('.').map(|(_, domain)| domain.to_ascii_lowercase())?;
    (machine.parse::<IpAddr>().is_err() && !domain.is_empty()).then_some(domain)
}

/// `mgmt.example.org` and `example.org` are one site's.
pub fn akin(one: &str, other: &str) -> bool {
    let within = |one: &str, other: &str| {
        one.strip_suffix(other).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
    };
    within(one, other) || within(other, one)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn site(clusters: &[&str], domains: &[&str]) -> Site {
        let set = |all: &[&str]| all.iter().map(|one| (*one).to_owned()).collect();
        Site { clusters: set(clusters), domains: set(domains), said: false }
    }

    #[test]
    fn another_clusters_name_is_another_clusters_and_none_says_nothing() {
        let named = |site: &Site, value: &str| site.other_cluster(&Labels::from([(LABEL, value)])).is_some();
        let berlin = site(&["berlin", "prod-1"], &[]);
        for (value, other) in
            [("paris", true), ("berlin", false), ("Berlin", false), ("prod-1", false), ("", false)]
        {
            assert_eq!(named(&berlin, value), other, "{value}");
        }
        assert!(!named(&Site::default(), "paris"), "we do not know our own name");
    }

    #[test]
    fn a_domain_is_held_against_ours_where_we_know_one() {
        for (site, machine, other) in [
            (site(&[], &["berlin.example.org"]), "pve1.paris.example.org", true),
            (site(&[], &["berlin.example.org"]), "pve1.berlin.example.org", false),
            (site(&[], &["mgmt.example.org"]), "pve1.example.org", false),
            (site(&[], &["berlin.example.org"]), "PVE1.Berlin.example.org.", false),
            (site(&[], &["berlin.example.org"]), "pve1", false),
            (site(&[], &["berlin.example.org"]), "10.0.0.1", false),
            (site(&["lab"], &[]), "pve1.dc2.example.org", false),
        ] {
            assert_eq!(site.other_domain(machine), other, "{machine} for {site:?}");
        }
    }
}
