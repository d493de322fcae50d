//! A simulated Proxmox cluster with Ceph, [`SimCluster`], and the interfaces to it.
//!
//! The simulation is plain data and one function, [`SimCluster::advance_to`]: no clock, threads or network. It behaves
//! as a real cluster was measured to behave, including delays, gaps and misleading answers, and it panics when
//! something unsafe is done to it. It must never reveal more than a real cluster would.
//!
//! Stories use it in memory, and the real adapters reach it over HTTP. Both share one simulation, because two fakes
//! would drift apart.

pub mod http;
pub mod ports;
pub mod world;

pub use ports::SimulatedPorts;
pub use world::SimCluster;
