//! The machines' management controllers (BMCs), over Redfish or IPMI, or through their nodes' root helpers.
//!
//! This adapter reads, and switches locator LEDs. It switches power only through a separate account, if one is
//! configured. BMCs are slow, so they are read in the background, and each observation gets the last result with its
//! time.

mod background;
mod capture;
mod error;
mod exclusive;
mod identity;
mod in_band;
mod ipmi;
mod monitor;
mod power;
mod redfish;
mod serial_file;
mod serial_survey;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use background::BackgroundReader;
pub use error::BmcError;
pub use identity::IdentitySettings;
use identity::{CHECK_MAX_AGE, IdentityCheck};
use in_band::InBandBmcs;
pub use ipmi::{InBandAccess, IpmiConfig, ipmi_parsers};
use pitlane_model::api::call_catalog::ExternalCall;
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::{BmcView, LocateTarget, PartInventory};
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{PowerCallOutcome, PowerReading};
use pitlane_model::seen::{PortError, Seen};
use pitlane_ports::{BmcPort, Clock};
use power::PowerAccount;
pub use power::PowerLogin;
pub use redfish::{RedfishClient, RedfishConfig, RedfishRequest, RedfishTransport, log_out_of_all_bmcs};

/// The deadline for a complete parts list. One drive may take eleven seconds, and the first sensor list minutes.
const INVENTORY_TIMEOUT: Duration = Duration::from_secs(420);
/// The minimum time between the starts of two reads of the parts list.
const INVENTORY_INTERVAL: Duration = Duration::from_secs(60);
/// The deadline for reading power and LEDs, which may share the BMC with a read of the parts list.
const STATUS_TIMEOUT: Duration = Duration::from_secs(120);
const STATUS_INTERVAL: Duration = Duration::from_secs(5);

/// Returns every call that pitlane can make to a BMC.
pub fn list_possible_bmc_calls() -> Vec<ExternalCall> {
    [redfish::list_possible_redfish_calls(), ipmi::list_possible_ipmi_calls()].concat()
}

/// How one machine's controller is reached.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BmcConfig {
    Redfish(RedfishConfig),
    Ipmi(IpmiConfig),
}

enum BmcClient {
    Redfish(Box<RedfishClient>),
    Ipmi(Box<ipmi::IpmiClient>),
}

impl BmcClient {
    async fn read_status(&self, identity: &IdentityCheck) -> Result<BmcView, BmcError> {
        identity.refuse_other_server(self).await?;
        let mut status = match self {
            Self::Redfish(redfish) => redfish.read_status().await?,
            Self::Ipmi(ipmi) => ipmi.read_status().await?,
        };
        // "Off" may become evidence, and the address may have passed to another server since the last check.
        if status.power == Some(OnOff::Off) {
            identity.refuse_other_server_now(self).await?;
            status.possible_twin = identity.find_possible_twin(identity.expected_server());
        }
        Ok(status)
    }

    async fn read_inventory(&self, identity: &IdentityCheck) -> Result<PartInventory, BmcError> {
        identity.refuse_other_server_now(self).await?;
        self.read_inventory_of_any_server().await
    }

    async fn read_inventory_of_any_server(&self) -> Result<PartInventory, BmcError> {
        match self {
            Self::Redfish(redfish) => redfish.read_inventory().await,
            Self::Ipmi(ipmi) => ipmi.read_inventory().await,
        }
    }
}

struct MachineBmc {
    config: BmcConfig,
    controller: Arc<BmcClient>,
    identity: Arc<IdentityCheck>,
    readings: Arc<BmcReadings>,
    power_account: Option<PowerAccount>,
}

struct BmcReadings {
    view: BackgroundReader<BmcView>,
    parts: BackgroundReader<PartInventory>,
    power: BackgroundReader<PowerReading>,
    /// The serial number against which `power` was verified.
    power_serial: Mutex<String>,
}

impl BmcReadings {
    fn new(clock: &Arc<dyn Clock>) -> Self {
        Self {
            view: BackgroundReader::new(STATUS_INTERVAL, clock.clone()),
            parts: BackgroundReader::new(INVENTORY_INTERVAL, clock.clone()),
            power: BackgroundReader::new(STATUS_INTERVAL, clock.clone()),
            power_serial: Mutex::default(),
        }
    }
}

/// The BMCs of all configured machines.
pub struct BmcAdapter {
    machines: BTreeMap<NodeName, MachineBmc>,
    /// `None` unless the other nodes are read through the root helper.
    in_band: Option<InBandBmcs>,
    clock: Arc<dyn Clock>,
}

impl BmcAdapter {
    /// Creates an adapter that cannot switch power, without contacting any BMC. `private_dir` holds the files that keep
    /// passwords off the command line.
    ///
    /// # Errors
    /// An address, a certificate or a file is configured wrongly.
    pub fn new(
        nodes: BTreeMap<NodeName, BmcConfig>,
        private_dir: PathBuf,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, BmcError> {
        Self::with_power_logins(nodes, BTreeMap::new(), private_dir, clock)
    }

    /// Like [`BmcAdapter::new`], but the nodes in `power_logins` can be switched off and on.
    ///
    /// # Errors
    /// Also if a power login is the account that reads.
    pub fn with_power_logins(
        nodes: BTreeMap<NodeName, BmcConfig>,
        mut power_logins: BTreeMap<NodeName, PowerLogin>,
        private_dir: PathBuf,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, BmcError> {
        let machine = |(node, config): (NodeName, BmcConfig)| {
            let login = power_logins.remove(&node);
            let power_account =
                login.map(|login| PowerAccount::new(&node, config.clone(), login, &private_dir)).transpose()?;
            let controller = match config.clone() {
                BmcConfig::Redfish(config) => BmcClient::Redfish(Box::new(RedfishClient::new(config)?)),
                BmcConfig::Ipmi(config) => {
                    BmcClient::Ipmi(Box::new(ipmi::IpmiClient::new(&node, config, &private_dir)?))
                }
            };
            let readings = BmcReadings::new(&clock);
            let machine = MachineBmc {
                config,
                controller: Arc::new(controller),
                identity: Arc::new(IdentityCheck::without_serials(node.clone())),
                readings: Arc::new(readings),
                power_account,
            };
            Ok::<_, BmcError>((node, machine))
        };
        let machines = nodes.into_iter().map(machine).collect::<Result<_, _>>()?;
        Ok(Self { machines, in_band: None, clock })
    }

    /// Takes over the readings of each BMC that `previous` reaches in the same way. They are shared, not copied, because
    /// `previous` may still switch a machine and so invalidate them.
    pub fn keep_readings_of(&mut self, previous: &Self) {
        if let (Some(own), Some(previous)) = (&mut self.in_band, &previous.in_band) {
            own.keep_readings_of(previous);
        }
        for (node, machine) in &mut self.machines {
            let Some(same) = previous.machines.get(node).filter(|old| old.config == machine.config) else { continue };
            machine.identity.survey.copy_serials_from(&same.identity.survey, node);
            if same.identity.machines == machine.identity.machines {
                machine.readings = Arc::clone(&same.readings);
            }
        }
    }

    fn bmc_of_node(&self, node: &NodeName) -> Result<&MachineBmc, PortError> {
        let none = || PortError::NotConfigured(format!("no BMC of {node} is configured"));
        self.machines.get(node).ok_or_else(none)
    }

    /// Signs in with the node's power account and finds the server by its serial number. Nothing is switched.
    ///
    /// # Errors
    /// An order to switch the node off would fail for this reason.
    pub async fn check_power_account(&self, node: &NodeName, serial: &str) -> Result<(), PortError> {
        let machine = self.bmc_of_node(node)?;
        let account = machine.power_account.as_ref();
        let account = account.ok_or_else(|| PortError::NotConfigured(describe_missing_power_account(node)))?;
        let expected = machine.identity.server_with_serial(serial);
        account.check_without_switching(expected).await?;
        Ok(machine.identity.ensure_serial_is_unique(expected, CHECK_MAX_AGE).await?)
    }

    /// Reads the power state and locator LEDs directly, not in the background.
    pub async fn read_status_now(&self, node: &NodeName) -> Seen<BmcView> {
        match self.bmc_of_node(node) {
            Ok(machine) => await_as_observation(&*self.clock, machine.controller.read_status(&machine.identity)).await,
            Err(why) => why.into(),
        }
    }

    /// Reads the parts list directly, not in the background. That can take minutes.
    pub async fn read_inventory_now(&self, node: &NodeName) -> Seen<PartInventory> {
        match self.bmc_of_node(node) {
            Ok(machine) => {
                await_as_observation(&*self.clock, machine.controller.read_inventory(&machine.identity)).await
            }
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
        let controller = machine.controller.clone();
        let identity = machine.identity.clone();
        let clock = self.clock.clone();
        machine.readings.view.latest_result_refreshing_if_due(|| async move {
            await_as_observation(&*clock, controller.read_status(&identity)).await
        })
    }

    async fn read_inventory(&self, node: &NodeName) -> Seen<PartInventory> {
        if let Some(found) = self.find_in_band_bmc(node) {
            return found.map_or_else(|why| why.into_plain_error().into(), |bmc| bmc.latest_inventory(&self.clock));
        }

        let machine = match self.bmc_of_node(node) {
            Ok(machine) => machine,
            Err(why) => return why.into(),
        };
        let controller = machine.controller.clone();
        let identity = machine.identity.clone();
        let clock = self.clock.clone();
        machine.readings.parts.latest_result_refreshing_if_due(|| async move {
            await_as_observation(&*clock, controller.read_inventory(&identity)).await
        })
    }

    fn forget_in_band_inventory(&self, node: &NodeName) {
        if let Some(Ok(bmc)) = self.find_in_band_bmc(node) {
            bmc.parts.invalidate();
        }
    }

    async fn set_locate_led(&self, node: &NodeName, target: &LocateTarget, to: OnOff) -> Result<(), PortError> {
        let machine = self.bmc_of_node(node)?;
        machine.readings.view.invalidate();
        let switched = match self.checked_client(node).await? {
            BmcClient::Redfish(redfish) => redfish.switch_locator_led(target, to).await,
            BmcClient::Ipmi(ipmi) => ipmi.switch_locator_led(target, to).await,
        };
        // Whether or not the switch succeeded, any LED state read in the meantime is unreliable.
        machine.readings.view.invalidate();
        Ok(switched?)
    }

    async fn observe_power(&self, node: &NodeName, serial: &str) -> Seen<PowerReading> {
        let machine = match self.bmc_of_node(node) {
            Ok(machine) => machine,
            Err(why) => return why.into(),
        };
        let controller = machine.controller.clone();
        let identity = machine.identity.clone();
        let clock = self.clock.clone();
        let serial = serial.to_owned();
        let earlier_serial =
            std::mem::replace(&mut *machine.readings.power_serial.lock_ignoring_poison(), serial.clone());
        if earlier_serial != serial {
            machine.readings.power.invalidate();
        }
        machine.readings.power.latest_result_refreshing_if_due(|| async move {
            await_as_observation(&*clock, controller.read_power(&identity, &serial)).await
        })
    }

    async fn switch_power(&self, node: &NodeName, serial: &str, to: OnOff) -> PowerCallOutcome {
        let Some(machine @ MachineBmc { power_account: Some(account), .. }) = self.machines.get(node) else {
            return PowerCallOutcome::Rejected { why: describe_missing_power_account(node) };
        };
        let forget_power_state = || {
            machine.readings.view.invalidate();
            machine.readings.power.invalidate();
        };
        // Before the call, because the caller may cancel it. After it, because a read may have begun meanwhile.
        forget_power_state();
        let outcome = account.switch_power(&machine.identity, serial, to).await;
        forget_power_state();
        outcome
    }
}

fn describe_missing_power_account(node: &NodeName) -> String {
    format!("the BMC of {node} has no account for switching power")
}

async fn await_as_observation<T>(clock: &dyn Clock, request: impl Future<Output = Result<T, BmcError>>) -> Seen<T> {
    // Take the time before the request, so that the result's age is never understated.
    let at = clock.now();
    match request.await {
        Ok(value) => Seen::known(value, at),
        Err(why) => PortError::from(why).into_plain_error().into(),
    }
}
