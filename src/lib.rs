//! pitlane takes a faulty Proxmox VE node out of service, gets it repaired, and puts it back.
//!
//! Each layer is a crate of its own. This one puts them together: [`service`] is the running program, and [`demo`] runs
//! it in front of a simulated cluster. See `docs/development/architecture.md`.

pub mod demo;
mod program;
pub mod service;

pub use program::run_program;

// These exports are for the integration tests, benchmarks and fuzz targets.
pub use pitlane_adapters as adapters;
pub use pitlane_cli as cli;
pub use pitlane_config as config;
pub use pitlane_decide as decide;
pub use pitlane_model as model;
pub use pitlane_net as net;
pub use pitlane_planner as planner;
pub use pitlane_ports as ports;
pub use pitlane_readers as readers;
pub use pitlane_reconcile as reconcile;
pub use pitlane_sim as sim;
pub use pitlane_web as web;
