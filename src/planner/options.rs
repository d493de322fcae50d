//! The planner's options, which are its input besides the instance.

use super::instance::{GuestIndex, NodeIndex};

/// How long to search if the first result is not good enough. The budget counts work, not seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SearchEffort {
    /// Up to about a second for a crowded cluster, and a tenth of that for most.
    #[default]
    Full,
    /// A fiftieth of the full search budget, for the plan preview that is computed in every turn.
    Quick,
}

impl SearchEffort {
    /// The part of `budget` that may be spent.
    pub(crate) fn scale_budget(self, budget: u64) -> u64 {
        match self {
            Self::Full => budget,
            Self::Quick => budget / 50,
        }
    }
}

/// The planner's input besides the instance.
#[derive(Clone, Debug, Default)]
pub struct PlannerOptions {
    pub effort: SearchEffort,
    /// Whether the smallest live-migrating guest outside HA moves first and alone.
    pub canary: bool,
    /// Guests that the earlier plan has already moved. They stay where they are.
    pub done: Vec<GuestIndex>,
    /// Running moves. They count on both nodes, are waited for, and are never reversed.
    pub running: Vec<(GuestIndex, NodeIndex)>,
    /// The earlier plan's targets for guests that have not left yet. They are kept where they still fit.
    pub keep: Vec<(GuestIndex, NodeIndex)>,
    pub ha_moves: HaMoveModel,
}

/// Guests that Proxmox's HA manager moves, all at once and in its own order. Moves that make room come before them,
/// because HA waits for no other move; pitlane's other moves run in parallel as slots allow.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct HaMoveModel {
    pub guests: Vec<GuestIndex>,
    /// How many migrations HA runs at a time from one node.
    pub workers: usize,
    /// Seconds from the maintenance command to HA's first migration.
    pub delay: f64,
    /// How many seconds longer than pitlane HA takes to start the next migration after one has ended.
    pub pause: f64,
    /// Seconds from a migration's end until HA reports it.
    pub confirm_secs: f64,
}
