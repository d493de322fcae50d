//! A drive's line in a guest's configuration. It comes from Proxmox's API, or from the script that reads the file of a
//! failed node.

use super::{GuestDisk, GuestSetup, SharedPath};

/// The configuration keys of a VM's disks and CD drives, without their numbers.
pub const DRIVE_KEY_PREFIXES: [&str; 6] = ["ide", "sata", "scsi", "virtio", "efidisk", "tpmstate"];

/// The options that describe the volume itself. Proxmox sets them when the volume is attached.
const VOLUME_PROPERTIES: [&str; 3] = ["size", "format", "ms-cert"];

/// A parsed drive setting, such as `local-lvm:vm-103-disk-0,size=32G`.
pub struct DriveSetting<'a> {
    pub volume: &'a str,
    options: Vec<(&'a str, &'a str)>,
}

impl<'a> DriveSetting<'a> {
    pub fn parse(value: &'a str) -> DriveSetting<'a> {
        let mut parts = value.split(',');
        let first = parts.next().unwrap_or_default();
        let volume = first.strip_prefix("file=").or(first.strip_prefix("volume=")).unwrap_or(first);
        DriveSetting { volume, options: parts.filter_map(|part| part.split_once('=')).collect() }
    }

    pub fn bool_option(&self, name: &str) -> Option<bool> {
        let (_, value) = self.options.iter().find(|(option, _)| *option == name)?;
        Some(["1", "on", "yes", "true"].iter().any(|yes| value.eq_ignore_ascii_case(yes)))
    }

    pub fn has_option_value(&self, name: &str, value: &str) -> bool {
        self.options.iter().any(|(n, v)| *n == name && *v == value)
    }

    pub fn is_cdrom(&self) -> bool {
        self.volume == "cdrom" || self.has_option_value("media", "cdrom")
    }

    pub fn storage_name(&self) -> Option<&'a str> {
        self.volume.split_once(':').filter(|_| !self.volume.starts_with('/')).map(|(storage, _)| storage)
    }

    /// Converts an option such as `size=32G` to bytes; 0 if the configuration has no size.
    pub fn size_bytes(&self) -> u64 {
        let Some((_, text)) = self.options.iter().find(|(name, _)| *name == "size") else { return 0 };
        let digits = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
        let power = match text.as_bytes()[digits.len()..].first().map(u8::to_ascii_uppercase) {
            None => 0,
            Some(b'K') => 1,
            Some(b'M') => 2,
            Some(b'G') => 3,
            Some(b'T') => 4,
            Some(_) => return 0,
        };
        let size = digits.parse::<f64>().unwrap_or(0.0) * 1024f64.powi(power);
        size.max(0.0) as u64
    }
}

impl GuestSetup {
    pub fn add_shared_path(&mut self, key: &str, drive: &DriveSetting<'_>) {
        let option = drive.options.iter().find(|(name, _)| *name == "mp");
        let mount_path = option.map(|(_, path)| path.trim_matches('/').to_owned());
        self.shared_paths.insert(key.to_owned(), SharedPath { source: drive.volume.to_owned(), mount_path });
    }

    pub fn add_disk(&mut self, key: &str, drive: &DriveSetting<'_>) {
        let options = drive.options.iter().filter(|(name, _)| !VOLUME_PROPERTIES.contains(name));
        let options: Vec<_> = options.map(|(name, value)| format!("{name}={value}")).collect();
        if !options.is_empty() {
            self.drive_options.insert(key.to_owned(), options.join(","));
        }
        self.disks.push(GuestDisk {
            key: key.to_owned(),
            volume: drive.volume.to_owned(),
            bytes: drive.size_bytes(),
            // A container's additional mount points are excluded from backups unless they set `backup=1`.
            backed_up: drive.bool_option("backup").unwrap_or(!key.starts_with("mp")),
            replicated: drive.bool_option("replicate").unwrap_or(true),
        });
    }
}
