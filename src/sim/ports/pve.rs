//! The simulated Proxmox port: cluster snapshots from two members, the HA state, and details of the requested nodes and
//! guests.

use std::collections::{BTreeMap, BTreeSet};

use async_trait::async_trait;
use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::monitor::reading::judge_zfs_pools;
use pitlane_model::observed::finished_nodes::NodeWorkload;
use pitlane_model::observed::layout::{AddressSet, ClusterLayout};
use pitlane_model::observed::maintenance_api::{MaintenanceCallSupport, MaintenanceRequests};
use pitlane_model::observed::token_expiry::TokenExpiry;
use pitlane_model::observed::{
    self, BackupJob, ClusterSnapshot, Guest, GuestDetail, GuestKind, GuestSetup, HaView, NetworkAndServices,
    NodeActivity, NodeCapabilities, NodeSurvey, PartInventory, PveView, ReplicationJob, TaskLog, TokenPrivileges,
};
use pitlane_model::on_off::OnOff;
use pitlane_model::patches::ListedPackages;
use pitlane_model::plan::MoveMethod;
use pitlane_model::recovery::BackupDescription;
use pitlane_model::seen::{PortError, Seen};
use pitlane_ports::{MaintenanceCallError, MigrationRequest, PvePort};

use super::cluster_tasks::{drop_unread_targets, read_cluster_tasks};
use super::failed_view::view_with_all_readings_failed;
use super::guest_detail::read_live_state;
use super::node_detail::{
    read_node_activity, read_node_detail, read_node_workload, read_qemu_states, to_observed_task,
};
use super::{SimulatedPorts, pick_reachable_member};
use crate::world::{PortCall, SimActor, SimCluster, SimMigrateCall};

#[async_trait]
impl PvePort for SimulatedPorts {
    async fn observe_cluster(
        &self,
        nodes: &BTreeSet<NodeName>,
        guests: &BTreeSet<GuestId>,
        avoid: &BTreeSet<NodeName>,
    ) -> PveView {
        let first = self.run_timestamped_query(PortCall::PveFirst, |world| {
            pick_reachable_member(world, |name| avoid.contains(name)).map(|via| world.cluster_snapshot(via))
        });
        let detailed = !nodes.is_empty() || !guests.is_empty();
        let mut view = PveView { first, ..PveView::default() };
        let (member, quorate) = match &view.first {
            Seen::Known { value, .. } => (value.member.clone(), value.quorate),
            Seen::Unknown { why } => return view_with_all_readings_failed(why.clone(), detailed, nodes, guests),
            Seen::NotAsked => return view,
        };
        view.ha = self.run_timestamped_query(PortCall::PveHa, |w| {
            if !quorate {
                return Err(PortError::Refused(format!("{member} has no quorum, so it shows HA's old state")));
            }
            w.refuse_without_sys_audit_privilege("/").map(|()| read_ha_view(w))
        });
        view.privileges =
            self.run_timestamped_query(PortCall::PvePrivileges, |w| Ok(TokenPrivileges { granted: w.token.clone() }));
        if !detailed {
            return view;
        }
        if !nodes.is_empty() {
            view.tasks = self.run_timestamped_query(PortCall::PveTasks, read_cluster_tasks);
        }
        view.second =
            self.run_timestamped_query(PortCall::PveSecond, |world| read_second_snapshot(world, avoid, &member));
        view.ha_rules = self.run_timestamped_query(PortCall::PveHaRules, |w| {
            w.refuse_without_sys_audit_privilege("/").map(|()| w.ha_rules())
        });
        view.votes = self.run_timestamped_query(PortCall::PveVotes, |w| {
            w.refuse_without_sys_audit_privilege("/").map(|()| w.configured_votes())
        });
        view.nodes = nodes
            .iter()
            .map(|name| {
                (name.clone(), self.run_timestamped_query(PortCall::PveNode, |w| read_node_detail(w, &member, name)))
            })
            .collect();
        drop_unread_targets(&mut view);
        if let Some(snapshot) = view.first.last_value() {
            view.guests = self.read_guest_details(snapshot, &member, nodes, guests);
        }
        view
    }

    async fn find_endpoint_failure(&self, node: &NodeName) -> Option<PortError> {
        self.lock_cluster().require_reachable_member(node).err().map(PortError::from)
    }

    async fn probe_node_api(&self, node: &NodeName) -> Option<String> {
        let world = self.lock_cluster();
        let member = world.require_reachable_member(node).ok()?;
        Some(format!("https://{}:8006", member.address))
    }

    async fn probe_uptime_secs(&self, node: &NodeName) -> Option<u64> {
        let world = self.lock_cluster();
        let member = world.require_reachable_member(node).ok()?;
        Some(member.uptime_secs(world.now))
    }

    async fn read_member_clock_offsets_secs(
        &self,
        avoid: &BTreeSet<NodeName>,
        _within: std::time::Duration,
    ) -> Vec<i64> {
        let world = self.lock_cluster();
        let answering = world.nodes.keys().filter(|name| !avoid.contains(*name));
        answering
            .filter_map(|name| Some(world.require_reachable_member(name).ok()?.clock_ahead - world.our_clock))
            .collect()
    }

    async fn read_inventory(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Seen<PartInventory> {
        self.run_timestamped_query(PortCall::PveInventory, |world| {
            let via = pick_reachable_member(world, |name| avoid.contains(name))?;
            world.refuse_without_sys_audit_privilege(&format!("/nodes/{node}"))?;
            let storages_down = world.node_capabilities(node).storages_down;
            world.read_os_inventory(via, node).map(|parts| PartInventory { storages_down, ..parts })
        })
    }

    async fn survey_node(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey {
        let answer = self.run_query(PortCall::PveSurvey, |world| {
            pick_reachable_member(world, |name| avoid.contains(name))?;
            Ok(world.survey_node(node))
        });
        let mut survey = answer.unwrap_or_else(|why: PortError| NodeSurvey {
            lacks_hidden_backups: false,
            asked_at: self.lock_cluster().now,
            replicas: why.clone().into(),
            stores: why.into(),
            machines: BTreeMap::new(),
        });
        for machine in survey.machines.values_mut() {
            if let Seen::Known { value: machine, .. } = machine
                && let Some(failure) = self.lock_cluster().take_injected_failure(PortCall::PveStorages)
            {
                machine.update_storages(Err(failure.to_port_error()));
            }
        }
        survey
    }

    async fn survey_node_with_long_timeout(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> NodeSurvey {
        let survey = self.survey_node(node, avoid).await;
        let world = self.lock_cluster();
        match survey.stores.last_value().filter(|_| !world.backups.slow.is_empty()) {
            Some(_) => world.survey_without_timeout(node),
            None => survey,
        }
    }

    async fn read_guest_setup(
        &self,
        id: GuestId,
        guest: &Guest,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<GuestSetup, PortError> {
        self.run_query(PortCall::PveGuest, |world| {
            world.proxy_to_node(pick_reachable_member(world, |name| avoid.contains(name))?, &guest.node)?;
            Ok(world.guest_setup(id, world.find_guest_on(&guest.node, id, None)?))
        })
    }

    async fn read_replication_jobs(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<Vec<ReplicationJob>, PortError> {
        self.run_query(PortCall::PveSurvey, |world| {
            world.proxy_to_node(pick_reachable_member(world, |name| avoid.contains(name))?, node)?;
            Ok(world.replication_jobs_on(node))
        })
    }

    async fn read_node_capabilities(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<NodeCapabilities, PortError> {
        let world = self.lock_cluster();
        world.proxy_to_node(pick_reachable_member(&world, |name| avoid.contains(name))?, node)?;
        let zfs_pools = judge_zfs_pools(super::monitor::read_pools_of(&world, node));
        Ok(NodeCapabilities { zfs_pools, ..world.node_capabilities(node) })
    }

    async fn read_network_and_services(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
        needs_services: bool,
    ) -> NetworkAndServices {
        let machine = self.read_node_capabilities(node, avoid).await.unwrap_or_default();
        let services = if needs_services { machine.services } else { Default::default() };
        NetworkAndServices { bridges: machine.bridges, network: machine.network, services }
    }

    async fn read_inactive_storages(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<BTreeSet<String>, PortError> {
        self.run_query(PortCall::PveStorages, |world| {
            world.proxy_to_node(pick_reachable_member(world, |name| avoid.contains(name))?, node)?;
            Ok(world.node_capabilities(node).storages_down)
        })
    }

    async fn detect_ceph_on_nodes(
        &self,
        nodes: &BTreeSet<NodeName>,
        _: &BTreeSet<NodeName>,
    ) -> BTreeMap<NodeName, Result<bool, PortError>> {
        let detect = |node| {
            self.run_query(PortCall::PveCeph, |world| {
                Ok(world.ceph.iter().any(|ceph| ceph.hosts.values().chain(ceph.mons.values()).any(|host| host == node)))
            })
        };
        nodes.iter().map(|node| (node.clone(), detect(node))).collect()
    }

    async fn read_ha_rules(&self, avoid: &BTreeSet<NodeName>) -> Result<observed::HaRules, PortError> {
        self.run_query(PortCall::PveSurvey, |world| {
            pick_reachable_member(world, |name| avoid.contains(name))?;
            world.refuse_without_sys_audit_privilege("/").map(|()| world.ha_rules())
        })
    }

    async fn read_backup_description(
        &self,
        node: &NodeName,
        _kind: GuestKind,
        volume: &str,
    ) -> Result<BackupDescription, PortError> {
        self.run_query(PortCall::BackupDescription, |world| {
            world.proxy_to_node(pick_reachable_member(world, |_| false)?, node)?;
            world.read_backup_description(node, volume)
        })
    }

    async fn read_backup_jobs(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<BackupJob>, PortError> {
        self.run_query(PortCall::PveSurvey, |world| {
            pick_reachable_member(world, |name| avoid.contains(name))?;
            world.refuse_without_sys_audit_privilege("/").map(|()| world.backups.schedule.clone())
        })
    }

    async fn read_cluster_layout(&self, avoid: &BTreeSet<NodeName>) -> Result<ClusterLayout, PortError> {
        self.run_query(PortCall::PveLayout, |world| {
            let via = pick_reachable_member(world, |name| avoid.contains(name))?;
            world.refuse_without_sys_audit_privilege("/").map(|()| world.cluster_layout(via))
        })
    }

    async fn read_interface_addresses(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<AddressSet, PortError> {
        self.run_query(PortCall::PveLayout, |world| {
            world.proxy_to_node(pick_reachable_member(world, |name| avoid.contains(name))?, node)?;
            Ok(world.served.node_addresses.get(node).cloned().into_iter().collect())
        })
    }

    async fn read_package_versions(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<ListedPackages, PortError> {
        self.run_query(PortCall::PveLayout, |world| {
            world.proxy_to_node(pick_reachable_member(world, |name| avoid.contains(name))?, node)?;
            Ok(world.nodes[node].system.list_proxmox_packages())
        })
    }

    async fn read_guests(
        &self,
        cluster: &ClusterSnapshot,
        guests: &BTreeSet<GuestId>,
        _avoid: &BTreeSet<NodeName>,
    ) -> BTreeMap<GuestId, Seen<GuestDetail>> {
        self.read_guest_details(cluster, &cluster.member, &BTreeSet::new(), guests)
    }

    async fn read_guest_status(
        &self,
        guest: GuestId,
        kind: GuestKind,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<observed::GuestLiveState, PortError> {
        let takes = self.lock_cluster().guests.get(&guest).map(|guest| guest.life.status_takes);
        if let Some(takes) = takes.filter(|takes| !takes.is_zero()) {
            tokio::time::sleep(takes).await;
        }
        self.run_query(PortCall::PveGuestStatus, |world| {
            world.proxy_to_node(pick_reachable_member(world, |name| avoid.contains(name))?, node)?;
            Ok(read_live_state(world, world.find_guest_on(node, guest, Some(kind))?))
        })
    }

    async fn read_node_workload(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Result<NodeWorkload, PortError> {
        self.run_query(PortCall::PveNode, |world| {
            read_node_workload(world, pick_reachable_member(world, |name| avoid.contains(name))?, node)
        })
    }

    async fn read_ha_status(&self, avoid: &BTreeSet<NodeName>) -> Result<HaView, PortError> {
        self.run_query(PortCall::PveQuickLook, |world| {
            pick_reachable_member(world, |name| avoid.contains(name))?;
            world.refuse_without_sys_audit_privilege("/").map(|()| read_ha_view(world))
        })
    }

    async fn read_running_tasks(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<observed::PveTask>, PortError> {
        self.run_query(PortCall::PveQuickLook, |world| {
            pick_reachable_member(world, |name| avoid.contains(name))?;
            Ok(world
                .tasks
                .iter()
                .filter(|task| task.is_running())
                .map(|running| to_observed_task(world, running))
                .collect())
        })
    }

    async fn read_token_expiry(&self, avoid: &BTreeSet<NodeName>) -> Result<Option<TokenExpiry>, PortError> {
        let world = self.lock_cluster();
        pick_reachable_member(&world, |name| avoid.contains(name))?;
        let token = "pitlane@pve!ctl".to_owned();
        Ok(world.token_expires_at.map(|expires_at| TokenExpiry { token, expires_at, ends_with_user: false }))
    }

    async fn read_maintenance_call_support(&self, node: &NodeName) -> Result<MaintenanceCallSupport, PortError> {
        super::maintenance::maintenance_call_support(&self.lock_cluster(), node)
    }

    async fn read_maintenance_requests(&self, avoid: &BTreeSet<NodeName>) -> Result<MaintenanceRequests, PortError> {
        let world = self.lock_cluster();
        let via = pick_reachable_member(&world, |name| avoid.contains(name))?;
        Ok(world.maintenance_requests_seen_by(via).unwrap_or_default())
    }

    async fn set_ha_maintenance(&self, node: &NodeName, to: OnOff) -> Result<(), MaintenanceCallError> {
        self.request_maintenance(node, to)
    }

    async fn migrate(&self, order: &MigrationRequest) -> Result<Upid, PortError> {
        let call = SimMigrateCall {
            guest: order.guest,
            kind: order.kind,
            node: order.from.clone(),
            target: order.to.clone(),
            online: matches!(order.how, MoveMethod::Live | MoveMethod::LiveWithDisks | MoveMethod::ToReplica),
            with_local_disks: matches!(order.how, MoveMethod::LiveWithDisks | MoveMethod::ToReplica),
            restart: order.how.is_restart(),
        };
        self.run_action(PortCall::PveMigrate, |world| {
            let via = pick_reachable_member(world, |name| *name == order.avoid)?.clone();
            Ok(world.request_migration(SimActor::Pitlane, &via, &call)?)
        })
    }

    async fn cancel_task(&self, on: &NodeName, task: &Upid, avoid: Option<&NodeName>) -> Result<(), PortError> {
        self.run_action(PortCall::PveCancel, |world| {
            let via = avoid.map_or(Ok(on), |avoid| pick_reachable_member(world, |name| name == avoid))?.clone();
            Ok(world.cancel_task(SimActor::Pitlane, &via, on, task)?)
        })
    }

    async fn read_task_log(&self, task: &Upid, avoid: &BTreeSet<NodeName>) -> Result<TaskLog, PortError> {
        self.run_query(PortCall::PveTaskLog, |world| {
            let via = pick_reachable_member(world, |name| avoid.contains(name))?;
            let node = task.as_str().split(':').nth(1).unwrap_or_default().into();
            let lines = world.find_task(via, &node, task)?.log_lines();
            Ok(TaskLog { lines, cut: false })
        })
    }

    async fn start_guest(
        &self,
        guest: GuestId,
        _kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), PortError> {
        self.run_action(PortCall::PveStart, |world| {
            let via = pick_reachable_member(world, |name| name == avoid && name != on)?.clone();
            world.start_guest(SimActor::Pitlane, &via, on, guest)?;
            Ok(())
        })
    }

    async fn shut_down_guest(
        &self,
        guest: GuestId,
        _kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), PortError> {
        self.run_action(PortCall::PveShutdown, |world| {
            let via = pick_reachable_member(world, |name| name == avoid && name != on)?.clone();
            world.shut_down_guest(SimActor::Pitlane, &via, on, guest)?;
            Ok(())
        })
    }

    async fn force_guest_off(&self, guest: GuestId, _kind: GuestKind, on: &NodeName) -> Result<(), PortError> {
        self.run_action(PortCall::PveForceStop, |world| {
            // The adapter repeats the call without the option if Proxmox refuses it for an HA guest.
            let overrules_shutdown = !world.ha.takes_requests_for(guest);
            world.force_guest_off(SimActor::Pitlane, on, on, guest, overrules_shutdown)?;
            Ok(())
        })
    }

    async fn read_node_activity(&self, node: &NodeName) -> Result<NodeActivity, PortError> {
        self.run_query(PortCall::PveActivity, |world| read_node_activity(world, node))
    }

    async fn read_qemu_states(&self, node: &NodeName) -> Result<BTreeMap<GuestId, String>, PortError> {
        self.run_query(PortCall::PveQemuStates, |world| read_qemu_states(world, node))
    }

    async fn shut_down_node(&self, node: &NodeName) -> Result<(), PortError> {
        self.run_action(PortCall::PveNodeShutdown, |world| Ok(world.shut_down_node(SimActor::Pitlane, node, node)?))
    }
}

impl SimulatedPorts {
    pub(super) fn run_timestamped_query<T>(
        &self,
        call: PortCall,
        query: impl FnOnce(&SimCluster) -> Result<T, PortError>,
    ) -> Seen<T> {
        match self.run_query(call, |world| query(world).map(|value| (value, world.pitlane_now()))) {
            Ok((value, at)) => Seen::known(value, at),
            Err(why) => why.into(),
        }
    }
}

/// Reads a snapshot from another member, whether or not it has quorum. The nodes in `avoid` are never asked.
fn read_second_snapshot(
    world: &SimCluster,
    avoid: &BTreeSet<NodeName>,
    first_member: &NodeName,
) -> Result<ClusterSnapshot, PortError> {
    if world.nodes.keys().all(|name| avoid.contains(name) || name == first_member) {
        return Err(PortError::NotConfigured(format!("beside {first_member} no other member may be asked")));
    }
    pick_reachable_member(world, |name| avoid.contains(name) || name == first_member)
        .map(|via| world.cluster_snapshot(via))
}

/// Returns the HA state with its timestamps converted to pitlane's clock, as the real adapter does.
fn read_ha_view(world: &SimCluster) -> observed::HaView {
    let mut view = world.ha_view();
    let to_pitlane_time = |at: &mut Option<pitlane_model::time::Time>| *at = at.map(|at| world.to_pitlane_clock(at));
    to_pitlane_time(&mut view.crm_at);
    view.nodes.values_mut().for_each(|node| to_pitlane_time(&mut node.lrm_at));
    view
}

impl SimCluster {
    /// Fails like Proxmox's 403 unless pitlane's token has Sys.Audit on `path`.
    pub(super) fn refuse_without_sys_audit_privilege(&self, path: &str) -> Result<(), PortError> {
        self.require_privilege(SimActor::Pitlane, path, "Sys.Audit").map_err(PortError::from)
    }
}
