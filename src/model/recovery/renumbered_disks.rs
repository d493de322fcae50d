//! Recognizes a disk whose volume has another number. A restore or a migration gives each volume the first free name,
//! which may have been that of another disk.

use crate::observed::{GuestDisk, GuestSetup};

impl GuestSetup {
    /// The disk of `earlier` that `disk` seems to be, although its volume had another name.
    pub fn find_disk_before_renumbering<'e>(&self, disk: &GuestDisk, earlier: &'e Self) -> Option<&'e GuestDisk> {
        let before = self.find_similar_disk(disk, earlier)?;
        if before.volume == disk.volume || self.unused.contains(&before.volume) {
            return None;
        }
        let is_renumbered = match self.disks.iter().find(|other| other.volume == before.volume) {
            // Otherwise `other` is the earlier disk, attached under another key.
            Some(other) => self.find_similar_disk(other, earlier).is_some() || !other.may_have_grown_from(before),
            None => earlier.has_disk_with(&disk.volume) || has_lower_number(disk, before),
        };
        is_renumbered.then_some(before)
    }

    /// The disk of `earlier` that equals `disk` in everything that a renumbering keeps.
    fn find_similar_disk<'e>(&self, disk: &GuestDisk, earlier: &'e Self) -> Option<&'e GuestDisk> {
        let before = earlier.disks.iter().find(|before| before.key == disk.key)?;
        let paths = self.mount_path(&disk.key).zip(earlier.mount_path(&disk.key));
        let has_same_path = paths.is_none_or(|(own, saved)| own == saved);
        (has_same_path && disk.has_size_of(before) && disk.backed_up == before.backed_up).then_some(before)
    }
}

/// A renumbering closes gaps, whereas a replacement usually gets a higher number.
fn has_lower_number(disk: &GuestDisk, before: &GuestDisk) -> bool {
    let numbers = volume_number(&disk.volume).zip(volume_number(&before.volume));
    disk.storage_name() == before.storage_name() && numbers.is_some_and(|(own, earlier)| own < earlier)
}

fn volume_number(volume: &str) -> Option<u32> {
    let (_, suffix) = volume.rsplit_once("disk-")?;
    suffix.split('.').next()?.parse().ok()
}
