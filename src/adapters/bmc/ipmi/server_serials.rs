//! Reads the server's serial numbers from FRU device 0.

use pitlane_model::serial_number::is_placeholder_serial;
use pitlane_model::server_identity::ReportedSerials;

use super::IpmiClient;
use super::power::OWN_SERIALS;
use crate::bmc::STATUS_TIMEOUT;
use crate::bmc::error::BmcError;

/// FreeIPMI's words for a session that failed, as opposed to a record that is missing or damaged.
const SESSION_FAILURES: [&str; 5] = ["timeout", "timed out", "busy", "password", "username"];
/// The types of chassis that hold several servers.
const ENCLOSURE_TYPES: [&str; 2] = ["multi-system", "blade enclosure"];

impl IpmiClient {
    /// A BMC without a readable record reports no numbers.
    pub(in crate::bmc) async fn read_serials(&self) -> Result<ReportedSerials, BmcError> {
        match self.run_and_capture_stdout(OWN_SERIALS, STATUS_TIMEOUT).await {
            Ok(record) => Ok(parse_server_serials(&record)),
            Err(BmcError::ProgramFailed { words, .. }) if !SESSION_FAILURES.iter().any(|word| words.contains(word)) => {
                Ok(ReportedSerials::default())
            }
            Err(error) => Err(error),
        }
    }
}

/// Parses the output of `ipmi-fru`. Other devices are left out: the sleds of an enclosure list the same power supplies.
pub(super) fn parse_server_serials(text: &str) -> ReportedSerials {
    let mut reported = ReportedSerials { is_partial: true, ..ReportedSerials::default() };
    let mut is_server_record = true;
    let mut is_in_enclosure = false;
    for (name, value) in text.lines().filter_map(|line| line.trim().split_once(": ")) {
        if name == "FRU Inventory Device" {
            is_server_record = value.ends_with("(ID 00h)");
        }
        if !is_server_record || is_placeholder_serial(value) {
            continue;
        }
        if name == "FRU Chassis Type" {
            is_in_enclosure = ENCLOSURE_TYPES.iter().any(|kind| value.to_ascii_lowercase().contains(kind));
        }
        // The chassis comes first in a record, and a sled may repeat its number.
        if is_in_enclosure && reported.shared.contains(value.trim()) {
            continue;
        }
        let numbers = match name {
            "FRU Product Serial Number" => {
                reported.is_partial = false;
                &mut reported.own
            }
            "FRU Board Serial Number" => &mut reported.own,
            "FRU Chassis Serial Number" => &mut reported.shared,
            _ => continue,
        };
        numbers.insert(value.trim().to_owned());
    }
    reported
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_placeholder_a_chassis_and_a_power_supply_are_not_the_server() {
        let text = "FRU Inventory Device: Default FRU Device (ID 00h)\n FRU Chassis Serial Number: C1\n\
                    FRU Board Serial Number: B1\n FRU Product Serial Number: 0123456789\n\
                    FRU Inventory Device: PSU 1 (ID 03h)\n FRU Product Serial Number: P1\n";
        let expected =
            ReportedSerials { own: ["B1".to_owned()].into(), shared: ["C1".to_owned()].into(), is_partial: true };
        assert_eq!(parse_server_serials(text), expected);
    }
}
