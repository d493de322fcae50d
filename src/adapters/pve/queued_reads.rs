//! Lets equal reads that wait for a call slot share one request, as those of several verdicts do.
//!
//! Nobody joins a request that has been sent, so an answer is never older than its question.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};

use bytes::Bytes;
use pitlane_model::locks::MutexExt;
use tokio::sync::OnceCell;

type SharedResponse = OnceCell<http::Response<Bytes>>;

/// The reads that are not sent yet, by their URLs.
#[derive(Default)]
pub(super) struct QueuedReads(Mutex<BTreeMap<String, Weak<SharedResponse>>>);

impl QueuedReads {
    pub(super) fn join_or_add(&self, url: &str) -> Arc<SharedResponse> {
        let mut queued = self.0.lock_ignoring_poison();
        queued.retain(|_, response| response.strong_count() > 0);

        let response = queued.get(url).and_then(Weak::upgrade).unwrap_or_default();
        queued.insert(url.to_owned(), Arc::downgrade(&response));
        response
    }

    pub(super) fn record_as_sent(&self, url: &str) {
        self.0.lock_ignoring_poison().remove(url);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_is_joined_only_until_it_is_sent() {
        let reads = QueuedReads::default();
        let first = reads.join_or_add("/cluster/tasks");
        assert!(Arc::ptr_eq(&first, &reads.join_or_add("/cluster/tasks")));
        assert!(!Arc::ptr_eq(&first, &reads.join_or_add("/cluster/status")));

        reads.record_as_sent("/cluster/tasks");
        assert!(!Arc::ptr_eq(&first, &reads.join_or_add("/cluster/tasks")));
    }
}
