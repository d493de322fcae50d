//! The hardware monitor's reads, each passed to the client for the node's protocol.

use async_trait::async_trait;
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::event_log::{LogPage, LogPosition};
use pitlane_model::monitor::reading::{PartHealth, PartReadings};
use pitlane_model::patches::FirmwareVersions;
use pitlane_model::seen::PortError;
use pitlane_ports::BmcMonitorPort;

use super::{BmcAdapter, BmcClient};

#[async_trait]
impl BmcMonitorPort for BmcAdapter {
    async fn read_summary(&self, node: &NodeName) -> Result<PartReadings, PortError> {
        let readings = match self.client_for_reading(node).await? {
            BmcClient::Redfish(redfish) => redfish.read_summary().await?,
            BmcClient::Ipmi(ipmi) => ipmi.read_summary().await?,
        };
        self.check_identity_if_faulty(node, &readings).await?;
        Ok(readings)
    }

    async fn read_firmware(&self, node: &NodeName) -> Result<FirmwareVersions, PortError> {
        Ok(match self.client_for_reading(node).await? {
            BmcClient::Redfish(redfish) => redfish.read_firmware().await?,
            BmcClient::Ipmi(ipmi) => ipmi.read_firmware().await?,
        })
    }

    async fn read_details(&self, node: &NodeName) -> Result<PartReadings, PortError> {
        let readings = match self.client_for_reading(node).await? {
            BmcClient::Redfish(redfish) => redfish.read_details().await?,
            BmcClient::Ipmi(ipmi) => ipmi.read_details().await?,
        };
        self.check_identity_if_faulty(node, &readings).await?;
        Ok(readings)
    }

    async fn read_event_log(&self, node: &NodeName, position: Option<&LogPosition>) -> Result<LogPage, PortError> {
        Ok(match self.client_for_reading(node).await? {
            BmcClient::Redfish(redfish) => redfish.read_event_log(position).await?,
            BmcClient::Ipmi(ipmi) => ipmi.read_event_log(position).await?,
        })
    }
}

impl BmcAdapter {
    async fn client_for_reading(&self, node: &NodeName) -> Result<&BmcClient, PortError> {
        match self.find_in_band_bmc(node) {
            // The helper answers only for its own server.
            Some(found) => Ok(&found?.client),
            None => self.checked_client(node).await,
        }
    }

    /// A fault can drain the node, and the address may have passed to another server since the last check.
    async fn check_identity_if_faulty(&self, node: &NodeName, readings: &PartReadings) -> Result<(), PortError> {
        let Some(bmc) = self.machines.get(node) else { return Ok(()) };
        if readings.parts.iter().any(|part| matches!(part.health, PartHealth::Warning | PartHealth::Critical)) {
            bmc.identity.refuse_other_server_now(&bmc.controller).await?;
        }
        Ok(())
    }
}
