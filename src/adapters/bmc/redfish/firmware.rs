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
        let field = |resource: &Value, name: &str| FirmwareVersions::clean_field(text_property(resource, name)?);
        Ok(FirmwareVersions {
            maker: field(&tree.system, "Manufacturer"),
            model: field(&tree.system, "Model"),
            bios: field(&tree.system, "BiosVersion"),
            bmc: field(&manager, "FirmwareVersion"),
        })
    }
}
