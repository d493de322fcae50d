//! Allows one request at a time per BMC, because a BMC has a small processor and few sessions.
//!
//! Several nodes may share a BMC, and just after a configuration reload the old and the new adapter both use it. The
//! locks are therefore process-wide, keyed by address.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};

use pitlane_model::locks::MutexExt;

/// A lock that is held for one request and its response. Waiters get it in order, so a request to switch an LED does
/// not wait until a whole parts list has been read.
pub(super) type BmcLock = tokio::sync::Mutex<()>;

static LOCKS_BY_ADDRESS: Mutex<BTreeMap<String, Weak<BmcLock>>> = Mutex::new(BTreeMap::new());

pub(super) fn lock_for_address(address: &str) -> Arc<BmcLock> {
    let mut controllers = LOCKS_BY_ADDRESS.lock_ignoring_poison();
    if let Some(known) = controllers.get(address).and_then(Weak::upgrade) {
        return known;
    }
    controllers.retain(|_, lock| lock.strong_count() > 0);
    let new = Arc::new(BmcLock::default());
    controllers.insert(address.to_owned(), Arc::downgrade(&new));
    new
}
