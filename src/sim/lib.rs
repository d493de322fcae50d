//! A Proxmox cluster with Ceph in memory: one [`World`], and the ways into it.
//!
//! The world is plain data and one function, [`World::advance`]: no clock, no threads, no network. It behaves as the
//! real thing was measured to behave, with its delays, gaps and lies, and it panics when something unsafe is done to
//! it. It must never help: what a real cluster would not tell, the world does not tell either.
//!
//! Stories use it in memory, the real adapters over HTTP. There is one world for both, because two fakes would drift
//! apart.

pub mod http;
pub mod ports;
pub mod world;

pub use ports::SimulatedPorts;
pub use world::World;
