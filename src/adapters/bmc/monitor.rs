//! The hardware monitor's reads, each passed to the client for the node's protocol.

use async_trait::async_trait;
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::event_log::{LogPage, LogPosition};
use pitlane_model::monitor::reading::PartReadings;
use pitlane_model::patches::FirmwareVersions;
use pitlane_model::seen::PortError;
use pitlane_ports::BmcMonitorPort;

use super::{BmcAdapter, BmcClient};

#[async_trait]
impl BmcMonitorPort for BmcAdapter {
    async fn read_summary(&self, node: &NodeName) -> Result<PartReadings, PortError> {
        Ok(match &*self.bmc_of_node(node)?.controller {
            BmcClient::Redfish(redfish) => redfish.read_summary().await?,
            BmcClient::Ipmi(ipmi) => ipmi.read_summary().await?,
        })
    }

    async fn read_firmware(&self, node: &NodeName) -> Result<FirmwareVersions, PortError> {
        Ok(match &*self.bmc_of_node(node)?.controller {
            BmcClient::Redfish(redfish) => redfish.read_firmware().await?,
            BmcClient::Ipmi(ipmi) => ipmi.read_firmware().await?,
        })
    }

    async fn read_details(&self, node: &NodeName) -> Result<PartReadings, PortError> {
        Ok(match &*self.bmc_of_node(node)?.controller {
            BmcClient::Redfish(redfish) => redfish.read_details().await?,
            BmcClient::Ipmi(ipmi) => ipmi.read_details().await?,
        })
    }

    async fn read_event_log(&self, node: &NodeName, position: Option<&LogPosition>) -> Result<LogPage, PortError> {
        Ok(match &*self.bmc_of_node(node)?.controller {
            BmcClient::Redfish(redfish) => redfish.read_event_log(position).await?,
            BmcClient::Ipmi(ipmi) => ipmi.read_event_log(position).await?,
        })
    }
}
