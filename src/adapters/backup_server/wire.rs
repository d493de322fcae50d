//! The formats of a Backup Server's responses, and their conversion to the entries that Proxmox VE would list.
//!
//! Unknown fields are ignored. A row that cannot be understood fails the whole list, because it may be any guest's
//! newest backup.

use std::collections::BTreeMap;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::GuestBackup;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::time::Time;
use serde::Deserialize;
use serde::de::DeserializeOwned;

/// The files of a snapshot that are never encrypted.
const METADATA_FILES: [&str; 2] = ["index.json.blob", "client.log.blob"];

/// The privileges on each path, each with whether it propagates to the paths below.
pub(super) type PrivilegesByPath = BTreeMap<String, BTreeMap<String, bool>>;

/// Parses the wrapper `{"data": …}` around every response.
///
/// # Errors
/// The body is not such a document.
pub fn parse_data<T: DeserializeOwned>(body: &[u8]) -> serde_json::Result<T> {
    #[derive(Deserialize)]
    struct Envelope<D> {
        data: D,
    }
    serde_json::from_slice::<Envelope<T>>(body).map(|envelope| envelope.data)
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct SnapshotRow {
    backup_type: String,
    backup_id: String,
    backup_time: i64,
    /// Absent if the manifest cannot be read, as while the backup is being written.
    size: Option<u64>,
    comment: Option<String>,
    verification: Option<SnapshotVerification>,
    /// The fingerprint of the encryption key.
    fingerprint: Option<String>,
    files: Vec<SnapshotFile>,
}

#[derive(Debug, Deserialize)]
struct SnapshotVerification {
    state: String,
    upid: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct SnapshotFile {
    filename: String,
    crypt_mode: Option<String>,
}

/// Converts the snapshots of guests. Backups of hosts, and those whose ID is no guest ID, are left out.
///
/// # Errors
/// A snapshot has an impossible time.
pub fn backups_from_snapshots(storage: &str, rows: &[SnapshotRow]) -> Result<Vec<GuestBackup>, String> {
    let mut backups = Vec::new();
    for row in rows.iter().filter(|row| is_guest_type(&row.backup_type) && row.size != Some(0)) {
        let SnapshotRow { backup_type: kind, backup_id: id, backup_time: time, .. } = row;
        let Some(guest) = id.parse().ok().filter(|_| id.bytes().all(|byte| byte.is_ascii_digit())) else { continue };
        let at = Time::from_second(*time).map_err(|_| format!("{kind}/{id} has the impossible time {time}"))?;
        backups.push(GuestBackup {
            guest: GuestId(guest),
            at,
            // Proxmox VE gives an unfinished snapshot the size 1.
            bytes: row.size.unwrap_or(1),
            verified: GuestBackup::parse_verification_state(row.verification.as_ref().map(|it| it.state.as_str())),
            verified_at: GuestBackup::parse_verification_time(
                row.verification.as_ref().and_then(|it| it.upid.as_deref()),
            ),
            volume: format!("{storage}:backup/{kind}/{id}/{}", at.strftime("%Y-%m-%dT%H:%M:%SZ")),
            key: row.fingerprint.clone().or_else(|| row.is_encrypted().then(|| "1".to_owned())),
            notes: row.comment.as_deref().and_then(|notes| notes.lines().next()).map(sanitize_name),
        });
    }
    Ok(backups)
}

fn is_guest_type(backup_type: &str) -> bool {
    matches!(backup_type, "vm" | "ct")
}

impl SnapshotRow {
    /// Old clients encrypted without recording the key's fingerprint.
    fn is_encrypted(&self) -> bool {
        let mut data = self.files.iter().filter(|file| !METADATA_FILES.contains(&file.filename.as_str())).peekable();
        data.peek().is_some() && data.all(|file| file.crypt_mode.as_deref() == Some("encrypt"))
    }
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct GroupRow {
    backup_type: String,
}

impl GroupRow {
    pub(super) fn is_of_guest(&self) -> bool {
        is_guest_type(&self.backup_type)
    }
}

#[derive(Debug, Deserialize)]
pub(super) struct NamespaceRow {
    /// Empty for the root namespace.
    pub ns: String,
}

#[derive(Debug, Deserialize)]
pub(super) struct DatastoreStatus {
    counts: CountsByType,
}

#[derive(Debug, Deserialize)]
struct CountsByType {
    vm: Option<GroupCount>,
    ct: Option<GroupCount>,
}

#[derive(Debug, Deserialize)]
struct GroupCount {
    groups: u64,
}

impl DatastoreStatus {
    pub(super) fn count_guest_groups(&self) -> u64 {
        self.counts.vm.iter().chain(&self.counts.ct).fold(0, |sum, count| sum.saturating_add(count.groups))
    }
}
