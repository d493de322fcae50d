//! How much memory a node has left for guests. There are two limits, and the lower one applies:
//!
//! - **By size**: the configured memory of its guests, divided by `packing.memory_overcommit`, must fit into the node's
//!   memory minus its reserve.
//! - **By use**: arriving guests must fit into what is really free. This includes OSDs, ZFS's cache and the system, and
//!   no setting disables it.

use pitlane_model::observed::{Guest, GuestKind, MemoryUse, NodeCapacity};
use pitlane_model::rules::PackingRules;
use pitlane_model::text::words::format_size;

/// One part in this many of a node's memory stays free, for the page cache and for growth between two readings.
const HEADROOM_PARTS: u64 = 100;
/// A guest's use is rounded up to one part in this many of its size, so that a plan does not change with each reading.
const USE_PARTS: u64 = 8;

/// A node's free memory under both limits, in bytes. A negative value means that it is already too full.
#[derive(Clone, Debug)]
pub(crate) struct MemoryRoom {
    by_size: i128,
    by_use: i128,
    /// An extra margin for plans: [`MemoryUse::steady`] minus the last reading.
    rounding: i128,
    /// The most that the guests' configured sizes may add up to.
    limit: i128,
    total: u64,
    in_use: u64,
}

/// What a guest takes of each limit, in bytes.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct MemoryDemand {
    pub by_size: u64,
    pub by_use: u64,
}

impl MemoryDemand {
    /// The demand of a guest on a node other than its home node. It may grow there, so its full share counts even if it
    /// uses less.
    pub(crate) fn for_arrival(kind: GuestKind, configured: u64, used: u64, packing: &PackingRules) -> Self {
        let part = (configured / USE_PARTS).max(1);
        let used = used.div_ceil(part).saturating_mul(part).min(configured);
        let cost = share_of_size_limit(kind, configured, packing).max(packing.memory_cost(kind, used));
        Self { by_size: cost, by_use: cost }
    }

    /// The demand of a guest that returns to its home node. Only its real use has to fit there, as it did before.
    pub(crate) fn for_return(guest: &Guest, packing: &PackingRules) -> Self {
        Self { by_use: guest.memory_used, ..Self::for_arrival(guest.kind, guest.memory, guest.memory_used, packing) }
    }
}

/// What a running guest counts against the limit by size, overhead included.
pub(crate) fn share_of_size_limit(kind: GuestKind, configured: u64, packing: &PackingRules) -> u64 {
    packing.memory_cost(kind, (configured as f64 / packing.memory_overcommit) as u64)
}

impl MemoryRoom {
    /// The node's free memory before its guests are deducted with [`MemoryRoom::count_resident`].
    pub(crate) fn new(capacity: NodeCapacity, measured: Option<&MemoryUse>, packing: &PackingRules) -> Self {
        let reported = MemoryUse::from_capacity(capacity);
        let MemoryUse { bytes, steady, host, .. } = *measured.unwrap_or(&reported);
        let held = bytes.saturating_sub(packing.reclaimable_memory);
        // Without overcommit, the limit by size alone protects a node whose own use is within its reserve.
        let beyond_reserve =
            host.saturating_sub_unsigned(packing.node_reserve.saturating_add(packing.reclaimable_memory));
        let at_risk =
            if packing.memory_overcommit > 1.0 { u64::MAX } else { u64::try_from(beyond_reserve).unwrap_or(0) };
        let headroom = at_risk.min(capacity.memory / HEADROOM_PARTS);
        let limit = i128::from(capacity.memory.saturating_sub(packing.node_reserve));
        Self {
            by_size: limit,
            by_use: i128::from(capacity.memory - headroom) - i128::from(held),
            rounding: i128::from(steady) - i128::from(bytes),
            limit,
            total: capacity.memory,
            in_use: bytes,
        }
    }

    /// Deducts a guest that runs on the node, from the limit by size only: its use is already in the node's figure.
    pub(crate) fn count_resident(&mut self, share: u64) {
        self.by_size -= i128::from(share);
    }

    pub(crate) fn reserve_memory(&mut self, demand: MemoryDemand) {
        self.by_size -= i128::from(demand.by_size);
        self.by_use -= i128::from(demand.by_use);
    }

    /// Raises the limit by size to at least `sizes`, so that a node takes back its guests even if it was overcommitted
    /// before the drain.
    pub(crate) fn allow_at_least(&mut self, sizes: u64) {
        let more = (i128::from(sizes) - self.limit).max(0);
        self.limit += more;
        self.by_size += more;
    }

    /// The most that the guests' configured sizes may add up to.
    pub(crate) fn size_limit(&self) -> i128 {
        self.limit
    }

    pub(crate) fn left_by_size(&self) -> i128 {
        self.by_size
    }

    /// The memory that a plan may assign to arriving guests.
    pub(crate) fn available_for_plan(&self) -> i128 {
        self.by_size + self.free_beyond_size_limit().min(0)
    }

    /// How much more is really free than the limit by size allows. Negative if real use is the lower limit.
    pub(crate) fn free_beyond_size_limit(&self) -> i128 {
        let exact = self.by_use - self.by_size;
        if exact < 0 { exact - self.rounding } else { (exact - self.rounding).max(0) }
    }

    /// The limit up to which the planner may fill this node, if at most `most_arriving` bytes can arrive. Real use
    /// counts only if it can matter, so that on a spacious cluster the plan depends on the configuration alone and
    /// stays the same in every turn.
    pub(crate) fn limit_for_plan(&self, most_arriving: u64) -> i128 {
        let has_room_for_all = self.by_use - self.rounding >= i128::from(most_arriving);
        self.limit + if has_room_for_all { 0 } else { self.free_beyond_size_limit().min(0) }
    }

    /// The bytes that are missing for this demand; `None` if it fits.
    pub(crate) fn missing_bytes(&self, demand: MemoryDemand) -> Option<u64> {
        let short = (i128::from(demand.by_size) - self.by_size).max(i128::from(demand.by_use) - self.by_use);
        u64::try_from(short).ok().filter(|short| *short > 0)
    }

    /// For example `memory: 512 MiB short, with 60.0 GiB of 62.0 GiB assigned to guests and 12.0 GiB of 64.0 GiB in
    /// use`.
    pub(crate) fn describe_shortfall(&self, mib: i128) -> String {
        let bytes = |amount: i128| format_size(u64::try_from(amount).unwrap_or(0));
        format!(
            "memory: {mib} MiB short, with {} of {} assigned to guests and {} of {} in use",
            bytes(self.limit - self.by_size),
            bytes(self.limit),
            format_size(self.in_use),
            format_size(self.total),
        )
    }

    /// A clause for a remedy, naming the setting that may make room for a guest that uses `guest_uses` bytes.
    pub(crate) fn setting_that_may_help(&self, guest_uses: u64) -> Option<&'static str> {
        let host_uses_more_than_reserved =
            self.free_beyond_size_limit() < -i128::from(self.total / HEADROOM_PARTS) - self.rounding;
        if host_uses_more_than_reserved {
            return Some("if ZFS's cache fills the nodes, limit it or set packing.reclaimable_memory");
        }
        (self.free_beyond_size_limit() > 0 && self.by_use >= i128::from(guest_uses))
            .then_some("if guests use less than their size, raise packing.memory_overcommit")
    }
}
