//! Nodes that a guest must not migrate to: those that Proxmox names, those that cannot run it (`rules::placement`), and
//! those that a fault, a lost storage, its replication or a rolling update rules out.

use std::collections::BTreeMap;

use pitlane_model::case::Worker;
use pitlane_model::case::rounds::NodeWork;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    ClusterSnapshot, Guest, GuestDetail, NodeStatus, NodeSurvey, PowerState, ReplicationJob,
};
use pitlane_model::recovery::Outage;
use pitlane_model::text::words::format_size;
use pitlane_model::wait::{TargetRisk, Wait};

use super::replicas::{
    is_replication_failing_to, leftover_job_obstacle, missing_replica_obstacle, why_replication_prevents_migration_to,
};
use super::replication_jobs::replication_jobs_of;
use crate::rules::capacity::disk_bytes_by_storage;
use crate::rules::placement::packages::find_older_package;
use crate::rules::placement::proxmox_version::would_drop_guest_identity;
use crate::rules::placement::storages::find_volume_of_unknown_size;
use crate::rules::placement::{
    ArrivalMethod, GuestNeeds, NodeOffer, UnmetRequirement, find_uncertain_requirements, find_unmet_requirement,
};
use crate::rules::targets::{
    MigrationObstacle, find_disabled_replication_to, find_faulty_targets, find_lost_storage_of_guest,
    find_unfit_targets,
};
use crate::view::{DecisionView, LastReading, Reading};

/// Checks which of the other nodes can take one guest.
pub(crate) struct MigrationTargets<'a> {
    needs: GuestNeeds<'a>,
    replication_jobs: Vec<&'a ReplicationJob>,
    row: &'a Guest,
    detail: &'a GuestDetail,
    cluster: &'a ClusterSnapshot,
    survey: Option<&'a NodeSurvey>,
    /// The rolling update for which a node is drained, and that node.
    round: Option<(&'a NodeWork, &'a NodeName)>,
    moved_by_ha: bool,
    outages: &'a [Outage],
    faulty: BTreeMap<NodeName, MigrationObstacle>,
}

impl<'a> MigrationTargets<'a> {
    /// Creates the check for a migration that pitlane starts while it drains `leaving_node`.
    ///
    /// # Errors
    /// The cluster cannot be observed.
    pub(crate) fn for_drain(
        id: GuestId,
        guest: &'a Guest,
        detail: &'a GuestDetail,
        leaving_node: &NodeName,
        view: &DecisionView<'a>,
    ) -> Result<Self, Wait> {
        let case = view.state.cases.iter().find(|case| &case.node == leaving_node);
        let round = case.and_then(|case| match case.worker() {
            Worker::Technician => None,
            Worker::Helper(work) => Some((work, &case.node)),
        });

        let faulty = find_unfit_targets(Some(leaving_node), view)?;
        Ok(Self {
            round,
            faulty,
            ..Self::new(
                id,
                guest,
                detail,
                view.node_survey(leaving_node).if_known("the gate moves no running guest without the survey"),
                view,
            )?
        })
    }

    /// Creates the check for a migration back to the home node. If `case_node` is given, the check uses the facts about
    /// storages and nodes that were read for it. The caller compares the host processor, because it knows which one the
    /// guest started on.
    ///
    /// # Errors
    /// The cluster cannot be observed.
    pub(crate) fn for_failback(
        id: GuestId,
        guest: &'a Guest,
        detail: &'a GuestDetail,
        case_node: Option<&NodeName>,
        view: &DecisionView<'a>,
    ) -> Result<Self, Wait> {
        let mut targets = Self::new(
            id,
            guest,
            detail,
            case_node
                .and_then(|node| view.node_survey(node).if_known("the gate moves no running guest without the survey")),
            view,
        )?;

        targets.needs.compares_host_processor = false;
        targets.needs.is_going_home = true;
        // The paths and NUMA nodes in the guest's settings are those of its home.
        targets.needs.settings.retain(|need| !need.is_tie_to_node() && !need.is_numa_binding());

        if case_node.is_some() {
            targets.faulty = find_faulty_targets(case_node, view)?;
        }
        Ok(targets)
    }

    fn new(
        id: GuestId,
        row: &'a Guest,
        detail: &'a GuestDetail,
        survey: Option<&'a NodeSurvey>,
        view: &DecisionView<'a>,
    ) -> Result<Self, Wait> {
        static NO_MEMBER: NodeStatus =
            NodeStatus { online: false, address: None, capacity: None, architecture: None, storages: BTreeMap::new() };
        let cluster = view.cluster()?;
        let source = NodeOffer::from_survey(&row.node, cluster.nodes.get(&row.node).unwrap_or(&NO_MEMBER), survey);
        let stores = survey.and_then(|survey| survey.stores.last_known("storages are assumed at their default paths"));

        let needs = GuestNeeds::for_migration(id, row, detail, source)
            .with_mounted_storages(source.row, stores)
            .with_declared_offers(&view.rules.packing);

        Ok(Self {
            needs,
            replication_jobs: replication_jobs_of(id, &row.node, detail, view),
            row,
            detail,
            cluster,
            survey,
            round: None,
            moved_by_ha: false,
            outages: &view.state.outages,
            faulty: BTreeMap::new(),
        })
    }

    /// Adapts the check to a migration by HA. HA chooses a node without regard to replicas.
    /// The host processor is not compared, because the verdict checks it separately.
    pub(crate) fn with_ha_migration(mut self) -> Self {
        self.moved_by_ha = true;
        self.needs.compares_host_processor = false;
        self
    }

    /// Adapts the check to a restart by HA. HA would restart the guest if its new node failed.
    pub(crate) fn with_ha_restart(mut self) -> Self {
        self.needs.arrival = ArrivalMethod::StartByHa;
        self.with_ha_migration()
    }

    pub(crate) fn without_storages(mut self) -> Self {
        self.needs.storages.clear();
        self
    }

    pub(crate) fn guest_needs(&self) -> &GuestNeeds<'a> {
        &self.needs
    }

    pub(crate) fn node_offer(&self, node: &NodeName) -> Option<NodeOffer<'a>> {
        let (name, row) = self.cluster.nodes.get_key_value(node)?;
        Some(NodeOffer::from_survey(name, row, self.survey))
    }

    /// Returns every other node that cannot take the guest, with the reason.
    pub(crate) fn refusing_nodes(&self) -> BTreeMap<NodeName, MigrationObstacle> {
        let others = self.cluster.nodes.keys().filter(|node| **node != self.row.node);
        others.filter_map(|node| self.refusal_by_node(node).map(|why| (node.clone(), why))).collect()
    }

    /// Returns the nodes on which a migration is not more likely to fail than on others; empty if that holds for all.
    pub(crate) fn preferred_nodes(&self) -> Vec<&'a NodeName> {
        let may_fail = |offer: NodeOffer| {
            let is_partly_unread =
                offer.machine.is_some_and(|machine| machine.storages_hang || machine.flags.is_empty());
            is_partly_unread || find_older_package(&self.needs, &offer).is_some()
        };
        let nodes = self.cluster.nodes.keys();
        let preferred: Vec<_> = nodes.filter(|node| !self.node_offer(node).is_some_and(may_fail)).collect();
        if preferred.len() == self.cluster.nodes.len() { Vec::new() } else { preferred }
    }

    /// Returns what any of the gate's rules has against this guest on the node.
    pub(crate) fn refusal_by_node(&self, node: &NodeName) -> Option<MigrationObstacle> {
        let fault = self.faulty.get(node).cloned();
        fault
            .or_else(|| self.find_lost_storage_on(&self.row.node))
            .or_else(|| self.find_lost_storage_on(node))
            .or_else(|| find_disabled_replication_to(node, self.replication_jobs.iter().copied()))
            .or_else(|| self.why_node_is_unfit(node))
    }

    /// Returns a local storage of the node that cannot hold the disks which the migration copies.
    pub(crate) fn find_full_storage_on(&self, node: &NodeName) -> Option<MigrationObstacle> {
        let storages = &self.cluster.nodes.get(node)?.storages;
        disk_bytes_by_storage(self.detail).into_iter().find_map(|(name, bytes)| {
            let free = storages.get(&name)?.free.filter(|free| *free < bytes)?;
            let help = format!("free {} on it", format_size(bytes - free));
            Some(MigrationObstacle::new(format!("storage {name} is too full"), help))
        })
    }

    pub(super) fn find_lost_storage_on(&self, node: &NodeName) -> Option<MigrationObstacle> {
        find_lost_storage_of_guest(node, self.detail, self.outages)
    }

    /// Returns why the migration would fail, or the guest would not run on the node.
    pub(crate) fn why_node_is_unfit(&self, node: &NodeName) -> Option<MigrationObstacle> {
        if let Some(why) = self.detail.refused.get(node)
            && let Some(source) = self.needs.source_machine
            && let Some(target) = self.node_offer(node).and_then(|offer| offer.machine)
            && would_drop_guest_identity(&source.version, &target.version)
        {
            let remedy = format!("update {node}: it runs Proxmox {}, older than {}", target.version, source.version);
            return Some(MigrationObstacle::new(why, remedy));
        }
        if let Some(why) = self.detail.refused.get(node).cloned().or_else(|| self.why_replication_excludes_node(node)) {
            return Some(MigrationObstacle::new(why, ""));
        }
        if self.moved_by_ha
            && let Some(obstacle) = missing_replica_obstacle(node, self.detail)
        {
            return Some(obstacle);
        }
        leftover_job_obstacle(node, self.row, self.detail, &self.replication_jobs)
            .or_else(|| self.unmet_requirement_of(node))
            .or_else(|| self.package_mismatch_during_round(node))
    }

    pub(crate) fn unmet_requirement_of(&self, node: &NodeName) -> Option<MigrationObstacle> {
        let unmet = find_unmet_requirement(&self.needs, &self.node_offer(node)?)?;
        Some(MigrationObstacle::new(format!("it {}", unmet.reason), unmet.remedy))
    }

    /// Returns the requirements that cannot be verified on the node. `snippets_everywhere` means that, by the policy,
    /// every node has the local snippets.
    pub(crate) fn unverified_needs(&self, node: &NodeName, snippets_everywhere: bool) -> Vec<UnmetRequirement> {
        let mut needs = self.needs.clone();
        needs.local_snippets.retain(|_| !snippets_everywhere);
        let mut all = self.node_offer(node).map_or_else(Vec::new, |offer| find_uncertain_requirements(&needs, &offer));
        all.extend(find_volume_of_unknown_size(self.detail).map(|volume| UnmetRequirement {
            reason: format!("may lack the space for {volume}: Proxmox does not list its size"),
            remedy: format!("compare its size in pvesm list with the free space in pvesm status on {node}"),
            is_certain: false,
            risk: None,
        }));
        all.extend(self.find_unread_source_network());
        all
    }

    /// Without the interfaces of the guest's own node, none of its bridges is compared.
    fn find_unread_source_network(&self) -> Option<UnmetRequirement> {
        let is_unread = self.needs.source_machine?.network.is_none() && !self.detail.bridges.is_empty();
        let source = self.needs.source;
        is_unread.then(|| {
            UnmetRequirement::new_risk(
                TargetRisk::Unread,
                format!("may lack the guest's network: {source} does not list its interfaces"),
                format!("see whether pvesh get /nodes/{source}/network answers"),
            )
        })
    }

    fn why_replication_excludes_node(&self, node: &NodeName) -> Option<String> {
        let detail = self.detail;
        if !self.moved_by_ha && detail.current_power(self.row.power) != PowerState::Stopped {
            return why_replication_prevents_migration_to(node, self.row.kind, detail);
        }
        if is_replication_failing_to(node, detail) {
            return Some("its replication there fails".to_owned());
        }
        let has_snapshots = detail.local_disks.keys().any(|volume| detail.snapshots.contains_key(volume));
        let has_replica = detail.replicas.iter().any(|job| job.target.as_ref() == Some(node));
        (self.moved_by_ha && has_snapshots && !detail.replicas.is_empty() && !has_replica)
            .then(|| "its snapshots are not replicated there".to_owned())
    }

    fn package_mismatch_during_round(&self, node: &NodeName) -> Option<MigrationObstacle> {
        let (work, leaving) = self.round.filter(|_| self.needs.arrival == ArrivalMethod::LiveMigration)?;
        let source = &self.row.node;
        // A guest that is moved only to make room must also be able to migrate back.
        let is_one_way =
            work.is_qemu_downgrade(node, source) || (source != leaving && work.is_qemu_downgrade(source, node));
        is_one_way.then(|| MigrationObstacle::new("it has other packages during the rolling update", ""))
    }
}
