//! The ports that report on a machine's parts: sensors and management controllers.

use async_trait::async_trait;
use pitlane_model::fan_watch::PrometheusAlerting;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{BmcView, LocateTarget, PartInventory, SensorReading};
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{PowerCallOutcome, PowerReading};
use pitlane_model::rules::SensorQuery;
use pitlane_model::seen::{PortError, Seen};

/// Reads the actual state of a part, independently of alerts.
#[async_trait]
pub trait SensorPort: Send + Sync {
    async fn read_sensor(&self, fault: &FaultKey, query: &SensorQuery) -> Seen<SensorReading>;

    /// Lists the fans of all targets, and the rules that could raise their alerts. A simulated sensor has neither.
    async fn read_fan_alerting(&self) -> Result<PrometheusAlerting, PortError> {
        Err(PortError::NotConfigured("Prometheus is simulated".to_owned()))
    }
}

/// The machines' management controllers (Redfish, IPMI). A node without a configured BMC yields
/// [`PortError::NotConfigured`]; a BMC that does not answer yields an unknown reading.
#[async_trait]
pub trait BmcPort: Send + Sync {
    /// Returns the latest reading of the node's power state and locate LEDs. The reading is always newer than the last
    /// call of [`BmcPort::set_locate_led`].
    async fn observe_bmc(&self, node: &NodeName) -> Seen<BmcView>;
    /// The most recent list of the parts that the BMC knows. A slow BMC takes minutes, so the list is read in the
    /// background and this yields [`PortError::NotYet`] until the first one is complete. The list names the kinds of
    /// part that could not be read.
    async fn read_inventory(&self, node: &NodeName) -> Seen<PartInventory>;
    /// Drops the last list, if the BMC is read through its node. Call it when that node is back: a read that failed
    /// while it was off would otherwise be the answer for another minute.
    fn forget_in_band_inventory(&self, node: &NodeName);
    /// Switches a locate LED. Only a later observation confirms the result.
    async fn set_locate_led(&self, node: &NodeName, target: &LocateTarget, state: OnOff) -> Result<(), PortError>;
    /// Returns the latest power state of the system with this serial number. The reading is always newer than the last
    /// call of [`BmcPort::switch_power`].
    async fn observe_power(&self, node: &NodeName, serial: &str) -> Seen<PowerReading>;
    /// Cuts or restores the power at once, with the node's power account. The command is sent only to a system that has
    /// just reported `serial`. Only a later observation confirms the result.
    async fn switch_power(&self, node: &NodeName, serial: &str, to: OnOff) -> PowerCallOutcome;
}
