//! Describes one guest to the planner: its size, how it moves, and the nodes that may take it.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestDetail, GuestKind, HaRules, PowerState};
use pitlane_model::plan::MoveMethod;
use pitlane_model::wait::Wait;
use pitlane_planner::instance::{NodeIndex, PlannerGuest, PlannerMoveMethod, StorageIndex};

use super::instance::MIB;
use super::{GuestDeparture, LivePlanInput, PlacementRequest};
use crate::rules::capacity::{arrival_memory_demand, disk_bytes_by_storage};
use crate::rules::migratability::MigrationTargets;
use crate::rules::placement::find_unmet_requirement;
use crate::rules::placement::memory::bytes_counted_against_memory_limit;
use crate::rules::targets::MigrationObstacle;
use crate::view::DecisionView;

impl LivePlanInput {
    /// Adds a guest in one of these situations:
    ///
    /// - This plan moves or stops it, or may move it to make room. It has a `departure`.
    /// - Another drain has `promised` it a target. It stays in this plan, but on that target.
    /// - It stays where it is.
    ///
    /// With `is_moving`, a case or HA is migrating the guest already.
    pub(super) fn add_guest(
        &mut self,
        id: GuestId,
        observed: &Guest,
        request: &PlacementRequest,
        is_moving: bool,
        view: &DecisionView,
    ) -> Result<(), Wait> {
        let departure = match request.going.get(&id) {
            Some(departure) => Some(departure.clone()),
            None => request.residents.get(&id).map(|how| GuestDeparture::Ours(*how)),
        };
        let running = match &departure {
            Some(GuestDeparture::Ours(how)) => *how != MoveMethod::Offline,
            Some(_) => true,
            None => observed.power != PowerState::Stopped,
        };

        // A guest that stays on its node counts with its configured size only. Its real use is already part of the
        // node's measured use, and counting it here would change the plan with every reading.
        let changes_node = departure.is_some() || is_moving || request.promised.contains_key(&id);
        let memory = if changes_node || is_owed_to_other_node(id, observed, view) {
            arrival_memory_demand(observed, &view.rules.packing).by_size
        } else {
            bytes_counted_against_memory_limit(observed.kind, observed.memory, &view.rules.packing)
        };

        let mut guest = PlannerGuest {
            // Zero-padded, so that the ids sort numerically.
            id: format!("{:010}", id.0),
            node: self.node_index(request.promised.get(&id).unwrap_or(&observed.node)).unwrap_or_default(),
            running,
            cpus: observed.cpus,
            memory: memory.div_ceil(MIB) as i64,
            used: 0.0,
            dirty: 0.0,
            way: planner_move_method(departure.as_ref(), observed, is_moving),
            may_stop: departure == Some(GuestDeparture::Down),
            ha: observed.ha,
            disks: Vec::new(),
            devices: Vec::new(),
            allowed: None,
            restarts: self.ha_restart_nodes(id, observed, view.ha_rules()?),
            prefer: Vec::new(),
            home: request.homes.get(&id).and_then(|home| self.node_index(home)),
        };

        match &departure {
            // A guest that is already moving counts on its target, where the storage figures already include its disks.
            Some(GuestDeparture::Ours(_)) if is_moving => {}
            Some(GuestDeparture::Ours(_)) => self.set_disks_and_targets(&mut guest, id, observed, request, view)?,
            Some(GuestDeparture::Ha(nodes)) => {
                guest.allowed = Some(self.sorted_node_indices(nodes.iter()));
                // If unknown, HA already moves the guest. The plan has waited for the details of every other one.
                if let Ok(detail) = view.guest_detail(id) {
                    let targets = MigrationTargets::for_drain(id, observed, detail, &observed.node, view)?;
                    self.restrict_ha_restart_nodes(&mut guest, &targets.with_ha_restart());
                    if !is_moving {
                        guest.disks = self.copied_mib_by_storage(detail);
                    }
                }
            }
            Some(GuestDeparture::Down | GuestDeparture::Stuck) | None => {}
        }

        self.placing.guests.push(guest);
        Ok(())
    }

    /// For a guest that pitlane will move: which disks are copied, and which nodes are preferred and allowed.
    fn set_disks_and_targets(
        &mut self,
        guest: &mut PlannerGuest,
        id: GuestId,
        observed: &Guest,
        request: &PlacementRequest,
        view: &DecisionView,
    ) -> Result<(), Wait> {
        let detail = view.guest_detail(id)?;
        guest.disks = self.copied_mib_by_storage(detail);

        let mut refused = match &request.leaving {
            Some(leaving) => {
                let targets = MigrationTargets::for_drain(id, observed, detail, leaving, view)?;
                guest.prefer = self.sorted_node_indices(targets.preferred_nodes().into_iter());
                targets.refusing_nodes()
            }
            None => MigrationTargets::for_failback(id, observed, detail, None, view)?.refusing_nodes(),
        };
        if let Some(lost) = request.lost.get(&id) {
            refused.extend(lost.iter().map(|(node, why)| (node.clone(), MigrationObstacle::new(why, ""))));
        }

        let may_go_anywhere = refused.is_empty() && request.targets.is_none();
        if may_go_anywhere {
            return Ok(());
        }

        let is_requested = |node: &&NodeName| request.targets.as_ref().is_none_or(|targets| targets.contains(*node));
        let allowed = self.nodes.iter().filter(|node| !refused.contains_key(*node)).filter(is_requested);
        guest.allowed = Some(self.sorted_node_indices(allowed));
        self.refused.insert(id, refused);
        Ok(())
    }

    fn copied_mib_by_storage(&mut self, detail: &GuestDetail) -> Vec<(StorageIndex, i64)> {
        let disks = disk_bytes_by_storage(detail).into_iter();
        disks.map(|(storage, bytes)| (self.intern_storage(&storage), bytes.div_ceil(MIB) as i64)).collect()
    }

    /// The nodes on which HA could restart the guest after a node failure. `None` means all, as with a rule that is not
    /// strict.
    fn ha_restart_nodes(&self, id: GuestId, guest: &Guest, rules: &HaRules) -> Option<Vec<NodeIndex>> {
        let rule = rules.node_rule_of(id).filter(|rule| rule.strict && guest.ha)?;
        Some(self.sorted_node_indices(rule.nodes.keys()))
    }

    /// Removes the nodes that cannot run the guest from those on which HA could restart it.
    fn restrict_ha_restart_nodes(&self, guest: &mut PlannerGuest, targets: &MigrationTargets) {
        let can_run = |at: &NodeIndex| {
            targets
                .node_offer(&self.nodes[*at])
                .is_none_or(|node| find_unmet_requirement(targets.guest_needs(), &node).is_none())
        };
        let mut able: Vec<NodeIndex> = (0..self.nodes.len()).filter(can_run).collect();
        if able.len() < self.nodes.len() {
            able.retain(|at| guest.restarts.as_ref().is_none_or(|allowed| allowed.contains(at)));
            guest.restarts = Some(able);
        }
    }
}

/// Whether a case has taken the guest from another node, and must bring it back.
fn is_owed_to_other_node(id: GuestId, guest: &Guest, view: &DecisionView) -> bool {
    view.active_cases.iter().any(|case| case.owed.guests.get(&id).is_some_and(|debt| debt.home != guest.node))
}

fn planner_move_method(departure: Option<&GuestDeparture>, guest: &Guest, is_moving: bool) -> PlannerMoveMethod {
    let live = if guest.kind == GuestKind::Lxc { PlannerMoveMethod::Restart } else { PlannerMoveMethod::Live };
    match departure {
        // A move that is already running will arrive, whoever started it and by whatever method.
        _ if is_moving => live,
        Some(GuestDeparture::Ours(MoveMethod::Offline)) => PlannerMoveMethod::Offline,
        Some(GuestDeparture::Ours(MoveMethod::Restart | MoveMethod::RestartWithDisks)) => PlannerMoveMethod::Restart,
        Some(GuestDeparture::Ours(MoveMethod::Live | MoveMethod::LiveWithDisks | MoveMethod::ToReplica)) => {
            PlannerMoveMethod::Live
        }
        Some(GuestDeparture::Ha(_)) => live,
        Some(GuestDeparture::Down | GuestDeparture::Stuck) | None => PlannerMoveMethod::No,
    }
}
