//! Translates the live cluster into the planner's input, and the planner's result back into names. Every plan that is
//! shown, approved, carried out or simulated passes through here.
//!
//! Nothing is guessed. Missing facts become a [`Wait`], a node that cannot be assessed takes no guests, and a guest
//! whose details were not read does not move.

mod capacity;
mod guests;
mod huge_pages;
mod instance;
mod obstacles;
mod real_memory_use;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use capacity::NodeRooms;
pub(crate) use capacity::{ClosedNodes, find_closed_targets, free_capacity_of_targets, return_capacity_or_refusal};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::plan::MoveMethod;
use pitlane_model::wait::{DrainWait, Wait};
use pitlane_planner::instance::{PlanKind, PlannerInstance};
use pitlane_planner::{PlannerOptions, PlannerResult, SearchEffort, UnplacedReason, plan_with_stable_targets};

use crate::rules::targets::MigrationObstacle;
use crate::view::DecisionView;

/// Which guests move, and where they may go.
#[derive(Clone, Debug, Default)]
pub(crate) struct PlacementRequest {
    /// The node to be emptied. If `None`, the guests return to their [`PlacementRequest::homes`].
    pub leaving: Option<NodeName>,
    /// Guests that move, how, and who moves them. All others stay where they are.
    pub going: BTreeMap<GuestId, GuestDeparture>,
    /// The node that each returning guest goes back to.
    pub homes: BTreeMap<GuestId, NodeName>,
    /// Guests on other nodes that may be moved to make room.
    pub residents: BTreeMap<GuestId, MoveMethod>,
    /// The only nodes to which pitlane may move guests; `None` allows all.
    pub targets: Option<BTreeSet<NodeName>>,
    /// For each guest, the targets that are ruled out, with the reason.
    pub lost: BTreeMap<GuestId, BTreeMap<NodeName, String>>,
    /// The targets of an earlier plan, which are kept where possible.
    pub earlier_targets: BTreeMap<GuestId, NodeName>,
    /// The targets of other drains' guests that have not left yet. Those guests already count on their targets.
    pub promised: BTreeMap<GuestId, NodeName>,
    /// The guests that have to share a node, by the bridge that ends there.
    pub together: BTreeMap<String, BTreeSet<GuestId>>,
    /// Guests that have already moved.
    pub done: BTreeSet<GuestId>,
    pub canary: bool,
}

/// How a guest leaves its node, as far as placement is concerned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum GuestDeparture {
    Ours(MoveMethod),
    /// HA moves the guest to one of these nodes.
    Ha(BTreeSet<NodeName>),
    /// The guest cannot move, and may be shut down.
    Down,
    /// The guest can neither move nor be shut down.
    Stuck,
}

/// The cluster in the planner's input format, and the mapping from its indices to names. There are two versions with
/// the same nodes and guests: one to choose targets, one to time the moves.
#[derive(Clone, Debug)]
pub(crate) struct LivePlanInput {
    /// The planner input without figures that vary between readings. It alone determines where guests go.
    placing: PlannerInstance,
    /// The planner input with current readings, used to time the moves.
    timing: PlannerInstance,
    options: PlannerOptions,
    nodes: Vec<NodeName>,
    guests: Vec<GuestId>,
    closed: ClosedNodes,
    /// The free capacity of the nodes that accept guests.
    rooms: NodeRooms,
    /// The leaving guests that use huge pages, for the advice if they find no room.
    huge_page_guests: BTreeSet<GuestId>,
    /// For each guest, the nodes that refuse it, and why.
    refused: BTreeMap<GuestId, BTreeMap<NodeName, MigrationObstacle>>,
}

/// The planner's result, with guest ids and node names.
#[derive(Clone, Debug, Default)]
pub(crate) struct GuestPlacement {
    /// The moves in the order in which they may start. HA's guests are included, running moves are not.
    pub hops: Vec<PlacedMove>,
    /// Guests without a target, with each node's reason for refusing them.
    pub left: BTreeMap<GuestId, Vec<(NodeName, MigrationObstacle)>>,
    /// Nodes whose loss could not be absorbed afterwards, and the guests that would find no place.
    pub nodes_without_spare: Vec<(NodeName, Vec<GuestId>)>,
    pub canary: Option<GuestId>,
    /// Seconds until the last guest has arrived.
    pub secs: f64,
}

/// One move of a placement.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct PlacedMove {
    pub guest: GuestId,
    pub to: NodeName,
    /// Guests whose moves end before this one begins.
    pub after: Vec<GuestId>,
    /// Whether the move only makes room for another guest.
    pub resident: bool,
    /// Seconds after the plan's start, as the planner forecasts it.
    pub starts: f64,
    pub ends: f64,
}

/// Runs the planner on the live cluster.
///
/// # Errors
/// Something that it needs is not observed, or the planner's own check rejected its result.
pub(crate) fn place_guests(request: &PlacementRequest, view: &DecisionView) -> Result<GuestPlacement, Wait> {
    let mut live = LivePlanInput::from_request(request, view)?;
    let quick = live.run_planner()?;

    // Only a crowded cluster needs the long search; the quick one is enough for most.
    let hard = |left: &pitlane_planner::UnplacedGuest| {
        !matches!(left.why, UnplacedReason::Immovable | UnplacedReason::NodeClosed)
    };
    // A running drain that is replanned has earlier targets, and always uses the quick result.
    if !quick.left.iter().any(hard) || !request.earlier_targets.is_empty() {
        return Ok(live.placement_from_result(&quick));
    }

    live.options.effort = SearchEffort::FullIfComplete;
    let full = live.run_planner()?;

    // A partial drain is useless, so plan to move even the guests that break N+1, and let the verdict's N+1 check
    // refuse the plan.
    if full.left.iter().any(|left| left.why == UnplacedReason::NPlusOne) {
        live.prefer_n_plus_one();
        let whole = live.run_planner()?;
        return Ok(live.placement_from_result(&whole));
    }

    Ok(live.placement_from_result(&full))
}

/// The nodes whose loss could not be absorbed if these guests ran on these nodes, and all online nodes were in service.
///
/// # Errors
/// The cluster or HA's rules are not observed.
pub(crate) fn list_nodes_without_spare_if(
    places: BTreeMap<GuestId, NodeName>,
    view: &DecisionView,
) -> Result<BTreeSet<NodeName>, Wait> {
    let mut live = LivePlanInput::from_request(&PlacementRequest { promised: places, ..Default::default() }, view)?;
    let cluster = view.cluster()?;
    for (node, _) in live.placing.nodes.iter_mut().zip(&live.nodes).filter(|(_, name)| !cluster.is_online(name)) {
        node.memory = 0;
    }

    let failing = pitlane_planner::list_nodes_without_spare(&live.placing);
    Ok(failing.into_iter().map(|index| live.nodes[index].clone()).collect())
}

impl LivePlanInput {
    fn run_planner(&self) -> Result<PlannerResult, Wait> {
        plan_with_stable_targets(&self.placing, &self.timing, &self.options)
            .map_err(|refused| Wait::Drain(DrainWait::NoPlan { why: refused.to_string() }))
    }

    fn placement_from_result(&self, planned: &PlannerResult) -> GuestPlacement {
        let name = |all: &[usize]| all.iter().map(|at| self.guests[*at]).collect::<Vec<_>>();
        let hops = planned.moves.iter().filter(|m| !m.running).map(|m| PlacedMove {
            guest: self.guests[m.guest],
            to: self.nodes[m.to].clone(),
            after: name(&m.after),
            resident: !self.placing.must_move(m.guest),
            starts: m.starts,
            ends: m.ends,
        });
        GuestPlacement {
            hops: hops.collect(),
            left: self.unplaced_guests(planned),
            nodes_without_spare: planned.fragile.iter().map(|(n, lost)| (self.nodes[*n].clone(), name(lost))).collect(),
            canary: planned.canary.map(|at| self.guests[at]),
            secs: planned.forecast.makespan,
        }
    }
}

fn plan_kind_of_request(request: &PlacementRequest) -> PlanKind {
    if request.leaving.is_some() { PlanKind::Drain } else { PlanKind::Return }
}
