//! Proxmox's HA manager: a master (CRM) that decides every 10 s, and a local manager (LRM) on each node that acts every
//! 5 s.
//!
//! It often fails silently: a guest without a candidate node stays where it is, a refused command is only logged, and
//! an `hamigrate` task that ends "OK" has not moved anything yet.

use serde::{Deserialize, Serialize};

mod arming;
mod arming_at_boot;
mod candidates;
mod crm;
mod failed_starts;
mod lrm;
mod maintenance_call;
mod rules;

use std::collections::{BTreeMap, VecDeque};

pub use arming::SimDisarming;
pub(crate) use arming_at_boot::ArmingStep;
use jiff::SignedDuration;
use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::observed::{GuestKind, HaNodeState, HaRuleDoubt, LrmMode, NodeAffinity, ResourceAffinity};
use pitlane_model::on_off::OnOff;
use pitlane_model::time::Time;
pub use rules::SimHaBlock;

use super::migrate::SimMigrateCall;
use super::task::{TaskEndAction, TimedTask};
use super::{SimActor, SimCluster, SimRefusal};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimHaManager {
    pub resources: BTreeMap<GuestId, SimHaResource>,
    pub node_rules: Vec<NodeAffinity>,
    /// The node affinity rules whose nodes are to be avoided.
    #[serde(default)]
    pub avoid_rules: Vec<NodeAffinity>,
    pub guest_rules: Vec<ResourceAffinity>,
    /// The error message of each broken rule. HA does not apply these rules.
    pub broken: BTreeMap<String, String>,
    /// What the adapter would report if Proxmox had changed its rules. HA itself does not read this.
    #[serde(default)]
    pub doubts: BTreeMap<GuestId, HaRuleDoubt>,
    pub auto_rebalance: bool,
    /// The datacenter option `next-id`, which is read together with HA's options.
    #[serde(default)]
    pub enforced_ids: Option<pitlane_model::observed::EnforcedGuestIds>,
    pub services: BTreeMap<GuestId, SimHaService>,
    pub nodes: BTreeMap<NodeName, SimHaNode>,
    /// `false` in both resource modes of `disarm-ha`. The mode is `freeze` unless `disarming` is set.
    pub armed: bool,
    /// Set in the resource mode `ignore`.
    #[serde(default)]
    pub disarming: Option<SimDisarming>,
    /// The queued `arm-ha` and `disarm-ha ignore` commands, each with its sender. No API call shows them.
    #[serde(default)]
    pub(crate) arming_commands: VecDeque<(OnOff, SimActor)>,
    #[serde(default)]
    pub(crate) boot_mark: Option<arming_at_boot::BootMark>,
    /// After a cold start there is no master before this time.
    #[serde(default)]
    pub(crate) no_master_until: Option<Time>,
    pub master: Option<NodeName>,
    /// When the master last wrote its status.
    pub crm_at: Time,
    /// The most migrations that HA runs at once from one node.
    pub workers_max: usize,
    /// The master's log, which API callers never see.
    pub log: Vec<String>,
    /// Who first requested maintenance for each node, and when. A real cluster does not record this.
    pub maintenance_by: BTreeMap<NodeName, (SimActor, Time)>,
    pub(crate) commands: VecDeque<CrmCommand>,
    pub(crate) next_crm: Time,
    pub(crate) next_lrm: Time,
    pub(crate) master_lost: Option<Time>,
    #[serde(default)]
    pub(crate) failed_starts: BTreeMap<GuestId, failed_starts::FailedStarts>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimHaResource {
    /// The requested state: `started`, `stopped`, `disabled` or `ignored`.
    pub requested: String,
    pub failback: bool,
    /// The state that a start or shutdown call has requested for the guest, and the time at which that request takes
    /// effect.
    #[serde(rename = "asked")]
    pub(crate) pending_state: Option<(String, Time)>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimHaService {
    pub state: SimHaServiceState,
    pub node: NodeName,
    pub target: Option<NodeName>,
    /// The target of a queued migrate command.
    pub command: Option<NodeName>,
    pub maintenance_node: Option<NodeName>,
    pub(crate) worker: Option<Upid>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimHaServiceState {
    Started,
    Stopped,
    RequestStop,
    Migrate,
    Relocate,
    Fence,
    Recovery,
    Error,
}

impl SimHaServiceState {
    /// Returns the CRM's name for this state.
    pub(crate) fn crm_name(self) -> &'static str {
        match self {
            Self::Started => "started",
            Self::Stopped => "stopped",
            Self::RequestStop => "request_stop",
            Self::Migrate => "migrate",
            Self::Relocate => "relocate",
            Self::Fence => "fence",
            Self::Recovery => "recovery",
            Self::Error => "error",
        }
    }
}

/// A node's state in the HA manager.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimHaNode {
    pub state: HaNodeState,
    /// Maintenance is requested for the node (`node_request`). The request survives reboots.
    pub requested: bool,
    pub mode: LrmMode,
    pub lrm_at: Time,
    /// The LRM has never written a status, so Proxmox shows no timestamp.
    #[serde(default)]
    pub has_never_reported: bool,
    /// Whether the node's watchdog is armed. That is so if its LRM last reported itself as active because it had a
    /// running HA guest.
    #[serde(default)]
    pub watchdog: bool,
    /// When the master lost contact with the node.
    pub(crate) lost: Option<Time>,
}

impl SimHaNode {
    pub(super) fn new_online(now: Time) -> Self {
        let state = HaNodeState::Online;
        let mode = LrmMode::Active;
        Self { state, requested: false, mode, lrm_at: now, has_never_reported: false, watchdog: false, lost: None }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum CrmCommand {
    Maintenance { node: NodeName, to: OnOff },
    Move { guest: GuestId, target: NodeName },
}

pub(crate) const CRM_LOOP: SignedDuration = SignedDuration::from_secs(10);
pub(crate) const LRM_LOOP: SignedDuration = SignedDuration::from_secs(5);

impl SimHaManager {
    /// Returns whether HA moves and starts the guest. `ignored` resources behave like guests without HA.
    pub fn is_managed(&self, guest: GuestId) -> bool {
        self.resources.get(&guest).is_some_and(|r| r.requested != "ignored")
    }

    /// Returns whether maintenance of the node is in effect, accepted, or still queued.
    pub fn is_maintenance_requested(&self, node: &NodeName) -> bool {
        let queued = self.commands.iter().rev().find_map(|c| match c {
            CrmCommand::Maintenance { node: n, to } if n == node => Some(*to == OnOff::On),
            _ => None,
        });
        let seen = self
            .nodes
            .get(node)
            .is_some_and(|m| m.requested || m.state == HaNodeState::Maintenance && queued.is_none());
        queued.unwrap_or(seen)
    }

    pub(super) fn request_guest_state(&mut self, guest: GuestId, state: &'static str, now: Time) {
        // The resource's requested state changes about 7 s after the API call that starts or shuts down the guest.
        if let Some(resource) = self.resources.get_mut(&guest) {
            resource.pending_state = Some((state.to_owned(), now + SignedDuration::from_secs(7)));
        }
    }
}

impl SimCluster {
    /// Simulates `ha-manager crm-command node-maintenance enable|disable NODE`, run as root on `via`.
    ///
    /// # Errors
    /// The member is down or has no quorum. Any other problem only appears in the master's log.
    pub fn set_maintenance(
        &mut self,
        actor: SimActor,
        called_member: &NodeName,
        node: &NodeName,
        state: OnOff,
    ) -> Result<(), SimRefusal> {
        if !self.nodes.get(called_member).is_some_and(|n| n.is_powered()) {
            return Err(SimRefusal::no_route());
        }
        if !self.has_quorum(called_member) {
            return Err(SimRefusal::no_quorum());
        }
        self.assert_maintenance_change_is_safe(actor, node, state);
        match state {
            OnOff::On => {
                let now = self.now;
                self.ha.maintenance_by.entry(node.clone()).or_insert((actor, now));
                self.record_effect(actor, "maintenance_on", node);
            }
            OnOff::Off => {
                self.ha.maintenance_by.remove(node);
                self.record_effect(actor, "maintenance_off", node);
            }
        }
        self.ha.commands.push_back(CrmCommand::Maintenance { node: node.clone(), to: state });
        Ok(())
    }

    /// An operator switches a node's HA maintenance on or off from a shell.
    pub fn human_sets_maintenance(&mut self, node: &NodeName, state: OnOff) {
        if let Some(via) = self.find_quorate_member() {
            // This cannot fail, because the command runs on a member with quorum.
            let _ = self.set_maintenance(SimActor::Human, &via, node, state);
        }
    }

    pub(super) fn find_quorate_member(&self) -> Option<NodeName> {
        self.nodes.iter().find(|(name, n)| n.is_joined() && self.has_quorum(name)).map(|(name, _)| name.clone())
    }

    /// Starts an `hamigrate` task, which only queues a command and ends "OK" within seconds.
    pub(super) fn queue_ha_migration(&mut self, actor: SimActor, call: &SimMigrateCall) -> Upid {
        let id = call.guest;
        if let Some(block) = self.ha_blocks_of_migration(id, &call.target).first() {
            let resource = self.ha_service_id(id);
            let cause = match block {
                SimHaBlock::NodeRule => format!("resource '{resource}' is not allowed on target"),
                SimHaBlock::Apart(other) => {
                    format!("resource '{}' is on target in negative affinity", self.ha_service_id(*other))
                }
            };
            let text = format!("cannot migrate resource '{resource}' to node '{}': {cause}", call.target);
            let short_task = TimedTask { kind: "hamigrate", secs: 1, status: &text, then: TaskEndAction::Nothing };
            return self.start_timed_task(actor, &call.node, Some(id), short_task);
        }
        self.ha.commands.push_back(CrmCommand::Move { guest: id, target: call.target.clone() });
        let short_task = TimedTask { kind: "hamigrate", secs: 2, status: "OK", then: TaskEndAction::Nothing };
        self.start_timed_task(actor, &call.node, Some(id), short_task)
    }

    /// Returns the guest's HA service id, such as `vm:101` or `ct:200`.
    pub(crate) fn ha_service_id(&self, guest: GuestId) -> String {
        match self.guests.get(&guest).map(|g| g.kind) {
            Some(GuestKind::Lxc) => format!("ct:{guest}"),
            _ => format!("vm:{guest}"),
        }
    }

    pub(super) fn tick_ha(&mut self) {
        if self.ha.next_lrm <= self.now {
            self.ha.next_lrm = (self.ha.next_lrm + LRM_LOOP).max(self.now + SignedDuration::from_secs(1));
            self.run_lrm_pass();
        }
        if self.ha.next_crm <= self.now {
            self.ha.next_crm = (self.ha.next_crm + CRM_LOOP).max(self.now + SignedDuration::from_secs(1));
            self.run_crm_pass();
        }
    }
}
