//! Tunes the system's allocator for a long-running service.

/// Makes glibc return large blocks of memory to the system when they are freed.
///
/// By default, glibc raises its thresholds to the size of the largest block freed so far. It then keeps twice that much
/// free memory for each thread. After a flood of alerts this wastes a lot of memory, because several threads have freed
/// lists and request bodies of many megabytes.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub(crate) fn limit_retained_memory() {
    /// Freed blocks of at least this size go back to the system. It is larger than the API responses of a large
    /// cluster, so that their memory is reused in every turn.
    const LARGE_BLOCK_BYTES: libc::c_int = 1 << 20;
    for threshold in [libc::M_MMAP_THRESHOLD, libc::M_TRIM_THRESHOLD] {
        // SAFETY: the call takes only integers, and no other thread has been started yet.
        unsafe { libc::mallopt(threshold, LARGE_BLOCK_BYTES) };
    }
}

#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
pub(crate) fn limit_retained_memory() {}
