//! The planner's input beside the instance.

use super::instance::{GuestAt, NodeAt};

/// How long is searched where the first answer is not good enough. Counted in work, not in seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Effort {
    /// Up to a second or so for a crowded cluster; a tenth of that for most.
    #[default]
    Full,
    /// Some fifty times less: for a preview in every turn.
    Quick,
}

impl Effort {
    /// The share of a budget that may be spent.
    pub fn of(self, budget: u64) -> u64 {
        match self {
            Self::Full => budget,
            Self::Quick => budget / 50,
        }
    }
}

/// The planner's input beside the instance.
#[derive(Clone, Debug, Default)]
pub struct Wishes {
    pub effort: Effort,
    /// The smallest live guest that HA does not manage goes first and alone.
    pub canary: bool,
    /// Moved already by the plan that this one continues: they stay where they are.
    pub done: Vec<GuestAt>,
    /// Under way now: counted on both sides, waited for, never called back.
    pub running: Vec<(GuestAt, NodeAt)>,
    /// Where an earlier plan wanted guests to go that have not set out. Kept as far as it still works.
    pub keep: Vec<(GuestAt, NodeAt)>,
    pub foreign: Foreign,
}

/// Guests that Proxmox's HA manager moves, all at once and in an order of its own. What makes room goes before them, because
/// they wait for no other move; the others go beside them, as far as there are slots.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Foreign {
    pub guests: Vec<GuestAt>,
    /// Migrations that it runs at a time from one node.
    pub workers: usize,
    /// Seconds from the command to the first migration.
    pub delay: f64,
    /// Seconds by which it is slower than we are to begin one where another has ended.
    pub pause: f64,
    /// Seconds from a migration's end until it says so.
    pub agrees: f64,
}
