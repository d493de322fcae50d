//! Reads a server's maker, model, BIOS version and BMC version.

use pitlane_model::patches::FirmwareVersions;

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
            maker: find_first_field(&record, &["FRU Product Manufacturer Name", "FRU Board Manufacturer"]),
            model: find_first_field(&record, &["FRU Product Name", "FRU Board Product Name", "FRU Board Part Number"]),
            bios: find_first_field(&system, &["System Firmware Version"]),
            bmc: find_first_field(&device, &["Firmware Revision"]),
        })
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
