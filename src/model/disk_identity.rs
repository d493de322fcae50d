//! Compares the numbers by which different sources know one disk.

use crate::serial_number::{is_placeholder_serial, normalize_serial};

/// A SAS disk may append the number of its circuit board to the one on its label. Each has at least this length.
const SAS_SERIAL_PART_MIN: usize = 8;

/// Whether both are forms of one serial number. Western Digital's firmware puts `WD-` before the one on the label.
pub fn is_same_disk_serial(first: &str, second: &str) -> bool {
    if first.eq_ignore_ascii_case(second) {
        return true;
    }
    let [first, second] = [first, second].map(|serial| normalize_serial(serial.trim_start_matches("WD-")));
    let is_form_of = |long: &str, short: &str| {
        let is_board_number = |rest: &str| rest.len().min(short.len()) >= SAS_SERIAL_PART_MIN;
        long.strip_prefix(short).is_some_and(|rest| rest.is_empty() || is_board_number(rest))
            && !is_placeholder_serial(short)
    };
    is_form_of(&first, &second) || is_form_of(&second, &first)
}

/// Returns the World Wide Name in lower case, without a prefix or separators.
pub fn normalize_wwn(wwn: &str) -> String {
    wwn.trim_start_matches("0x").trim_start_matches("eui.").replace(':', "").to_lowercase()
}

/// Whether a normalized WWN names no manufacturer, like `5000000000000001`. A whole batch of disks may have it.
pub fn is_placeholder_wwn(wwn: &str) -> bool {
    (wwn.len() == 16 && wwn.get(1..7) == Some("000000")) || is_placeholder_serial(wwn)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forms_of_one_serial_number_are_told_from_similar_numbers() {
        for (first, second, is_same) in [
            ("WD-WCC4N7", "wcc4n7", true),
            ("ZA1B2C3D", "ZA1B2C3D0000C8451ABC", true),
            ("ZA1B2C3D", "ZA1B2C3D1", false),
            ("ZA1", "ZA1B2C3D0000C8451ABC", false),
            ("00000000", "000000000000C8451ABC", false),
        ] {
            assert_eq!(is_same_disk_serial(first, second), is_same, "{first}, {second}");
        }
    }
}
