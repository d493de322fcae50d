//! Nodes that a guest must not migrate to: those that Proxmox names, those that cannot run it (`decide::placement`), and those that
//! its replication or a rolling update rules out.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestDetail, NodeRow, Opinion, Power, Survey};
use pitlane_model::round::NodeWork;
use pitlane_model::wait::Wait;

use super::{Obstacle, replicas};
use crate::placement::{self, Arrival, GuestNeeds, NodeOffer, Unmet};
use crate::view::View;

/// One guest's question to the other nodes.
pub struct Targets<'a> {
    needs: GuestNeeds<'a>,
    row: &'a Guest,
    detail: &'a GuestDetail,
    cluster: &'a Opinion,
    survey: Option<&'a Survey>,
    /// The rolling update for which a node is drained, and that node.
    round: Option<(&'a NodeWork, &'a NodeName)>,
    moved_by_ha: bool,
}

impl<'a> Targets<'a> {
    /// For a migration that pitlane starts while it drains `leaving`.
    ///
    /// # Errors
    /// The cluster cannot be seen.
    pub fn of_drain(
        id: GuestId,
        row: &'a Guest,
        detail: &'a GuestDetail,
        leaving: &NodeName,
        view: &View<'a>,
    ) -> Result<Self, Wait> {
        let case = view.state.cases.iter().find(|case| &case.node == leaving);
        let round = case.and_then(|case| Some((case.work.as_deref()?, &case.node)));
        Ok(Self { round, ..Self::new(id, row, detail, view.survey(leaving).ok(), view)? })
    }

    /// For the migration back to its home. `case_node`: the node whose survey is read, if there is one. The host processor is
    /// compared by the caller, which remembers what the guest was started with.
    ///
    /// # Errors
    /// The cluster cannot be seen.
    pub fn of_return(
        id: GuestId,
        row: &'a Guest,
        detail: &'a GuestDetail,
        case_node: Option<&NodeName>,
        view: &View<'a>,
    ) -> Result<Self, Wait> {
        let mut targets =
            Self::new(id, row, detail, case_node.and_then(|node| view.survey(node).ok()), view)?;
        targets.needs.compares_host_processor = false;
        Ok(targets)
    }

    fn new(
        id: GuestId,
        row: &'a Guest,
        detail: &'a GuestDetail,
        survey: Option<&'a Survey>,
        view: &View<'a>,
    ) -> Result<Self, Wait> {
        static NO_MEMBER: NodeRow =
            NodeRow { online: false, address: None, capacity: None, storages: BTreeMap::new() };
        let cluster = view.cluster()?;
        let source =
            NodeOffer::surveyed(&row.node, cluster.nodes.get(&row.node).unwrap_or(&NO_MEMBER), survey);
        let needs = GuestNeeds::for_migration(id, row, detail, source);
        Ok(Self { needs, row, detail, cluster, survey, round: None, moved_by_ha: false })
    }

    /// HA forces a replicated guest to any node, unless it has snapshots. The host processor has a check of its own in the verdict.
    pub fn moved_by_ha(mut self) -> Self {
        (self.moved_by_ha, self.needs.compares_host_processor) = (true, false);
        self
    }

    /// Where HA could start the guest if its next node failed.
    pub fn restarted_by_ha(mut self) -> Self {
        self.needs.arrival = Arrival::StartByHa;
        self.moved_by_ha()
    }

    pub fn needs(&self) -> &GuestNeeds<'a> {
        &self.needs
    }

    pub fn offer(&self, node: &NodeName) -> Option<NodeOffer<'a>> {
        let (name, row) = self.cluster.nodes.get_key_value(node)?;
        Some(NodeOffer::surveyed(name, row, self.survey))
    }

    /// Every other node that does not take the guest, with the reason.
    pub fn refused(&self) -> BTreeMap<NodeName, Obstacle> {
        let others = self.cluster.nodes.keys().filter(|node| **node != self.row.node);
        others.filter_map(|node| self.refusal(node).map(|why| (node.clone(), why))).collect()
    }

    pub fn refusal(&self, node: &NodeName) -> Option<Obstacle> {
        if let Some(why) =
            self.detail.refused.get(node).cloned().or_else(|| self.refused_by_replication(node))
        {
            return Some(Obstacle::new(why, ""));
        }
        match placement::obstacle(&self.needs, &self.offer(node)?) {
            Some(unmet) => Some(Obstacle::new(format!("it {}", unmet.reason), unmet.remedy)),
            None => self.refused_by_round(node),
        }
    }

    /// What the node may lack, unseen. `snippets_everywhere`: the policy says that every node has the local snippets.
    pub fn doubts(&self, node: &NodeName, snippets_everywhere: bool) -> Vec<Unmet> {
        let mut needs = self.needs.clone();
        needs.local_snippets.retain(|_| !snippets_everywhere);
        self.offer(node).map_or_else(Vec::new, |offer| placement::doubts(&needs, &offer))
    }

    fn refused_by_replication(&self, node: &NodeName) -> Option<String> {
        let detail = self.detail;
        if !self.moved_by_ha && detail.power(self.row.power) != Power::Stopped {
            return replicas::refuses(node, self.row.kind, detail);
        }
        if replicas::fails(node, detail) {
            return Some("its replication there fails".to_owned());
        }
        let has_snapshots = detail.local_disks.keys().any(|volume| detail.snapshots.contains_key(volume));
        let has_replica = detail.replicas.iter().any(|job| job.target.as_ref() == Some(node));
        (self.moved_by_ha && has_snapshots && !detail.replicas.is_empty() && !has_replica)
            .then(|| "its snapshots are not replicated there".to_owned())
    }

    fn refused_by_round(&self, node: &NodeName) -> Option<Obstacle> {
        let (work, leaving) = self.round.filter(|_| self.needs.arrival == Arrival::LiveMigration)?;
        let source = &self.row.node;
        // A guest that only makes room has to come home, too.
        let is_one_way = work.is_older(node, source) || (source != leaving && work.is_older(source, node));
        is_one_way.then(|| Obstacle::new("it has other packages during the round", ""))
    }
}
