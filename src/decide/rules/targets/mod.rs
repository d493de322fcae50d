//! Why a node may not get a guest, whatever the guest needs. Planners ask these functions when they choose a target,
//! and the gate asks them again when the action is sent.

mod faults;
mod in_service;
mod lost_storage;
mod obstacle;
mod old_disks;
mod updated_nodes;

pub(crate) use faults::{find_faulty_targets, find_unfit_targets, is_only_lost_redundancy};
pub(crate) use in_service::{
    cases_taking_node_out, is_closed_to_recovery_by_case, why_node_is_being_emptied, why_node_is_out_of_service,
};
pub(crate) use lost_storage::{
    describe_lost_storage, find_lost_storage_of_guest, find_node_with_declared_loss, storages_used_after_recovery,
};
pub(crate) use obstacle::MigrationObstacle;
pub(crate) use old_disks::find_disabled_replication_to;
pub(crate) use updated_nodes::{list_nodes_that_keep_containers, list_nodes_untried_by_containers};
