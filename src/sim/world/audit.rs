//! Checks the cluster after a story: everything is back in place, and no action was taken more often than expected.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use pitlane_model::ids::{GuestId, HostName, NodeName};
use pitlane_model::observed::PowerState;

use super::tickets::SimOrderStatus;
use super::{SimActor, SimCluster, SimRunState};

/// What a story expects at its end, in addition to the checks that always apply.
#[derive(Clone, Debug, Default)]
pub struct AuditExpectations {
    /// The total number of work orders that were opened.
    pub work_orders: usize,
    /// Guests that may end on another node or in another state, because a person agreed or a failure prevented their
    /// return.
    pub exempt_guests: BTreeSet<GuestId>,
    /// Hosts on which a person set noout, which must still be set.
    pub human_noout: BTreeSet<HostName>,
    pub human_maintenance: BTreeSet<NodeName>,
    /// How often pitlane may have caused each kind of effect. Kinds that are not listed are not checked.
    pub effects: BTreeMap<&'static str, RangeInclusive<usize>>,
}

/// Returns a description of each problem with the cluster's final state. The list is empty if there is none.
pub fn audit_final_state(world: &SimCluster, expectations: &AuditExpectations) -> Vec<String> {
    let mut problems = world.safety.violations.clone();
    audit_guests(world, expectations, &mut problems);
    audit_flags_and_silences(world, expectations, &mut problems);
    let orders = &world.board.orders;
    if orders.len() != expectations.work_orders {
        problems.push(format!("{} work orders, expected {}", orders.len(), expectations.work_orders));
    }
    let open = orders.iter().filter(|(_, o)| matches!(o.status, SimOrderStatus::Open | SimOrderStatus::Done));
    problems.extend(open.map(|(ticket, o)| format!("work order {ticket} is left {:?}", o.status)));
    let done = world.count_effects_by(SimActor::Pitlane);
    for (kind, times) in &expectations.effects {
        let n = done.get(kind).copied().unwrap_or(0);
        if !times.contains(&n) {
            problems.push(format!("{kind} was done {n} times, expected {times:?}"));
        }
    }
    problems
}

impl SimCluster {
    /// Returns whether the guest is unlocked, and on the node and in the power state that it started with.
    pub fn is_in_initial_state(&self, guest: GuestId) -> bool {
        let Some((node, power)) = self.origin.get(&guest) else { return false };
        let run = if *power == PowerState::Stopped { SimRunState::Stopped } else { SimRunState::Running };
        self.guests.get(&guest).is_some_and(|g| &g.node == node && g.lock.is_none() && g.run == run)
    }
}

fn audit_guests(world: &SimCluster, expectations: &AuditExpectations, problems: &mut Vec<String>) {
    for (id, guest) in &world.guests {
        if expectations.exempt_guests.contains(id) {
            continue;
        }
        if let Some((home, power)) = world.origin.get(id).filter(|_| !world.is_in_initial_state(*id)) {
            problems.push(format!(
                "guest {id} is {:?} on {} with lock {:?}, and was {power:?} on {home}",
                guest.run, guest.node, guest.lock
            ));
        }
    }
    problems.extend(world.test_copy_ids().iter().map(|id| format!("the test copy {id} is left")));
    let running = world.tasks.iter().filter(|t| t.is_running() && t.by == SimActor::Pitlane);
    problems.extend(running.map(|t| format!("task {} still runs", t.upid)));
}

fn audit_flags_and_silences(world: &SimCluster, expectations: &AuditExpectations, problems: &mut Vec<String>) {
    for (node, (by, _)) in &world.ha.maintenance_by {
        if *by == SimActor::Pitlane {
            problems.push(format!("{node} is left under maintenance"));
        }
    }
    if world.ha.is_left_disarmed_by_pitlane() {
        problems.push("HA is left disarmed".to_owned());
    }
    let silenced = world.silences.values().filter(|set| set.by == SimActor::Pitlane && set.ends_at > world.now);
    problems.extend(silenced.map(|set| format!("{} is left silenced", set.silenced_node())));
    for node in &expectations.human_maintenance {
        if world.ha.maintenance_by.get(node).map(|(by, _)| *by) != Some(SimActor::Human) {
            problems.push(format!("the maintenance of {node} that a human set is gone"));
        }
    }
    let noout = world.ceph.as_ref().map(|c| &c.host_noout);
    for (host, (by, _)) in noout.into_iter().flatten() {
        if *by == SimActor::Pitlane {
            problems.push(format!("{host} is left with noout"));
        }
    }
    for host in &expectations.human_noout {
        if noout.and_then(|n| n.get(host)).map(|(by, _)| *by) != Some(SimActor::Human) {
            problems.push(format!("the noout of {host} that a human set is gone"));
        }
    }
}
