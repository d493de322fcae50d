//! The second floor: answers about the cluster that the gate and several features need, such as what fits where and
//! which node is off. They read the view, and neither send nor journal anything.

pub(crate) mod approval;
pub(crate) mod capacity;
pub(crate) mod case_history;
pub mod cluster_needs;
pub(crate) mod cluster_stop;
pub(crate) mod consent;
pub(crate) mod disk_service;
pub(crate) mod disks;
pub(crate) mod drain_plan;
pub(crate) mod emptiness;
pub(crate) mod guest_locks;
pub(crate) mod ha;
mod ha_targets;
pub(crate) mod maintenance_route;
pub(crate) mod migratability;
pub(crate) mod migration_tasks;
pub(crate) mod node_jobs;
pub(crate) mod node_off;
pub(crate) mod nodes_out;
pub(crate) mod noout_limit;
pub(crate) mod owed_flag;
pub(crate) mod own_guest;
pub(crate) mod part_health;
pub(crate) mod part_matching;
pub(crate) mod part_places;
pub(crate) mod parts_lists;
pub(crate) mod pending_moves;
pub(crate) mod placement;
pub(crate) mod planned_work;
pub(crate) mod planner_input;
pub(crate) mod replication;
pub(crate) mod residents;
pub(crate) mod shared_budgets;
pub(crate) mod targets;
pub(crate) mod time_box;
pub(crate) mod unknown_domain;
