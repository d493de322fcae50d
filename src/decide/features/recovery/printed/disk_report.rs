//! Carries a guest's real disks from a pasted block to pitlane, which sees no block's output and cannot read a file of a
//! dead node. The block prints them as the reason for `recovery failed`: `disks[LINE|LINE]`.

use pitlane_model::ids::GuestId;
use pitlane_model::recovery::DiskEntry;
use pitlane_model::recovery::config_patterns::DISK_VOLUME;

const OPENING: &str = "disks[";

/// The command that collects the disk lines of the configuration that `print_config` prints.
pub(super) fn print_command_to_collect_disks(print_config: &str) -> String {
    format!(r#"report="{OPENING}$({print_config} | grep -P '{DISK_VOLUME}' | paste -sd '|')]""#)
}

/// The commands that print the collected disks and stop the block.
pub(super) fn print_commands_to_report_disks(guest: GuestId) -> String {
    format!(
        r#"echo "The disks have changed. For a new plan: pitlane recovery failed {guest} --reason ${{report@Q}}"; false"#
    )
}

/// `None` for an ordinary reason.
pub(crate) fn parse_disk_report(reason: &str) -> Result<Option<Vec<DiskEntry>>, String> {
    let Some(rest) = reason.trim().trim_matches('\'').strip_prefix(OPENING) else { return Ok(None) };
    let disks: Option<Vec<_>> =
        rest.strip_suffix(']').and_then(|lines| lines.split('|').map(parse_disk_line).collect());
    disks.map(Some).ok_or_else(|| "the list of disks is incomplete; copy all that the block has printed".to_owned())
}

fn parse_disk_line(line: &str) -> Option<DiskEntry> {
    let (key, value) = line.split_once(": ")?;
    let mut options: Vec<_> =
        value.split(',').map(|part| part.trim_start_matches("file=").trim_start_matches("volume=")).collect();
    let position = options.iter().position(|part| !part.contains('='))?;
    let volume = options.remove(position);
    let is_valid = key.chars().all(|letter| letter.is_ascii_alphanumeric()) && volume.contains(':');
    is_valid.then(|| DiskEntry { key: key.to_owned(), volume: volume.to_owned(), options: Some(options.join(",")) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_complete_report_is_taken() {
        let report = "disks[scsi0: tank:vm-101-disk-0|virtio1: size=2G,file=nas:vm-101-disk-1]";
        let disks = parse_disk_report(report).expect("complete").expect("a report");
        assert_eq!(disks[1].volume, "nas:vm-101-disk-1");
        assert_eq!(disks[1].options.as_deref(), Some("size=2G"));
        assert_eq!(parse_disk_report("disks are broken"), Ok(None));
        for incomplete in ["disks[]", "disks[scsi0: tank:vm-101-disk-0", "disks[scsi0: size=2G]"] {
            assert!(parse_disk_report(incomplete).is_err(), "{incomplete}");
        }
    }
}
