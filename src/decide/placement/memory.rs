//! How much memory a node has left for guests. There are two limits, and the lower one holds:
//!
//! - **By size**: the configured memory of its guests, divided by `packing.memory_overcommit`, fits into the node less its reserve.
//! - **By use**: what arrives fits into what is really free. This counts OSDs, ZFS's cache and the system, and no setting lifts it.

use pitlane_model::observed::{Capacity, Guest, GuestKind, MemoryUse};
use pitlane_model::rules::Packing;
use pitlane_model::words::size;

/// This part of a node's memory stays free, for the page cache and for growth between two looks.
const HEADROOM_PARTS: u64 = 100;
/// A guest's use is rounded up to such parts of its size, so that a plan does not change with each reading.
const USE_PARTS: u64 = 8;

/// What one node has left, in bytes. Negative: it is too full already.
#[derive(Clone, Debug)]
pub struct MemoryRoom {
    by_size: i128,
    by_use: i128,
    /// What plans leave free in addition: [`MemoryUse::steady`] less the last reading.
    rounding: i128,
    /// What the configured sizes may add up to.
    limit: i128,
    total: u64,
    in_use: u64,
}

/// What a guest takes of each limit, in bytes.
#[derive(Clone, Copy, Debug, Default)]
pub struct MemoryDemand {
    pub by_size: u64,
    pub by_use: u64,
}

impl MemoryDemand {
    /// Of a guest that comes to another node than its home. It may grow there, so its share counts even if it uses less.
    pub fn of_arrival(kind: GuestKind, configured: u64, used: u64, packing: &Packing) -> Self {
        let part = (configured / USE_PARTS).max(1);
        let used = used.div_ceil(part).saturating_mul(part).min(configured);
        let cost = share(kind, configured, packing).max(packing.cost(kind, used));
        Self { by_size: cost, by_use: cost }
    }

    /// Of a guest that goes back to where it ran before: there its use has to fit, as it did then.
    pub fn of_return(guest: &Guest, packing: &Packing) -> Self {
        Self {
            by_use: guest.memory_used,
            ..Self::of_arrival(guest.kind, guest.memory, guest.memory_used, packing)
        }
    }
}

/// What a running guest counts against the limit by size, overhead included.
pub fn share(kind: GuestKind, configured: u64, packing: &Packing) -> u64 {
    packing.cost(kind, (configured as f64 / packing.memory_overcommit) as u64)
}

impl MemoryRoom {
    /// Before the shares of its guests are counted with [`MemoryRoom::count_resident`].
    pub fn new(capacity: Capacity, measured: Option<&MemoryUse>, packing: &Packing) -> Self {
        let reported = MemoryUse::as_reported(capacity);
        let MemoryUse { bytes, steady, host, .. } = *measured.unwrap_or(&reported);
        let held = bytes.saturating_sub(packing.reclaimable_memory);
        // Without overcommit, the limit by size alone protects a node whose own use is within its reserve.
        let beyond_reserve =
            host.saturating_sub_unsigned(packing.node_reserve.saturating_add(packing.reclaimable_memory));
        let at_risk = if packing.memory_overcommit > 1.0 {
            u64::MAX
        } else {
            u64::try_from(beyond_reserve).unwrap_or(0)
        };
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

    /// A guest that runs there: its use is in the node's figure already.
    pub fn count_resident(&mut self, share: u64) {
        self.by_size -= i128::from(share);
    }

    pub fn take(&mut self, demand: MemoryDemand) {
        self.by_size -= i128::from(demand.by_size);
        self.by_use -= i128::from(demand.by_use);
    }

    /// A node that held guests of this size before its drain takes them back, even if that was above the limit.
    pub fn allow_at_least(&mut self, sizes: u64) {
        let more = (i128::from(sizes) - self.limit).max(0);
        self.limit += more;
        self.by_size += more;
    }

    /// What the configured sizes may add up to.
    pub fn limit(&self) -> i128 {
        self.limit
    }

    pub fn left_by_size(&self) -> i128 {
        self.by_size
    }

    /// What a plan may hand out.
    pub fn left(&self) -> i128 {
        self.by_size + self.unused().min(0)
    }

    /// How much more is really free than the limit by size allows. Negative where real use is the lower limit.
    pub fn unused(&self) -> i128 {
        let exact = self.by_use - self.by_size;
        if exact < 0 { exact - self.rounding } else { (exact - self.rounding).max(0) }
    }

    /// What the planner may fill this node up to, where no more than `most_arriving` bytes can come. Real use counts only if it can
    /// matter: on a roomy cluster the plan then follows from the configuration alone, and is the same at every look.
    pub fn limit_for_plan(&self, most_arriving: u64) -> i128 {
        let has_room_for_all = self.by_use - self.rounding >= i128::from(most_arriving);
        self.limit + if has_room_for_all { 0 } else { self.unused().min(0) }
    }

    /// Bytes that are missing for this guest at this moment.
    pub fn shortfall(&self, demand: MemoryDemand) -> Option<u64> {
        let short = (i128::from(demand.by_size) - self.by_size).max(i128::from(demand.by_use) - self.by_use);
        u64::try_from(short).ok().filter(|short| *short > 0)
    }

    /// `memory: 512 MiB short, with 60.0 GiB of 62.0 GiB assigned to guests and 12.0 GiB of 64.0 GiB in use`.
    pub fn describe_shortfall(&self, mib: i128) -> String {
        let bytes = |amount: i128| size(u64::try_from(amount).unwrap_or(0));
        format!(
            "memory: {mib} MiB short, with {} of {} assigned to guests and {} of {} in use",
            bytes(self.limit - self.by_size),
            bytes(self.limit),
            size(self.in_use),
            size(self.total),
        )
    }

    /// The setting that may make room for a guest that uses so many bytes, as a clause of a remedy.
    pub fn setting_that_may_help(&self, guest_uses: u64) -> Option<&'static str> {
        let host_uses_more_than_reserved =
            self.unused() < -i128::from(self.total / HEADROOM_PARTS) - self.rounding;
        if host_uses_more_than_reserved {
            return Some("if ZFS's cache fills the nodes, limit it or set packing.reclaimable_memory");
        }
        (self.unused() > 0 && self.by_use >= i128::from(guest_uses))
            .then_some("if guests use less than their size, raise packing.memory_overcommit")
    }
}
