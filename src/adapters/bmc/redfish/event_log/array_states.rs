//! Recognizes entries about the state of a RAID array. They also name its healthy disks and its controller, and
//! replacing one of those could destroy the array.

const VOLUMES: [&str; 4] = [" logical disk ", " virtual disk ", " volume ", " vd "];
const ARRAY_STATES: [&str; 9] = [
    " critical array ",
    " failed array ",
    " degraded array ",
    " array critical ",
    " array failed ",
    " array degraded ",
    " array is ",
    " array has failed ",
    " rebuild",
];
const OWN_FAULTS: [&str; 8] =
    [" fault ", " predict", " medi", " removed ", " disk fail", " controller fail", " cache ", " battery "];

/// Whether a message, in normalized words, is about an array and names no fault of a part.
pub(super) fn is_only_about_array(words: &str) -> bool {
    // Smart Array is the name of HPE's controllers.
    let words = words.replace(" smart array ", " controller ");
    let rest = VOLUMES.into_iter().fold(words.clone(), |rest, volume| rest.replace(volume, " array "));
    let is_about_volume = rest != words && !rest.contains(" disk ");
    let is_about_array = is_about_volume || ARRAY_STATES.into_iter().any(|state| rest.contains(state));
    is_about_array && !OWN_FAULTS.into_iter().any(|fault| rest.contains(fault)) && !names_failed_disk(&rest)
}

fn names_failed_disk(words: &str) -> bool {
    words.split(" disk ").skip(1).any(|rest| {
        let after_number = rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == ' ');
        // `Drive 1: failed array` is said of every member.
        !after_number.starts_with("failed array ")
            && ["failed ", "has failed ", "is failed "].into_iter().any(|verb| after_number.starts_with(verb))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::entry::LogEntry;

    #[test]
    fn the_state_of_an_array_is_no_fault_of_a_part() {
        for (message, is_fault) in [
            ("Drive 1 in critical array was asserted", false),
            ("Array critical asserted on drive 1.", false),
            ("Smart Array - Logical drive 1 status changed to Interim Recovery Mode", false),
            ("Fault detected on drive 1 in degraded array", true),
            ("Drive 2 of logical drive 1 failed", true),
            ("Drive 2 has failed, and the array is degraded", true),
            ("Drive 2 failed; rebuild started", true),
            ("Drive 1: failed array", false),
            ("Smart Array failed", true),
        ] {
            let entry = LogEntry::from_resource(&json!({"Message": message, "Severity": "Critical"}));
            assert_eq!(entry.meaning.is_some(), is_fault, "{message}");
        }
    }
}
