//! The fifth floor: one turn. It applies the requests, calls the features in their order, and collects what they have
//! decided. Nothing else in this crate uses it.

mod assessment;
mod attendance;
mod cluster_turn;
mod command_turn;
mod display_state;
mod read_plan;
mod read_shortcuts;
mod requests;
mod stop_turn;
mod turn_interval;

pub use assessment::{assess_case, assess_cluster};
pub(crate) use cluster_turn::ClusterTurn;
pub use cluster_turn::DecidedTurn;
pub use command_turn::{CommandScope, decide_for_command};
pub(crate) use read_plan::plan_reads;
pub use read_shortcuts::{ReadShortcuts, Rereading};
pub(crate) use stop_turn::{StopTurnScope, decide_stop_turn};
