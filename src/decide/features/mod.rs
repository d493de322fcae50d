//! The fourth floor: what pitlane does for its operators. A feature changes its own records, and sends its actions
//! through the gate. It uses another feature only through what that feature's `mod.rs` declares or exports.

pub(crate) mod case_context;
pub(crate) mod cases;
pub(crate) mod cluster_stop;
pub(crate) mod customers;
pub(crate) mod fan_watch;
pub(crate) mod guest_watch;
pub mod learning;
pub mod monitor;
pub(crate) mod notices;
pub mod patches;
pub(crate) mod preflight;
pub mod recovery;
pub(crate) mod rounds;
pub(crate) mod status_page;
