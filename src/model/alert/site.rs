//! Decides whether an alert belongs to this site. One Alertmanager may serve several sites that each have a `pve1`.

use std::collections::BTreeSet;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use super::labels::Labels;

/// The label that names the cluster when only one cluster is configured.
pub const CLUSTER_LABEL: &str = "cluster";

/// The label values and domains by which this site's alerts are recognized. If one of the sets is empty, alerts are not
/// checked against it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlertSite {
    /// The values that the `cluster` label has in this site's alerts.
    pub clusters: BTreeSet<String>,
    /// The DNS domains of this site's members.
    pub domains: BTreeSet<String>,
    /// Whether the configuration sets the values of the `cluster` label explicitly. If it does not, operators may be
    /// shown a hint about these values.
    #[serde(rename = "said", default)]
    pub configured: bool,
}

impl AlertSite {
    /// The value of the `cluster` label, if it names a different cluster.
    pub fn foreign_cluster_name<'a>(&self, labels: &'a Labels) -> Option<&'a str> {
        let named = labels.get(CLUSTER_LABEL).filter(|named| !named.trim().is_empty())?;
        let own = self.clusters.iter().any(|name| name.eq_ignore_ascii_case(named.trim()));
        (!self.clusters.is_empty() && !own).then_some(named)
    }

    /// Whether a host name such as `pve1.paris.example.org` belongs to another site. Always false if this site has no
    /// known domain.
    pub fn is_foreign_host(&self, host: &str) -> bool {
        let Some(domain) = domain_of_host(host).filter(|_| !self.domains.is_empty()) else { return false };
        !self.domains.iter().any(|own| is_related_domain(&domain, own))
    }
}

/// Returns the domain of a host name in lower case: `paris.example.org` for `pve1.Paris.example.org`. Returns `None`
/// for an IP address or a name without a domain.
pub fn domain_of_host(host: &str) -> Option<String> {
    let host = host.trim_end_matches('.');
    let domain = host.split_once('.').map(|(_, domain)| domain.to_ascii_lowercase())?;
    (host.parse::<IpAddr>().is_err() && !domain.is_empty()).then_some(domain)
}

/// Whether one domain equals or contains the other, like `example.org` and `mgmt.example.org`.
pub fn is_related_domain(domain: &str, other_domain: &str) -> bool {
    let within = |domain: &str, other_domain: &str| {
        domain.strip_suffix(other_domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
    };
    within(domain, other_domain) || within(other_domain, domain)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn test_site(clusters: &[&str], domains: &[&str]) -> AlertSite {
        let set = |all: &[&str]| all.iter().map(|one| (*one).to_owned()).collect();
        AlertSite { clusters: set(clusters), domains: set(domains), configured: false }
    }

    #[test]
    fn only_a_different_cluster_label_marks_an_alert_as_foreign() {
        let named = |site: &AlertSite, value: &str| {
            site.foreign_cluster_name(&Labels::from([(CLUSTER_LABEL, value)])).is_some()
        };
        let berlin = test_site(&["berlin", "prod-1"], &[]);
        for (value, other) in [("paris", true), ("berlin", false), ("Berlin", false), ("prod-1", false), ("", false)] {
            assert_eq!(named(&berlin, value), other, "{value}");
        }
        assert!(!named(&AlertSite::default(), "paris"), "we do not know our own name");
    }

    #[test]
    fn a_domain_is_compared_only_if_ours_is_known() {
        for (site, machine, other) in [
            (test_site(&[], &["berlin.example.org"]), "pve1.paris.example.org", true),
            (test_site(&[], &["berlin.example.org"]), "pve1.berlin.example.org", false),
            (test_site(&[], &["mgmt.example.org"]), "pve1.example.org", false),
            (test_site(&[], &["berlin.example.org"]), "PVE1.Berlin.example.org.", false),
            (test_site(&[], &["berlin.example.org"]), "pve1", false),
            (test_site(&[], &["berlin.example.org"]), "10.0.0.1", false),
            (test_site(&["lab"], &[]), "pve1.dc2.example.org", false),
        ] {
            assert_eq!(site.is_foreign_host(machine), other, "{machine} for {site:?}");
        }
    }
}
