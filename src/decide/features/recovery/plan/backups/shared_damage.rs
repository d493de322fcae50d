//! Finds the backups that may be damaged although they are not marked.
//!
//! A guest's backups on a Backup Server share most of their chunks. A verification moves a bad chunk aside for all of
//! them, but marks only the backup that it checks. The next backup reuses the chunks of the one before it without
//! uploading them, unless that one is marked.

use std::collections::BTreeSet;

use pitlane_model::observed::GuestBackup;
use pitlane_model::time::Time;

/// Returns the volume IDs of such backups. `listed` must be all that one storage has of a guest, or of several.
pub(crate) fn find_backups_sharing_damage<'a>(listed: impl IntoIterator<Item = &'a GuestBackup>) -> BTreeSet<String> {
    let mut finished: Vec<_> = listed.into_iter().filter(|backup| !backup.is_unfinished()).collect();
    let damaged: BTreeSet<_> = finished.iter().filter(|it| it.verified == Some(false)).map(|it| it.guest).collect();
    finished.retain(|backup| damaged.contains(&backup.guest));
    finished.sort_by_key(|backup| (backup.guest, backup.at));

    let mut volumes = BTreeSet::new();
    for of_guest in finished.chunk_by(|one, next| one.guest == next.guest) {
        let mut damage_found_at: Option<Time> = None;
        for (previous, backup) in of_guest.iter().zip(&of_guest[1..]) {
            damage_found_at = damage_found_at.max(verification_time(previous, false));
            let is_uploaded_anew = verification_time(previous, false).is_some_and(|marked_at| marked_at < backup.at);
            let sound_at = verification_time(backup, true).max(is_uploaded_anew.then_some(backup.at));
            // With equal times, one task has checked both backups.
            if sound_at >= damage_found_at {
                damage_found_at = None;
            } else if backup.verified != Some(false) {
                volumes.insert(backup.volume.clone());
            }
        }
    }
    volumes
}

/// When the backup was verified with this result. Without a task's time, the earliest possible one counts.
fn verification_time(backup: &GuestBackup, is_sound: bool) -> Option<Time> {
    (backup.verified == Some(is_sound)).then(|| backup.verified_at.unwrap_or(backup.at))
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;

    use super::*;
    use crate::fixture::secs_after_noon;

    /// When a backup was made, and the result and time of its verification.
    type Row = (u64, Option<(bool, u64)>);

    fn backup_of(guest: u32, (made, verification): Row) -> GuestBackup {
        GuestBackup {
            guest: GuestId(guest),
            at: secs_after_noon(made),
            bytes: 1024,
            verified: verification.map(|(is_sound, _)| is_sound),
            verified_at: verification.map(|(_, at)| secs_after_noon(at)),
            volume: made.to_string(),
            key: None,
            notes: None,
        }
    }

    #[test]
    fn damage_is_inherited_until_a_backup_is_verified_or_uploaded_anew() {
        let failed = (10, Some((false, 50)));
        let cases: [(&[Row], &[&str]); 7] = [
            (&[(20, Some((true, 30)))], &["20"]),
            (&[(20, None), (60, None)], &["20", "60"]),
            (&[(20, Some((true, 50))), (60, None)], &[]),
            (&[(20, None), (60, Some((true, 70))), (80, None)], &["20"]),
            (&[(60, None), (80, None)], &[]),
            (&[(20, Some((false, 55))), (60, None)], &[]),
            (&[(20, Some((false, 25))), (30, None), (60, None)], &["30", "60"]),
        ];
        for (later, expected) in cases {
            let mut listed: Vec<_> = later.iter().chain([&failed]).map(|row| backup_of(101, *row)).collect();
            listed.push(backup_of(102, (40, None)));
            assert_eq!(Vec::from_iter(find_backups_sharing_damage(&listed)), expected, "{later:?}");
        }
    }
}
