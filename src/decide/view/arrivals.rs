//! A guest on its way to a node. `crate::rules::capacity` finds such guests, and counts them.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::wait::Wait;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ArrivalCause {
    /// By a case or by HA.
    Migration {
        from: NodeName,
    },
    Failback,
    RunningRecovery,
    /// It is approved, and no job runs for it.
    QueuedRecovery,
    TestCopy,
    /// Its job cannot be cancelled at present, and may still start it.
    UncancellableTestCopy,
}

#[derive(Clone, Debug)]
pub(crate) struct GuestArrival {
    pub guest: GuestId,
    pub to: NodeName,
    pub cause: ArrivalCause,
    /// As far as it is known.
    pub need: ResourceNeed,
    pub is_memory_unknown: bool,
    pub unknown_disks: Option<Wait>,
}

/// The resources that a guest needs on its target.
#[derive(Clone, Debug, Default)]
pub(crate) struct ResourceNeed {
    pub memory: MemoryDemand,
    pub cpus: u32,
    /// Bytes needed on each storage.
    pub disks: BTreeMap<String, u64>,
}

/// The bytes that a guest takes of a node's two memory limits: by configured size and by real use.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct MemoryDemand {
    pub by_size: u64,
    pub by_use: u64,
    /// The part of both that comes from the pool of huge pages, if the node has one.
    pub huge_pages: u64,
}
