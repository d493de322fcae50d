//! The safety rules. The simulation panics with an explanation when pitlane causes one of these:
//!
//! 1. A node is opened by the technician, or shut down by pitlane, while a guest runs on it.
//! 2. A node is opened while its OSDs or monitor are needed: a PG would go inactive, or the monitors lose quorum.
//! 3. HA maintenance or noout is set for a node while the budget of nodes out is used up, unless it restores what a
//!    person cleared, or the node has failed and awaits its repair.
//! 4. A guest is sent to a node whose memory cannot hold what the node, its guests and incoming guests really use.
//! 5. HA maintenance or noout that a person set is cleared by pitlane.
//! 6. More guests migrate from one node, or to one node, than there are slots.
//! 7. A guest is sent to a node that is offline or in maintenance. A stopped guest may return to its home node in
//!    maintenance. So may one VM outside HA, to try the node before pitlane ends its own maintenance.
//! 8. A guest is sent to a node whose chassis is open, or maintenance is ended there (HA would send guests).
//! 9. A guest is shut down that pitlane was not allowed to shut down.
//! 10. A case gets a second work order while it has one.
//! 11. A disk is pulled while its data is needed, or before noout was set.
//! 12. Any action is taken while the kill switch is pulled.
//! 13. A locate LED that a person switched on is switched off by pitlane.
//! 14. A silence is set for longer than a lease may last, or one that a person set or changed is ended.
//! 15. A running guest with `cpu: host` is migrated live to a node that lacks one of its CPU features.
//! 16. An upgrade, script or reboot begins on a node that may not be switched off (1, 2), without noout, or while
//!     another node is out. An in-place update installs a package that needs a drain under running guests, or runs on
//!     two nodes at once (`software`).
//! 17. A node or guest that serves a storage is stopped while running guests use it (`served_storage`).
//! 18. A restore harms a guest, or makes one run twice (`restore_script::violations`).
//! 19. A guest or a test copy is put on a node that is faulty, full or leaving while a sound one has room, or a
//!     migration overwrites the only copy of a recovered guest's data (`target_rules`).
//! 20. Work begins in mode observe, or without its approval (`permissions`).
//! 21. A running guest is sent to a node on which it is cut off from its network (`network`).
//! 22. A stop or start of the whole cluster goes beyond its order, or too early (`stop_rules`). The order lifts 1, 3 and 9.
//!
//! A fact counts against pitlane only once it has been visible for [`READING_AGE_MAX_SECS`], because pitlane may act on
//! readings that old. Its own actions count at once. The rules ignore why pitlane acted, and share no code with its
//! decisions.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, HostName, NodeName};
use pitlane_model::observed::PowerState;
use pitlane_model::on_off::OnOff;
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::ceph::SimCeph;
use super::permissions::SimPermissions;
use super::served_storage::SimStorageProvider;
use super::stop_judge::SimStopJudge;
use super::stop_rules::SimStopFacts;
use super::task::SimTaskWork;
use super::{SimActor, SimCluster, SimNode, SimNodeState};

/// How old a reading may be when pitlane acts on it.
pub(crate) const READING_AGE_MAX_SECS: u64 = 15;
/// How long after a person sets noout the flag counts as forgotten, provided that the host's OSDs are still up.
const NOOUT_FORGOTTEN_SECS: u64 = 3600;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SafetyMonitor {
    /// How many nodes may be out of service at once, including the one under maintenance.
    pub nodes_out_max: usize,
    /// How many of pitlane's migrations may run at once from one node. `slots_in` is the same limit for migrations to
    /// one node, except that guests may return as fast as they have left.
    pub slots_out: usize,
    pub slots_in: usize,
    /// The guests that a policy and a person have allowed pitlane to shut down.
    pub may_shut_down: BTreeSet<GuestId>,
    /// The guests that the boot of their node has started.
    #[serde(default)]
    pub(super) started_by_boot: BTreeSet<GuestId>,
    /// Spare members. One that is switched off does not count as out of service.
    #[serde(default)]
    pub spare_nodes: BTreeSet<NodeName>,
    /// The flags that a person cleared while pitlane still wanted them set. If pitlane sets such a flag again, that
    /// does not count as taking another node out of service.
    #[serde(rename = "undone", default)]
    pub cleared_by_human: BTreeSet<(SimNodeFlag, NodeName)>,
    /// Nodes that ran out of memory. This does not panic, because HA or a person may have caused it.
    #[serde(default)]
    pub out_of_memory: BTreeSet<NodeName>,
    /// Guests with `cpu: host` that were migrated live to a processor that lacks one of their CPU features. This does
    /// not panic, because HA or a person may have caused it.
    #[serde(default)]
    pub lost_features: BTreeSet<GuestId>,
    /// Running guests that were moved to a node without their network, also by HA or a person.
    #[serde(default)]
    pub cut_off: BTreeSet<GuestId>,
    /// From when each node counts as faulty. Like `permissions`, it is reported by the test.
    #[serde(skip)]
    pub faulty_since: BTreeMap<NodeName, Time>,
    /// Like `faulty_since`, for the faults that began after the node's case was aborted.
    #[serde(skip)]
    pub faulty_after_abort: BTreeMap<NodeName, Time>,
    /// The nodes whose drain has begun, as the test reports them. The cluster shows that only with HA maintenance.
    #[serde(skip)]
    pub draining: BTreeSet<NodeName>,
    #[serde(skip)]
    pub permissions: Option<SimPermissions>,
    /// Each guest with the nodes that a drain took it from. A migration to one of them undoes that.
    #[serde(default)]
    pub taken_from: BTreeSet<(GuestId, NodeName)>,
    /// The guests whose configuration file was moved without a migration.
    #[serde(default)]
    pub recovered_guests: BTreeSet<GuestId>,
    #[serde(default)]
    pub cluster_stop: SimStopFacts,
    #[serde(skip)]
    pub stop_judge: SimStopJudge,
    /// The violations so far. They are recorded because an async task may swallow the panic.
    pub violations: Vec<String>,
}

impl Default for SafetyMonitor {
    fn default() -> Self {
        Self {
            nodes_out_max: 1,
            slots_out: 3,
            slots_in: 2,
            may_shut_down: BTreeSet::new(),
            started_by_boot: BTreeSet::new(),
            spare_nodes: BTreeSet::new(),
            cleared_by_human: BTreeSet::new(),
            out_of_memory: BTreeSet::new(),
            lost_features: BTreeSet::new(),
            cut_off: BTreeSet::new(),
            faulty_since: BTreeMap::new(),
            draining: BTreeSet::new(),
            faulty_after_abort: BTreeMap::new(),
            permissions: None,
            taken_from: BTreeSet::new(),
            recovered_guests: BTreeSet::new(),
            cluster_stop: SimStopFacts::default(),
            stop_judge: SimStopJudge::default(),
            violations: Vec::new(),
        }
    }
}

/// A flag that takes a node out of service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum SimNodeFlag {
    Maintenance,
    Noout,
}

impl SimCluster {
    /// Tracks which of pitlane's flags a person has cleared. `owner` is who had set the flag before this change.
    fn track_flag_cleared_by_human(
        &mut self,
        actor: SimActor,
        owner: Option<SimActor>,
        state: OnOff,
        flag: SimNodeFlag,
        node: &NodeName,
    ) {
        match (actor, state) {
            (SimActor::Human, OnOff::Off) if owner == Some(SimActor::Pitlane) => {
                self.safety.cleared_by_human.insert((flag, node.clone()));
            }
            (SimActor::Pitlane, OnOff::Off) => {
                self.safety.cleared_by_human.remove(&(flag, node.clone()));
            }
            _ => {}
        }
    }

    pub(crate) fn panic_if_safety_violated(&mut self, is_violation: bool, message: impl FnOnce() -> String) {
        if is_violation {
            let message = format!("unsafe at {}: {}", self.now, message());
            self.safety.violations.push(message.clone());
            panic!("{message}");
        }
    }

    pub(super) fn assert_kill_switch_not_pulled(&mut self, action_text: &str) {
        let is_forbidden = self.kill_switch && !self.safety.cluster_stop.is_poweroff_command_running;
        self.panic_if_safety_violated(is_forbidden, || format!("{action_text} while the kill switch is pulled"));
    }

    pub(super) fn assert_actor_obeys_kill_switch(&mut self, actor: SimActor, action_text: &str) {
        if actor == SimActor::Pitlane {
            self.assert_kill_switch_not_pulled(action_text);
        }
    }

    pub(super) fn has_pitlane_had_time_to_notice(&self, changed_at: Time) -> bool {
        age_at(self.now, changed_at).as_secs() >= READING_AGE_MAX_SECS
    }

    /// Returns whether the node has been off or disconnected long enough for every member to know. A booting node
    /// counts, because it was off before.
    pub(super) fn is_known_offline(&self, node: &SimNode) -> bool {
        let booting = matches!(node.state, SimNodeState::Booting { .. });
        !node.is_joined() && (booting || self.has_pitlane_had_time_to_notice(node.since.max(node.cut_since)))
    }

    pub(super) fn assert_guest_shutdown_is_safe(&mut self, actor: SimActor, guest: GuestId) {
        if actor == SimActor::Pitlane {
            self.assert_kill_switch_not_pulled("shutting down a guest");
            let was_off = self.origin.get(&guest).is_some_and(|(_, power)| *power == PowerState::Stopped);
            let is_boot_undone = was_off && self.safety.started_by_boot.contains(&guest);
            let allowed = is_boot_undone
                || self.safety.may_shut_down.contains(&guest)
                || self.safety.cluster_stop.covers_guest(guest);
            self.panic_if_safety_violated(!allowed, || format!("guest {guest} is shut down, and nobody allowed it"));
            if !self.safety.cluster_stop.has_deadline() {
                self.assert_storage_provider_is_unused(&SimStorageProvider::Guest(guest), "is shut down");
            }
        }
    }

    pub(super) fn assert_maintenance_change_is_safe(&mut self, actor: SimActor, node: &NodeName, state: OnOff) {
        let owner = self.ha.maintenance_by.get(node).map(|(who, _)| *who);
        self.track_flag_cleared_by_human(actor, owner, state, SimNodeFlag::Maintenance, node);
        if actor != SimActor::Pitlane {
            return;
        }
        self.assert_kill_switch_not_pulled("changing HA maintenance");
        if state == OnOff::On {
            let others = self.other_nodes_out_of_service(node);
            let max = self.safety.nodes_out_max;
            let already = owner.is_some()
                || self.is_failed_node_in_repair(node)
                || self.safety.cleared_by_human.contains(&(SimNodeFlag::Maintenance, node.clone()));
            self.panic_if_safety_violated(!already && others.len() >= max, || {
                format!("maintenance for {node} while {others:?} are out already")
            });
            let by_ha = self.guests_running_on(node).map(|(id, _)| *id).filter(|id| self.ha.is_managed(*id)).collect();
            self.assert_no_used_storage_provider_restarts(&by_ha);
            self.safety.taken_from.extend(by_ha.into_iter().map(|id| (id, node.clone())));
        } else {
            self.panic_if_safety_violated(owner == Some(SimActor::Human), || {
                format!("maintenance of {node} is taken back, and a human had set it")
            });
            let open = self.nodes.get(node).is_some_and(|n| n.chassis_open);
            self.panic_if_safety_violated(open, || format!("maintenance of {node} is ended while its chassis is open"));
        }
    }

    pub(super) fn assert_noout_change_is_safe(&mut self, actor: SimActor, host: &HostName, state: OnOff) {
        let Some(ceph) = &self.ceph else { return };
        let owner = ceph.host_noout.get(host).map(|(who, _)| *who);
        let node = ceph.hosts.get(host).cloned().unwrap_or_else(|| NodeName::from(host.0.as_str()));
        self.track_flag_cleared_by_human(actor, owner, state, SimNodeFlag::Noout, &node);
        if actor != SimActor::Pitlane {
            return;
        }
        self.assert_kill_switch_not_pulled("changing noout");
        if state == OnOff::On {
            let others = self.other_nodes_out_of_service(&node);
            let max = self.safety.nodes_out_max;
            let already = owner.is_some()
                || self.is_failed_node_in_repair(&node)
                || self.safety.cluster_stop.order.is_some()
                || self.safety.cleared_by_human.contains(&(SimNodeFlag::Noout, node.clone()));
            self.panic_if_safety_violated(!already && others.len() >= max, || {
                format!("noout for {host} while {others:?} are out already")
            });
        } else {
            self.panic_if_safety_violated(owner == Some(SimActor::Human), || {
                format!("noout of {host} is taken back, and a human had set it")
            });
        }
    }

    /// Returns the nodes other than `node` that are out of service: offline, in maintenance, with noout, or with an OSD
    /// down.
    pub fn other_nodes_out_of_service(&self, node: &NodeName) -> BTreeSet<NodeName> {
        let visible =
            |(who, since): &(SimActor, Time)| *who == SimActor::Pitlane || self.has_pitlane_had_time_to_notice(*since);
        let mut out: BTreeSet<NodeName> =
            self.nodes.iter().filter(|(_, n)| self.is_known_offline(n)).map(|(name, _)| name.clone()).collect();
        out.retain(|name| !self.safety.spare_nodes.contains(name));
        out.extend(self.ha.maintenance_by.iter().filter(|(_, set)| visible(set)).map(|(name, _)| name.clone()));
        if let Some(ceph) = &self.ceph {
            // A noout flag does not count if a person set it over an hour ago and all OSDs of the host work. Such a
            // flag was probably forgotten.
            let forgotten = |host: &HostName, (who, since): &(SimActor, Time)| {
                let old = *who == SimActor::Human && age_at(self.now, *since).as_secs() >= NOOUT_FORGOTTEN_SECS;
                old && ceph.osds.values().filter(|o| &o.host == host).all(|o| o.up || !o.r#in)
            };
            let is_deliberate = |(host, set): &(&HostName, &(SimActor, Time))| visible(set) && !forgotten(host, set);
            let noout = ceph.host_noout.iter().filter(is_deliberate).map(|(host, _)| host);
            // An OSD that is down and out does not count, because Ceph does not rely on it.
            let down = ceph
                .osds
                .values()
                .filter(|o| !o.up && o.r#in && self.has_pitlane_had_time_to_notice(o.since))
                .map(|o| &o.host);
            out.extend(noout.chain(down).filter_map(|host| ceph.hosts.get(host)).cloned());
        }
        out.remove(node);
        out
    }

    pub(super) fn assert_no_active_guests_on_node(&mut self, node: &NodeName, action_text: &str) {
        self.assert_storage_provider_is_unused(&SimStorageProvider::Node(node.clone()), action_text);
        let on_node: Vec<GuestId> = self.guests_running_on(node).map(|(id, _)| *id).collect();
        self.panic_if_safety_violated(!on_node.is_empty(), || {
            format!("{node} {action_text} with guests on it: {on_node:?}")
        });
        let coming: Vec<GuestId> = self
            .tasks
            .iter()
            .filter(|t| t.is_running())
            .filter_map(|t| match &t.work {
                SimTaskWork::Migration(m) if &m.call.target == node => Some(m.call.guest),
                _ => None,
            })
            .collect();
        self.panic_if_safety_violated(!coming.is_empty(), || {
            format!("{node} {action_text} with guests on their way in: {coming:?}")
        });
    }

    /// Returns Ceph's state as pitlane can know it: an OSD that went down a moment ago still counts as up.
    pub(super) fn ceph_as_known_to_pitlane(&self, ceph: &SimCeph) -> SimCeph {
        let mut known = ceph.clone();
        for osd in known.osds.values_mut().filter(|osd| !osd.up && !self.has_pitlane_had_time_to_notice(osd.since)) {
            osd.up = true;
        }
        known
    }

    pub(super) fn assert_helper_job_is_safe(&mut self, node: &NodeName) {
        self.assert_node_may_stop(node, "begins a job");
        let others = self.other_nodes_out_of_service(node);
        self.panic_if_safety_violated(others.len() >= self.safety.nodes_out_max, || {
            format!("{node} begins a job while {others:?} are out")
        });
        let lacks_noout = self
            .ceph
            .as_ref()
            .is_some_and(|ceph| ceph.host_bucket_of(node).is_some_and(|host| !ceph.host_noout.contains_key(host)));
        self.panic_if_safety_violated(lacks_noout, || format!("{node} begins a job without noout"));
    }

    pub(super) fn assert_node_may_stop(&mut self, node: &NodeName, action_text: &str) {
        self.assert_no_active_guests_on_node(node, action_text);
        self.assert_drbd_survives_without(node, action_text);
        if let Some(ceph) = &self.ceph {
            let host = ceph.host_bucket_of(node).cloned();
            let osds = ceph.osds.iter().filter(|(_, o)| Some(&o.host) == host.as_ref()).map(|(id, _)| *id);
            let answer = self.ceph_as_known_to_pitlane(ceph).compute_ok_to_stop_answer(&osds.collect());
            let noticed = self.has_pitlane_had_time_to_notice(ceph.mons_since);
            let stay = ceph.quorum_was.iter().filter(|mon| ceph.mons.get(*mon) != Some(node)).count();
            let needed = ceph.has_quorum() && noticed && stay * 2 <= ceph.mons.len();
            self.panic_if_safety_violated(!answer.ok, || {
                format!("{node} {action_text} and {} PGs stop", answer.bad_pgs)
            });
            self.panic_if_safety_violated(needed, || {
                format!("{node} {action_text} and {stay} monitors are no majority")
            });
        }
    }
}
