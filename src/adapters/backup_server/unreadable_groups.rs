//! Finds out whether a Backup Server leaves backup groups out of its lists.
//!
//! The server silently skips a group whose owner it cannot read, so that guest would seem to have no backup. The
//! datastore's status still counts the group, but only in a sum over all namespaces.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use pitlane_model::locks::MutexExt;
use pitlane_model::observed::BackupDatastore;
use pitlane_model::seen::PortError;
use tokio::time::Instant;

use super::wire::{DatastoreStatus, GroupRow, NamespaceRow, PrivilegesByPath};
use super::{AUDIT_PRIVILEGE, BackupServerCall, ServerConnection};

/// How long a datastore without unreadable groups is left alone. Counting makes the server read every directory.
const RECOUNT_AFTER: Duration = Duration::from_secs(3600);
/// Counting takes one call for each namespace. A datastore with more is not counted.
const NAMESPACES_MAX: usize = 64;
/// With less time left, the last count is used, so that the next poll can still count.
const TIME_NEEDED: Duration = Duration::from_secs(2);

/// A datastore's server, port and name.
type DatastoreKey = (String, u16, String);

/// The last count of each datastore, with its time.
#[derive(Default)]
pub(super) struct GroupCounter(Mutex<BTreeMap<DatastoreKey, (Instant, u64)>>);

impl GroupCounter {
    /// Returns the number of groups that the server does not list. If it cannot be counted, the last number stands: the
    /// backups that were listed exist in any case.
    pub(super) async fn count_unreadable(&self, connection: &ServerConnection, datastore: &BackupDatastore) -> u64 {
        let key = (datastore.server.clone(), datastore.port, datastore.name.clone());
        let last = self.0.lock_ignoring_poison().get(&key).copied();
        let last_count = last.map_or(0, |(_, count)| count);
        // A count above zero is always repeated, because a group that is pruned during the count looks unreadable.
        let is_recent = last.is_some_and(|(at, count)| count == 0 && at.elapsed() < RECOUNT_AFTER);
        if is_recent || Instant::now() + TIME_NEEDED > connection.until {
            return last_count;
        }
        let count = compare_counted_and_listed(connection, &datastore.name).await.unwrap_or(last_count);
        self.0.lock_ignoring_poison().insert(key, (Instant::now(), count));
        count
    }
}

async fn compare_counted_and_listed(connection: &ServerConnection, store: &str) -> Result<u64, PortError> {
    let path = format!("/datastore/{store}");
    let granted: PrivilegesByPath = connection.get_data(BackupServerCall::Permissions { path: Some(&path) }).await?;
    // The sums are comparable only if the privilege propagates to every namespace.
    if granted.get(&path).and_then(|privileges| privileges.get(AUDIT_PRIVILEGE)) != Some(&true) {
        return Ok(0);
    }
    let namespaces: Vec<NamespaceRow> = connection.get_data(BackupServerCall::Namespaces { store }).await?;
    if namespaces.len() > NAMESPACES_MAX {
        return Ok(0);
    }
    // The sum is read first, so that a group which is created meanwhile does not look unreadable.
    let status: DatastoreStatus = connection.get_data(BackupServerCall::Counts { store }).await?;
    let mut unlisted = status.count_guest_groups();
    for row in &namespaces {
        let namespace = Some(row.ns.as_str()).filter(|name| !name.is_empty());
        let groups: Vec<GroupRow> = connection.get_data(BackupServerCall::Groups { store, namespace }).await?;
        unlisted = unlisted.saturating_sub(groups.iter().filter(|group| group.is_of_guest()).count() as u64);
    }
    Ok(unlisted)
}
