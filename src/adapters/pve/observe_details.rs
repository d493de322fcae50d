//! The second half of an observation: the details of the requested nodes and guests.
//!
//! Each node is asked about itself, through another member, because the cluster's resource list lags and keeps the
//! entries of dead nodes. The state of the guests on such a node comes from the node's own list, which saves a call per
//! guest.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, future::join_all, stream};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::finished_nodes::NodeWorkload;
use pitlane_model::observed::{ClusterSnapshot, Guest, GuestDetail, GuestLiveState, NodeDetail, PveView};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;
use tokio::sync::OnceCell;

use super::views::guest_id_from_vmid;
use super::{
    calls::{self, GuestKind, GuestOnNode, TaskFilter},
    classify::is_guest_elsewhere,
    detail::{self, NodeResponses},
    error::{PveError, PveRefusal},
    ha_rules::HaRestrictions,
    observe::{ObservationReader, TimedReading},
    replication_rows,
    wire::{PreconditionsResponse, ReplicationJobRow},
};

/// How many guests are read concurrently. The two call slots per node are the real limit.
const GUESTS_AT_ONCE: usize = 8;

/// The number of rows read from a node's task list, which covers several hours on a busy node.
const TASKS_MAX: u32 = 100;

/// For each node that was asked about itself, the state of its guests.
pub(super) type LiveStatesByNode = BTreeMap<NodeName, Result<BTreeMap<GuestId, GuestLiveState>, PortError>>;

/// Each node's replication jobs. They are read at most once per observation, and only if a guest there has local disks.
type ReplicationJobCache = BTreeMap<NodeName, OnceCell<Result<Vec<ReplicationJobRow>, PortError>>>;

/// A guest's details, and what its preconditions say about HA's rules.
type GuestReading = (Seen<GuestDetail>, Option<HaRestrictions>);

#[derive(Clone, Copy)]
pub(super) struct WantedDetails<'a> {
    pub nodes: &'a BTreeSet<NodeName>,
    /// Those of `nodes` whose services are listed. Proxmox starts one `systemctl` for each service, which takes seconds.
    pub services: &'a BTreeSet<NodeName>,
    pub guests: &'a BTreeSet<GuestId>,
    /// Those of `guests` for which QEMU's run state is needed.
    pub run_states: &'a BTreeSet<GuestId>,
    pub skipped_guests: &'a BTreeSet<GuestId>,
}

pub(super) struct NodeReadings {
    details: BTreeMap<NodeName, Seen<NodeDetail>>,
    live_states: LiveStatesByNode,
}

/// The facts that are already known when guests are read.
struct GuestReadContext<'a> {
    snapshot: Option<&'a ClusterSnapshot>,
    live_states: &'a LiveStatesByNode,
    jobs: ReplicationJobCache,
    run_states: &'a BTreeSet<GuestId>,
}

impl<'a> GuestReadContext<'a> {
    fn new(
        snapshot: Option<&'a ClusterSnapshot>,
        live_states: &'a LiveStatesByNode,
        run_states: &'a BTreeSet<GuestId>,
    ) -> Self {
        let members = snapshot.into_iter().flat_map(|snapshot| snapshot.nodes.keys());
        let jobs = members.map(|name| (name.clone(), OnceCell::new())).collect();
        Self { snapshot, live_states, jobs, run_states }
    }
}

impl ObservationReader<'_> {
    pub(super) async fn read_nodes(
        &self,
        snapshot: Option<&ClusterSnapshot>,
        wanted: WantedDetails<'_>,
    ) -> NodeReadings {
        let WantedDetails { nodes, services, .. } = wanted;
        let reads: Vec<_> =
            nodes.iter().map(|name| self.read_node_detail(name, services.contains(name), snapshot)).collect();
        let mut live_states = LiveStatesByNode::new();
        let mut details = BTreeMap::<NodeName, Seen<NodeDetail>>::new();
        for (name, found) in nodes.iter().zip(join_all(reads).await) {
            let (detail, live) = match found {
                Ok(((detail, answers), at)) => (Seen::known(detail, at), Ok(answers.live_states())),
                Err(why) => (Seen::Unknown { why: why.clone() }, Err(why)),
            };
            live_states.insert(name.clone(), live);
            details.insert(name.clone(), detail);
        }
        NodeReadings { details, live_states }
    }

    pub(super) async fn add_node_and_guest_details(
        &self,
        view: &mut PveView,
        NodeReadings { details, live_states }: NodeReadings,
        wanted: WantedDetails<'_>,
    ) {
        let WantedDetails { nodes, guests, run_states, skipped_guests, .. } = wanted;
        if nodes.is_empty() && guests.is_empty() {
            return;
        }

        let snapshot = view.first.last_value();
        let context = GuestReadContext::new(snapshot, &live_states, run_states);
        let is_wanted = |id: &GuestId, guest: &Guest| {
            (nodes.contains(&guest.node) || guests.contains(id)) && !skipped_guests.contains(id)
        };
        let mut found = BTreeMap::new();
        let mut ha_restrictions = BTreeMap::new();
        for (id, (detail, restrictions)) in self.read_guests(&context, is_wanted).await {
            found.insert(id, detail);
            ha_restrictions.extend(restrictions.map(|restrictions| (id, restrictions)));
        }

        let is_listed = |id: &GuestId| snapshot.is_some_and(|snapshot| snapshot.guests.contains_key(id));
        let unlisted: Vec<GuestId> = guests.iter().filter(|id| !is_listed(id)).copied().collect();
        for (id, why) in self.explain_unlisted_guests(view, &unlisted, &live_states).await {
            found.insert(id, Seen::Unknown { why });
        }
        view.nodes = details;
        view.guests = found;
        self.cross_check_ha_rules(view, &ha_restrictions).await;
    }

    /// Reads guests without their nodes' lists.
    pub(super) async fn read_guests_alone(
        &self,
        snapshot: &ClusterSnapshot,
        guests: &BTreeSet<GuestId>,
    ) -> BTreeMap<GuestId, Seen<GuestDetail>> {
        let no_lists = LiveStatesByNode::new();
        let context = GuestReadContext::new(Some(snapshot), &no_lists, guests);
        let readings = self.read_guests(&context, |id, _| guests.contains(id)).await;
        readings.into_iter().map(|(id, (detail, _))| (id, detail)).collect()
    }

    /// Reads the wanted guests, if the cluster's list says where they are.
    async fn read_guests(
        &self,
        context: &GuestReadContext<'_>,
        is_wanted: impl Fn(&GuestId, &Guest) -> bool,
    ) -> BTreeMap<GuestId, GuestReading> {
        // A loop instead of a closure, because the compiler cannot prove that a closure's future is `Send`.
        let mut reads = Vec::new();
        for (id, guest) in context.snapshot.map(|snapshot| &snapshot.guests).into_iter().flatten() {
            if is_wanted(id, guest) {
                reads.push(self.read_listed_guest(*id, guest, context));
            }
        }
        stream::iter(reads).buffer_unordered(GUESTS_AT_ONCE).collect().await
    }

    async fn read_listed_guest(
        &self,
        id: GuestId,
        guest: &Guest,
        context: &GuestReadContext<'_>,
    ) -> (GuestId, GuestReading) {
        let found = match context.live_states.get(&guest.node) {
            // If the node did not answer about itself, do not wait for it again for each guest.
            Some(Err(why)) => Err(why.clone()),
            Some(Ok(live)) => self.read_guest_detail(id, guest, live.get(&id).cloned(), context).await,
            None => self.read_guest_detail(id, guest, None, context).await,
        };
        let why = match found {
            Ok(((detail, restrictions), at)) => return (id, (Seen::known(detail, at), restrictions)),
            // A migration can finish between reading the cluster's list and this request.
            Err(why) if is_guest_elsewhere(why.message()) => {
                PortError::NotYet(format!("guest {id} has just left {}", guest.node))
            }
            Err(why) => why,
        };
        (id, (Seen::Unknown { why }, None))
    }

    async fn read_node_detail(
        &self,
        name: &NodeName,
        needs_services: bool,
        snapshot: Option<&ClusterSnapshot>,
    ) -> TimedReading<(NodeDetail, NodeResponses)> {
        fail_if_node_offline(name, snapshot)?;
        let node = name.as_str();
        let at = self.pve.clock.now();
        let tasks = TaskFilter { limit: Some(TASKS_MAX), ..TaskFilter::default() };
        // Read the clock first, because the later calls may have to wait for a call slot.
        let time = self.call_before_deadline(calls::node_time(node), &self.route).await?.value;
        let clock_read = find_moment_of_clock_reading(time.time.0, at, self.pve.clock.now());
        let read_services = async {
            if !needs_services {
                return Ok(None);
            }
            self.call_before_deadline(calls::node_services(node), &self.route).await.map(|answer| Some(answer.value))
        };
        let (qemu, lxc, tasks, services, version) = tokio::try_join!(
            self.call_before_deadline(calls::node_guests(node, GuestKind::Qemu), &self.route),
            self.call_before_deadline(calls::node_guests(node, GuestKind::Lxc), &self.route),
            self.call_before_deadline(calls::node_tasks(node, &tasks), &self.route),
            read_services,
            self.call_before_deadline(calls::node_version(node), &self.route),
        )?;
        let answers = NodeResponses {
            qemu: qemu.value,
            lxc: lxc.value,
            tasks: tasks.value,
            services,
            time,
            version: version.value,
        };
        let detail = detail::node_detail(name, &answers, clock_read);

        let mut ahead = self.pve.clock_offsets.lock_ignoring_poison();
        ahead.insert(name.clone(), detail.clock_ahead);
        Ok(((detail, answers), at))
    }

    pub(super) async fn read_node_workload(&self, name: &NodeName) -> Result<NodeWorkload, PortError> {
        let ((detail, answers), _) = self.read_node_detail(name, false, None).await?;
        let mut guests = answers.live_states();
        for row in &answers.qemu {
            if let Some(guest) = guest_id_from_vmid(row.vmid).and_then(|id| guests.get_mut(&id)) {
                guest.vitals = Some(detail::read_vitals(row));
            }
        }
        Ok(NodeWorkload { detail, guests })
    }

    async fn read_guest_detail(
        &self,
        id: GuestId,
        guest: &Guest,
        live_state: Option<GuestLiveState>,
        context: &GuestReadContext<'_>,
    ) -> TimedReading<(GuestDetail, Option<HaRestrictions>)> {
        fail_if_node_offline(&guest.node, context.snapshot)?;
        let at_node = GuestOnNode { node: guest.node.as_str(), kind: guest.kind, vmid: id.0 };
        let at = self.pve.clock.now();
        // For a running VM, read the configuration that it was started with. A live migration keeps that hardware and
        // ignores later changes.
        let migrates_live =
            guest.kind == GuestKind::Qemu && guest.power != pitlane_model::observed::PowerState::Stopped;
        let config = if migrates_live { calls::guest_running_config(at_node) } else { calls::guest_config(at_node) };
        // The cluster's list has QEMU's run state, and one such as `internal-error` is read as unknown.
        let needs_run_state =
            context.run_states.contains(&id) || guest.power == pitlane_model::observed::PowerState::Unknown;
        // For a locked VM, the node's list does not say whether it runs or is paused after an aborted migration.
        let listed_state = live_state.filter(|state| {
            (state.lock.is_none() && !needs_run_state) || state.qemu.is_some() || guest.kind == GuestKind::Lxc
        });

        let (config, live_state, preconditions) = tokio::join!(
            self.call_before_deadline(config, &self.route),
            self.read_state_unless_listed(at_node, listed_state),
            self.read_migration_preconditions(at_node),
        );
        let config = config?.value;
        let preconditions = preconditions?;
        let live_state = live_state?;

        let none = BTreeMap::new();
        let storages = context.snapshot.and_then(|o| o.nodes.get(&guest.node)).map_or(&none, |node| &node.storages);
        let mut detail = detail::guest_detail(guest.kind, Some(live_state), &config, preconditions.as_ref(), storages);
        if !detail.local_disks.is_empty()
            && let Some(jobs) = context.jobs.get(&guest.node)
        {
            let jobs = jobs
                .get_or_init(|| self.read_replication_jobs(&guest.node))
                .await
                .as_ref()
                .map_err(PortError::clone)?;
            detail.replicas = replication_rows::replicas_of_guest(id, jobs)?;
        }
        let restrictions = preconditions.and_then(|found| HaRestrictions::from_preconditions(id, &guest.node, &found));
        Ok(((detail, restrictions), at))
    }

    pub(super) async fn read_state_unless_listed(
        &self,
        guest: GuestOnNode<'_>,
        listed: Option<GuestLiveState>,
    ) -> Result<GuestLiveState, PveError> {
        if let Some(state) = listed {
            return Ok(state);
        }
        let status = self.call_before_deadline(calls::guest_status(guest), &self.route).await?.value;
        Ok(GuestLiveState { vitals: Some(detail::read_vitals(&status)), ..detail::live_state(guest.kind, &status) })
    }

    async fn read_replication_jobs(&self, node: &NodeName) -> Result<Vec<ReplicationJobRow>, PortError> {
        match self.call_before_deadline(calls::replication_jobs(node.as_str()), &self.route).await {
            Ok(answer) => Ok(answer.value),
            Err(PveError::NotImplemented { .. }) => Ok(Vec::new()),
            Err(e) => Err(e.into()),
        }
    }

    pub(super) async fn read_migration_preconditions(
        &self,
        guest: GuestOnNode<'_>,
    ) -> Result<Option<PreconditionsResponse>, PortError> {
        match self.call_before_deadline(calls::migration_preconditions(guest), &self.route).await {
            Ok(answer) => Ok(Some(answer.value)),
            // Proxmox 8.x has no migration preconditions for containers, and no version has them for a locked guest.
            // The lock is reported elsewhere.
            Err(PveError::NotImplemented { .. }) => Ok(None),
            Err(e) if matches!(e.refusal_reason(), Some(PveRefusal::Locked)) => Ok(None),
            Err(e) => Err(e.into()),
        }
    }
}

/// Fails at once for an offline node, because a call to it would wait up to half a minute.
fn fail_if_node_offline(node: &NodeName, snapshot: Option<&ClusterSnapshot>) -> Result<(), PortError> {
    match snapshot {
        Some(snapshot) if snapshot.quorate && !snapshot.is_online(node) => {
            Err(PortError::Unreachable(format!("{node} is offline, says {}", snapshot.member)))
        }
        _ => Ok(()),
    }
}

/// The node has read its clock at some time between the request and the answer. The time that is closest to the node's
/// is assumed, so that a late answer does not look like a wrong clock.
fn find_moment_of_clock_reading(node_secs: i64, asked_at: Time, answered_at: Time) -> Time {
    Time::from_second(node_secs).unwrap_or(answered_at).max(asked_at).min(answered_at)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_answer_is_no_wrong_clock() {
        let at = |secs| Time::from_second(secs).expect("a time");
        for (node_secs, ahead_secs) in [(1000, 0), (1004, 0), (1009, 0), (1015, 6), (994, -6)] {
            let moment = find_moment_of_clock_reading(node_secs, at(1000), at(1009));
            assert_eq!(node_secs - moment.as_second(), ahead_secs);
        }
    }
}
