//! What `doctor` says about the cluster's votes and copies: what follows from its design, and what keeps nodes from
//! being drained. It counts with the functions of the verdict, so the two agree.

use std::collections::BTreeMap;

use pitlane_model::api::doctor::DoctorFindings;
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::observed::{CephView, ClusterLayout, ClusterSnapshot};
use pitlane_model::rules::{NPlusOne, Rules};
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{CephWait, Wait};

use super::ceph::{CopyMargin, copies_left_without_host, monitor_quorum_loss};
use super::quorum::VoteCount;
use super::quorum_device::{QuorumServer, find_qdevice_problems};
use super::served_storage::running_guests;
use super::storage_servers::ServerFinder;

/// The readings from which `doctor` judges the cluster.
pub struct ClusterDesign {
    /// The snapshot of a member that has quorum.
    pub cluster: ClusterSnapshot,
    pub layout: ClusterLayout,
    /// `None` if the nodes run no Ceph, or it cannot be read.
    pub ceph: Option<CephView>,
}

/// For each finding, the nodes to which it applies.
#[derive(Default)]
struct NodeFindings<'a> {
    obstacles: BTreeMap<String, Vec<&'a NodeName>>,
    risks: BTreeMap<String, Vec<&'a NodeName>>,
    by_design: BTreeMap<String, Vec<&'a NodeName>>,
}

impl ClusterDesign {
    pub fn add_findings(&self, rules: &Rules, findings: &mut DoctorFindings) {
        let online: Vec<_> = self.cluster.nodes.keys().filter(|node| self.cluster.is_online(node)).collect();
        let server = self.find_quorum_server(rules);
        self.add_qdevice_findings(&online, findings);
        findings.missing.extend(server.iter().map(|server| describe_with_remedy(&server.to_wait())));

        let mut found = NodeFindings::default();
        for &node in &online {
            self.examine_votes(node, server.as_ref(), rules, &mut found);
            self.examine_ceph(node, &mut found);
            self.examine_pair(node, rules, &mut found);
        }
        let describe = |(text, nodes): (String, Vec<&NodeName>)| {
            let which = if nodes.len() == online.len() { "any node".to_owned() } else { format_list(nodes) };
            format!("draining {which}: {text}")
        };
        let is_blocked = |node: &&NodeName| found.obstacles.values().any(|nodes| nodes.contains(node));
        let is_every_drain_blocked = online.iter().all(is_blocked);
        let obstacles: Vec<_> = found.obstacles.into_iter().map(describe).collect();
        if is_every_drain_blocked {
            obstacles.iter().for_each(|obstacle| findings.add_drain_blocker(obstacle));
        } else {
            findings.could_be_added.extend(obstacles.into_iter().map(Message::from));
        }
        findings.could_be_added.extend(found.risks.into_iter().map(describe).map(Message::from));
        findings.by_design.extend(found.by_design.into_iter().map(describe).map(Message::from));
    }

    /// Only members are compared. The recovery status finds a server in a guest, because it knows their addresses.
    fn find_quorum_server(&self, rules: &Rules) -> Option<QuorumServer> {
        let links = self.layout.links.iter().flat_map(|(node, all)| all.iter().map(move |one| (node, one)));
        let finder = ServerFinder {
            stores: &self.layout.stores,
            rules: &rules.recovery,
            nodes: &self.cluster.nodes,
            addresses: links.collect(),
            guests: Vec::new(),
        };
        QuorumServer::find_in_cluster(&self.layout.votes, &finder, |_| None)
    }

    fn add_qdevice_findings(&self, online: &[&NodeName], findings: &mut DoctorFindings) {
        let votes = &self.layout.votes;
        if votes.qdevice == 0 {
            return;
        }
        let problems = find_qdevice_problems(votes, |node| self.cluster.is_online(node));
        findings.missing.extend(problems.iter().map(describe_with_remedy));
        let unread: Vec<_> = online.iter().filter(|node| !votes.qdevice_clients.contains_key(node.as_str())).collect();
        if !unread.is_empty() {
            findings.could_be_added.push(message!(
                "corosync-qdevice is not checked on {}, where pitlane gets no answer; see proxmox.endpoints",
                format_list(unread)
            ));
        } else if problems.is_empty() {
            findings.works.push(message!("the quorum device votes for {}", format_list(online)));
        }
    }

    fn examine_votes<'a>(
        &self,
        node: &'a NodeName,
        server: Option<&QuorumServer>,
        rules: &Rules,
        found: &mut NodeFindings<'a>,
    ) {
        let mut count =
            VoteCount::from_votes(&self.layout.votes, |other| other != node && self.cluster.is_online(other));
        if server.is_some_and(|server| &server.node == node) {
            count = count.without_qdevice();
        }

        // A missing spare vote is put down to the design only while no vote is missing for another reason.
        let is_as_designed =
            |other: &NodeName| self.cluster.is_online(other) || rules.budgets.spare_nodes.contains(other);
        let has_all_votes = count.qdevice_missing == 0 && self.cluster.nodes.keys().all(is_as_designed);
        if let Some(obstacle) = count.quorum_obstacle() {
            found.obstacles.entry(describe_with_remedy(&obstacle).into()).or_default().push(node);
        } else if has_all_votes && let Some(limit) = count.lack_of_spare_vote() {
            found.by_design.entry(limit.to_string()).or_default().push(node);
        }
    }

    fn examine_ceph<'a>(&self, node: &'a NodeName, found: &mut NodeFindings<'a>) {
        let Some(ceph) = &self.ceph else { return };
        if monitor_quorum_loss(ceph, node, &self.cluster.nodes).is_some() {
            let text = "Ceph's monitors would lose their majority; run three, each on a node of its own";
            found.obstacles.entry(text.to_owned()).or_default().push(node);
        }

        let Some(host) = ceph.hosts.get(node) else { return };
        for pool in &ceph.pools {
            let have = copies_left_without_host(ceph, pool, Some(host));
            let too_few = Wait::Ceph(CephWait::TooFewCopies { pool: pool.name.clone(), have, need: pool.min_size });
            let no_spare = Wait::Ceph(CephWait::NoSpareCopy { pool: pool.name.clone(), have });
            let entry = match CopyMargin::of_pool(pool, have) {
                CopyMargin::TooFew => found.obstacles.entry(describe_with_remedy(&too_few).into()),
                CopyMargin::LastCopy => found.risks.entry(describe_with_remedy(&no_spare).into()),
                CopyMargin::AtMinSize => found.by_design.entry(no_spare.to_string()),
                CopyMargin::Spare => continue,
            };
            entry.or_default().push(node);
        }
    }

    /// In a cluster of two nodes, nothing backs up the one that stays.
    fn examine_pair<'a>(&self, node: &'a NodeName, rules: &Rules, found: &mut NodeFindings<'a>) {
        if self.cluster.nodes.len() != 2 {
            return;
        }
        let text = "one node stays; no other confirms what it reports, or takes its guests if it fails";
        found.by_design.entry(text.to_owned()).or_default().push(node);
        if rules.packing.n_plus_one == NPlusOne::Required && running_guests(&self.cluster).any(|(_, guest)| guest.ha) {
            let text = "two nodes cannot meet n_plus_one: required; remove that setting, or add a node";
            found.obstacles.entry(text.to_owned()).or_default().push(node);
        }
    }
}

fn describe_with_remedy(wait: &Wait) -> Message {
    message!("{wait}; {}", wait.remedy())
}
