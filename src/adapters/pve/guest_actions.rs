//! The actions on guests: migrate, cancel a migration, start, shut down and stop by force.
//!
//! A request without a response may have been accepted, so its task is looked up and the request is never repeated; the
//! next turn observes again. Success here only means "accepted": Proxmox answers 200 even to a start of a locked guest
//! or a migration to a dead node.

use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::{GuestKind, GuestLiveState, PowerState};
use pitlane_model::plan::MoveMethod;
use pitlane_model::seen::PortError;
use pitlane_ports::MigrationRequest;

use super::{
    calls::{self, GuestOnNode, LxcMigrationOptions, QemuMigrationOptions, TaskFilter},
    client::MemberRoute,
    detail,
    error::PveError,
    proxmox::ProxmoxAdapter,
    request::PveCall,
    requirements::has_filtered_card,
    upid,
    views::is_flag_set,
    wire::{PerlString, PreconditionsResponse},
};

/// How far a node's clock may have drifted since we last read it.
const CLOCK_SLACK_SECS: i64 = 5;

/// The seconds that a guest gets to shut down by itself, which is Proxmox's default.
const SHUTDOWN_SECS_MAX: u32 = 180;

impl ProxmoxAdapter {
    pub(super) async fn request_migration(&self, request: &MigrationRequest) -> Result<Upid, PortError> {
        let route = MemberRoute::excluding_nodes([&request.avoid]);
        let guest_on_node = GuestOnNode { node: request.from.as_str(), kind: request.kind, vmid: request.guest.0 };
        let preconditions = self.recheck_preconditions(guest_on_node, request, &route).await?;
        let conntrack = self.decide_with_conntrack_state_parameter(request, preconditions.as_ref(), &route).await;
        let call = migration_call(request, conntrack)?;
        let since_secs = self.node_time_secs(&request.from) - CLOCK_SLACK_SECS;
        match self.client.send_call(&call, &route).await {
            Ok(answer) => Ok(Upid(answer.value.0)),
            Err(e) if e.is_outcome_unknown() => match self.find_migration_task(request, since_secs, &route).await {
                Some(task) => Ok(task),
                None => Err(e.into()),
            },
            Err(e) => Err(e.into()),
        }
    }

    /// Checks the preconditions again just before the migration, because the plan may be minutes old. Proxmox 8.x has
    /// no such check for containers.
    async fn recheck_preconditions(
        &self,
        guest_on_node: GuestOnNode<'_>,
        request: &MigrationRequest,
        route: &MemberRoute,
    ) -> Result<Option<PreconditionsResponse>, PortError> {
        let preconditions = match self.client.send_call(&calls::migration_preconditions(guest_on_node), route).await {
            Ok(answer) => answer.value,
            Err(PveError::NotImplemented { .. }) => return Ok(None),
            // Nothing has been requested yet, so the error must not suggest that the migration may have begun.
            Err(e) => return Err(port_error_for_unsent_request(e)),
        };
        match preconditions.not_allowed_nodes.get(request.to.as_str()) {
            Some(obstacles) if !obstacles.is_empty() => {
                let why = format!(
                    "guest {} cannot go to {}: {}",
                    request.guest,
                    request.to,
                    detail::describe_migration_obstacles(obstacles)
                );
                Err(PortError::Refused(why))
            }
            _ => Ok(Some(preconditions)),
        }
    }

    /// Returns `Some(true)` if the firewall's connection tracking state should be migrated. That needs a live
    /// migration, a source that supports it, a firewall, and a target that runs 9.x. Otherwise the parameter is
    /// omitted, because an older node would refuse the whole request.
    async fn decide_with_conntrack_state_parameter(
        &self,
        request: &MigrationRequest,
        preconditions: Option<&PreconditionsResponse>,
        route: &MemberRoute,
    ) -> Option<bool> {
        if request.how == MoveMethod::Offline || !is_flag_set(preconditions?.has_dbus_vmstate) {
            return None;
        }
        let guest = GuestOnNode { node: request.from.as_str(), kind: request.kind, vmid: request.guest.0 };
        if self.is_firewall_known_to_be_off(guest, route).await {
            return None;
        }

        let target = self.client.send_call(&calls::node_version(request.to.as_str()), route).await.ok()?;
        (target.value.major_minor()?.0 >= 9).then_some(true)
    }

    /// Proxmox moves only the connections that its firewall has marked with the VM's ID, but takes seconds to find none.
    /// Both firewalls, with iptables and with nftables, mark them only if the datacenter, the VM and a card all have
    /// theirs on. The host's own switch has no part in it.
    async fn is_firewall_known_to_be_off(&self, guest: GuestOnNode<'_>, route: &MemberRoute) -> bool {
        for call in [calls::cluster_firewall_options(), calls::guest_firewall_options(guest)] {
            if self.client.send_call(&call, route).await.is_ok_and(|options| options.value.is_off()) {
                return true;
            }
        }

        let config = self.client.send_call(&calls::guest_running_config(guest), route).await;
        config.is_ok_and(|config| !has_filtered_card(&config.value))
    }

    /// Finds the task that an unanswered migration request may have started. The task must belong to pitlane's token
    /// and this guest, and be no older than the request.
    async fn find_migration_task(
        &self,
        request: &MigrationRequest,
        since_secs: i64,
        route: &MemberRoute,
    ) -> Option<Upid> {
        let filter = TaskFilter { vmid: Some(request.guest.0), since_secs: Some(since_secs), limit: Some(20) };
        let rows = self.client.send_call(&calls::node_tasks(request.from.as_str(), &filter), route).await.ok()?.value;
        let names = rows.into_iter().filter_map(|row| Some((row.upid.parse::<upid::ParsedUpid>().ok()?, row.upid)));
        let own_tasks = names.filter(|(name, _)| {
            matches!(name.kind.as_str(), "qmigrate" | "vzmigrate" | "hamigrate")
                && name.user == self.token_id
                && name.start_secs >= since_secs
        });
        own_tasks.max_by_key(|(name, _)| name.start_secs).map(|(_, text)| Upid(text.0))
    }

    /// Returns the current Unix time by the node's clock, as far as its offset is known.
    fn node_time_secs(&self, node: &NodeName) -> i64 {
        let ahead = self.clock_offsets.lock_ignoring_poison();
        self.clock.now().as_second() + ahead.get(node).copied().unwrap_or(0)
    }

    pub(super) async fn request_task_cancellation(
        &self,
        node: &NodeName,
        task: &Upid,
        avoided_node: Option<&NodeName>,
    ) -> Result<(), PortError> {
        let name: upid::ParsedUpid =
            task.as_str().parse().map_err(|e: upid::BadUpid| PortError::BadResponse(e.to_string()))?;
        if name.node != node.as_str() {
            return Err(PortError::BadResponse(format!("task {task} does not run on {node}")));
        }
        let route = match avoided_node {
            Some(avoided_node) => MemberRoute::excluding_nodes([avoided_node]),
            None => MemberRoute::preferring_node(node),
        };
        match self.client.send_call(&calls::cancel_task(&name), &route).await {
            // A task whose log is gone ended long ago.
            Ok(_) | Err(PveError::NoSuchTask { .. }) => Ok(()),
            Err(e) => Err(e.into()),
        }
    }

    pub(super) async fn request_guest_start(
        &self,
        guest: GuestId,
        kind: GuestKind,
        node: &NodeName,
        avoided_node: &NodeName,
    ) -> Result<(), PortError> {
        let guest_on_node = GuestOnNode { node: node.as_str(), kind, vmid: guest.0 };
        let (live, route) = self.read_state_and_choose_route(guest_on_node, node, avoided_node).await?;

        match (live.power, live.qemu.as_deref()) {
            (PowerState::Running, Some("paused" | "postmigrate" | "suspended" | "prelaunch")) => {
                self.submit_task(calls::resume_guest(guest_on_node), &route).await
            }
            // The guest is already running, so there is nothing to do.
            (PowerState::Running, _) => Ok(()),
            _ => self.submit_task(calls::start_guest(guest_on_node), &route).await,
        }
    }

    pub(super) async fn request_guest_shutdown(
        &self,
        guest: GuestId,
        kind: GuestKind,
        node: &NodeName,
        avoided_node: &NodeName,
    ) -> Result<(), PortError> {
        let guest_on_node = GuestOnNode { node: node.as_str(), kind, vmid: guest.0 };
        let (live, route) = self.read_state_and_choose_route(guest_on_node, node, avoided_node).await?;

        match live.power {
            PowerState::Stopped => Ok(()),
            _ => self.submit_task(calls::shutdown_guest(guest_on_node, SHUTDOWN_SECS_MAX), &route).await,
        }
    }

    pub(super) async fn request_forced_stop(
        &self,
        guest: GuestId,
        kind: GuestKind,
        node: &NodeName,
    ) -> Result<(), PortError> {
        let route = MemberRoute::preferring_node(node);
        let guest_on_node = GuestOnNode { node: node.as_str(), kind, vmid: guest.0 };

        match self.client.send_call(&calls::stop_guest(guest_on_node, true), &route).await {
            Ok(_) => Ok(()),
            // Proxmox rejects the parameter for a guest that HA controls, and passes a plain stop on to HA.
            Err(PveError::BadParameters { errors, .. }) if errors.contains_key(calls::OVERRULE_SHUTDOWN) => {
                self.submit_task(calls::stop_guest(guest_on_node, false), &route).await
            }
            Err(error) => Err(error.into()),
        }
    }

    /// The returned route begins with the member that has answered, so that a silent address is waited for only once.
    async fn read_state_and_choose_route(
        &self,
        guest_on_node: GuestOnNode<'_>,
        node: &NodeName,
        avoided_node: &NodeName,
    ) -> Result<(GuestLiveState, MemberRoute), PortError> {
        // The guest's own node has to answer anyway, and it may be the only one left.
        let route = if avoided_node == node {
            MemberRoute::preferring_node(node)
        } else {
            MemberRoute::excluding_nodes([avoided_node])
        };

        let call = calls::guest_status(guest_on_node);
        let answer = self.client.send_call(&call, &route).await.map_err(port_error_for_unsent_request)?;
        let live = detail::live_state(guest_on_node.kind, &answer.value);
        Ok((live, MemberRoute { preferred: Some(answer.via), ..route }))
    }

    async fn submit_task(&self, call: PveCall<PerlString>, route: &MemberRoute) -> Result<(), PortError> {
        self.client.send_call(&call, route).await?;
        Ok(())
    }
}

/// Converts an error that occurred before the request was sent. `TooSlow` becomes `Unreachable`, because `TooSlow`
/// would imply that the action may have begun.
fn port_error_for_unsent_request(error: PveError) -> PortError {
    match PortError::from(error) {
        PortError::TooSlow(text) => PortError::Unreachable(text),
        other => other,
    }
}

fn migration_call(request: &MigrationRequest, conntrack: Option<bool>) -> Result<PveCall<PerlString>, PortError> {
    let node = request.from.as_str();
    let target = request.to.as_str();
    let qemu = |online, with_local_disks| {
        let how = QemuMigrationOptions { target, online, with_local_disks, conntrack };
        Ok(calls::migrate_qemu(node, request.guest.0, &how))
    };
    let lxc = |restart| {
        let how = LxcMigrationOptions { target, restart, shutdown_secs_max: SHUTDOWN_SECS_MAX };
        Ok(calls::migrate_lxc(node, request.guest.0, &how))
    };
    match (request.kind, request.how) {
        (GuestKind::Qemu, MoveMethod::Live) => qemu(true, false),
        // A replicated disk is also a local disk.
        (GuestKind::Qemu, MoveMethod::LiveWithDisks | MoveMethod::ToReplica) => qemu(true, true),
        (GuestKind::Qemu, MoveMethod::Offline) => qemu(false, false),
        (GuestKind::Lxc, MoveMethod::Restart | MoveMethod::RestartWithDisks) => lxc(true),
        (GuestKind::Lxc, MoveMethod::Offline) => lxc(false),
        (GuestKind::Qemu, MoveMethod::Restart | MoveMethod::RestartWithDisks)
        | (GuestKind::Lxc, MoveMethod::Live | MoveMethod::LiveWithDisks | MoveMethod::ToReplica) => {
            Err(PortError::Refused(format!("guest {} cannot move {} in Proxmox", request.guest, request.how)))
        }
    }
}
