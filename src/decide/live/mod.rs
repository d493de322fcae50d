//! The live cluster as the planner sees it, and the planner's answer with names again. The one place where the two meet:
//! what is shown, approved, carried out and simulated comes through here.
//!
//! Nothing is invented. What the view does not know is a [`Wait`]; a node that cannot be judged takes no guests, and a guest
//! whose details were not read does not move.

mod instance;
mod real_use;
mod room;
mod words;

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::plan::How;
use pitlane_model::wait::Wait;
use pitlane_planner::instance::{Instance, Kind};
use pitlane_planner::{Effort, Planned, Reason, Wishes, plan_steadily};
pub use room::{Closed, Need, Room, Rooms, need, need_at_home, room_at_home, rooms, under_way};

use super::view::View;
use super::way::Obstacle;

/// Which guests move, and where they may go.
#[derive(Clone, Debug, Default)]
pub struct PlacementRequest {
    /// The node that shall be empty. `None`: guests go to their [`PlacementRequest::homes`].
    pub leaving: Option<NodeName>,
    /// Guests that move, how, and who moves them. All others stay where they are.
    pub going: BTreeMap<GuestId, Departure>,
    /// Where guests shall go back to.
    pub homes: BTreeMap<GuestId, NodeName>,
    /// Residents that may make room.
    pub residents: BTreeMap<GuestId, How>,
    /// Our guests go nowhere else; `None`: anywhere.
    pub targets: Option<BTreeSet<NodeName>>,
    /// Where a guest shall not go again, and why.
    pub lost: BTreeMap<GuestId, BTreeMap<NodeName, String>>,
    /// Where an earlier plan wanted guests to go.
    pub keep: BTreeMap<GuestId, NodeName>,
    /// Guests of other drains that have not set out, and where they are to go: they count there already.
    pub promised: BTreeMap<GuestId, NodeName>,
    /// Moved already: they have had their turn.
    pub done: BTreeSet<GuestId>,
    pub canary: bool,
}

/// How a guest leaves, as far as placing it goes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Departure {
    Ours(How),
    /// HA moves it to one of these.
    Ha(BTreeSet<NodeName>),
    /// It cannot, and may be shut down.
    Down,
    /// It cannot.
    Stuck,
}

/// The cluster as two instances with the same nodes and guests, and which index is whose name.
#[derive(Clone, Debug)]
pub struct Live {
    /// What does not change from reading to reading: where guests go follows from this alone.
    placing: Instance,
    /// As it is read now.
    timing: Instance,
    wishes: Wishes,
    nodes: Vec<NodeName>,
    guests: Vec<GuestId>,
    closed: Closed,
    /// Of the nodes that take guests.
    rooms: Rooms,
    /// Guest → node → why it does not take the guest.
    refused: BTreeMap<GuestId, BTreeMap<NodeName, Obstacle>>,
}

/// The planner's answer, with names.
#[derive(Clone, Debug, Default)]
pub struct Placement {
    /// In the order in which they may start; HA's guests are among them, those under way are not.
    pub hops: Vec<Hop>,
    /// Left behind, with every node and why it cannot take the guest.
    pub left: BTreeMap<GuestId, Vec<(NodeName, Obstacle)>>,
    /// Nodes whose loss could not be absorbed afterwards, and the guests that would find no place.
    pub fragile: Vec<(NodeName, Vec<GuestId>)>,
    pub canary: Option<GuestId>,
    /// Seconds until the last has arrived.
    pub secs: f64,
}

/// One move of the answer.
#[derive(Clone, Debug, PartialEq)]
pub struct Hop {
    pub guest: GuestId,
    pub to: NodeName,
    /// Guests whose moves end before this one begins.
    pub after: Vec<GuestId>,
    /// It only makes room.
    pub resident: bool,
    /// Seconds from the beginning, by the planner's model.
    pub starts: f64,
    pub ends: f64,
}

/// Asks the planner.
///
/// # Errors
/// Something needed cannot be seen, or the planner's own check refused what it found.
pub fn place_guests(request: &PlacementRequest, view: &View) -> Result<Placement, Wait> {
    let mut live = Live::of(request, view)?;
    let quick = live.plan()?;
    // Only a crowded cluster is worth a long search: most are done at the first attempt.
    let hard = |left: &pitlane_planner::Left| !matches!(left.why, Reason::Immovable | Reason::NodeClosed);
    if !quick.left.iter().any(hard) || !request.keep.is_empty() {
        return Ok(live.named(&quick));
    }
    live.wishes.effort = Effort::Full;
    let full = live.plan()?;
    // Half a node's guests are no drain: who may leave only without N+1 leaves in the plan, and the check of N+1 says no.
    if full.left.iter().any(|left| left.why == Reason::NPlusOne) {
        live.prefer_n_plus_one();
        let whole = live.plan()?;
        return Ok(live.named(&whole));
    }
    Ok(live.named(&full))
}

impl Live {
    fn plan(&self) -> Result<Planned, Wait> {
        plan_steadily(&self.placing, &self.timing, &self.wishes)
            .map_err(|refused| Wait::NoPlan { why: refused.to_string() })
    }

    fn named(&self, planned: &Planned) -> Placement {
        let name = |all: &[usize]| all.iter().map(|at| self.guests[*at]).collect::<Vec<_>>();
        let hops = planned.moves.iter().filter(|m| !m.running).map(|m| Hop {
            guest: self.guests[m.guest],
            to: self.nodes[m.to].clone(),
            after: name(&m.after),
            resident: !self.placing.leaves(m.guest),
            starts: m.starts,
            ends: m.ends,
        });
        Placement {
            hops: hops.collect(),
            left: self.left(planned),
            fragile: planned.fragile.iter().map(|(n, lost)| (self.nodes[*n].clone(), name(lost))).collect(),
            canary: planned.canary.map(|at| self.guests[at]),
            secs: planned.forecast.makespan,
        }
    }
}

fn kind(request: &PlacementRequest) -> Kind {
    if request.leaving.is_some() { Kind::Drain } else { Kind::Return }
}

#[cfg(test)]
mod tests;
