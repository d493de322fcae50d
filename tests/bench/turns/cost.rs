//! Measures the CPU time, allocations and memory of a piece of work, excluding the benchmark's own preparation.

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// The system allocator, with a count of allocations.
pub struct CountingAllocator;

static ALLOCATIONS: AtomicU64 = AtomicU64::new(0);
static PREPARING_NS: AtomicU64 = AtomicU64::new(0);
static PREPARING_ALLOCATIONS: AtomicU64 = AtomicU64::new(0);

// SAFETY: every call is forwarded unchanged to the system allocator.
unsafe impl GlobalAlloc for CountingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        ALLOCATIONS.fetch_add(1, Relaxed);
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, at: *mut u8, layout: Layout) {
        unsafe { System.dealloc(at, layout) }
    }

    unsafe fn realloc(&self, at: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        ALLOCATIONS.fetch_add(1, Relaxed);
        unsafe { System.realloc(at, layout, size) }
    }
}

fn read_clock_ns(id: libc::clockid_t) -> u64 {
    let mut at = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the kernel writes one timespec, and `at` is one.
    let result = unsafe { libc::clock_gettime(id, &raw mut at) };
    assert_eq!(result, 0, "Linux has processor clocks");
    at.tv_sec as u64 * 1_000_000_000 + at.tv_nsec as u64
}

/// Runs `work` on this thread and excludes its cost from the measurements.
pub fn run_unmeasured<T>(work: impl FnOnce() -> T) -> T {
    let ns = read_clock_ns(libc::CLOCK_THREAD_CPUTIME_ID);
    let allocations = ALLOCATIONS.load(Relaxed);
    let made = work();
    PREPARING_NS.fetch_add(read_clock_ns(libc::CLOCK_THREAD_CPUTIME_ID) - ns, Relaxed);
    PREPARING_ALLOCATIONS.fetch_add(ALLOCATIONS.load(Relaxed) - allocations, Relaxed);
    made
}

/// The CPU time and allocations used up to one moment, excluding `run_unmeasured`.
#[derive(Clone, Copy)]
pub struct UsageSnapshot {
    ns: u64,
    allocations: u64,
}

impl UsageSnapshot {
    pub fn now() -> UsageSnapshot {
        UsageSnapshot {
            ns: read_clock_ns(libc::CLOCK_PROCESS_CPUTIME_ID) - PREPARING_NS.load(Relaxed),
            allocations: ALLOCATIONS.load(Relaxed) - PREPARING_ALLOCATIONS.load(Relaxed),
        }
    }

    /// Returns the CPU time of all threads since this snapshot, including kernel time.
    pub fn cpu_since(self) -> Duration {
        Duration::from_nanos(UsageSnapshot::now().ns.saturating_sub(self.ns))
    }

    pub fn allocations_since(self) -> u64 {
        UsageSnapshot::now().allocations.saturating_sub(self.allocations)
    }
}

/// Returns the current and the peak resident memory, in MiB.
pub fn resident_mib() -> (f64, f64) {
    let result = std::fs::read_to_string("/proc/self/status").expect("Linux");
    let mib = |name: &str| {
        let line = result.lines().find(|line| line.starts_with(name)).expect(name);
        line.split_whitespace().nth(1).and_then(|kib| kib.parse::<f64>().ok()).expect("a number") / 1024.0
    };
    (mib("VmRSS:"), mib("VmHWM:"))
}
