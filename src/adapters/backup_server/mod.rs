//! Lists backups directly on Proxmox Backup Server, with a token that can only audit.
//!
//! A token is sent only to the server that the configuration names for it, whatever a storage entry says. Every call is
//! a GET. An answer that may be incomplete for lack of privileges is an error, never a shorter list.

mod calls;
mod connection;
mod unreadable_groups;
pub mod wire;

use std::collections::BTreeSet;
use std::time::Duration;

use async_trait::async_trait;
pub(crate) use calls::BackupServerCall;
use connection::ServerConnection;
use pitlane_model::observed::{BackupDatastore, BackupListing};
use pitlane_model::seen::PortError;
use pitlane_net::tls::TlsTrust;
use pitlane_ports::BackupServerPort;
use tokio::time::Instant;
use unreadable_groups::GroupCounter;
use wire::{PrivilegesByPath, SnapshotRow};

/// The privilege that lists every backup of a namespace, and allows nothing else.
const AUDIT_PRIVILEGE: &str = "Datastore.Audit";

/// A snapshot takes about 700 bytes, so this allows some 90,000 in one namespace.
pub const BACKUP_LIST_BYTES_MAX: usize = 64 << 20;

/// How to reach one Backup Server.
#[derive(Clone)]
pub struct BackupServerConfig {
    /// The host and port as Proxmox's storage entries have them.
    pub server: String,
    pub port: u16,
    /// Where pitlane reaches the server, such as `https://192.0.2.50:8007`. No storage entry changes it.
    pub url: String,
    /// `USER@REALM!NAME:SECRET`.
    pub token: String,
    /// `None`: the fingerprint in the storage entry, or the system's authorities if it has none.
    pub trust: Option<TlsTrust>,
    pub answer_bytes_max: usize,
}

/// A client for the Backup Servers of one cluster.
pub struct BackupServers {
    servers: Vec<BackupServerConfig>,
    groups: GroupCounter,
}

impl BackupServers {
    pub fn new(servers: Vec<BackupServerConfig>) -> Self {
        Self { servers, groups: GroupCounter::default() }
    }

    fn find_server(&self, datastore: &BackupDatastore) -> Option<&BackupServerConfig> {
        self.servers.iter().find(|config| datastore.is_on_server(&config.server, config.port))
    }

    fn prepare_connection(
        &self,
        datastore: &BackupDatastore,
        timeout: Duration,
    ) -> Result<ServerConnection, PortError> {
        let config = self
            .find_server(datastore)
            .ok_or_else(|| PortError::NotConfigured(format!("backup_servers lacks {}", datastore.server)))?;
        ServerConnection::new(config, datastore, Instant::now() + timeout)
    }

    /// Returns what the token may do on the datastore's server beyond auditing, such as `Datastore.Prune on /datastore`.
    ///
    /// # Errors
    /// The server does not answer, or refuses the token.
    pub async fn read_excess_privileges(
        &self,
        datastore: &BackupDatastore,
        timeout: Duration,
    ) -> Result<Vec<String>, PortError> {
        let connection = self.prepare_connection(datastore, timeout)?;
        let granted: PrivilegesByPath = connection.get_data(BackupServerCall::Permissions { path: None }).await?;
        let mut named = BTreeSet::new();
        let mut excess = Vec::new();
        // A path sorts before those below it, so an inherited privilege is named once, where it was granted.
        for (path, privileges) in &granted {
            let unnamed = privileges.keys().filter(|name| !name.ends_with(".Audit") && named.insert(*name));
            excess.extend(unnamed.map(|name| crate::text::sanitize_line(&format!("{name} on {path}"), 200)));
        }
        Ok(excess)
    }
}

#[async_trait]
impl BackupServerPort for BackupServers {
    fn has_token_for(&self, datastore: &BackupDatastore) -> bool {
        self.find_server(datastore).is_some()
    }

    async fn list_backups(
        &self,
        storage: &str,
        datastore: &BackupDatastore,
        timeout: Duration,
    ) -> Result<BackupListing, PortError> {
        let connection = self.prepare_connection(datastore, timeout)?;
        let path = datastore.acl_path();
        // With Datastore.Backup in place of this privilege, the server lists only the token's own backups: none.
        let granted: PrivilegesByPath =
            connection.get_data(BackupServerCall::Permissions { path: Some(&path) }).await?;
        if !granted.get(&path).is_some_and(|privileges| privileges.contains_key(AUDIT_PRIVILEGE)) {
            return Err(PortError::Refused(format!(
                "the token for the Backup Server {} lacks {AUDIT_PRIVILEGE} on {path}",
                datastore.server
            )));
        }
        let store = datastore.name.as_str();
        let namespace = datastore.namespace.as_deref();
        let rows: Vec<SnapshotRow> = connection.get_data(BackupServerCall::Snapshots { store, namespace }).await?;
        let backups =
            wire::backups_from_snapshots(storage, &rows).map_err(|why| connection.bad_response_error(&why))?;
        Ok(BackupListing { backups, unreadable_groups: self.groups.count_unreadable(&connection, datastore).await })
    }
}
