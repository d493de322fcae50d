//! Reads a server's maker, model, BIOS version and BMC version.

use pitlane_model::patches::FirmwareVersions;

use super::parse::DEVICE_HEADING;
use super::power::OWN_SERIALS;
use super::{IpmiClient, IpmiCommand};
use crate::bmc::STATUS_TIMEOUT;
use crate::bmc::error::BmcError;

pub(super) const DEVICE_ID: IpmiCommand = ("bmc-info", &["--get-device-id"]);
pub(super) const SYSTEM_INFO: IpmiCommand = ("bmc-info", &["--get-system-info"]);

impl IpmiClient {
    pub(in crate::bmc) async fn read_firmware(&self) -> Result<FirmwareVersions, BmcError> {
        let device = self.run_and_capture_stdout(DEVICE_ID, STATUS_TIMEOUT).await?;
        let record = self.run_and_capture_stdout(OWN_SERIALS, STATUS_TIMEOUT).await?;
        // IPMI makes this command optional, and many BMCs refuse it.
        let system = self.run_and_capture_stdout(SYSTEM_INFO, STATUS_TIMEOUT).await.unwrap_or_default();
        Ok(FirmwareVersions {
            bios: find_first_field(&system, &["System Firmware Version"]),
            bmc: find_first_field(&device, &["Firmware Revision"]),
            ..parse_maker_and_model(&record)
        })
    }
}

/// Finds the server's model in a list of all FRU devices, where power supplies name their own.
pub(super) fn find_server_model(devices: &str) -> Option<String> {
    let is_server = |record: &&str| record.lines().next().is_some_and(|name| name.trim_end().ends_with("(ID 00h)"));
    parse_maker_and_model(devices.split(DEVICE_HEADING).find(is_server)?).describe_model()
}

fn parse_maker_and_model(record: &str) -> FirmwareVersions {
    FirmwareVersions {
        maker: find_first_field(record, &["FRU Product Manufacturer Name", "FRU Board Manufacturer"]),
        model: find_first_field(record, &["FRU Product Name", "FRU Board Product Name", "FRU Board Part Number"]),
        ..FirmwareVersions::default()
    }
}

/// The value of the first of `names` that has one, in lines of the form `name : value`.
fn find_first_field(output: &str, names: &[&str]) -> Option<String> {
    let fields = || output.lines().filter_map(|line| line.split_once(':'));
    names.iter().find_map(|name| {
        let (_, value) = fields().find(|(own, _)| own.trim() == *name)?;
        FirmwareVersions::clean_field(value)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_model_is_the_servers_and_never_that_of_a_power_supply() {
        let supply = "FRU Inventory Device: PSU 1 (ID 03h)\n FRU Product Name: PWR SPLY 750W\n";
        for (fields, expected) in [
            ("FRU Board Manufacturer: DELL\n FRU Board Product Name: PowerEdge R640", Some("DELL PowerEdge R640")),
            ("FRU Board Manufacturer: HPE\n FRU Product Name: HPE ProLiant DL380", Some("HPE ProLiant DL380")),
            ("FRU Board Manufacturer: Supermicro\n FRU Product Name: To be filled by O.E.M.", None),
        ] {
            let devices = format!("FRU Inventory Device: Default FRU Device (ID 00h)\n {fields}\n{supply}");
            assert_eq!(find_server_model(&devices).as_deref(), expected);
        }
        assert_eq!(find_server_model(supply), None);
    }
}
