//! From an alert's labels to a node. `instance` is what was scraped, often a BMC: never by itself a node's name.
//!
//! In this order: a configured label that names a member; the operator's map of BMC addresses and serials; an
//! instance that is a member's address or name; the host of the Ceph daemon that is named. Two ways that disagree are a
//! conflict, and a conflict is never acted on. [`explain`] lists every way that was tried.

mod exporters;
pub mod namesakes;
pub mod unknown_domain;

use std::collections::BTreeMap;

use pitlane_model::address;
use pitlane_model::alert::site::{LABEL, Site};
use pitlane_model::fault::Misfit;
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::matcher::Labels;
use pitlane_model::observed::{CephView, Opinion};
use pitlane_model::plain::deceives;
use pitlane_model::rules::{CephSetup, Mapping, Rules};
use serde::Serialize;

/// The members that labels may name.
#[derive(Clone, Copy)]
pub struct Cluster<'a> {
    pub members: &'a Opinion,
    /// `None`: not seen, or not there.
    pub ceph: Option<&'a CephView>,
}

/// One way of naming a node that the labels offer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ResolveStep {
    /// `label`, `map`, `address`, `daemon`.
    pub step: &'static str,
    /// The member that it names, if any.
    pub node: Option<NodeName>,
    /// The label or the entry of the map that named it: `label hostname`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// For people: `label node is pve1, a member's name`.
    pub text: String,
}

/// Which member the labels mean.
///
/// # Errors
/// They name no member, or two different ones.
pub fn node(labels: &Labels, rules: &Rules, cluster: Cluster) -> Result<NodeName, Misfit> {
    search(labels, rules, cluster, None)
}

/// Every way that the labels offer, and what comes of them together.
pub fn explain(
    labels: &Labels,
    rules: &Rules,
    cluster: Cluster,
) -> (Vec<ResolveStep>, Result<NodeName, Misfit>) {
    let mut tried = Vec::new();
    let node = search(labels, rules, cluster, Some(&mut tried));
    (tried, node)
}

/// `tried`: where to explain the result. Every turn resolves every alert, and writes no explanation.
fn search(
    labels: &Labels,
    rules: &Rules,
    cluster: Cluster,
    tried: Option<&mut Vec<ResolveStep>>,
) -> Result<NodeName, Misfit> {
    let mut search = Search { cluster, tried, found: None, doubted: None, misfit: None };
    search.site(labels, &rules.mapping.site);
    if let Some(check) = exporters::ceph_health_check(labels) {
        search.miss("label", || format!("label name is {check}, a health check of the whole Ceph cluster"));
        return Err(search.misfit.unwrap_or(Misfit::CephWide { check: check.to_owned() }));
    }
    let stranger = search.labels(labels, &rules.mapping);
    search.map(labels, &rules.mapping);
    // The label speaks of a machine that is no member: whose exporter saw it says nothing about which it is.
    if let Some((label, value)) = stranger.filter(|_| search.found.is_none()) {
        search.misfit.get_or_insert(Misfit::Stranger { label, value });
    }
    search.instance(labels, &rules.mapping.site);
    search.daemon(labels, rules.ceph);
    // Only another way that names the same machine says that it is ours.
    if let Some((node, label, value)) = search.doubted.take()
        && search.found.as_ref().is_none_or(|(found, _)| *found != node)
    {
        search.misfit.get_or_insert(Misfit::Elsewhere { label, value });
    }
    match (search.misfit, search.found) {
        (Some(misfit), _) => Err(misfit),
        (None, Some((node, _))) => Ok(node),
        (None, None) => Err(Misfit::NoNode),
    }
}

struct Search<'a> {
    cluster: Cluster<'a>,
    /// `None`: no explanation is wanted.
    tried: Option<&'a mut Vec<ResolveStep>>,
    found: Option<(NodeName, String)>,
    /// A label that names a member's namesake in a domain that is not known as ours.
    doubted: Option<(NodeName, String, String)>,
    misfit: Option<Misfit>,
}

impl Search<'_> {
    /// The first way that names a member counts; one that names another is a conflict.
    fn hit(&mut self, step: &'static str, node: NodeName, by: String, text: impl FnOnce() -> String) {
        let named_by = self.tried.is_some().then(|| by.clone());
        match &self.found {
            None => self.found = Some((node.clone(), by)),
            Some((first, first_by)) if *first != node => {
                self.misfit.get_or_insert(Misfit::Conflict {
                    first: first.clone(),
                    first_by: first_by.clone(),
                    second: node.clone(),
                    second_by: by,
                });
            }
            Some(_) => {}
        }
        if let Some(tried) = &mut self.tried {
            tried.push(ResolveStep { step, node: Some(node), by: named_by, text: text() });
        }
    }

    fn miss(&mut self, step: &'static str, text: impl FnOnce() -> String) {
        if let Some(tried) = &mut self.tried {
            tried.push(ResolveStep { step, node: None, by: None, text: text() });
        }
    }

    /// Another site's alert names none of our nodes, whatever else it says.
    fn site(&mut self, labels: &Labels, site: &Site) {
        if let Some(named) = site.other_cluster(labels) {
            self.miss("cluster", || format!("label {LABEL} is {named}, which is not this cluster"));
            self.misfit = Some(Misfit::Elsewhere { label: LABEL.to_owned(), value: named.to_owned() });
        }
    }

    /// Labels whose value is a member. Returns the first one whose value is no member.
    fn labels(&mut self, labels: &Labels, mapping: &Mapping) -> Option<(String, String)> {
        let mut stranger = None;
        let reporter = exporters::reporting_member(labels, self.cluster);
        for label in &mapping.node_labels {
            let Some(value) = labels.get(label).filter(|value| !value.is_empty()) else { continue };
            if let Some(reporter) = &reporter
                && !mapping.site.other_domain(value)
                && matches!(member(value, self.cluster.members), Named::One(node, _) if node == *reporter)
            {
                self.miss("label", || format!("label {label} is {value}, where the exporter runs"));
                continue;
            }
            if !self.name(label, value, &mapping.site) {
                stranger.get_or_insert_with(|| (label.clone(), value.to_owned()));
            }
        }
        // Proxmox's own exporter writes `node/pve1`.
        if let Some(name) = labels.get("id").and_then(|id| id.strip_prefix("node/"))
            && let Named::One(node, how) = member(name, self.cluster.members)
        {
            self.hit("label", node.clone(), "label id".to_owned(), || {
                format!("label id is node/{name}, {how} of {node}")
            });
        }
        stranger
    }

    /// A label whose value may be a member's name. False: it names no member.
    fn name(&mut self, label: &str, value: &str, site: &Site) -> bool {
        match member(value, self.cluster.members) {
            Named::One(node, _) if site.other_domain(value) => {
                self.miss("label", || {
                    format!("label {label} is {value}: a {node} in a domain that is not known as ours")
                });
                self.doubted.get_or_insert_with(|| (node, label.to_owned(), value.to_owned()));
            }
            Named::One(node, how) => {
                let text = format!("label {label} is {value}, {how} of {node}");
                self.hit("label", node, format!("label {label}"), || text);
            }
            Named::Many => {
                self.miss("label", || format!("label {label} is {value}, which fits more than one member"));
                let (label, value) = (label.to_owned(), value.to_owned());
                self.misfit.get_or_insert(Misfit::Ambiguous { label, value });
            }
            Named::NoMember => {
                self.miss("label", || format!("label {label} is {value}, which names no member"));
                return false;
            }
        }
        true
    }

    fn map(&mut self, labels: &Labels, mapping: &Mapping) {
        if mapping.map.is_empty() {
            return;
        }
        let instance = labels.get("instance");
        let exporter = instance.filter(|_| exporters::is_cluster_wide(labels));
        // A fleet has thousands of entries, and an alert a dozen labels.
        let values = labels.values().filter(|value| Some(*value) != exporter);
        let values = values.chain(instance.filter(|_| exporter.is_none()).map(address::host));
        let named: BTreeMap<&String, &NodeName> =
            values.filter_map(|value| mapping.map.get_key_value(address::spelt(value).as_ref())).collect();
        for (key, node) in named {
            if self.cluster.members.nodes.contains_key(node) {
                let text = || format!("mapping.map says that {key} is {node}");
                self.hit("map", node.clone(), format!("the map's {key}"), text);
            } else {
                self.miss("map", || format!("mapping.map says that {key} is {node}, which is no member"));
            }
        }
    }

    fn instance(&mut self, labels: &Labels, site: &Site) {
        let Some(instance) = labels.get("instance").filter(|instance| !instance.is_empty()) else { return };
        if exporters::is_cluster_wide(labels) {
            return self.miss("address", || format!("instance {instance} only tells of the others"));
        }
        let Some(address) = address::ip(instance).map(|address| address.to_string()) else {
            self.name("instance", address::host(instance), site);
            return;
        };
        let mut rows = self.cluster.members.nodes.iter();
        match rows.find(|(_, row)| row.address.as_ref() == Some(&address)) {
            Some((name, _)) => {
                let text = || format!("instance {instance} is the address of {name}");
                self.hit("address", name.clone(), "instance".to_owned(), text);
            }
            None => self.miss("address", || format!("instance {instance} is no member's address")),
        }
    }

    fn daemon(&mut self, labels: &Labels, setup: CephSetup) {
        let Some(name) = labels.get("ceph_daemon") else { return };
        let Some(osd) = OsdId::of_daemon(name) else {
            return self.miss("daemon", || format!("ceph_daemon {name} is no OSD"));
        };
        let Some(ceph) = self.cluster.ceph else {
            if setup == CephSetup::Hyperconverged && self.found.is_none() {
                self.misfit.get_or_insert(Misfit::CephUnseen { daemon: name.to_owned() });
            }
            return self.miss("daemon", || format!("ceph_daemon is {name}, and Ceph cannot be seen"));
        };
        let host = ceph.osds.get(&osd).map(|osd| &osd.host);
        let node = host.and_then(|host| ceph.hosts.iter().find(|(_, h)| *h == host));
        match (host, node) {
            (Some(host), Some((node, _))) if self.cluster.members.nodes.contains_key(node) => {
                let text = || format!("ceph_daemon {name} is on host {host}, which is {node}");
                self.hit("daemon", node.clone(), format!("ceph_daemon {name}"), text);
            }
            (Some(host), _) => {
                self.miss("daemon", || format!("ceph_daemon {name} is on host {host}, no member"))
            }
            (None, _) => self.miss("daemon", || format!("Ceph knows no {name}")),
        }
    }
}

enum Named {
    One(NodeName, &'static str),
    Many,
    NoMember,
}

/// A member by its exact name, else by case-folded name, else by the first label of a domain name. Whatever is unseen around it is
/// no part of a name.
fn member(value: &str, members: &Opinion) -> Named {
    let value = value.trim_matches(|c: char| c.is_whitespace() || deceives(c));
    let exact = NodeName::from(value);
    if members.nodes.contains_key(&exact) {
        return Named::One(exact, "the name");
    }
    let short = value.split('.').next().unwrap_or(value);
    for (spelt, how) in [(value, "the name but for capitals"), (short, "the first part of the name")] {
        let mut alike = members.nodes.keys().filter(|name| name.as_str().eq_ignore_ascii_case(spelt));
        match (alike.next(), alike.next()) {
            (Some(one), None) => return Named::One(one.clone(), how),
            (Some(_), Some(_)) => return Named::Many,
            (None, _) => {}
        }
    }
    Named::NoMember
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use pitlane_model::observed::NodeRow;

    use super::*;

    fn members() -> Opinion {
        let row = |address: &str| NodeRow {
            online: true,
            address: Some(address.to_owned()),
            capacity: None,
            storages: BTreeMap::new(),
        };
        Opinion {
            member: "pve1".into(),
            cluster: None,
            quorate: true,
            nodes: [("pve1".into(), row("10.0.0.1")), ("pve2".into(), row("10.0.0.2"))].into(),
            guests: BTreeMap::new(),
        }
    }

    fn ceph() -> CephView {
        let osd = pitlane_model::observed::Osd {
            host: "ceph-2".into(),
            up: true,
            r#in: true,
            version: None,
            class: None,
        };
        CephView {
            osds: [(pitlane_model::ids::OsdId(4), osd)].into(),
            hosts: [("pve2".into(), "ceph-2".into())].into(),
            ..CephView::default()
        }
    }

    fn rules(mapping: Mapping) -> Rules {
        Rules {
            mode: Default::default(),
            policies: Vec::new(),
            mapping,
            ceph: CephSetup::Hyperconverged,
            alarms: Default::default(),
            helper: Default::default(),
            budgets: Default::default(),
            limits: Default::default(),
            notify: Default::default(),
            own: pitlane_model::rules::OwnHome::outside(),
            silences: None,
            shared: None,
            public: false,
            rounds: Default::default(),
            recovery: Default::default(),
            customers: None,
            packing: Default::default(),
        }
    }

    fn labels(pairs: &[(&str, &str)]) -> Labels {
        pairs.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect()
    }

    #[test]
    fn a_node_is_found_in_the_ways_that_operators_name_it() {
        let map = [("10.9.0.2", "pve2"), ("S-77", "pve1"), ("2001:db8::12", "pve2")];
        let map = map.map(|(key, node)| (key.to_owned(), node.into()));
        let rules = rules(Mapping { map: map.into(), ..Mapping::default() });
        let stranger = |value: &str| Err(Misfit::Stranger { label: "node".into(), value: value.into() });
        for (given, expected) in [
            (vec![("node", "pve2")], Ok("pve2")),
            (vec![("node", "PVE2.example.net")], Ok("pve2")),
            (vec![("instance", "10.9.0.2:9290")], Ok("pve2")),
            (vec![("instance", "10.0.0.1:9100")], Ok("pve1")),
            (vec![("instance", "10.0.0.9:9100")], Err(Misfit::NoNode)),
            (vec![("instance", "pve2:9100")], Ok("pve2")),
            (vec![("instance", "pve2.example.org:9100")], Ok("pve2")),
            (vec![("instance", "bmc-pve2:9290")], Err(Misfit::NoNode)),
            (vec![("instance", "[2001:DB8:0::12]:9290")], Ok("pve2")),
            (vec![("id", "node/pve1"), ("instance", "10.9.9.9:9221")], Ok("pve1")),
            (vec![("id", "node/pve1"), ("instance", "pve2:9221")], Ok("pve1")),
            (vec![("ceph_daemon", "osd.4"), ("instance", "10.0.0.1:9283")], Ok("pve2")),
            (vec![("chassisSerialNumber", "S-77")], Ok("pve1")),
            (vec![("ceph_daemon", "osd.4"), ("instance", "10.9.9.9:9283")], Ok("pve2")),
            (vec![("ceph_daemon", "osd.9")], Err(Misfit::NoNode)),
            (vec![("ceph_daemon", "mon.a")], Err(Misfit::NoNode)),
            // Another machine's alert, seen by an exporter that runs on a member.
            (vec![("node", "storage7"), ("instance", "10.0.0.1:9100")], stranger("storage7")),
            (vec![("node", "bmc-pve2"), ("instance", "10.9.0.2:9290")], Ok("pve2")),
            (vec![("node", "")], Err(Misfit::NoNode)),
            (vec![("node", " PVE2\u{a0}\u{200b}")], Ok("pve2")),
            (vec![("node", "pve2"), ("instance", "10.0.0.2:9100")], Ok("pve2")),
        ] {
            let got = node(&labels(&given), &rules, Cluster { members: &members(), ceph: Some(&ceph()) });
            assert_eq!(got, expected.map(NodeName::from), "{given:?}");
        }
    }

    #[test]
    fn two_ways_that_disagree_are_a_conflict() {
        let given = labels(&[("node", "pve1"), ("instance", "10.0.0.2:9100")]);
        let (members, ceph) = (members(), ceph());
        let cluster = Cluster { members: &members, ceph: Some(&ceph) };
        let (tried, node) = explain(&given, &rules(Mapping::default()), cluster);
        assert!(matches!(node, Err(Misfit::Conflict { .. })));
        assert_eq!(tried.len(), 2, "both are told: {tried:?}");
        let given = labels(&[("node", "pve1"), ("ceph_daemon", "osd.4")]);
        assert!(matches!(
            super::node(&given, &rules(Mapping::default()), cluster),
            Err(Misfit::Conflict { .. })
        ));
    }

    #[test]
    fn another_sites_namesake_is_another_sites() {
        let (members, ceph) = (members(), ceph());
        let cluster = Cluster { members: &members, ceph: Some(&ceph) };
        let mut mapping = Mapping::default();
        mapping.site.clusters.insert("berlin".to_owned());
        mapping.site.domains.insert("berlin.example.org".to_owned());
        let rules = rules(mapping);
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
            let got = node(&labels(&given), &rules, cluster);
            let elsewhere = matches!(got, Err(Misfit::Elsewhere { .. }));
            assert_eq!((got.is_ok(), elsewhere), (ours, !ours), "{given:?}: {got:?}");
        }
    }

    #[test]
    fn a_name_that_fits_two_members_is_nobodys() {
        let mut members = members();
        let row = members.nodes.values().next().cloned().expect("a member");
        members.nodes.insert("PVE1".into(), row);
        let cluster = Cluster { members: &members, ceph: None };
        let given = labels(&[("node", "Pve1"), ("instance", "10.0.0.2:9100")]);
        let got = node(&given, &rules(Mapping::default()), cluster);
        assert_eq!(got, Err(Misfit::Ambiguous { label: "node".into(), value: "Pve1".into() }));
    }

    #[test]
    fn while_ceph_cannot_be_seen_a_daemon_is_not_nobody() {
        let members = members();
        let cluster = Cluster { members: &members, ceph: None };
        let daemon = labels(&[("ceph_daemon", "osd.4")]);
        let got = node(&daemon, &rules(Mapping::default()), cluster);
        assert_eq!(got, Err(Misfit::CephUnseen { daemon: "osd.4".into() }));
        let none = Rules { ceph: CephSetup::None, ..rules(Mapping::default()) };
        assert_eq!(node(&daemon, &none, cluster), Err(Misfit::NoNode));
    }
}
