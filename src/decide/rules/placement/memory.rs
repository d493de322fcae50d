//! How much memory a node has left for guests. There are two limits, and the lower one applies:
//!
//! - **By size**: the configured memory of its guests, divided by `packing.memory_overcommit`, must fit into the node's
//!   memory minus its reserve.
//! - **By use**: arriving guests must fit into what is really free. This includes OSDs, ZFS's cache and the system, and
//!   no setting disables it.
//!
//! A declared pool of huge pages is counted apart. Proxmox reports all of it as used, even while it is empty.

use pitlane_model::observed::{Guest, GuestKind, MemoryUse, NodeCapacity};
use pitlane_model::rules::PackingRules;
use pitlane_model::text::words::format_size;

use crate::view::{ConversionResult, MemoryDemand};

pub(super) const DECLARE_HUGE_PAGES: &str = "if the nodes reserve huge pages, declare their pools in packing.hugepages";
pub(crate) const RESERVE_HUGE_PAGES: &str = "reserve more huge pages on a node, and declare them in packing.hugepages";

/// A node keeps its memory divided by this number free. That headroom is for the page cache, and for guests that grow
/// between two readings.
const HEADROOM_DIVISOR: u64 = 100;
/// A guest's memory use is rounded up to a multiple of its memory size divided by this number. The rounding keeps a
/// plan from changing with each reading.
const USE_ROUNDING_STEPS: u64 = 8;

/// A node's free memory under both limits, in bytes. A negative value means that it is already too full.
#[derive(Clone, Debug)]
pub(crate) struct MemoryRoom {
    by_size: i128,
    by_use: i128,
    /// An extra margin for plans: [`MemoryUse::steady`] minus the last reading, and the cache that a full node has
    /// given up already.
    plan_margin: i128,
    /// The most that the guests' configured sizes may add up to.
    limit: i128,
    /// The ratio by which the guests' sizes are divided before they count against `limit`.
    overcommit: f64,
    total: u64,
    in_use: u64,
    /// What is left of the declared pool of huge pages.
    huge_pages: Option<i128>,
}

impl MemoryDemand {
    /// The demand of a guest on a node other than its home node. The guest's use may grow there, so it counts with at
    /// least [`bytes_counted_against_memory_limit`], even if it uses less now.
    pub(crate) fn for_arrival(kind: GuestKind, configured_bytes: u64, used_bytes: u64, packing: &PackingRules) -> Self {
        let used_bytes = round_up_memory_use(configured_bytes, used_bytes);
        let cost = bytes_counted_against_memory_limit(kind, configured_bytes, packing)
            .max(packing.memory_bytes_with_overhead(kind, used_bytes));
        Self { by_size: cost, by_use: cost, huge_pages: 0 }
    }

    /// The demand of a VM with huge pages, which can be neither shared nor ballooned.
    pub(crate) fn for_huge_pages(configured_bytes: u64, packing: &PackingRules) -> Self {
        let cost = packing.memory_bytes_with_overhead(GuestKind::Qemu, configured_bytes);
        Self { by_size: cost, by_use: cost, huge_pages: configured_bytes }
    }

    /// The memory demand of a guest that returns to its home node. It ran there before, so no reserve is added to the
    /// memory that it uses.
    pub(crate) fn for_return(guest: &Guest, packing: &PackingRules) -> Self {
        Self { by_use: guest.memory_used, ..Self::for_arrival(guest.kind, guest.memory, guest.memory_used, packing) }
    }
}

pub(crate) fn round_up_memory_use(configured_bytes: u64, used_bytes: u64) -> u64 {
    let part = (configured_bytes / USE_ROUNDING_STEPS).max(1);
    used_bytes.div_ceil(part).saturating_mul(part).min(configured_bytes)
}

/// The bytes that a running guest counts against the node's limit on configured memory, overhead included.
pub(crate) fn bytes_counted_against_memory_limit(
    kind: GuestKind,
    configured_bytes: u64,
    packing: &PackingRules,
) -> u64 {
    packing.memory_bytes_with_overhead(kind, (configured_bytes as f64 / packing.memory_overcommit) as u64)
}

impl MemoryRoom {
    /// The node's free memory before its guests are deducted with [`MemoryRoom::deduct_resident_guest`].
    pub(crate) fn new(capacity: NodeCapacity, measured: Option<&MemoryUse>, packing: &PackingRules) -> Self {
        let reported = MemoryUse::from_capacity(capacity);
        let MemoryUse { bytes, steady, host, .. } = *measured.unwrap_or(&reported);
        let held = bytes.saturating_sub(packing.reclaimable_memory);
        // Without overcommit, guests cannot exceed the limit by size. Headroom is then needed only for the memory that
        // the host itself uses beyond its reserve.
        let beyond_reserve =
            host.saturating_sub_unsigned(packing.node_reserve.saturating_add(packing.reclaimable_memory));
        let at_risk =
            if packing.memory_overcommit > 1.0 { u64::MAX } else { u64::try_from(beyond_reserve).or_fallback(0) };
        let headroom = at_risk.min(capacity.memory / HEADROOM_DIVISOR);
        let limit = i128::from(capacity.memory.saturating_sub(packing.node_reserve));

        // ZFS shrinks its cache to keep a 32nd of the memory free. On a node that is this full, it has nothing left.
        let is_full = capacity.memory.saturating_sub(bytes) < capacity.memory / HEADROOM_DIVISOR;
        let spent_cache = if is_full { packing.reclaimable_memory } else { 0 };

        Self {
            by_size: limit,
            by_use: i128::from(capacity.memory - headroom) - i128::from(held),
            plan_margin: i128::from(steady) - i128::from(bytes) + i128::from(spent_cache),
            limit,
            overcommit: packing.memory_overcommit,
            total: capacity.memory,
            in_use: bytes,
            huge_pages: None,
        }
    }

    pub(crate) fn with_huge_page_pool(mut self, pool_bytes: Option<u64>) -> Self {
        self.huge_pages = pool_bytes.map(|bytes| i128::from(bytes).min(self.limit));
        self.limit -= self.huge_pages.unwrap_or(0);
        self.by_size -= self.huge_pages.unwrap_or(0);
        self
    }

    pub(crate) fn has_huge_page_pool(&self) -> bool {
        self.huge_pages.is_some()
    }

    /// The part of the demand that the node's ordinary memory has to meet.
    pub(crate) fn demand_outside_pool(&self, demand: MemoryDemand) -> MemoryDemand {
        let in_pool = if self.has_huge_page_pool() { demand.huge_pages } else { 0 };
        MemoryDemand {
            by_size: demand.by_size.saturating_sub(in_pool),
            by_use: demand.by_use.saturating_sub(in_pool),
            huge_pages: 0,
        }
    }

    /// The bytes that the declared pool lacks for this demand; `None` if it fits, or if there is no pool.
    pub(crate) fn missing_huge_page_bytes(&self, demand: MemoryDemand) -> Option<u64> {
        let short = i128::from(demand.huge_pages) - self.huge_pages?.max(0);
        u64::try_from(short).into_option().filter(|short| *short > 0)
    }

    pub(crate) fn reserve_huge_pages(&mut self, bytes: u64) {
        self.huge_pages = self.huge_pages.map(|free| free - i128::from(bytes));
    }

    /// Deducts a guest that runs on the node, from the limit by size only: its use is already in the node's figure.
    pub(crate) fn deduct_resident_guest(&mut self, share_bytes: u64) {
        self.by_size -= i128::from(share_bytes);
    }

    pub(crate) fn reserve_memory(&mut self, demand: MemoryDemand) {
        self.reserve_huge_pages(demand.huge_pages);
        let demand = self.demand_outside_pool(demand);
        self.by_size -= i128::from(demand.by_size);
        self.by_use -= i128::from(demand.by_use);
    }

    /// Raises the limit on configured memory to at least `bytes`, so that a node takes back its guests even if it was
    /// overcommitted before the drain.
    pub(crate) fn raise_size_limit_to(&mut self, bytes: u64) {
        let more = (i128::from(bytes) - self.limit).max(0);
        self.limit += more;
        self.by_size += more;
    }

    /// The most that the guests' configured sizes may add up to.
    pub(crate) fn configured_memory_limit_bytes(&self) -> i128 {
        self.limit
    }

    pub(crate) fn bytes_under_size_limit(&self) -> i128 {
        self.by_size
    }

    /// The memory that a plan may assign to arriving guests.
    pub(crate) fn bytes_available_for_plan(&self) -> i128 {
        self.by_size + self.real_minus_configured_free_bytes().min(0)
    }

    /// The free memory by real use minus the free memory by configured size. It is negative if real use is the tighter
    /// limit.
    pub(crate) fn real_minus_configured_free_bytes(&self) -> i128 {
        let exact = self.by_use - self.by_size;
        if exact < 0 { exact - self.plan_margin } else { (exact - self.plan_margin).max(0) }
    }

    /// The memory limit up to which the planner may fill this node. Real use lowers it only if the arriving guests
    /// might not all fit. On a spacious cluster the plan thus depends on the configuration alone and stays the same in
    /// every turn.
    pub(crate) fn memory_limit_bytes_for_plan(&self, max_arriving_bytes: u64) -> i128 {
        let has_room_for_all = self.by_use - self.plan_margin >= i128::from(max_arriving_bytes);
        self.limit + if has_room_for_all { 0 } else { self.real_minus_configured_free_bytes().min(0) }
    }

    /// Whether this much is really free, whatever the guests' configured sizes are.
    pub(crate) fn has_unused_bytes(&self, bytes: u64) -> bool {
        self.by_use >= i128::from(bytes)
    }

    /// The bytes that are missing for this demand; `None` if it fits.
    pub(crate) fn missing_bytes(&self, demand: MemoryDemand) -> Option<u64> {
        if let Some(short) = self.missing_huge_page_bytes(demand) {
            return Some(short);
        }
        let demand = self.demand_outside_pool(demand);
        let short = (i128::from(demand.by_size) - self.by_size).max(i128::from(demand.by_use) - self.by_use);
        u64::try_from(short).into_option().filter(|short| *short > 0)
    }

    /// For example `memory: 512 MiB short, with 60.0 GiB of 62.0 GiB assigned to guests and 12.0 GiB of 64.0 GiB in
    /// use`.
    pub(crate) fn describe_shortfall(&self, missing_mib: i128) -> String {
        let bytes = |amount: i128| format_size(u64::try_from(amount).or_fallback(0));
        let scale = if self.overcommit > 1.0 {
            format!(" (their sizes divided by packing.memory_overcommit, {})", self.overcommit)
        } else {
            String::new()
        };
        format!(
            "memory: {missing_mib} MiB short, with {} of {} assigned to guests{scale} and {} of {} in use",
            bytes(self.limit - self.by_size),
            bytes(self.limit),
            format_size(self.in_use),
            format_size(self.total),
        )
    }

    /// A clause for a remedy, naming the setting that may make room for the guest.
    pub(crate) fn config_hint_for_more_room(
        &self,
        guest_used_bytes: u64,
        needs_huge_pages: bool,
    ) -> Option<&'static str> {
        if needs_huge_pages && !self.has_huge_page_pool() {
            return Some(DECLARE_HUGE_PAGES);
        }
        let host_uses_more_than_reserved =
            self.real_minus_configured_free_bytes() < -i128::from(self.total / HEADROOM_DIVISOR) - self.plan_margin;
        if host_uses_more_than_reserved {
            return Some("if ZFS's cache fills the nodes, limit it or set packing.reclaimable_memory");
        }
        (self.real_minus_configured_free_bytes() > 0 && self.by_use >= i128::from(guest_used_bytes))
            .then_some("if guests use less than their size, raise packing.memory_overcommit")
    }
}
