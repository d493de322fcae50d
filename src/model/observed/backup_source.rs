//! Where the list of a storage's backups comes from. Proxmox shows backups only to a token that could also delete them,
//! so there are two further sources that can only read.

use serde::{Deserialize, Serialize};

use super::{GuestBackup, TokenPrivileges};

/// Who was asked for the backups of a storage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BackupSource {
    /// Proxmox VE's API, which silently omits the backups that the token may not delete.
    #[default]
    ProxmoxApi,
    /// The Proxmox Backup Server itself, with a token that can only audit.
    BackupServer,
    /// The helper on a node that has the storage.
    Helper,
}

/// What is known about a storage's list of backups, apart from its entries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupListOrigin {
    pub source: BackupSource,
    /// How many backup groups the Backup Server has on disk but leaves out of its lists. Any guest may own one of them.
    #[serde(default)]
    pub unreadable_groups: u64,
}

impl BackupListOrigin {
    pub fn is_proxmox_api(&self) -> bool {
        self.source == BackupSource::ProxmoxApi
    }
}

/// The place on a Proxmox Backup Server to which a storage entry points.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupDatastore {
    /// The host name or address, as the storage entry has it.
    pub server: String,
    pub port: u16,
    pub name: String,
    /// `None` for the root namespace.
    pub namespace: Option<String>,
    /// The SHA-256 fingerprint of the server's certificate. An entry has none if the nodes trust its authority.
    pub fingerprint: Option<String>,
}

impl BackupDatastore {
    pub const DEFAULT_PORT: u16 = 8007;

    /// The path on which the Backup Server checks the privilege to list this namespace.
    pub fn acl_path(&self) -> String {
        match &self.namespace {
            Some(namespace) => format!("/datastore/{}/{namespace}", self.name),
            None => format!("/datastore/{}", self.name),
        }
    }

    pub fn is_on_server(&self, server: &str, port: u16) -> bool {
        let bare = |host: &str| host.trim_matches(['[', ']']).to_ascii_lowercase();
        self.port == port && bare(&self.server) == bare(server)
    }
}

/// The answer of a source other than Proxmox's API.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BackupListing {
    pub backups: Vec<GuestBackup>,
    /// See [`BackupListOrigin::unreadable_groups`].
    pub unreadable_groups: u64,
}

impl TokenPrivileges {
    /// Whether Proxmox's API shows this token any backup on the storage.
    pub fn may_list_some_backups(&self, storage: &str) -> bool {
        let path = format!("/storage/{storage}");
        self.has_privilege("Datastore.Allocate", &path) || self.has_privilege("Datastore.AllocateSpace", &path)
    }

    /// Whether Proxmox's API shows this token the backups of every guest on the storage.
    pub fn may_list_all_backups(&self, storage: &str) -> bool {
        // A role on one guest replaces the inherited one.
        let mut single_guests = self.granted.iter().filter(|(path, _)| path.starts_with("/vms/"));
        self.has_privilege("Datastore.Allocate", &format!("/storage/{storage}"))
            || (self.may_list_some_backups(storage)
                && self.has_privilege("VM.Backup", "/vms")
                && single_guests.all(|(_, granted)| granted.contains("VM.Backup")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_api_lists_all_backups_only_with_the_privileges_for_the_storage_and_every_guest() {
        let space = ("/storage/pbs", "Datastore.AllocateSpace");
        let backup = ("/vms", "VM.Backup");
        for (granted, some, all) in [
            (vec![("/", "Datastore.Audit")], false, false),
            (vec![backup, ("/storage/other", "Datastore.AllocateSpace")], false, false),
            (vec![space], true, false),
            (vec![space, backup], true, true),
            (vec![space, backup, ("/vms/100", "VM.Audit")], true, false),
            (vec![("/storage", "Datastore.Allocate")], true, true),
        ] {
            let granted = granted.iter().map(|(path, one)| ((*path).to_owned(), [(*one).to_owned()].into())).collect();
            let token = TokenPrivileges { granted };
            assert_eq!(
                (token.may_list_some_backups("pbs"), token.may_list_all_backups("pbs")),
                (some, all),
                "{token:?}"
            );
        }
    }
}
