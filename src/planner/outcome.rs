//! The planner's result: which guest goes where and in which order, which guests stay and why, and the forecast.

use super::instance::{GuestIndex, NodeIndex};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct PlannerResult {
    /// The moves, in the order in which they may start.
    pub moves: Vec<PlannedMove>,
    /// Guests that cannot move and are shut down instead.
    pub stops: Vec<GuestIndex>,
    pub left: Vec<UnplacedGuest>,
    /// The remaining nodes that fail N+1 once the plan is done. Each is listed with the guests that could not restart
    /// elsewhere if it failed.
    pub fragile: Vec<(NodeIndex, Vec<GuestIndex>)>,
    pub forecast: PlannerForecast,
    /// Whether a move is delayed if starting it would throttle a guest. This is `false` only if the plan cannot avoid
    /// throttling.
    pub guard_dirty: bool,
    /// The guest that moves first and alone, if a canary was requested and a suitable guest exists.
    pub canary: Option<GuestIndex>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PlannedMove {
    pub guest: GuestIndex,
    pub to: NodeIndex,
    /// Guests whose moves end before this one begins.
    pub after: Vec<GuestIndex>,
    /// Whether the move is already running, and only has to be waited for.
    pub running: bool,
    /// The number of the wave (group of moves) that this move belongs to. A wave begins when the one before it is done.
    pub wave: u32,
    /// When the move is forecast to start, in seconds after the plan's start.
    pub starts: f64,
    pub ends: f64,
}

/// A guest that has to move, but that the plan does not move.
#[derive(Clone, Debug, PartialEq)]
pub struct UnplacedGuest {
    pub guest: GuestIndex,
    /// The nodes that were considered as targets, each with the reason why it would refuse the guest after the plan's
    /// moves. The list is empty if the reason concerns no particular node; `why` is then the only reason.
    pub blockers: Vec<(NodeIndex, UnplacedReason)>,
    /// The main reason, for display.
    pub why: UnplacedReason,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum UnplacedReason {
    Immovable,
    NodeClosed,
    NotAllowed,
    Storage,
    Device,
    Apart,
    Memory,
    Cpu,
    /// After this move, the cluster could not restart the guests of one more failed node.
    NPlusOne,
    /// The guest must stay together with another one that cannot move.
    Together,
}

impl UnplacedReason {
    pub fn name(self) -> &'static str {
        match self {
            Self::Immovable => "immovable",
            Self::NodeClosed => "node-closed",
            Self::NotAllowed => "allowed",
            Self::Storage => "storage",
            Self::Device => "device",
            Self::Apart => "anti-affinity",
            Self::Memory => "memory",
            Self::Cpu => "cpu",
            Self::NPlusOne => "n-plus-one",
            Self::Together => "affinity",
        }
    }
}

/// What the model predicts for a plan.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct PlannerForecast {
    /// Seconds until the last guest that has to move has arrived.
    pub makespan: f64,
    /// A lower bound for the duration of any schedule, in seconds.
    pub bound: f64,
    /// Seconds for which guests are slowed down.
    pub throttled: f64,
    /// The standard deviation of the remaining nodes' memory use, where 1 is a full node.
    pub imbalance: f64,
    /// The number of remaining nodes whose guests could not all restart elsewhere if that node failed.
    pub n_plus_one_fails: usize,
    /// The number of guests that move only to make room.
    pub made_room: usize,
}
