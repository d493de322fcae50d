//! Tunes the system's allocator for a long-running service.

/// Makes glibc return large blocks to the system when they are freed.
///
/// By default it raises its thresholds to the largest block freed so far, and then keeps twice that much free memory in
/// each thread's arena. A flood of alerts frees lists and request bodies of many megabytes on several threads.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub(super) fn limit_retained_memory() {
    /// The size from which freed blocks go back to the system. It exceeds a large cluster's API responses, whose memory
    /// should be reused in every turn.
    const LARGE_BLOCK_BYTES: libc::c_int = 1 << 20;
    for threshold in [libc::M_MMAP_THRESHOLD, libc::M_TRIM_THRESHOLD] {
        // SAFETY: the call takes only integers, and no other thread has been started yet.
        unsafe { libc::mallopt(threshold, LARGE_BLOCK_BYTES) };
    }
}

#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
pub(super) fn limit_retained_memory() {}
