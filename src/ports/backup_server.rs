//! The port to Proxmox Backup Server, which is only read.

use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::observed::{BackupDatastore, BackupListing};
use pitlane_model::seen::PortError;

/// The Backup Servers for which pitlane has a token.
#[async_trait]
pub trait BackupServerPort: Send + Sync {
    /// Whether the configuration names the datastore's server. No other server is contacted.
    fn has_token_for(&self, datastore: &BackupDatastore) -> bool;

    /// Lists the backups in one namespace, with the volume IDs that they have on the Proxmox storage `storage`. The
    /// server reads a file for each backup, so call this rarely.
    async fn list_backups(
        &self,
        storage: &str,
        datastore: &BackupDatastore,
        timeout: Duration,
    ) -> Result<BackupListing, PortError>;
}
