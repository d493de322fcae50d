//! The planner's options, which are its input besides the instance.

use super::instance::{GuestIndex, NodeIndex};

/// How long the planner searches for a better plan if its first one is not good enough. The limit is counted in steps
/// of work, not in seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SearchEffort {
    /// The whole search budget. Planning takes up to about a second for a crowded cluster, and a tenth of a second for
    /// most clusters.
    #[default]
    Full,
    /// Like `Full`, but a plan that leaves a guest behind gets only a quick timetable. The loop refuses such a plan, and
    /// computes it again in every turn.
    FullIfComplete,
    /// A fiftieth of the full search budget, for the plan preview that is computed in every turn.
    Quick,
}

impl SearchEffort {
    /// The part of `budget` that may be spent.
    pub(crate) fn scale_search_budget(self, budget: u64) -> u64 {
        match self {
            Self::Full | Self::FullIfComplete => budget,
            Self::Quick => budget / 50,
        }
    }
}

/// The planner's input besides the instance.
#[derive(Clone, Debug, Default)]
pub struct PlannerOptions {
    pub effort: SearchEffort,
    /// Whether the network's speed is only a guess. An order that is tuned to a wrong speed is slower than a plain one,
    /// so no better order is sought.
    pub is_network_guessed: bool,
    /// Whether one guest moves first and alone, as a trial. It is the smallest guest that migrates live and is not
    /// managed by HA.
    pub canary: bool,
    /// Guests that the earlier plan has already moved. They stay where they are.
    pub done: Vec<GuestIndex>,
    /// The moves that are already running. Each uses resources on both its source and its target. The plan waits for
    /// them and never reverses them.
    pub running: Vec<(GuestIndex, NodeIndex)>,
    /// The earlier plan's targets for guests that have not left yet. They are kept where they still fit.
    pub keep: Vec<(GuestIndex, NodeIndex)>,
    pub ha_moves: HaMoveModel,
}

/// Describes the moves that Proxmox's HA manager makes. HA is asked for all of them at once and chooses their order.
///
/// HA waits for no other move, so moves that make room are scheduled before HA's. pitlane's other moves run in parallel
/// with HA's, as far as migration slots are free.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct HaMoveModel {
    pub guests: Vec<GuestIndex>,
    /// How many migrations HA runs at a time from one node.
    pub workers: usize,
    /// Seconds from putting the node into HA's maintenance mode until HA's first migration.
    pub delay: f64,
    /// The extra seconds that HA needs, compared with pitlane, to start the next migration after one has ended.
    pub pause: f64,
    /// Seconds from a migration's end until HA reports it.
    pub confirm_secs: f64,
}
