//! The machines' management controllers (BMCs), over Redfish or IPMI.
//!
//! This adapter reads, and switches locator LEDs; it never switches power. BMCs are slow, so they are read in the
//! background, and each observation gets the last result with its time.

mod background;
mod error;
mod exclusive;
mod ipmi;
mod monitor;
mod redfish;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use background::BackgroundReader;
pub use error::BmcError;
pub use ipmi::{IpmiConfig, ipmi_parsers};
use pitlane_model::api::call_catalog::ExternalCall;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{BmcView, LocateTarget, PartInventory};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::step::OnOff;
use pitlane_ports::{BmcPort, Clock};
pub use redfish::{RedfishClient, RedfishConfig, RedfishRequest, RedfishTransport, log_out_of_all_bmcs};

/// The deadline for a complete parts list. One drive may take eleven seconds, and the first sensor list minutes.
const INVENTORY_TIMEOUT: Duration = Duration::from_secs(420);
/// The minimum time between the starts of two reads of the parts list.
const INVENTORY_INTERVAL: Duration = Duration::from_secs(60);
/// The deadline for reading power and LEDs, which may share the BMC with a read of the parts list.
const STATUS_TIMEOUT: Duration = Duration::from_secs(120);
const STATUS_INTERVAL: Duration = Duration::from_secs(5);

/// Returns every call that pitlane can make to a BMC. None of them switches power.
pub fn list_possible_bmc_calls() -> Vec<ExternalCall> {
    [redfish::list_possible_redfish_calls(), ipmi::list_possible_ipmi_calls()].concat()
}

/// How one machine's controller is reached.
#[derive(Clone, Debug)]
pub enum BmcConfig {
    Redfish(RedfishConfig),
    Ipmi(IpmiConfig),
}

enum BmcClient {
    Redfish(Box<RedfishClient>),
    Ipmi(Box<ipmi::IpmiClient>),
}

impl BmcClient {
    async fn read_status(&self) -> Result<BmcView, BmcError> {
        match self {
            Self::Redfish(redfish) => redfish.read_status().await,
            Self::Ipmi(ipmi) => ipmi.read_status().await,
        }
    }

    async fn read_inventory(&self) -> Result<PartInventory, BmcError> {
        match self {
            Self::Redfish(redfish) => redfish.read_inventory().await,
            Self::Ipmi(ipmi) => ipmi.read_inventory().await,
        }
    }
}

struct MachineBmc {
    controller: Arc<BmcClient>,
    view: BackgroundReader<BmcView>,
    parts: BackgroundReader<PartInventory>,
}

/// The BMCs of all configured machines.
pub struct BmcAdapter {
    machines: BTreeMap<NodeName, MachineBmc>,
    clock: Arc<dyn Clock>,
}

impl BmcAdapter {
    /// Creates the adapter without contacting any BMC. `private_dir` holds the files that keep passwords off the
    /// command line.
    ///
    /// # Errors
    /// An address, a certificate or a file is configured wrongly.
    pub fn new(
        nodes: BTreeMap<NodeName, BmcConfig>,
        private_dir: PathBuf,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, BmcError> {
        let machine = |(node, config): (NodeName, BmcConfig)| {
            let controller = match config {
                BmcConfig::Redfish(config) => BmcClient::Redfish(Box::new(RedfishClient::new(config)?)),
                BmcConfig::Ipmi(config) => {
                    BmcClient::Ipmi(Box::new(ipmi::IpmiClient::new(&node, config, &private_dir)?))
                }
            };
            let machine = MachineBmc {
                controller: Arc::new(controller),
                view: BackgroundReader::new(STATUS_INTERVAL, clock.clone()),
                parts: BackgroundReader::new(INVENTORY_INTERVAL, clock.clone()),
            };
            Ok::<_, BmcError>((node, machine))
        };
        let machines = nodes.into_iter().map(machine).collect::<Result<_, _>>()?;
        Ok(Self { machines, clock })
    }

    fn bmc_of_node(&self, node: &NodeName) -> Result<&MachineBmc, PortError> {
        let none = || PortError::NotConfigured(format!("no BMC of {node} is configured"));
        self.machines.get(node).ok_or_else(none)
    }

    /// Reads the power state and locator LEDs directly, not in the background.
    pub async fn read_status_now(&self, node: &NodeName) -> Seen<BmcView> {
        match self.bmc_of_node(node) {
            Ok(machine) => await_as_observation(&*self.clock, machine.controller.read_status()).await,
            Err(why) => why.into(),
        }
    }

    /// Reads the parts list directly, not in the background. That can take minutes.
    pub async fn read_inventory_now(&self, node: &NodeName) -> Seen<PartInventory> {
        match self.bmc_of_node(node) {
            Ok(machine) => await_as_observation(&*self.clock, machine.controller.read_inventory()).await,
            Err(why) => why.into(),
        }
    }
}

#[async_trait]
impl BmcPort for BmcAdapter {
    async fn observe_bmc(&self, node: &NodeName) -> Seen<BmcView> {
        let machine = match self.bmc_of_node(node) {
            Ok(machine) => machine,
            Err(why) => return why.into(),
        };
        let (controller, clock) = (machine.controller.clone(), self.clock.clone());
        machine.view.latest_result_refreshing_if_due(|| async move {
            await_as_observation(&*clock, controller.read_status()).await
        })
    }

    async fn read_inventory(&self, node: &NodeName) -> Seen<PartInventory> {
        let machine = match self.bmc_of_node(node) {
            Ok(machine) => machine,
            Err(why) => return why.into(),
        };
        let (controller, clock) = (machine.controller.clone(), self.clock.clone());
        machine.parts.latest_result_refreshing_if_due(|| async move {
            await_as_observation(&*clock, controller.read_inventory()).await
        })
    }

    async fn set_locate_led(&self, node: &NodeName, target: &LocateTarget, to: OnOff) -> Result<(), PortError> {
        let machine = self.bmc_of_node(node)?;
        machine.view.invalidate();
        let switched = match &*machine.controller {
            BmcClient::Redfish(redfish) => redfish.switch_locator_led(target, to).await,
            BmcClient::Ipmi(ipmi) => ipmi.switch_locator_led(target, to).await,
        };
        // Whether or not the switch succeeded, any LED state read in the meantime is unreliable.
        machine.view.invalidate();
        Ok(switched?)
    }
}

async fn await_as_observation<T>(clock: &dyn Clock, request: impl Future<Output = Result<T, BmcError>>) -> Seen<T> {
    // Take the time before the request, so that the result's age is never understated.
    let at = clock.now();
    match request.await {
        Ok(value) => Seen::known(value, at),
        Err(why) => PortError::from(why).into(),
    }
}
