//! Converts what Proxmox says about backups: the rows of a storage's content, and the entry of a Backup Server.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{BackupDatastore, GuestBackup};
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::time::Time;

use super::wire;

/// Converts a listed backup. Returns `None` for an empty file, and for one whose guest or time is unknown.
pub(super) fn backup_from_row(row: &wire::BackupRow) -> Option<GuestBackup> {
    if row.size.is_some_and(|size| size.0 == 0) {
        return None;
    }
    Some(GuestBackup {
        volume: row.volid.0.clone(),
        notes: row.notes.as_deref().and_then(|notes| notes.lines().next()).map(sanitize_name),
        key: row.encrypted.as_ref().map(|key| key.0.clone()),
        guest: GuestId(u32::try_from(row.vmid?.0).ok()?),
        at: Time::from_second(row.ctime?.0).ok()?,
        bytes: row.size.map_or(0, |size| u64::try_from(size.0).unwrap_or(0)),
        verified: GuestBackup::parse_verification_state(row.verification.as_ref().and_then(|it| it.state.as_deref())),
        verified_at: GuestBackup::parse_verification_time(row.verification.as_ref().and_then(|it| it.upid.as_deref())),
    })
}

/// Returns `None` unless the storage is on a Proxmox Backup Server.
pub(super) fn datastore_from_row(row: &wire::StorageConfigRow) -> Option<BackupDatastore> {
    let text = |field: Option<&wire::PerlString>| field.map(|text| text.0.clone()).filter(|text| !text.is_empty());
    let name = text(row.datastore.as_ref()).filter(|_| row.kind.0 == "pbs")?;
    Some(BackupDatastore {
        server: text(row.server.as_ref())?,
        port: text(row.port.as_ref()).map_or(Some(BackupDatastore::DEFAULT_PORT), |port| port.parse().ok())?,
        name,
        namespace: text(row.namespace.as_ref()),
        fingerprint: text(row.fingerprint.as_ref()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_entry_of_a_backup_server_names_a_datastore() {
        let rows = r#"[{"storage":"a","type":"pbs","server":"pbs1","datastore":"main"},
            {"storage":"b","type":"pbs","server":"pbs1","datastore":"main","namespace":"lab/eu","port":443},
            {"storage":"c","type":"esxi","server":"esx1","datastore":"main","namespace":"x"}]"#;
        let rows: Vec<wire::StorageConfigRow> = serde_json::from_str(rows).expect("rows");
        let found: Vec<_> = rows.iter().filter_map(datastore_from_row).map(|it| (it.port, it.acl_path())).collect();
        assert_eq!(found, [(8007, "/datastore/main".to_owned()), (443, "/datastore/main/lab/eu".to_owned())]);
    }
}
