//! Updates in place: a node whose packages are harmless installs them while its guests keep running. This has nothing
//! to do with [`crate::features::cases::in_place`], which replaces a disk without a drain.
//!
//! The node has an ordinary case of its round, which skips the drain: it prepares, lets the helper install, and runs
//! the health checks. It never changes the cluster and never opens a work order, so it has nothing to undo and can
//! close at any moment. It does that when the node goes down or gets a fault, which then gets a case of its own.

mod phases;
mod planning;
mod stopped_guests;

pub(super) use phases::{ensure_node_may_install, run_in_place_update_phase};
pub(super) use planning::{
    add_needed_drains_to_offer, align_node_plans, drain_if_approved_plan_does, is_approved_in_place, needs_drain,
    plan_node_in_place,
};
pub(super) use stopped_guests::running_guests_with_uptimes;
