//! Built-in hardware monitoring: what pitlane reads from Proxmox and from BMCs, and what it remembers of it.
//!
//! Adapters deliver [`PartReading`]s and [`LogPage`]s. The monitor turns them into ordinary alerts, so that policies,
//! confirmation, storm protection and health checks treat them like those of Alertmanager.

pub mod disk;
pub mod event_log;
pub mod labels;
pub mod pool;
pub mod reading;
pub mod record;
pub mod rules;
pub mod status;
