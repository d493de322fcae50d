//! Reads a server's maker, model, BIOS version and BMC version.

use pitlane_model::patches::FirmwareVersions;
use serde_json::Value;

use super::RedfishClient;
use super::parts::text_property;
use crate::bmc::STATUS_TIMEOUT;
use crate::bmc::error::BmcError;

impl RedfishClient {
    pub(in crate::bmc) async fn read_firmware(&self) -> Result<FirmwareVersions, BmcError> {
        let batch = self.http.begin_batch(STATUS_TIMEOUT);
        let tree = self.read_partial_resource_tree(&batch).await?;
        let managers = match tree.system["Links"]["ManagedBy"].as_array().filter(|links| !links.is_empty()) {
            Some(own) => own.clone(),
            None => batch.member_links(&tree.root["Managers"]).await?,
        };
        let manager = batch.follow_link(managers.first().unwrap_or(&Value::Null)).await?.unwrap_or_default();
        Ok(FirmwareVersions { bmc: find_field(&manager, "FirmwareVersion"), ..parse_system(&tree.system) })
    }
}

/// The maker, the model and the BIOS version.
pub(super) fn parse_system(system: &Value) -> FirmwareVersions {
    FirmwareVersions {
        maker: find_field(system, "Manufacturer"),
        model: find_field(system, "Model"),
        bios: find_field(system, "BiosVersion"),
        bmc: None,
    }
}

fn find_field(resource: &Value, name: &str) -> Option<String> {
    FirmwareVersions::clean_field(text_property(resource, name)?)
}
