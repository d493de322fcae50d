//! Resolves an alert's labels to a node. `instance` is the scrape target, often a BMC, so it is not assumed to be a
//! node's name.
//!
//! The methods are tried in this order: a configured label that names a member; the operator's map of BMC addresses and
//! serials; an instance that is a member's address or name; the host of the named Ceph daemon. If two methods disagree,
//! that is a conflict and is never acted on. [`resolve_node_with_explanation`] lists every method that was tried.

pub(crate) mod ambiguous_hosts;
mod exporters;
mod webhook_hosts;

use std::collections::BTreeMap;

use pitlane_model::alert::matcher::Labels;
use pitlane_model::alert::site::{AlertSite, CLUSTER_LABEL};
use pitlane_model::fault::UnmappedReason;
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::observed::{CephView, ClusterSnapshot};
use pitlane_model::rules::{CephSetup, NodeMapping, Rules};
use pitlane_model::text::address;
use pitlane_model::text::sanitize::is_deceptive_char;
use serde::Serialize;

/// The members that labels may name.
#[derive(Clone, Copy)]
pub struct ResolverCluster<'a> {
    pub members: &'a ClusterSnapshot,
    /// `None` if Ceph is absent or cannot be observed.
    pub ceph: Option<&'a CephView>,
}

/// One attempt to find a node from an alert's labels.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ResolveStep {
    /// The method: `label`, `map`, `address` or `daemon`.
    pub step: &'static str,
    /// The member that this attempt found, if any.
    pub node: Option<NodeName>,
    /// The label or map entry that named the member, such as `label hostname`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// The explanation for operators, such as `label node is pve1, the name of pve1`.
    pub text: String,
}

/// Returns the member that the labels refer to.
///
/// # Errors
/// The labels name no member, or two different ones.
pub(crate) fn resolve_node(
    labels: &Labels,
    rules: &Rules,
    cluster: ResolverCluster,
) -> Result<NodeName, UnmappedReason> {
    find_node_named_by_labels(labels, rules, cluster, None)
}

/// Returns every attempt to resolve the labels, and the combined result.
pub fn resolve_node_with_explanation(
    labels: &Labels,
    rules: &Rules,
    cluster: ResolverCluster,
) -> (Vec<ResolveStep>, Result<NodeName, UnmappedReason>) {
    let mut tried = Vec::new();
    let node = find_node_named_by_labels(labels, rules, cluster, Some(&mut tried));
    (tried, node)
}

/// Finds the member that the labels name. If `attempts` is given, each attempt is recorded in it. A turn passes `None`
/// to save that work, because it resolves every alert again.
fn find_node_named_by_labels(
    labels: &Labels,
    rules: &Rules,
    cluster: ResolverCluster,
    attempts: Option<&mut Vec<ResolveStep>>,
) -> Result<NodeName, UnmappedReason> {
    let mut search = NodeSearch { cluster, tried: attempts, found: None, in_unknown_domain: None, misfit: None };
    search.reject_foreign_cluster_label(labels, &rules.mapping.site);
    if let Some(check) = exporters::ceph_health_check_name(labels) {
        search.record_miss("label", || format!("label name is {check}, a health check of the whole Ceph cluster"));
        return Err(search.misfit.unwrap_or(UnmappedReason::CephWide { check: check.to_owned() }));
    }

    let non_member = search.match_labels_returning_first_non_member(labels, &rules.mapping);
    let non_member = non_member.or(search.match_webhook_host_returning_non_member(labels, &rules.mapping));
    search.match_labels_against_node_map(labels, &rules.mapping);
    // A node label names a machine that is not a member, so reject the alert. The methods below would only find the
    // member that runs the exporter.
    if let Some((label, value)) = non_member.filter(|_| search.found.is_none()) {
        search.misfit.get_or_insert(UnmappedReason::NotAMember { label, value });
    }

    search.match_instance_label(labels, &rules.mapping.site);
    search.match_ceph_daemon(labels, rules.ceph);

    // A name in an unknown domain counts only if another method finds the same member.
    if let Some((node, label, value)) = search.in_unknown_domain.take()
        && search.found.as_ref().is_none_or(|(found, _)| *found != node)
    {
        search.misfit.get_or_insert(UnmappedReason::OtherSite { label, value });
    }

    match (search.misfit, search.found) {
        (Some(misfit), _) => Err(misfit),
        (None, Some((node, _))) => Ok(node),
        (None, None) => Err(UnmappedReason::NoNode),
    }
}

struct NodeSearch<'a> {
    cluster: ResolverCluster<'a>,
    /// The attempts so far; `None` if no explanation is wanted.
    tried: Option<&'a mut Vec<ResolveStep>>,
    found: Option<(NodeName, String)>,
    /// Set if a label has a member's name followed by a domain that is not configured for this cluster. It holds that
    /// member, the label and the label's value.
    in_unknown_domain: Option<(NodeName, String, String)>,
    /// A reason to reject the alert. It overrules `found`.
    misfit: Option<UnmappedReason>,
}

impl NodeSearch<'_> {
    /// Records that a method found a member. The first such member wins; a later method that finds another is a
    /// conflict.
    fn record_match(
        &mut self,
        method: &'static str,
        node: NodeName,
        evidence: String,
        explanation: impl FnOnce() -> String,
    ) {
        let named_by = self.tried.is_some().then(|| evidence.clone());
        match &self.found {
            None => self.found = Some((node.clone(), evidence)),
            Some((first, first_by)) if *first != node => {
                self.misfit.get_or_insert(UnmappedReason::Conflict {
                    first: first.clone(),
                    first_by: first_by.clone(),
                    second: node.clone(),
                    second_by: evidence,
                });
            }
            Some(_) => {}
        }

        if let Some(tried) = &mut self.tried {
            tried.push(ResolveStep { step: method, node: Some(node), by: named_by, text: explanation() });
        }
    }

    fn record_miss(&mut self, method: &'static str, explanation: impl FnOnce() -> String) {
        if let Some(tried) = &mut self.tried {
            tried.push(ResolveStep { step: method, node: None, by: None, text: explanation() });
        }
    }

    /// Rejects an alert whose cluster label names another cluster, whatever its other labels say.
    fn reject_foreign_cluster_label(&mut self, labels: &Labels, site: &AlertSite) {
        if let Some(named) = site.foreign_cluster_name(labels) {
            self.record_miss("cluster", || format!("label {CLUSTER_LABEL} is {named}, which is not this cluster"));
            self.misfit = Some(UnmappedReason::OtherSite { label: CLUSTER_LABEL.to_owned(), value: named.to_owned() });
        }
    }

    /// Matches the configured node labels against the members. Returns the first label and value that name no member.
    fn match_labels_returning_first_non_member(
        &mut self,
        labels: &Labels,
        mapping: &NodeMapping,
    ) -> Option<(String, String)> {
        let mut non_member = None;
        let reporter = exporters::exporter_host(labels, self.cluster);
        for label in &mapping.node_labels {
            let Some(value) = labels.get(label).filter(|value| !value.is_empty()) else { continue };
            if let Some(reporter) = &reporter
                && !mapping.site.is_foreign_host(value)
                && matches!(find_member(value, self.cluster.members), MemberMatch::One(node, _) if node == *reporter)
            {
                self.record_miss("label", || format!("label {label} is {value}, where the exporter runs"));
                continue;
            }
            if !self.match_member_name(label, value, &mapping.site) {
                non_member.get_or_insert_with(|| (label.clone(), value.to_owned()));
            }
        }

        // Proxmox's own exporter writes `node/pve1`.
        if let Some(name) = labels.get("id").and_then(|id| id.strip_prefix("node/"))
            && let MemberMatch::One(node, how) = find_member(name, self.cluster.members)
        {
            self.record_match("label", node.clone(), "label id".to_owned(), || {
                format!("label id is node/{name}, {how} of {node}")
            });
        }
        non_member
    }

    /// Matches a label's value against the members' names. Returns `false` if it names no member.
    fn match_member_name(&mut self, label: &str, value: &str, site: &AlertSite) -> bool {
        match find_member(value, self.cluster.members) {
            MemberMatch::One(node, _) if site.is_foreign_host(value) => {
                self.record_miss("label", || {
                    format!(
                        "label {label} is {value}: a {node} in a domain that is not known to belong to this cluster"
                    )
                });
                self.in_unknown_domain.get_or_insert_with(|| (node, label.to_owned(), value.to_owned()));
            }
            MemberMatch::One(node, how) => {
                let text = format!("label {label} is {value}, {how} of {node}");
                self.record_match("label", node, format!("label {label}"), || text);
            }
            MemberMatch::Many => {
                self.record_miss("label", || format!("label {label} is {value}, which matches more than one node"));
                let label = label.to_owned();
                let value = value.to_owned();
                self.misfit.get_or_insert(UnmappedReason::Ambiguous { label, value });
            }
            MemberMatch::NoMember => {
                self.record_miss("label", || format!("label {label} is {value}, which names no node"));
                return false;
            }
        }
        true
    }

    fn match_labels_against_node_map(&mut self, labels: &Labels, mapping: &NodeMapping) {
        if mapping.map.is_empty() {
            return;
        }

        let instance = labels.get("instance");
        let exporter = instance.filter(|_| exporters::is_from_cluster_exporter(labels));
        // Look up the labels in the map, not the reverse: a map may have thousands of entries, and an alert has a dozen
        // labels.
        let values = labels.values().filter(|value| Some(*value) != exporter);
        let values = values.chain(instance.filter(|_| exporter.is_none()).map(address::host_without_port));
        let named: BTreeMap<&String, &NodeName> =
            values.filter_map(|value| mapping.map.get_key_value(address::canonical_address(value).as_ref())).collect();

        for (key, node) in named {
            if self.cluster.members.nodes.contains_key(node) {
                let text = || format!("mapping.map says that {key} is {node}");
                self.record_match("map", node.clone(), format!("the map's {key}"), text);
            } else {
                self.record_miss("map", || {
                    format!("mapping.map says that {key} is {node}, which is not a cluster node")
                });
            }
        }
    }

    fn match_instance_label(&mut self, labels: &Labels, site: &AlertSite) {
        let Some(instance) = labels.get("instance").filter(|instance| !instance.is_empty()) else { return };
        if exporters::is_from_cluster_exporter(labels) {
            return self.record_miss("address", || format!("instance {instance} only reports on other nodes"));
        }
        let Some(address) = address::parse_ip(instance).map(|address| address.to_string()) else {
            self.match_member_name("instance", address::host_without_port(instance), site);
            return;
        };
        let mut rows = self.cluster.members.nodes.iter();
        match rows.find(|(_, row)| row.address.as_ref() == Some(&address)) {
            Some((name, _)) => {
                let text = || format!("instance {instance} is the address of {name}");
                self.record_match("address", name.clone(), "instance".to_owned(), text);
            }
            None => self.record_miss("address", || format!("instance {instance} is not the address of a node")),
        }
    }

    fn match_ceph_daemon(&mut self, labels: &Labels, setup: CephSetup) {
        let Some(name) = labels.get("ceph_daemon") else { return };
        let Some(osd) = OsdId::from_daemon_name(name) else {
            return self.record_miss("daemon", || format!("ceph_daemon {name} is no OSD"));
        };

        let Some(ceph) = self.cluster.ceph else {
            // Ceph is needed only if no other method has found the node.
            if setup == CephSetup::Hyperconverged && self.found.is_none() {
                self.misfit.get_or_insert(UnmappedReason::CephUnseen { daemon: name.to_owned() });
            }
            return self.record_miss("daemon", || format!("ceph_daemon is {name}, and Ceph cannot be read"));
        };

        let host = ceph.osds.get(&osd).map(|osd| &osd.host);
        let node = host.and_then(|host| ceph.hosts.iter().find(|(_, h)| *h == host));
        match (host, node) {
            (Some(host), Some((node, _))) if self.cluster.members.nodes.contains_key(node) => {
                let text = || format!("ceph_daemon {name} is on host {host}, which is {node}");
                self.record_match("daemon", node.clone(), format!("ceph_daemon {name}"), text);
            }
            (Some(host), _) => {
                self.record_miss("daemon", || format!("ceph_daemon {name} is on host {host}, not a cluster node"))
            }
            (None, _) => self.record_miss("daemon", || format!("Ceph knows no {name}")),
        }
    }
}

pub(crate) enum MemberMatch {
    One(NodeName, &'static str),
    Many,
    NoMember,
}

/// Finds a member by its exact name, else ignoring case, else by the first label of a domain name. Surrounding
/// whitespace and invisible characters are ignored.
pub(crate) fn find_member(value: &str, members: &ClusterSnapshot) -> MemberMatch {
    let value = value.trim_matches(|c: char| c.is_whitespace() || is_deceptive_char(c));
    let exact = NodeName::from(value);
    if members.nodes.contains_key(&exact) {
        return MemberMatch::One(exact, "the name");
    }
    let short = value.split('.').next().unwrap_or(value);
    for (spelt, how) in [(value, "the name, ignoring case"), (short, "the first part of the name")] {
        let mut matching = members.nodes.keys().filter(|name| name.as_str().eq_ignore_ascii_case(spelt));
        match (matching.next(), matching.next()) {
            (Some(one), None) => return MemberMatch::One(one.clone(), how),
            (Some(_), Some(_)) => return MemberMatch::Many,
            (None, _) => {}
        }
    }
    MemberMatch::NoMember
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use pitlane_model::observed::{NodeStatus, Osd};

    use super::*;

    fn cluster_with_two_members() -> ClusterSnapshot {
        let row = |address: &str| NodeStatus {
            online: true,
            address: Some(address.to_owned()),
            capacity: None,
            architecture: None,
            storages: BTreeMap::new(),
        };
        ClusterSnapshot {
            member: "pve1".into(),
            cluster: None,
            quorate: true,
            nodes: [("pve1".into(), row("10.0.0.1")), ("pve2".into(), row("10.0.0.2"))].into(),
            guests: BTreeMap::new(),
        }
    }

    fn ceph_with_one_osd() -> CephView {
        let osd = Osd { host: "ceph-2".into(), up: true, r#in: true, version: None, class: None, up_from: None };
        CephView {
            osds: [(pitlane_model::ids::OsdId(4), osd)].into(),
            hosts: [("pve2".into(), "ceph-2".into())].into(),
            ..CephView::default()
        }
    }

    fn rules_with_mapping(mapping: NodeMapping) -> Rules {
        Rules {
            mode: Default::default(),
            policies: Vec::new(),
            mapping,
            ceph: CephSetup::Hyperconverged,
            ceph_through_helper: false,
            alarms: Default::default(),
            alert_sources: Default::default(),
            helper: Default::default(),
            maintenance_api: false,
            budgets: Default::default(),
            limits: Default::default(),
            notify: Default::default(),
            own: pitlane_model::rules::OwnLocation::outside_cluster(),
            silences: None,
            shared: None,
            public: false,
            has_technicians: true,
            work_orders: Default::default(),
            unused_entries: Vec::new(),
            rounds: Default::default(),
            recovery: Default::default(),
            people: Default::default(),
            monitor: Default::default(),
            customers: None,
            packing: Default::default(),
        }
    }

    fn labels_from_pairs(pairs: &[(&str, &str)]) -> Labels {
        pairs.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect()
    }

    #[test]
    fn a_node_is_found_in_the_ways_that_operators_name_it() {
        let map = [("10.9.0.2", "pve2"), ("S-77", "pve1"), ("2001:db8::12", "pve2")];
        let map = map.map(|(key, node)| (key.to_owned(), node.into()));
        let rules = rules_with_mapping(NodeMapping { map: map.into(), ..NodeMapping::default() });
        let non_member = |value: &str| Err(UnmappedReason::NotAMember { label: "node".into(), value: value.into() });
        for (given, expected) in [
            (vec![("node", "pve2")], Ok("pve2")),
            (vec![("node", "PVE2.example.net")], Ok("pve2")),
            (vec![("instance", "10.9.0.2:9290")], Ok("pve2")),
            (vec![("instance", "10.0.0.1:9100")], Ok("pve1")),
            (vec![("instance", "10.0.0.9:9100")], Err(UnmappedReason::NoNode)),
            (vec![("instance", "pve2:9100")], Ok("pve2")),
            (vec![("instance", "pve2.example.org:9100")], Ok("pve2")),
            (vec![("instance", "bmc-pve2:9290")], Err(UnmappedReason::NoNode)),
            (vec![("instance", "[2001:DB8:0::12]:9290")], Ok("pve2")),
            (vec![("id", "node/pve1"), ("instance", "10.9.9.9:9221")], Ok("pve1")),
            (vec![("id", "node/pve1"), ("instance", "pve2:9221")], Ok("pve1")),
            (vec![("ceph_daemon", "osd.4"), ("instance", "10.0.0.1:9283")], Ok("pve2")),
            (vec![("chassisSerialNumber", "S-77")], Ok("pve1")),
            (vec![("ceph_daemon", "osd.4"), ("instance", "10.9.9.9:9283")], Ok("pve2")),
            (vec![("ceph_daemon", "osd.9")], Err(UnmappedReason::NoNode)),
            (vec![("ceph_daemon", "mon.a")], Err(UnmappedReason::NoNode)),
            // Another machine's alert, seen by an exporter that runs on a member.
            (vec![("node", "storage7"), ("instance", "10.0.0.1:9100")], non_member("storage7")),
            (vec![("node", "bmc-pve2"), ("instance", "10.9.0.2:9290")], Ok("pve2")),
            (vec![("node", "")], Err(UnmappedReason::NoNode)),
            (vec![("node", " PVE2\u{a0}\u{200b}")], Ok("pve2")),
            (vec![("node", "pve2"), ("instance", "10.0.0.2:9100")], Ok("pve2")),
        ] {
            let got = resolve_node(
                &labels_from_pairs(&given),
                &rules,
                ResolverCluster { members: &cluster_with_two_members(), ceph: Some(&ceph_with_one_osd()) },
            );
            assert_eq!(got, expected.map(NodeName::from), "{given:?}");
        }
    }

    #[test]
    fn labels_that_name_different_nodes_are_a_conflict() {
        let given = labels_from_pairs(&[("node", "pve1"), ("instance", "10.0.0.2:9100")]);
        let members = cluster_with_two_members();
        let ceph = ceph_with_one_osd();
        let cluster = ResolverCluster { members: &members, ceph: Some(&ceph) };
        let (tried, node) = resolve_node_with_explanation(&given, &rules_with_mapping(NodeMapping::default()), cluster);
        assert!(matches!(node, Err(UnmappedReason::Conflict { .. })));
        assert_eq!(tried.len(), 2, "both are told: {tried:?}");
        let given = labels_from_pairs(&[("node", "pve1"), ("ceph_daemon", "osd.4")]);
        assert!(matches!(
            resolve_node(&given, &rules_with_mapping(NodeMapping::default()), cluster),
            Err(UnmappedReason::Conflict { .. })
        ));
    }

    #[test]
    fn a_node_of_the_same_name_at_another_site_is_not_matched() {
        let members = cluster_with_two_members();
        let ceph = ceph_with_one_osd();
        let cluster = ResolverCluster { members: &members, ceph: Some(&ceph) };
        let mut mapping = NodeMapping::default();
        mapping.site.clusters.insert("berlin".to_owned());
        mapping.site.domains.insert("berlin.example.org".to_owned());
        let rules = rules_with_mapping(mapping);
        for (given, ours) in [
            (vec![("node", "pve1"), ("cluster", "paris")], false),
            (vec![("instance", "10.0.0.1:9100"), ("cluster", "paris")], false),
            (vec![("node", "pve1"), ("cluster", "berlin")], true),
            (vec![("node", "pve1")], true),
            (vec![("node", "pve1.paris.example.org")], false),
            (vec![("node", "pve1.example.org")], true),
            (vec![("node", "pve1.rack2.example.com"), ("instance", "10.0.0.1:9100")], true),
            (vec![("node", "pve1.paris.example.org"), ("instance", "10.0.0.2:9100")], false),
        ] {
            let got = resolve_node(&labels_from_pairs(&given), &rules, cluster);
            let elsewhere = matches!(got, Err(UnmappedReason::OtherSite { .. }));
            assert_eq!((got.is_ok(), elsewhere), (ours, !ours), "{given:?}: {got:?}");
        }
    }

    #[test]
    fn a_name_that_fits_two_members_is_ambiguous() {
        let mut members = cluster_with_two_members();
        let row = members.nodes.values().next().cloned().expect("a member");
        members.nodes.insert("PVE1".into(), row);
        let cluster = ResolverCluster { members: &members, ceph: None };
        let given = labels_from_pairs(&[("node", "Pve1"), ("instance", "10.0.0.2:9100")]);
        let got = resolve_node(&given, &rules_with_mapping(NodeMapping::default()), cluster);
        assert_eq!(got, Err(UnmappedReason::Ambiguous { label: "node".into(), value: "Pve1".into() }));
    }

    #[test]
    fn a_daemon_is_unresolved_rather_than_foreign_while_ceph_is_unobserved() {
        let members = cluster_with_two_members();
        let cluster = ResolverCluster { members: &members, ceph: None };
        let daemon = labels_from_pairs(&[("ceph_daemon", "osd.4")]);
        let got = resolve_node(&daemon, &rules_with_mapping(NodeMapping::default()), cluster);
        assert_eq!(got, Err(UnmappedReason::CephUnseen { daemon: "osd.4".into() }));
        let none = Rules { ceph: CephSetup::None, ..rules_with_mapping(NodeMapping::default()) };
        assert_eq!(resolve_node(&daemon, &none, cluster), Err(UnmappedReason::NoNode));
    }
}
